//! Verdicts on commands.

use serde::Serialize;

use crate::gate::Tier;

/// The verdict on a command, mildest first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "lowercase")]
pub enum Verdict {
    /// Runs without a confirmation.
    Allowed,
    /// Needs a confirmation.
    Ask,
    /// Needs a typed confirmation, and can never be approved.
    Destructive,
}

impl Verdict {
    /// The verdict's name in JSON.
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Allowed => "allowed",
            Self::Ask => "ask",
            Self::Destructive => "destructive",
        }
    }
}

/// The verdict on one simple command.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Part {
    /// The command's words, joined by spaces.
    pub command: String,
    /// The verdict.
    pub verdict: Verdict,
    /// The risk tier.
    pub tier: Tier,
    /// The reason for the verdict.
    pub why: String,
    /// The approved pattern, verb or flag that determined the verdict; may be empty.
    pub matched: String,
    #[serde(skip)]
    pub(crate) approvable: Approvable,
}

/// The approvals that spare a command its confirmation, unless it is destructive.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Approvable {
    /// Any, also that of the whole tool.
    ByTool,
    /// One that names its verb.
    ByVerb,
    Never,
}

impl Part {
    /// Makes the command need a confirmation even if the whole tool is approved.
    pub(super) fn always_confirm(self) -> Self {
        Self {
            approvable: self.approvable.max(Approvable::ByVerb),
            ..self
        }
    }

    /// Makes the command need a confirmation for this reason, whatever is approved.
    pub(super) fn beyond_approval(self, why: String) -> Self {
        Self {
            verdict: self.verdict.max(Verdict::Ask),
            approvable: Approvable::Never,
            why,
            ..self
        }
    }
}

/// The verdict on a command line, which is that of its most severe part.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Classification {
    /// The command line as typed.
    #[serde(skip)]
    pub line: String,
    /// The verdict.
    pub verdict: Verdict,
    /// The risk tier.
    pub tier: Tier,
    /// The reason for the verdict.
    pub why: String,
    /// The approved pattern, verb or flag that determined the verdict; may be empty.
    pub matched: String,
    /// The line's simple commands.
    pub parts: Vec<Part>,
    /// Whether the line needs a shell to run.
    #[serde(skip)]
    pub shell: bool,
    /// Whether the line needs a shell only to connect literal commands with pipes.
    #[serde(skip)]
    pub only_pipes: bool,
    /// Whether it runs redbutton's own checks in a container, which write no file.
    #[serde(skip)]
    pub(crate) is_inspection: bool,
}

impl Classification {
    /// Whether the line may change something, and so is written to the journal.
    pub fn is_recorded(&self) -> bool {
        self.tier > Tier::Observe || self.is_interpreted()
    }

    /// Whether a shell expands the line, so that what runs may differ from what was classified.
    pub const fn is_interpreted(&self) -> bool {
        self.shell && !self.only_pipes
    }

    /// Combines the verdicts of a line's parts. The most severe one wins.
    pub(super) fn from_parts(line: String, parts: Vec<Part>, shell: bool) -> Self {
        let worst = parts
            .iter()
            .max_by_key(|part| (part.verdict, part.tier))
            .cloned()
            .unwrap_or_else(|| allowed("", ""));
        Self {
            line,
            verdict: worst.verdict,
            tier: worst.tier.max(
                parts
                    .iter()
                    .map(|part| part.tier)
                    .max()
                    .unwrap_or(worst.tier),
            ),
            why: worst.why,
            matched: worst.matched,
            parts,
            shell,
            only_pipes: false,
            is_inspection: false,
        }
    }
}

pub(super) fn part(
    command: &str,
    verdict: Verdict,
    tier: Tier,
    reason: impl Into<String>,
    matched: impl Into<String>,
) -> Part {
    Part {
        command: command.into(),
        verdict,
        tier,
        why: reason.into(),
        matched: matched.into(),
        approvable: Approvable::ByTool,
    }
}

/// A read-only command.
pub(super) fn allowed(command: &str, matched: &str) -> Part {
    part(
        command,
        Verdict::Allowed,
        Tier::Observe,
        "changes nothing",
        matched,
    )
}

/// A command that changes something, or cannot be understood.
pub(super) fn needs_confirmation(command: &str, reason: &str, matched: &str) -> Part {
    part(command, Verdict::Ask, Tier::Disrupt, reason, matched)
}

/// A destructive command.
pub(super) fn destructive(command: &str, matched: &str) -> Part {
    let reason = format!("`{matched}` is destructive");
    part(
        command,
        Verdict::Destructive,
        Tier::Destroy,
        reason,
        matched,
    )
}
