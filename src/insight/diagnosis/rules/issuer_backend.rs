//! The server that an issuer or a store of secrets asks, where it runs in this cluster.

use std::sync::Arc;

use crate::{
    domain::{Custom, Pod},
    insight::diagnosis::{
        engine::context::Context,
        lookup::{
            hostnames, log_tail,
            pod_stage::{self, Stage},
            workloads,
        },
        rules::pod,
    },
};

/// The store that an ExternalSecret is fetched from.
pub(crate) fn store_of(cx: &Context<'_>, secret: &Custom) -> Option<Arc<Custom>> {
    let name = secret.text("spec.secretStoreRef.name")?;
    let kind = secret.text("spec.secretStoreRef.kind");
    let kind = kind.unwrap_or("SecretStore");
    let namespace = match kind {
        "ClusterSecretStore" => "",
        _ => secret.meta.namespace(),
    };
    let stores = cx.inventory().custom(kind)?;
    stores.find(namespace, name).cloned()
}

/// Looks into the pods behind the server that an object names, and quotes what they say where they are not
/// ready: it is more proof for every cause that is known.
pub(crate) fn examine(cx: &mut Context<'_>, object: &Custom) {
    let Some(address) = object.at("spec").and_then(address_in) else {
        return;
    };
    let service = hostnames::service_in(cx, object.meta.namespace(), address);
    let Some(service) = service else { return };
    let behind = workloads::pods_behind(cx, &service.meta.key);
    let sick: Vec<Arc<Pod>> = behind
        .into_iter()
        .filter(|one| pod_stage::stage(cx, one) != Stage::Well)
        .collect();
    for one in sick {
        cx.descend(&one.reference(), |cx| {
            pod::examine(cx, &one);
        });
        let statuses = one.all_statuses().filter(|status| !status.ready);
        let words = statuses.flat_map(|status| log_tail::last_lines(cx, &one, status));
        let words: Vec<_> = words.take(3).map(|signal| signal.evidence()).collect();
        let known: Vec<_> = cx
            .findings
            .iter()
            .map(|found| found.cause.clone())
            .collect();
        for cause in known {
            cx.support(&cause, &words);
        }
    }
}

/// The first address of a server in a value, however deep.
fn address_in(value: &serde_json::Value) -> Option<&str> {
    match value {
        serde_json::Value::String(text) => text.contains("://").then_some(text),
        serde_json::Value::Array(all) => all.iter().find_map(address_in),
        serde_json::Value::Object(fields) => fields.values().find_map(address_in),
        _ => None,
    }
}
