//! Exit codes: the contract with scripts.

use std::process::ExitCode;

/// The exit status of a command.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Exit {
    /// No problems were found.
    Healthy,
    /// Something needs attention.
    Warnings,
    /// Something is broken.
    Critical,
    /// A source could not be read.
    Unreadable,
    /// The command line is invalid.
    Usage,
    /// Standard output could not be written.
    OutputFailed,
    /// The configuration is invalid.
    Config,
    /// A child command exited with this code.
    Child(u8),
}

impl Exit {
    /// Returns the numeric exit code.
    pub const fn code(self) -> u8 {
        match self {
            Self::Healthy => 0,
            Self::Warnings => 1,
            Self::Critical => 2,
            Self::Unreadable => 3,
            Self::Usage => 64,
            Self::OutputFailed => 74,
            Self::Config => 78,
            Self::Child(code) => code,
        }
    }
}

impl From<Exit> for ExitCode {
    fn from(exit: Exit) -> Self {
        Self::from(exit.code())
    }
}
