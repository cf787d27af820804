//! Text files, whatever their name and whatever surrounds the objects.

use super::*;

#[test]
fn the_name_does_not_matter() {
    for name in [
        "out", "out.txt", "OUT.YAML", "out.json", "out.yml", "out.log",
    ] {
        assert_pods(name, pod_yaml("a").as_bytes(), 1);
        assert_pods(name, pod("a").to_string().as_bytes(), 1);
    }
}

#[test]
fn documents_are_found_among_other_text() {
    let a = pod("a");
    let b = pod("b");
    let a_yaml = pod_yaml("a");
    let b_yaml = pod_yaml("b");
    let indented: String = a_yaml.lines().map(|line| format!("    {line}\n")).collect();
    let watched = json!({"type": "ADDED", "object": b});
    let texts = [
        json!([a, b]).to_string(),
        format!("{a}{b}"),
        format!("{a:#}\n{watched}\n"),
        format!("{a_yaml}{b_yaml}"),
        format!("{a_yaml}---\n{b:#}\n"),
        format!(
            "[me@host ~]$ oc get pod a -o yaml\n{a_yaml}me@host:~$ oc get pod b -o json\n{b:#}\n$ "
        ),
        format!("PS C:\\> kubectl get pod -o yaml\n{a_yaml}---\n{b_yaml}PS C:\\>\n"),
        format!("Warning: v1 is old: use v2\nW0102 03:04:05.6 1 a.go:7] slow\n{a_yaml}{b_yaml}"),
        format!("It fails:\n\n```yaml\n{a_yaml}```\n\nand\n\n```\n{b:#}\n```\nAny idea?\n"),
        format!("See:\n\n{indented}\n{{code}}\n{b_yaml}\nThanks a lot\n"),
        format!("\u{1b}[32m$\u{1b}[0m oc get pods -o yaml\n{a_yaml}\u{feff}{b_yaml}"),
    ];
    for (nth, text) in texts.iter().enumerate() {
        assert_pods(&format!("{nth}.txt"), text.as_bytes(), 2);
        let windows = text.replace('\n', "\r\n");
        let wide = |text: &str, bytes: fn(u16) -> [u8; 2]| -> Vec<u8> {
            text.encode_utf16().flat_map(bytes).collect()
        };
        let marked = format!("\u{feff}{windows}");
        assert_pods(
            &format!("{nth}-le.txt"),
            &wide(&marked, u16::to_le_bytes),
            2,
        );
        assert_pods(
            &format!("{nth}-be.txt"),
            &wide(&marked, u16::to_be_bytes),
            2,
        );
    }
}

#[test]
fn other_encodings_are_named_with_the_line() {
    let latin_1 = b"apiVersion: v1\nkind: Node\nmetadata:\n  name: a # gr\xfcn\n";
    assert_skipped("a.yaml", latin_1, "line 4: an invalid character");
    let dump = read_files(&[("a.yaml", latin_1)]);
    assert!(dump.inventory.nodes.find("", "a").is_some());

    let unmarked = Vec::from_iter(pod_yaml("a").encode_utf16().flat_map(u16::to_be_bytes));
    for name in ["a.yaml", "a.txt"] {
        assert_skipped(name, &unmarked, "line 1: a NUL character");
    }
}

#[test]
fn a_file_that_should_have_held_objects_is_named_with_the_reason() {
    let whole = format!("{:#}", pod("a"));
    let forbidden = "Error from server (Forbidden): pods is forbidden\n";
    for (name, text, reason) in [
        ("cut.txt", &whole[..whole.len() / 2], "EOF"),
        ("start.json", "{\"apiV", "EOF"),
        ("cut.yaml", "apiVersion: v1\nitems:\n", "truncated"),
        (
            "table.txt",
            "NAME   READY   STATUS   AGE\na   0/1   Error   1d\n",
            "-o yaml",
        ),
        ("denied.txt", forbidden, "pods is forbidden"),
        ("empty.json", "", "empty"),
        ("page.json", "<html>502</html>", "expected JSON"),
        ("zeros.json", "\0\0\0\0", "binary"),
        (
            "bare.json",
            r#"{"metadata": {"name": "a", "uid": "1"}}"#,
            "no `kind`",
        ),
        (
            "late.txt",
            "$ oc get\napiVersion: v1\n a: b\n",
            "starts at line 2",
        ),
    ] {
        assert_skipped(name, text.as_bytes(), reason);
    }
}

#[test]
fn unrelated_files_are_neither_read_nor_reported() {
    let example = "```\napiVersion: v1\nkind: Pod\nmetadata:\n  name: example\n```\n";
    let audit = r#"{"kind":"Event","apiVersion":"audit.k8s.io/v1","auditID":"1"}"#;
    let dump = read_files(&[
        ("README.md", example.as_bytes()),
        ("install.sh", pod_yaml("a").as_bytes()),
        (
            "tsconfig.json",
            b"{\n  // a comment\n  \"strict\": true\n}\n",
        ),
        ("._pods.json", b"\0\x05\x16\x07"),
        ("core", b"\x7fELF\0\0"),
        ("timestamp", b"2026-01-02 03:04:05\n"),
        (".git/pods.json", b"{"),
        ("audit_logs/audit.log.gz", &gzip(audit.as_bytes())),
        (
            "image-sha256-0a/pods_wide",
            b"NAME   READY   STATUS   AGE\n",
        ),
        ("image-sha256-0a/etcd_info/alarm_list.json", b""),
    ]);
    assert_eq!(skipped(&dump), [""; 0]);
    assert_eq!(
        (dump.inventory.pods.len(), dump.inventory.events.len()),
        (0, 0)
    );
}

#[test]
fn links_to_files_are_followed_and_dangling_ones_reported() {
    let outside = folder(&[("a.yaml", pod_yaml("a").as_bytes())]);
    let root = folder(&[]);
    for (target, link) in [
        (outside.path().join("a.yaml"), "a.yaml"),
        (outside.path().join("gone.yaml"), "b.yaml"),
        (root.path().into(), "loop"),
    ] {
        std::os::unix::fs::symlink(target, root.path().join(link)).unwrap();
    }
    let dump = read(root.path()).unwrap();
    assert_eq!(dump.inventory.pods.len(), 1);
    let skipped = skipped(&dump);
    assert!(
        matches!(&skipped[..], [only] if only.starts_with("b.yaml: the link")),
        "{skipped:?}"
    );
}
