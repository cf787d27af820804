//! Checks the other overlays and releases that the files of a patch reach.

use serde_json::Value;
use tokio::task::spawn_blocking;

use super::{CheckResult, Checker};
use crate::{
    domain::{
        Kind, ObjectRef, join_truncated,
        json::{name, text},
    },
    gitops::{OtherSource, PatchCheck, SourceEffect, other_sources, same_repository},
    insight::admission::{Admission, template::pod_of, validation::new_violation},
    redbutton::git::PreparedFix,
    runtime::fix::FixError,
};

/// The most sources that one line names.
const MAX_NAMES: usize = 5;
const RENDERING: &str = "rendering";

impl Checker<'_> {
    /// Returns a check for the sources that pass, and one for each reason why some were not checked.
    pub(super) async fn shared_files(
        &self,
        fix: &PreparedFix,
    ) -> Result<Vec<PatchCheck>, FixError> {
        let mut lines: Vec<(bool, String, Vec<String>)> = Vec::new();
        for source in self.other_sources(fix).await? {
            for (check, result) in self.other_source(&source, &fix.proposal.object).await {
                let (ran, detail) = match result {
                    Admission::Passed(_) if check != RENDERING => continue,
                    Admission::Passed(detail) => (true, detail),
                    Admission::Open(reason) => (false, format!("{check}: {reason}")),
                    Admission::Refused(reason) => {
                        let file = fix.patch.location.file.clone();
                        return Err(FixError::BreaksOther {
                            file,
                            other: source.name,
                            reason,
                        });
                    }
                };
                match lines.iter_mut().find(|(_, known, _)| *known == detail) {
                    Some((.., names)) if names.contains(&source.name) => {}
                    Some((.., names)) => names.push(source.name.clone()),
                    None => lines.push((ran, detail, vec![source.name.clone()])),
                }
            }
        }
        let check = |(ran, detail, names): (_, _, Vec<String>)| PatchCheck {
            name: join_truncated(&names, MAX_NAMES),
            ran,
            detail,
        };
        Ok(lines.into_iter().map(check).collect())
    }

    async fn other_sources(&self, fix: &PreparedFix) -> Result<Vec<OtherSource>, FixError> {
        let (inventory, patch) = (self.inventory, fix.patch.clone());
        let apps = inventory.apps.iter().filter(|app| {
            app.sources
                .iter()
                .any(|source| same_repository(&source.repo, &patch.location.repository))
        });
        let apps: Vec<ObjectRef> = apps
            .map(|app| app.reference())
            .chain(fix.app.clone())
            .collect();
        let manifests = self
            .fixer
            .readable(inventory, apps.iter().cloned().collect())
            .await;
        let unknown = |name, reason| OtherSource {
            name,
            is_elsewhere: false,
            effect: SourceEffect::Unknown(reason),
        };
        let unread = apps.iter().filter(|app| !manifests.contains_key(&app.key));
        let mut sources: Vec<_> = unread
            .map(|app| {
                unknown(
                    format!("Application {}", app.key.name),
                    "its manifest was not read".into(),
                )
            })
            .collect();
        sources.extend(
            inventory
                .why_incomplete(Kind::App.as_str(), None)
                .map(|reason| unknown("other Applications".into(), reason)),
        );
        let own = fix
            .app
            .as_ref()
            .and_then(|app| manifests.get(&app.key))
            .cloned()
            .unwrap_or_default();
        let checkouts = self.fixer.checkouts.clone();
        let render =
            move || other_sources(&checkouts, &patch, &own, manifests.into_values().collect());
        sources.extend(spawn_blocking(render).await??);
        Ok(sources)
    }

    async fn other_source(&self, source: &OtherSource, own: &ObjectRef) -> Vec<CheckResult> {
        let (objects, rendering) = match &source.effect {
            SourceEffect::Changes {
                objects,
                skipped: None,
            } => (
                &objects[..],
                Admission::Passed("rendered with the change too".into()),
            ),
            SourceEffect::Changes {
                objects,
                skipped: Some(reason),
            } => (&objects[..], Admission::Open(reason.clone())),
            SourceEffect::Unknown(reason) => (&[][..], Admission::Open(reason.clone())),
            SourceEffect::Breaks(reason) => (&[][..], Admission::Refused(reason.clone())),
        };
        let mut results = vec![(RENDERING, rendering)];
        let added = objects
            .iter()
            .find(|[before, _]| before.is_null())
            .map(|[_, added]| added)
            .unwrap_or_default();
        for versions in objects {
            results.extend(
                self.other_object(versions.clone(), added, source.is_elsewhere, own)
                    .await,
            );
        }
        results
    }

    async fn other_object(
        &self,
        mut versions: [Value; 2],
        added: &Value,
        is_elsewhere: bool,
        own: &ObjectRef,
    ) -> Vec<CheckResult> {
        let namespace = text(&versions[1]["metadata"]["namespace"]).to_owned();
        let object = ObjectRef::new(text(&versions[1]["kind"]), &namespace, name(&versions[1]));
        // A second source of the fixed object can only be that of another cluster.
        let is_here = !is_elsewhere
            && object != *own
            && self.inventory.namespaces.find("", &namespace).is_some();
        let mut results = Vec::new();
        if let [Some(before), Some(after)] = versions.each_ref().map(pod_of) {
            results.extend(
                new_violation([&before, &after])
                    .map(|reason| ("validation", Admission::Refused(reason))),
            );
            if is_here {
                results.extend(self.pods(versions.each_ref(), added).await);
            } else if !namespace.is_empty() {
                results.push((
                    "admission of its pods",
                    Admission::Open("it is not known to run in this cluster".into()),
                ));
            }
        }
        if self.writer.is_ok() {
            // Validation is the same in any namespace, but needs one that exists.
            for metadata in versions
                .iter_mut()
                .filter(|_| !is_here)
                .filter_map(|version| version.get_mut("metadata")?.as_object_mut())
            {
                metadata.insert("namespace".into(), own.key.namespace.as_str().into());
            }
            results.push((
                "server-side dry run",
                self.dry_run_creation(versions.each_ref()).await,
            ));
        }
        results
    }
}
