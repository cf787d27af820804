//! Groups failing objects by their root cause: one cause is one incident.

use std::collections::{BTreeMap, BTreeSet};

use rustc_hash::{FxHashMap, FxHashSet};

use super::{
    Consequence, Incident, Severity,
    expected::Expected,
    is_known_cause,
    provider::{self, Provider},
};
use crate::{
    domain::{AppResource, CompactSort, Kind, Object, ObjectRef, Text, Time},
    insight::{
        Level,
        diagnosis::{Cause, Diagnosis, Evidence, causes, confidence, same_unpack},
        graph::Graph,
        health::{
            pve_health::{self, HostFault},
            runs,
        },
        maintenance::Maintenance,
        symptoms::Symptom,
    },
    inventory::Inventory,
};

/// The cause of a symptom that has no diagnosis.
pub(super) const UNEXPLAINED: &str = "trouble";
/// Below this confidence a cause is a guess, and no other objects are grouped under it.
const MIN_ROOT_CONFIDENCE: f64 = confidence::POSSIBLE;

/// Builds incidents from symptoms and their diagnoses.
pub(super) struct IncidentBuilder<'a> {
    inventory: &'a Inventory,
    /// The objects that fail, and their workloads.
    failing: FxHashSet<ObjectRef>,
    /// Keyed by the place of the fix and the cause.
    groups: BTreeMap<(Place, Text), Group>,
    maintenances: Vec<(Expected<'a>, Group)>,
}

/// Where a cause has to be fixed.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
enum Place {
    Object(ObjectRef),
    Provider(Provider),
}

#[derive(Clone)]
struct Group {
    incident: Incident,
    /// The affected objects in the order they were found; may contain duplicates.
    affected: Vec<ObjectRef>,
    /// The object on which the cause shows: that of its best evidence.
    site: ObjectRef,
    /// The roots of the subject's other causes.
    suspects: Vec<ObjectRef>,
    /// The objects whose incident would explain this one.
    leads_to: Vec<ObjectRef>,
}

impl<'a> IncidentBuilder<'a> {
    pub(super) fn new<'s>(
        inventory: &'a Inventory,
        failing: impl Iterator<Item = &'s ObjectRef>,
    ) -> Self {
        let failing = failing.flat_map(|object| [inventory.workload_of(object), object.clone()]);
        Self {
            inventory,
            failing: failing.collect(),
            groups: BTreeMap::new(),
            maintenances: Vec::new(),
        }
    }

    /// Creates an incident for each maintenance.
    pub(super) fn begin_maintenances(&mut self, now: Time) {
        let inventory = self.inventory;
        for maintenance in Maintenance::all(inventory) {
            let group = Group::alone(Incident::of_maintenance(&maintenance, inventory));
            let expected = Expected {
                maintenance,
                inventory,
                now,
            };
            self.maintenances.push((expected, group));
        }
    }

    /// Adds a symptom to the maintenance that was expected to cause it. Returns whether there is one.
    pub(super) fn add_if_expected(
        &mut self,
        symptom: &Symptom,
        diagnosis: Option<&Diagnosis>,
    ) -> bool {
        let mut all = self.maintenances.iter_mut();
        let Some((_, group)) = all.find(|(expected, _)| expected.includes(symptom, diagnosis))
        else {
            return false;
        };
        group.affected.push(symptom.object.clone());
        true
    }

    /// Creates an incident for a symptom whose cause is unknown.
    pub(super) fn add_unexplained(&mut self, symptom: &Symptom) {
        let object = &symptom.object;
        let cause = Text::from(UNEXPLAINED);
        let incident = Incident {
            id: format!("{}:{}", object.short(), symptom.what).into(),
            severity: severity(symptom),
            title: format!("{} {}", label(object), symptom.what),
            root: object.clone(),
            cause: cause.clone(),
            confidence: 1.0,
            since: symptom.since,
            evidence: symptom.why.clone(),
            holds_up: Vec::new(),
            subject: object.clone(),
        };
        self.groups
            .entry((Place::Object(object.clone()), cause))
            .or_insert(Group::alone(incident));
    }

    /// Adds a symptom to the incident of the root cause that its diagnosis found.
    pub(super) fn add(&mut self, symptom: &Symptom, diagnosis: &Diagnosis) {
        let object = &symptom.object;
        let Some(first) = diagnosis.first() else {
            return self.add_unexplained(symptom);
        };
        // a PVC that waits for its pod is blocked by whatever blocks the pod
        let mut pod_causes = diagnosis.causes[1..]
            .iter()
            .filter(|cause| cause.object == first.object || cause.object.kind == "Node");
        let first = match pod_causes.next() {
            Some(of_pod) if first.id == causes::WAIT_FOR_FIRST_CONSUMER_CONSUMER_UNSCHEDULABLE => {
                of_pod
            }
            _ => first,
        };
        let own = HostFault::of(symptom).and_then(|fault| {
            diagnosis
                .causes
                .iter()
                .find(|cause| cause.id == fault.cause())
        });
        let first = own
            .or_else(|| of_guest(symptom, diagnosis))
            .unwrap_or(first);
        // the reason a pod fails may be a guess, but the fact that this pod fails is not
        let is_root =
            first.confidence >= MIN_ROOT_CONFIDENCE || self.failing.contains(&first.object);
        let root = if is_root { &first.object } else { object };
        // replicas with the same failure form one incident, which continues when one of them is
        // replaced
        let workload = self.inventory.workload_of(root);
        let evidence = || {
            first
                .evidence
                .first()
                .map_or_else(String::new, Evidence::alone)
        };
        let provider = provider::of(self.inventory, first);
        let place = provider.map_or_else(|| Place::Object(workload.clone()), Place::Provider);
        let site = first.evidence.first().map_or(root, |item| &item.object);
        let group = self
            .groups
            .entry((place, first.id.clone()))
            .or_insert_with(|| Group {
                incident: Incident {
                    id: format!("{}:{}", workload.short(), first.id).into(),
                    severity: severity(symptom),
                    title: title(self.inventory, first),
                    root: root.clone(),
                    cause: first.id.clone(),
                    confidence: first.confidence,
                    since: symptom.since,
                    evidence: evidence(),
                    holds_up: Vec::new(),
                    subject: object.clone(),
                },
                affected: Vec::new(),
                site: site.clone(),
                leads_to: leads_to(self.inventory, first),
                suspects: diagnosis
                    .causes
                    .iter()
                    .map(|cause| cause.object.clone())
                    // The resources of an Application may each fail for a reason of their own.
                    .filter(|other| {
                        other != root && (object.kind != "Application" || root == object)
                    })
                    .collect(),
            });
        let incident = &mut group.incident;
        incident.severity = incident.severity.max(severity(symptom));
        incident.since = incident.since.into_iter().chain(symptom.since).min();
        // an application's diagnosis lists the failures of all its resources, also those of other incidents
        let preference =
            |subject: &ObjectRef, confidence: f64| (subject.kind != "Application", confidence);
        if preference(object, first.confidence) > preference(&incident.subject, incident.confidence)
            && self.inventory.workload_of(&incident.root) == workload
        {
            incident.confidence = first.confidence;
            incident.title = title(self.inventory, first);
            incident.evidence = evidence();
            incident.subject = object.clone();
        }
        group.affected.push(object.clone());
        // several cordoned nodes that keep one pod out are one incident
        if root.kind == "Node" && object.kind == "Pod" && first.id == causes::NODE_CORDONED {
            let nodes = first.evidence.iter().map(|item| &item.object);
            group.affected.extend(
                nodes
                    .filter(|object_ref| object_ref.kind == "Node")
                    .cloned(),
            );
        }
    }

    /// The incidents, the worst first.
    pub(super) fn finish(self) -> Vec<Incident> {
        let mut groups: Vec<Group> = self.groups.into_values().collect();
        // an object's most certain cause absorbs the others, so it must come first
        groups.compact_sort_by(|a, b| {
            let is_service = |group: &Group| group.incident.root.kind == "Service";
            let by_rank = rank(&b.incident).total_cmp(&rank(&a.incident));
            by_rank.then(is_service(a).cmp(&is_service(b)))
        });
        let maintenances = self.maintenances.into_iter();
        groups.splice(0..0, maintenances.map(|(_, group)| group));
        let mut merged: Vec<Group> = Vec::new();
        let mut explained: FxHashMap<ObjectRef, usize> = FxHashMap::default();
        let mut by_site: FxHashMap<ObjectRef, usize> = FxHashMap::default();
        let mut by_namespace: FxHashMap<Text, usize> = FxHashMap::default();
        let mut by_whole: FxHashMap<ObjectRef, usize> = FxHashMap::default();
        let graph = Graph::new(self.inventory);
        for group in groups {
            let incident = &group.incident;
            let parts = std::iter::once(&incident.subject).chain(&group.affected);
            let wholes: BTreeSet<_> = parts.map(|part| whole_of(self.inventory, part)).collect();
            let is_other = |at: &usize| {
                let other = &merged[*at].incident;
                if other.root == incident.root {
                    is_workload(&incident.root)
                        && (rank(incident) < confidence::LIKELY
                            || is_lead(incident)
                            || [incident, other]
                                .iter()
                                .any(|one| one.cause == causes::VIRT_HANDLER_NOT_RUNNING))
                } else {
                    other.confidence >= incident.confidence
                }
            };
            // An operator's resource has several pods, which can fail for different reasons.
            let is_one_of_many = group.site.kind == "Pod"
                && incident.root != group.site
                && self.inventory.workload_of(&group.site) == group.site;
            let failing = if is_one_of_many {
                &group.site
            } else {
                &incident.root
            };
            let same_site = if only_quotes(incident) {
                by_site.get(&group.site)
            } else {
                None
            };
            let parent = same_site.copied().or_else(|| {
                let objects = std::iter::once(failing).chain(&group.leads_to);
                objects
                    .filter_map(|object| explained.get(object).copied())
                    .find(is_other)
            });
            let parent = parent.or_else(|| {
                let pods = pods_of_unexplained_service(self.inventory, &graph, incident);
                pods.iter().find_map(|pod| explained.get(pod).copied())
            });
            let parent = parent.or_else(|| {
                if wholes.len() != 1 {
                    return None;
                }
                let whole = wholes.first()?.as_ref()?;
                let at = *by_whole.get(whole)?;
                is_same_failure(whole, incident, &merged[at].incident).then_some(at)
            });
            let parent = parent.filter(|at| group.may_join(&merged[*at].incident));
            let at = match parent {
                Some(at) => {
                    let parent = &mut merged[at];
                    parent.incident.severity = parent.incident.severity.max(incident.severity);
                    parent.affected.extend(group.affected.iter().cloned());
                    at
                }
                // errors in a ready pod's log usually come from another failure in the same
                // namespace
                None if incident.cause == causes::RECURRING_ERROR
                    && by_namespace.contains_key(&incident.root.key.namespace) =>
                {
                    continue;
                }
                None => {
                    if !only_quotes(incident) {
                        by_site.entry(group.site.clone()).or_insert(merged.len());
                    }
                    merged.push(group.clone());
                    merged.len() - 1
                }
            };
            if incident.cause != causes::RECURRING_ERROR {
                by_namespace
                    .entry(incident.root.key.namespace.clone())
                    .or_insert(at);
            }
            for whole in wholes.into_iter().flatten() {
                by_whole.entry(whole).or_insert(at);
            }
            let own = is_workload(&incident.root).then(|| incident.root.clone());
            for object in group.affected.into_iter().chain(own) {
                explained.entry(object).or_insert(at);
            }
        }
        let finished = merged.into_iter().map(|mut group| {
            let suspects = std::mem::take(&mut group.suspects);
            (group.finish(), suspects)
        });
        let mut incidents: Vec<_> = finished.collect();
        // A forecast rests on samples, and the kubelet takes none while the pod crashes.
        let full = incidents
            .iter()
            .filter(|(incident, _)| incident.cause == causes::DISK_FULL);
        let full = BTreeSet::from_iter(full.map(|(incident, _)| incident.root.clone()));
        incidents.retain(|(incident, _)| {
            incident.cause != causes::VOLUME_FILLING_UP || !full.contains(&incident.root)
        });
        incidents.compact_sort_by_cached_key(|(incident, _)| {
            let weight = (
                incident.severity,
                incident.confidence >= confidence::LIKELY && incident.cause != UNEXPLAINED,
                incident.blocked(),
            );
            (
                std::cmp::Reverse(weight),
                std::cmp::Reverse(incident.confidence.to_bits()),
                incident.since,
                incident.id.clone(),
            )
        });
        causes_first(incidents)
    }
}

/// Returns the cause of a guest's symptom. Its failed backup is an incident of its own, unless the cause
/// that quotes the task is another fault.
fn of_guest<'d>(symptom: &Symptom, diagnosis: &'d Diagnosis) -> Option<&'d Cause> {
    let quotes_backup = |cause: &Cause| {
        let mut tasks = cause
            .evidence
            .iter()
            .filter(|item| item.object.kind == "task");
        tasks.any(|item| item.object.key.name.contains(":vzdump:"))
    };
    if !symptom.object.is_guest() {
        return None;
    }
    let mut causes = diagnosis.causes.iter();
    if pve_health::is_failed_backup(symptom) {
        causes.find(|cause| cause.id == causes::PVE_BACKUP_FAILED || quotes_backup(cause))
    } else {
        causes.find(|cause| cause.id != causes::PVE_BACKUP_FAILED)
    }
}

/// Returns the VM, or the run of a pipeline, that an object is or is a part of.
fn whole_of(inventory: &Inventory, object: &ObjectRef) -> Option<ObjectRef> {
    let vm = inventory.vm_key_of(object).map(|key| Kind::Vm.at(&key));
    vm.or_else(|| runs::outermost(inventory, object))
}

/// Whether an incident of a part adds nothing to a more certain one of the same whole. A run fails
/// once, but a VM can have several faults.
fn is_same_failure(whole: &ObjectRef, part: &Incident, known: &Incident) -> bool {
    whole.kind != Kind::Vm.as_str()
        || only_quotes(part)
        || part.cause == known.cause
        || part.root == known.root && part.cause == causes::VM_CRASHED
        || [part, known]
            .iter()
            .any(|one| one.subject.kind == Kind::Migration.as_str())
}

/// Returns the objects that a cause only points to: the resources of an Application that is merely
/// unhealthy, the server that refuses a client, and the other side of a failed bundle unpack.
fn leads_to(inventory: &Inventory, cause: &Cause) -> Vec<ObjectRef> {
    match (&*cause.id, inventory.object(&cause.object)) {
        (
            causes::RESOURCE_HEALTH_DEGRADED | causes::APP_STUCK_PROGRESSING | causes::UNEXPLAINED,
            Some(Object::App(app)),
        ) => app.resources.iter().map(AppResource::reference).collect(),
        (causes::DEPENDENCY_REFUSED, _) => cause
            .evidence
            .iter()
            .map(|item| inventory.workload_of(&item.object))
            .collect(),
        _ => same_unpack(inventory, &cause.object),
    }
}

/// Returns the pods and the workloads behind a Service for which no cause of its own was found.
fn pods_of_unexplained_service(
    inventory: &Inventory,
    graph: &Graph<'_>,
    incident: &Incident,
) -> Vec<ObjectRef> {
    if incident.root.kind != "Service" || !only_quotes(incident) {
        return Vec::new();
    }
    let pods = graph.pods_behind(&incident.root.key);
    let pods = pods
        .iter()
        .filter(|pod| !pod.is_ready())
        .map(|pod| pod.reference());
    pods.flat_map(|pod| [inventory.workload_of(&pod), pod])
        .collect()
}

/// Moves an incident ahead of a less certain one whose diagnosis suspects its root.
fn causes_first(sorted: Vec<(Incident, Vec<ObjectRef>)>) -> Vec<Incident> {
    let roots = sorted.iter().enumerate().rev();
    let position: FxHashMap<_, _> = roots
        .map(|(at, (incident, _))| (&incident.root, at))
        .collect();
    // Each incident is listed at its own place, or just before the first that suspects it.
    let mut places: Vec<_> = (0..sorted.len()).map(|at| (at, true)).collect();
    for (at, (effect, suspects)) in sorted.iter().enumerate() {
        for &other in suspects.iter().filter_map(|root| position.get(root)) {
            let (suspect, _) = &sorted[other];
            if rank(suspect) > rank(effect) {
                places[other] = places[other].min((at, false));
            }
        }
    }
    let mut placed: Vec<_> = places.into_iter().zip(sorted).collect();
    placed.compact_sort_by_key(|(place, _)| *place);
    placed
        .into_iter()
        .map(|(_, (incident, _))| incident)
        .collect()
}

/// Whether the cause of an incident is only a difference from what works.
fn is_lead(incident: &Incident) -> bool {
    matches!(
        &*incident.cause,
        causes::CHANGED_BY_ADMISSION | causes::CHANGED_BY_ROLLOUT | causes::NODE_DIFFERS
    )
}

/// Whether an incident only repeats what its object reports.
fn only_quotes(incident: &Incident) -> bool {
    !is_known_cause(&incident.cause) || incident.cause == causes::RESOURCE_HEALTH_DEGRADED
}

impl Group {
    fn alone(incident: Incident) -> Self {
        Self {
            site: incident.root.clone(),
            incident,
            affected: Vec::new(),
            suspects: Vec::new(),
            leads_to: Vec::new(),
        }
    }

    /// A maintenance takes only what merely reports its pods, or cannot reach them. It must hide no fault.
    fn may_join(&self, other: &Incident) -> bool {
        let incident = &self.incident;
        let is_failing_itself = |object: &ObjectRef| {
            let kinds = [Kind::Pod, Kind::Node, Kind::Claim, Kind::Volume];
            kinds.iter().any(|kind| object.kind == kind.as_str())
        };
        let mut objects = self.affected.iter().chain([&incident.root]);
        let only_reports = only_quotes(incident) && !objects.any(is_failing_itself);
        !incident.is_maintenance()
            && (!other.is_maintenance()
                || only_reports
                || incident.cause == causes::DEPENDENCY_REFUSED)
    }

    fn finish(self) -> Incident {
        let mut incident = self.incident;
        if incident.cause == causes::NODE_RETURNED || incident.is_maintenance() {
            incident.severity = Severity::Warning;
        }
        let mut seen = BTreeSet::from([incident.root.clone()]);
        for object in self
            .affected
            .into_iter()
            .filter(|object| seen.insert(object.clone()))
        {
            match incident
                .holds_up
                .iter_mut()
                .find(|same| same.kind == object.kind)
            {
                Some(same) => same.objects.push(object),
                None => incident.holds_up.push(Consequence {
                    kind: object.kind.clone(),
                    objects: vec![object],
                }),
            }
        }
        incident
    }
}

/// Whether a cause shows only in the log of a container that ended, and the pod is ready again.
pub(super) fn is_past(inventory: &Inventory, cause: &Cause) -> bool {
    let logs = || {
        cause
            .evidence
            .iter()
            .filter_map(|evidence| evidence.log.as_ref())
    };
    logs().next().is_some_and(|first| {
        let pod = inventory.pods.find(&first.namespace, &first.pod);
        pod.is_some_and(|pod| pod.is_ready())
            && logs().all(|log| log.previous || log.pod != first.pod)
    })
}

/// The title of a cause, which says so if the cause may be gone.
fn title(inventory: &Inventory, cause: &Cause) -> String {
    if is_past(inventory, cause) {
        format!("{} (at the last crash; ready now)", cause.title)
    } else {
        cause.title.clone()
    }
}

/// Returns the confidence in an incident's cause, or 0 if the cause is unknown.
fn rank(incident: &Incident) -> f64 {
    if is_known_cause(&incident.cause) {
        incident.confidence
    } else {
        0.0
    }
}

fn is_workload(object: &ObjectRef) -> bool {
    matches!(
        &*object.kind,
        "Deployment" | "StatefulSet" | "DaemonSet" | "Job" | "CronJob"
    )
}

fn severity(symptom: &Symptom) -> Severity {
    if symptom.level == Level::Critical {
        Severity::Critical
    } else {
        Severity::Warning
    }
}

/// The name of an object at the start of a title.
fn label(object: &ObjectRef) -> String {
    let location = &object.key.namespace;
    let name = &object.key.name;
    match &*object.kind {
        "Application" => format!("{name}:"),
        "Node" => format!("node {name}:"),
        "storage" => format!("storage {name} on {location}:"),
        "pve-node" => format!("host {name}:"),
        _ if object.is_guest() => format!("{} {name}", object.kind),
        _ => object.short(),
    }
}
