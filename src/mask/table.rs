//! Finds the secrets in a table: the values beside secret names, and the columns of passwords.

use super::nested::range_in;
use crate::domain::secret_patterns::{Field, Sensitivity, has_word};

/// Headings of the column of names.
const NAMES: &str = "name key parameter param variable variable_name property option setting";
/// Headings of the column of their values.
const VALUES: &str = "value values setting default current";

/// The columns of a table, by its header.
pub(super) struct Table {
    separator: Separator,
    columns: Vec<Column>,
}

#[derive(Clone, Copy, PartialEq)]
enum Separator {
    /// A tab, or at least two spaces.
    Gap,
    Char(char),
}

#[derive(Clone, Copy, PartialEq)]
enum Column {
    Name,
    Value,
    Secret,
    Other,
}

impl Table {
    /// Returns the table of which a line is the header.
    pub(super) fn with_header(line: &str) -> Option<Self> {
        let is_heading = |c: char| c.is_ascii_alphabetic() || " \t_-()|,".contains(c);
        if !line.chars().all(is_heading) {
            return None;
        }
        let separator = match (line.contains('|'), line.contains(',')) {
            (true, _) => Separator::Char('|'),
            (false, true) if !line.contains(' ') => Separator::Char(','),
            _ => Separator::Gap,
        };
        // Directives are aligned in the same way, but are not capitalized.
        let is_title = |cell: &str| match separator {
            Separator::Gap => cell.starts_with(char::is_uppercase),
            Separator::Char(_) => cell.starts_with(char::is_alphabetic),
        };
        if separator.cells(line).count() < 2 || !separator.cells(line).all(is_title) {
            return None;
        }
        let mut columns = Vec::new();
        for heading in separator.cells(line) {
            let heading = heading.to_lowercase();
            columns.push(match columns.contains(&Column::Name) {
                true if has_word(VALUES, &heading) => Column::Value,
                _ if has_word(NAMES, &heading) => Column::Name,
                _ if Sensitivity::of(&heading) == Sensitivity::Secret => Column::Secret,
                _ => Column::Other,
            });
        }
        // `Password  Swordfish` is a name and its value.
        let is_pair = separator == Separator::Gap && columns[0] == Column::Secret;
        let is_certain = columns.contains(&Column::Value)
            || columns.contains(&Column::Secret)
            || !line.contains(char::is_lowercase);
        (is_certain && !is_pair).then_some(Self { separator, columns })
    }

    /// Returns the secrets of a row, or `None` if the line is no row.
    pub(super) fn secrets<'a>(&self, line: &'a str) -> Option<Vec<&'a str>> {
        let mut found = Vec::new();
        let mut name = "";
        let mut cells = self.separator.cells(line);
        cells.clone().nth(1)?;
        for (at, column) in self.columns.iter().enumerate() {
            let Some(mut cell) = cells.next() else { break };
            // The last cell may contain the separator.
            if at + 1 == self.columns.len() && cells.clone().next().is_some() {
                cell = line[range_in(line, cell).start..].trim_end_matches([' ', '|']);
            }
            match column {
                Column::Name => name = cell,
                Column::Value => found.extend(Field::named(name).secret(cell)),
                Column::Secret if Sensitivity::Secret.hides(cell) => found.push(cell),
                Column::Secret | Column::Other => {}
            }
        }
        Some(found)
    }
}

impl Separator {
    fn cells(self, line: &str) -> impl Iterator<Item = &str> + Clone {
        let mut rest = Some(line.trim_matches('|').trim());
        std::iter::from_fn(move || {
            let text = rest?;
            let end = match self {
                Self::Char(separator) => text.find(separator),
                Self::Gap => [text.find("  "), text.find('\t')]
                    .into_iter()
                    .flatten()
                    .min(),
            };
            rest = end.map(|end| text[end + 1..].trim_start());
            Some(text[..end.unwrap_or(text.len())].trim_end())
        })
    }
}
