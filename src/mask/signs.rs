//! One pass over a text that tells which patterns can match. Most texts have no sign of a secret,
//! and need none.

use std::sync::LazyLock;

use aho_corasick::{Anchored, automaton::Automaton, dfa::DFA};

use super::patterns::PATTERNS;
use crate::domain::secret_patterns::{name_endings, name_keywords, token_prefixes};

/// The bit of [`Sign::Name`]. The lower bits are the indexes of the patterns.
const NAME: u64 = 1 << 63;
/// The bit of [`Sign::Base64`].
const BASE64: u64 = 1 << 62;
/// Minimum length of base64 that may encode a secret with its name.
const SHORTEST_BASE64: usize = 24;

/// Something that a text must have for a pattern to match.
#[derive(Clone, Copy)]
pub(super) enum Sign {
    /// A word of the name of a secret.
    Name,
    /// A long run of base64.
    Base64,
    /// The start of a token of a known service.
    Token,
    /// One of these strings, in any case.
    Any(&'static [&'static str]),
}

/// A string to search for.
struct Needle {
    text: &'static str,
    bit: u64,
    /// Whether it counts only at the end of a word: `pat` does not in `path`.
    ends_word: bool,
}

static SEARCH: LazyLock<Option<(DFA, Vec<Needle>)>> = LazyLock::new(|| {
    let needle = |bit, ends_word| {
        move |text| Needle {
            text,
            bit,
            ends_word,
        }
    };
    let mut needles: Vec<Needle> = name_keywords().map(needle(NAME, false)).collect();
    needles.extend(name_endings().map(needle(NAME, true)));
    for (index, (_, sign, _)) in PATTERNS.iter().enumerate() {
        let needle = needle(1 << index, false);
        match sign {
            Sign::Name | Sign::Base64 => {}
            Sign::Token => needles.extend(token_prefixes().map(needle)),
            Sign::Any(texts) => needles.extend(texts.iter().copied().map(needle)),
        }
    }
    let automaton = DFA::builder()
        .ascii_case_insensitive(true)
        .prefilter(false)
        .build(needles.iter().map(|needle| needle.text));
    Some((automaton.ok()?, needles))
});

/// The signs that a text has.
#[derive(Clone, Copy)]
pub(super) struct Signs(u64);

impl Signs {
    /// Scans a text, without allocating.
    pub(super) fn of(text: &str) -> Self {
        Self(scan(text.as_bytes()).unwrap_or(u64::MAX))
    }

    pub(super) const fn is_empty(self) -> bool {
        self.0 == 0
    }

    /// Whether the text may have the name of a secret.
    pub(super) const fn has_name(self) -> bool {
        self.0 & NAME != 0
    }

    /// Whether the pattern at this index, which needs this sign, can match.
    pub(super) const fn allow(self, index: usize, sign: Sign) -> bool {
        let bit = match sign {
            Sign::Name => NAME,
            Sign::Base64 => BASE64,
            Sign::Token | Sign::Any(_) => 1 << index,
        };
        self.0 & bit != 0
    }
}

fn scan(bytes: &[u8]) -> Option<u64> {
    let (automaton, needles) = SEARCH.as_ref()?;
    let mut state = automaton.start_state(Anchored::No).ok()?;
    let mut found = 0;
    let mut run = 0;
    for (at, byte) in bytes.iter().enumerate() {
        state = automaton.next_state(Anchored::No, state, *byte);
        if automaton.is_match(state) {
            let continues = bytes.get(at + 1).is_some_and(|next| {
                next.is_ascii_lowercase() || next.is_ascii_uppercase() && byte.is_ascii_uppercase()
            });
            for nth in 0..automaton.match_len(state) {
                let needle = &needles[automaton.match_pattern(state, nth).as_usize()];
                if !(needle.ends_word && continues) {
                    found |= needle.bit;
                }
            }
        }
        let is_base64 = byte.is_ascii_alphanumeric() || matches!(byte, b'+' | b'/');
        run = if is_base64 { run + 1 } else { 0 };
        // Digests and paths are as long, but have no capitals.
        if run >= SHORTEST_BASE64 && byte.is_ascii_uppercase()
            || run == SHORTEST_BASE64 && bytes[at + 1 - run..at].iter().any(u8::is_ascii_uppercase)
        {
            found |= BASE64;
        }
    }
    Some(found)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_pattern_has_a_bit_of_its_own() {
        assert!(PATTERNS.len() <= BASE64.trailing_zeros() as usize);
    }

    #[test]
    fn everyday_messages_have_no_sign() {
        for text in [
            "Successfully assigned media/plex-5d9f8b6c5d-x2v4k to worker1",
            "Back-off restarting failed container web in pod web-0_shop",
            "Readiness probe failed: Get \"http://10.0.0.7:8080/ready\": connection refused",
            "level=info msg=stopping path=/var/lib/application/storage/index PATH=/bin",
        ] {
            assert!(Signs::of(text).is_empty(), "{text}");
        }
        for name in ["dbPw", "GITHUB_PAT", "keyData", "apikeys", "PGPASSWORD"] {
            assert!(Signs::of(name).has_name(), "{name}");
        }
    }
}
