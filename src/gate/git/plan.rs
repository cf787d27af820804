//! The changes to a checkout, and how each is described before it is confirmed.

use std::path::{Path, PathBuf};

use super::{PreparedFix, push::Push};
use crate::{
    domain::ObjectRef,
    gate::{ImpactLevel, ImpactLine, OperationPlan, Tier, model::stakes::Stakes},
    text::shell_words,
};

/// A change to a checkout or its remote.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum GitChange {
    /// Writes the files of the patch.
    Write,
    /// Writes the files of the patch and commits them.
    Commit,
    /// Pushes the branch that the Application follows.
    Push,
    /// Both, with one confirmation.
    CommitAndPush,
    /// Fetches, and fast-forwards the branch.
    Pull,
}

impl GitChange {
    /// One change for each name under `[tiers]`.
    pub(in crate::gate) const CONFIGURABLE: [Self; 4] =
        [Self::Write, Self::Commit, Self::Push, Self::Pull];

    /// Its name under `[tiers]`.
    pub(in crate::gate) const fn name(self) -> &'static str {
        match self {
            Self::Write => "git.write",
            Self::Commit => "git.commit",
            Self::Push | Self::CommitAndPush => "git.push",
            Self::Pull => "git.pull",
        }
    }

    /// Its built-in tier. Only a push reaches the cluster.
    pub(in crate::gate) const fn tier(self) -> Tier {
        match self {
            Self::Write | Self::Commit | Self::Pull => Tier::Nudge,
            Self::Push | Self::CommitAndPush => Tier::Disrupt,
        }
    }

    pub(super) const fn stakes(self) -> Stakes {
        match self {
            Self::Write => Stakes::deletes_nothing("discard the changes to the files"),
            Self::Commit => Stakes::deletes_nothing("revert the commit"),
            Self::Push | Self::CommitAndPush => Stakes::PUSH,
            Self::Pull => Stakes::deletes_nothing("reset the branch to ORIG_HEAD"),
        }
    }
}

/// A change with everything that executing it needs.
#[derive(Clone, Debug)]
pub(super) enum GitStep {
    Write(Box<PreparedFix>),
    Commit(Box<PreparedFix>),
    /// Takes back the commit with this ID, which was made from the patch and not pushed.
    TakeBack(Box<PreparedFix>, String),
    Push(Box<PlannedPush>),
    /// Has the roots of the checkouts.
    Pull(Vec<PathBuf>),
}

/// A push, and the automatic syncs that it causes.
#[derive(Clone, Debug)]
pub(super) struct PlannedPush {
    pub push: Push,
    pub syncs: OperationPlan,
    pub fix: Option<PreparedFix>,
    /// Whether the fix has yet to be committed. The head of `push` is then a preview of that commit.
    pub commits_first: bool,
}

impl PlannedPush {
    /// Returns the object that it is about.
    pub(super) fn object(&self) -> ObjectRef {
        subject_of(&self.push, self.fix.as_ref())
    }
}

/// Returns the object of the fix that is pushed, or else the branch.
pub(super) fn subject_of(push: &Push, fix: Option<&PreparedFix>) -> ObjectRef {
    fix.map_or_else(
        || ObjectRef::new("Branch", "", &push.branch.name),
        |fix| fix.proposal.object.clone(),
    )
}

fn git_line(root: &Path, arguments: impl IntoIterator<Item = String>) -> String {
    let start = ["git", "-C", &root.to_string_lossy()].map(String::from);
    shell_words(&Vec::from_iter(start.into_iter().chain(arguments)))
}

fn commit_line(fix: &PreparedFix) -> String {
    let options = ["commit", "--only", "-m", &fix.subject(), "--"].map(String::from);
    let files = fix.patch.files.iter().map(|change| change.file.clone());
    git_line(
        &fix.patch.location.checkout,
        options.into_iter().chain(files),
    )
}

impl GitStep {
    pub(super) const fn change(&self) -> GitChange {
        match self {
            Self::Write(_) => GitChange::Write,
            Self::Commit(_) | Self::TakeBack(..) => GitChange::Commit,
            Self::Push(planned) if planned.commits_first => GitChange::CommitAndPush,
            Self::Push(_) => GitChange::Push,
            Self::Pull(_) => GitChange::Pull,
        }
    }

    pub(super) fn fix(&self) -> Option<&PreparedFix> {
        match self {
            Self::Write(fix) | Self::Commit(fix) | Self::TakeBack(fix, _) => Some(fix),
            Self::Push(planned) => planned.fix.as_ref(),
            Self::Pull(_) => None,
        }
    }

    /// The automatic syncs that the change causes.
    pub(super) fn syncs(&self) -> Option<&OperationPlan> {
        match self {
            Self::Push(planned) => Some(&planned.syncs),
            Self::Write(_) | Self::Commit(_) | Self::TakeBack(..) | Self::Pull(_) => None,
        }
    }

    /// The word that confirms it, if one has to be typed.
    pub(super) fn word(&self) -> String {
        match self {
            Self::Write(fix) | Self::Commit(fix) | Self::TakeBack(fix, _) => {
                fix.proposal.object.key.name.to_string()
            }
            Self::Push(planned) => planned.object().key.name.to_string(),
            Self::Pull(_) => "pull".into(),
        }
    }

    /// The change in a few words.
    pub(super) fn title(&self) -> String {
        match self {
            Self::Write(fix) => format!("Write the fix for {}", fix.proposal.object.short()),
            Self::Commit(fix) => format!("Commit the fix for {}", fix.proposal.object.short()),
            Self::TakeBack(fix, _) => {
                format!("Take back the commit for {}", fix.proposal.object.short())
            }
            Self::Push(planned) if planned.commits_first => {
                format!("Commit, and push to {}", planned.push.destination())
            }
            Self::Push(planned) => format!("Push to {}", planned.push.destination()),
            Self::Pull(_) => "Fetch and fast-forward".into(),
        }
    }

    /// The equivalent command lines.
    pub(super) fn commands(&self) -> Vec<String> {
        match self {
            Self::Write(fix) => {
                let files = fix
                    .patch
                    .files
                    .iter()
                    .map(|change| format!("--include={}", change.file));
                vec![git_line(
                    &fix.patch.location.checkout,
                    ["apply".into()].into_iter().chain(files),
                )]
            }
            Self::Commit(fix) => vec![commit_line(fix)],
            Self::TakeBack(fix, id) => {
                vec![git_line(
                    &fix.patch.location.checkout,
                    ["reset".into(), "--keep".into(), format!("{id}~")],
                )]
            }
            Self::Push(planned) => {
                let push = &planned.push;
                match &planned.fix {
                    Some(fix) if planned.commits_first => vec![
                        commit_line(fix),
                        git_line(&push.root, push.arguments_for("HEAD")),
                    ],
                    _ => vec![git_line(&push.root, push.arguments_for(&push.head))],
                }
            }
            Self::Pull(roots) => {
                let line = |root: &PathBuf| git_line(root, ["pull".into(), "--ff-only".into()]);
                roots.iter().map(line).collect()
            }
        }
    }

    /// What the change does, for the dialog and the journal.
    pub(super) fn impact(&self) -> Vec<ImpactLine> {
        let mut lines = match self {
            Self::Push(planned) => push_impact(std::slice::from_ref(&planned.push), &planned.syncs),
            Self::TakeBack(fix, _) => local_impact(fix, "restores", "the commit was not pushed"),
            Self::Write(fix) => local_impact(fix, "writes", "nothing is committed or pushed"),
            Self::Commit(fix) => local_impact(
                fix,
                "commits",
                "nothing is pushed, so the cluster does not change",
            ),
            Self::Pull(_) => vec![plain(
                "only the checkout changes, and its own commits and edits stay",
            )],
        };
        let Some(fix) = self.fix() else { return lines };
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
