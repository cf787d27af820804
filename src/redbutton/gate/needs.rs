//! The one decision on what a change needs before it is made. Actions, typed commands and pushes all
//! ask here.

use crate::{
    domain::Time,
    redbutton::{ChangePlan, GateError, model::data_effect::DataEffect},
};

/// The override of the backup rule for a change whose objects are not known.
pub(in crate::redbutton) const OVERRIDE: &str = "delete without a backup";

/// What a change needs before it is made.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Needs {
    /// Whether a person must confirm it.
    pub confirmation: bool,
    /// The text to type; empty if there is none.
    pub typed: String,
    /// Whether that text overrides the backup rule.
    pub is_override: bool,
    /// Whether its confirmation may approve such commands for the future.
    pub can_be_approved: bool,
    /// The seconds for which it must be shown before it can be confirmed.
    pub cool_down: i64,
}

impl Needs {
    /// Decides what a change with this effect needs. An approval covers it only if it reaches no data.
    /// `word` is typed if the effect itself asks for no text.
    pub(in crate::redbutton) fn of(effect: &ChangePlan, is_approved: bool, word: String) -> Self {
        let data = DataEffect::of(effect);
        let typed = if !effect.targets.is_empty() {
            effect.typed()
        } else if data.needs_override() {
            OVERRIDE.to_owned()
        } else {
            String::new()
        };
        Self {
            confirmation: !is_approved || data.reaches_data(),
            typed: if typed.is_empty() { word } else { typed },
            is_override: data.needs_override(),
            can_be_approved: !data.reaches_data(),
            cool_down: effect.cool_down(),
        }
    }

    /// Returns the reason why an answer does not confirm a change that is shown since `shown`, if any.
    pub(in crate::redbutton) fn objection(
        &self,
        typed: &str,
        shown: Time,
        now: Time,
    ) -> Option<GateError> {
        let cooling = self.cool_down - now.duration_since(shown).as_secs();
        if cooling > 0 {
            return Some(GateError::CoolDown(cooling));
        }
        (typed != self.typed).then(|| GateError::Typed(self.typed.clone()))
    }
}
