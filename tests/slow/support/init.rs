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

/// Gives these answers wherever their questions come, and skips every other one. Returns all the output.
pub fn answer_only(screen: &mut Screen, answers: &[(&str, &str)]) -> String {
    const END: &str = "Next: `redbutton doctor`";
    let mut answered = String::new();
    loop {
        // Once a line of progress is erased, the last line is again the question that has its answer.
        screen.wait_until("a new question or the end", |text| {
            let text = text.trim_end();
            text.contains(END) || text.ends_with("]:") && !answered.ends_with(text)
        });
        answered = screen.text().trim_end().to_owned();
        if answered.contains(END) {
            return screen.end().1;
        }
        let question = answered.lines().next_back().unwrap();
        let known = answers.iter().find(|(part, _)| question.contains(part));
        screen.send(&format!(
            "{}\r",
            known.map_or("skip", |(_, answer)| *answer)
        ));
    }
}
