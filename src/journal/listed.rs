//! A journal record as the console lists it.

use super::Record;

/// An intent with its outcome, a note, or a change of the glass.
#[derive(Debug)]
pub(crate) struct ListedRecord {
    /// The `result` of an intent is that of its outcome, or says why there is none.
    pub record: Record,
    /// All of it as text.
    pub page: String,
}

impl ListedRecord {
    /// Joins the pages of some records.
    pub(crate) fn pages<'r>(records: impl IntoIterator<Item = &'r Self>) -> String {
        Vec::from_iter(records.into_iter().map(|listed| &*listed.page)).join("\n")
    }
}
