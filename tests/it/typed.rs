//! Subjects, paths and files as people type and save them.

use std::{
    fs,
    os::unix::fs::PermissionsExt,
    process::{Command, Stdio},
};

use serde_json::json;
use tempfile::TempDir;

use crate::common::{run::Run, system::search_path};

const CONFIG: &str = ".config/redbutton/config.toml";

/// A home directory with a dump, in which the PVC `data` is bound in `a` and lost in `b`.
struct Home(TempDir);

impl Home {
    fn new() -> Self {
        let home = Self(tempfile::tempdir().unwrap());
        let claim = |namespace: &str, phase: &str| json!({"apiVersion": "v1", "kind": "PersistentVolumeClaim", "metadata": {"name": "data", "namespace": namespace, "creationTimestamp": "2026-01-01T00:00:00Z"}, "status": {"phase": phase}});
        let deployment = json!({"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": "web", "namespace": "a"}, "spec": {"replicas": 0}});
        let pod = json!({"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "done", "namespace": "a"}, "status": {"phase": "Succeeded"}});
        let items = [claim("a", "Bound"), claim("b", "Lost"), deployment, pod];
        home.write(
            "dump.json",
            json!({"apiVersion": "v1", "kind": "List", "items": items}).to_string(),
        );
        home
    }

    fn write(&self, name: &str, content: impl AsRef<[u8]>) {
        let path = self.0.path().join(name);
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        fs::write(&path, content).unwrap();
        fs::set_permissions(path, fs::Permissions::from_mode(0o600)).unwrap();
    }

    /// Returns the exit code, and standard output followed by standard error.
    fn run(&self, line: &str) -> (i32, String) {
        let output = Command::new(env!("CARGO_BIN_EXE_redbutton"))
            .args(["--dump=~/dump.json", "--now=2026-01-02T00:00:00Z"])
            .args(shlex::split(line).unwrap())
            .env_clear()
            .env("HOME", self.0.path())
            .stdin(Stdio::null())
            .output()
            .unwrap();
        let text = String::from_utf8([output.stdout, output.stderr].concat()).unwrap();
        (output.status.code().unwrap(), text)
    }

    fn expect(&self, line: &str, code: i32, part: &str) {
        let (actual, text) = self.run(line);
        assert!(
            actual == code && text.contains(part),
            "{line}: {actual}: {text}"
        );
    }
}

#[test]
fn every_spelling_of_a_subject_names_the_same_object() {
    let home = Home::new();
    for command in ["diagnose", "fix", "timeline", "advise scheduling"] {
        let expected = home.run(&format!("{command} deploy/a/web"));
        assert!(!expected.1.contains("was found"), "{expected:?}");
        for subject in [
            "deployment.apps/web",
            "deploy web",
            "'deploy web'",
            "Deployments a/web",
            "DEPLOY/A/Web",
            "deploy web -n A",
            "deploy/a/web -n a",
        ] {
            assert_eq!(
                home.run(&format!("{command} {subject}")),
                expected,
                "{command} {subject}"
            );
        }
    }
}

#[test]
fn the_namespace_option_is_never_ignored() {
    let home = Home::new();
    for command in ["diagnose", "fix", "timeline", "advise storage"] {
        home.expect(
            &format!("{command} pvc/a/data -n b"),
            64,
            "--namespace is b",
        );
        home.expect(
            &format!("{command} deploy web -n b"),
            3,
            "in b; there is deploy/a/web",
        );
        home.expect(&format!("{command} pvc/a pvc/b"), 64, "one object");
    }
    home.expect("diagnose -n b", 2, "pvc/b/data");
    let (_, text) = home.run("diagnose -n a");
    assert!(
        !text.contains("pvc/b/data") && text.contains("outside namespace a"),
        "{text}"
    );
    home.expect("diagnose -n c", 3, "no namespace named c");
    home.expect("timeline -n c", 3, "no namespace named c");
}

#[test]
fn files_saved_as_utf16_with_crlf_and_bare_dates_are_read() {
    let home = Home::new();
    let save = |name: &str, text: &str| {
        let text = format!("\u{feff}{}", text.replace('\n', "\r\n"));
        let bytes: Vec<u8> = text.encode_utf16().flat_map(u16::to_le_bytes).collect();
        home.write(name, bytes);
    };
    save(
        CONFIG,
        "profile = '~/p.toml'\ntheme = 'mine'\n[[policy.suppress]]\nid = '*'\nobject = '*'\nreason = 'r'\nuntil = 2026-12-31\n",
    );
    save("p.toml", "[sizes.huge]\ncpu = '8'\nmemory = '64Gi'\n");
    save(
        ".config/redbutton/themes/mine.toml",
        include_str!("../../themes/dark.toml"),
    );
    let runbook = ".config/redbutton/runbooks/mine.TOML";
    save(
        runbook,
        "[[runbook]]\nid = 'mine'\ntitle = 't'\nwhy = 'w'\nfix = ['f']\nverify = ['v']\nseen = [2025-12-23]\n[[runbook.match]]\non = 'log:app'\ntext = 'x'\n",
    );
    home.expect("config check", 0, ": ok");
    home.expect("capacity --what-if nothing", 64, "large, huge");
    home.expect("runbooks show mine", 0, "2025-12-23");
    home.expect(&format!("runbooks test ~/{runbook}"), 0, "no errors");
}

#[test]
fn errors_in_commands_name_the_line_and_what_was_expected() {
    let home = Home::new();
    let entry = |key: &str, kinds: &str, run: &str| {
        format!("[[command]]\nname = 'a'\nkey = '{key}'\nkinds = [{kinds}]\nrun = [{run}]\n")
    };
    let running = |run: &str| entry("z", "", run);
    let on = |key: &str, kinds: &str| entry(key, kinds, "'true'");
    for (text, place, expected) in [
        (running(""), ":5:7: field `run`", "expected a program"),
        (running("'stern -n a'"), ":5:8:", "a string of its own"),
        (
            running("'a', '{nmae}'"),
            ":5:13:",
            "{nmae}: expected {name}, {namespace}",
        ),
        (running("'{name}'"), ":5:8:", "expected a fixed name"),
        (
            running("'sh', '-c', 'a {name}'"),
            ":5:20:",
            "positional argument",
        ),
        (running("'a', '--{name}'"), ":5:13:", "would name an option"),
        (
            on("z", "'pods, jobs'"),
            ":4:10: field `kinds`",
            "expected one kind",
        ),
        (
            on("hyper-z", ""),
            ":3:7: field `key`",
            "expected a character",
        ),
        (on("shift-l", ""), ":3:7:", "such as `L`"),
        (on("ctrl-c", ""), ":3:7:", "always quits"),
        (
            on("z", "'po'") + &on("z", "'Pod'"),
            ":8:7:",
            "also runs `a`",
        ),
        (
            on("z", "") + "[keys]\nquit = 'z'\n",
            ":3:7:",
            "bound to `quit` under [keys]",
        ),
    ] {
        home.write(CONFIG, &text);
        // the console refuses to start with the same error
        for line in ["config check", ""] {
            home.expect(line, 78, &format!("config.toml{place}"));
            home.expect(line, 78, expected);
        }
    }
    home.write(
        CONFIG,
        on("t", "'pods'") + &on("t", "'nodes'") + &on("j", ""),
    );
    let (code, text) = home.run("config check");
    assert_eq!((code, text.matches("has no key").count()), (0, 1), "{text}");
    assert!(text.contains("`timeline` has no key"), "{text}");
}

#[test]
fn config_check_opens_the_files_that_the_configuration_names() {
    let home = Home::new();
    let argocd = "[[argocd]]\nname = 'a'\nurl = 'https://a.example'\ncli-config = '~/argocd'\n";
    let proxmox = "[[proxmox]]\nname = 'p'\nurl = 'https://p.example'\ntoken-id = 'u@pve!t'\ntoken = { file = '~/token' }\n";
    home.write(
        CONFIG,
        format!("{argocd}{proxmox}ca-file = '~/dump.json'\n"),
    );
    for part in [
        "3 paths cannot be used",
        ":4:14: field `cli-config`",
        ":9:9: field `token`",
        "no PEM",
    ] {
        home.expect("config check", 0, part);
    }
    home.write(CONFIG, format!("{argocd}{proxmox}"));
    home.write("token", "t\n");
    home.write("argocd", "current-context: a\ncontexts: [{name: a, server: a.example, user: a}]\nusers: [{name: a, auth-token: t}]\n");
    home.expect("config check", 0, ": ok");
    home.write("p.toml", "[thresholds]\ncluster-warning = 85\n");
    home.expect(
        "config check --profile ~/p.toml",
        78,
        "p.toml:2:19: field `cluster-warning`",
    );
}

#[test]
fn a_journal_write_that_fails_halfway_leaves_no_torn_line() {
    let home = Home::new();
    home.write(".config/redbutton/approved.txt", "touch *\n");
    // a limit on the size of files fails a write as a full disk does
    let touch = |blocks: &str, name: &str| {
        let limited = format!("trap '' XFSZ; ulimit -f {blocks}; exec \"$0\" run -- touch \"$1\"");
        let mut command = Command::new("/bin/sh");
        command.args(["-c", &limited, env!("CARGO_BIN_EXE_redbutton"), name]);
        command.env_clear().env("HOME", home.0.path());
        command.env("PATH", search_path());
        command.current_dir(home.0.path()).output().unwrap()
    };
    let journal = home.0.path().join(".local/state/redbutton/journal.jsonl");
    let first = touch("unlimited", "first");
    assert!(first.status.success(), "{first:?}");
    let before = fs::read(&journal).unwrap();
    let blocks = (before.len() / 512 + 1).to_string();
    let second = touch(&blocks, &format!("{}second", "./".repeat(1000)));
    assert!(!second.status.success() && !home.0.path().join("second").exists());
    assert_eq!(fs::read(&journal).unwrap(), before);
}

#[test]
fn a_journal_that_cannot_be_written_is_named() {
    let home = Home::new();
    home.write(".config/redbutton/approved.txt", "touch *\n");
    home.write(".local/state/redbutton", "a file in place of the directory");
    let script = |line: &str| {
        let mut command = Command::new(env!("CARGO_BIN_EXE_redbutton"));
        command
            .args(line.split(' '))
            .env_clear()
            .env("HOME", home.0.path());
        Run::of(
            command
                .env("PATH", search_path())
                .current_dir(home.0.path()),
        )
    };
    let run = script("run -- touch made");
    assert!(
        run.code == 3
            && run.stderr.contains("journal.jsonl")
            && run.stderr.contains("nothing was run"),
        "{run:?}"
    );
    assert!(!home.0.path().join("made").exists());
    home.expect("doctor", 3, "journal.jsonl cannot be written");
}

#[test]
fn config_check_names_a_line_of_the_approved_list_that_cannot_be_read() {
    let home = Home::new();
    home.write(
        ".config/redbutton/approved.txt",
        "oc label *\n? oc label | tee\n",
    );
    home.expect(
        "config check",
        78,
        "approved.txt:2: a pattern must be a single command",
    );
    home.expect("run --explain -- oc label node a b=c", 0, "ask");
}

#[test]
fn output_that_cannot_be_written_is_a_failure_unless_its_reader_has_gone() {
    let home = Home::new();
    let run = |line: &str, output: Stdio| {
        let mut command = Command::new(env!("CARGO_BIN_EXE_redbutton"));
        command.arg("--dump=~/dump.json").args(line.split(' '));
        let ended = command
            .env_clear()
            .env("HOME", home.0.path())
            .stdout(output)
            .output()
            .unwrap();
        (
            ended.status.code().unwrap(),
            String::from_utf8(ended.stderr).unwrap(),
        )
    };
    for line in [
        "keys",
        "report -o prometheus",
        "report -o json",
        "config schema",
        "completions bash",
        "man",
        "--help",
    ] {
        let usual = run(line, Stdio::null());
        let (reader, closed) = std::io::pipe().unwrap();
        drop(reader);
        assert_eq!(run(line, closed.into()), usual, "{line}");
        // macOS lacks it
        if let Ok(full) = fs::File::options().write(true).open("/dev/full") {
            let (code, said) = run(line, full.into());
            assert!(
                code == 74 && said.contains("No space left"),
                "{line}: {code}: {said}"
            );
        }
    }
}

#[test]
fn a_log_with_a_run_of_nuls_is_diagnosed() {
    let home = Home::new();
    let log = "starting\nFATAL cannot open /data/app.db: permission denied\n";
    home.write("dump.json", log);
    let (code, _) = home.run("diagnose");
    home.write("dump.json", format!("starting\n\0\0\0\0{log}"));
    home.expect("diagnose", code, "permission denied");
}

#[test]
fn a_mistyped_flag_of_run_is_not_taken_for_the_command() {
    let home = tempfile::tempdir().unwrap();
    let run = |flag: &str| {
        let mut command = Command::new(env!("CARGO_BIN_EXE_redbutton"));
        command
            .args(["run", flag, "oc", "get", "pods", "-o", "wide", "--watch"])
            .env_clear()
            .env("HOME", home.path());
        command.output().unwrap()
    };
    assert_eq!(run("--explian").status.code(), Some(64));
    let explained = String::from_utf8(run("--explain").stdout).unwrap();
    assert!(
        explained.contains("oc get pods -o wide --watch"),
        "{explained}"
    );
}

#[test]
fn an_invalid_colour_is_located() {
    let home = Home::new();
    home.write(CONFIG, "[[context]]\nname = 'a'\ncolour = 'rde'\n");
    home.expect("config check", 78, ":3:10: field `colour`: invalid colour");
}
