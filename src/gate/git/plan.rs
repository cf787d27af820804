//! The changes to a checkout, and how each is described before it is confirmed.

use super::{PreparedFix, push::Push};
use crate::gate::{ImpactLevel, ImpactLine, OperationPlan, Tier, model::stakes::Stakes};

/// A change to a checkout or its remote.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum GitChange {
    /// Writes the files of the patch.
    Write,
    /// Writes the files of the patch and commits them.
    Commit,
    /// Pushes the branch that the Application follows.
    Push,
}

impl GitChange {
    /// One change for each name under `[tiers]`.
    pub(in crate::gate) const CONFIGURABLE: [Self; 3] = [Self::Write, Self::Commit, Self::Push];

    /// Its name under `[tiers]`.
    pub(in crate::gate) const fn name(self) -> &'static str {
        match self {
            Self::Write => "git.write",
            Self::Commit => "git.commit",
            Self::Push => "git.push",
        }
    }

    /// Its built-in tier. Only a push reaches the cluster.
    pub(in crate::gate) const fn tier(self) -> Tier {
        match self {
            Self::Write | Self::Commit => Tier::Nudge,
            Self::Push => Tier::Disrupt,
        }
    }

    pub(super) const fn stakes(self) -> Stakes {
        match self {
            Self::Write => Stakes::deletes_nothing("discard the changes to the files"),
            Self::Commit => Stakes::deletes_nothing("revert the commit"),
            Self::Push => Stakes::PUSH,
        }
    }
}

/// A change with everything that executing it needs.
#[derive(Clone, Debug)]
pub(super) enum GitStep {
    Write,
    Commit,
    /// Takes back the commit with this ID, which was made from the patch and not pushed.
    TakeBack(String),
    /// A push, and the automatic syncs that it causes.
    Push(Box<Push>, Box<OperationPlan>),
}

impl GitStep {
    pub(super) const fn change(&self) -> GitChange {
        match self {
            Self::Write => GitChange::Write,
            Self::Commit | Self::TakeBack(_) => GitChange::Commit,
            Self::Push(..) => GitChange::Push,
        }
    }

    /// The automatic syncs that the change causes.
    pub(super) fn syncs(&self) -> Option<&OperationPlan> {
        match self {
            Self::Write | Self::Commit | Self::TakeBack(_) => None,
            Self::Push(_, syncs) => Some(syncs),
        }
    }

    /// The change in a few words.
    pub(super) fn title(&self, fix: &PreparedFix) -> String {
        let object = fix.proposal.object.short();
        match self {
            Self::Write => format!("Write the fix for {object}"),
            Self::Commit => format!("Commit the fix for {object}"),
            Self::TakeBack(_) => format!("Take back the commit for {object}"),
            Self::Push(push, _) => format!("Push to {}", push.destination()),
        }
    }

    /// The equivalent command line.
    pub(super) fn command(&self, fix: &PreparedFix) -> String {
        let root = fix.patch.location.checkout.to_string_lossy();
        let files = fix.patch.files.iter().map(|change| change.file.clone());
        let arguments: Vec<String> = match self {
            Self::Write => files.map(|file| format!("--include={file}")).collect(),
            Self::Commit => {
                let options = ["commit", "--only", "-m", &fix.proposal.summary, "--"];
                options
                    .map(str::to_owned)
                    .into_iter()
                    .chain(files)
                    .collect()
            }
            Self::TakeBack(id) => vec!["reset".into(), "--keep".into(), format!("{id}~")],
            Self::Push(push, _) => push.arguments().into(),
        };
        let apply = matches!(self, Self::Write).then_some("apply");
        let words = ["git", "-C", &root].into_iter().chain(apply);
        shlex::try_join(words.chain(arguments.iter().map(String::as_str))).unwrap_or_default()
    }

    /// What the change does, for the dialog and the journal.
    pub(super) fn impact(&self, fix: &PreparedFix) -> Vec<ImpactLine> {
        let mut lines = match self {
            Self::Push(push, syncs) => push_impact(std::slice::from_ref(&**push), syncs),
            Self::TakeBack(_) => local_impact(fix, "restores", "the commit was not pushed"),
            Self::Write => local_impact(fix, "writes", "nothing is committed or pushed"),
            Self::Commit => local_impact(
                fix,
                "commits",
                "nothing is pushed, so the cluster does not change",
            ),
        };
        let notes = fix.proposal.notes.iter().chain(&fix.patch.notes);
        lines.extend(notes.map(|note| ImpactLine::new(ImpactLevel::Caution, note)));
        let skipped = fix.patch.checks.iter().filter(|check| !check.ran);
        lines.extend(skipped.map(|check| {
            ImpactLine::new(
                ImpactLevel::Unknown,
                format!("{}: {}", check.name, check.detail),
            )
        }));
        lines
    }
}

fn plain(text: impl Into<String>) -> ImpactLine {
    ImpactLine::new(ImpactLevel::Plain, text)
}

fn local_impact(fix: &PreparedFix, verb: &str, limit: &str) -> Vec<ImpactLine> {
    let proposal = &fix.proposal;
    let root = fix.patch.location.checkout.display();
    let mut lines = vec![
        plain(format!("{}: {}", proposal.object.short(), proposal.summary))
            .with_brief(format!("the fix is \"{}\"", proposal.summary)),
    ];
    let files = fix.patch.files.iter();
    lines.extend(files.map(|change| {
        plain(format!("{verb} {} in {root}", change.file))
            .with_brief(format!("it {verb} {}", change.file))
    }));
    lines.push(plain(limit));
    lines
}

/// Describes pushes: the syncs that they cause, their branches, and their commits.
pub(super) fn push_impact(pushes: &[Push], syncs: &OperationPlan) -> Vec<ImpactLine> {
    let mut lines = syncs.impact.clone();
    for push in pushes {
        let (level, count) = match push.commits.len() {
            1 => (ImpactLevel::Plain, "1 commit".into()),
            count => (ImpactLevel::Caution, format!("{count} commits")),
        };
        let urls = push.urls.join(" and ");
        let heading = format!("pushes {count} to branch {} of {urls}", push.branch.name);
        lines.push(
            ImpactLine::new(level, heading)
                .with_brief(format!("it pushes {count} to branch {}", push.branch.name)),
        );
    }
    for commit in pushes.iter().flat_map(|push| &push.commits) {
        lines.push(plain(&commit.title));
        for (level, verb, files) in [
            (ImpactLevel::Caution, "deletes", &commit.deleted),
            (ImpactLevel::Plain, "changes", &commit.changed),
        ] {
            if !files.is_empty() {
                let text = format!("it {verb} {}", files.join(", "));
                let mut line = ImpactLine::new(level, text);
                line.first_view.is_detail = level == ImpactLevel::Plain;
                lines.push(line);
            }
        }
    }
    lines
}
