//! Tells the fields of a described custom resource from the further lines of their values, which are
//! printed with any indent.

use super::outline::Line;

/// The indent of each level.
const STEP: usize = 2;
/// Deeper lines count as text, which bounds the recursion over the fields.
const MAX_DEPTH: usize = 40;

/// A field with a text, with a list of texts, or with fields of its own.
#[derive(Debug, Default)]
pub(super) struct Field {
    /// Its name in the manifest.
    pub name: String,
    pub text: String,
    pub items: Vec<String>,
    pub children: Vec<Self>,
}

/// Returns the top-level fields. The first line is one of them.
pub(super) fn fields(lines: &[Line]) -> Vec<Field> {
    let margin = lines.first().map_or(0, |line| line.indent);
    let needs_padding = lines.first().is_some_and(is_padded);
    // The root, and the fields down to the latest one.
    let mut open = vec![Field::default()];
    let mut is_in_text = false;
    for line in lines {
        let indent = line.indent.saturating_sub(margin);
        let depth = indent / STEP + 1;
        let takes_children = open.last().is_some_and(|last| last.text.is_empty());
        let is_child = takes_children && indent == (open.len() - 1) * STEP;
        let fits = is_child || indent.is_multiple_of(STEP) && depth < open.len();
        // The status comes last.
        let is_past_end = depth == 1 && open.get(1).is_some_and(|top| top.name == "status");
        let is_field = if line.value().is_empty() {
            !is_in_text || line.key().starts_with(char::is_uppercase)
        } else {
            !needs_padding || is_padded(line)
        };
        let name = name_of(line.key());
        let name = name.filter(|_| fits && is_field && !is_past_end && depth <= MAX_DEPTH);
        is_in_text = name.is_none();
        if let Some(name) = name {
            close(&mut open, depth);
            open.push(Field {
                name,
                text: line.value().into(),
                ..Field::default()
            });
        } else if let Some(last) = open.last_mut() {
            if is_child {
                last.items.push(line.text.clone());
            } else {
                let text = last.items.last_mut().unwrap_or(&mut last.text);
                text.extend(["\n", &" ".repeat(indent), &line.text]);
            }
        }
    }
    close(&mut open, 1);
    open.pop().unwrap_or_default().children
}

/// Moves the open fields from a depth on into their parents.
fn close(open: &mut Vec<Field>, depth: usize) {
    while open.len() > depth
        && let Some(field) = open.pop()
        && let Some(parent) = open.last_mut()
    {
        parent.children.push(field);
    }
}

/// Whether a value stands in a column. `Error: …` in a message has one space.
fn is_padded(line: &Line) -> bool {
    let rest = line.text.strip_prefix(line.key());
    rest.is_some_and(|rest| rest.starts_with(":  "))
}

/// Turns `Repo URL` back into `repoURL`. A name with other characters than letters and dashes is printed
/// as it is. Returns `None` for a text that is neither.
fn name_of(label: &str) -> Option<String> {
    let is_allowed = |c: char| c.is_alphanumeric() || " -_./".contains(c);
    if label.is_empty() || !label.chars().all(is_allowed) {
        return None;
    }
    if !label.contains(' ') && label.contains(|c: char| !c.is_alphabetic() && c != '-') {
        return Some(label.into());
    }
    let mut name = String::new();
    for word in label.split(' ') {
        if word.starts_with(char::is_lowercase) {
            return None;
        }
        if name.ends_with(char::is_alphanumeric) {
            name.push_str(word);
        } else {
            name.push_str(&word.to_lowercase());
        }
    }
    Some(name)
}
