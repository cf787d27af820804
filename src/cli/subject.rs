//! Resolves an object named on the command line, possibly without its namespace.

use super::namespace::belongs_to;
use crate::{
    context::Ctx,
    domain::{
        ApiKind, Freshness, Key, Kind, Object, ObjectRef, ReadState, Subject, Text,
        is_proxmox_kind, known_kind, namespace_there,
    },
    insight::{
        capacity::NodeCapacity,
        diagnosis::{DiagnosisInput, diagnose},
        volumes::released::{former_pvc, journal_only},
    },
    inventory::Inventory,
    output::{exit::Exit, print::complain},
    snapshot::Snapshot,
    sources::kube::{FetchError, KubeReader},
    stores::runbooks,
    text::{clean, shell_word},
};

const NO_DISCOVERY: &str = "the API discovery of Kubernetes did not respond";

/// The reason why a name does not resolve.
#[derive(Debug, thiserror::Error)]
#[error("{}", reasons.join("\n"))]
pub(super) struct Unresolved {
    exit: Exit,
    reasons: Vec<String>,
}

impl Unresolved {
    pub(super) fn new(exit: Exit, reason: String) -> Self {
        let reasons = vec![reason];
        Self { exit, reasons }
    }

    /// Prints the reasons, and returns the exit code.
    pub(super) fn print(self) -> Exit {
        for reason in &self.reasons {
            complain!("redbutton: {reason}");
        }
        self.exit
    }
}

/// Parses a subject that is given as one argument, or as a kind and a name.
///
/// # Errors
/// [`Exit::Usage`] after the reason was printed, also if `--namespace` contradicts the subject.
pub(super) fn parse(ctx: &Ctx, first: &str, name: Option<&str>) -> Result<Subject, Exit> {
    let text = name.map_or_else(|| first.to_owned(), |name| format!("{first} {name}"));
    if name.is_some() && first.contains('/') {
        complain!("redbutton: `{text}`: expected one object, as kind/name or as kind name");
        return Err(Exit::Usage);
    }
    let subject = Subject::as_typed(&text).map_err(|err| {
        complain!("redbutton: {err}");
        Exit::Usage
    })?;
    if let Some((typed, option)) = subject
        .namespace
        .as_deref()
        .zip(namespace_option(ctx, &subject))
        && !is_namespace(typed, option)
    {
        complain!(
            "redbutton: `{text}` is in namespace {typed}, but --namespace is {option}: expected only one of them"
        );
        return Err(Exit::Usage);
    }
    Ok(subject)
}

/// Returns `--namespace`, unless the subject is in Proxmox VE, which has no namespaces.
fn namespace_option<'c>(ctx: &'c Ctx, subject: &Subject) -> Option<&'c str> {
    let is_proxmox = known_kind(&subject.kind).is_some_and(|kind| is_proxmox_kind(&kind));
    let namespace = ctx.globals.namespace.as_deref();
    namespace.filter(|namespace| !is_proxmox && !namespace.is_empty())
}

/// Whether the namespace of a key, which may include an Argo CD instance, is the one `typed`.
fn is_namespace(of_key: &str, typed: &str) -> bool {
    let key = Key::new(of_key, "");
    of_key.eq_ignore_ascii_case(typed) || namespace_there(&key).eq_ignore_ascii_case(typed)
}

/// Finds the object that the user named. If several have that name, returns the first unhealthy
/// one.
///
/// # Errors
/// After the reason was printed: [`Exit::Usage`] if the kind is unknown, [`Exit::Unreadable`] if
/// there is no such object or its source could not be read, [`Exit::Config`] if the runbooks needed
/// to find the unhealthy one cannot be read.
pub(super) async fn find(
    ctx: &Ctx,
    snapshot: &mut Snapshot,
    typed: &Subject,
) -> Result<ObjectRef, Exit> {
    resolve(ctx, snapshot, typed)
        .await
        .map_err(Unresolved::print)
}

/// Like [`find`], but returns the reason.
pub(super) async fn resolve(
    ctx: &Ctx,
    snapshot: &mut Snapshot,
    typed: &Subject,
) -> Result<ObjectRef, Unresolved> {
    let namespace = namespace_option(ctx, typed);
    let kinds = snapshot.inventory.kinds_matching(&typed.kind);
    let Some(likeliest) = kinds.first().cloned() else {
        return Err(unknown_kind(ctx, snapshot, &typed.kind));
    };
    let mut found = Vec::new();
    let mut unread = None;
    for subject in spellings(typed, &kinds) {
        found = candidates(&snapshot.inventory, &subject, namespace);
        if found.is_empty() {
            unread = unread.or(fetch(snapshot, &subject, namespace).await.err());
            found = candidates(&snapshot.inventory, &subject, namespace);
        }
        if !found.is_empty() {
            break;
        }
    }
    let inventory = &snapshot.inventory;
    if found.is_empty() && Kind::parse(&likeliest) == Some(Kind::Claim) {
        found = lost_pvcs(
            inventory,
            &typed.name,
            typed.namespace.as_deref().or(namespace),
        );
    }
    let index = if found.len() > 1 {
        let runbooks = runbooks::load(&ctx.paths.runbooks());
        let input = DiagnosisInput {
            inventory,
            logs: &snapshot.logs,
            runbooks: &runbooks.map_err(|err| Unresolved::new(Exit::Config, err.to_string()))?,
            profile: &ctx.profile,
            now: snapshot.now,
        };
        first_unhealthy(&input, &found)
    } else {
        0
    };
    found.into_iter().nth(index).ok_or_else(|| {
        let anywhere = Subject {
            namespace: None,
            ..typed.clone()
        };
        let elsewhere = spellings(&anywhere, &kinds)
            .iter()
            .find_map(|subject| candidates(inventory, subject, None).into_iter().next());
        let place = typed.namespace.as_deref().or(namespace);
        let place = place
            .map(|place| format!(" in {place}"))
            .unwrap_or_default();
        let hint = elsewhere.map(|object| format!("; there is {}", clean(&object.short())));
        let name = &typed.name;
        let hint = hint.unwrap_or_default();
        let mut reasons = vec![match unread {
            Some(reason) => format!(
                "cannot tell whether {likeliest} {name} exists{place}: {}{hint}",
                clean(&reason)
            ),
            None => format!("no {likeliest} named {name} was found{place}{hint}"),
        }];
        reasons.extend(journal_hint(inventory, &likeliest, name));
        reasons.extend(
            inventory
                .dump_gap()
                .map(|gap| format!("{gap}, and may hold it")),
        );
        Unresolved {
            exit: Exit::Unreadable,
            reasons,
        }
    })
}

/// Returns the PVCs of a name whose data was lost. They have an incident even if they no longer exist.
fn lost_pvcs(inventory: &Inventory, name: &str, namespace: Option<&str>) -> Vec<ObjectRef> {
    let pvcs = inventory.lost_volumes().iter().map(|lost| &lost.pvc);
    pvcs.filter(|pvc| pvc.name == name && namespace.is_none_or(|only| pvc.namespace == only))
        .map(|pvc| Kind::Claim.at(pvc))
        .collect()
}

/// Says how a missing PV or PVC comes back, if the journal has its volume.
fn journal_hint(inventory: &Inventory, kind: &str, name: &str) -> Option<String> {
    let volume = journal_only(inventory).find(|pv| match Kind::parse(kind) {
        Some(Kind::Volume) => pv.meta.name() == name,
        Some(Kind::Claim) => former_pvc(pv).is_some_and(|pvc| pvc.name == name),
        _ => false,
    })?;
    let pv = volume.meta.name();
    let pvc = former_pvc(volume)?;
    let text = format!(
        "the journal has PV {pv} of PVC {pvc}, which was kept: `redbutton volumes rebind {}` creates both again",
        shell_word(pv)
    );
    Some(clean(&text).into_owned())
}

/// Finds a node by its name or its label.
pub(super) fn node<'n>(
    nodes: &'n [NodeCapacity],
    name: &str,
) -> Result<&'n NodeCapacity, Unresolved> {
    let name = match name.split_once('/') {
        Some((kind, name)) if Kind::typed(kind) == Some(Kind::Node) => name,
        _ => name,
    };
    let is_match = |node: &&NodeCapacity| {
        node.node.eq_ignore_ascii_case(name) || node.label.eq_ignore_ascii_case(name)
    };
    nodes.iter().find(is_match).ok_or_else(|| {
        let known: Vec<&str> = nodes.iter().map(|node| node.label.as_str()).collect();
        let reason = format!("unknown node {name}; known nodes: {}", known.join(", "));
        Unresolved::new(Exit::Unreadable, reason)
    })
}

/// Returns the subject with each of the kinds: as typed, then in lower case as most names are.
fn spellings(typed: &Subject, kinds: &[Text]) -> Vec<Subject> {
    let lower = |text: &Text| Text::from(text.to_lowercase().as_str());
    let mut all = Vec::new();
    for kind in kinds {
        all.push(Subject {
            kind: kind.clone(),
            ..typed.clone()
        });
        all.push(Subject {
            kind: kind.clone(),
            namespace: typed.namespace.as_ref().map(lower),
            name: lower(&typed.name),
        });
    }
    all.dedup();
    all
}

/// Says that a kind is unknown, or that the kinds could not be read.
pub(super) fn unknown_kind(ctx: &Ctx, snapshot: &Snapshot, word: &str) -> Unresolved {
    let inventory = &snapshot.inventory;
    let is_discovered = inventory
        .discovered_kinds()
        .any(|(_, state)| state == ReadState::Core);
    let unread = snapshot.unread(&[]);
    if ctx.globals.dump.is_none() && (unread.is_some() || !is_discovered) {
        let reason = unread.unwrap_or_else(|| NO_DISCOVERY.into());
        let reason = format!("cannot resolve kind `{word}`: {reason}");
        return Unresolved::new(Exit::Unreadable, reason);
    }
    let source = if ctx.globals.dump.is_some() {
        "dump"
    } else {
        "cluster"
    };
    let reason = format!(
        "this {source} has no kind `{word}`: expected a kind, its plural or its short name, such as pvc, deploy, app, vm or deployments.apps, or for Proxmox VE lxc, qemu, storage or pve-node"
    );
    // a capitalised word is taken as a kind, so it gets the exit code of a missing object
    let exit = if word.starts_with(char::is_uppercase) {
        Exit::Unreadable
    } else {
        Exit::Usage
    };
    Unresolved::new(exit, reason)
}

/// Fetches a subject that the inventory lacks, unless a complete list shows that it does not exist.
///
/// # Errors
/// The reason why it may exist although it was not found.
async fn fetch(
    snapshot: &mut Snapshot,
    subject: &Subject,
    namespace: Option<&str>,
) -> Result<(), String> {
    let inventory = &snapshot.inventory;
    if inventory.is_dump() {
        return Ok(());
    }
    let place = subject.namespace.as_deref().or(namespace);
    let incomplete = inventory.why_incomplete(&subject.kind, place);
    let is_settled = is_proxmox_kind(&subject.kind)
        || inventory.is_listed(&subject.kind)
        || Kind::parse(&subject.kind)
            .is_some_and(|kind| *inventory.freshness(kind) == Freshness::NotInstalled);
    let reader = if !is_settled && snapshot.unread(&[]).is_none() {
        snapshot.reader()
    } else {
        None
    };
    let Some(reader) = reader else {
        return incomplete.map_or(Ok(()), Err);
    };
    let discovered = inventory
        .discovered_kinds()
        .find(|(kind, _)| kind.name == subject.kind);
    let Some((kind, _)) = discovered else {
        return Err(incomplete.unwrap_or_else(|| NO_DISCOVERY.into()));
    };
    let what = format!("Kubernetes ({} {})", kind.kind, subject.name);
    let getting = get(
        &reader,
        &kind,
        &subject.name,
        place,
        &inventory.identity.namespace,
    );
    let objects = snapshot.wait_line().during(&what, getting).await;
    for object in objects.map_err(|err| format!("Kubernetes: {err}"))? {
        snapshot.inventory.put(object);
    }
    // a 404 of the cluster says nothing about the applications of an Argo CD
    match incomplete {
        Some(reason) if kind.name == Kind::App.as_str() => Err(reason),
        _ => Ok(()),
    }
}

/// Requests the objects with a name, in one namespace or in all.
async fn get(
    reader: &KubeReader,
    kind: &ApiKind,
    name: &str,
    namespace: Option<&str>,
    own_namespace: &str,
) -> Result<Vec<Object>, FetchError> {
    let namespaces = match namespace {
        _ if !kind.namespaced => vec![String::new()],
        Some(namespace) => vec![namespace.to_lowercase()],
        None => match reader.namespaces_with(kind, name).await {
            Ok(namespaces) => namespaces,
            // a user who cannot list it in all namespaces may still get it in the context's
            Err(err) => {
                let own = reader.fetch(kind, own_namespace, name).await?;
                return own.map(|object| vec![object]).ok_or(err);
            }
        },
    };
    let mut objects = Vec::new();
    for namespace in namespaces {
        objects.extend(reader.fetch(kind, &namespace, name).await?);
    }
    Ok(objects)
}

/// Returns the candidates for a subject: the object in the given namespace, otherwise all objects
/// with that name.
fn candidates(inventory: &Inventory, subject: &Subject, namespace: Option<&str>) -> Vec<ObjectRef> {
    let in_namespace = |namespace: &str| {
        let object = ObjectRef::new(&subject.kind, namespace, &subject.name);
        is_known(inventory, &object).then_some(object)
    };
    let namespace = subject.namespace.as_deref().or(namespace);
    if let Some(found) = namespace
        .and_then(in_namespace)
        .or_else(|| in_namespace(""))
    {
        return vec![found];
    }
    // for Proxmox VE guests, storages and hosts, the installation takes the place of the namespace
    let scopes = inventory.proxmox.keys().cloned();
    let mut namespaces = inventory.namespaces_in_use();
    let others = inventory
        .custom(&subject.kind)
        .into_iter()
        .flat_map(|table| table.keys());
    let named = inventory.message_subjects();
    namespaces.extend(named.map(|subject| subject.object.key.namespace.clone()));
    namespaces.extend(others.map(|key| key.namespace.clone()));
    let is_selected = |object: &ObjectRef| {
        namespace.is_none_or(|typed| {
            is_namespace(&object.key.namespace, typed)
                || subject.namespace.is_none() && belongs_to(inventory, object, typed)
        })
    };
    let found = scopes
        .chain(namespaces)
        .filter_map(|scope| in_namespace(&scope));
    found.filter(is_selected).collect()
}

fn is_known(inventory: &Inventory, object: &ObjectRef) -> bool {
    let namespace = &object.key.namespace;
    let name = &object.key.name;
    inventory.object(object).is_some()
        || inventory.has_of_proxmox(object)
        || inventory.message_subject(object).is_some()
        // a VM that is not running has no VMI
        || &*object.kind == "VirtualMachineInstance" && inventory.vms.find(namespace, name).is_some()
}

/// Returns the index of the first unhealthy object, or 0 if all are healthy.
fn first_unhealthy(input: &DiagnosisInput<'_>, found: &[ObjectRef]) -> usize {
    let is_unhealthy =
        |object: &ObjectRef| diagnose(input, object).is_some_and(|diagnosis| diagnosis.fault);
    found.iter().position(is_unhealthy).unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use super::*;
    use crate::{
        domain::{Claim, Key, LogBook, Object, Profile, Time},
        insight::diagnosis::Runbooks,
    };

    fn claim(namespace: &str, phase: &str) -> Object {
        let mut pvc = Claim {
            phase: phase.into(),
            ..Claim::default()
        };
        pvc.meta.key = Key::new(namespace, "data");
        Object::Claim(Arc::new(pvc))
    }

    fn resolved(inventory: &Inventory, subject: &str, namespace: Option<&str>) -> String {
        let found = candidates(inventory, &subject.parse().unwrap(), namespace);
        let input = DiagnosisInput {
            inventory,
            logs: &LogBook::new(),
            runbooks: &Runbooks::default(),
            profile: &Profile::default(),
            now: Time::UNIX_EPOCH,
        };
        let index = first_unhealthy(&input, &found);
        found.get(index).map_or_else(String::new, ObjectRef::short)
    }

    #[test]
    fn a_name_without_a_namespace_resolves_to_the_unhealthy_object() {
        let mut inventory = Inventory::new();
        for (namespace, phase) in [("a", "Bound"), ("b", "Lost"), ("c", "Bound")] {
            inventory.put(claim(namespace, phase));
        }
        assert_eq!(resolved(&inventory, "pvc/data", None), "pvc/b/data");
        assert_eq!(resolved(&inventory, "pvc/data", Some("c")), "pvc/c/data");
        assert_eq!(resolved(&inventory, "pvc/data", Some("C")), "pvc/c/data");
        assert_eq!(resolved(&inventory, "pvc/data", Some("d")), "");
        assert_eq!(resolved(&inventory, "pvc/d/data", None), "");
        inventory.put(claim("b", "Bound"));
        assert_eq!(resolved(&inventory, "pvc/data", None), "pvc/a/data");
    }
}
