//! Recognizes the guard's refusal in the error of any client.

use super::{OF_NAMESPACES, OF_PVCS, OF_RETAIN};
use crate::domain::Key;

/// The words before `NAMESPACE/NAME` in the refusal of a deletion.
pub(super) const DELETES_PVC: &str = "this would delete the data of PVC ";
/// The words before the PV's name in the refusal of another reclaim policy.
pub(super) const TAKES_RETAIN: &str = "this would take Retain from the kept PV ";

/// What the guard has refused.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Refusal {
    /// To delete this PVC, or to part it from its volume.
    Pvc(Key),
    /// To delete this namespace.
    Namespace(String),
    /// To take Retain from a kept volume.
    Retain { pv: String },
}

impl Refusal {
    /// Returns the first refusal that a text quotes.
    pub(crate) fn find(text: &str) -> Option<Self> {
        let mut denials = text.split("ValidatingAdmissionPolicy '").skip(1);
        denials.find_map(Self::of_denial)
    }

    /// `denial` starts with the name of a policy.
    fn of_denial(denial: &str) -> Option<Self> {
        let (policy, rest) = denial.split_once('\'')?;
        let (_, message) = rest.split_once("denied request: ")?;
        let subject = |start: &str| {
            let (subject, _) = message.strip_prefix(start)?.split_once(". ")?;
            Some(subject)
        };
        let pvc = || subject(DELETES_PVC)?.split_once('/');
        match (policy, subject(TAKES_RETAIN)) {
            (OF_RETAIN, Some(pv)) => Some(Self::Retain { pv: pv.into() }),
            (OF_PVCS | OF_RETAIN, _) => {
                pvc().map(|(namespace, name)| Self::Pvc(Key::new(namespace, name)))
            }
            (OF_NAMESPACES, _) => pvc().map(|(namespace, _)| Self::Namespace(namespace.into())),
            _ => None,
        }
    }

    /// Whether keeping a volume ends it.
    pub(crate) const fn ends_with_keeping(&self) -> bool {
        matches!(self, Self::Pvc(_) | Self::Namespace(_))
    }
}
