//! Lists the templates of a log with their counts.

use std::sync::Arc;

use ratatui::{
    Frame,
    layout::Rect,
    text::{Line, Span},
};

use super::{
    entry::{Entry, Tone},
    filter::ChosenTemplate,
    json,
    state::TextView,
    view::style_of,
};
use crate::{
    domain::{Moment, Time, counted},
    insight::diagnosis::TemplateCatalog,
    text::{age, clean, fit},
    tui::app::App,
};

/// Maximum number of templates in the list.
const MAX_TEMPLATES: usize = 500;
/// The counts are renewed after one second for this many lines, which limits their cost.
const LINES_PER_SECOND: usize = 4000;

/// The templates of the lines that are shown.
pub(super) struct TemplateList {
    catalog: Arc<TemplateCatalog>,
    /// The tone and the time of the last line of each listed template.
    last_lines: Vec<(Tone, Moment)>,
    /// Number of lines that were grouped.
    lines: usize,
    /// The state of the view that was counted: its received lines and its remaining ones.
    version: (u64, usize),
    counted_at: Time,
    cursor: usize,
    offset: usize,
}

impl TemplateList {
    fn of(view: &TextView, now: Time) -> Self {
        let lines = view.lines.iter().filter(|line| line.tone != Tone::Marker);
        let lines: Vec<&Entry> = lines.collect();
        let text: String = lines.iter().flat_map(|line| [&*line.text, "\n"]).collect();
        let display = |line: &str| {
            let rows = json::format(line, Tone::Text).into_iter().flatten();
            let mut texts = rows.map(|row| row.text);
            texts.next().unwrap_or_else(|| line.to_owned())
        };
        let catalog = TemplateCatalog::of(&text, MAX_TEMPLATES, &display);
        let last_lines = catalog
            .listed
            .iter()
            .filter_map(|template| lines.get(template.last));
        Self {
            last_lines: last_lines.map(|line| (line.tone, line.stamp)).collect(),
            catalog: Arc::new(catalog),
            lines: lines.len(),
            version: (view.received, view.lines.len()),
            counted_at: now,
            cursor: 0,
            offset: 0,
        }
    }

    pub(super) fn move_cursor(&mut self, by: isize) {
        let last = self.catalog.listed.len().saturating_sub(1);
        self.cursor = self.cursor.saturating_add_signed(by).min(last);
    }

    /// Returns the template under the cursor.
    pub(super) fn chosen(&self) -> Option<ChosenTemplate> {
        let listed = self.catalog.listed.get(self.cursor)?;
        Some(ChosenTemplate {
            catalog: self.catalog.clone(),
            id: listed.id,
            pattern: listed.pattern.clone(),
        })
    }

    /// Returns a label such as `12 patterns in 840 lines`.
    pub(super) fn label(&self) -> String {
        let listed = self.catalog.listed.len();
        let total = self.catalog.total;
        let all = format!(
            "{} in {}",
            counted(total, "pattern"),
            counted(self.lines, "line")
        );
        if listed < total {
            format!("top {listed} of {all}")
        } else {
            all
        }
    }

    /// Draws the list, scrolled to its cursor and `sideways` characters to the right.
    pub(super) fn draw(&mut self, frame: &mut Frame<'_>, area: Rect, app: &App, sideways: usize) {
        let mut rows = area.rows();
        let Some(head) = rows.next() else { return };
        let heading = format!("{:>7} {:>5} {:>5}  PATTERN", "COUNT", "SHARE", "LAST");
        frame.render_widget(Line::styled(heading, app.theme.dim()), head);
        let room = usize::from(area.height - 1).max(1);
        self.offset = self
            .offset
            .min(self.cursor)
            .max((self.cursor + 1).saturating_sub(room));
        let templates = self.catalog.listed.iter().zip(&self.last_lines).enumerate();
        for ((at, (template, (tone, stamp))), row) in templates.skip(self.offset).zip(rows) {
            let share = match template.count * 100 / self.lines.max(1) {
                0 => "<1%".to_owned(),
                share => format!("{share}%"),
            };
            let last = age(stamp.time(), app.log_time());
            let numbers = format!("{:>7} {share:>5} {last:>5}  ", template.count);
            let pattern: String = clean(&template.pattern).chars().skip(sideways).collect();
            let pattern = fit(
                &pattern,
                usize::from(area.width).saturating_sub(numbers.len()),
            );
            let spans = vec![
                Span::styled(numbers, app.theme.text()),
                Span::styled(pattern, style_of(&app.theme, *tone)),
            ];
            frame.render_widget(Line::from(spans), row);
            if at == self.cursor {
                frame.buffer_mut().set_style(row, app.theme.selected());
            }
        }
    }
}

impl TextView {
    /// Shows the templates, or counts them again. The cursor stays on the template that it was on,
    /// or that the log was limited to.
    pub(super) fn list_templates(&mut self, now: Time) {
        let mut chosen = self.templates.as_ref().and_then(TemplateList::chosen);
        if self.filter.template.is_some() {
            self.change_filter(|filter| chosen = filter.template.take());
        }
        let mut list = TemplateList::of(self, now);
        if let Some(chosen) = chosen {
            let is_member = |line: &&Entry| chosen.catalog.id_of(&line.text) == Some(chosen.id);
            let member = self.lines.iter().find(is_member);
            let id = member.and_then(|line| list.catalog.id_of(&line.text));
            let at = list
                .catalog
                .listed
                .iter()
                .position(|template| Some(template.id) == id);
            list.cursor = at.unwrap_or_default();
        }
        list.offset = self.templates.as_ref().map_or(0, |old| old.offset);
        self.templates = Some(list);
    }

    /// Counts the templates again if they are shown, the lines have changed and it is time.
    pub(super) fn refresh_templates(&mut self, now: Time) {
        let is_due = self.templates.as_ref().is_some_and(|list| {
            let waited = now.duration_since(list.counted_at).as_secs();
            list.version != (self.received, self.lines.len())
                && usize::try_from(waited)
                    .is_ok_and(|waited| waited >= list.lines / LINES_PER_SECOND)
        });
        if is_due {
            self.list_templates(now);
        }
    }

    /// Limits the log to the lines of the template under the cursor.
    pub(super) fn open_template(&mut self) {
        if let Some(chosen) = self.templates.as_ref().and_then(TemplateList::chosen) {
            (self.templates, self.sideways, self.is_held) = (None, 0, false);
            self.change_filter(|filter| filter.template = Some(chosen));
        }
    }
}
