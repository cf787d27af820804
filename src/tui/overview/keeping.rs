//! The lines of the storage pane that say whether a deleted PVC would come back.

use ratatui::text::Span;

use super::{content::PaneLine, format::spread};
use crate::{
    insight::{
        Level,
        volumes::{guard::POLICY, keeping::protection::Answer},
    },
    text::clean,
    tui::{app::App, keymap::action::Act},
};

/// The first line is about a PV, whose menu keeps all volumes or stops that. The fix key takes the step
/// that a line lacks.
pub(super) fn lines(app: &App, width: usize) -> Vec<PaneLine> {
    let Some(protection) = &app.derived.totals.keeping else {
        return Vec::new();
    };
    if app.inventory.volumes.is_empty() && app.inventory.classes.is_empty() {
        return Vec::new();
    }
    let object = protection.new.object.as_ref();
    let is_guard = object.is_some_and(|object| object.kind == POLICY);
    vec![
        line(app, &protection.present, "keeps", width),
        line(
            app,
            &protection.new,
            if is_guard { "guards" } else { "fixes" },
            width,
        ),
    ]
}

fn line(app: &App, answer: &Answer, step: &str, width: usize) -> PaneLine {
    let theme = &app.theme;
    let (symbol, style) = match answer.level {
        Level::Off => ("?", theme.dim()),
        level => theme.symbol(level),
    };
    let left = vec![
        Span::styled(format!(" {symbol} "), style),
        Span::styled(clean(&answer.text).into_owned(), theme.name(answer.level)),
    ];
    let hint = if answer.can_act {
        format!("{} {step}", app.keys.key(Act::Fix))
    } else {
        "see doctor".into()
    };
    let right = (answer.level == Level::Warning).then(|| Span::styled(hint, theme.dim()));
    let line = spread(left, Vec::from_iter(right), width);
    match &answer.object {
        Some(object) => PaneLine::about(line, object.clone()),
        None => PaneLine::plain(line),
    }
    .at(answer.level)
}

/// The warning for the folded pane, if there is one.
pub(super) fn brief(app: &App) -> Option<Span<'static>> {
    let protection = app.derived.totals.keeping.as_ref()?;
    let text = clean(
        protection
            .present
            .brief
            .as_ref()
            .or(protection.new.brief.as_ref())?,
    );
    let (symbol, style) = app.theme.symbol(Level::Warning);
    Some(Span::styled(format!("{symbol} {text}  "), style))
}
