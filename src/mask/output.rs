//! Masks the output of a typed command by its structure: YAML, JSON and `describe` put a secret on
//! another line than its name, and a template prints it without any.

use std::borrow::Cow;

use base64::{Engine, engine::general_purpose::STANDARD};
use serde_json::{Value, json};

use super::{
    LogMasker, MASK, SECRET_FIELDS, command::names_secret, line::column, mask_config_value,
    mask_fields,
};
use crate::{
    domain::{INLINE_MASK, secret_patterns::Sensitivity},
    text::without_escapes,
};

/// Parts of a command after which it selects values to print without their names.
const SELECTORS: [&str; 7] = [
    "jsonpath",
    "go-template",
    "--template",
    "custom-columns",
    " jq ",
    " yq ",
    "printenv ",
];

/// Maximum number of bytes of a folded string that are held back.
const LONGEST_FOLDED: usize = 4 << 20;

/// Masks the lines of one output, in order.
#[derive(Default)]
pub(crate) struct OutputMasker {
    /// Whether the command names Secrets.
    names_secret: bool,
    /// Whether any line may be a secret without a name.
    hides_all: bool,
    /// Whether the last `kind` was Secret.
    is_in_secret: bool,
    /// The column of the open `data` field, and whether all its values are secret.
    data: Option<(usize, bool)>,
    /// The column of the keys in `data`. Deeper lines belong to their files.
    keys: Option<usize>,
    /// The column of the field whose masked value may continue on deeper lines.
    hidden: Option<usize>,
    /// The key whose value `describe` is printing below `----`.
    section: Option<Sensitivity>,
    /// The key on the last line, if it had no value.
    key: Option<String>,
    /// The lines so far of a quoted string that YAML has folded.
    folded: Option<String>,
    /// Finds the secrets that any text may have.
    text: LogMasker,
}

impl OutputMasker {
    /// Returns the masker for the standard output of a command.
    pub(crate) fn stdout(command: &str) -> Self {
        Self {
            hides_all: prints_bare_secret(command),
            ..Self::stderr(command)
        }
    }

    /// Returns the masker for the standard error of a command.
    pub(crate) fn stderr(command: &str) -> Self {
        Self {
            names_secret: names_secret(command),
            ..Self::default()
        }
    }

    /// Masks the next line. The lines of a folded string are held back, and returned with its last.
    pub(crate) fn mask(&mut self, line: &str) -> Option<String> {
        let line = without_escapes(line);
        let Some(folded) = &mut self.folded else {
            if self.opens_folded(&line) {
                self.folded = Some(line.into_owned());
                return None;
            }
            return Some(self.mask_line(&line));
        };
        if !line.trim().is_empty() && indentation(&line) <= column(folded) {
            let lines = [self.finish(), self.mask(&line)].into_iter().flatten();
            return Some(lines.collect::<Vec<_>>().join("\n"));
        }
        folded.extend(["\n", &line]);
        (folded.len() > LONGEST_FOLDED).then(|| self.finish())?
    }

    /// Returns the lines that are held back. A string with a secret is written on one line.
    pub(crate) fn finish(&mut self) -> Option<String> {
        let folded = self.folded.take()?;
        let (_, value) = field(&folded[column(&folded)..])?;
        let start = &folded[..folded.len() - value.len()];
        // The output may end inside the string.
        let parse = |text: &str| crate::yaml::value(&format!("a: {text}")).ok();
        let parsed = parse(value).or_else(|| parse(&format!("{value} {}", &value[..1])));
        let Some(text) = parsed.as_ref().and_then(|parsed| parsed["a"].as_str()) else {
            let lines = folded.lines().map(|line| self.mask_line(line));
            return Some(lines.collect::<Vec<_>>().join("\n"));
        };
        let unfolded = format!("{start}{}", Value::from(text));
        let masked = self.mask_line(&unfolded);
        Some(if masked == unfolded { folded } else { masked })
    }

    /// Whether a line starts a quoted string and does not end it.
    fn opens_folded(&self, line: &str) -> bool {
        let start = column(line);
        let is_yaml = start > 0
            && self.section.is_none()
            && !line.starts_with('+')
            && !line.starts_with("-  ");
        is_yaml
            && field(&line[start..]).is_some_and(|(_, value)| {
                value.starts_with(['"', '\''])
                    && (value.ends_with("\\\"")
                        || !value.trim_end_matches(',').ends_with(&value[..1]))
            })
    }

    fn mask_line(&mut self, line: &str) -> String {
        let (margin, content) = line.split_at(column(line));
        let content = content.trim_end();
        if content.is_empty() {
            self.section = self.section.and(Some(Sensitivity::Plain));
            return self.text.mask(line);
        }
        if self.hides_all {
            return MASK.into();
        }
        let masked = self.mask_content(margin.len(), content);
        let masked = masked.or_else(|| self.mask_echo(content));
        let masked = masked.map_or_else(|| line.to_owned(), |masked| format!("{margin}{masked}"));
        // A file in one string was masked without its escapes, which would mislead the patterns.
        let is_file = self.keys == Some(margin.len())
            && field(content).is_some_and(|(_, value)| unquoted(value).contains('\n'));
        if is_file {
            masked
        } else {
            self.text.mask(&masked)
        }
    }

    /// Returns `None` if the line stays as it is.
    fn mask_content(&mut self, column: usize, content: &str) -> Option<String> {
        self.hidden = self.hidden.filter(|start| column > *start);
        self.data = self.data.filter(|(start, _)| column > *start);
        self.keys = self.data.and(self.keys.or(Some(column)));
        // `describe` underlines the keys of a ConfigMap.
        match (self.key.take(), content) {
            (Some(key), "----") => {
                self.section = Some(Sensitivity::of(&key));
                self.text = LogMasker::of_file(&key);
                return None;
            }
            (_, "BinaryData") => (self.section, self.text) = Default::default(),
            _ => {}
        }
        let is_hidden =
            self.hidden.is_some() || self.section.is_some_and(|name| name.hides(content));
        if is_hidden {
            return Some(requoted(content, INLINE_MASK));
        }
        let is_in_secret_data = self.data.is_some_and(|(_, is_secret)| is_secret);
        if self.keys.is_some_and(|keys| column > keys) && !is_in_secret_data {
            return None;
        }
        if let Some((key, value)) = field(content) {
            if value.starts_with(['[', '{']) && value.len() > 2 && !is_in_secret_data {
                return None;
            }
            let masked = self.mask_field(column, key, &unquoted(value))?;
            let start = &content[..content.len() - value.len()];
            return Some(format!("{start}{}", requoted(value, &masked)));
        }
        content
            .starts_with(['{', '['])
            .then(|| masked_value("", content))?
    }

    /// Returns the masked value of a field, or `None` if it has no secret.
    fn mask_field(&mut self, column: usize, key: &str, value: &str) -> Option<String> {
        let is_in_secret_data = self.data.is_some_and(|(_, is_secret)| is_secret);
        match value {
            "" | "{" if self.data.is_none() && SECRET_FIELDS.contains(&key) => {
                let is_secret = self.names_secret || self.is_in_secret || key != "data";
                self.data = Some((column, is_secret));
                return None;
            }
            "" | "{" | "[" | "{}" | "[]" | "null" => {
                self.key = Some(key.into());
                return None;
            }
            _ if value.starts_with(['|', '>']) && value.len() <= 3 => {
                if is_in_secret_data || key == "userData" {
                    self.hidden = Some(column);
                }
                return None;
            }
            _ => {}
        }
        if key == "kind" {
            self.is_in_secret = value == "Secret";
        }
        // kubectl prints `data` before `kind`, so a Secret from a file is known only by its base64.
        let is_hidden = is_in_secret_data || (self.data.is_some() && is_encoded_text(value));
        let masked = if is_hidden {
            MASK.to_owned()
        } else if self.data.is_some() {
            let masked = mask_config_value(key, value);
            (masked != value).then(|| masked.into_owned())?
        } else if column > 0 {
            masked_value(key, value)?
        } else {
            // It may be a sentence, such as `token: connection refused`.
            return None;
        };
        if masked != MASK {
            return Some(masked);
        }
        self.hidden = Some(column);
        Some(INLINE_MASK.into())
    }

    /// Masks the rest of a line that quotes a Secret, as the error for an invalid patch does.
    fn mask_echo(&self, content: &str) -> Option<String> {
        if !self.names_secret {
            return None;
        }
        let starts = SECRET_FIELDS.iter().flat_map(|name| {
            content.match_indices(*name).filter_map(|(at, name)| {
                let rest = content[at + name.len()..].trim_start_matches(['\\', '"']);
                let rest = rest.strip_prefix(':')?.trim_start();
                let values = rest
                    .strip_prefix("map[")
                    .or_else(|| rest.strip_prefix('{'))?;
                let is_field = !content[..at].ends_with(char::is_alphabetic);
                (is_field && values.len() > 2).then_some(content.len() - values.len())
            })
        });
        Some(format!("{}{INLINE_MASK}", &content[..starts.min()?]))
    }
}

/// Whether a command may print a secret without the name by which it could be recognized.
fn prints_bare_secret(command: &str) -> bool {
    let is_secret = names_secret(command);
    // The manifest that `extract` is given may name a Secret.
    let from_file = command.contains(" extract ")
        && (command.contains(" -f") || command.contains("--filename"));
    if (is_secret || from_file) && (command.contains("--to=-") || command.contains("--to -")) {
        return true;
    }
    let resolves_variables = command.contains(" env ") && command.contains("--resolve");
    if resolves_variables || command.contains(" view-secret") {
        return true;
    }
    let starts = SELECTORS.iter().filter_map(|part| command.find(part));
    // Any filter can remove the `data:` above a value.
    let prints_values = is_secret && (command.contains("yaml") || command.contains("json"));
    let pipe = if prints_values {
        command.find('|')
    } else {
        None
    };
    let Some(start) = starts.chain(pipe).min() else {
        return false;
    };
    let selection = &command[start..];
    let words = || selection.split(|c: char| !c.is_alphanumeric() && !"_-".contains(c));
    let has = |wanted: &[&str]| words().any(|word| wanted.contains(&word));
    if is_secret {
        !has(&["metadata", "type"]) || has(&["data", "stringData", "annotations"])
    } else {
        words().any(|word| Sensitivity::of(word) == Sensitivity::Secret)
            || (has(&["env"]) && has(&["value"]) && !selection.contains("=="))
    }
}

fn indentation(line: &str) -> usize {
    line.len() - line.trim_start().len()
}

/// Splits a line of YAML or JSON into its key and its value.
fn field(content: &str) -> Option<(&str, &str)> {
    let whole = || Some((content.strip_suffix(':')?, ""));
    let (key, value) = content.split_once(": ").or_else(whole)?;
    let key = key.trim_matches('"');
    (!key.contains([' ', '"', '{', '['])).then(|| (key, value.trim_start()))
}

/// Returns the text of a scalar.
fn unquoted(value: &str) -> Cow<'_, str> {
    let bare = value.trim_end_matches(',');
    match serde_json::from_str::<String>(bare) {
        Ok(text) => text.into(),
        Err(_) => bare.trim_matches('\'').into(),
    }
}

/// Writes a text in the style of the scalar that it replaces.
fn requoted(original: &str, text: &str) -> String {
    let comma = if original.ends_with(',') { "," } else { "" };
    if original.starts_with('"') {
        format!("{}{comma}", Value::from(text))
    } else {
        format!("{text}{comma}")
    }
}

/// Masks a value as that of a field in an object. Returns `None` if it has no secret.
fn masked_value(key: &str, value: &str) -> Option<String> {
    let mut object = json!({key: value});
    mask_fields(&mut object);
    let masked = object[key].as_str().filter(|masked| *masked != value);
    masked.map(str::to_owned)
}

fn is_encoded_text(value: &str) -> bool {
    let bytes = STANDARD.decode(value).unwrap_or_default();
    let is_text = |byte: &u8| byte.is_ascii_graphic() || byte.is_ascii_whitespace();
    bytes.len() >= 4 && bytes.iter().all(is_text)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn resolved_variables_are_hidden() {
        assert!(prints_bare_secret("oc set env deploy/web --list --resolve"));
        assert!(!prints_bare_secret("oc set env deploy/web --list"));
    }
}
