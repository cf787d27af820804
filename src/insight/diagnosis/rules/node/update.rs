//! Nodes that OpenShift is updating, or has failed to update.

use crate::{
    domain::Node,
    insight::{
        diagnosis::{
            Evidence, causes, confidence,
            engine::{
                context::{Context, span},
                findings::Finding,
                signal::field,
            },
        },
        upgrades::node_update::{self, DESIRED_CONFIG, REASON, STATE},
    },
};

/// Reports the update of a node, as a note while it is on time. Returns whether it is a fault.
pub(crate) fn examine(cx: &mut Context<'_>, node: &Node) -> bool {
    let object = node.reference();
    let annotation = |name: &str| node.meta.annotations.get(name).map_or("", |value| value);
    let quote = |name: &&str| {
        let path = format!("metadata.annotations[{name}]");
        field(&object, &path, annotation(name))
    };
    let quotes = [REASON, STATE, DESIRED_CONFIG].iter().map(quote);
    let evidence: Vec<Evidence> = quotes.filter(|item| !item.quote.is_empty()).collect();
    if node_update::is_on_time(node, cx.input.now) {
        cx.pass("the node is being updated", annotation(STATE));
        cx.report(Finding::note(causes::NODE_UPDATING, &object).evidence(evidence));
    } else if node_update::has_failed(node) {
        cx.fail("the update of the node has failed", annotation(REASON));
        let cause = causes::NODE_UPDATE_FAILED;
        let facts = [("message", annotation(REASON))];
        let finding = Finding::new(cause, &object, confidence::STRONG)
            .evidence(evidence)
            .facts(&facts);
        cx.report(finding);
    } else {
        let since = node_update::cordoned_since(node);
        let lasted = since.map_or_else(String::new, |since| span(cx.age(since)));
        cx.fail("the update of the node takes too long", &lasted);
        let cause = causes::NODE_UPDATE_SLOW;
        let facts = [("lasted", &*lasted)];
        let finding = Finding::new(cause, &object, confidence::SUPPORTED)
            .evidence(evidence)
            .facts(&facts);
        cx.report(finding);
    }
    !node_update::is_on_time(node, cx.input.now)
}
