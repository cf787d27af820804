//! Opening and copying the URL of an Ingress or a Route.

use std::{fs, os::unix::fs::PermissionsExt, path::Path};

use base64::{Engine, engine::general_purpose::STANDARD};
use serde_json::{Value, json};

use crate::common::pty::{Screen, program};

fn ingress(name: &str, rules: &[(&str, &str)], tls: Value) -> Value {
    let backend = json!({"service": {"name": "web", "port": {"number": 80}}});
    let rule = |(host, path): &(&str, &str)| json!({"host": host, "http": {"paths": [{"path": path, "backend": backend}]}});
    let mut spec = json!({"rules": rules.iter().map(rule).collect::<Vec<_>>()});
    spec["tls"] = tls;
    json!({
        "apiVersion": "networking.k8s.io/v1", "kind": "Ingress",
        "metadata": {"namespace": "shop", "name": name},
        "spec": spec,
        "status": {"loadBalancer": {"ingress": [{"ip": "2001:db8::7"}]}},
    })
}

fn route(name: &str, spec: Value, (host, admitted): (&str, &str)) -> Value {
    let router = json!({"host": host, "conditions": [{"type": "Admitted", "status": admitted}]});
    let mut route = json!({
        "apiVersion": "route.openshift.io/v1", "kind": "Route",
        "metadata": {"namespace": "shop", "name": name},
        "status": {"ingress": [router]},
    });
    route["spec"] = spec;
    route
}

/// Opens a console on the objects. Its only browser is a script that notes its arguments.
fn open(state: &Path, variable: (&str, &str)) -> Screen {
    let many = [
        ("a.example.org", "/api(/|$)(.*)"),
        ("b.c.example.org", "/v[0-9]+"),
        ("*.example.org", "/"),
        ("", "/status"),
    ];
    let odd = [("--new-window", "/"), ("a.example.org;id", "/")];
    let edge = json!({"subdomain": "blog", "path": "/en", "tls": {"termination": "edge"}});
    let items = [
        ingress("single", &[("one.example.org", "/x/`id`")], json!([])),
        ingress("many", &many, json!([{"hosts": ["*.example.org"]}])),
        ingress("odd", &odd, json!([])),
        route("blog", edge, ("blog.apps.example.org", "True")),
        route(
            "taken",
            json!({"host": "t.example.org"}),
            ("t.example.org", "False"),
        ),
    ];
    let dump = state.join("objects.json");
    let list = json!({"apiVersion": "v1", "kind": "List", "items": items});
    fs::write(&dump, list.to_string()).unwrap();
    let script = state.join("bin/xdg-open");
    fs::create_dir(state.join("bin")).unwrap();
    // the failure shows on the screen that the arguments are written
    let body = "#!/bin/sh\necho \"$# $*\" >> \"$HOME/opened\"\nexit 3\n";
    fs::write(&script, body).unwrap();
    fs::set_permissions(&script, fs::Permissions::from_mode(0o755)).unwrap();
    let mut command = program(&["--dump", dump.to_str().unwrap()], state, None);
    command.env_remove("BROWSER");
    command.env("DISPLAY", ":0");
    command.env(variable.0, variable.1);
    let mut screen = Screen::spawn(command);
    screen.wait("? keys");
    screen
}

fn wait_copied(screen: &mut Screen, url: &str) {
    screen.wait_for_bytes(format!("\x1b]52;c;{}\x07", STANDARD.encode(url)).as_bytes());
}

#[test]
fn a_url_is_one_argument_of_the_browser_and_is_copied_if_that_fails() {
    let state = tempfile::tempdir().unwrap();
    let screen = &mut open(state.path(), ("BROWSER", "xdg-open"));
    screen.row("ingresses", "odd");
    screen.send("O");
    screen.wait("has no valid host or address");
    screen.row("ingresses", "many");
    screen.send("O");
    for url in [
        "https://a.example.org/api ",
        "http://b.c.example.org/ ",
        "https://*.example.org/ ",
        "http://[2001:db8::7]/status ",
    ] {
        screen.wait(url);
    }
    screen.send("*\r");
    screen.wait("put a name in place of *");
    wait_copied(screen, "https://*.example.org/");
    screen.row("ingresses", "single");
    screen.send("O");
    wait_copied(screen, "http://one.example.org/x/");
    screen.wait("`xdg-open` failed");
    let opened = fs::read_to_string(state.path().join("opened")).unwrap();
    assert_eq!(opened, "1 http://one.example.org/x/\n");
}

#[test]
fn over_ssh_a_url_is_copied_and_the_console_says_so() {
    let state = tempfile::tempdir().unwrap();
    let screen = &mut open(state.path(), ("SSH_TTY", "/dev/pts/9"));
    screen.row("routes", "blog");
    screen.send("O");
    screen.wait("no browser over ssh: copied https://blog.apps.example.org/en");
    wait_copied(screen, "https://blog.apps.example.org/en");
    screen.row("routes", "taken");
    screen.send("U");
    screen.wait("1 of 1");
    screen.wait("not admitted");
    screen.send("\r");
    wait_copied(screen, "http://t.example.org/");
    assert!(!state.path().join("opened").exists());
}
