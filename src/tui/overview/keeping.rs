//! The line of the storage pane that says whether volumes outlive their PVCs.

use ratatui::text::Span;

use super::{content::PaneLine, format::spread};
use crate::{
    domain::Kind,
    insight::{Level, keeping::describe_choice},
    inventory::KeepChoice,
    text::clean,
    tui::app::App,
};

/// The line is about a PV, whose menu keeps all volumes or stops that.
pub(super) fn line(app: &App, width: usize) -> Option<PaneLine> {
    let (inventory, theme) = (&app.inventory, &app.theme);
    let keeping = inventory.keeping();
    keeping.file.as_ref()?;
    let pv = inventory.volumes.iter().next()?;
    let (level, offer) = match keeping.choice {
        KeepChoice::On => (Level::Ok, ""),
        KeepChoice::Off => (Level::Off, " (menu: keep all)"),
        KeepChoice::Failing(_) => (Level::Warning, ""),
    };
    let (symbol, style) = theme.symbol(level);
    let state = describe_choice(inventory);
    let left = vec![
        Span::styled(format!(" {symbol} "), style),
        Span::styled(clean(&state).into_owned(), theme.text()),
        Span::styled(offer, theme.dim()),
    ];
    let line = spread(left, Vec::new(), width);
    Some(PaneLine::about(line, Kind::Volume.at(&pv.meta.key)))
}
