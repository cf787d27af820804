//! Locations of the configuration and state files.

use std::path::{Path, PathBuf};

/// The program's directories, following the XDG specification.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Paths {
    /// Configuration directory.
    pub config: PathBuf,
    /// State directory, for the journal and the log.
    pub state: PathBuf,
}

impl Paths {
    /// Returns the user's directories, or `.redbutton` in the current directory if there is no home
    /// directory.
    #[must_use]
    pub fn of_user() -> Self {
        directories::ProjectDirs::from("", "", "redbutton").map_or_else(
            || Self {
                config: ".redbutton".into(),
                state: ".redbutton".into(),
            },
            |dirs| Self {
                config: dirs.config_dir().into(),
                state: dirs
                    .state_dir()
                    .unwrap_or_else(|| dirs.data_local_dir())
                    .into(),
            },
        )
    }

    /// The configuration file.
    #[must_use]
    pub fn config_file(&self) -> PathBuf {
        self.config.join("config.toml")
    }

    /// The user's own runbooks.
    #[must_use]
    pub fn runbooks(&self) -> PathBuf {
        self.config.join("runbooks")
    }

    /// The user's own themes.
    #[must_use]
    pub fn themes(&self) -> PathBuf {
        self.config.join("themes")
    }

    /// The log file.
    #[must_use]
    pub fn log_file(&self) -> PathBuf {
        self.state.join("redbutton.log")
    }
}

/// Returns the directory for pulled Helm charts, if the user has a home directory.
pub(crate) fn chart_cache() -> Option<PathBuf> {
    let dirs = directories::ProjectDirs::from("", "", "redbutton")?;
    Some(dirs.cache_dir().join("charts"))
}

/// Expands a leading `~/` to the home directory.
#[must_use]
pub fn expand(path: &Path) -> PathBuf {
    match (path.strip_prefix("~"), directories::BaseDirs::new()) {
        (Ok(rest), Some(dirs)) => dirs.home_dir().join(rest),
        _ => path.into(),
    }
}
