//! The guided view's evidence, fix and verification.

use std::ops::Range;

use ratatui::{
    style::Style,
    text::{Line, Span},
};

use super::guide_view::called;
use crate::{
    insight::{
        certainty::Certainty,
        diagnosis::{Cause, Evidence, Origin, Via},
        timeline::Suspect,
    },
    tui::{
        text::{breaks, clean, fit, fit_end, fit_middle, seconds, width, wrap, wrap_within},
        theme::Theme,
        widgets::rule,
    },
};

/// Maximum number of lines for a quote.
const QUOTE_LINES: usize = 4;
/// Minimum width of a field path next to a long object name.
const PATH: usize = 16;

/// Wraps a text to `width` cells. Returns no lines for an empty text.
pub(crate) fn told(text: &str, style: Style, width: usize) -> Vec<Line<'static>> {
    wrap(&clean(text), width.saturating_sub(3))
        .into_iter()
        .filter(|text| !text.is_empty())
        .map(|text| Line::styled(format!(" {text}"), style))
        .collect()
}

/// Renders the first `count` pieces of evidence.
pub(crate) fn proof(
    theme: &Theme,
    cause: &Cause,
    count: usize,
    width: usize,
) -> Vec<Line<'static>> {
    let mut lines = vec![rule(theme, "Evidence", width)];
    for evidence in cause.evidence.iter().take(count) {
        lines.extend(quoted(theme, evidence, width.saturating_sub(3)));
    }
    lines
}

/// Renders the evidence that did not fit above the fix.
pub(super) fn more_proof(
    theme: &Theme,
    cause: &Cause,
    shown: usize,
    width: usize,
) -> Vec<Line<'static>> {
    if cause.evidence.len() <= shown {
        return Vec::new();
    }
    let mut lines = vec![rule(theme, "More evidence", width)];
    for evidence in cause.evidence.iter().skip(shown) {
        lines.extend(quoted(theme, evidence, width.saturating_sub(3)));
    }
    lines
}

/// Renders a quote with its key phrase highlighted. A long quote is cut to the lines around that
/// phrase.
fn quoted(theme: &Theme, evidence: &Evidence, room: usize) -> Vec<Line<'static>> {
    let mut lines = vec![Line::styled(
        format!(" {}", place(evidence, room)),
        theme.dim(),
    )];
    let quote = clean(&evidence.quote);
    let telling = telling(evidence);
    let places = breaks(&quote, room.saturating_sub(2));
    let at = places
        .iter()
        .position(|place| place.end > telling.start)
        .filter(|_| !telling.is_empty())
        .unwrap_or(0);
    let first = at
        .saturating_sub(1)
        .min(places.len().saturating_sub(QUOTE_LINES));
    let last = places.len().saturating_sub(1);
    for (nth, place) in places.into_iter().enumerate().skip(first).take(QUOTE_LINES) {
        let from = telling.start.clamp(place.start, place.end);
        let to = telling.end.clamp(from, place.end);
        let plain = |place: Range<usize>| {
            Span::styled(
                quote.get(place).unwrap_or_default().to_owned(),
                theme.text(),
            )
        };
        lines.push(Line::from(vec![
            Span::styled(" │ ", theme.accent()),
            plain(place.start..from),
            Span::styled(
                quote.get(from..to).unwrap_or_default().to_owned(),
                theme.telling(),
            ),
            plain(to..place.end),
            Span::styled(
                if nth < last && nth + 1 == first + QUOTE_LINES {
                    "…"
                } else {
                    ""
                },
                theme.dim(),
            ),
        ]));
    }
    lines
}

/// Describes the source of a piece of evidence in at most `room` cells. The field path is shortened
/// before the object name, and keeps its end, which is the most informative part.
fn place(evidence: &Evidence, room: usize) -> String {
    let object = &evidence.object;
    let reference = &evidence.reference;
    let own = reference.strip_prefix(&format!("{object} "));
    let (way, whose) = match (&evidence.log, evidence.from) {
        (Some(key), _) => {
            let before = if key.previous { "previous " } else { "" };
            let way = format!("{before}log of {}", key.container);
            (way, format!("{}/{}", key.namespace, key.pod))
        }
        (None, Origin::Event) => match own {
            Some(reason) => (format!("event {reason}"), called(object)),
            None => (format!("event {reference}"), String::new()),
        },
        (None, Origin::Probe) => (format!("probe {reference}"), String::new()),
        (None, _) => match own {
            Some(field) => (field.to_owned(), called(object)),
            None => (reference.clone(), String::new()),
        },
    };
    let against = evidence.side();
    if whose.is_empty() {
        return fit(&format!("{against}{way}"), room);
    }
    let is_path = evidence.log.is_none() && evidence.from != Origin::Event;
    let left = room.saturating_sub(against.len() + width(&whose) + 3);
    let way = if is_path {
        fit_end(&way, left.max(PATH))
    } else {
        way
    };
    let left = room.saturating_sub(against.len() + width(&way) + 3);
    format!("{against}{way} · {}", fit_middle(&whose, left))
}

/// Returns the position of the key phrase in the sanitized quote.
fn telling(evidence: &Evidence) -> Range<usize> {
    let Some((from, to)) = evidence.telling else {
        return 0..0;
    };
    let part = |range: Range<usize>| {
        evidence
            .quote
            .get(range)
            .map_or(0, |text| clean(text).len())
    };
    let start = part(0..from);
    start..start + part(from..to)
}

/// Renders the fix: the Git steps first, then the manual steps, then how to verify the result.
pub(crate) fn fix(
    theme: &Theme,
    cause: &Cause,
    suspect: Option<&Suspect>,
    copied: usize,
    width: usize,
) -> Vec<Line<'static>> {
    let room = width.saturating_sub(3);
    let mut lines = Vec::new();
    lines.extend(suspect.map_or_else(Vec::new, |suspect| changed(theme, suspect, room)));
    let way = match cause.fix.via {
        Via::Git => "Fix in Git",
        Via::Ansible => "Fix with a playbook",
        Via::BreakGlass => "Fix manually",
    };
    let place = fit(&called(&cause.object), width.saturating_sub(way.len() + 8));
    lines.push(rule(theme, &format!("{way} · at {place}"), width));
    let (by_hand, first): (Vec<&str>, Vec<&str>) = cause
        .fix
        .steps
        .iter()
        .map(String::as_str)
        .partition(|step| step.starts_with("Break-glass: "));
    for (nth, step) in first.iter().enumerate() {
        let head = Span::styled(format!(" {}  ", nth + 1), theme.accent());
        lines.extend(hanging(theme, head, step, room, false));
    }
    let mut command = 0;
    let mut mark = |lines: &mut Vec<Line<'static>>, text: &str, head: Span<'static>| {
        command += 1;
        lines.extend(hanging(theme, head, text, room, copied == command));
    };
    if !by_hand.is_empty() {
        lines.push(rule(theme, "Manual · breaks the glass", width));
        for step in by_hand {
            let step = step.trim_start_matches("Break-glass: ");
            mark(&mut lines, step, Span::styled(" !  ", theme.warning()));
        }
    }
    lines.push(rule(theme, "Verify", width));
    lines.extend(told(
        "◌  rechecked on every change; turns green when resolved",
        theme.dim(),
        width,
    ));
    for line in &cause.fix.verify {
        mark(&mut lines, line, Span::styled(" $  ", theme.dim()));
    }
    for seen in &cause.seen {
        let head = Span::styled(" ↺  ", theme.dim());
        lines.extend(hanging(
            theme,
            head,
            &format!("seen before: {seen}"),
            room,
            false,
        ));
    }
    lines
}

/// Renders the change that came just before the first symptom.
fn changed(theme: &Theme, suspect: &Suspect, room: usize) -> Vec<Line<'static>> {
    let words = format!(
        "▲ changed {} before the first symptom ({}): {}",
        seconds(suspect.before.unsigned_abs()),
        // Timing alone confirms nothing.
        match Certainty::of(suspect.confidence) {
            Certainty::Possible => "possibly related",
            _ => "likely related",
        },
        suspect.words(),
    );
    wrap_within(&clean(&words), room, 3)
        .into_iter()
        .map(|text| Line::styled(format!(" {text}"), theme.warning()))
        .collect()
}

/// Wraps a text with a hanging indent and `head` before the first line. Marks the text if it was
/// the last one copied.
fn hanging(
    theme: &Theme,
    head: Span<'static>,
    text: &str,
    room: usize,
    copied: bool,
) -> Vec<Line<'static>> {
    let text = if copied {
        format!("{text}   ✓ copied")
    } else {
        text.to_owned()
    };
    let mut head = Some(head);
    wrap(&clean(&text), room.saturating_sub(4))
        .into_iter()
        .map(|text| {
            Line::from(vec![
                head.take().unwrap_or_else(|| Span::raw("    ")),
                Span::styled(text, theme.text()),
            ])
        })
        .collect()
}

#[cfg(test)]
mod tests {
    use std::path::Path;

    use super::*;
    use crate::domain::ObjectRef;

    fn evidence(quote: &str, phrase: &str) -> Evidence {
        let from = quote.find(phrase).unwrap();
        Evidence {
            from: Origin::Log,
            reference: "log a/b c".into(),
            quote: quote.into(),
            supports: true,
            telling: Some((from, from + phrase.len())),
            object: ObjectRef::new("Pod", "a", "b"),
            log: None,
        }
    }

    fn highlighted(evidence: &Evidence, room: usize) -> String {
        let theme = Theme::named("dark", Path::new("/nowhere"), crate::tui::Ground::Dark).unwrap();
        quoted(&theme, evidence, room)
            .iter()
            .flat_map(|line| &line.spans)
            .filter(|span| span.style == theme.telling())
            .map(|span| format!("{} ", span.content))
            .collect::<String>()
            .split_whitespace()
            .collect::<Vec<_>>()
            .join(" ")
    }

    #[test]
    fn the_telling_phrase_is_shown_across_lines_and_deep_in_a_long_quote() {
        let long = format!(
            "{}connect ETIMEDOUT 172.16.160.100:443 and more",
            "before it ".repeat(60)
        );
        for room in [20, 40, 90] {
            let shown = highlighted(
                &evidence(&long, "connect ETIMEDOUT 172.16.160.100:443"),
                room,
            );
            assert!(shown.starts_with("connect ETIMEDOUT"), "{room}: {shown}");
        }
        let odd = evidence("é\u{1b}[31m said: no space left", "no space");
        assert_eq!(highlighted(&odd, 60), "no space");
    }
}
