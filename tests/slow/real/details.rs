//! The details of every kind that a real server serves show more than metadata.

use base64::{Engine, engine::general_purpose::STANDARD};
use redbutton::internal::domain::Kind;
use serde_json::{Value, json};
use tokio::task::block_in_place;

use super::cluster::{Cluster, assets, until};
use crate::common::{lines::flat, pty::Screen};

const JSON: &str = "application/json";
const CRDS: &str = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions";

/// A kind that can be listed.
struct Served {
    api_version: String,
    kind: String,
    plural: String,
    is_namespaced: bool,
}

impl Served {
    /// Returns the plural with the group, if there is one.
    fn name(&self) -> String {
        match self.api_version.split_once('/') {
            Some((group, _)) => format!("{}.{group}", self.plural),
            None => self.plural.clone(),
        }
    }

    fn path(&self) -> String {
        let namespace = if self.is_namespaced {
            "/namespaces/default"
        } else {
            ""
        };
        format!("{}{namespace}/{}", root(&self.api_version), self.plural)
    }
}

fn root(api_version: &str) -> String {
    let prefix = if api_version == "v1" { "api" } else { "apis" };
    format!("/{prefix}/{api_version}")
}

async fn discover(cluster: &Cluster) -> Result<Vec<Served>, String> {
    let text = |value: &Value| value.as_str().unwrap().to_owned();
    let groups = cluster.request("GET", "/apis", JSON, &Value::Null).await?;
    let groups = groups["groups"].as_array().unwrap().iter();
    let mut versions = vec!["v1".to_owned()];
    versions.extend(groups.map(|group| text(&group["preferredVersion"]["groupVersion"])));
    let mut all = Vec::new();
    for version in versions {
        let list = cluster
            .request("GET", &root(&version), JSON, &Value::Null)
            .await?;
        for resource in list["resources"].as_array().unwrap() {
            if resource["verbs"]
                .as_array()
                .unwrap()
                .contains(&json!("list"))
            {
                all.push(Served {
                    api_version: version.clone(),
                    kind: text(&resource["kind"]),
                    plural: text(&resource["name"]),
                    is_namespaced: resource["namespaced"] == true,
                });
            }
        }
    }
    Ok(all)
}

/// Installs a CRD for each watched kind that the server lacks, and for one that is not watched.
/// Returns their names.
async fn install_crds(cluster: &Cluster) -> Vec<String> {
    let built_in = discover(cluster).await.unwrap();
    let is_missing = |kind: &&Kind| built_in.iter().all(|own| own.name() != kind.plural_group());
    let mut names = vec!["widgets.test.example".to_owned()];
    cluster.define("test.example", "v1", "Widget").await;
    for kind in Kind::ALL.iter().filter(is_missing) {
        let resource = kind.resource();
        let schema = json!({"type": "object", "x-kubernetes-preserve-unknown-fields": true});
        let crd = json!({
            "metadata": {"name": kind.plural_group(), "annotations": {"api-approved.kubernetes.io": "unapproved, a test"}},
            "spec": {
                "group": resource.group,
                "scope": if resource.namespaced { "Namespaced" } else { "Cluster" },
                "names": {"plural": resource.plural, "kind": resource.kind},
                "versions": [{"name": resource.version, "served": true, "storage": true, "schema": {"openAPIV3Schema": schema}}],
            },
        });
        cluster.create(CRDS, crd).await;
        names.push(kind.plural_group());
    }
    names
}

fn signing_request() -> String {
    let key = rcgen::KeyPair::generate().unwrap();
    let request = rcgen::CertificateParams::default().serialize_request(&key);
    STANDARD.encode(request.unwrap().pem().unwrap())
}

/// Creates the object of a sample unless it exists. Returns the arguments that select its row.
async fn create(
    cluster: &Cluster,
    kind: &Served,
    nth: usize,
    sample: &Value,
) -> Result<String, String> {
    if let Some(name) = sample["existing"].as_str() {
        return Ok(format!("^{name}"));
    }
    let mut object = sample.clone();
    object.as_object_mut().unwrap().shift_remove("shows");
    object["apiVersion"] = json!(kind.api_version);
    object["kind"] = json!(kind.kind);
    // two groups serve the same events
    let name = match kind.kind.as_str() {
        "Event" => format!("sample-{nth}"),
        _ => "sample".to_owned(),
    };
    object["metadata"] = json!({"name": name, "labels": {"sample": nth.to_string()}});
    if kind.kind == "CertificateSigningRequest" {
        object["spec"]["request"] = signing_request().into();
    }
    cluster.request("POST", &kind.path(), JSON, &object).await?;
    Ok(format!("-l sample={nth}"))
}

fn check_details(screen: &mut Screen, kind: &Served, arguments: &str, expected: &str) {
    // with a version, even a kind that has a table of its own gets the server's
    let name = match kind.api_version.as_str() {
        "v1" => format!("{}.v1", kind.plural),
        _ => kind.name(),
    };
    screen.send(&format!(":{name} -A {arguments}\r"));
    let table = format!("╭ {}", kind.plural);
    screen.wait_until(&format!("one row of {name}"), |text| {
        let mut lines = text.lines();
        lines.any(|line| line.contains(&table) && line.contains(" · 1 "))
    });
    // Enter on a CRD lists its objects, so its details are read below the table.
    let opens = kind.kind != "CustomResourceDefinition";
    if opens {
        screen.send("\r");
    }
    let title = format!("╭ {}", kind.kind);
    screen.wait_until(&format!("{expected} in the details of {name}"), |text| {
        let details = text.split_once(&title).map_or("", |(_, details)| details);
        text.contains(&table) != opens && flat(details).contains(expected)
    });
}

#[tokio::test(flavor = "multi_thread")]
async fn the_details_of_every_kind_show_more_than_metadata() {
    let Some(assets) = assets(&[]) else { return };
    let cluster = Cluster::start(&assets).await;
    let crds = install_crds(&cluster).await;
    let kinds = until("the CRDs", async || {
        let kinds = discover(&cluster).await?;
        let missing = crds
            .iter()
            .find(|crd| kinds.iter().all(|kind| kind.name() != **crd));
        missing.cloned().map_or(Ok(kinds), Err)
    })
    .await;
    let samples: Value =
        serde_saphyr::from_str(include_str!("../../fixtures/details/samples.yaml")).unwrap();
    let custom = json!({"shows": "colour teal", "spec": {"colour": "teal"}});
    let mut checks = Vec::new();
    let mut errors = Vec::new();
    for (nth, kind) in kinds.iter().enumerate() {
        let name = kind.name();
        let Some(sample) = samples
            .get(&name)
            .or(crds.contains(&name).then_some(&custom))
        else {
            errors.push(format!("{name}: samples.yaml has no sample"));
            continue;
        };
        match create(&cluster, kind, nth, sample).await {
            Ok(arguments) => checks.push((kind, arguments, sample["shows"].as_str().unwrap())),
            Err(err) => errors.push(format!("{name}: {err}")),
        }
    }
    assert!(errors.is_empty(), "{errors:#?}");
    assert!(checks.len() > crds.len() + 50, "{}", checks.len());

    let folder = cluster.folder.path();
    let mut screen = Screen::with_kubeconfig(&[], folder, Some(&folder.join("kubeconfig")));
    block_in_place(|| {
        screen.wait("Incidents");
        screen.resize(90, 130);
        for (kind, arguments, expected) in checks {
            check_details(&mut screen, kind, &arguments, expected);
        }
    });
    let written = String::from_utf8_lossy(&screen.raw);
    assert!(!written.contains("hunter2") && !written.contains("aHVudGVyMg"));
}
