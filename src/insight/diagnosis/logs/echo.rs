//! Tells a record's error from the request and the settings that the record repeats.

use std::{borrow::Cow, ops::Range};

use super::{line, nested};

/// Fields that repeat what a program was asked to do.
const REQUESTS: [&str; 20] = [
    "args",
    "call",
    "headers",
    "options",
    "opts",
    "parameters",
    "params",
    "payload",
    "query",
    "referrer",
    "req",
    "request",
    "settings",
    "sql",
    "statement",
    "stdindata",
    "user_agent",
    "volume_capabilities",
    "volume_capability",
    "volume_context",
];
/// Fields that repeat settings if they are structured. A string there names the file that failed.
const SETTINGS: [&str; 4] = ["config", "configuration", "env", "spec"];

/// Returns a text with spaces in place of the echoed values, so that positions in it stay the same.
pub(crate) fn without_echoes(text: &str) -> Cow<'_, str> {
    let mut plain = Cow::from(text);
    let mut done = 0;
    for at in memchr::memchr2_iter(b':', b'=', text.as_bytes()) {
        if at >= done
            && let Some(value) = echo_after(text, at)
        {
            done = value.end;
            let blank = " ".repeat(value.len());
            plain.to_mut().replace_range(value, &blank);
        }
    }
    plain
}

/// Like [`without_echoes`], and also blanks the name of the logger, which is no part of the message.
fn matchable(text: &str) -> Cow<'_, str> {
    let mut plain = without_echoes(text);
    if let Some(name) = line::logger(text) {
        let blank = " ".repeat(name.len());
        plain.to_mut().replace_range(name, &blank);
    }
    plain
}

/// Returns a text for a reader, with `…` in place of each long echo and of each embedded JSON object
/// that holds no error.
pub(crate) fn without_payloads(text: &str) -> String {
    const LONG: usize = 60;
    let mut short = String::new();
    let mut done = 0;
    for at in memchr::memchr2_iter(b':', b'=', text.as_bytes()) {
        if at >= done
            && let Some(value) = echo_after(text, at).or_else(|| object_after(text, at))
            && value.len() > LONG
        {
            short.extend([&text[done..value.start], "…"]);
            done = value.end;
        }
    }
    short + &text[done..]
}

/// Returns the place of a JSON object after a `:` or `=`, unless it holds an error.
fn object_after(text: &str, separator: usize) -> Option<Range<usize>> {
    let value = text[separator + 1..].trim_start();
    if !value.starts_with("{\"") {
        return None;
    }
    let start = text.len() - value.len();
    let object = &value[..bracketed(value)];
    let keys = ["err", "message", "msg", "reason", "detail", "status"];
    let has_error = line::has_error_word(object) || keys.iter().any(|key| object.contains(key));
    (!has_error).then_some(start..start + object.len())
}

/// Returns the texts on which patterns are tried in turn: a record's first line, the whole record,
/// and the decoded message of a JSON record.
pub(crate) fn readings<'t>(first: &'t str, rest: &'t str) -> impl Iterator<Item = Cow<'t, str>> {
    let whole = std::iter::once_with(move || (!rest.is_empty()).then(|| format!("{first}{rest}")));
    let decoded = std::iter::once_with(move || {
        let is_escaped = first.starts_with('{') && first.contains("\\\"");
        let wrapped = nested::record(first).map(|record| record.line());
        wrapped.or_else(|| is_escaped.then(|| line::message(first)))
    });
    let others = whole.chain(decoded).flatten();
    let others = others.map(|text| matchable(&text).into_owned().into());
    std::iter::once(matchable(first)).chain(others)
}

/// Returns where a stack trace or a long echo begins after the position `from`.
pub(crate) fn error_end(text: &str, from: usize) -> Option<usize> {
    const LONG_ECHO: usize = 400;
    let rest = text.get(from..)?;
    let traces = ["\n    at ", "\\n    at "].map(|frame| Some(from + rest.find(frame)?));
    let separators = memchr::memchr2_iter(b':', b'=', rest.as_bytes());
    let mut echoes = separators.filter_map(|at| echo_after(text, from + at));
    let echo = echoes.find(|value| value.len() > LONG_ECHO);
    traces
        .into_iter()
        .flatten()
        .chain(echo.map(|value| value.start))
        .min()
}

/// Returns the place of the value after a `:` or `=`, if it is an echo.
fn echo_after(text: &str, separator: usize) -> Option<Range<usize>> {
    let value = text[separator + 1..].trim_start_matches([' ', '&']);
    let value = value.strip_prefix("map").unwrap_or(value);
    if !value.starts_with(['{', '[', '"', '\\']) {
        return None;
    }
    let before = text[..separator].trim_end_matches(['"', '\\']);
    let lead = before.trim_end_matches(|c: char| c.is_ascii_alphanumeric() || "._".contains(c));
    let key = &before[lead.len()..];
    let is_among = |keys: &[&str]| keys.iter().any(|known| known.eq_ignore_ascii_case(key));
    let is_structured = value.starts_with(['{', '[']);
    if !(is_among(&REQUESTS) || is_structured && is_among(&SETTINGS)) {
        return None;
    }
    let length = if is_structured {
        bracketed(value)
    } else {
        quoted(value)?
    };
    // In a sentence, such as `invalid options: [...]`, the value may be the error itself.
    let is_field =
        before.len() < separator || text[separator..].starts_with('=') || lead.ends_with(", ");
    let has_error = || {
        ["\"error", "\"message"]
            .iter()
            .any(|key| value[..length].contains(key))
    };
    let start = text.len() - value.len();
    (is_field || value.starts_with('{') && !has_error()).then_some(start..start + length)
}

/// Returns the length of an object or a list. One that was cut off takes the rest of the text.
fn bracketed(value: &str) -> usize {
    let mut depth = 0;
    let end = value.bytes().position(|byte| {
        depth += i32::from(matches!(byte, b'{' | b'[')) - i32::from(matches!(byte, b'}' | b']'));
        depth == 0
    });
    end.map_or(value.len(), |end| end + 1)
}

/// Returns the length of a string, whose own quotation marks may be escaped.
fn quoted(value: &str) -> Option<usize> {
    let inner = value.trim_start_matches('\\').strip_prefix('"')?;
    let mark = &value[..value.len() - inner.len()];
    let mut ends = inner.match_indices(mark);
    let (end, _) = ends.find(|(at, _)| !inner[..*at].ends_with('\\'))?;
    Some(end + 2 * mark.len())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn requests_and_settings_are_blanked() {
        for text in [
            r#"{"request":{"a":[{"b":"echo"}]},"error":"reason"}"#,
            r#"{"message":"reason {\"config\":{\"codes\":{\"401\":\"echo"#,
            r#"level=error query="say \"é\" echo" err="reason""#,
            r#"reason, client: 10.0.0.1, request: "GET /echo HTTP/1.1""#,
            "CreateVolume req: &{Name:echo} failed: reason",
        ] {
            let plain = without_echoes(text);
            assert!(!plain.contains("echo"), "{plain}");
            assert_eq!(plain.find("reason"), text.find("reason"));
        }
    }

    #[test]
    fn an_error_about_a_request_or_a_setting_stays() {
        for text in [
            "invalid configuration: [no server, no user]",
            r#"bad request: {"message":"name is too long"}"#,
            r#"{"share.options":[{"message":"unknown"}]}"#,
            r#"{"msg":"cannot parse","config":"/etc/app.yaml"}"#,
        ] {
            assert_eq!(without_echoes(text), text);
        }
    }

    #[test]
    fn patterns_do_not_see_the_logger() {
        for text in [
            "2026-03-01 10:00:00 shop.config ERROR : no theme",
            "2026-03-01 10:00:00,123 - config - ERROR - no theme",
            "ERROR:shop.config:no theme",
            "10:00:00 ERROR [shop.config] no theme",
            r#"{"logger":"config","level":"error","msg":"no theme"}"#,
            r#"logger=config level=error msg="no theme""#,
        ] {
            let plain = matchable(text);
            assert!(!plain.contains("config"), "{plain}");
            assert_eq!(plain.find("no theme"), text.find("no theme"));
        }
        for text in ["Configuration ERROR: no port", "ERROR config.yaml: no port"] {
            assert_eq!(matchable(text), text);
        }
    }

    #[test]
    fn a_reader_gets_no_payload_unless_it_holds_the_error() {
        let filler = "x".repeat(80);
        let payload = format!(r#"bad MTU: Input: {{"dir":"{filler}"}}, giving up"#);
        assert_eq!(without_payloads(&payload), "bad MTU: Input: …, giving up");
        let answer = format!(r#"bad request: {{"message":"{filler}"}}"#);
        assert_eq!(without_payloads(&answer), answer);
    }

    #[test]
    fn an_error_ends_before_its_trace_or_a_long_echo() {
        let echo = |length| format!("failed request=[{}]", "x".repeat(length));
        assert_eq!(error_end("failed\n    at f (a.js:1)", 6), Some(6));
        assert_eq!(error_end(&echo(500), 6), Some(15));
        assert_eq!(error_end(&echo(5), 6), None);
    }

    proptest::proptest! {
        #[test]
        fn positions_never_move(text in r#"(request|config|map|é|[:=\\"{}\[\] ,&]){0,24}"#) {
            proptest::prop_assert_eq!(without_echoes(&text).len(), text.len());
        }
    }
}
