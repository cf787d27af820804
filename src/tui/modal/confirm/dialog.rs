//! The frame shared by the confirmation dialogs. It shows the change and its impact in sections,
//! above a footer with the controls that is always visible. Its colour shows the risk tier.

use ratatui::{
    Frame,
    layout::Rect,
    style::Style,
    text::{Line, Span},
    widgets::{Block, BorderType, Borders, Clear, Paragraph},
};

use crate::{
    redbutton::Tier,
    tui::{
        app::App,
        text::{clean, fit, pad, rows, width, wrap},
        theme::Theme,
        widgets,
    },
};

/// Width of the column of section headings.
pub(super) const HEADS: usize = 11;
/// Maximum width of the dialog. Longer lines are hard to read.
const WIDEST: u16 = 108;
/// Minimum margin on each side of the dialog. A narrower one would show only fragments of the
/// screen behind.
const MARGIN: u16 = 5;

/// If at most this many rows would be left over, the dialog covers them too.
const SCRAPS: usize = 2;

/// Heading of the section that says where a change applies. This section stays visible while the
/// rest scrolls.
pub(super) const SCOPE: &str = "Scope";

/// Maximum number of lines for the scope to stay pinned. More would take space from the impact.
const KEPT: usize = 2;

/// A line of text with an optional marker before it.
pub(crate) type Told = (Option<(&'static str, Style)>, String, Style);

/// A group of lines with a heading before the first.
pub(crate) struct Part {
    pub head: &'static str,
    pub lines: Vec<Told>,
}

/// Returns the width of a dialog in `area`, given its preferred width.
pub(in crate::tui::modal) fn breadth(area: Rect, wanted: u16) -> u16 {
    if wanted + 2 * MARGIN <= area.width {
        wanted
    } else {
        area.width
    }
}

/// Returns the width available for text in a dialog in `area`.
pub(crate) fn room(area: Rect) -> usize {
    usize::from(breadth(area, WIDEST).saturating_sub(4))
}

/// Draws the dialog over the screen. Content that does not fit is scrolled by `offset`.
pub(crate) fn draw(
    frame: &mut Frame<'_>,
    area: Rect,
    app: &App,
    tier: Tier,
    (parts, mut foot): (Vec<Part>, Vec<Line<'static>>),
    offset: &mut usize,
) {
    let wide = breadth(area, WIDEST);
    let room = room(area);
    // 3 rows for the borders and the separator
    let above = |foot: &[Line<'_>]| {
        usize::from(area.height)
            .saturating_sub(foot.len() + 3)
            .max(1)
    };
    let mut groups: Vec<_> = parts
        .into_iter()
        .map(|part| (part.head, wrapped(app, part, room)))
        .collect();
    let lines: usize = groups.iter().map(|(_, lines)| lines.len()).sum();
    if lines > above(&foot)
        && let Some(at) = groups
            .iter()
            .position(|(head, lines)| *head == SCOPE && lines.len() <= KEPT)
    {
        foot.splice(..0, groups.remove(at).1);
    }
    let (around, most) = (foot.len() + 3, above(&foot));
    let body = body(groups.into_iter().map(|(_, lines)| lines).collect(), most);
    let shown = body.len().min(most);
    let below = body.len() - shown;
    *offset = below.min(*offset);
    // one or two rows of the screen behind would only be fragments
    let spare = usize::from(area.height).saturating_sub(shown + around);
    let blank = if spare <= SCRAPS { spare } else { 0 };
    let high = u16::try_from(shown + blank + around).unwrap_or(u16::MAX);
    let place = widgets::centred(area, wide, high);
    frame.render_widget(Clear, place);
    let edge = edge(app, tier);
    frame.render_widget(frame_of(app, tier, edge), place);
    let mut lines: Vec<Line<'static>> = body.into_iter().skip(*offset).take(shown).collect();
    lines.resize(shown + blank, Line::raw(""));
    lines.push(rule(app, edge, room, *offset, below - *offset));
    lines.extend(foot);
    let inner = Rect {
        x: place.x + 2,
        y: place.y + 1,
        width: place.width.saturating_sub(4),
        height: place.height.saturating_sub(2),
    };
    frame.render_widget(Paragraph::new(lines), inner);
}

fn edge(app: &App, tier: Tier) -> Style {
    match tier {
        Tier::Destroy | Tier::Catastrophe => app.theme.broken(),
        Tier::Disrupt => app.theme.warning(),
        Tier::Observe | Tier::Nudge => app.theme.accent(),
    }
}

fn frame_of(app: &App, tier: Tier, edge: Style) -> Block<'static> {
    let loud = tier >= Tier::Destroy;
    let (title, style) = if loud {
        (" ▲ DESTRUCTIVE OPERATION DETECTED ", app.theme.armed())
    } else {
        (" ▲ CONFIRM ", edge)
    };
    Block::default()
        .borders(Borders::ALL)
        .border_type(BorderType::Rounded)
        .border_style(edge)
        .title(Line::from(Span::styled(title, style)))
        .title(Line::from(Span::styled(format!(" tier: {} ", tier.as_str()), edge)).right_aligned())
}

/// Renders the separator between the content and the footer, with the number of hidden lines.
fn rule(app: &App, edge: Style, room: usize, above: usize, below: usize) -> Line<'static> {
    let words = match (above, below) {
        (0, 0) => String::new(),
        (0, below) => format!(" {below} more lines below: ↓ "),
        (above, 0) => format!(" {above} lines above: ↑ "),
        (above, below) => format!(" {above} lines above, {below} below: ↑↓ "),
    };
    let left = room.saturating_sub(width(&words) + 2);
    Line::from(vec![
        Span::styled("─".repeat(left), edge),
        Span::styled(words, app.theme.warning()),
        Span::styled("──", edge),
    ])
}

/// Joins the sections, with blank lines between them if there is room.
fn body(mut groups: Vec<Vec<Line<'static>>>, most: usize) -> Vec<Line<'static>> {
    groups.retain(|lines| !lines.is_empty());
    let lines: usize = groups.iter().map(Vec::len).sum();
    if lines + groups.len() > most {
        return groups.concat();
    }
    groups.join(&Line::raw(""))
}

/// Wraps the lines of a section, so that nothing is truncated.
fn wrapped(app: &App, part: Part, room: usize) -> Vec<Line<'static>> {
    let mut out = Vec::new();
    for (mark, text, style) in part.lines {
        let inset = if mark.is_some() { 2 } else { 0 };
        let text = clean(&text).into_owned();
        for (nth, line) in wrap(&text, room.saturating_sub(HEADS + inset))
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
                Span::styled(pad(head, HEADS, false), app.theme.accent()),
                Span::styled(sign, sign_style),
                Span::styled(line, style),
            ]));
        }
    }
    out
}

/// Renders the Cancel and Proceed buttons.
pub(super) fn buttons(theme: &Theme, proceed: bool) -> Line<'static> {
    let button = |text: &str, focus: bool, style: Style| {
        let style = if focus { style } else { theme.dim() };
        Span::styled(format!("[ {text} ]"), style)
    };
    Line::from(vec![
        Span::styled("Proceed?  ", theme.accent()),
        button("Cancel", !proceed, theme.selected()),
        Span::raw("  "),
        button("Proceed", proceed, theme.armed()),
    ])
}

/// Renders the text to type and the input field, side by side if they fit and stacked otherwise. An
/// empty field shows a hint; wrong input is highlighted immediately.
pub(crate) fn entry(
    theme: &Theme,
    wanted: &str,
    (typed, means): (&str, &str),
    room: usize,
) -> Vec<Line<'static>> {
    let style = match typed {
        _ if typed == wanted => theme.good(),
        _ if wanted.starts_with(typed) => theme.text(),
        _ => theme.broken(),
    };
    let question = format!("Type \"{}\": ", clean(wanted));
    let is_beside = width(&question) + width(&clean(wanted)) < room;
    let (lines, head) = if is_beside {
        (Vec::new(), question)
    } else {
        (wrap(&question, room), " ".to_owned())
    };
    let left = room.saturating_sub(width(&head) + 1);
    // reserve the rows, so that the buttons below do not move while the user types
    let rows = rows(&clean(wanted), left);
    let head = Span::styled(head, theme.accent());
    let mut typing = widgets::entry(theme, head, (typed, Some(usize::MAX)), style, room);
    if typed.is_empty() && !means.is_empty() {
        typing[0].push_span(Span::styled(fit(&format!(" {means}"), left), theme.dim()));
    }
    typing.resize(typing.len().max(rows), Line::raw(""));
    let asked = lines.into_iter();
    let asked = asked.map(|line| Line::styled(line, theme.accent()));
    asked.chain(typing).collect()
}
