//! Limits what a command lists to the namespace of `--namespace`.

use super::subject::Unresolved;
use crate::{
    context::Ctx,
    domain::{Kind, ObjectRef, counted},
    insight::{
        alerts::Alerts,
        incidents::{Incident, Scan},
    },
    inventory::Inventory,
    output::{exit::Exit, print::complain},
    snapshot::Snapshot,
};

/// Returns the namespace to which a list is limited, if there is one.
///
/// # Errors
/// [`Exit::Unreadable`] after the reason was printed, if nothing was read from that namespace: an
/// empty list would pass for a healthy one.
pub(super) fn selected(ctx: &Ctx, snapshot: &Snapshot) -> Result<Option<String>, Exit> {
    resolve(ctx, snapshot).map_err(Unresolved::print)
}

/// Like [`selected`], but returns the reason.
pub(super) fn resolve(ctx: &Ctx, snapshot: &Snapshot) -> Result<Option<String>, Unresolved> {
    let typed = ctx.globals.namespace.as_deref();
    let Some(namespace) = typed
        .filter(|typed| !typed.is_empty())
        .map(str::to_lowercase)
    else {
        return Ok(None);
    };
    let inventory = &snapshot.inventory;
    let is_known = inventory.namespaces_in_use().contains(namespace.as_str())
        || inventory
            .apps
            .iter()
            .any(|app| *app.namespace == *namespace);
    if is_known {
        return Ok(Some(namespace));
    }
    let unread = if inventory.is_dump() {
        None
    } else {
        snapshot.unread(&[Kind::Namespace])
    };
    let reason = match (unread, snapshot.unread(&[Kind::Pod])) {
        (Some(reason), _) => format!("cannot tell whether namespace {namespace} exists: {reason}"),
        (None, Some(reason)) => format!("no namespace named {namespace} was found: {reason}"),
        (None, None) => format!("no namespace named {namespace} was found"),
    };
    Err(Unresolved::new(Exit::Unreadable, reason))
}

/// Whether an object is in a namespace. An Application counts for the namespace that it deploys to.
pub(super) fn belongs_to(inventory: &Inventory, object: &ObjectRef, namespace: &str) -> bool {
    let app = (&*object.kind == "Application").then(|| inventory.apps.get(&object.key));
    match app.flatten() {
        Some(app) => &*app.namespace == namespace,
        None => &*object.key.namespace == namespace,
    }
}

/// Whether an object is in a namespace, or is an Application that deploys to it.
pub(super) fn concerns(inventory: &Inventory, object: &ObjectRef, namespace: &str) -> bool {
    &*object.key.namespace == namespace || belongs_to(inventory, object, namespace)
}

/// Returns the objects that an incident is about, and those that it blocks.
pub(super) fn involved(incident: &Incident) -> impl Iterator<Item = &ObjectRef> {
    incident
        .held_up()
        .chain([&incident.root, &incident.subject])
}

/// Whether an alert of the incident fires in a namespace.
pub(super) fn has_alert_in(alerts: Option<&Alerts>, incident: &Incident, namespace: &str) -> bool {
    alerts.is_some_and(|alerts| alerts.of(incident).any(|one| one.namespace() == namespace))
}

/// Removes from a scan what does not concern the namespace, and says how many incidents that were.
pub(super) fn limit(
    scan: &mut Scan,
    alerts: Option<&Alerts>,
    inventory: &Inventory,
    namespace: &str,
) {
    let is_selected = |object: &ObjectRef| concerns(inventory, object, namespace);
    let total = scan.incidents.len();
    scan.incidents.retain(|incident| {
        involved(incident).any(is_selected) || has_alert_in(alerts, incident, namespace)
    });
    scan.diagnoses.retain(|object, _| is_selected(object));
    let hidden = total - scan.incidents.len();
    if hidden > 0 {
        complain!(
            "redbutton: not shown: {} outside namespace {namespace}",
            counted(hidden, "incident")
        );
    }
}
