//! The output formats that most commands share.

use clap::ValueEnum;

/// Output format.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(crate) enum OutputFormat {
    /// Human-readable text
    Text,
    /// Machine-readable JSON
    Json,
    /// Markdown, for tickets
    Markdown,
}
