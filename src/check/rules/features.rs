//! What a manifest offers or is given, such as hosts, ports, volumes and settings.

use std::collections::BTreeSet;

use serde_json::Value;

use crate::domain::{
    declared::manifest::kind,
    edit::FieldPath,
    json::{printed, text},
};

/// Something that an object offers or is given.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Feature {
    Host,
    Path,
    Port,
    Container,
    Volume,
    Pvc,
    Mount,
    Variable,
    Key,
}

impl Feature {
    pub(crate) const fn name(self) -> &'static str {
        match self {
            Self::Host => "host",
            Self::Path => "path",
            Self::Port => "port",
            Self::Container => "container",
            Self::Volume => "volume",
            Self::Pvc => "the use of PVC",
            Self::Mount => "mount",
            Self::Variable => "variable",
            Self::Key => "key",
        }
    }
}

pub(crate) type Features = BTreeSet<(Feature, String)>;

pub(crate) fn features(manifest: &Value) -> Features {
    if kind(manifest) == "CustomResourceDefinition" {
        return Features::new();
    }
    let feature = |(path, value): (FieldPath, &Value)| {
        let feature = match path.key_names()[..] {
            ["data" | "binaryData" | "stringData", key] | ["spec", "encryptedData", key] => {
                return Some((Feature::Key, key.into()));
            }
            ["spec", "rules", "http", "paths", "path"] => {
                let rule = FieldPath(path.0[..3].to_vec()).get(manifest)?;
                return Some((
                    Feature::Path,
                    format!("{}{}", text(&rule["host"]), text(value)),
                ));
            }
            ["metadata" | "status", ..] | [.., "httpGet" | "tcpSocket", "host"] => return None,
            [.., "host" | "hosts" | "hostnames" | "dnsNames"] => Feature::Host,
            [.., "ports" | "listeners", "port" | "containerPort"] => Feature::Port,
            [.., "containers" | "initContainers", "name"] => Feature::Container,
            [.., "volumes", "name"]
            | [
                ..,
                "volumeClaimTemplates" | "dataVolumeTemplates",
                "metadata",
                "name",
            ] => Feature::Volume,
            [.., "claimName"] => Feature::Pvc,
            [.., "volumeMounts", "mountPath"] => Feature::Mount,
            [.., "env", "name"] => Feature::Variable,
            _ => return None,
        };
        Some((feature, printed(value).to_string()))
    };
    FieldPath::leaves(manifest)
        .into_iter()
        .filter_map(feature)
        .collect()
}

/// Whether a later manifest lacks a host, a port or a volume that others may rely on.
pub(crate) fn withdraws(before: &Value, after: &Value) -> bool {
    let old = features(before);
    let new = features(after);
    let mut gone = old.difference(&new);
    gone.any(|(feature, _)| matches!(feature, Feature::Host | Feature::Port | Feature::Volume))
}
