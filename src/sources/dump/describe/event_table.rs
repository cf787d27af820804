//! Events without their objects: the tables of `kubectl get events` and `kubectl events`, and the
//! Events section of a description on its own.

use jiff::SignedDuration;
use serde_json::{Value, json};

use super::{
    events::{Row, is_type, take_age},
    outline::{Entry, between, take_word},
    paste::{self, Section},
};
use crate::{
    domain::{Kind, Time},
    inventory::UNNAMED,
};

/// One event with the object that it is about.
#[derive(Debug)]
pub(crate) struct PastedEvent {
    kind: String,
    /// `None` if the text does not say.
    namespace: Option<String>,
    name: String,
    row: Row,
}

impl PastedEvent {
    /// Returns the manifest of the `nth` event. Ages count back from `now`.
    pub(crate) fn manifest(&self, nth: usize, now: Time, default_namespace: Option<&str>) -> Value {
        let is_namespaced = Kind::parse(&self.kind).is_none_or(|kind| kind.resource().namespaced);
        let namespace = self.namespace.as_deref().or(default_namespace);
        let namespace = if is_namespaced { namespace } else { None };
        let meta = json!({"name": self.name, "namespace": namespace});
        let mut manifest =
            self.row
                .manifest(&json!({"kind": self.kind, "metadata": meta}), nth, now);
        super::description::remove_nulls(&mut manifest);
        manifest
    }
}

/// Whether a line is the heading of a table of events.
pub(crate) fn is_heading(line: &str) -> bool {
    line.contains("LAST SEEN") && line.contains("REASON") && line.contains("OBJECT")
}

/// Returns the rows of all tables in a text. The headings may be missing, as after `grep`.
pub(crate) fn tables(text: &str) -> Vec<PastedEvent> {
    let mut all = Vec::new();
    let mut selected = None;
    for line in text.lines().filter_map(paste::line) {
        if let Some(mut event) = table_row(&line.text) {
            event.namespace = event.namespace.or_else(|| selected.clone());
            all.push(event);
        } else if paste::is_boundary(&line.text) && line.text.contains(" ev") {
            selected = namespace_option(&line.text);
        }
    }
    all
}

/// Returns the rows of an Events section. Their messages tell the kind of the object, and sometimes
/// its name.
pub(crate) fn section(text: &str) -> Vec<PastedEvent> {
    let lines = text.lines().filter_map(paste::line);
    let rows: Vec<Row> = lines.filter_map(|line| Row::parse(&line.text)).collect();
    let kind = rows
        .iter()
        .find_map(|row| kind_of(&row.reason))
        .unwrap_or(Kind::Pod);
    let named = rows.iter().find_map(|row| pod_in(&row.message));
    let (namespace, name) = named.map_or((None, UNNAMED.to_owned()), |(namespace, name)| {
        (Some(namespace.to_owned()), name.to_owned())
    });
    let event = |row| PastedEvent {
        kind: kind.as_str().into(),
        namespace: namespace.clone(),
        name: name.clone(),
        row,
    };
    rows.into_iter().map(event).collect()
}

/// Returns the events of a description whose fields are not read.
pub(super) fn of_description(kind: &str, section: &Section) -> Vec<PastedEvent> {
    let object = Entry::root(&section.fields);
    let rows = section.events.iter().flatten();
    let event = |row| PastedEvent {
        kind: kind.into(),
        namespace: object.get("Namespace").map(str::to_owned),
        name: object.child("Name").value.into(),
        row,
    };
    rows.filter_map(|row| Row::parse(row)).map(event).collect()
}

/// Returns the kind, other than Pod, that events with this reason are about.
fn kind_of(reason: &str) -> Option<Kind> {
    Some(match reason {
        "FailedBinding" | "WaitForFirstConsumer" => Kind::Claim,
        "FailedCreate" => Kind::ReplicaSet,
        "BackoffLimitExceeded" | "DeadlineExceeded" => Kind::Job,
        "SyncLoadBalancerFailed" | "AllocationFailed" => Kind::Service,
        _ if reason.contains("Provisioning") => Kind::Claim,
        _ if reason.starts_with("NodeHas") => Kind::Node,
        _ => return None,
    })
}

/// Returns the namespace and name of the pod that the scheduler's or the kubelet's message names.
fn pod_in(message: &str) -> Option<(&str, &str)> {
    let assigned = between(message, "Successfully assigned ", " to ");
    assigned.and_then(|pod| pod.split_once('/')).or_else(|| {
        let (name, namespace) = between(message, " in pod ", "(")?.split_once('_')?;
        Some((namespace, name))
    })
}

fn namespace_option(command: &str) -> Option<String> {
    let mut words = command.split([' ', '=']).filter(|word| !word.is_empty());
    words.find(|word| matches!(*word, "-n" | "--namespace"))?;
    words.next().map(str::to_owned)
}

/// Parses `[NAMESPACE] LAST SEEN TYPE REASON OBJECT MESSAGE`, or the columns of `-o wide`.
fn table_row(text: &str) -> Option<PastedEvent> {
    let (namespace, (mut row, mut rest)) = match age_and_type(text) {
        Some(parsed) => (None, parsed),
        None => {
            let mut rest = text;
            (Some(take_word(&mut rest).to_owned()), age_and_type(rest)?)
        }
    };
    row.reason = take_word(&mut rest).into();
    let (kind, name) = take_word(&mut rest).split_once('/')?;
    row.take_field_path(&mut rest);
    if let Some((message, first, count)) = wide_columns(rest, name) {
        (row.first, row.count, rest) = (first, Some(count), message);
        row.take_source(&mut rest);
    }
    row.message = rest.into();
    let known = Kind::typed(kind.split('.').next().unwrap_or(kind));
    Some(PastedEvent {
        kind: known.map_or_else(|| kind.to_owned(), |known| known.as_str().to_owned()),
        namespace,
        name: name.into(),
        row,
    })
}

/// Parses `LAST SEEN TYPE`, and returns the rest.
fn age_and_type(mut rest: &str) -> Option<(Row, &str)> {
    let mut row = Row::default();
    row.take_series(&mut rest)?;
    row.kind = take_word(&mut rest).into();
    is_type(&row.kind).then_some((row, rest))
}

/// Splits off `FIRST SEEN COUNT NAME`. An event's name starts with that of its object.
fn wide_columns<'t>(text: &'t str, object: &str) -> Option<(&'t str, Option<SignedDuration>, i32)> {
    let last_word = |text: &'t str| text.trim_end().rsplit_once(' ');
    let (text, _) = last_word(text).filter(|(_, name)| name.starts_with(object))?;
    let (text, count) = last_word(text)?;
    let (text, mut first) = last_word(text)?;
    Some((text.trim_end(), take_age(&mut first)?, count.parse().ok()?))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn summary(event: &PastedEvent) -> String {
        let manifest = event.manifest(0, Time::UNIX_EPOCH, None);
        let about = &manifest["involvedObject"];
        let fields = [
            &about["kind"],
            &about["namespace"],
            &about["name"],
            &manifest["count"],
            &manifest["message"],
        ];
        fields
            .map(|field| field.to_string().replace('"', ""))
            .join(" ")
    }

    #[test]
    fn each_form_of_the_table_is_read() {
        for (text, expected) in [
            (
                "5m  Warning  Failed  pod/a  no image",
                "Pod null a null no image",
            ),
            (
                "$ oc get events -n shop\n5m Warning Failed pod/a no",
                "Pod shop a null no",
            ),
            (
                "shop  5m (x3 over 9m)  Warning  Failed  Pod/a  no",
                "Pod shop a 3 no",
            ),
            (
                "default  <unknown>  Warning  Rebooted  node/n  so",
                "Node null n null so",
            ),
            (
                "5m  Warning  Failed  pod/a  spec.containers{c}  kubelet, n1  no image  9m  4  a.17f",
                "Pod null a 4 no image",
            ),
        ] {
            let events: Vec<String> = tables(text).iter().map(summary).collect();
            assert_eq!(events, [expected], "{text}");
        }
    }

    #[test]
    fn a_section_is_about_the_pod_that_it_names() {
        let text = "Events:\n  Type Reason Age From Message\n  Normal  Scheduled  9m  default-scheduler  Successfully assigned shop/a to n1\n  Warning  Failed  5m  kubelet  no\n";
        assert_eq!(summary(&section(text)[1]), "Pod shop a null no");
    }
}
