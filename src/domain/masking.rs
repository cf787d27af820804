//! Masks passwords, tokens and similar values in commands before they are recorded.

use std::ops::Range;

use super::secret_patterns::{Field, Sensitivity, looks_like};

/// Replaces a secret inside a text.
pub(crate) const INLINE_MASK: &str = "***";

/// Replaces a whole value.
pub(crate) const VALUE_MASK: &str = "(not shown)";

/// Flags that take `key=value`, where the value may be a secret.
const ASSIGNING_FLAGS: [&str; 5] = [
    "--set",
    "--set-string",
    "--set-json",
    "--set-literal",
    "--from-literal",
];

/// Name suffixes of flags and variables whose value is a secret.
const SECRET_SUFFIXES: [&str; 9] = [
    "requirepass",
    "-pass",
    "_pass",
    "password",
    "passwd",
    "token",
    "secret",
    "api-key",
    "api_key",
];

/// Masks the secrets in a command. If quoting makes the end of a value ambiguous, more than the
/// value is masked.
pub(crate) fn masked(command: &str) -> String {
    let mut secrets = secrets(command);
    secrets.sort_by_key(|secret| secret.start);
    let mut out = String::with_capacity(command.len());
    let mut done = 0;
    for secret in secrets {
        if secret.start >= done {
            out.extend([&command[done..secret.start], INLINE_MASK]);
        }
        done = done.max(secret.end);
    }
    without_passwords(&(out + &command[done..]))
}

/// Masks the passwords in URLs: `postgres://riven:***@db`.
pub(crate) fn without_passwords(text: &str) -> String {
    let mut parts = text.split("://");
    let mut out = parts.next().unwrap_or_default().to_owned();
    for part in parts {
        out.push_str("://");
        let end = part.find(|c: char| matches!(c, '/' | '"') || c.is_whitespace());
        let authority = &part[..end.unwrap_or(part.len())];
        match (authority.find(':'), authority.rfind('@')) {
            // `name:tag@sha256:…` is an image reference.
            (Some(colon), Some(at)) if colon < at && !part[at..].starts_with("@sha256:") => {
                out.extend([&part[..=colon], INLINE_MASK, &part[at..]]);
            }
            _ => out.push_str(part),
        }
    }
    out
}

/// Whether the argument after this one is a secret.
pub(crate) fn takes_secret(arg: &str) -> bool {
    arg.starts_with("--") && !arg.contains('=') && is_secret_name(arg)
}

/// Returns where the secret values of a command are. They may overlap.
fn secrets(command: &str) -> Vec<Range<usize>> {
    let is_separator = |c: char| c == '=' || c.is_whitespace();
    let ends_name = |c: char| is_separator(c) || matches!(c, '"' | '\'');
    // `judged` has the starts of the values that an assigning flag has decided on.
    let mut found = Vec::new();
    let mut judged = Vec::new();
    let mut done = 0;
    for (at, separator) in command.match_indices(is_separator) {
        let name = command[..at].rsplit(ends_name).next().unwrap_or_default();
        let value = command[at + separator.len()..].trim_start();
        let start = command.len() - value.len();
        let has_value = separator == "="
            || (name.starts_with("--") && !value.starts_with(['-', '|', '&', ';', '<', '>']));
        if at < done || !has_value || !is_secret_name(name) || judged.contains(&start) {
            continue;
        }
        let argument = start..start + value_end(value);
        if ASSIGNING_FLAGS.contains(&name) {
            for (key, value) in assignments(command, name, argument) {
                judged.push(value.start);
                if is_secret_assignment(command, name, key, &command[value.clone()]) {
                    found.push(value);
                }
            }
        } else if !["", "true", "false"].contains(&&command[argument.clone()]) {
            done = argument.end;
            found.push(argument);
        }
    }
    found
}

/// Returns each key in the argument of a flag, and where its value is.
fn assignments<'a>(
    command: &'a str,
    flag: &str,
    mut argument: Range<usize>,
) -> Vec<(&'a str, Range<usize>)> {
    let text = &command[argument.clone()];
    if ['"', '\'']
        .iter()
        .any(|quote| text.len() > 1 && text.starts_with(*quote) && text.ends_with(*quote))
    {
        argument = argument.start + 1..argument.end - 1;
    }
    let is_key = |c: char| c.is_alphanumeric() || "_-./[]\\\"'".contains(c);
    let starts_next = |at: &usize| {
        ["--set", "--set-string"].contains(&flag)
            && !command[..*at].ends_with('\\')
            && command[at + 1..argument.end]
                .trim_start_matches(is_key)
                .starts_with('=')
    };
    let commas = command[argument.clone()]
        .match_indices(',')
        .map(|(at, _)| argument.start + at);
    let mut start = argument.start;
    let ends = commas.filter(starts_next).chain([argument.end]);
    ends.filter_map(|end| {
        let assignment = &command[std::mem::replace(&mut start, end + 1)..end];
        let (key, value) = assignment.split_once('=').unwrap_or(("", assignment));
        (!value.is_empty()).then(|| (key.trim_matches(['"', '\'']), end - value.len()..end))
    })
    .collect()
}

fn is_secret_assignment(command: &str, flag: &str, key: &str, value: &str) -> bool {
    let words = || command.split(|c: char| c.is_whitespace() || "\"',".contains(c));
    let is_config_map = words().any(|word| ["cm", "configmap"].contains(&word))
        && !words().any(|word| word == "secret");
    if flag == "--from-literal" && !is_config_map {
        return true;
    }
    // `env[0].value` belongs to `env[0].name`, which the chart may have set.
    let field = match key.strip_suffix("].value") {
        Some(item) => {
            let name = format!("{item}].name=");
            let rest = command
                .split_once(&name)
                .map(|(_, rest)| rest.trim_start_matches(['"', '\'']));
            let name = rest.and_then(|rest| rest.split([' ', ',', '"', '\'']).next());
            Field::named(name.unwrap_or("password"))
        }
        None => Field::named(key),
    };
    let value = value.trim_matches(['"', '\'']);
    let has_secret_part = || {
        let mut words = value.split(|c: char| !c.is_alphanumeric() && !"_-".contains(c));
        field.item().value == Sensitivity::Secret
            || words.any(|word| Field::named(word).item().value == Sensitivity::Secret)
    };
    field.secret(value).is_some()
        || looks_like(value).is_some()
        || (value.starts_with(['{', '[']) && has_secret_part())
}

fn is_secret_name(name: &str) -> bool {
    let lower = name.to_lowercase();
    ASSIGNING_FLAGS.contains(&name) || SECRET_SUFFIXES.iter().any(|suffix| lower.ends_with(suffix))
}

/// Returns the end of a value: the first whitespace outside quotes.
fn value_end(value: &str) -> usize {
    let mut open_quote = None;
    let mut chars = value.char_indices();
    let space = chars.find(|(_, c)| match open_quote {
        Some(quote) => {
            if *c == quote {
                open_quote = None;
            }
            false
        }
        None if matches!(c, '"' | '\'') => {
            open_quote = Some(*c);
            false
        }
        None => c.is_whitespace(),
    });
    space.map_or(value.len(), |(at, _)| at)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn secrets_are_masked_and_nothing_else() {
        for (input, expected) in [
            (
                "helm upgrade a ./b --set db.password=x,y=z -n media",
                "helm upgrade a ./b --set db.password=***,y=z -n media",
            ),
            (
                "helm upgrade a ./b --set 'a=1,apiKey=b,c d' --set-string=tokens.ci=e",
                "helm upgrade a ./b --set 'a=1,apiKey=***' --set-string=tokens.ci=***",
            ),
            (
                "helm upgrade a ./b --set env[0].name=DB_PW,env[0].value=x --set env[1].value=y",
                "helm upgrade a ./b --set env[0].name=DB_PW,env[0].value=*** --set env[1].value=***",
            ),
            (
                r#"helm upgrade a ./b --set-json 'db={"password":"x"}' --set apiKeys={a,b}"#,
                "helm upgrade a ./b --set-json 'db=***' --set apiKeys=***",
            ),
            (
                "sh -c \"helm upgrade a ./b --set a=b\" && TOKEN=c make",
                "sh -c \"helm upgrade a ./b --set a=b\" && TOKEN=*** make",
            ),
            (
                "oc create secret generic a --from-literal='key=b c' -n media",
                "oc create secret generic a --from-literal='key=***' -n media",
            ),
            (
                "argocd login x --password \"a b\" --insecure",
                "argocd login x --password *** --insecure",
            ),
            (
                "PGPASSWORD=abc psql -c 'select 1'",
                "PGPASSWORD=*** psql -c 'select 1'",
            ),
            (
                "psql postgres://riven:a@b@db:5432/riven",
                "psql postgres://riven:***@db:5432/riven",
            ),
            ("sh -c \"curl --token=abc\"", "sh -c \"curl --token=***"),
        ] {
            assert_eq!(masked(input), expected);
        }
        for plain in [
            "helm upgrade apps ./chart -n argocd --set child=false",
            "helm upgrade a ./b --set image.tag=4f1c9ab,auth.existingSecret=db --set useToken=false",
            "helm upgrade a ./b --set env[0].name=MODE --set env[0].value=fast",
            "oc create configmap a --from-literal=mode=fast",
            "oc delete pod plex-0 -n media",
            "git clone ssh://git@forge.lab:2222/ops",
            "skopeo inspect docker://plex:1@sha256:12",
            "oc whoami --show-token | wc -c",
            "oc get secret token -o yaml",
            "docker login --password-stdin x",
        ] {
            assert_eq!(masked(plain), plain);
        }
    }
}
