//! Runs `redbutton run --explain --impact` on a small cluster that a test can change.

use std::{path::Path, process::Command};

use serde_json::{Value, json};

pub const NOW: &str = "2026-11-20T12:00:00Z";

/// The objects of a dump.
pub struct Objects(pub Vec<Value>);

impl Objects {
    /// One of the files in `tests/fixtures/impact`.
    pub fn input(name: &str) -> Self {
        let path = Path::new(env!("CARGO_MANIFEST_DIR"))
            .join(format!("tests/fixtures/impact/{name}.json"));
        let list: Value = serde_json::from_str(&std::fs::read_to_string(path).unwrap()).unwrap();
        Self(list["items"].as_array().unwrap().clone())
    }

    /// Applies a JSON merge patch to the first object of a kind.
    pub fn patch(mut self, kind: &str, patch: Value) -> Self {
        merge(
            self.0
                .iter_mut()
                .find(|object| object["kind"] == kind)
                .unwrap(),
            patch,
        );
        self
    }

    /// Adds an object at `NAMESPACE/NAME`, whose UID is its name.
    pub fn add(mut self, api_version: &str, kind: &str, key: &str, fields: Value) -> Self {
        let (namespace, name) = key.split_once('/').unwrap();
        let mut object = json!({"apiVersion": api_version, "kind": kind, "metadata": {"namespace": namespace, "name": name, "uid": name}});
        merge(&mut object, fields);
        self.0.push(object);
        self
    }

    pub fn without(mut self, kind: &str) -> Self {
        self.0.retain(|object| object["kind"] != kind);
        self
    }

    pub fn write(&self) -> tempfile::TempDir {
        let folder = tempfile::tempdir().unwrap();
        let list = json!({"apiVersion": "v1", "kind": "List", "items": self.0});
        std::fs::write(folder.path().join("objects.json"), list.to_string()).unwrap();
        folder
    }

    /// The JSON that the program prints for these objects.
    pub fn run(&self, arguments: &[&str]) -> Value {
        let dump = self.write();
        let home = tempfile::tempdir().unwrap();
        let output = Command::new(env!("CARGO_BIN_EXE_redbutton"))
            .args(["--now", NOW, "--dump"])
            .arg(dump.path())
            .args(arguments)
            .envs(["HOME", "XDG_CONFIG_HOME", "XDG_STATE_HOME"].map(|name| (name, home.path())))
            .output()
            .unwrap();
        serde_json::from_slice(&output.stdout).unwrap_or_else(|err| panic!("{err}: {output:?}"))
    }

    pub fn explain(&self, command: &str) -> Value {
        self.run(&["run", "--explain", "--impact", "-o", "json", "--", command])
    }

    /// The PVCs that a command would delete.
    pub fn deleted_by(&self, command: &str) -> Vec<String> {
        let explained = self.explain(command);
        let volumes = explained["volumes"].as_array().unwrap().iter();
        volumes
            .map(|volume| volume["pvc"].as_str().unwrap().to_owned())
            .collect()
    }
}

fn merge(target: &mut Value, patch: Value) {
    let Value::Object(fields) = patch else {
        return *target = patch;
    };
    if !target.is_object() {
        *target = json!({});
    }
    for (name, value) in fields {
        if value.is_null() {
            target.as_object_mut().unwrap().remove(&name);
        } else {
            merge(&mut target[&name], value);
        }
    }
}

#[test]
fn the_impact_is_added_to_the_verdict_only_on_request() {
    let objects = Objects::input("gc-datavolume");
    let command = "kubectl delete dv root -n media";
    let mut explained = objects.explain(command);
    let fields = explained.as_object_mut().unwrap();
    let lines = fields.remove("impact").unwrap();
    assert!(
        lines
            .as_array()
            .unwrap()
            .contains(&json!("PVC media/root is deleted with dv/media/root")),
        "{lines}"
    );
    assert_eq!(fields.remove("override_required"), Some(json!(true)));
    let reason = "no Velero backup includes namespace media";
    assert_eq!(
        fields.remove("volumes"),
        Some(json!([{"pvc": "media/root", "backup": "none", "why": reason, "kept": false}]))
    );
    assert_eq!(
        explained,
        objects.run(&["run", "--explain", "-o", "json", "--", command])
    );
}

#[test]
fn a_deletion_that_cannot_be_planned_needs_the_override_if_it_may_reach_a_pvc() {
    let objects = Objects::input("gc-datavolume");
    for (command, is_required) in [
        ("kubectl delete -f app.yaml", true),
        ("kubectl delete pvc root -n media --context other", true),
        ("kubectl get pvc -o name | xargs kubectl delete", true),
        (
            "kubectl delete pod a && kubectl delete pvc root -n media",
            true,
        ),
        ("kubectl delete pod/a pvc/b --context other", true),
        ("ssh admin@host kubectl delete ns media", true),
        ("kubectl apply --prune -l app=x -f .", true),
        ("helm uninstall plex --kube-context other", true),
        (
            "kubectl delete pods --all --field-selector status.phase=Failed",
            false,
        ),
        ("kubectl delete pvc absent -n media", false),
        ("kubectl delete pvc root -n media --dry-run=client", false),
        ("kubectl get pvc", false),
    ] {
        assert_eq!(
            objects.explain(command)["override_required"],
            is_required,
            "{command}"
        );
    }
}

#[test]
fn the_global_namespace_is_the_default_of_the_command() {
    let arguments = [
        "-n",
        "media",
        "run",
        "--explain",
        "--impact",
        "-o",
        "json",
        "--",
        "kubectl delete pvc root",
    ];
    let explained = Objects::input("gc-datavolume").run(&arguments);
    assert_eq!(explained["volumes"][0]["pvc"], "media/root");
    // This dump has no pods.
    assert!(
        !explained["impact"]
            .as_array()
            .unwrap()
            .contains(&json!("no pod uses it"))
    );
}
