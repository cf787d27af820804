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
        Err(why) if why.kind() == std::io::ErrorKind::NotFound && !named => Ok(Config::default()),
        Err(why) => Err(ConfigError::Read {
            path: path.into(),
            why,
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
        spot(path, text, at, in_toml_terms(error.message()))
    })?;
    if let Some((needle, why)) = config.contradiction() {
        let at = text.find(&needle).unwrap_or(0);
        return Err(spot(path, text, at, why));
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
        .replace("expected a sequence", "expected a list, such as [\"a\", \"b\"]")
}

/// Returns an error located at the first occurrence of `needle` in `text`.
#[must_use]
pub fn error_at(path: &Path, text: &str, needle: &str, why: String) -> ConfigError {
    spot(path, text, text.find(needle).unwrap_or(0), why)
}

fn spot(path: &Path, text: &str, at: usize, why: String) -> ConfigError {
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
        why: why.trim_end().replace('\n', "; "),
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

    fn why(text: &str) -> String {
        parse(Path::new("config.toml"), text)
            .unwrap_err()
            .to_string()
    }

    #[test]
    fn errors_name_file_line_column_field_and_what_was_expected() {
        let text = "theme = \"dark\"\n\n[[proxmox]]\nname = \"pve\"\nurl = \"ftp://x\"\n";
        let error = why(text);
        assert!(
            error.starts_with("config.toml:5:7: field `url`:") && error.contains("https://"),
            "{error}"
        );
        let error = why("[glass]\nminuts = 3\n");
        assert!(
            error.starts_with("config.toml:2:1: field `minuts`:")
                && error.contains("expected `minutes`"),
            "{error}"
        );
        let accepted = "[[policy.suppress]]\nid = \"a\"\nobject = \"*\"\nreason = \"b\"\n";
        let error = why(&format!("{accepted}until = \"soon\"\n"));
        assert!(
            error.starts_with("config.toml:5:9: field `until`:") && error.contains("2026-12-31"),
            "{error}"
        );
        let error = why(
            "[[argocd]]\nname = \"a\"\nurl = \"https://a\"\ntoken = { env = \"A\", file = \"b\" }\n",
        );
        assert!(
            error.contains(":4:9:") && error.contains("exactly one of env, file or command"),
            "{error}"
        );
        let error = why("[[probe]]\nname = \"a\"\nhost = \"b\"\nport = 70000\n");
        assert!(
            error.contains(":4:8:") && error.contains("up to 65535"),
            "{error}"
        );
    }

    #[test]
    fn a_secret_that_was_written_down_is_not_repeated() {
        let error = why("[[argocd]]\nname = \"a\"\nurl = \"https://a\"\ntoken = \"hunter2\"\n");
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
    fn every_option_there_is_stands_in_the_template() {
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
            let said = [
                format!("{name} ="),
                format!("[{name}]"),
                format!("[[{name}]]"),
                format!("[[{name}."),
                format!(".{name}]]"),
            ];
            assert!(
                said.iter().any(|way| crate::config::TEMPLATE.contains(way)),
                "{name}"
            );
        }
    }
}
