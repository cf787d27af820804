//! Parses what follows the name of a table: `-n media`, `-A`, `-l app=web`, `-L app` and filter
//! words, and the forms of k9s: `/filter`, `app=web` and `@context`.

use std::{iter::Peekable, vec::IntoIter};

use super::namespace::NamespaceError;
use crate::domain::{Selector, is_label_key};

/// Invalid arguments of a table.
#[derive(Debug, PartialEq, Eq, thiserror::Error)]
pub(super) enum ArgumentError {
    #[error("unknown flag {0}: a table takes -n NAMESPACE, -A, -l SELECTOR and -L LABELS")]
    UnknownFlag(String),
    #[error("{0} needs a value")]
    MissingValue(String),
    #[error("invalid selector `{0}`: expected terms such as a=b, c!=d, e in (x,y), f or !g")]
    Selector(String),
    #[error("invalid label `{0}`: -L takes keys such as app,tier")]
    LabelKey(String),
    #[error("a quote is not closed")]
    Quote,
    #[error(transparent)]
    Namespace(#[from] NamespaceError),
    #[error("the rows of :{0} have no labels")]
    NoLabels(String),
}

/// The arguments of a table.
#[derive(Debug, Default, PartialEq, Eq)]
pub(super) struct Arguments {
    pub namespace: Option<String>,
    pub all_namespaces: bool,
    /// The label selector, as typed and parsed.
    pub selector: Option<(String, Selector)>,
    /// The labels to show as columns. It is empty for `-L` without a value, which removes them.
    pub label_columns: Option<Vec<String>>,
    pub context: Option<String>,
    /// The words that are not flags. One that starts with `/` can only be a filter.
    pub words: Vec<String>,
}

type Words = Peekable<IntoIter<String>>;

impl Arguments {
    pub(super) fn parse(line: &str) -> Result<Self, ArgumentError> {
        let words = split(line).ok_or(ArgumentError::Quote)?;
        let mut words = words.into_iter().peekable();
        let mut parsed = Self::default();
        while let Some(word) = words.next() {
            if let Some(context) = word.strip_prefix('@').filter(|name| !name.is_empty()) {
                parsed.context = Some(context.into());
                continue;
            }
            if !word.starts_with('-') {
                parsed.words.push(word);
                continue;
            }
            let (flag, attached) = split_flag(&word);
            let mut value = || {
                let value = attached.map(str::to_owned);
                let value = value.or_else(|| words.next_if(|next| !next.starts_with('-')));
                let value = value.filter(|value| !value.is_empty());
                value.ok_or_else(|| ArgumentError::MissingValue(flag.into()))
            };
            match (flag, attached) {
                ("-n" | "--namespace", _) => parsed.namespace = Some(value()?),
                ("-l" | "--selector", _) => {
                    let start = value()?;
                    parsed.select(whole_selector(start, &mut words))?;
                }
                ("-L" | "--label-columns", _) => {
                    let mut keys = value().unwrap_or_default();
                    while keys.ends_with(',')
                        && let Some(next) = words.next_if(|next| is_label_list(next))
                    {
                        keys += &next;
                    }
                    parsed.show_labels(&keys)?;
                }
                ("-f", None) => parsed.words.push(format!("/{}", value()?)),
                ("-A" | "--all-namespaces", None | Some("true")) => parsed.all_namespaces = true,
                ("-A" | "--all-namespaces", Some("false")) => parsed.all_namespaces = false,
                _ => return Err(ArgumentError::UnknownFlag(word.clone())),
            }
        }
        Ok(parsed)
    }

    fn select(&mut self, text: String) -> Result<(), ArgumentError> {
        let Some(selector) = Selector::parse(&text) else {
            return Err(ArgumentError::Selector(text));
        };
        self.selector = Some((text, selector));
        Ok(())
    }

    fn show_labels(&mut self, keys: &str) -> Result<(), ArgumentError> {
        let columns = self.label_columns.get_or_insert_default();
        for key in keys.split_terminator(',').map(str::trim) {
            if !is_label_key(key) {
                return Err(ArgumentError::LabelKey(key.into()));
            }
            if !columns.iter().any(|shown| shown == key) {
                columns.push(key.into());
            }
        }
        Ok(())
    }

    /// Moves words such as `app=web` from the filter to the selector.
    pub(super) fn select_labels(&mut self) -> Result<(), ArgumentError> {
        let mut terms = Vec::from_iter(self.selector.take().map(|(text, _)| text));
        let labels = self.words.extract_if(.., |word| is_label(word));
        terms.extend(labels.map(|word| word.trim_end_matches(',').to_owned()));
        if terms.is_empty() {
            return Ok(());
        }
        self.select(terms.join(","))
    }

    /// Returns the words as the text of a filter.
    pub(super) fn filter(&self) -> String {
        let words = self.words.iter();
        let terms: Vec<&str> = words
            .map(|word| word.strip_prefix('/').unwrap_or(word))
            .collect();
        terms.join(" ").trim().to_owned()
    }
}

/// Splits a line as a shell does, but a `/filter` keeps its quotes and backslashes.
fn split(line: &str) -> Option<Vec<String>> {
    let mut quote = None;
    let mut is_escaped = false;
    let ends_word = |next: char| {
        match (next, quote) {
            _ if is_escaped => is_escaped = false,
            ('\\', None | Some('"')) => is_escaped = true,
            ('\'' | '"', None) => quote = Some(next),
            (_, None) => return next == ' ',
            (_, Some(_)) => quote = quote.filter(|open| *open != next),
        }
        false
    };
    let mut words = Vec::new();
    for word in line.split(ends_word) {
        match word.strip_prefix('/') {
            Some(flag @ ("-l" | "-f")) => words.push(flag.to_owned()),
            Some(_) => words.push(word.to_owned()),
            None => words.extend(shlex::split(word)?),
        }
    }
    Some(words)
}

/// Whether a word starts with the key of a label and `=` or `!=`.
fn is_label(word: &str) -> bool {
    let after_key = word.trim_start_matches(|character: char| {
        character.is_ascii_alphanumeric() || "-_./".contains(character)
    });
    word.starts_with(|character: char| character.is_ascii_alphanumeric())
        && (after_key.starts_with('=') || after_key.starts_with("!="))
}

fn is_label_list(word: &str) -> bool {
    word.split_terminator(',').all(is_label_key)
}

/// Splits `--namespace=media`, `-n=media` or `-nmedia` into the flag and its value.
fn split_flag(word: &str) -> (&str, Option<&str>) {
    if word.starts_with("--") {
        let parts = word.split_once('=');
        return parts.map_or((word, None), |(flag, value)| (flag, Some(value)));
    }
    match word.split_at_checked(2) {
        Some((flag, value)) if !value.is_empty() => {
            (flag, Some(value.strip_prefix('=').unwrap_or(value)))
        }
        _ => (word, None),
    }
}

/// Joins the words of a selector that has spaces and no quotes, such as `tier in (a, b)`.
fn whole_selector(mut text: String, words: &mut Words) -> String {
    loop {
        let is_open = text.matches('(').count() > text.matches(')').count() || text.ends_with(',');
        let continues = |next: &String| {
            let operator = next.split('(').next().unwrap_or_default();
            is_open
                || ["in", "notin"].contains(&operator)
                || next.starts_with(['(', ',', '='])
                || next.starts_with("!=")
                || text.ends_with(" =")
                || text.ends_with(" ==")
                || text.ends_with(" !=")
        };
        match words.next_if(continues) {
            Some(next) => text = format!("{text} {next}"),
            None => return text,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_namespace_is_accepted_in_every_form_of_oc() {
        for line in [
            "-n media",
            "-nmedia",
            "-n=media",
            "--namespace media",
            "--namespace=media",
            "-n other -n 'media'",
        ] {
            let expected = Arguments {
                namespace: Some("media".into()),
                ..Arguments::default()
            };
            assert_eq!(Arguments::parse(line), Ok(expected), "{line}");
        }
        for line in ["-A", "--all-namespaces", "--all-namespaces=true"] {
            assert!(Arguments::parse(line).unwrap().all_namespaces, "{line}");
        }
    }

    #[test]
    fn a_selector_ends_before_the_filter_words() {
        for (line, selector) in [
            ("-l a=b,c!=d plex", "a=b,c!=d"),
            ("plex -la=b", "a=b"),
            ("--selector=!k plex", "!k"),
            ("-l 'tier in (a, b)' plex", "tier in (a, b)"),
            (
                "-l tier notin (a, b), !old plex -A",
                "tier notin (a, b), !old",
            ),
            ("-l a != b plex", "a != b"),
        ] {
            let parsed = Arguments::parse(line).unwrap();
            assert_eq!(parsed.selector.unwrap().0, selector, "{line}");
            assert_eq!(parsed.words, ["plex"], "{line}");
        }
    }

    #[test]
    fn label_columns_are_accepted_in_every_form_of_oc() {
        let keys = |line| Arguments::parse(line).unwrap().label_columns;
        for line in [
            "-L app,a.example/tier",
            "-Lapp -L=a.example/tier -L app",
            "-n media --label-columns app, a.example/tier -l a=b",
            "--label-columns=app,a.example/tier plex",
        ] {
            assert_eq!(keys(line).unwrap(), ["app", "a.example/tier"], "{line}");
        }
        for line in ["-L", "-L ''", "-L -A", "--label-columns="] {
            assert_eq!(keys(line), Some(Vec::new()), "{line}");
        }
        assert_eq!(keys("-l app"), None);
    }

    #[test]
    fn mistakes_are_errors_and_never_filters() {
        for (line, error) in [
            ("-o wide", ArgumentError::UnknownFlag("-o".into())),
            ("--names=a", ArgumentError::UnknownFlag("--names=a".into())),
            ("-Ax", ArgumentError::UnknownFlag("-Ax".into())),
            ("-é", ArgumentError::UnknownFlag("-é".into())),
            ("-n", ArgumentError::MissingValue("-n".into())),
            ("-n -A", ArgumentError::MissingValue("-n".into())),
            (
                "--selector=",
                ArgumentError::MissingValue("--selector".into()),
            ),
            ("-l a in (b", ArgumentError::Selector("a in (b".into())),
            ("-L app=web", ArgumentError::LabelKey("app=web".into())),
            ("-L a/b/c", ArgumentError::LabelKey("a/b/c".into())),
            ("-l 'a", ArgumentError::Quote),
        ] {
            assert_eq!(Arguments::parse(line), Err(error), "{line}");
        }
    }
}
