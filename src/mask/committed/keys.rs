//! Finds the private keys that no passphrase protects, wherever a text has them.

use std::{collections::BTreeSet, sync::LazyLock};

use base64::{Engine, engine::general_purpose::STANDARD_NO_PAD};
use regex::Regex;

use super::{FileSecret, SecretKind};

/// A key in PEM, the same in base64 as a kubeconfig has it, or a key of age.
static KEY: LazyLock<Option<Regex>> = LazyLock::new(|| {
    let pem = r"-----BEGIN (?<type>[A-Z0-9 ]*)PRIVATE KEY(?: BLOCK)?-----(?<body>(?:[^-]|-[^-])*)";
    let encoded = r"(?<encoded>LS0tLS1CRUdJTi[A-Za-z0-9+/]+)";
    let age = r"(?<age>AGE-SECRET-KEY-1[0-9A-Z]{58})";
    Regex::new(&[pem, encoded, age].join("|")).ok()
});

/// The length of the shortest key, one of Ed25519, in base64.
const SHORTEST_KEY: usize = 64;
/// How an OpenSSH key begins whose cipher is `none`.
const OPEN_SSH_PLAIN: &str = "b3BlbnNzaC1rZXktdjEAAAAABG5vbm";

pub(super) fn private_keys(text: &str) -> Vec<FileSecret> {
    let signs = ["PRIVATE KEY", "LS0tLS1CRUdJTi", "AGE-SECRET-KEY-1"];
    if !signs.iter().any(|sign| text.contains(sign)) {
        return Vec::new();
    }
    let mut line = 1;
    let mut counted = 0;
    let mut found = Vec::new();
    for groups in KEY.iter().flat_map(|key| key.captures_iter(text)) {
        let group = |name| groups.name(name).map(|group| group.as_str());
        let material = match (group("type").zip(group("body")), group("encoded")) {
            (Some((kind, body)), _) => material(kind, body),
            (None, Some(encoded)) => encodes_key(encoded).then(|| encoded.into()),
            (None, None) => group("age").filter(|key| is_varied(key)).map(Into::into),
        };
        let start = groups.get(0).map_or(counted, |whole| whole.start());
        line += text[counted..start].matches('\n').count();
        counted = start;
        found.extend(
            material.map(|key: String| FileSecret::new(line, SecretKind::PrivateKey, &key)),
        );
    }
    found
}

/// Returns the base64 after the first line of a key, unless it is encrypted or only a sketch of one.
fn material(kind: &str, body: &str) -> Option<String> {
    // A program or JSON has the lines in quotes, or their ends as escapes.
    let body = body.replace("\\n", "\n").replace("\\r", "");
    let is_base64 = |c: char| c.is_ascii_alphanumeric() || "+/=".contains(c);
    let lines = body
        .lines()
        .map(|line| line.trim_matches([' ', '\t', '"', '\'', '#', ',', '\\']));
    let words = lines
        .filter(|line| !line.contains(": "))
        .flat_map(str::split_whitespace);
    let words: Vec<&str> = words
        .take_while(|word| word.chars().all(is_base64))
        .collect();
    let material = words.concat();
    let is_encrypted = kind.contains("ENCRYPTED")
        || body.contains("4,ENCRYPTED")
        || kind.contains("OPENSSH") && !material.starts_with(OPEN_SSH_PLAIN);
    // Prose has no word as long as a line of a key.
    let is_whole = words.first().is_some_and(|line| line.len() >= SHORTEST_KEY)
        && !body.contains("...")
        && is_varied(&material);
    (is_whole && !is_encrypted).then_some(material)
}

fn encodes_key(encoded: &str) -> bool {
    let bytes = STANDARD_NO_PAD.decode(encoded).unwrap_or_default();
    !private_keys(&String::from_utf8_lossy(&bytes)).is_empty()
}

/// Whether a text has more different characters than a filler such as `XXXX` has.
fn is_varied(text: &str) -> bool {
    const FEWEST: usize = 20;
    let bytes: BTreeSet<u8> = text.bytes().collect();
    bytes.len() >= FEWEST
}
