//! Prepares the text of a file for the parsers.

use std::borrow::Cow;

use crate::{
    text::without_escapes,
    text_file::{self, Decoded},
};

/// Decodes a file, and removes what a terminal or `cat` has left in it. One invalid byte does not
/// cost the other objects of a large file.
pub(super) fn decode(body: &[u8]) -> Decoded<'_> {
    let mut decoded = text_file::decode_lossy(body);
    if let Cow::Owned(plain) = without_escapes(&decoded.text) {
        decoded.text = plain.into();
    }
    // Each of several concatenated files may start with a byte order mark.
    if memchr::memmem::find(decoded.text.as_bytes(), "\u{feff}".as_bytes()).is_some() {
        let text = decoded.text.replace("\n\u{feff}", "\n");
        decoded.text = text.replace("}\u{feff}", "}").into();
    }
    decoded
}

/// Counts leading spaces, eight bytes at a time, because a dump can contain hundreds of millions.
pub(super) fn spaces(text: &[u8]) -> usize {
    let (words, rest) = text.as_chunks::<8>();
    for (nth, word) in words.iter().enumerate() {
        let others = u64::from_le_bytes(*word) ^ u64::from_le_bytes([b' '; 8]);
        if others != 0 {
            return nth * 8 + others.trailing_zeros() as usize / 8;
        }
    }
    words.len() * 8 + rest.iter().take_while(|byte| **byte == b' ').count()
}
