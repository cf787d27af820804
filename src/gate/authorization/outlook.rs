//! The first view of a dialog: what happens, what is lost and how to undo it, the worst first.
//! The console and the subcommands show the same sections.

use std::{cmp::Reverse, collections::BTreeSet};

use super::summary::Summary;
use crate::{
    domain::{CompactSort, Kind, join_truncated},
    gate::{
        DataAtRisk, DryRun, ImpactLevel, ImpactLine, Tier,
        model::{data_effect::Exposure, impact_line::open_question, stakes::Loss},
    },
    text::{capitalized, fit, width},
};

/// The width of a row of text in a terminal of 80 columns.
const ROW: usize = 66;
const SHORT_COMMAND: usize = 70;
/// The maximum number of objects that are named, unless data is at risk.
const MAX_NAMES: usize = 8;

/// A part of a dialog.
#[derive(Debug)]
pub(crate) struct Section {
    pub topic: Topic,
    pub statements: Vec<Statement>,
}

/// A paragraph of a section. Its level decides its symbol.
#[derive(Debug, PartialEq, Eq)]
pub(crate) struct Statement {
    pub level: Option<ImpactLevel>,
    pub text: String,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Topic {
    Changed,
    Objects,
    Impact,
    Fields,
    Undo,
    Git,
    Command,
    Scope,
    Details,
    DryRun,
    Tier,
    Affected,
}

impl Topic {
    pub(crate) const fn heading(self) -> &'static str {
        match self {
            Self::Changed => "Changed",
            Self::Objects => "Objects",
            Self::Impact => "Impact",
            Self::Fields => "Fields",
            Self::Undo => "Undo",
            Self::Git => "In Git",
            Self::Command => "Command",
            Self::Scope => "Scope",
            Self::Details => "Details",
            Self::DryRun => "Dry run",
            Self::Tier => "Tier",
            Self::Affected => "Affected",
        }
    }

    pub(super) fn with(self, statements: impl IntoIterator<Item = Statement>) -> Section {
        Section {
            topic: self,
            statements: statements.into_iter().collect(),
        }
    }

    /// A section whose texts are shown as they are.
    pub(super) fn verbatim(self, texts: impl IntoIterator<Item = String>) -> Section {
        self.with(
            texts
                .into_iter()
                .map(|text| Statement { level: None, text }),
        )
    }
}

impl Statement {
    /// Makes a sentence of a text in the form that the journal has.
    pub(super) fn new(level: ImpactLevel, text: &str) -> Self {
        let text = sentence(open_question(level, text).as_deref().unwrap_or(text));
        Self {
            level: Some(level),
            text,
        }
    }

    /// The symbol before it, if it has one.
    pub(crate) fn symbol(&self) -> Option<&'static str> {
        match self.level? {
            ImpactLevel::Loss => Some("✖"),
            ImpactLevel::Caution => Some("▲"),
            ImpactLevel::Unknown => Some("?"),
            ImpactLevel::Plain => Some("·"),
            ImpactLevel::Git => None,
        }
    }
}

/// Adds the capital and the full stop. A name at the start, such as `media/plex:`, keeps its case.
fn sentence(text: &str) -> String {
    let first = text.split([' ', ',']).next().unwrap_or_default();
    let is_word =
        first.chars().all(char::is_alphabetic) || ["auto-sync", "self-heal"].contains(&first);
    let mut sentence = if is_word {
        capitalized(text)
    } else {
        text.into()
    };
    if !sentence.ends_with(['.', '…']) {
        sentence.push('.');
    }
    sentence
}

impl ImpactLine {
    fn is_in_first_view(&self) -> bool {
        !self.first_view.is_detail || self.level == ImpactLevel::Loss
    }

    /// Whether the first view is certain to have its whole text.
    pub(super) fn is_shown_whole(&self) -> bool {
        self.is_in_first_view() && self.first_view.brief.is_none() && self.first_view.list.is_none()
    }
}

/// Returns the sentences of the lines in the first view, with those of one list joined.
fn statements(impact: &[ImpactLine]) -> Vec<Statement> {
    let shown = || impact.iter().filter(|line| line.is_in_first_view());
    let mut statements = Vec::new();
    let mut lists = BTreeSet::new();
    for line in shown() {
        let view = &line.first_view;
        let mut text = view.brief.as_ref().unwrap_or(&line.text).clone();
        if let Some(introduction) = view.list.as_ref().map(|list| &list.introduction) {
            if !lists.insert(introduction) {
                continue;
            }
            let entries = shown().flat_map(|line| &line.first_view.list);
            let entries = entries.filter(|entry| entry.introduction == *introduction);
            let items: Vec<&str> = entries.map(|entry| &*entry.item).collect();
            if items.len() > 1 {
                text = format!("{introduction}: {}", items.join(", "));
            }
        }
        let level = if view.is_loss {
            ImpactLevel::Loss
        } else {
            line.level
        };
        let statement = Statement::new(level, &text);
        if !statements.contains(&statement) {
            statements.push(statement);
        }
    }
    statements
}

impl Summary {
    /// The sections below the title. All of them must have been shown before it is confirmed.
    pub(crate) fn first_view(&self) -> Vec<Section> {
        let (in_git, mut impact): (Vec<_>, Vec<_>) = statements(&self.impact)
            .into_iter()
            .partition(|statement| statement.level == Some(ImpactLevel::Git));
        let is_refused = matches!(self.dry_run, DryRun::Refused(_));
        if !is_refused {
            impact.extend(self.loss(&impact));
            impact.extend(self.dry_run_warning());
        }
        impact.compact_sort_by_key(|statement| Reverse(statement.level));
        let refusal = (is_refused && !self.checks.is_empty())
            .then(|| Statement::new(ImpactLevel::Loss, &format!("it was {}", self.checks)));
        // a typed command is what is confirmed; any other is only the equivalent of the change
        let typed = if self.is_typed {
            self.commands.iter()
        } else {
            [].iter()
        };
        vec![
            Topic::Changed.with(self.changed()),
            // shown as a space, a line break would hide that a second command follows
            Topic::Command.verbatim(typed.map(|line| line.replace('\n', "↵"))),
            Topic::DryRun.with(refusal),
            Topic::Objects.verbatim(self.batch()),
            Topic::Impact.with(impact),
            Topic::Fields.verbatim(self.fields.clone()),
            Topic::Undo.verbatim((!is_refused).then(|| sentence(&self.undo()))),
            Topic::Git.with(in_git),
            Topic::Command.verbatim(self.equivalent_command()),
            Topic::Scope.verbatim([self.place()]),
        ]
    }

    /// Says why the change is asked about a second time. The impact has the rest.
    fn changed(&self) -> Option<Statement> {
        let text = format!(
            "nothing was sent, because it changed since it was shown: {}",
            self.differences.first()?
        );
        Some(Statement::new(ImpactLevel::Caution, &text))
    }

    /// Says what is lost, unless the impact does. It says "nothing" only if every effect is known.
    fn loss(&self, impact: &[Statement]) -> Option<Statement> {
        use ImpactLevel::{Plain, Unknown};
        let has = |level| {
            impact
                .iter()
                .any(|statement| statement.level == Some(level))
        };
        let has_loss = has(ImpactLevel::Loss);
        let (level, text) = match self.stakes.loss {
            _ if self.volumes.needs_override() && !has_loss => (
                ImpactLevel::Loss,
                "data that has no proven backup can be lost",
            ),
            // beside the data of a volume, it would only mislead
            Loss::Of(_) if self.volumes.reaches_data() => return None,
            Loss::Of(text) => (Plain, text),
            Loss::Later => (Plain, "nothing is deleted now"),
            Loss::InImpact => return None,
            Loss::Unknown if has(Unknown) => return None,
            Loss::Unknown => (Unknown, "what else it changes or deletes"),
            Loss::Nothing if has_loss || self.volumes.all_pvcs().next().is_some() => return None,
            Loss::Nothing if self.is_uncertain || has(Unknown) => {
                (Plain, "nothing is known to be deleted")
            }
            Loss::Nothing if !impact.is_empty() => return None,
            Loss::Nothing => (Plain, "nothing is deleted"),
        };
        Some(Statement::new(level, text))
    }

    fn dry_run_warning(&self) -> Option<Statement> {
        let (level, text) = match &self.dry_run {
            DryRun::Partly(_) => (
                ImpactLevel::Caution,
                "the server refuses a part of it in the dry run",
            ),
            DryRun::Unknown(_) => (
                ImpactLevel::Unknown,
                "the server gave no response to the dry run",
            ),
            DryRun::Passed | DryRun::Refused(_) | DryRun::None => return None,
        };
        Some(Statement::new(level, text))
    }

    /// The way back for the data if any is affected, and else that for the change.
    fn undo(&self) -> String {
        let pvcs = || self.volumes.pvcs();
        let deleted = || pvcs().filter(|pvc| pvc.data == DataAtRisk::Lost);
        let is_unsaved =
            self.volumes.unsaved() == DataAtRisk::Lost || pvcs().any(|pvc| pvc.is_unsaved());
        let sources = deleted()
            .filter(|pvc| !pvc.is_unsaved())
            .flat_map(|pvc| &pvc.backup.source);
        let secrets = self.volumes.secrets.iter();
        let of_secrets = secrets
            .filter(|secret| !secret.is_unsaved())
            .flat_map(|secret| &secret.backup.source);
        let backups: BTreeSet<&str> = sources.chain(of_secrets).map(|(_, name)| &**name).collect();
        let names = join_truncated(&Vec::from_iter(&backups), 3);
        let restore = match backups.len() {
            0 => "restore the backup".into(),
            1 => format!("restore the backup {names}"),
            _ => format!("restore the backups {names}"),
        };
        if is_unsaved && !backups.is_empty() {
            format!("{restore}. Data without one stays lost")
        } else if is_unsaved && self.stakes.loss != Loss::Later {
            "data without a backup cannot be brought back".into()
        } else if self.volumes.unsaved() == DataAtRisk::Stays {
            "find the data in the storage, and bind it by hand".into()
        } else if deleted().next().is_some() || !backups.is_empty() {
            restore
        } else if pvcs().any(|pvc| pvc.exposure == Exposure::Guarded) {
            "while the guard refuses the deletion, take the change back. Later, run `redbutton volumes rebind`".into()
        } else if pvcs().any(|pvc| pvc.is_kept()) {
            "open the menu of the kept PV, and bring the volume back".into()
        } else {
            self.undo.as_deref().unwrap_or(self.stakes.undo).into()
        }
    }

    /// Names the targets, if the title only counts them.
    fn batch(&self) -> Option<String> {
        let names: Vec<&str> = self.targets.iter().map(|target| &*target.title).collect();
        let limit = if self.volumes.reaches_data() {
            names.len()
        } else {
            MAX_NAMES
        };
        (names.len() > 1).then(|| join_truncated(&names, limit))
    }

    /// A long one is mostly a manifest or a hash, so only a destructive change shows its start.
    pub(super) fn equivalent_command(&self) -> Option<String> {
        let line = self.commands.join("; ");
        match width(&line) {
            _ if self.is_typed => None,
            ..=SHORT_COMMAND => Some(line),
            _ => (self.tier >= Tier::Destroy).then(|| fit(&line, ROW)),
        }
    }

    /// Names the context with the namespaces, or the Proxmox VE hosts.
    fn place(&self) -> String {
        // an Application deploys to other namespaces than its own
        let objects = || {
            self.targets
                .iter()
                .map(|target| &target.object)
                .filter(|object| &*object.kind != Kind::App.as_str())
        };
        let places: BTreeSet<&str> = objects()
            .map(|object| &*object.key.namespace)
            .filter(|name| !name.is_empty())
            .collect();
        let names = join_truncated(&Vec::from_iter(&places), 3);
        let context = match &*self.context {
            "" => "no context".into(),
            name => format!("context {name}"),
        };
        match places.len() {
            _ if objects().any(|object| object.is_guest()) => format!("Proxmox VE {names}"),
            0 => context,
            1 => format!("{context}, namespace {names}"),
            _ => format!("{context}, namespaces {names}"),
        }
    }
}
