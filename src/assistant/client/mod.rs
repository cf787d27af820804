//! Sends a conversation to a language model and returns its reply. The model is given no tools.

mod error;
mod length;
pub(crate) mod ollama;
mod program;
mod server;

use serde::Serialize;

pub(crate) use self::{error::ModelError, program::Program, server::Server};

/// Maximum size of a reply, in kB.
const MAX_REPLY_KB: usize = 256;
/// Maximum length of a message of the server or the program, in cells.
const MAX_MESSAGE: usize = 300;

/// One message of a conversation.
#[derive(Clone, Debug, Serialize)]
#[serde(tag = "role", content = "content", rename_all = "lowercase")]
pub(crate) enum Message {
    User(String),
    Assistant(String),
}

impl Message {
    fn text(&self) -> &str {
        let (Self::User(text) | Self::Assistant(text)) = self;
        text
    }
}
