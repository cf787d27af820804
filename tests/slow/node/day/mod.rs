//! A day of ordinary work and of faults, in a shuffled order. One console watches it, and another is closed
//! from the evening before until the morning after. It needs a node of its own.

mod acts;

use std::{
    collections::BTreeSet,
    path::Path,
    time::{Duration, Instant},
};

use serde_json::{Value, json};

use super::{Namespace, Node, eventually, text, with_whole_node};
use crate::{
    common::{
        lines::flat,
        pty::{Screen, binary},
    },
    real::monitoring::servers::{Programs, Running},
    support::soak,
};

const NOTICE: &str = "\x1b]9;redbutton: ";
/// A container that kept crashing is a warning until it has run for five minutes.
const ENDING_TIME: Duration = Duration::from_secs(420);

struct Day<'a> {
    namespace: Namespace<'a>,
    console: Screen,
    /// A part of each notice that has been expected so far.
    expected: Vec<String>,
}

pub fn notices(console: &mut Screen) -> Vec<String> {
    console.latest();
    let output = String::from_utf8_lossy(&console.raw);
    let texts = output.split(NOTICE).skip(1);
    texts
        .filter_map(|rest| Some(rest.split_once('\x1b')?.0.to_owned()))
        .collect()
}

/// Turns the node `on` or `off`.
pub fn power(node: &Node, order: &str) {
    let pipe = node.kubeconfig.with_file_name("power");
    std::fs::write(pipe, format!("{order}\n")).unwrap();
}

impl Day<'_> {
    fn notices(&mut self) -> Vec<String> {
        notices(&mut self.console)
    }

    /// Waits for one more notice, and checks all that have come.
    fn hear(&mut self, part: &str) {
        self.expected.push(part.into());
        eventually(|| match self.notices().len() >= self.expected.len() {
            true => Ok(()),
            false => Err(format!("no notice of {part}:\n{}", self.console.text())),
        });
        self.check_notices();
    }

    fn check_notices(&mut self) {
        let notices = self.notices();
        let fits = |(notice, part): (&String, &String)| {
            notice.contains(part) && !notice.contains(" more)")
        };
        assert!(
            notices.len() == self.expected.len() && notices.iter().zip(&self.expected).all(fits),
            "{notices:#?} for {:#?}\n{}",
            self.expected,
            self.console.text()
        );
        let bells = self.console.raw.iter().filter(|byte| **byte == 7).count();
        assert_eq!(bells, notices.len());
    }
}

/// Returns the name of each stored entry's object with its ending, sorted.
fn entries(home: &Path) -> Vec<String> {
    let files = std::fs::read_dir(home.join("redbutton/incidents")).unwrap();
    let mut files = files.map(|entry| entry.unwrap().path());
    let file = files.find(|path| path.extension() == Some("jsonl".as_ref()));
    let stored = std::fs::read_to_string(file.unwrap()).unwrap();
    let lines = stored.lines().map(|line| line.parse::<Value>().unwrap());
    let own = lines.filter(|line| line["incident"]["merged"] == false);
    let mut entries = Vec::from_iter(own.map(|line| {
        let incident = &line["incident"];
        let name = incident["objects"][0][2].as_str().unwrap();
        format!("{name} {}", incident["ending"].as_str().unwrap_or("open"))
    }));
    entries.sort();
    entries
}

/// Waits until the stored entries are these. One that is not expected fails the test at once.
pub fn expect_entries(home: &Path, console: &mut Screen, expected: &[&str]) {
    let names = BTreeSet::from_iter(expected.iter().filter_map(|entry| entry.split(' ').next()));
    let deadline = Instant::now() + ENDING_TIME;
    loop {
        let found = entries(home);
        let screen = console.latest();
        if found == expected {
            return;
        }
        let is_known = |entry: &String| {
            entry
                .split(' ')
                .next()
                .is_some_and(|name| names.contains(name))
        };
        let can_come = found.len() <= expected.len() && found.iter().all(is_known);
        assert!(
            can_come && Instant::now() < deadline,
            "{found:#?}\n{screen}"
        );
        std::thread::sleep(super::POLL);
    }
}

/// Starts a Prometheus with an alert for the Service `web`, and names it in the configuration of `sleeper`.
fn start_prometheus(programs: &Programs, namespace: &Namespace<'_>, sleeper: &Node) -> Running {
    let folder = sleeper.home.path();
    let address = namespace.kubectl(&["get", "service", "web", "-o=jsonpath={.spec.clusterIP}"]);
    let rule = json!({"alert": "WebDown", "expr": "up == 0", "labels": {"severity": "critical"}});
    let rules = json!({"groups": [{"name": "day", "rules": [rule]}]});
    std::fs::write(folder.join("rules.yaml"), rules.to_string()).unwrap();
    let scrape =
        json!({"job_name": "web", "static_configs": [{"targets": [format!("{address}:8080")]}]});
    let global = json!({"scrape_interval": "2s", "evaluation_interval": "2s"});
    let config =
        json!({"global": global, "rule_files": ["rules.yaml"], "scrape_configs": [scrape]});
    let runtime = tokio::runtime::Runtime::new().unwrap();
    let prometheus = runtime.block_on(programs.prometheus(folder, &config));
    std::fs::create_dir_all(folder.join("redbutton")).unwrap();
    let section = format!("[prometheus]\nurl = \"{}\"\n", prometheus.url);
    std::fs::write(folder.join("redbutton/config.toml"), section).unwrap();
    prometheus
}

pub fn open_quiet(node: &Node) -> Screen {
    let mut console = node.console(&[]);
    console.resize(60, 220);
    console.wait("● all clear");
    console.wait(" since ");
    console
}

fn check_morning(sleeper: &Node, namespace: &str) {
    let report = text(&sleeper.run(binary(), &["report"]));
    let mut console = sleeper.console(&[]);
    console.resize(60, 220);
    let told = [
        format!("the data of PVC {namespace}/data-db-0 was deleted"),
        "node1 restarted; its ".into(),
        format!("CronJob {namespace}/export failed once; it has succeeded since"),
        format!("Deployment {namespace}/feeds "),
    ];
    for line in &told {
        console.wait(line);
        assert!(report.contains(line), "{line}:\n{report}");
    }
    console.wait("the console was not watching");
    let entries = [
        "data-db-0 lost",
        "export repaired",
        "feeds repaired",
        "node1 repaired",
    ];
    expect_entries(sleeper.home.path(), &mut console, &entries);
    println!("{}\n{report}", console.latest());
    console.send("H");
    console.wait("alert WebDown fired");
    assert!(!console.text().contains("Prometheus"), "{}", console.text());
}

/// The loss is critical for the commands too, until the user acknowledges it.
fn acknowledge_loss(day: &mut Day<'_>) {
    let diagnose = || day.namespace.redbutton(&["diagnose", "statefulset/db"]);
    let before = diagnose();
    assert!(
        flat(&text(&before)).contains("redbutton volumes restore"),
        "{}",
        text(&before)
    );
    assert_eq!(before.status.code(), Some(2));
    day.console.wait("f restore");
    day.console.wait("z acknowledge");
    day.console.send("z");
    day.console.wait("● all clear");
    eventually(|| match diagnose() {
        after if after.status.success() => Ok(()),
        after => Err(text(&after)),
    });
}

#[test]
fn a_day_leaves_exactly_its_entries_and_bells_and_a_closed_console_tells_it_too() {
    with_whole_node(|node| {
        let Some((programs, sleeper)) = Programs::find().zip(Node::find()) else {
            return;
        };
        let namespace = node.deploy("day").ready();
        namespace.kubectl(&["rollout", "status", "statefulset/db"]);
        let _prometheus = start_prometheus(&programs, &namespace, &sleeper);
        let mut evening = open_quiet(&sleeper);
        evening.send("q");
        evening.end();

        let mut day = Day {
            namespace,
            console: open_quiet(node),
            expected: Vec::new(),
        };
        let mut acts = acts::ACTS;
        fastrand::Rng::with_seed(soak::seed(1)).shuffle(&mut acts);
        for (name, act) in acts {
            println!("{} {name}", jiff::Timestamp::now().strftime("%T"));
            act(&mut day);
        }
        let entries = [
            "data-db-0 lost",
            "export repaired",
            "feeds repaired",
            "node1 repaired",
            "web repaired",
        ];
        expect_entries(node.home.path(), &mut day.console, &entries);
        day.check_notices();
        println!("{:#?}\n{}", day.notices(), day.console.text());

        check_morning(&sleeper, &day.namespace.name);
        acknowledge_loss(&mut day);
    });
}
