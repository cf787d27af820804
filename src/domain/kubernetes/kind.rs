//! The kinds that the console watches, and their API resources.

/// The API resource of a kind.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Resource {
    /// Kind, such as `Pod`.
    pub kind: &'static str,
    /// API group; empty for core.
    pub group: &'static str,
    /// Preferred version; discovery may report a different one.
    pub version: &'static str,
    /// Plural in paths.
    pub plural: &'static str,
    /// Whether the resource is namespaced.
    pub namespaced: bool,
    /// Whether it is built in, and therefore also served as protobuf.
    pub builtin: bool,
}

macro_rules! kinds {
    ($( $(#[$doc:meta])* $name:ident = $kind:literal, $group:literal, $version:literal, $plural:literal, $namespaced:literal, $builtin:literal; )*) => {
        /// A kind that the console watches.
        #[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
        pub enum Kind { $( $(#[$doc])* $name, )* }

        impl Kind {
            /// All kinds.
            pub const ALL: &'static [Self] = &[ $( Self::$name, )* ];

            /// Parses a kind name, such as `Pod`.
            pub fn parse(kind: &str) -> Option<Self> {
                match kind {
                    $( $kind => Some(Self::$name), )*
                    _ => None,
                }
            }

            /// Returns the API resource of the kind.
            pub const fn resource(self) -> Resource {
                match self {
                    $( Self::$name => Resource { kind: $kind, group: $group, version: $version, plural: $plural, namespaced: $namespaced, builtin: $builtin }, )*
                }
            }
        }
    };
}

kinds! {
    /// Node.
    Node = "Node", "", "v1", "nodes", false, true;
    /// Pod.
    Pod = "Pod", "", "v1", "pods", true, true;
    /// PersistentVolumeClaim.
    Claim = "PersistentVolumeClaim", "", "v1", "persistentvolumeclaims", true, true;
    /// PersistentVolume.
    Volume = "PersistentVolume", "", "v1", "persistentvolumes", false, true;
    /// StorageClass.
    StorageClass = "StorageClass", "storage.k8s.io", "v1", "storageclasses", false, true;
    /// CSIDriver.
    CsiDriver = "CSIDriver", "storage.k8s.io", "v1", "csidrivers", false, true;
    /// CSINode.
    CsiNode = "CSINode", "storage.k8s.io", "v1", "csinodes", false, true;
    /// CSIStorageCapacity.
    StorageCapacity = "CSIStorageCapacity", "storage.k8s.io", "v1", "csistoragecapacities", true, true;
    /// VolumeAttachment.
    VolumeAttachment = "VolumeAttachment", "storage.k8s.io", "v1", "volumeattachments", false, true;
    /// Event. The core group also serves events written through `events.k8s.io`.
    Event = "Event", "", "v1", "events", true, true;
    /// Namespace.
    Namespace = "Namespace", "", "v1", "namespaces", false, true;
    /// ResourceQuota.
    Quota = "ResourceQuota", "", "v1", "resourcequotas", true, true;
    /// LimitRange.
    LimitRange = "LimitRange", "", "v1", "limitranges", true, true;
    /// Deployment.
    Deployment = "Deployment", "apps", "v1", "deployments", true, true;
    /// ReplicaSet.
    ReplicaSet = "ReplicaSet", "apps", "v1", "replicasets", true, true;
    /// StatefulSet.
    StatefulSet = "StatefulSet", "apps", "v1", "statefulsets", true, true;
    /// DaemonSet.
    DaemonSet = "DaemonSet", "apps", "v1", "daemonsets", true, true;
    /// ControllerRevision.
    Revision = "ControllerRevision", "apps", "v1", "controllerrevisions", true, true;
    /// Job.
    Job = "Job", "batch", "v1", "jobs", true, true;
    /// CronJob.
    CronJob = "CronJob", "batch", "v1", "cronjobs", true, true;
    /// PodDisruptionBudget.
    DisruptionBudget = "PodDisruptionBudget", "policy", "v1", "poddisruptionbudgets", true, true;
    /// NetworkPolicy.
    NetworkPolicy = "NetworkPolicy", "networking.k8s.io", "v1", "networkpolicies", true, true;
    /// Service.
    Service = "Service", "", "v1", "services", true, true;
    /// EndpointSlice.
    EndpointSlice = "EndpointSlice", "discovery.k8s.io", "v1", "endpointslices", true, true;
    /// Ingress.
    Ingress = "Ingress", "networking.k8s.io", "v1", "ingresses", true, true;
    /// ConfigMap. Only names and keys are kept; from a live cluster only metadata is read.
    ConfigMap = "ConfigMap", "", "v1", "configmaps", true, true;
    /// Secret. Only names and keys are kept; from a live cluster only metadata is read.
    Secret = "Secret", "", "v1", "secrets", true, true;
    /// KubeVirt VirtualMachine.
    Vm = "VirtualMachine", "kubevirt.io", "v1", "virtualmachines", true, false;
    /// KubeVirt VirtualMachineInstance.
    Vmi = "VirtualMachineInstance", "kubevirt.io", "v1", "virtualmachineinstances", true, false;
    /// KubeVirt migration.
    Migration = "VirtualMachineInstanceMigration", "kubevirt.io", "v1", "virtualmachineinstancemigrations", true, false;
    /// CDI DataVolume.
    DataVolume = "DataVolume", "cdi.kubevirt.io", "v1beta1", "datavolumes", true, false;
    /// Argo CD application.
    App = "Application", "argoproj.io", "v1alpha1", "applications", true, false;
    /// OpenShift cluster version.
    ClusterVersion = "ClusterVersion", "config.openshift.io", "v1", "clusterversions", false, false;
    /// OpenShift ClusterOperator.
    ClusterOperator = "ClusterOperator", "config.openshift.io", "v1", "clusteroperators", false, false;
    /// OpenShift MachineConfigPool.
    MachineConfigPool = "MachineConfigPool", "machineconfiguration.openshift.io", "v1", "machineconfigpools", false, false;
    /// OpenShift route.
    Route = "Route", "route.openshift.io", "v1", "routes", true, false;
    /// LVM storage cluster.
    LvmCluster = "LVMCluster", "lvm.topolvm.io", "v1alpha1", "lvmclusters", true, false;
    /// LVM volume groups of one node.
    LvmNodeStatus = "LVMVolumeGroupNodeStatus", "lvm.topolvm.io", "v1alpha1", "lvmvolumegroupnodestatuses", true, false;
    /// Velero backup.
    Backup = "Backup", "velero.io", "v1", "backups", true, false;
    /// Velero schedule.
    Schedule = "Schedule", "velero.io", "v1", "schedules", true, false;
    /// Velero backup storage location.
    BackupLocation = "BackupStorageLocation", "velero.io", "v1", "backupstoragelocations", true, false;
    /// cert-manager certificate.
    Certificate = "Certificate", "cert-manager.io", "v1", "certificates", true, false;
    /// cert-manager issuer of one namespace.
    Issuer = "Issuer", "cert-manager.io", "v1", "issuers", true, false;
    /// cert-manager issuer for all namespaces.
    ClusterIssuer = "ClusterIssuer", "cert-manager.io", "v1", "clusterissuers", false, false;
    /// cert-manager ACME order.
    Order = "Order", "acme.cert-manager.io", "v1", "orders", true, false;
    /// cert-manager ACME challenge.
    Challenge = "Challenge", "acme.cert-manager.io", "v1", "challenges", true, false;
    /// CertificateSigningRequest.
    SigningRequest = "CertificateSigningRequest", "certificates.k8s.io", "v1", "certificatesigningrequests", false, false;
    /// External secret.
    ExternalSecret = "ExternalSecret", "external-secrets.io", "v1", "externalsecrets", true, false;
    /// Sealed secret.
    SealedSecret = "SealedSecret", "bitnami.com", "v1alpha1", "sealedsecrets", true, false;
    /// Volume snapshot.
    VolumeSnapshot = "VolumeSnapshot", "snapshot.storage.k8s.io", "v1", "volumesnapshots", true, false;
    /// HorizontalPodAutoscaler. Few of its fields are read, so it is kept as JSON.
    Autoscaler = "HorizontalPodAutoscaler", "autoscaling", "v2", "horizontalpodautoscalers", true, false;
    /// KEDA ScaledObject.
    ScaledObject = "ScaledObject", "keda.sh", "v1alpha1", "scaledobjects", true, false;
    /// VerticalPodAutoscaler.
    VerticalAutoscaler = "VerticalPodAutoscaler", "autoscaling.k8s.io", "v1", "verticalpodautoscalers", true, false;
}

impl Kind {
    /// Returns the kind name, such as `PersistentVolumeClaim`.
    pub const fn as_str(self) -> &'static str {
        self.resource().kind
    }

    /// Group and version, as manifests write them.
    pub fn api_version(self) -> String {
        let resource = self.resource();
        if resource.group.is_empty() {
            resource.version.into()
        } else {
            format!("{}/{}", resource.group, resource.version)
        }
    }

    /// Parses a kind as a user types it: the kind name, plural or short name, in any case.
    pub fn typed(name: &str) -> Option<Self> {
        let lower = name.to_lowercase();
        let name = match &*lower {
            "po" => "pod",
            "no" => "node",
            name => name,
        };
        Self::ALL.iter().copied().find(|kind| {
            [kind.short(), kind.resource().plural].contains(&name)
                || kind.as_str().eq_ignore_ascii_case(name)
        })
    }

    /// Plural with group, such as `applications.argoproj.io`.
    pub fn plural_group(self) -> String {
        let resource = self.resource();
        if resource.group.is_empty() {
            resource.plural.into()
        } else {
            format!("{}.{}", resource.plural, resource.group)
        }
    }

    /// Returns the short name used on the command line, such as `pvc`.
    pub const fn short(self) -> &'static str {
        match self {
            Self::Claim => "pvc",
            Self::Volume => "pv",
            Self::StorageClass => "sc",
            Self::Deployment => "deploy",
            Self::ReplicaSet => "rs",
            Self::StatefulSet => "sts",
            Self::DaemonSet => "ds",
            Self::Namespace => "ns",
            Self::DisruptionBudget => "pdb",
            Self::NetworkPolicy => "netpol",
            Self::Service => "svc",
            Self::Ingress => "ing",
            Self::ConfigMap => "cm",
            Self::Secret => "secret",
            Self::App => "app",
            Self::Vm => "vm",
            Self::Vmi => "vmi",
            Self::Migration => "vmim",
            Self::DataVolume => "dv",
            Self::Pod => "pod",
            Self::Node => "node",
            Self::Event => "event",
            Self::Job => "job",
            Self::CronJob => "cronjob",
            Self::Quota => "quota",
            Self::LimitRange => "limits",
            Self::ClusterOperator => "co",
            Self::MachineConfigPool => "mcp",
            Self::Certificate => "cert",
            Self::SigningRequest => "csr",
            Self::BackupLocation => "bsl",
            Self::Autoscaler => "hpa",
            Self::VerticalAutoscaler => "vpa",
            other => other.resource().plural,
        }
    }
}
