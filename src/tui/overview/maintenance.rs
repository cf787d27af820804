//! The rows of the maintenances, at the top of the incidents pane.

use ratatui::{style::Style, text::Span};

use super::{
    content::PaneLine,
    format::{GAP, INDENT, row},
};
use crate::{
    domain::counted,
    insight::maintenance::{Blocker, Maintenance},
    text::{age, width as cells},
    tui::{
        app::App,
        incidents::maintenance::{label, offers},
        keymap::action::Act,
    },
};

const MAX_BLOCKERS: usize = 2;

/// Says what the key does, if it can do that.
fn hint(app: &App, effect: &str) -> String {
    let key = app.keys.key(Act::Restore);
    if key.is_empty() || app.glass.seal().is_some() {
        return String::new();
    }
    format!("{key} {effect}")
}

fn rows(app: &App, maintenance: &Maintenance<'_>, width: usize) -> Vec<PaneLine> {
    let theme = &app.theme;
    let inventory = &app.inventory;
    let state = format!(
        "{}  {}",
        maintenance.progress(inventory),
        age(Some(maintenance.record.since), app.now)
    );
    let title = maintenance.title(&label(app, maintenance.node));
    let title = Span::styled(title, theme.text());
    let first = row(theme, ("◌", theme.accent()), title, &state, width);
    let blockers = maintenance.blockers(inventory).into_iter();
    let blockers = blockers.take(MAX_BLOCKERS).map(|blocked| match blocked.by {
        Blocker::NotEvicted => (blocked.to_string(), theme.dim()),
        _ => (format!("▲ {blocked}"), theme.warning()),
    });
    let waiting = maintenance.waiting(inventory);
    let mut details = Vec::from_iter(blockers.chain(waiting.map(|text| (text, theme.dim()))));
    let hint = hint(app, "ends it");
    let leaves_room =
        |(text, _): &(String, Style)| INDENT + cells(text) + GAP + cells(&hint) <= width;
    if !hint.is_empty() && !details.last().is_some_and(leaves_room) {
        details.push(Default::default());
    }
    let last = details.len().saturating_sub(1);
    let details = details.into_iter().enumerate().map(|(at, (text, style))| {
        let remark = if at == last { hint.as_str() } else { "" };
        let text = Span::styled(text, style);
        PaneLine::plain(row(theme, (" ", style), text, remark, width))
    });
    let first = PaneLine::about(first, maintenance.node.reference());
    std::iter::once(first).chain(details).collect()
}

pub(super) fn lines(app: &App, width: usize) -> Vec<PaneLine> {
    let theme = &app.theme;
    let maintenances = Maintenance::all(&app.inventory);
    let offers = offers(app).into_iter().map(|(node, vms)| {
        let text = format!(
            "{} can move back to {}",
            counted(vms.len(), "VM"),
            label(app, node)
        );
        let text = Span::styled(text, theme.text());
        let hint = hint(app, "moves back");
        let line = row(theme, ("◌", theme.accent()), text, &hint, width);
        PaneLine::about(line, node.reference())
    });
    maintenances
        .flat_map(|maintenance| rows(app, &maintenance, width))
        .chain(offers)
        .collect()
}
