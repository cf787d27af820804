//! Updates that sources send to the inventory.

use std::{collections::BTreeMap, sync::Arc};

use super::{Identity, KeyList, SourceId, SourceStatus};
use crate::domain::{
    Freshness, Key, Kind, KindStatus, NodeUsage, Object, PodRow, PodUsage, ProbeState, PveState,
    Text, VolumeUsage, installation::Installation,
};

/// A change of one object, or of the status of a kind. The two travel in one batch, so that a kind
/// is never seen as listed without its objects.
#[derive(Clone, Debug)]
pub enum ObjectChange {
    /// The object was added or modified.
    Put(Object),
    /// The object was deleted.
    Gone(Kind, Key),
    /// A custom object of the named kind was deleted. Dumps can contain kinds that are not watched
    /// live.
    GoneCustom(Text, Key),
    /// A kind was discovered, or its read state changed.
    PutKind(Arc<KindStatus>),
    /// The kind with this name is not served any more.
    GoneKind(Text),
}

/// A message from a source to the owner of the inventory.
#[derive(Clone, Debug)]
pub enum Update {
    /// State of a source.
    Source(SourceId, SourceStatus),
    /// The identity of the cluster and the user.
    Identity(Identity),
    /// Freshness of a kind.
    Freshness(Kind, Freshness),
    /// Objects that changed.
    Changes(Vec<ObjectChange>),
    /// A list is complete: objects of the kind that are not in `keys` have been deleted. With a
    /// namespace, this applies only to that namespace. Applications from an Argo CD API are not
    /// affected.
    Listed {
        /// Kind.
        kind: Kind,
        /// Namespace, or all.
        namespace: Option<Text>,
        /// Keys of the existing objects.
        keys: Vec<Key>,
    },
    /// The complete list of an Argo CD instance's applications. Those not in `keys` have been
    /// deleted.
    AppsListed {
        /// Instance.
        instance: Text,
        /// Keys of the existing applications.
        keys: Vec<Key>,
    },
    /// Rows of the pod table as the server prints them.
    PodRows(Vec<PodRow>),
    /// Usage of all nodes.
    NodeUsage(Vec<NodeUsage>),
    /// Usage of all pods.
    PodUsage(Vec<PodUsage>),
    /// Volume usage on one node.
    NodeFill {
        /// The node whose kubelet reported it.
        node: Text,
        /// PVCs mounted on the node.
        volumes: Vec<VolumeUsage>,
    },
    /// A Proxmox VE installation.
    Proxmox(Text, Arc<PveState>),
    /// Probes.
    Probes(Vec<ProbeState>),
    /// The keys of Sealed Secrets in one namespace.
    SealingKeys(KeyList),
    /// How each Argo CD is set up, by its namespace.
    Installations(BTreeMap<String, Installation>),
    /// Whether the `argocd` command is logged in to another Argo CD.
    ArgoCliElsewhere(bool),
    /// Marks a reason, which is reported next, as a time-out of this program.
    Timeout(Text),
}
