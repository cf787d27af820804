//! Sources that Helm renders from a chart in Git or in the cache.
//!
//! A template can do anything with a value, so no key is taken on trust. `keys` lists the keys that
//! might set a field, `values` writes one where it wins, and `helm template` shows whether it does.

mod chart;
mod contents;
mod entry;
mod keys;
mod render;
#[cfg(test)]
mod revision_tests;
mod stand_in;
#[cfg(test)]
mod tests;
mod values;

use serde_json::Value;

use self::render::TOOL;
use super::{
    Build, PluginTool,
    charts::{Output, StandIn},
    error::SourceError,
    patch::{
        compare::same,
        verify::{self, Intent},
    },
    repository::draft::Draft,
    source::{
        Source,
        place::Place,
        rendering::{Renderer, Rendering},
        target::{Identity, Target, reference},
    },
};
use crate::domain::edit::{EditOp, FieldEdit, FieldPath};

pub(super) use self::{
    chart::{Chart, Opened, substitute_variables},
    contents::local_dependencies,
};

/// The most keys that are tried for one field. Each costs a run of Helm.
const MAX_TRIALS: usize = 30;

/// A draft whose values give the rendered object an edit.
struct Trial {
    draft: Draft,
    place: Place,
    /// Whether nothing else changes, except what follows from the edit.
    is_exact: bool,
}

impl Chart {
    /// Finds the key that gives the rendered object an edit, and returns the draft with that key
    /// changed. A key with other effects is the last resort, because they may be the next edits;
    /// otherwise the final check names them.
    fn find_key(
        &self,
        draft: &Draft,
        id: &Identity,
        edit: &FieldEdit,
    ) -> Result<Option<(Draft, Place)>, SourceError> {
        let before = self.template(draft)?;
        let object = before.rendering.object(id)?;
        let mut expected = object.clone();
        edit.apply(&mut expected)?;
        let intent = Intent {
            id,
            edits: std::slice::from_ref(edit),
            expected: &expected,
            new_objects: 0,
        };
        let attempt = |new: &Value| self.try_values(draft, &before, new, &intent);
        let used = self.keys_in_templates(draft)?;
        let own = self.own_values(draft)?;
        let mut best = None::<Trial>;
        let mut failure = None;
        let candidates = keys::candidates(&before.values, &own, &used, object, edit);
        for new in candidates.take(MAX_TRIALS) {
            let found = match attempt(&new) {
                Ok(Some(found)) if found.is_exact || best.is_none() => found,
                Ok(_) => continue,
                Err(err) => {
                    failure.get_or_insert(err);
                    continue;
                }
            };
            let nearer = keys::nearer(&before.values, &own, &new);
            let mut nearer = nearer.iter().filter_map(|new| attempt(new).ok().flatten());
            let nearer = nearer.find(|trial| trial.is_exact || !found.is_exact);
            if best.insert(nearer.unwrap_or(found)).is_exact {
                break;
            }
        }
        match (best, failure) {
            (None, Some(err)) => Err(err),
            (best, _) => Ok(best.map(|trial| (trial.draft, trial.place))),
        }
    }

    /// Renders the chart with the merged values `new`. Returns `None` unless the edits take effect.
    fn try_values(
        &self,
        draft: &Draft,
        before: &Output,
        new: &Value,
        intent: &Intent<'_>,
    ) -> Result<Option<Trial>, SourceError> {
        let mut draft = draft.clone();
        let Some(place) = self.write_values(&mut draft, &before.values, new)? else {
            return Ok(None);
        };
        // A chart may reject a value that was meant for another key.
        let Ok(after) = self.template(&draft).map(|after| after.rendering) else {
            return Ok(None);
        };
        let is_exact = verify::compare(&before.rendering, &after, intent).is_ok();
        let has_edits = after.object(intent.id).is_ok_and(|object| {
            intent.edits.iter().all(|edit| {
                let field = |object: &Value| edit.path.get(object).cloned().unwrap_or_default();
                same("", &field(object), &field(intent.expected))
            })
        });
        Ok((is_exact || has_edits).then_some(Trial {
            draft,
            place,
            is_exact,
        }))
    }

    /// Notes where the rendering may differ from Argo CD's.
    pub(in crate::gitops) fn caveats(&self, draft: &Draft) -> Vec<String> {
        let cached = self.contents(draft).unwrap_or_default().cached;
        let unpinned = cached.iter().filter(|chart| !chart.is_pinned());
        let mut notes: Vec<String> = unpinned
            .map(|chart| format!("The chart {chart} is not pinned, so Argo CD may render another version than the cached one."))
            .collect();
        let last = draft.helm.last_run(&self.release_place());
        if last.is_some_and(|last| !last.random.is_empty()) {
            notes.push("Fields that the chart fills at random were not compared.".into());
        }
        notes
    }
}

impl Source for Chart {
    fn contains(&self, draft: &Draft, id: &Identity) -> Result<bool, SourceError> {
        let output = self.template(draft)?;
        let objects = output.rendering.objects.iter().zip(&output.templates);
        let found = objects.filter(|(object, _)| id.matches(object));
        let candidates: Vec<String> = found.map(|(_, template)| template.clone()).collect();
        if candidates.len() > 1 {
            let object = id.object.clone();
            return Err(SourceError::Ambiguous { object, candidates });
        }
        Ok(!candidates.is_empty())
    }

    fn unread(&self, _: &Draft) -> Vec<String> {
        vec![format!("{TOOL} runs without the cluster")]
    }

    fn inputs(&self, draft: &Draft) -> Option<Vec<String>> {
        self.paths(draft)
    }

    fn build(&self, draft: &Draft) -> Result<Build, SourceError> {
        let mut build = Build {
            tools: vec![PluginTool::Helm],
            ..Build::default()
        };
        for (object, template) in self.with_templates(draft)? {
            build
                .templates
                .extend(template.map(|file| (reference(&object), file)));
            build.objects.push(object);
        }
        Ok(build)
    }

    fn stand_in(&self, draft: &Draft, target: &Target<'_>) -> Option<StandIn> {
        self.assume(draft, target)
    }

    fn render(&self, draft: &Draft, _: &[Renderer]) -> Result<Rendering, SourceError> {
        match (self.template(draft), self.assumed(draft)) {
            (Err(err), Some(object)) => Ok(Rendering {
                objects: vec![object.clone()],
                tool: TOOL.into(),
                skipped: Some(err.to_string()),
            }),
            (output, _) => Ok(output?.rendering),
        }
    }

    /// Returns the key that changes the field, or else the object's template, or else the values.
    fn place(&self, draft: &Draft, id: &Identity, path: &FieldPath) -> Result<Place, SourceError> {
        let values = || {
            let defaults = self
                .defaults_file(draft)
                .map(|file| Place::document(&file, 0));
            self.values_place().or(defaults)
        };
        let output = match self.template(draft) {
            Ok(output) => output,
            Err(err) => return values().ok_or_else(|| self.untraceable(err.to_string())),
        };
        if !path.0.is_empty() {
            let probe = probe(path, output.rendering.object(id)?);
            if let Ok(Some((_, place))) = self.find_key(draft, id, &probe) {
                return Ok(place);
            }
        }
        let template = output.template_of(id);
        match &self.checkout {
            None if draft.is_file(template) => Ok(Place::document(template, 0)),
            _ => values()
                .ok_or_else(|| self.untraceable(format!("{template} is not in the checkout"))),
        }
    }

    fn write(
        &self,
        draft: &mut Draft,
        id: &Identity,
        edit: &FieldEdit,
    ) -> Result<Place, SourceError> {
        let output = match (self.template(draft), self.assumed(draft)) {
            (Err(err), Some(object)) => {
                return Err(SourceError::Unrendered {
                    source: Box::new(err),
                    advice: vec![self.advise(draft, object, edit)],
                });
            }
            (output, _) => output?,
        };
        let object = output.rendering.object(id)?;
        let mut expected = object.clone();
        edit.apply(&mut expected)?;
        if same("", object, &expected) {
            // The key of an earlier edit sets this field too.
            return self.place(draft, id, &edit.path);
        }
        let (changed, place) =
            self.find_key(draft, id, edit)?
                .ok_or_else(|| SourceError::NotEditable {
                    field: edit.path.to_string(),
                    place: format!("the values of {}", self.describe()),
                    reason: format!(
                        "{TOOL} shows no key that sets it; the object comes from {}",
                        output.template_of(id)
                    ),
                })?;
        *draft = changed;
        Ok(place)
    }

    fn add(&self, _: &mut Draft, _: &Identity, manifest: &Value) -> Result<Place, SourceError> {
        Err(SourceError::NotEditable {
            field: reference(manifest).to_string(),
            place: self.describe(),
            reason: "it is a Helm chart, where a new object needs a template".into(),
        })
    }

    fn notes(&self, draft: &Draft) -> Result<Vec<String>, SourceError> {
        let own = self.files.last().map(|last| &last.file);
        let shared = draft.changes.iter().map(|change| &change.file);
        let shared = shared.filter(|file| Some(*file) != own);
        let mut notes: Vec<String> = shared
            .map(|file| format!("Every other release that reads {file} gets this change too."))
            .collect();
        notes.extend(self.caveats(draft));
        Ok(notes)
    }
}

/// Returns an arbitrary change to a field, to see which key can make it.
fn probe(path: &FieldPath, object: &Value) -> FieldEdit {
    let mut path = path.clone();
    let op = match path.get(object).unwrap_or(&Value::Null) {
        Value::Bool(value) => EditOp::Set((!value).into()),
        Value::Number(number) => EditOp::Set(number.as_i64().unwrap_or(0).saturating_add(1).into()),
        Value::String(text) => EditOp::Set(format!("{text}x").into()),
        Value::Array(items) => EditOp::Append(items.last().cloned().unwrap_or_else(|| "x".into())),
        Value::Object(_) => {
            path = path.keys(&["probe"]);
            EditOp::Set("x".into())
        }
        Value::Null => EditOp::Set("x".into()),
    };
    FieldEdit { path, op }
}
