//! Edits that a runbook declares with `[[runbook.edit]]`.

use serde::Deserialize;
use serde_json::Value;

use super::template::{Facts, fill, fill_known};
use crate::domain::edit::{EditOp, FieldEdit, FieldPath, PathError, PathStep};

/// A problem with a declared edit.
#[derive(Debug, thiserror::Error)]
pub(crate) enum DeclaredEditError {
    #[error("`edit`: expected exactly one of `set`, `append` and `remove = true`")]
    Operation,
    #[error("`reason`: expected a line of text")]
    Reason,
    #[error("`path`: {0}")]
    Path(#[source] PathError),
    #[error("a placeholder in `{0}` has no value for this cause")]
    Unknown(String),
}

/// An edit whose path and strings may have placeholders.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct DeclaredEdit {
    path: String,
    set: Option<Value>,
    append: Option<Value>,
    #[serde(default)]
    remove: bool,
    pub reason: String,
}

impl DeclaredEdit {
    /// Checks everything that does not depend on the values of the placeholders.
    pub(super) fn check(&self) -> Result<(), DeclaredEditError> {
        if self.reason.trim().is_empty() {
            return Err(DeclaredEditError::Reason);
        }
        self.operation()?;
        self.parsed_path("spec").map(drop)
    }

    /// Fills in the placeholders. The path is parsed first, so that a value from a log cannot add
    /// steps to it.
    pub(crate) fn fill(&self, facts: &Facts) -> Result<FieldEdit, DeclaredEditError> {
        let mut path = self.parsed_path(&fill(POD_SPEC, facts))?;
        for step in &mut path.0 {
            match step {
                PathStep::Key(key) => *key = fill_text(key, facts)?,
                PathStep::Item { value, .. } => fill_value(value, facts)?,
                PathStep::Index(_) => {}
            }
        }
        let mut op = self.operation()?;
        if let EditOp::Set(value) | EditOp::Append(value) = &mut op {
            fill_value(value, facts)?;
        }
        Ok(FieldEdit { path, op })
    }

    fn parsed_path(&self, pod_spec: &str) -> Result<FieldPath, DeclaredEditError> {
        let path = self.path.replace(POD_SPEC, pod_spec);
        path.parse().map_err(DeclaredEditError::Path)
    }

    fn operation(&self) -> Result<EditOp, DeclaredEditError> {
        match (&self.set, &self.append, self.remove) {
            (Some(value), None, false) => Ok(EditOp::Set(value.clone())),
            (None, Some(value), false) => Ok(EditOp::Append(value.clone())),
            (None, None, true) => Ok(EditOp::Remove),
            _ => Err(DeclaredEditError::Operation),
        }
    }
}

/// The placeholder for the path of the pod spec, which depends on the kind of workload.
const POD_SPEC: &str = "{pod_spec}";

fn fill_text(template: &str, facts: &Facts) -> Result<String, DeclaredEditError> {
    fill_known(template, facts).ok_or_else(|| DeclaredEditError::Unknown(template.into()))
}

/// Fills in every string of a value. A string that is `{name:int}` becomes a number.
fn fill_value(value: &mut Value, facts: &Facts) -> Result<(), DeclaredEditError> {
    match value {
        Value::String(template) => {
            let number = template
                .strip_prefix('{')
                .and_then(|rest| rest.strip_suffix(":int}"));
            *value = match number {
                Some(name) => facts
                    .get(name)
                    .and_then(|fact| fact.parse::<i64>().ok())
                    .ok_or_else(|| DeclaredEditError::Unknown(template.clone()))?
                    .into(),
                None => fill_text(template, facts)?.into(),
            };
            Ok(())
        }
        Value::Array(items) => items
            .iter_mut()
            .try_for_each(|item| fill_value(item, facts)),
        Value::Object(fields) => fields
            .values_mut()
            .try_for_each(|field| fill_value(field, facts)),
        _ => Ok(()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn placeholders_are_filled_in_paths_and_values() {
        let text = "path = '{pod_spec}.containers[name={container}].ports'\nreason = 'r'\n\
                    append = { name = '{container}', containerPort = '{port:int}' }";
        let edit: DeclaredEdit = toml::from_str(text).unwrap();
        let mut facts = Facts::from([
            ("pod_spec".into(), "spec.template.spec".into()),
            ("container".into(), "a].b".into()),
        ]);
        assert!(
            edit.fill(&facts)
                .unwrap_err()
                .to_string()
                .contains("{port:int}")
        );
        facts.insert("port".into(), "80".into());
        let filled = edit.fill(&facts).unwrap();
        let containers = FieldPath::of(&["spec", "template", "spec", "containers"]);
        assert_eq!(
            filled.path,
            containers.item("name", "a].b").keys(&["ports"])
        );
        let port = serde_json::json!({"name": "a].b", "containerPort": 80});
        assert_eq!(filled.op, EditOp::Append(port));
    }
}
