//! Every action, driven by keys: breaking the glass, the plan, the confirmation dialog, the tray
//! and the resulting state in the lab.

use std::time::Instant;

use serde_json::{Value, json};

use crate::{
    common::{lines::flat, pty::TIMEOUT},
    support::wait::POLL,
    terminal::session::Session,
};

const MEDIA: &str = "/api/v1/namespaces/media";
const BATCH: &str = "/apis/batch/v1/namespaces/media";
const HOMER: &str = "/apis/apps/v1/namespaces/homer/deployments/homer";
const VMS_CORE: &str = "/api/v1/namespaces/vms";
const VMS: &str = "/apis/kubevirt.io/v1/namespaces/vms";
const APPS: &str = "/apis/argoproj.io/v1alpha1/namespaces/openshift-gitops/applications";

/// The view, row filter, menu entry, expected tray text, API path, and a check of the object at
/// that path.
type Step<'s> = (
    &'s str,
    &'s str,
    &'s str,
    &'s str,
    &'s str,
    fn(Option<&Value>) -> bool,
);

fn run_steps(session: &mut Session, steps: &[Step<'_>]) {
    for (view, filter, entry, tray_text, path, condition) in steps {
        session.act(view, filter, entry, tray_text);
        session.until(&format!("{entry} {filter}"), path, *condition);
    }
}

/// Asserts that at least `count` actions journalled an intent and an outcome, and that the
/// journal's chain verifies.
fn assert_journalled(mut session: Session, count: usize) {
    let deadline = Instant::now() + TIMEOUT;
    loop {
        let journal = session.journal();
        let count_of = |kind: &str| journal.matches(&format!("\"kind\":\"{kind}\"")).count();
        // An action that was rejected at the last moment was retried, which adds records.
        if count_of("intent") == count_of("outcome") && count_of("intent") >= count {
            break;
        }
        assert!(
            Instant::now() < deadline,
            "expected at least {count} intents, each with an outcome: {journal}"
        );
        std::thread::sleep(POLL);
    }
    session.screen.send("q");
    let (code, output) = session.verify_journal();
    assert_eq!(code, 0, "{output}");
}

/// Whether the VM is running and its controller has finished updating its status.
fn is_running(object: Option<&Value>) -> bool {
    let status = &object.unwrap()["status"];
    status["printableStatus"] == "Running" && status["ready"] == true
}

fn is_deleted(object: Option<&Value>) -> bool {
    object.is_none()
}

/// Returns the name of the first pod whose name starts with `prefix`.
fn pod(session: &Session, prefix: &str) -> String {
    let pods = session.list(&format!("{MEDIA}/pods"));
    let mut names = pods
        .iter()
        .map(|pod| pod["metadata"]["name"].as_str().unwrap());
    names
        .find(|name| name.starts_with(prefix))
        .unwrap()
        .to_owned()
}

#[test]
fn workloads_pods_and_nodes() {
    let mut session = Session::open("");
    session.screen.break_glass("a walk through the actions");
    let deleted = pod(&session, "prowlarr-");
    let evicted = pod(&session, "radarr-");
    let deleted_path = format!("{MEDIA}/pods/{deleted}");
    let evicted_path = format!("{MEDIA}/pods/{evicted}");
    let node = "/api/v1/nodes/wow-ocp-node4";
    run_steps(
        &mut session,
        &[
            (
                "deploy",
                "homer",
                "restart the rollout",
                "was restarted and has 1 of 1 pod ready",
                HOMER,
                |now| {
                    let template = &now.unwrap()["spec"]["template"]["metadata"];
                    template["annotations"]["kubectl.kubernetes.io/restartedAt"].is_string()
                },
            ),
            (
                "deploy",
                "homer",
                "scale to 2",
                "2 of 2 pods ready",
                HOMER,
                |now| now.unwrap()["status"]["readyReplicas"] == 2,
            ),
            (
                "deploy",
                "homer",
                "scale to 0",
                "was scaled to 0 and has no pods",
                HOMER,
                |now| now.unwrap()["spec"]["replicas"] == 0,
            ),
            (
                "pods",
                &deleted,
                "delete the pod",
                "no longer exists. A new pod is running · oc delete pod",
                &deleted_path,
                is_deleted,
            ),
            (
                "pods",
                &evicted,
                "evict the pod",
                "no longer exists. A new pod is running · oc create --raw",
                &evicted_path,
                is_deleted,
            ),
            (
                "nodes",
                "node4",
                "cordon",
                "is cordoned and Ready · oc adm cordon",
                node,
                |now| now.unwrap()["spec"]["unschedulable"] == true,
            ),
            (
                "nodes",
                "node4",
                "uncordon",
                "is schedulable and Ready · oc adm uncordon",
                node,
                |now| now.unwrap()["spec"]["unschedulable"].is_null(),
            ),
        ],
    );
    // A VM whose disk no other node can write to blocks the drain until the VM is stopped.
    session.act("nodes", "node4", "drain", "blocked: virt-launcher");
    let vm = format!("{VMS}/virtualmachines/build-runner");
    session.patch(&vm, &json!({"spec": {"runStrategy": "Halted"}}));
    session.screen.wait("pods were evicted · oc adm drain");
    let pods = session.list("/api/v1/pods");
    let remaining = pods.iter().filter(|pod| {
        pod["spec"]["nodeName"] == "wow-ocp-node4"
            && pod["metadata"]["ownerReferences"][0]["kind"] != "DaemonSet"
            && pod["status"]["phase"] == "Running"
    });
    assert_eq!(remaining.count(), 0);
    assert_journalled(session, 8);
}

/// Creates an unused PVC with its own PV and no backup.
fn create_pvc_without_backup(session: &Session) {
    let pvc =     session.create(
        "/api/v1/namespaces/homer/persistentvolumeclaims",
        json!({"apiVersion": "v1", "kind": "PersistentVolumeClaim", "metadata": {"name": "spare", "namespace": "homer"}, "spec": {"accessModes": ["ReadWriteOnce"], "storageClassName": "", "volumeName": "spare", "resources": {"requests": {"storage": "1Gi"}}}, "status": {"phase": "Bound", "capacity": {"storage": "1Gi"}}}),
    );
    session.create(
        "/api/v1/persistentvolumes",
        json!({"apiVersion": "v1", "kind": "PersistentVolume", "metadata": {"name": "spare"}, "spec": {"capacity": {"storage": "1Gi"}, "persistentVolumeReclaimPolicy": "Delete", "storageClassName": "", "claimRef": {"kind": "PersistentVolumeClaim", "namespace": "homer", "name": "spare", "uid": pvc["metadata"]["uid"]}}, "status": {"phase": "Bound"}}),
    );
}

/// Creates a Job to delete, a Job stuck on a finalizer, a CronJob and a released PV.
fn create_jobs_and_released_pv(session: &Session) {
    let template = json!({"template": {"spec": {"restartPolicy": "Never", "containers": [{"name": "one", "image": "busybox"}]}}});
    let job = |name: &str, finalizers: Value| json!({"apiVersion": "batch/v1", "kind": "Job", "metadata": {"name": name, "namespace": "media", "finalizers": finalizers}, "spec": template});
    session.create(&format!("{BATCH}/jobs"), job("report", json!([])));
    session.create(&format!("{BATCH}/jobs"), job("held", json!(["lab/keeps"])));
    session.delete(&format!("{BATCH}/jobs/held"));
    session.create(
        &format!("{BATCH}/cronjobs"),
        json!({"apiVersion": "batch/v1", "kind": "CronJob", "metadata": {"name": "nightly", "namespace": "media"}, "spec": {"schedule": "0 3 * * *", "suspend": false, "jobTemplate": {"spec": template}}}),
    );
    session.create(
        "/api/v1/persistentvolumes",
        json!({"apiVersion": "v1", "kind": "PersistentVolume", "metadata": {"name": "left-over"}, "spec": {"capacity": {"storage": "1Gi"}, "persistentVolumeReclaimPolicy": "Retain"}, "status": {"phase": "Released"}}),
    );
}

#[test]
fn storage_and_jobs() {
    let mut session = Session::open("");
    create_pvc_without_backup(&session);
    create_jobs_and_released_pv(&session);
    session.screen.break_glass("a walk through the actions");
    let cron = format!("{BATCH}/cronjobs/nightly");
    run_steps(
        &mut session,
        &[
            (
                "pvc",
                "spare",
                "delete the PVC",
                "no longer exists · oc delete pvc spare",
                "/api/v1/namespaces/homer/persistentvolumeclaims/spare",
                is_deleted,
            ),
            (
                "pvc",
                "plex-config",
                "expand to 125 Gi",
                "125 Gi requested, 125 Gi provided",
                &format!("{MEDIA}/persistentvolumeclaims/plex-config"),
                |now| now.unwrap()["status"]["capacity"]["storage"] == "125Gi",
            ),
            (
                "pv",
                "left-over",
                "delete the PV",
                "no longer exists · oc delete pv left-over",
                "/api/v1/persistentvolumes/left-over",
                is_deleted,
            ),
            (
                "jobs",
                "report",
                "delete the job",
                "no longer exists · oc delete job",
                &format!("{BATCH}/jobs/report"),
                is_deleted,
            ),
            (
                "jobs",
                "held",
                "remove its finalizers",
                "no longer exists · oc patch job held",
                &format!("{BATCH}/jobs/held"),
                is_deleted,
            ),
            (
                "cj",
                "nightly",
                "suspend",
                "is suspended · oc patch",
                &cron,
                |now| now.unwrap()["spec"]["suspend"] == true,
            ),
            (
                "cj",
                "nightly",
                "resume",
                "is not suspended · oc patch",
                &cron,
                |now| now.unwrap()["spec"]["suspend"] == false,
            ),
            (
                "cj",
                "nightly",
                "run it once now",
                " has finished · oc create job nightly-manual",
                &format!("{BATCH}/jobs"),
                |now| {
                    let jobs = now.unwrap()["items"].as_array().unwrap();
                    jobs.iter().any(|job| {
                        job["metadata"]["name"]
                            .as_str()
                            .unwrap()
                            .starts_with("nightly-manual-")
                    })
                },
            ),
        ],
    );
    let journal = session.journal();
    assert!(
        journal.contains("\"overridden\":\"lose the data of spare\""),
        "{journal}"
    );
    assert_journalled(session, 8);
}

#[test]
fn virtual_machines() {
    let mut session = Session::open("");
    session.screen.break_glass("a walk through the actions");
    let vm = format!("{VMS}/virtualmachines/rhel9-idm");
    let instance = format!("{VMS}/virtualmachineinstances/rhel9-idm");
    let before = session.get(&instance).unwrap()["status"]["nodeName"].clone();
    run_steps(
        &mut session,
        &[
            ("vms", "rhel9-idm", "pause", "is Paused", &vm, |now| {
                now.unwrap()["status"]["printableStatus"] == "Paused"
            }),
            (
                "vms",
                "rhel9-idm",
                "unpause",
                "· virtctl unpause vm",
                &vm,
                is_running,
            ),
            (
                "vms",
                "rhel9-idm",
                "migrate",
                "migration rhel9-idm-",
                &instance,
                |now| now.unwrap()["status"]["migrationState"]["completed"] == true,
            ),
        ],
    );
    let moved = session.get(&instance).unwrap()["status"]["nodeName"].clone();
    assert_ne!(moved, before);
    // Evicting a VM's launcher pod also migrates the VM.
    let launcher = session.list(&format!("{VMS_CORE}/pods"));
    let launcher = launcher.iter().find(|pod| {
        pod["metadata"]["labels"]["vm.kubevirt.io/name"] == "rhel9-idm"
            && pod["status"]["phase"] == "Running"
    });
    let launcher = launcher.unwrap()["metadata"]["name"].as_str().unwrap();
    session.act("pods", launcher, "evict the pod", "its VM has migrated");
    assert_ne!(session.get(&instance).unwrap()["status"]["nodeName"], moved);
    run_steps(
        &mut session,
        &[
            (
                "vms",
                "rhel9-idm",
                "restart the VM",
                "· virtctl restart",
                &vm,
                is_running,
            ),
            (
                "vms",
                "rhel9-idm",
                "stop",
                "is Stopped",
                &instance,
                is_deleted,
            ),
            (
                "vms",
                "rhel9-idm",
                "start",
                "· virtctl start",
                &vm,
                is_running,
            ),
        ],
    );
    assert_journalled(session, 6);
}

#[test]
fn guests() {
    let mut session = Session::open("");
    session.screen.break_glass("a walk through the actions");
    // Guests are polled every few seconds, so wait until the row reflects the previous action.
    for (row, entry, tray_text) in [
        (
            "running wow-prox1 -",
            "take a snapshot",
            "was taken · pct snapshot 210",
        ),
        (
            "running wow-prox1 -",
            "delete snapshot redbutton-",
            "was deleted · pct delsnapshot 210",
        ),
        (
            "running wow-prox1 -",
            "restart the container",
            "is running · pct reboot 210",
        ),
        (
            "running wow-prox1 -",
            "shut down",
            "is stopped · pct shutdown 210",
        ),
        ("stopped wow-prox1 -", "start", "is running · pct start 210"),
        ("running wow-prox1 -", "stop", "is stopped · pct stop 210"),
        (
            "stopped wow-prox1 -",
            "roll back to snapshot",
            "is stopped · pct rollback 210",
        ),
    ] {
        session.screen.row("guests", "traefik");
        session
            .screen
            .wait_until(row, |text| flat(text).contains(row));
        session.act("guests", "traefik", entry, tray_text);
    }
    // Destroying a guest is left to its Ansible playbook.
    session.screen.row("guests", "traefik");
    session.screen.choose("destroy");
    session.screen.wait("Ansible is the source of truth");
    assert_journalled(session, 7);
}

#[test]
fn frozen_and_hibernated_guests() {
    let faults = |world: &crate::common::world::World| {
        for fault in ["215/io-error", "221/hibernated", "210/backup-corrupt"] {
            assert!(world.lab.inject_pve_fault(&format!("guest/{fault}")));
        }
    };
    let mut session = Session::with_setup(faults, "", &[]);
    session.screen.row("incidents", "frozen");
    session.screen.wait("nautobot (VM 215) is frozen");
    session.screen.break_glass("a walk through the actions");
    session.act("guests", "nautobot", "stop", "is stopped · qm stop 215");
    session.act("guests", "gitlab", "start", "is running · qm start 221");
    session.screen.row("guests", "traefik");
    session.screen.choose("roll back to snapshot");
    session
        .screen
        .wait_in_dialog("the newest one failed verification");
    session.screen.wait("lose the data of traefik");
}

#[test]
fn applications() {
    let mut session = Session::open("");
    // A refresh asks no question.
    session.screen.row("apps", "homer");
    session.screen.choose("refresh");
    session.screen.wait_tray("· argocd app get homer --refresh");
    session.screen.break_glass("a walk through the actions");
    let homer = format!("{APPS}/homer");
    run_steps(
        &mut session,
        &[
            (
                "apps",
                "homer",
                "hard refresh",
                "· argocd app get homer --hard-refresh",
                &homer,
                |now| now.is_some(),
            ),
            (
                "apps",
                "homer",
                "switch auto-sync off",
                "· argocd app patch homer",
                &homer,
                |now| now.unwrap()["spec"]["syncPolicy"]["automated"]["enabled"] == false,
            ),
        ],
    );
    session.screen.row("apps", "homer");
    session.screen.choose("sync …");
    session.screen.wait("enter review   space mark");
    session.screen.send("\r");
    session.screen.proceed();
    session.screen.wait_tray("· argocd app sync homer");
    session.screen.row("apps", "homer");
    session.screen.choose("roll back …");
    session.screen.wait("enter plan the rollback");
    session.screen.send("\r");
    session.screen.proceed();
    session.screen.wait_tray("· argocd app rollback homer");
    run_steps(
        &mut session,
        &[(
            "apps",
            "homer",
            "switch auto-sync on",
            "\"enabled\":true",
            &homer,
            |now| now.unwrap()["spec"]["syncPolicy"]["automated"]["enabled"] == true,
        )],
    );
    unblock_stuck_operations(&mut session);
    assert_journalled(session, 9);
}

/// Terminates a sync that waits for its hook, and approves a deletion that waits for confirmation.
fn unblock_stuck_operations(session: &mut Session) {
    let nautobot = format!("{APPS}/nautobot");
    session.control("argocd/hook/nautobot");
    session.screen.row("apps", "nautobot");
    session.screen.choose("sync …");
    session.screen.wait("enter review   space mark");
    session.screen.send("\r");
    session.screen.proceed();
    session.until("the sync to wait for its hook", &nautobot, |now| {
        let state = &now.unwrap()["status"]["operationState"];
        state["message"].as_str().unwrap_or("").contains("hook")
    });
    session.act(
        "apps",
        "nautobot",
        "terminate the operation",
        "· argocd app terminate-op nautobot",
    );
    session.until("the sync to end", &nautobot, |now| {
        now.unwrap()["status"]["operationState"]["phase"] == "Failed"
    });
    let cascades = json!({"metadata": {"finalizers": ["resources-finalizer.argocd.argoproj.io"]}});
    session.patch(&nautobot, &cascades);
    session.delete(&nautobot);
    session.act(
        "apps",
        "nautobot",
        "approve the pending deletion",
        "· argocd app confirm-deletion nautobot",
    );
    session.until("the application to be deleted", &nautobot, is_deleted);
    let claim = "/api/v1/namespaces/nautobot/persistentvolumeclaims/nautobot-media";
    assert_eq!(session.get(claim), None);
}
