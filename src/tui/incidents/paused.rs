//! What is paused, cordoned or in maintenance, and the key that puts it back.

use super::maintenance::{label, offers};
use crate::{
    domain::ObjectRef,
    gate::operation::{AppOperation, NodeOperation, Operation, VmOperation},
    insight::maintenance::Maintenance,
    text::age,
    tui::{
        app::App,
        modal::{start::request_action, state::ActionRequest},
        selection::current,
    },
};

pub(crate) struct Paused {
    pub object: ObjectRef,
    pub text: String,
    restore: ActionRequest,
}

/// Returns the maintenances, the VMs that can move back after one, and then the [`settings`].
pub(crate) fn all(app: &App) -> Vec<Paused> {
    let maintenances = Maintenance::all(&app.inventory).map(|Maintenance { node, .. }| Paused {
        object: node.reference(),
        text: format!("{} is in maintenance", label(app, node)),
        restore: ActionRequest::new(
            Operation::Node(NodeOperation::Uncordon),
            vec![node.reference()],
        ),
    });
    let offers = offers(app).into_iter().map(|(node, vms)| Paused {
        object: node.reference(),
        text: format!("VMs have left {}", label(app, node)),
        restore: ActionRequest::new(Operation::Vm(VmOperation::MoveBack), vms),
    });
    maintenances.chain(offers).chain(settings(app)).collect()
}

/// Returns the Applications whose auto-sync is paused, and the nodes that are merely cordoned.
pub(crate) fn settings(app: &App) -> Vec<Paused> {
    let paused = |object: ObjectRef, text: String, restore| {
        let changed = app
            .actions
            .iter()
            .rfind(|action| action.object == object)
            .map(|action| format!(", last changed here {} ago", age(Some(action.at), app.now)));
        Paused {
            restore: ActionRequest::new(restore, vec![object.clone()]),
            object,
            text: text + &changed.unwrap_or_default(),
        }
    };
    let apps = app
        .inventory
        .apps
        .iter()
        .filter(|application| application.resting_sync.is_some());
    let apps = apps.map(|application| {
        paused(
            application.reference(),
            format!("auto-sync of {} is paused", application.meta.name()),
            Operation::App(AppOperation::AutoSync(true)),
        )
    });
    let nodes = app.derived.totals.nodes.iter().filter(|node| node.cordoned);
    let nodes = nodes.filter(|totals| {
        let node = app.inventory.nodes.find("", &totals.node);
        node.is_some_and(|node| node.unschedulable && Maintenance::of(node).is_none())
    });
    let nodes = nodes.map(|node| {
        paused(
            ObjectRef::new("Node", "", &node.node),
            format!("{} is cordoned", node.label),
            Operation::Node(NodeOperation::Uncordon),
        )
    });
    apps.chain(nodes).collect()
}

/// Asks to restore the selected one, or else the first.
pub(crate) fn restore(app: &mut App) {
    let selected = current(app);
    match all(app)
        .into_iter()
        .min_by_key(|paused| Some(&paused.object) != selected.as_ref())
    {
        Some(paused) => request_action(app, paused.restore),
        None => app.notify("nothing is paused or cordoned"),
    }
}
