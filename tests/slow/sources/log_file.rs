//! Tests that the log file traces connections, failures and writes, and contains no credentials.

use std::{
    io::Write,
    path::{Path, PathBuf},
    process::Command,
};

use redbutton::internal::lab::PveAccount;
use tokio::runtime::Runtime;

use crate::common::{pty::Screen, world::World};

/// What the failing credential plugin prints.
const PLUGIN_OUTPUT: &str = "one-time-code-4711";

/// A lab and the runtime that serves it.
struct Setup {
    world: World,
    _runtime: Runtime,
}

impl Setup {
    fn new() -> Self {
        let runtime = Runtime::new().unwrap();
        Self {
            world: runtime.block_on(World::open()),
            _runtime: runtime,
        }
    }

    fn path(&self, name: &str) -> PathBuf {
        self.world.folder.path().join(name)
    }

    /// The lab's password, which is also a part of each of its tokens.
    fn secret(&self) -> &str {
        self.world.lab.pve_login().1
    }

    /// Configures a second Argo CD instance and Proxmox VE host, which log in with passwords.
    fn add_password_logins(&self) {
        let password = self.path("pve-token");
        let (argo_url, argo_fingerprint, _) = self.world.lab.argocd(true);
        let (pve_url, pve_fingerprint, ..) = self.world.lab.pve(PveAccount::Console);
        let logins = [
            (
                "argocd",
                argo_url,
                argo_fingerprint,
                self.world.lab.argocd_login().0,
            ),
            (
                "proxmox",
                pve_url,
                pve_fingerprint,
                self.world.lab.pve_login().0,
            ),
        ];
        let config = std::fs::File::options()
            .append(true)
            .open(self.path("config.toml"));
        let mut config = config.unwrap();
        for (table, url, fingerprint, user) in logins {
            writeln!(
                config,
                "[[{table}]]\nname = \"second\"\nurl = {url:?}\nfingerprint = {fingerprint:?}\n\
                 username = {user:?}\npassword = {{ file = {password:?} }}"
            )
            .unwrap();
        }
    }

    /// Replaces the admin's token with a credential plugin that prints a message and fails.
    fn use_failing_plugin(&self) {
        let plugin = format!(
            "exec: {{apiVersion: client.authentication.k8s.io/v1, command: /bin/sh, \
             args: [-c, \"echo {PLUGIN_OUTPUT}; echo {PLUGIN_OUTPUT} >&2; exit 3\"]}}"
        );
        let token = format!("token: admin-{}", self.secret());
        let kubeconfig = self.world.lab.kubeconfig().replace(&token, &plugin);
        std::fs::write(self.path("kubeconfig"), kubeconfig).unwrap();
    }

    /// Runs the program at the most verbose level. Returns its log, which must be free of secrets.
    fn run(&self, arguments: &[&str]) -> String {
        let state = tempfile::tempdir().unwrap();
        Command::new(env!("CARGO_BIN_EXE_redbutton"))
            .args(arguments)
            .env("HOME", state.path())
            .env("XDG_STATE_HOME", state.path())
            .env("XDG_CONFIG_HOME", state.path())
            .env("KUBECONFIG", self.path("kubeconfig"))
            .env("REDBUTTON_CONFIG", self.path("config.toml"))
            .env("REDBUTTON_LOG", "redbutton=trace")
            .output()
            .unwrap();
        self.checked_log(state.path())
    }

    fn checked_log(&self, state: &Path) -> String {
        let log = std::fs::read_to_string(state.join("redbutton/redbutton.log")).unwrap();
        // `PVE:` begins a Proxmox ticket, and `eyJ` a JWT.
        for secret in [
            self.secret(),
            "PVE:",
            "eyJ",
            "Bearer",
            PLUGIN_OUTPUT,
            "?watch=",
            "?limit=",
        ] {
            assert!(!log.contains(secret), "{secret} is in the log:\n{log}");
        }
        log
    }
}

#[track_caller]
fn assert_line(log: &str, parts: &[&str]) {
    let is_match = |line: &str| parts.iter().all(|part| line.contains(part));
    assert!(log.lines().any(is_match), "no line with {parts:?}:\n{log}");
}

#[test]
fn connections_and_failures_are_logged_without_credentials() {
    let setup = Setup::new();
    setup.add_password_logins();
    let log = setup.run(&["report"]);
    for (source, auth) in [
        ("k8s", "token"),
        ("argo/gitops", "token"),
        ("argo/second", "password"),
        ("pve/wow-prox1", "token"),
        ("pve/second", "password"),
    ] {
        let source = format!("source={source:?}");
        let auth = format!("auth={auth:?}");
        assert_line(&log, &["INFO", "connecting", &source, &auth]);
    }
    assert_line(&log, &["INFO", "source is live", "k8s"]);
    assert_line(&log, &["DEBUG", "list completed", "Pod"]);
    assert_line(&log, &["DEBUG", "ticket obtained"]);

    let log = setup.run(&["--context", "badtoken", "report"]);
    assert_line(&log, &["WARN", "k8s", "state=\"refused\""]);
    assert_line(&log, &["DEBUG", "request failed", "status=401"]);

    setup.use_failing_plugin();
    let log = setup.run(&["report"]);
    assert_line(
        &log,
        &["WARN", "login failed", "exec plugin", "exit status: 3"],
    );
}

#[test]
fn a_write_is_logged_with_its_action_target_dry_run_and_outcome() {
    let setup = Setup::new();
    let state = tempfile::tempdir().unwrap();
    let config = setup.path("config.toml");
    let arguments = ["--config", config.to_str().unwrap()];
    let mut screen =
        Screen::with_kubeconfig(&arguments, state.path(), Some(&setup.path("kubeconfig")));
    screen.wait("blocks ");
    screen.break_glass("testing the log");
    screen.row("nodes", "node4");
    screen.choose("cordon");
    screen.proceed();
    screen.wait_tray("is cordoned");

    let log = setup.checked_log(state.path());
    assert_line(&log, &["INFO", "glass broken"]);
    assert_line(&log, &["INFO", "write accepted", "node4", "dry_run=true"]);
    assert_line(&log, &["INFO", "cordon", "change started", "node4"]);
    assert_line(&log, &["INFO", "cordon", "write accepted", "dry_run=false"]);
    assert_line(&log, &["INFO", "cordon", "change ended", "done: "]);
}
