//! Runs `helm template` as Argo CD does, on a temporary copy of a chart.

use std::{fs, path::Path, process::Command};

use serde_json::Value;

use super::chart::{Chart, ReleaseDeclaration};
use crate::{
    domain::{
        CompactSort,
        json::{items, name, text},
        repo_path::parent,
    },
    gitops::{
        charts::{LastRun, Output},
        error::SourceError,
        repository::draft::{Draft, child},
        source::{rendering::Rendering, target::kind, tool},
    },
};

pub(super) const TOOL: &str = "helm template";

/// A template added to the copy, so that Helm itself reports the merged values.
const VALUES_FILE: &str = "chart/templates/redbutton-values.yaml";
const VALUES_KIND: &str = "RedbuttonValues";

impl Chart {
    /// Renders the chart. Random fields, such as generated passwords, keep their first value.
    pub(super) fn template(&self, draft: &Draft) -> Result<Output, SourceError> {
        let release = self.release_place();
        let last = draft.helm.last_run(&release);
        if let Some(last) = &last
            && last.changes == draft.changes
            && last.application_edits == draft.application_edits
        {
            return Ok(last.output.clone());
        }
        let mut output = self.run(draft)?;
        let mut objects = Value::Array(output.rendering.objects);
        let random = match last {
            Some(last) => last.random.clone(),
            None => {
                let again = Value::Array(self.run(draft)?.rendering.objects);
                differing("", &objects, &again)
            }
        };
        for (pointer, first) in &random {
            if let Some(field) = objects.pointer_mut(pointer) {
                field.clone_from(first);
            }
        }
        output.rendering.objects = items(&objects).to_vec();
        draft.helm.record(LastRun {
            release,
            changes: draft.changes.clone(),
            application_edits: draft.application_edits.clone(),
            output: output.clone(),
            random,
        });
        Ok(output)
    }

    /// Returns the rendered objects. Unlike `render`, it never takes a stand-in for them.
    pub(in crate::gitops) fn objects(&self, draft: &Draft) -> Result<Vec<Value>, SourceError> {
        Ok(self.template(draft)?.rendering.objects)
    }

    /// Renders the chart once. Each object comes with its template or else the values file, if the checkout has either.
    pub(super) fn with_templates(
        &self,
        draft: &Draft,
    ) -> Result<Vec<(Value, Option<String>)>, SourceError> {
        let output = self.run(draft)?;
        let values = self
            .own_files()
            .last()
            .map(str::to_owned)
            .or_else(|| self.defaults_file(draft));
        let files = output.templates.into_iter().map(|template| {
            let is_own = self.checkout.is_none() && draft.is_file(&template);
            is_own.then_some(template).or_else(|| values.clone())
        });
        Ok(output.rendering.objects.into_iter().zip(files).collect())
    }

    fn run(&self, draft: &Draft) -> Result<Output, SourceError> {
        let copy = tool::private_dir(draft.helm.cache.run.as_ref())?;
        let root = copy.path();
        let home = self.checkout.as_ref().unwrap_or(draft);
        let contents = self.contents(draft)?.files;
        for (inside, file) in &contents {
            let bytes = match home.read(file) {
                Ok(text) => text.into_bytes(),
                Err(_) => home.checkout.contents(file).map_err(SourceError::Copy)?,
            };
            if !(inside.ends_with("values.schema.json") && has_remote_reference(&bytes)) {
                write(root, &child("chart", inside), bytes)?;
            }
        }
        let report = format!("kind: {VALUES_KIND}\nvalues: {{{{ toJson .Values }}}}\n");
        write(root, VALUES_FILE, report)?;

        let mut command = Command::new("helm");
        command.args(["template", "./chart"]);
        command.args(self.release_arguments(draft)?);
        command.args(self.values_arguments(draft, root)?);
        command
            .current_dir(root)
            .env("KUBECONFIG", root.join("none"));
        let fails = |message| SourceError::ToolFailed {
            what: self.describe(),
            tool: TOOL.into(),
            message,
        };
        let stdout = tool::run(&mut command, root, &self.dir)
            .ok_or_else(|| self.untraceable("it is a Helm chart, and helm is not installed"))?
            .map_err(fails)?;

        let mut objects = Vec::new();
        let mut templates = Vec::new();
        let mut values = Value::Null;
        for part in format!("\n{stdout}").split("\n---\n# Source: ") {
            let (source, body) = part.split_once('\n').unwrap_or((part, ""));
            let inside = source.split_once('/').map_or(source, |(_, inside)| inside);
            let template = contents.get(inside).filter(|file| !file.starts_with('/'));
            let template = template.map_or_else(|| child(&self.dir, inside), String::clone);
            for object in tool::objects(&format!("{body}\n")).map_err(fails)? {
                if kind(&object) == VALUES_KIND {
                    values = object["values"].clone();
                } else {
                    objects.push(object);
                    templates.push(template.clone());
                }
            }
        }
        let rendering = Rendering {
            objects,
            tool: TOOL.into(),
            skipped: None,
        };
        Ok(Output {
            rendering,
            templates,
            values,
        })
    }

    fn release_arguments(&self, draft: &Draft) -> Result<Vec<String>, SourceError> {
        let application = &draft.application;
        let mut arguments = Vec::new();
        for (flag, key, default) in [
            ("name-template", "releaseName", name(application)),
            (
                "namespace",
                "namespace",
                text(&application["spec"]["destination"]["namespace"]),
            ),
            ("kube-version", "kubeVersion", &draft.helm.kube_version),
        ] {
            let (_, option) = self.option(draft, key)?;
            let value = [text(&option), default]
                .into_iter()
                .find(|value| !value.is_empty());
            arguments.extend(value.map(|value| format!("--{flag}={value}")));
        }
        let (_, versions) = self.option(draft, "apiVersions")?;
        let mut versions: Vec<String> = items(&versions).iter().map(|v| text(v).into()).collect();
        if versions.is_empty() {
            // Argo CD passes every API of the cluster. Those of the Application's own resources
            // are known to be among them.
            for resource in items(&application["status"]["resources"]) {
                let version = child(text(&resource["group"]), text(&resource["version"]));
                versions.extend([child(&version, kind(resource)), version]);
            }
            versions.extend(draft.helm.api_versions.iter().cloned());
            versions.compact_sort();
            versions.dedup();
        }
        arguments.extend(
            versions
                .iter()
                .map(|version| format!("--api-versions={version}")),
        );
        for (key, flag) in [
            ("skipSchemaValidation", "--skip-schema-validation"),
            ("skipTests", "--skip-tests"),
            ("skipHooks", "--no-hooks"),
        ] {
            if self.option_value(draft, key)? == true {
                arguments.push(flag.into());
            }
        }
        // Argo CD includes the files of `crds/` by default, and kustomize only on request.
        let has_crds = match self.release {
            ReleaseDeclaration::Source(..) => self.option_value(draft, "skipCrds")? != true,
            ReleaseDeclaration::Entry(..) => self.option_value(draft, "includeCRDs")? == true,
        };
        arguments.extend(has_crds.then(|| "--include-crds".to_owned()));
        Ok(arguments)
    }

    /// Writes the values files below `root`, and returns the arguments for them and the parameters.
    fn values_arguments(&self, draft: &Draft, root: &Path) -> Result<Vec<String>, SourceError> {
        let mut inputs = Vec::new();
        for file in &self.files {
            inputs.push(("--values=".to_owned(), file.read(draft)?));
        }
        if let Some((_, text)) = self.inline_values(draft)? {
            inputs.insert(self.inline_position, ("--values=".into(), text));
        }
        for (key, file) in &self.file_parameters {
            inputs.push((format!("--set-file={key}="), file.read(draft)?));
        }
        let mut arguments = Vec::new();
        for (index, (flag, contents)) in inputs.into_iter().enumerate() {
            let file = format!("values-{index}.yaml");
            write(root, &file, contents)?;
            arguments.push(flag + &file);
        }
        for parameter in items(&self.option_value(draft, "parameters")?) {
            let is_string = parameter["forceString"] == true;
            let flag = if is_string { "set-string" } else { "set" };
            let mut value = self.substitute(draft, text(&parameter["value"]));
            // A comma separates parameters, except in a list.
            if !(value.starts_with('{') && value.ends_with('}')) {
                value = value.replace("\\,", ",").replace(',', "\\,");
            }
            arguments.push(format!("--{flag}={}={value}", text(&parameter["name"])));
        }
        Ok(arguments)
    }
}

fn write(root: &Path, file: &str, contents: impl AsRef<[u8]>) -> Result<(), SourceError> {
    let created = fs::create_dir_all(root.join(parent(file)));
    let written = created.and_then(|()| fs::write(root.join(file), contents));
    written.map_err(SourceError::Copy)
}

/// Whether a JSON schema refers to another by URL, which Helm would download.
fn has_remote_reference(schema: &[u8]) -> bool {
    let schema = String::from_utf8_lossy(schema);
    let mut targets = schema.split("\"$ref\"").skip(1);
    targets.any(|rest| {
        rest.split('"')
            .nth(1)
            .is_some_and(|url| url.contains("://"))
    })
}

/// Returns the scalars of `first` that are different in `second`, with their JSON pointers.
fn differing(pointer: &str, first: &Value, second: &Value) -> Vec<(String, Value)> {
    match first {
        _ if first == second => Vec::new(),
        Value::Object(fields) => {
            let fields = fields.iter().flat_map(|(key, field)| {
                let escaped = key.replace('~', "~0").replace('/', "~1");
                differing(&format!("{pointer}/{escaped}"), field, &second[key])
            });
            fields.collect()
        }
        Value::Array(items) => {
            let items = items.iter().enumerate();
            let items = items
                .flat_map(|(at, item)| differing(&format!("{pointer}/{at}"), item, &second[at]));
            items.collect()
        }
        _ => vec![(pointer.into(), first.clone())],
    }
}
