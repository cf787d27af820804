//! Sanitizes text from servers and fits it to a width.

pub(crate) mod git_url;
pub(crate) mod markdown;
mod name;
pub(crate) mod similar;
pub(crate) mod toml_tree;

use std::{borrow::Cow, ops::Range};

use unicode_segmentation::UnicodeSegmentation;
use unicode_truncate::UnicodeTruncateStr;
use unicode_width::{UnicodeWidthChar, UnicodeWidthStr};
use wildmatch::WildMatchPattern;

use crate::domain::Time;
pub(crate) use crate::domain::{bytes, seconds};
pub(crate) use name::{fit_name, is_generated};

/// Maximum number of bytes of a server's text to draw. Longer values can be read in the YAML view.
const MAX_TEXT_BYTES: usize = 4096;

/// Whether a character could move the cursor, change the writing direction, or be invisible.
pub(crate) fn is_harmful(c: char) -> bool {
    c.is_control()
        || matches!(c,
            '\u{200b}'..='\u{200f}' | '\u{202a}'..='\u{202e}' | '\u{2060}'..='\u{206f}' | '\u{feff}' | '\u{fff9}'..='\u{fffb}'
            | '\u{061c}' | '\u{2028}' | '\u{2029}' | '\u{e0000}'..='\u{e0fff}' | '\u{fe00}'..='\u{fe0f}' | '\u{00ad}')
}

/// Returns the text on one line, without any characters that a terminal would interpret.
pub(crate) fn clean(text: &str) -> Cow<'_, str> {
    if text.len() <= MAX_TEXT_BYTES && (is_plain(text) || !text.chars().any(is_harmful)) {
        return Cow::Borrowed(text);
    }
    let mut end = text.len().min(MAX_TEXT_BYTES);
    while !text.is_char_boundary(end) {
        end -= 1;
    }
    Cow::Owned(clean_whole(&text[..end]).into_owned())
}

/// Like [`clean`], for a text whose length is already limited.
pub(crate) fn clean_whole(text: &str) -> Cow<'_, str> {
    if is_plain(text) {
        return Cow::Borrowed(text);
    }
    let cleaned = text.chars().map(|c| match c {
        '\n' | '\t' | '\r' => ' ',
        c if is_harmful(c) => '\u{fffd}',
        c => c,
    });
    Cow::Owned(cleaned.collect())
}

/// Removes colours and other escape sequences. A sequence that is never closed ends with its line.
pub(crate) fn without_escapes(text: &str) -> Cow<'_, str> {
    let mut plain = String::new();
    let mut rest = text;
    while let Some(start) = memchr::memchr(0x1b, rest.as_bytes()) {
        let (before, escaped) = rest.split_at(start);
        let end = memchr::memchr(b'\n', escaped.as_bytes()).unwrap_or(escaped.len());
        plain.push_str(before);
        plain.extend(anstream::adapter::strip_str(&escaped[..end]));
        rest = &escaped[end..];
    }
    if rest.len() == text.len() {
        Cow::Borrowed(text)
    } else {
        Cow::Owned(plain + rest)
    }
}

/// Returns text as one word of a printed shell command. An ordinary name, selector or image
/// reference is not quoted.
pub(crate) fn shell_word(text: &str) -> Cow<'_, str> {
    let is_inert = |c: char| c.is_ascii_alphanumeric() || "-_./:=,@%+".contains(c);
    // zsh expands a word that starts with `=`.
    if !text.is_empty() && !text.starts_with('=') && text.chars().all(is_inert) {
        return Cow::Borrowed(text);
    }
    Cow::Owned(format!("'{}'", clean(text).replace('\'', r"'\''")))
}

/// Returns texts as words of a printed shell command.
pub(crate) fn shell_words(texts: &[impl AsRef<str>]) -> String {
    let words: Vec<_> = texts.iter().map(|text| shell_word(text.as_ref())).collect();
    words.join(" ")
}

/// Whether a text has the form of the name of a view, such as `pods` or `tasks.tekton.dev`.
pub(crate) fn is_view_name(text: &str) -> bool {
    let is_allowed = |c: char| c.is_ascii_alphanumeric() || matches!(c, '.' | '-');
    text.starts_with(|c: char| c.is_ascii_alphabetic()) && text.chars().all(is_allowed)
}

/// Whether `text` matches `pattern`, in which `*` matches any text. `?` and `[` are ordinary
/// characters, because more wildcards would widen the stored approvals.
pub(crate) fn glob_matches(pattern: &str, text: &str) -> bool {
    // The crate requires a wildcard for one character. No pattern has a NUL.
    WildMatchPattern::<'*', '\0'>::new(pattern).matches(text)
}

/// Whether each byte of a text takes one cell, which is nearly always the case.
fn is_plain(text: &str) -> bool {
    text.bytes().all(|byte| matches!(byte, b' '..=b'~'))
}

/// Returns the width of a text in cells.
pub(crate) fn width(text: &str) -> usize {
    if is_plain(text) {
        text.len()
    } else {
        text.width()
    }
}

/// Truncates a text to at most `cells` cells and marks the cut with `…`. Never splits a character.
pub(crate) fn fit(text: &str, cells: usize) -> String {
    let text = clean(text);
    if width(&text) <= cells {
        return text.into_owned();
    }
    if cells == 0 {
        return String::new();
    }
    if is_plain(&text) {
        return format!("{}…", &text[..cells - 1]);
    }
    let (kept, _) = text.unicode_truncate(cells - 1);
    format!("{kept}…")
}

/// Truncates a text to `cells` cells by removing its start, and marks the cut with `…`.
pub(crate) fn fit_end(text: &str, cells: usize) -> String {
    let text = clean(text);
    if width(&text) <= cells {
        return text.into_owned();
    }
    let (kept, _) = text.unicode_truncate_start(cells.saturating_sub(1));
    fit(&format!("…{kept}"), cells)
}

/// Truncates a text to `cells` cells by removing its middle, because the names of siblings differ
/// at the end.
pub(crate) fn fit_middle(text: &str, cells: usize) -> String {
    let text = clean(text);
    if width(&text) <= cells {
        return text.into_owned();
    }
    if cells < 5 {
        return fit(&text, cells);
    }
    // the last word stays whole if it takes at most half
    let last_word = text.rsplit('-').next().map(width);
    let last_word = last_word.filter(|word| *word <= cells / 2).unwrap_or(0);
    let tail_room = last_word.max((cells - 1) * 2 / 5);
    let (tail, _) = text.unicode_truncate_start(tail_room);
    let head = text.strip_suffix(tail).unwrap_or(&text);
    fit(head, cells - tail.width()) + tail
}

/// Truncates or pads a text to exactly `cells` cells, aligned left or right.
pub(crate) fn pad(text: &str, cells: usize, right: bool) -> String {
    let text = fit(text, cells);
    let space = " ".repeat(cells.saturating_sub(width(&text)));
    if right { space + &text } else { text + &space }
}

/// Wraps a text into lines of `cells` cells, at spaces if possible and anywhere otherwise.
pub(crate) fn wrap(text: &str, cells: usize) -> Vec<String> {
    breaks(text, cells)
        .into_iter()
        .map(|range| text[range].to_owned())
        .collect()
}

/// Like [`wrap`], but returns at most `max_lines` lines. If text is left over, the last line shows
/// as much as fits and ends with `…`.
pub(crate) fn wrap_within(text: &str, cells: usize, max_lines: usize) -> Vec<String> {
    let ranges = breaks(text, cells);
    let last = if ranges.len() > max_lines {
        max_lines.checked_sub(1)
    } else {
        None
    };
    let line = |(nth, range): (usize, Range<usize>)| {
        if Some(nth) == last {
            fit(&text[range.start..], cells.max(8))
        } else {
            text[range].to_owned()
        }
    };
    ranges
        .into_iter()
        .take(max_lines)
        .enumerate()
        .map(line)
        .collect()
}

/// Joins items with ` · ` into lines of `cells` cells. Only an item that is longer than a line is
/// truncated.
pub(crate) fn pack<'a>(items: impl Iterator<Item = &'a str>, cells: usize) -> Vec<String> {
    const SEPARATOR: &str = " · ";
    let mut lines: Vec<String> = Vec::new();
    for item in items.map(|item| fit(item, cells)) {
        match lines.last_mut() {
            Some(line) if width(line) + width(SEPARATOR) + width(&item) <= cells => {
                line.push_str(SEPARATOR);
                line.push_str(&item);
            }
            _ => lines.push(item),
        }
    }
    lines
}

/// Returns the byte ranges of the lines of a text wrapped to `cells` cells. There is always at
/// least one.
pub(crate) fn breaks(text: &str, cells: usize) -> Vec<Range<usize>> {
    let cells = cells.max(8);
    let mut lines = Vec::new();
    let mut from = 0;
    let mut to = 0;
    let mut used = 0;
    for word in text.split_inclusive(' ') {
        let wide = width(word.trim_end());
        if used > 0 && used + wide > cells {
            lines.push(from..to);
            (from, used) = (to, 0);
        }
        if used + wide <= cells && is_plain(word) {
            used += word.len();
            to += word.len();
            continue;
        }
        for grapheme in word.graphemes(true) {
            let wide = grapheme.width();
            if used + wide > cells && grapheme != " " {
                lines.push(from..to);
                (from, used) = (to, 0);
            }
            used += wide;
            to += grapheme.len();
        }
    }
    lines.push(from..to);
    for line in &mut lines {
        line.end = line.start + text[line.clone()].trim_end().len();
    }
    if lines.len() > 1 {
        lines.retain(|line| !line.is_empty());
    }
    lines
}

/// Returns the prefix of a text that fits on a row of `cells` cells, ending at a space if one is
/// near the end. It has at least one character, so that wrapping terminates.
pub(crate) fn row(text: &str, cells: usize) -> &str {
    let fitting = cut(text, cells);
    if fitting.len() == text.len() || text[fitting.len()..].starts_with(' ') {
        return fitting;
    }
    let blank = fitting.rfind(' ').map(|at| at + 1);
    let near = blank.filter(|at| width(&fitting[*at..]) * 3 < cells);
    near.map_or(fitting, |at| &fitting[..at])
}

/// Returns the number of rows that a wrapped text takes.
pub(crate) fn rows(text: &str, cells: usize) -> usize {
    let mut rest = text;
    let mut rows = 0;
    while !rest.is_empty() {
        rest = &rest[row(rest, cells).len()..];
        rows += 1;
    }
    rows.max(1)
}

/// Returns the longest prefix that fits in `cells` cells, and at least one character.
pub(crate) fn cut(text: &str, cells: usize) -> &str {
    let mut used = 0;
    for (at, c) in text.char_indices() {
        used += UnicodeWidthChar::width(c).unwrap_or(0);
        if used > cells && at > 0 {
            return &text[..at];
        }
    }
    text
}

/// Formats the time since `since` in one unit: `14m`, `2h`, `3d`.
pub(crate) fn age(since: Option<Time>, now: Time) -> String {
    let Some(since) = since else {
        return "-".into();
    };
    seconds(now.duration_since(since).as_secs().max(0).unsigned_abs())
}

/// Formats a fraction as a percentage, right-aligned in four cells, or as `-` if it is unknown.
pub(crate) fn percent(share: Option<f64>) -> String {
    share.map_or_else(|| "   -".into(), |share| format!("{:3.0}%", share * 100.0))
}

/// Returns the text with its first letter in upper case.
pub(crate) fn capitalized(text: &str) -> String {
    let mut letters = text.chars();
    let first = letters.next().into_iter().flat_map(char::to_uppercase);
    first.chain(letters).collect()
}

/// Compiles one of the program's own patterns. An invalid one fails every test that uses it.
pub(crate) fn pattern(text: &str) -> Option<regex::Regex> {
    let compiled = regex::Regex::new(text);
    assert!(compiled.is_ok(), "{compiled:?}");
    compiled.ok()
}

/// Returns the spaces and tabs with which a line starts.
pub(crate) fn indentation(line: &str) -> &str {
    &line[..line.len() - line.trim_start_matches([' ', '\t']).len()]
}

/// Like [`str::lines`], but several times as fast on a log.
pub(crate) fn lines(text: &str) -> impl Iterator<Item = &str> {
    let mut rest = text;
    std::iter::from_fn(move || {
        let Some(end) = memchr::memchr(b'\n', rest.as_bytes()) else {
            return Some(std::mem::take(&mut rest)).filter(|last| !last.is_empty());
        };
        let line = &rest[..end];
        rest = &rest[end + 1..];
        Some(line.strip_suffix('\r').unwrap_or(line))
    })
}

/// Returns the last whole lines that fit in `bytes`.
pub(crate) fn end(text: &str, bytes: usize) -> &str {
    let Some(from) = text.len().checked_sub(bytes + 1) else {
        return text;
    };
    let line_end = memchr::memchr(b'\n', &text.as_bytes()[from..]);
    line_end.map_or("", |at| &text[from + at + 1..])
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    #[test]
    fn a_log_is_split_and_cut_at_the_ends_of_lines() {
        for text in ["", "\n", "a", "a\r\n\nü\r", "a\nb\n"] {
            assert!(lines(text).eq(text.lines()), "{text:?}");
        }
        assert_eq!(
            [2, 3, 5, 6].map(|bytes| end("ä\nü\n", bytes)),
            ["", "ü\n", "ü\n", "ä\nü\n"]
        );
    }

    #[test]
    fn escapes_and_direction_marks_are_removed() {
        let hostile = "a\u{1b}[2Jb\u{202e}c\0d\u{9b}31me\nf";
        assert!(!clean(hostile).chars().any(is_harmful));
        assert_eq!(clean("plex-config"), "plex-config");
    }

    #[test]
    fn an_escape_sequence_takes_no_other_line_with_it() {
        for (text, expected) in [
            ("\x1b[38:5:1mé\x1b[0m\tb\x1b[K\n", "é\tb\n"),
            ("a\x1b]0;title\nb\x1b[\nc\x1b", "a\nb\nc"),
            ("\x1b[0m\na", "\na"),
        ] {
            assert_eq!(without_escapes(text), expected);
        }
    }

    #[test]
    fn a_star_is_the_only_wildcard() {
        for (pattern, text, expected) in [
            ("oc get *", "oc get pods/a -o yaml", true),
            ("a*b*c", "abc", true),
            ("a*a", "a", false),
            ("oc get po?", "oc get pod", false),
            ("oc get [p]od", "oc get pod", false),
            ("curl a?b=[1]*", "curl a?b=[1]", true),
        ] {
            assert_eq!(glob_matches(pattern, text), expected, "{pattern}");
        }
    }

    #[test]
    fn only_unusual_shell_words_are_quoted() {
        assert_eq!(
            shell_words(&["web-0", "a=b,c=d", "", "a;b", "it's", "a\nb", "~"]),
            r"web-0 a=b,c=d '' 'a;b' 'it'\''s' 'a b' '~'"
        );
    }

    #[test]
    fn fit_middle_keeps_the_distinguishing_suffix() {
        let name = "truenas-iscsi-democratic-csi-controller-6c9f7d-x2x9q";
        assert_eq!(fit_middle(name, 24), "truenas-iscsi-…f7d-x2x9q");
        assert_eq!(fit_middle("plex-0", 24), "plex-0");
        assert_eq!(fit_middle(name, 3), "tr…");
    }

    #[test]
    fn wrapping_loses_nothing_and_keeps_to_the_width() {
        let text = "a rather long sentence with averyveryverylongwordthatmustbecut and an end";
        let lines = wrap(text, 12);
        assert!(lines.iter().all(|line| width(line) <= 12), "{lines:?}");
        assert_eq!(lines.concat().replace(' ', ""), text.replace(' ', ""));
        assert_eq!(wrap("", 12), [""]);
        let cut = wrap_within(text, 12, 2);
        assert!(
            cut.len() == 2 && cut[1].ends_with('…') && width(&cut[1]) <= 12,
            "{cut:?}"
        );
        assert_eq!(wrap_within(text, 12, 20), lines);
        assert_eq!(row("could not connect ETIMEDOUT", 21), "could not connect ");
        assert_eq!(row("x averyveryverylongword", 12), "x averyveryv");
    }

    proptest! {
        #[test]
        fn any_text_wraps_within_its_width(text in ".{0,80}", cells in 8usize..30) {
            for line in wrap(&text, cells) {
                prop_assert!(line.width() <= cells, "{line:?}");
            }
        }

        #[test]
        fn any_text_fits_and_is_harmless(text in any::<String>(), cells in 0usize..60) {
            let fitted = fit(&text, cells);
            prop_assert!(fitted.width() <= cells);
            prop_assert!(!fitted.chars().any(is_harmful));
            prop_assert_eq!(pad(&text, cells, true).width(), cells);
            prop_assert!(fit_end(&text, cells).width() <= cells);
            let middle = fit_middle(&text, cells);
            prop_assert!(middle.width() <= cells);
            prop_assert!(!middle.chars().any(is_harmful));
        }
    }
}
