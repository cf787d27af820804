//! Checks the Secrets and ConfigMaps that a pod refers to: whether they and their keys exist, and
//! which controller should create them.

use std::sync::Arc;

use crate::{
    domain::{
        ConfigObject, Custom, EnvFrom, EnvValue, Key, Kind, Pod, ProjectedSource, RefVolume,
        VolumeSource,
    },
    insight::diagnosis::{
        engine::{context::Context, signal::field},
        lookup::controller_logs,
        rules::custom_resource,
    },
};

/// A reference to a Secret or ConfigMap: its kind, name, key (may be empty) and path in the pod.
struct Wanted {
    kind: Kind,
    name: String,
    key: String,
    path: String,
}

/// Follows the Secrets and ConfigMaps that the findings report as missing, and looks for missing
/// ones that no event has reported yet.
pub(crate) fn examine(cx: &mut Context<'_>, one: &Pod) {
    let missing: Vec<(Kind, String)> = cx
        .findings
        .iter()
        .filter_map(|found| match &*found.cause {
            "missing-secret" => Some((Kind::Secret, found.facts.get("secret")?.clone())),
            "missing-configmap" => Some((Kind::ConfigMap, found.facts.get("configmap")?.clone())),
            _ => None,
        })
        .collect();
    for (kind, name) in &missing {
        maker(cx, one, *kind, name);
    }
    if cx.knows(0.8) || !missing.is_empty() {
        return;
    }
    for wanted in wanted(one) {
        lookup(cx, one, &wanted);
    }
}

/// Examines whatever should have created a Secret. A failed ExternalSecret, SealedSecret or
/// Certificate is the deeper cause.
fn maker(cx: &mut Context<'_>, one: &Pod, kind: Kind, name: &str) {
    if kind != Kind::Secret {
        return;
    }
    if let Some(told) = controller_logs::forbidden(cx, one.meta.namespace(), "secrets") {
        let before = cx.findings.len();
        cx.match_runbooks(&told);
        cx.demote_if_deeper("missing-secret", before);
    }
    let before = cx.findings.len();
    for object in named_alike(cx, one.meta.namespace(), name) {
        controller_logs::operator_of(cx, &object);
    }
    cx.demote_if_deeper("missing-secret", before);
    for maker in ["ExternalSecret", "SealedSecret", "Certificate"] {
        let found = cx.inventory().custom(maker).and_then(|table| {
            table.in_namespace(&one.meta.key.namespace).find(|object| {
                let target = object
                    .text("spec.target.name")
                    .or_else(|| object.text("spec.template.metadata.name"))
                    .or_else(|| object.text("spec.secretName"));
                target.unwrap_or(&object.meta.key.name) == name
            })
        });
        if let Some(object) = found.cloned() {
            let reference = object.reference();
            let mut broken = false;
            if cx.has_seen(&reference) {
                broken = cx.findings.iter().any(|found| found.object == reference);
            } else {
                cx.descend(&reference, |cx| {
                    broken = custom_resource::examine(cx, &object)
                });
            }
            // If its producer is failing, the missing Secret is only a symptom.
            for found in cx.findings.iter_mut().filter(|found| {
                broken
                    && &*found.cause == "missing-secret"
                    && found
                        .facts
                        .get("secret")
                        .is_some_and(|secret| secret == name)
            }) {
                found.symptom = true;
            }
        }
    }
}

/// Returns objects of other kinds that have the Secret's name. Usually an operator creates the
/// Secret from such an object.
fn named_alike(cx: &Context<'_>, namespace: &str, name: &str) -> Vec<Arc<Custom>> {
    let tables = cx.inventory().customs.values();
    tables
        .filter_map(|table| table.find(namespace, name))
        .cloned()
        .collect()
}

/// Looks up a reference that no event has reported. It can be called missing only if its kind was
/// read.
fn lookup(cx: &mut Context<'_>, one: &Pod, wanted: &Wanted) {
    let inventory = cx.inventory();
    let key = Key {
        namespace: one.meta.key.namespace.clone(),
        name: wanted.name.as_str().into(),
    };
    let (table, cause, word) = match wanted.kind {
        Kind::Secret => (&inventory.secrets, "missing-secret", "secret"),
        _ => (&inventory.config_maps, "missing-configmap", "configmap"),
    };
    if table.is_empty() || !cx.readable(wanted.kind) {
        return;
    }
    let object = one.reference();
    let missing = if wanted.key.is_empty() {
        &wanted.name
    } else {
        &wanted.key
    };
    let proof = vec![field(&object, &wanted.path, &**missing)];
    match table.get(&key) {
        None => cx.report(cause, &object, 0.55, proof, &[(word, &wanted.name)]),
        Some(held) if lacks(held, &wanted.key) => {
            cx.report(
                "missing-config-key",
                &object,
                0.6,
                proof,
                &[("key", &wanted.key), ("in", &wanted.name)],
            );
        }
        Some(_) => {}
    }
}

fn lacks(held: &ConfigObject, key: &str) -> bool {
    !key.is_empty()
        && held
            .keys
            .as_ref()
            .is_some_and(|keys| !keys.iter().any(|one| **one == *key))
}

fn wanted(one: &Pod) -> Vec<Wanted> {
    let mut out = Vec::new();
    let mut add = |kind, name: &str, key: &str, path: String| {
        out.push(Wanted {
            kind,
            name: name.into(),
            key: key.into(),
            path,
        });
    };
    for container in one.spec.all_containers() {
        let at = format!("spec.containers[{}]", container.name);
        for variable in &container.env {
            let path = format!("{at}.env[{}].valueFrom", variable.name);
            match &variable.value {
                EnvValue::Secret(name, key, false) => add(Kind::Secret, name, key, path),
                EnvValue::ConfigMap(name, key, false) => add(Kind::ConfigMap, name, key, path),
                _ => {}
            }
        }
        for source in &container.env_from {
            match source {
                EnvFrom::Secret(name, false) => {
                    add(Kind::Secret, name, "", format!("{at}.envFrom"))
                }
                EnvFrom::ConfigMap(name, false) => {
                    add(Kind::ConfigMap, name, "", format!("{at}.envFrom"))
                }
                _ => {}
            }
        }
    }
    for volume in &one.spec.volumes {
        let path = format!("spec.volumes[{}]", volume.name);
        let mut of = |kind, reference: &RefVolume| {
            if reference.optional
                || matches!(
                    &*reference.name,
                    "kube-root-ca.crt" | "openshift-service-ca.crt"
                )
            {
                return;
            }
            add(kind, &reference.name, "", path.clone());
            for (key, _) in &reference.items {
                add(kind, &reference.name, key, format!("{path}.items"));
            }
        };
        match &volume.source {
            VolumeSource::Secret(reference) => of(Kind::Secret, reference),
            VolumeSource::ConfigMap(reference) => of(Kind::ConfigMap, reference),
            VolumeSource::Projected(sources) => {
                for source in sources {
                    match source {
                        ProjectedSource::Secret(reference) => of(Kind::Secret, reference),
                        ProjectedSource::ConfigMap(reference) => of(Kind::ConfigMap, reference),
                    }
                }
            }
            _ => {}
        }
    }
    out
}
