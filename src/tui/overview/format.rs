//! Formatting helpers that the panes share.

use ratatui::{
    style::Style,
    text::{Line, Span},
};

use crate::{
    domain::Freshness,
    insight::capacity::Level,
    text::{fit, pad, percent, width as cells, wrap_within},
    tui::{
        app::App,
        theme::Theme,
        widgets::{fresh_message, meter},
    },
};

/// Space between two columns.
pub(super) const GAP: usize = 2;
/// Width of the symbol before a line, and so the indent of the lines that continue it.
pub(super) const INDENT: usize = 3;

/// Width of the gauge of a VM or a guest.
const METER: usize = 6;
/// Width of what [`usage`] renders.
pub(super) const USAGE: usize = 2 * (GAP + METER + " 100% of ".len()) + CORES + MEMORY;
/// Widths of the size of a VM or a guest, as in `16c` and `512 Mi`.
const CORES: usize = 3;
const MEMORY: usize = 6;

/// Appends a count to a title if the data has been loaded.
pub(super) fn titled(name: &str, freshness: &Freshness, count: &str) -> String {
    if freshness.has_rows() {
        format!("{name} · {count}")
    } else {
        name.to_owned()
    }
}

/// Returns the text of a pane without objects, which names the selected namespace.
pub(super) fn empty_message(app: &App, freshness: &Freshness, noun: &str) -> String {
    let noun = match &app.namespace {
        Some(name) if freshness.has_rows() => format!("{noun} in namespace {name}"),
        _ => noun.to_owned(),
    };
    fresh_message(freshness, &noun, app.now)
}

/// Returns the sort key that lists problems first, then what is turned off, and healthy objects last.
pub(super) const fn attention_order(level: Level) -> u8 {
    match level {
        Level::Critical => 0,
        Level::Warning => 1,
        Level::Off => 2,
        Level::Ok => 3,
    }
}

/// Returns the width of a column that holds these texts, clamped to `min..=max`.
pub(super) fn column<T: AsRef<str>>(
    texts: impl Iterator<Item = T>,
    min: usize,
    max: usize,
) -> usize {
    texts
        .map(|text| cells(text.as_ref()))
        .max()
        .unwrap_or(0)
        .clamp(min, max)
}

/// Fills up spans with spaces to `width` cells.
pub(super) fn padded(mut spans: Vec<Span<'static>>, width: usize) -> Vec<Span<'static>> {
    let taken: usize = spans.iter().map(|span| cells(&span.content)).sum();
    spans.push(Span::raw(" ".repeat(width.saturating_sub(taken))));
    spans
}

/// Renders the cores and the memory of a VM or a guest, each after the share of it that is in use.
pub(super) fn usage(
    theme: &Theme,
    is_running: bool,
    resources: [(Option<f64>, &str); 2],
) -> Vec<Span<'static>> {
    let mut spans = Vec::new();
    for ((share, size), width) in resources.into_iter().zip([CORES, MEMORY]) {
        let mut used = vec![Span::raw(" ".repeat(GAP))];
        if is_running {
            used.extend(meter(theme, METER, share.unwrap_or(0.0)));
            let figure = share.map_or_else(|| "   ?".into(), |share| percent(Some(share)));
            used.push(Span::styled(format!(" {figure} of"), theme.dim()));
        }
        spans.extend(padded(used, GAP + METER + " 100% of ".len()));
        spans.push(Span::styled(pad(size, width, true), theme.dim()));
    }
    spans
}

/// Aligns `left` and `right` on one line. If both do not fit, the last span on the left is
/// truncated.
pub(crate) fn spread(
    mut left: Vec<Span<'static>>,
    right: Vec<Span<'static>>,
    width: usize,
) -> Line<'static> {
    let taken = |spans: &[Span<'_>]| spans.iter().map(|span| cells(&span.content)).sum::<usize>();
    let gap = if right.is_empty() { 0 } else { GAP };
    let room = width.saturating_sub(taken(&right) + gap);
    if taken(&left) > room
        && let Some(last) = left.pop()
    {
        let before = taken(&left);
        left.push(Span::styled(
            fit(&last.content, room.saturating_sub(before)),
            last.style,
        ));
    }
    let gap = width.saturating_sub(taken(&left) + taken(&right));
    left.push(Span::raw(" ".repeat(gap)));
    left.extend(right);
    Line::from(left)
}

/// Wraps a text into at most `max_lines` lines of `width` cells. The first starts with `lead`, and
/// the others are indented as far.
pub(super) fn hanging(
    lead: &str,
    text: &str,
    style: Style,
    width: usize,
    max_lines: usize,
) -> impl Iterator<Item = Line<'static>> + use<> {
    let indent = cells(lead);
    let mut lead = lead.to_owned();
    let rows = wrap_within(text, width.saturating_sub(indent), max_lines);
    rows.into_iter().map(move |row| {
        let start = std::mem::replace(&mut lead, " ".repeat(indent));
        Line::styled(start + &row, style)
    })
}

/// Joins as many items as fit, without truncating any. An item that does not fit may be shortened
/// to the part before its colon.
pub(super) fn join_fitting(items: impl Iterator<Item = String>, room: usize) -> String {
    let mut out = String::new();
    for item in items {
        let gap = if out.is_empty() { "" } else { "  " };
        let room = room.saturating_sub(cells(&out) + gap.len());
        let brief = item.split(": ").next().unwrap_or_default();
        let Some(fitting) = [&item, brief]
            .into_iter()
            .find(|candidate| cells(candidate) <= room)
        else {
            break;
        };
        out = format!("{out}{gap}{fitting}");
        if fitting.len() < item.len() {
            break;
        }
    }
    out
}

/// Counts objects by level, as in `✖ 2  ▲ 1  ● 17  ○ 3`. Zero counts are omitted.
pub(super) fn tally(theme: &Theme, levels: impl Iterator<Item = Level>) -> Vec<Span<'static>> {
    let mut counts = [0_usize; 4];
    for level in levels {
        counts[level as usize] += 1;
    }
    [Level::Critical, Level::Warning, Level::Ok, Level::Off]
        .into_iter()
        .filter(|level| counts[*level as usize] > 0)
        .map(|level| {
            let (symbol, _) = theme.symbol(level);
            Span::styled(
                format!("{symbol} {}  ", counts[level as usize]),
                theme.level(level),
            )
        })
        .collect()
}

/// Renders a symbol, a text, and a remark at the right edge.
pub(super) fn row(
    theme: &Theme,
    (symbol, style): (&str, Style),
    text: Span<'_>,
    remark: &str,
    width: usize,
) -> Line<'static> {
    let left = vec![
        Span::styled(format!(" {symbol} "), style),
        Span::styled(crate::text::clean(&text.content).into_owned(), text.style),
    ];
    spread(
        left,
        Vec::from_iter(
            (!remark.is_empty()).then(|| Span::styled(fit(remark, width / 2), theme.dim())),
        ),
        width,
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn items_are_never_truncated() {
        let joined = |room| {
            let items = [
                "not migratable: a disk is not shared",
                "no agent",
                "10.128.1.9",
            ];
            join_fitting(items.into_iter().map(str::to_owned), room)
        };
        assert_eq!(
            joined(60),
            "not migratable: a disk is not shared  no agent  10.128.1.9"
        );
        assert_eq!(joined(46), "not migratable: a disk is not shared  no agent");
        assert_eq!(joined(24), "not migratable");
        assert_eq!(joined(9), "");
    }
}
