//! Weighs what the diagnosis finds only after a change: is it certain, and which manifest causes it?

use serde_json::Value;

use super::{
    Changed, CheckKind, ObjectResult, Severity, Syncs,
    future::{owned_secret, replaced_secret},
};
use crate::{
    domain::{
        BeforeAfter, ObjectRef,
        declared::manifest::{is_custom, kind, namespace, object_of, sync_order},
        edit::{FieldPath, Repair},
        json::{items, name, text},
        label,
    },
    insight::diagnosis::{
        causes,
        preview::{Foreseen, needs},
    },
    inventory::Inventory,
};

/// Custom resources of which it is known what they generate.
pub(super) const KNOWN_KINDS: [&str; 16] = [
    "Application",
    "Certificate",
    "ClusterIssuer",
    "ClusterSecretStore",
    "ExternalSecret",
    "GRPCRoute",
    "HTTPRoute",
    "Issuer",
    "PodMonitor",
    "PrometheusRule",
    "Route",
    "SealedSecret",
    "SecretStore",
    "ServiceMonitor",
    "TCPRoute",
    "TLSRoute",
];

/// The change that deletes an object, or the writer that owns it.
#[derive(Clone, Copy)]
pub(super) struct Removal<'a> {
    pub change: Changed<'a>,
    /// Whether that happens without anyone pruning by hand.
    pub is_certain: bool,
}

impl<'a> Removal<'a> {
    pub(super) fn of(object: &ObjectRef, syncs: &'a Syncs) -> Option<Self> {
        let pruned = syncs.removed().find(|change| {
            change.sync.is_here
                && (change.object() == *object
                    || owned_secret(change.before).as_ref() == Some(object))
        });
        if let Some(change) = pruned {
            let is_certain = change.sync.prunes && change.sync.is_exact;
            return Some(Self { change, is_certain });
        }
        let change = syncs.changed().find(|change| {
            change.sync.is_here && replaced_secret(*change).as_ref() == Some(object)
        })?;
        let is_certain = change.sync.is_exact;
        Some(Self { change, is_certain })
    }
}

/// Returns the manifests in a namespace that may generate objects which are not known here.
pub(super) fn generators<'a>(syncs: &'a Syncs, within: &str, user: &ObjectRef) -> Vec<&'a Value> {
    syncs
        .applied()
        .map(|change| change.after)
        .chain(syncs.others.iter().map(|(_, other)| other))
        .filter(|manifest| namespace(manifest) == within && may_generate(manifest, user))
        .collect()
}

/// Returns `None` for an object that is missing only until an operator or a Job has made it.
pub(crate) fn weigh(found: &Foreseen, syncs: &Syncs, has_cluster: bool) -> Option<ObjectResult> {
    let removal = found
        .missing
        .as_ref()
        .and_then(|missing| Removal::of(missing, syncs));
    let within = &*found.object.key.namespace;
    let nearby = || {
        syncs
            .changed()
            .chain(syncs.removed())
            .find(|changed| changed.sync.is_here && namespace(changed.manifest()) == within)
    };
    let remover = removal.map(|removal| removal.change);
    let cause = syncs.find(&found.object).or(remover).or_else(nearby)?;
    let generators = generators(syncs, within, &found.object);
    let is_complete = generators.is_empty() && !syncs.is_partial;
    let Some(missing) = &found.missing else {
        // The pods of an operator are not there yet.
        if found.lacks_pods && (!generators.is_empty() || !cause.sync.is_exact) {
            return None;
        }
        let result = cause
            .refused(CheckKind::Diagnosis, &found.title)
            .certain_if(found.is_certain);
        return Some(ObjectResult {
            object: found.object.clone(),
            ..result
        });
    };
    let wanted = &*missing.key.name;
    let is_generated = generators.iter().any(|generator| {
        is_custom(generator) && wanted.contains(name(generator))
            || FieldPath::leaves(generator)
                .iter()
                .any(|(_, value)| names(text(value), wanted))
    }) || syncs
        .applied()
        .any(|applied| is_requested_by(applied, missing));
    let (state, is_certain) = match removal {
        Some(removal) => ("this change removes", removal.is_certain && !is_generated),
        None if is_generated || !cause.sync.is_exact => return None,
        None if has_cluster => ("is neither in Git nor in the cluster", is_complete),
        None => ("was not found in Git", false),
    };
    let mut result = cause.refused(
        CheckKind::Diagnosis,
        format!(
            "{} {} {}, which {state}",
            label(&found.object),
            found.verb,
            label(missing)
        ),
    );
    let mut fields = FieldPath::leaves(cause.after)
        .into_iter()
        .filter(|(path, value)| *value == wanted && !path.key_names().contains(&"metadata"));
    if let Some((field, _)) = fields.next_back() {
        result = result.at(field);
    }
    Some(ObjectResult {
        object: found.object.clone(),
        severity: Severity::critical_if(is_certain && found.is_certain),
        ..result
    })
}

/// Finds a workload that Argo CD waits for before it creates what the workload needs.
pub(crate) fn needs_later_wave(
    change: Changed<'_>,
    syncs: &Syncs,
    BeforeAfter { before, after }: BeforeAfter<&Inventory>,
) -> Option<ObjectResult> {
    let is_awaited = change.sync.is_here
        && !change.sync.is_live
        && matches!(
            kind(change.after),
            "Deployment" | "StatefulSet" | "DaemonSet" | "Job"
        )
        && change.after["spec"]["replicas"] != 0;
    if !is_awaited {
        return None;
    }
    let needed = needs(&after.object(&change.object())?);
    let later = syncs.changed().filter(|other| {
        other.index == change.index && sync_order(other.after) > sync_order(change.after)
    });
    let mut made = later.map(|other| {
        (
            owned_secret(other.after).unwrap_or_else(|| other.object()),
            sync_order(other.after),
        )
    });
    let (late, (phase, wave)) = made.find(|(made, _)| {
        needed.iter().any(|(_, one)| one == made) && before.exists(made).is_absent()
    })?;
    let (own_phase, _) = sync_order(change.after);
    Some(
        change
            .refused(
                CheckKind::Diagnosis,
                format!(
                    "{} needs {}, which comes in a later phase or wave, so the sync waits for ever",
                    label(&change.object()),
                    label(&late)
                ),
            )
            .causing(
                causes::NEEDED_IN_LATER_WAVE,
                (phase == own_phase).then(|| Repair::wave(wave)),
            ),
    )
}

fn may_generate(manifest: &Value, user: &ObjectRef) -> bool {
    object_of(manifest) != *user
        && (kind(manifest) == "Job"
            || is_custom(manifest) && !KNOWN_KINDS.contains(&kind(manifest)))
}

fn names(text: &str, wanted: &str) -> bool {
    text.split(|c: char| !c.is_alphanumeric() && !"-.".contains(c))
        .any(|word| word == wanted)
}

/// Whether a built-in object asks a controller for another: a certificate, a PVC, or a copy in other namespaces.
fn is_requested_by(change: Changed<'_>, missing: &ObjectRef) -> bool {
    let manifest = change.after;
    let wanted = &*missing.key.name;
    let annotations = || {
        manifest["metadata"]["annotations"]
            .as_object()
            .into_iter()
            .flatten()
    };
    match (kind(manifest), &*missing.kind) {
        ("Service", "Secret") => annotations().any(|(_, value)| value == wanted),
        ("Ingress", "Secret") => items(&manifest["spec"]["tls"])
            .iter()
            .any(|tls| tls["secretName"] == wanted),
        ("StatefulSet", "PersistentVolumeClaim") => {
            items(&manifest["spec"]["volumeClaimTemplates"])
                .iter()
                .any(|pvc| {
                    wanted == name(pvc)
                        || wanted.starts_with(&format!("{}-{}-", name(pvc), name(manifest)))
                })
        }
        ("ClusterExternalSecret" | "Bundle", "Secret" | "ConfigMap") => FieldPath::leaves(manifest)
            .iter()
            .any(|(_, value)| *value == wanted),
        _ => false,
    }
}
