//! Splits a text into the documents and logs in it, and the lines between them: a terminal session, a
//! ticket or the output of `kubectl cluster-info dump`.
//!
//! Only a line that is clearly something else ends a YAML document. Any other stays in it, so that
//! a damaged document is an error and not a shorter document.

use serde::de::IgnoredAny;

use super::logs;
use crate::domain::LogKey;

/// What a part of a text is.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Form {
    /// One value, which may be malformed.
    Json,
    /// One or more documents.
    Yaml,
    Log(LogKey),
    /// A log without the line that ends it.
    CutLog(LogKey),
    /// Anything else, such as prompts, tables and the output of `describe`.
    Text,
}

/// A part of a text.
#[derive(Debug)]
pub(super) struct Part<'a> {
    pub form: Form,
    pub text: &'a str,
    /// Its first byte in the whole text.
    pub offset: usize,
}

/// Returns the parts of a text in order, without blank ones.
pub(super) fn split(text: &str) -> impl Iterator<Item = Part<'_>> {
    let mut next = 0;
    let parts = std::iter::from_fn(move || {
        let offset = next;
        let rest = &text[next..];
        let (_, line) = lines(rest).next()?;
        let (form, body, length) = match start(line, rest) {
            Some(Form::Log(key)) => log(key, rest),
            form => {
                let length = match form {
                    Some(Form::Json) => json_length(rest),
                    Some(_) => yaml_length(rest),
                    None => text_length(rest),
                };
                (form.unwrap_or(Form::Text), &rest[..length], length)
            }
        };
        next += length;
        let text = body;
        Some(Part { form, text, offset })
    });
    parts.filter(|part| part.form != Form::Text || !part.text.trim().is_empty())
}

/// Returns each line without its end, and its offset.
fn lines(text: &str) -> impl Iterator<Item = (usize, &str)> {
    let ends = memchr::memchr_iter(b'\n', text.as_bytes()).chain([text.len()]);
    let mut next = 0;
    ends.map_while(move |end| {
        let from = std::mem::replace(&mut next, end + 1);
        (from < text.len()).then(|| (from, &text[from..end]))
    })
}

/// Returns what starts with `line`, the first line of `rest`.
fn start(line: &str, rest: &str) -> Option<Form> {
    if let Some(key) = logs::key_of_heading(line.trim_end()) {
        return Some(Form::Log(key));
    }
    let trimmed = line.trim_start();
    if trimmed.starts_with(['{', '[']) && is_json(rest) {
        return Some(Form::Json);
    }
    let name = key(trimmed.strip_prefix("- ").unwrap_or(trimmed));
    let is_yaml = match name {
        Some("apiVersion" | "kind") => true,
        _ if trimmed.len() < line.len() || is_message(line) => false,
        Some(name) => !name.starts_with(char::is_uppercase),
        None => {
            let is_flow = line.starts_with('{') && !line.starts_with("{{") && !is_fence(line);
            is_flow || is_separator(line) || line.starts_with("- {") || line.trim_end() == "-"
        }
    };
    is_yaml.then_some(Form::Yaml)
}

/// Whether a text starts with a JSON object or array, and not with a prompt or a YAML flow mapping.
fn is_json(text: &str) -> bool {
    let mut marks = text.chars().filter(|c| !c.is_whitespace());
    matches!(
        (marks.next(), marks.next()),
        (Some('{'), Some('"' | '}') | None) | (Some('['), Some('{' | '[' | '"' | ']') | None)
    )
}

/// Returns the key of a line `key: value`.
fn key(line: &str) -> Option<&str> {
    let is_in_key = |c: char| c.is_alphanumeric() || "_-./\"'".contains(c);
    let (name, rest) = line.split_at(line.find(|c| !is_in_key(c))?);
    let value = rest.trim_start_matches(' ').strip_prefix(':')?;
    let is_key = !name.is_empty() && (value.is_empty() || value.starts_with([' ', '\t']));
    is_key.then(|| name.trim_matches(['"', '\'']))
}

fn is_separator(line: &str) -> bool {
    let rest = line.strip_prefix("---");
    rest.is_some_and(|rest| rest.is_empty() || rest.starts_with(' '))
}

/// Whether a line opens or closes a block of code in Markdown or Jira.
fn is_fence(line: &str) -> bool {
    let mut fences = ["```", "~~~", "{code", "{noformat}"].iter();
    fences.any(|fence| line.starts_with(fence))
}

/// Whether a line is a shell prompt, with or without a command.
pub(super) fn is_prompt(line: &str) -> bool {
    const SIGNS: [char; 7] = ['$', '#', '%', '>', '❯', '➜', 'λ'];
    let mut words = line.split_whitespace();
    let is_comment = line.starts_with('#');
    !is_comment
        && key(line).is_none()
        && !line.starts_with([' ', '\t', '-', '{'])
        && (words.clone().take(4).any(|word| word.ends_with(SIGNS))
            || words.any(|word| matches!(word, "oc" | "kubectl")))
}

/// Whether a line is an error that kubectl printed in place of objects.
pub(super) fn is_error(line: &str) -> bool {
    const ERRORS: [&str; 4] = [
        "Error from server",
        "error: ",
        "Unable to connect to the server",
        "The connection to the server",
    ];
    ERRORS.iter().any(|start| line.starts_with(start))
}

/// Whether a line is a message of kubectl: a warning, an error or a line of its own log.
pub(super) fn is_message(line: &str) -> bool {
    const NOTES: [&str; 4] = ["Warning: ", "WARNING: ", "warning: ", "No resources found"];
    let is_log = matches!(
        line.as_bytes(),
        [b'I' | b'W' | b'E', b'0' | b'1', _, _, b'0'..=b'9', b' ', ..]
    );
    is_log || is_error(line) || NOTES.iter().any(|start| line.starts_with(start))
}

/// Whether a line is the heading of a table that `oc get` printed.
pub(super) fn is_table(line: &str) -> bool {
    let mut columns = line.split_whitespace();
    matches!(columns.next(), Some("NAME" | "NAMESPACE" | "LAST"))
        && !line.contains(char::is_lowercase)
        && columns.any(|column| matches!(column, "AGE" | "REASON" | "READY" | "STATUS" | "SINCE"))
}

/// Whether a line is the first one that `describe` prints for an object.
pub(super) fn is_description(line: &str) -> bool {
    key(line) == Some("Name")
}

/// Returns the log below a heading, and the length of both with the line that ends the log.
fn log(key: LogKey, rest: &str) -> (Form, &str, usize) {
    let line_end = |from: usize| {
        rest[from..]
            .find('\n')
            .map_or(rest.len(), |at| from + at + 1)
    };
    let from = line_end(0);
    // If the log does not end in a newline, the mark follows its last line directly.
    let mark = format!("==== END logs for container {} of pod ", key.container);
    match rest[from..].find(&mark).map(|at| from + at) {
        Some(to) => (Form::Log(key), &rest[from..to], line_end(to)),
        None => (Form::CutLog(key), &rest[from..], rest.len()),
    }
}

/// Returns the length of a JSON value. A malformed one extends to the start of the next document.
fn json_length(rest: &str) -> usize {
    let mut values = serde_json::Deserializer::from_str(rest).into_iter::<IgnoredAny>();
    let Some(Err(err)) = values.next() else {
        let end = values.byte_offset();
        return end + usize::from(rest[end..].starts_with('\n'));
    };
    if err.is_eof() {
        return rest.len();
    }
    let mut after = lines(rest).skip(err.line().max(2) - 1);
    let next = after.find(|(_, line)| {
        let starts_document = line.starts_with(['{', '=']) || key(line) == Some("apiVersion");
        starts_document || is_fence(line) || is_prompt(line)
    });
    next.map_or(rest.len(), |(at, _)| at)
}

fn yaml_length(rest: &str) -> usize {
    let indent = rest.len() - rest.trim_start_matches(' ').len();
    // The type fields of the current document. A repeated one starts the next.
    let mut seen = Vec::new();
    let mut follows_blank = false;
    for (at, whole) in lines(rest) {
        let margin = super::text::spaces(whole.as_bytes());
        let line = &whole[margin..];
        let is_after_blank = std::mem::replace(&mut follows_blank, line.is_empty());
        if line.is_empty() || margin > indent || line.starts_with('#') {
            continue;
        }
        if is_separator(line) {
            seen.clear();
            continue;
        }
        let name = key(line);
        if let Some(name @ ("apiVersion" | "kind")) = name {
            if seen.contains(&name) {
                return at;
            }
            seen.push(name);
        }
        if at == 0 || line.starts_with("- ") {
            continue;
        }
        let is_prose = is_after_blank && name.is_none() && line.starts_with(char::is_alphabetic);
        let is_other = is_prose
            || margin < indent
            || is_prompt(line)
            || is_message(line)
            || is_table(line)
            || is_description(line);
        let is_continued = || {
            let mut next = lines(&rest[at..]).skip(1);
            let next = next.find(|(_, line)| !line.trim().is_empty());
            next.is_some_and(|(_, line)| super::text::spaces(line.as_bytes()) > indent)
        };
        let starts_next = matches!(start(line, &rest[at..]), Some(Form::Json | Form::Log(_)));
        if starts_next || is_fence(line) || (is_other && !is_continued()) {
            return at;
        }
    }
    rest.len()
}

fn text_length(rest: &str) -> usize {
    // The annotations and messages in the output of `describe` may quote documents.
    let mut is_described = false;
    let mut follows_command = false;
    // So may the data of a ConfigMap, which is printed without an indent.
    let mut is_data = false;
    for (at, line) in lines(rest) {
        is_described |= is_description(line.trim_start());
        let ends_data = follows_command || key(line) == Some("Events");
        is_data = !ends_data && (is_data || is_described && line == "====");
        let is_clear_start = line == "{" || key(line) == Some("apiVersion");
        let may_start = !is_described || follows_command || is_clear_start && !is_data;
        follows_command =
            is_described && (is_fence(line) || line.contains(" get ") && is_prompt(line));
        if at > 0 && may_start && start(line, &rest[at..]).is_some() {
            return at;
        }
    }
    rest.len()
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    #[test]
    fn a_stray_line_does_not_shorten_a_document() {
        let text = "apiVersion: v1\nkind: Pod\nstatus:\n  a: b\nWarning: late\n  phase: Failed\n";
        let parts: Vec<_> = split(text).map(|part| part.text).collect();
        assert_eq!(parts, [text]);
    }

    #[test]
    fn a_document_quoted_by_describe_stays_text() {
        let text =
            "Name:  a\nAnnotations:  applied:\n   {\"apiVersion\":\"v1\",\"kind\":\"Pod\"}\n";
        let forms: Vec<_> = split(text).map(|part| part.form).collect();
        assert_eq!(forms, [Form::Text]);
    }

    const WORDS: [&str; 20] = [
        "\n",
        "\n",
        "\n",
        " ",
        "{",
        "}",
        "[",
        "]",
        "\"",
        "é",
        "$",
        "- ",
        "---",
        "```",
        "a: ",
        "kind: ",
        "Name: ",
        "Warning: ",
        "\u{a0}",
        "#",
    ];

    proptest! {
        #[test]
        fn only_blank_text_is_lost(words in prop::collection::vec(prop::sample::select(&WORDS[..]), 0..40)) {
            let text = words.concat();
            let kept: String = split(&text).map(|part| part.text).collect();
            let marks = |text: &str| text.split_whitespace().collect::<String>();
            prop_assert_eq!(marks(&kept), marks(&text));
        }
    }
}
