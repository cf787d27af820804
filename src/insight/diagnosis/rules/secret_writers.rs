//! Two objects that have their operators write one Secret, so that each undoes the other.

use std::collections::BTreeSet;

use crate::{
    domain::{Custom, Ingress, Key, Kind, Object, ObjectRef},
    insight::diagnosis::{
        causes, confidence,
        engine::{context::Context, signal::field},
    },
};

fn target(writer: &Custom) -> Option<&str> {
    match &*writer.kind {
        "ExternalSecret" if writer.text("spec.target.creationPolicy") != Some("None") => {
            writer.text("spec.target.name").or(Some(writer.meta.name()))
        }
        "Certificate" => writer.text("spec.secretName"),
        _ => None,
    }
}

/// Returns the Secret that an ExternalSecret adds keys to, and does not create.
pub(crate) fn merged_into(writer: &Custom) -> Option<ObjectRef> {
    let name =
        target(writer).filter(|_| writer.text("spec.target.creationPolicy") == Some("Merge"))?;
    Some(Kind::Secret.at(&Key::new(writer.meta.namespace(), name)))
}

fn requests_certificate(ingress: &Ingress) -> bool {
    ["cert-manager.io/issuer", "cert-manager.io/cluster-issuer"]
        .iter()
        .any(|key| ingress.meta.annotations.has(key))
}

/// Reports a conflict at that one of the two objects whose name sorts first.
pub(crate) fn examine(cx: &mut Context<'_>, object: &Object) {
    let (inventory, own) = (cx.inventory(), &object.meta().key);
    let conflict = match object {
        Object::Custom(writer) => target(writer).and_then(|secret| {
            let mut others = inventory
                .custom(&writer.kind)?
                .in_namespace(&own.namespace)
                .filter(|other| other.meta.key != *own && target(other) == Some(secret));
            let other = others
                .find(|other| merged_into(writer).is_none() || merged_into(other).is_none())?;
            let how = if merged_into(writer).or(merged_into(other)).is_some() {
                "one as its Owner and one by Merge"
            } else {
                "each as its owner"
            };
            Some((other.reference(), secret, how))
        }),
        Object::Ingress(ingress) if requests_certificate(ingress) => ingress
            .tls
            .iter()
            .filter(|(_, secret)| !secret.is_empty())
            .find_map(|(hosts, secret)| {
                let mut others = inventory
                    .ingresses
                    .in_namespace(&own.namespace)
                    .filter(|other| other.meta.key != *own && requests_certificate(other));
                let other = others.find(|other| {
                    other.tls.iter().any(|(theirs, name)| {
                        name == secret && BTreeSet::from_iter(theirs) != BTreeSet::from_iter(hosts)
                    })
                })?;
                Some((
                    Kind::Ingress.at(&other.meta.key),
                    secret.as_str(),
                    "for certificates with different hosts",
                ))
            }),
        _ => None,
    };
    let Some((other, secret, how)) = conflict else {
        return;
    };
    let (first, second) = (
        object.reference().min(other.clone()),
        object.reference().max(other),
    );
    let evidence = [&first, &second]
        .map(|writer| field(writer, "spec", format!("writes Secret {secret}")))
        .into();
    cx.report(
        causes::SECRET_HAS_TWO_WRITERS,
        &first,
        confidence::LIKELY,
        evidence,
        &[
            ("other", &second.key.name),
            ("secret", secret),
            ("how", how),
        ],
    );
}
