//! Detects whether the terminal has a light background. The terminal is queried for its background
//! colour without waiting for the response, which arrives among the key events and is filtered out
//! of them.

use std::time::Duration;

use crossterm::event::{KeyCode, KeyEvent, KeyModifiers};
use tokio::time::Instant;

/// The background colour query (OSC 11).
pub(super) const QUERY: &str = "\x1b]11;?\x1b\\";
/// Maximum time to wait for the start of the response.
const TIMEOUT: Duration = Duration::from_secs(2);
/// Maximum length of a response.
const MAX_RESPONSE_LEN: usize = 40;

/// Filters the terminal's response out of the key events.
pub(super) struct ResponseFilter {
    /// Deadline for the start of the response; `None` if no response is expected.
    deadline: Option<Instant>,
    /// The part of the response received so far.
    part: Option<String>,
}

/// The classification of a key event.
#[derive(Debug, PartialEq, Eq)]
pub(crate) enum Filtered {
    /// A key that the user pressed.
    Key(KeyEvent),
    /// A part of the response.
    Part,
    /// The end of the response: whether the background is light, if it could be parsed.
    Response(Option<bool>),
}

impl ResponseFilter {
    /// Creates a filter that expects a response only if the query was sent.
    pub(super) fn new(queried: bool) -> Self {
        Self {
            deadline: queried.then(|| Instant::now() + TIMEOUT),
            part: None,
        }
    }

    /// Classifies a key event.
    pub(super) fn classify(&mut self, key: KeyEvent) -> Filtered {
        let Some(deadline) = self.deadline else {
            return Filtered::Key(key);
        };
        let alt = key.modifiers.contains(KeyModifiers::ALT);
        let control = key.modifiers.contains(KeyModifiers::CONTROL);
        let Some(part) = &mut self.part else {
            // `ESC ]` arrives as Alt+`]`
            if alt && key.code == KeyCode::Char(']') && Instant::now() < deadline {
                self.part = Some(String::new());
                return Filtered::Part;
            }
            return Filtered::Key(key);
        };
        match key.code {
            // the response ends with `ESC \` or BEL
            KeyCode::Char('\\') if alt => {}
            KeyCode::Char('g') if control => {}
            KeyCode::Char(c) if !alt && !control && part.len() < MAX_RESPONSE_LEN => {
                part.push(c);
                return Filtered::Part;
            }
            // not a response after all: the user pressed this key
            _ => {
                *self = Self::new(false);
                return Filtered::Key(key);
            }
        }
        let light = is_light(part);
        *self = Self::new(false);
        Filtered::Response(light)
    }
}

/// Parses `11;rgb:ffff/ffff/ffff`. Each component has one to four digits.
fn is_light(response: &str) -> Option<bool> {
    let colour = response.strip_prefix("11;")?;
    let colour = colour
        .strip_prefix("rgb:")
        .or_else(|| colour.strip_prefix("rgba:"))?;
    let share = |digits: &str| {
        let max = 16_u32.checked_pow(u32::try_from(digits.len()).ok()?)? - 1;
        let value = u32::from_str_radix(digits, 16).ok()?;
        (max > 0).then(|| f64::from(value) / f64::from(max))
    };
    let shares: Vec<f64> = colour
        .split('/')
        .take(3)
        .map(share)
        .collect::<Option<_>>()?;
    let [red, green, blue] = shares[..] else {
        return None;
    };
    Some(0.2126 * red + 0.7152 * green + 0.0722 * blue > 0.5)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn plain(c: char) -> KeyEvent {
        KeyEvent::new(KeyCode::Char(c), KeyModifiers::NONE)
    }

    fn alt(c: char) -> KeyEvent {
        KeyEvent::new(KeyCode::Char(c), KeyModifiers::ALT)
    }

    #[test]
    fn response_is_filtered_out_and_keys_pass() {
        let mut listener = ResponseFilter::new(true);
        assert_eq!(listener.classify(plain('1')), Filtered::Key(plain('1')));
        assert_eq!(listener.classify(alt(']')), Filtered::Part);
        for c in "11;rgb:fafa/fafa/fafa".chars() {
            assert_eq!(listener.classify(plain(c)), Filtered::Part);
        }
        assert_eq!(listener.classify(alt('\\')), Filtered::Response(Some(true)));
        assert_eq!(listener.classify(alt(']')), Filtered::Key(alt(']')));
    }

    #[test]
    fn nothing_is_filtered_without_a_query() {
        let mut listener = ResponseFilter::new(false);
        assert_eq!(listener.classify(alt(']')), Filtered::Key(alt(']')));
    }

    #[test]
    fn key_that_interrupts_a_response_passes() {
        let mut listener = ResponseFilter::new(true);
        assert_eq!(listener.classify(alt(']')), Filtered::Part);
        let key = KeyEvent::new(KeyCode::Down, KeyModifiers::NONE);
        assert_eq!(listener.classify(key), Filtered::Key(key));
        assert_eq!(listener.classify(plain('q')), Filtered::Key(plain('q')));
    }

    #[test]
    fn colours_are_light_or_dark() {
        assert_eq!(is_light("11;rgb:ff/ff/ff"), Some(true));
        assert_eq!(is_light("11;rgb:1818/1818/1c1c"), Some(false));
        assert_eq!(is_light("11;rgba:0000/0000/0000/ffff"), Some(false));
        assert_eq!(is_light("10;rgb:ff/ff/ff"), None);
        assert_eq!(is_light("11;rgb:ff/ff"), None);
        assert_eq!(is_light("11;rgb:xx/ff/ff"), None);
    }
}
