//! Turns pasted text into one input line.

/// Maximum number of characters in a paste. A command that was cut would be another command.
const MAX_LENGTH: usize = 4000;

/// The reason why a paste is refused.
#[derive(Debug, thiserror::Error)]
pub(super) enum PasteError {
    #[error("nothing was pasted: the text has several commands; paste them one at a time")]
    SeveralCommands,
    #[error("nothing was pasted: the text has more than {MAX_LENGTH} characters")]
    TooLong,
}

/// Appends a paste to a filter or a search, with spaces for its line breaks.
pub(super) fn into_text(typed: &str, pasted: &str) -> Result<String, PasteError> {
    let pasted = normalize(pasted)?;
    Ok(typed.to_owned() + &pasted.trim_matches('\n').replace(['\n', '\t'], " "))
}

/// Appends a paste to a command, and joins its lines as a shell does.
pub(super) fn into_command(typed: &str, pasted: &str) -> Result<String, PasteError> {
    let text = typed.to_owned() + &normalize(pasted)?;
    let mut rest = text.chars().peekable();
    let mut line = String::new();
    let mut quote = None;
    let mut starts_word = true;
    let mut has_ended = false;
    while let Some(next) = rest.next() {
        match (next, quote) {
            ('\\', None | Some('"')) if rest.next_if_eq(&'\n').is_some() => continue,
            ('#', None) if starts_word => while rest.next_if(|next| *next != '\n').is_some() {},
            ('\n', None) if line.trim().is_empty() => line.clear(),
            ('\n', None) => {
                has_ended = !awaits_command(&line);
                line.push(' ');
            }
            (' ' | '\t', None) => line.push(' '),
            _ if has_ended => return Err(PasteError::SeveralCommands),
            ('\\', None | Some('"')) => {
                line.push(next);
                line.extend(rest.next());
            }
            ('\'' | '"', None) => {
                quote = Some(next);
                line.push(next);
            }
            _ => {
                quote = quote.filter(|open| *open != next);
                line.push(next);
            }
        }
        starts_word = next.is_ascii_whitespace();
    }
    Ok(line)
}

/// Whether a line ends with an operator after which a shell reads on.
fn awaits_command(line: &str) -> bool {
    let line = line.trim_end();
    let before = line.strip_suffix("&&").or_else(|| line.strip_suffix('|'));
    before.is_some_and(|before| !before.ends_with('\\'))
}

/// Writes each line break as LF, and drops the other control characters except tabs. Terminals
/// paste a line break as CR, and some send CRLF as it is.
fn normalize(pasted: &str) -> Result<String, PasteError> {
    if pasted.chars().count() > MAX_LENGTH {
        return Err(PasteError::TooLong);
    }
    let mut text = pasted.replace("\r\n", "\n").replace('\r', "\n");
    text.retain(|character| !character.is_control() || matches!(character, '\n' | '\t'));
    Ok(text)
}
