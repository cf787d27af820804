//! The stakes of each kind of change: what it loses whatever its targets, and the way back.

/// What a kind of change loses, and how it is undone. The texts are sentences.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Stakes {
    pub(in crate::gate) loss: Loss,
    pub(in crate::gate) undo: &'static str,
    /// The way back where a guided operation finds that it replaces something, and raises its tier.
    pub(in crate::gate) undo_if_raised: Option<&'static str>,
}

/// What a kind of change loses, apart from what its plan finds.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::gate) enum Loss {
    Nothing,
    Of(&'static str),
    /// Its impact lines say it.
    InImpact,
    /// Nothing now, but it removes a protection of data.
    Later,
    Unknown,
}

impl Stakes {
    pub(in crate::gate) const UNKNOWN: Self = Self::new(Loss::Unknown, "no way back is known");
    /// A push that is not forced. What its syncs delete is in its impact.
    pub(in crate::gate) const PUSH: Self =
        Self::deletes_nothing("revert the commit, and push again");

    pub(in crate::gate) const fn new(loss: Loss, undo: &'static str) -> Self {
        Self {
            loss,
            undo,
            undo_if_raised: None,
        }
    }

    pub(in crate::gate) const fn deletes_nothing(undo: &'static str) -> Self {
        Self::new(Loss::Nothing, undo)
    }

    pub(in crate::gate) const fn risks(loss: &'static str, undo: &'static str) -> Self {
        Self::new(Loss::Of(loss), undo)
    }

    pub(in crate::gate) const fn in_impact(undo: &'static str) -> Self {
        Self::new(Loss::InImpact, undo)
    }

    pub(in crate::gate) const fn if_raised(mut self, undo: &'static str) -> Self {
        self.undo_if_raised = Some(undo);
        self
    }
}

pub(in crate::gate) const IRREVERSIBLE: &str = "this cannot be undone";

pub(in crate::gate) const GUEST_STATE: &str =
    "unsaved work in its programs is lost; persistent disks stay";
pub(in crate::gate) const REBOOTS: &str = "nothing needs undoing: it comes back by itself";
pub(in crate::gate) const RECREATE: &str =
    "create it again from its manifest, which this does not save";
pub(in crate::gate) const SWAP_BACK: &str =
    "open the menu of the earlier PV, and bring that volume back";
