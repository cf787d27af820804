//! The Kubernetes part: the context, the permissions, and the sources of usage.

use toml_edit::value;

use super::{InitError, Setup, entry, heading, steps, unless_skipped};
use crate::{
    context::backends::kube_settings,
    domain::{Freshness, Kind, join_truncated},
    inventory::{Inventory, SourceId, SourceState},
    output::exit::Exit,
    snapshot::gather,
    sources::kube::{self, ConnectError},
};

/// Maximum number of kinds that are named in a line.
const MAX_NAMES: usize = 3;

/// Reads the cluster. The other sources can be set up without it.
pub(super) async fn connect(setup: &mut Setup) -> Result<(), InitError> {
    heading("Kubernetes");
    if !select_context(setup)? {
        return Ok(());
    }
    // without the monitoring, whose Routes would be sent the token before the user accepts them
    let Ok(snapshot) = gather(&setup.ctx.without_backends()).await else {
        setup.exit = Exit::Unreadable;
        return Ok(());
    };
    if let Some(reason) = snapshot.unread(&[]) {
        let advice = "no address is looked up in the cluster; `redbutton doctor` has the details";
        setup.checklist.fail(Exit::Unreadable, &reason, advice);
        setup.exit = Exit::Unreadable;
        return Ok(());
    }
    let inventory = &snapshot.inventory;
    let identity = &inventory.identity;
    let user = if identity.user.is_empty() {
        "an unknown user"
    } else {
        identity.user.as_str()
    };
    setup.checklist.pass(&format!(
        "context {} as {user} (Kubernetes {})",
        identity.context, identity.kubernetes
    ));
    let forbidden = forbidden_kinds(inventory);
    if forbidden.is_empty() {
        setup.steps.push(steps::optional_reader_role());
    } else {
        let names = join_truncated(&forbidden, MAX_NAMES);
        let finding = format!("forbidden: cannot read {names} in all namespaces");
        setup.checklist.warn(
            &finding,
            "the reader role allows it; see the steps at the end",
        );
        setup.steps.push(steps::reader_role(&identity.user));
    }
    unless_skipped(switch_off_missing_usage(setup, inventory))?;
    setup.add_repositories(inventory);
    setup.cluster = Some(snapshot);
    Ok(())
}

/// Returns whether there is a context. Asks for one if the kubeconfig has no current one.
fn select_context(setup: &mut Setup) -> Result<bool, InitError> {
    loop {
        let err = match kube::context_name(&kube_settings(&setup.ctx)) {
            Ok(_) => return Ok(true),
            Err(err @ ConnectError::NoKubeconfig) => {
                let advice = "log in with `oc login`, or name a file with --kubeconfig";
                setup.checklist.warn(&err.to_string(), advice);
                return Ok(false);
            }
            Err(err) => err,
        };
        setup.reject(&err.to_string());
        let answer = match err {
            ConnectError::NoContext { .. } => unless_skipped(setup.prompter.line("Context", None))?,
            _ => None,
        };
        let Some(name) = answer else {
            setup.exit = Exit::Unreadable;
            return Ok(false);
        };
        setup.ctx.globals.context = Some(name);
        setup
            .checklist
            .note("other commands need it as --context, or after `kubectl config use-context`");
    }
}

/// Returns what the reader role allows and the user may not read.
fn forbidden_kinds(inventory: &Inventory) -> Vec<String> {
    let kinds = Kind::ALL.iter().filter(|kind| {
        matches!(
            inventory.freshness(**kind),
            Freshness::Forbidden(_) | Freshness::Partial(..)
        )
    });
    let mut names: Vec<String> = kinds.map(|kind| kind.plural_group()).collect();
    if matches!(
        state_of(inventory, &SourceId::Metrics),
        Some(SourceState::Refused { .. })
    ) {
        names.push("metrics.k8s.io".into());
    }
    names
}

fn state_of<'a>(inventory: &'a Inventory, id: &SourceId) -> Option<&'a SourceState> {
    inventory.sources.get(id).map(|status| &status.state)
}

/// Offers to switch off a source of usage that the cluster lacks or forbids, so that `doctor` passes.
fn switch_off_missing_usage(setup: &mut Setup, inventory: &Inventory) -> Result<(), InitError> {
    let config = setup.ctx.config.kube.clone();
    // a metrics API that exists and fails is tried again
    let metrics = state_of(inventory, &SourceId::Metrics);
    if !config.no_metrics && matches!(metrics, Some(SourceState::Unreachable { retry: None, .. })) {
        let finding =
            "the cluster does not serve metrics.k8s.io, so CPU and memory usage are not shown";
        switch_off(setup, finding, "no-metrics")?;
    }
    let kubelets = state_of(inventory, &SourceId::Kubelets);
    if !config.no_kubelet_stats && matches!(kubelets, Some(SourceState::Refused { .. })) {
        let finding =
            "forbidden: cannot read the kubelets' statistics, so the usage of PVCs is not shown";
        switch_off(setup, finding, "no-kubelet-stats")?;
    }
    Ok(())
}

fn switch_off(setup: &mut Setup, finding: &str, key: &str) -> Result<(), InitError> {
    setup.checklist.note(finding);
    let question = format!("Do without it in all contexts, by setting {key}?");
    if !unless_skipped(setup.prompter.confirm(&question, true))?.unwrap_or_default() {
        return Ok(());
    }
    setup.save(|editor| {
        let section = editor
            .document()
            .entry("kube")
            .or_insert_with(toml_edit::table);
        if let Some(table) = section.as_table_like_mut() {
            entry::replace(table, key, value(true));
        }
    })
}
