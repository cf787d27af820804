//! The check for a push that goes through the gate: a typed one, or that of a fix.

use std::sync::Arc;

use futures::FutureExt;
use tokio::task::spawn_blocking;

use super::{CheckError, Checker, account};
use crate::{
    check::rules::{CheckKind, Severity},
    context::Ctx,
    domain::Time,
    gate::{
        command::{Assessment, Classification, TypedCommand},
        git::{CheckedPush, ClusterState},
    },
    gitops::{
        CacheMode,
        comparison::{AppScope, Revisions},
    },
    inventory::Inventory,
    snapshot::manifests::checkouts_of,
    sources::kube::KubeReader,
};

impl Checker {
    /// Returns the cluster with this check, for the gate to plan a push with.
    pub(crate) fn into_cluster(mut self, now: Time) -> ClusterState {
        // What is rendered from an outdated chart must not pass for what Argo CD deploys.
        self.checkouts.charts.mode = CacheMode::Pinned;
        ClusterState {
            inventory: self.inventory.clone(),
            profile: self.ctx.profile.clone(),
            now,
            check: Some(Arc::new(move |revisions| {
                self.clone()
                    .for_gate(revisions)
                    .map(|checked| checked.map_err(|err| err.to_string()))
                    .boxed()
            })),
        }
    }

    async fn for_gate(self, mut revisions: Revisions) -> Result<CheckedPush, CheckError> {
        let leaks = self.leaks(&revisions).await?;
        self.add_aliases(&mut revisions);
        let (mut diff, unread) = self.compare(revisions, AppScope::Cluster).await?;
        let (mut report, syncs) = self.findings(&mut diff).await;
        report.add_leaks(&leaks);
        self.add_returning_pvcs(&diff, &syncs, &mut report);
        account::close(&mut report, &diff, &syncs);
        let diff = spawn_blocking(move || {
            diff.add_backlog();
            diff
        })
        .await?;
        let syncs = self.syncs_of(&diff).await;
        let mut checked = CheckedPush {
            apps: diff.apps.into_iter().zip(syncs.all).collect(),
            unread,
            is_green: report.green.is_some(),
            not_checked: report
                .not_checked
                .into_iter()
                .chain(report.suppressed)
                .map(|gap| gap.text)
                .collect(),
            ..CheckedPush::default()
        };
        for finding in report
            .findings
            .into_iter()
            .filter(|finding| finding.severity > Severity::Note)
        {
            let text = finding.place().map_or_else(
                || finding.message.clone(),
                |place| format!("{} ({place})", finding.message),
            );
            match finding.check {
                CheckKind::Immutable => {
                    checked
                        .immutable
                        .push((finding.object.clone(), text, finding.is_failure()))
                }
                _ if !finding.is_failure() => checked.warnings.push(text),
                _ => checked.failures.push(text),
            }
        }
        Ok(checked)
    }
}

/// Assesses a command. A push is planned by the syncs that it causes; where that fails, it keeps its whole reach.
pub(crate) async fn assess_command(
    ctx: &Ctx,
    reader: Option<KubeReader>,
    inventory: &Inventory,
    classification: &Classification,
    now: Time,
) -> Assessment {
    if TypedCommand::is_push(classification)
        && !inventory.apps.is_empty()
        && let Some(planned) = assess_push(ctx, reader, inventory, classification, now).await
    {
        return planned;
    }
    Assessment::of(classification, inventory, &ctx.profile, now)
}

/// Checks a typed push, and plans the syncs that it causes. Returns `None` if they cannot be found out.
pub(crate) async fn assess_push(
    ctx: &Ctx,
    reader: Option<KubeReader>,
    inventory: &Inventory,
    classification: &Classification,
    now: Time,
) -> Option<Assessment> {
    let checker = Checker::new(
        ctx,
        checkouts_of(ctx, None),
        reader,
        Some(inventory.clone()),
    );
    Some(
        Assessment::of_push(classification, &checker.into_cluster(now))
            .await?
            .with_rules(&ctx.rules().ok()?),
    )
}
