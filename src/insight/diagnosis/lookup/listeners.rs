//! The addresses on which a container listens, according to its log and its settings.

use crate::{
    domain::{CompactSort, Container, Pod},
    insight::diagnosis::{
        Evidence,
        engine::{context::Context, signal::Signal},
        logs::digest::LISTENING,
        lookup::{
            log_tail,
            settings::{Setting, Settings},
        },
        spec::endpoints::{self, Endpoint, is_loopback},
    },
};

/// Last words in the names of directives, flags and variables that set a listening address.
const DIRECTIVES: [&str; 8] = [
    "bind",
    "bind_addr",
    "bind_address",
    "listen",
    "listen_addr",
    "listen_address",
    "listen_addresses",
    "listener",
];

/// One address that a container listens on. Either part may be unknown.
pub(crate) struct Listener {
    /// The host, if it is a loopback address.
    pub loopback: Option<String>,
    /// Whether a host is named at all.
    has_host: bool,
    pub port: Option<i32>,
    pub evidence: Evidence,
    /// The setting that it comes from, unless it comes from the log.
    pub setting: Option<Setting>,
}

/// Returns the listeners of a container, those from its log first.
pub(crate) fn of(cx: &Context<'_>, pod: &Pod, container: &Container) -> Vec<Listener> {
    let mut found = Vec::new();
    if let Some((key, digest)) = log_tail::digests(cx, pod, &container.name).last() {
        let quote = |line: &str| Signal::line(&pod.reference(), "log:app", &key, line, None);
        let mut lines: Vec<&String> = digest.listening.iter().map(|(_, line)| line).collect();
        lines.extend(&digest.announcements);
        lines.compact_sort();
        lines.dedup();
        for line in lines {
            let known = digest.listening.iter().find(|(_, known)| known == line);
            let (host, port) = announced(line);
            let port = port.or(known.map(|(port, _)| *port));
            found.extend(listener(host, port, quote(line).evidence(), None));
        }
    }
    for setting in Settings::of(cx, pod, container).iter() {
        for (host, port) in configured(setting.variable(), setting.text()) {
            found.extend(listener(host, port, setting.evidence(), Some(setting)));
        }
    }
    found
}

/// Whether a line has an address as one to listen on.
pub(crate) fn is_set_in(setting: &Setting, endpoint: &Endpoint) -> bool {
    let mut all = configured(None, setting.text()).into_iter();
    all.any(|(host, port)| {
        host.as_ref() == Some(&endpoint.host) && (port == endpoint.port || endpoint.port.is_none())
    })
}

/// Returns the ports that these containers are known to listen on, each with its evidence.
pub(crate) fn ports(
    cx: &Context<'_>,
    pod: &Pod,
    containers: &[&Container],
) -> Vec<(i32, Evidence)> {
    let mut found = log_tail::listening_ports(cx, pod, containers);
    // Without a log, the pod was not looked at, and a scan must stay cheap.
    if cx
        .input
        .logs
        .of_pod(pod.meta.namespace(), pod.meta.name())
        .next()
        .is_some()
    {
        let all = containers
            .iter()
            .flat_map(|container| of(cx, pod, container));
        found.extend(all.filter_map(|listener| Some((listener.port?, listener.evidence))));
    }
    found
}

fn listener(
    host: Option<String>,
    port: Option<i32>,
    evidence: Evidence,
    setting: Option<&Setting>,
) -> Option<Listener> {
    (host.is_some() || port.is_some()).then(|| Listener {
        has_host: host.is_some(),
        loopback: host.filter(|host| is_loopback(host)),
        port,
        evidence,
        setting: setting.cloned(),
    })
}

/// Returns the listeners that bind a port to loopback, unless another binds it to all addresses.
pub(crate) fn loopback_only(listeners: &[Listener], port: i32) -> Vec<&Listener> {
    let mut on_port: Vec<&Listener> = listeners
        .iter()
        .filter(|listener| listener.has_host && listener.port.is_none_or(|own| own == port))
        .collect();
    if on_port.iter().any(|listener| listener.loopback.is_none()) {
        on_port.clear();
    }
    on_port
}

type HostAndPort = (Option<String>, Option<i32>);

/// Reads the address from a line such as `Serving HTTP on 127.0.0.1 port 8000`.
fn announced(line: &str) -> HostAndPort {
    let lower = line.to_ascii_lowercase();
    if lower.contains("local only mode") {
        return (Some("localhost".into()), None);
    }
    let Some(at) = LISTENING.iter().find_map(|phrase| lower.find(phrase)) else {
        return (None, None);
    };
    let error_words = ["error", "fail", "cannot", "could not", "refused"];
    if error_words.iter().any(|word| lower.contains(word)) {
        return (None, None);
    }
    let endpoint = endpoints::in_text(&lower[at..]).into_iter().next();
    let port = || {
        let (_, rest) = lower[at..].split_once("port=")?;
        endpoints::port(rest.split(|c: char| !c.is_ascii_digit()).next()?)
    };
    endpoint.map_or_else(|| (None, port()), |found| (Some(found.host), found.port))
}

/// Reads the addresses from a variable, or from a line such as `listen 127.0.0.1:80;`.
fn configured(variable: Option<&str>, text: &str) -> Vec<HostAndPort> {
    let is_directive = |word: &str| {
        let word = word.to_ascii_lowercase().replace(['-', '.'], "_");
        let ends_with = |end| {
            word.strip_suffix(end)
                .is_some_and(|rest: &str| rest.is_empty() || rest.ends_with('_'))
        };
        DIRECTIVES.into_iter().any(ends_with)
    };
    let words: Vec<&str> = variable
        .into_iter()
        .chain(text.split([' ', '\t', '=', ',', '"', '\'', '{', ';']))
        .filter(|word| !word.is_empty())
        .collect();
    let directives = (0..words.len()).filter(|at| is_directive(words[*at].trim_end_matches(':')));
    let mut found = Vec::new();
    for at in directives {
        let values = words[at + 1..].iter().map_while(|word| address(word));
        let (hosts, ports): (Vec<_>, Vec<_>) = values.unzip();
        let port = ports.into_iter().flatten().next();
        let hosts: Vec<String> = hosts.into_iter().flatten().collect();
        if hosts.is_empty() {
            found.extend(port.map(|port| (None, Some(port))));
        }
        found.extend(hosts.into_iter().map(|host| (Some(host), port)));
    }
    found
}

/// Parses `80`, `:80`, `*:80`, `[::]:80`, `127.0.0.1` or `localhost:80`.
fn address(word: &str) -> Option<HostAndPort> {
    if let Some(port) = endpoints::port(word) {
        return Some((None, Some(port)));
    }
    let (host, port) = match word.rsplit_once(':') {
        Some((host, port)) if endpoints::port(port).is_some() => (host, endpoints::port(port)),
        _ => (word, None),
    };
    let host = host.trim_matches(['[', ']', '-']);
    let is_host = matches!(host, "" | "*" | "::" | "0.0.0.0") || is_loopback(host);
    (is_host && (port.is_some() || !host.is_empty())).then(|| (Some(host.to_owned()), port))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_directive_gives_hosts_and_a_port() {
        let local = |port| vec![(Some("127.0.0.1".to_owned()), port)];
        for (variable, text, expected) in [
            (None, "server { listen 8080; }", vec![(None, Some(8080))]),
            (None, "listen 127.0.0.1:80 ssl;", local(Some(80))),
            (None, "listener 1883 127.0.0.1", local(Some(1883))),
            (None, "app --bind 127.0.0.1 --verbose", local(None)),
            (Some("APP_LISTEN_ADDRESS"), "127.0.0.1:80", local(Some(80))),
            (None, "listen stats", Vec::new()),
            (None, "proxy_pass 127.0.0.1:80", Vec::new()),
        ] {
            assert_eq!(configured(variable, text), expected, "{text}");
        }
    }
}
