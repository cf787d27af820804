//! Maps each kind to its table.

use super::{Inventory, Table};
use crate::domain::{HasMeta, Key, Kind, Object, ObjectRef, Workload, WorkloadKind};

/// Generates the methods that work on all tables from one list. Four kinds are workloads; kinds
/// that are not listed are stored as custom objects.
macro_rules! tables {
    (
        nouns { $( $kind:ident => $table:ident; )* }
        workloads { $( $workload:ident => $workloads:ident; )* }
    ) => {
        impl Inventory {
            /// The keys of all objects of a kind.
            #[must_use]
            pub fn keys_of(&self, kind: Kind) -> Vec<Key> {
                match kind {
                    $( Kind::$kind => keys(&self.$table), )*
                    $( Kind::$workload => keys(&self.$workloads), )*
                    custom => self.custom(custom.as_str()).map_or_else(Vec::new, keys),
                }
            }

            /// Any object by its reference.
            #[must_use]
            pub fn object(&self, reference: &ObjectRef) -> Option<Object> {
                let key = &reference.key;
                match Kind::parse(&reference.kind) {
                    $( Some(Kind::$kind) => self.$table.get(key).cloned().map(Object::$kind), )*
                    $( Some(Kind::$workload) => self.$workloads.get(key).cloned().map(Object::Workload), )*
                    _ => self.custom(&reference.kind)?.get(key).cloned().map(Object::Custom),
                }
            }

            /// Workloads of one of the four kinds.
            #[must_use]
            pub const fn workloads(&self, kind: WorkloadKind) -> &Table<Workload> {
                match kind {
                    $( WorkloadKind::$workload => &self.$workloads, )*
                }
            }

            /// Inserts an object into its table without updating the indexes.
            pub(super) fn put_plain(&mut self, object: Object) {
                match object {
                    $( Object::$kind(object) => drop(self.$table.put(object)), )*
                    Object::Workload(object) => match object.kind {
                        $( WorkloadKind::$workload => drop(self.$workloads.put(object)), )*
                    },
                    Object::Custom(object) => {
                        let table = self.customs.entry(object.kind.clone()).or_default();
                        drop(table.put(object));
                    }
                }
            }

            /// Removes an object from its table without updating the indexes.
            pub(super) fn take(&mut self, kind: Kind, key: &Key) -> Option<Object> {
                match kind {
                    $( Kind::$kind => self.$table.remove(key).map(Object::$kind), )*
                    $( Kind::$workload => self.$workloads.remove(key).map(Object::Workload), )*
                    custom => {
                        let table = self.customs.get_mut(custom.as_str())?;
                        table.remove(key).map(Object::Custom)
                    }
                }
            }
        }
    };
}

tables! {
    nouns {
        Node => nodes;
        Pod => pods;
        Claim => claims;
        Volume => volumes;
        StorageClass => classes;
        CsiDriver => csi_drivers;
        CsiNode => csi_nodes;
        StorageCapacity => storage_capacities;
        VolumeAttachment => attachments;
        Event => events;
        Namespace => namespaces;
        Quota => quotas;
        LimitRange => limit_ranges;
        Revision => revisions;
        Job => jobs;
        CronJob => cron_jobs;
        DisruptionBudget => budgets;
        NetworkPolicy => network_policies;
        Service => services;
        EndpointSlice => endpoint_slices;
        Ingress => ingresses;
        ConfigMap => config_maps;
        Secret => secrets;
        Vm => vms;
        Vmi => vmis;
        Migration => migrations;
        DataVolume => data_volumes;
        App => apps;
    }
    workloads {
        Deployment => deployments;
        ReplicaSet => replica_sets;
        StatefulSet => stateful_sets;
        DaemonSet => daemon_sets;
    }
}

fn keys<T: HasMeta>(table: &Table<T>) -> Vec<Key> {
    table.keys().cloned().collect()
}
