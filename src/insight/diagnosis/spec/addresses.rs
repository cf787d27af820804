//! Extracts network addresses from the environment and arguments of a pod.

use crate::{
    domain::{Container, EnvValue, Key, PodSpec, Text, Workload},
    insight::diagnosis::spec::endpoints::Endpoint,
    inventory::Inventory,
};

/// Name suffixes of variables that contain a bare host name.
const HOST_SETTINGS: [&str; 6] = [
    "_HOST",
    "_HOSTNAME",
    "_ADDR",
    "_ADDRESS",
    "_SERVER",
    "_ENDPOINT",
];
/// Keywords in the names of settings whose value is not an address to connect to.
const NO_DESTINATION: [&str; 16] = [
    "LISTEN",
    "BIND",
    "ADVERTISE",
    "NO_PROXY",
    "IMAGE",
    "PUBLIC",
    "EXTERNAL",
    "ALLOWED",
    "PASSWORD",
    "SECRET",
    "TOKEN",
    "AUTH_BASIC",
    "USER",
    "VERSION",
    "TAG",
    "MODEL",
];
/// Keywords that mark an address as optional for the program.
const OPTIONAL: [&str; 14] = [
    "OTEL",
    "OTLP",
    "JAEGER",
    "ZIPKIN",
    "TRAC",
    "COLLECTOR",
    "STATSD",
    "METRIC",
    "SENTRY",
    "TELEMETRY",
    "DATADOG",
    "OPTIONAL",
    "SMTP",
    "FALLBACK",
];
/// URL schemes whose first component is not a host.
const HOSTLESS: [&str; 8] = [
    "file", "unix", "sqlite", "s3", "gs", "op", "vault", "secret",
];

/// An address that a container is configured with. Only the host and port are kept, because the
/// rest of a URL may contain a password.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Address {
    /// Container name.
    pub container: Text,
    /// The variable or flag that contains the address.
    pub setting: String,
    /// Host name.
    pub host: String,
    /// Port, if specified.
    pub port: Option<i32>,
}

impl Address {
    /// Whether programs usually work without this address, as with a tracing collector.
    pub(crate) fn is_optional(&self) -> bool {
        is_optional(&self.setting, &self.host)
    }

    pub(crate) fn endpoint(&self) -> Endpoint {
        let host = self.host.clone();
        let port = self.port;
        Endpoint { host, port }
    }

    /// Returns the path of its field in the pod spec.
    pub(crate) fn path(&self) -> String {
        let list = if self.setting.starts_with('-') {
            "args"
        } else {
            "env"
        };
        format!(
            "spec.containers[{}].{list}[{}]",
            self.container, self.setting
        )
    }

    /// Returns the Service that cluster DNS would resolve the host to for a pod in this namespace,
    /// or `None` for an external host.
    pub(crate) fn service(&self, inventory: &Inventory, namespace: &str) -> Option<Key> {
        service_of(&self.host, inventory, namespace)
    }
}

/// See [`Address::service`].
pub(crate) fn service_of(host: &str, inventory: &Inventory, namespace: &str) -> Option<Key> {
    let labels: Vec<&str> = host.trim_end_matches('.').split('.').collect();
    let is_member = |pod: &str, service: &str, namespace: &str| {
        let service = inventory.services.find(namespace, service);
        let is_headless = service.is_some_and(|service| service.cluster_ip == "None");
        is_headless && inventory.pods.find(namespace, pod).is_some()
            || stateful_set_of(pod, inventory, namespace).is_some()
    };
    match labels[..] {
        [name] => Some(Key::new(namespace, name)),
        [name, namespace, "svc", ..] | [_, name, namespace, "svc", ..] => {
            Some(Key::new(namespace, name))
        }
        // `POD.SERVICE`, of a headless Service.
        [pod, name] if is_member(pod, name, namespace) => Some(Key::new(namespace, name)),
        [pod, name, other] if is_member(pod, name, other) => Some(Key::new(other, name)),
        [name, other] => {
            let is_namespace = other == "default"
                || inventory.namespaces.find("", other).is_some()
                || inventory.services.find(other, name).is_some();
            is_namespace.then(|| Key::new(other, name))
        }
        _ => None,
    }
}

/// Returns the StatefulSet whose pods have names like this one.
pub(crate) fn stateful_set_of<'i>(
    pod: &str,
    inventory: &'i Inventory,
    namespace: &str,
) -> Option<&'i Workload> {
    let (name, ordinal) = pod.rsplit_once('-')?;
    ordinal.parse::<u32>().ok()?;
    inventory
        .stateful_sets
        .find(namespace, name)
        .map(|set| &**set)
}

/// See [`Address::is_optional`].
pub(crate) fn is_optional(setting: &str, host: &str) -> bool {
    let text = format!("{setting} {host}").to_uppercase();
    OPTIONAL.iter().any(|keyword| text.contains(keyword))
}

/// Whether a setting with this upper-case name may hold an address to connect to.
pub(crate) fn is_destination(name: &str) -> bool {
    let mut keywords = NO_DESTINATION.iter();
    !keywords.any(|word| has_excluding_keyword(name, word))
}

/// Returns the addresses of all containers in a pod spec.
pub(crate) fn in_spec(spec: &PodSpec) -> Vec<Address> {
    let mut all = Vec::new();
    for container in spec.all_containers() {
        let mut add = |setting: &str, value: &str| {
            let upper = setting.to_uppercase().replace('-', "_");
            let bare = HOST_SETTINGS.iter().any(|end| upper.ends_with(end));
            // Most settings hold no address, and searching their names is the slow part.
            if !bare && !value.contains(':') || !is_destination(&upper) {
                return;
            }
            for (host, port) in value.split([',', ' ']).filter_map(|word| parse(word, bare)) {
                all.push(Address {
                    container: container.name.clone(),
                    setting: setting.to_owned(),
                    host: host.to_owned(),
                    port: port.or_else(|| companion_port(container, setting)),
                });
            }
        };
        for variable in &container.env {
            if let EnvValue::Literal(value) = &variable.value {
                add(&variable.name, value);
            }
        }
        let args = container.command.iter().chain(&container.args);
        for (flag, value) in args.filter_map(|arg| arg.split_once('=')) {
            if flag.starts_with('-') && !flag.contains(' ') {
                add(flag, value);
            }
        }
    }
    all
}

/// Whether a setting name contains a keyword that rules it out as an address. Service addresses are
/// exempt: `USER_SERVICE_ADDR` is not a user name.
fn has_excluding_keyword(name: &str, keyword: &str) -> bool {
    let is_service_address = || {
        name.contains("SERVICE")
            || name.ends_with("_ADDR") && !matches!(keyword, "LISTEN" | "BIND" | "ADVERTISE")
    };
    name.contains(keyword) && !is_service_address()
}

/// Returns the port from the companion variable, such as `DB_PORT` for `DB_HOST`.
fn companion_port(container: &Container, setting: &str) -> Option<i32> {
    let stem = setting
        .strip_suffix("_HOST")
        .or_else(|| setting.strip_suffix("_HOSTNAME"))?;
    let companion = container
        .env
        .iter()
        .find(|variable| variable.name.strip_suffix("_PORT") == Some(stem))?;
    match &companion.value {
        EnvValue::Literal(port) => port.parse().ok(),
        _ => None,
    }
}

/// Parses the host and port of a URL or of `host:port`. If `bare` is set, also accepts a bare host.
fn parse(word: &str, bare: bool) -> Option<(&str, Option<i32>)> {
    let (is_url, rest) = match word.split_once("://") {
        Some((scheme, _)) if HOSTLESS.contains(&scheme) => return None,
        Some((_, rest)) => (true, rest.trim_start_matches('/')),
        None => (false, word),
    };
    let rest = match rest.rsplit_once('@') {
        Some((_, after)) if is_url => after,
        _ => rest,
    };
    let authority = if is_url {
        rest.split(['/', '?', ';']).next()?
    } else {
        rest
    };
    let (host, port) = match authority.split_once(':') {
        Some((host, port)) => (
            host,
            Some(port.parse::<u16>().ok().filter(|port| *port > 20)?.into()),
        ),
        None if is_url || bare => (authority, None),
        None => return None,
    };
    let is_name = host.starts_with(|c: char| c.is_ascii_lowercase())
        && host
            .bytes()
            .all(|byte| matches!(byte, b'a'..=b'z' | b'0'..=b'9' | b'-' | b'.' | b'_'));
    (is_name && !matches!(host, "localhost" | "true" | "false" | "none" | "auto"))
        .then_some((host, port))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_host_and_port_are_taken_from_a_value() {
        for (word, bare, expected) in [
            (
                "postgres://app:p@ss@db:5432/app?ssl=off",
                false,
                Some(("db", Some(5432))),
            ),
            (
                "jdbc:mysql://db.data.svc/shop",
                false,
                Some(("db.data.svc", None)),
            ),
            ("dns:///cart:7070", false, Some(("cart", Some(7070)))),
            ("cache", true, Some(("cache", None))),
            ("cache", false, None),
            ("0.0.0.0:8080", true, None),
            ("http://localhost:9000", false, None),
            ("$(POD_NAME).db:5432", true, None),
            ("s3://bucket/path", false, None),
            ("redis:7", false, None),
        ] {
            assert_eq!(parse(word, bare), expected, "{word}");
        }
    }
}
