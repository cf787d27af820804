//! Problems with the sources of a pane: the source's own error message, what to do, and the age of
//! the data.

use ratatui::text::Line;

use super::content::PaneLine;
use crate::{
    domain::{MissingRight, PveState, Text, Time},
    insight::Level,
    inventory::{DumpSummary, SourceId, SourceState, SourceStatus},
    text::{age, clean, wrap_within},
    tui::{app::App, table::id::TableId},
};

/// Maximum number of rows for one problem.
const MAX_ROWS: usize = 5;
/// Maximum number of rows for a problem in the banner at the top of the screen.
const MAX_BANNER_ROWS: usize = 2;
/// Maximum number of skipped files of a dump in the banner.
const MAX_SKIPPED: usize = 3;

/// Selects one type of source: returns the name of a matching source.
pub(in crate::tui) type SourceFilter = fn(&SourceId) -> Option<&Text>;

/// Selects Argo CD instances.
pub(in crate::tui) const fn argo(id: &SourceId) -> Option<&Text> {
    match id {
        SourceId::Argo(name) => Some(name),
        _ => None,
    }
}

/// Selects Proxmox VE installations.
pub(in crate::tui) const fn proxmox(id: &SourceId) -> Option<&Text> {
    match id {
        SourceId::Proxmox(name) => Some(name),
        _ => None,
    }
}

/// Returns the sources other than Kubernetes that the rows of a table come from.
pub(in crate::tui) const fn of_view(view: TableId) -> Option<SourceFilter> {
    match view {
        TableId::Apps => Some(argo),
        TableId::Guests | TableId::Tasks | TableId::PveStorages | TableId::Hosts => Some(proxmox),
        _ => None,
    }
}

/// Renders a banner for all panes and tables that explains why cluster data is stale or missing. If
/// no source has delivered data, each pane shows the reason instead.
pub(in crate::tui) fn cluster(app: &App, width: u16) -> Vec<Line<'static>> {
    if let Some(summary) = app.inventory.dump_summary()
        && !summary.skipped.is_empty()
    {
        return skipped_files(app, summary, width);
    }
    let sources = &app.inventory.sources;
    let status = sources.get(&SourceId::Kube);
    let has_rows = sources.values().any(|source| source.heard.is_some());
    if !has_rows {
        return Vec::new();
    }
    let Some(status) = status else {
        return Vec::new();
    };
    let found = problems(SourceId::Kube.word(), status, None, app.now);
    let entries = found.iter();
    entries
        .flat_map(|(symbol, message)| problem_lines(app, symbol, message, width, MAX_BANNER_ROWS))
        .collect()
}

/// Renders a banner for the overview that explains why alerts or history are stale or missing.
pub(in crate::tui) fn monitoring(app: &App, width: u16) -> Vec<Line<'static>> {
    let servers = app.inventory.monitoring().servers();
    let of = |name: &str, status| problems(name, status, None, app.now);
    let found = match servers.collect::<Vec<_>>().as_slice() {
        [(_, first), (_, second)] if first.state == second.state => {
            of("Prometheus and Alertmanager", *first)
        }
        servers => servers
            .iter()
            .flat_map(|(server, status)| of(server.name(), *status))
            .collect(),
    };
    let rows = MAX_BANNER_ROWS / found.len().max(1);
    let entries = found.iter();
    entries
        .flat_map(|(symbol, message)| problem_lines(app, symbol, message, width, rows))
        .collect()
}

/// Renders the files of a dump that could not be read, one on each row.
fn skipped_files(app: &App, summary: &DumpSummary, width: u16) -> Vec<Line<'static>> {
    let Some(gap) = summary.gap() else {
        return Vec::new();
    };
    let rest = if summary.skipped.len() > MAX_SKIPPED {
        " (quit to see the full list)"
    } else {
        ""
    };
    let heading = format!("Incomplete: {gap}{rest}. {}", summary.read_line());
    let mut lines = problem_lines(app, "⊘", &heading, width, 1);
    let rows = if summary.skipped.len() == 1 {
        MAX_BANNER_ROWS
    } else {
        1
    };
    for skipped in summary.skipped.iter().take(MAX_SKIPPED) {
        lines.extend(problem_lines(app, " ", &skipped.describe(), width, rows));
    }
    lines
}

/// Returns the title marker for the source in the worst state. It is empty if all sources are
/// healthy, and `None` if none is configured.
pub(in crate::tui) fn mark(app: &App, filter: SourceFilter) -> Option<String> {
    let all = app.inventory.sources.iter();
    let (_, status) = all
        .filter(|(id, _)| filter(id).is_some())
        .max_by_key(|(_, status)| status.state.weight())?;
    Some(match &status.state {
        SourceState::Live(_) => String::new(),
        SourceState::Limited { .. } => "⊘ partial".into(),
        SourceState::Connecting => "◌ connecting".into(),
        SourceState::Stale { since, .. } => format!("? stale {}", age(Some(*since), app.now)),
        SourceState::Unreachable { .. } => "? unreachable".into(),
        SourceState::Refused { .. } => "⊘ refused".into(),
    })
}

/// Renders the problems of the matching sources for `width` cells.
pub(in crate::tui) fn lines(app: &App, filter: SourceFilter, width: u16) -> Vec<Line<'static>> {
    let mut out = Vec::new();
    for (id, status) in app.inventory.sources.iter() {
        let Some(name) = filter(id) else { continue };
        let state = if proxmox(id).is_some() {
            app.inventory.proxmox.get(name)
        } else {
            None
        };
        for (symbol, message) in problems(name, status, state.map(|state| &**state), app.now) {
            out.extend(problem_lines(app, symbol, &message, width, MAX_ROWS));
        }
    }
    out
}

/// Renders one problem on at most `max_rows` rows.
fn problem_lines(
    app: &App,
    symbol: &str,
    message: &str,
    width: u16,
    max_rows: usize,
) -> Vec<Line<'static>> {
    let room = usize::from(width).saturating_sub(4);
    let rows = wrap_within(&app.localize(&clean(message)), room, max_rows);
    let row = |(nth, row): (usize, String)| {
        let mark = if nth == 0 { symbol } else { " " };
        Line::styled(format!(" {mark} {row}"), app.theme.warning())
    };
    rows.into_iter().enumerate().map(row).collect()
}

/// Like [`lines`], but returns pane lines.
pub(super) fn pane_lines(app: &App, filter: SourceFilter, width: u16) -> Vec<PaneLine> {
    let lines = lines(app, filter, width);
    let warning = |line| PaneLine::plain(line).at(Level::Warning);
    lines.into_iter().map(warning).collect()
}

/// Returns a symbol and a message for each problem of a source.
fn problems(
    name: &str,
    status: &SourceStatus,
    state: Option<&PveState>,
    now: Time,
) -> Vec<(&'static str, String)> {
    let data_age = status.heard.map_or_else(String::new, |updated| {
        format!(" (data from {} ago)", age(Some(updated), now))
    });
    let next = |retry: &Option<Time>| {
        retry.map_or_else(String::new, |at| match at.duration_since(now).as_secs() {
            left if left > 0 => format!("; retry in {left} s"),
            _ => "; retrying".into(),
        })
    };
    match &status.state {
        SourceState::Live(_) | SourceState::Connecting => Vec::new(),
        SourceState::Stale {
            why: reason, retry, ..
        } => {
            vec![("?", format!("{name}{data_age}: {reason}{}", next(retry)))]
        }
        SourceState::Unreachable { why: reason, retry } => {
            vec![("?", format!("{name} unreachable: {reason}{}", next(retry)))]
        }
        SourceState::Refused {
            why: reason,
            advice,
        } => {
            vec![("⊘", format!("{name}{data_age}: {reason} → {advice}"))]
        }
        SourceState::Limited { why: reason, .. } => match state {
            None => vec![("⊘", format!("{name}: {reason}"))],
            Some(state) => limits(name, state),
        },
    }
}

/// Lists what a reachable Proxmox VE does not report: missing privileges, and data that could not
/// be read.
fn limits(name: &str, state: &PveState) -> Vec<(&'static str, String)> {
    // privileges that one grant provides are listed together
    let mut grants: Vec<(String, Vec<&MissingRight>)> = Vec::new();
    for missing in &state.missing {
        let grant = missing.grant();
        match grants.iter_mut().find(|(existing, _)| *existing == grant) {
            Some((_, group)) => group.push(missing),
            None => grants.push((grant, vec![missing])),
        }
    }
    let group = grants.into_iter().map(|(grant, group)| {
        let listed = |format_item: fn(&MissingRight) -> String, separator: &str| {
            let items: Vec<String> = group.iter().map(|missing| format_item(missing)).collect();
            items.join(separator)
        };
        let lacks = listed(
            |missing| format!("{} on {}", missing.privilege, missing.path),
            ", ",
        );
        let hides = listed(|missing| missing.hides.to_string(), "; ");
        ("⊘", format!("{name}: {hides} → {grant} (missing {lacks})"))
    });
    let gaps = state.gaps.iter().map(|gap| ("?", format!("{name}: {gap}")));
    group.chain(gaps).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn messages(state: SourceState, pve: Option<&PveState>) -> Vec<String> {
        let status = SourceStatus {
            state,
            heard: Some(Time::from_second(1_000).unwrap()),
            ..SourceStatus::default()
        };
        let now = Time::from_second(1_180).unwrap();
        let all = problems("prox", &status, pve, now);
        all.into_iter().map(|(_, message)| message).collect()
    }

    #[test]
    fn stale_source_shows_data_age_and_next_retry() {
        let state = SourceState::Stale {
            since: Time::from_second(1_000).unwrap(),
            why: "timed out".into(),
            retry: Time::from_second(1_188).ok(),
        };
        assert_eq!(
            messages(state, None),
            ["prox (data from 3m ago): timed out; retry in 8 s"]
        );
        assert!(messages(SourceState::Live(Time::UNIX_EPOCH), None).is_empty());
    }

    #[test]
    fn missing_privileges_show_their_effect_and_how_to_grant_them() {
        let missing = |privilege: &str, path: &str, hides: &str| MissingRight {
            path: path.into(),
            privilege: privilege.into(),
            hides: hides.into(),
        };
        let pve = PveState {
            missing: vec![
                missing("VM.Audit", "/vms", "no guest is shown"),
                missing("Sys.Audit", "/nodes", "the host's load is hidden"),
            ],
            gaps: vec![crate::domain::PveGap::Other("wow-prox2 is offline".into())],
            ..PveState::default()
        };
        let limited = SourceState::Limited {
            at: Time::UNIX_EPOCH,
            why: "".into(),
        };
        let lines = messages(limited, Some(&pve));
        assert_eq!(
            lines[0],
            "prox: no guest is shown; the host's load is hidden → grant the role PVEAuditor on / to the user and to its token (missing VM.Audit on /vms, Sys.Audit on /nodes)"
        );
        assert_eq!(lines[1], "prox: wow-prox2 is offline");
    }
}
