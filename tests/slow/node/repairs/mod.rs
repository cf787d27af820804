//! Commits break an application under a real Argo CD. A user follows the screen until it works again.

mod app;
mod faults;
mod user;

use std::{fs, sync::Mutex};

use fastrand::Rng;
use serde_json::{Value, json};
use tokio::runtime::Runtime;

use self::{
    app::{App, CLASS},
    faults::Fault,
    user::{Stop, User},
};
use super::{Node, eventually, with_whole_node};
use crate::{
    common::{
        pty::{Screen, program},
        skip::skip,
    },
    real::{argocd::server::ArgoCd, cluster::assets},
    support::soak,
};

/// The number of applications that are broken at the same time, each with a console of its own.
const AT_ONCE: usize = 5;

struct Round {
    number: usize,
    fault: Fault,
    is_from_other_clone: bool,
    /// Whether the console is started again between the commit and the push.
    restarts: bool,
    /// Whether the console has an account of Argo CD.
    has_account: bool,
}

struct Verdict {
    is_healthy: bool,
    keys: usize,
    mistakes: Vec<String>,
}

fn console(app: &App<'_>) -> Screen {
    let arguments = ["overview", "-n", &app.name];
    let mut screen = Screen::spawn(program(
        &arguments,
        &app.repo.path("home"),
        Some(&app.node.kubeconfig),
    ));
    screen.wait("Argo CD · 1 app");
    screen
}

/// Returns the entries of the console's history that are about the application.
fn history(app: &App<'_>) -> Vec<Value> {
    let files = fs::read_dir(app.repo.path("home/redbutton/incidents"))
        .into_iter()
        .flatten();
    let logs = files
        .map(|file| file.unwrap().path())
        .filter(|path| path.extension().is_some_and(|end| end == "jsonl"));
    let text = String::from_iter(logs.map(|path| fs::read_to_string(path).unwrap()));
    let entries = text
        .lines()
        .map(|line| serde_json::from_str::<Value>(line).unwrap()["incident"].take());
    let is_own = |entry: &Value| {
        entry["merged"] == false
            && entry["objects"]
                .to_string()
                .contains(&format!("\"{}\"", app.name))
    };
    entries.filter(is_own).collect()
}

fn play(node: &Node, (argocd, runtime): (&ArgoCd, &Runtime), round: &Round) -> Verdict {
    let app = App::new(node, format!("repair-{}", round.number));
    app.push("checkout", "Set it up", &round.fault.setup);
    for application in app.applications() {
        runtime.block_on(argocd.create_application(application));
    }
    eventually(|| app.check());
    let account = if round.has_account {
        argocd.account()
    } else {
        String::new()
    };
    let config = format!(
        "[[repository]]\nurl = {:?}\ncheckout = {:?}\n{account}",
        app.url,
        app.repo.checkout()
    );
    fs::create_dir_all(app.repo.path("home/redbutton")).unwrap();
    fs::write(app.repo.path("home/redbutton/config.toml"), config).unwrap();
    let mut user = User::at(console(&app));

    let clone = if round.is_from_other_clone {
        "other-clone"
    } else {
        "checkout"
    };
    let breaking = app.push(clone, "Tidy up", &round.fault.edits);
    app.refresh();
    let neighbour = app.state_of_neighbour();

    let is_done = || {
        let entries = history(&app);
        app.pushed() != breaking
            && !entries.is_empty()
            && entries.iter().all(|entry| !entry["ended"].is_null())
    };
    user.only_commits = round.restarts;
    let mut stop = user.work(is_done);
    if stop == Stop::Committed {
        user.screen.send("\u{3}");
        user.screen.end();
        (user.screen, user.only_commits) = (console(&app), false);
        user.screen.wait("commit ● ─ push ◌");
        stop = user.work(is_done);
    }
    let last_screen = user.screen.latest();
    println!("{}: {stop:?}\n{last_screen}", app.name);

    let mut mistakes = Vec::new();
    let works = app.check();
    match (&stop, &works) {
        (Stop::Done, Ok(())) | (Stop::Explained, _) => {}
        _ => mistakes.push(format!("{stop:?}, and {works:?}:\n{last_screen}")),
    }
    let repairing = if stop == Stop::Done {
        json!(app.pushed())
    } else {
        Value::Null
    };
    for entry in history(&app) {
        if entry["broken_by"] != breaking || entry["repaired_by"] != repairing {
            mistakes.push(format!("expected {breaking} and {repairing} in {entry}"));
        }
    }
    app.refresh();
    if app.state_of_neighbour() != neighbour {
        mistakes.push("the other Application has changed".into());
    }
    Verdict {
        is_healthy: stop == Stop::Done && works.is_ok(),
        keys: user.keys,
        mistakes,
    }
}

#[test]
fn a_broken_application_is_repaired_with_the_keys_on_the_screen() {
    with_whole_node(|node| {
        let Some(assets) = assets(&["argocd", "redis-server", "kustomize"]) else {
            return skip("Argo CD is not installed");
        };
        let runtime = Runtime::new().unwrap();
        let argocd = runtime.block_on(ArgoCd::start_for(assets, &node.kubeconfig));
        let class = json!({"metadata": {"name": CLASS}, "provisioner": "kubernetes.io/host-path"});
        runtime.block_on(
            argocd
                .cluster
                .create("/apis/storage.k8s.io/v1/storageclasses", class),
        );

        let rng = &mut Rng::with_seed(soak::seed(1));
        let all = faults::all(rng);
        let drawn = soak::sample(rng, all, 3).into_iter().enumerate();
        let rounds = Vec::from_iter(drawn.map(|(number, fault)| Round {
            number,
            fault,
            is_from_other_clone: number % 2 == 1,
            restarts: rng.u8(..5) == 0,
            has_account: rng.bool(),
        }));
        let waiting = Mutex::new(rounds.iter());
        let verdicts = Mutex::new(Vec::new());
        let next = || waiting.lock().unwrap().next();
        std::thread::scope(|scope| {
            for _ in 0..AT_ONCE {
                scope.spawn(|| {
                    while let Some(round) = next() {
                        let verdict = play(node, (&argocd, &runtime), round);
                        let Verdict {
                            is_healthy,
                            keys,
                            mistakes,
                        } = &verdict;
                        println!(
                            "round {}, {}: healthy {is_healthy}, {keys} keys, {mistakes:#?}",
                            round.number, round.fault.name
                        );
                        verdicts.lock().unwrap().push(verdict);
                    }
                });
            }
        });
        let verdicts = verdicts.into_inner().unwrap();
        let healthy = verdicts.iter().filter(|verdict| verdict.is_healthy);
        let mut keys = Vec::from_iter(healthy.map(|verdict| verdict.keys));
        keys.sort_unstable();
        let mistakes = verdicts
            .iter()
            .flat_map(|verdict| &verdict.mistakes)
            .count();
        println!(
            "{} of {} are healthy, with a median of {:?} keys",
            keys.len(),
            rounds.len(),
            keys.get(keys.len() / 2)
        );
        assert_eq!(mistakes, 0);
        assert!(keys.len() * 5 >= rounds.len() * 4);
    });
}
