//! The scroll position. A line may take several rows, and only lines near the screen are measured.

use super::state::TextView;

impl TextView {
    /// Moves to the end of a log, unless the user has moved away from it.
    pub(super) fn settle(&mut self, page: usize) {
        if self.log.is_some() && !self.is_held {
            (self.offset, self.hidden_rows) = self.end_position(page);
        } else if self.hidden_rows > 0 {
            // the line is lower in a wider window
            self.hidden_rows = self.hidden_rows.min(self.height(self.offset) - 1);
        }
    }

    /// Scrolls by `by` rows.
    pub(crate) fn scroll(&mut self, by: isize, page: usize) {
        if let Some(list) = &mut self.templates {
            return list.move_cursor(by);
        }
        self.settle(page);
        let from = (self.offset, self.hidden_rows);
        let end = self.end_position(page);
        let to = match by {
            isize::MIN => (0, 0),
            isize::MAX => end,
            _ if by < 0 => self.above(from, by.unsigned_abs()).min(end),
            _ => self.below(from, by.unsigned_abs()).min(end),
        };
        (self.offset, self.hidden_rows) = to;
        self.is_held = to < end;
    }

    /// Changes how lines are laid out. The top line stays, or the current one if it is visible.
    pub(super) fn change_layout(&mut self, page: usize, change: impl FnOnce(&mut Self)) {
        self.settle(page);
        let visible = self.current.filter(|at| self.is_on_screen(*at, page));
        change(self);
        self.hidden_rows = 0;
        self.settle(page);
        if let Some(at) = visible {
            self.reveal(at, page);
        }
    }

    /// Scrolls a line into view if it is not fully visible, with some preceding rows for context.
    pub(super) fn reveal(&mut self, at: usize, page: usize) {
        let room = self.room(page);
        let top = (self.offset, self.hidden_rows);
        if top <= (at, 0) && (at + 1, 0) <= self.below(top, room) {
            return;
        }
        let context = (room / 4).min(room.saturating_sub(self.height(at)));
        (self.offset, self.hidden_rows) = self.above((at, 0), context);
        self.is_held = true;
    }

    pub(super) fn is_on_screen(&self, at: usize, page: usize) -> bool {
        (self.offset..self.screen_end(page)).contains(&at)
    }

    /// Returns the first line that starts below the screen.
    pub(super) fn screen_end(&self, page: usize) -> usize {
        let (line, rows) = self.below((self.offset, self.hidden_rows), self.room(page));
        line + usize::from(rows > 0)
    }

    fn room(&self, page: usize) -> usize {
        page.saturating_sub(self.reserved_rows).max(1)
    }

    /// Returns the position at which the last row is at the bottom of the page.
    fn end_position(&self, page: usize) -> (usize, usize) {
        self.above((self.lines.len(), 0), self.room(page))
    }

    /// Returns the line and the row in it that are `rows` above a position.
    fn above(&self, (mut line, mut row): (usize, usize), rows: usize) -> (usize, usize) {
        while row < rows && line > 0 {
            line -= 1;
            row += self.height(line);
        }
        (line, row.saturating_sub(rows))
    }

    /// Returns the line and the row in it that are `rows` below a position.
    fn below(&self, (mut line, row): (usize, usize), rows: usize) -> (usize, usize) {
        let mut row = row + rows;
        while line < self.lines.len() {
            let Some(rest) = row.checked_sub(self.height(line)) else {
                return (line, row);
            };
            (line, row) = (line + 1, rest);
        }
        (line, 0)
    }
}
