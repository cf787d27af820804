//! Keeping volumes on the lab: the choice, the gate's part in it, freeing, and undoing it.

use serde_json::{Value, json};

use super::Session;
use crate::common::{
    lines::flat,
    pty::{DELETE, Screen},
};

const KEEP: &str = "\u{b}";
pub(super) const PVCS: &str = "/api/v1/namespaces/homer/persistentvolumeclaims";
pub(super) const PVS: &str = "/api/v1/persistentvolumes";

pub(super) fn shows(screen: &mut Screen, expected: &str) {
    let unframed = |text: &str| flat(&text.replace('│', " "));
    screen.wait_until(expected, |text| unframed(text).contains(expected));
}

/// Creates a PVC that no pod uses, and returns the path of its PV.
pub(super) fn bind(session: &Session, name: &str, mut metadata: Value) -> String {
    metadata["name"] = json!(name);
    let spec = json!({"storageClassName": "lvms-vg1", "accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}});
    session.create(PVCS, json!({"metadata": metadata, "spec": spec}));
    let path = format!("{PVCS}/{name}");
    session.until("the PVC is bound", &path, |pvc| {
        pvc.unwrap()["status"]["phase"] == "Bound"
    });
    let pvc = session.get(&path).unwrap();
    format!("{PVS}/{}", pvc["spec"]["volumeName"].as_str().unwrap())
}

pub(super) fn name_of(pv: &str) -> &str {
    pv.rsplit('/').next().unwrap()
}

pub(super) fn policy(session: &Session, pv: &str) -> Value {
    session.get(pv).unwrap()["spec"]["persistentVolumeReclaimPolicy"].clone()
}

pub(super) fn release(session: &Session, name: &str, pv: &str) {
    session.delete(&format!("{PVCS}/{name}"));
    session.until("the PV is released", pv, |pv| {
        pv.unwrap()["status"]["phase"] == "Released"
    });
}

/// Runs a subcommand that must succeed, and returns what it printed.
pub(super) fn succeeds(session: &Session, arguments: &[&str]) -> String {
    let (code, printed) = session.command(arguments).end();
    assert_eq!(code, 0, "{printed}");
    flat(&printed)
}

fn keep(session: &Session) -> String {
    succeeds(session, &["volumes", "keep", "--yes"])
}

fn manifests_of(session: &Session, pv: &str) -> usize {
    let journal = session.journal();
    let notes = journal.lines().filter(|line| line.contains("manifest of"));
    notes.filter(|line| line.contains(name_of(pv))).count()
}

#[test]
fn keeping_leads_back_to_a_deletion_that_leaves_the_data() {
    let mut session = Session::open("");
    let pv = bind(&session, "notes", json!({}));
    let screen = &mut session.screen;
    screen.break_glass("a test");
    screen.row("pvc", "homer notes");
    screen.send(DELETE);
    screen.wait("lose the data of notes");
    screen.wait("ctrl-k to keep");
    screen.send(KEEP);
    shows(screen, "will outlive their deletion");
    assert_eq!(policy(&session, &pv), "Delete");
    let screen = &mut session.screen;
    screen.make_ready();
    screen.send("y");
    shows(screen, "leaves its data behind in a kept volume");
    screen.wait("Type \"notes\"");
    assert!(!screen.text().contains("ctrl-k") && !screen.text().contains("ctrl-n"));
    screen.proceed();
    session.until("the PV is released", &pv, |pv| {
        pv.unwrap()["status"]["phase"] == "Released"
    });
    let annotations = &session.get(&pv).unwrap()["metadata"]["annotations"];
    assert_eq!(annotations["redbutton.io/kept-from"], "Delete");
    assert_eq!(manifests_of(&session, &pv), 1);
    assert_eq!(session.verify_journal().0, 0);
}

#[test]
fn nothing_is_written_to_a_pv_before_the_choice() {
    let session = Session::open("");
    session.tool("oc");
    let before = session.list(PVS);
    assert!(succeeds(&session, &["volumes"]).contains("run `redbutton volumes keep`"));
    let (_, doctor) = session.command(&["doctor"]).end();
    assert!(doctor.contains("`redbutton volumes keep`"), "{doctor}");
    let mut run = session.command(&["run", "--", "oc", "delete", "ns", "forgejo"]);
    shows(&mut run, "redbutton volumes keep");
    run.wait("Proceed?");
    run.send("no\r");
    assert_eq!(run.end().0, 1);
    assert_eq!(session.list(PVS), before);
}

#[test]
fn temporary_excluded_and_git_managed_volumes_are_left_alone() {
    let session = Session::open("[volumes]\nexclude = [\"*/cache-*\"]\n");
    let owner = json!([{"apiVersion": "v1", "kind": "Pod", "name": "web-1", "uid": "1"}]);
    let opt_out = json!({"redbutton.io/keep": "false"});
    let alone = [
        bind(&session, "web-1-tmp", json!({"ownerReferences": owner})),
        bind(&session, "labelled", json!({"labels": opt_out})),
        bind(&session, "cache-a", json!({})),
        bind(&session, "in-git", json!({})),
    ];
    let tracking = json!({"argocd.argoproj.io/tracking-id": "homer:/PersistentVolume:/x"});
    session.patch(&alone[3], &json!({"metadata": {"annotations": tracking}}));
    // a StatefulSet that scales down gives its PVC to the pod
    let of_set = bind(&session, "data-web-1", json!({"ownerReferences": owner}));
    let library = format!("{PVS}/media-library");
    let before = session.get(&library);
    let printed = keep(&session);
    for reason in [
        "homer/web-1-tmp (it is an ephemeral volume of pod web-1)",
        "homer/labelled (it is excluded by redbutton.io/keep=false)",
        "homer/cache-a (it is excluded by the configuration)",
        "PVC homer/in-git is not kept, because Argo CD app homer manages",
    ] {
        assert!(printed.contains(reason), "{reason}: {printed}");
    }
    for pv in &alone {
        assert_eq!(policy(&session, pv), "Delete", "{pv}");
    }
    assert_eq!(policy(&session, &of_set), "Retain");
    keep(&session);
    assert_eq!(session.get(&library), before);
    assert_eq!(manifests_of(&session, &library), 1);
    assert_eq!(manifests_of(&session, &of_set), 1);
}

#[test]
fn the_gate_keeps_new_volumes_before_a_change_but_not_before_a_read() {
    // a console that may write would keep them at once
    let session = Session::with("", &["--read-only"]);
    keep(&session);
    let first = bind(&session, "first", json!({}));
    session.tool("oc");
    succeeds(&session, &["run", "--", "oc", "get", "pods"]);
    assert_eq!(policy(&session, &first), "Delete");
    session.tool("cleanup.sh");
    let mut run = session.command(&["run", "--", "cleanup.sh"]);
    run.wait("Proceed?");
    run.send("yes\r");
    assert_eq!(run.end().0, 0);
    assert_eq!(policy(&session, &first), "Retain");
    let journal = session.journal();
    assert!(journal.find(name_of(&first)) < journal.find("cleanup.sh"));
    assert_eq!(manifests_of(&session, &first), 1);
}

#[test]
fn a_deletion_that_counted_on_a_failed_keeping_is_not_sent() {
    // a console that may write would keep the volume at once
    let mut session = Session::with("", &["--read-only"]);
    keep(&session);
    let pv = bind(&session, "notes", json!({}));
    session.tool("oc");
    let deletion = ["run", "--", "oc", "delete", "pvc", "notes", "-n", "homer"];
    let mut run = session.command(&deletion);
    run.wait("Proceed? Type notes");
    session.outage("POST", "/deny?seconds=600");
    run.send("notes\r");
    let printed = flat(&run.end().1);
    assert!(
        printed.contains("volumes could not be kept") && printed.contains("nothing was run"),
        "{printed}"
    );

    // The very next dialog no longer promises that the data stays.
    session.outage("DELETE", "");
    session.command(&deletion).wait("lose the data of notes");

    session.outage("POST", "/deny?seconds=600");
    session.screen.wait("keeping failed");
    session.tool("cleanup.sh");
    let mut run = session.command(&["run", "--", "cleanup.sh"]);
    shows(&mut run, "Keeping has failed");
    run.wait("Type delete without a backup");
    run.send("yes\r");
    assert_eq!(run.end().0, 1);
    let (_, doctor) = session.command(&["doctor"]).end();
    assert!(doctor.contains("keeping failed"), "{doctor}");

    session.outage("DELETE", "");
    assert!(session.get(&format!("{PVCS}/notes")).is_some());
    assert_eq!(policy(&session, &pv), "Delete");
}

#[test]
fn freeing_needs_the_override_unless_the_former_pvc_has_a_backup() {
    let mut session = Session::open("");
    let [plain, saved] = ["plain", "saved"].map(|name| bind(&session, name, json!({})));
    keep(&session);
    let screen = &mut session.screen;
    screen.break_glass("a test");
    screen.row("pvc", "homer saved");
    screen.choose("back up now");
    screen.wait("▶ VolumeSnapshot");
    screen.send("\r");
    screen.proceed();
    screen.wait_tray("is ready to use");
    screen.row("pv", name_of(&plain));
    screen.choose("free the volume");
    screen.wait("only a Released PV can be freed");
    screen.close("only a Released PV");
    for (name, pv, typed) in [
        ("plain", &plain, "Type \"lose the data of plain\""),
        ("saved", &saved, "Type \"saved\""),
    ] {
        release(&session, name, pv);
        let screen = &mut session.screen;
        screen.row("pv", name_of(pv));
        screen.wait("Released");
        screen.choose("free the volume");
        screen.wait(typed);
        screen.proceed();
        screen.wait_tray(&format!("{} was freed", name_of(pv)));
        assert!(session.get(pv).is_none());
    }
}

#[test]
fn unkeeping_needs_the_override_and_spares_released_volumes() {
    let mut session = Session::open("");
    let [bound, gone] = ["bound", "gone"].map(|name| bind(&session, name, json!({})));
    keep(&session);
    release(&session, "gone", &gone);
    let (code, printed) = session.command(&["volumes", "free", name_of(&bound)]).end();
    assert!(code != 0 && printed.contains("it is Bound"), "{printed}");
    let screen = &mut session.screen;
    screen.break_glass("a test");
    screen.row("pv", name_of(&gone));
    screen.wait("Released");
    screen.choose("stop keeping volumes");
    shows(screen, "Retain stays on 1 PV whose PVC is gone");
    screen.wait("Type \"lose the data of");
    screen.proceed();
    screen.wait_tray("volumes are no longer kept");
    assert_eq!(policy(&session, &bound), "Delete");
    assert_eq!(policy(&session, &gone), "Retain");
    assert_eq!(policy(&session, &format!("{PVS}/media-library")), "Retain");
    let annotations = &session.get(&bound).unwrap()["metadata"]["annotations"];
    assert!(annotations["redbutton.io/kept-from"].is_null());
    let listed = succeeds(&session, &["volumes", "-o", "json"]);
    assert!(listed.contains(r#""keeping": "off""#), "{listed}");
}

#[test]
fn a_restart_beside_a_terminating_pvc_keeps_its_volume_and_goes_on() {
    let mut session = Session::open("");
    let path = "/api/v1/namespaces/media/persistentvolumeclaims/plex-config";
    let unproven = json!({"metadata": {"labels": {"velero.io/exclude-from-backup": "true"}}});
    session.patch(path, &unproven);
    let pv = format!(
        "{PVS}/{}",
        session.get(path).unwrap()["spec"]["volumeName"]
            .as_str()
            .unwrap()
    );
    session.delete(path);
    let screen = &mut session.screen;
    screen.break_glass("a test");
    screen.row("pvc", "plex-config");
    screen.wait("Terminating");
    screen.row("deploy", "plex");
    screen.choose("restart");
    shows(screen, "ctrl-k to keep the volume and go on");
    screen.send(KEEP);
    shows(screen, "will outlive it");
    screen.proceed();
    shows(screen, "rollout restart");
    assert!(
        !screen.text().contains("lose the data"),
        "{}",
        screen.text()
    );
    assert_eq!(policy(&session, &pv), "Retain");
}
