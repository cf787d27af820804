//! The state of a checkout, and what keeps a patch from being written.

use super::repo::*;
use crate::{
    domain::edit::EditOp,
    gitops::{Checkout, GitError, repository::git},
};

fn blockers(repo: &Repo, live: &Live) -> String {
    let patch = live.try_fix(repo, &[set(MEMORY, "2Gi")]);
    patch.unwrap().blockers.join("; ")
}

#[test]
fn a_missing_git_or_checkout_is_named() {
    let dir = tempfile::tempdir().unwrap();
    let missing = git::run_program("no-such-git", dir.path(), &["status"]).unwrap_err();
    assert_eq!(
        missing.to_string(),
        "git is not installed, or is not on PATH"
    );
    assert!(matches!(
        Checkout::open(&dir.path().join("gone")),
        Err(GitError::NoDirectory(_))
    ));
    if is_installed("git") {
        assert!(matches!(
            Checkout::open(dir.path()),
            Err(GitError::NotACheckout(_))
        ));
    }
}

#[test]
fn only_changes_to_the_touched_files_block() {
    let repo = repo!["web/[a] b.yaml" => DEPLOYMENT];
    let live = Live::new(DEPLOYMENT, "web");
    repo.write("web/a b.yaml", SERVICE);
    assert_eq!(blockers(&repo, &live), "");
    repo.write("web/[a] b.yaml", &format!("# new\n{DEPLOYMENT}"));
    assert_eq!(
        blockers(&repo, &live),
        "web/[a] b.yaml has uncommitted changes"
    );
    repo.git(&["add", "--all"]);
    assert_eq!(
        blockers(&repo, &live),
        "web/[a] b.yaml has uncommitted changes"
    );
}

#[test]
fn another_branch_blocks() {
    let repo = repo!["web/web.yaml" => DEPLOYMENT];
    let follows =
        |revision| Live::new(DEPLOYMENT, "web").with_app("spec.source.targetRevision", revision);
    assert_eq!(blockers(&repo, &follows("refs/heads/main")), "");
    assert_has(
        &blockers(&repo, &follows("v1.2")),
        "the Application follows v1.2",
    );
    repo.git(&[
        "symbolic-ref",
        "refs/remotes/origin/HEAD",
        "refs/remotes/origin/main",
    ]);
    assert_eq!(blockers(&repo, &follows("HEAD")), "");
    repo.git(&["switch", "--quiet", "--create", "topic"]);
    assert_eq!(
        blockers(&repo, &follows("HEAD")),
        "the checkout is on the branch topic, but the Application follows main"
    );
    repo.git(&["switch", "--quiet", "--detach"]);
    assert_has(&blockers(&repo, &follows("main")), "on no branch");
}

#[test]
fn a_checkout_without_the_synced_commit_blocks() {
    let repo = repo!["web/web.yaml" => DEPLOYMENT];
    let synced =
        |commit: &str| Live::new(DEPLOYMENT, "web").with_app("status.sync.revision", commit);
    let older = repo.commit();
    let newer = repo.commit();
    assert_eq!(blockers(&repo, &synced(&older)), "");
    repo.git(&["reset", "--quiet", "--hard", &older]);
    assert_has(&blockers(&repo, &synced(&newer)), "lacks the commit");
    assert_has(
        &blockers(&repo, &synced(&"a".repeat(40))),
        "lacks the commit aaaaaaa",
    );
}

#[test]
fn removing_a_field_that_only_the_cluster_has_blocks() {
    let repo = repo!["web/web.yaml" => DEPLOYMENT];
    let selector = "spec.template.spec.nodeSelector.disk";
    let live = Live::new(DEPLOYMENT, "web").with(selector, "ssd");
    let removal = edit(selector, EditOp::Remove);
    let patch = live.try_fix(&repo, &[set(MEMORY, "2Gi"), removal]);
    assert_has(
        &patch.unwrap().blockers.join("; "),
        "(not set in the checkout, ssd in the cluster)",
    );
}

#[test]
fn another_value_in_the_cluster_blocks_but_an_equal_quantity_does_not() {
    let repo = repo!["web/web.yaml" => DEPLOYMENT.replace("128Mi", "1024Mi")];
    let running = |memory| Live::new(DEPLOYMENT, "web").with(MEMORY, memory);
    assert_eq!(blockers(&repo, &running("1Gi")), "");
    assert_has(
        &blockers(&repo, &running("512Mi")),
        "(1024Mi in the checkout, 512Mi in the cluster)",
    );
    let home = format!("{APP}.env[name=HOME].value");
    let patch = running("1Gi")
        .with(&home, "private")
        .try_fix(&repo, &[set(&home, "/tmp")]);
    assert_eq!(
        patch.unwrap().blockers,
        [format!(
            "the checkout does not say what the cluster runs at {home}"
        )]
    );
}

#[test]
fn removing_the_defaults_of_a_rolling_update_does_not_block() {
    let repo = repo!["web/web.yaml" => DEPLOYMENT];
    let path = "spec.strategy.rollingUpdate";
    for (surge, count) in [("25%", 0), ("50%", 1)] {
        let live = Live::new(DEPLOYMENT, "web")
            .with(&format!("{path}.maxSurge"), surge)
            .with(&format!("{path}.maxUnavailable"), "25%");
        let edits = [
            set("spec.strategy.type", "Recreate"),
            edit(path, EditOp::Remove),
        ];
        assert_eq!(live.try_fix(&repo, &edits).unwrap().blockers.len(), count);
    }
}
