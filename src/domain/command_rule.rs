//! The rules that a profile has for typed commands.

use serde::{Deserialize, Serialize};

/// A rule that forbids some changes by hand. A command that changes nothing breaks none.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub struct CommandRule {
    /// Its name in messages.
    pub name: String,
    /// What it demands.
    pub rule: String,
    /// The way to make such a change.
    pub instead: String,
    /// The commands that break it: a program, and the first of its arguments that are not flags.
    #[serde(default)]
    pub commands: Vec<String>,
    /// The hosts that must not be changed from outside, as glob patterns for `HOST` or `USER@HOST`.
    #[serde(default)]
    pub hosts: Vec<String>,
}
