//! Builds the patch that adds, rewrites or removes a file whose manifests are all generated.

use serde_json::Value;

use super::{Patch, PatchCheck, build::of_files, compare::covers};
use crate::{
    domain::{
        distinct,
        edit::EditOp,
        json::{items, name},
    },
    gitops::{
        error::SourceError,
        kustomize::RENDERERS,
        origin::{Origin, open},
        repository::{
            checkouts::Checkouts,
            draft::{Draft, line_end},
        },
        source::{
            application::AppSource,
            place::Place,
            rendering::Rendering,
            target::{group, kind, reference},
            traced::Traced,
        },
    },
    yaml,
};

/// A file of manifests that an Application must render as they are.
pub(crate) struct WholeFile {
    /// Its name, if it is new. One that exists is found by its objects.
    pub name: &'static str,
    /// The comment at its top.
    pub header: &'static str,
    pub manifests: Vec<Value>,
    /// Whether the Application should have it afterwards.
    pub is_wanted: bool,
}

impl WholeFile {
    /// Returns the patch for an Application, or `None` if the checkout needs no change.
    pub(crate) fn patch_for(
        &self,
        checkouts: &Checkouts,
        application: &Value,
    ) -> Result<Option<Patch>, SourceError> {
        let (mut origin, existing) = self.origin(checkouts, application)?;
        let before = origin.source.render(&origin.draft, &RENDERERS)?;
        let uncommitted = uncommitted_inputs(&origin)?;
        let Origin { draft, source, .. } = &mut origin;
        let place = match (existing, self.is_wanted) {
            (None, false) => return Ok(None),
            _ if self.fault_in(&before).is_none() => return Ok(None),
            (None, true) => source
                .add_file(draft, self.name, self.text()?)?
                .ok_or_else(|| no_plain_files(application))?,
            (Some(existing), true) => self.rewrite(draft, existing)?,
            (Some(existing), false) => remove(draft, existing)?,
        };
        let after = source.render(draft, &RENDERERS)?;
        let changes_others = self.others(&before) != self.others(&after);
        let other = changes_others.then(|| "it also changes other objects".into());
        if let Some(problem) = self.fault_in(&after).or(other) {
            return Err(SourceError::CheckFailed {
                place: draft.describe(&place),
                check: after.tool,
                problem,
            });
        }
        let mut patch = of_files(&origin, &place)?;
        patch.blockers = distinct(patch.blockers.into_iter().chain(uncommitted)).collect();
        patch.checks.push(PatchCheck {
            name: after.tool,
            ran: after.skipped.is_none(),
            detail: after
                .skipped
                .unwrap_or_else(|| "only the objects of the file differ".into()),
        });
        Ok(Some(patch))
    }

    /// Opens the source that has one of the objects, with that object, or else the first with manifests in files.
    fn origin(
        &self,
        checkouts: &Checkouts,
        application: &Value,
    ) -> Result<(Origin, Option<Traced>), SourceError> {
        let mut first = None;
        let mut failure = None;
        // What a plugin does to a manifest is not known.
        let is_plain = |source: &&AppSource| {
            source.chart().is_none()
                && !source.is_reference_only()
                && source.spec["plugin"].is_null()
        };
        for source in AppSource::all(application).iter().filter(is_plain) {
            let origin = match open(checkouts, application, source) {
                Ok(origin) => origin,
                Err(err) => {
                    failure = failure.or(Some(err));
                    continue;
                }
            };
            let objects = origin.source.traced(&origin.draft);
            if let Some(own) = objects.iter().find(|object| self.has(&object.declared)) {
                return Ok((origin, Some(own.clone())));
            }
            if first.is_none() && !objects.is_empty() {
                first = Some((origin, None));
            }
        }
        first.ok_or_else(|| failure.unwrap_or_else(|| no_plain_files(application)))
    }

    fn has(&self, object: &Value) -> bool {
        self.manifests.iter().any(|own| is_named_like(own, object))
    }

    fn others<'r>(&self, rendering: &'r Rendering) -> Vec<&'r Value> {
        let objects = rendering.objects.iter();
        objects.filter(|object| !self.has(object)).collect()
    }

    /// Describes the first of its objects that is not rendered as it should be.
    fn fault_in(&self, rendering: &Rendering) -> Option<String> {
        self.manifests.iter().find_map(|own| {
            let mut objects = rendering.objects.iter();
            let is_intact = |found: &Value| {
                found["spec"] == own["spec"] && covers("", &found["metadata"], &own["metadata"])
            };
            let fault = match objects.find(|object| is_named_like(own, object)) {
                Some(_) if !self.is_wanted => "is still rendered",
                None if self.is_wanted => "is not rendered under that name",
                Some(found) if !is_intact(found) => "is not rendered as it is written",
                Some(_) | None => return None,
            };
            Some(format!("{} {fault}", reference(own)))
        })
    }

    fn text(&self) -> Result<String, SourceError> {
        let documents = self.manifests.iter().map(yaml::to_string);
        let documents = documents.collect::<Result<Vec<_>, _>>();
        let documents = documents.map_err(|err| SourceError::Invalid {
            file: self.name.into(),
            problem: err.to_string(),
        })?;
        Ok(format!("{}{}", self.header, documents.join("---\n")))
    }

    fn rewrite(&self, draft: &mut Draft, existing: Traced) -> Result<Place, SourceError> {
        let file = file_of(draft, &existing)?;
        let contents = self.text()?.replace('\n', line_end(&draft.read(&file)?));
        draft.store(&file, contents)?;
        Ok(existing.manifest)
    }
}

/// Kustomize gives a namespace to the cluster-scoped kinds that it does not know, and Argo CD drops it again.
fn is_named_like(own: &Value, object: &Value) -> bool {
    (group(own), kind(own), name(own)) == (group(object), kind(object), name(object))
}

fn remove(draft: &mut Draft, existing: Traced) -> Result<Place, SourceError> {
    let file = file_of(draft, &existing)?;
    draft.store(&file, String::new())?;
    if let Some((list, entry)) = &existing.listed {
        let documents = draft.documents(list.file.as_deref().unwrap_or_default())?;
        let entries = documents.first().and_then(|root| list.path.get(root));
        let index = entries.and_then(|all| items(all).iter().position(|listed| listed == entry));
        if let Some(index) = index {
            draft.write(&list.index(index), EditOp::Remove)?;
        }
    }
    Ok(existing.manifest)
}

/// Returns the file that declares an object. That of a chart's object is the kustomization, which has other uses.
fn file_of(draft: &Draft, object: &Traced) -> Result<String, SourceError> {
    let is_document = object.manifest.path.0.is_empty();
    let file = if is_document {
        object.manifest.file.clone()
    } else {
        None
    };
    file.ok_or_else(|| SourceError::NotEditable {
        field: reference(&object.declared).to_string(),
        place: draft.describe(&object.manifest),
        reason: "it is not a document of a file".into(),
    })
}

/// With such a file, what is rendered from the checkout is not what Argo CD renders.
fn uncommitted_inputs(Origin { draft, source, .. }: &Origin) -> Result<Vec<String>, SourceError> {
    let mut files = source.inputs(draft).unwrap_or_default();
    files.retain(|path| !path.starts_with('/') && draft.is_file(path));
    let dirty = draft.checkout.dirty(&files)?.into_iter();
    Ok(dirty
        .map(|file| format!("{file} has uncommitted changes"))
        .collect())
}

fn no_plain_files(application: &Value) -> SourceError {
    SourceError::Untraceable {
        what: format!("Application {}", name(application)),
        reason: "it has no plain directory or kustomization".into(),
    }
}
