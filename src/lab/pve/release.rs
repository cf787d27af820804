//! The simulated Proxmox VE versions and the differences between their APIs.

use serde_json::{Value, json};

/// A version of Proxmox VE.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Release {
    /// 8.1. Error messages appear only in the status line, and many fields are missing.
    Eight,
    /// 9.1.
    #[default]
    Nine,
}

impl std::str::FromStr for Release {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        match text {
            "8" => Ok(Self::Eight),
            "9" => Ok(Self::Nine),
            other => Err(format!(
                "Proxmox VE `{other}` is not simulated: expected 8 or 9"
            )),
        }
    }
}

impl Release {
    /// Returns the response for `/version`.
    pub(super) fn version(self) -> Value {
        match self {
            Self::Eight => {
                json!({"version": "8.1.4", "release": "8.1", "repoid": "ec5affc9e41f1d79"})
            }
            Self::Nine => {
                json!({"version": "9.1.2", "release": "9.1", "repoid": "9d436f37a0ac4172"})
            }
        }
    }

    pub(super) const fn is_nine(self) -> bool {
        matches!(self, Self::Nine)
    }

    /// Returns the privilege needed to query a VM's guest agent.
    pub(super) const fn agent_privilege(self) -> &'static str {
        match self {
            Self::Eight => "VM.Monitor",
            Self::Nine => "VM.GuestAgent.Audit",
        }
    }
}
