//! Another writer changes the cluster between two requests of the program.

use std::sync::{
    Arc,
    atomic::{AtomicBool, AtomicUsize, Ordering::SeqCst},
};

use serde_json::{Value, json};
use tokio::runtime::Runtime;

use super::{
    HealthyLab,
    proxy::{Moment, Proxied, Source},
    waiting::open,
};
use crate::{
    common::pty::{REFUSED, Screen},
    support::{soak, wait},
};

const DEPLOYMENTS: &str = "/apis/apps/v1/namespaces/media/deployments";
const PVS: &str = "/api/v1/persistentvolumes";
const PVCS: &str = "/api/v1/namespaces/media/persistentvolumeclaims";

struct Cluster {
    lab: Arc<HealthyLab>,
    proxied: Proxied,
    _runtime: Runtime,
}

impl HealthyLab {
    fn get(&self, path: &str) -> Value {
        serde_json::from_str(&self.request("GET", path, String::new())).unwrap()
    }

    fn write(&self, method: &str, path: &str, body: &Value) {
        self.request(method, path, body.to_string());
    }

    fn wait_for_phase(&self, path: &str, phase: &str) {
        wait::until(phase, || self.get(path)["status"]["phase"] == phase);
    }

    /// Creates a PVC with a finalizer, and returns its PV.
    fn create_pvc(&self, name: &str) -> String {
        let mut spec = self.get(&format!("{PVCS}/sonarr-config"))["spec"].take();
        spec.as_object_mut().unwrap().remove("volumeName");
        let metadata = json!({"name": name, "finalizers": ["example.com/hold"]});
        self.write("POST", PVCS, &json!({"metadata": metadata, "spec": spec}));
        self.wait_for_phase(&format!("{PVCS}/{name}"), "Bound");
        self.volume_of(name)
    }

    fn volume_of(&self, pvc: &str) -> String {
        let pvc = self.get(&format!("{PVCS}/{pvc}"));
        pvc["spec"]["volumeName"].as_str().unwrap().into()
    }

    /// Creates a Terminating PVC whose volume is kept, and returns its PV.
    fn begin_deletion(&self, name: &str) -> String {
        let pv = self.create_pvc(name);
        let keep = json!({"spec": {"persistentVolumeReclaimPolicy": "Retain"}});
        self.write("PATCH", &format!("{PVS}/{pv}"), &keep);
        self.write("DELETE", &format!("{PVCS}/{name}"), &json!({}));
        pv
    }

    fn end_deletion(&self, pvc: &str) {
        let pv = format!("{PVS}/{}", self.volume_of(pvc));
        let patch = json!({"metadata": {"finalizers": null}});
        self.write("PATCH", &format!("{PVCS}/{pvc}"), &patch);
        wait::until("the release", || {
            self.get(&pv)["status"]["phase"] != "Bound"
        });
    }
}

impl Cluster {
    fn start() -> Self {
        let runtime = Runtime::new().unwrap();
        let lab = Arc::new(HealthyLab::start());
        let proxied = Proxied::new(&runtime, &lab, None, &[Source::Kubernetes]);
        Self {
            lab,
            proxied,
            _runtime: runtime,
        }
    }

    /// Calls `interfere` before each patch of the program, with its path and its number from 0.
    fn before_patches(&self, interfere: impl Fn(&HealthyLab, &str, usize) + Send + Sync + 'static) {
        let lab = self.lab.clone();
        let count = AtomicUsize::new(0);
        self.proxied.intercept(move |moment, line| {
            if let (Moment::BeforeRequest, Some(target)) = (moment, line.strip_prefix("PATCH ")) {
                interfere(
                    &lab,
                    target.split('?').next().unwrap(),
                    count.fetch_add(1, SeqCst),
                );
            }
        });
    }

    /// Opens the dialog that restarts these Deployments.
    fn restart(&self, names: &[&str]) -> Screen {
        let mut screen = open(&self.proxied, &[]);
        screen.wait("No incidents");
        screen.break_glass("a test");
        screen.send(":deploy\r");
        for name in names {
            screen.send(&format!("/\u{15}{name}\rm"));
        }
        screen.choose("restart the rollout");
        screen
    }

    fn generation(&self, name: &str) -> i64 {
        let deployment = self.lab.get(&format!("{DEPLOYMENTS}/{name}"));
        deployment["metadata"]["generation"].as_i64().unwrap()
    }

    fn rebind(&self, pvc: &str) -> Screen {
        open(
            &self.proxied,
            &["volumes", "rebind", &format!("media/{pvc}")],
        )
    }

    #[track_caller]
    fn assert_comes_back(&self, pvc: &str, pv: &str) {
        let (code, output) = self.rebind(pvc).answer_and_end();
        assert_eq!(code, 0, "{output}");
        assert_eq!(self.lab.volume_of(pvc), pv);
    }
}

fn write_status(lab: &HealthyLab, path: &str, number: usize) {
    let status = json!({"status": {"collisionCount": number + 1}});
    lab.write("PATCH", &format!("{path}/status"), &status);
}

#[test]
fn a_write_to_the_status_fails_no_dry_run_and_no_request_of_a_batch() {
    let cluster = Cluster::start();
    let names = ["radarr", "sonarr"];
    let before = names.map(|name| cluster.generation(name));
    cluster.before_patches(|lab, path, number| {
        if number % 3 < 2 {
            write_status(lab, path, number);
        }
    });
    let mut screen = cluster.restart(&names);
    screen.proceed();
    screen.wait_tray("done: deploy/media/radarr was restarted");
    assert_eq!(names.map(|name| cluster.generation(name) - 1), before);
    assert!(cluster.proxied.count("dryRun=All") >= 6);
}

#[test]
fn an_edit_right_before_the_request_opens_a_new_dialog() {
    let cluster = Cluster::start();
    let before = cluster.generation("sonarr");
    let mut screen = cluster.restart(&["sonarr"]);
    screen.make_ready();
    cluster.before_patches(|lab, path, number| {
        if number == 0 {
            lab.write("PATCH", path, &json!({"spec": {"revisionHistoryLimit": 7}}));
        }
    });
    screen.send("y");
    screen.wait_in_dialog("changed since it was shown: deploy/media/sonarr was edited");
    screen.wait("Proceed?");
    assert_eq!(cluster.generation("sonarr"), before + 1);
    screen.proceed();
    screen.wait_tray("was restarted");
}

#[test]
fn the_attempts_at_a_target_that_never_rests_have_an_end() {
    let cluster = Cluster::start();
    cluster.before_patches(write_status);
    let mut screen = cluster.restart(&["sonarr"]);
    screen.wait(REFUSED);
    screen.wait_in_dialog("something else wrote to it before each of 20 attempts");
}

#[test]
fn a_rebind_finds_a_pv_that_was_listed_before_its_pvc_went() {
    let cluster = Cluster::start();
    let lab = cluster.lab.clone();
    let pv = lab.begin_deletion("data");
    let has_ended = AtomicBool::new(false);
    cluster.proxied.intercept(move |moment, line| {
        if line.contains("/persistentvolumeclaims?") {
            wait::until("the list of PVs", || has_ended.load(SeqCst));
        } else if line.contains("/persistentvolumes?")
            && moment == Moment::AfterResponse
            && !has_ended.load(SeqCst)
        {
            lab.end_deletion("data");
            has_ended.store(true, SeqCst);
        }
    });
    cluster.assert_comes_back("data", &pv);
}

#[test]
fn a_rebind_works_whichever_request_the_deletion_ends_before() {
    let cluster = Cluster::start();
    for nth in (0..).step_by(soak::size(3, 1)) {
        let name = format!("data-{nth}");
        let pv = cluster.lab.begin_deletion(&name);
        let is_last = Arc::new(AtomicBool::new(false));
        cluster.proxied.intercept({
            let lab = cluster.lab.clone();
            let name = name.clone();
            let is_last = is_last.clone();
            let count = AtomicUsize::new(0);
            let has_deleted = AtomicBool::new(false);
            move |moment, line| {
                if moment == Moment::AfterResponse || !line.contains("/persistentvolume") {
                    return;
                }
                if count.fetch_add(1, SeqCst) == nth {
                    println!("it ends before {line}");
                    lab.end_deletion(&name);
                }
                // After its dry run and its own deletion, the rebind only waits for the PVC to go.
                if line.starts_with("DELETE") && has_deleted.swap(true, SeqCst) {
                    is_last.store(count.load(SeqCst) <= nth, SeqCst);
                }
            }
        });
        cluster.assert_comes_back(&name, &pv);
        if is_last.load(SeqCst) {
            return assert!(nth > 10, "only {nth} requests were seen");
        }
    }
}

#[test]
fn a_rebind_asks_again_if_the_pvc_returns_on_a_new_volume_before_the_reservation() {
    let cluster = Cluster::start();
    let pv = cluster.lab.begin_deletion("data");
    cluster.lab.end_deletion("data");
    let mut shell = cluster.rebind("data");
    shell.wait("Type yes to run it");
    cluster.before_patches(|lab, _, number| {
        if number == 0 {
            lab.create_pvc("data");
            lab.write(
                "PATCH",
                &format!("{PVCS}/data"),
                &json!({"metadata": {"finalizers": null}}),
            );
        }
    });
    shell.send("yes\r");
    shell.wait("Type data to run it");
    let displaced = format!("{PVS}/{}", cluster.lab.volume_of("data"));
    let (code, output) = shell.answer_and_end();
    assert_eq!(code, 0, "{output}");
    assert_eq!(cluster.lab.volume_of("data"), pv);
    assert_eq!(
        cluster.lab.get(&displaced)["spec"]["persistentVolumeReclaimPolicy"],
        "Retain"
    );
}
