//! Results of probing the configured endpoints.

use serde::{Deserialize, Serialize};

use super::{Text, Time};

/// State of one endpoint with its recent history.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct ProbeState {
    /// Name in the configuration.
    pub name: Text,
    /// `host:port`.
    pub target: Text,
    /// Results, oldest first, a bounded number.
    pub history: Vec<ProbeResult>,
    /// Expiry of the server certificate, if the probe uses TLS.
    pub certificate_until: Option<Time>,
}

impl ProbeState {
    /// The newest result.
    pub fn last(&self) -> Option<&ProbeResult> {
        self.history.last()
    }
}

/// One result.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct ProbeResult {
    /// Time of the probe.
    pub at: Time,
    /// The outcome.
    pub outcome: ProbeOutcome,
}

/// The outcome of a probe.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum ProbeOutcome {
    /// Connected. Holds the latency in milliseconds.
    Open(f64),
    /// The connection was refused.
    Refused,
    /// The connection timed out.
    TimedOut,
    /// The name could not be resolved. Holds the resolver's error message.
    NoName(Text),
    /// Any other failure. Holds the system's error message.
    Failed(Text),
}

impl std::fmt::Display for ProbeOutcome {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Self::Open(milliseconds) => write!(f, "open after {milliseconds:.1} ms"),
            Self::Refused => f.write_str("connection refused"),
            Self::TimedOut => f.write_str("timed out"),
            Self::NoName(message) => write!(f, "its name cannot be resolved: {message}"),
            Self::Failed(message) => f.write_str(message),
        }
    }
}
