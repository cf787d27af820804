//! Renders a unified diff with colours and line numbers.

use ratatui::text::{Line, Span};

use crate::{
    text::{clean, row},
    tui::theme::Theme,
};

/// Width of the line number and the sign.
const GUTTER: usize = 8;

/// Renders the diff for `room` cells. Long lines are wrapped, so that nothing is committed unseen.
pub(crate) fn lines(theme: &Theme, diff: &str, room: usize) -> Vec<Line<'static>> {
    let mut out = Vec::new();
    // the next line numbers before and after the patch; `None` in the header of a file
    let mut numbers: Option<(usize, usize)> = None;
    for line in diff.lines() {
        if line.starts_with("diff --git ") {
            numbers = None;
        } else if let Some(header) = line.strip_prefix("@@ ") {
            if numbers.is_some() {
                out.push(Line::styled("     ⋮", theme.dim()));
            }
            numbers = Some((start(header, '-'), start(header, '+')));
        } else if let Some((before, after)) = &mut numbers {
            let (sign, text) = line.split_at_checked(1).unwrap_or((" ", ""));
            let (number, style) = match sign {
                "-" => (*before, theme.removed()),
                "+" => (*after, theme.added()),
                " " => (*after, theme.dim()),
                // the remark about a missing line end
                _ => continue,
            };
            *before += usize::from(sign != "+");
            *after += usize::from(sign != "-");
            let text = clean(text);
            let mut rest = &*text;
            let mut number = number.to_string();
            loop {
                let part = row(rest, room.saturating_sub(GUTTER).max(1));
                out.push(Line::from(vec![
                    Span::styled(format!(" {:>4} ", std::mem::take(&mut number)), theme.dim()),
                    Span::styled(format!("{sign} {part}"), style),
                ]));
                rest = &rest[part.len()..];
                if rest.is_empty() {
                    break;
                }
            }
        } else if let Some(file) = line.strip_prefix("+++ ") {
            let file = file.strip_prefix("b/").unwrap_or(file);
            out.push(Line::styled(format!(" {}", clean(file)), theme.text()));
        }
    }
    out
}

/// Returns the first line of one side of a hunk, from a header such as `-3,7 +3,8 @@`.
fn start(header: &str, side: char) -> usize {
    let range = header.split(' ').find_map(|word| word.strip_prefix(side));
    let first = range.and_then(|range| range.split(',').next()?.parse().ok());
    first.unwrap_or(1)
}
