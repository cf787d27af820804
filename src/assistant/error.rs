//! The reasons why there is no suggestion.

use std::{path::PathBuf, time::Duration};

use humantime::format_duration;

use crate::{
    assistant::{client::ModelError, suggestion::AnswerError},
    config::SecretError,
    file_error::FileError,
};

/// The reason why there is no suggestion.
#[derive(Debug, thiserror::Error)]
pub(crate) enum AskError {
    #[error("no model is configured: run `redbutton init`, or add an [assistant] section with `command`, or with `url` and `model`, to {}", .0.display())]
    NotConfigured(PathBuf),
    #[error("nothing was sent, because you have not agreed to this destination")]
    NoConsent,
    #[error("nothing was sent, because your consent cannot be saved: {0}")]
    Consent(#[from] FileError),
    #[error("the token in [assistant] cannot be read: {0}")]
    Token(#[from] SecretError),
    #[error(transparent)]
    Model(#[from] ModelError),
    #[error("timed out: the model did not answer within {}; raise `timeout` or lower `max-evidence-kb` in [assistant]", format_duration(*.0))]
    TimedOut(Duration),
    #[error(transparent)]
    Answer(#[from] AnswerError),
    #[error(
        "the model asked for more reading and named no cause; `max-rounds` in [assistant] is {0}"
    )]
    NoConclusion(usize),
}
