//! A value of several lines in a custom resource is shown, without its secrets.

use serde_json::{Value, json};

use super::Files;

const SECRET: &str = "Made4Up5Value6Made7Up8";

fn evidence(spec: &Value) -> String {
    let widget = json!({"apiVersion": "a.example/v1", "kind": "Widget", "metadata": {"name": "first", "namespace": "shop"}, "spec": spec});
    let run = Files::with_pod(&widget).run(&["evidence", "widgets.a.example/shop/first"]);
    assert!(run.stdout.contains("Widget"), "{}", run.stderr);
    run.stdout
}

fn pem(label: &str, body: &str) -> String {
    format!("-----BEGIN {label}-----\n{body}\n-----END {label}-----\n")
}

#[test]
fn queries_scripts_and_certificates_are_shown() {
    let spec = json!({
        "expr": "sum(\n  node_memory_MemAvailable_bytes\n)\n  < 3\n",
        "steps": [{"name": "fetch-token", "script": "set -e\nmake release\n"}],
        "ca": pem("CERTIFICATE", "Public1Made2Up3Public4"),
    });
    let shown = evidence(&spec);
    for text in [
        "node_memory_MemAvailable_bytes",
        "< 3",
        "make release",
        "Public1Made2Up3Public4",
    ] {
        assert!(shown.contains(text), "{text}: {shown}");
    }
}

/// `§` is a generated secret, and `hunter` one that only its place gives away.
#[test]
fn the_secrets_of_a_file_are_masked_and_its_other_lines_stay() {
    let private = pem(&format!("RSA {} KEY", "PRIVATE"), "§\nhunter");
    for (name, text) in [
        ("config", "[db]\npass = hunter\nmode = teal\n"),
        ("config", "mode teal\nrequirepass hunter\n"),
        ("config", "mode: teal\ntokens:\n  ci: hunter\n"),
        ("config", "mode: teal\npassword: |\n  hunter\n  hunter\n"),
        (
            "config",
            "{\n  \"mode\": \"teal\",\n  \"apiKey\": \"hunter\"\n}",
        ),
        (
            "script",
            "export DB_PASSWORD=hunter\ncurl https://me:hunter@teal.example\n",
        ),
        (
            "bundle",
            &format!("teal\n{}{private}", pem("CERTIFICATE", "AAAA")),
        ),
        (
            "tunnel",
            &format!("remote teal\n{}", pem("OpenVPN Static key V1", "§\n§")),
        ),
        (
            "manifest",
            "x: teal\n---\n{\"kind\": \"Secret\", \"data\": {\n\"a\": \"hunter\"\n}}\n",
        ),
        (
            "patch",
            "- op: add\n  path: /stringData/db\n  value: hunter\n- op: add\n  path: /spec/colour\n  value: teal\n",
        ),
        (
            "boot",
            "variant: teal\nfiles:\n- contents:\n    source: data:,hunter\n",
        ),
        ("blob", "mode teal\n§\nhunter==\n"),
        ("valuesContent", "mode: teal\nsecret:\n  db: hunter\n"),
        (
            "manifest",
            "data:\n  a: hunter\n  b: |\n    c: hunter\nkind: Secret\ntype: teal\n",
        ),
        (
            "manifest",
            "- objectDefinition:\n    kind: \"Secret\"\n    data: {a: hunter}\n    type: teal\n",
        ),
        (
            "manifest",
            "kind: Secret\nstringData:\n  a: hunter\ntype: {{ teal }}\n",
        ),
    ] {
        let shown = evidence(&json!({name: text.replace('§', SECRET)}));
        assert!(shown.contains("teal"), "{text}: {shown}");
        assert!(
            !shown.contains("hunter") && !shown.contains(SECRET),
            "{text}: {shown}"
        );
    }
}

#[test]
fn a_value_whose_name_or_place_says_secret_is_hidden_whole() {
    let text = "hunter one\nhunter two\n";
    for spec in [
        json!({"password": text}),
        json!({"sshKey": text}),
        json!({"tls.key": text}),
        json!({"htpasswd": text}),
        json!({"credentials": {"file": text}}),
        json!({"data": {"file": text}}),
        json!({"params": [{"name": "ssh-key", "value": text}]}),
        json!({"files": [{"path": "/etc/app/token", "content": text}]}),
        json!({"boot": "#cloud-config\nchpasswd:\n  list: root:hunter\n"}),
    ] {
        let shown = evidence(&spec);
        assert!(
            shown.contains("(not shown)") && !shown.contains("hunter"),
            "{spec}: {shown}"
        );
    }
}
