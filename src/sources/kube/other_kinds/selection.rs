//! Selects the discovered kinds to watch.

use crate::domain::{ApiKind, Kind, ReadState};

/// Kinds that diagnosis, VM sizes, backups, the guard and upgrades need on every cluster, by plural and group.
const ESSENTIAL: [&str; 19] = [
    "apiservices.apiregistration.k8s.io",
    "ingressclasses.networking.k8s.io",
    "installplans.operators.coreos.com",
    "kubevirts.kubevirt.io",
    "mutatingwebhookconfigurations.admissionregistration.k8s.io",
    "podvolumebackups.velero.io",
    "podvolumerestores.velero.io",
    "restores.velero.io",
    "securitycontextconstraints.security.openshift.io",
    "serviceaccounts",
    "subscriptions.operators.coreos.com",
    "validatingadmissionpolicies.admissionregistration.k8s.io",
    "validatingadmissionpolicybindings.admissionregistration.k8s.io",
    "validatingwebhookconfigurations.admissionregistration.k8s.io",
    "virtualmachineclusterinstancetypes.instancetype.kubevirt.io",
    "virtualmachineinstancetypes.instancetype.kubevirt.io",
    "virtualmachinesnapshotcontents.snapshot.kubevirt.io",
    "virtualmachinesnapshots.snapshot.kubevirt.io",
    "volumesnapshotclasses.snapshot.storage.k8s.io",
];

/// Velero's records of copied volumes. They are evidence of a backup or a restore, and have no status
/// subresource.
const BACKUP_RECORDS: [&str; 4] = [
    "datadownloads.velero.io",
    "datauploads.velero.io",
    "podvolumebackups.velero.io",
    "podvolumerestores.velero.io",
];

/// Runs whose status says whether their failed pods count, although it is no subresource.
const RUN_RECORDS: [&str; 2] = ["builds.build.openshift.io", "workflows.argoproj.io"];

/// Built-in Kubernetes API groups, in addition to those without a dot.
const BUILT_IN: [&str; 17] = [
    "admissionregistration.k8s.io",
    "apiextensions.k8s.io",
    "apiregistration.k8s.io",
    "authentication.k8s.io",
    "authorization.k8s.io",
    "certificates.k8s.io",
    "coordination.k8s.io",
    "discovery.k8s.io",
    "flowcontrol.apiserver.k8s.io",
    "internal.apiserver.k8s.io",
    "networking.k8s.io",
    "node.k8s.io",
    "rbac.authorization.k8s.io",
    "resource.k8s.io",
    "scheduling.k8s.io",
    "storage.k8s.io",
    "storagemigration.k8s.io",
];

/// Groups, or kinds by plural and group, whose objects are large, many, or computed for each request.
const BULKY: [&str; 22] = [
    "apirequestcounts.apiserver.openshift.io",
    "aquasecurity.github.io",
    "ciliumendpoints.cilium.io",
    "ciliumendpointslices.cilium.io",
    "ciliumidentities.cilium.io",
    "ciliumnodes.cilium.io",
    "compliancecheckresults.compliance.openshift.io",
    "controllerconfigs.machineconfiguration.openshift.io",
    "controlplane.operator.openshift.io",
    "custom.metrics.k8s.io",
    "external.metrics.k8s.io",
    "image.openshift.io",
    "metrics.k8s.io",
    "nodenetworkstates.nmstate.io",
    "openreports.io",
    "operators.operators.coreos.com",
    "packages.operators.coreos.com",
    "project.openshift.io",
    "reports.kyverno.io",
    "spdx.softwarecomposition.kubescape.io",
    "template.openshift.io",
    "wgpolicyk8s.io",
];

fn is_among(kind: &ApiKind, names: &[&str]) -> bool {
    names.contains(&kind.group.as_str()) || names.contains(&kind.plural_group().as_str())
}

/// Whether a kind is watched on every cluster, even while it has no objects.
pub(super) fn is_essential(kind: &ApiKind) -> bool {
    is_among(kind, &ESSENTIAL)
}

/// Whether the kind's objects record that Velero copied a volume. There is one per volume and
/// Backup or Restore.
pub(super) fn is_backup_record(kind: &ApiKind) -> bool {
    is_among(kind, &BACKUP_RECORDS)
}

/// Whether only the metadata of the kind's objects is read.
pub(super) fn is_metadata_only(kind: &ApiKind) -> bool {
    &*kind.name == "ServiceAccount" || kind.holds_credentials()
}

/// Returns the query that excludes objects which are only copies. It is empty or begins with `&`.
pub(super) fn filter(kind: &ApiKind) -> &'static str {
    match &*kind.name {
        // OLM copies each CSV into every namespace that its operator watches.
        "ClusterServiceVersion" => "&labelSelector=%21olm.copiedFrom",
        _ => "",
    }
}

/// Returns [`ReadState::Loading`] for a kind that this module should watch, or else the reason why
/// not.
pub(super) fn initial_state(kind: &ApiKind) -> ReadState {
    let reason = if Kind::parse(&kind.name).is_some() {
        return ReadState::Core;
    } else if ApiKind::names_stale_group(&kind.name) && !is_among(kind, &BULKY) {
        return ReadState::Failed("its API server does not answer, so discovery is stale".into());
    } else if !kind.listable {
        "it cannot be listed"
    } else if is_essential(kind) || is_backup_record(kind) {
        return ReadState::Loading;
    } else if kind.holds_credentials() {
        "it may contain secrets"
    } else if is_among(kind, &BULKY) {
        "its objects are large or numerous"
    } else if !kind.group.contains('.') || is_among(kind, &BUILT_IN) {
        "diagnosis does not use it"
    } else if !kind.has_status && !is_among(kind, &RUN_RECORDS) {
        "it has no status subresource"
    } else {
        return ReadState::Loading;
    };
    ReadState::NotWatched(reason.into())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn kinds_with_a_status_are_watched_unless_bulky_or_secret() {
        for (name, group, has_status, is_watched) in [
            ("HTTPRoute", "gateway.networking.k8s.io", true, true),
            ("ServiceAccount", "", false, true),
            ("Backup.longhorn.io", "longhorn.io", true, true),
            ("Backup", "velero.io", true, false),
            ("PodVolumeBackup", "velero.io", false, true),
            ("Build", "build.openshift.io", false, true),
            ("ServiceMonitor", "monitoring.coreos.com", false, false),
            (
                "CustomResourceDefinition",
                "apiextensions.k8s.io",
                true,
                false,
            ),
            (
                "PackageManifest",
                "packages.operators.coreos.com",
                true,
                false,
            ),
            ("OAuthAccessToken", "oauth.openshift.io", true, false),
        ] {
            let kind = ApiKind {
                listable: true,
                has_status,
                ..ApiKind::guessed(name, group)
            };
            assert_eq!(
                initial_state(&kind) == ReadState::Loading,
                is_watched,
                "{name}"
            );
        }
    }
}
