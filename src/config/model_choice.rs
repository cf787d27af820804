//! The models that are set up in one step, and the section `[assistant]` for each.

use toml_edit::{Array, Item, Table, value};

use super::ConfigEditor;
use crate::text::shell_words;

/// `pi` without tools, and without anything that it would add from the user's files. The system prompts
/// are given because `--no-context-files` leaves SYSTEM.md and APPEND_SYSTEM.md in.
const PI: [&str; 13] = [
    "pi",
    "--print",
    "--offline",
    "--no-session",
    "--no-tools",
    "--no-extensions",
    "--no-skills",
    "--no-prompt-templates",
    "--no-context-files",
    "--system-prompt",
    "Answer the question.",
    "--append-system-prompt",
    "",
];
/// `llm` has tools and fragments only if an option names them. It would keep the question in its log.
const LLM: [&str; 4] = ["llm", "prompt", "--no-log", "--no-stream"];

/// A model that the user has already.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum ModelChoice {
    Pi,
    Llm,
    Ollama { address: String, model: String },
}

impl ModelChoice {
    /// Returns the name of its program, or of its model.
    pub(crate) fn name(&self) -> &str {
        match self {
            Self::Pi => PI[0],
            Self::Llm => LLM[0],
            Self::Ollama { model, .. } => model,
        }
    }

    /// Names it, and says where a question would go.
    pub(crate) fn label(&self) -> String {
        let destination = match self {
            Self::Pi => "its default model, without tools or context files",
            Self::Llm => "its default model, without tools or a log",
            Self::Ollama { .. } => "Ollama on this machine",
        };
        format!("{}: {destination}", self.name())
    }

    /// Returns its command or its address.
    pub(crate) fn destination(&self) -> String {
        match self {
            Self::Pi => shell_words(&PI),
            Self::Llm => shell_words(&LLM),
            Self::Ollama { address, .. } => format!("{address}/v1"),
        }
    }

    /// Adds its section, unless the file has one by now.
    pub(crate) fn add_to(&self, editor: &mut ConfigEditor) {
        let mut section = Table::new();
        match self {
            Self::Pi => section["command"] = value(Array::from_iter(PI)),
            Self::Llm => section["command"] = value(Array::from_iter(LLM)),
            Self::Ollama { model, .. } => {
                section["url"] = value(self.destination());
                section["model"] = value(model);
            }
        }
        editor
            .document()
            .entry("assistant")
            .or_insert(Item::Table(section));
    }
}
