//! The namespaces in which a user may list a kind that is forbidden cluster-wide.

use std::{collections::BTreeMap, sync::Arc, time::Duration};

use futures::future::join_all;
use tokio::sync::{Notify, mpsc, watch};

use super::{
    access_review::{self, Rules},
    health::{self, Health},
    http::{Getter, ReadError},
};
use crate::{
    domain::{Backoff, Text, join_truncated},
    inventory::Update,
    sources::timeout::mark_timeout,
};

/// Interval between reads, because projects and permissions change.
const INTERVAL: Duration = Duration::from_secs(60);
/// Delay before a failed list of the projects is repeated, within one read.
const FIRST_RETRY: Duration = Duration::from_secs(1);
/// Delay after a read that failed.
const BACKOFF: Backoff = Backoff::from_secs(2, INTERVAL.as_secs());
/// Maximum number of projects to use. Each namespace costs about thirty watches.
const MAX_PROJECTS: usize = 20;
/// Number of dropped projects that are named.
const MAX_NAMED: usize = 5;

/// The namespaces that are worth trying, and the user's rules in them.
#[derive(Clone, Debug, Default, PartialEq)]
pub(in crate::sources::kube) struct Permissions {
    /// A namespace whose review failed has no rules.
    namespaces: BTreeMap<Text, Option<Rules>>,
    /// The last list of the user's projects.
    projects: Vec<Text>,
    /// The reason why the projects cannot be listed now.
    pub failure: Option<Text>,
}

impl Permissions {
    /// Returns the namespaces in which no review rules out listing a resource. Where a review
    /// failed or is incomplete, the response to the list decides.
    pub(in crate::sources::kube) fn namespaces_for(&self, group: &str, plural: &str) -> Vec<Text> {
        let denies = |rules: &Rules| rules.deny_list(group, plural);
        self.namespaces
            .iter()
            .filter(|(_, rules)| !rules.as_ref().is_some_and(denies))
            .map(|(namespace, _)| namespace.clone())
            .collect()
    }

    /// Describes the projects that are not read, if there are any.
    pub(super) fn gap(&self) -> Option<Text> {
        let is_dropped = |project: &&Text| !self.namespaces.contains_key(*project);
        let dropped: Vec<&str> = self
            .projects
            .iter()
            .filter(is_dropped)
            .map(|name| &**name)
            .collect();
        if self.failure.is_some() || dropped.is_empty() {
            return self.failure.clone();
        }
        let gap = format!(
            "only {} of your {} projects are read, not {}: choose them with `namespaces` under [kube]",
            self.projects.len() - dropped.len(),
            self.projects.len(),
            join_truncated(&dropped, MAX_NAMED)
        );
        Some(gap.into())
    }
}

/// Keeps the permissions up to date, with one review for each namespace.
pub(in crate::sources::kube) struct PermissionReader {
    pub getter: Getter,
    pub tx: mpsc::Sender<Update>,
    pub health: watch::Receiver<Health>,
    /// The namespaces to use in place of the projects.
    pub configured: Vec<String>,
    /// The namespace of the context.
    pub own: Text,
    /// Starts the reads. A user who may list everything needs none.
    pub needed: Arc<Notify>,
    pub permissions: watch::Sender<Option<Permissions>>,
}

impl PermissionReader {
    pub(in crate::sources::kube) async fn run(mut self) {
        self.needed.notified().await;
        let mut known = Permissions::default();
        let mut failures: u32 = 0;
        loop {
            known = self.read(known).await;
            self.permissions.send_if_modified(|published| {
                published.replace(known.clone()).as_ref() != Some(&known)
            });
            let delay = if known.failure.is_some() {
                failures = failures.saturating_add(1);
                BACKOFF.delay(failures - 1)
            } else {
                failures = 0;
                INTERVAL
            };
            health::pause(&mut self.health, delay).await;
        }
    }

    /// Reads the projects and the rules. What cannot be read stays as it was.
    async fn read(&self, mut before: Permissions) -> Permissions {
        let (projects, failure) = match self.projects().await {
            Ok(projects) => (projects, None),
            Err(err) => {
                tracing::warn!(error = ?err.for_log(), "the projects cannot be listed");
                let failure = format!("your projects could not be listed: {err}");
                if err.is_timeout() {
                    mark_timeout(&self.tx, &failure).await;
                }
                (before.projects, Some(failure.into()))
            }
        };
        let mut names: Vec<Text> = self
            .configured
            .iter()
            .map(|name| name.as_str().into())
            .collect();
        names.extend(projects.iter().take(MAX_PROJECTS).cloned());
        if !names.contains(&self.own) {
            names.push(self.own.clone());
        }
        let mut reviews = Vec::new();
        for name in &names {
            reviews.push(access_review::rules(&self.getter, name));
        }
        let reviews = join_all(reviews).await;
        let mut namespaces = BTreeMap::new();
        for (name, review) in names.into_iter().zip(reviews) {
            let rules = review
                .ok()
                .or_else(|| before.namespaces.remove(&name).flatten());
            namespaces.insert(name, rules);
        }
        Permissions {
            namespaces,
            projects,
            failure,
        }
    }

    /// Lists the projects, unless namespaces are configured. They come from an aggregated API,
    /// which fails for a moment whenever one of its pods is replaced.
    async fn projects(&self) -> Result<Vec<Text>, ReadError> {
        if !self.configured.is_empty() {
            return Ok(Vec::new());
        }
        let listed = access_review::projects(&self.getter).await;
        if matches!(listed, Ok(_) | Err(ReadError::TimedOut(_))) {
            return listed;
        }
        tokio::time::sleep(FIRST_RETRY).await;
        access_review::projects(&self.getter).await
    }
}
