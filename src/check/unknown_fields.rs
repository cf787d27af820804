//! Reports the fields that are not in the schema, each with the field that was meant.

use super::Checker;
use crate::{
    check::rules::{ApiSchemas, Changed, CheckKind, ObjectResult},
    domain::{
        declared::manifest::is_custom,
        edit::{FieldPath, Repair},
        json::text,
    },
    insight::{admission::Admission, diagnosis::causes},
};

impl Checker {
    async fn schemas_of(&self, change: Changed<'_>) -> ApiSchemas {
        let document = match &self.reader {
            Some(reader) => reader.openapi(text(&change.after["apiVersion"])).await.ok(),
            None => None,
        };
        ApiSchemas(document.unwrap_or_default())
    }

    /// Reports the new ones among the fields that a strict dry run has named.
    pub(super) async fn dropped_fields(
        &self,
        change: Changed<'_>,
        fields: &[String],
    ) -> Vec<ObjectResult> {
        let schemas = self.schemas_of(change).await;
        fields
            .iter()
            .filter_map(|field| dropped(change, field, &schemas))
            .collect()
    }

    /// Adds the repair for an unknown field, which a server-side apply reports as any other error.
    pub(super) async fn with_undeclared_field(
        &self,
        change: Changed<'_>,
        mut result: ObjectResult,
    ) -> ObjectResult {
        let message = result.message();
        let (_, path) = &result.place;
        let mut parents = (1..=path.0.len()).map(|length| FieldPath(path.0[..length].to_vec()));
        let unknown = parents.find(|path| {
            path.key_names().last().is_some_and(|key| {
                message.contains(&format!("{key}: field not declared in schema"))
            })
        });
        if let Some(unknown) = unknown
            && result.repair.is_none()
            && let Admission::Refused(reason) = &mut result.outcome
        {
            let meant = self
                .schemas_of(change)
                .await
                .meant_field(change.after, &unknown);
            reason.extend(meant.as_ref().map(hint));
            result.repair = Repair::of_unknown(change.after, unknown, meant);
        }
        result
    }
}

fn hint(meant: &FieldPath) -> String {
    format!(". The schema has {meant}")
}

fn dropped(change: Changed<'_>, field: &str, schemas: &ApiSchemas) -> Option<ObjectResult> {
    let path: FieldPath = field.parse().unwrap_or_default();
    if FieldPath::leaves(change.before)
        .iter()
        .any(|(old, _)| !path.0.is_empty() && old.key_names().starts_with(&path.key_names()))
    {
        return None;
    }
    let is_refused = change.has_option("ServerSideApply") || change.sync.is_live;
    let effect = match is_refused {
        true => "and is refused",
        false if is_custom(change.after) => {
            "so the server drops it: it has no effect, and the Application stays OutOfSync"
        }
        false => "so the server drops it, and it has no effect",
    };
    let meant = schemas.meant_field(change.after, &path);
    let advice = match &meant {
        Some(meant) => hint(meant),
        None if is_refused => ". Remove it".into(),
        None => String::new(),
    };
    let repair = Repair::of_unknown(change.after, path.clone(), meant);
    let reason = format!("the unknown field {field} is not in the schema, {effect}{advice}");
    Some(ObjectResult {
        cause: (!is_refused && is_custom(change.after)).then_some(causes::SYNC_CHANGES_NOTHING),
        repair,
        ..change
            .refused(CheckKind::DryRun, reason)
            .certain_if(is_refused)
            .at(path)
    })
}
