//! The inventories and playbooks of all checkouts.

use super::{
    files::Files,
    host::{Host, Likeness},
    inventory_files,
    playbook::Playbook,
};
use crate::{
    domain::{AnsibleSources, Guest, join_truncated},
    gitops::repository::{checkouts::Checkouts, git::GitError},
};

/// Maximum number of files in one message.
const MAX_NAMED: usize = 3;

/// A host, with how much it is like the guest that it is most like.
type Rated = (Host, Option<Likeness>);

/// The Ansible files of the checkouts.
#[derive(Default)]
pub(super) struct Projects {
    pub checkouts: Vec<Files>,
    hosts: Vec<Rated>,
    /// The guests that variables list.
    listed: Vec<Rated>,
    pub playbooks: Vec<Playbook>,
    /// What was read, and what could not be.
    pub read: AnsibleSources,
}

impl Projects {
    /// `guests` are all that exist: a host of an inventory stands for the guest that it is most like.
    pub(super) fn read(checkouts: &Checkouts, guests: &[Guest]) -> Result<Self, GitError> {
        let mut projects = Self::default();
        let rated = |host: Host| {
            let closest = guests.iter().filter_map(|guest| host.likeness(guest)).max();
            (host, closest)
        };
        for checkout in checkouts.searchable()? {
            let files = Files::list(checkout.root())?;
            let (hosts, listed) = inventory_files::hosts(&files, &mut projects.read);
            projects.hosts.extend(hosts.into_iter().map(rated));
            projects.listed.extend(listed.into_iter().map(rated));
            projects.playbooks.extend(Playbook::all(&files));
            projects.checkouts.push(files);
        }
        let read = &projects.read;
        if !read.inventories.is_empty() && read.gaps.is_empty() && projects.lacks_hosts() {
            let files = join_truncated(&read.inventories, MAX_NAMED);
            let gap = format!("{files}: no host is listed, so the hosts come from elsewhere");
            projects.read.gaps.push(gap);
        }
        Ok(projects)
    }

    /// Whether the inventories show nothing about guests. `localhost` does only through its variables.
    fn lacks_hosts(&self) -> bool {
        let is_local = |(host, _): &Rated| matches!(&*host.name, "localhost" | "127.0.0.1");
        self.hosts.is_empty() || self.listed.is_empty() && self.hosts.iter().all(is_local)
    }

    /// Returns the hosts that stand for a guest. There are several only if they are equally like it.
    pub(super) fn hosts_of(&self, guest: &Guest) -> Vec<(&Host, Likeness)> {
        closest(&self.hosts, guest)
    }

    /// Returns what defines a guest: its host, or an entry in a variable if only that has its VMID.
    pub(super) fn entry_of(&self, guest: &Guest) -> Option<(&Host, Likeness)> {
        let listed = closest(&self.listed, guest).first().copied();
        let host = self.hosts_of(guest).first().copied();
        let has_id = |(_, likeness): &(&Host, Likeness)| likeness.id;
        host.filter(has_id)
            .or(listed.filter(has_id))
            .or(host)
            .or(listed)
    }
}

fn closest<'a>(hosts: &'a [Rated], guest: &Guest) -> Vec<(&'a Host, Likeness)> {
    let own = hosts.iter().filter_map(|(host, closest)| {
        let likeness = host.likeness(guest)?;
        (Some(likeness) == *closest).then_some((host, likeness))
    });
    let mut own: Vec<_> = own.collect();
    let best = own.iter().map(|(_, likeness)| *likeness).max();
    own.retain(|(_, likeness)| Some(*likeness) == best);
    own
}
