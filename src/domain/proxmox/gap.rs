//! The parts of a Proxmox VE installation that could not be read.

use std::fmt;

use serde::{Deserialize, Serialize};

use crate::domain::{PveState, PveStorage, Text};

/// Something that is not known of an installation. A capture stores it as its sentence.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(into = "String", from = "String")]
pub enum PveGap {
    /// These parts of the first round of details have not arrived.
    StillReading(Text),
    /// The requests for these parts failed.
    Failed { parts: Text, reason: Text },
    /// The recent tasks of a host could not be listed.
    Tasks { node: Text, reason: Text },
    /// A host is offline, so the state of its guests is unknown.
    OfflineHost { node: Text, guests: usize },
    /// A storage is offline, for the reason that Proxmox VE gives.
    OfflineStorage {
        name: Text,
        node: Text,
        reason: Text,
    },
    /// A sentence in a capture that has none of the other forms.
    Other(Text),
}

impl fmt::Display for PveGap {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::StillReading(parts) => write!(f, "still reading {parts}"),
            Self::Failed { parts, reason } => write!(f, "{parts} could not be read: {reason}"),
            Self::Tasks { node, reason } => {
                write!(f, "the tasks of {node} could not be listed: {reason}")
            }
            Self::OfflineHost { node, guests } => {
                write!(
                    f,
                    "{node} is offline: the state of its {guests} guests is unknown"
                )
            }
            Self::OfflineStorage { name, node, reason } => {
                write!(f, "storage {name} is offline on {node}: {reason}")
            }
            Self::Other(sentence) => f.write_str(sentence),
        }
    }
}

impl From<PveGap> for String {
    fn from(gap: PveGap) -> Self {
        gap.to_string()
    }
}

impl From<String> for PveGap {
    fn from(sentence: String) -> Self {
        Self::parse(&sentence).unwrap_or_else(|| Self::Other(sentence.into()))
    }
}

impl PveGap {
    /// Parses a sentence of a capture.
    fn parse(sentence: &str) -> Option<Self> {
        if let Some(parts) = sentence.strip_prefix("still reading ") {
            return Some(Self::StillReading(parts.into()));
        }
        let (subject, reason) = sentence.split_once(": ")?;
        let words: Vec<&str> = subject.split(' ').collect();
        Some(match words[..] {
            ["the", "tasks", "of", node, "could", "not", "be", "listed"] => Self::Tasks {
                node: node.into(),
                reason: reason.into(),
            },
            ["storage", name, "is", "offline", "on", node] => Self::OfflineStorage {
                name: name.into(),
                node: node.into(),
                reason: reason.into(),
            },
            [node, "is", "offline"] => {
                let guests = reason.strip_prefix("the state of its ")?;
                Self::OfflineHost {
                    node: node.into(),
                    guests: guests.strip_suffix(" guests is unknown")?.parse().ok()?,
                }
            }
            _ => Self::Failed {
                parts: subject.strip_suffix(" could not be read")?.into(),
                reason: reason.into(),
            },
        })
    }

    const fn is_offline(&self) -> bool {
        matches!(self, Self::OfflineHost { .. } | Self::OfflineStorage { .. })
    }
}

impl PveState {
    /// Whether the first round of details has been read or has failed.
    pub fn is_complete(&self) -> bool {
        !self
            .gaps
            .iter()
            .any(|gap| matches!(gap, PveGap::StillReading(_)))
    }

    /// The parts that the server has failed to return, or has not returned yet, each with the
    /// reason. What it reports as offline is an incident instead.
    pub(crate) fn unread(&self) -> Vec<String> {
        let unread = self.gaps.iter().filter(|gap| !gap.is_offline());
        unread.map(ToString::to_string).collect()
    }

    /// Marks what was still being read as unread for good, because the state was stored.
    pub(crate) fn stop_reading(&mut self) {
        for gap in &mut self.gaps {
            if let PveGap::StillReading(parts) = gap {
                *gap = PveGap::Failed {
                    parts: parts.clone(),
                    reason: "no response before the capture was made".into(),
                };
            }
        }
    }

    /// The reason that Proxmox VE gives for not activating a storage.
    pub(crate) fn offline_reason(&self, storage: &PveStorage) -> Option<&str> {
        self.gaps.iter().find_map(|gap| match gap {
            PveGap::OfflineStorage { name, node, reason }
                if *name == storage.name && *node == storage.node =>
            {
                Some(&**reason)
            }
            _ => None,
        })
    }

    /// Why some tasks of a host may be missing from the lists.
    pub(crate) fn hidden_tasks(&self, host: &str) -> Option<&str> {
        let mut missing = self.missing.iter();
        if missing.any(|missing| missing.privilege == "Sys.Audit") {
            return Some("other users' tasks are hidden without Sys.Audit");
        }
        self.gaps.iter().find_map(|gap| match gap {
            PveGap::Tasks { node, reason } if **node == *host => Some(&**reason),
            _ => None,
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_capture_keeps_each_gap_as_its_sentence() {
        let node = || Text::from("pve1");
        let reason = || Text::from("error: storage b is offline on pve2: busy");
        for gap in [
            PveGap::StillReading("the content of storage a".into()),
            PveGap::Failed {
                parts: "storage a".into(),
                reason: reason(),
            },
            PveGap::Tasks {
                node: node(),
                reason: reason(),
            },
            PveGap::OfflineHost {
                node: node(),
                guests: 2,
            },
            PveGap::OfflineStorage {
                name: "a".into(),
                node: node(),
                reason: reason(),
            },
            PveGap::Other("pve1 is offline: in other words".into()),
            PveGap::Other("no colon".into()),
        ] {
            let stored = serde_json::to_value(&gap).unwrap();
            assert_eq!(stored, gap.to_string());
            assert_eq!(serde_json::from_value::<PveGap>(stored).unwrap(), gap);
        }
    }
}
