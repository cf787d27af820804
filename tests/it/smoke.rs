//! One run of each main job in the real binary, on a lab. Any further test that needs a lab, a
//! terminal or a server belongs in `tests/slow`.

use std::{fs, process::Command};

use serde_json::Value;
use tokio::runtime::Runtime;

use crate::common::{
    pty::{DELETE, ESC, Screen, binary},
    run::Run,
    skip::is_installed,
    world::World,
};

/// The console on a lab that the test can read by itself.
struct Console {
    screen: Screen,
    world: World,
    runtime: Runtime,
}

impl Console {
    fn open() -> Self {
        let runtime = Runtime::new().unwrap();
        let world = runtime.block_on(World::open());
        let home = world.folder.path();
        let config = home.join("config.toml");
        let arguments = ["--config", config.to_str().unwrap()];
        let mut screen = Screen::with_kubeconfig(&arguments, home, Some(&home.join("kubeconfig")));
        screen.wait("blocks ");
        Self {
            screen,
            world,
            runtime,
        }
    }

    fn list(&self, path: &str) -> Vec<Value> {
        self.runtime.block_on(self.world.list(path))
    }

    /// Ends the program, and returns its journal.
    fn quit(&mut self) -> String {
        self.screen.send("q");
        assert_eq!(self.screen.end().0, 0);
        fs::read_to_string(self.world.folder.path().join("journal/journal.jsonl")).unwrap()
    }
}

#[test]
fn the_overview_shows_every_system() {
    let home = tempfile::tempdir().unwrap();
    let mut screen = Screen::open(&["--demo"], home.path());
    for expected in [
        "7 critical",
        "3/3 blades",
        "lvms-vg1",
        "Degraded",
        "rhel9-idm",
        "8 LXC",
    ] {
        screen.wait(expected);
    }
    screen.send("q");
    assert_eq!(screen.end().0, 0);
}

#[test]
fn a_diagnosis_leads_from_a_stuck_pvc_to_its_driver() {
    let home = tempfile::tempdir().unwrap();
    let mut command = Command::new(binary());
    command.env_clear().env("HOME", home.path());
    let run = Run::of(command.args(["--demo", "diagnose", "pvc/nautobot/nautobot-media"]));
    assert_eq!(run.code, 2, "{run:?}");
    for expected in [
        "provisioner-api-version-mismatch",
        "truenas-iscsi-democratic-csi-controller",
    ] {
        assert!(run.stdout.contains(expected), "{run:?}");
    }
}

#[test]
fn a_fix_is_committed_pushed_and_synced() {
    if !is_installed("git") {
        return;
    }
    let home = tempfile::tempdir().unwrap();
    let mut screen = Screen::open(&["--demo", "--fault", "oom"], home.path());
    screen.wait("OOMKilled");
    screen.row("incidents", "nautobot-worker");
    screen.send("f");
    screen.wait("c commits");
    screen.send("c");
    screen.proceed();
    screen.wait("p pushes");
    screen.send("p");
    screen.proceed();
    screen.wait("app nautobot synced");
    screen.send("q");
    assert_eq!(screen.end().0, 0);
}

#[test]
fn a_confirmed_deletion_is_sent_and_journalled() {
    const MAPS: &str = "/api/v1/namespaces/homer/configmaps";
    let mut console = Console::open();
    let before = console.list(MAPS);
    let unused = serde_json::json!({"metadata": {"name": "unused"}});
    console.runtime.block_on(console.world.create(MAPS, unused));
    let screen = &mut console.screen;
    screen.break_glass("a test");
    screen.row("configmaps -n homer", "unused");
    screen.send(DELETE);
    screen.proceed();
    screen.wait_tray("unused no longer exists");
    let journal = console.quit();
    assert!(
        journal.contains(r#""kind":"intent""#) && journal.contains("unused -n homer"),
        "{journal}"
    );
    assert_eq!(console.list(MAPS), before);
}

#[test]
fn the_deletion_of_a_pvc_without_a_backup_is_refused_without_the_override() {
    let mut console = Console::open();
    let screen = &mut console.screen;
    screen.break_glass("a test");
    screen.row("pvc", "grafana-data");
    screen.send(DELETE);
    screen.wait_in_dialog("it has no backup");
    screen.read_dialog();
    // The name alone would confirm it if it had a backup.
    screen.send("grafana-data");
    screen.wait("grafana-data▏");
    screen.send("\r");
    screen.send(ESC);
    screen.wait("cancelled: nothing was changed");
    let journal = console.quit();
    assert!(!journal.contains(r#""kind":"intent""#), "{journal}");
    let pvcs = console.list("/api/v1/namespaces/monitoring/persistentvolumeclaims");
    let pvc = pvcs
        .iter()
        .find(|pvc| pvc["metadata"]["name"] == "grafana-data");
    assert!(pvc.unwrap()["metadata"]["deletionTimestamp"].is_null());
}
