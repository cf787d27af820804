//! The fixes that start from files and not from a live object: a revert, the repair of a manifest that cannot
//! be synced, and what the user has edited.

use super::{FixError, Fixer, application, checks};
use crate::{
    domain::{
        Kind, ObjectRef,
        edit::{PatchMethod, Proposal},
    },
    gitops::{
        Checkout, FileChange, Location, ManifestFile, Patch, PatchCheck, SourceError,
        comparison::Version,
    },
    insight::{
        fix::{self, NoFix},
        push::label,
        revisions::Undo,
    },
    inventory::Inventory,
    redbutton::git::PreparedFix,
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
        let (earlier, fields) = fix::earlier_workload(undo, workload?, revision?)?;
        let own = application::managing(inventory, &undo.workload)?
            .ok_or_else(|| FixError::NoHistory(undo.workload.clone()))?;
        let wanted = earlier.clone();
        let found = self.in_history(inventory, &own, move |history| {
            let Some(commit) = history.last_with(&wanted, &fields)? else {
                return Ok(Err(history.commits()?.1));
            };
            let range = [commit, history.head.clone()];
            Ok(Ok((
                [
                    history.objects_at(&range[0])?,
                    history.objects_at(&range[1])?,
                ]
                .map(Option::unwrap_or_default),
                range,
            )))
        });
        let (versions, range) = found.await?.map_err(|gap| {
            NoFix::Undecided(format!(
                "no commit with the pod template of revision {} was found: {}",
                undo.number,
                gap.as_deref()
                    .unwrap_or("it may have been set by hand, or in the Application")
            ))
        })?;
        Ok(fix::for_undo(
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
        let wanted = proposal.clone();
        let patch = self.in_history(inventory, &app, move |history| match &wanted.method {
            PatchMethod::Revert(revert) => history.revert(revert),
            _ => history.repair(&wanted.object, &wanted.edits),
        });
        let mut fix = PreparedFix {
            patch: patch.await?,
            proposal,
            app: Some(app.clone()),
            is_edited: false,
        };
        let summary = fix.proposal.summary.clone();
        if let Some(reason) = checks::of_files(&self.checker(inventory), &mut fix)
            .await?
            .into_iter()
            .next()
        {
            return Err(FixError::NewFault {
                fix: summary,
                reason,
            });
        }
        for defect in self
            .sync_defects(
                inventory,
                &app,
                Some(Version::WorkingTree(fix.patch.files.clone())),
            )
            .await?
        {
            if defect
                .field
                .is_none_or(|(object, _)| object == fix.proposal.object)
            {
                return Err(FixError::NewFault {
                    fix: summary,
                    reason: defect.message,
                });
            }
            fix.patch
                .notes
                .push(format!("The sync has another fault: {}.", defect.message));
        }
        Ok(fix)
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
            .and_then(|it| it.file_at("HEAD", &name))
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
                    proposal,
                    patch,
                    app,
                    is_edited: true,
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
            match checks::of_files(&self.checker(inventory), &mut fix).await {
                Ok(failures) => fix.patch.failures = failures,
                Err(err) => fix.patch.checks.push(PatchCheck {
                    name: checks::OF_PUSH.into(),
                    ran: false,
                    detail: err.to_string(),
                }),
            }
        }
        fix
    }
}
