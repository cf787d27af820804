//! Finds the writer that was meant for a missing Secret, but writes it under another name, into another
//! namespace or not at all.

use super::{label, missing::Demand};
use crate::{
    domain::Key,
    insight::{
        diagnosis::{
            causes, confidence,
            engine::{context::Context, findings::Finding, signal::field},
            lookup::similar,
        },
        graph::secrets::Writer,
    },
};

/// Returns whether there is exactly one such writer. One whose Secret is used has a purpose of its own.
pub(super) fn explain(cx: &mut Context<'_>, demand: &Demand<'_>) -> bool {
    let wanted = demand.secret;
    let graph = cx.graph();
    let writers = graph.writers(None);
    let mut meant: Vec<Writer<'_>> = writers
        .iter()
        .filter_map(|object| Writer::of(object))
        .collect();
    meant.retain(|writer| is_meant_for(writer, wanted));
    meant.retain(|writer| {
        writer
            .secret()
            .is_none_or(|secret| graph.users_of(&secret.key).is_empty())
    });
    let is_neighbour = |writer: &Writer<'_>| writer.object.key.namespace == wanted.namespace;
    if meant.iter().any(is_neighbour) {
        meant.retain(is_neighbour);
    }
    let [writer] = &meant[..] else {
        return false;
    };
    match writer.secret() {
        None => {
            let cause = causes::EXTERNAL_SECRET_CREATES_NOTHING;
            report(cx, demand, writer, cause, "spec.target", "writes no Secret");
        }
        Some(secret) if is_neighbour(writer) => {
            let cause = causes::SECRET_WRITTEN_UNDER_OTHER_NAME;
            report(
                cx,
                demand,
                writer,
                cause,
                writer.secret_field(),
                &secret.key.name,
            );
        }
        Some(secret) => {
            let cause = causes::SECRET_WRITTEN_IN_OTHER_NAMESPACE;
            report(
                cx,
                demand,
                writer,
                cause,
                "metadata.namespace",
                &secret.key.namespace,
            );
        }
    }
    true
}

fn is_meant_for(writer: &Writer<'_>, wanted: &Key) -> bool {
    if writer.object.key.namespace == wanted.namespace {
        return writer.suggests_name(&wanted.name);
    }
    !writer.is_copied()
        && writer
            .secret()
            .is_some_and(|secret| secret.key.name == wanted.name)
}

fn report(
    cx: &mut Context<'_>,
    demand: &Demand<'_>,
    writer: &Writer<'_>,
    cause: &str,
    path: &str,
    actual: &str,
) {
    let user = label(&demand.user);
    let facts = [
        ("wanted", &*demand.secret.name),
        ("wanted_in", &*demand.secret.namespace),
        ("user", &*user),
        ("field", path),
        ("actual", actual),
    ];
    let evidence = vec![
        demand.failure.signal.evidence(),
        field(&writer.object, path, actual),
    ];
    let finding = Finding::new(cause, &writer.object, confidence::CONFIRMED)
        .evidence(evidence)
        .facts(&facts);
    cx.report(finding);
}

/// Returns the name of a Secret that is written beside a missing one, and is spelt almost the same.
pub(super) fn similar_name(cx: &Context<'_>, missing: &Key) -> Option<String> {
    let writers = cx.graph().writers(Some(&missing.namespace));
    let secrets = writers
        .iter()
        .filter_map(|writer| Writer::of(writer)?.secret());
    similar::nearest(
        &missing.name,
        secrets.map(|secret| secret.key.name.to_string()),
    )
}
