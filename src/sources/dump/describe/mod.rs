//! Reads the text that `oc describe` and `kubectl describe` print, also as pasted in a ticket.
//!
//! The text leaves out many fields, and says nothing about other objects of the same kind. The
//! inventory therefore records which objects are only described, and their kinds are not listed.

mod container;
mod custom;
mod custom_fields;
mod description;
pub(super) mod event_table;
mod events;
mod meta;
mod node;
mod outline;
mod paste;
mod pod;
mod service;
mod storage;
#[cfg(test)]
mod tests;
mod times;
mod workload;

pub(super) use description::Description;
use description::{Problem, kind_of};
use event_table::PastedEvent;

/// The contents of a text.
#[derive(Debug, Default)]
pub(super) struct Parsed {
    pub descriptions: Vec<Description>,
    /// The events of the descriptions that were not read.
    pub events: Vec<PastedEvent>,
    /// The descriptions that were not read, or only in part, each with the reason.
    pub skipped: Vec<String>,
}

/// Parses all descriptions in a text, which need not have any.
pub(super) fn parse(text: &str) -> Parsed {
    let mut parsed = Parsed::default();
    if !text.contains("Name:") {
        return parsed;
    }
    for section in paste::sections(text) {
        let name = section.fields.first().map_or("", outline::Line::value);
        let place = format!("the description of {name}");
        let is_cut_off = section.events.is_none();
        let problem = match kind_of(outline::Entry::root(&section.fields)) {
            Ok(kind) => {
                parsed.descriptions.push(Description::new(kind, section));
                is_cut_off.then_some(Problem::NoEvents)
            }
            Err(problem) => {
                parsed
                    .events
                    .extend(event_table::of_description(problem.kind(), &section));
                Some(problem)
            }
        };
        let reason = problem.map(|problem| format!("{place}: {problem}"));
        parsed.skipped.extend(reason);
    }
    parsed
}
