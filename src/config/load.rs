//! Loads the configuration file. Errors include the line and column.

use std::path::{Path, PathBuf};

use serde::Deserialize;

use super::{Config, locate::toml_error};
use crate::{text::toml_tree, text_file};

/// An error in loading the configuration.
#[derive(Debug, thiserror::Error)]
pub(crate) enum ConfigError {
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

/// Reads the text of a configuration file. A missing file counts as empty, unless it `must_exist`.
pub(crate) fn read_text(path: &Path, must_exist: bool) -> Result<String, ConfigError> {
    match text_file::read(path) {
        Err(why) if why.kind() == std::io::ErrorKind::NotFound && !must_exist => Ok(String::new()),
        text => text.map_err(|why| ConfigError::Read {
            path: path.into(),
            why,
        }),
    }
}

/// Parses and validates the text of a configuration file.
pub(crate) fn parse(path: &Path, text: &str) -> Result<Config, ConfigError> {
    let tree = toml_tree::parse(text).map(toml::de::Deserializer::from);
    let mut config = tree
        .and_then(Config::deserialize)
        .map_err(|error| toml_error(path, text, &error))?;
    for suppression in &mut config.policy.suppress {
        suppression.id.make_ascii_lowercase();
    }
    config
        .validate()
        .map_err(|invalid| invalid.in_file(path, text))?;
    Ok(config)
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
    fn repositories_are_read_and_their_errors_are_located() {
        let entry = "[[repository]]\nurl = \"https://git.example.com/a\"\ncheckout = \"~/a\"\n";
        let config = parse(Path::new("t"), &format!("mouse = true\n{entry}")).unwrap();
        assert!(config.mouse);
        assert_eq!(config.repository[0].checkout, Path::new("~/a"));
        for (text, place, expected) in [
            (
                format!("{entry}branch = 1\n"),
                ":4:1: field `branch`",
                "`url` or `checkout`",
            ),
            (
                "\n[[repository]]\nurl = \"a\"\n".into(),
                ":2:1:",
                "missing field `checkout`",
            ),
            (entry.repeat(2), ":5:7: field `url`", "listed twice"),
            (entry.replace("~/a", ""), ":3:12:", "`checkout` is empty"),
            ("[[repositry]]\n".into(), ":1:3:", "`policy`, `repository`"),
        ] {
            let error = parse_error(&text);
            assert!(error.contains(place) && error.contains(expected), "{error}");
        }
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
        let schema = schemars::schema_for!(Config).to_value();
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
                format!(".{name}]"),
            ];
            assert!(
                forms
                    .iter()
                    .any(|form| crate::config::TEMPLATE.contains(form)),
                "{name}"
            );
        }
    }

    #[test]
    fn an_error_is_located_at_its_value_and_not_at_similar_text() {
        let probe = "[[probe]]\nname = 'a'\nhost = 'a'\nport = 1\n";
        for (text, place) in [
            (
                "# minutes = 15\n[glass]\nminutes = 0\n".to_owned(),
                ":3:11: field `minutes`",
            ),
            ("glass = { minutes = 0 }\n".into(), ":1:21: field `minutes`"),
            (
                "[kube]\nnamespaces = [\n  1,\n]\n".into(),
                ":3:3: field `namespaces`",
            ),
            (probe.repeat(2), ":6:8: field `name`"),
            (
                format!("{probe}[[argocd]]\nname = 'a'\nurl = 'https://a'\n"),
                ":6:8: field `name`",
            ),
        ] {
            let error = parse_error(&text);
            assert!(error.contains(place), "{error}");
        }
    }

    #[test]
    fn a_date_needs_no_quotes() {
        let parsed = |date: &str| {
            let text = format!(
                "[[policy.suppress]]\nid = 'a'\nobject = '*'\nreason = 'b'\nuntil = {date}\n"
            );
            parse(Path::new("t"), &text).unwrap()
        };
        assert_eq!(parsed("2026-12-31"), parsed("'2026-12-31'"));
    }
}
