//! The inventories and playbooks of all checkouts.

use super::{
    files::Files,
    host::{Host, Likeness},
    inventory_files,
    playbook::Playbook,
};
use crate::{
    domain::{AnsibleSources, Guest},
    gitops::repository::{checkouts::Checkouts, git::GitError},
};

/// The Ansible files of the checkouts.
#[derive(Default)]
pub(super) struct Projects {
    pub checkouts: Vec<Files>,
    /// Each host, with how much it is like the guest that it is most like.
    pub hosts: Vec<(Host, Option<Likeness>)>,
    pub playbooks: Vec<Playbook>,
    /// What was read, and what could not be.
    pub read: AnsibleSources,
}

impl Projects {
    /// `guests` are all that exist: a host of an inventory stands for the guest that it is most like.
    pub(super) fn read(checkouts: &Checkouts, guests: &[Guest]) -> Result<Self, GitError> {
        let mut projects = Self::default();
        for checkout in checkouts.searchable()? {
            let files = Files::list(checkout.root())?;
            for host in inventory_files::hosts(&files, &mut projects.read) {
                let closest = guests.iter().filter_map(|guest| host.likeness(guest)).max();
                projects.hosts.push((host, closest));
            }
            projects.playbooks.extend(Playbook::all(&files));
            projects.checkouts.push(files);
        }
        Ok(projects)
    }

    /// Returns the hosts that stand for a guest. There are several only if they are equally like it.
    pub(super) fn hosts_of(&self, guest: &Guest) -> Vec<(&Host, Likeness)> {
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
