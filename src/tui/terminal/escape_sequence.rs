//! Reassembles escape sequences that were split across two reads.
//!
//! A cursor key is `ESC [ B`. If a read ends after the first byte, as on a serial console or during
//! a long paste, crossterm reports three keys: Esc would close a dialog, and `B` would start
//! breaking the glass.

use std::time::Duration;

use crossterm::event::{Event, KeyCode};

/// Maximum delay before the rest of a sequence. No person presses a second key this fast.
const SEQUENCE_TIMEOUT: Duration = Duration::from_millis(50);

/// An iterator over terminal events that reassembles split escape sequences.
pub(super) struct EscapeDecoder<R> {
    read: R,
    /// An event that followed an Esc but was not part of a sequence.
    ahead: Option<Event>,
}

impl<R: FnMut(Option<Duration>) -> Option<Event>> EscapeDecoder<R> {
    /// Creates a decoder. `read` returns the next event if it arrives within the timeout. Without a
    /// timeout it blocks, and `None` means the end of input.
    pub(crate) const fn new(read: R) -> Self {
        Self { read, ahead: None }
    }

    /// Reads the rest of a sequence after `ESC [` (ECMA-48, 5.4). Only navigation keys are decoded;
    /// other sequences are dropped, which is harmless.
    fn rest(&mut self) -> Option<KeyCode> {
        let mut numbers = String::new();
        loop {
            let event = (self.read)(Some(SEQUENCE_TIMEOUT))?;
            match code(&event) {
                Some(KeyCode::Char(part @ ' '..='?')) => numbers.push(part),
                Some(KeyCode::Char(last @ '@'..='~')) => return navigation_key(&numbers, last),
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
            let next = (self.read)(Some(SEQUENCE_TIMEOUT));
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

fn navigation_key(numbers: &str, last: char) -> Option<KeyCode> {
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

    /// Decodes simulated input, in which `^` is Esc and a space is a pause.
    fn decode(typed: &str) -> Vec<KeyCode> {
        let mut typed = typed.chars();
        let read = |within: Option<Duration>| {
            let key = match typed.find(|c| *c != ' ' || within.is_some())? {
                ' ' => return None,
                '^' => Esc,
                c => Char(c),
            };
            Some(Event::Key(key.into()))
        };
        EscapeDecoder::new(read)
            .filter_map(|event| code(&event))
            .collect()
    }

    #[test]
    fn split_cursor_key_is_reassembled() {
        assert_eq!(decode("y^[By"), [Char('y'), Down, Char('y')]);
        assert_eq!(decode("^[6~^[B"), [PageDown, Down]);
    }

    #[test]
    fn other_split_sequences_are_dropped() {
        // a click, a cursor key with Ctrl, and one that never ends
        assert_eq!(decode("^[<0;12;7Mq"), [Char('q')]);
        assert_eq!(decode("^[1;5Bq"), [Char('q')]);
        assert_eq!(decode("^[1 q"), [Char('q')]);
    }

    #[test]
    fn plain_escape_and_following_keys_are_kept() {
        assert_eq!(decode("^"), [Esc]);
        assert_eq!(decode("^^q"), [Esc, Esc, Char('q')]);
        assert_eq!(decode("^ [B"), [Esc, Char('['), Char('B')]);
        assert_eq!(decode("^^[B"), [Esc, Down]);
        assert_eq!(decode("^[^"), [Esc]);
    }
}
