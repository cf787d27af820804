//! Locations of the configuration and state files.

use std::{
    env,
    ffi::OsString,
    path::{Path, PathBuf},
};

use directories::{BaseDirs, ProjectDirs};

const PROGRAM: &str = "redbutton";

/// One of the program's directories. It is in the same place on every system.
struct Directory {
    /// The XDG variable that names its parent.
    variable: &'static str,
    /// Its parent without that variable, relative to the home directory.
    default: &'static str,
    /// Its place up to version 0.4.0, which on macOS was under `~/Library`.
    former: fn(&ProjectDirs) -> &Path,
    /// The entries that show that the former place is in use. On macOS, the configuration and the
    /// state shared one.
    entries: &'static [&'static str],
}

const CONFIG: Directory = Directory {
    variable: "XDG_CONFIG_HOME",
    default: ".config",
    former: ProjectDirs::config_dir,
    entries: &["config.toml", "approved.txt", "runbooks", "themes"],
};

const STATE: Directory = Directory {
    variable: "XDG_STATE_HOME",
    default: ".local/state",
    former: |dirs| dirs.state_dir().unwrap_or(dirs.data_local_dir()),
    entries: &[
        "journal.jsonl",
        "keep-volumes",
        "views.jsonl",
        "assistant-consent",
        "consoles",
        "redbutton.log",
    ],
};

const CACHE: Directory = Directory {
    variable: "XDG_CACHE_HOME",
    default: ".cache",
    former: ProjectDirs::cache_dir,
    entries: &["charts"],
};

impl Directory {
    /// Returns `None` if the user has no home directory.
    fn find(&self) -> Option<PathBuf> {
        let base = BaseDirs::new()?;
        let project = ProjectDirs::from("", "", PROGRAM)?;
        let former = (self.former)(&project);
        Some(self.choose(base.home_dir(), env::var_os(self.variable), former))
    }

    /// A former place that is in use always wins, so that a journal never continues in a second file.
    fn choose(&self, home: &Path, variable: Option<OsString>, former: &Path) -> PathBuf {
        if self.entries.iter().any(|name| former.join(name).exists()) {
            return former.to_owned();
        }
        variable
            .map(PathBuf::from)
            .filter(|parent| parent.is_absolute())
            .unwrap_or_else(|| home.join(self.default))
            .join(PROGRAM)
    }
}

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
    pub fn of_user() -> Self {
        let fallback = || PathBuf::from(".redbutton");
        Self {
            config: CONFIG.find().unwrap_or_else(fallback),
            state: STATE.find().unwrap_or_else(fallback),
        }
    }

    /// The configuration file.
    pub fn config_file(&self) -> PathBuf {
        self.config.join("config.toml")
    }

    /// The user's own runbooks.
    pub fn runbooks(&self) -> PathBuf {
        self.config.join("runbooks")
    }

    /// The user's own themes.
    pub fn themes(&self) -> PathBuf {
        self.config.join("themes")
    }

    /// The log file.
    pub fn log_file(&self) -> PathBuf {
        self.state.join("redbutton.log")
    }
}

/// Returns the directory for pulled Helm charts, if the user has a home directory.
pub(crate) fn chart_cache() -> Option<PathBuf> {
    Some(CACHE.find()?.join("charts"))
}

/// Expands a leading `~/` to the home directory.
pub(crate) fn expand(path: &Path) -> PathBuf {
    match (path.strip_prefix("~"), BaseDirs::new()) {
        (Ok(rest), Some(dirs)) => dirs.home_dir().join(rest),
        _ => path.into(),
    }
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;

    const LIBRARY: &str = "Library/Application Support/redbutton";

    #[test]
    fn a_new_user_of_macos_gets_the_xdg_directories() {
        let home = tempfile::tempdir().unwrap();
        let home = home.path();
        let library = home.join(LIBRARY);
        fs::create_dir_all(&library).unwrap();
        for (directory, variable, expected) in [
            (CONFIG, None, ".config/redbutton"),
            (STATE, None, ".local/state/redbutton"),
            (CACHE, None, ".cache/redbutton"),
            (CONFIG, Some(""), ".config/redbutton"),
            (CONFIG, Some("relative"), ".config/redbutton"),
            (STATE, Some("/elsewhere"), "/elsewhere/redbutton"),
        ] {
            let chosen = directory.choose(home, variable.map(OsString::from), &library);
            assert_eq!(chosen, home.join(expected), "{variable:?}");
        }
    }

    #[test]
    fn files_in_the_library_of_macos_stay_in_use() {
        for (name, used, other) in [
            ("config.toml", CONFIG, STATE),
            ("approved.txt", CONFIG, STATE),
            ("journal.jsonl", STATE, CONFIG),
            ("keep-volumes", STATE, CONFIG),
            ("charts", CACHE, STATE),
        ] {
            let home = tempfile::tempdir().unwrap();
            let home = home.path();
            let library = home.join(LIBRARY);
            for folder in [&library, &home.join(used.default).join(PROGRAM)] {
                fs::create_dir_all(folder).unwrap();
                fs::write(folder.join(name), "").unwrap();
            }
            for variable in [None, Some("/elsewhere".into())] {
                assert_eq!(used.choose(home, variable, &library), library, "{name}");
            }
            assert_ne!(other.choose(home, None, &library), library, "{name}");
        }
    }
}
