//! Takes an error apart: its errno, and the paths, names and addresses that it mentions.

use std::{cell::OnceCell, sync::LazyLock};

use super::phrases::Phrases;
use crate::insight::diagnosis::{
    logs::{echo::without_echoes, line},
    spec::endpoints::{self, Endpoint},
};

/// A failure of a system call, in any program's words.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Errno {
    ReadOnly,
    NoSpace,
    /// `EPERM`
    NotPermitted,
    /// `EACCES`
    Denied,
    /// `EISDIR` or `ENOTDIR`
    WrongFileType,
    AddressInUse,
    AddressNotAvailable,
    /// A connection was refused, had no route or timed out.
    Unreachable,
    NotFound,
}

/// The wordings of each errno, in lower case. The first that matches counts.
#[rustfmt::skip]
const WORDINGS: [(Errno, &[&str]); 9] = [
    (Errno::ReadOnly, &["read-only file", "readonly file", "erofs"]),
    (Errno::NoSpace, &["no space left", "enospc", "disk quota exceeded", "disk is full"]),
    (Errno::NotPermitted, &["not permitted", "eperm", "wrong ownership"]),
    (Errno::Denied, &["permission denied", "eacces", "accessdenied", "not writable"]),
    (Errno::WrongFileType, &["is a directory", "not a directory", "eisdir", "enotdir"]),
    (Errno::AddressInUse, &["address already in use", "address in use", "eaddrinuse"]),
    (Errno::AddressNotAvailable, &["assign requested address", "address not available", "eaddrnotavail"]),
    (Errno::Unreachable, &[
        "connection refused", "econnrefused", "no route to host", "unreachable", "timed out",
        "i/o timeout", "etimedout", "failed to connect", "couldn't connect", "could not connect",
        "can't connect", "cannot connect", "unable to connect", "connection problem",
    ]),
    (Errno::NotFound, &[
        "no such file", "not found", "enoent", "does not exist", "doesn't exist", "nonexistent",
        "notfound", "cannot open", "can't open", "unable to open", "could not open", "cannot find",
        "can't find", "is missing", "missing file", "error opening",
    ]),
];

static ERRNOS: LazyLock<Phrases<Errno>> =
    LazyLock::new(|| Phrases::new(WORDINGS.map(|(errno, words)| (errno, words.iter().copied()))));
/// Words before a path that make it part of an HTTP request.
const METHODS: [&str; 6] = ["GET ", "HEAD ", "POST ", "PUT ", "PATCH ", "DELETE "];

/// The text of an error.
#[derive(Debug)]
pub(crate) struct ErrorText {
    /// The whole text, without the escaping of a structured log and the values that it echoes.
    pub text: String,
    /// The text without its time, level and other fields.
    message: String,
    pub(super) lower: String,
    pub errno: Option<Errno>,
    endpoints: OnceCell<Vec<Endpoint>>,
}

impl ErrorText {
    pub(crate) fn new(first_line: &str, rest: &str) -> Self {
        let text = format!("{}{rest}", without_echoes(first_line)).replace("\\\"", "\"");
        let lower = text.to_ascii_lowercase();
        Self {
            message: format!("{}{rest}", without_echoes(&line::message(first_line)))
                .replace("\\\"", "\""),
            errno: ERRNOS.first_in(&lower),
            text,
            lower,
            endpoints: OnceCell::new(),
        }
    }

    /// Whether it has one of these lower-case phrases, in any letter case.
    pub(crate) fn has(&self, phrases: &[&str]) -> bool {
        phrases.iter().any(|phrase| self.lower.contains(phrase))
    }

    /// Returns the absolute paths of files, without those of URLs and HTTP requests.
    pub(crate) fn paths(&self) -> Vec<&str> {
        let is_part = |c: char| c.is_ascii_alphanumeric() || "/._+@-".contains(c);
        let text = &self.text;
        let starts = text.match_indices('/').map(|(at, _)| at).filter(|at| {
            let before = &text[..*at];
            !before.ends_with(|c| is_part(c) || c == ':')
                && !METHODS.iter().any(|method| before.ends_with(method))
        });
        let paths = starts.filter_map(|at| text[at..].split(|c| !is_part(c)).next());
        let paths = paths.map(|path| path.trim_end_matches(['.', '/']));
        paths.filter(|path| path.len() > 1).collect()
    }

    /// Returns the paths that an operation failed on. A message also has paths that only say who
    /// failed: the program at its start, and the file whose line it was reading.
    pub(crate) fn operands(&self) -> Vec<&str> {
        let mut paths = self.paths();
        paths.retain(|path| {
            let after = self.text.split_once(path).map_or("", |(_, after)| after);
            let place = after.strip_prefix(':').unwrap_or_default().trim_start();
            !place.starts_with(|c: char| c.is_ascii_digit()) && !place.starts_with("line ")
        });
        if paths.len() > 1 && self.text.starts_with(paths[0]) {
            paths.remove(0);
        }
        paths
    }

    /// Returns the line number that it gives for a file: `FILE:4`, or `line 4` anywhere.
    pub(crate) fn line_in(&self, file: &str) -> Option<usize> {
        let number_after = |text: &str, mark: &str| {
            text.split(mark).skip(1).find_map(|rest| {
                let digits = rest.split(|c: char| !c.is_ascii_digit()).next()?;
                digits.parse().ok()
            })
        };
        number_after(&self.text, &format!("{file}:"))
            .or_else(|| number_after(&self.text, &format!("{file}: ")))
            .or_else(|| number_after(&self.lower, "line "))
    }

    /// Returns what the message has in quotes.
    pub(crate) fn quoted(&self) -> Vec<&str> {
        let mut found = Vec::new();
        let mut rest = &*self.message;
        while let Some(at) = rest.find(['"', '\'', '`', '‘']) {
            let (before, from) = rest.split_at(at);
            let mut chars = from.chars();
            let closing: &[char] = match chars.next() {
                Some('"') => &['"'],
                Some('\'') => &['\''],
                _ => &['`', '\'', '’'],
            };
            rest = chars.as_str();
            // An apostrophe follows a letter; the `b` is that of Python's bytes.
            let in_word = before.ends_with(char::is_alphanumeric) && !before.ends_with(" b");
            if !in_word && let Some((inner, after)) = rest.split_once(closing) {
                found.extend(Some(inner).filter(|inner| !inner.is_empty()));
                rest = after;
            }
        }
        found
    }

    /// Returns the words of the message, without the punctuation around them.
    pub(crate) fn words(&self) -> impl Iterator<Item = &str> {
        let words = self.message.split_whitespace();
        let words = words.map(|word| word.trim_matches(|c| ".,:;()[]'\"`".contains(c)));
        words.filter(|word| !word.is_empty())
    }

    /// Returns the words that look like names of environment variables.
    pub(crate) fn variables(&self) -> impl Iterator<Item = &str> {
        let quoted = self.quoted();
        let words = self
            .message
            .split(|c: char| !c.is_ascii_alphanumeric() && c != '_');
        words.filter(move |word| {
            let is_marked = || {
                let marked = [
                    "parameter not set",
                    "unbound variable",
                    "environment variable",
                ];
                let is_level = matches!(*word, "ERROR" | "FATAL");
                quoted.contains(word) || self.has(&marked) && !is_level
            };
            word.len() > 3
                && word.starts_with(|c: char| c.is_ascii_uppercase())
                && !word.contains(|c: char| c.is_ascii_lowercase())
                && (word.contains('_') || is_marked())
        })
    }

    /// Returns the endpoints that it mentions. Of a proxy's error, that is the upstream alone.
    pub(crate) fn endpoints(&self) -> Vec<Endpoint> {
        self.endpoints.get_or_init(|| self.find_endpoints()).clone()
    }

    fn find_endpoints(&self) -> Vec<Endpoint> {
        let text = match self.text.split_once("upstream: \"") {
            Some((_, upstream)) => upstream.split('"').next(),
            None => self.text.split(", client: ").next(),
        };
        endpoints::in_text(text.unwrap_or_default())
    }
}

/// Whether a text has a word or phrase that is not part of a longer name, number or path.
pub(crate) fn has_word(text: &str, word: &str) -> bool {
    let is_part = |c: char| c.is_ascii_alphanumeric() || matches!(c, '_' | '-');
    // `contains` rejects a text much faster than a search for positions starts.
    !word.is_empty()
        && text.contains(word)
        && text.match_indices(word).any(|(at, _)| {
            let before = &text[..at];
            let after = &text[at + word.len()..];
            let continues = after.strip_prefix('.').unwrap_or(after);
            !before.ends_with(|c| is_part(c) || c == '.') && !continues.starts_with(is_part)
        })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn error(text: &str) -> ErrorText {
        ErrorText::new(text, "")
    }

    #[test]
    fn paths_of_urls_and_requests_are_no_files() {
        let text = r#"open() "/srv/a.html" failed, request: "GET /a.html HTTP/1.1" http://x/y in /etc/x.conf:2."#;
        assert_eq!(error(text).paths(), ["/srv/a.html", "/etc/x.conf"]);
        assert_eq!(error(text).line_in("/etc/x.conf"), Some(2));
    }

    #[test]
    fn an_apostrophe_opens_no_quote() {
        let found = error("can't parse '8o8o' for \"port\"");
        assert_eq!(found.quoted(), ["8o8o", "port"]);
    }

    #[test]
    fn a_level_is_no_variable() {
        let found = error("FATAL KeyError: 'PGHOST', see DB_URL or HTTP");
        assert_eq!(found.variables().collect::<Vec<_>>(), ["PGHOST", "DB_URL"]);
    }

    #[test]
    fn a_word_is_not_part_of_a_longer_one() {
        assert!(has_word("http://db:5432", "db"));
        assert!(!has_word("db-old db.data mydb", "db"));
    }

    proptest::proptest! {
        #[test]
        fn any_text_can_be_taken_apart(text in "([\"'`‘’/:@.é ]|://|port |-h |[a-z0-9_A-Z]{1,4}){0,30}") {
            let found = error(&text);
            proptest::prop_assert!(found.paths().iter().all(|path| path.starts_with('/')));
            proptest::prop_assert!(found.quoted().iter().all(|word| !word.is_empty()));
            proptest::prop_assert!(found.endpoints().iter().all(|at| endpoints::is_host(&at.host)));
        }
    }
}
