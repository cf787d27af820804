//! Decides whether a commit changed or removed what fails. Being close in time is never enough.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value;

use super::references::references;
use crate::{
    domain::{
        ObjectRef, Quantity, Time,
        declared::manifest::{Rendered, is_rendered_as, kind, object_of},
        distinct,
        edit::{FieldPath, PathStep},
        json::printed,
    },
    insight::{
        diagnosis::{Cause, Diagnosis, Origin, Via, addresses, causes, confidence},
        graph::spec_of,
        push::future::written_secret,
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
const SLACK: i64 = 2;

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
        .filter(|it| it.supports)
        .map(|it| &it.object);
    let all = [&cause.object]
        .into_iter()
        .chain(quoted)
        .chain([&diagnosis.subject]);
    distinct(all.map(|object| inventory.workload_of(object))).collect()
}

/// Returns the fields of an object that differ between two versions.
pub(crate) fn differences(object: &ObjectRef, versions: [&Rendered; 2]) -> Vec<FieldPath> {
    let [before, after] = versions.map(|objects| objects.get(object).unwrap_or_default());
    diff::edits(FieldPath::default(), before, after)
        .into_iter()
        .map(|edit| edit.path)
        .collect()
}

fn words(text: &str) -> impl Iterator<Item = &str> {
    text.split(|c: char| !c.is_alphanumeric() && !"-_.".contains(c))
        .map(|word| word.trim_matches(['-', '.']))
}

/// What is known of a failure.
pub(crate) struct Failure {
    cause: Cause,
    /// The object to fix, and the configuration that it reads.
    own: Vec<ObjectRef>,
    /// The other objects whose fields are evidence.
    compared: Vec<ObjectRef>,
    /// What the failing objects refer to.
    needed: Vec<ObjectRef>,
    /// The hosts in their settings.
    hosts: Vec<String>,
    /// The words of the errors or, where the objects confirm the cause, of all its evidence.
    words: BTreeSet<String>,
    /// The first symptom on record.
    pub(super) began: Option<Time>,
}

impl Failure {
    /// `live` has the manifests of the [`involved`] objects.
    pub(crate) fn new(
        inventory: &Inventory,
        diagnosis: &Diagnosis,
        cause: &Cause,
        live: &BTreeMap<ObjectRef, Value>,
    ) -> Self {
        let (objects, is_confirmed) = (
            involved(inventory, diagnosis, cause),
            cause.confidence >= confidence::CONFIRMED,
        );
        let evidence = || cause.evidence.iter().filter(|it| it.supports);
        let has_log = evidence().any(|it| it.from == Origin::Log);
        // Beside a log, the fields are only leads, such as what the last rollout changed.
        let quotes = evidence().filter(|it| is_confirmed || !has_log || it.from == Origin::Log);
        let config = live
            .get(&objects[0])
            .map(references)
            .unwrap_or_default()
            .into_iter()
            .filter(|it| matches!(&*it.kind, "ConfigMap" | "Secret"));
        let symptoms = objects
            .iter()
            .filter(|it| it.kind != "Node" && it.kind != "Application")
            .flat_map(|object| timeline(inventory, Some(object), &[]))
            .filter(|it| it.kind.is_symptom());
        Self {
            own: [objects[0].clone()].into_iter().chain(config).collect(),
            hosts: objects
                .iter()
                .filter_map(|it| inventory.object(it))
                .flat_map(|it| spec_of(&it).map(addresses::in_spec).unwrap_or_default())
                .map(|address| address.host.to_string())
                .collect(),
            needed: live.values().flat_map(references).collect(),
            words: quotes
                .flat_map(|it| words(&it.quote))
                .map(String::from)
                .collect(),
            began: symptoms.map(|it| it.at).min(),
            compared: objects,
            cause: cause.clone(),
        }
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
        self.needed.iter().any(|it| {
            it.kind != "Namespace"
                && self.names(it)
                && !head.values().any(|manifest| provides(manifest, it))
        })
    }

    fn names(&self, object: &ObjectRef) -> bool {
        let name = &*object.key.name;
        self.compared.contains(object)
            || self.words.iter().any(|word| {
                word == name || object.kind == "Service" && word.split('.').next() == Some(name)
            })
    }

    /// Finds a removed object that is missed. The other removed ones that Git still refers to go with it.
    pub(crate) fn removal(
        &self,
        inventory: &Inventory,
        [before, after]: [&Rendered; 2],
        head: &Rendered,
    ) -> Option<Link> {
        let removed = || {
            before
                .iter()
                .filter(|(object, _)| !after.contains_key(object) && !head.contains_key(object))
        };
        let (missed, _) = removed().find(|(object, manifest)| {
            let is_gone = inventory
                .object(object)
                .is_none_or(|live| live.meta().deleting.is_some());
            is_gone && kind(manifest) != "Namespace" && self.misses(manifest)
        })?;
        let wanted: Vec<ObjectRef> = head
            .values()
            .chain(before.get(missed))
            .flat_map(references)
            .collect();
        let others = removed().filter(|(object, manifest)| {
            *object != missed
                && wanted.iter().any(|it| {
                    provides(manifest, it) && !head.values().any(|other| provides(other, it))
                })
        });
        let objects = [missed].into_iter().chain(others.map(|(object, _)| object));
        Some(Link {
            strength: Strength::Proven,
            fields: objects
                .map(|object| (object.clone(), FieldPath::default()))
                .collect(),
        })
    }

    fn misses(&self, manifest: &Value) -> bool {
        let is_host = |name: &str| {
            self.hosts
                .iter()
                .any(|host| host.split('.').next() == Some(name))
        };
        provides(manifest, &self.cause.object)
            || self
                .needed
                .iter()
                .any(|it| provides(manifest, it) && self.names(it))
            || kind(manifest) == "Service"
                && is_host(&object_of(manifest).key.name)
                && self.names(&object_of(manifest))
            || kind(manifest).ends_with("RoleBinding")
                && (self.cause.id == causes::RBAC_FORBIDDEN
                    || self.cause.id == causes::SCC_FORBIDDEN)
                && references(manifest)
                    .iter()
                    .any(|it| it.kind == "ServiceAccount" && self.needed.contains(it))
    }

    /// Finds the changes to what fails that are still in Git.
    pub(crate) fn change(
        &self,
        versions: [&Rendered; 2],
        head: &Rendered,
        deployed: Time,
    ) -> Option<Link> {
        let delay = self
            .began
            .map(|began| began.duration_since(deployed).as_secs());
        let (mut named, mut unnamed) = (Vec::new(), Vec::new());
        for (object, manifest) in versions[1]
            .iter()
            .filter(|_| self.cause.fix.via == Via::Git)
        {
            let is_among = |objects: &[ObjectRef]| objects.iter().any(|it| provides(manifest, it));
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
                let [old, new, current] =
                    [versions[0], versions[1], head].map(|objects| path.get(objects.get(object)?));
                if old == current || self.is_harmless(&path, [old, new]) {
                    continue;
                }
                let is_named = match path.0.is_empty() {
                    true => {
                        is_rendered_as(&self.own[0], object)
                            || object.kind == "Application" && self.names(object)
                    }
                    false => self.names_difference(object, &path, [old, new]),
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
        let is_open = self.cause.confidence < confidence::CONFIRMED;
        (is_open
            && !unnamed.is_empty()
            && delay.is_some_and(|delay| (-SLACK..SOON).contains(&delay)))
        .then_some(Link {
            strength: Strength::Changed,
            fields: unnamed,
        })
    }

    /// Whether a change gives more of what has run out.
    fn is_harmless(&self, path: &FieldPath, values: [Option<&Value>; 2]) -> bool {
        let [old, new] = values.map(|value| printed(value?).parse::<Quantity>().ok());
        let is_lacking = match path.key_names()[..] {
            [.., "storage"] => {
                [causes::DISK_FULL, causes::VOLUME_FILLING_UP].contains(&&*self.cause.id)
            }
            [.., "limits" | "requests", _] => {
                self.cause.evidence.iter().any(|it| it.log.is_some())
                    || [causes::OOM_KILLED, causes::CPU_THROTTLED].contains(&&*self.cause.id)
            }
            _ => false,
        };
        is_lacking && old.is_some() && new > old
    }

    /// Whether the evidence has a word that only one version of a field has, or the name of a changed setting.
    fn names_difference(
        &self,
        object: &ObjectRef,
        path: &FieldPath,
        values: [Option<&Value>; 2],
    ) -> bool {
        let [old, new] = values.map(|value| {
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
        let is_telling = |word: &&str| {
            word.len() > 2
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

/// Whether a manifest is an object, or generates it.
fn provides(manifest: &Value, object: &ObjectRef) -> bool {
    is_rendered_as(object, &object_of(manifest))
        || written_secret(manifest).as_ref() == Some(object)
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
