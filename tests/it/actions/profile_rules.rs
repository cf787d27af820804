//! The rules that a profile has for typed commands.

use std::{path::Path, process::Command};

use serde_json::Value;

use crate::common::run::Run;

const GUESTS: &str = "never change a guest";
const NODES: &str = "never log in to a node";

fn redbutton(home: &Path, profile: &str, arguments: &[&str]) -> Run {
    let mut command = Command::new(env!("CARGO_BIN_EXE_redbutton"));
    command.env_clear().env("HOME", home).current_dir(home);
    Run::of(command.args(["--profile", profile]).args(arguments))
}

/// Returns the rules that a line breaks. One that it only may break starts with `?`.
fn broken(home: &Path, profile: &str, line: &str) -> Vec<String> {
    let run = redbutton(
        home,
        profile,
        &["run", "--explain", "-o", "json", "--", line],
    );
    let report: Value = serde_json::from_str(&run.stdout).unwrap_or_else(|_| panic!("{run:?}"));
    let rules = report["broken_rules"].as_array().into_iter().flatten();
    let describe = |rule: &Value| {
        let mark = if rule["certain"] == true { "" } else { "?" };
        format!("{mark}{}", rule["rule"].as_str().unwrap())
    };
    rules.map(describe).collect()
}

#[test]
fn changes_by_hand_break_a_rule_and_reading_does_not() {
    let home = tempfile::tempdir().unwrap();
    for (line, expected) in [
        ("pct exec 210 -- apt upgrade", Some(GUESTS)),
        ("sudo /usr/sbin/qm set 215 --memory 4096", Some(GUESTS)),
        (
            "ssh anywhere 'uptime && qm guest exec 215 -- touch /a'",
            Some(GUESTS),
        ),
        (
            "ssh root@wow-prox1.example pct push 210 a /etc/a",
            Some(GUESTS),
        ),
        (
            "ssh 172.16.110.101 nano /etc/pve/lxc/210.conf",
            Some(GUESTS),
        ),
        (
            "ssh -p 22 wow-ocp-node2 sudo vi /etc/chrony.conf",
            Some(NODES),
        ),
        ("ssh -l core 10.0.0.7 'echo a > /etc/motd'", Some(NODES)),
        ("scp chrony.conf ssh@node3:/etc/", Some(NODES)),
        (
            "oc debug node/wow-ocp-node4 -- chroot /host sed -i s/a/b/ /etc/a",
            Some(NODES),
        ),
        ("ssh ssh://node2:22 ./tune", Some("?never log in")),
        ("pct exec 210 -- cat /etc/hosts > hosts", None),
        ("qm set --help", None),
        ("ssh wow-prox1 'qm config 215; qm start 215'", None),
        ("ssh -F other core@node2 sudo journalctl -u kubelet", None),
        ("scp node2:/etc/chrony.conf .", None),
        ("ssh laptop vi /etc/hosts", None),
        ("echo qm set 215", None),
    ] {
        let found = broken(home.path(), "seed-lab", line);
        match expected {
            Some(start) => assert!(
                matches!(&found[..], [rule] if rule.starts_with(start)),
                "{line}: {found:?}"
            ),
            None => assert!(found.is_empty(), "{line}: {found:?}"),
        }
    }
    assert!(broken(home.path(), "neutral", "qm set 215 --cores 2").is_empty());
}

#[test]
fn a_profile_of_the_user_has_its_own_rules() {
    let home = tempfile::tempdir().unwrap();
    let rule = "[[command-rule]]\nname = 'Flux'\nrule = 'no Helm by hand'\ninstead = 'Edit the HelmRelease'\n";
    let write = |rest: &str| std::fs::write(home.path().join("own.toml"), format!("{rule}{rest}"));
    write("commands = ['helm upgrade']").unwrap();
    let run = redbutton(
        home.path(),
        "./own.toml",
        &["run", "--", "helm -n a upgrade b ./c"],
    );
    let expected = "It breaks the rule \"Flux\": no Helm by hand. Edit the HelmRelease";
    assert!(run.code == 2 && run.stderr.contains(expected), "{run:?}");
    for (rest, expected) in [
        ("", "covers nothing"),
        ("hosts = ['a[']", "5:9: field `hosts`"),
    ] {
        write(rest).unwrap();
        let run = redbutton(home.path(), "./own.toml", &["config", "check"]);
        assert!(run.code == 78 && run.stderr.contains(expected), "{run:?}");
    }
}
