//! Masks the patches and manifests in a command line.

use std::{borrow::Cow, sync::LazyLock};

use regex::{Captures, Regex};
use serde_json::Value;

use super::{MASK, SECRET_FIELDS, mask_fields, mask_values};
use crate::domain::{INLINE_MASK, secret_patterns::Sensitivity};

/// A word of a shell line, with its quotes.
static WORD: LazyLock<Option<Regex>> =
    LazyLock::new(|| Regex::new(r#"(?s)(?:[^\s'"\\|;&]|\\.|'[^']*'|"(?:[^"\\]|\\.)*")+"#).ok());

/// Whether a command names the kind Secret. All its values are secret, whatever their keys.
pub(super) fn names_secret(line: &str) -> bool {
    let mut words = line.split(|c: char| c.is_whitespace() || ",'\"\\".contains(c));
    words.any(|word| {
        let kind = word.split(['/', '.']).next().unwrap_or_default();
        kind.eq_ignore_ascii_case("secret") || kind.eq_ignore_ascii_case("secrets")
    })
}

/// Masks what `echo`, `printf` or a here-string gives to a command that writes a Secret.
pub(super) fn mask_piped(line: &str) -> Cow<'_, str> {
    static PIPED: LazyLock<Option<Regex>> = LazyLock::new(|| {
        let word = r#"(?:[^\s'"\\|;&()]|\\.|'[^']*'|"(?:[^"\\]|\\.)*")+"#;
        Regex::new(&format!(
            r"(\b(?:echo|printf) +(?:-\w+ +)*)(?:{word} *)+?( *[|)>])|(<<< *){word}"
        ))
        .ok()
    });
    let reads_values = ["--from-file", "--from-env-file", "--from-literal", "--key"]
        .iter()
        .any(|flag| line.contains(flag));
    let is_sealed = line.contains("kubeseal") && line.contains("--raw");
    let is_for_secret = is_sealed || reads_values && names_secret(line);
    match &*PIPED {
        _ if !is_for_secret => line.into(),
        Some(piped) => piped.replace_all(line, format!("${{1}}${{3}}{INLINE_MASK}${{2}}")),
        None => MASK.into(),
    }
}

/// Masks the secrets in each argument that is JSON or YAML, and the values of `set data`.
pub(super) fn mask_bodies(line: &str) -> Cow<'_, str> {
    let Some(word) = &*WORD else {
        return MASK.into();
    };
    let is_secret = names_secret(line);
    let sets_data = is_secret && line.contains(" set ") && line.contains(" data ");
    word.replace_all(line, |found: &Captures<'_>| {
        let word = &found[0];
        let masked = match word.split_once('=') {
            Some((key, _)) if sets_data && !key.starts_with('-') && !key.contains(' ') => Some(
                format!("{}={INLINE_MASK}", key.trim_start_matches(['"', '\''])),
            ),
            _ => mask_word(word, is_secret),
        };
        masked.unwrap_or_else(|| word.to_owned())
    })
}

/// Returns `None` if the word has no secret.
fn mask_word(word: &str, is_secret: bool) -> Option<String> {
    let plain = shlex::split(word)?.pop()?;
    let flag = if plain.starts_with('-') {
        plain.find(['=', '{', '[']).unwrap_or_default()
    } else {
        0
    };
    let body = plain[flag..].trim_start_matches('=');
    let flag = &plain[..plain.len() - body.len()];
    let quoted = |body: &str| format!("{flag}'{}'", body.replace('\'', r"'\''"));
    let is_flow = body.trim_start().starts_with(['{', '[']);
    if let Some(original) = parse(body, is_flow) {
        let mut masked = original.clone();
        mask_body(&mut masked, is_secret);
        if masked != original {
            return Some(quoted(&masked.to_string()));
        }
        if is_flow {
            return None;
        }
    }
    // The command of `sh -c` or `ssh`.
    if !is_flow && body.contains(' ') && body.len() < word.len() {
        let masked = mask_bodies(body);
        if masked != body {
            return Some(quoted(&masked));
        }
    }
    // A patch that cannot be parsed is refused, but it is recorded first.
    let has_data = body.to_lowercase().contains("data") && body.contains(':');
    (is_secret && has_data && body.contains(['{', '\n'])).then(|| quoted(INLINE_MASK))
}

fn parse(body: &str, is_flow: bool) -> Option<Value> {
    if !is_flow && !body.contains(": ") {
        return None;
    }
    let json = serde_json::from_str(body).ok();
    let value: Value = json.or_else(|| crate::yaml::value(body).ok())?;
    (value.is_object() || value.is_array()).then_some(value)
}

/// Masks a manifest, a merge patch or a JSON patch.
fn mask_body(body: &mut Value, is_secret: bool) {
    if is_secret {
        mask_values(body, &SECRET_FIELDS);
    }
    for operation in body.as_array_mut().into_iter().flatten() {
        let path = operation["path"].as_str().unwrap_or_default();
        let first = path.split('/').nth(1);
        let last = path.rsplit('/').next();
        // The path of a variable has its index, and not its name.
        let is_hidden = (is_secret && first.is_some_and(|field| SECRET_FIELDS.contains(&field)))
            || (path.contains("/env/") && last == Some("value"));
        let name = Sensitivity::of(last.unwrap_or_default());
        if let Some(value) = operation.get_mut("value")
            && (is_hidden || value.as_str().is_some_and(|text| name.hides(text)))
        {
            *value = MASK.into();
        }
    }
    mask_fields(body);
}
