//! What is paused or cordoned, and the key that puts it back.

use crate::{
    domain::ObjectRef,
    gate::operation::{AppOperation, NodeOperation, Operation},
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
    restore: Operation,
}

pub(crate) fn all(app: &App) -> Vec<Paused> {
    let paused = |object: ObjectRef, text: String, restore| {
        let changed = app
            .actions
            .iter()
            .rfind(|action| action.object == object)
            .map(|action| format!(", last changed here {} ago", age(Some(action.at), app.now)));
        Paused {
            object,
            text: text + &changed.unwrap_or_default(),
            restore,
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
        Some(paused) => {
            request_action(app, ActionRequest::new(paused.restore, vec![paused.object]))
        }
        None => app.notify("nothing is paused or cordoned"),
    }
}
