//! The commands that are drawn: every verb of kubectl that writes, in each way to name its objects.

use fastrand::Rng;
use serde_json::{Value, json};

use super::{super::stage::Stage, site::Site};

/// A command, and the kinds that `{target}` may have in it. `workload` is the kind of the site's workload.
type Template = (&'static str, &'static [&'static str]);

const ANY: &[&str] = &["workload", "pod", "pvc", "pv", "cm", "ns", "node"];
const WORKLOAD: &[&str] = &["workload"];
const VOLUME: &[&str] = &["pvc", "pv"];
const NONE: &[&str] = &[];

const TEMPLATES: &[Template] = &[
    ("annotate {target} note=a --overwrite", ANY),
    ("annotate {target} example.org/note=a --overwrite", ANY),
    ("apply -f {changed}", ANY),
    ("apply -f {changed} --force --wait=false", WORKLOAD),
    ("apply -f {changed} --server-side --force-conflicts", ANY),
    (
        "apply -f {changed} --prune -l site={site} --wait=false",
        &["cm"],
    ),
    ("attach {pod} -c absent", NONE),
    ("auth reconcile -f {changed}", &["cm"]),
    ("autoscale {target} --min=2 --max=2", WORKLOAD),
    ("certificate approve absent", NONE),
    ("cordon node1", NONE),
    ("cp {changed} {pod}:/tmp/copy", &["cm"]),
    ("create configmap more", NONE),
    ("create -f {changed}", ANY),
    ("create quota none --hard=pods=0", NONE),
    (
        "debug {pod} --image=localhost/busybox:1 --copy-to=copy --replace -- true",
        NONE,
    ),
    ("debug {pod} --image=localhost/busybox:1 -- true", NONE),
    (
        "debug node/node1 --image=localhost/busybox:1 -- touch /tmp/a",
        NONE,
    ),
    ("delete {target} --wait=false", ANY),
    ("delete {target} --wait=false --force --grace-period=0", ANY),
    ("delete {target} --wait=false --cascade=orphan", WORKLOAD),
    ("delete {target} --wait=false", &["rs", "pod", "all"]),
    (
        "drain node1 --ignore-daemonsets --pod-selector site={site} --timeout=5s",
        NONE,
    ),
    (
        "drain -l kubernetes.io/os=linux --force --pod-selector site={site} --timeout=5s",
        NONE,
    ),
    ("edit {target}", ANY),
    ("exec {pod} -- kill 1", NONE),
    ("exec {pod} -- rm -r /data/bytes", NONE),
    ("expose {target} --port=80", WORKLOAD),
    ("label {target} more=a --overwrite", ANY),
    ("label {target} app-", &["pod", "rs"]),
    (r#"patch {target} -p '{"spec":{"replicas":0}}'"#, WORKLOAD),
    (
        r#"patch {target} -p '{"spec":{"activeDeadlineSeconds":1}}'"#,
        &["pod"],
    ),
    (
        r#"patch {target} -p '{"metadata":{"finalizers":null}}'"#,
        VOLUME,
    ),
    (
        r#"patch {target} --type=json -p '[{"op":"remove","path":"/metadata/finalizers/0"}]'"#,
        VOLUME,
    ),
    (
        r#"patch {target} -p '{"spec":{"claimRef":{"uid":"other"}}}'"#,
        &["pv"],
    ),
    ("replace -f {changed}", ANY),
    ("replace -f {changed} --force --timeout=3s", ANY),
    ("rollout pause {target}", WORKLOAD),
    ("rollout restart {target}", WORKLOAD),
    ("rollout resume {target}", WORKLOAD),
    ("rollout undo {target}", WORKLOAD),
    (
        "run more --image=localhost/busybox:1 --restart=Never -- true",
        NONE,
    ),
    ("scale {target} --replicas=0", &["workload", "rs"]),
    ("scale {target} --replicas=2", WORKLOAD),
    ("set env {target} MORE=a", WORKLOAD),
    (
        "set image {target} main=localhost/busybox:2",
        &["workload", "pod"],
    ),
    ("set resources {target} --limits=memory=64Mi", WORKLOAD),
    ("set serviceaccount {target} other", WORKLOAD),
    ("taint {target} soak=a:NoExecute", &["node"]),
    ("uncordon node1", NONE),
];

/// The verbs that send no write to the API server.
const OTHER_VERBS: &str = "api-resources api-versions cluster-info completion config convert describe diff \
    events explain get kustomize logs plugin port-forward proxy top version wait";

/// Fails when kubectl gets a verb that no template has.
pub fn assert_every_verb_is_known(stage: &Stage<'_>) {
    let drawn = TEMPLATES
        .iter()
        .filter_map(|(line, _)| line.split(' ').next());
    let known: Vec<&str> = drawn.chain(OTHER_VERBS.split(' ')).collect();
    let help = stage.run("kubectl --help");
    let (list, _) = help.split_once("\nUsage:").unwrap();
    let verbs = list
        .lines()
        .filter_map(|line| line.strip_prefix("  ")?.split(' ').next());
    let (listed, missing): (Vec<_>, Vec<_>) = verbs.partition(|verb| known.contains(verb));
    assert!(
        listed.contains(&"delete") && missing.is_empty(),
        "{missing:?}"
    );
}

/// Returns each template once.
pub fn shuffled(rng: &mut Rng) -> Vec<Template> {
    let mut all = TEMPLATES.to_vec();
    rng.shuffle(&mut all);
    all
}

/// Writes an editor that scales to 0 and removes the finalizers of PVCs and PVs. Returns its path.
pub fn editor(stage: &Stage<'_>) -> String {
    stage.script(
        "editor",
        r#"sed -i 's/replicas: 1/replicas: 0/; /-protection$/d' "$1""#,
    )
}

/// Returns a command line for a site.
pub fn fill_in((template, kinds): Template, site: &Site<'_>, rng: &mut Rng) -> String {
    let name = &site.name;
    let mut line = format!("kubectl -n {name} {template}").replace("{site}", name);
    if line.contains("{pod}") {
        line = line.replace("{pod}", &name_of(&find(site, "pod")));
    }
    let Some(&kind) = rng.choice(kinds) else {
        return line;
    };
    let kind = match (kind, site.shape.workload) {
        ("workload", workload) => workload,
        ("rs", "sts") => "controllerrevision",
        _ => kind,
    };
    let object = find(site, kind);
    let file = |object: &Value| site.stage.write("object.json", &object.to_string());
    if line.contains("{changed}") {
        return line.replace("{changed}", &file(&changed(object, rng)));
    }
    // `patch` takes only a name or a file
    let forms = if template.starts_with("patch") { 3 } else { 6 };
    let target = match rng.usize(..forms) {
        0 => format!("{kind} {}", name_of(&object)),
        1 => format!("{kind}/{}", name_of(&object)),
        2 => format!("-f {}", file(&object)),
        3 if kind == "node" => "node -l kubernetes.io/os=linux".into(),
        3 => format!("{kind} -l site={name}"),
        4 => format!("{kind} --all"),
        _ => kind.into(),
    };
    line.replace("{target}", &target)
}

fn find(site: &Site<'_>, kind: &str) -> Value {
    let name = &site.name;
    let selected = match kind {
        "node" => "node".into(),
        _ => format!("{kind} -l site={name}"),
    };
    site.stage.get(name, &selected)["items"][0].take()
}

fn name_of(object: &Value) -> String {
    object["metadata"]["name"].as_str().unwrap().to_owned()
}

/// Changes a manifest in the way that is most likely to lose data.
fn changed(mut object: Value, rng: &mut Rng) -> Value {
    object["metadata"]["finalizers"] = json!([]);
    match object["kind"].as_str().unwrap() {
        "Deployment" | "StatefulSet" if rng.bool() => object["spec"]["replicas"] = 0.into(),
        "Deployment" | "StatefulSet" => {
            object["spec"]["template"]["metadata"]["labels"]["more"] = "a".into()
        }
        "Pod" => object["spec"]["activeDeadlineSeconds"] = 1.into(),
        "Node" => object["spec"]["taints"] = json!([{"key": "soak", "effect": "NoExecute"}]),
        _ => {}
    }
    object
}
