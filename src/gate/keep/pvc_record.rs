//! The fields of a PVC that its owner needs to accept it again, and that its PV does not tell. They are
//! noted on the PV when it is kept.

use serde_json::{Map, Value, json};

use crate::{
    domain::json::text_at,
    gate::exec::kube::session::Session,
    insight::volumes::keeping::{
        note::{KEPT_USE, UseNote, ranges_from},
        temporary_use,
    },
    sources::kube::{decode_pv, decode_pvc},
};

/// The annotation of a PV that holds the record.
pub(in crate::gate) const KEPT_PVC: &str = "redbutton.io/kept-pvc";
/// Labels by which a tool prunes. A PVC that is no longer in Git would be deleted again.
pub(in crate::gate) const PRUNING_LABELS: [&str; 3] = [
    "app.kubernetes.io/instance",
    "argocd.argoproj.io/instance",
    "applyset.kubernetes.io/part-of",
];
/// The annotation by which Argo CD prunes.
pub(in crate::gate) const TRACKING_ID: &str = "argocd.argoproj.io/tracking-id";
/// The annotations without which Helm refuses to adopt an object.
const HELM_PREFIX: &str = "meta.helm.sh/";

/// Returns the labels or annotations whose names are wanted.
pub(in crate::gate) fn filtered(
    pairs: &Value,
    is_wanted: impl Fn(&str) -> bool,
) -> Map<String, Value> {
    let pairs = pairs.as_object().into_iter().flatten();
    let wanted = pairs.filter(|(name, _)| is_wanted(name));
    wanted
        .map(|(name, value)| (name.clone(), value.clone()))
        .collect()
}

/// Returns the annotations that describe the PVC of a PV and its namespace. If the PVC cannot be read,
/// the volume is kept without them.
pub(super) async fn read(session: &Session<'_>, pv: &Value) -> Option<Value> {
    let claim = &pv["spec"]["claimRef"];
    let (namespace, name) = claim["namespace"].as_str().zip(claim["name"].as_str())?;
    let namespace = format!("/api/v1/namespaces/{namespace}");
    let path = format!("{namespace}/persistentvolumeclaims/{name}");
    let (pvc, namespace) = tokio::join!(session.get(&path), session.get(&namespace));
    let pvc = pvc.ok()??;
    let namespace = namespace.ok().flatten().unwrap_or_default();
    let meta = &pvc["metadata"];
    let record = json!({
        "labels": filtered(&meta["labels"], |name| !PRUNING_LABELS.contains(&name)),
        "annotations": filtered(&meta["annotations"], |name| name.starts_with(HELM_PREFIX)),
        "accessModes": pvc["spec"]["accessModes"],
        // A volume can be larger than the request, and a request cannot be lowered.
        "storage": pvc["spec"]["resources"]["requests"]["storage"],
    });
    let earlier = UseNote::of(&*decode_pv(pv)?).map(|note| note.since);
    let note = UseNote {
        pvc_uid: text_at(meta, "/uid").into(),
        since: earlier.unwrap_or_else(|| text_at(pv, "/metadata/creationTimestamp").into()),
        namespace: ranges_from(|name| namespace["metadata"]["annotations"][name].as_str()),
        temporary: temporary_use(&*decode_pvc(&pvc)?),
    };
    let annotations = json!({KEPT_PVC: record.to_string(), KEPT_USE: json!(note).to_string()});
    (meta["uid"] == claim["uid"]).then_some(annotations)
}

/// Gives a new PVC the fields that were recorded on its PV.
pub(in crate::gate) fn apply(pv: &Value, pvc: &mut Value) {
    let text = pv["metadata"]["annotations"][KEPT_PVC].as_str();
    let record: Value = serde_json::from_str(text.unwrap_or_default()).unwrap_or_default();
    for field in ["labels", "annotations"] {
        if record[field].is_object() {
            pvc["metadata"][field] = record[field].clone();
        }
    }
    if record["accessModes"].is_array() {
        pvc["spec"]["accessModes"] = record["accessModes"].clone();
    }
    if record["storage"].is_string() {
        pvc["spec"]["resources"]["requests"]["storage"] = record["storage"].clone();
    }
}
