//! The timeline of changes, and the change that most closely preceded a problem.

mod change;
mod rollouts;

use std::collections::BTreeSet;

use super::graph::{Graph, Relation};
use crate::{
    domain::{
        App, CompactSort, ContainerState, Kind, ObjectRef, Phase, Pod, PveState, PveTask, Text,
        short_revision,
    },
    inventory::Inventory,
};

pub use change::{ChangeKind, TimedChange};

/// The last change before the first symptom.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Suspect {
    /// The change.
    pub change: TimedChange,
    /// Seconds between it and the first symptom.
    pub before: i64,
    /// From 0 to 1: the closer to the symptom, the higher.
    pub confidence: f64,
    /// The sync that triggered the change, if any.
    pub brought_by: Option<TimedChange>,
}

impl Suspect {
    /// Describes the change, as in `deploy/media/sonarr: image 4 → next, synced 3f2c1ab
    /// automatically`. It may contain text from the cluster: sanitize it before display.
    pub(crate) fn describe(&self) -> String {
        let by = self
            .brought_by
            .as_ref()
            .map_or_else(String::new, |sync| format!(", {}", sync.what));
        format!("{}: {}{by}", self.change.object.short(), self.change.what)
    }
}

/// Maximum number of seconds between a sync and a rollout that is attributed to it.
const SYNC_WINDOW_SECS: i64 = 300;
/// Maximum number of related objects. More would add nothing to the timeline of an application with
/// a thousand pods.
const MAX_RELATED: usize = 2000;

/// Returns the changes of an object and its related objects, or of everything, oldest first.
/// `actions` are the entries from the console's own journal.
pub fn timeline(
    inventory: &Inventory,
    subject: Option<&ObjectRef>,
    actions: &[TimedChange],
) -> Vec<TimedChange> {
    let mut out = Vec::new();
    let related = subject.map(|subject| related(&Graph::new(inventory), subject));
    let wanted = |object: &ObjectRef| {
        related
            .as_ref()
            .is_none_or(|related| related.contains(object))
    };
    rollouts::from_replica_sets(inventory, &wanted, &mut out);
    rollouts::from_controller_revisions(inventory, &wanted, &mut out);
    for app in inventory.apps.iter() {
        if wanted(&app.reference()) {
            out.extend(of_application(app));
        }
    }
    for event in inventory.events.iter().filter(|event| event.warning) {
        let object = event.subject();
        if let Some(at) = event.first.or(event.last)
            && wanted(&object)
        {
            let repeats = if event.count > 1 {
                format!(" ×{}", event.count)
            } else {
                String::new()
            };
            out.push(TimedChange {
                at,
                kind: ChangeKind::Event,
                object,
                what: format!("{}{repeats}: {}", event.reason, event.message),
            });
        }
    }
    for pod in inventory.pods.iter() {
        let object = pod.reference();
        if wanted(&object) {
            terminations(pod, &object, &mut out);
        }
    }
    nodes(inventory, &wanted, &mut out);
    tasks(inventory, subject, &mut out);
    out.extend(
        actions
            .iter()
            .filter(|action| wanted(&action.object))
            .cloned(),
    );
    out.compact_sort_by(|a, b| (a.at, &a.object, &a.what).cmp(&(b.at, &b.object, &b.what)));
    out
}

/// Returns the objects whose changes matter to a subject: its owners and their Applications, what
/// it owns or deploys, and the nodes, volumes and configuration that those use.
fn related(graph: &Graph<'_>, subject: &ObjectRef) -> BTreeSet<ObjectRef> {
    let owners = reach(vec![subject.clone()], |object| {
        graph.sources(object, Relation::Owns)
    });
    let apps = owners
        .iter()
        .flat_map(|owner| graph.targets(owner, Relation::DeployedBy));
    let mut starts = graph.sources(subject, Relation::DeployedBy);
    starts.push(subject.clone());
    let used = reach(starts, |object| {
        let relations: &[Relation] = match Kind::parse(&object.kind) {
            Some(Kind::Pod) => &[Relation::RunsOn, Relation::Mounts, Relation::RefersTo],
            Some(Kind::Claim) => &[Relation::RefersTo],
            // What is shared by the cluster would lead to all of it.
            _ if object != subject && object.key.namespace.is_empty() => &[],
            _ => &[Relation::Owns],
        };
        relations
            .iter()
            .flat_map(|relation| graph.targets(object, *relation))
            .collect()
    });
    let pvcs = used.iter().filter(|one| one.kind == Kind::Claim.as_str());
    let users = pvcs.flat_map(|pvc| graph.pods(&graph.sources(pvc, Relation::Mounts)));
    let others = apps.chain(users.map(|pod| pod.reference()));
    others.chain(owners.union(&used).cloned()).collect()
}

/// Returns some objects and all that `next` leads to from them.
fn reach(
    mut pending: Vec<ObjectRef>,
    next: impl Fn(&ObjectRef) -> Vec<ObjectRef>,
) -> BTreeSet<ObjectRef> {
    let mut found: BTreeSet<ObjectRef> = pending.iter().cloned().collect();
    while found.len() < MAX_RELATED
        && let Some(object) = pending.pop()
    {
        pending.extend(
            next(&object)
                .into_iter()
                .filter(|to| found.insert(to.clone())),
        );
    }
    found
}

/// Returns the last change before the first symptom in a timeline; `None` if there is no symptom or
/// nothing changed in the day before it.
pub(crate) fn suspect(changes: &[TimedChange]) -> Option<Suspect> {
    const DAY: i64 = 86_400;
    let first = changes.iter().find(|entry| entry.kind.is_symptom())?;
    let change = changes
        .iter()
        .rev()
        .filter(|entry| entry.at <= first.at)
        .find(|entry| !entry.kind.is_symptom())?;
    let before = first.at.duration_since(change.at).as_secs();
    let confidence = match before {
        ..600 => 0.9,
        600..3600 => 0.7,
        3600..21_600 => 0.4,
        21_600..DAY => 0.2,
        _ => return None,
    };
    let sync = |entry: &&TimedChange| {
        let ahead = change.at.duration_since(entry.at).as_secs();
        entry.kind == ChangeKind::Sync && (-60..=SYNC_WINDOW_SECS).contains(&ahead)
    };
    let brought_by = (change.kind == ChangeKind::Rollout)
        .then(|| changes.iter().rev().find(sync).cloned())
        .flatten();
    Some(Suspect {
        change: change.clone(),
        before,
        confidence,
        brought_by,
    })
}

/// Returns the syncs of an Application, and its errors.
pub(crate) fn of_application(app: &App) -> Vec<TimedChange> {
    let object = app.reference();
    let mut out = Vec::new();
    syncs(app, &object, &mut out);
    operation(app, &object, &mut out);
    out
}

fn syncs(app: &App, object: &ObjectRef, out: &mut Vec<TimedChange>) {
    for entry in &app.history {
        let Some(at) = entry.at else { continue };
        let by = if entry.by.is_empty() {
            "automatically".to_owned()
        } else {
            format!("by {}", entry.by)
        };
        let short = short_revision(&entry.revision);
        out.push(TimedChange {
            at,
            kind: ChangeKind::Sync,
            object: object.clone(),
            what: format!("synced {short} {by}"),
        });
    }
}

/// Adds an Application's failed operation and its error conditions.
fn operation(app: &App, object: &ObjectRef, out: &mut Vec<TimedChange>) {
    if let Some(last_sync) = &app.operation
        && matches!(last_sync.phase, Phase::Failed | Phase::Error)
        && let Some(at) = last_sync.finished.or(last_sync.started)
    {
        let short = short_revision(&last_sync.revision);
        out.push(TimedChange {
            at,
            kind: ChangeKind::Condition,
            object: object.clone(),
            what: format!("sync of {short} failed: {}", last_sync.message),
        });
    }
    for condition in app
        .conditions
        .iter()
        .filter(|condition| condition.kind.ends_with("Error"))
    {
        if let Some(at) = condition.since.time() {
            out.push(TimedChange {
                at,
                kind: ChangeKind::Condition,
                object: object.clone(),
                what: format!("{}: {}", condition.kind, condition.message),
            });
        }
    }
}

fn terminations(pod: &Pod, object: &ObjectRef, out: &mut Vec<TimedChange>) {
    for status in pod.all_statuses() {
        let now = match &status.state {
            ContainerState::Terminated(end) => Some(end),
            _ => None,
        };
        for end in now
            .into_iter()
            .chain(&status.last)
            .filter(|end| end.exit_code != 0)
        {
            if let Some(at) = end.finished {
                out.push(TimedChange {
                    at,
                    kind: ChangeKind::Restart,
                    object: object.clone(),
                    what: format!(
                        "container {} terminated: {} (exit code {})",
                        status.name, end.reason, end.exit_code
                    ),
                });
            }
        }
    }
}

fn nodes(inventory: &Inventory, wanted: &impl Fn(&ObjectRef) -> bool, out: &mut Vec<TimedChange>) {
    for node in inventory.nodes.iter() {
        let object = node.reference();
        if !wanted(&object) {
            continue;
        }
        for condition in &node.conditions {
            if condition.is_bad()
                && let Some(at) = condition.since.time()
            {
                out.push(TimedChange {
                    at,
                    kind: ChangeKind::Condition,
                    object: object.clone(),
                    what: format!(
                        "{} {}: {}",
                        condition.kind,
                        condition.status.as_str(),
                        condition.message
                    ),
                });
            }
        }
    }
}

/// Adds Proxmox VE tasks: all of them if there is no subject, otherwise only the subject's.
fn tasks(inventory: &Inventory, subject: Option<&ObjectRef>, out: &mut Vec<TimedChange>) {
    for (host, state) in inventory.proxmox.iter() {
        for task in &state.tasks {
            let object = task_subject(state, host, task);
            let is_relevant = subject.is_none_or(|subject| *subject == object);
            if !is_relevant {
                continue;
            }
            let Some(at) = task.started else {
                continue;
            };
            out.push(TimedChange {
                at,
                kind: ChangeKind::Task,
                object,
                what: format!("{} by {}: {}", task.kind, task.user, task.status),
            });
        }
    }
}

/// Returns the guest that a task is about, or else its node.
pub(crate) fn task_subject(state: &PveState, host: &Text, task: &PveTask) -> ObjectRef {
    let guest = state
        .guests
        .iter()
        .find(|guest| *guest.id.to_string() == *task.about);
    match guest {
        Some(guest) => ObjectRef::new(guest.kind.as_str(), host, &task.about),
        None => ObjectRef::new("pve-node", host, &task.node),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::domain::Time;
    use crate::{
        domain::{Condition, ConditionData, ConditionStatus, Node, Object},
        inventory::{ObjectChange, Update},
    };

    fn change(second: i64, kind: ChangeKind) -> TimedChange {
        TimedChange {
            at: Time::from_second(second).unwrap(),
            kind,
            object: ObjectRef::new("Pod", "a", "b"),
            what: String::new(),
        }
    }

    #[test]
    fn only_unhealthy_node_conditions_are_changes() {
        let condition = |kind: &str, status| {
            let response = ConditionData {
                kind: kind.into(),
                status,
                ..ConditionData::default()
            };
            Condition {
                said: response.into(),
                since: Time::from_second(1).unwrap().into(),
            }
        };
        let node = Node {
            conditions: vec![
                condition("Ready", ConditionStatus::True),
                condition("EtcdIsVoter", ConditionStatus::True),
                condition("DiskPressure", ConditionStatus::True),
            ]
            .into(),
            ..Node::default()
        };
        let mut inventory = Inventory::new();
        let put = ObjectChange::Put(Object::Node(node.into()));
        inventory.apply(Update::Changes(vec![put]));
        let changes = timeline(&inventory, None, &[]);
        let descriptions: Vec<&str> = changes.iter().map(|entry| &*entry.what).collect();
        assert_eq!(descriptions, ["DiskPressure True: "]);
    }

    #[test]
    fn the_suspect_is_the_change_just_before_the_first_symptom() {
        let changes = [
            change(10, ChangeKind::Sync),
            change(100, ChangeKind::Rollout),
            change(400, ChangeKind::Event),
            change(500, ChangeKind::Rollout),
            change(600, ChangeKind::Restart),
        ];
        let found = suspect(&changes).unwrap();
        assert_eq!((found.change.at.as_second(), found.before), (100, 300));
        assert_eq!(
            found.brought_by.map(|sync| sync.at.as_second()),
            Some(10),
            "the rollout came with the sync"
        );
        assert!(found.confidence > 0.8);
        assert!(suspect(&changes[..2]).is_none());
        assert!(
            suspect(&[
                change(0, ChangeKind::Sync),
                change(200_000, ChangeKind::Event)
            ])
            .is_none()
        );
    }
}
