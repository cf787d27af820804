//! The guard on the lab, and the volumes that the console keeps by itself.

use std::fs;

use serde_json::{Value, json};

use super::{
    Session,
    keep::{PVCS, PVS, bind, name_of, policy, release, shows, succeeds},
};
use crate::{
    common::{lines::flat, pty::program},
    support::guard::{EXCLUSIONS, check_refusals, send},
};

/// A session whose console keeps nothing, as if it were closed.
fn unwatched(config: &str) -> Session {
    Session::with(config, &["--read-only"])
}

/// Makes room for the good news about volumes, which comes after all the faults of the lab.
fn show_all_rows(session: &mut Session) {
    session.screen.resize(120, 130);
}

fn guard(session: &Session) {
    succeeds(session, &["volumes", "guard", "--yes"]);
}

fn until_kept(session: &Session, pv: &str) {
    session.until("it is kept", pv, |pv| {
        pv.unwrap()["spec"]["persistentVolumeReclaimPolicy"] == "Retain"
    });
}

fn try_deleting(session: &Session, path: &str) -> Result<Value, String> {
    let options = json!({"dryRun": ["All"]});
    session
        .runtime
        .block_on(send(&session.world.client, "DELETE", path, &options))
}

#[test]
fn the_lab_refuses_as_the_real_server_does() {
    let session = unwatched(EXCLUSIONS);
    let redbutton = async |arguments: &[&str]| {
        let terminal = program(
            arguments,
            session.state.path(),
            Some(&session.file_path("kubeconfig")),
        );
        let output = tokio::process::Command::new(&terminal.get_argv()[0])
            .args(["--config".into(), session.file_path("config.toml")])
            .args(arguments)
            .envs(terminal.iter_full_env_as_str())
            .output()
            .await
            .unwrap();
        assert!(output.status.success(), "{output:?}");
        String::from_utf8(output.stdout).unwrap()
    };
    session
        .runtime
        .block_on(check_refusals(&session.world.client, redbutton));
}

#[test]
fn its_outcome_counts_no_volumes_if_all_were_kept_before() {
    let session = unwatched("");
    succeeds(&session, &["volumes", "keep"]);
    let printed = succeeds(&session, &["volumes", "guard", "--yes"]);
    assert!(printed.contains("found no new volume to keep"), "{printed}");
}

#[test]
fn the_overview_installs_it_with_one_answer_and_stops_warning() {
    let mut session = Session::open("");
    show_all_rows(&mut session);
    succeeds(&session, &["volumes", "keep"]);
    let screen = &mut session.screen;
    screen.wait("would come back");
    screen.wait("f guards");
    screen.send("\t");
    screen.press("j", "the line on new PVCs", |text| {
        text.contains("install the guard")
    });
    screen.send("f");
    shows(screen, "The API server will refuse to delete a PVC");
    assert!(!screen.text().contains("Reason?"), "{}", screen.text());
    screen.proceed();
    screen.wait("new PVCs are guarded");
    assert!(
        !screen.text().contains("would not come back"),
        "{}",
        screen.text()
    );
}

#[test]
fn the_console_keeps_a_new_volume_once_that_is_agreed_unless_it_is_read_only() {
    let mut session = unwatched("");
    succeeds(&session, &["volumes", "keep"]);
    let first = bind(&session, "first", json!({}));
    session.screen.wait("not kept: homer/first");
    succeeds(&session, &["volumes"]);
    assert_eq!(policy(&session, &first), "Delete");

    session.screen = session.another();
    until_kept(&session, &first);
    let second = bind(&session, "second", json!({}));
    until_kept(&session, &second);
    show_all_rows(&mut session);
    session.screen.wait("a deleted PVC would come back");
    assert!(session.journal().contains(name_of(&second)));
}

#[test]
fn a_guard_in_the_cluster_is_the_agreement_on_another_machine_too() {
    let mut session = unwatched("");
    guard(&session);
    show_all_rows(&mut session);
    session.screen.wait("new PVCs are guarded");
    fs::remove_dir_all(session.state.path().join("redbutton/keep-volumes")).unwrap();
    let pv = bind(&session, "notes", json!({}));
    session.screen = session.another();
    until_kept(&session, &pv);
}

#[test]
fn without_the_permission_it_says_so_and_offers_retain_on_the_classes() {
    let session = unwatched("");
    let reasons = [
        "validatingadmissionpolicies",
        "`redbutton fix sc/truenas-nfs`",
    ];
    session.expect("--context viewer volumes guard --yes", false, &reasons);
    session.expect("volumes", true, &["a new PVC would not come back"]);
}

#[test]
fn a_confirmed_deletion_takes_one_dialog() {
    let session = unwatched("");
    guard(&session);
    let pv = bind(&session, "notes", json!({}));
    let path = format!("{PVCS}/notes");
    assert!(try_deleting(&session, &path).is_err());
    session.tool("oc");
    let mut run = session.command(&["run", "--", "oc", "delete", "pvc", "notes", "-n", "homer"]);
    run.wait("Proceed? Type notes");
    run.send("notes\r");
    let (code, printed) = run.end();
    assert_eq!(code, 0, "{printed}");
    assert_eq!(policy(&session, &pv), "Retain");
    try_deleting(&session, &path).unwrap();
}

#[test]
fn freeing_and_unkeeping_pass_the_guard() {
    let mut session = Session::open("");
    let [bound, gone] = ["bound", "gone"].map(|name| bind(&session, name, json!({})));
    guard(&session);
    release(&session, "gone", &gone);
    let screen = &mut session.screen;
    screen.break_glass("a test");
    screen.row("pv", name_of(&gone));
    screen.wait("Released");
    screen.choose("free the volume");
    screen.proceed();
    screen.wait_tray("was freed");
    screen.row("pv", name_of(&bound));
    screen.choose("stop keeping volumes");
    shows(screen, "The guard is removed");
    screen.proceed();
    screen.wait_tray("volumes are no longer kept");
    assert_eq!(policy(&session, &bound), "Delete");
    try_deleting(&session, &format!("{PVCS}/bound")).unwrap();
    let listed = succeeds(&session, &["volumes", "-o", "json"]);
    assert!(listed.contains(r#""keeping": "off""#), "{listed}");
}

#[test]
fn a_name_alone_makes_no_volume_temporary() {
    let session = unwatched("");
    let pv = bind(&session, "pvc-1767225600", json!({}));
    session.patch(
        &pv,
        &json!({"spec": {"persistentVolumeReclaimPolicy": "Retain"}}),
    );
    release(&session, "pvc-1767225600", &pv);
    let printed = succeeds(&session, &["volumes", "free", "--temporary"]);
    assert!(
        printed.contains("no released volume is known to be temporary"),
        "{printed}"
    );
    let mut free = session.command(&["volumes", "free", name_of(&pv)]);
    free.wait("Type lose the data of");
}

#[test]
fn a_volume_whose_data_another_pv_has_is_not_freed() {
    let session = unwatched("");
    let csi = |handle: &str, subdir: &str| json!({"csi": {"driver": "nfs.csi.k8s.io", "volumeHandle": handle, "volumeAttributes": {"server": "nas", "share": "/tank", "subdir": subdir}}});
    let nfs = |server: &str, path: &str| json!({"nfs": {"server": server, "path": path}});
    let local = |path: &str, node: &str| {
        let term = json!({"matchExpressions": [{"key": "kubernetes.io/hostname", "operator": "In", "values": [node]}]});
        json!({"local": {"path": path}, "nodeAffinity": {"required": {"nodeSelectorTerms": [term]}}})
    };
    let node2 = "wow-ocp-node2";
    let node3 = "wow-ocp-node3";
    let pairs = [
        (csi("h1", "a"), csi("h1", "b"), true),
        (csi("h2", "c"), nfs("nas", "/tank/c/"), true),
        (nfs("nas2", "/d"), nfs("nas2", "/d/e"), true),
        (
            local("/mnt/f", node2),
            json!({"hostPath": {"path": "/mnt/f"}}),
            true,
        ),
        (csi("h3", "g"), csi("h4", "gh"), false),
        (nfs("nas3", "/i/j"), nfs("nas3", "/i"), false),
        (local("/mnt/k", node2), local("/mnt/k", node3), false),
    ];
    for (nth, (own, other, is_shared)) in pairs.into_iter().enumerate() {
        for (name, mut spec) in [("own", own), ("other", other)] {
            spec["persistentVolumeReclaimPolicy"] = json!("Retain");
            spec["capacity"] = json!({"storage": "1Gi"});
            spec["claimRef"] = json!({"namespace": "homer", "name": name, "uid": "1"});
            let pv = json!({"metadata": {"name": format!("{name}-{nth}")}, "spec": spec, "status": {"phase": "Released"}});
            session.create(PVS, pv);
        }
        let mut free = session.command(&["volumes", "free", &format!("own-{nth}")]);
        if is_shared {
            let (code, printed) = free.end();
            let reason = format!("PV other-{nth} (PVC homer/other) has the same data");
            assert!(code == 2 && flat(&printed).contains(&reason), "{printed}");
        } else {
            free.wait("Proceed?");
        }
    }
}
