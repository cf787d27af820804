//! Checks a patch where it takes effect: on its object, on that object's pods, and on everything else
//! that its files reach. A patch that makes a check fail is an error.

mod dry_run;
mod pods;
mod shared_files;

use serde_json::Value;

use super::{FixError, Fixer};
use crate::{
    domain::edit::Proposal,
    gitops::PatchCheck,
    insight::admission::Admission,
    inventory::Inventory,
    redbutton::{KubeWriter, git::PreparedFix},
    runtime::snapshot::kube_settings,
    sources::kube::KubeSettings,
};

/// The name of a check, and its result.
type CheckResult = (&'static str, Admission);

/// Runs the checks of one fix.
pub(super) struct Checker<'a> {
    fixer: &'a Fixer,
    inventory: &'a Inventory,
    /// The client for dry runs, or why there is none.
    writer: Result<KubeWriter, String>,
}

impl<'a> Checker<'a> {
    pub(super) async fn connect(fixer: &'a Fixer, inventory: &'a Inventory) -> Self {
        let (ctx, context) = (&fixer.ctx, &*inventory.identity.context);
        // the kubeconfig's current context may have changed since the cluster was read
        let settings = KubeSettings {
            context: Some(context.into()),
            ..kube_settings(ctx)
        };
        // The server authorizes and audits a dry run as a write.
        let writer = match ctx.read_only(context) {
            Some(reason) => Err(reason.to_string()),
            None => KubeWriter::connect_with(&settings, ctx.logins())
                .await
                .map_err(|err| err.to_string()),
        };
        Self {
            fixer,
            inventory,
            writer,
        }
    }

    /// Runs every check, and records the results in the patch.
    pub(super) async fn run(&self, live: &Value, fix: &mut PreparedFix) -> Result<(), FixError> {
        self.dry_run(live, fix).await?;
        let of_pods = self.new_pods(live, &fix.proposal).await?;
        let of_others = self.shared_files(fix).await?;
        fix.patch
            .checks
            .extend(of_pods.into_iter().chain(of_others));
        Ok(())
    }

    /// Checks the pods that a proposal leads to.
    pub(super) async fn new_pods(
        &self,
        live: &Value,
        proposal: &Proposal,
    ) -> Result<Vec<PatchCheck>, FixError> {
        let results = match proposal.applied_to(live) {
            Ok(edited) => {
                self.pods(
                    [live, &edited],
                    proposal.new_manifest.as_ref().unwrap_or_default(),
                )
                .await
            }
            Err(err) => vec![("admission", Admission::Open(err.to_string()))],
        };
        let record = |(check, result): CheckResult| {
            let (ran, detail) = match result {
                Admission::Passed(detail) => (true, detail),
                Admission::Open(reason) => (false, reason),
                Admission::Refused(reason) => {
                    return Err(FixError::PodsRefused {
                        fix: proposal.summary.clone(),
                        check,
                        reason,
                    });
                }
            };
            Ok(PatchCheck {
                name: check.into(),
                ran,
                detail,
            })
        };
        results.into_iter().map(record).collect()
    }
}
