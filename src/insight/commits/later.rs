//! Judges the commits that came after the first symptom. None of them is the cause, and one may be the fix.

use std::collections::BTreeSet;

use super::blame::{Failure, SLACK, differences, provides, words};
use crate::{
    domain::{
        App, BeforeAfter, Conditions, Object, ObjectRef, Phase, Pod, SyncStatus, Time,
        declared::manifest::{Rendered, without_hash},
        edit::FieldPath,
        seconds_between,
    },
    insight::{
        diagnosis::{Cause, Diagnosis},
        health::crashes::Crash,
    },
    inventory::Inventory,
};

/// Seconds after its last crash for which a container counts as crashing. The longest back-off is half that.
const CRASHING_SECS: i64 = 600;

/// Returns since when the object of a cause fails, or else its subject, or else the last of those that it quotes.
pub(crate) fn onset(
    inventory: &Inventory,
    diagnosis: &Diagnosis,
    cause: &Cause,
    now: Time,
) -> Option<Time> {
    let since = |object: &ObjectRef| match inventory.object(object)? {
        Object::Pod(pod) => of_pod(inventory, &pod, now),
        Object::Claim(pvc) if pvc.volume.is_empty() => pvc.meta.created.time(),
        Object::Job(job) if job.failed > 0 => job.meta.created.time(),
        Object::App(app) if app.cannot_build() => app.error()?.since.time(),
        _ => None,
    };
    let quoted = cause.evidence.iter().filter(|evidence| evidence.supports);
    since(&cause.object)
        .or_else(|| since(&diagnosis.subject))
        .or_else(|| quoted.filter_map(|evidence| since(&evidence.object)).max())
}

fn of_pod(inventory: &Inventory, pod: &Pod, now: Time) -> Option<Time> {
    let crash = Crash::last_of(inventory, pod);
    let is_crashing = crash.is_some_and(|crash| seconds_between(crash.at, now) < CRASHING_SECS);
    // Without a probe, it is ready for a moment at each restart.
    let events = inventory.events_about("Pod", &pod.meta).into_iter();
    let back_offs =
        events.filter(|event| is_crashing && event.warning && event.reason == "BackOff");
    let not_ready = match pod.conditions.as_slice().condition("Ready") {
        _ if pod.is_ready() => None,
        Some(ready) => ready.since.time(),
        None => pod.meta.created.time(),
    };
    back_offs
        .filter_map(|event| event.first)
        .chain(not_ready)
        .min()
}

impl Failure {
    /// Whether it had begun by the time of a commit.
    pub(crate) fn began_before(&self, at: Time) -> bool {
        self.onset
            .is_some_and(|onset| seconds_between(onset, at) > SLACK)
    }

    /// Returns the last revision of an Application that can have reached what fails.
    pub(crate) fn last_revision<'a>(&self, app: &'a App) -> &'a str {
        let lags = app.resources.iter().any(|resource| {
            resource.sync == SyncStatus::OutOfSync && resource.reference() == self.own[0]
        });
        // With an onset, the times tell. A sync may fail after it has applied the object.
        if lags
            && self.onset.is_none()
            && app
                .operation
                .iter()
                .any(|sync| sync.phase == Phase::Running)
            && !app.is_retrying()
        {
            app.deployed()
        } else {
            &app.revision
        }
    }

    /// Returns the objects that it is about, as they are in Git.
    pub(crate) fn objects(&self) -> &[ObjectRef] {
        &self.compared
    }

    /// Whether a change touches what the evidence, the steps or the `blamed` fields name.
    pub(crate) fn is_addressed_by(
        &self,
        versions: BeforeAfter<&Rendered>,
        blamed: &[(ObjectRef, FieldPath)],
    ) -> bool {
        let advised = self.advised_fields();
        let objects = BTreeSet::from_iter(versions.iter().flat_map(|objects| objects.keys()));
        objects.into_iter().any(|object| {
            let manifests = versions.map(|objects| objects.get(object));
            let is_among = |objects: &[ObjectRef]| {
                let manifest = manifests.after.or(manifests.before).unwrap_or_default();
                objects.iter().any(|object| provides(manifest, object))
            };
            // A chart may fill a Secret with other values in each build.
            if object.kind == "Secret" && manifests.before.is_some() {
                return false;
            }
            differences(object, versions).iter().any(|path| {
                let values = manifests.map(|manifest| path.get(manifest?));
                let is_blamed = blamed.iter().any(|(own, field)| {
                    own == object
                        && (field == path
                            || !field.0.is_empty()
                                && (field.0.starts_with(&path.0) || path.0.starts_with(&field.0)))
                });
                let leaves = values
                    .iter()
                    .flatten()
                    .flat_map(|value| FieldPath::leaves(value));
                let paths = Vec::from_iter(leaves.map(|(leaf, _)| leaf).chain([path.clone()]));
                let keys = || paths.iter().filter_map(|path| path.key_names().pop());
                // A sync option or a hook lets Argo CD apply what it could not.
                let is_for_argocd = blamed.iter().any(|(own, _)| own == object)
                    && keys().any(|key| key.starts_with("argocd.argoproj.io/"));
                is_blamed
                    || is_for_argocd
                    || manifests.after.is_some() && is_among(&self.missed)
                    || !path.0.is_empty()
                        && (is_among(&self.own) || is_among(&self.compared))
                        && (self.is_harmless(path, values)
                            || self.names_difference(object, path, values)
                            || keys().any(|key| advised.contains(key)))
            })
        })
    }

    /// Returns the last key of each field that its steps name, such as `runAsUser`.
    fn advised_fields(&self) -> BTreeSet<&str> {
        let is_field = |word: &&str| {
            word.starts_with(char::is_lowercase)
                && word.contains(|c: char| c == '.' || c.is_uppercase())
        };
        let fields = self
            .cause
            .fix
            .steps
            .iter()
            .flat_map(|step| words(step))
            .filter(is_field);
        fields
            .filter_map(|field| field.rsplit('.').next())
            .filter(|key| *key != "name")
            .collect()
    }

    /// Returns the line of a file that its first step names.
    pub(crate) fn line_in(&self, file: &str) -> Option<usize> {
        let (before, _) = self
            .cause
            .fix
            .steps
            .first()?
            .split_once(&format!(" of {file}"))?;
        before.rsplit_once("line ")?.1.parse().ok()
    }

    /// Returns a generated ConfigMap or Secret that the failing object reads, and the key that the cause names.
    pub(crate) fn generated_key(
        &self,
        render: impl FnOnce() -> Option<Rendered>,
    ) -> Option<(ObjectRef, String)> {
        let steps = BTreeSet::from_iter(self.cause.fix.steps.iter().flat_map(|step| words(step)));
        let mut generated = self
            .own
            .iter()
            .filter(|object| {
                matches!(&*object.kind, "ConfigMap" | "Secret")
                    && without_hash(&object.key.name).is_some()
            })
            .peekable();
        generated.peek()?;
        let head = render()?;
        generated.find_map(|object| {
            let manifest = head.values().find(|manifest| provides(manifest, object))?;
            let mut keys = manifest["data"].as_object()?.keys();
            let key = keys.find(|key| steps.contains(key.as_str()) || self.words.contains(*key))?;
            Some((object.clone(), key.clone()))
        })
    }
}
