//! Port-forward commands of `oc`, `kubectl` and `virtctl`, taken apart so that they can run in the
//! background on loopback.

use std::{
    fmt,
    net::{IpAddr, Ipv4Addr},
    str::FromStr,
};

use super::{
    Word,
    catalog::{find_tool, invocation::Call},
    words::base_name,
};
use crate::domain::{CompactSort, Kind, ObjectRef};

const VERB: &str = "port-forward";
const LOOPBACK: IpAddr = IpAddr::V4(Ipv4Addr::LOCALHOST);

/// A port-forward that cannot be started.
#[derive(Debug, PartialEq, Eq, thiserror::Error)]
pub(crate) enum PortForwardError {
    #[error("--address {0} is refused: port-forwards listen on loopback only, such as 127.0.0.1")]
    Address(String),
    #[error("invalid port `{0}`: expected [LOCAL:]REMOTE, such as 8080:80")]
    Port(String),
    #[error("a port-forward needs a target and a port, such as svc/NAME 8080:80")]
    Incomplete,
    #[error("cannot forward to {0}: select a pod, a workload, a Service or a VM")]
    Kind(String),
}

/// One `[PROTOCOL/][LOCAL:]REMOTE` argument.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct PortMapping {
    /// `tcp/` or `udp/`, which only `virtctl` accepts; usually empty.
    protocol: &'static str,
    /// The local port; `None` if any will do.
    pub local: Option<u16>,
    /// The number or the name of the remote port.
    pub remote: String,
}

impl FromStr for PortMapping {
    type Err = PortForwardError;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let invalid = || PortForwardError::Port(text.into());
        let mut protocols = ["tcp/", "udp/"].into_iter();
        let protocol = protocols.find(|prefix| text.starts_with(prefix));
        let protocol = protocol.unwrap_or_default();
        let ports = &text[protocol.len()..];
        let (local, remote) = match ports.split_once(':') {
            Some(("", remote)) => (None, remote),
            Some((local, remote)) => (Some(local.parse::<u16>().map_err(|_| invalid())?), remote),
            None => (ports.parse().ok(), ports),
        };
        let is_name = remote.contains(|c: char| c.is_ascii_lowercase())
            && !remote.starts_with('-')
            && remote
                .chars()
                .all(|c| c.is_ascii_alphanumeric() || c == '-');
        if !is_name && !remote.parse::<u16>().is_ok_and(|port| port > 0) {
            return Err(invalid());
        }
        Ok(Self {
            protocol,
            local: local.filter(|port| *port > 0),
            remote: remote.into(),
        })
    }
}

impl fmt::Display for PortMapping {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let local = self.local.map(|port| port.to_string()).unwrap_or_default();
        write!(f, "{}{local}:{}", self.protocol, self.remote)
    }
}

/// A port-forward command that listens on loopback only.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct PortForward {
    /// The programs that can run it, in order of preference.
    pub programs: Vec<String>,
    /// Flags and their values, without `--address`.
    options: Vec<String>,
    addresses: Vec<IpAddr>,
    /// The target as the tool takes it: `svc/NAME`.
    target: String,
    namespace: Option<String>,
    /// The value of `--context`.
    pub context: Option<String>,
    pub ports: Vec<PortMapping>,
}

impl PortForward {
    /// Creates a forward to an object, without ports.
    pub(crate) fn to_object(object: &ObjectRef) -> Result<Self, PortForwardError> {
        let programs: &[&str] = match &*object.kind {
            "Pod"
            | "Service"
            | "Deployment"
            | "ReplicaSet"
            | "StatefulSet"
            | "DaemonSet"
            | "Job"
            | "ReplicationController" => &["oc", "kubectl"],
            "DeploymentConfig" => &["oc"],
            "VirtualMachine" | "VirtualMachineInstance" => &["virtctl"],
            _ => return Err(PortForwardError::Kind(object.short())),
        };
        let kind = Kind::parse(&object.kind)
            .map_or_else(|| object.kind.to_lowercase(), |kind| kind.short().into());
        Ok(Self {
            programs: programs.iter().map(|name| (*name).into()).collect(),
            options: vec![format!("--namespace={}", object.key.namespace)],
            addresses: vec![LOOPBACK],
            target: format!("{kind}/{}", object.key.name),
            namespace: Some(object.key.namespace.to_string()),
            context: None,
            ports: Vec::new(),
        })
    }

    /// Parses a line without shell syntax. Returns `None` if it is not a port-forward that listens.
    pub(crate) fn from_line(line: &str) -> Option<Result<Self, PortForwardError>> {
        let words = shlex::split(line)?;
        let (program, arguments) = words.split_first()?;
        let name = base_name(program);
        let tool = find_tool(name)?;
        if name != "virtctl" && !super::is_kubectl(name) {
            return None;
        }
        let arguments: Vec<Word> = arguments.iter().map(|word| Word::plain(word)).collect();
        let call = Call::parse(tool, name, &arguments);
        let mut flags = call.flags.iter();
        let listens = !flags.any(|flag| matches!(flag.name(), "-h" | "--help" | "--stdio"));
        (call.verb == VERB && listens).then(|| Self::from_call(program, &call))
    }

    fn from_call(program: &str, call: &Call<'_>) -> Result<Self, PortForwardError> {
        let mut options = Vec::<String>::new();
        let mut addresses = Vec::new();
        let mut namespace = None;
        let mut context = None;
        for flag in &call.flags {
            match flag.name() {
                "--address" => {
                    for address in flag.value().unwrap_or_default().split(',') {
                        addresses.push(loopback(address)?);
                    }
                    continue;
                }
                "-n" | "--namespace" => namespace = flag.value(),
                "--context" => context = flag.value(),
                other => namespace = other.strip_prefix("-n").or(namespace),
            }
            options.push(flag.text.into());
            if flag.takes_value {
                options.extend(flag.next.map(String::from));
            }
        }
        addresses.compact_sort();
        addresses.dedup();
        if addresses.is_empty() {
            addresses.push(LOOPBACK);
        }
        let [_, target, ports @ ..] = call.words.as_slice() else {
            return Err(PortForwardError::Incomplete);
        };
        // only `--` lets such a word be a target, and the rebuilt command has no `--`
        if target.starts_with('-') {
            return Err(PortForwardError::Incomplete);
        }
        let forward = Self {
            programs: vec![program.into()],
            options,
            addresses,
            target: (*target).into(),
            namespace: namespace.map(String::from),
            context: context.map(String::from),
            ports: Vec::new(),
        };
        forward.with_ports(ports.iter().copied())
    }

    /// Sets the namespace, unless the command names a namespace or a context.
    pub(crate) fn or_in_namespace(mut self, namespace: Option<&str>) -> Self {
        if self.namespace.is_none()
            && self.context.is_none()
            && let Some(namespace) = namespace
        {
            self.options.push(format!("--namespace={namespace}"));
            self.namespace = Some(namespace.into());
        }
        self
    }

    /// Sets the ports from `[LOCAL:]REMOTE` words.
    pub(crate) fn with_ports<'a>(
        self,
        words: impl Iterator<Item = &'a str>,
    ) -> Result<Self, PortForwardError> {
        let ports: Vec<PortMapping> = words.map(str::parse).collect::<Result<_, _>>()?;
        if ports.is_empty() {
            return Err(PortForwardError::Incomplete);
        }
        Ok(Self { ports, ..self })
    }

    /// The loopback addresses to listen on.
    pub(crate) fn addresses(&self) -> &[IpAddr] {
        &self.addresses
    }

    /// Returns the arguments that follow the program.
    pub(crate) fn arguments(&self) -> Vec<String> {
        let addresses: Vec<String> = self.addresses.iter().map(ToString::to_string).collect();
        let mut arguments = vec![VERB.into(), format!("--address={}", addresses.join(","))];
        arguments.extend(self.options.iter().cloned());
        arguments.push(self.target.clone());
        arguments.extend(self.ports.iter().map(ToString::to_string));
        arguments
    }
}

/// Formats the target and its ports: `svc/media/plex:32400`.
impl fmt::Display for PortForward {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (kind, name) = match self.target.split_once('/') {
            Some((kind, name)) => (format!("{kind}/"), name),
            None => (String::new(), self.target.as_str()),
        };
        let namespace = self.namespace.as_ref().map(|name| format!("{name}/"));
        write!(f, "{kind}{}{name}", namespace.unwrap_or_default())?;
        for (at, port) in self.ports.iter().enumerate() {
            write!(f, "{}{}", if at == 0 { ':' } else { ',' }, port.remote)?;
        }
        Ok(())
    }
}

pub(super) fn loopback(address: &str) -> Result<IpAddr, PortForwardError> {
    match address.parse::<IpAddr>() {
        Ok(parsed) if parsed.is_loopback() => Ok(parsed),
        _ if address == "localhost" => Ok(LOOPBACK),
        _ => Err(PortForwardError::Address(address.into())),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parse(line: &str) -> Result<PortForward, PortForwardError> {
        PortForward::from_line(line).unwrap()
    }

    #[test]
    fn a_typed_forward_keeps_its_flags_and_is_bound_to_loopback() {
        let forward = parse("oc -n media port-forward svc/plex 80 :81 9000:http --context b");
        let forward = forward.unwrap();
        assert_eq!(
            forward.arguments().join(" "),
            "port-forward --address=127.0.0.1 -n media --context b svc/plex 80:80 :81 9000:http"
        );
        assert_eq!(forward.to_string(), "svc/media/plex:80,81,http");
        assert_eq!(forward.context.as_deref(), Some("b"));
        let forward = parse("virtctl port-forward --address localhost,::1 vm/a udp/5353:53");
        assert_eq!(
            forward.unwrap().arguments().join(" "),
            "port-forward --address=127.0.0.1,::1 vm/a udp/5353:53"
        );
    }

    #[test]
    fn addresses_other_than_loopback_are_refused() {
        for flag in [
            "--address 0.0.0.0",
            "--address=::",
            "--address=",
            "--address localhost,192.0.2.1",
            "--address 127.0.0.1 --address example.com",
        ] {
            let result = parse(&format!("kubectl port-forward {flag} pod/a 80"));
            assert!(
                matches!(result, Err(PortForwardError::Address(_))),
                "{flag}"
            );
        }
        assert!(parse("kubectl port-forward -- --address=0.0.0.0 a 80").is_err());
    }

    #[test]
    fn invalid_and_missing_ports_are_errors() {
        for port in ["0", "70000", "a:80", "80:", "1:2:3", "80:-x"] {
            let result = parse(&format!("oc port-forward pod/a {port}"));
            assert_eq!(result, Err(PortForwardError::Port(port.into())));
        }
        let result = parse("oc port-forward pod/a");
        assert_eq!(result, Err(PortForwardError::Incomplete));
    }

    #[test]
    fn other_commands_are_not_forwards() {
        for line in [
            "oc get pods port-forward",
            "oc port-forward --help",
            "virtctl port-forward --stdio=true vm/a 22",
            "crictl port-forward a 80",
        ] {
            assert_eq!(PortForward::from_line(line), None, "{line}");
        }
    }
}
