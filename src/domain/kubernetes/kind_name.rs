//! Names that distinguish kinds of different API groups.
//!
//! The inventory identifies a kind by a single name. If a kind has the same name as a better known
//! kind of another group, its group is appended, as in `Service.serving.knative.dev`.

use std::borrow::Cow;

use crate::domain::Kind;

/// Kinds outside [`Kind::ALL`] whose plain name belongs to one group.
const RESERVED: [(&str, &str); 14] = [
    ("APIService", "apiregistration.k8s.io"),
    ("ClusterRole", "rbac.authorization.k8s.io"),
    ("ClusterRoleBinding", "rbac.authorization.k8s.io"),
    ("Endpoints", ""),
    ("Gateway", "gateway.networking.k8s.io"),
    ("GatewayClass", "gateway.networking.k8s.io"),
    ("HTTPRoute", "gateway.networking.k8s.io"),
    ("IngressClass", "networking.k8s.io"),
    ("Lease", "coordination.k8s.io"),
    ("Role", "rbac.authorization.k8s.io"),
    ("RoleBinding", "rbac.authorization.k8s.io"),
    ("ServiceAccount", ""),
    ("Subscription", "operators.coreos.com"),
    // Would otherwise be taken for PersistentVolume.
    ("Volume", ""),
];

/// The group of an `apiVersion`; empty for core.
pub(crate) fn group_of(api_version: &str) -> &str {
    api_version.rsplit_once('/').map_or("", |(group, _)| group)
}

/// The name of a kind, with its group where the plain name belongs to another group.
pub(crate) fn kind_name<'a>(kind: &'a str, group: &str) -> Cow<'a, str> {
    // Only built-in groups have no dot, and built-in kinds have moved between them.
    if !group.contains('.') || group == "events.k8s.io" {
        return kind.into();
    }
    let reserved = || RESERVED.iter().find(|(name, _)| *name == kind);
    let owner = Kind::parse(kind).map(|known| known.resource().group);
    match owner.or_else(|| reserved().map(|(_, group)| *group)) {
        Some(owner) if owner != group => format!("{kind}.{group}").into(),
        _ => kind.into(),
    }
}

/// The name of a kind among all the `(kind, group)` pairs of a cluster: where several groups would share
/// a plain name, the first in alphabetical order keeps it.
pub(crate) fn kind_name_among<'a>(
    kind: &str,
    group: &str,
    mut all: impl Iterator<Item = (&'a str, &'a str)>,
) -> String {
    let name = kind_name(kind, group);
    let is_taken = all.any(|(other, other_group)| {
        other == kind && other_group < group && kind_name(other, other_group) == name
    });
    if is_taken && Kind::parse(kind).is_none() {
        format!("{kind}.{group}")
    } else {
        name.into_owned()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn group_is_appended_when_the_name_clashes_with_a_known_kind() {
        for (kind, group, name) in [
            ("Service", "", "Service"),
            (
                "Service",
                "serving.knative.dev",
                "Service.serving.knative.dev",
            ),
            ("Backup", "velero.io", "Backup"),
            ("Backup", "longhorn.io", "Backup.longhorn.io"),
            ("Volume", "longhorn.io", "Volume.longhorn.io"),
            (
                "Gateway",
                "networking.istio.io",
                "Gateway.networking.istio.io",
            ),
            ("Deployment", "extensions", "Deployment"),
            ("CephCluster", "ceph.rook.io", "CephCluster"),
        ] {
            assert_eq!(kind_name(kind, group), name);
        }
    }

    #[test]
    fn no_two_groups_share_a_name() {
        let all = [
            ("Network", "operator.openshift.io"),
            ("Network", "config.openshift.io"),
            ("Subscription", "messaging.knative.dev"),
            ("Subscription", "operators.coreos.com"),
        ];
        let names = all.map(|(kind, group)| kind_name_among(kind, group, all.into_iter()));
        let expected = [
            "Network.operator.openshift.io",
            "Network",
            "Subscription.messaging.knative.dev",
            "Subscription",
        ];
        assert_eq!(names, expected);
    }
}
