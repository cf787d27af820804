//! The files of an operator: a Helm chart, rendered once and kept in Git as plain manifests.

use serde_json::Value;

use super::{
    Destination, Placement, Scaffold, ScaffoldError, Site, Syntax,
    layout::NamespaceIn,
    neighbours::{containers, pod_spec},
    syntax::quoted,
};
use crate::{
    domain::{
        json::text,
        secret_patterns::{is_secret, looks_like},
    },
    gate::new_files::NewFile,
    yaml,
};

/// The fields of a security context that OpenShift's restricted SCC assigns itself.
const ASSIGNED_IDS: [&str; 2] = ["runAsUser", "fsGroup"];
/// The APIs by which charts recognise OpenShift.
const OPENSHIFT_APIS: [&str; 2] = ["route.openshift.io/v1", "security.openshift.io/v1"];

/// Options for an operator.
#[derive(Clone, Debug)]
pub(crate) struct OperatorOptions {
    /// As Helm takes it: a name, `REPO/NAME`, an OCI reference or a path.
    pub chart: String,
    pub chart_repository: Option<String>,
    pub version: Option<String>,
    /// The path and the text of a values file.
    pub values: Option<(String, String)>,
    /// Values as `KEY=VALUE`.
    pub set: Vec<String>,
}

impl OperatorOptions {
    /// Checks the options. All of them are written to Git, so none may hold a secret.
    pub(crate) fn check(&self, is_local: bool) -> Result<(), ScaffoldError> {
        Syntax::Word.check_optional("--chart-version", self.version.as_deref())?;
        for (origin, place) in [
            ("--chart", Some(&self.chart)),
            ("--chart-repo", self.chart_repository.as_ref()),
        ] {
            let Some(place) = place else { continue };
            let address = Syntax::Word.check(origin, place)?.split_once("://");
            let host = address.and_then(|(_, rest)| rest.split('/').next());
            if place.starts_with('-') || host.is_some_and(|host| host.contains('@')) {
                let expected = "a name, a path or a URL without credentials; log in with helm";
                return Err(ScaffoldError::Invalid { origin, expected });
            }
        }
        if self.version.is_none() && !is_local {
            return Err(ScaffoldError::Missing {
                flag: "--chart-version",
                reason: "the chart is no local file or directory, and Git must say which version runs",
            });
        }
        for pair in &self.set {
            if !pair.contains('=') || pair.contains(char::is_control) {
                let origin = "--set";
                let expected = "KEY=VALUE on one line";
                return Err(ScaffoldError::Invalid { origin, expected });
            }
        }
        let values = self.given_values()?;
        let mut secrets = values.iter().filter(|(path, value)| {
            let key = path.rsplit('.').next().unwrap_or_default();
            // These hold the name of a Secret.
            let lower = key.to_lowercase();
            let is_reference = lower.contains("existing") || lower.contains("pullsecret");
            is_secret(if is_reference { "" } else { key }, text(value))
        });
        match secrets.next() {
            Some((path, _)) => Err(ScaffoldError::SecretInValues(path.clone())),
            None => Ok(()),
        }
    }

    /// Returns the scalars of the values file and of `--set`, with their dotted paths.
    fn given_values(&self) -> Result<Vec<(String, Value)>, ScaffoldError> {
        let mut all = Vec::new();
        if let Some((file, contents)) = &self.values {
            let (documents, error) = yaml::documents(contents);
            if error.is_some() || documents.iter().any(|values| !values.is_object()) {
                return Err(ScaffoldError::Values(file.clone()));
            }
            for values in &documents {
                scalars("", values, &mut all);
            }
        }
        let pairs = self.set.iter().flat_map(|list| list.split(','));
        let pairs = pairs.filter_map(|pair| pair.split_once('='));
        all.extend(pairs.map(|(key, value)| (key.to_owned(), Value::from(value))));
        Ok(all)
    }

    fn chart_arguments(&self) -> Vec<String> {
        let mut arguments = vec![self.chart.clone()];
        arguments.extend(
            self.chart_repository
                .iter()
                .map(|url| format!("--repo={url}")),
        );
        arguments.extend(self.version.iter().map(|one| format!("--version={one}")));
        arguments
    }

    /// Returns the arguments of Helm that print the chart's default values, if they are needed.
    pub(crate) fn defaults_command(&self, site: Site<'_>) -> Option<Vec<String>> {
        let command = vec!["show".to_owned(), "values".to_owned()];
        site.is_openshift()
            .then(|| [command, self.chart_arguments()].concat())
    }

    /// Prepares `helm template`. It removes the fixed IDs that are in `defaults`, the output of
    /// [`Self::defaults_command`], unless the user gives them.
    pub(crate) fn hydration(
        &self,
        site: Site<'_>,
        destination: &Destination,
        defaults: &str,
    ) -> Result<Hydration<'_>, ScaffoldError> {
        let mut arguments = vec!["template".to_owned(), destination.name.clone()];
        arguments.extend(self.chart_arguments());
        arguments.push(format!("--namespace={}", destination.namespace));
        arguments.extend(["--include-crds", "--skip-tests"].map(String::from));
        let version = site.inventory.identity.kubernetes.split(['+', '-']).next();
        let version = version.filter(|version| Syntax::Subdomain.accepts(version));
        arguments.extend(version.map(|version| format!("--kube-version={version}")));
        if site.is_openshift() {
            arguments.extend(OPENSHIFT_APIS.map(|api| format!("--api-versions={api}")));
        }
        let mut fixed = Vec::new();
        for values in &yaml::readable_documents(defaults) {
            scalars("", values, &mut fixed);
        }
        let given = self.given_values()?;
        let is_plain = |c: char| c.is_ascii_alphanumeric() || "._-".contains(c);
        fixed.retain(|(path, value)| {
            let key = path.rsplit('.').next().unwrap_or_default();
            // A container that runs as root usually has to.
            ASSIGNED_IDS.contains(&key)
                && value.as_u64().is_some_and(|id| id > 0)
                && path.chars().all(is_plain)
                && given.iter().all(|(own, _)| own != path)
        });
        let unset: Vec<String> = fixed.into_iter().map(|(path, _)| path).collect();
        arguments.extend(unset.iter().map(|path| format!("--set={path}=null")));
        arguments.extend(self.set.iter().map(|pair| format!("--set={pair}")));
        Ok(Hydration {
            options: self,
            arguments,
            unset,
        })
    }
}

/// A run of `helm template`.
pub(crate) struct Hydration<'a> {
    options: &'a OperatorOptions,
    /// Without the values file.
    arguments: Vec<String>,
    /// The values that are removed for OpenShift.
    unset: Vec<String>,
}

impl Hydration<'_> {
    /// Returns the arguments of Helm.
    pub(crate) fn command(&self) -> Vec<String> {
        let file = self.options.values.iter();
        let file = file.map(|(file, _)| format!("--values={file}"));
        self.arguments.iter().cloned().chain(file).collect()
    }

    /// Generates the files from what Helm printed.
    pub(crate) fn scaffold(
        &self,
        site: Site<'_>,
        placement: &Placement<'_>,
        rendered: &str,
    ) -> Result<Scaffold, ScaffoldError> {
        let folder = placement.folder();
        let values = self.options.values.as_ref().map(|(_, text)| NewFile {
            path: format!("{folder}/values.yaml"),
            text: text.clone(),
        });
        let mut scaffold = Scaffold::default();
        if !self.unset.is_empty() {
            scaffold.notes.push(format!(
                "OpenShift assigns the IDs, so these values are removed: {}. --set keeps one.",
                self.unset.join(", ")
            ));
        }
        let mut words: Vec<String> = self.arguments.iter().map(|word| quoted(word)).collect();
        words.extend(values.iter().map(|file| format!("--values={}", file.path)));
        let mut install = format!(
            "# Rendered by this command, without Secrets that hold values:\n# helm {}\n",
            words.join(" ")
        );
        let mut is_empty = true;
        for part in format!("\n{rendered}").split("\n---\n") {
            let part = format!("{}\n", part.trim_start_matches('\n'));
            let (objects, error) = yaml::documents(&part);
            if error.is_some() {
                return Err(ScaffoldError::Chart("its output is not YAML"));
            }
            // Helm can print the name and the digest of a chart that it pulls.
            let mut is_kept = objects.iter().any(|object| object["kind"].is_string());
            for object in &objects {
                is_kept &= review(site, object, &mut scaffold.notes)?;
            }
            if is_kept {
                install.push_str("---\n");
                install.push_str(&part);
                is_empty = false;
            }
        }
        if is_empty {
            return Err(ScaffoldError::Chart("it renders no objects"));
        }
        scaffold.files.push(NewFile {
            path: "install.yaml".into(),
            text: install,
        });
        placement.lay_out(site, NamespaceIn::Application, &mut scaffold)?;
        scaffold.files.extend(values);
        Ok(scaffold)
    }
}

/// Whether a rendered object may be written to Git. Adds notes on what the user must do about it.
fn review(site: Site<'_>, object: &Value, notes: &mut Vec<String>) -> Result<bool, ScaffoldError> {
    let kind = text(&object["kind"]);
    let name = text(&object["metadata"]["name"]);
    let mut values = Vec::new();
    match kind {
        // Its schema can quote an example of a key.
        "CustomResourceDefinition" => return Ok(true),
        "Secret" => {
            scalars("", &object["data"], &mut values);
            scalars("", &object["stringData"], &mut values);
            values.retain(|(_, value)| !value.is_null() && *value != "");
            let keys: Vec<&str> = values.iter().map(|(key, _)| key.as_str()).collect();
            if !keys.is_empty() {
                notes.push(format!(
                    "Secret {name} is left out, because its values must not be in Git. Provide {} with an ExternalSecret or a SealedSecret.",
                    keys.join(", ")
                ));
            }
            return Ok(keys.is_empty());
        }
        _ => scalars("", object, &mut values),
    }
    let mut texts = values.iter().map(|(path, value)| (path, text(value)));
    let is_in_list = items_hold_secret(object);
    if let Some((path, _)) = texts.find(|(_, value)| looks_like(value).is_some()) {
        let place = format!("{path} of {kind} {name}");
        return Err(ScaffoldError::SecretInValues(place));
    } else if is_in_list {
        return Err(ScaffoldError::Chart("it renders a Secret inside a List"));
    }
    if site.is_openshift()
        && let Some(pod) = pod_spec(object)
    {
        let mut contexts = containers(pod)
            .chain([pod])
            .map(|one| &one["securityContext"]);
        if contexts.any(|context| ASSIGNED_IDS.iter().any(|id| context[*id].is_number())) {
            notes.push(format!(
                "{kind} {name} has a fixed runAsUser or fsGroup, which the restricted SCC rejects. Remove it with --set, or grant an SCC."
            ));
        }
    }
    Ok(true)
}

fn items_hold_secret(list: &Value) -> bool {
    let mut items = list["items"].as_array().into_iter().flatten();
    items.any(|item| item["kind"] == "Secret")
}

/// Adds the scalars of a value to `all`, with their paths as `--set` writes them. The value of a
/// variable in a list gets the variable's name as its last step.
fn scalars(path: &str, value: &Value, all: &mut Vec<(String, Value)>) {
    match value {
        Value::Object(fields) => {
            for (key, field) in fields {
                let name = if key == "value" {
                    value["name"].as_str()
                } else {
                    None
                };
                let dot = if path.is_empty() { "" } else { "." };
                scalars(&format!("{path}{dot}{}", name.unwrap_or(key)), field, all);
            }
        }
        Value::Array(items) => {
            for (index, item) in items.iter().enumerate() {
                scalars(&format!("{path}[{index}]"), item, all);
            }
        }
        _ => all.push((path.to_owned(), value.clone())),
    }
}
