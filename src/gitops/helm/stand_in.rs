//! A chart that cannot be rendered. The live object stands in for its output, which is enough to
//! find a patch that sets a field, and to guess the key that does.

use serde_json::{Value, json};

use super::{
    chart::Chart,
    keys,
    values::{changed_keys, scalar_text},
};
use crate::{
    domain::{
        edit::{EditOp, FieldEdit, FieldPath, PathStep},
        json::{name, text},
    },
    gitops::{
        charts::StandIn,
        error::SourceError,
        patch::{compare::last_key, secret_lines::secret_lines},
        repository::draft::Draft,
        source::target::Target,
    },
};

/// The labels with which charts mark their objects.
const LABELS: [&str; 5] = [
    "helm.sh/chart",
    "app.kubernetes.io/instance",
    "app.kubernetes.io/name",
    "chart",
    "release",
];

impl Chart {
    /// Returns the target as the chart's output, if the chart cannot be rendered.
    pub(super) fn assume(&self, draft: &Draft, target: &Target<'_>) -> Option<StandIn> {
        let err = self.template(draft).err()?;
        if !matches!(
            err,
            SourceError::Untraceable { .. }
                | SourceError::ToolFailed { .. }
                | SourceError::ChartMissing { .. }
                | SourceError::ChartNotPulled { .. }
        ) {
            return None;
        }
        let mut manifest = target.live.as_object()?.clone();
        manifest.shift_remove("status");
        let key = &target.object.key;
        let live = &target.live["metadata"];
        let mut metadata = json!({"name": &*key.name, "namespace": &*key.namespace});
        for field in ["labels", "annotations"] {
            if let Some(value) = live.get(field) {
                metadata[field] = value.clone();
            }
        }
        manifest.insert("metadata".into(), metadata);
        manifest.insert("kind".into(), target.object.kind.split('.').next().into());
        let manifest = Value::Object(manifest);

        let mut names = vec![self.name().to_owned()];
        names.extend(scalar_text(&self.option_value(draft, "releaseName").ok()?));
        names.extend(self.dependency_keys(draft).into_iter().map(|(_, key)| key));
        Some(StandIn {
            release: self.release_place(),
            likeness: names.iter().map(|name| likeness(&manifest, name)).sum(),
            manifest,
        })
    }

    /// Returns the object that stands in for the chart's output.
    pub(in crate::gitops) fn assumed<'d>(&self, draft: &'d Draft) -> Option<&'d Value> {
        let stand_in = draft.stand_in.as_ref()?;
        (stand_in.release == self.release_place()).then_some(&stand_in.manifest)
    }

    /// Says which value in which file probably gives `object` an edit.
    pub(super) fn advise(&self, draft: &Draft, object: &Value, edit: &FieldEdit) -> String {
        let guess = self.guess(draft, object, edit);
        guess.unwrap_or_else(|| {
            let place = self.values_place().unwrap_or_else(|| self.release_place());
            let place = draft.describe(&place);
            format!("change the values in {place} so that {}", outcome(edit))
        })
    }

    fn guess(&self, draft: &Draft, object: &Value, edit: &FieldEdit) -> Option<String> {
        let own = self.own_values(draft).ok()?;
        let dependencies = self.dependency_keys(draft).into_iter().rev();
        let dependency = dependencies.max_by_key(|(name, key)| {
            (
                likeness(object, key) + likeness(object, name),
                own.get(key).is_some(),
            )
        });
        let mut usual = FieldPath(Vec::from_iter(
            dependency.map(|(_, key)| PathStep::Key(key)),
        ));
        usual.0.extend(usual_key(&edit.path));
        let new = keys::candidates(&own, &own, &[usual], object, edit).next()?;
        let mut trial = draft.clone();
        let place = self.write_values(&mut trial, &own, &new).ok()??;

        let mut changes = changed_keys(&FieldPath::default(), &own, &new);
        while let Some(at) = changes.iter().position(|(_, new)| has_fields(*new)) {
            let (key, value) = changes.remove(at);
            changes.extend(changed_keys(&key, &json!({}), value?));
        }
        let changes = changes.iter().map(|(key, value)| match value {
            None => format!("remove {key}"),
            Some(value) => match shown(key, value) {
                Some(value) => format!("set {key} to {value}"),
                None => format!("change {key} so that {}", outcome(edit)),
            },
        });
        let changes: Vec<String> = changes.collect();
        let place = draft.describe(&place);
        Some(format!("in {place}, {}", changes.join(" and ")))
    }
}

fn has_fields(value: Option<&Value>) -> bool {
    let fields = value.and_then(Value::as_object);
    fields.is_some_and(|fields| !fields.is_empty())
}

/// Counts the name and the labels of an object that contain a word.
fn likeness(object: &Value, word: &str) -> usize {
    let labels = LABELS.map(|label| text(&object["metadata"]["labels"][label]));
    let texts = labels.into_iter().chain([name(object)]);
    texts
        .filter(|text| !word.is_empty() && text.contains(word))
        .count()
}

/// Returns the key that most charts have for a field: its name in the container or the spec.
fn usual_key(path: &FieldPath) -> Option<PathStep> {
    let is_parent = |at: &usize| {
        let key = last_key(&path.0[..=*at]);
        match path.0[*at] {
            PathStep::Key(_) => key == "spec",
            _ => matches!(key, "containers" | "initContainers"),
        }
    };
    let parent = (0..path.0.len()).rfind(is_parent)?;
    path.0.get(parent + 1).cloned()
}

/// Describes the rendered object after an edit.
fn outcome(FieldEdit { path, op }: &FieldEdit) -> String {
    let (verb, value) = match op {
        EditOp::Set(value) => ("is", shown(path, value)),
        EditOp::Append(item) => ("has", shown(path, item)),
        EditOp::Remove => ("is", Some("not set".into())),
        EditOp::Replace { .. } => ("has", None),
    };
    let value = value.unwrap_or_else(|| "the new value".into());
    format!("{path} {verb} {value}")
}

/// Formats a value, unless it is long or may be a secret.
fn shown(key: &FieldPath, value: &Value) -> Option<String> {
    const MAX_LENGTH: usize = 200;
    let shown = scalar_text(value).unwrap_or_else(|| value.to_string());
    let is_secret = secret_lines(&format!("{}: {shown}", last_key(&key.0))).contains(&true);
    (shown.len() <= MAX_LENGTH && !shown.contains('\n') && !is_secret).then_some(shown)
}
