//! What others delete is kept, or comes back, by the key that the screen offers.

use serde_json::json;

use super::{
    sequence::Loss,
    stage::{FILE, Stage, Written, workload},
    tenant::Tenant,
    user::User,
};
use crate::{
    common::pty::{DELETE, Screen, binary},
    node::{text, with_whole_node},
};

const OFFER: &str = "f bring the PVC back";

/// A tenant whose Deployment `db` mounts its filled PVC.
struct App<'a> {
    tenant: Tenant<'a>,
    written: Written,
}

impl<'a> App<'a> {
    fn new(stage: &'a Stage<'a>, number: usize, loss: Loss) -> Self {
        let tenant = Tenant::new(stage, number, loss);
        stage.apply(&tenant.name, &[workload("Deployment", Some("data"))]);
        let written = stage.fill(&tenant.name, "data");
        let app = Self { tenant, written };
        app.kubectl("rollout status deploy/db --timeout=3m");
        app
    }

    fn kubectl(&self, line: &str) -> String {
        let Tenant { stage, name, .. } = &self.tenant;
        stage.run(&format!("kubectl -n {name} {line}"))
    }

    /// Keeps its pod from going, or lets it go. A namespace loses its PVCs only after its pods.
    fn hold_pod(&self, is_held: bool) {
        let finalizers = Vec::from_iter(is_held.then_some("example.org/slow"));
        let patch = json!({"metadata": {"finalizers": finalizers}});
        let pod = self.kubectl("get pod -o name");
        self.kubectl(&format!("patch {} --type=merge -p {patch}", pod.trim()));
    }

    fn user(&self) -> User<'a> {
        User(self.tenant.stage)
    }

    /// Takes the first step of the workload's diagnosis.
    fn rescue_from_diagnosis(&self) {
        self.user()
            .console(&self.tenant.name, "deploy", "db", |screen| {
                screen.send("d");
                take_offer(screen);
            });
    }

    #[track_caller]
    fn assert_is_back(&self) {
        let Tenant { stage, name, .. } = &self.tenant;
        stage.start_reader(name, "data");
        assert_eq!(stage.read(name, "data"), self.written.checksum);
    }
}

fn take_offer(screen: &mut Screen) {
    screen.wait(OFFER);
    screen.send("f");
}

#[test]
fn after_init_with_its_defaults_a_prune_a_deleted_namespace_and_a_deleted_pv_are_undone() {
    with_whole_node(|node| {
        let stage = &Stage::new(node);
        let pruned = App::new(stage, 0, Loss::Push);
        let [homeless, without_pv, replaced] =
            [1, 2, 3].map(|number| App::new(stage, number, Loss::DeletePvc));
        let doctor = || text(&node.run(binary(), &["doctor"]));
        assert!(
            doctor().contains("would not come back if deleted"),
            "{}",
            doctor()
        );
        let printed = User(stage).init_with_defaults();
        assert!(
            printed.contains("takes space until you free it"),
            "{printed}"
        );
        let report = doctor();
        for answer in ["a deleted PVC would come back", "the guard holds"] {
            assert!(report.contains(answer), "{report}");
        }

        // The hook of the remote waits for the PVC that it prunes.
        pruned.kubectl("scale deploy/db --replicas=0");
        stage.run(&pruned.tenant.commands("")[0]);
        pruned.kubectl("scale deploy/db --replicas=1");
        homeless.kubectl(&format!(
            "delete namespace {} --wait=false",
            homeless.tenant.name
        ));
        for app in [&without_pv, &replaced] {
            app.kubectl(&format!(
                "delete pvc/data pv/{} --wait=false",
                app.written.pv
            ));
            app.kubectl("delete pod --all");
            app.kubectl(&format!(
                "wait --for=delete pv/{} --timeout=3m",
                app.written.pv
            ));
        }
        replaced.tenant.deploy();
        let new = stage.fill(&replaced.tenant.name, "data");
        replaced.kubectl("rollout status deploy/db --timeout=3m");

        let listed = text(&node.run(binary(), &["volumes"]));
        assert!(listed.contains(&without_pv.written.pv), "{listed}");
        for app in [&pruned, &without_pv, &replaced] {
            app.rescue_from_diagnosis();
        }
        let name = &homeless.tenant.name;
        let pv = &homeless.written.pv;
        stage.in_phase(name, &format!("pv/{pv}"), "Released");
        homeless.user().console(name, "pv", pv, take_offer);
        for app in [&pruned, &homeless, &without_pv, &replaced] {
            app.assert_is_back();
        }
        assert!(new.is_intact());
        // The other tests share the node.
        User(stage).shell(&["volumes", "guard", "--remove"]);
    });
}

#[test]
fn a_kept_pv_that_is_deleted_in_use_comes_back_under_its_pod() {
    with_whole_node(|node| {
        let stage = &Stage::new(node);
        let app = App::new(stage, 0, Loss::DeletePvc);
        let name = &app.tenant.name;
        let pv = &app.written.pv;
        app.user()
            .shell(&["volumes", "keep", &format!("{name}/data")]);
        app.kubectl(&format!("delete pv/{pv} --wait=false"));
        app.user().console(name, "incidents", "data", |screen| {
            take_offer(screen);
            let dialog = screen.read_dialog();
            assert!(!dialog.contains("DESTRUCTIVE"), "{dialog}");
        });
        assert!(stage.pv(pv)["metadata"]["deletionTimestamp"].is_null());
        let read = app.kubectl(&format!("exec deploy/db -- sha256sum /data/{FILE}"));
        assert!(read.starts_with(&app.written.checksum), "{read}");
        app.assert_is_back();
    });
}

#[test]
fn one_key_keeps_the_pvcs_of_a_namespace_that_is_being_deleted() {
    with_whole_node(|node| {
        let stage = &Stage::new(node);
        let app = App::new(stage, 0, Loss::DeletePvc);
        let name = &app.tenant.name;
        stage.apply(name, &[stage.pvc("more")]);
        let more = stage.fill(name, "more");
        app.hold_pod(true);
        app.kubectl(&format!("delete namespace {name} --wait=false"));
        app.user().console(name, "incidents", "data", |screen| {
            screen.wait("f keep the volumes");
            screen.send("f");
        });
        app.hold_pod(false);
        for written in [&app.written, &more] {
            let pv = stage.in_phase(name, &format!("pv/{}", written.pv), "Released");
            assert!(pv["spec"]["persistentVolumeReclaimPolicy"] == "Retain" && written.is_intact());
        }
    });
}

#[test]
fn the_answer_keep_lets_an_approved_command_go_on() {
    with_whole_node(|node| {
        let stage = &Stage::new(node);
        stage.write("redbutton/approved.txt", "kubectl *\n");
        let app = App::new(stage, 0, Loss::DeletePvc);
        let name = &app.tenant.name;
        let pv = &app.written.pv;
        app.kubectl("delete pvc data --wait=false");
        let line = format!("kubectl label pod --all -n {name} example.org/more=a");
        let mut screen = app.user().start(&["run", "--", &line]);
        let question = screen.question().unwrap();
        assert!(
            question.contains(&format!("PVC {name}/data is being deleted")),
            "{question}"
        );
        screen.send("keep\r");
        screen.wait("labeled");
        assert_eq!(screen.end().0, 0);
        assert_eq!(
            stage.pv(pv)["spec"]["persistentVolumeReclaimPolicy"],
            "Retain"
        );
    });
}

#[test]
fn the_history_names_the_data_that_went_with_a_namespace() {
    with_whole_node(|node| {
        let stage = &Stage::new(node);
        let app = App::new(stage, 0, Loss::DeletePvc);
        let name = &app.tenant.name;
        let mut screen = app.user().start(&["overview", "-n", name]);
        screen.wait("nodes ready");

        // Without Velero or snapshots, keeping is the only way out of the override.
        screen.break_glass("a test");
        screen.row("pvc", "data");
        screen.send(DELETE);
        let dialog = screen.read_dialog();
        assert!(
            dialog.contains("ctrl-k") && !dialog.contains("ctrl-n"),
            "{dialog}"
        );
        screen.close("ctrl-k");

        app.hold_pod(true);
        app.kubectl(&format!("delete namespace {name} --wait=false"));
        screen.row("incidents", "data");
        app.hold_pod(false);
        app.written.wait_until_deleted();
        screen.wait(&format!("the data of PVC {name}/data was deleted"));
        screen.send(&format!("H/where:{name} cause:data-lost state:lost\r"));
        screen.wait("history · 1 of ");
    });
}
