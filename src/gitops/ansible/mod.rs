//! Finds the inventory entries and the playbooks of Proxmox VE guests. It reads the files and never
//! runs Ansible, because inventory plugins and lookups can run any program.

mod entry;
mod files;
mod host;
mod ini;
mod inventory;
mod inventory_files;
mod listed;
mod playbook;
mod projects;
mod runs;
mod sizes;
mod tasks;
mod variable;
mod variable_files;

use self::projects::Projects;
use super::repository::{checkouts::Checkouts, git::GitError};
use crate::domain::{AnsibleSources, Guest, GuestSource, ObjectRef};

pub(crate) use runs::{NoRun, runs};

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
            entry: projects
                .entry_of(guest)
                .map(|(host, likeness)| host.entry(guest, likeness)),
            plays: playbook::plays(&projects.playbooks, guest, found.map(|(host, _)| host)),
        };
        if source.place().is_some() {
            sources.guests.insert(object, source);
        }
    }
    Ok(sources)
}
