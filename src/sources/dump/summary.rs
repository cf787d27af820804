//! Carries what was read and skipped into the inventory, where every output finds it.

use super::{Dump, Skipped};
use crate::inventory::SkippedFile;

impl Dump {
    /// Returns the dump with its summary recorded in its inventory.
    pub(crate) fn summarized(mut self) -> Self {
        let skipped = self.skipped.iter().cloned();
        let skipped = skipped.map(|Skipped { file, why }| SkippedFile { file, why });
        self.inventory
            .summarize_dump(self.logs.len(), skipped.collect());
        self
    }
}
