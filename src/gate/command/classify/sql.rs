//! SQL clients, classified by each statement's first word and by keywords that write.

use super::embedded_shell_line;
use crate::gate::{
    Tier,
    command::{
        Word,
        catalog::catalog,
        verdict::{Part, allowed, destructive, needs_confirmation},
        words::texts,
    },
};

/// Classifies a call of an SQL client.
pub(super) fn sql(name: &str, arguments: &[Word], command: &str) -> Part {
    let given = match name {
        "sqlite3" => sqlite(arguments),
        _ => statements(name, arguments),
    };
    if let Some(flag) = given.file {
        return needs_confirmation(command, "reads or writes an SQL file", flag);
    }
    if given.texts.is_empty() {
        let lists = ["-l", "--list", "--version", "--help", "-V"];
        return match texts(arguments).find(|word| lists.contains(word)) {
            Some(flag) => allowed(command, flag),
            None => needs_confirmation(command, "opens a database", ""),
        };
    }
    let parts = given
        .texts
        .iter()
        .map(|text| classify_statements(name, text, command));
    parts
        .max_by_key(|part| (part.verdict, part.tier))
        .unwrap_or_else(|| needs_confirmation(command, "opens a database", ""))
}

/// The SQL statements passed to a client.
#[derive(Default)]
struct SqlInput<'w> {
    texts: Vec<&'w str>,
    /// A flag that reads statements from a file, or writes into one.
    file: Option<&'w str>,
}

/// Reads `-c TEXT`, `-Atc TEXT`, `--command=TEXT`, and any argument that contains a space.
fn statements<'w>(name: &str, arguments: &'w [Word]) -> SqlInput<'w> {
    // the flags that take a statement, and those that take another value
    let (statement_flags, value_flags) = match name {
        "mysql" | "mariadb" => ("e", "uhPDSp"),
        "psql" => ("c", "dhpUvFPRTfoL"),
        _ => ("eqQc", "dhuSPU"),
    };
    let long = ["--command", "--execute", "--query"];
    let files = [
        "--file",
        "--output",
        "--log-file",
        "--tee",
        "--init-command",
    ];
    let mut given = SqlInput::default();
    let mut rest = texts(arguments);
    while let Some(text) = rest.next() {
        let (flag, value) = text
            .split_once('=')
            .map_or((text, None), |(flag, value)| (flag, Some(value)));
        if long.contains(&flag) {
            given.texts.extend(value.or_else(|| rest.next()));
        } else if files.contains(&flag) {
            given.file = Some(text);
        } else if let Some(letters) = text.strip_prefix('-').filter(|rest| !rest.starts_with('-')) {
            let Some(at) = letters.find(|c| statement_flags.contains(c) || value_flags.contains(c))
            else {
                continue;
            };
            let (letter, attached) = letters[at..].split_at(1);
            let value = Some(attached).filter(|text| !text.is_empty());
            if statement_flags.contains(letter) {
                given.texts.extend(value.or_else(|| rest.next()));
            } else if "foL".contains(letter) {
                given.file = Some(text);
            } else if value.is_none() && letter != "p" {
                rest.next();
            }
        } else if text.contains([' ', ';']) {
            given.texts.push(text);
        }
    }
    given
}

/// `sqlite3 FILE STATEMENT…`, with flags of one dash; `-cmd TEXT` is run first.
fn sqlite(arguments: &[Word]) -> SqlInput<'_> {
    let mut given = SqlInput::default();
    let mut files = 0;
    let mut rest = texts(arguments);
    while let Some(text) = rest.next() {
        match text {
            "-cmd" | "-c" => given.texts.extend(rest.next()),
            "-init" => given.file = Some(text),
            "-separator" | "-nullvalue" | "-newline" | "-mmap" | "-vfs" => {
                rest.next();
            }
            _ if text.starts_with('-') => {}
            _ if files == 0 && !text.contains(' ') => files += 1,
            _ => given.texts.push(text),
        }
    }
    given
}

/// Classifies each statement in a text and returns the most severe verdict.
fn classify_statements(name: &str, text: &str, command: &str) -> Part {
    let without_literals = matches!(name, "psql" | "cockroach").then(|| without_dollars(text));
    let stripped = without_literals.flatten();
    let worst = strip_sql(stripped.as_deref().unwrap_or(text))
        .split(';')
        .filter(|item| !item.trim().is_empty())
        .map(|item| classify_statement(item, command))
        .max_by_key(|part| (part.verdict, part.tier));
    let found = worst.unwrap_or_else(|| allowed(command, "select"));
    // the client runs what follows `\!` in a shell
    match text.split_once("\\!") {
        Some((_, shell)) => embedded_shell_line(shell, command, "runs a program", "\\!"),
        None => found,
    }
}

fn classify_statement(statement: &str, command: &str) -> Part {
    let keywords = &catalog().sql;
    let is_listed = |list: &[String], token: &str| list.iter().any(|item| item == token);
    let tokens: Vec<&str> = statement
        .split(|c: char| !(c.is_alphanumeric() || matches!(c, '_' | '\\' | '.')))
        .filter(|token| !token.is_empty())
        .collect();
    let first = tokens.first().copied().unwrap_or_default();
    let shows = (is_listed(&keywords.shows, first) && !statement.contains('=')) || read_only(first);
    if shows && !calls_client(statement) {
        return allowed(command, first);
    }
    // EXPLAIN runs the statement only with ANALYZE
    let runs = tokens
        .iter()
        .any(|item| matches!(*item, "analyze" | "analyse"));
    if first == "explain" && !runs && !calls_client(statement) {
        return allowed(command, first);
    }
    if let Some(function) = called_functions(statement).find(|name| is_destructive_function(name)) {
        return destructive(command, function);
    }
    if let Some(verb) = tokens
        .iter()
        .find(|token| is_listed(&keywords.destroys, token))
    {
        let tier = if *verb == "delete" {
            Tier::Destroy
        } else {
            Tier::Catastrophe
        };
        return Part {
            tier,
            ..destructive(command, verb)
        };
    }
    let writes = |token: &&&str| {
        is_listed(&keywords.writes, token)
            || keywords
                .write_starts
                .iter()
                .any(|start| token.starts_with(start))
    };
    let session = first == "set" && !statement.contains("global") && !statement.contains("persist");
    let reads = is_listed(&keywords.queries, first) && !tokens.iter().any(|token| writes(&token));
    if (reads || (session && tokens.get(1) != Some(&"password"))) && !calls_client(statement) {
        allowed(command, first)
    } else {
        needs_confirmation(command, "changes the database", first)
    }
}

/// The names of the functions that a statement calls.
fn called_functions(statement: &str) -> impl Iterator<Item = &str> {
    let heads = statement.split('(').map(str::trim_end);
    heads.filter_map(|head| {
        head.rsplit(|c: char| !(c.is_alphanumeric() || matches!(c, '_' | '.')))
            .next()
    })
}

/// Whether a function's name starts with a destructive verb: `drop_chunks`,
/// `public.truncate_tables`.
fn is_destructive_function(function: &str) -> bool {
    let name = function.rsplit('.').next().unwrap_or(function);
    name.split_once('_')
        .is_some_and(|(verb, _)| catalog().words.destroy.iter().any(|item| item == verb))
}

/// Whether a word is a read-only client command, such as `\\dt` or `.tables`.
fn read_only(word: &str) -> bool {
    let client = &catalog().sql.client;
    let describes = |rest: &str| rest.starts_with('d') && rest.chars().all(char::is_alphabetic);
    word.strip_prefix('\\').is_some_and(describes) || client.iter().any(|item| item == word)
}

/// Whether a line has a client command that is not read-only.
fn calls_client(statement: &str) -> bool {
    statement
        .lines()
        .filter_map(|line| {
            line.split_whitespace()
                .find(|word| word.starts_with(['\\', '.']))
        })
        .any(|word| !read_only(word.trim_end_matches(['+', ';'])))
}

/// Removes the dollar-quoted literals of a single `select`. `None` if anything else could hide a
/// quote.
fn without_dollars(text: &str) -> Option<String> {
    let first = text.split_whitespace().next()?.to_lowercase();
    let may_hide_quote = ["--", "/*", "\\", "'", "\""]
        .iter()
        .any(|item| text.contains(item));
    let pieces: Vec<&str> = text.split("$$").collect();
    let outside = || pieces.iter().step_by(2);
    let is_single = outside().all(|piece| !piece.trim_end().trim_end_matches(';').contains(';'));
    let plain = pieces.len() > 1 && pieces.len() % 2 == 1 && is_single && !may_hide_quote;
    (plain && first == "select").then(|| outside().copied().collect::<Vec<_>>().join(" '' "))
}

/// Removes string literals, quoted names and comments, so that their words are not read as
/// keywords. Servers differ in whether a backslash escapes a quote and whether `--` needs a space
/// after it, so the result contains every reading.
fn strip_sql(text: &str) -> String {
    let readings = [(false, false), (true, false), (false, true), (true, true)];
    let stripped = readings.map(|(backslash, dashes)| strip_for_dialect(text, backslash, dashes));
    stripped.join("\n;")
}

fn strip_for_dialect(text: &str, backslash: bool, dashes: bool) -> String {
    let chars: Vec<char> = text.chars().collect();
    let mut out = String::new();
    let mut at = 0;
    while let Some(c) = chars.get(at).copied() {
        let next = chars.get(at + 1).copied();
        match c {
            '\'' | '"' | '`' => match closing_quote(&chars, at, backslash && c != '`') {
                Some(end) => {
                    out.push(' ');
                    at = end;
                }
                None => out.push(' '),
            },
            '-' if next == Some('-')
                && (dashes || chars.get(at + 2).is_none_or(|c| c.is_whitespace())) =>
            {
                while chars.get(at + 1).is_some_and(|c| *c != '\n') {
                    at += 1;
                }
            }
            // some servers run the content of `/*! … */`
            '/' if next == Some('*') && chars.get(at + 2) != Some(&'!') => {
                let end = (at + 2..chars.len())
                    .find(|end| chars[*end] == '*' && chars.get(end + 1) == Some(&'/'));
                out.push(' ');
                at = end.map_or(at + 1, |end| end + 1);
            }
            other => out.extend(other.to_lowercase()),
        }
        at += 1;
    }
    out
}

fn closing_quote(chars: &[char], start: usize, backslash: bool) -> Option<usize> {
    let mut at = start + 1;
    while let Some(c) = chars.get(at) {
        if backslash && *c == '\\' {
            at += 1;
        } else if *c == chars[start] {
            return Some(at);
        }
        at += 1;
    }
    None
}
