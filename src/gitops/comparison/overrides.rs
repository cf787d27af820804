//! What Argo CD makes of a source before it runs a tool: `.argocd-source` files, variables and the tool's choice.

use serde_json::Value;

use crate::{
    domain::{
        edit::{EditOp, FieldEdit},
        json::{name, text},
    },
    gitops::{
        error::SourceError,
        helm::substitute_variables,
        repository::draft::{Draft, child},
        source::{application::AppSource, defects::Defect},
    },
};

const TOOLS: [&str; 4] = ["kustomize", "helm", "directory", "plugin"];

/// Returns the files that override the parameters of a source. The later one wins.
pub(super) fn files(app: &Value, dir: &str) -> [String; 2] {
    [
        child(dir, ".argocd-source.yaml"),
        child(dir, &format!(".argocd-source-{}.yaml", name(app))),
    ]
}

/// Returns the Application and its source as the tool gets them. A chart reads the files itself.
pub(super) fn apply(
    draft: &Draft,
    app: &Value,
    source: &AppSource,
) -> Result<(Value, AppSource), SourceError> {
    let mut source = source.clone();
    let dir = draft.resolve("", source.path())?;
    for file in files(app, &dir).iter().filter(|file| draft.is_file(file)) {
        let parameters = draft
            .documents(file)?
            .into_iter()
            .next()
            .unwrap_or_default();
        for tool in ["kustomize", "directory", "plugin"]
            .into_iter()
            .filter(|tool| parameters[tool].is_object())
        {
            json_patch::merge(&mut source.spec[tool], &parameters[tool]);
        }
    }
    let tools: Vec<&str> = TOOLS
        .into_iter()
        .filter(|tool| source.chooses(tool))
        .collect();
    if let [first, second, ..] = tools[..] {
        let message = format!("a source takes one tool, but it sets both {first} and {second}");
        return Err(SourceError::Defect(Defect {
            message,
            ..Defect::default()
        }));
    }
    source.spec = with_variables(app, &source);
    let mut app = app.clone();
    FieldEdit {
        path: source.field.clone(),
        op: EditOp::Set(source.spec.clone()),
    }
    .apply(&mut app)?;
    Ok((app, source))
}

fn with_variables(app: &Value, source: &AppSource) -> Value {
    let mut spec = source.spec.clone();
    let mut fields = vec!["commonLabels", "images"];
    if spec["kustomize"]["commonAnnotationsEnvsubst"] == true {
        fields.push("commonAnnotations");
    }
    for field in fields {
        let values: Vec<&mut Value> = match spec.pointer_mut(&format!("/kustomize/{field}")) {
            Some(Value::Object(entries)) => entries.values_mut().collect(),
            Some(Value::Array(entries)) => entries.iter_mut().collect(),
            _ => Vec::new(),
        };
        for value in values.into_iter().filter(|value| value.is_string()) {
            *value = substitute_variables(app, source, text(value)).into();
        }
    }
    spec
}
