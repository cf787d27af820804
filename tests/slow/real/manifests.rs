//! `kubectl` judges the reader of manifests, on generated spellings.

use std::{path::Path, process::Command};

use fastrand::Rng;
use redbutton::internal::yaml::manifests;
use serde_json::Value;

use super::cluster::assets;
use crate::support::soak;

/// Values that YAML 1.1 and 1.2 read differently, and their look-alikes.
#[rustfmt::skip]
const SCALARS: &[&str] = &[
    "022", "0o17", "089", "0x1F", "0X1f", "0b101", "-0b11", "1_000", "_1", "+12", "-0", "00", "1:30", "1e3",
    "1E+3", "1.5e-3", ".5", "5.", "1.10", "1_0.5", "1.2.3", "9223372036854775807", "0x", "-", "+.5",
    "yes", "No", "ON", "off", "y", "N", "True", "tRue", "null", "~", "Null", "nULL", "", "=", "<<",
    "2027-01-08", "2027-01-08T10:00:00Z", "500m", "1Gi", "a b", "a#b", "a #b", "é", "http://a.example:80",
    "'it''s'", "\"002\"", "\"002\"# group", "\"a\\tb\\u00e9\\x41\\\\/\"", "\"a\\/\"", "'a\\/'", "\"a\\qb\"", "'open", "@a", "`a`", "%a",
    "!!str 022", "!!int \"7\"", "!!float 1", "!!bool yes", "!!binary aGk=", "!own 12", "! 12", "*unknown",
    "[a, 022, on]", "{a: 1, b}", "[a:1, b: 2]", "{a:1}", "[a,]", "a: b",
    "[\"a !b\",\"c\"]", "['a !b','c']", "{\"a\":\"x:!y\",\"b\":1}", "[a !b,c]", "!<tag:yaml.org,2002:str> 1",
];

/// Lines that follow a key, with `>` in place of each level of indentation.
const BLOCKS: &[&str] = &[
    " |\n>one\n>>two\n",
    " |-\n>one\n\n",
    " |+\n>one\n\n",
    " |\n>one\n>\n>\ttab\n",
    " |\n>one\n>---\n",
    " \"one\n>two\"\n",
    " one\n>two\n",
    "\n- one\n- 022\n",
    "\n>- - 1\n>-\n",
    "\n>a: 1\n>a: 2\n",
    "\n>base: &base {a: 1, b: 2}\n>own:\n>><<: *base\n>>b: 3\n",
    "\n>base: &base {a: 1}\n>own:\n>>a: 2\n>><<: [*base, {c: 3}]\n",
    "\n>? a\n>: 1\n",
    " [one,\ntwo]\n",
    "\t1\n",
    " 1\t# note\n",
    " 1\n\t\n",
    " 1\n \t# note\n",
    "\n\ta: 1\n",
];

const KEYS: &[&str] = &["a", "80", "022", "1.50", "on", "n", "\"on\"", "a b", "1e3"];

#[rustfmt::skip]
const SEPARATORS: &[&str] = &[
    "---\n", "---\n", "---\n", "--- # note\n", "---\t\n", "---\n---\n", "---\n# only a comment\n---\n",
    "...\n---\n", "...\n", "... # note\n", "----\n", "--- |\n", "---#note\n", "---\nnull\n---\n", "\n",
];

const BEGINNINGS: &[&str] = &["", "", "", "---\n", "\u{feff}", "# note\n---\n", "\n\n"];

fn pick(rng: &mut Rng, spellings: &[&'static str]) -> &'static str {
    rng.choice(spellings).unwrap()
}

fn document(rng: &mut Rng, name: usize) -> String {
    let indent = " ".repeat(rng.usize(1..=4));
    let mut text = format!("apiVersion: toys.example/v1\nkind: Toy\nmetadata: {{name: t{name}}}\n");
    for field in 0..rng.usize(1..=2) {
        let rest = match rng.usize(..4) {
            0 => pick(rng, BLOCKS).replace('>', &indent),
            1 => format!("\n{indent}{}: {}\n", pick(rng, KEYS), pick(rng, SCALARS)),
            _ => format!(" {}\n", pick(rng, SCALARS)),
        };
        text += &format!("field{field}:{rest}");
    }
    text
}

fn file(rng: &mut Rng) -> String {
    let mut text = pick(rng, BEGINNINGS).to_owned() + &document(rng, 0);
    if rng.bool() {
        text = text + pick(rng, SEPARATORS) + &document(rng, 1);
    }
    match rng.usize(..6) {
        0 => text.replace('\n', "\r\n"),
        1 => text.trim_end().into(),
        _ => text,
    }
}

/// Returns the objects in a file, or `None` if it is refused.
fn read_by_kubectl(kubectl: &Path, file: &Path) -> Option<Vec<Value>> {
    let output = Command::new(kubectl)
        .args(["patch", "--local", "--type=merge", "--patch={}", "-o=json"])
        .arg("--filename")
        .arg(file)
        .env("KUBECONFIG", "/dev/null")
        .output()
        .unwrap();
    let objects = serde_json::Deserializer::from_slice(&output.stdout).into_iter();
    let is_read = output.status.success();
    is_read.then(|| objects.map(Result::unwrap).collect())
}

#[test]
fn a_manifest_is_read_as_kubectl_reads_it() {
    let Some(assets) = assets(&["kubectl"]) else {
        return;
    };
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join("toys.yaml");
    let mut rng = Rng::with_seed(soak::seed(102));
    let count = soak::size(250, 3000);
    let (mut refused, mut differences) = (0, Vec::new());
    for _ in 0..count {
        let text = file(&mut rng);
        std::fs::write(&path, &text).unwrap();
        let theirs = read_by_kubectl(&assets.join("kubectl"), &path);
        let (documents, error) = manifests(&text);
        let ours = error.is_none().then_some(documents);
        refused += usize::from(theirs.is_none());
        if ours != theirs {
            let [ours, theirs] = [ours, theirs].map(Value::from);
            differences.push(format!("{text:?}\n  ours: {ours}\n  kubectl: {theirs}"));
        }
    }
    assert!(differences.is_empty(), "{}", differences.join("\n"));
    assert!(
        (count / 10..count / 2).contains(&refused),
        "kubectl refused {refused} of {count} files"
    );
}
