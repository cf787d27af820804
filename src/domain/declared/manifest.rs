//! What Argo CD reads from a manifest and from its Application.

use crate::domain::{
    ObjectRef, group_of,
    json::{text, texts},
    kind_name,
};
use serde_json::Value;

/// The URL and the name under which Argo CD knows the cluster that it runs in.
pub(crate) const OWN_SERVER: &str = "https://kubernetes.default.svc";
pub(crate) const OWN_CLUSTER: &str = "in-cluster";

pub(crate) fn kind(manifest: &Value) -> &str {
    text(&manifest["kind"])
}

pub(crate) fn namespace(manifest: &Value) -> &str {
    text(&manifest["metadata"]["namespace"])
}

pub(crate) fn group(manifest: &Value) -> &str {
    group_of(text(&manifest["apiVersion"]))
}

/// Returns the object as the inventory names it.
pub(crate) fn object_of(manifest: &Value) -> ObjectRef {
    let name = manifest["metadata"]["name"]
        .as_str()
        .unwrap_or_else(|| text(&manifest["metadata"]["generateName"]));
    ObjectRef::new(
        &kind_name(kind(manifest), group(manifest)),
        namespace(manifest),
        name,
    )
}

pub(crate) fn annotation<'m>(manifest: &'m Value, key: &str) -> &'m str {
    text(&manifest["metadata"]["annotations"][key])
}

/// Whether its kind comes from a CRD, as far as its group tells.
pub(crate) fn is_custom(manifest: &Value) -> bool {
    let group = group(manifest);
    group.contains('.')
        && (!group.ends_with(".k8s.io")
            || group.starts_with("gateway.")
            || group.starts_with("snapshot."))
}

/// Whether it is an Application or an ApplicationSet.
pub(crate) fn is_application(manifest: &Value) -> bool {
    group(manifest) == "argoproj.io" && matches!(kind(manifest), "Application" | "ApplicationSet")
}

/// Returns the phases of a hook; empty for any other object.
pub(crate) fn hook(manifest: &Value) -> &str {
    match annotation(manifest, "argocd.argoproj.io/hook") {
        "" => annotation(manifest, "helm.sh/hook").trim_start_matches("crd-install"),
        own => own,
    }
}

/// Returns its phase and its wave, by which a sync is ordered.
pub(crate) fn sync_order(manifest: &Value) -> (i8, i32) {
    let phase = match hook(manifest) {
        "" | "Sync" => 0,
        hook if ["PreSync", "pre-install", "pre-upgrade"]
            .iter()
            .any(|early| hook.contains(early)) =>
        {
            -1
        }
        _ => 1,
    };
    let mut waves = ["argocd.argoproj.io/sync-wave", "helm.sh/hook-weight"].into_iter();
    (
        phase,
        waves
            .find_map(|key| annotation(manifest, key).parse().ok())
            .unwrap_or(0),
    )
}

/// Returns the value of a sync option. That of the object wins over that of its Application.
pub(crate) fn sync_option<'m>(app: &'m Value, manifest: &'m Value, option: &str) -> &'m str {
    let own = annotation(manifest, "argocd.argoproj.io/sync-options").split(',');
    let mut all = own.chain(texts(&app["spec"]["syncPolicy"]["syncOptions"]));
    all.find_map(|one| one.trim().strip_prefix(option)?.strip_prefix('='))
        .unwrap_or_default()
}

/// Returns whether an Application with auto-sync prunes, or `None` without auto-sync.
pub(crate) fn auto_prune(app: &Value) -> Option<bool> {
    let automated = &app["spec"]["syncPolicy"]["automated"];
    (automated.is_object() && automated["enabled"] != false).then(|| automated["prune"] == true)
}

pub(crate) fn destination_namespace(app: &Value) -> &str {
    text(&app["spec"]["destination"]["namespace"])
}

/// Returns the cluster of an Application, or `""` for that of its Argo CD.
pub(crate) fn destination_cluster(app: &Value) -> &str {
    let names =
        ["server", "name"].map(|key| text(&app["spec"]["destination"][key]).trim_end_matches('/'));
    names
        .into_iter()
        .find(|name| !["", OWN_SERVER, OWN_CLUSTER].contains(name))
        .unwrap_or_default()
}

/// Returns the URL of an Application's cluster. It is empty if the Application names another cluster.
pub(crate) fn destination_server(app: &Value) -> &str {
    match destination_cluster(app) {
        "" => OWN_SERVER,
        _ => text(&app["spec"]["destination"]["server"]),
    }
}

/// Returns the namespace of an Application's Argo CD.
pub(crate) fn argocd_namespace(app: &Value) -> &str {
    let home = app["status"]["controllerNamespace"].as_str();
    home.unwrap_or(namespace(app))
}

/// The characters of the hash that ends the name of a generated object.
const HASH_ALPHABET: &str = "2456789bcdfghkmt";

/// Returns the name of a generated ConfigMap or Secret without its hash.
pub(crate) fn without_hash(name: &str) -> Option<&str> {
    let (plain, hash) = name.rsplit_once('-')?;
    (hash.len() == 10 && hash.chars().all(|c| HASH_ALPHABET.contains(c))).then_some(plain)
}

/// Whether two ConfigMaps or Secrets come from one generator, with different data.
pub(crate) fn is_regenerated_as(old: &ObjectRef, new: &ObjectRef) -> bool {
    let generator = without_hash(&old.key.name);
    matches!(&*old.kind, "ConfigMap" | "Secret")
        && (&old.kind, &old.key.namespace) == (&new.kind, &new.key.namespace)
        && old != new
        && generator.is_some()
        && generator == without_hash(&new.key.name)
}

/// The objects that an Application deploys from one version of its repository. Generated names have no hash.
pub(crate) type Rendered = std::collections::BTreeMap<ObjectRef, Value>;

/// Whether a live object comes from a rendered one, which has a namespace even if its kind has none.
pub(crate) fn is_rendered_as(live: &ObjectRef, rendered: &ObjectRef) -> bool {
    let name = &*live.key.name;
    live.kind == rendered.kind
        && [Some(name), without_hash(name)].contains(&Some(&*rendered.key.name))
        && ["", &*rendered.key.namespace].contains(&&*live.key.namespace)
}
