//! The tool `check_push`.

use schemars::JsonSchema;
use serde::Deserialize;

use super::{ReadTool, ToolError, call::Call};
use crate::{
    check::{Checker, revisions_of_checkout},
    snapshot::manifests::checkouts_of,
};

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct CheckPush {
    /// The commit to compare with. The default is the upstream branch.
    base: Option<String>,
    /// Whether to check the working tree in place of HEAD.
    #[serde(default)]
    uncommitted: bool,
}

impl ReadTool for CheckPush {
    const NAME: &'static str = "check_push";
    const DESCRIPTION: &'static str = "Say what pushing the user's Git checkout would change in the cluster, and what it would \
        newly break, with file and line. Run it after editing manifests. Nothing is changed.";

    async fn run(self, call: &mut Call<'_>) -> Result<String, ToolError> {
        let checkouts = checkouts_of(&call.ctx, call.shared.repo.clone());
        let dir = checkouts
            .explicit
            .clone()
            .or_else(|| checkouts.current.clone())
            .or_else(|| checkouts.configured.first().map(|(_, dir)| dir.clone()));
        let failed = |err| {
            ToolError::new(
                err,
                "Name a commit as `base`, or ask the user to start `redbutton mcp --repo DIR`.",
            )
        };
        let revisions = revisions_of_checkout(
            &dir.unwrap_or_else(|| ".".into()),
            self.base.as_deref(),
            self.uncommitted,
        )
        .map_err(failed)?;
        let checker = Checker::new(
            &call.ctx,
            checkouts,
            call.snapshot.reader(),
            Some(call.snapshot.inventory.clone()),
        );
        let (report, ..) = Box::pin(checker.report(revisions)).await.map_err(failed)?;
        Ok(report.text())
    }
}
