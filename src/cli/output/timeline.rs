//! The lines of a timeline.

use crate::{
    insight::{
        diagnosis::certainty::Certainty,
        timeline::{Suspect, TimedChange},
    },
    text::{clean, seconds},
};

pub(crate) fn change_line(change: &TimedChange) -> String {
    format!(
        "{}  {:9}  {}  {}",
        change.at.strftime("%m-%d %H:%M:%S"),
        change.kind.word(),
        clean(&change.object.short()),
        clean(&change.what)
    )
}

pub(crate) fn suspect_line(suspect: &Suspect) -> String {
    format!(
        "Suspect ({}): {}, {} before the first symptom",
        Certainty::of(suspect.confidence).as_str(),
        clean(&suspect.describe()),
        seconds(suspect.before.unsigned_abs())
    )
}
