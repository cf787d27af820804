//! What the manifests alone show. [`without_server`] stands in for a dry run.

use serde_json::Value;

use super::{Changed, CheckKind, ObjectResult, Syncs, validation};
use crate::{
    domain::{
        BeforeAfter, Lookup, Meta, Object, ObjectRef, Quantity, counted,
        declared::manifest::{hook, is_custom, kind, namespace, object_of},
        edit::{FieldPath, Repair},
        join_truncated,
        json::{items, name, printed, text},
        label,
    },
    insight::{
        admission::{template::pod_of, validation::new_violation},
        diagnosis::causes,
        volumes::keeping::RETAIN,
    },
    inventory::Inventory,
    text::shell_word,
};

/// The limit for all annotations of an object, one of which holds the manifest of a client-side apply.
const MAX_ANNOTATION_BYTES: usize = 256 << 10;

/// Fields that cannot change once they are set.
const IMMUTABLE: [(&str, &[&str]); 6] = [
    ("Deployment", &["spec.selector"]),
    ("DaemonSet", &["spec.selector"]),
    (
        "StatefulSet",
        &[
            "spec.selector",
            "spec.serviceName",
            "spec.volumeClaimTemplates",
            "spec.podManagementPolicy",
        ],
    ),
    ("Job", &["spec.template"]),
    (
        "PersistentVolumeClaim",
        &[
            "spec.accessModes",
            "spec.storageClassName",
            "spec.volumeName",
            "spec.volumeMode",
        ],
    ),
    (
        "StorageClass",
        &[
            "provisioner",
            "parameters",
            "reclaimPolicy",
            "volumeBindingMode",
        ],
    ),
];

/// Finds what keeps an object from being applied, where the server's own message would not say where.
pub(crate) fn malformed(change: Changed<'_>) -> Option<ObjectResult> {
    if let Some(result) = validation::wrong_type(change) {
        return Some(result);
    }
    let is_large = |manifest: &Value| manifest.to_string().len() > MAX_ANNOTATION_BYTES;
    (is_large(change.after) && !is_large(change.before) && !change.has_option("ServerSideApply") && !change.has_option("Replace")).then(|| {
        let reason = "it is too large for the annotation of a client-side apply (256 KiB). Add the sync option ServerSideApply=true";
        change.refused(CheckKind::Validation, reason).at(FieldPath::default()).causing(causes::CRD_ANNOTATION_TOO_LONG, Some(Repair::server_side_apply()))
    })
}

/// Applies those of the API server's rules that are known here.
pub(crate) fn without_server(change: Changed<'_>, inventory: &Inventory) -> Option<ObjectResult> {
    let pods =
        BeforeAfter::new(change.before, change.after).map(|manifest| match pod_of(manifest) {
            Some(pod) if !is_custom(manifest) => pod,
            _ => Default::default(),
        });
    if let Some(reason) = new_violation(pods.as_ref()) {
        return Some(change.refused(CheckKind::Validation, reason));
    }
    if let Some(port) = invalid_port(change.after)
        && invalid_port(change.before).is_none()
    {
        return Some(change.refused(
            CheckKind::Validation,
            format!("its port {port} is not between 1 and 65535"),
        ));
    }
    if selects_own_pods(change.before) && !selects_own_pods(change.after) {
        return Some(change.refused(
            CheckKind::Validation,
            "its selector does not match the labels of its template",
        ));
    }
    if change.is_recreated() || change.sync.is_live || !hook(change.after).is_empty() {
        return None;
    }
    changed_immutable(change)?;
    // The object may be gone by now, and the commit may follow a change that was made by hand.
    Some(immutable(change, inventory).certain_if(
        matches!(kind(change.after), "Job" | "Deployment" | "DaemonSet")
            && change.before["spec"]["ttlSecondsAfterFinished"].is_null(),
    ))
}

fn invalid_port(manifest: &Value) -> Option<i64> {
    if object_of(manifest).kind != "Service" {
        return None;
    }
    let mut ports = items(&manifest["spec"]["ports"])
        .iter()
        .filter_map(|port| port["port"].as_i64());
    ports.find(|port| !(1..=65535).contains(port))
}

fn selects_own_pods(manifest: &Value) -> bool {
    let spec = &manifest["spec"];
    let mut wanted = spec["selector"]["matchLabels"]
        .as_object()
        .into_iter()
        .flatten();
    !matches!(
        &*object_of(manifest).kind,
        "Deployment" | "StatefulSet" | "DaemonSet"
    ) || wanted.all(|(key, value)| spec["template"]["metadata"]["labels"][key] == *value)
}

/// Returns an immutable field that has another value. One that is only added may repeat a default.
pub(crate) fn changed_immutable(change: Changed<'_>) -> Option<FieldPath> {
    let (_, roots) = IMMUTABLE
        .iter()
        .find(|(own, _)| change.object().kind == *own)?;
    let is_different = |(path, new): &(FieldPath, &Value)| {
        let written = path.to_string();
        let old = path.get(change.before);
        let size = |value: &Value| printed(value).parse::<Quantity>().ok();
        match old {
            Some(old) if written == "spec.resources.requests.storage" => size(new) < size(old),
            Some(old) => {
                roots.iter().any(|root| written.starts_with(root))
                    && old != *new
                    && (size(old).is_none() || size(old) != size(new))
            }
            None => {
                !change.before.is_null()
                    && roots.contains(&"spec.selector")
                    && written.starts_with("spec.selector")
            }
        }
    };
    FieldPath::leaves(change.after)
        .into_iter()
        .find(is_different)
        .map(|(path, _)| path)
}

fn gains_retain(change: Changed<'_>) -> bool {
    change.after["reclaimPolicy"] == RETAIN && change.before["reclaimPolicy"] != RETAIN
}

pub(crate) fn immutable(change: Changed<'_>, inventory: &Inventory) -> ObjectResult {
    let field = changed_immutable(change);
    let is_unbound = matches!(inventory.object(&change.object()), Some(Object::Claim(pvc)) if pvc.volume.is_empty());
    let recreate = format!(
        "Push it with `redbutton fix {} --push`, which creates the class again",
        shell_word(&format!("sc/{}", name(change.after)))
    );
    let advice = match kind(change.after) {
        "StorageClass" if gains_retain(change) => &recreate,
        "Job" => "Make the Job a hook, or give it the sync options Force=true,Replace=true",
        "PersistentVolumeClaim" if is_unbound => {
            "It was never bound, so it holds no data: delete it after the push"
        }
        "PersistentVolumeClaim" | "PersistentVolume" => {
            "Keep the old value, or copy the data to a new volume"
        }
        _ => "Keep the old value, or recreate the object",
    };
    let what = field
        .as_ref()
        .map_or_else(|| "a changed field".into(), ToString::to_string);
    let result = change.refused(
        CheckKind::Immutable,
        format!("{what} is immutable, so the sync fails while the object exists. {advice}"),
    );
    let repair = (kind(change.after) == "Job").then(|| {
        Repair::sync_options(change.after, "Force=true,Replace=true")
            .noting("The Job is deleted and runs again, at this sync and at every later one.")
    });
    let result = result
        .causing(causes::IMMUTABLE_FIELD, repair)
        .certain_if(!is_unbound);
    match field {
        Some(field) => result.at(field),
        None => result,
    }
}

/// Finds an owner that was copied from another cluster, or from an object that has been replaced.
pub(crate) fn stale_owner(change: Changed<'_>, inventory: &Inventory) -> Option<ObjectResult> {
    let owners = &change.after["metadata"]["ownerReferences"];
    if *owners == change.before["metadata"]["ownerReferences"] {
        return None;
    }
    let reference = |owner: &Value| {
        let kind = text(&owner["kind"]);
        ObjectRef::new(
            kind,
            if inventory.has_cluster_scoped(kind) {
                ""
            } else {
                namespace(change.after)
            },
            text(&owner["name"]),
        )
    };
    let exists = |owner: &Value| match inventory.object(&reference(owner)) {
        Some(live) => Some(owner["uid"] == *live.meta().uid),
        None => (inventory.exists(&reference(owner)) == Lookup::Absent).then_some(false),
    };
    let owner = label(&reference(items(owners).first()?));
    if items(owners)
        .iter()
        .any(|owner| exists(owner) == Some(true))
    {
        return None;
    }
    let is_certain =
        change.sync.is_here && items(owners).iter().all(|owner| exists(owner).is_some());
    let condition = if is_certain {
        format!("because no {owner} has")
    } else {
        format!("unless {owner} has")
    };
    let reason = format!(
        "the garbage collector deletes it after each sync, {condition} the UID in its ownerReferences. Remove that field"
    );
    let field = FieldPath::of(&["metadata", "ownerReferences"]);
    Some(
        change
            .refused(CheckKind::Validation, reason)
            .certain_if(is_certain)
            .at(field.clone())
            .causing(causes::STALE_OWNER, Repair::remove(change.after, field)),
    )
}

/// Finds the objects that a second Application begins to deploy. There is one result for each pair.
pub(crate) fn shared_objects(syncs: &Syncs, inventory: &Inventory) -> Vec<ObjectResult> {
    let mut pairs: Vec<([String; 2], Changed<'_>, usize)> = Vec::new();
    for change in syncs.changed().filter(|changed| {
        changed.before.is_null()
            && changed.sync.is_here
            && !changed.sync.is_live
            && hook(changed.after).is_empty()
    }) {
        let object = change.object();
        let own = name(&change.sync.app);
        let rendered = syncs
            .all
            .iter()
            .filter(|other| other.is_here && other.after.contains_key(&object))
            .map(|other| name(&other.app));
        let declared = syncs
            .others
            .iter()
            .filter(|(_, other)| object_of(other) == object)
            .map(|(app, _)| app.as_str());
        let live = inventory.apps_managing(
            &object.kind,
            &Meta {
                key: object.key.clone(),
                ..Meta::default()
            },
        );
        let live = live
            .iter()
            .filter(|app| {
                app.deploys_beside_itself()
                    && app
                        .resources
                        .iter()
                        .any(|resource| !resource.prune && resource.reference() == object)
            })
            .map(|app| app.meta.name().as_str());
        let live = live.filter(|app| syncs.all.iter().all(|sync| name(&sync.app) != *app));
        let Some(other) = rendered
            .chain(declared)
            .chain(live)
            .find(|other| *other != own)
        else {
            continue;
        };
        let pair = [own.min(other), own.max(other)].map(String::from);
        match pairs.iter_mut().find(|(known, ..)| *known == pair) {
            Some((_, first, more)) => *more += usize::from(first.index == change.index),
            None => pairs.push((pair, change, 0)),
        }
    }
    let results = pairs.into_iter().map(|([first, second], changed, more)| {
        let more = if more == 0 {
            String::new()
        } else {
            format!(" and {}", counted(more, "other object"))
        };
        let text = format!(
            "Applications {first} and {second} both deploy it{more}, \
             so one of them stays OutOfSync"
        );
        changed
            .refused(CheckKind::Validation, text)
            .warning()
            .at(FieldPath::default())
    });
    results.collect()
}

/// Finds the Namespaces that are removed while Git still has objects in them.
pub(crate) fn pruned_namespaces(syncs: &Syncs, inventory: &Inventory) -> Vec<ObjectResult> {
    let results = syncs
        .removed()
        .filter(|removed| kind(removed.before) == "Namespace")
        .filter_map(|removed| {
            let staying = syncs
                .applied()
                .filter(|other| other.sync.is_here == removed.sync.is_here)
                .map(Changed::object)
                .chain(syncs.others.iter().map(|(_, other)| object_of(other)));
            let untouched = inventory.apps.iter().filter(|app| {
                removed.sync.is_here
                    && app.deploys_beside_itself()
                    && syncs
                        .all
                        .iter()
                        .all(|sync| app.meta.name() != name(&sync.app))
            });
            let staying = staying.chain(
                untouched.flat_map(|app| app.resources.iter().map(|resource| resource.reference())),
            );
            let inside: Vec<String> = staying
                .filter(|object| object.key.namespace == name(removed.before))
                .map(|object| label(&object))
                .collect();
            let when = if removed.sync.prunes {
                "it is pruned"
            } else {
                "a sync with pruning deletes it"
            };
            let reason = format!(
                "{when} with all that is in it, while Git still has {} there",
                join_truncated(&inside, 3)
            );
            (!inside.is_empty()).then(|| {
                removed
                    .refused(CheckKind::Validation, reason)
                    .certain_if(removed.sync.prunes)
            })
        });
    results.collect()
}

/// Finds a manifest that overwrites an object which no Application has deployed.
pub(crate) fn adoption(change: Changed<'_>) -> Option<ObjectResult> {
    let live = change.sync.adopted.get(&change.object())?;
    if kind(live) == "Secret" {
        let reason = "it exists already, and the sync overwrites its values";
        return Some(
            change
                .refused(CheckKind::Validation, reason)
                .warning()
                .at(FieldPath::default()),
        );
    }
    let differs = |(path, new): &(FieldPath, &Value)| {
        let size = |value: &Value| printed(value).parse::<Quantity>().ok();
        let is_content =
            !matches!(path.key_names()[..], ["apiVersion"] | ["status", ..]) && !new.is_null();
        is_content
            && path
                .get(live)
                .is_some_and(|old| old != *new && (size(old).is_none() || size(old) != size(new)))
    };
    let fields: Vec<FieldPath> = FieldPath::leaves(change.after)
        .into_iter()
        .filter(differs)
        .map(|(path, _)| path)
        .collect();
    let first = fields.first()?.clone();
    let names: Vec<String> = fields.iter().map(ToString::to_string).collect();
    let reason = format!(
        "it exists already, and the sync overwrites {}",
        join_truncated(&names, 4)
    );
    Some(
        change
            .refused(CheckKind::Validation, reason)
            .warning()
            .at(first),
    )
}
