//! The log file. Logging never prints to the terminal and never makes a command fail.

use std::{
    fs::{self, File, OpenOptions},
    io::{self, Write},
    os::unix::fs::OpenOptionsExt,
    path::{Path, PathBuf},
    sync::{Arc, OnceLock},
};

use tracing::{Subscriber, level_filters::LevelFilter};
use tracing_subscriber::{filter::Targets, layer::SubscriberExt};

use crate::{mask::Masked, text::clean};

/// A larger log file is rotated at startup.
const MAX_BYTES: u64 = 5 * 1024 * 1024;
/// The prefix of this crate's log targets.
const CRATE: &str = env!("CARGO_CRATE_NAME");

/// Starts logging to `path`, at the levels that `REDBUTTON_LOG` selects.
pub(crate) fn start(path: PathBuf) {
    // if the file cannot be renamed, it is appended to
    rotate(&path).ok();
    let levels = std::env::var("REDBUTTON_LOG").unwrap_or_default();
    // a program that embeds this crate keeps its own subscriber
    tracing::subscriber::set_global_default(subscriber(path, &levels)).ok();
}

/// Renames a file that is too large to `NAME.log.1`, replacing the previous one.
fn rotate(path: &Path) -> io::Result<()> {
    if fs::metadata(path)?.len() > MAX_BYTES {
        fs::rename(path, path.with_extension("log.1"))?;
    }
    Ok(())
}

fn subscriber(path: PathBuf, levels: &str) -> impl Subscriber + Send + Sync + 'static {
    let file = LogFile {
        path,
        file: OnceLock::new(),
    };
    let lines = tracing_subscriber::fmt::layer()
        .with_writer(Arc::new(file))
        .with_ansi(false)
        .log_internal_errors(false);
    tracing_subscriber::registry()
        .with(lines)
        .with(filter(levels))
}

/// Parses levels such as `debug` or `warn,redbutton::sources=debug`. The default is `info`.
/// Dependencies stay off at every level, because they may log headers.
fn filter(levels: &str) -> Targets {
    let requested: Targets = match levels {
        "" => Targets::new(),
        levels => levels.parse().unwrap_or_default(),
    };
    let default = requested.default_level().unwrap_or(LevelFilter::INFO);
    let modules = requested
        .into_iter()
        .filter(|(target, _)| target.starts_with(CRATE));
    Targets::new()
        .with_target(CRATE, default)
        .with_targets(modules)
}

/// A file that is created for its first line. Lines are not buffered, so none is lost in a crash.
struct LogFile {
    path: PathBuf,
    /// `None` if the file could not be opened. That is tried only once.
    file: OnceLock<Option<File>>,
}

impl LogFile {
    fn open(&self) -> io::Result<File> {
        if let Some(folder) = self.path.parent() {
            fs::create_dir_all(folder)?;
        }
        OpenOptions::new()
            .create(true)
            .append(true)
            .mode(0o600)
            .open(&self.path)
    }

    /// Appends one line. It may quote a server, so control characters are replaced.
    fn append(&self, line: &Masked<'_>) -> io::Result<()> {
        match self.file.get_or_init(|| self.open().ok()).as_ref() {
            Some(mut file) => file.write_all(format!("{}\n", clean(line)).as_bytes()),
            None => Ok(()),
        }
    }
}

impl Write for &LogFile {
    /// Writes one event as one line.
    fn write(&mut self, event: &[u8]) -> io::Result<usize> {
        self.append(&Masked::message(String::from_utf8_lossy(event).trim_end()))?;
        Ok(event.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::PermissionsExt;

    use tracing::{Level, subscriber::with_default};

    use super::*;

    #[test]
    fn only_a_file_over_the_limit_is_rotated() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("redbutton.log");
        let previous = folder.path().join("redbutton.log.1");
        let size = |path: &Path| fs::metadata(path).unwrap().len();
        fs::write(&previous, "old").unwrap();
        let file = File::create(&path).unwrap();
        file.set_len(MAX_BYTES).unwrap();
        rotate(&path).unwrap();
        assert_eq!((size(&path), size(&previous)), (MAX_BYTES, 3));
        file.set_len(MAX_BYTES + 1).unwrap();
        rotate(&path).unwrap();
        assert!(!path.exists());
        assert_eq!(size(&previous), MAX_BYTES + 1);
    }

    #[test]
    fn the_first_event_creates_a_private_file_with_one_clean_line() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("state/redbutton.log");
        with_default(subscriber(path.clone(), ""), || {
            tracing::debug!("below the default level");
            assert!(!folder.path().join("state").exists());
            tracing::info!(reason = %"a\nb\u{1b}[2J\u{9b}", "refused");
        });
        let text = fs::read_to_string(&path).unwrap();
        let line = text.strip_suffix('\n').unwrap();
        assert!(line.contains("refused reason=a b"), "{line}");
        assert!(!line.contains(char::is_control), "{line:?}");
        assert_eq!(
            fs::metadata(&path).unwrap().permissions().mode() & 0o777,
            0o600
        );
    }

    #[test]
    fn events_are_dropped_if_the_file_cannot_be_created() {
        let not_a_folder = tempfile::NamedTempFile::new().unwrap();
        let log = LogFile {
            path: not_a_folder.path().join("redbutton.log"),
            file: OnceLock::new(),
        };
        (&log).write_all(b"event\n").unwrap();
    }

    #[test]
    fn levels_apply_to_this_crate_only() {
        for (levels, info, debug) in [
            ("", true, false),
            ("a=b=c", true, false),
            ("warn", false, false),
            ("trace,kube=trace", true, true),
            ("redbutton=debug", true, true),
            ("warn,redbutton::sources=debug", true, true),
        ] {
            let filter = filter(levels);
            let is_enabled = |level| filter.would_enable("redbutton::sources::kube", &level);
            assert_eq!(
                (is_enabled(Level::INFO), is_enabled(Level::DEBUG)),
                (info, debug),
                "{levels}"
            );
            assert!(!filter.would_enable("kube", &Level::ERROR), "{levels}");
        }
    }
}
