//! Decides whether a commit changed what fails. Being close in time is never enough, and a commit after which the
//! object has worked is not blamed.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value;

use super::{later::onset, references::references, worked::Worked};
use crate::{
    domain::{
        BeforeAfter, Object, ObjectRef, Quantity, Time,
        declared::manifest::{Rendered, is_rendered_as, object_of},
        distinct,
        edit::{FieldPath, PathStep},
        json::printed,
    },
    insight::{
        diagnosis::{Cause, Diagnosis, Origin, Via, addresses, causes, confidence},
        graph::{secrets::Writer, spec_of},
        revisions::diff,
        timeline::timeline,
    },
    inventory::Inventory,
};

/// Seconds from a sync to the first symptom, within which a change that the evidence does not name can count.
const SOON: i64 = 3600;
/// The same for a change that it names. A ConfigMap has no limit, because it may be read only at the next restart.
const DAY: i64 = 86_400;
/// Seconds by which the recorded time of a sync may be late.
pub(super) const SLACK: i64 = 2;

/// Causes that any change to a pod template can bring out, because the new pod waits for the old one.
const OF_ANY_ROLLOUT: [&str; 3] = [
    causes::HOST_PORT_CONFLICT,
    causes::ROLLING_UPDATE_HOLDS_VOLUME,
    causes::RWOP_IN_USE,
];

/// How a commit is tied to a failure.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Strength {
    /// It changed how the failing object runs, and the first symptom followed its sync.
    Changed,
    /// The evidence names what it changed.
    Named,
    /// It removed what is missed, or brought in what the sync fails on.
    Proven,
}

/// The part of a commit that is tied to a failure.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Link {
    pub strength: Strength,
    /// An empty path is a whole object. There are none if the commit broke the build.
    pub fields: Vec<(ObjectRef, FieldPath)>,
}

/// Returns the objects of a cause as they are in Git, the one to fix first.
pub(crate) fn involved(
    inventory: &Inventory,
    diagnosis: &Diagnosis,
    cause: &Cause,
) -> Vec<ObjectRef> {
    let quoted = cause
        .evidence
        .iter()
        .filter(|evidence| evidence.supports)
        .map(|evidence| &evidence.object);
    let all = [&cause.object]
        .into_iter()
        .chain(quoted)
        .chain([&diagnosis.subject]);
    distinct(all.map(|object| inventory.workload_of(object))).collect()
}

/// Returns the fields of an object that differ between two versions.
pub(crate) fn differences(object: &ObjectRef, versions: BeforeAfter<&Rendered>) -> Vec<FieldPath> {
    let BeforeAfter { before, after } =
        versions.map(|objects| objects.get(object).unwrap_or_default());
    diff::edits(FieldPath::default(), before, after)
        .into_iter()
        .map(|edit| edit.path)
        .collect()
}

pub(crate) fn words(text: &str) -> impl Iterator<Item = &str> {
    text.split(|c: char| !c.is_alphanumeric() && !"-_.".contains(c))
        .map(|word| word.trim_matches(['-', '.']))
}

/// What is known of a failure.
#[derive(Clone)]
pub(crate) struct Failure {
    pub(super) cause: Cause,
    /// The object to fix, and the configuration that it reads.
    pub(super) own: Vec<ObjectRef>,
    /// The other objects whose fields are evidence.
    pub(super) compared: Vec<ObjectRef>,
    /// What the failing objects refer to.
    pub(super) needed: Vec<ObjectRef>,
    /// The hosts in their settings.
    pub(super) hosts: Vec<String>,
    /// The words of the errors or, where the objects confirm the cause, of all its evidence.
    pub(super) words: BTreeSet<String>,
    /// The first symptom on record.
    pub(super) began: Option<Time>,
    /// Since when the failing object fails without a break, at the latest. `began` may be of an earlier fault.
    pub(super) onset: Option<Time>,
    /// See [`Self::absent`].
    pub(super) missed: Vec<ObjectRef>,
    now: Time,
    pub(super) worked: Worked,
    /// The Applications that have synced at some time.
    synced: Vec<ObjectRef>,
    /// Whether Argo CD has pruned what is missed, so that all worked until then.
    is_pruned: bool,
}

impl Failure {
    /// `live` has the manifests of the [`involved`] objects, and of their serving revisions.
    pub(crate) fn new(
        inventory: &Inventory,
        diagnosis: &Diagnosis,
        cause: &Cause,
        live: &BTreeMap<ObjectRef, Value>,
        now: Time,
    ) -> Self {
        let objects = involved(inventory, diagnosis, cause);
        let is_confirmed = cause.confidence >= confidence::CONFIRMED;
        let evidence = || cause.evidence.iter().filter(|evidence| evidence.supports);
        let has_log = evidence().any(|evidence| evidence.from == Origin::Log);
        // Beside a log, the fields are only leads, such as what the last rollout changed.
        let quotes =
            evidence().filter(|evidence| is_confirmed || !has_log || evidence.from == Origin::Log);
        let config = live
            .get(&objects[0])
            .map(references)
            .unwrap_or_default()
            .into_iter()
            .filter(|used| matches!(&*used.kind, "ConfigMap" | "Secret"));
        let symptoms = objects
            .iter()
            .filter(|object| object.kind != "Node" && object.kind != "Application")
            .flat_map(|object| timeline(inventory, Some(object), &[]))
            .filter(|entry| entry.object.kind != "Node")
            .filter(|entry| entry.kind.is_symptom() && !has_settled(inventory, &entry.object));
        let synced = inventory.apps.iter().filter(|app| !app.history.is_empty());
        let mut failure = Self {
            now,
            worked: Worked::new(inventory, &objects, live),
            synced: synced.map(|app| app.reference()).collect(),
            is_pruned: false,
            own: [objects[0].clone()].into_iter().chain(config).collect(),
            hosts: objects
                .iter()
                .filter_map(|object| inventory.object(object))
                .flat_map(|object| spec_of(&object).map(addresses::in_spec).unwrap_or_default())
                .map(|address| address.host.to_string())
                .collect(),
            needed: objects
                .iter()
                .filter_map(|object| live.get(object))
                .flat_map(references)
                .collect(),
            words: quotes
                .flat_map(|evidence| words(&evidence.quote))
                .map(String::from)
                .collect(),
            began: symptoms.map(|entry| entry.at).min(),
            onset: onset(inventory, diagnosis, cause, now),
            missed: Vec::new(),
            compared: objects,
            cause: cause.clone(),
        };
        let needed = failure.named_needs();
        let absent = Vec::from_iter(
            needed
                .filter(|object| inventory.exists(object).is_absent())
                .cloned(),
        );
        let syncs = inventory.apps.iter().flat_map(|app| &app.operation);
        failure.is_pruned = syncs.flat_map(|sync| &sync.results).any(|result| {
            result.status == "Pruned"
                && absent.contains(&ObjectRef::new(
                    &result.kind,
                    &result.namespace,
                    &result.name,
                ))
        });
        failure.missed = absent;
        failure
    }

    pub(super) fn named_needs(&self) -> impl Iterator<Item = &ObjectRef> {
        let needed = self.needed.iter();
        needed.filter(|object| object.kind != "Namespace" && self.names(object))
    }

    /// Returns the needed objects that the evidence names, and that the cluster is known to lack.
    pub(crate) fn absent(&self) -> &[ObjectRef] {
        &self.missed
    }

    /// Returns a linked workload with the pod template that still serves, and its linked fields in that template.
    pub(crate) fn serving(&self, link: &Link) -> Option<(&Value, Vec<FieldPath>)> {
        self.worked.serving.iter().find_map(|(workload, manifest)| {
            let own = link.fields.iter().filter(|(object, path)| {
                object == workload && path.key_names().starts_with(&["spec", "template"])
            });
            let fields: Vec<FieldPath> = own.map(|(_, path)| path.clone()).collect();
            (!fields.is_empty()).then_some((manifest, fields))
        })
    }

    /// Counts the sources of an Application as a part of what fails, for the history of its parent.
    pub(crate) fn add_application(&mut self, app: ObjectRef) {
        self.own.push(app);
    }

    /// Whether the cluster worked for a long time after a sync.
    pub(crate) fn began_long_after(&self, deployed: Time) -> bool {
        self.began
            .is_some_and(|began| began.duration_since(deployed).as_secs() > DAY)
    }

    /// Whether the evidence names an object that is needed, and that Git does not have.
    pub(crate) fn may_miss_something(&self, head: &Rendered) -> bool {
        self.named_needs()
            .any(|object| !head.values().any(|manifest| provides(manifest, object)))
    }

    pub(super) fn names(&self, object: &ObjectRef) -> bool {
        let name = &*object.key.name;
        self.compared.contains(object)
            || self.words.iter().any(|word| {
                word == name || object.kind == "Service" && word.split('.').next() == Some(name)
            })
    }

    /// Finds the changes to what fails that are still in Git.
    pub(crate) fn change(
        &self,
        versions: BeforeAfter<&Rendered>,
        head: &Rendered,
        deployed: Time,
    ) -> Option<Link> {
        if self.is_pruned || self.worked.since(deployed) {
            return None;
        }
        let delay = self
            .began
            .map(|began| began.duration_since(deployed).as_secs());
        if self.cause.fix.via != Via::Git {
            return None;
        }
        let mut named = Vec::new();
        let mut unnamed = Vec::new();
        for (object, manifest) in versions.after.iter() {
            let is_among =
                |objects: &[ObjectRef]| objects.iter().any(|object| provides(manifest, object));
            let is_own = is_among(&self.own);
            let is_rival =
                object.kind == "Application" && self.cause.id == causes::SHARED_RESOURCE_CONFLICT;
            let is_involved = is_own || is_rival || is_among(&self.compared);
            // A chart may fill a Secret with other values in each build.
            if !is_involved
                || object.kind == "Secret"
                || self.began_long_after(deployed) && object.kind != "ConfigMap"
            {
                continue;
            }
            for path in differences(object, versions) {
                let [old, new, current] = [versions.before, versions.after, head]
                    .map(|objects| path.get(objects.get(object)?));
                let values = BeforeAfter::new(old, new);
                if old == current
                    || self.is_harmless(&path, values)
                    || self.worked.with(object, &path, new)
                {
                    continue;
                }
                let is_named = if path.0.is_empty() {
                    self.came_with(object, deployed)
                } else {
                    self.exceeds_quota(object, &path, values)
                        || self.names_difference(object, &path, values)
                        || is_own && self.names_field(&path, values)
                        || self.refers_to_cause(manifest, new)
                };
                if is_named {
                    named.push((object.clone(), path));
                } else if is_own && decides_behavior(&path) {
                    unnamed.push((object.clone(), path));
                }
            }
        }
        if !named.is_empty() {
            return Some(Link {
                strength: Strength::Named,
                fields: named,
            });
        }
        let is_open = self.cause.confidence < confidence::CONFIRMED
            || OF_ANY_ROLLOUT.contains(&&*self.cause.runbook);
        (is_open
            && !unnamed.is_empty()
            && delay.is_some_and(|delay| (-SLACK..SOON).contains(&delay)))
        .then_some(Link {
            strength: Strength::Changed,
            fields: unnamed,
        })
    }

    /// Whether the failure may have come with a new object. Without a first symptom, only a recent one counts.
    fn came_with(&self, object: &ObjectRef, deployed: Time) -> bool {
        let is_recent = self
            .began
            .unwrap_or(self.now)
            .duration_since(deployed)
            .as_secs()
            <= DAY;
        if object.kind != "Application" {
            let is_refused = self.cause.id == causes::QUOTA_FORBIDDEN;
            return is_recent && (is_refused || is_rendered_as(&self.own[0], object));
        }
        let has_synced =
            self.synced.contains(object) && self.cause.id != causes::SHARED_RESOURCE_CONFLICT;
        is_recent && !has_synced && self.names(object)
    }

    /// Whether a change asks for more than a quota has left, or lowers that quota.
    fn exceeds_quota(
        &self,
        object: &ObjectRef,
        path: &FieldPath,
        values: BeforeAfter<Option<&Value>>,
    ) -> bool {
        let amounts = |value: Option<&Value>| {
            let leaves =
                value
                    .into_iter()
                    .flat_map(FieldPath::leaves)
                    .filter_map(|(inner, leaf)| {
                        let full = FieldPath([&path.0[..], &inner.0].concat());
                        match full.key_names()[..] {
                            ["spec", "replicas"] => {}
                            ["spec", "hard", key] if self.words.contains(key) => {}
                            [.., list @ ("limits" | "requests"), resource]
                                if self.words.contains(&format!("{list}.{resource}"))
                                    || list == "requests" && self.words.contains(resource) => {}
                            _ => return None,
                        }
                        printed(leaf).parse::<Quantity>().ok()
                    });
            leaves.reduce(|sum, amount| sum + amount)
        };
        let BeforeAfter {
            before: old,
            after: new,
        } = values.map(amounts);
        self.cause.id == causes::QUOTA_FORBIDDEN
            && match &*object.kind {
                "ResourceQuota" => new.is_some_and(|new| old.is_none_or(|old| new < old)),
                _ => new > old,
            }
    }

    /// Whether a change gives more of what has run out.
    pub(super) fn is_harmless(
        &self,
        path: &FieldPath,
        values: BeforeAfter<Option<&Value>>,
    ) -> bool {
        let BeforeAfter {
            before: old,
            after: new,
        } = values.map(|value| printed(value?).parse::<Quantity>().ok());
        let is_lacking = match path.key_names()[..] {
            [.., "storage"] => {
                [causes::DISK_FULL, causes::VOLUME_FILLING_UP].contains(&&*self.cause.id)
            }
            [.., "limits" | "requests", _] => {
                self.cause
                    .evidence
                    .iter()
                    .any(|evidence| evidence.log.is_some())
                    || [causes::OOM_KILLED, causes::CPU_THROTTLED].contains(&&*self.cause.id)
            }
            _ => false,
        };
        is_lacking && old.is_some() && new > old
    }

    /// Whether a new value is the reference of a manifest to the object that the cause is about.
    fn refers_to_cause(&self, manifest: &Value, new: Option<&Value>) -> bool {
        let wanted = &self.cause.object;
        let is_it =
            |used: &ObjectRef| (&used.kind, &used.key.name) == (&wanted.kind, &wanted.key.name);
        new.is_some_and(|new| *new == *wanted.key.name) && references(manifest).iter().any(is_it)
    }

    /// Whether the evidence has the new image of a container, or the key of a new field, such as `runAsNonRoot`.
    fn names_field(&self, path: &FieldPath, values: BeforeAfter<Option<&Value>>) -> bool {
        let Some(new) = values.after else {
            return false;
        };
        let mut quotes = self
            .cause
            .evidence
            .iter()
            .filter(|evidence| evidence.supports);
        if let ([.., "image"], Some(image)) = (&path.key_names()[..], new.as_str()) {
            return self.cause.id.starts_with("image-")
                && quotes.any(|evidence| evidence.quote.contains(image));
        }
        let is_named = |field: &FieldPath| {
            let keys = field.key_names();
            keys.last()
                .is_some_and(|key| key.contains(char::is_uppercase) && self.words.contains(*key))
        };
        is_named(path)
            || FieldPath::leaves(new)
                .iter()
                .any(|(leaf, _)| is_named(leaf))
    }

    /// Whether the evidence has a word that only one version of a field has, or the name of a changed setting.
    pub(super) fn names_difference(
        &self,
        object: &ObjectRef,
        path: &FieldPath,
        values: BeforeAfter<Option<&Value>>,
    ) -> bool {
        let BeforeAfter {
            before: old,
            after: new,
        } = values.map(|value| {
            let leaves = value.into_iter().flat_map(FieldPath::leaves);
            BTreeSet::from_iter(
                leaves
                    .flat_map(|(_, leaf)| {
                        printed(leaf).lines().map(String::from).collect::<Vec<_>>()
                    })
                    .filter(|line| !line.trim_start().starts_with('#')),
            )
        });
        let [was, is] = [&old, &new]
            .map(|lines| BTreeSet::from_iter(lines.iter().flat_map(|line| words(line))));
        let settings = old
            .symmetric_difference(&new)
            .filter(|_| new.len() > 1 && object.kind == "ConfigMap")
            .filter_map(|line| words(line.trim_start()).next());
        let variable = match &path.0[..] {
            [.., PathStep::Key(list), PathStep::Item { value, .. }]
            | [.., PathStep::Key(list), PathStep::Item { value, .. }, _]
                if list == "env" =>
            {
                value.as_str()
            }
            [_, PathStep::Key(key)] if new.len() <= 1 && object.kind == "ConfigMap" => Some(&**key),
            [_, _, PathStep::Key(key)] if new.is_empty() && object.kind == "SealedSecret" => {
                Some(&**key)
            }
            _ => None,
        };
        // A port such as 80 has only two digits.
        let shortest = if path.key_names().contains(&"ports") {
            2
        } else {
            3
        };
        let is_telling = |word: &&str| {
            word.len() >= shortest
                && ![
                    "true",
                    "false",
                    "error",
                    "TCP",
                    &*object.key.name,
                    &*object.key.namespace,
                ]
                .contains(word)
        };
        was.symmetric_difference(&is)
            .copied()
            .chain(settings)
            .chain(variable)
            .filter(is_telling)
            .any(|word| self.words.contains(word))
    }
}

/// Whether it is a pod that works and has never crashed. Its probes may have failed while it started.
fn has_settled(inventory: &Inventory, object: &ObjectRef) -> bool {
    matches!(inventory.object(object), Some(Object::Pod(pod)) if pod.is_ready() && pod.restarts() == 0)
}

/// Whether a manifest is an object, or generates it.
pub(super) fn provides(manifest: &Value, object: &ObjectRef) -> bool {
    is_rendered_as(object, &object_of(manifest))
        || Writer::declared(manifest)
            .and_then(|writer| writer.secret())
            .as_ref()
            == Some(object)
}

fn decides_behavior(path: &FieldPath) -> bool {
    let keys = path.key_names();
    !keys.is_empty()
        && !keys.contains(&"metadata")
        && !matches!(
            keys[..],
            [
                "spec",
                "replicas"
                    | "strategy"
                    | "revisionHistoryLimit"
                    | "syncPolicy"
                    | "ignoreDifferences",
                ..
            ]
        )
}
