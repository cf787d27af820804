//! Normalizes the encoding and line endings of a file.

use std::borrow::Cow;

/// Removes the byte order mark and converts CRLF to LF. UTF-16, which `oc get … > file` produces in
/// Windows PowerShell, is converted to UTF-8.
pub(super) fn normalize(body: &[u8]) -> Cow<'_, [u8]> {
    let body = match body {
        [0xff, 0xfe, rest @ ..] => utf16_to_utf8(rest, u16::from_le_bytes).into(),
        [0xfe, 0xff, rest @ ..] => utf16_to_utf8(rest, u16::from_be_bytes).into(),
        [0xef, 0xbb, 0xbf, rest @ ..] | rest => Cow::from(rest),
    };
    let first = memchr::memchr(b'\n', &body).map_or(&[][..], |end| &body[..end]);
    if !first.ends_with(b"\r") {
        return body;
    }
    let lines = body.split_inclusive(|byte| *byte == b'\n');
    let mut converted = Vec::with_capacity(body.len());
    for line in lines {
        match line.strip_suffix(b"\r\n") {
            Some(line) => converted.extend(line.iter().chain(b"\n")),
            None => converted.extend(line),
        }
    }
    converted.into()
}

fn utf16_to_utf8(body: &[u8], unit: fn([u8; 2]) -> u16) -> Vec<u8> {
    let units: Vec<u16> = body.as_chunks().0.iter().copied().map(unit).collect();
    String::from_utf16_lossy(&units).into_bytes()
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
