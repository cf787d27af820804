//! The columns that the user adds to a table: labels, as with `kubectl get -L`, and the owner.

use serde::{Deserialize, Serialize};

use super::spec::{Cell, Column};
use crate::{domain::Labels, mask::mask_cell};

/// The column that only a wide screen shows, unless it is added.
pub(crate) const OWNER: &str = "OWNER";
/// The width that an added column keeps when space is short.
const MIN_WIDTH: u16 = 20;

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct AddedColumns {
    /// The keys of the labels, in the order of their columns.
    pub labels: Vec<String>,
    pub owner: bool,
}

impl AddedColumns {
    /// Adds the column of a label, or removes it.
    pub(crate) fn toggle_label(&mut self, key: &str) {
        if self.labels.extract_if(.., |own| own == key).count() == 0 {
            self.labels.push(key.into());
        }
    }

    /// Adds them to the columns of a kind, of which only the texts that are always shown come before them.
    pub(super) fn add_to(&self, columns: &mut Vec<Column>) {
        if *self == Self::default() {
            return;
        }
        for column in columns.iter_mut() {
            if column.right || column.rank > 0 {
                column.essential = 0;
                // they keep their order: the figures that were always shown, then the others
                column.rank += u8::from(column.rank <= 1);
            }
        }
        if self.owner
            && let Some(owner) = columns.iter_mut().find(|column| column.name == OWNER)
        {
            owner.rank = 0;
            owner.min_width = MIN_WIDTH;
        }
        for key in &self.labels {
            columns.push(Column {
                name: heading(key, columns).into(),
                min_width: MIN_WIDTH,
                ..Column::text("")
            });
        }
    }
}

/// Returns a key without its prefix.
fn name_of(key: &str) -> &str {
    key.rsplit('/').next().unwrap_or(key)
}

/// Returns the heading that kubectl gives a label, unless it is taken: sorting and filters find a
/// column by its heading.
fn heading(key: &str, columns: &[Column]) -> String {
    let name = name_of(key).to_uppercase();
    let marked = format!("LABEL {name}");
    [name, marked, key.to_uppercase()]
        .into_iter()
        .find(|heading| columns.iter().all(|column| column.name != **heading))
        .unwrap_or_else(|| key.into())
}

/// Returns the cell of a label. `labels` is `None` until the object is read.
pub(super) fn label_cell<'a>(key: &str, labels: Option<&'a Labels>) -> Cell<'a> {
    let Some(labels) = labels else {
        return Cell::text("?");
    };
    let value = match labels.get(key).map(|value| &**value) {
        None => return Cell::text("-"),
        // the role of a node is such a label
        Some("") => return Cell::text("\"\""),
        Some(value) => mask_cell(name_of(key), value, false),
    };
    match value.parse::<u32>() {
        Ok(number) => Cell::number(value, number.into()),
        Err(_) => Cell::text(value),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn headings_are_those_of_kubectl_and_stay_unique() {
        let keys = [
            "app",
            "topology.kubernetes.io/zone",
            "app.kubernetes.io/name",
            "vm.kubevirt.io/name",
        ];
        let added = AddedColumns {
            labels: keys.map(String::from).into(),
            owner: true,
        };
        let mut columns = vec![Column::name("NAME")];
        added.add_to(&mut columns);
        assert_eq!(
            Vec::from_iter(columns.iter().map(|column| &*column.name)),
            ["NAME", "APP", "ZONE", "LABEL NAME", "VM.KUBEVIRT.IO/NAME"]
        );
    }

    #[test]
    fn a_cell_tells_unread_missing_and_empty_apart_and_hides_a_secret() {
        let pairs = [
            ("worker", ""),
            ("example.com/db-password", "Made4Up5"),
            ("apiKey", "Made4Up5"),
            ("argocd.argoproj.io/secret-type", "repository"),
        ];
        let labels = Labels::new(pairs.map(|(key, value)| (key.into(), value.into())).into());
        let text = |key| label_cell(key, Some(&labels)).text;
        assert_eq!(label_cell("worker", None).text, "?");
        assert_eq!([text("master"), text("worker")], ["-", "\"\""]);
        assert_eq!(text("argocd.argoproj.io/secret-type"), "repository");
        for key in ["example.com/db-password", "apiKey"] {
            assert_eq!(text(key), crate::domain::VALUE_MASK, "{key}");
        }
    }
}
