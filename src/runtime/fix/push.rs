//! Assesses a typed command with what only Git knows.

use super::Fixer;
use crate::{
    domain::Time,
    inventory::Inventory,
    redbutton::{
        command::{Assessment, Judgement},
        git::GitChange,
    },
    runtime::context::Ctx,
    sources::kube::KubeReader,
};

/// Assesses a command. A push that can reach data is planned by the syncs that it causes; where that
/// fails, it keeps its whole reach.
pub(crate) async fn assess_command(
    ctx: &Ctx,
    reader: Option<KubeReader>,
    inventory: &Inventory,
    judgement: &Judgement,
    now: Time,
) -> Assessment {
    let reach = Assessment::of(judgement, inventory, &ctx.profile, now);
    if !reach.depends_on_git(judgement) || inventory.apps.is_empty() {
        return reach;
    }
    let planned = assess_push(ctx, reader, inventory, judgement, now).await;
    planned.unwrap_or(reach)
}

/// Plans the syncs that a typed push causes. Returns `None` if they cannot be found out.
pub(crate) async fn assess_push(
    ctx: &Ctx,
    reader: Option<KubeReader>,
    inventory: &Inventory,
    judgement: &Judgement,
    now: Time,
) -> Option<Assessment> {
    let fixer = Fixer::new(ctx, reader, None).ok()?;
    let cluster = fixer.cluster(GitChange::Push, inventory, now).await;
    Assessment::of_push(judgement, &cluster).await
}
