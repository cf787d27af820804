//! The released API of `config` that the program does not use.

use std::path::Path;

use crate::config::{BUNDLED_PROFILES, Config, ConfigError, error_at_offset, load_all, parse_all};

/// Loads a configuration file. A missing file at the default path gives the default configuration.
///
/// # Errors
/// When the file cannot be read, is missing although it was `named` explicitly, or is invalid.
pub fn load(path: &Path, named: bool) -> Result<Config, ConfigError> {
    load_all(path, named).map(|(config, _)| config)
}

/// Parses the text of a configuration file.
///
/// # Errors
/// When it is not valid TOML, or a field is unknown, has the wrong type, or contradicts another.
pub fn parse(path: &Path, text: &str) -> Result<Config, ConfigError> {
    parse_all(path, text).map(|(config, _)| config)
}

/// Returns an error located at the first occurrence of `needle` in `text`.
#[must_use]
pub fn error_at(path: &Path, text: &str, needle: &str, message: String) -> ConfigError {
    error_at_offset(path, text, text.find(needle).unwrap_or(0), &message)
}

/// Names of the bundled profiles.
pub fn bundled_profiles() -> impl Iterator<Item = &'static str> {
    BUNDLED_PROFILES.iter().map(|(name, _)| *name)
}
