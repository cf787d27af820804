//! Tells an operator's records about the objects that it manages from those about itself. A record
//! counts only for the object that it names, so it is never an incident of the operator.

use std::sync::LazyLock;

use regex::Regex;

use crate::{
    domain::{Custom, Key, Kind, ObjectRef, Pod},
    insight::{
        diagnosis::{
            engine::context::Context,
            logs::{digest::Entry, retry::is_conflict},
            lookup::conditions,
        },
        graph::secrets::Operator,
    },
    inventory::Inventory,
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

/// Matches the fields in which controller-runtime, klog and KubeVirt name the object of a record.
static FIELD: LazyLock<Option<Regex>> = LazyLock::new(|| {
    Regex::new(
        r#"[\s"{,](?P<field>controllerKind|reconciler kind|resource_kind|uid|reconcileID|(?:resource_)?namespace|(?:resource_)?name)"?[=:] ?"(?P<value>[^"]*)""#,
    )
    .ok()
});

/// Matches klog's short form, in which the key is the kind: `service="shop/web"`.
static REFERENCE: LazyLock<Option<Regex>> = LazyLock::new(|| {
    Regex::new(r#"\s(?P<kind>[A-Za-z]+)="(?P<namespace>[a-z0-9-]+)/(?P<name>[a-z0-9.-]+)""#).ok()
});

/// The length of a UID of Kubernetes.
const UID_LEN: usize = 36;

/// The object that a record names in its fields. Any but the name may be empty.
#[derive(Debug, Default, PartialEq, Eq)]
struct Named<'r> {
    kind: &'r str,
    namespace: &'r str,
    name: &'r str,
    uid: &'r str,
    /// Tells the runs of a controller-runtime reconciler apart.
    run: &'r str,
}

impl<'r> Named<'r> {
    fn in_record(record: &'r str) -> Option<Self> {
        Self::in_fields(record).or_else(|| Self::in_reference(record))
    }

    fn in_fields(record: &'r str) -> Option<Self> {
        let mut named = Self::default();
        for found in FIELD.as_ref()?.captures_iter(record) {
            let slot = match found.name("field")?.as_str() {
                "uid" => &mut named.uid,
                "reconcileID" => &mut named.run,
                field if field.ends_with("namespace") => &mut named.namespace,
                field if field.ends_with("name") => &mut named.name,
                _ => &mut named.kind,
            };
            if slot.is_empty() {
                *slot = found.name("value")?.as_str();
            }
        }
        let has_place = !named.kind.is_empty() || !named.namespace.is_empty();
        (has_place && !named.name.is_empty()).then_some(named)
    }

    fn in_reference(record: &'r str) -> Option<Self> {
        REFERENCE.as_ref()?.captures_iter(record).find_map(|found| {
            let key = found.name("kind")?.as_str();
            let mut kinds = Kind::ALL.iter().map(|kind| kind.as_str());
            Some(Self {
                kind: kinds.find(|kind| kind.eq_ignore_ascii_case(key))?,
                namespace: found.name("namespace")?.as_str(),
                name: found.name("name")?.as_str(),
                ..Self::default()
            })
        })
    }

    /// Whether a pod names itself, as many loggers do in every record.
    fn is_own(&self, pod: &Key) -> bool {
        matches!(self.kind, "" | "Pod")
            && pod.namespace == self.namespace
            && pod.name.starts_with(self.name)
    }

    /// Whether the object is diagnosed by itself, or is gone.
    fn is_known(&self, inventory: &Inventory) -> bool {
        if !self.kind.is_empty() {
            let object = ObjectRef::new(self.kind, self.namespace, self.name);
            return inventory.object(&object).is_some() || inventory.is_listed(self.kind);
        }
        let mut resources = inventory.custom_objects_in(self.namespace);
        self.uid.len() == UID_LEN
            || inventory.vms.find(self.namespace, self.name).is_some()
            || resources.any(|resource| resource.meta.name() == self.name)
    }
}

/// Whether a record in the log of `pod` names an object in its fields, and is about that alone.
pub(crate) fn is_about(pod: &Key, record: &str, object: &ObjectRef) -> bool {
    let names_it = |named: Named<'_>| {
        !named.is_own(pod)
            && (named.kind.is_empty() || object.kind == named.kind)
            && object.key == Key::new(named.namespace, named.name)
    };
    Named::in_record(record).is_some_and(names_it) && !is_own_failure(record)
}

/// Whether two records are of one attempt: a run of a reconciler, or else the life of an object.
pub(crate) fn is_same_attempt(one: &str, other: &str) -> bool {
    let attempt = |record| {
        let named = Named::in_record(record)?;
        [named.run, named.uid].into_iter().find(|id| !id.is_empty())
    };
    attempt(one).is_some_and(|id| attempt(other) == Some(id))
}

fn is_own_failure(record: &str) -> bool {
    let record = record.to_lowercase();
    OWN_FAILURES.iter().any(|phrase| record.contains(phrase))
}

/// Whether a record is about one of the objects that a controller manages, although it may not say which.
pub(crate) fn is_about_an_item(record: &str) -> bool {
    let record = record.to_lowercase();
    QUEUE_ITEMS.iter().any(|phrase| record.contains(phrase))
}

/// Whether the object that a record names in its fields is in another namespace.
pub(crate) fn names_other_namespace(record: &str, namespace: &str) -> bool {
    let named = Named::in_record(record).filter(|named| !named.kind.is_empty());
    let named = named.map_or("", |named| named.namespace);
    !named.is_empty() && !namespace.is_empty() && named != namespace
}

/// Whether an error in a pod's log is no failure of that pod: it is a conflict, or is about an object
/// that has its own diagnosis.
pub(crate) fn is_left_to_object(cx: &Context<'_>, pod: &Pod, entry: &Entry) -> bool {
    let record = format!("{}{}", entry.text, entry.rest);
    if is_conflict(&record) {
        return true;
    }
    if is_own_failure(&record) {
        return false;
    }
    // These put every failure into the status of its resource, and many records name none.
    if Operator::ALL
        .iter()
        .any(|operator| operator.runs_in(&pod.spec))
    {
        return true;
    }
    match Named::in_record(&record).filter(|named| !named.is_own(&pod.meta.key)) {
        Some(named) => named.is_known(cx.inventory()),
        None if is_about_an_item(&record) => {
            let failing = cx.memo.failing_resources(&cx.input);
            failing
                .iter()
                .any(|resource| repeats_status(&record, resource))
        }
        None => false,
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
            ..Named::default()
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
