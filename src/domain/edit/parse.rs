//! Parses the written form of a field path.

use std::str::FromStr;

use serde_json::Value;

use super::{FieldPath, PathStep};

/// A text that is not a field path.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{0:?} is not a field path such as spec.containers[name=app].image")]
pub(crate) struct PathError(String);

impl FromStr for FieldPath {
    type Err = PathError;

    fn from_str(text: &str) -> Result<Self, PathError> {
        let mut steps = Vec::new();
        let mut rest = text;
        while steps.is_empty() || !rest.is_empty() {
            let next = match rest.strip_prefix('[') {
                Some(inner) => bracketed(inner),
                None if steps.is_empty() => plain_key(rest),
                None => rest.strip_prefix('.').and_then(plain_key),
            };
            let (step, after) = next.ok_or_else(|| PathError(text.into()))?;
            steps.push(step);
            rest = after;
        }
        Ok(Self(steps))
    }
}

fn plain_key(text: &str) -> Option<(PathStep, &str)> {
    let (key, rest) = text.split_at(text.find(['.', '[']).unwrap_or(text.len()));
    (!key.is_empty()).then(|| (PathStep::Key(key.into()), rest))
}

/// Parses `"key"]`, `0]` or `key=value]`.
fn bracketed(text: &str) -> Option<(PathStep, &str)> {
    if text.starts_with('"') {
        let (key, rest) = quoted(text)?;
        return Some((PathStep::Key(key), rest));
    }
    let (inner, rest) = text.split_once(']')?;
    let Some((key, value)) = inner.split_once('=') else {
        return Some((PathStep::Index(inner.parse().ok()?), rest));
    };
    let (value, rest) = if value.starts_with('"') {
        quoted(&text[key.len() + 1..]).map(|(value, rest)| (value.into(), rest))?
    } else {
        // A name is a string even if it is all digits; a port is a number.
        let number = if key == "name" {
            None
        } else {
            value.parse::<i64>().ok()
        };
        (number.map_or_else(|| value.into(), Value::from), rest)
    };
    let key = (!key.is_empty()).then(|| key.into())?;
    Some((PathStep::Item { key, value }, rest))
}

/// Parses a JSON string and the `]` after it.
fn quoted(text: &str) -> Option<(String, &str)> {
    let mut strings = serde_json::Deserializer::from_str(text).into_iter::<String>();
    let string = strings.next()?.ok()?;
    Some((string, text[strings.byte_offset()..].strip_prefix(']')?))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_path_is_read_as_it_is_written() {
        for path in [
            FieldPath::of(&["metadata", "labels", "app.kubernetes.io/name", "x"]),
            FieldPath::of(&["ports"]).item("port", 80).keys(&["name"]),
            FieldPath::of(&["env"]).item("name", "80"),
            FieldPath::of(&["mounts"]).item("mountPath", "/a.b=c"),
            FieldPath(vec![PathStep::Index(2), PathStep::Index(0)]),
        ] {
            assert_eq!(path.to_string().parse(), Ok(path));
        }
        let quoted = FieldPath::of(&["a"]).item("value", "8]");
        assert_eq!(r#"a[value="8]"]"#.parse(), Ok(quoted));
    }

    #[test]
    fn a_malformed_path_is_refused() {
        for text in [
            "", ".a", "a.", "a..b", "a[", "a[]", "a[x]", "a[=1]", "a[0]b",
        ] {
            assert!(text.parse::<FieldPath>().is_err(), "{text}");
        }
    }
}
