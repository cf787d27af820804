//! Whatever redbutton calls read-only writes nothing, by the audit log of the real API server.
//!
//! Every verb in the help of `oc` and `kubectl` is judged with each of [`FLAGS`]. One that is read-only in
//! any form needs arguments in `calls.tsv`. If a flag makes it so, the call must write without that flag,
//! which shows that it gets far enough.

mod verbs;

use std::{
    collections::{BTreeMap, BTreeSet},
    fs,
    path::{Path, PathBuf},
    process::Stdio,
    time::Duration,
};

use redbutton::internal::{
    gate::{
        Tier,
        command::{Verdict, judge_line},
    },
    journal::Registry,
};
use serde_json::{Value, json};

use super::{
    cluster::{Cluster, assets, unavailable, until},
    text,
};
use verbs::Verb;

const FLAGS: [&str; 9] = [
    "",
    "--dry-run",
    "--dry-run=true",
    "--dry-run=client",
    "--dry-run=server",
    "--dry-run=none",
    "--dry-run=client --dry-run=server",
    "--local",
    "--list",
];
/// The time after which a call that waits or follows is ended.
const PATIENCE: Duration = Duration::from_secs(20);

fn fixtures() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/fixtures/commands/read-only")
}

fn is_read_only(program: &str, line: &str) -> bool {
    let classification = judge_line(&format!("{program} {line}"), &Registry::default());
    classification.verdict == Verdict::Allowed && classification.tier == Tier::Observe
}

/// The calls to run, each without its program.
#[derive(Default)]
struct Calls {
    read_only: BTreeSet<String>,
    /// In the order of the file.
    writing: BTreeMap<usize, String>,
    /// The verbs that are read-only in some form, and have no arguments in the file.
    unknown: BTreeSet<String>,
}

impl Calls {
    fn add(&mut self, program: &str, verb: &Verb, table: &str) {
        let rows = table.lines().enumerate();
        let rows = rows.filter_map(|(row, line)| Some((row, line.split_once('\t')?)));
        let mut cases: Vec<(usize, &str)> = rows
            .filter(|(_, (name, _))| *name == verb.name)
            .map(|(row, (_, arguments))| (row, arguments))
            .collect();
        let is_listed = !cases.is_empty();
        if !is_listed {
            cases.push((0, if verb.has_subcommands { "" } else { "name" }));
        }
        for (row, arguments) in cases {
            let plain = format!("{} {arguments}", verb.name);
            let only_reads = is_read_only(program, &plain);
            // A group of subcommands only prints its help, so it needs no case.
            let is_known = is_listed || (verb.has_subcommands && only_reads);
            for (spelling, flags) in verb
                .spellings
                .iter()
                .flat_map(|spelling| FLAGS.map(|flags| (spelling, flags)))
            {
                let line = format!("{spelling} {flags} {arguments}");
                // The program refuses a flag that its help lacks.
                let is_accepted = verb.help.contains(flags.split('=').next().unwrap());
                if !is_read_only(program, &line) || only_reads && !is_accepted {
                    continue;
                }
                self.read_only.insert(line);
                if !is_known {
                    self.unknown.insert(verb.name.clone());
                } else if !only_reads {
                    self.writing.insert(row, plain.clone());
                }
            }
        }
    }
}

struct Client<'a> {
    program: &'a Path,
    cluster: &'a Cluster,
    /// Has the manifests, and gets the files that a call saves.
    folder: &'a Path,
}

impl Client<'_> {
    /// Runs a call as a user of that name, by which the audit log tells it from the others. Returns its output.
    async fn run(&self, line: &str) -> String {
        let call = tokio::process::Command::new(self.program)
            .args(["--namespace=shop", "--as-group=system:masters"])
            .arg(format!("--as={line}"))
            .args(shlex::split(line).unwrap())
            .current_dir(self.folder)
            .env_clear()
            .env("HOME", self.folder)
            .env("KUBE_EDITOR", "/bin/true")
            .env("PATH", "/usr/bin:/bin")
            .env("KUBECONFIG", self.cluster.folder.path().join("kubeconfig"))
            .stdin(Stdio::null())
            .kill_on_drop(true)
            .output();
        match tokio::time::timeout(PATIENCE, call).await {
            Ok(output) => text(&output.unwrap()),
            Err(_) => "it did not end".into(),
        }
    }

    async fn populate(&self) {
        for line in [
            "apply -f kinds.yaml",
            "wait --for=condition=Established crd --all",
            "apply -f objects.yaml",
        ] {
            let said = self.run(line).await;
            assert!(!said.to_lowercase().contains("error"), "{line}: {said}");
        }
        // An undo needs two revisions.
        for revision in ["1", "2"] {
            self.run(&format!("set env deploy/rolled REVISION={revision}"))
                .await;
            until("the rollout", async || {
                let history = self.run("rollout history deploy/rolled").await;
                let count = history
                    .lines()
                    .filter(|line| line.contains("<none>"))
                    .count();
                (count.to_string().as_str() >= revision)
                    .then_some(())
                    .ok_or(history)
            })
            .await;
        }
    }
}

/// Returns a write of each user that has tried one. A dry run and a review store nothing.
fn writes(log: &Path) -> BTreeMap<String, String> {
    let write = |line: &str| {
        let event: Value = serde_json::from_str(line).ok()?;
        let uri = event["requestURI"].as_str()?;
        let body = &event["requestObject"];
        let is_dry = uri.contains("dryRun=All")
            || [&body["dryRun"], &body["deleteOptions"]["dryRun"]].contains(&&json!(["All"]));
        let is_review = event["objectRef"]["resource"]
            .as_str()
            .is_some_and(|resource| resource.ends_with("reviews"));
        let user = event["impersonatedUser"]["username"].as_str()?;
        (!is_dry && !is_review)
            .then(|| (user.trim().to_owned(), format!("{} {uri}", event["verb"])))
    };
    fs::read_to_string(log)
        .unwrap()
        .lines()
        .filter_map(write)
        .collect()
}

async fn check(assets: &Path, program: &Path) {
    let name = program.file_name().unwrap().to_str().unwrap();
    let folder = tempfile::tempdir().unwrap();
    for file in fs::read_dir(fixtures()).unwrap().map(Result::unwrap) {
        fs::copy(file.path(), folder.path().join(file.file_name())).unwrap();
    }
    let key = rcgen::generate_simple_self_signed(["shop.example".to_owned()]).unwrap();
    fs::write(folder.path().join("tls.crt"), key.cert.pem()).unwrap();
    fs::write(
        folder.path().join("tls.key"),
        key.signing_key.serialize_pem(),
    )
    .unwrap();

    let verbs = tokio::task::block_in_place(|| verbs::all(program));
    assert!(verbs.len() > 100, "the help has only {} verbs", verbs.len());
    let table = fs::read_to_string(fixtures().join("calls.tsv")).unwrap();
    let mut calls = Calls::default();
    for verb in &verbs {
        calls.add(name, verb, &table);
    }
    assert!(
        calls.unknown.is_empty(),
        "calls.tsv lacks {:#?}",
        calls.unknown
    );

    let policy = fixtures().join("audit-policy.yaml");
    let log = folder.path().join("audit.log");
    let audit = [
        format!("--audit-policy-file={}", policy.display()),
        format!("--audit-log-path={}", log.display()),
    ];
    let cluster = Cluster::start_with(assets, &audit)
        .await
        .with_controller_manager()
        .await;
    let client = Client {
        program,
        cluster: &cluster,
        folder: folder.path(),
    };
    client.populate().await;
    for line in &calls.read_only {
        client.run(line).await;
    }
    let mut said = BTreeMap::new();
    for line in calls.writing.values() {
        said.insert(line.trim(), client.run(line).await);
    }
    // The log has every earlier request once it has the last.
    const LAST: &str = "create configmap last";
    client.run(LAST).await;
    let written = until("the audit log", async || {
        Some(writes(&log))
            .filter(|writes| writes.contains_key(LAST))
            .ok_or_else(String::new)
    })
    .await;
    let wrong: Vec<_> = calls
        .read_only
        .iter()
        .filter_map(|line| written.get_key_value(line.trim()))
        .collect();
    said.retain(|line, _| !written.contains_key(*line));
    println!(
        "{name}: {} verbs, {} read-only calls, {} controls",
        verbs.len(),
        calls.read_only.len(),
        calls.writing.len()
    );
    assert!(
        wrong.is_empty() && said.is_empty(),
        "these are called read-only, and write: {wrong:#?}\nthese show nothing, because they do not write without the flag either: {said:#?}"
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn no_read_only_call_of_kubectl_writes() {
    if let Some(assets) = assets(&["kubectl", "kube-controller-manager"]) {
        check(&assets, &assets.join("kubectl")).await;
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn no_read_only_call_of_oc_writes() {
    let Some(assets) = assets(&["kube-controller-manager"]) else {
        return;
    };
    let Some(oc) = std::env::var_os("REDBUTTON_OC") else {
        return unavailable("REDBUTTON_OC does not name the program oc");
    };
    check(&assets, oc.as_ref()).await;
}
