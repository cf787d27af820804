//! Keys whose bytes came in two parts.
//!
//! A cursor key is `ESC [ B`. Where a read ends after the first byte, as on a serial console or amid a
//! long paste, crossterm tells three keys: Esc would leave a question, and `B` reach for the glass.

use std::time::Duration;

use crossterm::event::{Event, KeyCode};

/// The rest of a sequence comes within this time, and no second key of a person does.
const FOLLOWS: Duration = Duration::from_millis(50);

/// The events of a terminal, with what was torn put together again.
pub(super) struct EscapeDecoder<R> {
    read: R,
    /// What came after an Esc and was no part of it.
    ahead: Option<Event>,
}

impl<R: FnMut(Option<Duration>) -> Option<Event>> EscapeDecoder<R> {
    /// `read` gives the next event if it comes within a time; without one it waits, and `None` is the end.
    pub(crate) const fn of(read: R) -> Self {
        Self { read, ahead: None }
    }

    /// Reads what follows `ESC [` to its end (ECMA-48, 5.4). Only keys that move are worth knowing
    /// again; the others are lost, which does no harm.
    fn rest(&mut self) -> Option<KeyCode> {
        let mut numbers = String::new();
        loop {
            let event = (self.read)(Some(FOLLOWS))?;
            match code(&event) {
                Some(KeyCode::Char(part @ ' '..='?')) => numbers.push(part),
                Some(KeyCode::Char(last @ '@'..='~')) => return moving(&numbers, last),
                _ => {
                    self.ahead = Some(event);
                    return None;
                }
            }
        }
    }
}

impl<R: FnMut(Option<Duration>) -> Option<Event>> Iterator for EscapeDecoder<R> {
    type Item = Event;

    fn next(&mut self) -> Option<Event> {
        loop {
            let event = self.ahead.take().or_else(|| (self.read)(None))?;
            if code(&event) != Some(KeyCode::Esc) {
                return Some(event);
            }
            let next = (self.read)(Some(FOLLOWS));
            if next.as_ref().and_then(code) != Some(KeyCode::Char('[')) {
                self.ahead = next;
                return Some(event);
            }
            if let Some(key) = self.rest() {
                return Some(Event::Key(key.into()));
            }
        }
    }
}

fn code(event: &Event) -> Option<KeyCode> {
    event.as_key_event().map(|key| key.code)
}

fn moving(numbers: &str, last: char) -> Option<KeyCode> {
    Some(match (numbers, last) {
        ("", 'A') => KeyCode::Up,
        ("", 'B') => KeyCode::Down,
        ("", 'C') => KeyCode::Right,
        ("", 'D') => KeyCode::Left,
        ("", 'H') | ("1", '~') => KeyCode::Home,
        ("", 'F') | ("4", '~') => KeyCode::End,
        ("5", '~') => KeyCode::PageUp,
        ("6", '~') => KeyCode::PageDown,
        _ => return None,
    })
}

#[cfg(test)]
mod tests {
    use KeyCode::{Char, Down, Esc, PageDown};

    use super::*;

    /// The keys that are told of these: `^` is Esc, and at a space nothing comes for a while.
    fn told(typed: &str) -> Vec<KeyCode> {
        let mut typed = typed.chars();
        let read = |within: Option<Duration>| {
            let key = match typed.find(|c| *c != ' ' || within.is_some())? {
                ' ' => return None,
                '^' => Esc,
                c => Char(c),
            };
            Some(Event::Key(key.into()))
        };
        EscapeDecoder::of(read)
            .filter_map(|event| code(&event))
            .collect()
    }

    #[test]
    fn a_torn_cursor_key_is_one_key_and_no_escape() {
        assert_eq!(told("y^[By"), [Char('y'), Down, Char('y')]);
        assert_eq!(told("^[6~^[B"), [PageDown, Down]);
    }

    #[test]
    fn of_another_torn_sequence_nothing_is_a_key() {
        // a click, a cursor key with Ctrl, and one that never ends
        assert_eq!(told("^[<0;12;7Mq"), [Char('q')]);
        assert_eq!(told("^[1;5Bq"), [Char('q')]);
        assert_eq!(told("^[1 q"), [Char('q')]);
    }

    #[test]
    fn an_escape_stays_one_and_what_follows_it_is_kept() {
        assert_eq!(told("^"), [Esc]);
        assert_eq!(told("^^q"), [Esc, Esc, Char('q')]);
        assert_eq!(told("^ [B"), [Esc, Char('['), Char('B')]);
        assert_eq!(told("^^[B"), [Esc, Down]);
        assert_eq!(told("^[^"), [Esc]);
    }
}
