//! Notices that a server has cut a conversation to its context, by the tokens that it has counted.

use super::{Message, ModelError};

/// Prose has about five bytes in a token, and manifests and logs have fewer.
const MAX_BYTES_PER_TOKEN: usize = 6;
/// The smallest context that servers have by default.
const SMALLEST_CONTEXT: usize = 2048;

/// The size of the last round.
#[derive(Default)]
pub(super) struct Lengths {
    bytes: usize,
    tokens: usize,
}

impl Lengths {
    /// Fails if `tokens` are too few for the messages. These begin with those of the last round, so they
    /// have at least its tokens. Some servers count 0 for a prompt that they have cached.
    pub(super) fn check(&mut self, messages: &[Message], tokens: usize) -> Result<(), ModelError> {
        if tokens == 0 {
            return Ok(());
        }
        // A run of spaces can be one token.
        let words = messages
            .iter()
            .flat_map(|message| message.text().split_whitespace());
        let bytes: usize = words.map(|word| word.len() + 1).sum();
        let at_least = self.tokens + bytes.saturating_sub(self.bytes) / MAX_BYTES_PER_TOKEN;
        let fills_context = tokens >= SMALLEST_CONTEXT && tokens.is_power_of_two();
        if tokens < at_least || fills_context {
            return Err(ModelError::Truncated { tokens });
        }
        *self = Self { bytes, tokens };
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Whether two rounds of 9 kB and 5 kB more pass with these counts.
    fn passes(first: usize, second: usize) -> bool {
        let messages = [9000, 5000].map(|bytes| Message::User("x".repeat(bytes)));
        let mut lengths = Lengths::default();
        lengths.check(&messages[..1], first).is_ok() && lengths.check(&messages, second).is_ok()
    }

    #[test]
    fn a_count_that_lacks_the_first_round_or_fills_a_context_is_a_cut() {
        assert!(passes(2510, 3997) && passes(0, 0) && passes(2510, 0));
        assert!(!passes(2833, 2956), "the first message was dropped");
        assert!(!passes(2900, 4096), "the context is full");
        assert!(!passes(1000, 3997), "too few for the first round");
    }
}
