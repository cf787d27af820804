//! Maps each kind to its table.

use std::sync::Arc;

use super::{Inventory, Table};
use crate::domain::{HasMeta, Key, Kind, Object, ObjectRef, Recorder, Workload, WorkloadKind};

/// Generates the methods that work on all tables from one list. Four kinds are workloads; kinds
/// that are not listed are stored as custom objects.
macro_rules! tables {
    (
        nouns { $( $kind:ident => $table:ident; )* }
        workloads { $( $workload:ident => $workloads:ident; )* }
    ) => {
        impl Inventory {
            /// The keys of all objects of a kind.
            pub fn keys_of(&self, kind: Kind) -> Vec<Key> {
                match kind {
                    $( Kind::$kind => keys(&self.$table), )*
                    $( Kind::$workload => keys(&self.$workloads), )*
                    custom => self.custom(custom.as_str()).map_or_else(Vec::new, keys),
                }
            }

            /// Any object by its reference.
            pub fn object(&self, reference: &ObjectRef) -> Option<Object> {
                let key = &reference.key;
                match Kind::parse(&reference.kind) {
                    $( Some(Kind::$kind) => self.$table.get(key).cloned().map(Object::$kind), )*
                    $( Some(Kind::$workload) => self.$workloads.get(key).cloned().map(Object::Workload), )*
                    _ => self.custom(&reference.kind)?.get(key).cloned().map(Object::Custom),
                }
            }

            /// Returns the objects of a namespace, or with `None` all, except events. The empty name
            /// stands for the cluster-scoped objects. Lists that were read on demand are included.
            pub(crate) fn objects_in(&self, namespace: Option<&str>) -> Vec<Object> {
                if namespace.is_none() {
                    self.recorder.cluster();
                }
                let mut all = Vec::new();
                $( if Kind::$kind != Kind::Event {
                    all.extend(rows(&self.$table, namespace).map(Object::$kind));
                } )*
                $( all.extend(rows(&self.$workloads, namespace).map(Object::Workload)); )*
                for table in self.customs.values() {
                    all.extend(rows(table, namespace).map(Object::Custom));
                }
                let listed = self.details.listed_in(namespace);
                let listed = listed.filter(|one| self.object(&one.reference()).is_none());
                all.extend(listed.cloned().map(Object::Custom));
                all
            }

            /// Lets the tables of the kinds that have namespaces report to `recorder`.
            pub(super) fn record_tables(&mut self, recorder: &Recorder) {
                $( if Kind::$kind.resource().namespaced {
                    self.$table.recorder = recorder.of_kind(Kind::$kind);
                } )*
                $( self.$workloads.recorder = recorder.of_kind(Kind::$workload); )*
            }

            /// Workloads of one of the four kinds.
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
                        let is_new_kind = !self.customs.contains_key(&object.kind);
                        let table = self.customs.entry(object.kind.clone()).or_default();
                        table.put(object);
                        // Asking for a kind is not recorded, so every result may depend on it.
                        if is_new_kind {
                            self.changes.record_global();
                        }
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

fn rows<T: HasMeta>(table: &Table<T>, namespace: Option<&str>) -> impl Iterator<Item = Arc<T>> {
    let rows: Vec<Arc<T>> = match namespace {
        Some(namespace) => table.in_namespace(namespace).cloned().collect(),
        None => table.iter().cloned().collect(),
    };
    rows.into_iter()
}
