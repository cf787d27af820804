//! The frame of the confirmation dialog. It shows the change and its impact in sections,
//! above a question that is always visible. Its colour shows the risk tier.

use ratatui::{
    Frame,
    layout::Rect,
    style::{Modifier, Style},
    text::{Line, Span},
    widgets::{Block, BorderType, Borders, Padding, Paragraph},
};

use crate::{
    domain::counted,
    gate::Tier,
    text::{clean, fit, pad, width, wrap},
    tui::{
        app::App,
        modal::backdrop,
        widgets::{
            self,
            key_hint::{Key, hint_line},
        },
    },
};

/// Width of the column of section headings.
const HEADING_WIDTH: usize = 9;
/// Maximum width of the dialog. Longer lines are hard to read.
const MAX_WIDTH: u16 = 96;
/// Minimum margin on each side of the dialog. A narrower one would show only fragments of the
/// screen behind.
const MARGIN: u16 = 5;

/// If at most this many rows would be left over, the dialog covers them too.
const MAX_COVERED_ROWS: usize = 2;

/// A line of text with an optional marker before it.
pub(crate) type MarkedLine = (Option<(&'static str, Style)>, String, Style);

/// A group of lines with a heading before the first.
pub(crate) struct DialogSection {
    pub head: &'static str,
    pub lines: Vec<MarkedLine>,
}

/// What a dialog shows.
pub(super) struct Content {
    pub tier: Tier,
    pub title: String,
    /// The context, which stays on the border while the rest scrolls.
    pub context: String,
    /// What must have been on screen before it can be confirmed.
    pub first_view: Vec<DialogSection>,
    /// Empty while they are hidden.
    pub details: Vec<DialogSection>,
    pub keys: Vec<Key<'static>>,
}

/// The position in the content, and how much of it has been on screen.
#[derive(Clone, Copy, Default)]
pub(crate) struct Scroll {
    offset: usize,
    /// The width and the height of the content's area in the last frame.
    width: usize,
    height: usize,
    /// The number of rows from the top that have been on screen.
    seen: usize,
    required: usize,
}

impl Scroll {
    pub(super) const fn by(&mut self, rows: isize) {
        self.offset = self.offset.saturating_add_signed(rows);
    }

    /// The rows that a page key moves by.
    pub(super) fn page(self) -> isize {
        isize::try_from(self.height).map_or(1, |rows| (rows - 1).max(1))
    }

    pub(super) fn first_view_rows(self) -> isize {
        isize::try_from(self.required).unwrap_or(isize::MAX)
    }

    /// The number of required rows that have not been on screen.
    pub(super) const fn unread(self) -> usize {
        self.required.saturating_sub(self.seen)
    }

    /// Records a frame that shows `height` of `rows` rows. No required row can be skipped.
    fn show(&mut self, (width, height): (usize, usize), rows: usize, required: usize) {
        if width != self.width {
            // the rows wrap differently
            let was_read = self.required > 0 && self.unread() == 0;
            self.seen = if was_read { required } else { 0 };
        }
        self.width = width;
        self.height = height;
        self.required = required;
        if self.unread() > 0 {
            self.offset = self.offset.min(self.seen);
        }
        self.offset = self.offset.min(rows - height);
        self.seen = self.seen.max(self.offset + height);
    }
}

/// Returns the width of a dialog in `area`, given its preferred width.
pub(in crate::tui::modal) fn dialog_width(area: Rect, preferred: u16) -> u16 {
    if preferred + 2 * MARGIN <= area.width {
        preferred
    } else {
        area.width
    }
}

/// Returns the width available for text in a dialog in `area`.
pub(crate) fn text_width(area: Rect) -> usize {
    usize::from(dialog_width(area, MAX_WIDTH).saturating_sub(4))
}

/// Draws the dialog over the screen. `question` renders its last lines from the number of unread rows,
/// which does not change their count.
pub(super) fn draw(
    frame: &mut Frame<'_>,
    area: Rect,
    app: &App,
    content: Content,
    scroll: &mut Scroll,
    question: impl Fn(usize) -> Vec<Line<'static>>,
) {
    // the borders and the separator
    const FRAME_ROWS: usize = 3;
    let room = text_width(area);
    let border = border(app, &content, room);
    let fixed_rows = question(0).len() + FRAME_ROWS;
    let max_rows = usize::from(area.height).saturating_sub(fixed_rows).max(1);
    let (body, required) = body(app, content, room, max_rows);
    let shown = body.len().min(max_rows);
    let hidden = body.len() - shown;
    scroll.show((room, shown), body.len(), required);
    // one or two rows of the screen behind would only be fragments
    let spare = usize::from(area.height).saturating_sub(shown + fixed_rows);
    let blank = if spare <= MAX_COVERED_ROWS { spare } else { 0 };
    let height = u16::try_from(shown + blank + fixed_rows).unwrap_or(u16::MAX);
    let rect = widgets::centred(area, dialog_width(area, MAX_WIDTH), height);
    let mut lines: Vec<Line<'static>> = body.into_iter().skip(scroll.offset).take(shown).collect();
    lines.resize(shown + blank, Line::raw(""));
    lines.push(separator(app, room, scroll.offset, hidden - scroll.offset));
    lines.extend(question(scroll.unread()));
    backdrop::clear(frame, area, rect);
    frame.render_widget(Paragraph::new(lines).block(border), rect);
}

/// Returns the rows that scroll, and how many of them are the first view.
fn body(app: &App, content: Content, room: usize, max_rows: usize) -> (Vec<Line<'static>>, usize) {
    let rows_of = |sections: Vec<DialogSection>| -> Vec<Line<'static>> {
        sections
            .into_iter()
            .flat_map(|section| wrapped(app, section, HEADING_WIDTH, room))
            .collect()
    };
    let bold = app.theme.text().add_modifier(Modifier::BOLD);
    let title = wrap(&clean(&content.title), room).into_iter();
    let mut rows: Vec<Line<'static>> = title.map(|row| Line::styled(row, bold)).collect();
    let first_view = rows_of(content.first_view);
    if rows.len() + first_view.len() < max_rows {
        rows.push(Line::raw(""));
    }
    rows.extend(first_view);
    let required = rows.len();
    if !content.details.is_empty() {
        rows.push(Line::styled("─".repeat(room), app.theme.border(false)));
        rows.extend(rows_of(content.details));
    }
    (rows, required)
}

fn border(app: &App, content: &Content, room: usize) -> Block<'static> {
    let theme = &app.theme;
    let (heading, style, edge) = match content.tier {
        Tier::Destroy | Tier::Catastrophe => (
            " ▲ DESTRUCTIVE OPERATION DETECTED ",
            theme.armed(),
            theme.broken(),
        ),
        Tier::Disrupt => (" ▲ CONFIRM ", theme.warning(), theme.warning()),
        Tier::Observe | Tier::Nudge => (" CONFIRM ", theme.accent(), theme.accent()),
    };
    let block = Block::default()
        .borders(Borders::ALL)
        .border_type(BorderType::Rounded)
        .border_style(edge)
        .padding(Padding::horizontal(1))
        .title(Span::styled(heading, style))
        .title_bottom(hint_line(theme, &content.keys, room));
    let context = fit(
        &clean(&content.context),
        room.saturating_sub(width(heading) + 2),
    );
    if context.is_empty() {
        return block;
    }
    let style = app.context_style().unwrap_or_else(|| theme.text());
    block.title(Line::from(Span::styled(format!(" {context} "), style)).right_aligned())
}

/// Renders the separator between the content and the question, with the number of hidden lines.
fn separator(app: &App, room: usize, above: usize, below: usize) -> Line<'static> {
    let hint = match (above, below) {
        (0, 0) => return Line::default(),
        (0, below) => format!(" {} below: ↓ ", counted(below, "more line")),
        (above, 0) => format!(" {} above: ↑ ", counted(above, "line")),
        (above, below) => format!(" {above} above, {below} below: ↑↓ "),
    };
    let left = room.saturating_sub(width(&hint) + 2);
    let edge = app.theme.border(false);
    Line::from(vec![
        Span::styled("─".repeat(left), edge),
        Span::styled(hint, app.theme.warning()),
        Span::styled("──", edge),
    ])
}

/// Wraps the lines of a section, so that nothing is truncated.
pub(crate) fn wrapped(
    app: &App,
    part: DialogSection,
    indent: usize,
    room: usize,
) -> Vec<Line<'static>> {
    let mut out = Vec::new();
    for (mark, text, style) in part.lines {
        let inset = if mark.is_some() { 2 } else { 0 };
        let text = clean(&text).into_owned();
        for (nth, line) in wrap(&text, room.saturating_sub(indent + inset))
            .into_iter()
            .enumerate()
        {
            let head = if out.is_empty() { part.head } else { "" };
            let (sign, sign_style) = match mark {
                Some((sign, style)) if nth == 0 => (format!("{sign} "), style),
                Some(_) => ("  ".to_owned(), style),
                None => (String::new(), style),
            };
            out.push(Line::from(vec![
                Span::styled(pad(head, indent, false), app.theme.accent()),
                Span::styled(sign, sign_style),
                Span::styled(line, style),
            ]));
        }
    }
    out
}
