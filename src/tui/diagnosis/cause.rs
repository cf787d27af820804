//! The diagnosis screen's main pane: the cause, then the evidence that decides, then the fix.

use ratatui::{style::Modifier, text::Line};

use super::{
    evidence::{deciding, fix, in_block, paragraph, quoted, suspect_lines},
    rescue::Rescue,
    state::Guide,
    steps,
};
use crate::{
    insight::{
        diagnosis::{Cause, Diagnosis, Via},
        incidents::life::is_recovering,
    },
    tui::{app::App, keymap::action::Act, widgets::rule},
};

/// The pane's title when the cause is not named in it.
const TITLE: &str = "Evidence and fix";
/// Maximum number of pieces of evidence shown before the fix.
const MAX_EVIDENCE: usize = 4;
/// Maximum number of lines for a quote, unless the pane has room for all of every quote.
const QUOTE_LINES: usize = 4;
/// Height from which blank lines separate the sections.
const SPACED_HEIGHT: usize = 24;

/// Returns the title and the lines of the pane for the selected cause.
pub(super) fn pane(
    app: &App,
    guide: &Guide,
    diagnosis: &Diagnosis,
    (width, height): (usize, usize),
) -> (String, Vec<Line<'static>>) {
    let Some(cause) = guide.current() else {
        let verdict = diagnosis.verdict(&app.inventory).unwrap_or_default();
        return (TITLE.into(), paragraph(verdict, app.theme.text(), width));
    };
    let pane = CausePane {
        app,
        guide,
        cause,
        is_only_cause: diagnosis.causes.len() == 1,
        width,
        height,
    };
    let mut lines = pane.lines(usize::MAX);
    if lines.len() > height {
        lines = pane.lines(QUOTE_LINES);
    }
    if pane.is_only_cause {
        (format!("Cause · {}", cause.certainty()), lines)
    } else {
        (TITLE.into(), lines)
    }
}

struct CausePane<'a> {
    app: &'a App,
    guide: &'a Guide,
    cause: &'a Cause,
    /// Whether the pane names the cause. One of several is named in their list.
    is_only_cause: bool,
    width: usize,
    height: usize,
}

impl CausePane<'_> {
    /// Renders the pane, with as much evidence before the fix as leaves the fix on the screen.
    fn lines(&self, quote_lines: usize) -> Vec<Line<'static>> {
        let theme = &self.app.theme;
        let guide = self.guide;
        let cause = self.cause;
        let width = self.width;
        let room = width.saturating_sub(3);
        let mut title = Vec::new();
        if self.is_only_cause {
            let bold = theme.text().add_modifier(Modifier::BOLD);
            title = paragraph(&self.app.localize(&cause.title), bold, width);
        }
        let suspect = guide.suspect.as_ref();
        let suspect = suspect.map_or_else(Vec::new, |suspect| {
            suspect_lines(theme, suspect, room, quote_lines)
        });
        let (mut steps, verify) = fix(self.app, guide, cause, width);
        if is_recovering(&self.app.inventory, &self.app.profile, cause) {
            steps = paragraph(
                "◌ Recovering: the cause is gone, and the pod is ready. There is nothing to fix.",
                theme.good(),
                width,
            );
        }
        let repair = guide
            .diagnosis
            .as_ref()
            .and_then(|found| found.repair.as_ref());
        let step = repair.and_then(|repair| repair.hold_up.step.as_ref());
        let label = match (Rescue::of(self.app, cause), step) {
            (Some(rescue), _) => Some(rescue.label()),
            (None, Some(step)) if guide.cause == 0 => Some(step.label()),
            (None, _) => None,
        };
        if let Some((label, heading)) = label.zip(steps.first_mut()) {
            let key = self.app.keys.key(Act::Fix);
            *heading = rule(theme, &format!("Press {key} to {label}"), width);
        }
        let down_to_fix = |quotes: &[Vec<Line<'static>>]| {
            let evidence = [quotes.concat(), suspect.clone()].concat();
            let evidence = self.section("Evidence", evidence);
            self.joined(vec![title.clone(), evidence, steps.clone()])
        };
        // The step that enter runs is on the screen too.
        let below = if steps::has_fix(self.app, guide) || cause.fix.via == Via::Git {
            0
        } else {
            verify.len().min(3)
        };
        let fits = |quotes: &[Vec<Line<'static>>]| down_to_fix(quotes).len() + below <= self.height;
        let mut quotes = self.blocks(quote_lines);
        if !fits(&quotes[..quotes.len().min(1)]) {
            quotes = self.quotes_then_block(quote_lines);
        }
        let most = quotes.len().min(MAX_EVIDENCE);
        let fitting = (1..=most).rev().find(|count| fits(&quotes[..*count]));
        let count = fitting.unwrap_or(most.min(1));
        self.joined(vec![
            down_to_fix(&quotes[..count]),
            verify,
            self.section("Why", paragraph(&cause.why, theme.dim(), width)),
            self.section("More evidence", quotes[count..].concat()),
        ])
    }

    /// Renders the evidence, with the lines of a log as one block.
    fn blocks(&self, max_lines: usize) -> Vec<Vec<Line<'static>>> {
        let shown = Vec::from_iter(self.cause.shown_evidence());
        let evidence = deciding(self.cause).into_iter();
        let evidence = evidence.filter(|item| shown.contains(item));
        let room = self.width.saturating_sub(3);
        let block = |item| in_block(&self.app.theme, item, &self.guide.subject, room, max_lines);
        evidence.map(block).collect()
    }

    /// Renders each quote alone, and the block of log lines last.
    fn quotes_then_block(&self, max_lines: usize) -> Vec<Vec<Line<'static>>> {
        let theme = &self.app.theme;
        let subject = &self.guide.subject;
        let room = self.width.saturating_sub(3);
        let evidence = deciding(self.cause);
        let blocks = evidence.iter().filter(|item| item.context.is_some());
        let quotes = evidence.iter();
        quotes
            .map(|item| quoted(theme, item, subject, room, max_lines))
            .chain(blocks.map(|item| in_block(theme, item, subject, room, max_lines)))
            .collect()
    }

    /// Puts a heading above lines, if there are any.
    fn section(&self, heading: &str, mut lines: Vec<Line<'static>>) -> Vec<Line<'static>> {
        if !lines.is_empty() {
            lines.insert(0, rule(&self.app.theme, heading, self.width));
        }
        lines
    }

    fn joined(&self, mut sections: Vec<Vec<Line<'static>>>) -> Vec<Line<'static>> {
        sections.retain(|lines| !lines.is_empty());
        if self.height >= SPACED_HEIGHT {
            sections.join(&Line::raw(""))
        } else {
            sections.concat()
        }
    }
}
