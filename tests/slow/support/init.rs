//! Answers the questions of `redbutton init`.

use crate::common::pty::Screen;

/// Waits until a question is the last line, and has no answer yet.
pub fn wait_for_question(screen: &mut Screen, question: &str) {
    screen.wait_until(question, |text| {
        let last = text.trim_end().lines().next_back().unwrap_or_default();
        last.contains(question) && last.ends_with("]:")
    });
}

/// Answers each question in turn. An empty answer takes the default.
pub fn answer(screen: &mut Screen, answers: &[(&str, &str)]) {
    for (question, answer) in answers {
        wait_for_question(screen, question);
        let before = screen.text();
        screen.send(&format!("{answer}\r"));
        screen.wait_until("the answer", |text| text != before);
    }
}
