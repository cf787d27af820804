//! Draws the confirmation dialog for a typed command, with the effects that it was classified as
//! having.

use ratatui::{
    Frame,
    layout::Rect,
    style::Modifier,
    text::{Line, Span},
};

use super::{
    dialog::{self, DialogSection, MarkedLine},
    plan_view::impact_sections,
};
use crate::{
    redbutton::{Tier, command::Verdict},
    text::{clean, fit},
    tui::{
        app::App,
        masked_frame::as_typed,
        modal::{operation::backup, state::CommandDialog},
        requests,
        theme::Theme,
    },
};

/// Draws the dialog over the screen.
pub(crate) fn draw(frame: &mut Frame<'_>, area: Rect, app: &App, ask: &mut CommandDialog) {
    let theme = &app.theme;
    let single_line = |head: &'static str, single_line: MarkedLine| DialogSection {
        head,
        lines: vec![single_line],
    };
    let bold = theme.text().add_modifier(Modifier::BOLD);
    let context = &app.inventory.identity.context;
    let context = format!("context={context}{}", super::command::namespace_note(app));
    let [mut known, mut unknown] = impact_sections(app, &ask.impact);
    known.lines.splice(..0, impact(ask, theme));
    let note = Some(ask.impact_note.clone()).filter(|note| !note.is_empty());
    let note = note.map(|note| (Some(("?", theme.warning())), note, theme.dim()));
    unknown.lines.extend(note);
    let parts = vec![
        single_line(
            "Command",
            (None, ask.judgement.line.clone(), as_typed(bold)),
        ),
        requests::view::section(app, None),
        known,
        unknown,
        DialogSection {
            head: "Git way",
            lines: Vec::from_iter(ask.git_way.clone().map(|way| (None, way, theme.text()))),
        },
        single_line(dialog::SCOPE, (None, context, theme.dim())),
    ];
    let foot = foot(app, ask, dialog::text_width(area));
    let tier = ask.judgement.tier;
    dialog::draw(
        frame,
        area,
        app,
        tier,
        (parts, foot),
        &mut ask.answer.offset,
    );
}

/// Explains why each part of the line needs confirmation, and names the part if there are several.
fn impact(ask: &CommandDialog, theme: &Theme) -> Vec<MarkedLine> {
    let parts = &ask.judgement.parts;
    let risky = parts.iter().filter(|part| part.verdict != Verdict::Allowed);
    let lines = risky.map(|part| {
        let reason = if parts.len() == 1 {
            part.why.clone()
        } else {
            format!("{}: {}", part.command, part.why)
        };
        if part.verdict == Verdict::Destructive {
            (Some(("✖", theme.broken())), reason, theme.broken())
        } else {
            (Some(("▲", theme.warning())), reason, theme.text())
        }
    });
    let lines: Vec<MarkedLine> = lines.collect();
    if !lines.is_empty() {
        return lines;
    }
    let plain = |text: String| (Some(("·", theme.dim())), text, theme.dim());
    let approved = parts.iter().filter(|part| part.tier > Tier::Observe);
    let approved: Vec<MarkedLine> = approved.map(|part| plain(part.why.clone())).collect();
    if approved.is_empty() {
        return vec![plain("read-only, but a shell parses and runs it".into())];
    }
    approved
}

fn foot(app: &App, ask: &CommandDialog, room: usize) -> Vec<Line<'static>> {
    let theme = &app.theme;
    let mut lines = Vec::new();
    if let Some(pattern) = &ask.pattern {
        let mark = if ask.learn { "[x]" } else { "[ ]" };
        let label = format!("{mark} allow `{}` from now on", clean(pattern));
        lines.push(Line::from(vec![
            Span::styled("a  ", theme.accent()),
            Span::styled(fit(&label, room.saturating_sub(3)), theme.text()),
        ]));
    }
    let (expected, answer) = (&ask.needs.typed, &ask.answer);
    if !expected.is_empty() {
        let typed = (&*answer.typed, "the confirmation word");
        lines.extend(dialog::entry(theme, expected, typed, room));
    }
    let mut buttons = dialog::buttons(theme, answer.proceed);
    if ask.missing_backups().is_some() {
        buttons.spans.extend(backup::hint(theme));
    }
    lines.push(buttons);
    let gate_error = ask.objection(app);
    let (status, style) = answer.status_line(theme, false, gate_error);
    lines.push(Line::styled(fit(&status, room), style));
    lines
}
