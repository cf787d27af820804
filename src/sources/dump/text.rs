//! Decodes a file however an editor, a terminal or Windows saved it.

use std::borrow::Cow;

use crate::text::without_escapes;

/// Returns the text of a file with LF line ends, and without byte order marks and terminal colours.
/// `oc get … > file` produces UTF-16 in Windows PowerShell.
pub(super) fn decode(body: &[u8]) -> Cow<'_, str> {
    let text = match body {
        [0xff, 0xfe, ..] | [1..=0x7f, 0, 1..=0x7f, 0, ..] => utf16(body, u16::from_le_bytes).into(),
        [0xfe, 0xff, ..] | [0, 1..=0x7f, 0, 1..=0x7f, ..] => utf16(body, u16::from_be_bytes).into(),
        _ => str::from_utf8(body).map_or_else(|_| with_latin1(body).into(), Cow::Borrowed),
    };
    // 0xef is the first byte of a byte order mark.
    match memchr::memchr3(b'\r', 0x1b, 0xef, text.as_bytes()) {
        Some(_) => plain(&without_escapes(&text)).into(),
        None => text,
    }
}

fn utf16(body: &[u8], unit: fn([u8; 2]) -> u16) -> String {
    let units = body.as_chunks().0.iter().copied().map(unit);
    let decoded = char::decode_utf16(units);
    decoded
        .map(|unit| unit.unwrap_or(char::REPLACEMENT_CHARACTER))
        .collect()
}

/// Decodes UTF-8, and other bytes as the letters that Latin-1 and Windows-1252 have in common.
fn with_latin1(body: &[u8]) -> String {
    let mut text = String::with_capacity(body.len());
    for chunk in body.utf8_chunks() {
        text.push_str(chunk.valid());
        text.extend(chunk.invalid().iter().map(|byte| match byte {
            0xa0.. => char::from(*byte),
            _ => char::REPLACEMENT_CHARACTER,
        }));
    }
    text
}

fn plain(mut rest: &str) -> String {
    let mut text = String::with_capacity(rest.len());
    while let Some(at) = memchr::memchr3(b'\r', 0x1b, 0xef, rest.as_bytes()) {
        text.push_str(&rest[..at]);
        let mut after = rest[at..].chars();
        match after.next() {
            Some('\r') if after.as_str().starts_with(['\r', '\n']) => {}
            Some('\r') => text.push('\n'),
            // Each of several concatenated files may start with a mark.
            Some('\u{feff}') if text.is_empty() || text.ends_with(['\n', '}']) => {}
            other => text.extend(other),
        }
        rest = after.as_str();
    }
    text + rest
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
