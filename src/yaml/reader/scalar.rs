//! Gives a scalar the type that Kubernetes gives it.

use base64::{Engine, engine::general_purpose::STANDARD};
use serde_json::Value;

const CORE_TAG: &str = "tag:yaml.org,2002:";
/// From here on, Go writes a whole float with an exponent, so that it stays a float.
const LEAST_EXPONENT_FORM: f64 = 1e21;

/// The unquoted words that are booleans.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Booleans {
    /// Also `yes`, `no`, `on`, `off`, `y` and `n`, as for Kubernetes, Argo CD and Helm.
    Words,
    /// Only `true` and `false`, as for kustomize, which quotes the other words in its output.
    Strict,
}

/// Returns the value of a scalar, or why JSON cannot hold it.
pub(super) fn resolve(
    text: String,
    tag: Option<&str>,
    is_plain: bool,
    booleans: Booleans,
) -> Result<Value, &'static str> {
    let fits: fn(&Value) -> bool = match tag.map(|tag| tag.trim_start_matches(CORE_TAG)) {
        None if is_plain => |_| true,
        Some("bool") => Value::is_boolean,
        Some("int") => |value| value.is_i64() || value.is_u64(),
        Some("float") => Value::is_number,
        Some("null") => Value::is_null,
        Some("binary") => return binary(&text),
        _ => return Ok(text.into()),
    };
    let value = match &*text {
        "" | "~" | "null" | "Null" | "NULL" => Value::Null,
        "true" | "True" | "TRUE" => true.into(),
        "false" | "False" | "FALSE" => false.into(),
        "y" | "Y" | "yes" | "Yes" | "YES" | "on" | "On" | "ON" if booleans == Booleans::Words => {
            true.into()
        }
        "n" | "N" | "no" | "No" | "NO" | "off" | "Off" | "OFF" if booleans == Booleans::Words => {
            false.into()
        }
        _ if is_not_finite(&text) => return Err("expected a finite number"),
        _ => number(&text).unwrap_or_else(|| text.into()),
    };
    fits(&value)
        .then_some(value)
        .ok_or("expected a value of the type that its tag names")
}

fn binary(text: &str) -> Result<Value, &'static str> {
    let bytes = STANDARD
        .decode(text.replace(['\n', '\r'], ""))
        .map_err(|_| "expected base64 after !!binary")?;
    Ok(String::from_utf8_lossy(&bytes).into())
}

fn is_not_finite(text: &str) -> bool {
    let unsigned = text.strip_prefix(['+', '-']).unwrap_or(text);
    matches!(unsigned, ".inf" | ".Inf" | ".INF") || matches!(text, ".nan" | ".NaN" | ".NAN")
}

fn number(text: &str) -> Option<Value> {
    if !text.starts_with(|c: char| c.is_ascii_digit() || "+-.".contains(c)) {
        return None;
    }
    let is_digit = |c: char| c.is_ascii_digit();
    // After a leading dot, an underscore counts only between two digits.
    let is_separator =
        |(at, _)| text[..at].ends_with(is_digit) && text[at + 1..].starts_with(is_digit);
    if text.starts_with('.') && !text.match_indices('_').all(is_separator) {
        return None;
    }
    let digits = text.replace('_', "");
    integer(&digits).or_else(|| float(&digits))
}

/// Reads Go's notations, in which a leading zero means octal.
fn integer(text: &str) -> Option<Value> {
    let unsigned = text.strip_prefix(['+', '-']).unwrap_or(text);
    let (radix, digits) = match unsigned.as_bytes() {
        [b'0', b'x' | b'X', ..] => (16, &unsigned[2..]),
        [b'0', b'o' | b'O', ..] => (8, &unsigned[2..]),
        [b'0', b'b' | b'B', ..] => (2, &unsigned[2..]),
        [b'0', ..] => (8, unsigned),
        _ => (10, unsigned),
    };
    if digits.starts_with('+') {
        return None;
    }
    let size = u64::from_str_radix(digits, radix).ok()?;
    match text.as_bytes()[0] {
        b'-' => 0_i64.checked_sub_unsigned(size).map(Value::from),
        b'+' => i64::try_from(size).ok().map(Value::from),
        _ => Some(size.into()),
    }
}

/// A whole float becomes an integer on its way through JSON.
fn float(text: &str) -> Option<Value> {
    let number = text
        .parse()
        .ok()
        .filter(|number: &f64| number.is_finite())?;
    let whole = (number.fract() == 0.0 && number.abs() < LEAST_EXPONENT_FORM)
        .then(|| number.to_string().parse::<i64>().ok())
        .flatten();
    Some(whole.map_or_else(|| number.into(), Value::from))
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn plain_scalars_have_the_types_of_yaml_1_1() {
        for (text, expected) in [
            ("022", json!(18)),
            ("08", json!(8)),
            ("-0x1F", json!(-31)),
            ("0o17", json!(15)),
            ("0b11", json!(3)),
            ("1_000", json!(1000)),
            ("1e3", json!(1000)),
            ("1.10", json!(1.1)),
            ("100000000000000000000000", json!(1e23)),
            ("Off", json!(false)),
            ("~", json!(null)),
            ("1:30", json!("1:30")),
            ("1.2.3", json!("1.2.3")),
            ("1e999", json!("1e999")),
            ("-inf", json!("-inf")),
            ("2027-01-08", json!("2027-01-08")),
        ] {
            let value = resolve(text.into(), None, true, Booleans::Words);
            assert_eq!(value, Ok(expected), "{text}");
        }
        let word = resolve("on".into(), None, true, Booleans::Strict);
        assert_eq!(word, Ok(json!("on")));
    }
}
