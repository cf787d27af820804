//! Reads the HTTP status of a line of an access log.

const METHODS: [&str; 9] = [
    "GET", "POST", "PUT", "DELETE", "HEAD", "PATCH", "OPTIONS", "CONNECT", "TRACE",
];
/// Names of the status in JSON and logfmt, in lower case.
const STATUS_KEYS: [&str; 7] = [
    "status",
    "status_code",
    "statuscode",
    "status-code",
    "response_code",
    "http_code",
    "downstreamstatus",
];

/// Returns the status with which a server answered the request that a line records. The status
/// that a client quotes in its error is not one.
pub(crate) fn status(line: &str) -> Option<u16> {
    let bytes = line.as_bytes();
    let mut at = 0;
    while at < bytes.len() {
        let digits = bytes[at..]
            .iter()
            .take_while(|b| b.is_ascii_digit())
            .count();
        if digits == 3
            && matches!(bytes[at], b'1'..=b'5')
            && is_status(&line[..at], &line[at + digits..])
        {
            return line[at..at + digits].parse().ok();
        }
        at += digits + 1;
    }
    None
}

/// Whether a line has a request's path, as that of an access log does.
pub(super) fn names_request(line: &str) -> bool {
    let is_path = |word: &str| word.starts_with('/') && !word.starts_with("//");
    line.split([' ', '"', '=']).any(is_path)
}

/// Returns the part of a plain line before a quoted request, whose words a client chose.
pub(super) fn before_request(line: &str) -> &str {
    match line.split_once(" \"") {
        Some((before, rest))
            if !line.starts_with('{')
                && rest
                    .split_once(' ')
                    .is_some_and(|(word, _)| METHODS.contains(&word)) =>
        {
            before
        }
        _ => line,
    }
}

/// Whether the number between two parts of a line is a status.
fn is_status(before: &str, after: &str) -> bool {
    if after.starts_with(|c: char| c.is_ascii_alphabetic() || matches!(c, '.' | '/' | ':')) {
        return false;
    }
    if is_status_key(before) {
        return true;
    }
    let Some(before) = before.strip_suffix(' ') else {
        return false;
    };
    let mut words = before.rsplit(' ').filter(|word| *word != "-");
    let last = words.next().unwrap_or_default();
    let earlier = words.next();
    let is_method = |word: &str| METHODS.contains(&word.trim_start_matches(['"', '[']));
    // `"GET /path HTTP/1.1" 200`
    let common = last.starts_with("HTTP/") && last.ends_with('"') && words.next().is_some();
    // `GET /path 200`, also with an arrow
    let short = last.starts_with('/') && earlier.is_some_and(is_method)
        || last == "->"
            && before.split(' ').rev().nth(2).is_some_and(is_method)
            && earlier.is_some_and(|path| path.starts_with('/'));
    // HAProxy's five timers: `0/0/1/2/3 200`
    let is_timer = |part: &str| part.parse::<i32>().is_ok();
    let haproxy = last.split('/').all(is_timer) && last.split('/').count() == 5;
    // Gin: `| 200 | 1ms | 10.0.0.1 | GET "/path"`
    let gin = last == "|" && after.starts_with(" |") && after.split(' ').any(is_method);
    common || short || haproxy || gin
}

/// Whether a text ends with `"status": ` or `status=`.
fn is_status_key(before: &str) -> bool {
    let assigned = before.trim_end_matches([' ', '"']);
    let key = assigned
        .strip_suffix("\":")
        .or_else(|| assigned.strip_suffix('='));
    let name = key.and_then(|key| key.rsplit([' ', '"', '.', ',']).next());
    name.is_some_and(|name| STATUS_KEYS.iter().any(|key| key.eq_ignore_ascii_case(name)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_status_is_found_in_common_formats() {
        for line in [
            r#"10.244.0.1 - - [01/Mar/2026:10:00:00 +0000] "GET /a/200 HTTP/1.1" 503 157 "-" "curl""#,
            r#"127.0.0.1 - - [01/Mar/2026 10:00:00] "POST / HTTP/1.0" 503 -"#,
            r#"INFO:     10.0.0.1:412 - "GET / HTTP/1.1" 503 Service Unavailable"#,
            r#"10.0.0.1:412 [01/Mar/2026:10:00:00.123] web app/<NOSRV> 0/-1/-1/-1/0 503 217 - - SC-- 1/1/0/0/0 0/0 "GET / HTTP/1.1""#,
            r#"{"took":200,"method":"GET","status": 503}"#,
            r#"{"http.resp.status":"503"}"#,
            "method=GET path=/ status=503 took=200ms",
            r#"[GIN] 2026/03/01 - 10:00:00 | 503 |  1.2ms | 10.0.0.1 | GET "/""#,
            "GET /orders 503 12.1 ms - 148",
            "GET /orders -> 503",
        ] {
            assert_eq!(status(line), Some(503), "{line}");
        }
    }

    #[test]
    fn other_numbers_are_no_status() {
        for line in [
            "wget: server returned error: HTTP/1.1 404 Not Found",
            "curl: (22) The requested URL returned error: 503",
            "copied 500 files é 404",
            "exit_status=137",
        ] {
            assert_eq!(status(line), None, "{line}");
        }
    }
}
