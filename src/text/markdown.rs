//! Puts text from a cluster into Markdown so that it stays text.

use super::clean;

/// Escapes text for a paragraph, a heading, a list item or a table cell. The result is one line.
///
/// Addresses and mentions become code spans, because GitHub links them in spite of backslashes.
pub(crate) fn text(raw: &str) -> String {
    let cleaned = clean(raw);
    let line = cleaned.trim();
    let marker = block_marker(line);
    let mut out = String::with_capacity(line.len());
    let mut at = 0;
    while let Some(c) = line[at..].chars().next() {
        let word = address_like(&line[at..]);
        if is_linked(word) {
            out.push('`');
            out.push_str(word);
            out.push('`');
            at += word.len();
            continue;
        }
        for _ in 0..word.chars().count().max(1) {
            let c = line[at..].chars().next().unwrap_or(c);
            let next = at + c.len_utf8();
            let before = line[..at].chars().next_back();
            let after = line[next..].chars().next();
            match c {
                '<' => out.push_str("&lt;"),
                _ if marker == Some(at) || is_markup(before, c, after) => out.extend(['\\', c]),
                _ => out.push(c),
            }
            at = next;
        }
    }
    out
}

/// Returns the position of the character that would make a line a list, a quote, a heading or a
/// rule.
fn block_marker(line: &str) -> Option<usize> {
    if line.starts_with(['-', '+', '=', '>', '#']) {
        return Some(0);
    }
    let rest = line.trim_start_matches(|c: char| c.is_ascii_digit());
    let after = rest.strip_prefix(['.', ')'])?;
    let is_list = rest.len() < line.len() && (after.is_empty() || after.starts_with(' '));
    is_list.then_some(line.len() - rest.len())
}

/// Returns the start of a text that consists of the characters of an address, without the
/// punctuation that ends a clause.
fn address_like(text: &str) -> &str {
    let is_part = |c: char| c.is_alphanumeric() || "-._~:/?#@%=+&".contains(c);
    let run = &text[..text.find(|c| !is_part(c)).unwrap_or(text.len())];
    match run.trim_end_matches(['.', ':', '?']) {
        "" => run,
        word => word,
    }
}

/// Whether a renderer would turn a word into a link or a mention.
fn is_linked(word: &str) -> bool {
    word.contains("://") || word.contains('@') || word.to_ascii_lowercase().contains("www.")
}

/// Whether a character has a meaning between its neighbours.
fn is_markup(before: Option<char>, c: char, after: Option<char>) -> bool {
    let is_letter = |neighbour: Option<char>| neighbour.is_some_and(char::is_alphanumeric);
    match c {
        '\\' | '`' | '*' | '[' | ']' | '|' | '~' | '$' => true,
        '_' => !(is_letter(before) && is_letter(after)),
        '&' => is_letter(after) || after == Some('#'),
        // It would close a heading.
        '#' => before == Some(' '),
        _ => false,
    }
}

/// Returns text as a code span, for use outside a table. Empty text gives an empty string.
pub(crate) fn code(raw: &str) -> String {
    let cleaned = clean(raw);
    match (cleaned.trim(), longest_backtick_run(&cleaned)) {
        ("", _) => String::new(),
        (line, 0) => format!("`{line}`"),
        (line, run) => format!("{0} {line} {0}", "`".repeat(run + 1)),
    }
}

/// Returns lines as a fenced code block that none of them can close.
pub(crate) fn block<'a>(language: &str, lines: impl Iterator<Item = &'a str>) -> String {
    let body: String = lines.map(|line| clean(line).into_owned() + "\n").collect();
    let fence = "`".repeat(longest_backtick_run(&body).max(2) + 1);
    format!("{fence}{language}\n{body}{fence}\n")
}

fn longest_backtick_run(text: &str) -> usize {
    text.split(|c| c != '`').map(str::len).max().unwrap_or(0)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn ordinary_text_is_unchanged() {
        for line in [
            "shop: web-0 exits with 1 (DB_HOST is not set).",
            "1.5 of 8 CPUs, a -> b & c",
            "größe: registry.example/web:1",
        ] {
            assert_eq!(text(line), line);
        }
    }

    #[test]
    fn markup_is_escaped() {
        for (raw, expected) in [
            ("<h1>a</h1>", "&lt;h1>a&lt;/h1>"),
            ("![a](b.png)", r"!\[a\](b.png)"),
            (r"\[a](b)", r"\\\[a\](b)"),
            ("*a* _b_ ~c~ `d` $e$", r"\*a\* \_b\_ \~c\~ \`d\` \$e\$"),
            ("&lt; &#60;", r"\&lt; \&#60;"),
            ("a|b\n\n# c", r"a\|b  \# c"),
            ("    - a", r"\- a"),
            ("> a", r"\> a"),
            ("12. a", r"12\. a"),
            ("---", r"\---"),
        ] {
            assert_eq!(text(raw), expected);
        }
    }

    #[test]
    fn addresses_and_mentions_become_code() {
        for (raw, expected) in [
            ("see http://a.example/b_c.", "see `http://a.example/b_c`."),
            ("(WWW.a.example)", "(`WWW.a.example`)"),
            ("a@b.example, @team", "`a@b.example`, `@team`"),
            ("<http://a.example|b>", r"&lt;`http://a.example`\|b>"),
        ] {
            assert_eq!(text(raw), expected);
        }
    }

    #[test]
    fn backticks_end_neither_a_span_nor_a_block() {
        assert_eq!(code("a\nb"), "`a b`");
        assert_eq!(code("`<b>`` "), "``` `<b>`` ```");
        assert_eq!(code(" "), "");
        assert_eq!(block("", ["a"].into_iter()), "```\na\n```\n");
        assert_eq!(
            block("yaml", ["```", "a\n```"].into_iter()),
            "````yaml\n```\na ```\n````\n"
        );
    }
}
