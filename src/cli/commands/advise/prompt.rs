//! Interactive prompt. The user answers with the arrow keys and Enter, or with the first letter of
//! an answer.

use std::io::{IsTerminal, Write};

use crossterm::{
    cursor::MoveToColumn,
    event::{Event, KeyCode, KeyEvent, KeyEventKind, KeyModifiers, read},
    queue,
    style::{Attribute, Print, SetAttribute},
    terminal::{Clear, ClearType, disable_raw_mode, enable_raw_mode},
};

use crate::{new::advise::Question, output::print::complain};

/// Leaves raw mode when dropped, however the prompt ends.
struct RawModeGuard;

impl Drop for RawModeGuard {
    fn drop(&mut self) {
        disable_raw_mode().ok();
    }
}

/// The effect of a key press on the selection.
#[derive(Debug, PartialEq, Eq)]
enum KeyOutcome {
    Moved(usize),
    Selected(usize),
    Cancelled,
}

/// Asks a question. Returns `None` if there is no terminal or the user cancels.
pub(super) fn question(question: &Question) -> Option<String> {
    if !std::io::stdin().is_terminal() || !std::io::stderr().is_terminal() {
        return None;
    }
    complain!("{}\n  {}", question.ask, question.help);
    enable_raw_mode().ok()?;
    let raw = RawModeGuard;
    let mut cursor = 0;
    let selected = loop {
        draw(question, cursor).ok()?;
        let Event::Key(key) = read().ok()? else {
            continue;
        };
        if key.kind == KeyEventKind::Release {
            continue;
        }
        match press(question, cursor, key) {
            KeyOutcome::Moved(to) => cursor = to,
            KeyOutcome::Selected(index) => {
                draw(question, index).ok()?;
                break Some(index);
            }
            KeyOutcome::Cancelled => break None,
        }
    };
    drop(raw);
    complain!("\n");
    let (answer, _) = question.answers.get(selected?)?;
    Some(answer.clone())
}

fn press(question: &Question, cursor: usize, key: KeyEvent) -> KeyOutcome {
    let count = question.answers.len();
    match key.code {
        KeyCode::Char('c' | 'd') if key.modifiers.contains(KeyModifiers::CONTROL) => {
            KeyOutcome::Cancelled
        }
        KeyCode::Esc => KeyOutcome::Cancelled,
        KeyCode::Enter => KeyOutcome::Selected(cursor),
        KeyCode::Left | KeyCode::Up | KeyCode::BackTab => {
            KeyOutcome::Moved((cursor + count - 1) % count)
        }
        KeyCode::Right | KeyCode::Down | KeyCode::Tab => KeyOutcome::Moved((cursor + 1) % count),
        KeyCode::Char(letter) => {
            let mut answers = question.answers.iter();
            let named = answers.position(|(word, _)| word.starts_with(letter.to_ascii_lowercase()));
            named.map_or(KeyOutcome::Moved(cursor), KeyOutcome::Selected)
        }
        _ => KeyOutcome::Moved(cursor),
    }
}

/// Draws the answers on one line and highlights the selected one.
fn draw(question: &Question, cursor: usize) -> std::io::Result<()> {
    let mut out = std::io::stderr().lock();
    queue!(
        out,
        MoveToColumn(0),
        Clear(ClearType::CurrentLine),
        Print(" ")
    )?;
    for (index, (word, _)) in question.answers.iter().enumerate() {
        if index == cursor {
            let marked = format!(" › {word} ");
            queue!(
                out,
                SetAttribute(Attribute::Reverse),
                Print(marked),
                SetAttribute(Attribute::Reset)
            )?;
        } else {
            queue!(out, Print(format!("   {word} ")))?;
        }
    }
    queue!(out, Print("    ←→ enter, or its first letter"))?;
    out.flush()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn arrows_choose_and_letters_answer() {
        let answers = ["no", "yes"].map(|word| (word.to_owned(), String::new()));
        let question = Question {
            id: String::new(),
            ask: String::new(),
            help: String::new(),
            answers: answers.to_vec(),
        };
        let press = |at, code| press(&question, at, KeyEvent::new(code, KeyModifiers::NONE));
        assert_eq!(press(0, KeyCode::Right), KeyOutcome::Moved(1));
        assert_eq!(press(1, KeyCode::Right), KeyOutcome::Moved(0));
        assert_eq!(press(0, KeyCode::Left), KeyOutcome::Moved(1));
        assert_eq!(press(1, KeyCode::Enter), KeyOutcome::Selected(1));
        assert_eq!(press(0, KeyCode::Char('y')), KeyOutcome::Selected(1));
        assert_eq!(press(0, KeyCode::Char('x')), KeyOutcome::Moved(0));
        assert_eq!(press(0, KeyCode::Esc), KeyOutcome::Cancelled);
    }
}
