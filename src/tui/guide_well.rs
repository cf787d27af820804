//! Of the guided view: what it says where nothing is broken, or nothing is known.

use ratatui::{Frame, layout::Rect, text::Line, widgets::Paragraph};

use super::{
    app::App,
    guide::Guide,
    guide_view::{beside, called, side},
    surveys::stays_away,
    text::{clean, wrap},
    theme::Theme,
    views::incident_level,
    widgets::panel,
};
use crate::insight::{diagnosis::Diagnosis, incidents::Incident};

/// An object that is not known, or of which nothing is told yet.
pub(super) fn unknown(frame: &mut Frame<'_>, area: Rect, theme: &Theme, guide: &Guide) {
    let inner = panel(frame, area, theme, &called(&guide.subject), "", true);
    let words = match (guide.unknown, &guide.answer) {
        (false, _) => "◌ Looking into it.",
        (true, Some(_)) => "● It is gone: nothing of this name is there any more.",
        (true, None) => "? Nothing is known of it: it is gone, or nothing can be told of its kind.",
    };
    let lines = wrap(words, usize::from(inner.width).saturating_sub(2));
    let lines = lines
        .into_iter()
        .map(|text| Line::styled(format!(" {text}"), theme.dim()));
    frame.render_widget(Paragraph::new(lines.collect::<Vec<_>>()), inner);
}

/// What an incident says of the object itself, where no cause is known for it.
fn accusation<'a>(app: &'a App, guide: &Guide) -> Option<&'a Incident> {
    let incident = app.surveys.found.as_ref()?.incident_of(&guide.subject)?;
    (incident.subject == guide.subject || incident.root == guide.subject).then_some(incident)
}

/// An object in which nothing is broken. Gives back how many lines have no room.
pub(super) fn well(
    frame: &mut Frame<'_>,
    area: Rect,
    app: &App,
    (guide, answer): (&Guide, &Diagnosis),
    offset: &mut usize,
) -> usize {
    let theme = &app.theme;
    let title = format!("{} · {}", called(&guide.subject), clean(&answer.state));
    let title = title.trim_end_matches(" · ");
    let width = usize::from(area.width.saturating_sub(2));
    let mut lines = vec![Line::raw("")];
    let mut say = |text: &str, style| {
        for text in wrap(&clean(text), width.saturating_sub(4)) {
            lines.push(Line::styled(format!(" {text}"), style));
        }
    };
    if answer.on_its_way {
        let words = "◌ Its pods are on their way: no fault so far, and not all are ready yet.";
        say(words, theme.text());
    } else if let Some(since) = guide.well_since {
        if stays_away(since, app.now) {
            let words = "● It is over: what was wrong here is in order again.";
            say(words, theme.good());
        } else {
            let words = "◌ The fault is gone just now: wait and see whether it stays away.";
            say(words, theme.text());
        }
    } else if let Some(told) = accusation(app, guide) {
        let (symbol, style) = theme.symbol(incident_level(told));
        say(&format!("{symbol} {}", told.title), style);
        say(&told.evidence, theme.text());
        say("Nothing else is wrong with it.", theme.dim());
    } else if answer.causes.is_empty() {
        say("● No fault found.", theme.good());
    } else {
        say("● Nothing is broken; it waits as it should.", theme.good());
    }
    for cause in &answer.causes {
        say(&format!("  {}", cause.why), theme.text());
    }
    lines.extend(beside(app, answer, width));
    side(frame, area, app, title, lines, Some(offset))
}
