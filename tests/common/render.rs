//! The screen as lines of text.

use redbutton::internal::tui::App;

use crate::common::{lines::text, screen::frame};

/// Renders one frame of the given size as text.
pub fn drawn(app: &mut App, width: u16, height: u16) -> String {
    text(&frame(app, width, height))
}
