//! Finds the internal names in a certificate that a public ACME server is to issue.

use serde_json::Value;

use super::{Changed, CheckKind, ObjectResult, Syncs};
use crate::{
    domain::{
        ObjectRef,
        declared::manifest::{annotation, group, kind, namespace, object_of},
        edit::FieldPath,
        json::text,
    },
    insight::diagnosis::causes,
    inventory::Inventory,
};

/// Parts of the URLs of the servers that issue only for public domains. A private one may issue for any name.
const PUBLIC_SERVERS: [&str; 6] = [
    "letsencrypt.org",
    "zerossl.com",
    "pki.goog",
    "buypass.",
    "ssl.com",
    "actalis.com",
];

/// Top-level domains that are reserved, or were never delegated.
const INTERNAL_DOMAINS: [&str; 15] = [
    "arpa",
    "cluster",
    "corp",
    "example",
    "home",
    "homelab",
    "internal",
    "intranet",
    "invalid",
    "lab",
    "lan",
    "local",
    "localdomain",
    "svc",
    "test",
];

fn is_internal(name: &str) -> bool {
    let domain = name.trim_end_matches('.').rsplit_once('.');
    // Something else fills in a placeholder.
    !name.contains(['$', '<', '{'])
        && domain.is_none_or(|(_, top)| INTERNAL_DOMAINS.contains(&&*top.to_lowercase()))
}

/// Returns the issuer that a Certificate or an Ingress names.
fn issuer_of(manifest: &Value) -> Option<ObjectRef> {
    let reference = &manifest["spec"]["issuerRef"];
    let (kind, name) = match (group(manifest), kind(manifest)) {
        ("cert-manager.io", "Certificate") => (
            reference["kind"].as_str().unwrap_or("Issuer"),
            text(&reference["name"]),
        ),
        (_, "Ingress") => match annotation(manifest, "cert-manager.io/cluster-issuer") {
            "" => ("Issuer", annotation(manifest, "cert-manager.io/issuer")),
            name => ("ClusterIssuer", name),
        },
        _ => return None,
    };
    let within = if kind == "Issuer" {
        namespace(manifest)
    } else {
        ""
    };
    (!name.is_empty()).then(|| ObjectRef::new(kind, within, name))
}

fn internal_name(manifest: &Value) -> Option<(FieldPath, &str)> {
    let mut leaves = FieldPath::leaves(manifest).into_iter();
    leaves.find_map(|(field, value)| {
        let is_name = matches!(
            field.key_names()[..],
            ["spec", "dnsNames" | "commonName"] | ["spec", "tls", "hosts"]
        );
        let name = value
            .as_str()
            .filter(|name| is_name && !name.is_empty() && is_internal(name))?;
        Some((field, name))
    })
}

/// `future` is the cluster after the change.
pub(crate) fn examine(
    change: Changed<'_>,
    syncs: &Syncs,
    future: &Inventory,
) -> Option<ObjectResult> {
    if !change.sync.is_here {
        return None;
    }
    let issuer = issuer_of(change.after)?;
    let (field, name) = internal_name(change.after)?;
    if issuer_of(change.before).as_ref() == Some(&issuer)
        && field.get(change.before).is_some_and(|old| old == name)
    {
        return None;
    }
    let others = syncs.others.iter().map(|(_, other)| other);
    let mut declared = syncs.applied().map(|applied| applied.after).chain(others);
    let server = match declared.find(|manifest| object_of(manifest) == issuer) {
        Some(manifest) => text(&manifest["spec"]["acme"]["server"]),
        None => future
            .custom(&issuer.kind)?
            .get(&issuer.key)?
            .text("spec.acme.server")?,
    };
    PUBLIC_SERVERS.iter().any(|public| server.contains(public)).then(|| {
        let reason = format!(
            "{name} is an internal name, so the public ACME server of {} {} refuses the whole certificate. Remove that name, or use a private CA",
            issuer.kind, issuer.key.name
        );
        let result = change.refused(CheckKind::Reference, reason).at(field);
        result.causing(causes::ACME_NAME_REJECTED, None)
    })
}
