//! Reads a text file that a person wrote, whichever way their editor saved it, and encodes a new
//! text in the same way.

use std::{io, path::Path};

/// The characters of the bytes 0x80 to 0x9F in Windows-1252. All other bytes are their code point.
const WINDOWS_1252: &str = "€\u{81}‚ƒ„…†‡ˆ‰Š‹Œ\u{8d}Ž\u{8f}\u{90}‘’“”•–—˜™š›œ\u{9d}žŸ";

/// Reads UTF-8, UTF-16 or Windows-1252 text. The result has no byte order mark, and its lines end
/// in LF.
pub(crate) fn read(path: &Path) -> io::Result<String> {
    decode(&std::fs::read(path)?)
}

/// Like [`read`], for the bytes of a file.
pub(crate) fn decode(bytes: &[u8]) -> io::Result<String> {
    let encoding = Encoding::of(bytes);
    // A large binary file is refused at its first NUL, without decoding the rest.
    let end = match encoding {
        Encoding::Utf8 => memchr::memchr(0, bytes).map_or(bytes.len(), |at| at + 1),
        Encoding::Utf16Le | Encoding::Utf16Be => bytes.len(),
    };
    let text = encoding.decode(&bytes[..end])?;
    if let Some((before, _)) = text.split_once('\0') {
        return Err(invalid(before, "a NUL character"));
    }
    // `copy` on Windows ends a file with Ctrl-Z
    let text = text
        .trim_start_matches('\u{feff}')
        .trim_end_matches('\u{1a}');
    // a file that was converted twice has CR CR LF
    let text = text.replace("\r\r\n", "\n").replace("\r\n", "\n");
    Ok(text.replace('\r', "\n"))
}

/// Encodes a text whose lines end in LF with the encoding, the byte order mark and the commonest
/// line ending of `original`. Windows-1252, which lacks most characters, becomes UTF-8.
pub(crate) fn encode_like(original: &[u8], text: &str) -> Vec<u8> {
    encode(original, |old| {
        let mark = if old.starts_with('\u{feff}') {
            "\u{feff}"
        } else {
            ""
        };
        format!("{mark}{text}")
    })
}

/// Like [`encode_like`], for lines to append to `original`. An editor may have left its last line open.
pub(crate) fn continuation(original: &[u8], lines: &str) -> Vec<u8> {
    encode(original, |old| {
        let is_open =
            !old.trim_start_matches('\u{feff}').is_empty() && !old.ends_with(['\n', '\r']);
        format!("{}{lines}", if is_open { "\n" } else { "" })
    })
}

/// `text` makes the text to encode from that of `original`.
fn encode(original: &[u8], text: impl FnOnce(&str) -> String) -> Vec<u8> {
    let encoding = Encoding::of(original);
    let old = encoding.decode(original).unwrap_or_default();
    let line_end = match (old.matches("\r\n").count(), old.matches('\n').count()) {
        (_, 0) if old.contains('\r') => "\r",
        (crlf, all) if crlf * 2 > all => "\r\n",
        _ => "\n",
    };
    let text = text(&old).replace('\n', line_end);
    match encoding {
        Encoding::Utf8 => text.into_bytes(),
        Encoding::Utf16Le => text.encode_utf16().flat_map(u16::to_le_bytes).collect(),
        Encoding::Utf16Be => text.encode_utf16().flat_map(u16::to_be_bytes).collect(),
    }
}

#[derive(Clone, Copy)]
enum Encoding {
    /// UTF-8, in which invalid bytes are read as Windows-1252.
    Utf8,
    Utf16Le,
    Utf16Be,
}

impl Encoding {
    fn of(bytes: &[u8]) -> Self {
        match bytes {
            // without a byte order mark, the zero byte of the first character tells the byte order
            [0xff, 0xfe, ..] | [1..=0xff, 0, ..] => Self::Utf16Le,
            [0xfe, 0xff, ..] | [0, 1..=0xff, ..] => Self::Utf16Be,
            _ => Self::Utf8,
        }
    }

    fn decode(self, bytes: &[u8]) -> io::Result<String> {
        match self {
            Self::Utf8 => Ok(utf8_or_windows_1252(bytes)),
            Self::Utf16Le => utf16(bytes, u16::from_le_bytes),
            Self::Utf16Be => utf16(bytes, u16::from_be_bytes),
        }
    }
}

fn utf16(bytes: &[u8], unit: fn([u8; 2]) -> u16) -> io::Result<String> {
    let (units, rest) = bytes.as_chunks::<2>();
    let mut text = String::with_capacity(units.len());
    for character in char::decode_utf16(units.iter().copied().map(unit)) {
        match character {
            Ok(character) => text.push(character),
            Err(err) => return Err(invalid(&text, &err.to_string())),
        }
    }
    if rest.is_empty() {
        Ok(text)
    } else {
        Err(invalid(&text, "half a UTF-16 character"))
    }
}

fn utf8_or_windows_1252(bytes: &[u8]) -> String {
    let legacy = |byte: &u8| {
        let index = byte.checked_sub(0x80).map(usize::from);
        let special = index.and_then(|index| WINDOWS_1252.chars().nth(index));
        special.unwrap_or(char::from(*byte))
    };
    let mut text = String::with_capacity(bytes.len());
    for chunk in bytes.utf8_chunks() {
        text.push_str(chunk.valid());
        text.extend(chunk.invalid().iter().map(legacy));
    }
    text
}

/// Returns the error for something that was `found` after the text `before`.
fn invalid(before: &str, found: &str) -> io::Error {
    let line = before.matches('\n').count() + 1;
    let message = format!("line {line}: {found}: expected text in UTF-8 or UTF-16");
    io::Error::new(io::ErrorKind::InvalidData, message)
}

#[cfg(test)]
mod tests {
    use super::*;

    const TEXT: &str = "# Zoë’s €\na = 1\n";

    #[test]
    fn every_encoding_and_line_end_gives_the_same_text() {
        for mark in ["", "\u{feff}"] {
            for end in ["\n", "\r\n", "\r", "\r\r\n"] {
                let text = format!("{mark}{}", TEXT.replace('\n', end));
                let wide = |bytes: fn(u16) -> [u8; 2]| -> Vec<u8> {
                    text.encode_utf16().flat_map(bytes).collect()
                };
                let narrow = text.as_bytes().to_vec();
                for bytes in [narrow, wide(u16::to_le_bytes), wide(u16::to_be_bytes)] {
                    assert_eq!(decode(&bytes).unwrap(), TEXT, "{bytes:?}");
                    if end != "\r\r\n" {
                        assert_eq!(encode_like(&bytes, TEXT), bytes);
                    }
                }
            }
        }
        assert_eq!(
            decode(b"# Zo\xeb\x92s \x80\r\na = 1\r\n\x1a").unwrap(),
            TEXT
        );
        assert_eq!(decode(b"").unwrap(), "");
    }

    #[test]
    fn what_is_not_text_is_refused_with_its_line() {
        for bytes in [&b"a\nb\0"[..], b"\xff\xfe\n\0a", b"\xff\xfe\n\0\0\xd8a\0"] {
            let error = decode(bytes).unwrap_err().to_string();
            assert!(error.starts_with("line 2: "), "{error}");
        }
    }
}
