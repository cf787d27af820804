//! One described object: its kind, what it tells about the time, and its manifests.

use jiff::SignedDuration;
use serde_json::{Value, json};

use super::{
    custom,
    events::Row,
    meta, node,
    outline::{Entry, Line},
    paste::Section,
    pod, service, storage,
    times::{ago, date},
    workload,
};
use crate::domain::{Kind, ObjectRef, Time, group_of, kind_name};

/// How long the API server keeps events by default.
const EVENT_LIFETIME: SignedDuration = SignedDuration::from_hours(1);
/// The reasons of the events with which a Job fails for good.
const JOB_FAILURES: [&str; 3] = [
    "BackoffLimitExceeded",
    "DeadlineExceeded",
    "PodFailurePolicy",
];
/// Kinds that are not read, each with a field that only it has.
const OTHER_KINDS: [(&str, &str); 7] = [
    ("Latest Version", "DeploymentConfig"),
    ("Requested Host", "Route"),
    ("Default backend", "Ingress"),
    ("Min replicas", "HorizontalPodAutoscaler"),
    ("Subsets", "Endpoints"),
    ("Min available", "PodDisruptionBudget"),
    ("Max unavailable", "PodDisruptionBudget"),
];

/// The reason why a description was not read, or only in part.
#[derive(Debug, thiserror::Error)]
pub(super) enum Problem {
    #[error("describe output of kind {0} is not read; use `-o yaml`")]
    OtherKind(&'static str),
    #[error("the data of a {0} is never read")]
    Confidential(&'static str),
    #[error(
        "expected the describe output of a pod, PVC, PV, StorageClass, node, Service, workload or custom resource"
    )]
    UnknownKind,
    #[error(
        "expected indented containers below `Containers:`; the text is cut off or has lost its indentation"
    )]
    NoContainers,
    #[error("the text ends before `Events:`, so it was read only in part")]
    NoEvents,
}

impl Problem {
    /// The kind of the object that was not read, as far as it is known.
    pub(super) const fn kind(&self) -> &'static str {
        match self {
            Self::OtherKind(kind) | Self::Confidential(kind) => kind,
            Self::NoContainers => Kind::Pod.as_str(),
            Self::UnknownKind | Self::NoEvents => "Object",
        }
    }
}

/// An object as `describe` prints it.
#[derive(Debug)]
pub(crate) struct Description {
    /// `None` for a custom resource, which names its kind.
    kind: Option<Kind>,
    fields: Vec<Line>,
    /// `None` if the text ends before them.
    events: Option<Vec<Row>>,
}

/// Tells the kind, which is not printed, from the fields. Returns `None` for a custom resource.
pub(super) fn kind_of(object: Entry<'_>) -> Result<Option<Kind>, Problem> {
    let has = |key: &str| object.has(key);
    let replicas = object.child("Replicas").value;
    let other = |kind| Err(Problem::OtherKind(kind));
    if let Some(data) = object.children().position(|child| child.text == "Data") {
        let is_typed = object
            .children()
            .take(data)
            .any(|child| child.key == "Type");
        return Err(Problem::Confidential(if is_typed {
            "Secret"
        } else {
            "ConfigMap"
        }));
    }
    if object.get("API Version").and(object.get("Kind")).is_some() {
        return Ok(None);
    }
    if object
        .child("Controlled By")
        .value
        .starts_with("DeploymentConfig/")
    {
        return other("ReplicationController");
    }
    if let Some((_, kind)) = OTHER_KINDS.into_iter().find(|(key, _)| has(key)) {
        return other(kind);
    }
    let signs = [
        (has("Containers") || has("Node"), Kind::Pod),
        (has("Taints") && has("Conditions"), Kind::Node),
        (has("IsDefaultClass"), Kind::StorageClass),
        (has("Reclaim Policy"), Kind::Volume),
        (has("Volume") && has("Status"), Kind::Claim),
        (has("StrategyType"), Kind::Deployment),
        (has("Schedule"), Kind::CronJob),
        (has("Pods Statuses"), Kind::Job),
        (has("Desired Number of Nodes Scheduled"), Kind::DaemonSet),
        (
            replicas.contains("desired |") && has("Pods Status"),
            Kind::StatefulSet,
        ),
        (replicas.contains("current /"), Kind::ReplicaSet),
        (has("Selector") && has("Type"), Kind::Service),
    ];
    let found = signs
        .into_iter()
        .find_map(|(matches, kind)| matches.then_some(kind));
    match found.ok_or(Problem::UnknownKind)? {
        Kind::Pod if pod::containers(object, "Containers").next().is_none() => {
            Err(Problem::NoContainers)
        }
        kind => Ok(Some(kind)),
    }
}

impl Description {
    pub(super) fn new(kind: Option<Kind>, section: Section) -> Self {
        let parse = |rows: Vec<String>| rows.iter().filter_map(|row| Row::parse(row)).collect();
        Self {
            kind,
            fields: section.fields,
            events: section.events.map(parse),
        }
    }

    fn root(&self) -> Entry<'_> {
        Entry::root(&self.fields)
    }

    fn rows(&self) -> impl DoubleEndedIterator<Item = &Row> {
        self.events.iter().flatten()
    }

    /// The object that it describes.
    pub(crate) fn reference(&self) -> ObjectRef {
        let text = |key| self.root().get(key).unwrap_or_default();
        let kind = match self.kind {
            Some(kind) => kind.as_str().into(),
            None => kind_name(text("Kind"), group_of(text("API Version"))),
        };
        ObjectRef::new(&kind, text("Namespace"), text("Name"))
    }

    /// Whether it shows when it was printed: the ages of its events count from then.
    pub(crate) fn has_clock(&self) -> bool {
        self.rows().any(|row| row.first.is_some())
    }

    /// The earliest time at which it can have been printed, if it has a date: no date lies ahead,
    /// and no event is older than its object.
    pub(crate) fn printed_after(&self) -> Option<Time> {
        let object = self.root();
        let began = object.get("CreationTimestamp").or(object.get("Start Time"));
        let began = began.or(object.child("Metadata").get("Creation Timestamp"));
        // A pod starts after it is scheduled, and a kubelet reports before it registers its node.
        let later = self
            .rows()
            .filter(|row| row.reason != "FailedScheduling" && self.kind != Some(Kind::Node));
        // Every start of a pod causes events, so if there are none, they have expired.
        let has_expired =
            self.kind == Some(Kind::Pod) && self.events.as_ref().is_some_and(Vec::is_empty);
        let age = later.filter_map(|row| row.first).max();
        let age = age.or(has_expired.then_some(EVENT_LIFETIME));
        let by_events = began.and_then(date).zip(age);
        let by_events = by_events.and_then(|(began, age)| began.checked_add(age).ok());
        let is_date = |line: &&Line| {
            matches!(
                line.key(),
                "CreationTimestamp"
                    | "Start Time"
                    | "Started"
                    | "Finished"
                    | "RenewTime"
                    | "Completed At"
                    | "Last Schedule Time"
                    | "Creation Timestamp"
                    | "Deletion Timestamp"
                    | "Last Transition Time"
                    | "Reconciled At"
                    | "Finished At"
            )
        };
        let dates = self
            .fields
            .iter()
            .filter(is_date)
            .filter_map(|line| date(line.value()));
        let conditions = meta::conditions(object);
        let of_conditions = conditions.iter().flat_map(|row| {
            ["lastHeartbeatTime", "lastTransitionTime"].map(|key| row[key].as_str()?.parse().ok())
        });
        dates.chain(of_conditions.flatten()).chain(by_events).max()
    }

    /// The manifests of the object and of what is printed with it. Ages count back from `now`.
    pub(crate) fn manifests(&self, now: Time) -> Vec<Value> {
        let object = match self.kind {
            Some(kind) => self.built_in(kind, now),
            None => self.custom(now),
        };
        let events = self.rows().enumerate();
        let mut all: Vec<_> = events
            .map(|(nth, row)| row.manifest(&object, nth, now))
            .collect();
        if self.kind == Some(Kind::Service) {
            all.extend(service::endpoint_slice(self.root()));
        }
        all.push(object);
        all.iter_mut().for_each(remove_nulls);
        all
    }

    fn custom(&self, now: Time) -> Value {
        let mut object = custom::object(&self.fields);
        let mut metadata = meta::metadata(self.root(), now);
        for (name, value) in object["metadata"].as_object().into_iter().flatten() {
            metadata[name] = value.clone();
        }
        object["metadata"] = metadata;
        object
    }

    fn built_in(&self, kind: Kind, now: Time) -> Value {
        let root = self.root();
        let (version, mut object) = match kind {
            Kind::Pod => ("v1", pod::pod(root)),
            Kind::Node => ("v1", node::node(root)),
            Kind::Claim => ("v1", storage::claim(root)),
            Kind::Volume => ("v1", storage::volume(root)),
            Kind::Service => ("v1", service::service(root)),
            Kind::StorageClass => ("storage.k8s.io/v1", storage::class(root)),
            Kind::Deployment => ("apps/v1", workload::deployment(root)),
            Kind::DaemonSet => ("apps/v1", workload::daemon_set(root)),
            Kind::CronJob => ("batch/v1", workload::cron_job(root)),
            Kind::Job => {
                let failure = self
                    .rows()
                    .rfind(|row| JOB_FAILURES.contains(&row.reason.as_str()));
                let failure = failure.map(|row| (row.reason.as_str(), row.message.as_str()));
                ("batch/v1", workload::job(root, failure))
            }
            _ => ("apps/v1", workload::set(root)),
        };
        let mut metadata = meta::metadata(root, now);
        if root.has("Pod Template") {
            let name = root.child("Name").value;
            metadata["uid"] = meta::uid(kind.as_str(), root.get("Namespace"), name).into();
        }
        if root.get("IsDefaultClass") == Some("Yes") {
            metadata["annotations"]["storageclass.kubernetes.io/is-default-class"] = "true".into();
        }
        if metadata["creationTimestamp"].is_null() {
            metadata["creationTimestamp"] = json!(self.first_seen(now));
        }
        object["apiVersion"] = version.into();
        object["kind"] = kind.as_str().into();
        object["metadata"] = metadata;
        object
    }

    /// Stands in for the creation time of an object that has started or is waiting to.
    fn first_seen(&self, now: Time) -> Option<Time> {
        let started = self.root().get("Start Time").and_then(date);
        let is_pending = self.root().get("Status") == Some("Pending");
        let oldest = self.rows().filter_map(|row| row.first).max();
        if is_pending {
            started.or(ago(now, oldest))
        } else {
            started
        }
    }
}

/// Removes the fields that the text does not have.
pub(super) fn remove_nulls(value: &mut Value) {
    match value {
        Value::Object(fields) => {
            fields.retain(|_, field| !field.is_null());
            fields.values_mut().for_each(remove_nulls);
        }
        Value::Array(items) => items.iter_mut().for_each(remove_nulls),
        _ => {}
    }
}
