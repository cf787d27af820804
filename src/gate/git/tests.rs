//! Changes to a real checkout with a bare remote. `tests/slow/fix` covers `--write` and `--commit`.

use std::{collections::BTreeMap, fs, path::PathBuf};

use super::*;
use crate::{
    domain::{ObjectRef, Time, edit::Proposal},
    gate::{Change, Confirmation, Executor, GateError, Glass, Origin, Outcome, Rules},
    gitops::{FileChange, GitError, Location, Patch, repository::git},
    journal::Journal,
};

const URL: &str = "https://git.example.com/gitops.git";

struct Fixture {
    folder: tempfile::TempDir,
    fix: PreparedFix,
    gate: GitGate,
}

fn at(second: i64) -> Time {
    Time::from_second(second).unwrap()
}

fn open_glass() -> Glass {
    let mut glass = Glass::default();
    glass.smash("lab", "why", at(100)).unwrap();
    glass
}

fn answer<'a>(glass: &'a Glass, typed: &'a str, now: i64) -> Confirmation<'a> {
    Confirmation {
        origin: Origin::Console(glass),
        typed,
        shown: at(0),
        now: at(now),
    }
}

fn prepared(checkout: PathBuf) -> PreparedFix {
    let change = |file: &str, before: Option<&str>| FileChange {
        file: file.into(),
        before: before.map(str::to_owned),
        after: "a: 2\n".into(),
    };
    PreparedFix {
        is_edited: false,
        message: None,
        proposal: Proposal {
            object: ObjectRef::new("Service", "shop", "web"),
            summary: "Fix the selector".into(),
            reason: "No pod matches.".into(),
            edits: Vec::new(),
            new_manifest: None,
            notes: Vec::new(),
            method: crate::domain::edit::PatchMethod::Trace,
            ends: None,
            alternative: None,
            explains_recreation: false,
            fallbacks: Vec::new(),
            drops: Vec::new(),
            risks: Vec::new(),
            is_guess: false,
            is_chosen: false,
        },
        patch: Patch {
            location: Location {
                repository: URL.into(),
                revision: "HEAD".into(),
                checkout,
                file: "a.yaml".into(),
                line: 1,
            },
            files: vec![
                change("a.yaml", Some("a: 1\n")),
                change("new [1].yaml", None),
            ],
            checks: Vec::new(),
            notes: Vec::new(),
            blockers: Vec::new(),
            failures: Vec::new(),
            rendered: None,
        },
        app: None,
    }
}

impl Fixture {
    /// Returns `None` if git is not installed.
    fn new() -> Option<Self> {
        let folder = tempfile::tempdir().unwrap();
        let base = folder.path().canonicalize().unwrap();
        let init = git::run(&base, &["init", "--initial-branch=main", "checkout"]);
        if matches!(init, Err(GitError::NotInstalled)) {
            let is_required = std::env::var_os("REDBUTTON_REQUIRE_SERVERS").is_some();
            assert!(!is_required, "git is not installed");
            eprintln!("SKIPPED: git is not installed");
            return None;
        }
        let fixture = Self {
            folder,
            fix: prepared(base.join("checkout")),
            gate: GitGate {
                context: "lab".into(),
                read_only: None,
                rules: Rules::default(),
            },
        };
        let remote = base.join("remote.git").display().to_string();
        let with_token = URL.replace("://", "://me:hunter2@");
        fixture.git(&["init", "--bare", "--initial-branch=main", &remote]);
        for (key, value) in [
            ("user.name", "Test"),
            ("user.email", "test@example.com"),
            ("commit.gpgSign", "false"),
            ("core.hooksPath", "no-hooks"),
            (&*format!("url.{remote}.insteadOf"), &*with_token),
        ] {
            fixture.git(&["config", key, value]);
        }
        fixture.git(&["remote", "add", "origin", &with_token]);
        fs::write(fixture.file("a.yaml"), "a: 1\n").unwrap();
        fixture.git(&["add", "."]);
        fixture.git(&["commit", "-m", "Start"]);
        fixture.git(&["push", "origin", "main"]);
        Some(fixture)
    }

    fn file(&self, name: &str) -> PathBuf {
        self.fix.patch.location.checkout.join(name)
    }

    fn git(&self, args: &[&str]) -> String {
        git::run(&self.file(""), args).unwrap().trim_end().into()
    }

    fn journal(&self) -> Journal {
        Journal::in_folder(self.folder.path())
    }

    async fn execute(&self, plan: &Change<GitPlan>) -> Outcome {
        let glass = open_glass();
        let confirmed = plan.clone().confirm(answer(&glass, &plan.needs().typed, 9));
        let executor = Executor::new(self.journal(), "me");
        execute(confirmed.unwrap(), &executor)
            .await
            .unwrap()
            .outcome
    }

    async fn make(&self, change: GitChange) -> String {
        let plan = self
            .gate
            .plan(change, &self.fix, &ClusterState::unread())
            .await
            .unwrap();
        self.execute(&plan).await.describe()
    }

    async fn push_refusal(&self) -> String {
        let plan = self
            .gate
            .plan(GitChange::Push, &self.fix, &ClusterState::unread())
            .await;
        plan.unwrap_err().to_string()
    }
}

#[tokio::test]
async fn a_push_sends_the_listed_commits_and_nothing_else() {
    let Some(fixture) = Fixture::new() else {
        return;
    };
    fixture.git(&["commit", "--allow-empty", "-m", "Earlier work"]);
    assert!(
        fixture
            .make(GitChange::Commit)
            .await
            .starts_with("done: committed")
    );
    let listed = fixture.git(&["rev-parse", "HEAD"]);
    fixture.git(&["config", "push.followTags", "true"]);
    fixture.git(&["tag", "--no-sign", "-m", "v1", "v1"]);
    let plan = fixture
        .gate
        .plan(GitChange::Push, &fixture.fix, &ClusterState::unread())
        .await
        .unwrap();
    let impact = format!("{:?}", plan.summary().impact);
    for expected in [
        "2 commits to branch main",
        "Earlier work",
        "it changes a.yaml, new [1].yaml",
        "not all Argo CD Applications were read",
        "Fix the selector",
    ] {
        assert!(impact.contains(expected), "{impact}");
    }
    let closed = plan.objection(answer(&Glass::default(), "", 0));
    assert_eq!(closed, Some(GateError::Glass));
    fixture.git(&["commit", "--allow-empty", "-m", "Later work"]);
    assert!(matches!(fixture.execute(&plan).await, Outcome::Done(_)));
    let remote = fixture.git(&["ls-remote", "--refs", "origin"]);
    assert_eq!(remote, format!("{listed}\trefs/heads/main"));
    let journal = fs::read_to_string(fixture.journal().path()).unwrap();
    assert!(
        journal.contains("done: pushed") && !journal.contains("hunter2"),
        "{journal}"
    );
}

#[tokio::test]
async fn a_push_is_refused_unless_it_fast_forwards_the_followed_branch() {
    let Some(mut fixture) = Fixture::new() else {
        return;
    };
    assert!(
        fixture
            .push_refusal()
            .await
            .contains("already has every commit")
    );
    fixture.git(&["commit", "--allow-empty", "-m", "Theirs"]);
    let plan = fixture
        .gate
        .plan(GitChange::Push, &fixture.fix, &ClusterState::unread())
        .await
        .unwrap();
    fixture.git(&["push", "origin", "main"]);
    assert!(
        fixture
            .execute(&plan)
            .await
            .describe()
            .contains("has moved")
    );
    fixture.git(&["commit", "--amend", "--allow-empty", "-m", "Ours"]);
    assert!(
        fixture
            .push_refusal()
            .await
            .contains("commits that the checkout lacks")
    );
    fixture.git(&["switch", "--create", "topic"]);
    assert!(
        fixture
            .push_refusal()
            .await
            .contains("the Application follows main")
    );
    fixture.fix.patch.location.revision = "v1.2.0".into();
    assert!(
        fixture
            .push_refusal()
            .await
            .contains("v1.2.0, which is not a branch")
    );
}

#[tokio::test]
async fn a_remote_that_wants_a_password_fails_without_a_prompt() {
    let Some(mut fixture) = Fixture::new() else {
        return;
    };
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let url = format!("http://{}/gitops.git", listener.local_addr().unwrap());
    let server = axum::Router::new().fallback(async || http::StatusCode::UNAUTHORIZED);
    tokio::spawn(axum::serve(listener, server).into_future());
    fixture.git(&["remote", "set-url", "origin", &url]);
    fixture.git(&["config", "http.proxy", ""]);
    fixture.git(&["config", "credential.helper", ""]);
    fixture.fix.patch.location.repository = url;
    let refusal = fixture.push_refusal().await;
    assert!(refusal.contains("terminal prompts disabled"), "{refusal}");
}

#[tokio::test]
async fn a_file_that_changed_after_the_diff_stops_every_write() {
    let Some(fixture) = Fixture::new() else {
        return;
    };
    fs::write(fixture.file("new [1].yaml"), "mine: 1\n").unwrap();
    let outcome = fixture.make(GitChange::Write).await;
    assert_eq!(
        outcome,
        "failed: new [1].yaml has changed since the diff was made"
    );
    assert_eq!(
        fs::read_to_string(fixture.file("a.yaml")).unwrap(),
        "a: 1\n"
    );
}

#[tokio::test]
async fn a_failed_commit_removes_a_new_file_from_the_checkout_and_the_index() {
    let Some(fixture) = Fixture::new() else {
        return;
    };
    fixture.git(&["config", "commit.cleanup", "invalid"]);
    let outcome = fixture.make(GitChange::Commit).await;
    assert!(outcome.ends_with("the files were restored"), "{outcome}");
    assert_eq!(fixture.git(&["status", "--porcelain"]), "");
}

#[tokio::test]
async fn files_edited_by_hand_are_committed_as_they_are_if_they_parse() {
    let Some(mut fixture) = Fixture::new() else {
        return;
    };
    let secret = fixture.fix.edited("a.yaml", "password: Xk29-fq81-Lm40\n");
    assert!(matches!(secret, Err(GitChangeError::Edit(_))));
    let invalid = fixture.fix.edited("a.yaml", "a: [\n").unwrap();
    assert!(invalid.patch.failures[0].contains("not valid YAML"));
    fixture.fix = invalid.edited("a.yaml", "a: 3\n").unwrap();
    assert!(fixture.make(GitChange::Commit).await.starts_with("done"));
    assert_eq!(fixture.git(&["show", "HEAD:a.yaml"]), "a: 3");
    assert_eq!(fixture.git(&["status", "--porcelain"]), "");
}

#[tokio::test]
async fn a_raised_tier_needs_the_glass_the_cool_down_and_the_name() {
    let tiers = BTreeMap::from([("git.commit".into(), "catastrophe".into())]);
    let gate = GitGate {
        context: "lab".into(),
        read_only: None,
        rules: Rules::new(&tiers, 5).unwrap(),
    };
    let fix = prepared("checkout".into());
    let write = gate
        .plan(GitChange::Write, &fix, &ClusterState::unread())
        .await
        .unwrap();
    assert_eq!(write.objection(answer(&Glass::default(), "", 0)), None);
    let commit = gate
        .plan(GitChange::Commit, &fix, &ClusterState::unread())
        .await
        .unwrap();
    for (glass, typed, now, expected) in [
        (Glass::default(), "web", 9, Some(GateError::Glass)),
        (open_glass(), "web", 3, Some(GateError::CoolDown(2))),
        (open_glass(), "", 9, Some(GateError::Typed("web".into()))),
        (open_glass(), "web", 9, None),
    ] {
        assert_eq!(commit.objection(answer(&glass, typed, now)), expected);
    }
}

#[tokio::test]
async fn one_confirmation_commits_and_pushes() {
    let Some(fixture) = Fixture::new() else {
        return;
    };
    let start = fixture.git(&["rev-parse", "HEAD"]);
    let cluster = ClusterState::unread();
    let plan = fixture
        .gate
        .plan(GitChange::CommitAndPush, &fixture.fix, &cluster);
    let plan = plan.await.unwrap();
    assert_eq!(fixture.git(&["rev-parse", "HEAD"]), start);
    assert_eq!(fixture.git(&["status", "--porcelain"]), "");

    assert!(matches!(fixture.execute(&plan).await, Outcome::Done(_)));
    assert_eq!(fixture.git(&["rev-parse", "HEAD^"]), start);
    let remote = fixture.git(&["ls-remote", "--refs", "origin"]);
    assert!(remote.starts_with(&fixture.git(&["rev-parse", "HEAD"])));
}

#[tokio::test]
async fn a_pull_only_fast_forwards_and_keeps_what_is_modified() {
    let Some(fixture) = Fixture::new() else {
        return;
    };
    fixture.git(&["branch", "--set-upstream-to", "origin/main"]);
    let fall_behind = |text: &str| {
        fs::write(fixture.file("a.yaml"), text).unwrap();
        fixture.git(&["commit", "-am", "Theirs"]);
        fixture.git(&["push"]);
        fixture.git(&["reset", "--hard", "HEAD^"]);
    };
    let plan = fixture.gate.plan_pull(vec![fixture.file("")]).unwrap();
    let pull = async || fixture.execute(&plan).await.describe();
    let text = || fs::read_to_string(fixture.file("a.yaml")).unwrap();

    fall_behind("a: 3\n");
    assert_eq!(pull().await, "done: pulled 1 commit into main");
    assert_eq!(text(), "a: 3\n");

    fall_behind("a: 4\n");
    fs::write(fixture.file("a.yaml"), "a: mine\n").unwrap();
    assert!(pull().await.starts_with("failed"));
    assert_eq!(text(), "a: mine\n");

    fixture.git(&["commit", "-am", "Mine"]);
    let own = fixture.git(&["rev-parse", "HEAD"]);
    assert!(pull().await.starts_with("failed"));
    assert_eq!(fixture.git(&["rev-parse", "HEAD"]), own);
}
