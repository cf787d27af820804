//! Finds the models that the user has, and saves the one that is chosen. No model is run.

use crate::{
    assistant::client::ollama,
    config::{Config, ConfigEditor, EditError, ModelChoice},
    context::{Ctx, subprocess::is_installed},
};

/// Maximum number of Ollama's models that are offered. It lists the newest first.
const MAX_OLLAMA_MODELS: usize = 5;

/// Returns the models that can be set up.
pub(crate) async fn available() -> Vec<ModelChoice> {
    let programs = [ModelChoice::Pi, ModelChoice::Llm].into_iter();
    let programs = programs.filter(|program| is_installed(program.name()));
    let address = ollama::address(std::env::var("OLLAMA_HOST").ok().as_deref());
    let models = ollama::local_models(&address).await.unwrap_or_default();
    let local = models
        .into_iter()
        .take(MAX_OLLAMA_MODELS)
        .map(|model| ModelChoice::Ollama {
            address: address.clone(),
            model,
        });
    programs.chain(local).collect()
}

/// Writes a choice to the configuration file, and returns what that then says. The first question
/// still needs consent.
pub(crate) fn save(ctx: &Ctx, choice: &ModelChoice) -> Result<Config, EditError> {
    let mut editor = ConfigEditor::open(&ctx.config_file)?;
    choice.add_to(&mut editor);
    editor.save()
}
