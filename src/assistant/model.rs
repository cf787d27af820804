//! The configured model, behind either transport.

use super::AskError;
use crate::{
    assistant::{
        client::{Message, ModelError, Program, Server},
        suggestion::answer_schema,
    },
    config::{AssistantConfig, expand},
    mask::Masked,
    text::shell_words,
};

/// Where the evidence goes.
#[derive(Clone, Debug)]
pub(super) enum Destination {
    Command {
        program: String,
        arguments: Vec<String>,
    },
    Server {
        endpoint: String,
        model: String,
    },
}

impl Destination {
    pub(super) fn of(config: &AssistantConfig) -> Option<Self> {
        if let Some(argv) = &config.command {
            let (program, arguments) = argv.split_first()?;
            return Some(Self::Command {
                program: program.clone(),
                arguments: arguments.to_vec(),
            });
        }
        Some(Self::Server {
            endpoint: Server::endpoint(config.url.as_ref()?.as_str()),
            model: config.model.clone()?,
        })
    }

    /// Returns all that tells it from other destinations. A gateway picks the provider by the model.
    pub(super) fn words(&self) -> Vec<String> {
        match self {
            Self::Command { program, arguments } => {
                std::iter::once(program).chain(arguments).cloned().collect()
            }
            Self::Server { endpoint, model } => vec![endpoint.clone(), model.clone()],
        }
    }

    /// Returns the name of the model, or that of the program.
    pub(super) fn name(&self) -> &str {
        match self {
            Self::Command { program, .. } => program.rsplit('/').next().unwrap_or(program),
            Self::Server { model, .. } => model,
        }
    }

    pub(super) fn describe(&self) -> String {
        match self {
            Self::Command { .. } => {
                format!(
                    "the command `{}`",
                    Masked::command(&shell_words(&self.words()))
                )
            }
            Self::Server { endpoint, model } => {
                format!("the model {model} at {}", Masked::message(endpoint))
            }
        }
    }
}

/// A model that is ready to be asked.
pub(super) enum Model {
    Program(Program),
    Server(Server),
}

impl Model {
    /// Fetches the token, if there is one. Nothing is sent.
    pub(super) async fn open(
        destination: &Destination,
        config: &AssistantConfig,
    ) -> Result<Self, AskError> {
        Ok(match destination {
            Destination::Command { program, arguments } => Self::Program(Program {
                path: expand(program.as_ref()),
                arguments: arguments.clone(),
            }),
            Destination::Server { endpoint, model } => {
                let token = match &config.token {
                    Some(reference) => Some(reference.resolve().await?),
                    None => None,
                };
                let ca_file = config.ca_file.as_deref().map(expand);
                let pinned = config.fingerprint.as_deref();
                Self::Server(Server::new(
                    endpoint,
                    model,
                    token,
                    ca_file.as_deref(),
                    pinned,
                )?)
            }
        })
    }

    pub(super) async fn reply(&mut self, messages: &[Message]) -> Result<String, ModelError> {
        match self {
            Self::Program(program) => program.reply(messages).await,
            Self::Server(server) => server.reply(messages, &answer_schema()).await,
        }
    }
}
