//! What can be done to guests of Proxmox VE, and what that does to those who need them.

use crate::{
    domain::{Guest, GuestKind, ObjectRef, Profile, Snapshot, Time},
    inventory::Inventory,
    redbutton::{Fact, Plan, Refusal, Target, Verb, Weight, model::batch::ObjectImpact},
};

impl Verb {
    /// What can be done to a guest as it is. Destroying one is left to its playbook.
    #[must_use]
    pub fn for_guest(guest: &Guest) -> Vec<Self> {
        if guest.template {
            return Vec::new();
        }
        let mut verbs = match &*guest.status {
            "running" => vec![
                Self::Snapshot(0),
                Self::RestartMachine,
                Self::Shutdown,
                Self::Stop,
            ],
            "stopped" => vec![Self::Start, Self::Snapshot(0)],
            "paused" => vec![Self::Stop],
            _ => return Vec::new(),
        };
        let kept: Vec<i64> = guest
            .snapshots
            .iter()
            .flatten()
            .filter_map(|one| one.at)
            .map(Time::as_second)
            .collect();
        verbs.extend(kept.iter().map(|second| Self::RestoreSnapshot(*second)));
        verbs.extend(kept.iter().map(|second| Self::DropSnapshot(*second)));
        verbs.push(Self::DestroyGuest);
        verbs
    }

    /// Its words in the menu of a guest: a snapshot is known by its name.
    #[must_use]
    pub fn words_for(self, guest: &Guest, now: Time) -> String {
        let Some(kept) = snapshot(guest, self) else {
            return self.words();
        };
        let age = kept.at.map_or_else(String::new, |at| {
            format!(" ({} ago)", hours(now.duration_since(at)))
        });
        let name = &kept.name;
        match self {
            Self::DropSnapshot(_) => format!("delete snapshot {name}{age}"),
            _ => format!("roll back to snapshot {name}{age}"),
        }
    }

    /// The right that Proxmox VE asks for.
    pub(in crate::redbutton) const fn privilege(self) -> &'static str {
        match self {
            Self::Snapshot(_) | Self::RestoreSnapshot(_) | Self::DropSnapshot(_) => "VM.Snapshot",
            Self::DestroyGuest => "VM.Allocate",
            _ => "VM.PowerMgmt",
        }
    }
}

/// Name of the snapshot that is taken at a time.
pub(in crate::redbutton) fn snapshot_name(second: i64) -> String {
    let at = Time::from_second(second).unwrap_or_default();
    format!("redbutton-{}", at.strftime("%Y%m%d-%H%M%S"))
}

/// A call of the API.
pub(in crate::redbutton) struct PveCall {
    pub method: reqwest::Method,
    /// Below the guest's own path.
    pub path: String,
    pub form: Vec<(&'static str, String)>,
}

/// The call for a verb; `None` for what guests have not. `snapshot` is the name of the one that the
/// verb is about, and `standing` how the guest stood when it was shown.
pub(in crate::redbutton) fn call(verb: Verb, snapshot: &str, standing: &str) -> Option<PveCall> {
    let post = |path: &str| PveCall {
        method: reqwest::Method::POST,
        path: path.to_owned(),
        form: Vec::new(),
    };
    Some(match verb {
        Verb::Start => post("status/start"),
        Verb::Shutdown => post("status/shutdown"),
        Verb::Stop => post("status/stop"),
        Verb::RestartMachine => post("status/reboot"),
        Verb::Snapshot(second) => PveCall {
            form: vec![("snapname", snapshot_name(second))],
            ..post("snapshot")
        },
        Verb::RestoreSnapshot(_) => PveCall {
            // it is stopped for this; what ran is to run again
            form: if standing.starts_with("running") {
                vec![("start", "1".to_owned())]
            } else {
                Vec::new()
            },
            ..post(&format!("snapshot/{snapshot}/rollback"))
        },
        Verb::DropSnapshot(_) => PveCall {
            method: reqwest::Method::DELETE,
            ..post(&format!("snapshot/{snapshot}"))
        },
        _ => return None,
    })
}

/// The second that the snapshot of a verb was taken in.
pub(in crate::redbutton) const fn snapshot_of(verb: Verb) -> Option<i64> {
    match verb {
        Verb::RestoreSnapshot(second) | Verb::DropSnapshot(second) => Some(second),
        _ => None,
    }
}

fn snapshot(guest: &Guest, verb: Verb) -> Option<&Snapshot> {
    let second = snapshot_of(verb)?;
    guest
        .snapshots
        .iter()
        .flatten()
        .find(|one| one.at.is_some_and(|at| at.as_second() == second))
}

fn name(guest: &Guest, verb: Verb) -> &str {
    snapshot(guest, verb).map_or("", |one| &one.name)
}

/// The command that a user would type on the host.
fn command(verb: Verb, guest: &Guest) -> String {
    let tool = match guest.kind {
        GuestKind::Lxc => "pct",
        GuestKind::Qemu => "qm",
    };
    let id = guest.id;
    let words = match verb {
        Verb::Start => format!("start {id}"),
        Verb::Shutdown => format!("shutdown {id}"),
        Verb::RestartMachine => format!("reboot {id}"),
        Verb::Snapshot(second) => format!("snapshot {id} {}", snapshot_name(second)),
        Verb::RestoreSnapshot(_) => {
            let start = if &*guest.status == "running" {
                " --start 1"
            } else {
                ""
            };
            format!("rollback {id} {}{start}", name(guest, verb))
        }
        Verb::DropSnapshot(_) => format!("delsnapshot {id} {}", name(guest, verb)),
        _ => format!("stop {id}"),
    };
    format!("{tool} {words}   # on {}", guest.node)
}

/// Makes a plan for one or several guests.
///
/// # Errors
/// [`Refusal`].
pub(in crate::redbutton) fn plan(
    inventory: &Inventory,
    profile: &Profile,
    verb: Verb,
    objects: &[ObjectRef],
    now: Time,
) -> Result<Plan, Refusal> {
    if let (Verb::DestroyGuest, Some(first)) = (verb, objects.first()) {
        let way = match profile.git.guest_removal.as_str() {
            "" => "it is done where its definition is kept, or on its host",
            way => way,
        };
        let name = inventory.guest(first).map_or_else(|| first.short(), title);
        return Err(Refusal::Elsewhere(name, way.into()));
    }
    let verb = match verb {
        Verb::Snapshot(_) => Verb::Snapshot(now.as_second()),
        other => other,
    };
    let mut out = Plan::new(verb, inventory.identity.context.to_string());
    let mut own = Vec::with_capacity(objects.len());
    for object in objects {
        let guest = inventory
            .guest(object)
            .ok_or_else(|| Refusal::Gone(object.clone()))?;
        let fits = Verb::for_guest(guest)
            .iter()
            .any(|other| other.is_like(verb));
        let kept = snapshot_of(verb).is_none() || snapshot(guest, verb).is_some();
        if !fits || !kept {
            return Err(Refusal::Wrong(object.clone(), verb.words()));
        }
        // the server would take the call, and its task would fail
        if !matches!(&*guest.lock, "" | "mounted") {
            return Err(Refusal::Locked(title(guest), guest.lock.to_string()));
        }
        out.commands.push(command(verb, guest));
        out.targets.push(target(inventory, guest, object));
        impact(&mut out, inventory, guest, now);
        own.push(ObjectImpact {
            name: title(guest),
            facts: std::mem::take(&mut out.impact),
        });
    }
    out.take_in(own);
    let hosts: std::collections::BTreeSet<&str> = out
        .targets
        .iter()
        .map(|one| &*one.object.key.namespace)
        .collect();
    let hosts: Vec<&str> = hosts.into_iter().collect();
    let scope = match out.targets.as_slice() {
        [one] => format!("host={}, guest={}", one.object.key.namespace, one.title),
        many => format!("{} guests of {}", many.len(), hosts.join(", ")),
    };
    Ok(out.weighed(scope))
}

/// A guest as a target: people know it by its name, where no other has the same.
fn target(inventory: &Inventory, guest: &Guest, object: &ObjectRef) -> Target {
    let uid = format!("/nodes/{}/{}/{}", guest.node, guest.kind.as_str(), guest.id);
    // what is compared with this calls a frozen guest running
    let status = match &*guest.status {
        "paused" => "running",
        other => other,
    };
    let mut target = Target::new(object.clone(), uid, Guest::standing(status, &guest.lock));
    target.title = title(guest);
    let hosts = inventory.proxmox.values();
    let same = hosts
        .flat_map(|host| &host.guests)
        .filter(|one| one.name == guest.name);
    if !guest.name.is_empty() && same.count() == 1 {
        target.called = guest.name.to_string();
    }
    target
}

/// A guest in a line: its number and its name.
fn title(guest: &Guest) -> String {
    format!("{} {}", guest.id, guest.name).trim_end().to_owned()
}

fn hours(span: jiff::SignedDuration) -> String {
    match span.as_hours() {
        0 => format!("{} min", span.as_mins()),
        hours @ 1..=72 => format!("{hours} h"),
        hours => format!("{} days", hours / 24),
    }
}

fn impact(plan: &mut Plan, inventory: &Inventory, guest: &Guest, now: Time) {
    let verb = plan.verb;
    let running = &*guest.status == "running";
    let ends = matches!(verb, Verb::Shutdown | Verb::Stop | Verb::RestartMachine)
        || (running && matches!(verb, Verb::RestoreSnapshot(_)));
    action_impact(plan, guest, now);
    if ends {
        silent(plan, inventory, guest);
    }
    if !guest.ha.is_empty() {
        let text = format!("high availability ({}) may act against it", guest.ha);
        plan.fact(Weight::Caution, text);
    }
    if verb == Verb::Shutdown && guest.onboot == Some(true) {
        let fact = Fact::new(Weight::Plain, "it starts again with its host");
        plan.impact
            .push(fact.of_several("start again with their host"));
    }
    if ends || snapshot_of(verb).is_some() {
        plan.impact.push(backup(guest, now));
    }
}

/// What a verb does to the guest itself.
fn action_impact(plan: &mut Plan, guest: &Guest, now: Time) {
    let verb = plan.verb;
    let kept = snapshot(guest, verb);
    let ago = kept
        .and_then(|one| one.at)
        .map_or_else(String::new, |at| hours(now.duration_since(at)));
    let kept = kept.map_or("", |one| &one.name);
    let it = title(guest);
    let (weight, text, several) = match verb {
        Verb::RestoreSnapshot(_) => (
            Weight::Loss,
            format!("everything that {it} wrote in the {ago} since {kept} is lost"),
            "lose everything that they wrote since",
        ),
        Verb::DropSnapshot(_) => (
            Weight::Loss,
            format!("{it} cannot go back to {kept} ({ago} ago) any more"),
            "cannot go back there any more",
        ),
        Verb::Stop => (
            Weight::Loss,
            format!("{it} is cut off as by a power failure: what is not on its disk is lost"),
            "are cut off as by a power failure: what is not on their disks is lost",
        ),
        Verb::Shutdown => (
            Weight::Caution,
            format!("{it} is down until somebody starts it"),
            "are down until somebody starts them",
        ),
        Verb::RestartMachine => (
            Weight::Caution,
            format!("{it} goes down and boots again"),
            "go down and boot again",
        ),
        Verb::Start => (Weight::Plain, format!("{it} boots"), "boot"),
        _ => (
            Weight::Plain,
            format!("the snapshot grows with every change in {it} until it is deleted"),
            "keep a snapshot that grows with every change until it is deleted",
        ),
    };
    let fact = Fact::new(weight, text);
    plan.impact.push(fact.of_several(several));
    if matches!(verb, Verb::RestoreSnapshot(_)) && &*guest.status == "running" {
        let text = format!("{it} is cut off, rolled back and booted again");
        let fact = Fact::new(Weight::Caution, text);
        plan.impact
            .push(fact.of_several("are cut off, rolled back and booted again"));
    }
}

/// Who hears nothing of a guest any more while it is down.
fn silent(plan: &mut Plan, inventory: &Inventory, guest: &Guest) {
    for address in guest.addresses.as_deref().unwrap_or_default() {
        let watched = inventory
            .probes
            .iter()
            .find(|probe| probe.target.split(':').next() == Some(&**address));
        let fact = match watched {
            Some(probe) => {
                let name = &probe.name;
                let text = format!("{address} stops answering; the probe {name} watches it");
                Fact::new(Weight::Caution, text).of_several("stop answering, and probes watch them")
            }
            None => Fact::new(Weight::Plain, format!("{address} stops answering"))
                .of_several("stop answering"),
        };
        plan.impact.push(fact);
    }
    plan.fact(
        Weight::Unknown,
        "who needs its services is not known to the console",
    );
}

/// What could be gone back to.
fn backup(guest: &Guest, now: Time) -> Fact {
    match guest.last_backup {
        Some(Some(at)) => {
            let age = hours(now.duration_since(at));
            Fact::new(Weight::Plain, format!("its last backup is {age} old"))
                .of_several("have a backup")
        }
        Some(None) => {
            Fact::new(Weight::Caution, "there is no backup of it").of_several("have no backup")
        }
        None => Fact::new(Weight::Unknown, "the backups could not be read"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_frozen_guest_counts_as_running_as_its_host_has_it() {
        let guest = Guest {
            status: "paused".into(),
            ..Guest::default()
        };
        let object = ObjectRef::new("qemu", "pve", "100");
        let target = target(&Inventory::new(), &guest, &object);
        assert_eq!(target.version, "running");
    }
}
