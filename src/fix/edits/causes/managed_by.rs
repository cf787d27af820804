//! Gives OpenShift GitOps a namespace in which it may not write.

use super::sync_options::application;
use crate::{
    domain::{
        App, Kind, ObjectRef,
        edit::{Proposal, Repair},
        installation::MANAGED_BY,
    },
    fix::edits::{FixInput, NoFix, target::Target},
    insight::{
        diagnosis::{Cause, Diagnosis},
        installation::{self, home_of},
    },
    inventory::Inventory,
};

/// Returns the Application of a cause, and the object that decides the labels of its namespace: the
/// Namespace, or else the Application that creates it. Returns `None` if the label would not help.
fn owner<'i>(
    inventory: &'i Inventory,
    diagnosis: &Diagnosis,
    cause: &Cause,
) -> Option<(&'i App, ObjectRef)> {
    let app = inventory.apps.get(&application(diagnosis, cause)?.key)?;
    let live = inventory.namespaces.find("", &app.namespace)?;
    let is_denied_there = |message: &str| {
        message
            .replace('\\', "")
            .contains(&format!("namespace \"{}\"", app.namespace))
    };
    let argocd = installation::of(inventory, home_of(app));
    if live.meta.labels.has(MANAGED_BY)
        || !installation::is_run_by_operator(inventory, &argocd)
        || !app.deploys_beside_itself()
    {
        return None;
    }
    let conditions = app.conditions.iter().map(|condition| &*condition.message);
    let mut messages = conditions.chain(app.operation.iter().map(|sync| &*sync.message));
    if !messages.any(is_denied_there) {
        return None;
    }
    if !inventory
        .apps_managing(Kind::Namespace.as_str(), &live.meta)
        .is_empty()
    {
        return Some((app, Kind::Namespace.at(&live.meta.key)));
    }
    let creates_it = app
        .sync_options
        .iter()
        .any(|option| option == "CreateNamespace=true");
    creates_it.then(|| (&**app, app.reference()))
}

pub(super) fn object(
    inventory: &Inventory,
    diagnosis: &Diagnosis,
    cause: &Cause,
) -> Option<ObjectRef> {
    owner(inventory, diagnosis, cause).map(|(_, object)| object)
}

pub(super) fn label(
    input: &FixInput<'_>,
    diagnosis: &Diagnosis,
    cause: &Cause,
) -> Option<Result<Proposal, NoFix>> {
    let (app, object) = owner(input.inventory, diagnosis, cause)?;
    let home = home_of(app);
    let repair = Repair::managed_by(home, object == app.reference());
    let summary = format!("Label namespace {} with {MANAGED_BY}={home}", app.namespace);
    let reason = "The operator makes Argo CD an admin only of the namespaces that have this label.";
    let proposal = Target::of(input, &object)
        .and_then(|target| target.propose(summary, reason.into(), repair.edits));
    Some(proposal.map(|mut proposal| {
        proposal.notes.extend(repair.note.map(String::from));
        proposal
    }))
}
