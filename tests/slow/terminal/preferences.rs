//! The time zone, the key preset, the configured first view, the colour of a context, and
//! values in any letter case.

use std::{fs, path::Path};

use ratatui::style::Color;
use serde_json::json;

use super::Session;
use crate::common::{
    lines::flat,
    pty::{Screen, program},
};

const CONFIG: &str = r#"theme = "High-Contrast"
profile = "Seed-Lab"
[console]
first-view = "Pods"
key-preset = "K9s"
[keys]
YAML = "Ctrl-Y"
[tiers]
"Pod.Delete" = "DESTROY"
[[plugin]]
runs = "Helm"
[[policy.suppress]]
id = "Host-Namespace"
object = "*"
reason = "a test"
until = 2030-01-01
"#;

/// Returns a home directory with the configuration, and a dump of one pod in `dump`.
fn home() -> tempfile::TempDir {
    let home = tempfile::tempdir().unwrap();
    let pod = json!({
        "apiVersion": "v1", "kind": "Pod",
        "metadata": {"namespace": "shop", "name": "web", "creationTimestamp": "2026-01-02T15:00:00Z"},
        "spec": {"containers": [{"name": "app", "image": "web:1"}]},
        "status": {"phase": "Running", "containerStatuses": [{
            "name": "app", "restartCount": 1, "ready": true,
            "state": {"running": {"startedAt": "2026-01-02T15:01:05Z"}},
            "lastState": {"terminated": {"exitCode": 1, "finishedAt": "2026-01-02T15:01:00Z"}},
        }]},
    });
    let log = "2026-01-02T15:04:01.000000001Z early\n2026-01-02T15:09:02.000000001Z late\n";
    let record = json!({"version": 1, "context": "", "namespace": "elsewhere"});
    for (name, text) in [
        ("redbutton/config.toml", CONFIG.to_owned()),
        ("redbutton/views.jsonl", record.to_string()),
        ("dump/pod.json", pod.to_string()),
        ("dump/logs/shop/web/app.log", log.to_owned()),
    ] {
        let path = home.path().join(name);
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        fs::write(path, text).unwrap();
    }
    home
}

/// Opens the dump nine hours east of UTC.
fn console(home: &Path, arguments: &[&str]) -> Screen {
    let dump = home.join("dump");
    let options = [
        "--dump",
        dump.to_str().unwrap(),
        "--now",
        "2026-01-02T15:30:00Z",
    ];
    let mut command = program(&[&options[..], arguments].concat(), home, None);
    command.env("TZ", "JST-9");
    Screen::spawn(command)
}

fn expect(screen: &mut Screen, keys: &str, expected: &str) {
    screen.send(keys);
    screen.wait_tray(expected);
}

#[test]
fn named_values_ignore_letter_case() {
    let home = home();
    let (code, output) = Screen::open(&["config", "check"], home.path()).end();
    assert!(code == 0 && !output.contains("has no key"), "{output}");
    let wrong = CONFIG.replace("K9s", "vim");
    fs::write(home.path().join("redbutton/config.toml"), wrong).unwrap();
    let (code, output) = Screen::open(&["config", "check"], home.path()).end();
    assert!(
        code == 78 && output.contains("`default` or `k9s`"),
        "{output}"
    );
}

#[test]
fn the_preset_has_the_keys_of_k9s_below_the_users_own() {
    let home = home();
    let file = home.path().join("redbutton/views.jsonl");
    let stored = fs::read(&file).unwrap();
    let screen = &mut console(home.path(), &[]);
    screen.wait("pods · 1");
    screen.resize(50, 200);
    for hint in [
        "d describe",
        "i diagnose",
        "> sort",
        "ctrl-y yaml",
        "l logs",
        "q back",
    ] {
        screen.wait(hint);
    }
    expect(screen, "?/shell", "s shell or VM console");
    expect(screen, "\u{1b}", "Keys of this screen");
    expect(screen, "qd", "enter open link");
    expect(screen, "ql", "late");
    expect(screen, "q\u{19}", "YAML · ");
    expect(screen, "q>", " · by NAME");
    expect(screen, "s", "this is a dump");
    expect(screen, "qqq", "ctrl-c quit");
    screen.send(":q\r");
    assert_eq!(screen.end().0, 0);
    // a dump neither uses nor changes what is remembered
    assert_eq!(fs::read(&file).unwrap(), stored);
}

#[test]
fn times_are_local_and_only_the_clock_names_the_zone() {
    let home = home();
    let screen = &mut console(home.path(), &["changes"]);
    screen.wait("00:30 JST");
    screen.wait("01-03 00:01:00");
    expect(screen, ":logs web\r", "early");
    expect(screen, "t", "2026-01-03 00:04:01.000 early");
    expect(screen, "s00:05..00:10\r", "from 00:05:00 to 00:10:00");
    screen.wait_until("only the later line", |text| {
        flat(text).contains("00:09:02.000 late") && !text.contains("early")
    });
    let text = screen.text();
    assert!(
        text.matches("JST").count() == 1 && !text.contains("UTC"),
        "{text}"
    );
}

#[test]
fn the_colour_in_the_header_follows_the_context() {
    let config = "[[context]]\nname = 'admin'\ncolour = '#800000'\n\
        [[context]]\nname = 'viewer'\ncolor = '#ffff00'\n";
    let screen = &mut Session::reading(config, &[]).screen;
    let name = |screen: &Screen| screen.buffer()[(11, 0)].clone();
    let first = name(screen);
    assert_eq!(first.bg, Color::Rgb(128, 0, 0));
    expect(screen, ":ctx nsviewer\r", "lab-nsviewer");
    assert_eq!(name(screen).bg, Color::Reset);
    expect(screen, ":ctx viewer\r", "lab-viewer");
    screen.wait("blocks ");
    assert_eq!(name(screen).bg, Color::Rgb(255, 255, 0));
    assert_ne!(name(screen).fg, first.fg);
}
