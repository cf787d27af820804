//! `new` at a shell.

use crate::{
    common::{lines::flat, pty::Screen},
    new::Home,
};

const SET: &str = "
apiVersion: argoproj.io/v1alpha1
kind: ApplicationSet
metadata: {name: all, namespace: argocd}
spec:
  generators: [{git: {directories: [{path: 'run/*'}]}}]
  template:
    metadata: {name: '{{path.basename}}'}
    spec:
      source: {repoURL: 'https://git.example/home.git', path: '{{path}}'}
      destination: {namespace: '{{path.basename}}'}
";
const NEIGHBOUR: &str = "
{apiVersion: apps/v1, kind: Deployment, metadata: {name: mail}, spec: {template: {spec: {containers: []}}}}
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {name: mail}
spec:
  parentRefs: [{name: inner, namespace: edge}]
  hostnames: [mail.attic.example]
  rules: [{backendRefs: [{name: mail}]}]
";

#[test]
fn new_says_what_it_took_from_the_neighbours_and_what_deploys_the_files() {
    let home = Home::with_files(&[("all.yaml", SET), ("run/mail/all.yaml", NEIGHBOUR)]);
    let checkout = home.checkout();
    let line = "new app wiki --image registry.example/wiki:3 --repo-url https://git.example/home.git --repo";
    let mut arguments: Vec<&str> = line.split(' ').collect();
    arguments.push(checkout.to_str().unwrap());
    let state = tempfile::tempdir().unwrap();
    let (code, output) = Screen::open(&arguments, state.path()).end();
    assert_eq!(code, 0, "{output}");
    for expected in [
        "run/wiki/httproute.yaml",
        "Argo CD: would deploy the files. Rendered from ApplicationSet all in all.yaml → Application wiki.",
        "An HTTPRoute on Gateway inner: from run/mail/all.yaml.",
    ] {
        assert!(flat(&output).contains(expected), "{expected}\n{output}");
    }
    assert!(checkout.join("run/wiki/deployment.yaml").exists());
}
