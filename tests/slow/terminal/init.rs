//! `redbutton init` on the lab: what it finds, what it sends where, and what it writes.

use std::{
    fs::{self, Permissions},
    os::unix::fs::{PermissionsExt, symlink},
    path::{Path, PathBuf},
    process::Command,
};

use redbutton::internal::lab::PveAccount;
use serde_json::{Value, json};
use tempfile::TempDir;
use tokio::runtime::Runtime;

use crate::{
    common::{
        lines::flat,
        pty::{Screen, binary, program},
        world::World,
    },
    support::{
        init::{answer, wait_for_question},
        mock_server::{MockServer, Response},
        monitoring::one_alert,
    },
};

const CTRL_C: &str = "\u{3}";

/// A lab, and a user who has only its kubeconfig.
struct User {
    world: World,
    home: TempDir,
    runtime: Runtime,
}

impl User {
    fn new() -> Self {
        let runtime = Runtime::new().unwrap();
        let home = tempfile::tempdir().unwrap();
        fs::create_dir(home.path().join("redbutton")).unwrap();
        let world = runtime.block_on(World::open());
        Self {
            world,
            home,
            runtime,
        }
    }

    fn config(&self) -> PathBuf {
        self.home.path().join("redbutton/config.toml")
    }

    fn lab_file(&self, name: &str) -> String {
        self.world.folder.path().join(name).display().to_string()
    }

    /// Runs `init --all`, because the lab's Argo CD has an address that its cluster does not show.
    fn init(&self, variables: &[(&str, &str)]) -> Screen {
        self.in_terminal(&["init", "--all"], variables)
    }

    /// Runs the program in a terminal, in the home directory.
    fn in_terminal(&self, arguments: &[&str], variables: &[(&str, &str)]) -> Screen {
        let kubeconfig = self.lab_file("kubeconfig");
        let mut command = program(arguments, self.home.path(), Some(Path::new(&kubeconfig)));
        command.cwd(self.home.path());
        for name in ["REDBUTTON_CONFIG", "ARGOCD_AUTH_TOKEN", "PROXMOX_TOKEN"] {
            command.env_remove(name);
        }
        for (name, value) in variables {
            command.env(name, value);
        }
        Screen::spawn(command)
    }

    /// Runs `init` without a terminal. Returns its exit code and all its output.
    fn script(&self, arguments: &[&str]) -> (i32, String) {
        let mut command = Command::new(binary());
        command
            .arg("init")
            .args(arguments)
            .current_dir(self.home.path());
        for name in ["HOME", "XDG_STATE_HOME", "XDG_CONFIG_HOME"] {
            command.env(name, self.home.path());
        }
        command.env("KUBECONFIG", self.lab_file("kubeconfig"));
        let output = command.env_remove("REDBUTTON_CONFIG").output().unwrap();
        let printed = String::from_utf8([output.stdout, output.stderr].concat()).unwrap();
        (output.status.code().unwrap(), printed)
    }

    /// Makes the home directory a checkout of an Application's repository, and returns its URL.
    fn clone_repository(&self) -> String {
        let apps = self.world.list("/apis/argoproj.io/v1alpha1/applications");
        let apps = self.runtime.block_on(apps);
        let mut sources = apps.iter().map(|app| &app["spec"]["source"]);
        let source = sources.find(|source| source["path"].is_string()).unwrap();
        let url = source["repoURL"].as_str().unwrap();
        for arguments in [
            &["init", "--quiet"][..],
            &["remote", "add", "origin", url][..],
        ] {
            let mut git = Command::new("git");
            let status = git.args(arguments).current_dir(self.home.path()).status();
            assert!(status.unwrap().success());
        }
        url.to_owned()
    }

    /// Starts a Prometheus that wants a token, behind the Route of OpenShift's monitoring.
    fn thanos(&self) -> MockServer {
        let server = self.runtime.block_on(MockServer::start_tls(|request| {
            match request.contains("Bearer ") {
                true => one_alert(request),
                false => Response::Status(401, String::new()),
            }
        }));
        let route = route(
            "openshift-monitoring/thanos-querier",
            &server.address,
            "/api",
        );
        self.world.lab.bring_in(&[route]);
        server
    }
}

fn object(api: &str, kind: &str, key: &str, spec: Value) -> Value {
    let (namespace, name) = key.split_once('/').unwrap();
    let metadata = json!({"namespace": namespace, "name": name});
    json!({"apiVersion": api, "kind": kind, "metadata": metadata, "spec": spec})
}

/// A Route to the Service of the same name.
fn route(key: &str, host: &str, path: &str) -> Value {
    let to = json!({"kind": "Service", "name": key.split_once('/').unwrap().1});
    let spec = json!({"host": host, "path": path, "to": to, "tls": {"termination": "reencrypt"}});
    object("route.openshift.io/v1", "Route", key, spec)
}

fn service(key: &str, app: &str, (name, port): (&str, u16)) -> Value {
    let selector = json!({"app.kubernetes.io/name": app});
    let spec = json!({"selector": selector, "ports": [{"name": name, "port": port}]});
    object("v1", "Service", key, spec)
}

#[test]
fn without_a_terminal_it_reports_and_contacts_nothing_that_it_found() {
    let user = User::new();
    let thanos = user.thanos();
    let repository = user.clone_repository();
    let rule = |path: &str, name: &str| json!({"path": path, "pathType": "Prefix", "backend": {"service": {"name": name, "port": {"number": 80}}}});
    let paths = [
        rule("/grafana", "obs-grafana"),
        rule("/prom", "obs-server"),
        rule("/exporter", "obs-exporter"),
    ];
    let spec = json!({"tls": [{"hosts": ["*.lab.example"]}], "rules": [{"host": "obs.lab.example", "http": {"paths": paths}}]});
    let mut balanced = service("cd/deploy-web", "argocd-server", ("https", 443));
    balanced["status"] = json!({"loadBalancer": {"ingress": [{"ip": "2001:db8::9"}]}});
    user.world.lab.bring_in(&[
        object("networking.k8s.io/v1", "Ingress", "obs/all", spec),
        service("obs/obs-server", "prometheus", ("http", 80)),
        service("obs/obs-exporter", "prometheus-node-exporter", ("http", 80)),
        service("obs/obs-alerts", "alertmanager", ("http-web", 9093)),
        balanced,
        route("cd/argocd-server", "cd.lab.example", ""),
        route("cd/argocd-repo-server", "repo.lab.example", ""),
        route("cd/argo-server", "workflows.lab.example", ""),
        service("cd/deploy-metrics", "argocd-server", ("metrics", 8083)),
        route("cd/deploy-metrics", "metrics.lab.example", ""),
    ]);

    let (code, printed) = user.script(&[]);
    assert_eq!(code, 0, "{printed}");
    let lines = printed.lines();
    let found: Vec<_> = lines
        .filter_map(|line| line.strip_prefix("- found http"))
        .collect();
    let through_route = format!(
        "s://{} (Route openshift-monitoring/thanos-querier)",
        thanos.address
    );
    let expected = [
        "s://cd.lab.example (Route cd/argocd-server)",
        "s://[2001:db8::9] (Service cd/deploy-web)",
        through_route.as_str(),
        "s://obs.lab.example/prom (Ingress obs/all)",
    ];
    assert_eq!(found, expected, "{printed}");
    for text in [
        "kubectl -n obs port-forward service/obs-alerts 9093:9093",
        format!("is a checkout of {repository}").as_str(),
        "oc -n cd patch configmap argocd-cm",
        "--roles PVEAuditor --tokens 'redbutton@pve!console'",
        "redbutton init --role",
        "Nothing was changed",
    ] {
        assert!(printed.contains(text), "{text}: {printed}");
    }
    assert!(!printed.contains("***"), "{printed}");
    assert_eq!(thanos.take_requests(), [""; 0]);
    // Like every subcommand that lists PVs, it records them in the history.
    let files = fs::read_dir(user.home.path().join("redbutton")).unwrap();
    let names = Vec::from_iter(files.map(|file| file.unwrap().file_name()));
    assert_eq!(names, ["incidents"]);

    let (_, printed) = user.script(&["--context", "norights"]);
    for text in [
        "not all Routes, Ingresses and Services could be read",
        "grant the reader role",
    ] {
        assert!(printed.contains(text), "{text}: {printed}");
    }
    let (code, printed) = user.script(&["--context", "badtoken"]);
    assert!(
        code == 3 && !printed.contains("looks like it"),
        "{code}: {printed}"
    );

    let broken = "[[argocd]\nname = 'half'\n";
    fs::write(user.config(), broken).unwrap();
    let (code, printed) = user.init(&[]).end();
    assert!(
        code == 78 && printed.contains("config.toml:1:"),
        "{code}: {printed}"
    );
    assert_eq!(fs::read_to_string(user.config()).unwrap(), broken);
    assert_eq!(user.script(&["--role"]).0, 0);
}

#[test]
fn an_interrupted_setup_continues_and_a_finished_one_changes_nothing() {
    let user = User::new();
    let thanos = user.thanos();
    let repository = user.clone_repository();
    let own = "# mine\nmouse = true # yes\n\n[glass]\nminutes   = 5\n# the end\n";
    let dotfile = user.home.path().join("dotfile.toml");
    fs::write(&dotfile, own).unwrap();
    fs::set_permissions(&dotfile, Permissions::from_mode(0o640)).unwrap();
    symlink(&dotfile, user.config()).unwrap();
    let (argo, argo_fingerprint, argo_token) = user.world.lab.argocd(false);
    let (pve, pve_fingerprint, token_id, pve_secret) = user.world.lab.pve(PveAccount::Auditor);
    let variables = [("WRONG", "not-a-token"), ("PROXMOX_TOKEN", pve_secret)];

    let mut screen = user.init(&variables);
    answer(&mut screen, &[("Address of Argo CD", "ftp://127.0.0.1")]);
    screen.wait("expected a host name");
    answer(&mut screen, &[("Address of Argo CD", &argo)]);
    screen.wait(argo_fingerprint);
    let token_file = user.lab_file("argocd-token");
    answer(
        &mut screen,
        &[
            ("Trust this certificate?", ""),
            ("Address of Argo CD", ""),
            ("Trust this certificate?", "y"),
            ("Log in with", ""),
            ("Where is the token?", &argo_token),
        ],
    );
    screen.wait("Expected one of these words");
    answer(
        &mut screen,
        &[
            ("Where is the token?", "env"),
            ("Name of the variable", "UNSET"),
        ],
    );
    screen.wait("no variable of that name");
    answer(
        &mut screen,
        &[
            ("Where is the token?", "command"),
            ("Command that prints it", "echo madeup"),
        ],
    );
    screen.wait("contains the secret itself");
    answer(
        &mut screen,
        &[
            ("Where is the token?", "env"),
            ("Name of the variable", "WRONG"),
        ],
    );
    screen.wait("401");
    assert_eq!(fs::read_to_string(&dotfile).unwrap(), own);
    answer(
        &mut screen,
        &[
            ("Log in, or change the address", "token"),
            ("Where is the token?", "file"),
            ("Path of the file", &token_file),
            ("Send your kubeconfig's token to", "yes"),
            ("Address of Prometheus", ""),
        ],
    );
    wait_for_question(&mut screen, "Trust this certificate?");
    assert_eq!(thanos.take_requests(), [""; 0]);
    answer(&mut screen, &[("Trust this certificate?", "yes")]);
    wait_for_question(&mut screen, "Log in with");
    assert!(!thanos.take_requests().concat().contains("Bearer"));
    answer(&mut screen, &[("Log in with", "kubeconfig")]);
    wait_for_question(&mut screen, "Address of Alertmanager");
    screen.send(CTRL_C);
    let (_, mut printed) = screen.end();

    let mut screen = user.init(&variables);
    answer(
        &mut screen,
        &[
            ("Address of Alertmanager", "skip"),
            ("Address of Proxmox VE", &format!("{pve}/#v1:0")),
        ],
    );
    screen.wait(pve_fingerprint);
    answer(
        &mut screen,
        &[
            ("Trust this certificate?", "yes"),
            ("Log in with", ""),
            ("Token ID", &format!("{token_id}=madeup")),
        ],
    );
    screen.wait("nothing after the name");
    answer(
        &mut screen,
        &[
            ("Token ID", token_id),
            ("Where is the token's secret?", ""),
            ("Name of the variable", ""),
            ("Keep them?", ""),
        ],
    );
    answer(&mut screen, &[("Install the pre-push hook?", "")]);
    let (code, second) = screen.end();
    assert_eq!(code, 0, "{second}");
    assert!(user.home.path().join(".git/hooks/pre-push").is_file());
    let grant = format!("--roles RedbuttonBackups --tokens '{token_id}'");
    assert!(
        second.contains(&grant) && !second.contains("pveum user add"),
        "{second}"
    );
    printed += &second;

    let written = fs::read_to_string(&dotfile).unwrap();
    let added: Value = toml::from_str(written.strip_prefix(own).unwrap()).unwrap();
    assert_eq!(
        added["argocd"],
        json!([{"name": "argocd", "url": argo, "fingerprint": argo_fingerprint, "token": {"file": token_file}}])
    );
    assert_eq!(
        added["proxmox"],
        json!([{"name": "pve", "url": pve, "fingerprint": pve_fingerprint, "token-id": token_id, "token": {"env": "PROXMOX_TOKEN"}}])
    );
    assert_eq!(added["repository"][0]["url"], repository);
    assert_eq!(added["prometheus"]["contexts"], json!(["admin"]));
    assert_eq!(added["prometheus"]["cluster-token"], true);
    for secret in [argo_token.as_str(), pve_secret] {
        assert!(!printed.contains(secret) && !written.contains(secret));
    }
    assert!(user.config().is_symlink());
    assert_eq!(
        fs::metadata(&dotfile).unwrap().permissions().mode() & 0o777,
        0o640
    );

    let mut screen = user.init(&variables);
    answer(&mut screen, &[("Address of Alertmanager", "")]);
    let (code, third) = screen.end();
    assert!(
        code == 0 && !flat(&third).contains("would not come back"),
        "{code}: {third}"
    );
    assert_eq!(fs::read_to_string(&dotfile).unwrap(), written);
}

#[test]
fn an_entry_that_fails_is_repaired_in_place() {
    let user = User::new();
    let (argo, fingerprint, _) = user.world.lab.argocd(false);
    let token = user.lab_file("argocd-token");
    let old = ["AB"; 32].join(":");
    let (username, password) = user.world.lab.argocd_login();
    let entry = |fingerprint: &str, moved: &str, login: &str| {
        format!(
            "[[argocd]]\nname = 'home'\n{moved}url = '{argo}'\nfingerprint = \"{fingerprint}\" # pinned\n{login}\n\n[prometheus]\nenabled = false\n[alertmanager]\nenabled = false\n"
        )
    };
    let before = entry(
        &old,
        "",
        &format!("# from the vault\ntoken = {{ file = '{token}' }}"),
    );
    fs::write(user.config(), before).unwrap();

    let mut screen = user.init(&[("SECRET", password)]);
    answer(
        &mut screen,
        &[
            ("Set up Argo CD home again?", "yes"),
            ("Address of Argo CD", ""),
        ],
    );
    screen.wait("does not match the pinned fingerprint. Its");
    answer(
        &mut screen,
        &[
            ("Trust this certificate?", "yes"),
            ("Log in with (unchanged", "password"),
            ("User", username),
            ("Where is the password?", "command"),
            ("Command that prints it", "printenv SECRET"),
            ("Folder of a clone", "."),
        ],
    );
    screen.wait("is not in a Git checkout");
    answer(
        &mut screen,
        &[("Folder of a clone", ""), ("Address of Proxmox VE", "")],
    );
    wait_for_question(&mut screen, "Keep them?");
    screen.send(CTRL_C);
    screen.wait("what was saved stays");
    assert_eq!(screen.end().0, 1);
    let login =
        format!("username = \"{username}\"\npassword = {{ command = [\"printenv\", \"SECRET\"] }}");
    let after = entry(fingerprint, "# from the vault\n", &login);
    assert_eq!(fs::read_to_string(user.config()).unwrap(), after);
}

#[test]
fn the_account_of_an_argocd_that_an_operator_manages_goes_into_its_resource() {
    let user = User::new();
    let mut server = route("cd/argocd-server", "cd.lab.example", "");
    server["metadata"]["ownerReferences"] =
        json!([{"kind": "ArgoCD", "name": "gitops", "uid": "1"}]);
    user.world.lab.bring_in(&[server]);
    let (_, printed) = user.script(&[]);
    for step in [
        "oc -n cd patch argocd gitops",
        "extraConfig",
        "argocd login cd.lab.example --sso",
    ] {
        assert!(printed.contains(step), "{step}: {printed}");
    }
    assert!(!printed.contains("argocd-cm"), "{printed}");
}

#[test]
fn if_the_guard_is_refused_enter_shows_the_patch_of_a_class_without_writing_it() {
    let user = User::new();
    let url = user.clone_repository();
    let source = json!({"repoURL": url, "path": "storage", "targetRevision": "HEAD"});
    let destination = json!({"server": "https://kubernetes.default.svc"});
    let app = json!({"metadata": {"name": "storage"}, "spec": {"project": "default", "source": source, "destination": destination}});
    let tracking =
        json!({"argocd.argoproj.io/tracking-id": "storage:storage.k8s.io/StorageClass:/fast"});
    let class = json!({"metadata": {"name": "fast", "annotations": tracking}, "provisioner": "csi.example", "reclaimPolicy": "Delete"});
    for (path, object) in [
        (
            "/apis/argoproj.io/v1alpha1/namespaces/openshift-gitops/applications",
            app,
        ),
        ("/apis/storage.k8s.io/v1/storageclasses", class),
    ] {
        user.runtime.block_on(user.world.create(path, object));
    }
    let manifest = "apiVersion: storage.k8s.io/v1\nkind: StorageClass\nmetadata:\n  name: fast\nprovisioner: csi.example\nreclaimPolicy: Delete\n";
    let file = user.home.path().join("storage/fast.yaml");
    fs::create_dir(user.home.path().join("storage")).unwrap();
    fs::write(&file, manifest).unwrap();

    let mut screen = user.init(&[]);
    wait_for_question(&mut screen, "");
    while !screen.text().contains("Keep them?") {
        answer(&mut screen, &[("", "skip")]);
        wait_for_question(&mut screen, "");
    }
    screen.wait("takes space until you free it");
    user.runtime
        .block_on(user.world.outage("POST", "/deny?seconds=300"));
    answer(&mut screen, &[("Keep them?", "")]);
    wait_for_question(&mut screen, "StorageClass fast?");
    user.runtime.block_on(user.world.outage("DELETE", ""));
    answer(&mut screen, &[("StorageClass fast?", "")]);
    screen.wait("+reclaimPolicy: Retain");
    answer(
        &mut screen,
        &[
            ("Apply it?", ""),
            ("StorageClass lvms-vg1?", "no"),
            ("Install the pre-push hook?", "no"),
        ],
    );
    let (_, printed) = screen.end();
    assert!(printed.contains("the guard is not installed"), "{printed}");
    assert_eq!(fs::read_to_string(&file).unwrap(), manifest);
}

#[test]
fn it_asks_only_about_what_it_finds_or_needs_and_takes_the_progress_file() {
    let user = User::new();
    user.clone_repository();
    fs::write(user.home.path().join("PROGRESS.md"), "# Progress\n").unwrap();
    let mut screen = user.in_terminal(&["init"], &[]);
    let questions = [
        ("Address of Proxmox VE", ""),
        ("Keep them?", ""),
        ("Install the pre-push hook?", ""),
    ];
    answer(&mut screen, &questions);
    let (code, printed) = screen.end();
    assert_eq!(code, 0, "{printed}");
    assert!(!printed.contains("Address of Prometheus"), "{printed}");
    let config: Value = toml::from_str(&fs::read_to_string(user.config()).unwrap()).unwrap();
    let progress = config["journal"]["progress"].as_str().unwrap();
    assert!(progress.ends_with("/PROGRESS.md"), "{progress}");
}
