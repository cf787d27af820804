//! After `init` with its defaults, no client loses a volume that was created later. The guard is cluster-wide,
//! so the stage `guard` gives this test a node of its own.

mod site;
mod way;

use std::{collections::BTreeMap, fs, time::Instant};

use fastrand::Rng;
use serde_json::{Value, json};

use self::{
    site::{Case, Site},
    way::Way,
};
use super::{
    eventually, text,
    volumes::{
        stage::{Stage, workload},
        user::User,
    },
    with_whole_node,
};
use crate::{
    common::pty::{Screen, binary},
    real::{argocd::server::ArgoCd, cluster::assets},
    support::soak,
};

/// The number of deletions that run side by side.
const BATCH: usize = 25;
const CAUSE: &str = "waits-for-guard";

/// What became of the deletions of one way.
#[derive(Debug, Default)]
struct Count {
    deleted: usize,
    /// The console kept the volume before any step was taken.
    kept_at_once: usize,
    /// It waited until its first step was run.
    refused: usize,
    lost: usize,
}

fn open_console(stage: &Stage<'_>) -> Screen {
    let mut screen = User(stage).start(&["overview", "-A"]);
    screen.wait("nodes ready");
    screen
}

/// Returns the arguments of the first redbutton command in a text.
fn command_in(text: &str) -> Vec<String> {
    let (_, rest) = text
        .split_once("redbutton ")
        .unwrap_or_else(|| panic!("no command in: {text}"));
    let line = rest.split(['`', '\n']).next().unwrap();
    line.split_whitespace().map(String::from).collect()
}

fn diagnose(stage: &Stage<'_>) -> Value {
    let output = stage.node.run(binary(), &["diagnose", "-o", "json"]);
    serde_json::from_slice(&output.stdout).unwrap_or_else(|err| panic!("{err}: {}", text(&output)))
}

/// The incidents in the namespace of a case, or at its Application.
fn incidents_of<'a>(scan: &'a Value, case: &Case) -> Vec<&'a Value> {
    let is_own = |it: &&Value| {
        ["namespace", "name"]
            .iter()
            .any(|field| it["root"][field] == *case.namespace)
    };
    scan["incidents"]
        .as_array()
        .unwrap()
        .iter()
        .filter(is_own)
        .collect()
}

/// Returns the first step of a case, which must have one incident, and that the guard's.
fn first_step(scan: &Value, case: &Case) -> Result<String, String> {
    let incident = match incidents_of(scan, case)[..] {
        [only] if only["cause"] == CAUSE => only,
        ref all => return Err(format!("{case:?} has the incidents {}", json!(all))),
    };
    let diagnoses = scan["diagnoses"].as_array().unwrap().iter();
    let mut causes = diagnoses.map(|diagnosis| &diagnosis["causes"][0]);
    let cause = causes.find(|cause| cause["object"] == incident["root"] && cause["id"] == CAUSE);
    let step = cause.and_then(|cause| cause["fix"]["steps"][0].as_str());
    step.map(String::from)
        .ok_or_else(|| format!("{incident} has no step"))
}

/// Takes the first step of a case, if that keeps its volume.
fn keep_as_told(stage: &Stage<'_>, case: &Case) -> Result<(), String> {
    let step = first_step(&diagnose(stage), case)?;
    let pvc = case.pvc();
    if !step.contains(&format!("`redbutton volumes keep {pvc}`")) {
        return Err(step);
    }
    User(stage).shell(&["volumes", "keep", &pvc]);
    Ok(())
}

/// Returns the command that each deletion waits for, as its refusal or `diagnose` prints it.
fn commands(
    site: &Site<'_>,
    cases: &[Case],
    errors: &[Option<String>],
) -> Vec<Option<Vec<String>>> {
    eventually(|| {
        let scan = diagnose(site.stage);
        let present = site.objects();
        let command = |(case, error): (&Case, &Option<String>)| match error {
            Some(refusal) => Ok(Some(command_in(refusal))),
            None if present.is_kept(case) || !present.is_bound(case) => Ok(None),
            None => first_step(&scan, case).map(|step| Some(command_in(&step))),
        };
        cases.iter().zip(errors).map(command).collect()
    })
}

/// Deletes some volumes side by side, and takes the first step of each deletion that waits. Returns for each
/// whether it waited.
fn round(site: &Site<'_>, ways: &[Way], has_console: bool) -> Vec<(Case, bool)> {
    let _console = has_console.then(|| open_console(site.stage));
    let cases = site.deploy(ways);
    let errors = site.delete(&cases);
    let commands = commands(site, &cases, &errors);
    let mut steps: Vec<_> = cases.iter().zip(&commands).zip(&errors).collect();
    // The refusal of a namespace keeps all volumes, which would hide a wrong step for the others.
    steps.sort_by_key(|((case, _), _)| case.way == Way::Namespace);
    for ((case, command), error) in steps {
        let Some(command) = command else { continue };
        let arguments: Vec<&str> = command.iter().map(String::as_str).collect();
        if case.way != Way::Namespace {
            assert_eq!(arguments, ["volumes", "keep", case.pvc().as_str()]);
        }
        let output = site.stage.node.run(binary(), &arguments);
        // An open console may have been faster.
        assert!(
            output.status.success() || has_console,
            "{case:?}: {}",
            text(&output)
        );
        if error.is_some() {
            assert_eq!(site.try_kubectl(case), None, "{case:?}");
        }
    }
    // Argo CD may heal once more from a stale status, and so delete the PVC that it has just created.
    site.until_deleted(&cases, |case| {
        if !has_console && keep_as_told(site.stage, case).is_ok() {
            println!("a second sync waited in {}", case.namespace);
        }
    });
    let scan = diagnose(site.stage);
    for case in &cases {
        let incidents = incidents_of(&scan, case);
        assert!(
            incidents.iter().all(|it| it["cause"] != CAUSE),
            "{case:?}: {incidents:?}"
        );
    }
    cases
        .into_iter()
        .zip(commands.iter().map(Option::is_some))
        .collect()
}

fn without_the_guard_every_way_loses_its_data(site: &Site<'_>) {
    let cases = site.deploy(&Way::ALL);
    assert_eq!(site.delete(&cases), vec![None; cases.len()]);
    site.until_deleted(&cases, |_| {});
    for case in &cases {
        case.written.wait_until_deleted();
    }
    println!(
        "without the guard, {} of {0} volumes were lost",
        cases.len()
    );
}

fn an_ephemeral_volume_goes_by_itself(stage: &Stage<'_>) {
    let _console = open_console(stage);
    let namespace = format!("{}-ephemeral", stage.name);
    stage.run(&format!("kubectl create namespace {namespace}"));
    let mut set = workload("StatefulSet", None);
    let template = json!({"spec": stage.pvc("")["spec"]});
    set["spec"]["template"]["spec"]["volumes"] =
        json!([{"name": "data", "ephemeral": {"volumeClaimTemplate": template}}]);
    stage.apply(&namespace, &[set]);
    let written = stage.fill(&namespace, "db-0-data");
    stage.in_phase(&namespace, "pod/db-0", "Running");
    stage.run(&format!("kubectl delete -n {namespace} sts/db"));
    written.wait_until_deleted();
}

/// Argo CD does not try a commit again, so after keeping the incident asks for a sync.
fn a_sync_without_retries_takes_a_second_step(site: &Site<'_>, argocd: &ArgoCd) {
    let stage = site.stage;
    let cases = site.deploy(&[Way::Prune]);
    let case = &cases[0];
    let app = &cases[0].namespace;
    let once =
        json!({"spec": {"syncPolicy": {"retry": {"limit": 1, "backoff": {"duration": "1s"}}}}});
    stage.run(&format!(
        "kubectl patch -n argocd application/{app} --type=merge -p {once}"
    ));
    site.delete(&cases);
    stage.run(&format!("kubectl wait -n argocd application/{app} --for=jsonpath={{.status.operationState.phase}}=Failed --timeout=3m"));
    let client = format!(
        "ARGOCD_AUTH_TOKEN=$(cat {}) exec {} --server localhost:{} --server-crt {} \"$@\"",
        argocd.token_file().display(),
        argocd.assets.join("argocd").display(),
        argocd.port,
        argocd.ca_file().display(),
    );
    stage.script("bin/argocd", &client);
    for expected in ["volumes keep", "run -- argocd app sync"] {
        let command = command_in(&eventually(|| first_step(&diagnose(stage), case)));
        assert!(command.join(" ").starts_with(expected), "{command:?}");
        User(stage).shell(&Vec::from_iter(command.iter().map(String::as_str)));
    }
    site.until_deleted(&cases, |_| {});
    assert!(case.written.is_intact());
}

/// The Application is Synced by then, and the refusal is of a PVC with the same name.
fn a_second_forced_sync_waits_for_the_new_volume(site: &Site<'_>) {
    let stage = site.stage;
    let cases = site.deploy(&[Way::ForceWithReplace]);
    let case = &cases[0];
    site.delete(&cases);
    eventually(|| keep_as_told(stage, case));
    stage.in_phase(
        &case.namespace,
        &format!("pv/{}", case.written.pv),
        "Released",
    );
    let second = stage.fill(&case.namespace, "data");
    eventually(|| {
        site.sync(case);
        keep_as_told(stage, case)
    });
    stage.in_phase(&case.namespace, &format!("pv/{}", second.pv), "Released");
    site.until_deleted(&cases, |case| drop(keep_as_told(stage, case)));
    assert!(case.written.is_intact() && second.is_intact());
}

/// Returns the ways of each round, and whether it has a console. Half of the deletions do.
fn rounds(rng: &mut Rng) -> Vec<(Vec<Way>, bool)> {
    let mut rounds = Vec::new();
    for has_console in [false, true] {
        let mut ways = Way::ALL;
        rng.shuffle(&mut ways);
        let mut ways: Vec<Way> = ways
            .into_iter()
            .cycle()
            .take(soak::size(ways.len(), 100))
            .collect();
        rng.shuffle(&mut ways);
        rounds.extend(ways.chunks(BATCH).map(|ways| (ways.to_vec(), has_console)));
    }
    rng.shuffle(&mut rounds);
    rounds
}

fn no_way_loses_a_checksum(site: &Site<'_>) {
    let started = Instant::now();
    let mut all = Vec::new();
    for (ways, has_console) in rounds(&mut Rng::with_seed(soak::seed(1))) {
        let ended = round(site, &ways, has_console).into_iter();
        all.extend(ended.map(|(case, has_waited)| (case, has_console, has_waited)));
        println!(
            "{} deletions after {} s; with a console: {has_console}",
            all.len(),
            started.elapsed().as_secs()
        );
    }
    let present = site.objects();
    let mut counts = BTreeMap::<_, Count>::new();
    for (case, has_console, has_waited) in &all {
        let console = if *has_console { "open" } else { "closed" };
        let count = counts.entry((console, case.way)).or_default();
        let is_safe = present.is_kept(case) && case.written.is_intact();
        count.deleted += 1;
        count.refused += usize::from(*has_waited);
        count.kept_at_once += usize::from(is_safe && !has_waited);
        count.lost += usize::from(!is_safe);
    }
    for ((console, way), count) in &counts {
        println!("console {console}, {way:?}: {count:?}");
    }
    for ((console, _), count) in &counts {
        assert_eq!(count.lost, 0);
        assert_eq!(count.refused + count.kept_at_once, count.deleted);
        assert!(*console == "open" || count.kept_at_once == 0);
    }
}

#[test]
fn no_client_loses_a_volume_that_was_created_after_init() {
    with_whole_node(|node| {
        let Some(assets) = assets(&["argocd", "redis-server"]) else {
            return;
        };
        let stage = Stage::new(node);
        let runtime = tokio::runtime::Runtime::new().unwrap();
        let argocd = runtime.block_on(ArgoCd::start_for(assets, &node.kubeconfig));
        let site = Site::new(&stage);
        runtime.block_on(argocd.create_application(site.application("empty")));

        without_the_guard_every_way_loses_its_data(&site);
        fs::remove_file(stage.path("redbutton/config.toml")).unwrap();
        User(&stage).init_with_defaults();
        no_way_loses_a_checksum(&site);
        an_ephemeral_volume_goes_by_itself(&stage);
        a_sync_without_retries_takes_a_second_step(&site, &argocd);
        a_second_forced_sync_waits_for_the_new_volume(&site);
        User(&stage).shell(&["volumes", "guard", "--remove"]);
    });
}
