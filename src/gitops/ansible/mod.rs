//! Finds the inventory entries and the playbooks of Proxmox VE guests. It reads the files and never
//! runs Ansible, because inventory plugins and lookups can run any program.

mod files;
mod host;
mod ini;
mod inventory;
mod playbook;
mod sizes;
mod variable;
mod variable_files;

use super::{checkouts::Checkouts, git::GitError};
use crate::domain::{AnsibleSources, Guest, GuestSource, ObjectRef};
use files::Files;
use host::{Host, Likeness};
use playbook::Playbook;

/// Looks up `wanted` in the checkouts. `guests` are all that exist: a host of an inventory stands
/// for the guest that it is most like.
pub(crate) fn sources(
    checkouts: &Checkouts,
    guests: &[Guest],
    wanted: &[ObjectRef],
) -> Result<AnsibleSources, GitError> {
    let mut sources = AnsibleSources::default();
    let (mut hosts, mut playbooks) = (Vec::new(), Vec::new());
    for checkout in checkouts.searchable()? {
        let files = Files::list(checkout.root())?;
        hosts.extend(inventory::hosts(&files, &mut sources));
        playbooks.extend(Playbook::all(&files));
    }
    let closest = |host: &Host| guests.iter().filter_map(|guest| host.likeness(guest)).max();
    let closest: Vec<Option<Likeness>> = hosts.iter().map(closest).collect();
    for guest in guests {
        let object = guest.reference();
        if !wanted.contains(&object) {
            continue;
        }
        let own = hosts.iter().zip(&closest).filter_map(|(host, closest)| {
            let likeness = host.likeness(guest)?;
            (Some(likeness) == *closest).then_some((host, likeness))
        });
        // of equal hosts, the first one is chosen
        let found = own.rev().max_by_key(|(_, likeness)| *likeness);
        let source = GuestSource {
            entry: found.map(|(host, likeness)| host.entry(guest, likeness)),
            plays: playbook::plays(&playbooks, guest, found.map(|(host, _)| host)),
        };
        if source.place().is_some() {
            sources.guests.insert(object, source);
        }
    }
    Ok(sources)
}
