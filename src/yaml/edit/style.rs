//! Writes new values in the style of a file.

use std::{collections::BTreeMap, sync::LazyLock};

use regex::Regex;
use serde_json::Value;

/// Plain scalars that YAML 1.1, which Kubernetes tools read, does not take for strings.
static NOT_A_STRING: LazyLock<Option<Regex>> = LazyLock::new(|| {
    let pattern = r"(?xi-u)^(
        y | n | yes | no | on | off | true | false | null | ~ | = | <<
        | [-+]? ( \.inf | \.nan | 0[xob][0-9a-f_]+ | [0-9_]* \.? [0-9_]* (e[-+]?[0-9]+)? )
        | [-+]? [0-9][0-9_]* (:[0-5]?[0-9])+ (\.[0-9_]*)?
        | [0-9]{4} - [0-9]{1,2} - [0-9]{1,2} ([t\x20][-+:.0-9z\x20]*)?
    )$";
    crate::text::pattern(pattern)
});

/// A value in block context.
#[derive(Default)]
pub(super) struct Block {
    /// The part on the line of the key or dash.
    pub inline: String,
    /// The following lines, each after a line break.
    pub body: String,
}

pub(super) struct Style {
    pub newline: &'static str,
    /// The indentation of a mapping under its key.
    indent: usize,
    /// The indentation of a dash under its key.
    list_indent: usize,
    /// Whether the document is JSON, and has to remain so.
    json: bool,
    /// Without a final line break, a literal scalar at the end would lose its own.
    ends_with_newline: bool,
}

impl Style {
    /// Takes the style from a document, or from its file where the document has no example.
    pub(super) fn detect(document: &str, file: &str) -> Self {
        let usual = |list| usual_indent(document, list).or_else(|| usual_indent(file, list));
        let indent = usual(false).unwrap_or(2);
        let crlf = file.matches("\r\n").count() * 2 > file.matches('\n').count();
        Self {
            newline: if crlf { "\r\n" } else { "\n" },
            indent,
            list_indent: usual(true).unwrap_or(indent),
            json: document.contains('"') && serde_json::from_str::<Value>(document).is_ok(),
            ends_with_newline: document.ends_with('\n'),
        }
    }

    /// Starts a line at a column.
    pub(super) fn line(&self, column: usize) -> String {
        format!("{}{:column$}", self.newline, "")
    }

    /// Writes a value on one line.
    pub(super) fn flow(&self, value: &Value, in_flow: bool) -> String {
        match value {
            Value::String(text) => self.string(text, in_flow),
            Value::Array(items) => {
                let items = items.iter().map(|item| self.flow_entry(None, item));
                format!("[{}]", items.collect::<Vec<_>>().join(", "))
            }
            Value::Object(fields) => {
                let fields = fields.iter();
                let fields = fields.map(|(key, value)| self.flow_entry(Some(key), value));
                format!("{{{}}}", fields.collect::<Vec<_>>().join(", "))
            }
            _ => value.to_string(),
        }
    }

    pub(super) fn flow_entry(&self, key: Option<&str>, value: &Value) -> String {
        let key = key.map(|key| format!("{}: ", self.string(key, true)));
        key.unwrap_or_default() + &self.flow(value, true)
    }

    /// Writes `key: value`, or without a key `- value`, starting at `column`.
    pub(super) fn entry(&self, key: Option<&str>, value: &Value, column: usize) -> String {
        let (head, block) = match key {
            Some(key) => (self.string(key, false) + ":", self.after_key(value, column)),
            None => ("-".into(), self.after_dash(value, column + 2)),
        };
        let space = if block.inline.is_empty() { "" } else { " " };
        format!("{head}{space}{}{}", block.inline, block.body)
    }

    /// Writes the value of a key that starts at `column`.
    pub(super) fn after_key(&self, value: &Value, column: usize) -> Block {
        let step = if value.is_array() {
            self.list_indent
        } else {
            self.indent
        };
        let block = self.after_dash(value, column + step);
        if entries(value).is_empty() {
            return block;
        }
        Block {
            inline: String::new(),
            body: self.line(column + step) + &block.inline + &block.body,
        }
    }

    /// Writes a value that starts at `column` of the current line.
    pub(super) fn after_dash(&self, value: &Value, column: usize) -> Block {
        let entries = entries(value).into_iter();
        let entries: Vec<_> = entries
            .map(|(key, value)| self.entry(key, value, column))
            .collect();
        if entries.is_empty() {
            let text = value.as_str();
            let text = text.filter(|text| self.ends_with_newline && text.contains('\n'));
            let literal = text.and_then(|text| self.literal(text, column));
            return literal.unwrap_or_else(|| Block {
                inline: self.flow(value, false),
                body: String::new(),
            });
        }
        let mut inline = entries.join(&self.line(column));
        let body = inline.split_off(inline.find(self.newline).unwrap_or(inline.len()));
        Block { inline, body }
    }

    /// Writes a literal scalar whose lines start at `column`, if the text can be one.
    pub(super) fn literal(&self, text: &str, column: usize) -> Option<Block> {
        let (header, content) = text.strip_suffix('\n').map_or(("|-", text), |c| ("|", c));
        let fits = !content.trim_start_matches('\n').starts_with([' ', '\t'])
            && !content.rsplit('\n').next()?.trim().is_empty()
            && !content.contains(|char| needs_escape(char) && !matches!(char, '\n' | '\t'));
        let lines = content.split('\n');
        let lines = lines.map(|line| self.line(if line.is_empty() { 0 } else { column }) + line);
        fits.then(|| Block {
            inline: header.into(),
            body: lines.collect(),
        })
    }

    fn string(&self, text: &str, in_flow: bool) -> String {
        let is_plain = !self.json
            && !text.contains(needs_escape)
            && !(in_flow
                && (text.contains([',', '[', ']', '{', '}', '?']) || text.starts_with(':')))
            && NOT_A_STRING.as_ref().is_some_and(|re| !re.is_match(text))
            && crate::yaml::value(text).is_ok_and(|parsed| parsed == text);
        if is_plain {
            text.into()
        } else {
            double_quoted(text)
        }
    }
}

/// Quotes a text like the scalar `old`, if that is quoted.
pub(super) fn quoted_like(old: &str, text: &str) -> Option<String> {
    match old.chars().next()? {
        '\'' if !text.contains(needs_escape) => Some(format!("'{}'", text.replace('\'', "''"))),
        '\'' | '"' => Some(double_quoted(text)),
        _ => None,
    }
}

fn double_quoted(text: &str) -> String {
    let json = Value::from(text).to_string();
    let chars = json.chars().map(|char| {
        if needs_escape(char) {
            format!("\\u{:04x}", u32::from(char))
        } else {
            char.into()
        }
    });
    chars.collect()
}

fn needs_escape(char: char) -> bool {
    char.is_control()
        || matches!(
            char,
            '\u{2028}' | '\u{2029}' | '\u{feff}' | '\u{fffe}' | '\u{ffff}'
        )
}

/// Returns the fields of a mapping, or the items of a list without keys.
fn entries(value: &Value) -> Vec<(Option<&str>, &Value)> {
    match value {
        Value::Object(fields) => fields.iter().map(|(k, v)| (Some(k.as_str()), v)).collect(),
        Value::Array(items) => items.iter().map(|item| (None, item)).collect(),
        _ => Vec::new(),
    }
}

/// Returns the most frequent indentation of a list, or of a mapping, under its key.
fn usual_indent(text: &str, list: bool) -> Option<usize> {
    let lines = text.lines().filter_map(|line| line.split(" #").next());
    let lines: Vec<_> = lines
        .filter(|line| !line.trim().is_empty() && !line.starts_with('#'))
        .collect();
    let mut counts = BTreeMap::new();
    for (parent, child) in lines.iter().zip(lines.iter().skip(1)) {
        let key_column = parent.len() - parent.trim_start_matches([' ', '-']).len();
        let column = child.len() - child.trim_start().len();
        if parent.trim_end().ends_with(':')
            && (child.split_whitespace().next() == Some("-")) == list
            && column >= key_column + usize::from(!list)
        {
            *counts.entry(column - key_column).or_insert(0_usize) += 1;
        }
    }
    let usual = counts.into_iter().rev().max_by_key(|&(_, count)| count);
    usual.map(|(indent, _)| indent)
}
