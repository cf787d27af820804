//! `--set`, values that do no harm, and the wrong checkout.

use std::fs;

use serde_json::{Value, json};

use super::{
    deployed::Deployed,
    edits::{deploy, killed_with},
    repository::{Repository, URL},
};
use crate::{
    common::{cluster::Cluster, run::Run, skip::is_installed},
    support::charts::METADATA,
};

const DEPLOYMENT: &str = "\
apiVersion: apps/v1
kind: Deployment
metadata:
  name: web
  namespace: shop
spec:
  replicas: 1
  selector:
    matchLabels: {app: web}
  template:
    metadata:
      labels: {app: web}
    spec:
      containers:
        - name: app
          image: registry.example.com/lab/token-broker-secrets:v1.2
          env:
            - name: WORKERS
              value: '2'
          resources:
            requests: {cpu: 5m}
            limits: {memory: 256Mi}
          envFrom:
            - configMapRef: {name: settings}
";
const APP: &str = "spec.template.spec.containers[name=app]";
const INI: &str = "# port = 80 is the default\nadmin.port = 80\nport = 80\nhost = \"db\"\n";

fn parse(manifest: &str) -> Value {
    serde_saphyr::from_str(manifest).unwrap()
}

/// Commits the files, and dumps the objects as the Application of `web/` has deployed them.
fn deployed(files: &[(&str, &str)], objects: &[&Value]) -> Option<Repository> {
    let repository = Repository::with_files(files)?;
    let app = repository.application("web", "web", objects);
    repository.dump(&[objects, &[&app]].concat());
    Some(repository)
}

fn web() -> Option<Repository> {
    deployed(&[("web/web.yaml", DEPLOYMENT)], &[&parse(DEPLOYMENT)])
}

fn config_map(name: &str, data: &Value) -> Value {
    json!({"apiVersion": "v1", "kind": "ConfigMap",
        "metadata": {"name": name, "namespace": "shop"}, "data": data})
}

/// Returns the removed and added lines of a patch, without their indentation.
#[track_caller]
fn changes(run: &Run) -> Vec<String> {
    assert_eq!(run.code, 0, "{}", run.stderr);
    assert!(!run.stderr.contains("Blocked:"), "{}", run.stderr);
    let lines = run
        .stdout
        .lines()
        .skip_while(|line| !line.starts_with("@@"));
    let lines = lines.filter(|line| line.starts_with(['+', '-']));
    lines
        .map(|line| format!("{}{}", &line[..1], line[1..].trim()))
        .collect()
}

#[track_caller]
fn assert_refused(run: &Run, words: &str) {
    assert_eq!((run.code, &*run.stdout), (1, ""), "{}", run.stderr);
    assert!(run.stderr.contains(words), "{}", run.stderr);
}

#[test]
fn a_value_gets_the_type_of_its_field() {
    let Some(repository) = web() else { return };
    let set = |assignment: &str| changes(&repository.fix(&["deploy/web", "--set", assignment]));
    assert_eq!(set("spec.replicas=3"), ["-replicas: 1", "+replicas: 3"]);
    assert_eq!(set("spec.replicas=null"), ["-replicas: 1"]);
    assert_eq!(set("spec.paused=true"), ["+paused: true"]);
    assert_eq!(
        set(&format!("{APP}.env[name=WORKERS].value=4")),
        ["-value: '2'", "+value: '4'"]
    );
    assert_eq!(set(&format!("{APP}.args=[--mode=fast]")).len(), 2);
}

#[test]
fn a_value_that_does_not_fit_is_refused() {
    let Some(repository) = web() else { return };
    for (assignment, words) in [
        ("spec.replicas=many", "expected a whole number"),
        ("spec.replicas=-1", "expected a whole number"),
        ("spec.template.metadata.labels.app=api", "would differ"),
        (
            &format!(
                "{APP}.env[name=WORKERS].valueFrom={{fieldRef: {{fieldPath: spec.nodeName}}}}"
            ),
            "both value and valueFrom",
        ),
        ("metadata.name=other", "cannot be changed by a fix"),
        (
            &format!("{APP}.resources.limits.memory=512m"),
            "at least 1Mi",
        ),
        (
            &format!("{APP}.resources.requests.memory=1Gi"),
            "above its limit",
        ),
        (
            "spec.template.spec.containers[name=ap].image=a:1",
            "its containers are app",
        ),
    ] {
        assert_refused(&repository.fix(&["deploy/web", "--set", assignment]), words);
    }
    let run = repository.fix(&["deploy/web", "--set", APP]);
    assert!(run.stderr.contains("expected PATH=VALUE"), "{}", run.stderr);
}

#[test]
fn a_path_is_read_as_it_is_meant() {
    let Some(repository) = web() else { return };
    let set = |assignment: &str| repository.fix(&["deploy/web", "--set", assignment]);
    assert_eq!(changes(&set(".spec.replicas=3"))[1], "+replicas: 3");
    assert_eq!(
        changes(&set("metadata.labels.app.kubernetes.io/version=2"))[1],
        r#"+app.kubernetes.io/version: "2""#
    );
    let typo = set("spec.replica=3").stderr;
    assert!(typo.contains("new field beside replicas"), "{typo}");
}

#[test]
fn a_manual_change_can_be_brought_into_git() {
    let live = parse(&DEPLOYMENT.replace("replicas: 1", "replicas: 4"));
    let Some(repository) = deployed(&[("web/web.yaml", DEPLOYMENT)], &[&live]) else {
        return;
    };
    let set = |assignment: &str| repository.fix(&["deploy/web", "--set", assignment]);
    assert_eq!(changes(&set("spec.replicas=4"))[1], "+replicas: 4");
    assert!(set("spec.replicas=2").stderr.contains("Blocked:"));
    assert_refused(&set("spec.replicas=1"), "already has this fix");
}

#[test]
fn a_value_is_set_in_the_overlay_that_wins() {
    let overlay = "resources: [../base]\nreplicas:\n  - name: web\n    count: 1\n";
    let files = [
        ("base/web.yaml", DEPLOYMENT),
        ("base/kustomization.yaml", "resources: [web.yaml]\n"),
        ("web/kustomization.yaml", overlay),
    ];
    let Some(repository) = deployed(&files, &[&parse(DEPLOYMENT)]) else {
        return;
    };
    let run = repository.fix(&["deploy/web", "--set", "spec.replicas=2"]);
    assert_eq!(changes(&run), ["-count: 1", "+count: 2"]);
}

#[test]
fn one_line_of_a_config_map_changes() {
    let indented: String = INI.lines().flat_map(|line| ["    ", line, "\n"]).collect();
    let manifest = format!(
        "apiVersion: v1\nkind: ConfigMap\nmetadata:\n  name: settings\n  namespace: shop\ndata:\n  app.ini: |\n{indented}"
    );
    let Some(repository) = deployed(&[("web/cm.yaml", &manifest)], &[&parse(&manifest)]) else {
        return;
    };
    let set = |args: &[&str]| repository.fix(&[&["cm/shop/settings", "--set"], args].concat());
    let run = set(&[r#"data["app.ini"].port=8080"#]);
    assert_eq!(changes(&run), ["-port = 80", "+port = 8080"]);
    assert!(run.stderr.contains("restarts no pod"), "{}", run.stderr);
    let run = set(&[r#"data["app.ini"]=postgres"#, "--replace", "db"]);
    assert_eq!(changes(&run), [r#"-host = "db""#, r#"+host = "postgres""#]);
    assert_refused(&set(&[r#"data["app.ini"].user=a"#]), "no line sets it");
    assert_refused(&set(&["data.app.ini=a"]), "must be a string");
}

#[test]
fn a_setting_is_found_by_its_section_or_block() {
    let manifest = r#"apiVersion: v1
kind: ConfigMap
metadata: {name: settings, namespace: shop}
data:
  ini: |
    [web]
    port = 80
    [db]
    port = 80
    url = tcp://db:80
  yaml: |
    web:
      port: 80
    db:
      # the primary
      port: 80
      name:
  json: |
    {
      "db": {
        "port": 80,
        "host": "a"
      }
    }
"#;
    let Some(repository) = deployed(&[("web/cm.yaml", manifest)], &[&parse(manifest)]) else {
        return;
    };
    let set = |args: &[&str]| repository.fix(&[&["cm/shop/settings", "--set"], args].concat());
    let cases: [(&[&str], usize, &str); 6] = [
        (&["data.ini.web.port=81"], 7, "+port = 81"),
        (&["data.ini.db.port=81"], 9, "+port = 81"),
        (
            &["data.ini.url=81", "--replace", "80"],
            10,
            "+url = tcp://db:81",
        ),
        (&["data.yaml.db.port=81"], 16, "+port: 81"),
        (&["data.yaml.name=shop"], 17, "+name: shop"),
        (&["data.json.db.port=81"], 21, r#"+"port": 81,"#),
    ];
    for (args, line, added) in cases {
        let run = set(args);
        assert_eq!(changes(&run)[1..], [added]);
        let place = format!("web/cm.yaml:{line} in");
        assert!(run.stderr.contains(&place), "{}", run.stderr);
    }
    assert_refused(&set(&["data.yaml.port=81"]), "(web.port, db.port)");
    assert_refused(&set(&["data.yaml.db=a"]), "a block of settings");
    assert_refused(&set(&["data.ini.url=a\nb"]), "must be one line");
}

#[test]
fn a_line_that_a_chart_fills_in_changes_in_its_values() {
    let manifest = "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: settings, namespace: shop}\ndata:\n  conf: |\n    listen PORT;\n    upstream db:80;\n";
    let template = manifest.replace("PORT", "{{ .Values.port }}");
    let files = [
        ("web/Chart.yaml", METADATA),
        ("web/values.yaml", "port: 80\n"),
        ("web/templates/cm.yaml", &template),
    ];
    let live = parse(&manifest.replace("PORT", "80"));
    let Some(repository) = deployed(&files, &[&live]).filter(|_| is_installed("helm")) else {
        return;
    };
    let run = repository.fix(&["cm/shop/settings", "--set", "data.conf.listen=8080"]);
    assert_eq!(changes(&run), ["-port: 80", "+port: 8080"]);
}

#[test]
fn a_chart_without_a_key_for_the_request_gets_its_limit_raised() {
    let cluster = killed_with(json!({"limits": {"memory": "384Mi"}}));
    let live = cluster.object("Deployment", "api");
    let template = json!({"apiVersion": "apps/v1", "kind": "Deployment",
        "metadata": {"name": "api"}, "spec": live["spec"]});
    let template = template
        .to_string()
        .replace("384Mi", "{{ .Values.memory }}");
    let files = [
        ("api/Chart.yaml", METADATA),
        ("api/values.yaml", "memory: 384Mi\n"),
        ("api/templates/api.yaml", &template),
    ];
    let Some(repository) = Repository::with_files(&files).filter(|_| is_installed("helm")) else {
        return;
    };
    let app = repository.application("root", "api", &[live]);
    let cluster = cluster.add("argoproj.io/v1alpha1", "Application", "root", app);
    cluster.write(&repository.path("dump"));
    let run = repository.fix(&["deploy/shop/api", "--now", Cluster::NOW]);
    assert_eq!(changes(&run), ["-memory: 384Mi", "+memory: 768Mi"]);
    assert!(run.stderr.contains("request rises"), "{}", run.stderr);
    assert!(!run.stderr.contains("written out"), "{}", run.stderr);
}

#[test]
fn a_generated_config_map_changes_where_its_generator_reads_it() {
    let base = "\
resources: [web.yaml]
configMapGenerator:
  - name: settings
    namespace: shop
    files: [app.ini]
    envs: [app.env]
    literals:
      - MODE=slow
      - LEVEL=info
";
    let overlay = "\
resources: [../base]
configMapGenerator:
  - name: settings
    namespace: shop
    behavior: merge
    literals:
      - LEVEL=debug
";
    let files = [
        ("base/web.yaml", DEPLOYMENT),
        ("base/app.ini", INI),
        ("base/app.env", "# queue\nQUEUE=jobs\n"),
        ("base/kustomization.yaml", base),
        ("web/kustomization.yaml", overlay),
    ];
    let data = json!({"app.ini": INI, "QUEUE": "jobs", "MODE": "slow", "LEVEL": "debug"});
    let live = config_map("settings-7g2k9hc4tb", &data);
    let Some(repository) = deployed(&files, &[&live]).filter(|_| is_installed("kubectl")) else {
        return;
    };
    let cases: [(&str, &str, &[&str]); 5] = [
        (
            r#"data["app.ini"].port=81"#,
            "base/app.ini:3",
            &["-port = 80", "+port = 81"],
        ),
        (
            "data.QUEUE=mail",
            "base/app.env:2",
            &["-QUEUE=jobs", "+QUEUE=mail"],
        ),
        (
            "data.MODE=fast",
            "base/kustomization.yaml:8",
            &["-- MODE=slow", "+- MODE=fast"],
        ),
        (
            "data.LEVEL=warn",
            "web/kustomization.yaml:7",
            &["-- LEVEL=debug", "+- LEVEL=warn"],
        ),
        ("data.NEW=1", "base/kustomization.yaml:10", &["+- NEW=1"]),
    ];
    for (assignment, place, expected) in cases {
        let run = repository.fix(&["cm/shop/settings-7g2k9hc4tb", "--set", assignment]);
        assert_eq!(changes(&run), expected);
        for words in [place, "Passed:", "gets a new name"] {
            assert!(run.stderr.contains(words), "{words}: {}", run.stderr);
        }
    }
}

#[test]
fn an_image_is_no_secret_but_a_password_is() {
    let Some(repository) = web() else { return };
    let set = |field: &str| repository.fix(&["deploy/web", "--set", &format!("{APP}.{field}")]);
    assert_eq!(
        changes(&set("image=sealed-secrets:v1.1"))[1],
        "+image: sealed-secrets:v1.1"
    );
    let password = set("env[name=DB_PASSWORD].value=a.b/c:hunter2");
    assert_refused(&password, "seems to hold a secret");
}

#[test]
fn a_missing_limit_has_a_floor_and_is_called_a_guess() {
    let Some(repository) = web() else { return };
    let args = ["deploy/web", "--rule", "resources-missing-limits"];
    let run = repository.fix(&args);
    assert_eq!(changes(&run)[1], "+limits: {memory: 256Mi, cpu: 500m}");
    for words in ["Without a CPU limit", "is a guess"] {
        assert!(run.stderr.contains(words), "{}", run.stderr);
    }
    assert!(!run.stderr.contains("memory limit"), "{}", run.stderr);
    let chosen = repository.fix(&[&args[..], &["--value", "2"]].concat());
    assert_eq!(changes(&chosen).len(), 2);
    assert!(!chosen.stderr.contains("is a guess"), "{}", chosen.stderr);
}

#[test]
fn a_first_limit_for_a_container_that_ran_out_of_memory_has_a_warning() {
    let deployed = deploy!(killed_with(json!(null)), "Deployment/api");
    let fixed = deployed.fix(&["deploy/shop/api", "--rule", "resources-missing-limits"]);
    for words in ["the true peak of", "even without a limit"] {
        assert!(fixed.explanation.contains(words), "{}", fixed.explanation);
    }
}

#[test]
fn without_a_patch_the_file_is_named() {
    let Some(repository) = web() else { return };
    let args = ["deploy/web", "--rule", "probe-liveness-missing"];
    assert_refused(&repository.fix(&args), "File:    web/web.yaml:1 in ");
    let run = repository.fix(&[&args[..], &["-o", "json"]].concat());
    let report: Value = serde_json::from_str(&run.stdout).unwrap();
    assert_eq!(report["location"]["file"], "web/web.yaml");
}

#[test]
fn a_checkout_of_another_repository_is_refused_unless_it_is_declared() {
    let Some(repository) = web() else { return };
    let other = "https://git.example.com/lab/other.git";
    repository.git(&["remote", "set-url", "origin", other]);
    let head = repository.git(&["rev-parse", "HEAD"]);
    let args = ["deploy/web", "--set", "spec.replicas=2", "--commit"];
    let run = repository.fix(&args);
    assert_eq!(run.code, 1, "{}", run.stderr);
    assert!(
        run.stderr.contains("is the wrong checkout"),
        "{}",
        run.stderr
    );
    assert_eq!(repository.git(&["rev-parse", "HEAD"]), head);

    repository.git(&["mv", "web", "moved"]);
    assert_refused(&repository.fix(&args), "is the wrong checkout");
    repository.git(&["mv", "moved", "web"]);

    let folder = repository.path(".config/redbutton");
    let checkout = repository.checkout().display().to_string();
    let config = format!("[[repository]]\nurl = {URL:?}\ncheckout = {checkout:?}\n");
    fs::create_dir_all(&folder).unwrap();
    fs::write(folder.join("config.toml"), config).unwrap();
    let run = repository.fix(&args);
    assert_eq!(run.code, 0, "{}", run.stderr);
}
