//! The part on a language model, for the faults that the rules cannot explain.

use super::{InitError, Setup, heading};
use crate::{
    assistant::{Assistant, setup},
    config::ModelChoice,
    text::clean,
};

pub(super) async fn offer(setup: &mut Setup) -> Result<(), InitError> {
    heading("Model");
    if let Ok(assistant) = Assistant::configured(&setup.ctx) {
        let destination = assistant.destination();
        setup
            .checklist
            .pass(&format!("questions go to {}", clean(&destination)));
        return Ok(());
    }
    setup.checklist.note(
        "a model can suggest a cause where the rules find none. Nothing is sent until you ask, and you see the first question",
    );
    let choices = if setup.prompter.can_ask {
        setup::available().await
    } else {
        return Ok(());
    };
    if choices.is_empty() {
        setup.checklist.note(
            "neither pi, llm nor a local Ollama was found. For another model, add [assistant] to the configuration",
        );
        return Ok(());
    }
    for choice in &choices {
        setup.checklist.note(&clean(&choice.label()));
    }
    let name = |choice: &ModelChoice| choice.name().to_lowercase();
    let names: Vec<String> = choices.iter().map(name).collect();
    let words: Vec<&str> = names.iter().map(String::as_str).collect();
    let word = setup.prompter.choose("Which one?", &words)?;
    let mut chosen = choices.iter().filter(|choice| name(choice) == word);
    chosen.try_for_each(|choice| setup.save(|editor| choice.add_to(editor)))
}
