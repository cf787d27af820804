//! The fixes that start from files and not from a live object: a revert, the repair of a manifest that cannot
//! be synced, and what the user has edited.

use super::{FixError, Fixer, application, checks};
use crate::{
    check::rules::{Changed, Syncs},
    domain::{
        BeforeAfter, Kind, ObjectRef,
        declared::manifest::{Rendered, is_rendered_as},
        edit::{PatchMethod, Proposal, RevertScope},
        fate::Fate,
        label,
    },
    fix::edits::{self, LossCheck, NoFix, TakenBack},
    gate::git::PreparedFix,
    gitops::{
        Checkout, FileChange, Location, ManifestFile, Patch, PatchCheck, SourceError,
        comparison::Version,
    },
    insight::{admission::Admission, revisions::Undo},
    inventory::Inventory,
    snapshot::manifests::whole::readable,
};

impl Fixer {
    /// Proposes to take back what the commits since an earlier revision did to a pod template.
    pub(crate) async fn propose_undo(
        &self,
        inventory: &Inventory,
        undo: &Undo,
    ) -> Result<Proposal, FixError> {
        let objects = [undo.workload.clone(), undo.revision.clone()];
        let manifests = self.manifests(inventory, &objects).await?;
        let [workload, revision] =
            objects.map(|object| manifests.get(&object).ok_or(NoFix::Unreadable(object)));
        let (earlier, fields) = edits::earlier_workload(undo, workload?, revision?)?;
        let own = application::managing(inventory, &undo.workload)?
            .ok_or_else(|| FixError::NoHistory(undo.workload.clone()))?;
        let wanted = earlier.clone();
        let found = self.in_history(inventory, &own, move |history| {
            let Some(commit) = history.last_with(&wanted, &fields)? else {
                let (_, why_incomplete) = history.commits()?;
                return Ok(Err(why_incomplete));
            };
            let range = BeforeAfter::new(commit, history.head.clone());
            Ok(Ok((history.objects_in(&range)?, range)))
        });
        let (versions, range) = found.await?.map_err(|gap| {
            NoFix::Undecided(format!(
                "no commit with the pod template of revision {} was found: {}",
                undo.number,
                gap.as_deref()
                    .unwrap_or("it may have been set by hand, or in the Application")
            ))
        })?;
        Ok(edits::for_undo(
            inventory,
            undo,
            &earlier,
            (own, range),
            &versions,
        )?)
    }

    /// Makes and checks the patch for a revert or a repair.
    pub(super) async fn prepare_in_history(
        &self,
        inventory: &Inventory,
        app: ObjectRef,
        proposal: Proposal,
    ) -> Result<PreparedFix, FixError> {
        let method = proposal.method.clone();
        let made = self.in_history(inventory, &app, move |history| {
            Ok(match &method {
                PatchMethod::Revert(revert) => {
                    let versions =
                        BeforeAfter::new(revert.commits.after.clone(), history.head.clone()).map(
                            |commit| {
                                history
                                    .objects_at(&commit)
                                    .ok()
                                    .flatten()
                                    .unwrap_or_default()
                            },
                        );
                    let (patch, mixed) = history.restore(revert)?;
                    Some((patch, versions, mixed))
                }
                PatchMethod::Repair(repair) => {
                    Some((history.repair(repair)?, Default::default(), Vec::new()))
                }
                PatchMethod::Trace | PatchMethod::Written => None,
            })
        });
        let (patch, versions, mixed) = made
            .await?
            .ok_or_else(|| FixError::NoHistory(app.clone()))?;
        let mut fix = PreparedFix::new(proposal, patch, Some(app.clone()));
        // The user who undoes a rollout has asked for the pod template alone.
        if fix.proposal.ends.is_some() {
            let risk = |object| format!("mixes two versions of {}", label(object));
            fix.proposal = fix.proposal.risking(mixed.iter().map(risk).collect());
        }
        let (failures, syncs) = checks::check_files(&self.checker(inventory), &mut fix).await?;
        self.add_losses(inventory, &mut fix, &syncs, versions).await;
        let new_fault = |reason| FixError::NewFault {
            fix: fix.proposal.summary.clone(),
            reason,
        };
        if let Some(reason) = failures.into_iter().next() {
            return Err(new_fault(reason));
        }
        let patched = Version::WorkingTree(fix.patch.files.clone());
        for defect in self.sync_defects(inventory, &app, Some(patched)).await? {
            if defect
                .field
                .iter()
                .any(|(object, _)| checks::is_in_deleted_namespace(inventory, object))
            {
                continue;
            }
            if defect
                .field
                .is_none_or(|(object, _)| must_repair(&fix.proposal, &object))
            {
                return Err(new_fault(defect.message));
            }
            fix.patch
                .notes
                .push(format!("The sync has another fault: {}.", defect.message));
        }
        Ok(fix)
    }

    /// Judges a patch by the fates of its syncs, against what runs.
    async fn add_losses(
        &self,
        inventory: &Inventory,
        fix: &mut PreparedFix,
        syncs: &Syncs,
        BeforeAfter {
            before: at_fault,
            after: current,
        }: BeforeAfter<Rendered>,
    ) {
        let affected = || {
            syncs.objects().filter(|change| {
                !change.before.is_null()
                    && (change.before != change.after
                        || change.sync.unsynced.contains(&change.object()))
            })
        };
        let objects = affected()
            .filter(|change| change.sync.is_here)
            .map(Changed::object);
        let objects = objects.filter(|object| object.kind != "Secret").collect();
        let live = readable(&self.ctx, self.reader.as_ref(), inventory, objects).await;
        let taken_back = match &fix.proposal.method {
            PatchMethod::Revert(revert) => Some(TakenBack {
                objects: at_fault,
                in_git: current.into_keys().collect(),
                blamed: &revert.blamed,
            }),
            PatchMethod::Trace | PatchMethod::Repair(_) | PatchMethod::Written => None,
        };
        let losses = LossCheck {
            inventory,
            live: &live,
            taken_back,
        }
        .of_syncs(syncs);
        fix.proposal = fix.proposal.clone().dropping(losses);
        let is_known = !syncs.is_partial
            && syncs.objects().all(|change| change.fate() != Fate::Unknown)
            && syncs.objects().next().is_some();
        let outcome = match (&fix.proposal.drops[..], is_known) {
            ([], _) if !fix.proposal.is_harmless() => return,
            ([], true) => Admission::Passed(
                "no object is pruned, and no host, port, volume or setting goes".into(),
            ),
            ([], false) => Admission::Open("not all objects could be rendered".into()),
            (drops, _) => {
                return fix
                    .patch
                    .notes
                    .push(format!("It drops {}.", drops.join(", ")));
            }
        };
        checks::record(&mut fix.patch.checks, "what runs".into(), outcome);
    }

    /// Describes and checks what an editor has saved in the checkout.
    pub(crate) async fn prepare_written(
        &self,
        inventory: &Inventory,
        file: &ManifestFile,
        location: &Location,
    ) -> Result<PreparedFix, FixError> {
        let name = location.file.clone();
        let before = Checkout::open(&location.checkout)
            .and_then(|checkout| checkout.file_at("HEAD", &name))
            .map_err(SourceError::from)?;
        let after = tokio::fs::read_to_string(location.checkout.join(&name))
            .await
            .map_err(|source| SourceError::Read {
                file: name.clone(),
                source,
            })?;
        if before.as_ref() == Some(&after) {
            return Err(NoFix::Undecided(format!("{name} is as it was committed")).into());
        }
        let mut proposal = Proposal::new(
            file.object.clone(),
            format!("Change {}", label(&file.object)),
            format!("{name} was edited by hand."),
        );
        proposal.method = PatchMethod::Written;
        if file.object.is_guest() {
            proposal.notes.push(format!(
                "After the push, run its playbook, first with --check. {}",
                file.explanation.join(" ")
            ));
        }
        let managing =
            || application::managing(inventory, &inventory.workload_of(&file.object)).ok()?;
        let app = file
            .app
            .clone()
            .or_else(|| (file.object.kind == Kind::App.as_str()).then(|| file.object.clone()))
            .or_else(managing);
        let patch = Patch::of_files(
            location.clone(),
            vec![FileChange {
                file: name,
                before,
                after,
            }],
        )?;
        Ok(self
            .check_edited(
                inventory,
                PreparedFix {
                    is_edited: true,
                    ..PreparedFix::new(proposal, patch, app)
                },
            )
            .await)
    }

    /// Checks files that the user has edited. A failure only blocks the commit, so that the edit is not lost.
    pub(crate) async fn check_edited(
        &self,
        inventory: &Inventory,
        mut fix: PreparedFix,
    ) -> PreparedFix {
        (fix.patch.checks, fix.patch.notes, fix.patch.failures) =
            (Vec::new(), Vec::new(), fix.invalid_yaml());
        if fix.patch.failures.is_empty() && !fix.proposal.object.is_guest() {
            match checks::check_files(&self.checker(inventory), &mut fix).await {
                Ok((failures, _)) => fix.patch.failures = failures,
                Err(err) => fix.patch.checks.push(PatchCheck {
                    name: checks::PUSH_CHECK.into(),
                    ran: false,
                    detail: err.to_string(),
                }),
            }
        }
        fix
    }
}

/// Whether a patch has failed if the sync still fails on an object. One for a broken build must end every fault.
fn must_repair(proposal: &Proposal, live: &ObjectRef) -> bool {
    match &proposal.method {
        PatchMethod::Repair(repair) => {
            !repair.paths.is_empty() || repair.objects.iter().any(|(object, _)| object == live)
        }
        PatchMethod::Revert(revert) => match &revert.scope {
            RevertScope::Fields(fields) => fields
                .iter()
                .any(|(object, _)| is_rendered_as(live, object)),
            RevertScope::Build | RevertScope::Commit => true,
            // It is the last way back.
            RevertScope::Files => false,
        },
        PatchMethod::Trace | PatchMethod::Written => proposal.object == *live,
    }
}
