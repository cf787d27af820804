//! Reads a text file that a person saved, and encodes a new text in the same way.
//!
//! A file is UTF-8, unless its byte order mark says that it is UTF-16. [`replace`] writes any file
//! in one step.

mod atomic;

use std::{borrow::Cow, io, iter, path::Path};

use encoding_rs::{Encoding, UTF_8, UTF_16BE, UTF_16LE};

pub(crate) use atomic::{Mode, Staged, replace};

const EXPECTED: &str = "expected text in UTF-8, or in UTF-16 with a byte order mark";

/// The first place at which a file is not text.
#[derive(Clone, Copy, Debug, thiserror::Error)]
pub(crate) enum NotText {
    #[error("line {line}: an invalid character: {EXPECTED}")]
    Invalid { line: usize },
    #[error("line {line}: a NUL character: {EXPECTED}")]
    Nul { line: usize },
}

impl From<NotText> for io::Error {
    fn from(error: NotText) -> Self {
        Self::new(io::ErrorKind::InvalidData, error)
    }
}

/// The result of [`decode_lossy`].
pub(crate) struct Decoded<'a> {
    /// It has no byte order mark, and its lines end in LF.
    pub text: Cow<'a, str>,
    /// The first bytes that were replaced with U+FFFD.
    pub error: Option<NotText>,
}

/// Reads a text. It has no byte order mark, and its lines end in LF.
pub(crate) fn read(path: &Path) -> io::Result<String> {
    decode(&std::fs::read(path)?)
}

/// Like [`read`], for the bytes of a file.
pub(crate) fn decode(bytes: &[u8]) -> io::Result<String> {
    let Decoded { text, error } = decode_lossy(bytes);
    // UTF-16 without a mark is often valid UTF-8, with a NUL beside each letter.
    if let Some((before, _)) = text.split_once('\0') {
        let line = line_after(before);
        return Err(NotText::Nul { line }.into());
    }
    match error {
        Some(error) => Err(error.into()),
        None => Ok(text.into_owned()),
    }
}

/// Decodes a file that is never written back, and whose other lines are of use after an error.
/// It does not copy valid UTF-8 with LF.
pub(crate) fn decode_lossy(bytes: &[u8]) -> Decoded<'_> {
    let (mut text, _, has_errors) = UTF_8.decode(bytes);
    // A tool may add a second mark, and `copy` on Windows ends a file with Ctrl-Z.
    let trimmed = text
        .trim_start_matches('\u{feff}')
        .trim_end_matches('\u{1a}');
    if trimmed.len() < text.len() {
        text = trimmed.to_owned().into();
    }
    Decoded {
        text: with_line_feeds(text),
        error: has_errors.then(|| first_invalid(bytes)),
    }
}

fn first_invalid(bytes: &[u8]) -> NotText {
    // No valid text grows more than this.
    let mut valid = String::with_capacity(bytes.len() / 2 * 3 + 8);
    let mut decoder = UTF_8.new_decoder();
    let _ = decoder.decode_to_string_without_replacement(bytes, &mut valid, true);
    let line = line_after(&with_line_feeds(valid.into()));
    NotText::Invalid { line }
}

fn line_after(text: &str) -> usize {
    text.matches('\n').count() + 1
}

/// Turns CRLF and CR into LF. A file that was converted twice has CR CR LF.
fn with_line_feeds(text: Cow<'_, str>) -> Cow<'_, str> {
    if memchr::memchr(b'\r', text.as_bytes()).is_none() {
        return text;
    }
    let mut converted = String::with_capacity(text.len());
    let mut rest = &*text;
    while let Some(at) = memchr::memchr(b'\r', rest.as_bytes()) {
        let (line, end) = rest.split_at(at);
        converted.push_str(line);
        rest = end.trim_start_matches('\r');
        if !rest.starts_with('\n') {
            converted.extend(iter::repeat_n('\n', end.len() - rest.len()));
        }
    }
    (converted + rest).into()
}

/// Whether a file has a NUL and no byte order mark. This is much faster than decoding it.
pub(crate) fn is_binary(bytes: &[u8]) -> bool {
    Encoding::for_bom(bytes).is_none() && memchr::memchr(0, bytes).is_some()
}

/// Returns the byte order mark that a file lacks if it starts like UTF-16. The decoder does not
/// guess; this is for callers that would otherwise pass over the file in silence.
pub(crate) fn missing_mark(bytes: &[u8]) -> Option<&'static [u8]> {
    match bytes {
        [b'\t'..=0xff, 0, ..] => Some(b"\xff\xfe"),
        [0, b'\t'..=0xff, ..] => Some(b"\xfe\xff"),
        _ => None,
    }
}

/// Encodes a text whose lines end in LF with the encoding, the byte order mark and the commonest
/// line ending of `original`, which [`decode`] has accepted.
pub(crate) fn encode_like(original: &[u8], text: &str) -> Vec<u8> {
    let mark_length = Encoding::for_bom(original).map_or(0, |(_, length)| length);
    [&original[..mark_length], &encode(original, text)].concat()
}

/// Encodes lines to append to `original`. An editor may have left its last line open.
///
/// # Errors
/// When `original` cannot be decoded, because the file would then mix two encodings.
pub(crate) fn continuation(original: &[u8], lines: &str) -> io::Result<Vec<u8>> {
    decode(original)?;
    let (old, ..) = UTF_8.decode(original);
    let is_open = !old.is_empty() && !old.ends_with(['\n', '\r']);
    let line_end = if is_open { "\n" } else { "" };
    Ok(encode(original, &format!("{line_end}{lines}")))
}

fn encode(original: &[u8], text: &str) -> Vec<u8> {
    let (old, encoding, _) = UTF_8.decode(original);
    let line_end = match (old.matches("\r\n").count(), old.matches('\n').count()) {
        (_, 0) if old.contains('\r') => "\r",
        (crlf, all) if crlf * 2 > all => "\r\n",
        _ => "\n",
    };
    let text = text.replace('\n', line_end);
    // encoding_rs has no encoder for UTF-16.
    if encoding == UTF_16LE {
        text.encode_utf16().flat_map(u16::to_le_bytes).collect()
    } else if encoding == UTF_16BE {
        text.encode_utf16().flat_map(u16::to_be_bytes).collect()
    } else {
        text.into_bytes()
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    const TEXT: &str = "# Zoë’s €\n\na = 1\n";

    #[test]
    fn every_encoding_and_line_end_gives_the_same_text() {
        for end in ["\n", "\r\n", "\r", "\r\r\n"] {
            let plain = TEXT.replace('\n', end);
            let marked = format!("\u{feff}{plain}");
            let wide =
                |unit: fn(u16) -> [u8; 2]| Vec::from_iter(marked.encode_utf16().flat_map(unit));
            for bytes in [
                plain.as_bytes().to_vec(),
                marked.as_bytes().to_vec(),
                wide(u16::to_le_bytes),
                wide(u16::to_be_bytes),
            ] {
                assert_eq!(decode(&bytes).unwrap(), TEXT, "{bytes:?}");
                if end != "\r\r\n" {
                    assert_eq!(encode_like(&bytes, TEXT), bytes);
                }
            }
        }
        assert_eq!(decode(b"a\r\n\x1a").unwrap(), "a\n");
        assert_eq!(decode(b"").unwrap(), "");
    }

    #[test]
    fn what_is_not_text_is_refused_with_its_line() {
        for (bytes, cause) in [
            (&b"a\nb\0"[..], "a NUL"),
            (b"\n\0a\0", "a NUL"),
            (b"\xff\xfe\n\0a", "an invalid"),
            (b"\xff\xfe\n\0\0\xd8a\0", "an invalid"),
            (b"a\r\n# Zo\xeb\x92s \x80\r\n", "an invalid"),
            // The first line has a valid U+FFFD.
            (b"\xef\xbf\xbd\r\xeb", "an invalid"),
        ] {
            let error = decode(bytes).unwrap_err().to_string();
            assert!(error.starts_with(&format!("line 2: {cause}")), "{error}");
        }
    }

    proptest! {
        #[test]
        fn any_file_is_refused_or_readable_after_appending(
            mark in prop::sample::select(vec![&b""[..], b"\xef\xbb\xbf", b"\xff\xfe", b"\xfe\xff"]),
            body in prop::collection::vec(prop::sample::select(b"\0\r\na\x1a\xc3\xa9\xd8".to_vec()), 0..8),
        ) {
            let original = [mark, &body].concat();
            let added = continuation(&original, "Zoë\n");
            prop_assert_eq!(added.is_ok(), decode(&original).is_ok());
            if let Ok(added) = added {
                let whole = decode(&[&original[..], &added].concat()).unwrap();
                prop_assert!(whole.starts_with(&decode(&original).unwrap()));
                prop_assert_eq!(whole.lines().last(), Some("Zoë"));
            }
        }
    }
}
