//! Reads how the checkouts of some Applications stand. No remote is contacted.

use std::{collections::BTreeMap, sync::Arc};

use super::{
    checkout::Checkout,
    checkouts::Checkouts,
    git::{self, GitError},
};
use crate::{
    domain::{App, CheckoutCommit, CheckoutState, Time, distinct},
    text::git_url::without_credentials,
};

/// The number of a branch's commits that are listed.
const MAX_LOG: usize = 50;
/// The number of synced commits whose subjects are read.
const MAX_SUBJECTS: usize = 500;

impl Checkouts {
    /// Returns the state of each checkout that an Application deploys from. One that Git cannot read is left out.
    pub(crate) fn states(&self, apps: &[Arc<App>]) -> Vec<CheckoutState> {
        let mut followers = BTreeMap::<String, Vec<(&App, usize)>>::new();
        for app in apps {
            let sources = app.sources.iter().enumerate();
            for (at, source) in sources.filter(|(_, source)| source.chart.is_empty()) {
                followers
                    .entry(without_credentials(&source.repo))
                    .or_default()
                    .push((app, at));
            }
        }
        let mut states: Vec<CheckoutState> = Vec::new();
        for (repository, sources) in followers {
            if let Ok((checkout, _)) = self.of_repository(repository.clone())
                && states.iter().all(|known| known.root != checkout.root())
                && let Ok(state) = checkout.state_for(repository, &sources)
            {
                states.push(state);
            }
        }
        states
    }
}

fn is_commit(id: &&str) -> bool {
    id.len() >= 40 && id.bytes().all(|byte| byte.is_ascii_hexdigit())
}

impl Checkout {
    /// Returns its branch, its distance from the upstream, and its changes.
    pub(crate) fn status(&self) -> Result<CheckoutState, GitError> {
        let arguments = [
            "status",
            "--porcelain=v2",
            "--branch",
            "--untracked-files=no",
            "--ignore-submodules",
        ];
        let mut state = CheckoutState {
            root: self.root().into(),
            ..CheckoutState::default()
        };
        for line in git::run(self.root(), &arguments)?.lines() {
            match line.split(' ').collect::<Vec<_>>()[..] {
                ["#", "branch.oid", id] if is_commit(&id) => state.head = id.into(),
                ["#", "branch.head", name] if name != "(detached)" => {
                    state.branch = Some(name.into())
                }
                ["#", "branch.ab", ahead, behind] => {
                    state.ahead = ahead.parse().unwrap_or_default();
                    state.behind = behind.trim_start_matches('-').parse().unwrap_or_default();
                }
                ["#", ..] => {}
                _ => state.modified += 1,
            }
        }
        Ok(state)
    }

    /// `sources` are those that follow it, each as its Application and its position there.
    fn state_for(
        &self,
        repository: String,
        sources: &[(&App, usize)],
    ) -> Result<CheckoutState, GitError> {
        let mut state = self.status()?;
        let mut counts = BTreeMap::<&str, usize>::new();
        for (app, at) in sources {
            *counts.entry(&app.sources[*at].revision).or_default() += 1;
        }
        let followed = counts.into_iter().max_by_key(|(_, count)| *count);
        state.followed = followed
            .map(|(revision, _)| revision.into())
            .unwrap_or_default();
        state.repository = repository;

        let followers = sources
            .iter()
            .filter(|(app, at)| app.sources[*at].revision == *state.followed);
        let current = followers.filter_map(|(app, at)| app.revision.split(',').nth(*at));
        let current = Vec::from_iter(distinct(current.map(str::trim).filter(is_commit)));
        let synced = sources.iter().flat_map(|(app, at)| {
            app.history
                .iter()
                .rev()
                .filter_map(|sync| sync.revision.split(',').nth(*at))
        });
        let ids = distinct(
            current
                .iter()
                .copied()
                .chain(synced.map(str::trim).filter(is_commit)),
        );
        let mut arguments = vec!["--no-walk", "--ignore-missing", &state.head];
        arguments.extend(ids.take(MAX_SUBJECTS));
        let known = self.log(&arguments)?.into_iter();
        state.subjects = known
            .map(|commit| (commit.id.as_str().into(), commit.subject))
            .collect();
        state.is_unfetched = current
            .iter()
            .take(MAX_SUBJECTS)
            .any(|id| !state.subjects.contains_key(*id));

        let limit = format!("-{MAX_LOG}");
        state.log = self.log(&["--first-parent", &limit, "HEAD"])?;
        // A branch need not have an upstream. The remote then has at least what Argo CD has.
        let remote = self.remote_for(&state.repository).ok().flatten();
        let upstream = self
            .commit("@{upstream}")
            .or_else(|| self.remote_commit(&remote?, &state.followed))
            .or_else(|| current.iter().find_map(|id| self.commit(id)));
        state.upstream = upstream.unwrap_or_default();
        if !state.upstream.is_empty() && state.upstream != state.head {
            let count = |options: &[&str]| {
                let counted = git::run(self.root(), &[&["rev-list", "--count"], options].concat())?;
                Ok::<usize, GitError>(counted.trim().parse().unwrap_or_default())
            };
            let own = format!("{}..HEAD", state.upstream);
            state.ahead = count(&[&own])?;
            state.behind = count(&[&format!("HEAD..{}", state.upstream)])?;
            for commit in state.log.iter_mut().take(count(&["--first-parent", &own])?) {
                commit.is_pushed = false;
            }
        }
        Ok(state)
    }

    fn log(&self, options: &[&str]) -> Result<Vec<CheckoutCommit>, GitError> {
        let arguments = [
            &["log", "--no-show-signature", "--format=%H %ct %s"],
            options,
            &["--"],
        ]
        .concat();
        let parse = |line: &str| {
            let (id, rest) = line.split_once(' ')?;
            let (at, subject) = rest.split_once(' ')?;
            let at = Time::from_second(at.parse().ok()?).ok()?;
            Some(CheckoutCommit {
                id: id.into(),
                subject: subject.into(),
                at,
                is_pushed: true,
            })
        };
        Ok(git::run(self.root(), &arguments)?
            .lines()
            .filter_map(parse)
            .collect())
    }
}
