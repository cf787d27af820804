//! The released API of `inventory` that the program does not use.

use crate::inventory::RequestTotals;

/// Former name of [`RequestTotals`].
#[deprecated(note = "renamed to `RequestTotals`")]
pub type Asked = RequestTotals;
