//! `redbutton volumes list`: the PVs, and whether each outlives its PVC.

use clap::Args;
use serde::Serialize;
use serde_json::json;

use crate::{
    cli::{
        output::{format::OutputFormat, reads, table::Grid},
        volume_operation::{check_journal, read},
    },
    context::Ctx,
    domain::{CompactSort, Time, Volume},
    insight::{
        Level,
        volumes::{
            keeping::{
                bound_pvc, former_temporary_use, is_kept, protection::Protection, why_left_alone,
            },
            released::{
                deleted_since_saved, describe_release, is_journal_only, is_reserved, unkept_policy,
            },
        },
    },
    inventory::{Inventory, KeepChoice},
    output::{exit::Exit, print::say},
    text::clean,
};

/// Options of `volumes list`.
#[derive(Debug, Args)]
pub(super) struct ListArgs {
    /// Output format
    #[arg(short, long, value_enum, default_value_t = OutputFormat::Text)]
    output: OutputFormat,
}

#[derive(Serialize)]
struct Row {
    pv: String,
    /// Its present or former PVC.
    pvc: Option<String>,
    size: String,
    phase: String,
    reclaim_policy: String,
    /// Whether the PV was read with Retain.
    kept: bool,
    /// Whether the PV is gone, and nothing shows what became of its data.
    vanished: bool,
    note: String,
}

impl Row {
    fn of(inventory: &Inventory, pv: &Volume, now: Time) -> Self {
        let keeping = inventory.keeping();
        let is_deleted = is_journal_only(inventory, pv);
        let unkept = if is_deleted {
            unkept_policy(inventory, pv.meta.name())
        } else {
            None
        };
        let rebind = format!("`redbutton volumes rebind {}`", pv.meta.name());
        let pvc_to_keep = if is_kept(pv) {
            None
        } else {
            bound_pvc(inventory, pv)
        };
        let note = match pvc_to_keep {
            _ if unkept.is_some() => "it had lost Retain, and its data was deleted".into(),
            _ if is_deleted => format!(
                "only the journal has its PV, and its data may be gone: {rebind} creates the PV again"
            ),
            _ if pv.meta.deleting.is_some() && is_kept(pv) => {
                format!("its PV is being deleted: {rebind} creates it again")
            }
            Some(pvc) => match why_left_alone(pv, pvc, &keeping.exclusions) {
                Some(reason) => format!("left alone: {reason}"),
                None if keeping.choice == KeepChoice::On => {
                    "not kept yet: run `redbutton volumes keep`".into()
                }
                None => String::new(),
            },
            None if pv.phase == "Released" || is_reserved(pv) => {
                let purpose = former_temporary_use(pv).map(|usage| format!("; it was {usage}"));
                describe_release(pv, Some(now)) + &purpose.unwrap_or_default()
            }
            None => pv.message.to_string(),
        };
        Self {
            pv: pv.meta.name().to_string(),
            pvc: pv.claim.as_ref().map(|(key, _)| key.to_string()),
            size: pv.capacity.bytes(),
            phase: if is_deleted {
                "Deleted".into()
            } else {
                pv.phase.to_string()
            },
            reclaim_policy: unkept.unwrap_or(&pv.reclaim).to_string(),
            kept: is_kept(pv) && !is_deleted,
            vanished: is_deleted && unkept.is_none(),
            note,
        }
    }
}

pub(super) async fn run(args: &ListArgs, ctx: &Ctx) -> Result<Exit, Exit> {
    let snapshot = read(ctx).await?;
    let inventory = &snapshot.inventory;
    let namespace = ctx.globals.namespace.as_deref();
    // `volumes free` forgets a vanished PV, and the acknowledgement of its loss a deleted one.
    let deleted = deleted_since_saved(inventory).filter(|pv| {
        let name = pv.meta.name();
        let mut losses = inventory.lost_volumes().iter();
        unkept_policy(inventory, name).is_none() || losses.any(|lost| *name == *lost.pv)
    });
    let volumes = inventory.volumes.iter().chain(deleted).filter(|pv| {
        let pvc = pv.claim.as_ref();
        namespace.is_none_or(|wanted| pvc.is_some_and(|(key, _)| *key.namespace == *wanted))
    });
    let mut rows: Vec<Row> = volumes
        .map(|pv| Row::of(inventory, pv, snapshot.now))
        .collect();
    rows.compact_sort_by(|a, b| a.pvc.cmp(&b.pvc));
    match args.output {
        OutputFormat::Text => say!("{}\n{}", grid(rows).text(), summary(inventory)),
        OutputFormat::Markdown => say!("{}\n{}", grid(rows).markdown(), summary(inventory)),
        OutputFormat::Json => {
            let keeping = match inventory.keeping().choice {
                KeepChoice::Off => "off",
                KeepChoice::On => "on",
                KeepChoice::Failing(_) => "failing",
            };
            let output = json!({"keeping": keeping, "volumes": rows});
            say!("{:#}", reads::with_unanswered(output, inventory));
        }
    }
    check_journal(&snapshot)?;
    Ok(snapshot.exit(Exit::Healthy))
}

fn summary(inventory: &Inventory) -> String {
    let Protection { present, new } = Protection::of(inventory);
    let lines = [present, new].map(|answer| {
        let mark = match answer.level {
            Level::Ok => "●",
            Level::Off => "?",
            Level::Warning | Level::Critical => "▲",
        };
        // the steps of a dump would be taken in another cluster
        let steps = if inventory.is_dump() {
            Vec::new()
        } else {
            answer.steps
        };
        let steps: String = steps
            .iter()
            .map(|step| format!("\n  → {}", clean(step)))
            .collect();
        format!("{mark} {}{steps}", clean(&answer.text))
    });
    lines.join("\n")
}

fn grid(rows: Vec<Row>) -> Grid {
    let mut grid = Grid::new(&["PVC", "PV", ">SIZE", "PHASE", "KEPT", "NOTE"]);
    for row in rows {
        let kept = match (row.kept, row.vanished) {
            (true, _) => "yes",
            (_, true) => "?",
            _ => "no",
        };
        let pvc = row.pvc.unwrap_or_default();
        grid.row([pvc, row.pv, row.size, row.phase, kept.into(), row.note]);
    }
    grid
}
