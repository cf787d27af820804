//! Discovery information and read state of a kind.

use serde::{Deserialize, Serialize};

use crate::domain::{Kind, Text};

/// The name of the placeholder that stands for all other kinds until discovery completes.
pub(crate) const UNDISCOVERED_KINDS: &str = "custom resources";

/// The start of the name of the placeholder that stands for the unknown kinds of a group.
const STALE_GROUP: &str = "API group ";

/// Short names of common kinds, for dumps, which have no discovery.
const SHORT_NAMES: [(&str, &str); 20] = [
    ("AppProject", "appproj"),
    ("ApplicationSet", "appset"),
    ("CatalogSource", "catsrc"),
    ("CertificateRequest", "cr"),
    ("ClusterSecretStore", "css"),
    ("ClusterServiceVersion", "csv"),
    ("CronJob", "cj"),
    ("CustomResourceDefinition", "crd"),
    ("DeploymentConfig", "dc"),
    ("Endpoints", "ep"),
    ("ExternalSecret", "es"),
    ("Gateway", "gtw"),
    ("GatewayClass", "gc"),
    ("HelmRelease", "hr"),
    ("InstallPlan", "ip"),
    ("Kustomization", "ks"),
    ("OperatorGroup", "og"),
    ("SecretStore", "ss"),
    ("ServiceAccount", "sa"),
    ("Subscription", "sub"),
];

/// Groups, or kinds by plural and group, whose objects are credentials.
const CREDENTIALS: [&str; 4] = [
    "configmaps",
    "dex.coreos.com",
    "oauth.openshift.io",
    "secrets",
];

/// A kind that a server or a dump has.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ApiKind {
    /// Its name in the inventory: the kind, with the group appended where that is needed.
    pub name: Text,
    /// Kind, as manifests write it.
    pub kind: String,
    /// API group; empty for core.
    pub group: String,
    /// Preferred version.
    pub version: String,
    /// Plural in paths.
    pub plural: String,
    /// Singular; empty if it is not known.
    pub singular: String,
    /// Short names.
    pub short_names: Vec<String>,
    /// Whether its objects live in namespaces.
    pub namespaced: bool,
    /// Whether it has the verb `list`.
    pub listable: bool,
    /// Whether it has a status subresource.
    pub has_status: bool,
    /// Whether it is in the category `all`, as in `oc get all`.
    pub is_in_all: bool,
}

/// Progress of reading the objects of a kind.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum ReadState {
    /// The kind is in [`Kind::ALL`], so its state is tracked by its `Freshness`.
    Core,
    /// Its first list is not complete yet.
    Loading,
    /// All its objects are known.
    Listed,
    /// Listing it in all namespaces is forbidden.
    Forbidden,
    /// Listing failed, with the reason.
    Failed(String),
    /// It has more objects than the per-kind limit.
    TooLarge,
    /// It is deliberately not watched, with the reason.
    NotWatched(String),
}

/// A discovered kind, and how far its objects were read.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct KindStatus {
    pub kind: ApiKind,
    pub state: ReadState,
}

impl ApiKind {
    /// Guesses the description of a kind without discovery.
    pub(crate) fn guessed(name: &str, group: &str) -> Self {
        let kind = name.split('.').next().unwrap_or(name);
        let lower = kind.to_lowercase();
        let plural = match lower.strip_suffix('y') {
            Some(stem) if !stem.ends_with(['a', 'e', 'o', 'u']) => format!("{stem}ies"),
            _ if lower.ends_with(['s', 'x']) || lower.ends_with("ch") => format!("{lower}es"),
            _ => format!("{lower}s"),
        };
        let short = SHORT_NAMES.iter().filter(|(name, _)| *name == kind);
        Self {
            name: name.into(),
            kind: kind.into(),
            group: group.into(),
            plural,
            short_names: short.map(|(_, short)| (*short).into()).collect(),
            ..Self::default()
        }
    }

    /// Returns the placeholder for the kinds of a group whose discovery is stale.
    pub(crate) fn of_stale_group(group: &str) -> Self {
        Self {
            name: format!("{STALE_GROUP}{group}").into(),
            group: group.into(),
            ..Self::default()
        }
    }

    /// Whether a name is that of such a placeholder.
    pub(crate) fn names_stale_group(name: &str) -> bool {
        name.starts_with(STALE_GROUP)
    }

    /// Describes one of the kinds that are always watched.
    pub(crate) fn of(kind: Kind) -> Self {
        let resource = kind.resource();
        let mut api_kind = Self {
            version: resource.version.into(),
            plural: resource.plural.into(),
            namespaced: resource.namespaced,
            ..Self::guessed(resource.kind, resource.group)
        };
        api_kind.short_names.push(kind.short().into());
        api_kind
    }

    /// Whether `query` refers to this kind: its kind, plural or short name in any case, optionally
    /// followed by `.group` or `.version.group`.
    pub(crate) fn matches_name(&self, query: &str) -> bool {
        let query = query.to_lowercase();
        let (name, group) = query.split_once('.').unwrap_or((&query, ""));
        let is_name = self.kind.eq_ignore_ascii_case(name)
            || self.plural == name
            || self.short_names.iter().any(|short| short == name);
        let is_group = group.is_empty()
            || group == self.group
            || group == format!("{}.{}", self.version, self.group);
        is_name && is_group && !name.is_empty()
    }

    /// Group and version, as manifests write them.
    pub(crate) fn api_version(&self) -> String {
        match self.group.as_str() {
            "" => self.version.clone(),
            group => format!("{group}/{}", self.version),
        }
    }

    /// Plural with group, as `httproutes.gateway.networking.k8s.io`.
    pub(crate) fn plural_group(&self) -> String {
        match self.group.as_str() {
            "" => self.plural.clone(),
            group => format!("{}.{group}", self.plural),
        }
    }

    /// Whether any field of its objects may be a credential.
    pub(crate) fn holds_credentials(&self) -> bool {
        CREDENTIALS.contains(&self.group.as_str())
            || CREDENTIALS.contains(&self.plural_group().as_str())
    }

    /// Returns the API path of its objects in `namespace`, or in all namespaces if that is empty.
    pub(crate) fn path(&self, namespace: &str) -> String {
        let root = if self.group.is_empty() { "api" } else { "apis" };
        let version = self.api_version();
        let plural = &self.plural;
        if self.namespaced && !namespace.is_empty() {
            format!("/{root}/{version}/namespaces/{namespace}/{plural}")
        } else {
            format!("/{root}/{version}/{plural}")
        }
    }

    /// Returns the API path of one object. RBAC names may contain spaces and `?`.
    pub(crate) fn object_path(&self, namespace: &str, name: &str) -> String {
        let name: String = url::form_urlencoded::byte_serialize(name.as_bytes()).collect();
        format!("{}/{}", self.path(namespace), name.replace('+', "%20"))
    }
}

impl ReadState {
    /// Returns the reason why not all objects are known; `None` if they are, or if the kind's
    /// `Freshness` tracks that.
    pub(crate) fn incomplete_reason(&self) -> Option<String> {
        Some(match self {
            Self::Core | Self::Listed => return None,
            Self::Loading => "still loading".into(),
            Self::Forbidden => "forbidden: cannot list it in all namespaces".into(),
            Self::Failed(reason) => format!("failed: {reason}"),
            Self::TooLarge => "not watched: its list is too large".into(),
            Self::NotWatched(reason) => format!("not watched: {reason}"),
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn matches_the_names_that_kubectl_accepts() {
        let kind = ApiKind {
            version: "v1".into(),
            ..ApiKind::guessed("Gateway.networking.istio.io", "networking.istio.io")
        };
        for query in [
            "GATEWAY",
            "gateways",
            "gtw",
            "Gateway.networking.istio.io",
            "gateways.v1.networking.istio.io",
        ] {
            assert!(kind.matches_name(query), "{query}");
        }
        for query in ["", "gate", "gateway.apps", ".networking.istio.io"] {
            assert!(!kind.matches_name(query), "{query}");
        }
        assert_eq!(
            ApiKind::guessed("ClusterPolicy", "").plural,
            "clusterpolicies"
        );
        assert_eq!(
            ApiKind::guessed("IngressClass", "").plural,
            "ingressclasses"
        );
    }
}
