//! Print macros for commands. Unlike `println!`, they do not panic when the reader closes the pipe
//! (`redbutton report | head`): the remaining output is dropped and the exit code is unchanged.

/// Prints a line to standard output, ignoring a closed pipe.
macro_rules! say {
    ($($part:tt)*) => {{
        use std::io::Write as _;
        writeln!(std::io::stdout().lock(), $($part)*).ok();
    }};
}

/// Prints a line to standard error, ignoring a closed pipe.
macro_rules! complain {
    ($($part:tt)*) => {{
        use std::io::Write as _;
        writeln!(std::io::stderr().lock(), $($part)*).ok();
    }};
}

pub(crate) use complain;
pub(crate) use say;
