//! What the source reads of faulty guests, storages and hosts, and what is diagnosed from it.

use redbutton::internal::{
    domain::{Guest, LogBook, ObjectRef, Profile, PveState, Time},
    insight::{
        diagnosis::{CheckResult, Diagnosis, DiagnosisInput, Runbooks, diagnose},
        incidents::survey,
    },
    inventory::{Inventory, Update},
    lab::{PveAccount, PveSetup, Running},
    sources::{
        dump::{self, CaptureExtras},
        proxmox,
    },
};

use super::{
    console::start_console,
    lab, settings,
    wire::{authorization, http, send_request},
};
use crate::{common::runbooks::runbooks, support::console::Console};

/// The incidents that the lab starts with.
const USUAL: [&str; 4] = [
    "213 guest-stopped",
    "213 pve-backup-failed",
    "216 guest-locked",
    "local-zfs pve-storage-full",
];

/// An installation as it was read.
struct Seen {
    inventory: Inventory,
    runbooks: &'static Runbooks,
}

fn inject(lab: &Running, faults: &[&str]) {
    for fault in faults {
        assert!(lab.inject_pve_fault(fault), "{fault}");
    }
}

impl Seen {
    async fn of(lab: &Running, account: PveAccount) -> Self {
        Self::once(lab, account, |_| true).await
    }

    async fn once(lab: &Running, account: PveAccount, condition: fn(&PveState) -> bool) -> Self {
        let mut console = start_console(settings(lab, account));
        let is_met = |console: &Console| {
            let mut states = console.inventory.proxmox.values();
            states.any(|state| state.is_complete() && condition(state))
        };
        console.wait_until("the state", is_met).await;
        Self {
            inventory: console.inventory,
            runbooks: runbooks(),
        }
    }

    async fn with(faults: &[&str]) -> (Running, Self) {
        let lab = lab(PveSetup::default()).await;
        inject(&lab, faults);
        let seen = Self::of(&lab, PveAccount::Console).await;
        (lab, seen)
    }

    fn state(&self) -> &PveState {
        self.inventory.proxmox.values().next().unwrap()
    }

    fn guest(&self, id: u32) -> &Guest {
        let mut guests = self.state().guests.iter();
        guests.find(|guest| guest.id == id).unwrap()
    }

    fn analyse<T>(&self, analysis: impl FnOnce(&DiagnosisInput<'_>) -> T) -> T {
        analysis(&DiagnosisInput {
            inventory: &self.inventory,
            logs: &LogBook::new(),
            runbooks: self.runbooks,
            profile: &Profile::default(),
            now: Time::now(),
        })
    }

    fn diagnose(&self, kind: &str, name: &str) -> Diagnosis {
        let subject = ObjectRef::new(kind, "prox", name);
        self.analyse(|case| diagnose(case, &subject)).unwrap()
    }

    /// The incidents other than the usual ones, each as `ROOT CAUSE`, sorted.
    fn new_incidents(&self) -> Vec<String> {
        let mut all = self.incidents();
        all.retain(|incident| !USUAL.contains(&incident.as_str()));
        all
    }

    fn incidents(&self) -> Vec<String> {
        let incidents = self.analyse(survey).incidents.into_iter();
        let mut all: Vec<String> = incidents
            .map(|incident| format!("{} {}", incident.root.key.name, incident.cause))
            .collect();
        all.sort();
        all
    }

    /// Stores it as a capture does, and opens that.
    fn captured(self) -> Self {
        let folder = tempfile::tempdir().unwrap();
        let extras = CaptureExtras::of(&self.inventory, Time::now());
        let text = serde_json::to_string(&extras).unwrap();
        std::fs::write(folder.path().join("redbutton.json"), text).unwrap();
        Self {
            inventory: dump::read(folder.path()).unwrap().inventory,
            runbooks: self.runbooks,
        }
    }
}

/// The detail of the check with this result whose title has `title`.
#[track_caller]
fn check<'a>(found: &'a Diagnosis, result: CheckResult, title: &str) -> &'a str {
    let mut checks = found.checks.iter();
    match checks.find(|check| check.result == result && check.title.contains(title)) {
        Some(check) => &check.detail,
        None => panic!("no {title}: {:#?}", found.checks),
    }
}

#[track_caller]
fn assert_has(text: &str, part: &str) {
    assert!(text.contains(part), "no {part:?} in {text:?}");
}

#[tokio::test]
async fn look_alikes_are_no_incidents_and_no_gaps() {
    let (_lab, seen) = Seen::with(&[
        "host/thin-pool",
        "host/updates",
        "host/open-shell",
        "guest/215/no-agent",
        "guest/215/memory-full",
        "guest/215/pending-memory",
        "guest/215/secrets",
        "guest/220/start-failed",
    ])
    .await;
    // The open shell cannot own the lock of 216.
    assert_eq!(seen.incidents(), USUAL);
    assert!(seen.state().gaps.is_empty(), "{:?}", seen.state().gaps);

    let host = seen.diagnose("pve-node", "wow-prox1");
    assert_eq!(check(&host, CheckResult::Pass, "ZFS pool rpool"), "ONLINE");
    assert_has(check(&host, CheckResult::Pass, "/dev/sdb"), "PASSED");
    assert_has(check(&host, CheckResult::Pass, "pve/data"), "metadata 4%");
    let container = seen.diagnose("lxc", "210");
    assert!(!container.fault);
    assert_has(check(&container, CheckResult::Pass, "memory"), "60% full");
    assert_has(check(&container, CheckResult::Pass, "root disk"), "9% full");
    // It need not run, but its own diagnosis says why it does not.
    let idle = seen.diagnose("qemu", "220");
    assert_eq!(idle.causes[0].id, "guest-start-failed");

    let vm = seen.guest(215);
    assert!(vm.addresses.is_none());
    assert!(vm.config.contains(&("memory".into(), "8192".into())));
    assert_eq!(vm.description, "db password: ***\nask the DBA first");
    let args = ("args".into(), "-object secret,id=disk,data=***".into());
    assert!(vm.config.contains(&args), "{:?}", vm.config);

    let steps = seen.diagnose("storage", "local-zfs").causes[0]
        .fix
        .steps
        .join("\n");
    assert!(
        steps.contains("snapshots") && !steps.contains("prune"),
        "{steps}"
    );
}

#[tokio::test]
async fn faults_of_guests_are_explained_also_from_a_capture() {
    let (_lab, seen) = Seen::with(&[
        "guest/211/bind-mount",
        "guest/211/start-failed",
        "guest/221/start-failed",
        // These push the failed starts out of the recent tasks.
        "tasks/vzsnapshot/30",
        "guest/210/stale-lock",
        "guest/212/disk-full",
        "guest/217/memory-full",
    ])
    .await;
    let seen = seen.captured();
    assert_eq!(
        seen.new_incidents(),
        [
            "210 guest-locked",
            "211 guest-start-failed",
            "212 guest-disk-full",
            "217 guest-memory-full",
            "221 guest-start-failed",
        ]
    );
    assert_eq!(seen.guest(211).last_change, None);
    let container = &seen.diagnose("lxc", "211").causes[0];
    assert_has(&container.title, "Failed to run lxc.hook.pre-start");
    assert!(container.confidence < 0.9, "the hook's error is not known");
    assert_has(&container.fix.summary, "pct start 211 --debug");
    assert_has(&container.fix.steps.join("\n"), "mp0 /mnt/share");
    let vm = &seen.diagnose("qemu", "221").causes[0];
    assert_has(&vm.title, "wow-prox1 cannot provide its memory");
    assert_has(&vm.evidence[0].quote, "Cannot allocate memory");
    assert_eq!(vm.certainty(), "likely", "only the error says why");
    // The stop has left the recent tasks too.
    assert_eq!(seen.diagnose("lxc", "213").causes[0].id, "guest-stopped");
}

#[tokio::test]
async fn each_fault_of_a_host_is_an_incident_also_in_a_capture() {
    let (lab, seen) = Seen::with(&[
        "host/zfs-degraded",
        "host/thin-metadata-full",
        "host/disk-failing",
    ])
    .await;
    let seen = seen.captured();
    assert_eq!(
        seen.new_incidents(),
        [
            "wow-prox1 pve-disk-failing",
            "wow-prox1 pve-thin-pool-full",
            "wow-prox1 pve-zfs-pool-unhealthy",
        ]
    );
    assert_eq!(seen.incidents().len(), USUAL.len() + 3);
    let host = seen.diagnose("pve-node", "wow-prox1");
    let last = host.causes.last().unwrap();
    assert_eq!(last.id, "pve-backup-failed", "no pool explains its error");
    let guest = seen.diagnose("lxc", "219");
    assert!(!guest.fault, "a degraded pool still serves its guests");
    assert_eq!(
        check(&guest, CheckResult::Fail, "ZFS pool rpool"),
        "DEGRADED (/dev/sdb3 FAULTED)"
    );
    let thin = seen.diagnose("storage", "local-lvm");
    assert_has(&thin.causes[0].title, "data 35% full, metadata 96% full");

    // Without Sys.Audit, neither the hardware nor the owner of a lock is known.
    let narrow = Seen::of(&lab, PveAccount::Narrow).await;
    assert!(narrow.state().gaps.is_empty(), "{:?}", narrow.state().gaps);
    let host = narrow.diagnose("pve-node", "wow-prox1");
    assert_has(check(&host, CheckResult::Unknown, "ZFS pools"), "Sys.Audit");
    let locked = narrow.diagnose("qemu", "216");
    assert_has(check(&locked, CheckResult::Unknown, "lock"), "Sys.Audit");
    assert!(!locked.fault);
}

#[tokio::test]
async fn offline_storages_have_their_reason_and_their_backups_do_not_count() {
    let (_lab, seen) = Seen::with(&[
        "storage/truenas-nfs/offline",
        "storage/local/offline-for-long",
        "host/thin-data-full",
    ])
    .await;
    assert_eq!(
        seen.new_incidents(),
        [
            "local pve-storage-offline",
            "local-lvm pve-storage-full",
            "truenas-nfs pve-storage-offline",
        ]
    );
    let share = &seen.diagnose("storage", "truenas-nfs").causes[0];
    let quote = &share.evidence[0].quote;
    assert_eq!(quote, "storage 'truenas-nfs' is not online");
    let directory = &seen.diagnose("storage", "local").causes[0];
    assert_has(&directory.title, "nothing is mounted at /var/lib/vz");
    assert_has(&directory.evidence[0].quote, "is not mounted");
    let guest = seen.guest(210);
    assert!(guest.backups.is_empty() && guest.last_backup.is_none());
}

#[tokio::test]
async fn a_dead_status_daemon_is_no_offline_host() {
    let (_lab, seen) = Seen::with(&["host/pvestatd-dead"]).await;
    assert_eq!(seen.new_incidents(), ["wow-prox1 pve-silent"]);
    for (kind, name) in [
        ("pve-node", "wow-prox1"),
        ("lxc", "210"),
        ("storage", "local"),
    ] {
        let cause = &seen.diagnose(kind, name).causes[0];
        assert_eq!(cause.id, "pve-silent", "{name}");
        assert!(cause.confidence >= 0.9, "{name}");
    }
    let guest = seen.diagnose("lxc", "210");
    assert_eq!(
        check(&guest, CheckResult::Pass, "is running"),
        "lxc, running"
    );
    assert_eq!(seen.guest(210).name, "traefik");
}

#[tokio::test]
async fn an_acl_on_one_guest_makes_only_its_backups_unknown() {
    let lab = lab(PveSetup::default()).await;
    inject(
        &lab,
        &[
            "grant/Datastore.AllocateSpace",
            "grant/VM.Backup",
            "grant/VM.Audit/vms/210",
        ],
    );
    let seen = Seen::of(&lab, PveAccount::Auditor).await;
    assert_eq!(seen.guest(210).last_backup, None);
    assert_eq!(seen.guest(214).last_backup, Some(None));
    let guest = seen.diagnose("lxc", "210");
    let reason = check(&guest, CheckResult::Unknown, "backups");
    assert_has(reason, "VM.Backup on /vms/210");
    let missing = &seen.state().missing[0];
    assert_eq!(
        (&*missing.path, &*missing.privilege),
        ("/vms/210", "VM.Backup")
    );
}

#[tokio::test]
async fn a_running_backup_owns_its_lock_and_one_without_space_names_the_storage() {
    let lab = lab(PveSetup::default()).await;
    inject(&lab, &["guest/212/fills-storage"]);
    let (url, ..) = lab.pve(PveAccount::Console);
    let backup = http()
        .post(format!("{url}/api2/json/nodes/wow-prox1/vzdump"))
        .header("Authorization", authorization(&lab, PveAccount::Console))
        .form(&[("vmid", "212"), ("storage", "local")]);
    assert_eq!(send_request(backup).await.status, 200);
    let mut seen = Seen::once(&lab, PveAccount::Console, |state| {
        let mut tasks = state.tasks.iter();
        tasks.any(|task| task.about == "212" && !task.error.is_empty())
    })
    .await;
    let cause = &seen.diagnose("pve-node", "wow-prox1").causes[0];
    assert_has(&cause.title, "No space left on device");
    assert_has(&cause.fix.summary, "Free space on storage local");

    for (about, is_stale) in [("216", false), ("", false), ("212", true)] {
        let mut state = seen.state().clone();
        let task = state.tasks.iter_mut().find(|task| task.kind == "vzdump");
        let task = task.unwrap();
        (task.about, task.ended) = (about.into(), None);
        let update = Update::Proxmox("prox".into(), state.into());
        seen.inventory.apply(update);
        assert_eq!(seen.diagnose("qemu", "216").fault, is_stale, "{about}");
    }
}

#[tokio::test]
async fn a_login_without_a_realm_or_with_a_second_factor_gets_its_own_advice() {
    let lab = lab(PveSetup::default()).await;
    let (_, password) = lab.pve_login();
    for (user, advice) in [("sre-bot", "add the realm"), ("two-factor@pve", "token-id")] {
        let mut settings = settings(&lab, PveAccount::Console);
        settings.credentials = proxmox::Credentials::Password {
            username: user.into(),
            password: password.to_owned().into(),
        };
        let mut console = start_console(settings);
        console
            .wait_until("refused", |console| console.status().is_some())
            .await;
        let status = console.status_text();
        assert!(
            status.contains(advice) && !status.contains("password"),
            "{status}"
        );
    }
}
