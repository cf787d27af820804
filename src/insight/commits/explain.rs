//! What Git shows about a cause, and how a diagnosis says it.

use serde_json::{Value, json};

use super::blame::{Link, Strength};
use crate::{
    domain::{
        BeforeAfter, ObjectRef, Side, Time,
        declared::manifest::{Rendered, is_rendered_as},
        distinct,
        edit::{FieldPath, PathEdit, Repair},
        join_truncated, label,
        repo_path::file_name,
        short_revision,
    },
    insight::{
        diagnosis::{
            Cause, Check, CheckResult, Diagnosis, Evidence, Origin, Runbooks, Via, causes,
            confidence,
        },
        incidents::Incident,
        repair::FixCommit,
        revisions::diff,
    },
    mask::{Masked, sanitize},
};

/// Causes that only say that a sync fails or does not end.
const VAGUE: [&str; 8] = [
    causes::APP_OUT_OF_SYNC,
    causes::COMPARISON_ERROR,
    causes::MANIFEST_GENERATION_ERROR,
    causes::MISSING_CRD,
    causes::RESOURCE_HEALTH_DEGRADED,
    causes::SELFHEAL_DRIFT,
    causes::SYNC_FAILED,
    causes::UNEXPLAINED,
];
const MAX_QUOTE: usize = 240;

/// What the check of a push finds in the commit that Argo CD has.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct SyncDefect {
    pub app: ObjectRef,
    /// `None` if the manifests do not build.
    pub field: Option<(ObjectRef, FieldPath)>,
    pub place: Option<(String, usize)>,
    pub cause: &'static str,
    pub message: String,
    pub repair: Option<Repair>,
    /// Whether the last sync was of an older commit, so that its error says nothing about this one.
    pub replaces_cause: bool,
}

/// The commit behind a cause. Its manifests are not masked, so this is not `Debug`.
#[derive(Clone, PartialEq, Eq)]
pub(crate) struct BlamedCommit {
    pub app: ObjectRef,
    pub id: String,
    pub subject: String,
    pub at: Time,
    /// When it reached the cluster.
    pub deployed: Time,
    /// The commits of the followed branch before and after the change. The second may be a merge.
    pub range: BeforeAfter<String>,
    pub link: Link,
    /// The other objects that it changed, and that fail since.
    pub also_broken: Vec<ObjectRef>,
    /// The objects in those commits. Here and below, only those that differ between any of the commits.
    pub versions: BeforeAfter<Rendered>,
    /// The objects in the commit that Argo CD has.
    pub head: Rendered,
    /// The last commit that is known to have worked, if that is older than the one before it.
    pub last_good: Option<EarlierCommit>,
    /// The file that it changed, and the line in that commit or, for a removed object, before it.
    pub place: Option<(String, usize)>,
}

#[derive(Clone, PartialEq, Eq)]
pub(crate) struct EarlierCommit {
    pub id: String,
    pub objects: Rendered,
}

/// The key of a generated ConfigMap or Secret that a cause names.
#[derive(Clone, PartialEq, Eq)]
pub(crate) struct GeneratedKey {
    pub app: ObjectRef,
    pub object: ObjectRef,
    pub key: String,
    /// The file that its value comes from, and the line.
    pub place: (String, usize),
}

impl GeneratedKey {
    /// Has the first step name the file, because nobody can edit the object.
    fn explain(&self, cause: &mut Cause) {
        let (file, _) = &self.place;
        let Some(step) = cause.fix.steps.first_mut() else {
            return;
        };
        let in_object = format!("{} in {}", self.key, label(&self.object));
        *step = if step.contains(&in_object) && file_name(file) == self.key {
            step.replace(&in_object, file)
        } else {
            format!("{step}. {} comes from {file}", self.key)
        };
        cause.fix.summary.clone_from(step);
    }
}

/// What the checkout shows about one cause.
#[derive(Clone, Default, PartialEq, Eq)]
pub(crate) struct GitTrace {
    /// The worst first.
    pub defects: Vec<SyncDefect>,
    /// The paths that the kustomizations of an Application miss.
    pub paths: Option<(ObjectRef, Vec<PathEdit>)>,
    /// An Application that Argo CD cannot build, with the commit that it last synced and the one that it has.
    pub last_sync: Option<(ObjectRef, BeforeAfter<String>)>,
    pub commit: Option<BlamedCommit>,
    /// A later commit that addresses the cause.
    pub fix: Option<FixCommit>,
    pub generated: Option<GeneratedKey>,
    /// Why a commit may have been missed.
    pub gap: Option<String>,
}

/// Returns what follows the title of an incident that a commit has caused.
pub(crate) fn commit_remark(id: &str) -> String {
    format!(" (commit {})", short_revision(id))
}

fn describe(place: Option<&(String, usize)>) -> String {
    place.map_or_else(
        || "its manifests".into(),
        |(file, line)| format!("{file}:{line}"),
    )
}

fn evidence(cause: &Cause, place: Option<&(String, usize)>, quote: &str) -> Evidence {
    Evidence {
        from: Origin::Object,
        reference: format!("Git {}", describe(place)),
        quote: Masked::message(quote).to_string(),
        supports: true,
        context: None,
        telling: None,
        object: cause.object.clone(),
        log: None,
    }
}

impl BlamedCommit {
    /// Whether it removed all the objects that it is linked to.
    pub(crate) fn is_removal(&self) -> bool {
        self.has_linked_object(Side::Before) && !self.has_linked_object(Side::After)
    }

    /// Whether it added all the objects that it is linked to.
    fn is_addition(&self) -> bool {
        self.has_linked_object(Side::After) && !self.has_linked_object(Side::Before)
    }

    fn has_linked_object(&self, side: Side) -> bool {
        let mut fields = self.link.fields.iter();
        fields.any(|(object, _)| self.versions.get(side).contains_key(object))
    }

    pub(crate) fn is_linked_to(&self, live: &ObjectRef) -> bool {
        let mut fields = self.link.fields.iter();
        fields.any(|(object, _)| is_rendered_as(live, object))
    }

    pub(crate) fn forget_unchanged(&mut self) {
        let good = self.last_good.iter_mut().map(|good| &mut good.objects);
        let mut all: Vec<&mut Rendered> = self
            .versions
            .iter_mut()
            .chain([&mut self.head])
            .chain(good)
            .collect();
        let mut same = all[0].clone();
        same.retain(|object, manifest| all.iter().all(|other| other.get(object) == Some(manifest)));
        for objects in &mut all {
            objects.retain(|object, _| !same.contains_key(object));
        }
    }

    /// Returns the objects that it changed and that Git still has, besides the linked ones.
    pub(crate) fn other_changes(&self) -> impl Iterator<Item = &ObjectRef> {
        let BeforeAfter { before, after } = &self.versions;
        before.keys().filter(move |object| {
            let [old, new, current] =
                [before, after, &self.head].map(|objects| objects.get(*object));
            current.is_some() && old != new && old != current && !self.is_linked_to(object)
        })
    }

    /// Whether a cause is about a Namespace that it removed.
    fn removed_namespace_of(&self, cause: &Cause) -> bool {
        cause.object.kind == "Namespace" && self.is_linked_to(&cause.object) && self.is_removal()
    }

    /// Says what to do about a Namespace that it removed, which is not stuck but being pruned.
    fn explain_namespace(&self, cause: &mut Cause) {
        if !self.removed_namespace_of(cause) {
            return;
        }
        let name = &cause.object.key.name;
        let restore = format!(
            "Restore Namespace {name} in Git, and push. Argo CD creates it again once it is gone"
        );
        if cause.id == causes::NAMESPACE_TERMINATING {
            cause.title = format!(
                "Namespace {name} was removed from Git, and is being deleted with all that it holds"
            );
            cause.why = "Argo CD prunes a Namespace that Git no longer has. Nothing can be created in it until it is gone.".into();
            cause.fix.summary.clone_from(&restore);
            cause.fix.via = Via::Git;
            // What holds the deletion up matters only if it does not end.
            cause.fix.steps.truncate(1);
            cause.fix.steps.insert(0, restore);
        } else {
            cause.fix.steps.push(restore);
        }
    }

    pub(crate) fn objects(&self) -> String {
        join_truncated(
            &Vec::from_iter(distinct(
                self.link.fields.iter().map(|(object, _)| label(object)),
            )),
            3,
        )
    }

    /// Says what it did, as in `Commit 4be1f07 "Tidy up" removed Service web`.
    pub(crate) fn sentence(&self) -> String {
        let action = if self.link.fields.is_empty() {
            "broke the build"
        } else if self.is_removal() {
            "removed "
        } else if self.is_addition() {
            "added "
        } else {
            "changed "
        };
        let merge = if self.range.after == self.id {
            String::new()
        } else {
            format!(", merged in {},", short_revision(&self.range.after))
        };
        format!(
            "Commit {} \"{}\"{merge} {action}{}",
            short_revision(&self.id),
            &*Masked::message(&self.subject),
            self.objects()
        )
    }

    /// Returns the masked old and new value of each changed field.
    fn lines(&self) -> Vec<String> {
        let changed = self
            .link
            .fields
            .iter()
            .filter(|(_, path)| !path.0.is_empty())
            .map(|(object, path)| {
                let BeforeAfter {
                    before: old,
                    after: new,
                } = self.versions.as_ref().map(|objects| {
                    let mut manifest = objects.get(object).cloned().unwrap_or_default();
                    sanitize(&mut manifest);
                    manifest
                });
                crate::text::fit_middle(
                    &Masked::message(
                        &diff::changed_value(path, &old, &new).replace("spec.template.spec.", ""),
                    ),
                    MAX_QUOTE,
                )
            });
        changed.collect()
    }

    pub(crate) fn json(&self) -> Value {
        let (file, line) = self.place.clone().unzip();
        json!({"id": self.id, "subject": &*Masked::message(&self.subject), "time": self.at.to_string(), "file": file, "line": line, "changes": self.lines()})
    }
}

impl GitTrace {
    /// Returns the file and the line to edit with their Application, where no live object leads to them.
    pub(crate) fn place(&self) -> Option<(&ObjectRef, &(String, usize))> {
        let of_defect = self
            .defects
            .first()
            .and_then(|defect| Some((&defect.app, defect.place.as_ref()?)));
        of_defect.or(self.generated.as_ref().map(|key| (&key.app, &key.place)))
    }

    /// Adds it to the first cause of a diagnosis.
    pub(crate) fn add_to(&self, diagnosis: &mut Diagnosis, runbooks: &Runbooks, now: Time) {
        // What a pruned Namespace waits for is not the cause.
        let namespace = self.commit.as_ref().and_then(|commit| {
            let mut causes = diagnosis.causes.iter();
            causes.position(|cause| commit.removed_namespace_of(cause))
        });
        if let Some(at) = namespace {
            let first = diagnosis.causes.remove(at);
            diagnosis.causes.retain(|other| {
                other.id != causes::NAMESPACE_TERMINATING || other.object != first.object
            });
            diagnosis.causes.insert(0, first);
        }
        let Some(cause) = diagnosis.causes.first_mut() else {
            return;
        };
        if let Some(generated) = &self.generated {
            generated.explain(cause);
        }
        if let Some(defect) = self.defects.first() {
            defect.explain(cause, runbooks);
        }
        if let Some((_, paths)) = &self.paths {
            cause.fix.steps = paths
                .iter()
                .map(|path| format!("{}, and push", path.summary))
                .collect();
            cause.fix.summary = cause.fix.steps.first().cloned().unwrap_or_default();
            cause.fix.via = Via::Git;
        }
        match (&self.commit, &self.gap) {
            (Some(commit), _) => {
                commit.explain_namespace(cause);
                let lines = commit.lines();
                let age = crate::text::seconds(
                    now.duration_since(commit.at)
                        .as_secs()
                        .max(0)
                        .unsigned_abs(),
                );
                let lines = if lines.is_empty() {
                    String::new()
                } else {
                    format!(": {}", join_truncated(&Vec::from_iter(distinct(lines)), 3))
                };
                let doubt = if commit.link.strength == Strength::Changed {
                    ". The first symptom followed its sync, but no error names this change"
                } else {
                    ""
                };
                let quote = format!("{} {age} ago{lines}{doubt}", commit.sentence());
                cause.evidence.insert(
                    cause.evidence.len().min(1),
                    evidence(cause, commit.place.as_ref(), &quote),
                );
            }
            (None, Some(gap)) => diagnosis.checks.push(Check::new(
                "whether a commit caused it",
                CheckResult::Unknown,
                &*Masked::message(gap),
            )),
            (None, None) => {}
        }
    }

    /// Makes an incident agree with its cause, to which this trace was added.
    pub(crate) fn add_to_incident(&self, incident: &mut Incident, cause: &Cause) {
        let is_pruned = self
            .commit
            .iter()
            .any(|commit| commit.removed_namespace_of(cause));
        if !self.defects.is_empty() || is_pruned {
            (incident.title, incident.cause, incident.confidence) =
                (cause.title.clone(), cause.id.clone(), cause.confidence);
        }
        incident.title += &self
            .commit
            .as_ref()
            .map(|commit| commit_remark(&commit.id))
            .unwrap_or_default();
    }
}

impl SyncDefect {
    fn explain(&self, cause: &mut Cause, runbooks: &Runbooks) {
        let place = describe(self.place.as_ref());
        let is_vague =
            (self.replaces_cause || VAGUE.contains(&&*cause.id)) && cause.id != self.cause;
        if is_vague && let Some(runbook) = runbooks.get(self.cause) {
            cause.id = runbook.cause.clone();
            cause.runbook = runbook.id.clone();
            cause.why.clone_from(&runbook.why.text);
            cause.seen.clear();
        }
        let first = match &self.repair {
            Some(repair) if repair.is_of_app => None,
            Some(repair) if !repair.dropped.is_empty() => Some(format!(
                "Correct the name or the place of {} in {place} or, if it is not needed, remove it. Then push",
                repair.dropped.join(" and ")
            )),
            Some(repair) => Some(format!("{} in {place}, and push", repair.summary)),
            None => is_vague.then(|| format!("Correct {place}, and push")),
        };
        if let Some(first) = first {
            cause.fix.steps = [first.clone()]
                .into_iter()
                .chain(
                    self.repair
                        .as_ref()
                        .and_then(|repair| repair.note)
                        .map(String::from),
                )
                .collect();
            (cause.fix.summary, cause.fix.via) = (first, Via::Git);
        }
        let prefix = if self.field.is_some() {
            format!("{}: ", self.app.key.name)
        } else {
            String::new()
        };
        cause.title = format!("{prefix}{} ({place})", &*Masked::message(&self.message));
        cause.confidence = cause.confidence.max(confidence::CONFIRMED);
        cause
            .evidence
            .push(evidence(cause, self.place.as_ref(), &self.message));
    }
}
