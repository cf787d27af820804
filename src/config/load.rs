//! Loads the configuration file. Errors include the line and column.

use std::path::{Path, PathBuf};

use super::Config;

/// An error in loading the configuration.
#[derive(Debug, thiserror::Error)]
pub enum ConfigError {
    /// The file cannot be read.
    #[error("{path}: {why}")]
    Read {
        /// File.
        path: PathBuf,
        /// The I/O error.
        why: std::io::Error,
    },
    /// The contents are invalid.
    #[error("{path}:{line}:{column}: {field}{why}", field = if field.is_empty() { String::new() } else { format!("field `{field}`: ") })]
    Value {
        /// File.
        path: PathBuf,
        /// Line, from 1.
        line: usize,
        /// Column in characters, from 1.
        column: usize,
        /// Field name; empty if the line has none.
        field: String,
        /// The problem and the expected value.
        why: String,
    },
}

/// Loads a configuration file. A missing file at the default path gives the default configuration.
///
/// # Errors
/// When the file cannot be read, is missing although it was `named` explicitly, or is invalid.
pub fn load(path: &Path, named: bool) -> Result<Config, ConfigError> {
    match std::fs::read_to_string(path) {
        Ok(text) => parse(path, &text),
        Err(err) if err.kind() == std::io::ErrorKind::NotFound && !named => Ok(Config::default()),
        Err(err) => Err(ConfigError::Read {
            path: path.into(),
            why: err,
        }),
    }
}

/// Parses the text of a configuration file.
///
/// # Errors
/// When it is not valid TOML, or a field is unknown, has the wrong type, or contradicts another.
pub fn parse(path: &Path, text: &str) -> Result<Config, ConfigError> {
    let config: Config = toml::from_str(text).map_err(|error| {
        let at = error.span().map_or(0, |span| span.start);
        error_at_offset(path, text, at, in_toml_terms(error.message()))
    })?;
    if let Some((needle, message)) = config.first_validation_error() {
        let at = text.find(&needle).unwrap_or(0);
        return Err(error_at_offset(path, text, at, message));
    }
    Ok(config)
}

/// Replaces Rust type names in a serde error with TOML terms, which the user knows.
fn in_toml_terms(message: &str) -> String {
    if let Some((before, _)) = message.split_once("expected struct ") {
        return format!("{before}expected a table");
    }
    message
        .replace("expected u16", "expected a whole number up to 65535")
        .replace(
            "expected a sequence",
            "expected a list, such as [\"a\", \"b\"]",
        )
}

/// Returns an error located at the first occurrence of `needle` in `text`.
#[must_use]
pub fn error_at(path: &Path, text: &str, needle: &str, message: String) -> ConfigError {
    error_at_offset(path, text, text.find(needle).unwrap_or(0), message)
}

fn error_at_offset(path: &Path, text: &str, at: usize, message: String) -> ConfigError {
    let mut at = at.min(text.len());
    while !text.is_char_boundary(at) {
        at -= 1;
    }
    let before = &text[..at];
    let start = before.rfind('\n').map_or(0, |newline| newline + 1);
    let line_text = text[start..].lines().next().unwrap_or_default();
    ConfigError::Value {
        path: path.into(),
        line: before.matches('\n').count() + 1,
        column: before[start..].chars().count() + 1,
        field: field_of(line_text),
        why: message.trim_end().replace('\n', "; "),
    }
}

/// Returns the key of a line, or the name of the table that it opens.
fn field_of(line: &str) -> String {
    let line = line.trim();
    if line.starts_with('[') {
        return line.trim_matches(['[', ']']).trim().to_owned();
    }
    line.split_once('=').map_or(String::new(), |(name, _)| {
        name.trim().trim_matches('"').to_owned()
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parse_error(text: &str) -> String {
        parse(Path::new("config.toml"), text)
            .unwrap_err()
            .to_string()
    }

    #[test]
    fn errors_name_file_line_column_field_and_what_was_expected() {
        let text = "theme = \"dark\"\n\n[[proxmox]]\nname = \"pve\"\nurl = \"ftp://x\"\n";
        let error = parse_error(text);
        assert!(
            error.starts_with("config.toml:5:7: field `url`:") && error.contains("https://"),
            "{error}"
        );
        let error = parse_error("[glass]\nminuts = 3\n");
        assert!(
            error.starts_with("config.toml:2:1: field `minuts`:")
                && error.contains("expected `minutes`"),
            "{error}"
        );
        let suppression = "[[policy.suppress]]\nid = \"a\"\nobject = \"*\"\nreason = \"b\"\n";
        let error = parse_error(&format!("{suppression}until = \"soon\"\n"));
        assert!(
            error.starts_with("config.toml:5:9: field `until`:") && error.contains("2026-12-31"),
            "{error}"
        );
        let error = parse_error(
            "[[argocd]]\nname = \"a\"\nurl = \"https://a\"\ntoken = { env = \"A\", file = \"b\" }\n",
        );
        assert!(
            error.contains(":4:9:") && error.contains("exactly one of env, file or command"),
            "{error}"
        );
        let error = parse_error("[[probe]]\nname = \"a\"\nhost = \"b\"\nport = 70000\n");
        assert!(
            error.contains(":4:8:") && error.contains("up to 65535"),
            "{error}"
        );
    }

    #[test]
    fn inline_secret_is_not_echoed_in_the_error() {
        let error =
            parse_error("[[argocd]]\nname = \"a\"\nurl = \"https://a\"\ntoken = \"hunter2\"\n");
        assert!(
            error.contains(":4:9: field `token`: expected { env") && !error.contains("hunter2"),
            "{error}"
        );
    }

    #[test]
    fn the_template_is_a_valid_empty_configuration() {
        assert_eq!(
            parse(Path::new("t"), crate::config::TEMPLATE).unwrap(),
            Config::default()
        );
    }

    #[test]
    fn every_option_of_the_template_is_valid_once_uncommented() {
        let text: String = crate::config::TEMPLATE
            .lines()
            .map(|line| line.strip_prefix("#: ").unwrap_or(line))
            .collect::<Vec<_>>()
            .join("\n");
        let config = parse(Path::new("t"), &text).unwrap();
        assert!(
            !config.argocd.is_empty() && !config.proxmox.is_empty() && !config.probe.is_empty()
        );
    }

    #[test]
    fn template_mentions_every_option() {
        let schema = serde_json::to_value(schemars::schema_for!(Config)).unwrap();
        let mut tables = vec![&schema];
        tables.extend(schema["$defs"].as_object().unwrap().values());
        let names: Vec<&String> = tables
            .iter()
            .filter_map(|table| table["properties"].as_object())
            .flat_map(|fields| fields.keys())
            .collect();
        assert!(names.len() > 40, "{names:?}");
        for name in names {
            let forms = [
                format!("{name} ="),
                format!("[{name}]"),
                format!("[[{name}]]"),
                format!("[[{name}."),
                format!(".{name}]]"),
            ];
            assert!(
                forms
                    .iter()
                    .any(|form| crate::config::TEMPLATE.contains(form)),
                "{name}"
            );
        }
    }
}
