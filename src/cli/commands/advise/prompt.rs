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

use crate::insight::advise::Question;

/// Leaves raw mode when dropped, however the prompt ends.
struct Raw;

impl Drop for Raw {
    fn drop(&mut self) {
        disable_raw_mode().ok();
    }
}

/// The effect of a key press on the selection.
#[derive(Debug, PartialEq, Eq)]
enum Pressed {
    Moved(usize),
    Taken(usize),
    GivenUp,
}

/// Asks a question. Returns `None` if there is no terminal or the user cancels.
pub(super) fn question(question: &Question) -> Option<String> {
    if !std::io::stdin().is_terminal() || !std::io::stderr().is_terminal() {
        return None;
    }
    complain!("{}\n  {}", question.ask, question.help);
    enable_raw_mode().ok()?;
    let raw = Raw;
    let mut at = 0;
    let taken = loop {
        draw(question, at).ok()?;
        let Event::Key(key) = read().ok()? else {
            continue;
        };
        if key.kind == KeyEventKind::Release {
            continue;
        }
        match press(question, at, key) {
            Pressed::Moved(to) => at = to,
            Pressed::Taken(which) => {
                draw(question, which).ok()?;
                break Some(which);
            }
            Pressed::GivenUp => break None,
        }
    };
    drop(raw);
    complain!("\n");
    Some(question.answers.get(taken?)?.0.clone())
}

fn press(question: &Question, at: usize, key: KeyEvent) -> Pressed {
    let count = question.answers.len();
    match key.code {
        KeyCode::Char('c' | 'd') if key.modifiers.contains(KeyModifiers::CONTROL) => {
            Pressed::GivenUp
        }
        KeyCode::Esc => Pressed::GivenUp,
        KeyCode::Enter => Pressed::Taken(at),
        KeyCode::Left | KeyCode::Up | KeyCode::BackTab => Pressed::Moved((at + count - 1) % count),
        KeyCode::Right | KeyCode::Down | KeyCode::Tab => Pressed::Moved((at + 1) % count),
        KeyCode::Char(letter) => {
            let mut answers = question.answers.iter();
            let named = answers.position(|(word, _)| word.starts_with(letter.to_ascii_lowercase()));
            named.map_or(Pressed::Moved(at), Pressed::Taken)
        }
        _ => Pressed::Moved(at),
    }
}

/// Draws the answers on one line and highlights the selected one.
fn draw(question: &Question, at: usize) -> std::io::Result<()> {
    let mut out = std::io::stderr().lock();
    queue!(
        out,
        MoveToColumn(0),
        Clear(ClearType::CurrentLine),
        Print(" ")
    )?;
    for (nth, (word, _)) in question.answers.iter().enumerate() {
        if nth == at {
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
        assert_eq!(press(0, KeyCode::Right), Pressed::Moved(1));
        assert_eq!(press(1, KeyCode::Right), Pressed::Moved(0));
        assert_eq!(press(0, KeyCode::Left), Pressed::Moved(1));
        assert_eq!(press(1, KeyCode::Enter), Pressed::Taken(1));
        assert_eq!(press(0, KeyCode::Char('y')), Pressed::Taken(1));
        assert_eq!(press(0, KeyCode::Char('x')), Pressed::Moved(0));
        assert_eq!(press(0, KeyCode::Esc), Pressed::GivenUp);
    }
}
