//! Leads from Proxmox VE guests to the Ansible files that define them.

use tokio::task::{JoinError, spawn_blocking};

use super::{FixError, FixSubject, Fixer};
use crate::{
    context::{Ctx, subprocess::is_installed},
    domain::{AnsibleSources, Guest, ObjectRef, PlaybookRun, join_truncated},
    fix::edits::NoFix,
    gate::command::ANSIBLE_PLAYBOOK,
    gitops::{self, Location, ManifestFile, SourceError, ansible::NoRun},
    inventory::Inventory,
};

/// Maximum number of playbooks that the edit dialog names.
const MAX_PLAYBOOKS: usize = 8;
/// Maximum number of playbooks or guests in a single line.
const MAX_IN_LINE: usize = 2;

/// The reason why no playbook is offered for a guest.
#[derive(Debug, thiserror::Error)]
pub(crate) enum PlaybookError {
    #[error(transparent)]
    NoRun(#[from] NoRun),
    #[error("{} is not installed (not found in PATH)", ANSIBLE_PLAYBOOK)]
    NotInstalled,
    #[error("interrupted: {0}")]
    Task(#[from] JoinError),
}

/// Returns the playbooks that can be run for a guest, of which there is at least one. `guests` are all
/// that exist.
pub(crate) async fn guest_playbooks(
    ctx: &Ctx,
    guests: Vec<Guest>,
    guest: Guest,
) -> Result<Vec<PlaybookRun>, PlaybookError> {
    let checkouts = Fixer::new(ctx, None, None).checkouts;
    let runs = spawn_blocking(move || gitops::ansible::runs(&checkouts, &guests, &guest)).await??;
    if is_installed(ANSIBLE_PLAYBOOK) {
        Ok(runs)
    } else {
        Err(PlaybookError::NotInstalled)
    }
}

impl Fixer {
    /// Looks up guests in the Ansible inventories and playbooks of the checkouts.
    pub(crate) async fn ansible(
        &self,
        inventory: &Inventory,
        wanted: Vec<ObjectRef>,
    ) -> Result<AnsibleSources, FixError> {
        let states = inventory.proxmox.values();
        let guests: Vec<Guest> = states.flat_map(|state| &state.guests).cloned().collect();
        let checkouts = self.checkouts.clone();
        let search = move || gitops::ansible::sources(&checkouts, &guests, &wanted);
        Ok(spawn_blocking(search).await?.map_err(SourceError::from)?)
    }

    /// Names the entries and playbooks of guests in one line; `None` if Ansible has none of them.
    pub(crate) async fn describe_guests(
        &self,
        inventory: &Inventory,
        guests: Vec<ObjectRef>,
    ) -> Option<String> {
        let is_single = guests.len() == 1;
        let found = self.ansible(inventory, guests).await.ok()?.guests;
        let places = found.values().filter_map(|source| {
            if is_single {
                Some(source.describe(MAX_IN_LINE))
            } else {
                source.place().map(ToString::to_string)
            }
        });
        let places: Vec<String> = places.collect();
        (!places.is_empty()).then(|| join_truncated(&places, MAX_IN_LINE))
    }

    /// Points to the Ansible files, if the problem is that of a guest that they define.
    pub(super) async fn fix_in_ansible(
        &self,
        inventory: &Inventory,
        subject: &FixSubject,
    ) -> Option<NoFix> {
        let (object, step) = match subject {
            FixSubject::Cause(diagnosis, index) => {
                let cause = diagnosis.causes.get(*index)?;
                (cause.object.clone(), cause.fix.summary.to_string())
            }
            FixSubject::Finding(finding) => {
                let evidence = finding.evidence.first();
                let quote = evidence.map_or(&*finding.title, |evidence| evidence.quote.as_str());
                let rule = &finding.id;
                let step = &finding.fix.summary;
                (
                    finding.object.object(),
                    format!("Finding {rule}: {quote}. {step}"),
                )
            }
        };
        let guest = Some(object).filter(ObjectRef::is_guest)?;
        let places = self.describe_guests(inventory, vec![guest]).await?;
        Some(NoFix::Undecided(format!(
            "a guest gets no patch. In Ansible: {places}. {step}"
        )))
    }

    /// Finds the file through which a guest is edited.
    pub(crate) async fn guest_file(
        &self,
        inventory: &Inventory,
        guest: &ObjectRef,
    ) -> ManifestFile {
        let mut file = ManifestFile {
            object: guest.clone(),
            app: None,
            location: None,
            explanation: Vec::new(),
        };
        let sources = match self.ansible(inventory, vec![guest.clone()]).await {
            Ok(sources) => sources,
            Err(err) => {
                file.explanation
                    .push(format!("Its file is not known: {err}."));
                return file;
            }
        };
        let source = sources.guests.get(guest);
        file.explanation.push(match source {
            Some(source) => format!("In Ansible: {}.", source.describe(MAX_PLAYBOOKS)),
            None if sources.inventories.is_empty() => "No Ansible inventory was read. Name the \
                checkout that has it in a [[repository]] table of the configuration."
                .into(),
            None => format!(
                "No host in {} has its VMID, name or address.",
                sources.inventories.join(", ")
            ),
        });
        let gaps = sources.gaps.iter();
        file.explanation
            .extend(gaps.map(|gap| format!("Not read: {gap}.")));
        file.location = source.and_then(|source| source.place()).map(|at| Location {
            repository: String::new(),
            revision: String::new(),
            checkout: at.checkout.clone(),
            file: at.file.clone(),
            line: at.line,
        });
        file
    }
}
