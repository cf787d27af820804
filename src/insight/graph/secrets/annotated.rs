//! An Ingress or a Gateway whose annotation has cert-manager create its Certificates.

use super::SourceRef;
use crate::domain::{
    Object, ObjectRef,
    json::{items, text},
};

const CLUSTER_ISSUER: &str = "cert-manager.io/cluster-issuer";
const ISSUER: &str = "cert-manager.io/issuer";

/// The certificates that an object asks for.
pub(crate) struct AnnotatedRequest<'a> {
    /// `None` for an external issuer, which has a group and kinds of its own.
    pub(crate) issuer: Option<SourceRef>,
    /// The names of their Secrets.
    pub(crate) secrets: Vec<&'a str>,
}

impl<'a> AnnotatedRequest<'a> {
    pub(crate) fn of(object: &'a Object) -> Option<Self> {
        let meta = object.meta();
        let annotation = |key: &str| meta.annotations.get(key).map_or("", |value| &**value);
        let key = [CLUSTER_ISSUER, ISSUER]
            .into_iter()
            .find(|key| !annotation(key).is_empty())?;
        let secrets = tls_secrets(object);
        if secrets.is_empty() {
            return None;
        }
        let stated_kind = match key {
            CLUSTER_ISSUER => "ClusterIssuer",
            _ => annotation("cert-manager.io/issuer-kind"),
        };
        let issuer = match stated_kind {
            "ClusterIssuer" => ObjectRef::new(stated_kind, "", annotation(key)),
            "" => ObjectRef::new("Issuer", meta.namespace(), annotation(key)),
            kind => ObjectRef::new(kind, meta.namespace(), annotation(key)),
        };
        let issuer = match annotation("cert-manager.io/issuer-group") {
            "" | "cert-manager.io" => Some(SourceRef {
                field: format!("metadata.annotations[{key:?}]"),
                object: issuer,
                has_kind: !stated_kind.is_empty(),
            }),
            _ => None,
        };
        Some(Self { issuer, secrets })
    }
}

fn tls_secrets(object: &Object) -> Vec<&str> {
    let mut names: Vec<&str> = match object {
        Object::Ingress(ingress) => ingress.tls.iter().map(|(_, name)| &**name).collect(),
        Object::Custom(gateway) if gateway.kind == "Gateway" => {
            let listeners = gateway.list("spec.listeners").iter();
            let references =
                listeners.flat_map(|listener| items(&listener["tls"]["certificateRefs"]));
            references
                .map(|reference| text(&reference["name"]))
                .collect()
        }
        _ => Vec::new(),
    };
    names.retain(|name| !name.is_empty());
    names
}
