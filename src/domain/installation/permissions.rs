//! What the controller of a default OpenShift GitOps may write, for where the cluster cannot be asked.

use crate::domain::ApiKind;

/// The namespace of the default instance.
pub(crate) const OPENSHIFT_GITOPS: &str = "openshift-gitops";
/// The ServiceAccount of its controller.
pub(crate) const GITOPS_CONTROLLER: &str = "openshift-gitops-argocd-application-controller";
/// The label that makes an instance of OpenShift GitOps an admin of a namespace.
pub(crate) const MANAGED_BY: &str = "argocd.argoproj.io/managed-by";
/// Stands for every resource of an API group.
const ALL: &str = "*";

/// What the controller may write in the whole cluster: API groups, each with its resources.
#[rustfmt::skip]
const EVERYWHERE: &[(&str, &str)] = &[
    ("", "configmaps namespaces persistentvolumeclaims persistentvolumes"),
    ("config.openshift.io", ALL),
    ("console.openshift.io", ALL),
    ("machine.openshift.io", ALL),
    ("machineconfiguration.openshift.io", ALL),
    ("operator.openshift.io", ALL),
    ("operators.coreos.com", ALL),
    ("rbac.authorization.k8s.io", ALL),
    ("storage.k8s.io", ALL),
    ("user.openshift.io", ALL),
];
/// What it may write in a labelled namespace. KubeVirt and External Secrets add their kinds to the
/// `admin` role.
#[rustfmt::skip]
const AS_ADMIN: &[(&str, &str)] = &[
    ("", "pods secrets serviceaccounts services"),
    ("apps", "daemonsets deployments replicasets statefulsets"),
    ("autoscaling", ALL),
    ("batch", ALL),
    ("external-secrets.io", "externalsecrets"),
    ("kubevirt.io", "virtualmachines"),
    ("monitoring.coreos.com", ALL),
    ("networking.k8s.io", "ingresses networkpolicies"),
    ("policy", "poddisruptionbudgets"),
    ("route.openshift.io", "routes"),
];

pub(crate) fn may_write_everywhere(kind: &ApiKind) -> bool {
    lists(EVERYWHERE, kind)
}

/// Whether it is known to get a kind with the label. An operator can add further ones.
pub(crate) fn may_write_as_admin(kind: &ApiKind) -> bool {
    lists(AS_ADMIN, kind)
}

fn lists(table: &[(&str, &str)], kind: &ApiKind) -> bool {
    table.iter().any(|(group, resources)| {
        let mut resources = resources.split(' ');
        *group == kind.group && resources.any(|one| one == ALL || one == kind.plural)
    })
}
