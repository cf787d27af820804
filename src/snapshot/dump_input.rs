//! The terminal's side of reading a dump: piped or pasted input, and progress.

use std::{
    io::{self, IsTerminal, Write},
    path::Path,
    sync::mpsc::{self, RecvTimeoutError},
    thread,
    time::Duration,
};

use crate::{
    context::Globals,
    output::{
        exit::Exit,
        print::complain,
        wait_line::{ERASE_LINE, QUIET},
    },
    sources::dump::{self, DumpProgress, Spool},
    text,
};

/// Time between two updates of the progress line.
const REFRESH: Duration = Duration::from_millis(200);

/// If `--dump` names a pipe, copies it and points the option at the copy, which lasts as long as the
/// result.
///
/// # Errors
/// [`Exit::Unreadable`] after the reason was printed.
pub(crate) fn spool(globals: &mut Globals) -> Result<Option<Spool>, Exit> {
    let Some(path) = &mut globals.dump else {
        return Ok(None);
    };
    if dump::is_stdin(path) && io::stdin().is_terminal() {
        complain!("Paste the text, then press Ctrl-D on an empty line.");
    }
    let spool = Spool::of(path).map_err(|err| {
        complain!("redbutton: {err}");
        Exit::Unreadable
    })?;
    if let Some(spool) = &spool {
        *path = spool.path();
    }
    Ok(spool)
}

/// Runs `read`. If it takes long and standard error is a terminal, shows how far it is.
pub(super) fn with_progress<T>(path: &Path, read: impl FnOnce(&DumpProgress) -> T) -> T {
    let progress = &DumpProgress::default();
    if !io::stderr().is_terminal() {
        return read(progress);
    }
    let name = dump::shown(path).to_string_lossy();
    let name = text::fit_middle(&text::clean(&name), 36);
    thread::scope(|scope| {
        let (reading, done) = mpsc::channel::<()>();
        scope.spawn(move || {
            let mut wait = QUIET;
            while done.recv_timeout(wait) == Err(RecvTimeoutError::Timeout) {
                let files = progress.files();
                let mib = progress.bytes() >> 20;
                let files = format!("{files} file{}", if files == 1 { "" } else { "s" });
                write!(
                    io::stderr(),
                    "{ERASE_LINE}Reading {name}: {files}, {mib} MiB"
                )
                .ok();
                wait = REFRESH;
            }
            if wait == REFRESH {
                write!(io::stderr(), "{ERASE_LINE}").ok();
            }
        });
        let result = read(progress);
        drop(reading);
        result
    })
}
