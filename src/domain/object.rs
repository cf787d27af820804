//! The enum of all object types that sources produce.

use std::sync::Arc;

use super::*;

/// Defines `Object` from the kinds that have their own struct. Four kinds share `Workload`; kinds
/// without a struct are `Custom`.
macro_rules! objects {
    ($( $kind:ident($noun:ident) )*) => {
        /// One object of any kind.
        #[derive(Clone, Debug, PartialEq)]
        #[allow(missing_docs)] // each variant is named after its kind
        pub enum Object {
            $( $kind(Arc<$noun>), )*
            Workload(Arc<Workload>),
            Custom(Arc<Custom>),
        }

        impl Object {
            /// Returns the object's metadata.
            pub fn meta(&self) -> &Meta {
                match self {
                    $( Self::$kind(object) => &object.meta, )*
                    Self::Workload(object) => &object.meta,
                    Self::Custom(object) => &object.meta,
                }
            }

            /// Returns the kind name, such as `Deployment`.
            pub fn kind(&self) -> &str {
                match self {
                    $( Self::$kind(_) => Kind::$kind.as_str(), )*
                    Self::Workload(object) => object.kind.kind().as_str(),
                    Self::Custom(object) => &object.kind,
                }
            }
        }
    };
}

objects! {
    Node(Node)
    Pod(Pod)
    Claim(Claim)
    Volume(Volume)
    StorageClass(StorageClass)
    CsiDriver(CsiDriver)
    CsiNode(CsiNode)
    StorageCapacity(StorageCapacity)
    VolumeAttachment(VolumeAttachment)
    Event(Event)
    Namespace(Namespace)
    Quota(Quota)
    LimitRange(LimitRange)
    Revision(Revision)
    Job(Job)
    CronJob(CronJob)
    DisruptionBudget(DisruptionBudget)
    NetworkPolicy(NetworkPolicy)
    Service(Service)
    EndpointSlice(EndpointSlice)
    Ingress(Ingress)
    ConfigMap(ConfigObject)
    Secret(ConfigObject)
    Vm(Vm)
    Vmi(Vmi)
    Migration(Migration)
    DataVolume(DataVolume)
    App(App)
}

/// Implements `reference` for each struct that has the same name as its `Kind` variant.
macro_rules! references {
    ($( $noun:ident )*) => {
        $(
            impl $noun {
                /// Returns a reference to the object.
                pub fn reference(&self) -> ObjectRef {
                    Kind::$noun.at(&self.meta.key)
                }
            }
        )*
    };
}

references! {
    Node Pod Claim Volume StorageClass CsiDriver CsiNode VolumeAttachment Namespace Job Service Vm Vmi
    Migration DataVolume App
}

impl Object {
    /// Returns a reference to the object.
    pub fn reference(&self) -> ObjectRef {
        ObjectRef::at(self.kind(), &self.meta().key)
    }
}

impl WorkloadKind {
    /// Returns the corresponding API kind.
    pub const fn kind(self) -> Kind {
        match self {
            Self::Deployment => Kind::Deployment,
            Self::ReplicaSet => Kind::ReplicaSet,
            Self::StatefulSet => Kind::StatefulSet,
            Self::DaemonSet => Kind::DaemonSet,
        }
    }
}
