//! Finds secrets in free text: logs, messages, scripts, URLs and embedded files.

use std::{borrow::Cow, ops::Range, sync::OnceLock};

use base64::{Engine, engine::general_purpose::STANDARD_NO_PAD};
use regex::bytes::{Captures, Regex, RegexBuilder};

use super::{
    nested::range_in,
    patterns::{PATTERNS, Rule, WEBHOOK_MARKERS},
    signs::Signs,
    structure::Structure,
    value,
};
use crate::domain::{
    INLINE_MASK, VALUE_MASK,
    secret_patterns::{Sensitivity, looks_generated, looks_like},
};

/// Minimum length of the secret part of a webhook's path. API versions are shorter.
const SHORTEST_WEBHOOK_SECRET: usize = 12;

/// Minimum length of a part of a name that is too long to be a word or a hash suffix.
const SHORTEST_RANDOM_PART: usize = 16;

/// Returns the pattern at an index. Each is compiled when a text first has its sign.
fn pattern(index: usize) -> Option<&'static Regex> {
    static COMPILED: [OnceLock<Option<Regex>>; PATTERNS.len()] =
        [const { OnceLock::new() }; PATTERNS.len()];
    let compile = || {
        let (.., expression) = PATTERNS[index];
        RegexBuilder::new(expression).unicode(false).build().ok()
    };
    COMPILED[index].get_or_init(compile).as_ref()
}

/// Masks the secrets in a text and keeps everything around them.
pub(crate) fn mask_text(text: &str) -> Cow<'_, str> {
    replace(text, secrets(text))
}

/// Returns where the secrets are. The ranges are not ordered and may overlap.
pub(super) fn secrets(text: &str) -> Vec<Range<usize>> {
    let signs = Signs::of(text);
    let mut found = find(text, signs, |_, _| true);
    if signs.has_name() {
        found.extend(Structure::default().secrets(text));
    }
    found
}

/// Like [`secrets`], but only by the patterns, for a caller that reads the structure itself.
pub(super) fn matches(text: &str) -> Vec<Range<usize>> {
    find(text, Signs::of(text), |_, _| true)
}

/// Like [`secrets`], for a sentence about a cluster. There, `secret`, `key` and `claim` precede the
/// names of objects, and parts may already be masked and then escaped or quoted.
pub(super) fn secrets_in_message(text: &str) -> Vec<Range<usize>> {
    let signs = Signs::of(text);
    let keep = |name: Option<&str>, secret: &Range<usize>| {
        let value = text.get(secret.clone()).unwrap_or_default();
        let rest = text.get(secret.start..).unwrap_or_default();
        let is_masked =
            rest.starts_with(VALUE_MASK) || value.replace('\\', "").contains(INLINE_MASK);
        let is_ambiguous = name.is_some_and(|name| Sensitivity::of(name) < Sensitivity::Secret);
        // A title starts with its namespace: `external-secrets: 1Password Connect is down`.
        let starts_sentence = text
            .get(..secret.start)
            .is_some_and(|before| before.ends_with(": "))
            && text
                .get(secret.end..)
                .is_some_and(|after| after.starts_with(' '));
        !(is_masked || (is_ambiguous && (starts_sentence || is_object_name(value))))
    };
    let mut found = find(text, signs, keep);
    // A message of several lines may quote a log or a file.
    if signs.has_name() && text.contains('\n') {
        let nested = Structure::default().secrets(text).into_iter();
        found.extend(nested.filter(|secret| keep(None, secret)));
    }
    found
}

pub(super) fn is_object_name(value: &str) -> bool {
    let is_word = |part: &str| {
        let is_valid = |byte: u8| byte.is_ascii_lowercase() || byte.is_ascii_digit();
        part.len() < SHORTEST_RANDOM_PART && part.bytes().all(is_valid)
    };
    value.split(|c: char| c.is_ascii_punctuation()).all(is_word)
}

/// Returns the secrets that `keep` accepts. It gets the name before a secret, if there is one.
fn find(
    text: &str,
    signs: Signs,
    keep: impl Fn(Option<&str>, &Range<usize>) -> bool,
) -> Vec<Range<usize>> {
    let mut found = Vec::new();
    if signs.is_empty() {
        return found;
    }
    for (index, (rule, sign, _)) in PATTERNS.iter().enumerate() {
        let regex = signs.allow(index, *sign).then(|| pattern(index)).flatten();
        // Unlike the search for groups, this one allocates nothing.
        let Some(regex) = regex.filter(|regex| regex.is_match(text.as_bytes())) else {
            continue;
        };
        let is_named = matches!(rule, Rule::Assignment | Rule::Named);
        for groups in regex.captures_iter(text.as_bytes()) {
            let name = if is_named { groups.get(1) } else { None };
            let name = name.and_then(|name| text.get(name.range()));
            let secrets = match (rule, groups.get(1).zip(groups.get(2))) {
                (Rule::Assignment, Some((name, separator))) => {
                    value::assigned(text, name.range(), separator.range())
                }
                _ => rule.secret(text, &groups).into_iter().collect(),
            };
            found.extend(secrets.into_iter().filter(|secret| keep(name, secret)));
        }
    }
    found
}

/// Replaces each range with the mask. Ranges that overlap get one mask.
pub(super) fn replace(text: &str, mut ranges: Vec<Range<usize>>) -> Cow<'_, str> {
    ranges.retain(|range| {
        text.get(range.clone()).is_some_and(|part| {
            let is_mask =
                VALUE_MASK.starts_with(part) && text[range.start..].starts_with(VALUE_MASK);
            !part.is_empty() && !is_mask
        })
    });
    if ranges.is_empty() {
        return text.into();
    }
    ranges.sort_by_key(|range| range.start);
    let mut out = String::with_capacity(text.len());
    let mut done = 0;
    for range in ranges {
        if range.start > done || out.is_empty() {
            out.extend([&text[done..range.start], INLINE_MASK]);
        }
        done = done.max(range.end);
    }
    (out + &text[done..]).into()
}

impl Rule {
    fn secret(self, text: &str, groups: &Captures<'_>) -> Option<Range<usize>> {
        let end = groups.get(0)?.end();
        let range = groups.get(1).map_or(end..end, |group| group.range());
        let group = text.get(range.clone())?;
        let rest = text.get(end..)?;
        let is_secret = match self {
            Self::Always => true,
            Self::Literal => Sensitivity::Secret.hides(group),
            Self::UserInfo => !rest.starts_with("sha256:") && Sensitivity::Secret.hides(group),
            Self::Generated => Sensitivity::Ambiguous.hides(group),
            Self::Token => is_token(group.trim_end_matches('.')),
            Self::Encoded => encodes_secret(group),
            Self::Webhook => return webhook_secret(group).map(|at| range.start + at..range.end),
            Self::Assignment => false,
            Self::NamedAfter => {
                let name = text.get(groups.get(2)?.range())?;
                let value = group.trim_matches(['"', '\'']);
                return Sensitivity::of(name)
                    .hides(value)
                    .then(|| range_in(text, value));
            }
            Self::Call => return value::string(text, end, group),
            Self::Element => return value::element(text, end, group),
            Self::Named => return value::argument(text, end, Sensitivity::of(group)),
            Self::Password => return value::argument(text, end, Sensitivity::Secret),
        };
        is_secret.then_some(range)
    }
}

/// Whether a word is a token. The name of the pod `pypi-server-5d9f8b6c5d-x2v4k` only starts like
/// one.
fn is_token(word: &str) -> bool {
    looks_like(word).is_some()
        && (word.contains(char::is_uppercase)
            || word.split(['-', '_', '.']).any(|part| part.len() >= 16))
}

fn encodes_secret(word: &str) -> bool {
    let bytes = STANDARD_NO_PAD.decode(word.trim_end_matches('='));
    let text = bytes.ok().and_then(|bytes| String::from_utf8(bytes).ok());
    text.is_some_and(|text| !secrets(&text).is_empty())
}

/// Returns the offset of the first generated segment in the path of a webhook's URL.
fn webhook_secret(url: &str) -> Option<usize> {
    let mut at = 0;
    for (index, segment) in url.split('/').enumerate() {
        let is_secret = index > 2
            && segment.len() >= SHORTEST_WEBHOOK_SECRET
            && !segment.contains("sha256:")
            && looks_generated(segment)
            && WEBHOOK_MARKERS.iter().any(|part| url[..at].contains(part));
        if is_secret {
            return Some(at);
        }
        at += segment.len() + 1;
    }
    None
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_pattern_compiles() {
        for (index, (.., text)) in PATTERNS.iter().enumerate() {
            assert!(pattern(index).is_some(), "{text}");
        }
    }

    /// `§` marks the secret.
    #[test]
    fn the_secret_is_masked_and_the_text_around_it_stays() {
        let wrong: Vec<_> = [
            "mysql -uroot -p§; curl -su admin:§ https://x.example; PGPASSWORD=§ psql",
            "redis-cli -h cache -a § ping",
            "kvm -object secret,id=s0,data=§,format=raw -m 512",
            "sshpass -p § ssh -p 22 nas",
            "echo § | podman login --password-stdin registry.example",
            "app --token § --port 80",
            r#"started with ["--api-key","§","--port","80"]"#,
            "-Xmx1g -Djavax.net.ssl.trustStorePassword=§ -Dport=80",
            "username=me,password=§,vers=3.0",
            "Server=db;User Id=sa;Password=§;Encrypt=true",
            "jdbc:postgresql://db/x?user=u&password=§&ssl=true",
            "jdbc:oracle:thin:scott/§@db:1521/x",
            "root:§@tcp(db:3306)/x",
            "redis://:§@cache:6379",
            "https://§@git.example/a.git",
            "GET /ping?apikey=§ HTTP/1.1",
            "https://blob.example/a?sv=1&sig=§",
            r#"Post "https://hooks.slack.example/services/T0/B0/§": EOF"#,
            r#"{"user":"ü","password":"§","port":1}"#,
            r#"{"msg":"config {\"clientSecret\": \"§\"}"}"#,
            r#"{"name":"DB_PASSWORD","value":"§"}"#,
            "- name: DB_PASSWORD\n  value: §\n- name: PORT\n  value: '80'",
            "db:\n  password: §\n  port: 5432",
            "db:\n  password: |\n    §\n  port: 5432",
            "kind: Secret\nstringData:\n  §\ntype: Opaque",
            "[db]\npass = §\nport = 1",
            "{User:me Password:§ Port:1}",
            "curl -H 'Authorization: Bearer §' https://x.example",
            "<ApiKey>§</ApiKey>",
            "ALTER USER app WITH PASSWORD '§';",
            "INFO Generated admin password: §",
            "the temporary password is § for admin",
        ]
        .into_iter()
        .map(|text| {
            (
                text.replace('§', "Made4Up5Value6"),
                text.replace('§', "***"),
            )
        })
        .map(|(text, expected)| (mask_text(&text).into_owned(), expected))
        .filter(|(masked, expected)| masked != expected || mask_text(masked) != *masked)
        .collect();
        assert!(wrong.is_empty(), "{wrong:#?}");
    }

    #[test]
    fn values_of_any_shape_are_masked_whole() {
        let key = |edge: &str| format!("-----{edge} RSA {}-----", "PRIVATE KEY");
        for text in [
            "password=madeup",
            "password=made,up&madeup",
            "password='made up' x",
            r#"{"password":"made\"up"}"#,
            "  password: made up words",
            "Your password: madeup",
            "postgres://u:made/up@db/x",
            "postgres://u:made@up@db/x",
            &format!("{}\nmade\nup\n{}", key("BEGIN"), key("END")),
            &format!("{}\n{}", "madeup".repeat(10), key("END")),
            &format!("using {}_{}.", "ghp", "madeup".repeat(6)),
            &format!("sha256~{}", "madeup".repeat(7)),
        ] {
            let masked = mask_text(text);
            assert!(
                !masked.contains("made") && !masked.contains("up"),
                "{masked}"
            );
        }
        let encoded = STANDARD_NO_PAD.encode(r#"{"auths":{"x":{"password":"madeup"}}}"#);
        assert_eq!(mask_text(&encoded), "***");
    }

    #[test]
    fn evidence_stays() {
        let digest = format!("sha256:{}", "0a1b".repeat(16));
        let wrong: Vec<_> = [
            r#"FATAL: password authentication failed for user "app""#,
            "Access denied for user 'app'@'10.0.0.1' (using password: YES)",
            r#"secret "db-password" not found"#,
            r#"failed to sync secret "db-password": not found"#,
            "references non-existent secret key: password",
            "couldn't find key S3_ACCESS_KEY in Secret media/db-creds-5f8g7h9k2m",
            r#"secret="media/db-creds-5f8g7h9k2m" key=tls.crt"#,
            "open /var/run/secrets/kubernetes.io/serviceaccount/token: no such file or directory",
            "failed to fetch oauth token: 401 Unauthorized",
            "failed to get token: x509: certificate signed by unknown authority",
            "cannot refresh credentials: AccessDenied",
            "invalid bearer token, Basic authentication is required",
            "flag --password is required",
            "the pod sets automountServiceAccountToken: false.",
            "dial tcp onepassword-connect:8080: connection refused",
            "PGPASSWORD=$DB_PASSWORD psql postgres://app:$(PASSWORD)@db/x password= user=app",
            "--token-file=/run/token --tls-secret=web-tls --password /run/secrets/db",
            "mysql -p db; mkdir -p /data; docker run -u 1000:1000 x",
            "https://cert-manager-webhook.cert-manager.svc:443/v1alpha1/mutate?timeout=10s",
            "pod pypi-server-5d9f8b6c5d-x2v4k is pending",
            "ssh://git@forge.example:2222/ops",
            "Back-off pulling image vault-token:1.2",
            &format!("docker://registry.example:5000/webhook/a@{digest} plex:1@{digest}"),
        ]
        .into_iter()
        .map(|text| (text.to_owned(), mask_text(text).into_owned()))
        .filter(|(text, masked)| text != masked)
        .collect();
        assert!(wrong.is_empty(), "{wrong:#?}");
    }

    proptest::proptest! {
        #[test]
        fn a_masked_text_differs_only_by_its_masks(
            text in r#"(password|--token|key|Bearer|://|é|€|a1|[-=:"'\\ \n|@/;,\[]){0,24}"#
        ) {
            let masked = mask_text(&text);
            proptest::prop_assert!(masked.split(INLINE_MASK).all(|part| text.contains(part)));
        }
    }
}
