//! Variables that a line assigns a literal value and then uses: `x=rm; $x -rf dir`.

use crate::gate::command::{Word, words::strip_syntax};

/// Builtins whose arguments are assignments.
const ASSIGN: [&str; 5] = ["export", "declare", "typeset", "local", "readonly"];

/// The assignments so far, oldest first.
#[derive(Default)]
pub(super) struct Values(Vec<(String, String)>);

impl Values {
    /// Records the assignments of a command that does nothing else.
    pub(super) fn record(&mut self, words: &[Word]) {
        let assigned = match strip_syntax(words) {
            [] => words,
            [first, rest @ ..] if ASSIGN.contains(&first.text.as_str()) => rest,
            _ => return,
        };
        for word in assigned.iter().filter(|word| !word.dynamic) {
            // a `$` in a value is literal
            if let Some((name, value)) = word.text.split_once('=')
                && !value.contains('$')
            {
                self.0.push((name.into(), value.into()));
            }
        }
    }

    /// A command with its variables expanded; `None` if it uses none of them.
    pub(super) fn expand_words(&self, words: &[Word]) -> Option<Vec<Word>> {
        let mut is_used = false;
        let mut out = Vec::with_capacity(words.len());
        for word in words {
            let text = self.expanded(&word.text);
            if !word.dynamic || text == word.text {
                out.push(word.clone());
                continue;
            }
            is_used = true;
            let expanded = |text: &str| Word {
                text: text.into(),
                dynamic: text.contains(['$', '`', '*', '?', '[', '{']),
                quoted: word.quoted,
            };
            if word.quoted {
                out.push(expanded(&text));
            } else {
                out.extend(text.split_whitespace().map(expanded));
            }
        }
        is_used.then_some(out)
    }

    fn expanded(&self, text: &str) -> String {
        let latest_first = self.0.iter().rev();
        latest_first.fold(text.to_owned(), |text, (name, value)| {
            let text = text.replace(&format!("${{{name}}}"), value);
            replace_variable(&text, &format!("${name}"), value)
        })
    }
}

/// Replaces a variable by its value, but not a longer name with the same prefix.
fn replace_variable(text: &str, variable: &str, value: &str) -> String {
    let mut pieces = text.split(variable);
    let mut out = pieces.next().unwrap_or_default().to_owned();
    for piece in pieces {
        let is_longer_name = piece.starts_with(|c: char| c.is_ascii_alphanumeric() || c == '_');
        out.push_str(if is_longer_name { variable } else { value });
        out.push_str(piece);
    }
    out
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_variable_matches_only_by_its_whole_name() {
        let mut values = Values::default();
        values.record(&[Word::plain("x=rm -rf")]);
        let used = |text: &str| Word {
            dynamic: true,
            ..Word::plain(text)
        };
        let texts = |words: &[Word]| -> Option<Vec<String>> {
            let words = values.expand_words(words)?.into_iter();
            Some(words.map(|word| word.text).collect())
        };
        let both = [used("$x"), used("${x}y")];
        assert_eq!(texts(&both).unwrap(), ["rm", "-rf", "rm", "-rfy"]);
        assert_eq!(texts(&[used("$xy"), Word::plain("$x")]), None);
    }
}
