//! Finds hosts and ports in free text: an error, a command or a line of configuration.

use std::{borrow::Cow, fmt, net::Ipv4Addr};

/// Endings of source and configuration files, which a line number may follow as a port does.
const FILE_ENDINGS: [&str; 17] = [
    "c", "cc", "cfg", "conf", "cs", "go", "ini", "java", "js", "json", "php", "py", "rb", "rs",
    "toml", "yaml", "yml",
];
/// Programs that take a bare host as their operand, and a port after it.
const TOOLS: [&str; 5] = ["nc", "ncat", "telnet", "nslookup", "getent"];
/// The port of a URL that names none.
const DEFAULT_PORTS: [(&str, i32); 7] = [
    ("http", 80),
    ("https", 443),
    ("postgres", 5432),
    ("postgresql", 5432),
    ("mysql", 3306),
    ("redis", 6379),
    ("mqtt", 1883),
];

/// A host, with its port if that is known.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Endpoint {
    pub host: String,
    pub port: Option<i32>,
}

impl Endpoint {
    pub(crate) fn is_loopback(&self) -> bool {
        is_loopback(&self.host)
    }

    pub(crate) fn ip(&self) -> Option<Ipv4Addr> {
        self.host.parse().ok()
    }
}

impl fmt::Display for Endpoint {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.port {
            Some(port) => write!(out, "{}:{port}", self.host),
            None => out.write_str(&self.host),
        }
    }
}

pub(crate) fn is_loopback(host: &str) -> bool {
    matches!(host, "localhost" | "::1") || host.starts_with("127.")
}

/// Parses a port that a server may have. Smaller numbers are versions, counts and line numbers.
pub(crate) fn port(word: &str) -> Option<i32> {
    let port = word.parse::<u16>().ok().filter(|port| *port > 20);
    port.map(i32::from)
}

pub(crate) fn is_host(word: &str) -> bool {
    let is_file = |(_, ending)| FILE_ENDINGS.contains(&ending);
    let is_name = word.starts_with(|c: char| c.is_ascii_lowercase())
        && word.chars().all(is_word_char)
        && !word.rsplit_once('.').is_some_and(is_file);
    is_name || word.parse::<Ipv4Addr>().is_ok()
}

const fn is_word_char(c: char) -> bool {
    c.is_ascii_alphanumeric() || matches!(c, '.' | '-' | '_')
}

/// A run of the characters that a host name may have, with the text on both sides.
#[derive(Clone, Copy)]
struct Word<'t> {
    before: &'t str,
    text: &'t str,
    after: &'t str,
}

fn words(text: &str) -> Vec<Word<'_>> {
    let mut found = Vec::new();
    let mut at = 0;
    while let Some(start) = text[at..].find(is_word_char).map(|start| at + start) {
        let rest = &text[start..];
        let run = &rest[..rest.find(|c| !is_word_char(c)).unwrap_or(rest.len())];
        at = start + run.len();
        found.push(Word {
            before: &text[..start],
            text: run.trim_end_matches('.'),
            after: &text[at..],
        });
    }
    found
}

/// Returns the endpoints in a text, in its order. An address in parentheses follows its name.
pub(crate) fn in_text(text: &str) -> Vec<Endpoint> {
    let text: Cow<'_, str> = if text.contains("::1") {
        text.replace("[::1]", "localhost")
            .replace(" ::1:", " localhost:")
            .into()
    } else {
        text.into()
    };
    let words = words(&text);
    let hosts = (0..words.len()).filter(|at| is_host(words[*at].text));
    let mut found: Vec<Endpoint> = hosts.filter_map(|at| endpoint_at(&words, at)).collect();
    found.dedup();
    found
}

fn endpoint_at(words: &[Word<'_>], at: usize) -> Option<Endpoint> {
    let Word {
        before,
        text,
        after,
    } = words[at];
    let endpoint = |port| {
        let host = text.to_owned();
        Some(Endpoint { host, port })
    };
    let authority = after.split(['/', ' ', '"', '\'']).next()?;
    let is_socket = before.ends_with("/dev/tcp/");
    let is_path = before.ends_with('/') && !before.ends_with("://") && !is_socket;
    if authority.contains('@') || is_path || before.ends_with(['$', '{']) {
        return None;
    }
    let next = words.get(at + 1);
    let attached = [":", "', "].iter().find_map(|separator| {
        let next = next?;
        after.strip_prefix(separator)?.strip_prefix(next.text)?;
        port(next.text)
    });
    if attached.is_some() {
        return endpoint(attached);
    }
    let url = before.rsplit([' ', '"', '\'', '=']).next()?;
    if url.contains('/')
        && let Some((scheme, user)) = url.split_once("://")
        && (user.is_empty() || user.ends_with('@'))
    {
        let mut defaults = DEFAULT_PORTS.iter();
        let default = defaults.find(|(known, _)| scheme.rsplit(':').next() == Some(known));
        // A port that is no number comes from a variable.
        if after.starts_with(':') {
            return endpoint(None);
        }
        return endpoint(default.map(|(_, port)| *port));
    }
    let is_option =
        |word: &&Word<'_>| word.text == "hosts" || !word.text.starts_with(char::is_alphabetic);
    let tool = words[..at].iter().rev().find(|word| !is_option(word));
    let is_operand = tool.is_some_and(|tool| {
        let between = &before[tool.before.len() + tool.text.len()..];
        let is_plain = |c: char| c == ' ' || is_word_char(c);
        TOOLS.contains(&tool.text) && between.chars().all(is_plain)
    });
    if is_socket || is_operand && text != "hosts" {
        return endpoint(next.and_then(|next| port(next.text)));
    }
    let port_within = |count: usize| {
        let pairs = words[at..].windows(2).take(count);
        let mut named = pairs.filter(|pair| matches!(pair[0].text, "port" | "--port" | "-p"));
        named.find_map(|pair| port(pair[1].text))
    };
    let previous = at.checked_sub(1).map_or("", |at| words[at].text);
    let is_quoted = before.ends_with(['"', '\'']);
    let is_assigned = before
        .trim_end_matches([' ', '"', '\''])
        .ends_with([':', '=']);
    let is_named = matches!(previous, "-h" | "--host") || previous == "host" && is_assigned;
    if is_named && !after.starts_with(['(', '[']) {
        endpoint(port_within(usize::MAX))
    } else if text == "localhost" || text.parse::<Ipv4Addr>().is_ok() {
        endpoint(port_within(3))
    } else if is_quoted || previous == "to" && next.is_some_and(|next| next.text == "port") {
        endpoint(Some(port_within(3)?))
    } else {
        None
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn hosts_and_ports_are_found_as_programs_write_them() {
        for (text, expected) in [
            ("dial tcp 10.0.0.7:5432: connect: refused", "10.0.0.7:5432"),
            (
                "server at \"db\" (10.0.0.7), port 5433 failed",
                "db:5433 10.0.0.7:5433",
            ),
            ("Failed to connect to api port 8080 after 1 ms", "api:8080"),
            ("HTTPConnectionPool(host='api', port=81): x", "api:81"),
            ("Connect call failed ('10.0.0.7', 80)", "10.0.0.7:80"),
            ("postgres://app:5432@db/shop", "db:5432"),
            ("proxy_pass http://wiki.docs:3000/;", "wiki.docs:3000"),
            ("redis-cli -h cache -n 2 -p 6380 ping", "cache:6380"),
            ("connect ECONNREFUSED ::1:6379", "localhost:6379"),
            ("http://api:$PORT/", "api"),
            (
                "until nc -z -w 2 cache 6379; do sleep 1; done",
                "cache:6379",
            ),
            ("nslookup db && echo >/dev/tcp/mq/5672", "db mq:5672"),
            ("nc: bad port", ""),
            ("2026-01-01T09:24:33 main.go:42 in /etc/app:31", ""),
            ("listening on port 8080", ""),
        ] {
            let found: Vec<String> = in_text(text).iter().map(Endpoint::to_string).collect();
            assert_eq!(found.join(" "), expected, "{text}");
        }
    }
}
