//! The details of an object that the inventory does not hold: its row, and what was read of it.

use std::sync::Arc;

use super::builder::Lines;
use crate::{
    domain::{Custom, Object},
    insight::capacity::Level,
    inventory::{ColumnContent, ServerCell},
    text::age,
    tui::resources::state::Remote,
};

impl Lines<'_> {
    pub(super) fn remote(&mut self, remote: &Remote) {
        if let Some((row, columns)) = &remote.row {
            let cells = columns.iter().zip(&row.cells);
            // the section that every object has shows the age
            for (column, cell) in cells
                .filter(|(column, _)| column.content != ColumnContent::Name && column.name != "Age")
            {
                let value = match cell {
                    ServerCell::Text(text) => text.to_string(),
                    ServerCell::Since(since) => age(Some(*since), self.now),
                };
                self.field(&column.name.to_lowercase(), value);
            }
        }
        if let Some(Err(reason)) = &remote.fetched {
            self.note(format!("? Not read: {reason}"), Level::Warning);
        }
        match (&remote.fetched, &remote.row) {
            (Some(Ok(Some(object))), _) => self.object(object),
            (_, Some((row, _))) => self.object(&Object::Custom(Arc::new(Custom {
                meta: row.meta.clone(),
                kind: row.kind.clone(),
                ..Custom::default()
            }))),
            (Some(Err(_)), None) => {}
            (None, None) if remote.requested.is_some() => self.note("◌ Reading.", Level::Ok),
            _ => self.note("Not found. It may have been deleted.", Level::Warning),
        }
    }
}
