//! The released API of `inventory` that the program does not use.

use crate::inventory::RequestTotals;

/// Former name of [`RequestTotals`].
#[deprecated(note = "renamed to `RequestTotals`")]
pub type Asked = RequestTotals;

// A re-export, because `use Change::Put` does not work through a type alias.
#[deprecated(note = "renamed to `ObjectChange`")]
pub use crate::inventory::ObjectChange as Change;
