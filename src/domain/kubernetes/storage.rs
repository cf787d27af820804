//! Storage: PVCs, PVs, StorageClasses and CSI objects.

use crate::domain::{
    Condition, HasMeta, Labels, List, Meta, NodeTerm, Quantity, Selector, Text, Time,
};

/// A PersistentVolumeClaim.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Claim {
    /// Object metadata.
    pub meta: Meta,
    /// StorageClass: `None` means the default one, empty means no class.
    pub class: Option<Text>,
    /// Requested size.
    pub requested: Quantity,
    /// Actual size; zero while unbound.
    pub capacity: Quantity,
    /// Requested access modes (`ReadWriteOnce`, …).
    pub modes: Vec<Text>,
    /// `Filesystem` or `Block`.
    pub volume_mode: Text,
    /// The bound or requested PV; may be empty.
    pub volume: Text,
    /// Selects the PVs that may be bound.
    pub selector: Selector,
    /// Data source.
    pub source: Option<ClaimSource>,
    /// `Pending`, `Bound` or `Lost`.
    pub phase: Text,
    /// Conditions (`Resizing`, `FileSystemResizePending`, …).
    pub conditions: List<Condition>,
    /// Resize status by resource name, such as `NodeResizePending`; may be empty.
    pub resize_status: Text,
}

/// The data source of a PVC.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ClaimSource {
    /// Kind (`VolumeSnapshot`, `PersistentVolumeClaim`, …).
    pub kind: Text,
    /// Name.
    pub name: Text,
}

impl HasMeta for Claim {
    fn meta(&self) -> &Meta {
        &self.meta
    }
}

impl Claim {
    /// Returns the name of the prime PVC, which the KubeVirt importer populates before it rebinds
    /// the PV to this PVC.
    pub fn prime(&self) -> String {
        format!("prime-{}", self.meta.uid)
    }

    /// Returns the StorageClass from the field or the legacy annotation. `None` means the default
    /// one, empty means no class.
    pub fn class_name(&self) -> Option<&Text> {
        self.class.as_ref().or_else(|| {
            self.meta
                .annotations
                .get("volume.beta.kubernetes.io/storage-class")
        })
    }

    /// Returns the node that the scheduler selected for a `WaitForFirstConsumer` PVC.
    pub fn selected_node(&self) -> Option<&Text> {
        self.meta
            .annotations
            .get("volume.kubernetes.io/selected-node")
    }

    /// Returns the provisioner that was asked to provision the PVC.
    pub fn provisioner(&self) -> Option<&Text> {
        self.meta
            .annotations
            .get("volume.kubernetes.io/storage-provisioner")
            .or_else(|| {
                self.meta
                    .annotations
                    .get("volume.beta.kubernetes.io/storage-provisioner")
            })
    }

    /// Access modes as RWX, RWO, ROX and RWOP, joined by commas.
    pub fn short_modes(&self) -> String {
        short_modes(&self.modes)
    }
}

/// Access modes in their short form, joined by commas.
pub(crate) fn short_modes(modes: &[Text]) -> String {
    let short: Vec<&str> = modes
        .iter()
        .map(|mode| match &**mode {
            "ReadWriteMany" => "RWX",
            "ReadWriteOnce" => "RWO",
            "ReadOnlyMany" => "ROX",
            "ReadWriteOncePod" => "RWOP",
            other => other,
        })
        .collect();
    short.join(",")
}

/// A PersistentVolume.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Volume {
    /// Object metadata.
    pub meta: Meta,
    /// StorageClass; may be empty.
    pub class: Text,
    /// Size.
    pub capacity: Quantity,
    /// Access modes.
    pub modes: Vec<Text>,
    /// `Filesystem` or `Block`.
    pub volume_mode: Text,
    /// `Retain`, `Delete` or `Recycle`.
    pub reclaim: Text,
    /// Key and UID of the PVC that it is bound to or reserved for. The UID is empty for a manual
    /// reservation.
    pub claim: Option<(crate::domain::Key, Text)>,
    /// Nodes it can be used on (empty: all).
    pub node_affinity: Vec<NodeTerm>,
    /// The storage backend.
    pub backend: Backend,
    /// `Available`, `Bound`, `Released`, `Failed` or `Pending`.
    pub phase: Text,
    /// Message of the phase; may be empty.
    pub message: Text,
    /// When the phase last changed.
    pub phase_since: Option<Time>,
    /// Mount options.
    pub mount_options: Vec<Text>,
    /// Whether it has `csi.nodeStageSecretRef` or `csi.nodePublishSecretRef`.
    pub has_mount_secret: bool,
}

impl HasMeta for Volume {
    fn meta(&self) -> &Meta {
        &self.meta
    }
}

/// The storage backend of a PV.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum Backend {
    /// A CSI driver.
    Csi {
        /// Driver name.
        driver: Text,
        /// Volume handle.
        handle: Text,
        /// Volume attributes, such as `server` and `share`.
        attributes: Labels,
        /// File system; may be empty.
        fs: Text,
    },
    /// An NFS export: server and path.
    Nfs(Text, Text),
    /// A local path of one node.
    Local(Text),
    /// A host path.
    HostPath(Text),
    /// Anything else.
    #[default]
    Other,
}

impl Backend {
    /// NFS server and path, whether static or by CSI attributes (`server` and `share`).
    pub fn nfs(&self) -> Option<(&str, &str)> {
        match self {
            Self::Nfs(server, path) => Some((server, path)),
            Self::Csi { attributes, .. } => {
                Some((attributes.get("server")?, attributes.get("share")?))
            }
            _ => None,
        }
    }
}

/// A StorageClass.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct StorageClass {
    /// Object metadata.
    pub meta: Meta,
    /// Provisioner.
    pub provisioner: Text,
    /// `Immediate` or `WaitForFirstConsumer`.
    pub binding: Text,
    /// `Delete` or `Retain`.
    pub reclaim: Text,
    /// Whether PVCs can be expanded.
    pub expandable: bool,
    /// Parameters.
    pub parameters: Labels,
    /// Mount options.
    pub mount_options: Vec<Text>,
}

impl HasMeta for StorageClass {
    fn meta(&self) -> &Meta {
        &self.meta
    }
}

impl StorageClass {
    /// Whether this is the default StorageClass.
    pub fn is_default(&self) -> bool {
        self.meta
            .annotations
            .is("storageclass.kubernetes.io/is-default-class", "true")
            || self
                .meta
                .annotations
                .is("storageclass.beta.kubernetes.io/is-default-class", "true")
    }

    /// Whether binding waits for a pod.
    pub fn waits_for_consumer(&self) -> bool {
        &*self.binding == "WaitForFirstConsumer"
    }
}

/// A CSIDriver.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct CsiDriver {
    /// Object metadata. The name is the driver's name.
    pub meta: Meta,
    /// Volumes must be attached before they are mounted.
    pub attach_required: bool,
    /// Publishes CSIStorageCapacity.
    pub storage_capacity: bool,
    /// Which volumes get a pod's `fsGroup`; empty means the default.
    pub fs_group_policy: Text,
}

impl HasMeta for CsiDriver {
    fn meta(&self) -> &Meta {
        &self.meta
    }
}

/// A CSINode: the drivers registered on a node.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct CsiNode {
    /// Object metadata. The name is the node's name.
    pub meta: Meta,
    /// Drivers and how many volumes each may attach there.
    pub drivers: Vec<(Text, Option<i32>)>,
}

impl HasMeta for CsiNode {
    fn meta(&self) -> &Meta {
        &self.meta
    }
}

/// A CSIStorageCapacity: the free space of a StorageClass in one topology segment.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct StorageCapacity {
    /// Object metadata.
    pub meta: Meta,
    /// StorageClass.
    pub class: Text,
    /// Free space.
    pub capacity: Quantity,
    /// Maximum volume size; zero if not reported.
    pub maximum: Quantity,
    /// The nodes that have access to this capacity.
    pub nodes: Selector,
}

impl HasMeta for StorageCapacity {
    fn meta(&self) -> &Meta {
        &self.meta
    }
}

/// A VolumeAttachment.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct VolumeAttachment {
    /// Object metadata.
    pub meta: Meta,
    /// Attacher (driver name).
    pub attacher: Text,
    /// Node.
    pub node: Text,
    /// PV name; empty for inline volumes.
    pub volume: Text,
    /// Whether the volume is attached.
    pub attached: bool,
    /// The attach error; may be empty.
    pub attach_error: Text,
    /// The detach error; may be empty.
    pub detach_error: Text,
}

impl HasMeta for VolumeAttachment {
    fn meta(&self) -> &Meta {
        &self.meta
    }
}
