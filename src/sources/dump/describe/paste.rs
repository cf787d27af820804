//! Finds the descriptions in pasted text, among prompts, code fences, quote marks and prose.

use super::{
    events,
    outline::{Line, key_and_value},
};
use crate::text::without_escapes;

/// The keys that can follow `Name:` at the start of a description.
const SECOND_KEYS: [&str; 8] = [
    "Namespace",
    "Labels",
    "Roles",
    "Role",
    "Selector",
    "IsDefaultClass",
    "Priority",
    "Value",
];
const TAB_WIDTH: usize = 8;
/// The kubelet keeps at most 4096 bytes of a termination message, or 80 lines of a log.
const MAX_MESSAGE_LINES: usize = 200;

/// The lines of one description.
#[derive(Debug, Default)]
pub(super) struct Section {
    /// The lines above the events.
    pub fields: Vec<Line>,
    /// The rows of the table of events. `None` if the text ends before it.
    pub events: Option<Vec<String>>,
}

/// Returns the descriptions in a text.
pub(super) fn sections(text: &str) -> Vec<Section> {
    let numbered = (1..).zip(text.lines());
    let (numbers, lines): (Vec<usize>, Vec<Line>) = numbered
        .filter_map(|(number, raw)| Some((number, line(raw)?)))
        .unzip();
    let mut all = Vec::new();
    let mut at = 0;
    while at < lines.len() {
        if starts_description(&lines[at..]) {
            let (section, length) = section(&lines[at..], &numbers[at..]);
            all.push(section);
            at += length;
        } else {
            at += 1;
        }
    }
    all
}

/// Undoes what terminals, mail and browsers do to a line. Returns `None` if nothing is left.
pub(super) fn line(raw: &str) -> Option<Line> {
    let mut plain = String::with_capacity(raw.len());
    for character in without_escapes(raw.trim_start_matches(['>', '\u{feff}'])).chars() {
        match character {
            '\t' => plain.push_str(&" ".repeat(TAB_WIDTH - plain.len() % TAB_WIDTH)),
            '\u{a0}' => plain.push(' '),
            other => plain.push(other),
        }
    }
    let text = plain.trim();
    let indent = plain.len() - plain.trim_start().len();
    // A fence may be on the same line as the first field.
    let unfenced = text.trim_start_matches('`');
    let text = if unfenced.starts_with("Name:") {
        unfenced
    } else {
        text
    };
    let is_gap = matches!(text, "" | "..." | "[...]" | "…" | "<snip>");
    (!is_gap).then(|| Line {
        indent,
        text: text.to_owned(),
    })
}

fn starts_description(lines: &[Line]) -> bool {
    let [first, second, ..] = lines else {
        return false;
    };
    first.key() == "Name" && !first.value().is_empty() && SECOND_KEYS.contains(&second.key())
}

/// Whether a line is a code fence or a shell prompt.
pub(super) fn is_boundary(text: &str) -> bool {
    const STARTS: [&str; 9] = [
        "```",
        "~~~",
        "{code",
        "{noformat",
        "</",
        "$ ",
        "% ",
        "❯",
        "➜",
    ];
    let runs = |program: &str| {
        let before = text
            .split_once(program)
            .map(|(before, _)| before.trim_end());
        before.is_some_and(|before| before.is_empty() || before.ends_with(['$', '#', '>', '%']))
    };
    STARTS.iter().any(|start| text.starts_with(start)) || runs("kubectl ") || runs("oc ")
}

/// Reads the description with which the lines start. Also returns the number of its lines.
fn section(lines: &[Line], numbers: &[usize]) -> (Section, usize) {
    // Pasting often changes the indent of the first line alone.
    let margin = lines[1].indent;
    let name = Line {
        indent: margin,
        ..lines[0].clone()
    };
    let mut section = Section {
        fields: vec![name],
        events: None,
    };
    let mut is_custom = false;
    let mut at = 1;
    while let Some(line) = lines.get(at) {
        if line.indent <= margin {
            is_custom |= line.key() == "API Version";
            if starts_description(&lines[at..]) || is_boundary(&line.text) {
                break;
            }
            if line.key() == "Events" || line.text == "No events." {
                let (rows, length) = event_rows(&lines[at..], &numbers[at..]);
                section.events = Some(rows);
                return (section, at + length);
            }
        }
        let mut field = line.clone();
        let further = if is_custom {
            &[]
        } else {
            message_lines(&lines[at..])
        };
        for next in further {
            field.text.push('\n');
            field.text.push_str(&next.text);
        }
        field.indent = field.indent.max(margin);
        section.fields.push(field);
        at += 1 + further.len();
    }
    (section, at)
}

/// The further lines of a termination message, which are printed without an indent.
fn message_lines(lines: &[Line]) -> &[Line] {
    let Some((first, rest)) = lines
        .split_first()
        .filter(|(first, _)| first.key() == "Message")
    else {
        return &[];
    };
    let mut ahead = rest.iter().take(MAX_MESSAGE_LINES);
    let end = ahead.position(|line| {
        matches!(
            line.key(),
            "Exit Code" | "Last State" | "Restart Count" | "Container ID" | "Image" | "Events"
        ) && line.indent > 0
    });
    match end {
        Some(end) if rest[end].key() == "Exit Code" && rest[end].indent == first.indent => {
            &rest[..end]
        }
        _ => &[],
    }
}

/// Reads the table below `Events:`. Also returns the number of lines up to its last row.
fn event_rows(lines: &[Line], numbers: &[usize]) -> (Vec<String>, usize) {
    let mut rows: Vec<String> = Vec::new();
    let mut length = 1;
    let (_, value) = key_and_value(&lines[0].text);
    if !value.is_empty() {
        return (rows, length);
    }
    for (at, line) in lines.iter().enumerate().skip(1) {
        if starts_description(&lines[at..]) || is_boundary(&line.text) {
            break;
        }
        let text = line.text.trim_end_matches("```");
        let follows_row = at == length && numbers[at] == numbers[at - 1] + 1;
        if events::is_row(text) {
            rows.push(text.to_owned());
        } else if follows_row && let Some(row) = rows.last_mut() {
            // A message may have several lines, or be wrapped.
            row.push('\n');
            row.push_str(text);
        } else {
            continue;
        }
        length = at + 1;
    }
    (rows, length)
}
