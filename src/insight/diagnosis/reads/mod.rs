//! Plans what to read for a diagnosis beyond the watched objects: logs, ConfigMaps, Secrets, bindings.
//! The caller fetches that and diagnoses again, so rules only read.

mod involved;
mod ready;
mod unread;

use std::{
    collections::BTreeSet,
    iter::{repeat, repeat_n},
};

use super::{Diagnosis, DiagnosisInput, lookup::attachments};
use crate::{
    domain::{ContainerState, Kind, LogKey, LogSize, Pod, Text, distinct},
    insight::{
        graph::{Graph, config_of},
        volumes::waiting::owners_to_read,
    },
    inventory::{DetailKey, Inventory},
};

pub(crate) use ready::{MAX_SAMPLED_PODS, ready_logs, sampled_logs, unread_ready_workloads};
pub(crate) use unread::add_unread;

/// Maximum number of logs that are read whole at once.
const MAX_WHOLE_LOGS: usize = 12;
/// Maximum number of ConfigMaps and Secrets that are read for one diagnosis.
const MAX_CONFIG_OBJECTS: usize = 40;
/// Maximum number of namespaces whose bindings are read for one diagnosis.
const MAX_NAMESPACES: usize = 4;
/// Maximum number of lists that are read for the owners of PVCs.
const MAX_OWNER_LISTS: usize = 40;
/// Phrases of the API server when it denies an identity.
const DENIALS: [&str; 3] = [
    "forbidden: User",
    "system:serviceaccount:",
    "security context constraint",
];

/// What diagnoses need, most important first. It includes what was already read.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Reads {
    /// The logs of the objects that are diagnosed, and of those that their causes lead to.
    pub own_logs: Vec<LogKey>,
    /// The logs of the pods behind the Services that those call.
    pub called_logs: Vec<LogKey>,
    pub details: Vec<DetailKey>,
}

impl Reads {
    /// Plans the reads that could confirm, refute or deepen these diagnoses.
    pub(crate) fn plan<'d>(
        input: &DiagnosisInput<'_>,
        diagnoses: impl IntoIterator<Item = &'d Diagnosis>,
    ) -> Self {
        let graph = Graph::new(input.inventory);
        let mut reads = Self::default();
        for diagnosis in diagnoses {
            reads.add(input, &graph, diagnosis);
        }
        let mut logs = BTreeSet::new();
        reads.own_logs.retain(|key| logs.insert(key.clone()));
        reads.called_logs.retain(|key| logs.insert(key.clone()));
        reads.details = distinct(reads.details).collect();
        reads
    }

    /// Adds only what can outdate the logs that some diagnoses quote: the configuration and the bindings.
    pub(crate) fn add_behind_logs<'d>(
        &mut self,
        inventory: &Inventory,
        diagnoses: impl Iterator<Item = &'d Diagnosis>,
    ) {
        for diagnosis in diagnoses {
            let log = diagnosis.first().and_then(|cause| {
                cause
                    .evidence
                    .iter()
                    .find_map(|evidence| evidence.log.as_ref())
            });
            let pod = log.and_then(|log| inventory.pods.find(&log.namespace, &log.pod));
            self.details.extend(
                pod.into_iter()
                    .flat_map(|pod| config_of(pod.meta.namespace(), &pod.spec))
                    .take(MAX_CONFIG_OBJECTS),
            );
            self.details.extend(permissions(diagnosis));
        }
        self.details = distinct(std::mem::take(&mut self.details)).collect();
    }

    /// Adds the owners of the PVCs that may wait for the guard. No diagnosis asks for them, because such a PVC
    /// looks healthy.
    pub(crate) fn add_owners(&mut self, inventory: &Inventory) {
        let lists = owners_to_read(inventory, inventory.claims.iter().map(|pvc| &**pvc));
        let new = lists.into_iter().filter(|key| !self.details.contains(key));
        let new: Vec<DetailKey> = new.take(MAX_OWNER_LISTS).collect();
        self.details.extend(new);
    }

    /// Returns all logs.
    pub(crate) fn logs(&self) -> impl Iterator<Item = &LogKey> {
        self.own_logs.iter().chain(&self.called_logs)
    }

    /// Returns all logs, each with how much of it is read when the user asks about the object.
    pub(crate) fn sized_logs(&self) -> impl Iterator<Item = (&LogKey, LogSize)> {
        let whole = self.own_logs.len().min(MAX_WHOLE_LOGS);
        let sizes = repeat_n(LogSize::Whole, whole).chain(repeat(LogSize::Recent));
        self.logs().zip(sizes)
    }

    fn add(&mut self, input: &DiagnosisInput<'_>, graph: &Graph<'_>, diagnosis: &Diagnosis) {
        let pods = involved::pods(input.inventory, graph, diagnosis);
        let called = involved::called(input, graph, diagnosis, &pods);
        let evidence = diagnosis.causes.iter().flat_map(|cause| &cause.evidence);
        self.own_logs
            .extend(pods.iter().flat_map(|pod| logs_of(pod)));
        self.own_logs
            .extend(evidence.filter_map(|evidence| evidence.log.clone()));
        self.own_logs.extend(diagnosis.wanted.iter().cloned());
        self.called_logs
            .extend(called.iter().flat_map(|pod| logs_of(pod)));
        let config = pods
            .iter()
            .chain(&called)
            .flat_map(|pod| config_of(pod.meta.namespace(), &pod.spec));
        self.details
            .extend(distinct(config).take(MAX_CONFIG_OBJECTS));
        self.details.extend(permissions(diagnosis));
        let subject = &diagnosis.subject;
        if subject.kind == Kind::Claim.as_str() {
            let pvc = input.inventory.claims.get(&subject.key).map(|pvc| &**pvc);
            self.details
                .extend(owners_to_read(input.inventory, pvc.into_iter()));
        }
        let waiting = pods.iter().filter(|pod| pod.phase == "Pending");
        let networks = waiting.flat_map(|pod| attachments::of(pod));
        self.details
            .extend(networks.map(|network| list(attachments::KIND, &network.key.namespace)));
        if diagnosis.fault
            && involved::objects(diagnosis).any(|object| object.kind == Kind::Node.as_str())
        {
            self.details.push(list("CertificateSigningRequest", ""));
        }
    }
}

/// Returns the current log of each container that runs or has ended. Init containers that are done
/// are left out.
fn logs_of(pod: &Pod) -> impl Iterator<Item = LogKey> {
    let sidecars = pod.init_statuses.iter();
    let sidecars = sidecars.filter(|status| matches!(status.state, ContainerState::Running(_)));
    let started = pod.statuses.iter();
    let started = started.filter(|status| !matches!(status.state, ContainerState::Waiting { .. }));
    started
        .chain(sidecars)
        .map(|status| LogKey::of(&pod.meta.key, &status.name, false))
}

fn list(kind: &str, namespace: &str) -> DetailKey {
    DetailKey::List {
        kind: kind.into(),
        namespace: namespace.into(),
    }
}

/// Returns the bindings and roles that explain a denial in the evidence, if there is one.
fn permissions(diagnosis: &Diagnosis) -> Vec<DetailKey> {
    let evidence = diagnosis.causes.iter().flat_map(|cause| &cause.evidence);
    let denials: Vec<&str> = evidence
        .map(|evidence| evidence.quote.as_str())
        .filter(|quote| DENIALS.iter().any(|phrase| quote.contains(phrase)))
        .collect();
    if denials.is_empty() {
        return Vec::new();
    }
    let named = denials.iter().flat_map(|denial| {
        ["in the namespace ", "system:serviceaccount:"].map(|lead| name_after(denial, lead))
    });
    let own = involved::objects(diagnosis).map(|object| object.key.namespace.clone());
    let namespaces = named.flatten().chain(own).filter(|name| !name.is_empty());
    let namespaces = distinct(namespaces).take(MAX_NAMESPACES);
    namespaces
        .flat_map(|namespace| ["RoleBinding", "Role"].map(|kind| list(kind, &namespace)))
        .chain(["ClusterRoleBinding", "ClusterRole"].map(|kind| list(kind, "")))
        .collect()
}

/// Returns the name of a namespace that follows `lead`, with or without quotes.
fn name_after(text: &str, lead: &str) -> Option<Text> {
    let (_, rest) = text.split_once(lead)?;
    let rest = rest.trim_start_matches(['\\', '"', '\'']);
    let is_end = |c: char| !(c.is_ascii_lowercase() || c.is_ascii_digit() || c == '-');
    rest.split(is_end).next().map(Text::from)
}
