//! Finds the line that sets a name in a configuration file, such as one in a ConfigMap.

const QUOTES: [char; 2] = ['"', '\''];

/// The value of a setting, and text that ends with it and that occurs only once in the file.
pub(super) struct Setting<'t> {
    pub within: &'t str,
    pub value: &'t str,
}

/// The reason why a name leads to no single value.
#[derive(Debug, thiserror::Error)]
pub(super) enum SettingError {
    #[error("no line sets it")]
    Missing,
    #[error("several lines set it ({})", .0.join(", "))]
    Several(Vec<String>),
    #[error("it is a block of settings, not a value")]
    Block,
    #[error("another line repeats it")]
    Repeated,
}

/// A line in the form `name=value`, `name: value` or `name value`.
struct Line<'t> {
    /// The names of its section, of the blocks around it and of itself, joined by dots.
    name: String,
    value: &'t str,
    /// The offset in the file at which the value ends.
    end: usize,
    is_block: bool,
}

/// Finds a setting by its full name, or else by the last parts of that name.
pub(super) fn find<'t>(contents: &'t str, name: &str) -> Result<Setting<'t>, SettingError> {
    let suffix = format!(".{name}");
    let mut found = lines(contents);
    let has_exact = found.iter().any(|line| line.name == name);
    found.retain(|line| line.name == name || !has_exact && line.name.ends_with(&suffix));
    let line = match &found[..] {
        [] => return Err(SettingError::Missing),
        [line] if line.is_block => return Err(SettingError::Block),
        [line] => line,
        several => {
            let names = several.iter().map(|line| line.name.clone());
            return Err(SettingError::Several(names.collect()));
        }
    };
    // The lines before it tell it from comments, from longer names and from other sections.
    let before = &contents[..line.end];
    let starts = before.rmatch_indices('\n').map(|(at, _)| at).chain([0]);
    let mut texts = starts.map(|at| &before[at..]);
    let within = texts.find(|text| contents.matches(text).count() == 1);
    Ok(Setting {
        within: within.ok_or(SettingError::Repeated)?,
        value: line.value,
    })
}

/// Reads the settings. An INI section and the less indented lines above a setting are its scope.
fn lines(contents: &str) -> Vec<Line<'_>> {
    let mut lines: Vec<Line<'_>> = Vec::new();
    // The indentation and the position in `lines` of each open block.
    let mut blocks: Vec<(usize, usize)> = Vec::new();
    let mut section = None;
    let mut offset = 0;
    for text in contents.split_inclusive('\n') {
        offset += text.len();
        let code = text.trim_start();
        if code.is_empty() || code.starts_with(['#', ';']) || code.starts_with("//") {
            continue;
        }
        if let Some((name, _)) = code.strip_prefix('[').and_then(|rest| rest.split_once(']')) {
            section = Some(name.trim_start_matches('[').trim());
            blocks.clear();
            continue;
        }
        // The items of a YAML list may be as far left as their key.
        let indent = text.len() - code.len() + usize::from(code.starts_with("- "));
        blocks.retain(|(open, _)| *open < indent);
        let parent = blocks.last().map(|(_, at)| *at);
        if let Some(at) = parent {
            lines[at].is_block = true;
        }
        let Some((key, rest, value)) = split(code) else {
            continue;
        };
        let scope = parent.map(|at| &*lines[at].name).or(section);
        let name = scope.map_or_else(|| key.to_owned(), |scope| format!("{scope}.{key}"));
        if value.is_empty() || value.ends_with(['{', '[', '|', '>']) {
            blocks.push((indent, lines.len()));
        }
        lines.push(Line {
            name,
            value,
            end: offset - rest.len() + value.len(),
            is_block: false,
        });
    }
    lines
}

/// Splits a line into its name, the rest of it from the start of the value, and the value.
fn split(code: &str) -> Option<(&str, &str, &str)> {
    const BLANKS: [char; 2] = [' ', '\t'];
    let code = code.trim_start_matches("export ").trim_start_matches("- ");
    let (key, rest) = match code.strip_prefix(QUOTES) {
        Some(quoted) => quoted.split_once(QUOTES)?,
        None => code.split_at(code.find([' ', '\t', '=', ':'])?),
    };
    let rest = match rest.trim_start_matches(BLANKS).strip_prefix(['=', ':']) {
        Some(rest) => rest,
        None => rest.strip_prefix(BLANKS)?,
    };
    if rest.trim_start().starts_with("# ") {
        return Some((key, rest, ""));
    }
    let rest = rest.trim_start_matches(BLANKS);
    Some(match rest.chars().next() {
        Some(quote) if QUOTES.contains(&quote) => {
            let (value, _) = rest[1..].split_once(quote)?;
            (key, &rest[1..], value)
        }
        _ => {
            let value = rest.split(" #").next()?.trim_end();
            (key, rest, value.trim_end_matches([';', ',']))
        }
    })
}
