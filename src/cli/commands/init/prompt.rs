//! Questions at the terminal. Each one can be answered with `skip`.

use std::io::{self, BufRead, Read, Write};

use crossterm::terminal::{disable_raw_mode, enable_raw_mode};

use super::InitError;
use crate::{output::print::complain, text::clean};

const SKIP: &str = "skip";
const CTRL_C: u8 = 0x03;
const CTRL_D: u8 = 0x04;
const CTRL_U: u8 = 0x15;
const BACKSPACE: u8 = 0x08;
const DELETE: u8 = 0x7f;

/// Asks the questions.
#[derive(Clone, Copy)]
pub(super) struct Prompter {
    /// If it is false, every question is skipped without being shown.
    pub can_ask: bool,
}

impl Prompter {
    /// Asks for a line of text. Without a default, Enter skips.
    pub(super) fn line(self, question: &str, default: Option<&str>) -> Result<String, InitError> {
        if !self.can_ask {
            return Err(InitError::Skipped);
        }
        let default = default.unwrap_or(SKIP);
        write!(io::stderr(), "  {} [{}]: ", clean(question), clean(default))?;
        let mut typed = Vec::new();
        if io::stdin().lock().read_until(b'\n', &mut typed)? == 0 {
            writeln!(io::stderr())?;
            return Err(InitError::Interrupted);
        }
        let typed = String::from_utf8_lossy(&typed);
        let answer = Some(typed.trim()).filter(|typed| !typed.is_empty());
        match answer.unwrap_or(default) {
            answer if answer.eq_ignore_ascii_case(SKIP) => Err(InitError::Skipped),
            answer => Ok(answer.to_owned()),
        }
    }

    /// Asks for one of `words`, or the start of one. The first is the default.
    pub(super) fn choose<'w>(
        self,
        question: &str,
        words: &[&'w str],
    ) -> Result<&'w str, InitError> {
        if !self.can_ask {
            return Err(InitError::Skipped);
        }
        let listed = words.join(", ");
        let default = words.first().copied().unwrap_or(SKIP);
        let question = format!("  {} ({listed}) [{default}]: ", clean(question));
        // an empty answer is the start of the first word
        let word_of = |typed: &str| {
            let mut all = words.iter().copied().chain([SKIP]);
            let whole = all.clone().find(|word| *word == typed);
            whole.or_else(|| all.find(|word| word.starts_with(typed)))
        };
        loop {
            let typed = read_word(&question, |typed| word_of(typed).is_some());
            writeln!(io::stderr())?;
            match word_of(&typed?) {
                Some(SKIP) => return Err(InitError::Skipped),
                Some(word) => return Ok(word),
                None => complain!("  Expected one of these words: {listed}, {SKIP}."),
            }
        }
    }

    /// Asks for yes or no.
    pub(super) fn confirm(self, question: &str, default: bool) -> Result<bool, InitError> {
        let words = if default {
            ["yes", "no"]
        } else {
            ["no", "yes"]
        };
        Ok(self.choose(question, &words)? == "yes")
    }
}

/// Leaves raw mode when dropped.
struct RawMode;

impl Drop for RawMode {
    fn drop(&mut self) {
        disable_raw_mode().ok();
    }
}

/// Reads a line in lower case, and shows it only while it is expected. People paste a token when
/// they are asked where it is.
fn read_word(question: &str, is_expected: impl Fn(&str) -> bool) -> Result<String, InitError> {
    enable_raw_mode()?;
    let _raw = RawMode;
    let mut out = io::stderr();
    write!(out, "{question}")?;
    let mut typed = String::new();
    let mut shown = 0;
    for byte in io::stdin().lock().bytes() {
        match byte? {
            b'\r' | b'\n' => return Ok(typed.trim().to_owned()),
            CTRL_C | CTRL_D => break,
            CTRL_U => typed.clear(),
            BACKSPACE | DELETE => typed.truncate(typed.len().saturating_sub(1)),
            byte if byte.is_ascii() => typed.push(char::from(byte.to_ascii_lowercase())),
            _ => typed.push('?'),
        }
        let word = typed.trim();
        let text = if is_expected(word) {
            word
        } else {
            "(not shown)"
        };
        write!(out, "{}{text}", "\x08 \x08".repeat(shown))?;
        shown = text.len();
    }
    Err(InitError::Interrupted)
}
