//! HTML page builder. Data from a cluster is always escaped as text; markup comes only from the
//! program.

use crate::{cli::output::table::Grid, text::clean};

/// An HTML page under construction.
pub(super) struct Page(String);

impl Page {
    /// Starts a page that allows no scripts and no external resources.
    pub(super) fn new(title: &str) -> Self {
        let mut page = Self(String::from(
            "<!doctype html>\n<html lang=\"en\">\n<head>\n<meta charset=\"utf-8\">\n\
             <meta name=\"viewport\" content=\"width=device-width, initial-scale=1\">\n\
             <meta http-equiv=\"Content-Security-Policy\" \
             content=\"default-src 'none'; style-src 'unsafe-inline'\">\n",
        ));
        page.put("title", "", title);
        page.0.push_str("<style>\n");
        page.0
            .push_str(include_str!("../../../../../assets/report/page.css"));
        page.0.push_str("</style>\n</head>\n<body>\n");
        page
    }

    /// Finishes the page and returns its HTML.
    pub(super) fn end(mut self) -> String {
        self.0.push_str("</body>\n</html>");
        self.0
    }

    /// Opens an element, closed by [`Self::close`].
    pub(super) fn open(&mut self, tag: &'static str, class: &'static str) {
        self.0.push('<');
        self.0.push_str(tag);
        if !class.is_empty() {
            self.0.push_str(" class=\"");
            self.0.push_str(class);
            self.0.push('"');
        }
        self.0.push('>');
    }

    /// Closes an element.
    pub(super) fn close(&mut self, tag: &'static str) {
        self.0.push_str("</");
        self.0.push_str(tag);
        self.0.push_str(">\n");
    }

    /// Closes an inline element, without a line break after it.
    pub(super) fn close_within(&mut self, tag: &'static str) {
        self.close(tag);
        self.0.truncate(self.0.trim_end().len());
    }

    /// Appends escaped text. Safe for untrusted input.
    pub(super) fn text(&mut self, text: &str) {
        for letter in clean(text).chars() {
            match letter {
                '&' => self.0.push_str("&amp;"),
                '<' => self.0.push_str("&lt;"),
                '>' => self.0.push_str("&gt;"),
                '"' => self.0.push_str("&quot;"),
                '\'' => self.0.push_str("&#39;"),
                letter => self.0.push(letter),
            }
        }
    }

    /// Starts a new line in preformatted text.
    pub(super) fn break_line(&mut self) {
        self.0.push('\n');
    }

    /// Appends an element that contains only text.
    pub(super) fn put(&mut self, tag: &'static str, class: &'static str, text: &str) {
        self.open(tag, class);
        self.text(text);
        self.close(tag);
    }

    /// Appends a list of text items.
    pub(super) fn list(&mut self, tag: &'static str, items: &[String]) {
        if items.is_empty() {
            return;
        }
        self.open(tag, "");
        for item in items {
            self.put("li", "", item);
        }
        self.close(tag);
    }

    /// Appends a bar. The shares range from 0 to 1, longest first; each is drawn over the previous
    /// one.
    pub(super) fn bar(&mut self, class: &'static str, shares: &[f64]) {
        self.open("div", class);
        for share in shares {
            let percent = share.clamp(0.0, 1.0) * 100.0;
            self.0
                .push_str(&format!("<i style=\"width:{percent:.1}%\"></i>"));
        }
        self.close("div");
    }

    /// Appends a table that scrolls horizontally on narrow screens. Its last column may be long.
    pub(super) fn grid(&mut self, grid: &Grid) {
        if grid.is_empty() {
            return;
        }
        self.open("div", "scroll");
        self.open("table", "");
        self.open("tr", "");
        for (name, right) in grid.columns() {
            let class = if right { "number" } else { "" };
            // headings that are uppercase in the terminal are lowercase in HTML
            let is_uppercase = !name.contains(char::is_lowercase);
            let lowercase = name.to_lowercase().replace("cpu", "CPU");
            self.put("th", class, if is_uppercase { &lowercase } else { name });
        }
        self.close("tr");
        let last = grid.columns().count() - 1;
        for row in grid.rows() {
            self.open("tr", "");
            for (index, (cell, (_, right))) in row.iter().zip(grid.columns()).enumerate() {
                let class = match (cell.as_str(), right) {
                    ("✖", _) => "critical",
                    ("▲", _) => "warning",
                    ("●", _) => "ok",
                    (_, true) => "number",
                    _ if index == last => "wide",
                    _ => "",
                };
                self.put("td", class, cell);
            }
            self.close("tr");
        }
        self.close("table");
        self.close("div");
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn cluster_data_is_escaped() {
        let hostile = "</td><script>alert('1')</script><img src=x onerror=\"x\">&\u{1b}[2J";
        let mut page = Page::new(hostile);
        page.put("p", "", hostile);
        page.list("ul", &[hostile.into()]);
        let mut grid = Grid::new(&["A"]);
        grid.row([hostile.into()]);
        page.grid(&grid);
        let text = page.end();
        assert_eq!(text.matches("&lt;script&gt;alert(&#39;1&#39;)").count(), 4);
        assert!(!text.contains("<script") && !text.contains("<img") && !text.contains('\u{1b}'));
    }
}
