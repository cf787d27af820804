//! The console against an older Proxmox VE version, a cluster whose second host is offline, and
//! each kind of API failure.

use std::time::Duration;

use redbutton::internal::{
    domain::{Guest, ProbeOutcome, PveState},
    inventory::{Inventory, SourceId},
    lab::{PveAccount, PveRelease, PveSetup},
    sources::{
        probe,
        proxmox::{Credentials, ProxmoxSettings},
    },
};
use tokio::sync::{mpsc, watch};

use super::{
    lab, settings,
    wire::{authorization, http, send_request},
};
use crate::support::{
    console::{Console, TIMEOUT},
    proxmox::{follow, is_loaded},
};

/// Access to the Proxmox state and guests of a console.
trait Guests {
    fn state(&self) -> &PveState;
    fn guest(&self, id: u32) -> &Guest;
}

impl Guests for Console {
    fn state(&self) -> &PveState {
        self.inventory.proxmox.values().next().unwrap()
    }

    fn guest(&self, id: u32) -> &Guest {
        self.state()
            .guests
            .iter()
            .find(|guest| guest.id == id)
            .unwrap()
    }
}

/// Starts a console that receives no change notifications.
pub fn start_console(settings: ProxmoxSettings) -> Console {
    start_console_with_changes(settings, &watch::Sender::new(()))
}

/// Starts a console that is notified through `changes` when a guest changes.
fn start_console_with_changes(settings: ProxmoxSettings, changes: &watch::Sender<()>) -> Console {
    let changed = changes.subscribe();
    Console::spawn(SourceId::Proxmox("prox".into()), |tx| {
        follow(settings, changed, tx)
    })
}

/// Starts a console and waits until it has read the guests.
async fn loaded_console(settings: ProxmoxSettings) -> Console {
    let mut console = start_console(settings);
    console
        .wait_until("guests", |console| is_loaded(&console.inventory))
        .await;
    console
}

#[tokio::test]
async fn older_version_returns_less_and_the_console_reports_what_is_missing() {
    let setup = PveSetup {
        release: PveRelease::Eight,
        cluster: false,
    };
    let lab = lab(setup).await;
    let (url, ..) = lab.pve(PveAccount::Console);
    let base = format!("{url}/api2/json/nodes/wow-prox1");
    let token = authorization(&lab, PveAccount::Console);
    let get = |path: &str| {
        http()
            .get(format!("{base}{path}"))
            .header("Authorization", &token)
    };
    let refused = send_request(get("/lxc/999/config")).await;
    assert_eq!(
        refused.body, "{\"data\":null}",
        "the message should be in the status line only"
    );
    let list = send_request(get("/lxc")).await.json();
    assert!(list["data"][0]["vmid"].is_string(), "{list}");
    let addresses = send_request(get("/lxc/210/interfaces")).await.json();
    assert!(addresses["data"][1]["ip-addresses"].is_null());

    let console = loaded_console(settings(&lab, PveAccount::Console)).await;
    assert_eq!(console.status_text(), "live");
    assert_eq!(&*console.state().version, "8.1.4");
    let proxy = console.guest(210);
    assert_eq!(&*proxy.addresses.as_ref().unwrap()[0], "172.16.100.10");
    assert!(
        console.guest(215).addresses.is_some(),
        "the guest agent should be queried"
    );
    // In this version the auditor role has no permission to query guest agents.
    let auditor = loaded_console(settings(&lab, PveAccount::Auditor)).await;
    assert!(
        auditor
            .status_text()
            .contains("no VM.Monitor on /vms: VM addresses are hidden"),
        "{}",
        auditor.status_text()
    );
    assert!(auditor.guest(215).addresses.is_none());
}

#[tokio::test]
async fn offline_host_affects_only_its_own_guests() {
    let setup = PveSetup {
        cluster: true,
        ..PveSetup::default()
    };
    let lab = lab(setup).await;
    let (url, ..) = lab.pve(PveAccount::Console);
    let token = authorization(&lab, PveAccount::Console);
    let path = format!("{url}/api2/json/nodes/wow-prox2/lxc/310/config");
    let proxied = send_request(http().get(path).header("Authorization", &token)).await;
    assert_eq!(
        (proxied.status, &*proxied.phrase, &*proxied.body),
        (595, "No route to host", "")
    );

    let console = loaded_console(settings(&lab, PveAccount::Console)).await;
    let state = console.state();
    assert_eq!((&*state.cluster, state.quorate), ("lab", Some(true)));
    let second = &state.nodes[1];
    assert_eq!((&*second.status, second.memory), ("offline", None));
    assert_eq!(state.guests.len(), 14);
    assert_eq!(
        (&*console.guest(310).status, console.guest(310).memory),
        ("unknown", None)
    );
    assert!(console.guest(210).addresses.is_some());
    // The offline host's local storage cannot be queried, which does not affect the other storages.
    assert!(console.guest(210).last_backup.is_some());
    // Shared storage is reported by the host that can reach it.
    let shared = state
        .storages
        .iter()
        .find(|storage| storage.shared)
        .unwrap();
    assert_eq!((&*shared.node, shared.active), ("wow-prox1", Some(true)));
    assert_eq!(
        console.status_text(),
        "limited: wow-prox2 is offline: the state of its 2 guests is unknown"
    );
}

#[tokio::test]
async fn password_login_works_and_a_wrong_password_is_reported() {
    let lab = lab(PveSetup::default()).await;
    let (user, password) = lab.pve_login();
    let with_password = |password: &str| ProxmoxSettings {
        credentials: Credentials::Password {
            username: user.into(),
            password: password.to_owned().into(),
        },
        ..settings(&lab, PveAccount::Console)
    };
    let console = loaded_console(with_password(password)).await;
    assert_eq!(console.status_text(), "live");
    assert_eq!(console.state().guests.len(), 12);
    let mut refused = start_console(with_password("wrong"));
    refused
        .wait_until("refused", |console| console.status().is_some())
        .await;
    let status = refused.status_text();
    assert!(
        status.starts_with("refused: 401 authentication failure: log in again: check the token"),
        "{status}"
    );
    assert!(
        !status.contains("wrong"),
        "the password must not be shown: {status}"
    );
}

#[tokio::test]
async fn an_unknown_certificate_is_refused_and_its_fingerprint_is_offered() {
    let lab = lab(PveSetup::default()).await;
    let (_, fingerprint, ..) = lab.pve(PveAccount::Console);
    let unpinned = ProxmoxSettings {
        fingerprint: Some("AA".repeat(32)),
        ..settings(&lab, PveAccount::Console)
    };
    let mut console = start_console(unpinned);
    console
        .wait_until("refused", |console| console.status().is_some())
        .await;
    let status = console.status_text();
    assert!(
        status.starts_with("refused: ") && status.contains(fingerprint),
        "{status}"
    );
    assert!(console.inventory.proxmox.is_empty());
}

/// Each outage with the expected prefix of the console's status and the advice that the status must
/// contain.
const OUTAGES: [(&str, &str, &str); 8] = [
    (
        "401",
        "refused: 401 invalid token value!",
        "check the token",
    ),
    (
        "403",
        "limited: no VM.Audit on /vms: no guests are shown, but there may be many",
        "no Sys.Audit on /nodes",
    ),
    (
        "500",
        "stale: 500 cluster not ready - no quorum?",
        "pvecm status",
    ),
    (
        "595",
        "limited: ",
        "595 Connection refused: the API proxy responds, but its backend does not; check pvedaemon",
    ),
    (
        "596",
        "limited: ",
        "596 Connection timed out: the API proxy responds, but its backend does not; the backend is blocked, usually by an unresponsive storage",
    ),
    (
        "half",
        "stale: the response was truncated",
        "check that pveproxy is running",
    ),
    (
        "certificate",
        "refused: the certificate does not match the pinned fingerprint; its SHA-256 fingerprint is",
        "compare the fingerprint",
    ),
    ("hang", "stale: no response within", ""),
];

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn each_outage_is_reported_with_advice_and_rows_are_kept() {
    // The cases mostly wait, so they run concurrently, each with its own lab.
    let tasks =
        OUTAGES.map(|(kind, prefix, advice)| tokio::spawn(check_outage(kind, prefix, advice)));
    for task in tasks {
        task.await.unwrap();
    }
}

async fn check_outage(kind: &str, prefix: &str, advice: &str) {
    let lab = lab(PveSetup::default()).await;
    // Proxied endpoints are polled only once a minute, so break them before the console starts.
    let is_proxy_error = kind.starts_with("59");
    if is_proxy_error {
        lab.break_pve(kind, Duration::from_secs(600));
    }
    let mut console = loaded_console(settings(&lab, PveAccount::Console)).await;
    if !is_proxy_error {
        assert_eq!(console.status_text(), "live", "{kind}");
        lab.break_pve(kind, Duration::from_secs(600));
    }
    console
        .wait_until(kind, |console| {
            let status = console.status_text();
            status.starts_with(prefix) && status.contains(advice)
        })
        .await;
    let status = console.status().unwrap();
    assert!(
        status.heard.is_some(),
        "{kind}: the age of the rows should be known"
    );
    if kind != "403" {
        assert_eq!(console.state().guests.len(), 12, "{kind}");
        assert_eq!(
            console.guest(210).addresses.is_some(),
            !is_proxy_error,
            "{kind}"
        );
        assert_eq!(
            console.guest(214).last_backup.is_some(),
            !is_proxy_error,
            "{kind}"
        );
    }
    lab.break_pve(kind, Duration::ZERO);
    // The live status is sent just before the data, so wait for both.
    console
        .wait_until(kind, |console| {
            let mut guests = console.state().guests.iter();
            let has_addresses = guests.any(|guest| guest.id == 210 && guest.addresses.is_some());
            has_addresses && console.status_text() == "live"
        })
        .await;
}

#[tokio::test]
async fn change_by_the_console_triggers_an_immediate_poll() {
    let lab = lab(PveSetup::default()).await;
    let changes = watch::Sender::new(());
    // Without a notification, the next poll would be in an hour.
    let hourly = ProxmoxSettings {
        every: Duration::from_secs(3600),
        ..settings(&lab, PveAccount::Console)
    };
    let mut console = start_console_with_changes(hourly, &changes);
    console
        .wait_until("guests", |console| is_loaded(&console.inventory))
        .await;
    assert_eq!(&*console.guest(210).status, "running");
    let (url, ..) = lab.pve(PveAccount::Console);
    let stop = http()
        .post(format!(
            "{url}/api2/json/nodes/wow-prox1/lxc/210/status/stop"
        ))
        .header("Authorization", authorization(&lab, PveAccount::Console));
    assert_eq!(send_request(stop).await.status, 200);
    changes.send_replace(());
    console
        .wait_until("the stop", |console| {
            let mut tasks = console.state().tasks.iter();
            tasks.any(|task| &*task.kind == "vzstop" && &*task.about == "210")
        })
        .await;
}

#[tokio::test]
async fn probe_reads_the_certificate_expiry() {
    let lab = lab(PveSetup::default()).await;
    let (url, ..) = lab.pve(PveAccount::Console);
    let (host, port) = url.trim_start_matches("https://").split_once(':').unwrap();
    let endpoint = probe::ProbeSettings {
        name: "prox".into(),
        host: host.into(),
        port: port.parse().unwrap(),
        interval: Duration::from_secs(1),
        timeout: TIMEOUT,
        tls: true,
        dns: None,
    };
    let (tx, mut rx) = mpsc::channel(4);
    tokio::spawn(probe::follow(vec![endpoint], tx));
    let mut inventory = Inventory::new();
    while inventory.probes.is_empty() {
        inventory.apply(rx.recv().await.unwrap());
    }
    let state = &inventory.probes[0];
    assert!(matches!(
        state.last().unwrap().outcome,
        ProbeOutcome::Open(_)
    ));
    assert!(state.certificate_until.unwrap() > state.last().unwrap().at);
}

#[tokio::test]
async fn an_idle_connection_is_closed_by_the_server_and_not_used_again() {
    let lab = lab(PveSetup::default()).await;
    let (url, ..) = lab.pve(PveAccount::Console);
    let address = url.trim_start_matches("https://").to_owned();
    let started = tokio::time::Instant::now();
    let mut stream = tokio::net::TcpStream::connect(&address).await.unwrap();
    // The server closes an idle connection, even before the TLS handshake.
    let mut byte = [0];
    let end = tokio::io::AsyncReadExt::read(&mut stream, &mut byte);
    assert_eq!(
        tokio::time::timeout(TIMEOUT, end).await.unwrap().unwrap(),
        0
    );
    assert!(started.elapsed() >= Duration::from_secs(4));
    // The console polls every 8 s, so each poll finds its previous connection closed.
    let mut console = loaded_console(settings(&lab, PveAccount::Console)).await;
    let first = console.status().unwrap().heard;
    console
        .wait_until("a second poll", |console| {
            console.status().is_some_and(|status| status.heard > first)
        })
        .await;
    assert_eq!(console.status_text(), "live");
}
