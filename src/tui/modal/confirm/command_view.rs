//! Draws the confirmation dialog for a typed command, with the effects that it was classified as
//! having.

use ratatui::{
    Frame,
    layout::Rect,
    style::Modifier,
    text::{Line, Span},
};

use super::{
    command::CommandAsk,
    dialog::{self, Part, Told},
};
use crate::{
    redbutton::{
        Tier,
        command::{Verdict, objection, typed_for},
    },
    tui::{
        app::App,
        text::{clean, fit},
        theme::Theme,
    },
};

/// Draws the dialog over the screen.
pub(crate) fn draw(frame: &mut Frame<'_>, area: Rect, app: &App, ask: &mut CommandAsk) {
    let theme = &app.theme;
    let told = |head: &'static str, told: Told| Part {
        head,
        lines: vec![told],
    };
    let bold = theme.text().add_modifier(Modifier::BOLD);
    let context = format!("context={}", app.inventory.identity.context);
    let parts = vec![
        told("Command", (None, ask.judgement.line.clone(), bold)),
        Part {
            head: "Impact",
            lines: impact(ask, theme),
        },
        Part {
            head: "Unknown",
            lines: Some(ask.aside.clone())
                .filter(|aside| !aside.is_empty())
                .map(|aside| (Some(("?", theme.warning())), aside, theme.dim()))
                .into_iter()
                .collect(),
        },
        told(dialog::SCOPE, (None, context, theme.dim())),
    ];
    let foot = foot(app, ask, dialog::room(area));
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
fn impact(ask: &CommandAsk, theme: &Theme) -> Vec<Told> {
    let parts = &ask.judgement.parts;
    let grave = parts.iter().filter(|part| part.verdict != Verdict::Allowed);
    let told = grave.map(|part| {
        let words = if parts.len() == 1 {
            part.why.clone()
        } else {
            format!("{}: {}", part.command, part.why)
        };
        if part.verdict == Verdict::Destructive {
            (Some(("✖", theme.broken())), words, theme.broken())
        } else {
            (Some(("▲", theme.warning())), words, theme.text())
        }
    });
    let told: Vec<Told> = told.collect();
    if !told.is_empty() {
        return told;
    }
    let plain = |words: String| (Some(("·", theme.dim())), words, theme.dim());
    let approved = parts.iter().filter(|part| part.tier > Tier::Observe);
    let approved: Vec<Told> = approved.map(|part| plain(part.why.clone())).collect();
    if approved.is_empty() {
        return vec![plain(
            "read-only, but a shell parses and runs it".into(),
        )];
    }
    approved
}

fn foot(app: &App, ask: &CommandAsk, room: usize) -> Vec<Line<'static>> {
    let theme = &app.theme;
    let mut lines = Vec::new();
    if let Some(pattern) = &ask.pattern {
        let mark = if ask.learn { "[x]" } else { "[ ]" };
        let words = format!("{mark} allow `{}` from now on", clean(pattern));
        lines.push(Line::from(vec![
            Span::styled("a  ", theme.accent()),
            Span::styled(fit(&words, room.saturating_sub(3)), theme.text()),
        ]));
    }
    let (judgement, answer) = (&ask.judgement, &ask.answer);
    let wanted = typed_for(judgement);
    if !wanted.is_empty() {
        let typed = (&*answer.typed, "the confirmation word");
        lines.extend(dialog::entry(theme, &wanted, typed, room));
    }
    lines.push(dialog::buttons(theme, answer.proceed));
    let context = &app.inventory.identity.context;
    let shut = objection(judgement, &app.glass, context, &answer.typed, app.now);
    let (words, style) = answer.state(theme, false, shut);
    lines.push(Line::styled(fit(&words, room), style));
    lines
}
