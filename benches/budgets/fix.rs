//! `fix` against a real API server, for an Application with a rendered operator of 2 MB and 20 commits.

use std::{fs, path::Path};

use serde_json::json;

use crate::{
    hook::{COMMIT, cpu_time, run},
    results::{ResultTable, median},
};

const SERVICE: &str = "---\napiVersion: v1\nkind: Service\nmetadata: {name: operator}\nspec: {type: ExternalName, externalName: example.com}\n";

fn operator() -> String {
    let crd = |number| {
        let fields = (0..1700).map(|field| {
            format!("          field{field}:\n            description: The setting {field} of kind {number}, which may be left out.\n            type: string\n")
        });
        format!(
            "---\napiVersion: apiextensions.k8s.io/v1\nkind: CustomResourceDefinition\nmetadata: {{name: k{number}s.example.com}}\nspec:\n  versions:\n  - name: v1\n    schema:\n      openAPIV3Schema:\n        properties:\n{}",
            String::from_iter(fields)
        )
    };
    (0..10).map(crd).collect()
}

/// The second commit removes the Service, so that `fix` has to read all later ones.
fn write_history(dir: &Path) {
    let backend = json!({"service": {"name": "operator", "port": {"number": 80}}});
    let ingress = json!({"apiVersion": "networking.k8s.io/v1", "kind": "Ingress", "metadata": {"name": "operator", "namespace": "default"}, "spec": {"defaultBackend": backend}});
    let kustomization =
        "namespace: default\nresources: [install.yaml, ingress.json, settings.json]\n";
    run(
        dir,
        "git init -b main; git remote add origin \"$PWD\"; mkdir app",
    );
    let write = |file: &str, text: &str| fs::write(dir.join("app").join(file), text).unwrap();
    write("kustomization.yaml", kustomization);
    write("ingress.json", &ingress.to_string());
    for number in 0..20 {
        let settings = json!({"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "operator"}, "data": {"number": number.to_string()}});
        write("settings.json", &settings.to_string());
        write(
            "install.yaml",
            &(operator() + if number == 0 { SERVICE } else { "" }),
        );
        run(dir, COMMIT);
    }
}

pub fn measure(table: &mut ResultTable) {
    let folder = tempfile::tempdir().unwrap();
    let dir = folder.path();
    write_history(dir);
    let (_, head) = run(dir, "git rev-parse HEAD");
    let ingress = json!({"group": "networking.k8s.io", "kind": "Ingress", "namespace": "default", "name": "operator", "status": "Synced"});
    let app = json!({
        "apiVersion": "argoproj.io/v1alpha1", "kind": "Application", "metadata": {"name": "operator", "namespace": "default"},
        "spec": {"project": "default", "source": {"repoURL": dir, "path": "app"}, "destination": {"name": "in-cluster", "namespace": "default"}},
        "status": {"sync": {"status": "Synced", "revision": head.trim()}, "resources": [ingress]},
    });
    fs::write(dir.join(".git/app.json"), app.to_string()).unwrap();
    let objects = "-f .git/app.json -f app/ingress.json";
    run(dir, &format!("kubectl apply {objects}"));
    let build = median(5, || cpu_time(dir, "kustomize build app >/dev/null"));
    let fix = median(5, || {
        cpu_time(
            dir,
            "\"$0\" fix ing/default/operator | grep '^+kind: Service'",
        )
    });
    run(dir, &format!("kubectl delete {objects}"));
    table.time("the CPU time of `kustomize build` for 2 MB", build, None);
    let budget = u32::try_from(4 * build.as_millis()).ok();
    table.time(
        "the CPU time of `fix` there, for the oldest of 20 commits",
        fix,
        budget,
    );
}
