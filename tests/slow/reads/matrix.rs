//! Every subcommand and MCP tool, behind a proxy that is slow, stalls a list or fails.

use std::{
    collections::BTreeSet, fs, os::unix::fs::PermissionsExt, path::Path, sync::Mutex, thread,
};

use clap::CommandFactory;
use redbutton::internal::cli::Cli;
use rustix::process::{Resource, getrlimit, setrlimit};
use serde_json::{Value, json};
use tokio::runtime::Runtime;

use super::{
    HealthyLab, mcp,
    proxy::{Fault, Proxied, Source},
    run,
};
use crate::support::soak;

/// Number of runs at once, besides those that spend their time in the delay.
const WORKERS: usize = 4;
/// Ends the stalls. Whatever else it ends on a busy machine is not read either.
const SHORT_TIMEOUT: [&str; 2] = ["--request-timeout", "4"];

/// The subcommands that ask no server, `mcp`, whose tools are in [`TOOLS`], and `init`, which is
/// for sources that do not work yet.
const OFFLINE: [&str; 11] = [
    // It goes on without a cluster that does not answer: see `check::hook`.
    "check",
    "init",
    "config",
    "journal",
    "runbooks",
    "lab",
    "keys",
    "actions",
    "completions",
    "man",
    "mcp",
];

/// How many of [`Source::ALL`] a subcommand reads.
const CLUSTER: usize = 2;
const BACKENDS: usize = 3;
const EVERYTHING: usize = 5;

/// A subcommand, its arguments, the sources that it reads, and its normal exit code and output.
type Row = (&'static str, &'static str, usize, i32, &'static str);

#[rustfmt::skip]
const COMMANDS: [Row; 21] = [
    ("capture", "saved", EVERYTHING, 0, "review this capture"),
    ("report", "", EVERYTHING, 0, "No incidents in"),
    ("diagnose", "", EVERYTHING, 0, "No incidents in"),
    ("evidence", "pvc/media/sabnzbd-config -o json", EVERYTHING, 0, "object:pvc/media/sabnzbd-config"),
    ("fix", "deploy/homer/homer --set spec.replicas=2", EVERYTHING, 1, "the checkout"),
    ("capacity", "-o json", EVERYTHING, 0, "wow-ocp-node2"),
    ("advise", "storage pvc/media/sabnzbd-config", EVERYTHING, 0, "storage class of"),
    ("doctor", "", EVERYTHING, 0, "kinds are watched"),
    ("policy", "", BACKENDS, 2, "secret-in-configmap"),
    ("timeline", "pvc/media/sabnzbd-config", BACKENDS, 0, "synced"),
    ("run", "--explain --impact -- kubectl delete pvc sabnzbd-config -n media", BACKENDS, 0, "backup proven"),
    ("new app", "demo --image registry.example/demo:1", BACKENDS, 0, "kind: Deployment"),
    ("new vm", "demo --ssh-key key.pub", BACKENDS, 0, "kind: VirtualMachine"),
    ("new operator", "demo --chart checkout", BACKENDS, 0, "kind: ConfigMap"),
    ("volumes list", "", CLUSTER, 0, "media/sabnzbd-config"),
    ("volumes keep", "media/ghost", CLUSTER, 2, "there is no PersistentVolumeClaim media/ghost"),
    ("volumes guard", "", CLUSTER, 2, "will outlive their deletion"),
    ("volumes unkeep", "", CLUSTER, 2, "are not being kept"),
    ("volumes rebind", "pv-ghost", CLUSTER, 2, "there is no PersistentVolume pv-ghost"),
    ("volumes free", "pv-ghost", CLUSTER, 2, "there is no PersistentVolume pv-ghost"),
    ("volumes restore", "media/sabnzbd-config", CLUSTER, 2, "is kept first"),
];

/// Questions whose normal answer is that something is fine or absent, for one failing source.
#[rustfmt::skip]
const SUBJECTS: [(Source, Row); 5] = [
    (Source::Kubernetes, ("diagnose", "pvc/media/ghost", EVERYTHING, 3, "no PersistentVolumeClaim named ghost was found")),
    (Source::Argo, ("diagnose", "app/ghost", EVERYTHING, 3, "no Application named ghost was found")),
    (Source::Proxmox, ("diagnose", "lxc/210", EVERYTHING, 0, "No fault found")),
    (Source::Prometheus, ("diagnose", "pvc/media/sabnzbd-config", EVERYTHING, 0, "No fault found")),
    (Source::Alertmanager, ("report", "-o json", EVERYTHING, 0, "\"troubles\": []")),
];

/// A tool, its arguments, and its normal answer.
#[rustfmt::skip]
const TOOLS: [(&str, &str, &str); 14] = [
    ("overview", "{}", "No incidents in"),
    ("diagnose", r#"{"subject": "pvc/media/sabnzbd-config"}"#, "No fault found"),
    ("diagnose", r#"{"subject": "lxc/999"}"#, "no lxc named 999 was found"),
    ("evidence", r#"{"subject": "lxc/210"}"#, "traefik"),
    ("get", r#"{"subject": "pvc"}"#, "pvc/media/sabnzbd-config"),
    ("get", r#"{"subject": "lxc"}"#, "lxc/wow-prox1/210"),
    ("logs", r#"{"subject": "deploy/homer/homer"}"#, "== pod/homer/"),
    ("timeline", "{}", "changes until"),
    ("capacity", "{}", "node2"),
    ("policy", r#"{"namespace": "homer"}"#, "Scores"),
    ("search_journal", r#"{"query": "OOMKilled"}"#, "oom"),
    ("propose_fix", r#"{"subject": "pvc/media/sabnzbd-config"}"#, "no fault was found"),
    ("check_push", r#"{"base": "no-such-commit"}"#, "Name a commit"),
    (REQUEST, r#"{"change": {"kind": "command", "command": "oc delete pod a"}, "reason": "test"}"#, "no console"),
];

/// The tool that only passes a request on to a console.
const REQUEST: &str = "request_change";

/// What is never true while any source is unread.
const ALL_CLEAR: [&str; 3] = ["no incidents", "no fault found", "no fault was found"];
/// What may be said only of a source that has answered.
const ABSENT: [&str; 5] = [
    "not found",
    "was found",
    "there is no ",
    ": 0 objects",
    "does not exist",
];

/// A fault before some sources.
#[derive(Clone, Copy, Debug)]
struct Scenario(Fault, &'static [Source]);

impl Scenario {
    fn options(self) -> &'static [&'static str] {
        match self.0 {
            Fault::Stall => &SHORT_TIMEOUT,
            Fault::Delay | Fault::Status(_) => &[],
        }
    }

    /// Returns what is wrong with an answer that depends on `sources`, whose normal text has
    /// `normal` in it.
    fn check(self, text: &str, sources: &[Source], normal: &str) -> Vec<String> {
        let lower = text.to_lowercase();
        let says = |phrases: &[&str]| -> Vec<String> {
            let said = phrases.iter().filter(|phrase| lower.contains(**phrase));
            said.map(|phrase| format!("says `{phrase}`")).collect()
        };
        let mut problems = says(&["forbidden"]);
        if self.0 == Fault::Delay {
            problems.extend(says(&[
                "could not be read",
                "not_read",
                "timed out",
                "no response",
            ]));
            problems.extend((!text.contains(normal)).then(|| format!("lacks `{normal}`")));
            return problems;
        }
        problems.extend(says(&ALL_CLEAR));
        let failing: Vec<_> = sources.iter().filter(|it| self.1.contains(it)).collect();
        // On a busy machine the short time-out may end the cluster's lists too, and the answer with them.
        let is_timeout = |line: &str| line.contains("Kubernetes") && line.contains("no response");
        let is_cut_short = self.0 == Fault::Stall && text.lines().any(is_timeout);
        let unnamed = failing
            .iter()
            .filter(|source| !text.contains(source.name()) && !is_cut_short);
        problems.extend(unnamed.map(|source| format!("does not name {source:?}")));
        problems
    }

    fn run_command(
        self,
        runtime: &Runtime,
        lab: &HealthyLab,
        row: Row,
        is_about_it: bool,
    ) -> Option<String> {
        let (name, arguments, reads, normal_code, normal) = row;
        let proxied = Proxied::new(runtime, lab, self.0, self.1);
        let mut line = format!("{} {name} {arguments}", self.options().join(" "));
        if name.starts_with("new") {
            prepare_checkout(proxied.home());
            line += " --print --repo checkout --repo-url https://git.example/demo.git";
        }
        let (code, text) = run(proxied.home(), &line);
        let mut problems = self.check(&text, &Source::ALL[..reads], normal);
        // what is critical stays so
        let is_expected = match self.0 {
            Fault::Delay => code == normal_code,
            _ => code == 3 || (code, normal_code) == (2, 2),
        };
        problems.extend((!is_expected).then(|| format!("exits with {code}")));
        if is_about_it && self.0 != Fault::Delay {
            problems.extend(claims_of_absence(&text));
        }
        self.failure(&line, &problems, &text)
    }

    fn run_tools(self, runtime: &Runtime, lab: &HealthyLab) -> Vec<String> {
        let proxied = Proxied::new(runtime, lab, self.0, self.1);
        let mut client = mcp(proxied.home(), self.options());
        let defined = client.tools();
        let defined: BTreeSet<_> = defined
            .iter()
            .map(|tool| tool["name"].as_str().unwrap())
            .collect();
        assert_eq!(
            defined,
            TOOLS.map(|row| row.0).into(),
            "each tool needs a row"
        );
        let mut failures = Vec::new();
        for (tool, arguments, normal) in TOOLS {
            let text = client
                .call(tool, serde_json::from_str(arguments).unwrap())
                .text;
            let sources: &[Source] = if tool == REQUEST { &[] } else { &Source::ALL };
            let mut problems = self.check(&text, sources, normal);
            let about = if arguments.contains("lxc") {
                Source::Proxmox
            } else {
                Source::Kubernetes
            };
            // the runbooks are full of such phrases
            if self.0 != Fault::Delay && self.1.contains(&about) && tool != "search_journal" {
                problems.extend(claims_of_absence(&text));
            }
            failures.extend(self.failure(&format!("{tool} {arguments}"), &problems, &text));
        }
        failures
    }

    fn failure(self, question: &str, problems: &[String], text: &str) -> Option<String> {
        let is_short = text.lines().count() <= 20;
        let lines = text
            .lines()
            .filter(|line| is_short || line.to_lowercase().contains("not "));
        let excerpt: Vec<String> = lines
            .take(20)
            .map(|line| line.chars().take(200).collect())
            .collect();
        (!problems.is_empty()).then(|| {
            format!(
                "{self:?}: `{question}` {}:\n{}",
                problems.join(", "),
                excerpt.join("\n")
            )
        })
    }
}

fn claims_of_absence(text: &str) -> Vec<String> {
    let lower = text.to_lowercase();
    let said = ABSENT.iter().filter(|phrase| lower.contains(**phrase));
    said.map(|phrase| format!("says `{phrase}`")).collect()
}

/// Creates what `new` needs: a directory, a public key, and a `helm` that renders one ConfigMap.
fn prepare_checkout(home: &Path) {
    fs::create_dir(home.join("checkout")).unwrap();
    fs::write(
        home.join("key.pub"),
        "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIExample me",
    )
    .unwrap();
    let script =
        "#!/bin/sh\nprintf 'apiVersion: v1\\nkind: ConfigMap\\nmetadata:\\n  name: demo\\n'\n";
    fs::write(home.join("helm"), script).unwrap();
    fs::set_permissions(home.join("helm"), fs::Permissions::from_mode(0o755)).unwrap();
}

/// Returns the subcommands that read a source, by their definitions.
fn defined_commands() -> BTreeSet<String> {
    let cli = Cli::command();
    let mut names = BTreeSet::new();
    for command in cli
        .get_subcommands()
        .filter(|it| !OFFLINE.contains(&it.get_name()))
    {
        let name = command.get_name();
        let verbs = command.get_subcommands();
        names.extend(verbs.map(|verb| format!("{name} {}", verb.get_name())));
        names.extend((!command.has_subcommands()).then(|| name.to_owned()));
    }
    names
}

/// A run of one subcommand, or of all tools on one MCP server.
enum Job {
    /// With whether its question is about the failing source.
    Command(Scenario, Row, bool),
    Tools(Scenario),
}

/// Returns the runs with one fault. The cluster fails by itself, because its failure ends most
/// commands. The other sources fail together for every command, and one by one for a subject.
fn jobs(fault: Fault) -> Vec<Job> {
    let all: &[Source] = &Source::ALL;
    let groups = match fault {
        Fault::Delay => vec![all],
        _ => vec![&all[..1], &all[1..]],
    };
    let mut jobs = Vec::new();
    for sources in groups {
        let scenario = Scenario(fault, sources);
        let is_cluster = sources[0] == Source::Kubernetes;
        jobs.push(Job::Tools(scenario));
        // A run that reads the whole cluster is costly, so the two statuses share those.
        let (first, step) = match fault {
            Fault::Status(code) if !is_cluster => (usize::from(code == 503), 2),
            _ => (0, 1),
        };
        let rows = COMMANDS.into_iter().skip(first).step_by(step);
        jobs.extend(rows.map(|row| Job::Command(scenario, row, is_cluster)));
    }
    for (source, row) in &SUBJECTS {
        let sources = match fault {
            Fault::Delay => all,
            _ => std::slice::from_ref(source),
        };
        jobs.push(Job::Command(Scenario(fault, sources), *row, true));
    }
    soak::sample(&mut fastrand::Rng::with_seed(1), jobs, 5)
}

#[test]
fn no_answer_takes_what_was_not_read_for_absent_or_healthy() {
    let rows = COMMANDS.map(|row| row.0.to_owned());
    assert_eq!(
        defined_commands(),
        rows.into(),
        "each subcommand needs a row"
    );
    // every watch of every run is a connection to a proxy
    let mut files = getrlimit(Resource::Nofile);
    files.current = files.maximum;
    setrlimit(Resource::Nofile, files).ok();
    let runtime = Runtime::new().unwrap();
    let lab = HealthyLab::start();
    let failures = Mutex::new(Vec::new());
    let perform = |job: Job| {
        let found = match job {
            Job::Command(scenario, row, is_about_it) => {
                Vec::from_iter(scenario.run_command(&runtime, &lab, row, is_about_it))
            }
            Job::Tools(scenario) => scenario.run_tools(&runtime, &lab),
        };
        failures.lock().unwrap().extend(found);
    };
    let faults = [Fault::Status(401), Fault::Status(503), Fault::Stall];
    let queue = Mutex::new(faults.into_iter().flat_map(jobs));
    let next = || queue.lock().unwrap().next();
    thread::scope(|scope| {
        let perform = &perform;
        let next = &next;
        for job in jobs(Fault::Delay) {
            scope.spawn(move || perform(job));
        }
        for _ in 0..WORKERS {
            scope.spawn(move || std::iter::from_fn(next).for_each(perform));
        }
    });
    let failures = failures.into_inner().unwrap();
    assert!(failures.is_empty(), "{}", failures.join("\n\n"));
}

#[test]
fn json_names_the_source_and_the_metrics_claim_no_zero() {
    let runtime = Runtime::new().unwrap();
    let lab = HealthyLab::start();
    let proxied = Proxied::new(&runtime, &lab, Fault::Status(503), &[Source::Proxmox]);
    let (code, text) = run(proxied.home(), "diagnose -o json");
    let output: Value = serde_json::from_str(&text).unwrap();
    assert_eq!((code, &output["incidents"]), (3, &json!([])));
    assert_eq!(output["unread"], "Proxmox VE wow-prox1 could not be read");
    assert_eq!(output["not_read"][0]["source"], Source::Proxmox.name());
    let (code, text) = run(proxied.home(), "report -o prometheus");
    assert!(
        code == 3 && !text.contains("redbutton_incidents{"),
        "{text}"
    );
    // a missing permission is an answer
    let direct = Proxied::new(&runtime, &lab, Fault::Delay, &[]);
    let (code, text) = run(
        direct.home(),
        "--context nsviewer diagnose pvc/media/sabnzbd-config",
    );
    assert!(code == 0 && text.contains("No fault found."), "{text}");
    let (_, text) = run(direct.home(), "--context nsviewer diagnose pvc/ghost");
    assert!(
        text.contains("cannot tell whether") && text.contains("forbidden"),
        "{text}"
    );
}
