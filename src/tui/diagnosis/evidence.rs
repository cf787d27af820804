//! The diagnosis screen's evidence, fix and verification.

use std::ops::Range;

use ratatui::{
    style::Style,
    text::{Line, Span},
};

use super::{
    parts::display_name,
    state::Guide,
    steps::{self, Step},
};
use crate::{
    domain::ObjectRef,
    insight::{
        diagnosis::{ASK, Cause, Evidence, Origin, Via, certainty::Certainty},
        timeline::Suspect,
    },
    text::{breaks, clean, fit, fit_end, fit_name, seconds, width, wrap, wrap_within},
    tui::{app::App, keymap::action::Act, theme::Theme, widgets::rule},
};

/// The kubelet's words for the pause between two crashes. They say nothing about the crash.
const BACK_OFF: &str = "restarting failed container";
/// What the line of the selected step starts with.
pub(super) const SELECTED: &str = " ▶  ";
/// Minimum width of a field path next to a long object name.
const MIN_PATH_WIDTH: usize = 16;

/// Wraps a text to `width` cells. Returns no lines for an empty text.
pub(crate) fn paragraph(text: &str, style: Style, width: usize) -> Vec<Line<'static>> {
    wrap(&clean(text), width.saturating_sub(3))
        .into_iter()
        .filter(|text| !text.is_empty())
        .map(|text| Line::styled(format!(" {text}"), style))
        .collect()
}

/// Returns the evidence to show: the kubelet's back-off only if nothing else supports the cause.
pub(super) fn deciding(cause: &Cause) -> Vec<&Evidence> {
    let is_back_off =
        |evidence: &Evidence| evidence.log.is_none() && evidence.quote.contains(BACK_OFF);
    let all = || cause.evidence.iter();
    let has_better = all().any(|evidence| evidence.supports && !is_back_off(evidence));
    all()
        .filter(|evidence| !(has_better && is_back_off(evidence)))
        .collect()
}

/// Renders a quote with its key phrase highlighted. A long quote is cut to the `max_lines` around
/// that phrase.
pub(super) fn quoted(
    theme: &Theme,
    evidence: &Evidence,
    subject: &ObjectRef,
    room: usize,
    max_lines: usize,
) -> Vec<Line<'static>> {
    let mut lines = vec![Line::styled(
        format!(" {}", source_label(evidence, subject, room)),
        theme.dim(),
    )];
    let quote = clean(&evidence.quote);
    let phrase = key_phrase_range(evidence);
    let ranges = breaks(&quote, room.saturating_sub(2));
    let at = if phrase.is_empty() {
        0
    } else {
        ranges
            .iter()
            .position(|range| range.end > phrase.start)
            .unwrap_or(0)
    };
    let first = at
        .saturating_sub(1)
        .min(ranges.len().saturating_sub(max_lines));
    let last = ranges.len().saturating_sub(1);
    for (nth, range) in ranges.into_iter().enumerate().skip(first).take(max_lines) {
        let from = phrase.start.clamp(range.start, range.end);
        let to = phrase.end.clamp(from, range.end);
        let plain = |range: Range<usize>| {
            Span::styled(
                quote.get(range).unwrap_or_default().to_owned(),
                theme.text(),
            )
        };
        lines.push(Line::from(vec![
            Span::styled(" │ ", theme.accent()),
            plain(range.start..from),
            Span::styled(
                quote.get(from..to).unwrap_or_default().to_owned(),
                theme.telling(),
            ),
            plain(to..range.end),
            Span::styled(
                if nth < last && nth + 1 == first + max_lines {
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

/// Like [`quoted`], with the lines of its log on either side of a quote that has them.
pub(super) fn in_block(
    theme: &Theme,
    evidence: &Evidence,
    subject: &ObjectRef,
    room: usize,
    max_lines: usize,
) -> Vec<Line<'static>> {
    let mut lines = quoted(theme, evidence, subject, room, max_lines);
    let Some(context) = &evidence.context else {
        return lines;
    };
    let beside = |text: &String| {
        let rows = wrap_within(&clean(text), room.saturating_sub(2), max_lines);
        let rows = rows.into_iter();
        let gutter = || Span::styled(" ┆ ", theme.dim());
        rows.map(move |row| Line::from(vec![gutter(), Span::styled(row, theme.text())]))
    };
    lines.splice(1..1, context.before.iter().flat_map(beside));
    lines.extend(context.after.iter().flat_map(beside));
    lines
}

/// Describes the source of a piece of evidence in at most `room` cells. The field path is shortened
/// before the object name, and keeps its end, which is the most informative part. The `subject` is not
/// named, because the headline does that.
fn source_label(evidence: &Evidence, subject: &ObjectRef, room: usize) -> String {
    let object = &evidence.object;
    let reference = &evidence.reference;
    let detail = reference.strip_prefix(&format!("{object} "));
    let (source, owner) = match (&evidence.log, evidence.from) {
        (Some(key), _) => {
            let previous = if key.previous { "previous " } else { "" };
            let remark = reference.find(", ").map_or("", |at| &reference[at..]);
            let source = format!("{previous}log of {}{remark}", key.container);
            (source, format!("{}/{}", key.namespace, key.pod))
        }
        (None, Origin::Event) => match detail {
            Some(reason) => (format!("event {reason}"), display_name(object)),
            None => (format!("event {reference}"), String::new()),
        },
        (None, Origin::Probe) => (format!("probe {reference}"), String::new()),
        (None, _) => match detail {
            Some(field) => (field.to_owned(), display_name(object)),
            None => (reference.clone(), String::new()),
        },
    };
    let prefix = evidence.side();
    if owner.is_empty() {
        return fit(&format!("{prefix}{source}"), room);
    }
    let is_path = evidence.log.is_none() && evidence.from != Origin::Event;
    let is_of_subject = match &evidence.log {
        Some(key) => {
            &*subject.kind == "Pod"
                && (&key.namespace, &key.pod) == (&subject.key.namespace, &subject.key.name)
        }
        None => object == subject,
    };
    if is_of_subject {
        let source = fit_end(&source, room.saturating_sub(prefix.len()));
        return format!("{prefix}{source}");
    }
    let left = room.saturating_sub(prefix.len() + width(&owner) + 3);
    let source = if is_path {
        fit_end(&source, left.max(MIN_PATH_WIDTH))
    } else {
        source
    };
    let left = room.saturating_sub(prefix.len() + width(&source) + 3);
    format!("{prefix}{source} · {}", fit_name(&owner, left))
}

/// Returns the position of the key phrase in the sanitized quote.
fn key_phrase_range(evidence: &Evidence) -> Range<usize> {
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

/// Renders the fix, with the Git steps before the manual ones, and how to verify the result.
pub(super) fn fix(
    app: &App,
    guide: &Guide,
    cause: &Cause,
    width: usize,
) -> (Vec<Line<'static>>, Vec<Line<'static>>) {
    let room = width.saturating_sub(3);
    let theme = &app.theme;
    let selected = steps::selected(app, guide);
    let marked = |step, head: Span<'static>| {
        if selected == Some(step) {
            Span::styled(SELECTED, theme.accent())
        } else {
            head
        }
    };
    let heading = match cause.fix.via {
        Via::Git if steps::has_fix(app, guide) => "Fix in Git",
        Via::Git => "Fix",
        Via::Ansible => "Fix outside the cluster",
        Via::BreakGlass => "Fix manually",
    };
    let target = fit_name(
        &display_name(&cause.object),
        width.saturating_sub(heading.len() + 8),
    );
    let mut lines = vec![rule(theme, &format!("{heading} · at {target}"), width)];
    let (manual_steps, regular_steps): (Vec<&str>, Vec<&str>) = cause
        .fix
        .steps
        .iter()
        .map(String::as_str)
        .partition(|step| step.starts_with("Break-glass: "));
    for (nth, step) in regular_steps.iter().enumerate() {
        let head = Span::styled(format!(" {}  ", nth + 1), theme.accent());
        let head = if nth == 0 {
            marked(Step::Fix, head)
        } else {
            head
        };
        let ask = || format!("{ASK}: press {}", app.keys.key(Act::Ask));
        let here = step.starts_with(ASK).then(ask);
        lines.extend(hanging(
            theme,
            head,
            here.as_deref().unwrap_or(step),
            room,
            false,
        ));
    }
    let mut command = 0;
    let mut mark = |lines: &mut Vec<Line<'static>>, text: &str, head: Span<'static>| {
        let head = marked(Step::Command(command), head);
        command += 1;
        lines.extend(hanging(theme, head, text, room, guide.copied == command));
        lines.extend(
            guide
                .runs
                .get(text)
                .into_iter()
                .flat_map(|run| run.lines(app, width)),
        );
    };
    if !manual_steps.is_empty() {
        lines.push(rule(theme, "By hand", width));
        for step in manual_steps {
            let step = step.trim_start_matches("Break-glass: ");
            mark(&mut lines, step, Span::styled(" !  ", theme.warning()));
        }
    }
    let mut verify =
        Vec::from_iter((!cause.fix.verify.is_empty()).then(|| rule(theme, "Check", width)));
    for line in &cause.fix.verify {
        mark(&mut verify, line, Span::styled(" $  ", theme.dim()));
    }
    for seen in &cause.seen {
        let head = Span::styled(" ↺  ", theme.dim());
        let text = format!("known issue: {seen}");
        verify.extend(hanging(theme, head, &text, room, false));
    }
    (lines, verify)
}

/// Renders the change that came just before the first symptom.
pub(super) fn suspect_lines(
    theme: &Theme,
    suspect: &Suspect,
    room: usize,
    max_lines: usize,
) -> Vec<Line<'static>> {
    let message = format!(
        "▲ changed {} before the first symptom ({}): {}",
        seconds(suspect.before.unsigned_abs()),
        // Timing alone confirms nothing.
        match Certainty::of(suspect.confidence) {
            Certainty::Possible => "possibly related",
            _ => "likely related",
        },
        suspect.describe(),
    );
    wrap_within(&clean(&message), room, max_lines)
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

    fn evidence(quote: &str, phrase: &str) -> Evidence {
        let from = quote.find(phrase).unwrap();
        Evidence {
            from: Origin::Log,
            reference: "log a/b c".into(),
            quote: quote.into(),
            supports: true,
            context: None,
            telling: Some((from, from + phrase.len())),
            object: ObjectRef::new("Pod", "a", "b"),
            log: None,
        }
    }

    fn highlighted(evidence: &Evidence, room: usize) -> String {
        let theme =
            Theme::named("dark", Path::new("/nowhere"), crate::tui::Background::Dark).unwrap();
        quoted(&theme, evidence, &evidence.object, room, 4)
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
    fn key_phrase_is_highlighted_across_lines_and_deep_in_a_long_quote() {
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
