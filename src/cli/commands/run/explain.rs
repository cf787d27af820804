//! `redbutton run --explain`: prints the verdict on a command, and on request its impact. It only reads.

use std::sync::Arc;

use serde::Serialize;

use super::confirmation::marker;
use crate::{
    insight::backup::BackupStatus,
    inventory::Inventory,
    redbutton::{
        DataAtRisk, ImpactLevel, ImpactLine, Refusal,
        command::{Judgement, UNCHECKED_DATA, Verdict, as_plan, may_delete_unlisted_pvcs},
    },
    runtime::{
        context::Ctx,
        exit::Exit,
        initial_sync::is_kube_unavailable,
        print::{complain, say},
        snapshot::gather,
    },
    text::clean,
};

/// The content of the dialog before a command.
#[derive(Default, Serialize)]
pub(super) struct Impact {
    #[serde(rename = "impact", serialize_with = "as_recorded")]
    lines: Vec<ImpactLine>,
    /// Whether confirming requires the typed phrase that accepts data loss.
    override_required: bool,
    volumes: Vec<Volume>,
}

/// A PVC that the command would delete.
#[derive(Serialize)]
struct Volume {
    pvc: String,
    backup: BackupStatus,
    why: String,
}

#[derive(Serialize)]
struct Explanation<'a> {
    #[serde(flatten)]
    judgement: &'a Judgement,
    #[serde(flatten)]
    impact: Option<&'a Impact>,
}

fn as_recorded<S: serde::Serializer>(
    lines: &[ImpactLine],
    serializer: S,
) -> Result<S::Ok, S::Error> {
    serializer.collect_seq(lines.iter().map(ImpactLine::recorded))
}

impl Impact {
    /// Reads the cluster or dump, if the command has a plan. The exit code says whether that
    /// succeeded.
    pub(super) async fn read(ctx: &Ctx, judgement: &Judgement) -> (Self, Exit) {
        let empty = Inventory::new();
        if as_plan(judgement, &empty, &ctx.profile, ctx.now()).is_none() {
            return (Self::without_plan(judgement), Exit::Healthy);
        }
        let (mut inventory, now, exit) = match gather(ctx).await {
            Ok(snapshot) if is_kube_unavailable(&snapshot.inventory) => {
                complain!(
                    "redbutton: {}",
                    clean(&snapshot.unread(&[]).unwrap_or_default())
                );
                (snapshot.inventory, snapshot.now, Exit::Unreadable)
            }
            Ok(snapshot) => {
                let exit = snapshot.exit(Exit::Healthy);
                (snapshot.inventory, snapshot.now, exit)
            }
            Err(exit) => (empty, ctx.now(), exit),
        };
        // a dump has no context whose namespace `-n` would have replaced
        if let Some(namespace) = &ctx.globals.namespace {
            Arc::make_mut(&mut inventory.identity).namespace = namespace.as_str().into();
        }
        let mut impact = match as_plan(judgement, &inventory, &ctx.profile, now) {
            Some(Ok(plan)) => {
                let volumes = plan.deleted_pvcs().map(|deleted| Volume {
                    pvc: deleted.pvc.to_string(),
                    backup: deleted.backup.status,
                    why: deleted.backup.reason.clone(),
                });
                let mut volumes: Vec<Volume> = volumes.collect();
                volumes.sort_by(|a, b| a.pvc.cmp(&b.pvc));
                volumes.dedup_by(|a, b| a.pvc == b.pvc);
                Self {
                    override_required: plan.unsaved > DataAtRisk::Nothing,
                    volumes,
                    lines: plan.impact,
                }
            }
            Some(Err(_)) if exit != Exit::Healthy => {
                Self::line(ImpactLevel::Unknown, "the cluster could not be read")
            }
            Some(Err(refusal @ Refusal::Elsewhere(..))) => {
                Self::line(ImpactLevel::Loss, &format!("refused: {refusal}"))
            }
            Some(Err(refusal)) => Self::line(ImpactLevel::Unknown, &refusal.to_string()),
            None => Self::without_plan(judgement),
        };
        let gap = inventory.dump_gap();
        impact
            .lines
            .extend(gap.map(|gap| ImpactLine::new(ImpactLevel::Unknown, gap)));
        (impact, exit)
    }

    fn without_plan(judgement: &Judgement) -> Self {
        if may_delete_unlisted_pvcs(judgement) {
            Self {
                override_required: true,
                ..Self::line(ImpactLevel::Unknown, UNCHECKED_DATA)
            }
        } else if judgement.verdict == Verdict::Allowed && !judgement.is_recorded() {
            Self::default()
        } else {
            Self::line(
                ImpactLevel::Unknown,
                "the impact of this command is not assessed",
            )
        }
    }

    fn line(weight: ImpactLevel, text: &str) -> Self {
        Self {
            lines: vec![ImpactLine::new(weight, text)],
            ..Self::default()
        }
    }
}

/// Prints the explanation as JSON.
pub(super) fn print_json(judgement: &Judgement, impact: Option<&Impact>) {
    match serde_json::to_string_pretty(&Explanation { judgement, impact }) {
        Ok(text) => say!("{text}"),
        Err(err) => complain!("redbutton: {err}"),
    }
}

/// Prints the explanation as text.
pub(super) fn print_text(judgement: &Judgement, impact: Option<&Impact>) {
    let (verdict, tier) = (judgement.verdict.as_str(), judgement.tier.as_str());
    say!("{verdict} ({tier}): {}", clean(&judgement.why));
    for part in &judgement.parts {
        let (verdict, tier) = (part.verdict.as_str(), part.tier.as_str());
        say!(
            "  {verdict} ({tier}): {} — {}",
            clean(&part.command),
            clean(&part.why)
        );
    }
    let Some(impact) = impact else { return };
    for line in &impact.lines {
        say!("{} {}", marker(line.weight), clean(&line.text));
    }
    if impact.override_required {
        say!("Confirming needs the typed override: not all data has a proven backup.");
    }
}
