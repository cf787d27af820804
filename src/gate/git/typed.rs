//! Plans a typed `git push`. Git's own dry run says which branches it moves, because that depends on
//! the configuration of the checkout.

use std::{env, path::PathBuf};

use super::{
    ClusterState,
    plan::push_impact,
    push::{LIST_TIMEOUT, Push},
    syncs,
};
use crate::{
    domain::ObjectRef,
    gate::OperationPlan,
    gitops::{Checkout, repository::git},
};

/// Flags that only select refs, and so are safe in a dry run that nobody has confirmed.
const SELECT_REFS: [&str; 11] = [
    "--all",
    "--atomic",
    "--branches",
    "--follow-tags",
    "--force",
    "--force-if-includes",
    "--force-with-lease",
    "--no-follow-tags",
    "--set-upstream",
    "-f",
    "-u",
];
/// Flags that do not change what is pushed.
const NEUTRAL: [&str; 5] = ["--no-verify", "--quiet", "--verbose", "-q", "-v"];

/// Splits `git [-C DIR] VERB …` into the directory, the verb and its arguments.
fn split(line: &str) -> Option<(PathBuf, String, impl Iterator<Item = String>)> {
    let mut words = shlex::split(line)?.into_iter();
    words.next().filter(|program| program == "git")?;
    let mut directory = PathBuf::from(".");
    loop {
        match words.next()? {
            flag if flag == "-C" => directory.push(words.next()?),
            verb => return Some((directory, verb, words)),
        }
    }
}

/// Whether a command stages or commits files, or brings in the commits of the configured upstream.
pub(in crate::gate) fn only_changes_checkout(line: &str) -> bool {
    split(line).is_some_and(|(_, verb, mut options)| match &*verb {
        "add" | "commit" => true,
        "fetch" | "pull" => options.all(|option| matches!(&*option, "--ff-only" | "--rebase")),
        _ => false,
    })
}

/// A `git push` that can be tried with a dry run.
pub(in crate::gate) struct TypedPush {
    directory: PathBuf,
    arguments: Vec<String>,
}

impl TypedPush {
    /// Parses `git [-C DIR] push …`. Returns `None` for an argument that may run a program.
    pub(in crate::gate) fn parse(line: &str) -> Option<Self> {
        let (directory, _, words) = split(line).filter(|(_, verb, _)| verb == "push")?;
        let arguments: Vec<String> = words
            .filter(|word| !NEUTRAL.contains(&word.as_str()))
            .collect();
        let is_safe = |word: &String| {
            SELECT_REFS.contains(&word.as_str()) || !(word.starts_with('-') || word.contains("::"))
        };
        arguments.iter().all(is_safe).then_some(Self {
            directory,
            arguments,
        })
    }

    /// Plans the syncs that it causes. Returns `None` if what it pushes cannot be found out.
    pub(in crate::gate) async fn plan(&self, cluster: &ClusterState) -> Option<OperationPlan> {
        let pushes = self.dry_run().await?;
        let name = pushes.first().map_or("HEAD", |push| &push.branch.name);
        let branch = ObjectRef::new("Branch", "", name);
        let mut plan = syncs::plan(&pushes, &branch, None, cluster).await;
        plan.impact = push_impact(&pushes, &plan);
        Some(plan)
    }

    /// Returns one push for each branch that moves.
    async fn dry_run(&self) -> Option<Vec<Push>> {
        let checkout = Checkout::open(&self.directory).ok()?;
        // the typed command may push submodules, or use another repository than this dry run
        if checkout.root().join(".gitmodules").exists() || env::var_os("GIT_DIR").is_some() {
            return None;
        }
        let mut arguments = vec!["push", "--dry-run", "--porcelain", "--no-verify"];
        arguments.extend(self.arguments.iter().map(String::as_str));
        let report = git::run_remote(&self.directory, &arguments, &[], LIST_TIMEOUT).await;
        let report = report.ok()?;
        let mut url = None;
        let mut pushes = Vec::new();
        for line in report.lines() {
            url = line.strip_prefix("To ").or(url);
            let fields: Vec<&str> = line.split('\t').collect();
            let [flag, refs, summary] = fields[..] else {
                continue;
            };
            let (source, destination) = refs.rsplit_once(':')?;
            let base = match flag {
                "=" => continue,
                "*" => "",
                " " | "+" => summary.split_once("..").map(|(old, _)| old)?,
                _ => return None,
            };
            // a new tag may match the version range of an Application
            let branch = destination.strip_prefix("refs/heads/")?;
            let push = Push::reported(&checkout, url?, branch, base, source).await;
            pushes.push(push.ok()?);
        }
        url.map(|_| pushes)
    }
}
