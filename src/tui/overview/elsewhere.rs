//! The incidents that the selected namespace leaves out.

use ratatui::{style::Style, text::Line};

use super::format::hanging;
use crate::{
    domain::{Kind, counted},
    insight::Level,
    tui::{
        app::App,
        kinds::{concerns, incident_level},
        theme::Theme,
    },
};

/// Maximum number of lines for the sentence.
const MAX_LINES: usize = 3;

/// The incidents in other namespaces.
pub(in crate::tui) struct Elsewhere {
    count: usize,
    worst: Option<Level>,
    /// Whether all namespaces were read and scanned.
    is_complete: bool,
}

impl Elsewhere {
    /// Returns `None` if no namespace is selected, or the others are known to have no incident.
    pub(in crate::tui) fn of(app: &App) -> Option<Self> {
        let inventory = &app.inventory;
        if !inventory.has_cluster() {
            return None;
        }
        let namespace = app.namespace.as_deref()?;
        let mut found = Self {
            count: 0,
            worst: None,
            is_complete: app.scans.found.is_some()
                && inventory.freshness(Kind::Pod).is_complete()
                && inventory.read_record().is_complete(),
        };
        let all = app.scans.found.iter().flat_map(|scan| &scan.incidents);
        for incident in all.filter(|incident| !concerns(incident, inventory, Some(namespace))) {
            found.count += 1;
            found.worst = found.worst.max(Some(incident_level(incident)));
        }
        (found.count > 0 || !found.is_complete).then_some(found)
    }

    /// Formats the count: `5`, `5+` if there may be more, and `?` in place of an unproven 0.
    pub(super) fn figure(&self) -> String {
        match (self.count, self.is_complete) {
            (count, true) => count.to_string(),
            (0, false) => "?".into(),
            (count, false) => format!("{count}+"),
        }
    }

    /// Returns the count for the header.
    pub(in crate::tui) fn label(&self, theme: &Theme, long: bool) -> (String, Style) {
        let place = if long {
            "in other namespaces"
        } else {
            "elsewhere"
        };
        let text = format!("{} {place}", self.figure());
        match self.worst.map(|level| theme.symbol(level)) {
            Some((symbol, style)) => (format!("{symbol} {text}"), style),
            None => (text, theme.dim()),
        }
    }

    /// Renders the sentence above a list of incidents.
    pub(in crate::tui) fn lines(&self, theme: &Theme, width: usize) -> Vec<Line<'static>> {
        let Some(level) = self.worst else {
            let text = "Other namespaces were not checked in full.";
            return hanging(" ? ", text, theme.dim(), width, MAX_LINES).collect();
        };
        let (symbol, style) = theme.symbol(level);
        let bound = if self.is_complete { "" } else { "At least " };
        let incidents = counted(self.count, "incident");
        let text = format!("{bound}{incidents} in other namespaces: type :ns all");
        hanging(&format!(" {symbol} "), &text, style, width, MAX_LINES).collect()
    }
}
