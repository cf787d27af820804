//! Reads a text file that a person wrote, whichever way their editor saved it.

use std::{io, path::Path};

/// The characters of the bytes 0x80 to 0x9F in Windows-1252. All other bytes are their code point.
const WINDOWS_1252: &str = "€\u{81}‚ƒ„…†‡ˆ‰Š‹Œ\u{8d}Ž\u{8f}\u{90}‘’“”•–—˜™š›œ\u{9d}žŸ";

/// Reads UTF-8, UTF-16 or Windows-1252 text. The result has no byte order mark, and its lines end
/// in LF.
pub(crate) fn read(path: &Path) -> io::Result<String> {
    decode(&std::fs::read(path)?)
}

fn decode(bytes: &[u8]) -> io::Result<String> {
    let text = match bytes {
        // without a byte order mark, the zero byte of the first character tells the byte order
        [0xff, 0xfe, ..] | [1..=0xff, 0, ..] => utf16(bytes, u16::from_le_bytes)?,
        [0xfe, 0xff, ..] | [0, 1..=0xff, ..] => utf16(bytes, u16::from_be_bytes)?,
        _ => utf8_or_windows_1252(bytes),
    };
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
