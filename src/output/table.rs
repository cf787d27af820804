//! A table that can be rendered as terminal text, Markdown or HTML.

use std::fmt::Write;

use unicode_width::UnicodeWidthStr;

use crate::text::{clean, markdown};

/// Number of spaces between two columns.
const GAP: usize = 2;

/// A table of short texts. Numbers are right-aligned.
pub(crate) struct Grid {
    head: Vec<Head>,
    rows: Vec<Vec<String>>,
}

struct Head {
    name: String,
    right: bool,
}

impl Grid {
    /// Creates an empty table. A column whose name starts with `>` is right-aligned, for numbers.
    pub(crate) fn new(names: &[&str]) -> Self {
        let head = names.iter().map(|name| Head {
            name: name.trim_start_matches('>').to_owned(),
            right: name.starts_with('>'),
        });
        Self {
            head: head.collect(),
            rows: Vec::new(),
        }
    }

    /// Adds a row.
    pub(crate) fn row(&mut self, cells: impl IntoIterator<Item = String>) {
        let cells = cells.into_iter().map(|cell| clean(&cell).into_owned());
        self.rows.push(cells.collect());
    }

    /// Whether the table has no rows.
    pub(crate) fn is_empty(&self) -> bool {
        self.rows.is_empty()
    }

    /// Returns the name of each column, and whether it is right-aligned.
    pub(crate) fn columns(&self) -> impl Iterator<Item = (&str, bool)> {
        self.head
            .iter()
            .map(|head| (head.name.as_str(), head.right))
    }

    /// Returns the sanitised rows.
    pub(crate) fn rows(&self) -> &[Vec<String>] {
        &self.rows
    }

    /// Renders the table for the terminal. Empty columns are left out.
    pub(crate) fn text(&self) -> String {
        let widest = |column: usize| {
            let cells = self.rows.iter().filter_map(|row| row.get(column));
            cells.map(|cell| cell.width()).max().unwrap_or(0)
        };
        let widths: Vec<usize> = (0..self.head.len())
            .map(|column| match widest(column) {
                0 => 0,
                cells => cells.max(self.head[column].name.width()),
            })
            .collect();
        let line = |cells: &mut dyn Iterator<Item = &str>| {
            let mut out = String::new();
            for ((cell, head), width) in cells.zip(&self.head).zip(&widths) {
                if *width == 0 {
                    continue;
                }
                let gap = if out.is_empty() { 0 } else { GAP };
                let space = " ".repeat(width.saturating_sub(cell.width()));
                let _ = if head.right {
                    write!(out, "{:gap$}{space}{cell}", "")
                } else {
                    write!(out, "{:gap$}{cell}{space}", "")
                };
            }
            format!("{}\n", out.trim_end())
        };
        let mut out = line(&mut self.head.iter().map(|head| head.name.as_str()));
        for row in &self.rows {
            out.push_str(&line(&mut row.iter().map(String::as_str)));
        }
        out
    }

    /// Renders the table as Markdown.
    pub(crate) fn markdown(&self) -> String {
        let line = |cells: Vec<String>| format!("| {} |\n", cells.join(" | "));
        let names = self
            .head
            .iter()
            .map(|head| markdown::text(&head.name.to_lowercase()));
        let mut out = line(names.collect());
        let rules = self.head.iter().map(|head| {
            if head.right {
                "---:".to_owned()
            } else {
                "---".to_owned()
            }
        });
        out.push_str(&line(rules.collect()));
        for row in &self.rows {
            out.push_str(&line(row.iter().map(|cell| markdown::text(cell)).collect()));
        }
        out
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn grid() -> Grid {
        let mut grid = Grid::new(&["", "NODE", ">PODS", "NOTE"]);
        grid.row(["●", "node2", "7", ""].map(str::to_owned));
        grid.row(["▲", "a|b\u{1b}[2J", "250", ""].map(str::to_owned));
        grid
    }

    #[test]
    fn numbers_are_right_aligned_and_empty_columns_are_omitted() {
        assert_eq!(
            grid().text(),
            "   NODE     PODS\n●  node2       7\n▲  a|b\u{fffd}[2J   250\n"
        );
    }

    #[test]
    fn markdown_escapes_column_separators() {
        let text = grid().markdown();
        assert_eq!(text.lines().nth(1), Some("| --- | --- | ---: | --- |"));
        assert_eq!(
            text.lines().last(),
            Some("| ▲ | a\\|b\u{fffd}\\[2J | 250 |  |")
        );
    }
}
