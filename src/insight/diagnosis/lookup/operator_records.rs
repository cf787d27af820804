//! Tells an operator's records about its custom resources from those about itself. A record counts
//! only for the resource that it names, so it is never an incident of the operator.

use std::sync::LazyLock;

use regex::Regex;

use crate::{
    domain::{Custom, Pod},
    insight::{
        diagnosis::{engine::context::Context, logs::digest::Entry, lookup::conditions},
        graph::secrets::Operator,
        health::status::{self, Status},
    },
};

/// Phrases of an error that stops a controller as a whole, in lower case.
const OWN_FAILURES: [&str; 5] = [
    "is forbidden: user",
    "failed to list",
    "failed to watch",
    "leader election",
    "resource lock",
];
/// Phrases of a record about one item of a controller's queue, in lower case.
const QUEUE_ITEMS: [&str; 3] = ["reconciler error", "re-queuing item", "dropping item"];
/// A shorter message is too common to identify a resource.
const MIN_MESSAGE_LEN: usize = 24;

/// Matches the fields in which controller-runtime and klog name the object of a record.
static FIELD: LazyLock<Option<Regex>> = LazyLock::new(|| {
    Regex::new(
        r#"[\s"{,](?P<field>controllerKind|reconciler kind|resource_kind|(?:resource_)?namespace|(?:resource_)?name)"?[=:] ?"(?P<value>[^"]*)""#,
    )
    .ok()
});

/// The object that a record names in its fields.
#[derive(Debug, Default, PartialEq, Eq)]
struct Named<'r> {
    kind: &'r str,
    namespace: &'r str,
    name: &'r str,
}

impl<'r> Named<'r> {
    fn in_record(record: &'r str) -> Option<Self> {
        let mut named = Self::default();
        for found in FIELD.as_ref()?.captures_iter(record) {
            let slot = match found.name("field")?.as_str() {
                field if field.ends_with("namespace") => &mut named.namespace,
                field if field.ends_with("name") => &mut named.name,
                _ => &mut named.kind,
            };
            if slot.is_empty() {
                *slot = found.name("value")?.as_str();
            }
        }
        if named.kind.is_empty() || named.name.is_empty() {
            return None;
        }
        Some(named)
    }
}

/// Whether a record is about one of the objects that a controller manages, although it may not say which.
pub(crate) fn is_about_an_item(record: &str) -> bool {
    let record = record.to_lowercase();
    QUEUE_ITEMS.iter().any(|phrase| record.contains(phrase))
}

/// Whether the object that a record names in its fields is in another namespace.
pub(crate) fn names_other_namespace(record: &str, namespace: &str) -> bool {
    let named = Named::in_record(record).map_or("", |named| named.namespace);
    !named.is_empty() && !namespace.is_empty() && named != namespace
}

/// Whether an error in a pod's log is about a custom resource whose own status tells how it is now.
pub(crate) fn is_left_to_resource(cx: &Context<'_>, pod: &Pod, entry: &Entry) -> bool {
    let record = format!("{}{}", entry.text, entry.rest);
    let lower_case = record.to_lowercase();
    if OWN_FAILURES
        .iter()
        .any(|phrase| lower_case.contains(phrase))
    {
        return false;
    }
    // These put every failure into the status of its resource, and many records name none.
    if Operator::ALL
        .iter()
        .any(|operator| operator.runs_in(&pod.spec))
    {
        return true;
    }
    match Named::in_record(&record) {
        Some(named) => has_status_or_is_gone(cx, &named),
        None if is_about_an_item(&record) => {
            let failing = cx.memo.failing_resources(&cx.input);
            failing
                .iter()
                .any(|resource| repeats_status(&record, resource))
        }
        None => false,
    }
}

fn has_status_or_is_gone(cx: &Context<'_>, named: &Named<'_>) -> bool {
    let inventory = cx.inventory();
    let Some(table) = inventory.custom(named.kind) else {
        return false;
    };
    match table.find(named.namespace, named.name) {
        Some(resource) => !matches!(
            status::of(inventory, resource, cx.input.now),
            Status::Unreported | Status::Progressing
        ),
        None => inventory.is_listed(named.kind),
    }
}

fn repeats_status(record: &str, resource: &Custom) -> bool {
    let of_conditions = resource
        .conditions
        .iter()
        .map(|condition| condition.message.to_string());
    let of_fields = conditions::messages(resource)
        .into_iter()
        .map(|(_, text)| text);
    let mut messages = of_conditions.chain(of_fields);
    messages.any(|message| message.len() >= MIN_MESSAGE_LEN && record.contains(&message))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_record_names_its_object_in_json_or_in_pairs() {
        let expected = Some(Named {
            kind: "Queue",
            namespace: "shop",
            name: "orders",
        });
        for record in [
            r#"{"msg":"Reconciler error","controllerKind":"Queue","Queue":{"name":"orders","namespace":"shop"}}"#,
            r#"E0301 "failed" resource_name="orders" resource_namespace="shop" resource_kind="Queue" related_resource_name="x""#,
        ] {
            assert_eq!(Named::in_record(record), expected, "{record}");
        }
        assert_eq!(Named::in_record(r#"error name="orders""#), None);
    }
}
