//! The rows below the open incidents: what is paused, recovering or snoozed, and what happened since the user last looked.

use ratatui::text::Span;

use super::{content::PaneLine, format::row};
use crate::{
    insight::{
        Level,
        incidents::life::{Episode, can_be_seen},
    },
    tui::{
        app::App,
        incidents::{history, paused},
        keymap::action::Act,
    },
};

/// The number of rows about the past. The history has the others.
const MAX_ROWS: usize = 8;

pub(super) fn paused(app: &App, width: usize) -> Vec<PaneLine> {
    let (theme, key) = (&app.theme, app.keys.key(Act::Restore));
    let hint = if key.is_empty() || app.glass.seal().is_some() {
        String::new()
    } else {
        format!("{key} restore")
    };
    let line = |it: paused::Paused| {
        PaneLine::about(
            row(
                theme,
                theme.symbol(Level::Warning),
                Span::styled(it.text, theme.text()),
                &hint,
                width,
            ),
            it.object,
        )
    };
    paused::all(app).into_iter().map(line).collect()
}

pub(super) fn lines(app: &App, width: usize) -> Vec<PaneLine> {
    let (theme, log) = (&app.theme, &app.incidents.log);
    let line = |mark, text: &str, remark: &str, object| {
        PaneLine::about(
            row(theme, mark, Span::styled(text, theme.dim()), remark, width),
            object,
        )
    };
    let is_shown = |it: &&Episode| {
        it.objects()
            .iter()
            .any(|object| app.shows_namespace(&object.key.namespace))
    };
    let mut lines = Vec::new();
    for episode in log
        .open()
        .filter(|it| it.absent.is_some())
        .filter(is_shown)
        .take(MAX_ROWS)
    {
        let (mark, state) = if can_be_seen(&app.inventory, episode) {
            (("◌", theme.accent()), "recovering")
        } else {
            (("?", theme.warning()), "not checked")
        };
        let [_, subject] = episode.objects();
        lines.push(line(mark, &episode.title, state, subject));
    }
    for (episode, snooze) in app
        .incidents
        .snoozed(app.now)
        .filter(is_shown)
        .filter_map(|it| Some((it, it.snooze.as_ref()?)))
    {
        let until = snooze.until.map_or_else(String::new, |at| {
            format!(" until {}", history::clock(app, at, app.now))
        });
        let incident = app
            .scans
            .found
            .iter()
            .flat_map(|scan| &scan.incidents)
            .find(|it| *it.id == episode.id);
        lines.extend(incident.map(|it| {
            line(
                ("z", theme.dim()),
                &episode.title,
                &format!("\"{}\"{until}", snooze.reason),
                it.subject.clone(),
            )
        }));
    }
    let since = log.last_look(app.now);
    let resolved = log
        .resolved()
        .filter(|it| it.ended >= since)
        .filter(is_shown)
        .take(MAX_ROWS)
        .map(|it| {
            let (level, remark) = match (it.loss(), log.recurrence(it)) {
                (Some(_), _) => (Level::Critical, "data deleted".into()),
                (None, Some((count, _))) => (Level::Ok, format!("{count} times in 7 days")),
                (None, None) => (Level::Ok, "resolved".into()),
            };
            (
                it.ended,
                line(
                    theme.symbol(level),
                    &format!("{}  {}", history::times(app, it), it.title),
                    &remark,
                    history::reference(),
                ),
            )
        });
    let gaps = log
        .gaps()
        .rev()
        .take_while(|[_, end]| Some(*end) >= since)
        .take(MAX_ROWS);
    let gaps = gaps.map(|gap| {
        (
            Some(gap[1]),
            line(
                ("?", theme.dim()),
                &format!("{}  {}", history::period(app, gap), history::NOT_WATCHED),
                "",
                history::reference(),
            ),
        )
    });
    let mut past: Vec<_> = resolved.chain(gaps).collect();
    past.sort_by_key(|(at, _)| std::cmp::Reverse(*at));
    lines.extend(past.into_iter().take(MAX_ROWS).map(|(_, line)| line));
    lines
}
