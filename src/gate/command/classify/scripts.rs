//! Tools that run a script: sed, awk and interpreters.

use super::embedded_shell_line;
use crate::gate::command::{
    Word,
    catalog::catalog,
    verdict::{Part, Verdict, allowed, destructive, needs_confirmation},
    words::texts,
};

pub(super) fn sed(arguments: &[Word], command: &str) -> Part {
    let in_place = texts(arguments).any(|word| {
        word.starts_with("--in-place")
            || (word.starts_with('-') && !word.starts_with("--") && word.contains('i'))
    });
    let from_file = texts(arguments).any(|word| matches!(word, "-f" | "--file"));
    // the commands w and e of a script write files and run programs
    let mut scripts = texts(arguments).filter(|word| {
        !word.starts_with('-') || word.starts_with("-e") || word.starts_with("--expression")
    });
    if in_place {
        needs_confirmation(command, "changes a file in place", "-i")
    } else if from_file || scripts.any(writes_or_runs) {
        needs_confirmation(command, "the script writes or runs something", "sed")
    } else {
        allowed(command, "sed")
    }
}

/// Whether a sed script writes a file or runs a program.
fn writes_or_runs(script: &str) -> bool {
    let tail = script
        .rsplit(['/', '|', '#', ','])
        .next()
        .unwrap_or_default();
    let flagged = script.starts_with('s')
        && tail.len() < 6
        && tail.contains(['e', 'w'])
        && tail.chars().all(|c| c.is_ascii_alphanumeric());
    let has_command = script.split([';', '\n', '}']).any(|piece| {
        let piece = piece.trim_start_matches(|c: char| {
            c.is_ascii_digit() || c.is_whitespace() || matches!(c, '$' | ',' | '!')
        });
        piece.starts_with("e ") || piece.starts_with("w ") || piece == "e"
    });
    flagged || has_command || writes_at_address(script)
}

pub(super) fn awk(arguments: &[Word], command: &str) -> Part {
    let text = texts(arguments).collect::<Vec<_>>().join(" ");
    let runs = [
        "system(",
        "| getline",
        "|getline",
        "-i inplace",
        "| \"",
        "|\"",
        "|&",
    ];
    if let Some(pattern) = runs.iter().find(|piece| text.contains(**piece)) {
        let literal = literals(&text).join("; ");
        return embedded_shell_line(&literal, command, "the script runs something", pattern);
    }
    let from_file = texts(arguments).any(|word| word == "-f");
    if from_file || redirects(&text) {
        needs_confirmation(command, "the script writes or runs something", "awk")
    } else {
        allowed(command, "awk")
    }
}

/// Inline code needs a confirmation, and is destructive if it contains a destructive call.
pub(super) fn script(name: &str, arguments: &[Word], command: &str) -> Part {
    if let [only] = arguments
        && matches!(only.text.as_str(), "--version" | "-V" | "--help")
    {
        return allowed(command, &only.text);
    }
    let pairs = arguments.windows(2);
    if pairs
        .into_iter()
        .any(|pair| pair[0].text == "-m" && pair[1].text == "json.tool")
    {
        return allowed(command, "json.tool");
    }
    let text = texts(arguments).collect::<Vec<_>>().join(" ");
    if let Some(word) = catalog()
        .interpreters
        .destroys
        .iter()
        .find(|word| text.contains(word.as_str()))
    {
        return destructive(command, word);
    }
    // a string literal may be a shell line: `os.system("rm -rf /x")`
    let worst = literals(&text)
        .into_iter()
        .map(|literal| embedded_shell_line(literal, command, "runs another program", name))
        .find(|found| found.verdict == Verdict::Destructive);
    worst.unwrap_or_else(|| needs_confirmation(command, "runs another program", name))
}

/// The string literals in a program.
fn literals(program: &str) -> Vec<&str> {
    let of = |quote: char| program.split(quote).skip(1).step_by(2);
    of('"').chain(of('\'')).collect()
}

pub(super) fn yq(arguments: &[Word], command: &str) -> Part {
    let writes = texts(arguments).any(|word| {
        matches!(word, "-i" | "--inplace" | "--in-place" | "-s")
            || (word.starts_with('-')
                && !word.starts_with("--")
                && word.contains('i')
                && word.len() < 4)
    });
    if writes {
        needs_confirmation(command, "changes a file in place", "-i")
    } else {
        allowed(command, "yq")
    }
}

/// Matches `/x/w FILE`, `1e CMD` and `s/a/b/w FILE`: the letter follows an address or a slash and
/// precedes a space.
fn writes_at_address(script: &str) -> bool {
    let chars: Vec<char> = script.chars().collect();
    chars.windows(3).any(|window| {
        matches!(window[1], 'w' | 'W' | 'e')
            && matches!(
                window[0],
                '/' | '|' | '#' | ',' | '$' | '!' | '}' | '{' | ';' | '0'..='9'
            )
            && matches!(window[2], ' ' | '/')
    })
}

/// Whether an awk program has `print … > FILE` or `print … | CMD`.
fn redirects(program: &str) -> bool {
    program.split("print").skip(1).any(|after| {
        let until = after.find([';', '}', '\n']).unwrap_or(after.len());
        let mut quoted = false;
        let mut last = ' ';
        after[..until].chars().any(|c| {
            quoted ^= c == '"' && last != '\\';
            last = c;
            !quoted && matches!(c, '>' | '|')
        })
    })
}
