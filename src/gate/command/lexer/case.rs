//! `case WORD in PATTERN) COMMANDS;; … esac`: separates patterns from commands.

use super::{Lexer, Word};

/// Reserved words that may precede a command.
const SYNTAX: [&str; 14] = [
    "if", "then", "else", "elif", "fi", "do", "done", "while", "until", "!", "{", "}", "time",
    "esac",
];

/// Whether a word is such a reserved word.
pub(in crate::gate::command) fn is_syntax(word: &Word) -> bool {
    !word.quoted && SYNTAX.contains(&word.text.as_str())
}

impl Lexer {
    /// Checks whether the word that just ended opens or closes a `case`.
    pub(super) fn check_case_word(&mut self) {
        let is = |word: &Word, text: &str| !word.quoted && word.text == text;
        match self.simple.words.as_slice() {
            [before @ .., case, _, last]
                if is(case, "case") && is(last, "in") && before.iter().all(is_syntax) =>
            {
                self.open_cases += 1;
                self.in_pattern = true;
                self.simple.words.clear();
            }
            [only] if self.open_cases > 0 && is(only, "esac") => {
                self.open_cases -= 1;
                self.in_pattern = false;
                self.simple.words.clear();
            }
            _ => {}
        }
    }

    /// `|` between two patterns.
    pub(super) fn next_pattern(&mut self) {
        self.end_word();
        if self.in_pattern {
            self.simple.words.clear();
            self.pos += 1;
        }
    }

    /// `)` after the patterns: what follows is a command.
    pub(super) fn end_pattern(&mut self) {
        self.end_word();
        if self.in_pattern {
            self.simple.words.clear();
            self.in_pattern = false;
        }
        self.line.shell = true;
        self.pos += 1;
    }
}
