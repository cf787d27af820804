//! Finds the Service of the Sealed Secrets controller, in the cluster or in the checkout.

use serde_json::Value;

use super::{Site, Syntax};
use crate::{
    domain::{
        Declared, DeclaredApp,
        json::{items, text},
        repo_path::{file_name, join},
    },
    insight::graph::secrets::Operator,
    yaml,
};

const CHART: &str = "sealed-secrets";
/// What upstream's `controller.yaml` installs, and where kubeseal looks unless it is told otherwise.
pub(super) const DEFAULT_NAME: &str = "sealed-secrets-controller";
pub(super) const DEFAULT_NAMESPACE: &str = "kube-system";

/// The Service from which kubeseal gets the certificate.
pub(super) struct Controller<'a> {
    pub namespace: String,
    pub name: String,
    /// The file that says so, or the cluster.
    pub source: &'a str,
}

impl<'a> Controller<'a> {
    pub(super) fn find(site: Site<'a>) -> Option<Self> {
        let found = in_cluster(site)
            .or_else(|| declared(site))
            .or_else(|| installed(site))?;
        let is_valid =
            Syntax::Label.accepts(&found.namespace) && Syntax::Label.accepts(&found.name);
        is_valid.then_some(found)
    }
}

/// The chart has a second Service for the same pods, which serves no certificate.
fn is_for_metrics(service: &str) -> bool {
    service.ends_with("-metrics")
}

/// Whether a name alone shows the controller's Service, and not that of a web interface for it.
fn is_usual_name(service: &str) -> bool {
    service.ends_with(CHART) || service.ends_with(DEFAULT_NAME)
}

fn in_cluster(site: Site<'_>) -> Option<Controller<'_>> {
    let mut deployments = Operator::SealedSecrets.controllers(site.inventory);
    deployments.sort_by_key(|deployment| deployment.ready == 0);
    let services = || {
        let all = site.inventory.services.iter();
        all.filter(|service| !is_for_metrics(service.meta.name()))
    };
    let selecting = deployments.iter().find_map(|deployment| {
        services().find(|service| {
            service.meta.namespace() == deployment.meta.namespace()
                && !service.selector.is_empty()
                && deployment.template_labels.contains(&service.selector)
        })
    });
    let service =
        selecting.or_else(|| services().find(|service| is_usual_name(service.meta.name())))?;
    Some(Controller {
        namespace: service.meta.namespace().to_string(),
        name: service.meta.name().to_string(),
        source: "the cluster",
    })
}

/// Finds a Service that has a manifest.
fn declared(site: Site<'_>) -> Option<Controller<'_>> {
    let services = || {
        let all = site.declared("Service");
        all.filter(|service| !service.namespace.is_empty() && !is_for_metrics(&service.name))
    };
    let mut deployments = site
        .declared("Deployment")
        .filter(|deployment| runs_controller(deployment));
    let selecting =
        deployments.find_map(|deployment| services().find(|service| selects(service, deployment)));
    let service = selecting.or_else(|| services().find(|service| is_usual_name(&service.name)))?;
    Some(Controller {
        namespace: service.namespace.clone(),
        name: service.name.clone(),
        source: &service.file,
    })
}

fn runs_controller(deployment: &Declared) -> bool {
    let mut containers = deployment.items("/spec/template/spec/containers").iter();
    containers.any(|container| {
        Operator::SealedSecrets.is_controller(
            text(&container["name"]),
            text(&container["image"]),
            "",
        )
    })
}

fn selects(service: &Declared, deployment: &Declared) -> bool {
    let labels = &deployment.manifest["spec"]["template"]["metadata"]["labels"];
    let selector = service.manifest["spec"]["selector"].as_object();
    service.namespace == deployment.namespace
        && selector
            .is_some_and(|selector| selector.iter().all(|(key, value)| labels[key] == *value))
}

/// Finds an Application that installs upstream's chart or manifests.
fn installed(site: Site<'_>) -> Option<Controller<'_>> {
    DeclaredApp::all(site.checkout, &[site.files])
        .iter()
        .find_map(|app| {
            let spec = &app.manifest["spec"];
            let mut sources = items(&spec["sources"]).iter().chain([&spec["source"]]);
            let (namespace, name) = sources.find_map(|source| {
                of_chart(site, app, source).or_else(|| {
                    let directory = join("", source["path"].as_str()?)?;
                    of_kustomization(site, &directory, "", app.namespace(), 0)
                })
            })?;
            Some(Controller {
                namespace,
                name,
                source: &app.by.file,
            })
        })
}

/// Returns the first document of a file, or null.
fn document<'a>(site: Site<'a>, directory: &str, file: &str) -> &'a Value {
    let documents = join(directory, file).and_then(|path| site.files.get(&path));
    documents
        .and_then(|documents| documents.first())
        .unwrap_or_default()
}

/// Returns the namespace and the name of the Service, for a source that is the chart or depends on it.
fn of_chart(site: Site<'_>, app: &DeclaredApp<'_>, source: &Value) -> Option<(String, String)> {
    let directory = text(&source["path"]);
    let url = text(&source["repoURL"]);
    let local_chart = match directory {
        "" => &Value::Null,
        _ => document(site, directory, "Chart.yaml"),
    };
    let is_chart = file_name(text(&source["chart"])) == CHART
        || url.starts_with("oci://") && file_name(url) == CHART
        || directory == "helm/sealed-secrets" && url.contains("/sealed-secrets");
    let mut dependencies = items(&local_chart["dependencies"]).iter();
    // The values of a dependency are below its name.
    let dependency = match dependencies.find(|dependency| dependency["name"] == CHART) {
        Some(dependency) => Some(dependency["alias"].as_str().unwrap_or(CHART)),
        None if is_chart || local_chart["name"] == CHART => None,
        None => return None,
    };
    let helm = &source["helm"];
    let mut layers = Vec::new();
    if !local_chart.is_null() {
        layers.push(document(site, directory, "values.yaml").clone());
    }
    for file in items(&helm["valueFiles"]).iter().map(text) {
        let values = match file.split_once('/') {
            Some((start, path)) if start.is_empty() || start.starts_with('$') => {
                document(site, "", path)
            }
            _ => document(site, directory, file),
        };
        layers.push(values.clone());
    }
    match &helm["valuesObject"] {
        Value::Null => layers.extend(yaml::readable_documents(text(&helm["values"]))),
        values => layers.push(values.clone()),
    }
    let value = |key: &str| {
        let path = dependency.map_or_else(|| key.to_owned(), |name| format!("{name}.{key}"));
        let pointer = format!("/{}", path.replace('.', "/"));
        let parameter = items(&helm["parameters"])
            .iter()
            .rfind(|parameter| parameter["name"] == path);
        let in_layers = || {
            layers
                .iter()
                .rev()
                .find_map(|values| values.pointer(&pointer))
        };
        let found = parameter
            .map(|parameter| &parameter["value"])
            .or_else(in_layers);
        found.map_or("", text).to_owned()
    };
    let release = helm["releaseName"].as_str().unwrap_or(app.name());
    let name = full_name(release, dependency.unwrap_or(CHART), &value);
    Some((
        first_of(&[&value("namespace"), app.namespace()]).to_owned(),
        name,
    ))
}

/// The most kustomizations that are followed, one through the other.
const MAX_DEPTH: usize = 4;

/// Like [`of_chart`], for a kustomization. `forced` is the namespace that one above it sets.
fn of_kustomization(
    site: Site<'_>,
    directory: &str,
    forced: &str,
    destination: &str,
    depth: usize,
) -> Option<(String, String)> {
    let files = ["kustomization.yaml", "kustomization.yml", "Kustomization"];
    let mut documents = files
        .into_iter()
        .map(|file| document(site, directory, file));
    let kustomization = documents.find(|document| document.is_object())?;
    let forced = first_of(&[forced, text(&kustomization["namespace"])]);
    if let Some(chart) = items(&kustomization["helmCharts"])
        .iter()
        .find(|chart| chart["name"] == CHART)
    {
        let from_file = document(site, directory, text(&chart["valuesFile"]));
        let value = |key: &str| {
            first_of(&[text(&chart["valuesInline"][key]), text(&from_file[key])]).to_owned()
        };
        let release = chart["releaseName"].as_str().unwrap_or("release-name");
        let namespace = first_of(&[forced, text(&chart["namespace"]), destination]);
        return Some((namespace.to_owned(), full_name(release, CHART, &value)));
    }
    let resources = ["resources", "bases"]
        .into_iter()
        .flat_map(|key| items(&kustomization[key]));
    resources.map(text).find_map(|resource| {
        if resource.contains("/sealed-secrets/releases/") {
            return Some((
                first_of(&[forced, DEFAULT_NAMESPACE]).to_owned(),
                DEFAULT_NAME.to_owned(),
            ));
        }
        if depth == MAX_DEPTH {
            return None;
        }
        of_kustomization(
            site,
            &join(directory, resource)?,
            forced,
            destination,
            depth + 1,
        )
    })
}

/// Returns the name that the chart gives to its Service.
fn full_name(release: &str, chart: &str, value: &dyn Fn(&str) -> String) -> String {
    let full_name = value("fullnameOverride");
    let short_name = value("nameOverride");
    let name = first_of(&[&short_name, chart]);
    if !full_name.is_empty() {
        full_name
    } else if release.contains(name) {
        release.to_owned()
    } else {
        format!("{release}-{name}")
    }
}

/// Returns the first text that is not empty.
fn first_of<'t>(texts: &[&'t str]) -> &'t str {
    texts
        .iter()
        .copied()
        .find(|text| !text.is_empty())
        .unwrap_or_default()
}
