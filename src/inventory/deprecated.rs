//! Former public names, kept so that existing programs compile.

/// Former name of [`RequestTotals`](super::RequestTotals).
#[deprecated(note = "renamed to `RequestTotals`")]
pub type Asked = super::RequestTotals;
