use std::{fs, io::Write, process::Command};

use serde_json::json;
use tempfile::TempDir;

use super::*;
use crate::{
    domain::{ObjectRef, edit::Proposal},
    gitops::{self, Checkouts, Patch, Target, repository::git},
    yaml,
};

const URL: &str = "https://git.example/lab/apps.git";
const CONTAINER: &str = "spec.template.spec.containers[name=app]";

const CHART: &str = "apiVersion: v2\nname: web\nversion: 1.0.0\nappVersion: '1.4'\n";
const DEFAULTS: &str = "\
image:
  repository: lab/web
  tag: ''
cache:
  memory: 256Mi
resources:
  limits:
    memory: 256Mi # default
nodeSelector:
  disk: ssd
probePort: 8080
port: 80
env: {}
";
const TEMPLATE: &str = r#"apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ .Release.Name }}-web
  namespace: {{ .Release.Namespace }}
spec:
  replicas: 1
  template:
    spec:
      {{- with .Values.nodeSelector }}
      nodeSelector: {{ toJson . }}
      {{- end }}
      {{- with .Values.affinity }}
      affinity: {{ toJson . }}
      {{- end }}
      containers:
      - name: app
        image: registry.example/{{ .Values.image.repository }}:{{ .Values.image.tag | default .Chart.AppVersion }}
        args: [--cache={{ .Values.cache.memory }}]
        ports: [{containerPort: {{ .Values.port }}}]
        resources: {{ toJson .Values.resources }}
        livenessProbe: {tcpSocket: {port: {{ .Values.probePort }}}}
        readinessProbe: {tcpSocket: {port: {{ .Values.probePort }}}}
        env:
        {{- range $name, $value := .Values.env }}
        - {name: {{ $name }}, value: {{ quote $value }}}
        {{- end }}
---
apiVersion: v1
kind: Service
metadata:
  name: web
  annotations: {nonce: x{{ randAlphaNum 12 }}}
spec:
  ports: [{port: {{ .Values.port }}}]
"#;

fn has_helm() -> bool {
    let found = Command::new("helm").arg("version").output().is_ok();
    if !found {
        assert!(std::env::var_os("REDBUTTON_REQUIRE_SERVERS").is_none());
        let name = std::thread::current().name().unwrap().to_owned();
        writeln!(std::io::stderr(), "SKIPPED {name}: helm is not installed").unwrap();
    }
    found
}

fn repository(files: &[(&str, &str)]) -> TempDir {
    let dir = tempfile::tempdir().unwrap();
    for (file, contents) in files {
        let path = dir.path().join(file);
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        fs::write(path, contents).unwrap();
    }
    let commit = "-c user.name=t -c user.email=t@example.com -c commit.gpgsign=false commit -m x";
    for args in ["init -b main", "add .", commit] {
        git::run(dir.path(), &args.split(' ').collect::<Vec<_>>()).unwrap();
    }
    dir
}

/// A checkout with the chart and the manifest of the Application `shop`.
struct Release {
    _dir: TempDir,
    checkouts: Checkouts,
    application: Value,
}

impl Release {
    fn new(helm: &str, files: &[(&str, &str)]) -> Self {
        let helm: String = helm.lines().map(|line| format!("      {line}\n")).collect();
        let manifest = format!(
            "apiVersion: argoproj.io/v1alpha1\nkind: Application\nmetadata:\n  name: shop\n  namespace: argocd\n\
             spec:\n  destination:\n    namespace: prod\n  source:\n    repoURL: {URL}\n    path: web\n    helm:\n{helm}"
        );
        let chart = [
            ("web/Chart.yaml", CHART),
            ("web/values.yaml", DEFAULTS),
            ("web/templates/all.yaml", TEMPLATE),
            ("shop.yaml", manifest.as_str()),
        ];
        let dir = repository(&[&chart[..], files].concat());
        Self {
            checkouts: Checkouts {
                explicit: None,
                configured: vec![(URL.into(), dir.path().into())],
                ..Checkouts::default()
            },
            application: yaml::from_str(&manifest).unwrap(),
            _dir: dir,
        }
    }

    fn with_target<T>(&self, run: impl FnOnce(&Target<'_>) -> T) -> T {
        let containers = json!([{
            "name": "app",
            "args": ["--cache=256Mi"],
            "ports": [{"containerPort": 80}],
            "resources": {"limits": {"memory": "256Mi"}},
        }]);
        run(&Target {
            object: &ObjectRef::new("Deployment", "prod", "shop-web"),
            live: &json!({"spec": {"template": {"spec": {"containers": containers}}}}),
            application: Some(&self.application),
            parents: &[],
        })
    }

    /// In a path, `@` stands for the container.
    fn patch(&self, edits: &[(&str, EditOp)]) -> Result<Patch, SourceError> {
        let edits = edits.iter().map(|(path, op)| FieldEdit {
            path: path.replace('@', CONTAINER).parse().unwrap(),
            op: op.clone(),
        });
        self.with_target(|target| {
            let proposal = Proposal {
                object: target.object.clone(),
                summary: String::new(),
                reason: String::new(),
                edits: edits.collect(),
                new_manifest: None,
                notes: Vec::new(),
                method: crate::domain::edit::PatchMethod::Trace,
                ends: None,
                alternative: None,
                explains_recreation: false,
                fallbacks: Vec::new(),
                drops: Vec::new(),
                risks: Vec::new(),
                is_guess: false,
                is_chosen: false,
            };
            gitops::patch(&self.checkouts, target, &proposal)
        })
    }

    fn raise_memory(&self) -> Result<Patch, SourceError> {
        self.patch(&[("@.resources.limits.memory", set("1Gi"))])
    }
}

fn set(value: impl Into<Value>) -> EditOp {
    EditOp::Set(value.into())
}

/// Asserts that a patch is one replacement in one file.
#[track_caller]
fn assert_replaces(patch: &Patch, file: &str, old: &str, new: &str) {
    let [change] = &patch.files[..] else {
        panic!("{:?}", patch.files);
    };
    assert_eq!(change.file, file);
    assert_eq!(
        change.after,
        change.before.as_ref().unwrap().replacen(old, new, 1)
    );
    assert!(patch.checks[0].ran && patch.checks[0].name == TOOL);
}

#[test]
fn the_place_that_wins_is_edited() {
    if !has_helm() {
        return;
    }
    let limit = "resources:\n  limits:\n    memory: '256Mi' # tuned\n";
    let files = [
        ("web/a.yaml", limit),
        ("env/b.yaml", limit),
        ("web/c.yaml", ""),
    ];
    let parameter = "parameters:\n- name: resources.limits.memory\n  value: 256Mi\n";
    let inline = "  # why\n  resources: {limits: {memory: 256Mi}}\n";
    for (helm, file) in [
        (
            "valueFiles: [a.yaml, /env/b.yaml, c.yaml]".into(),
            "env/b.yaml",
        ),
        (
            "valueFiles: [../env/b.yaml, a.yaml, gone.yaml]\nignoreMissingValueFiles: true".into(),
            "web/a.yaml",
        ),
        (
            format!("valueFiles: [a.yaml]\nvalues: |\n{inline}"),
            "shop.yaml",
        ),
        (
            format!("valuesObject:\n{inline}values: |\n{inline}"),
            "shop.yaml",
        ),
        (format!("{parameter}valuesObject:\n{inline}"), "shop.yaml"),
    ] {
        let patch = Release::new(&helm, &files).raise_memory().unwrap();
        assert_replaces(&patch, file, "256Mi", "1Gi");
        assert_eq!(patch.blockers, [""; 0], "{helm}");
    }
    let source = format!("helm:\n  {}", parameter.replace('\n', "\n  "));
    let release = Release::new("", &[("web/.argocd-source-shop.yaml", &source)]);
    let patch = release.raise_memory().unwrap();
    assert_replaces(&patch, "web/.argocd-source-shop.yaml", "256Mi", "1Gi");
}

#[test]
fn a_default_is_overridden_where_there_is_a_values_file() {
    if !has_helm() {
        return;
    }
    let release = Release::new("valueFiles: [prod.yaml]", &[("web/prod.yaml", "# prod\n")]);
    let adds = |edits: &[(&str, EditOp)], lines: &str| {
        let patch = release.patch(edits).unwrap();
        assert_replaces(&patch, "web/prod.yaml", "\n", &format!("\n{lines}"));
    };
    adds(
        &[("@.resources.limits.memory", set("1Gi"))],
        "resources:\n  limits:\n    memory: 1Gi\n",
    );
    adds(
        &[("@.image", set("registry.example/lab/web:1.3"))],
        "image:\n  tag: \"1.3\"\n",
    );
    adds(
        &[("@.env[name=HOME].value", set("/tmp"))],
        "env:\n  HOME: /tmp\n",
    );
    adds(
        &[("@.args[0]", set("--cache=1Gi"))],
        "cache:\n  memory: 1Gi\n",
    );
    adds(
        &[
            ("@.livenessProbe.tcpSocket.port", set(81)),
            ("@.readinessProbe.tcpSocket.port", set(81)),
        ],
        "probePort: 81\n",
    );
    adds(
        &[
            ("spec.template.spec.nodeSelector", EditOp::Remove),
            ("spec.template.spec.affinity.nodeAffinity.x", set(1)),
        ],
        "nodeSelector: null\naffinity:\n  nodeAffinity:\n    x: 1\n",
    );

    let patch = Release::new("", &[]).raise_memory().unwrap();
    assert_replaces(&patch, "web/values.yaml", "256Mi #", "1Gi #");
    assert!(
        patch.notes[0].contains("other release"),
        "{:?}",
        patch.notes
    );
}

#[test]
fn a_values_file_of_another_repository_is_edited_there() {
    if !has_helm() {
        return;
    }
    let url = "https://git.example/lab/values.git";
    let values = repository(&[("shop.yaml", "resources: {limits: {memory: 256Mi}}\n")]);
    let mut release = Release::new("valueFiles: [$values/$ARGOCD_APP_NAME.yaml]", &[]);
    let spec = &mut release.application["spec"];
    spec["sources"] = json!([spec["source"], {"repoURL": url, "ref": "values"}]);
    assert!(matches!(
        release.raise_memory(),
        Err(SourceError::NoCheckout { .. })
    ));

    release
        .checkouts
        .configured
        .push((url.into(), values.path().into()));
    let patch = release.raise_memory().unwrap();
    assert_replaces(&patch, "shop.yaml", "256Mi", "1Gi");
    assert_eq!(patch.location.repository, url);
}

#[test]
fn the_key_of_a_local_dependency_is_found() {
    if !has_helm() {
        return;
    }
    let umbrella = "apiVersion: v2\nname: all\nversion: 1.0.0\ndependencies:\n\
                    - {name: web, version: 1.0.0, repository: 'file://../web'}\n";
    let files = [
        ("all/Chart.yaml", umbrella),
        ("all/values.yaml", "web:\n  port: 80\n"),
    ];
    let mut release = Release::new("", &files);
    release.application["spec"]["source"]["path"] = "all".into();
    let added = "80\n  resources:\n    limits:\n      memory: 1Gi";
    assert_replaces(
        &release.raise_memory().unwrap(),
        "all/values.yaml",
        "80",
        added,
    );
}

#[test]
fn a_field_is_located_at_its_key_or_else_in_its_template() {
    if !has_helm() {
        return;
    }
    let release = Release::new("", &[]);
    let locate = |path: &str| {
        let path = path.parse().unwrap();
        let at = release.with_target(|target| gitops::locate(&release.checkouts, target, &path));
        at.map(|at| format!("{}:{}", at.file, at.line)).unwrap()
    };
    assert_eq!(
        locate(&format!("{CONTAINER}.resources.limits.memory")),
        "web/values.yaml:8"
    );
    assert_eq!(locate("spec.replicas"), "web/templates/all.yaml:1");
}

#[test]
fn a_key_that_rendering_does_not_confirm_is_not_guessed() {
    if !has_helm() {
        return;
    }
    let refusal = |result: Result<Patch, SourceError>, reason: &str| {
        let message = result.unwrap_err().to_string();
        assert!(message.contains(reason), "{message}");
    };
    let mut release = Release::new("", &[]);
    refusal(
        release.patch(&[("spec.replicas", set(2))]),
        "shows no key that sets it",
    );
    refusal(
        release.patch(&[("@.ports[0].containerPort", set(81))]),
        "it also changes",
    );
    release.application["spec"]["source"]["chart"] = "web".into();
    refusal(release.raise_memory(), "--fetch");

    let remote =
        format!("{CHART}dependencies:\n- {{name: db, repository: 'oci://charts.example'}}\n");
    for (helm, files, reason) in [
        (
            "",
            vec![("web/Chart.yaml", &*remote)],
            "the chart db of oci://charts.example",
        ),
        (
            "",
            vec![("web/templates/bad.yaml", "{{ fail \"no\" }}")],
            "helm template fails",
        ),
        (
            "valueFiles: ['https://git.example/v.yaml']",
            vec![],
            "is a URL",
        ),
        (
            "valueFiles: [../../v.yaml]",
            vec![],
            "leads out of the checkout",
        ),
    ] {
        refusal(Release::new(helm, &files).raise_memory(), reason);
    }
}
