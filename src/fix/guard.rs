//! The patch that puts the guard into the source of an Application, or takes it out.

use futures::future::join_all;
use tokio::task::spawn_blocking;

use super::{FixError, Fixer, checks};
use crate::{
    domain::{App, edit::Proposal},
    fix::edits::guard::{self, Unfit},
    gate::git::PreparedFix,
    gitops::WholeFile,
    insight::volumes::guard::has_guard,
    inventory::Inventory,
    sources::kube::Permission,
};

const FILE: &str = "redbutton-guard.yaml";
const HEADER: &str = "\
# With these policies, the API server refuses to delete a PVC until its volume is kept.
# `redbutton volumes guard` rewrites this file, and `redbutton volumes guard --remove` removes it.
# Deleting the file, or its Application, leaves the policies in place.
";

impl Fixer {
    /// Returns the checked patch after which an Application has the current guard or, unless `is_wanted`, has
    /// none. Returns `None` if its checkout is like that already.
    pub(crate) async fn prepare_guard(
        &self,
        inventory: &Inventory,
        app: &App,
        is_wanted: bool,
    ) -> Result<Option<PreparedFix>, FixError> {
        if !has_guard(app) {
            self.check_may_deploy(inventory, app).await?;
        }
        let reference = app.reference();
        let mut manifests = self.manifests(inventory, &[app.reference()]).await?;
        let manifest = manifests.remove(&reference);
        let manifest = manifest.ok_or_else(|| FixError::NoManifest(app.reference()))?;
        let file = WholeFile {
            name: FILE,
            header: HEADER,
            manifests: guard::manifests(inventory),
            is_wanted,
        };
        let checkouts = self.checkouts.clone();
        let patch = spawn_blocking(move || {
            file.patch_for(&checkouts, &manifest)
                .map_err(FixError::from)
        });
        let Some(patch) = patch.await?? else {
            return Ok(None);
        };
        guard::check_nothing_pending(inventory, app)?;
        let is_new = patch.files.iter().any(|change| change.before.is_none());
        let (summary, reason) = match (is_wanted, is_new) {
            (true, true) => (
                "Add the guard of the volumes",
                "With these admission policies, the API server refuses to delete a PVC until its volume is kept.",
            ),
            (true, false) => (
                "Update the guard of the volumes",
                "The policies follow the exclusions in redbutton's configuration, and its version.",
            ),
            (false, _) => (
                "Remove the guard of the volumes",
                "Argo CD would otherwise create the policies again after `redbutton volumes guard --remove`.",
            ),
        };
        let mut fix = PreparedFix {
            proposal: Proposal::new(app.reference(), summary.into(), reason.into()),
            patch,
            app: Some(reference),
            is_edited: false,
            message: None,
        };
        let (failures, syncs) = checks::check_files(&self.checker(inventory), &mut fix).await?;
        if let Some(reason) = failures.into_iter().next() {
            let fix = fix.proposal.summary;
            return Err(FixError::NewFault { fix, reason });
        }
        guard::check_syncs(app, &syncs)?;
        Ok(Some(fix))
    }

    /// What is not known counts as not allowed, because a manifest that cannot be applied fails every sync.
    async fn check_may_deploy(&self, inventory: &Inventory, app: &App) -> Result<(), Unfit> {
        let no_server = || Unfit::NotReviewed("there is no server to ask".into());
        let reader = self.reader.as_ref().ok_or_else(no_server)?;
        let account = guard::controller_account(inventory, app)?;
        let reviews = guard::permissions().map(|(verb, group, resource)| {
            let permission = Permission {
                verb,
                group,
                resource,
                ..Permission::default()
            };
            reader.account_may(&account, permission)
        });
        let reviews = join_all(reviews).await;
        for ((verb, _, resource), review) in guard::permissions().zip(reviews) {
            if !review.map_err(|err| Unfit::NotReviewed(err.to_string()))? {
                return Err(Unfit::Forbidden {
                    account,
                    verb,
                    resource,
                });
            }
        }
        let project = reader.find_json(&guard::project_of(app)).await;
        guard::check_project(app, project.ok().flatten().as_ref())
    }
}
