//! The type of text that has passed the masking.

use std::{borrow::Cow, fmt, ops::Deref};

use super::{command, log, printed, signs::Signs, text};
use crate::domain::masked;

/// Text in which every recognized secret is masked. An output that takes this type cannot be given
/// anything else, because only this module can construct it.
#[derive(Debug)]
pub(crate) struct Masked<'a>(Cow<'a, str>);

impl<'a> Masked<'a> {
    /// Masks a sentence about a cluster, in which `secret=db1creds` names an object.
    pub(crate) fn message(message: &'a str) -> Self {
        Self(text::replace(message, text::secrets_in_message(message)))
    }

    /// Masks an entry of a container's log, as the log view does.
    pub(crate) fn log_entry(entry: &'a str) -> Self {
        Self(log::mask_entry(entry))
    }

    /// Masks a command line, including the patches and manifests among its arguments.
    pub(crate) fn command(line: &str) -> Self {
        let has_parts = line.contains(['{', '[']) || line.contains("--") || line.contains(": ");
        if !has_parts && Signs::of(line).is_empty() {
            return Self(line.to_owned().into());
        }
        let line = masked(&command::mask_bodies(&command::mask_piped(line)));
        Self(Masked::message(&line).into_string().into())
    }

    /// Masks what a subcommand prints, and defuses what a terminal would interpret. JSON, HTML and
    /// Markdown keep their structure.
    pub(crate) fn printed(output: &'a str) -> Self {
        Self(printed::mask(output))
    }

    /// Keeps a manifest or a command that `new` or `init` generated. It is made of no secret, and a
    /// mask in it would be applied to a server.
    pub(crate) const fn generated(manifest: &'a str) -> Self {
        Self(Cow::Borrowed(manifest))
    }

    pub(crate) fn into_string(self) -> String {
        self.0.into_owned()
    }

    /// Returns the text if anything in it was masked.
    pub(crate) fn changed(self, original: &str) -> Option<String> {
        (*self != *original).then(|| self.into_string())
    }
}

impl Deref for Masked<'_> {
    type Target = str;

    fn deref(&self) -> &str {
        &self.0
    }
}

impl fmt::Display for Masked<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}
