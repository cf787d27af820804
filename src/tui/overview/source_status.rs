//! Problems with the sources of a pane: the source's own error message, what to do, and the age of
//! the data.

use ratatui::text::Line;

use super::PaneLine;
use crate::{
    domain::{MissingRight, PveState, Text, Time},
    inventory::{SourceId, SourceState, SourceStatus},
    tui::{
        app::App,
        table::kinds::View,
        text::{age, clean, wrap_within},
    },
};

/// Maximum number of rows for one problem.
const ROWS: usize = 5;
/// Maximum number of rows for a problem in the banner at the top of the screen.
const ROWS_ABOVE: usize = 2;

/// Selects one type of source: returns the name of a matching source.
pub(in crate::tui) type Of = fn(&SourceId) -> Option<&Text>;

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
pub(in crate::tui) const fn of_view(view: View) -> Option<Of> {
    match view {
        View::Apps => Some(argo),
        View::Guests | View::Tasks | View::PveStorages | View::Hosts => Some(proxmox),
        _ => None,
    }
}

/// Renders a banner for all panes and tables that explains why cluster data is stale or missing. If
/// no source has delivered data, each pane shows the reason instead.
pub(in crate::tui) fn cluster(app: &App, width: u16) -> Vec<Line<'static>> {
    let sources = &app.inventory.sources;
    let status = sources.get(&SourceId::Kube);
    let has_rows = sources.values().any(|one| one.heard.is_some());
    let Some(status) = status.filter(|_| has_rows) else {
        return Vec::new();
    };
    let matters = matters(SourceId::Kube.word(), status, None, app.now);
    let told = matters.iter();
    told.flat_map(|(symbol, words)| laid_out(app, symbol, words, width, ROWS_ABOVE))
        .collect()
}

/// Returns the title marker for the source in the worst state. It is empty if all sources are
/// healthy, and `None` if none is configured.
pub(in crate::tui) fn mark(app: &App, of: Of) -> Option<String> {
    let all = app.inventory.sources.iter();
    let (_, status) = all
        .filter(|(id, _)| of(id).is_some())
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
pub(in crate::tui) fn lines(app: &App, of: Of, width: u16) -> Vec<Line<'static>> {
    let mut out = Vec::new();
    for (id, status) in app.inventory.sources.iter() {
        let Some(name) = of(id) else { continue };
        let state = app.inventory.proxmox.get(name);
        let state = state.filter(|_| proxmox(id).is_some());
        for (symbol, words) in matters(name, status, state.map(|state| &**state), app.now) {
            out.extend(laid_out(app, symbol, &words, width, ROWS));
        }
    }
    out
}

/// Renders one problem on at most `max_rows` rows.
fn laid_out(app: &App, symbol: &str, words: &str, width: u16, most: usize) -> Vec<Line<'static>> {
    let room = usize::from(width).saturating_sub(4);
    let rows = wrap_within(&clean(words), room, most);
    let row = |(nth, row): (usize, String)| {
        let mark = if nth == 0 { symbol } else { " " };
        Line::styled(format!(" {mark} {row}"), app.theme.warning())
    };
    rows.into_iter().enumerate().map(row).collect()
}

/// Like [`lines`], but returns pane lines.
pub(super) fn pane_lines(app: &App, of: Of, width: u16) -> Vec<PaneLine> {
    let lines = lines(app, of, width);
    lines.into_iter().map(PaneLine::plain).collect()
}

/// Returns a symbol and a message for each problem of a source.
fn matters(
    name: &str,
    status: &SourceStatus,
    state: Option<&PveState>,
    now: Time,
) -> Vec<(&'static str, String)> {
    let old = status.heard.map_or_else(String::new, |heard| {
        format!(" (data from {} ago)", age(Some(heard), now))
    });
    let next = |retry: &Option<Time>| {
        retry.map_or_else(String::new, |at| match at.duration_since(now).as_secs() {
            left if left > 0 => format!("; retry in {left} s"),
            _ => "; retrying".into(),
        })
    };
    match &status.state {
        SourceState::Live(_) | SourceState::Connecting => Vec::new(),
        SourceState::Stale { why, retry, .. } => {
            vec![("?", format!("{name}{old}: {why}{}", next(retry)))]
        }
        SourceState::Unreachable { why, retry } => {
            vec![("?", format!("{name} unreachable: {why}{}", next(retry)))]
        }
        SourceState::Refused { why, advice } => {
            vec![("⊘", format!("{name}{old}: {why} → {advice}"))]
        }
        SourceState::Limited { why, .. } => match state {
            None => vec![("⊘", format!("{name}: {why}"))],
            Some(state) => limits(name, state),
        },
    }
}

/// Lists what a reachable Proxmox VE does not report: missing privileges, and data that could not
/// be read.
fn limits(name: &str, state: &PveState) -> Vec<(&'static str, String)> {
    // privileges that one grant provides are listed together
    let mut grants: Vec<(String, Vec<&MissingRight>)> = Vec::new();
    for right in &state.missing {
        let grant = right.grant();
        match grants.iter_mut().find(|(known, _)| *known == grant) {
            Some((_, rights)) => rights.push(right),
            None => grants.push((grant, vec![right])),
        }
    }
    let rights = grants.into_iter().map(|(grant, rights)| {
        let listed = |word: fn(&MissingRight) -> String, by: &str| {
            let words: Vec<String> = rights.iter().map(|right| word(right)).collect();
            words.join(by)
        };
        let lacks = listed(|one| format!("{} on {}", one.privilege, one.path), ", ");
        let hides = listed(|one| one.hides.to_string(), "; ");
        ("⊘", format!("{name}: {hides} → {grant} (missing {lacks})"))
    });
    let gaps = state.gaps.iter().map(|gap| ("?", format!("{name}: {gap}")));
    rights.chain(gaps).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn said(state: SourceState, told: Option<&PveState>) -> Vec<String> {
        let status = SourceStatus {
            state,
            heard: Some(Time::from_second(1_000).unwrap()),
            ..SourceStatus::default()
        };
        let now = Time::from_second(1_180).unwrap();
        let all = matters("prox", &status, told, now);
        all.into_iter().map(|(_, words)| words).collect()
    }

    #[test]
    fn a_silent_source_is_told_with_the_age_of_its_rows_and_the_next_try() {
        let state = SourceState::Stale {
            since: Time::from_second(1_000).unwrap(),
            why: "no answer in time".into(),
            retry: Time::from_second(1_188).ok(),
        };
        assert_eq!(
            said(state, None),
            ["prox (data from 3m ago): no answer in time; retry in 8 s"]
        );
        assert!(said(SourceState::Live(Time::UNIX_EPOCH), None).is_empty());
    }

    #[test]
    fn each_missing_right_is_told_with_what_it_hides_and_how_it_is_granted() {
        let right = |privilege: &str, path: &str, hides: &str| MissingRight {
            path: path.into(),
            privilege: privilege.into(),
            hides: hides.into(),
        };
        let told = PveState {
            missing: vec![
                right("VM.Audit", "/vms", "no guest is shown"),
                right("Sys.Audit", "/nodes", "the host's load is hidden"),
            ],
            gaps: vec!["wow-prox2 is offline".into()],
            ..PveState::default()
        };
        let limited = SourceState::Limited {
            at: Time::UNIX_EPOCH,
            why: "".into(),
        };
        let words = said(limited, Some(&told));
        assert_eq!(
            words[0],
            "prox: no guest is shown; the host's load is hidden → grant the role PVEAuditor on / to the user and to its token (missing VM.Audit on /vms, Sys.Audit on /nodes)"
        );
        assert_eq!(words[1], "prox: wow-prox2 is offline");
    }
}
