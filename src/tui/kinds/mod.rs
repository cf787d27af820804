//! The description of each kind: its columns, and what its details add to them. A column says
//! whether the details and the reports show it too.
//!
//! Neighbours, metadata and events need no description, and neither does a kind whose manifest is
//! shown instead.

mod alerts;
pub(super) mod argocd;
mod cluster;
mod columns;
pub(super) mod containers;
mod history;
mod hosts;
mod incidents;
mod journal;
mod network;
mod nodes;
mod other;
mod pods;
mod policy;
mod probes;
mod proxmox;
pub(super) mod report;
mod server;
mod status;
mod storage;
mod timeline;
mod trends;
mod usage;
mod vms;
mod workloads;

pub(crate) use argocd::{app_level, destination_namespace, health_label, operation_label};
pub(crate) use hosts::{pve_level, used_fraction};
pub(crate) use incidents::{concerns, incident_level, namespace_of};
pub(super) use other::stored_fields;
pub(crate) use proxmox::{guests::guest_level, storages::storage_fill, tasks::describe_task};
pub(super) use server::server_list;
pub(crate) use status::state_at;
pub(crate) use storage::{claim_level, claim_status};
pub(crate) use vms::VmStatus;

use super::{
    detail::builder::Lines,
    table::{
        id::TableId,
        rows::{List, Listing},
        spec::TableSpec,
    },
};
use crate::{
    domain::{Object, ObjectRef},
    insight::alerts::is_alert,
};

/// Creates an empty row list for a table. `is_brief` selects the server-side table that is shown
/// while the full pods load, or one row for each rule in place of its findings.
pub(super) fn row_list(view: TableId, is_brief: bool) -> Box<dyn Listing> {
    fn of<T: Send + Sync>(spec: &'static TableSpec<T>, view: TableId) -> Box<dyn Listing> {
        Box::new(List::new(spec, view))
    }
    match view {
        TableId::Nodes => of(&nodes::NODES, view),
        TableId::Hosts => of(&hosts::HOSTS, view),
        TableId::Incidents => of(&incidents::INCIDENTS, view),
        TableId::Symptoms => of(&incidents::SYMPTOMS, view),
        TableId::Alerts => of(&alerts::ALERTS, view),
        TableId::Timeline => of(&timeline::CHANGES, view),
        TableId::History => of(&history::HISTORY, view),
        TableId::Journal => of(&journal::RECORDS, view),
        TableId::Findings if is_brief => of(&policy::RULES, view),
        TableId::Findings => of(&policy::FINDINGS, view),
        TableId::Events => of(&cluster::EVENTS, view),
        TableId::Namespaces => of(&cluster::NAMESPACES, view),
        TableId::Services => of(&network::SERVICES, view),
        TableId::Ingresses => of(&network::INGRESSES, view),
        TableId::Quotas => of(&cluster::QUOTAS, view),
        TableId::Policies => of(&network::POLICIES, view),
        TableId::Pods if is_brief => of(&pods::EARLY_PODS, view),
        TableId::Pods => of(&pods::PODS, view),
        TableId::Containers => of(&containers::CONTAINERS, view),
        TableId::Deployments
        | TableId::ReplicaSets
        | TableId::StatefulSets
        | TableId::DaemonSets => of(&workloads::WORKLOADS, view),
        TableId::Jobs => of(&workloads::JOBS, view),
        TableId::CronJobs => of(&workloads::CRON_JOBS, view),
        TableId::Budgets => of(&workloads::BUDGETS, view),
        TableId::Apps => of(&argocd::APPS, view),
        TableId::Claims => of(&storage::CLAIMS, view),
        TableId::Volumes => of(&storage::VOLUMES, view),
        TableId::Classes => of(&storage::CLASSES, view),
        TableId::Vms => of(&vms::VMS, view),
        TableId::Guests => of(&proxmox::guests::GUESTS, view),
        TableId::Tasks => of(&proxmox::tasks::TASKS, view),
        TableId::PveStorages => of(&proxmox::storages::STORAGES, view),
        TableId::Probes => of(&probes::PROBES, view),
        TableId::Custom(_) | TableId::Stored => of(&other::OTHERS, view),
        TableId::Server => server_list(&[]),
    }
}

/// Whether the details show the fields of an object's manifest, because its kind has no
/// description, or one that covers only its state.
pub(super) const fn shows_manifest(object: &Object) -> bool {
    matches!(
        object,
        Object::Custom(_)
            | Object::ConfigMap(_)
            | Object::Secret(_)
            | Object::CsiDriver(_)
            | Object::CsiNode(_)
            | Object::StorageCapacity(_)
            | Object::VolumeAttachment(_)
            | Object::LimitRange(_)
            | Object::EndpointSlice(_)
            | Object::Revision(_)
            | Object::Event(_)
            | Object::NetworkPolicy(_)
            | Object::DisruptionBudget(_)
    )
}

impl Lines<'_> {
    /// Adds the description of a Kubernetes object. That of an application needs more than the
    /// object: see [`Self::app`].
    pub(super) fn describe(&mut self, object: &Object) {
        match object {
            Object::Pod(pod) => self.pod(pod),
            Object::Node(node) => self.node(node),
            Object::Workload(workload) => self.workload(workload),
            Object::Job(job) => self.job(job),
            Object::CronJob(job) => self.cron_job(job),
            Object::DisruptionBudget(budget) => self.budget(budget),
            Object::Claim(claim) => self.claim(claim),
            Object::Volume(volume) => self.volume(volume),
            Object::StorageClass(class) => self.class(class),
            Object::Service(service) => self.service(service),
            Object::Ingress(ingress) => self.ingress(ingress),
            Object::NetworkPolicy(policy) => self.network_policy(policy),
            Object::Namespace(namespace) => self.namespace(namespace),
            Object::Quota(quota) => self.quota(quota),
            Object::Vm(vm) => self.vm(vm),
            Object::Vmi(vmi) => self.vmi(vmi),
            Object::Migration(migration) => self.migration(migration),
            Object::DataVolume(volume) => self.data_volume(volume),
            _ => self.other(object),
        }
    }

    /// Adds the description of something that is not in Kubernetes. Returns whether it is such.
    pub(super) fn describe_external(&mut self, object: &ObjectRef) -> bool {
        match &*object.kind {
            _ if is_alert(object) => self.alerts(object),
            _ if object.is_guest() => self.guest(object),
            "pve-node" => self.pve_node(object),
            "storage" => self.pve_storage(object),
            "probe" => self.probe(object),
            _ => return false,
        }
        true
    }
}
