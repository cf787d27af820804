//! What has happened since the user last looked at a console, for a report.

use serde::Serialize;

use crate::{
    context::Ctx,
    domain::{Kind, Time},
    insight::incidents::{
        Scan,
        life::{LineKind, MorningLine, morning},
    },
    snapshot::Snapshot,
    stores::incident_log,
    text::clean,
};

/// The number of events that are printed.
const MAX_LINES: usize = 20;

#[derive(Debug, Serialize)]
pub(crate) struct Morning {
    since: Time,
    lines: Vec<MorningLine>,
}

impl Morning {
    /// Returns `None` for a dump, which has no history, and if there is nothing to tell.
    pub(super) fn of(snapshot: &Snapshot, ctx: &Ctx, scan: &Scan) -> Option<Self> {
        let Snapshot { inventory, now, .. } = snapshot;
        if inventory.is_dump() || snapshot.unread_if_expected(&[]).is_some() {
            return None;
        }
        let mut log = snapshot.history.clone();
        let since = incident_log::start_of_night(&log, *now);
        if inventory.has_cluster() && inventory.freshness(Kind::Pod).has_rows() {
            log.compare_without_volumes(inventory, since, *now);
        }
        let mut present = Scan {
            incidents: scan.incidents.clone(),
            ..Scan::default()
        };
        log.follow(&mut present, (inventory, &ctx.profile), true, *now);
        log.conclude(&present, (inventory, &[]), false, *now);
        let lines = morning(
            &log,
            inventory,
            ctx.globals.namespace.as_deref(),
            [since, *now],
        );
        (!lines.is_empty()).then_some(Self { since, lines })
    }

    pub(crate) fn title(&self) -> String {
        format!("Since {}", self.since.strftime("%F %R UTC"))
    }

    /// Returns the lines, each after its symbol and its times in UTC.
    pub(crate) fn lines(&self) -> Vec<String> {
        let clock = |at: Time, before: Option<Time>| {
            let day = |at: Time| at.strftime("%F").to_string();
            let is_same_day = before.is_some_and(|before| day(before) == day(at));
            at.strftime(if is_same_day { "%R" } else { "%b %d %R" })
                .to_string()
        };
        let describe = |line: &MorningLine| {
            let remark = match line.remark.as_str() {
                "" => String::new(),
                remark => format!("({remark})"),
            };
            let parts = [
                line.kind.symbol().into(),
                line.times(clock),
                line.sentence(),
                remark,
            ];
            let parts = Vec::from_iter(parts.into_iter().filter(|part| !part.is_empty()));
            clean(&parts.join(" ")).into_owned()
        };
        // What could not tell is never left out.
        let (unknown, known): (Vec<_>, Vec<_>) = self
            .lines
            .iter()
            .partition(|line| line.kind == LineKind::Unknown);
        let left_out = known.len().saturating_sub(MAX_LINES);
        let more = (left_out > 0).then(|| format!("{left_out} more (-o json lists all)"));
        let told = known.into_iter().take(MAX_LINES).map(describe);
        told.chain(more)
            .chain(unknown.into_iter().map(describe))
            .collect()
    }
}
