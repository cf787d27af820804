//! Finds the inventory entries and the playbooks of Proxmox VE guests. It reads the files and never
//! runs Ansible, because inventory plugins and lookups can run any program.

mod files;
mod host;
mod ini;
mod inventory;
mod playbook;
mod runs;
mod sizes;
mod tasks;
mod variable;
mod variable_files;

use super::{checkouts::Checkouts, git::GitError};
use crate::domain::{AnsibleSources, Guest, GuestSource, ObjectRef};
use files::Files;
use host::{Host, Likeness};
use playbook::Playbook;
pub(crate) use runs::{NoRun, runs};

/// The Ansible files of the checkouts.
#[derive(Default)]
struct Projects {
    checkouts: Vec<Files>,
    /// Each host, with how much it is like the guest that it is most like.
    hosts: Vec<(Host, Option<Likeness>)>,
    playbooks: Vec<Playbook>,
    /// What was read, and what could not be.
    read: AnsibleSources,
}

impl Projects {
    /// `guests` are all that exist: a host of an inventory stands for the guest that it is most like.
    fn read(checkouts: &Checkouts, guests: &[Guest]) -> Result<Self, GitError> {
        let mut projects = Self::default();
        for checkout in checkouts.searchable()? {
            let files = Files::list(checkout.root())?;
            for host in inventory::hosts(&files, &mut projects.read) {
                let closest = guests.iter().filter_map(|guest| host.likeness(guest)).max();
                projects.hosts.push((host, closest));
            }
            projects.playbooks.extend(Playbook::all(&files));
            projects.checkouts.push(files);
        }
        Ok(projects)
    }

    /// Returns the hosts that stand for a guest. There are several only if they are equally like it.
    fn hosts_of(&self, guest: &Guest) -> Vec<(&Host, Likeness)> {
        let own = self.hosts.iter().filter_map(|(host, closest)| {
            let likeness = host.likeness(guest)?;
            (Some(likeness) == *closest).then_some((host, likeness))
        });
        let mut own: Vec<_> = own.collect();
        let best = own.iter().map(|(_, likeness)| *likeness).max();
        own.retain(|(_, likeness)| Some(*likeness) == best);
        own
    }
}

/// Looks up `wanted` in the checkouts. `guests` are all that exist.
pub(crate) fn sources(
    checkouts: &Checkouts,
    guests: &[Guest],
    wanted: &[ObjectRef],
) -> Result<AnsibleSources, GitError> {
    let projects = Projects::read(checkouts, guests)?;
    let mut sources = projects.read.clone();
    for guest in guests {
        let object = guest.reference();
        if !wanted.contains(&object) {
            continue;
        }
        let found = projects.hosts_of(guest).first().copied();
        let source = GuestSource {
            entry: found.map(|(host, likeness)| host.entry(guest, likeness)),
            plays: playbook::plays(&projects.playbooks, guest, found.map(|(host, _)| host)),
        };
        if source.place().is_some() {
            sources.guests.insert(object, source);
        }
    }
    Ok(sources)
}
