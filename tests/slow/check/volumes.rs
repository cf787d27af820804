//! The hook, the check and the gate on the lab, for a volume that is newer than the choice to keep them all.

use std::{fs, process::Command, time::Instant};

use kube::config::{KubeConfigOptions, Kubeconfig};
use portable_pty::CommandBuilder;
use serde_json::{Value, json};
use tokio::runtime::Runtime;

use crate::{
    common::{
        lines::flat,
        pty::{Screen, TIMEOUT},
        run::Run,
        skip::is_installed,
        system::write_script,
    },
    fix::lab::Lab,
    support::{mcp::Client, wait::POLL},
};

const PROGRAM: &str = env!("CARGO_BIN_EXE_redbutton");
const KUSTOMIZATION: &str = "apps/forgejo/base/kustomization.yaml";
const DEPLOYMENT: &str = "apps/forgejo/base/forgejo-deployment.yaml";
const NOTES: &str = "/api/v1/namespaces/forgejo/persistentvolumeclaims/notes";
const NOTES_FILE: &str = "apps/forgejo/base/notes.yaml";
const NOTES_MANIFEST: &str = "apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: notes, namespace: forgejo}
spec: {storageClassName: lvms-vg1, accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
";
const KEEP: [&str; 2] = ["volumes", "keep"];
const GUARD: [&str; 3] = ["volumes", "guard", "--yes"];

/// A lab with the hook, in which Argo CD has deployed the PVC `forgejo/notes` with the policy Delete.
struct Site {
    lab: Lab,
    runtime: Runtime,
    client: kube::Client,
    /// The path of that PVC's PV.
    pv: String,
}

impl Site {
    /// `choice` is the subcommand that has run before the PVC came.
    fn after(choice: &[&str]) -> Option<Self> {
        let lab = Lab::start("none").filter(|_| is_installed("kustomize"))?;
        let runtime = Runtime::new().unwrap();
        let client = runtime.block_on(async {
            let file = Kubeconfig::read_from(lab.home.path().join("kubeconfig")).unwrap();
            let options = KubeConfigOptions::default();
            let config = kube::Config::from_custom_kubeconfig(file, &options).await;
            kube::Client::try_from(config.unwrap()).unwrap()
        });
        let mut site = Self {
            lab,
            runtime,
            client,
            pv: String::new(),
        };
        site.lab.succeed(PROGRAM, choice);
        site.add(NOTES_FILE, NOTES_MANIFEST);
        site.lab.succeed("git", &["push"]);
        let pvc = site.until(NOTES, |pvc| pvc["status"]["phase"] == "Bound");
        let name = pvc["spec"]["volumeName"].as_str().unwrap();
        site.pv = format!("/api/v1/persistentvolumes/{name}");
        let install = ["check", "--install-hook", "--request-timeout=60"];
        site.lab.succeed(PROGRAM, &install);
        assert_eq!(site.policy(), "Delete");
        Some(site)
    }

    fn send(&self, method: &str, path: &str, body: &Value) -> Result<String, kube::Error> {
        let request = http::Request::builder()
            .method(method)
            .uri(path)
            .header("content-type", "application/merge-patch+json")
            .body(body.to_string().into_bytes());
        self.runtime
            .block_on(self.client.request_text(request.unwrap()))
    }

    /// Returns an object, or null if it does not exist.
    fn get(&self, path: &str) -> Value {
        let text = self.send("GET", path, &json!({}));
        text.map_or(Value::Null, |text| serde_json::from_str(&text).unwrap())
    }

    fn until(&self, path: &str, condition: impl Fn(&Value) -> bool) -> Value {
        let deadline = Instant::now() + TIMEOUT;
        loop {
            let object = self.get(path);
            if condition(&object) {
                return object;
            }
            assert!(Instant::now() < deadline, "{object:#}");
            std::thread::sleep(POLL);
        }
    }

    fn outage(&self, kind: &str) {
        let path = format!("/lab/outage/{kind}?seconds=600");
        self.send("POST", &path, &json!({})).unwrap();
    }

    fn policy(&self) -> Value {
        self.get(&self.pv)["spec"]["persistentVolumeReclaimPolicy"].take()
    }

    fn commit(&self) {
        self.lab.succeed("git", &["add", "--all"]);
        self.lab.succeed("git", &["commit", "-m", "Change"]);
    }

    fn edit(&self, file: &str, old: &str, new: &str) {
        let path = self.lab.checkout().join(file);
        let text = fs::read_to_string(&path).unwrap();
        assert!(text.contains(old), "{text}");
        fs::write(path, text.replacen(old, new, 1)).unwrap();
        self.commit();
    }

    /// Commits a further manifest of forgejo.
    fn add(&self, file: &str, manifest: &str) {
        let path = self.lab.checkout().join(file);
        fs::write(path, manifest).unwrap();
        let list = fs::read_to_string(self.lab.checkout().join(KUSTOMIZATION)).unwrap();
        let entry = list
            .lines()
            .find(|it| it.ends_with("- forgejo-deployment.yaml"))
            .unwrap();
        let added = entry.replace("forgejo-deployment.yaml", file.rsplit('/').next().unwrap());
        self.edit(KUSTOMIZATION, entry, &format!("{entry}\n{added}"));
    }

    fn remove_notes(&self) {
        fs::remove_file(self.lab.checkout().join(NOTES_FILE)).unwrap();
        self.edit(KUSTOMIZATION, "- notes.yaml", "");
    }

    fn change_pod(&self) {
        self.edit(DEPLOYMENT, "image: ", "image: mirror.example/");
    }

    fn change_readme(&self) {
        fs::write(self.lab.checkout().join("NOTES.md"), "Notes").unwrap();
        self.commit();
    }

    /// Pushes without a terminal.
    fn push(&self, arguments: &[&str]) -> Run {
        self.lab.run("git", &[&["push"], arguments].concat())
    }

    fn at_terminal(&self, program: &str, arguments: &[&str]) -> Screen {
        let like: Command = self.lab.command(program);
        let mut command = CommandBuilder::new(program);
        command.env_clear();
        for (name, value) in like.get_envs() {
            command.env(name, value.unwrap());
        }
        command.cwd(self.lab.checkout());
        command.args(arguments);
        Screen::spawn(command)
    }

    /// Runs a command that must take `y`, and returns what it has printed.
    #[track_caller]
    fn confirm(&self, program: &str, arguments: &[&str]) -> String {
        let mut screen = self.at_terminal(program, arguments);
        screen.wait("Proceed?");
        screen.send("y\r");
        let (code, printed) = screen.end();
        assert_eq!(code, 0, "{printed}");
        flat(&printed)
    }

    fn explain(&self, line: &str) -> Value {
        let arguments = ["run", "--explain", "--impact", "-o", "json", "--", line];
        serde_json::from_str(&self.lab.succeed(PROGRAM, &arguments).stdout).unwrap()
    }

    /// Returns the text of `check`, its JSON, and the answer of `check_push`.
    fn reports(&self, code: i32) -> [String; 3] {
        let [text, json] = [&["check"][..], &["check", "-o", "json"]].map(|arguments| {
            let run = self.lab.run(PROGRAM, arguments);
            assert_eq!(run.code, code, "{run:?}");
            run.stdout
        });
        let like = self.lab.command(PROGRAM);
        let env = like.get_envs();
        let env: Vec<_> = env
            .map(|(name, value)| (name.to_str().unwrap(), value.unwrap()))
            .collect();
        let config = self.lab.home.path().join("config.toml");
        let options = ["--config".as_ref(), config.as_os_str()];
        let mut client = Client::in_directory(&options, &env, &self.lab.checkout());
        [text, json, client.call("check_push", json!({})).text]
    }
}

#[track_caller]
fn assert_stops(run: &Run, reason: &str) {
    assert!(
        run.code != 0 && run.stderr.contains(reason) && !run.stderr.contains("--no-verify"),
        "{run:?}"
    );
}

#[test]
fn a_volume_with_delete_is_lost_for_all_that_the_gate_does_not_send() {
    let Some(site) = Site::after(&KEEP) else {
        return;
    };
    site.remove_notes();
    for report in site.reports(2) {
        assert!(
            report.contains("forgejo/notes (1Gi) with its data"),
            "{report}"
        );
    }
    for line in ["oc delete pvc notes -n forgejo", "git push"] {
        let explained = site.explain(line);
        assert_eq!(explained["volumes"][0]["kept"], false, "{explained:#}");
        let impact = explained["impact"].to_string();
        for text in [
            "are deleted (reclaim policy Delete)",
            "only `redbutton run` first sets Retain",
        ] {
            assert!(impact.contains(text), "{explained:#}");
        }
        assert!(
            !explained.to_string().contains("policy Retain"),
            "{explained:#}"
        );
    }
    let config = site.lab.home.path().join("config.toml");
    let writable = fs::read_to_string(&config).unwrap();
    fs::write(&config, format!("read-only = true\n{writable}")).unwrap();
    assert_stops(&site.push(&[]), "with its data");
    assert_eq!(site.policy(), "Delete");

    fs::write(&config, writable).unwrap();
    site.outage("deny");
    let unkept = site.push(&[]);
    assert_stops(&unkept, "with its data");
    assert!(unkept.stderr.contains("could not be kept"), "{unkept:?}");
}

#[test]
fn a_pvc_that_was_never_bound_is_not_said_to_lose_data() {
    let Some(site) = Site::after(&KEEP) else {
        return;
    };
    let manifest = NOTES_MANIFEST.replace("notes", "drafts");
    site.add(
        "apps/forgejo/base/drafts.yaml",
        &manifest.replace("lvms-vg1", "missing"),
    );
    site.lab.succeed("git", &["push", "--no-verify"]);
    site.until(&NOTES.replace("notes", "drafts"), Value::is_object);
    site.lab.succeed("git", &["revert", "--no-edit", "HEAD"]);
    for report in site.reports(1).map(|report| flat(&report)) {
        assert!(
            report.contains("forgejo/drafts (1Gi): it is not bound")
                && !report.contains("with its data"),
            "{report}"
        );
    }
}

#[test]
fn the_hook_keeps_a_volume_before_it_judges_a_branch() {
    let Some(site) = Site::after(&KEEP) else {
        return;
    };
    site.remove_notes();
    let pushed = site.push(&["origin", "HEAD:refs/heads/feature"]);
    assert!(
        pushed.code == 0 && pushed.stderr.contains("Its volume is kept"),
        "{pushed:?}"
    );
    assert_eq!(site.policy(), "Retain");
    assert_eq!(site.explain("git push")["volumes"][0]["kept"], true);

    assert_stops(&site.push(&[]), "there is no terminal");
    site.confirm("git", &["push"]);
    site.until(&site.pv, |pv| pv["status"]["phase"] == "Released");
}

#[test]
fn the_hook_keeps_a_volume_whatever_is_pushed() {
    let Some(site) = Site::after(&KEEP) else {
        return;
    };
    site.change_readme();
    let spec = json!({"spec": {"persistentVolumeReclaimPolicy": "Delete"}});
    for refs in [
        "main",
        "HEAD:refs/heads/draft",
        "HEAD:refs/tags/v1",
        ":draft",
    ] {
        site.send("PATCH", &site.pv, &spec).unwrap();
        let pushed = site.push(&["origin", refs]);
        assert_eq!(
            (pushed.code, site.policy()),
            (0, json!("Retain")),
            "{pushed:?}"
        );
    }
}

#[test]
fn the_hook_keeps_the_volume_of_a_terminating_pvc() {
    let Some(site) = Site::after(&KEEP) else {
        return;
    };
    let finalizers = json!({"metadata": {"finalizers": ["example.com/hold"]}});
    site.send("PATCH", NOTES, &finalizers).unwrap();
    site.send("DELETE", NOTES, &json!({})).unwrap();
    assert!(site.get(NOTES)["metadata"]["deletionTimestamp"].is_string());
    site.change_pod();
    let pushed = site.push(&[]);
    assert_eq!(
        (pushed.code, site.policy()),
        (0, json!("Retain")),
        "{pushed:?}"
    );
}

#[test]
fn the_hook_keeps_nothing_before_the_user_has_agreed() {
    let Some(site) = Site::after(&["volumes"]) else {
        return;
    };
    site.change_readme();
    assert_eq!((site.push(&[]).code, site.policy()), (0, json!("Delete")));
}

#[test]
fn a_guarded_volume_is_neither_lost_nor_kept() {
    let Some(site) = Site::after(&GUARD) else {
        return;
    };
    site.remove_notes();
    for report in site.reports(1) {
        assert!(
            report.contains("the guard refuses that, and the sync waits")
                && !report.contains("is kept"),
            "{report}"
        );
    }
    let explained = site.explain("oc delete pvc notes -n forgejo");
    let volume = &explained["volumes"][0];
    let answers = [
        &volume["kept"],
        &volume["guarded"],
        &explained["override_required"],
    ];
    assert_eq!(answers, [false, true, false], "{explained:#}");
    assert_eq!(site.policy(), "Delete");

    let dialog = site.confirm(PROGRAM, &["run", "--", "git", "push"]);
    assert!(dialog.contains("redbutton sets Retain first"), "{dialog}");
    site.until(&site.pv, |pv| pv["status"]["phase"] == "Released");
}

#[test]
fn the_gate_keeps_a_pv_of_argo_cd_whose_pvc_it_deletes_under_the_guard() {
    let Some(site) = Site::after(&GUARD) else {
        return;
    };
    let tracking = json!({"argocd.argoproj.io/tracking-id": "disks:/PersistentVolume:/notes"});
    let patch = json!({"metadata": {"annotations": tracking}});
    site.send("PATCH", &site.pv, &patch).unwrap();
    site.remove_notes();
    let branch = site.push(&["origin", "HEAD:refs/heads/feature"]);
    assert!(
        branch.stderr.contains("the guard refuses that"),
        "{branch:?}"
    );
    assert_eq!(site.policy(), "Delete");
    let dialog = site.confirm(PROGRAM, &["run", "--", "git", "push"]);
    assert!(dialog.contains("redbutton sets Retain first"), "{dialog}");
    site.until(&site.pv, |pv| pv["status"]["phase"] == "Released");
    assert_eq!(site.policy(), "Retain");
}

#[test]
fn a_sync_that_prunes_a_pvc_takes_y_only_if_its_data_stays() {
    let Some(site) = Site::after(&GUARD) else {
        return;
    };
    let app = "/apis/argoproj.io/v1alpha1/namespaces/openshift-gitops/applications/forgejo";
    let manual = json!({"spec": {"syncPolicy": {"automated": {"prune": false}}}});
    site.send("PATCH", app, &manual).unwrap();
    site.remove_notes();
    site.lab.succeed("git", &["push", "--no-verify"]);
    site.until(app, |app| {
        app["operation"].is_null()
            && app["status"]
                .to_string()
                .contains("\"requiresPruning\":true")
    });
    let program = site.lab.home.path().join("argocd");
    write_script(&program, "");
    let prompt = |options: &[&str]| {
        let line = [
            "run",
            "--",
            program.to_str().unwrap(),
            "app",
            "sync",
            "forgejo",
            "--prune",
        ];
        let mut screen = site.at_terminal(PROGRAM, &[&line, options].concat());
        screen.wait("Proceed?");
        screen.send("no\r");
        flat(&screen.end().1)
    };
    for (options, text) in [(&[][..], "Type yes"), (&["--force"], "Type forgejo")] {
        let dialog = prompt(options);
        assert!(dialog.contains(text), "{dialog}");
    }
    let excluded = json!({"metadata": {"labels": {"redbutton.io/keep": "false"}}});
    site.send("PATCH", NOTES, &excluded).unwrap();
    let dialog = prompt(&[]);
    assert!(dialog.contains("Type lose the data of forgejo"), "{dialog}");
}

#[test]
fn the_check_explains_that_the_guard_holds_retain() {
    let Some(site) = Site::after(&GUARD) else {
        return;
    };
    site.lab.succeed(PROGRAM, &KEEP);
    let mut pv = site.get(&site.pv);
    pv["spec"]["persistentVolumeReclaimPolicy"] = "Delete".into();
    let metadata = json!({"name": pv["metadata"]["name"]});
    let manifest = json!({"apiVersion": "v1", "kind": "PersistentVolume", "metadata": metadata, "spec": pv["spec"]});
    site.add("apps/forgejo/base/pv.json", &manifest.to_string());
    let checked = site.lab.run(PROGRAM, &["check"]);
    assert!(
        checked.code == 2
            && checked.stdout.contains("the guard refuses to take Retain")
            && !checked.stdout.contains("ValidatingAdmissionPolicy"),
        "{checked:?}"
    );
}

#[test]
fn without_a_login_and_the_guard_only_a_person_can_push_to_a_pvc() {
    let Some(site) = Site::after(&KEEP) else {
        return;
    };
    site.outage("401");
    site.change_readme();
    assert_eq!(site.push(&[]).code, 0);
    site.change_pod();
    assert_stops(&site.push(&[]), "Log in to the cluster");
    assert_eq!(site.push(&["origin", "HEAD:refs/heads/feature"]).code, 0);
    let mut screen = site.at_terminal("git", &["push"]);
    screen.wait("Log in from another terminal");
    screen.send("push\r");
    assert_eq!(screen.end().0, 0);

    fs::create_dir(site.lab.checkout().join("by-hand")).unwrap();
    fs::write(site.lab.checkout().join("by-hand/pvc.yaml"), NOTES_MANIFEST).unwrap();
    site.commit();
    site.lab.succeed("git", &["push", "--no-verify"]);
    site.lab.succeed("git", &["rm", "-r", "by-hand"]);
    site.commit();
    let mut screen = site.at_terminal("git", &["push"]);
    screen.wait("Log in from another terminal");
    screen.send("push\r");
    screen.wait("Type lose the data of notes");
    screen.send("y\r");
    assert_ne!(screen.end().0, 0);
}

#[test]
fn without_a_login_the_guard_is_remembered() {
    let Some(site) = Site::after(&GUARD) else {
        return;
    };
    let scratch = NOTES_MANIFEST.replace(
        "name: notes",
        "name: scratch, labels: {redbutton.io/keep: 'false'}",
    );
    site.add("apps/forgejo/base/scratch.yaml", &scratch);
    site.lab.succeed("git", &["push", "--no-verify"]);
    site.outage("401");
    site.change_pod();
    let pushed = site.push(&[]);
    assert_eq!(pushed.code, 0, "{pushed:?}");

    site.remove_notes();
    assert_stops(&site.push(&[]), "there is no terminal");
    let printed = site.confirm("git", &["push"]);
    assert!(
        printed.contains("The guard held") && !printed.contains("is kept"),
        "{printed}"
    );

    site.edit(KUSTOMIZATION, "- scratch.yaml", "");
    let checked = site.lab.run(PROGRAM, &["check"]);
    assert!(
        checked.code == 2 && checked.stdout.contains("perhaps its data"),
        "{checked:?}"
    );
}

#[test]
fn a_script_needs_the_override_once_keeping_has_failed_unless_the_guard_holds() {
    for (choice, is_guarded) in [(&KEEP[..], false), (&GUARD, true)] {
        let Some(site) = Site::after(choice) else {
            return;
        };
        let [script, mark] = ["tidy.sh", "ran"].map(|name| site.lab.home.path().join(name));
        write_script(&script, &format!("touch {}", mark.display()));
        site.outage("deny");
        for attempt in 0..2 {
            let mut screen = site.at_terminal(PROGRAM, &["run", "--", script.to_str().unwrap()]);
            let needs_override = attempt == 1 && !is_guarded;
            screen.wait(if needs_override {
                "Type delete without a backup"
            } else {
                "Type yes"
            });
            screen.send("yes\r");
            let (code, printed) = screen.end();
            assert_eq!(
                (code == 0, mark.exists()),
                (is_guarded, is_guarded),
                "{printed}"
            );
        }
    }
}

#[test]
fn unread_manifests_promise_nothing_and_need_the_override_if_they_could_free_a_volume() {
    for (choice, is_guarded) in [(&KEEP[..], false), (&GUARD, true)] {
        let Some(site) = Site::after(choice) else {
            return;
        };
        let line = "oc get pv -o yaml | sed s/Retain/Delete/ | oc apply -f -";
        site.lab.succeed(PROGRAM, &KEEP);
        site.remove_notes();
        site.lab.succeed("git", &["push", "--no-verify"]);
        site.until(&site.pv, |pv| pv["status"]["phase"] == "Released");
        let explained = site.explain(line);
        let impact = explained["impact"].to_string();
        assert!(!impact.contains("stay"), "{impact}");
        assert_eq!(
            [
                explained["override_required"] == true,
                impact.contains("PVC forgejo/notes had")
            ],
            [!is_guarded; 2],
            "{explained:#}"
        );
    }
}

#[test]
fn an_approved_write_asks_where_the_pvcs_cannot_be_read() {
    let Some(lab) = Lab::start("none") else {
        return;
    };
    let approved = "oc rollout restart *\noc set image *\n";
    fs::write(lab.home.path().join("approved.txt"), approved).unwrap();
    for (context, line, verdict) in [
        (
            "admin",
            "oc set image deploy/homer homer=a:2 -n homer",
            "allowed",
        ),
        (
            "nsviewer",
            "oc set image deploy/homer homer=a:2 -n homer",
            "ask",
        ),
        (
            "nsviewer",
            "oc rollout restart deploy/homer -n homer",
            "ask",
        ),
        (
            "nsviewer",
            "oc set image deploy/sonarr sonarr=a:2 -n media",
            "allowed",
        ),
    ] {
        let arguments = [
            "--context",
            context,
            "run",
            "--explain",
            "--impact",
            "--",
            line,
        ];
        let run = lab.run(PROGRAM, &arguments);
        assert!(
            run.stdout.starts_with(verdict),
            "{context}, {line}: {run:?}"
        );
        assert_eq!(
            run.stdout.contains("not all PVCs were read"),
            verdict == "ask",
            "{run:?}"
        );
    }
}
