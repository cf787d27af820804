//! The ways in which one commit breaks the application.

use fastrand::Rng;

use super::app::{CLASS, pvc};

/// See [`super::app::App::push`].
type Edits = Vec<(&'static str, &'static str, String)>;

pub struct Fault {
    pub name: &'static str,
    /// What works, and is deployed first.
    pub setup: Edits,
    pub edits: Edits,
}

const WEB: &str = "app/web.yaml";
const NGINX: &str = "app/nginx.conf";
const SERVICE: &str = "app/service.yaml";
const KUSTOMIZATION: &str = "app/kustomization.yaml";
const OF_POD: &str = "      terminationGracePeriodSeconds: 1\n";
const OF_CONTAINER: &str = "          ports:\n";

/// Drops or swaps letters, as a hurried hand does.
fn typo(rng: &mut Rng, word: &str) -> String {
    let mut letters = Vec::from_iter(word.chars());
    let at = rng.usize(1..letters.len() - 1);
    if rng.bool() || letters[at] == letters[at + 1] {
        letters.remove(at);
    } else {
        letters.swap(at, at + 1);
    }
    letters.into_iter().collect()
}

fn replace(file: &'static str, old: &'static str, new: impl Into<String>) -> Edits {
    vec![(file, old, new.into())]
}

fn of_pod(field: &str) -> Edits {
    replace(WEB, OF_POD, format!("{OF_POD}      {field}\n"))
}

fn of_container(field: &str) -> Edits {
    replace(
        WEB,
        OF_CONTAINER,
        format!("          {field}\n{OF_CONTAINER}"),
    )
}

fn mounting(volume: &str, pvc: &str) -> Edits {
    let mount = format!(
        "          volumeMounts:\n            - name: {volume}\n              mountPath: /{volume}\n"
    );
    let source = format!(
        "      volumes:\n        - name: {volume}\n          persistentVolumeClaim:\n            claimName: {pvc}\n"
    );
    [
        replace(WEB, "          volumeMounts:\n", mount),
        replace(WEB, "      volumes:\n", source),
    ]
    .concat()
}

/// Returns the new file `worker.yaml`. `spec` has the lines above its pod template, and `container` those below its name.
fn worker(api_and_kind: &str, spec: &str, container: &str) -> Edits {
    let (api, kind) = api_and_kind.split_once(' ').unwrap();
    let restart = if api == "batch/v1" { "Never" } else { "Always" };
    let template = format!(
        "template:\n  metadata:\n    labels:\n      app: worker\n  spec:\n    restartPolicy: {restart}\n    \
         terminationGracePeriodSeconds: 0\n    containers:\n      - name: worker\n        {}",
        container.replace('\n', "\n        ")
    );
    let indent = if kind == "CronJob" {
        "\n      "
    } else {
        "\n  "
    };
    let text = format!(
        "apiVersion: {api}\nkind: {kind}\nmetadata:\n  name: worker\nspec:\n  {spec}{indent}{}\n",
        template.replace('\n', indent)
    );
    replace("worker.yaml", "", text)
}

pub fn all(rng: &mut Rng) -> Vec<Fault> {
    const WORKER: &str = "app/worker.yaml";
    const SELECTOR: &str = "selector:\n    matchLabels:\n      app: worker";
    let upgrade = || replace("shared/cache.yaml", "'16'", "'17'");
    let port = rng.u16(20_000..30_000);
    let hungry = "image: localhost/python:1\ncommand: [python3, -c, 'import time; data = b\"x\" * 60_000_000; time.sleep(86400)']\n\
                  resources:\n  limits:\n    memory: 128Mi";
    let sleeping = "image: localhost/busybox:1\ncommand: [sleep, '86400']";
    let simple = [
        (
            "a lost semicolon in a generated file",
            replace(NGINX, "listen 8080;", "listen 8080"),
        ),
        (
            "an unknown directive in a generated file",
            replace(NGINX, "access_log", typo(rng, "access_log")),
        ),
        (
            "a tag that does not exist",
            replace(WEB, "nginx:1", format!("nginx:{}", rng.u8(2..30))),
        ),
        (
            "a misspelt command",
            replace(WEB, "[nginx,", format!("[{},", typo(rng, "nginx"))),
        ),
        (
            "a wrong path of a file",
            replace(WEB, "mountPath: /conf", "mountPath: /config"),
        ),
        (
            "a probe of the wrong port",
            replace(
                WEB,
                "              port: 8080",
                format!("              port: {}", rng.u16(8081..8090)),
            ),
        ),
        (
            "a liveness probe of a missing page",
            of_container("livenessProbe: {httpGet: {path: /live, port: 8080}, periodSeconds: 2}"),
        ),
        (
            "a misspelt ConfigMap",
            replace(
                WEB,
                "name: settings",
                format!("name: {}", typo(rng, "settings")),
            ),
        ),
        (
            "a misspelt key",
            replace(
                WEB,
                "key: greeting",
                format!("key: {}", typo(rng, "greeting")),
            ),
        ),
        (
            "a misspelt PVC",
            replace(WEB, "claimName: data", "claimName: date"),
        ),
        (
            "a ServiceAccount that does not exist",
            of_pod("serviceAccountName: web"),
        ),
        (
            "a node selector that no node meets",
            of_pod("nodeSelector: {disk: nvme}"),
        ),
        (
            "more CPU than the node has",
            replace(WEB, "cpu: 10m", format!("cpu: '{}'", rng.u16(300..400))),
        ),
        (
            "runAsNonRoot with a root image",
            of_container("securityContext: {runAsNonRoot: true}"),
        ),
        (
            "dropped capabilities",
            of_container("securityContext: {capabilities: {drop: [ALL]}}"),
        ),
        (
            "a read-only root",
            of_container("securityContext: {readOnlyRootFilesystem: true}"),
        ),
        ("two volumes with one PVC", mounting("uploads", "data")),
        (
            "a wrong target port",
            replace(
                SERVICE,
                "targetPort: 8080",
                format!("targetPort: {}", rng.u16(8081..8090)),
            ),
        ),
        (
            "a wrong selector",
            replace(SERVICE, "app: web", "app: website"),
        ),
        (
            "a port out of range",
            replace(SERVICE, "targetPort: 8080", "targetPort: 80800"),
        ),
        (
            "invalid YAML",
            replace(WEB, "  replicas: 1", "  replicas: [1"),
        ),
        (
            "a misspelt file",
            replace(
                KUSTOMIZATION,
                "settings.yaml",
                format!("{}.yaml", typo(rng, "settings")),
            ),
        ),
        (
            "a misspelt patch, and an upgrade",
            [
                replace("app/owner.yaml", "name: web", "name: wbe"),
                upgrade(),
            ]
            .concat(),
        ),
        (
            "a removed ConfigMap",
            [
                replace(KUSTOMIZATION, "  - settings.yaml\n", ""),
                of_pod("enableServiceLinks: false"),
            ]
            .concat(),
        ),
        (
            "a StorageClass that does not exist",
            [
                replace("uploads.yaml", "", pvc("uploads", &format!("{CLASS}-fast"))),
                mounting("uploads", "uploads"),
            ]
            .concat(),
        ),
    ];
    let prepared = [
        (
            "too little memory",
            worker("apps/v1 Deployment", SELECTOR, hungry),
            replace(WORKER, "128Mi", format!("{}Mi", rng.u8(32..56))),
        ),
        (
            "a rollout with a host port",
            replace(
                WEB,
                "- containerPort: 8080",
                format!("- containerPort: 8080\n              hostPort: {port}"),
            ),
            of_pod("enableServiceLinks: false"),
        ),
        (
            "a StatefulSet with an image of another registry",
            worker("apps/v1 StatefulSet", SELECTOR, sleeping),
            replace(WORKER, "localhost/", "localhost:5000/"),
        ),
        (
            "a changed template of a Job",
            worker(
                "batch/v1 Job",
                "backoffLimit: 0",
                "image: localhost/busybox:1\ncommand: [echo, one]",
            ),
            replace(WORKER, "one", "two"),
        ),
        (
            "a CronJob with a misspelt command",
            worker(
                "batch/v1 CronJob",
                "schedule: '* * * * *'\n  jobTemplate:\n    spec:\n      backoffLimit: 0",
                "image: localhost/busybox:1\ncommand: [hostname]",
            ),
            replace(WORKER, "hostname", typo(rng, "hostname")),
        ),
    ];
    let simple = simple
        .into_iter()
        .map(|(name, edits)| (name, Vec::new(), edits));
    simple
        .chain(prepared)
        .map(|(name, setup, edits)| Fault { name, setup, edits })
        .collect()
}
