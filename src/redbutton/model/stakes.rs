//! The stakes of each kind of change: what it puts at risk whatever its targets, and the way back.

/// What a kind of change can lose, and how it is undone.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Stakes {
    pub(in crate::redbutton) loss: Loss,
    /// `None` if no way back is known.
    pub(in crate::redbutton) undo: Option<&'static str>,
}

/// What a kind of change can lose, apart from what its plan finds.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::redbutton) enum Loss {
    Nothing,
    Of(&'static str),
    Unknown,
}

impl Stakes {
    pub(in crate::redbutton) const UNKNOWN: Self = Self {
        loss: Loss::Unknown,
        undo: None,
    };

    /// A push that is not forced. What its syncs delete is in its impact.
    pub(in crate::redbutton) const PUSH: Self =
        Self::deletes_nothing("revert the commit, and push again");

    pub(in crate::redbutton) const fn deletes_nothing(undo: &'static str) -> Self {
        Self {
            loss: Loss::Nothing,
            undo: Some(undo),
        }
    }

    pub(in crate::redbutton) const fn risks(loss: &'static str, undo: &'static str) -> Self {
        Self {
            loss: Loss::Of(loss),
            undo: Some(undo),
        }
    }
}

pub(in crate::redbutton) const IRREVERSIBLE: &str = "not possible";
pub(in crate::redbutton) const POD_STATE: &str = "what the pods hold in memory and in emptyDir";
pub(in crate::redbutton) const UNWRITTEN: &str = "what the guest has not written to disk";
pub(in crate::redbutton) const RECREATE: &str =
    "create it again from its manifest, if you have one";
