//! Sets up Argo CD, Prometheus, Alertmanager and Proxmox VE, all in the same way: the address, the
//! certificate, the login, the test, the file.

use toml_edit::Value;

use super::{
    InitError, Setup,
    address::{self, title},
    entry::{ConfigEntry, LOGIN_KEYS},
    heading, login, steps,
    trial::Trial,
    unless_skipped,
};
use crate::{
    config::ConfigEditor,
    context::monitoring::configured,
    domain::{Freshness, Kind},
    insight::addresses::{FoundAddress, addresses_of},
    inventory::{Backend, Inventory, MonitoringServer, SourceState},
    output::exit::Exit,
    text::shell_word,
};

/// Maximum number of addresses that are listed for one server.
const MAX_ADDRESSES: usize = 4;

pub(super) async fn argocd(setup: &mut Setup) -> Result<(), InitError> {
    heading("Argo CD");
    let entries = setup.ctx.config.argocd.clone();
    for entry in &entries {
        check(setup, Backend::Argo(entry.name.as_str().into())).await?;
    }
    if !entries.is_empty() {
        return Ok(());
    }
    let backend = Backend::Argo("argocd".into());
    let found = find(setup, &backend);
    if add(setup, backend, found.first()).await? {
        return Ok(());
    }
    let apps = setup
        .inventory()
        .map(|inventory| inventory.freshness(Kind::App));
    if apps.is_some_and(Freshness::has_rows) {
        setup.checklist.note(
            "Applications are read through Kubernetes, without their resource trees and diffs",
        );
    }
    if !found.is_empty()
        || apps != Some(&Freshness::NotInstalled)
            && (apps.is_some() || setup.exit == Exit::Unreadable)
    {
        let operator = setup
            .inventory()
            .zip(found.first())
            .and_then(|(inventory, server)| argocd_resource(inventory, &server.key.namespace));
        setup
            .steps
            .push(steps::argocd_account(found.first(), operator.as_deref()));
    }
    Ok(())
}

pub(super) async fn proxmox(setup: &mut Setup) -> Result<(), InitError> {
    heading("Proxmox VE");
    let entries = setup.ctx.config.proxmox.clone();
    for entry in &entries {
        check(setup, Backend::Proxmox(entry.name.as_str().into())).await?;
    }
    if entries.is_empty() && !add(setup, Backend::Proxmox("pve".into()), None).await? {
        setup.steps.push(steps::proxmox_token());
    }
    Ok(())
}

pub(super) async fn monitoring(
    setup: &mut Setup,
    server: MonitoringServer,
) -> Result<(), InitError> {
    heading(server.name());
    let backend = Backend::Monitoring(server);
    let section = server.word();
    let is_in_file = setup
        .ctx
        .config
        .monitoring()
        .any(|(name, _)| name == section);
    match configured(&setup.ctx, setup.context().unwrap_or_default(), server) {
        Some(config) if config.enabled => return check(setup, backend).await,
        Some(_) => setup
            .checklist
            .note(&format!("switched off in [{section}]")),
        None if is_in_file => setup.checklist.note(&format!(
            "[{section}] is for other contexts, and there can be only one"
        )),
        None => {
            let found = find(setup, &backend);
            let is_route = found
                .first()
                .is_some_and(FoundAddress::is_openshift_monitoring);
            if !add(setup, backend, found.first()).await? && is_route {
                setup.checklist.note(&format!(
                    "other commands read this Route with your kubeconfig's token, unless [{section}] has enabled = false"
                ));
                setup.steps.push(steps::openshift_monitoring(server));
            }
        }
    }
    Ok(())
}

/// Looks for a server in the cluster, and prints what there is.
fn find(setup: &Setup, backend: &Backend) -> Vec<FoundAddress> {
    let Some(inventory) = setup.inventory() else {
        return Vec::new();
    };
    let mut found = addresses_of(inventory, backend);
    // a port-forward is worth a word only if there is no other way
    let direct = found.iter().filter(|address| address.forward.is_none());
    let count = direct.count().clamp(1, MAX_ADDRESSES);
    found.truncate(count);
    for address in &found {
        let url = &address.url;
        let kind = address.kind.as_str();
        let key = &address.key;
        let Some((local, remote)) = address.forward else {
            setup.checklist.note(&format!("found {url} ({kind} {key})"));
            continue;
        };
        setup.checklist.note(&format!(
            "found Service {key}, which has no address outside the cluster. It is at {url} while this runs:"
        ));
        setup.checklist.names(&[format!(
            "kubectl -n {} port-forward service/{} {local}:{remote}",
            shell_word(&key.namespace),
            shell_word(&key.name)
        )]);
    }
    if found.is_empty() {
        setup.checklist.note(nothing_found(inventory));
    }
    found
}

fn nothing_found(inventory: &Inventory) -> &'static str {
    let is_known = |kind: Kind| {
        matches!(
            inventory.freshness(kind),
            Freshness::Live(_) | Freshness::NotInstalled
        )
    };
    if [Kind::Route, Kind::Ingress, Kind::Service]
        .into_iter()
        .all(is_known)
    {
        "no Route, Ingress or Service looks like it"
    } else {
        "not found, but not all Routes, Ingresses and Services could be read"
    }
}

/// Tests a configured server, and offers to set it up again if that fails.
async fn check(setup: &mut Setup, backend: Backend) -> Result<(), InitError> {
    let trial = Trial::run(setup, &backend, &setup.ctx.config).await;
    trial.report(setup);
    if !trial.works() && unless_skipped(repair(setup, backend).await)?.is_none() {
        setup.exit = setup.exit.max(Exit::Unreadable);
    }
    Ok(())
}

async fn repair(setup: &mut Setup, backend: Backend) -> Result<(), InitError> {
    if !setup
        .prompter
        .confirm(&format!("Set up {backend} again?"), false)?
    {
        return Err(InitError::Skipped);
    }
    let mut editor = ConfigEditor::open(&setup.ctx.config_file)?;
    let entry = ConfigEntry::stored(backend, &mut editor);
    connect(setup, entry, None).await
}

/// Sets up a server that is not configured. Returns whether it now is.
async fn add(
    setup: &mut Setup,
    backend: Backend,
    found: Option<&FoundAddress>,
) -> Result<bool, InitError> {
    let name = title(&backend);
    // Nothing in the cluster shows Proxmox VE.
    let was_searched = setup.inventory().is_some() && !matches!(backend, Backend::Proxmox(_));
    let is_absent = found.is_none() && was_searched && !setup.asks_for_all;
    let result = match found.filter(|address| address.forward.is_none()) {
        _ if is_absent => Err(InitError::Skipped),
        Some(route) if route.is_openshift_monitoring() => {
            add_route(setup, backend, &route.url).await
        }
        found => {
            let url = found.map(|address| address.url.as_str());
            connect(setup, ConfigEntry::new(backend), url).await
        }
    };
    let is_added = unless_skipped(result)?.is_some();
    if !is_added {
        setup.checklist.note(&format!("{name} is not configured"));
    }
    Ok(is_added)
}

/// Tries a Route of OpenShift's monitoring with the context's token. The cluster vouches for its
/// certificate.
async fn add_route(setup: &mut Setup, backend: Backend, url: &str) -> Result<(), InitError> {
    let question = format!("Send your kubeconfig's token to {url}?");
    if setup.prompter.confirm(&question, true)? {
        let mut entry = ConfigEntry::new(backend.clone());
        entry.set("url", url);
        entry.set("cluster-token", true);
        if test_and_save(setup, &mut entry).await? == TestResult::Saved {
            return Ok(());
        }
    }
    connect(setup, ConfigEntry::new(backend), Some(url)).await
}

/// Asks until the server works and is saved, or is skipped.
async fn connect(
    setup: &mut Setup,
    mut entry: ConfigEntry,
    found: Option<&str>,
) -> Result<(), InitError> {
    loop {
        address::ask(setup, &mut entry, found).await?;
        let mut result = TestResult::Refused;
        if matches!(entry.backend, Backend::Monitoring(_)) {
            // what was given for another address is not sent to this one unasked
            if !entry.is_stored {
                entry.remove(&LOGIN_KEYS);
            }
            if !entry.has_login() {
                result = test_and_save(setup, &mut entry).await?;
            }
        }
        let mut has_failed = false;
        while result == TestResult::Refused && login::ask(setup, &mut entry, has_failed).await? {
            result = test_and_save(setup, &mut entry).await?;
            has_failed = true;
        }
        if result == TestResult::Saved {
            return Ok(());
        }
    }
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum TestResult {
    Saved,
    /// Another login may help.
    Refused,
    Failed,
}

async fn test_and_save(
    setup: &mut Setup,
    entry: &mut ConfigEntry,
) -> Result<TestResult, InitError> {
    // the monitoring of one cluster must not show in another, nor get its token
    if let Backend::Monitoring(_) = &entry.backend
        && let Some(context) = setup.context()
        && !entry.has("contexts")
        && (!entry.is_stored || entry.has("cluster-token"))
    {
        entry.set("contexts", Value::from_iter([context]));
    }
    let config = match entry.parse() {
        Ok(parsed) => parsed,
        Err(err) => {
            setup.reject(&err.to_string());
            return Ok(TestResult::Refused);
        }
    };
    let trial = Trial::run(setup, &entry.backend, &config).await;
    match &trial.status.state {
        SourceState::Refused { why, .. } if !entry.has_login() => {
            setup.checklist.note(&format!("it needs a login: {why}"));
        }
        _ => trial.report(setup),
    }
    if trial.works() {
        setup.save(|editor| entry.write(editor))?;
        return Ok(TestResult::Saved);
    }
    Ok(match trial.status.state {
        SourceState::Refused { .. } => TestResult::Refused,
        _ => TestResult::Failed,
    })
}

/// Returns the name of the ArgoCD resource from which an operator runs Argo CD in a namespace.
fn argocd_resource(inventory: &Inventory, namespace: &str) -> Option<String> {
    let routes = inventory
        .custom_objects_in(namespace)
        .map(|object| &object.meta);
    let services = inventory
        .services
        .in_namespace(namespace)
        .map(|service| &service.meta);
    let mut owners = routes.chain(services).flat_map(|meta| meta.owners.iter());
    Some(
        owners
            .find(|owner| owner.kind == "ArgoCD")?
            .name
            .to_string(),
    )
}
