//! The one decision on what a change needs before it is made.

use super::summary::{Count, Route, Summary};
use crate::gate::{DataAtRisk, Tier};

/// The override of the backup rule for a change whose objects are not known.
const OVERRIDE: &str = "delete without a backup";

/// What a change needs before it is made.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Needs {
    /// Whether the console's glass must be open.
    pub glass: bool,
    /// Whether a person must confirm it.
    pub confirmation: bool,
    /// The text that confirms it; empty if there is none.
    pub typed: String,
    /// What that text is, unless it explains itself.
    pub typed_hint: &'static str,
    /// Whether that text overrides the backup rule.
    pub is_override: bool,
    /// Whether its confirmation may approve such commands for the future.
    pub can_be_approved: bool,
    /// The seconds for which it must be shown before it can be confirmed.
    pub cool_down: i64,
}

impl Needs {
    pub(super) fn of(change: &Summary) -> Self {
        let is_override = change.volumes.needs_override();
        let can_be_approved = !change.volumes.reaches_data() && !change.is_uncertain;
        let is_batch = change.targets.len() > 1 && change.count != Count::Nothing;
        let (typed, typed_hint) = typed_text(change, is_batch);
        let cools_down = is_override
            || change.tier == Tier::Catastrophe
            || is_batch && change.tier > Tier::Nudge;
        let (typed, typed_hint, cools_down) = if change.takes_yes && !is_override {
            (String::new(), "", false)
        } else {
            (typed, typed_hint, cools_down)
        };
        Self {
            glass: match change.route {
                _ if change.is_routine => false,
                Route::Request | Route::Checkout => change.tier > Tier::Nudge,
                Route::Command => !change.is_read_only,
                Route::Push => change.tier > Tier::Disrupt,
                Route::Reveal => true,
            },
            confirmation: !(change.is_approved && can_be_approved),
            typed,
            typed_hint,
            is_override,
            can_be_approved,
            cool_down: if cools_down {
                change.cool_down_seconds
            } else {
                0
            },
        }
    }
}

/// Returns the text to type, and a hint on what it is.
fn typed_text(change: &Summary, is_batch: bool) -> (String, &'static str) {
    let word = || (change.word.clone(), "the confirmation word");
    let Some((first, others)) = change.targets.split_first() else {
        return if change.volumes.needs_override() {
            (OVERRIDE.into(), "")
        } else {
            word()
        };
    };
    let name = &first.called;
    let targets = change.targets.len();
    let names = match others.len() {
        0 => name.clone(),
        more => format!("{name} and {more} more"),
    };
    match change.volumes.unsaved() {
        DataAtRisk::Nothing => {}
        DataAtRisk::Stays => return (format!("delete {names} without a backup"), ""),
        DataAtRisk::Lost => return (format!("lose the data of {names}"), ""),
    }
    match (change.tier, change.count, is_batch) {
        (Tier::Observe | Tier::Nudge, ..) | (Tier::Disrupt, _, false) => word(),
        (Tier::Destroy | Tier::Catastrophe, _, false) => (name.clone(), "its name"),
        (Tier::Disrupt | Tier::Destroy, Count::RecreatedPods, true) => {
            (format!("{targets} pods"), "the number of pods")
        }

        (_, Count::Evicted(pods), true) => (
            format!("{name} {pods}"),
            "the first name and the evicted pod count",
        ),

        (_, _, true) => (format!("{name} {targets}"), "the first name and count"),
    }
}
