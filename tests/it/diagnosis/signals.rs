//! Each line in `fixtures/signals` holds a message as a cluster or program writes it, and the
//! expected cause. The runbook that matches with the highest confidence must name that cause. From
//! the message alone, an unwritable path is attributed to the image; the golden cases cover paths
//! where a volume is mounted.

use redbutton::internal::insight::diagnosis::{LOG_TOPICS, Runbooks, bundled_runbooks};

fn bundled() -> Runbooks {
    Runbooks::new(bundled_runbooks().unwrap())
}

#[test]
fn every_message_matches_its_cause() {
    let runbooks = bundled();
    let mut mismatches = Vec::new();
    let table = concat!(
        include_str!("../../fixtures/signals/signals.tsv"),
        include_str!("../../fixtures/signals/operators.tsv"),
        include_str!("../../fixtures/signals/workloads.tsv")
    );
    for line in table.lines().filter(|line| !line.is_empty()) {
        let [topic, kind, cause, text] = line.splitn(4, '\t').collect::<Vec<_>>()[..] else {
            panic!("expected four columns: {line}");
        };
        let exit = topic.starts_with("ended:").then_some(137);
        let hits = if LOG_TOPICS.contains(&topic) {
            runbooks.log_hits(topic, text, Some(127))
        } else {
            runbooks.hits(topic, text, exit)
        };
        let best = hits
            .iter()
            .filter(|hit| {
                hit.runbook.applies.is_empty()
                    || hit
                        .runbook
                        .applies
                        .iter()
                        .any(|applies_to| **applies_to == *kind)
            })
            .max_by(|a, b| a.confidence.total_cmp(&b.confidence));
        match best {
            Some(hit) if *hit.runbook.cause == *cause => {}
            other => mismatches.push(format!(
                "{cause}: {:?} for {text}",
                other.map(|hit| (&hit.runbook.cause, hit.confidence))
            )),
        }
    }
    assert!(
        mismatches.is_empty(),
        "{} mismatches:\n{}",
        mismatches.len(),
        mismatches.join("\n")
    );
}

#[test]
fn ordinary_log_lines_match_no_runbook() {
    let runbooks = bundled();
    for line in [
        "INFO server listening on :8080",
        "GET /healthz 200 1ms",
        "level=info msg=\"compacted block\" duration=1.2s",
        "Starting gunicorn 23.0.0",
        "connected to database",
        "The encoding has been set to SQL_ASCII.",
        "backup finished: 3 snapshots kept",
        "time=2026-01-01 level=INFO msg=\"leader election lost, retrying\"",
        "loaded configuration from /etc/app/config.yaml",
    ] {
        let hits = runbooks.log_hits("log:app", line, None);
        assert!(
            hits.is_empty(),
            "{line}: {:?}",
            hits.iter().map(|hit| &hit.runbook.id).collect::<Vec<_>>()
        );
    }
}

#[test]
fn a_similar_phrase_does_not_match() {
    let runbooks = bundled();
    for (topic, text, id) in [
        (
            "event:FailedMount",
            "Login I/O error, failed to receive a PDU",
            "vmi-paused-io-error",
        ),
        (
            "log:driver",
            "cannot destroy 'tank/a': dataset tank/a is busy",
            "provisioner-error-dataset",
        ),
        (
            "log:app",
            "error while loading shared libraries: /lib64/libc.so.6: Permission denied",
            "permission-denied-image-path",
        ),
        (
            "event:ErrUnsealFailed",
            "Failed to unseal: illegal base64 data",
            "sealed-secret-undecryptable",
        ),
    ] {
        let hits = runbooks.hits(topic, text, None);
        assert!(hits.iter().all(|hit| *hit.runbook.id != *id), "{text}");
    }
}

#[test]
fn config_check_names_the_line_of_a_broken_runbook() {
    let home = tempfile::tempdir().unwrap();
    let folder = home.path().join("redbutton/runbooks");
    std::fs::create_dir_all(&folder).unwrap();
    let head = "[[runbook]]\nid = 'mine'\ntitle = 't'\nwhy = 'w'\nfix = ['f']\nverify = ['v']\n[[runbook.match]]\non = 'log:app'";
    for (text, code) in [("whole", 0), ("un(closed", 78)] {
        std::fs::write(
            folder.join("mine.toml"),
            format!("{head}\ntext = '{text}'\n"),
        )
        .unwrap();
        let output = std::process::Command::new(env!("CARGO_BIN_EXE_redbutton"))
            .args(["config", "check"])
            .env("XDG_CONFIG_HOME", home.path())
            .env("HOME", home.path())
            .output()
            .unwrap();
        let stderr = String::from_utf8_lossy(&output.stderr);
        assert_eq!(output.status.code(), Some(code), "{stderr}");
        assert_eq!(stderr.contains("mine.toml:9"), code != 0, "{stderr}");
    }
}
