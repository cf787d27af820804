//! `diagnose --ask`: asks the configured model. Its answer never changes the diagnosis or the exit
//! code.

use std::io;

use serde_json::{Value, json};
use tokio::signal::unix::{SignalKind, signal};

use crate::{
    assistant::{
        AskError, Assistant,
        suggestion::{LABEL, Question, Suggestion},
    },
    context::Ctx,
    domain::ObjectRef,
    insight::diagnosis::Runbooks,
    output::{print::complain, terminal::at_terminal},
    snapshot::Snapshot,
    text::clean,
};

/// The reason why there is no suggestion.
#[derive(Debug, thiserror::Error)]
pub(super) enum NoSuggestion {
    #[error(transparent)]
    Ask(#[from] AskError),
    #[error("there is no evidence for the subject")]
    NoEvidence,
    #[error(
        "nothing was sent: the first question to a destination needs your consent; repeat the command in a terminal, or add --yes"
    )]
    NoTerminal,
    #[error("cannot use the terminal: {0}")]
    Terminal(#[from] io::Error),
    #[error("cancelled")]
    Cancelled,
}

/// Asks about an object. Progress and the reason of a failure go to standard error.
pub(super) async fn ask(
    ctx: &Ctx,
    snapshot: &mut Snapshot,
    runbooks: &Runbooks,
    object: &ObjectRef,
    is_agreed: bool,
) -> Result<Suggestion, NoSuggestion> {
    let asked = async {
        let assistant = Assistant::configured(ctx)?;
        let question = assistant.question(ctx, snapshot, runbooks, object).await;
        let question = question.ok_or(NoSuggestion::NoEvidence)?;
        if !assistant.has_consent() {
            obtain_consent(&assistant, &question, is_agreed)?;
        }
        complain!("Asking {}", clean(&assistant.destination()));
        let progress = |progress| complain!("{progress}…");
        until_signal(assistant.ask(ctx, snapshot, question, progress)).await
    };
    let asked: Result<Suggestion, NoSuggestion> = asked.await;
    asked.inspect_err(|err| complain!("redbutton: --ask: {}", clean(&err.to_string())))
}

/// Cancels a question on a signal, which the model's program does not get from the terminal.
async fn until_signal(
    answer: impl Future<Output = Result<Suggestion, AskError>>,
) -> Result<Suggestion, NoSuggestion> {
    let mut interrupt = signal(SignalKind::interrupt())?;
    let mut terminate = signal(SignalKind::terminate())?;
    let mut hangup = signal(SignalKind::hangup())?;
    tokio::select! {
        answer = answer => Ok(answer?),
        _ = interrupt.recv() => Err(NoSuggestion::Cancelled),
        _ = terminate.recv() => Err(NoSuggestion::Cancelled),
        _ = hangup.recv() => Err(NoSuggestion::Cancelled),
    }
}

/// Shows the question and its destination, and records the user's consent.
fn obtain_consent(
    assistant: &Assistant,
    question: &Question,
    is_agreed: bool,
) -> Result<(), NoSuggestion> {
    let text = question.text();
    let destination = assistant.destination();
    complain!("----- The question -----");
    complain!("{}", text.trim_end());
    complain!("----- End of the question -----");
    complain!(
        "These {} bytes are for {}. {}",
        text.len(),
        clean(&destination),
        assistant.terms()
    );
    if !is_agreed {
        if !at_terminal() {
            return Err(NoSuggestion::NoTerminal);
        }
        complain!("Type yes to send them, anything else to cancel:");
        let mut answer = String::new();
        io::stdin().read_line(&mut answer)?;
        if answer.trim() != "yes" {
            return Err(AskError::NoConsent.into());
        }
    }
    Ok(assistant.record_consent()?)
}

/// Adds the fields `suggestion` and `suggestion_error` to a diagnosis. One of them is null.
pub(super) fn add_json(output: &mut Value, asked: &Result<Suggestion, NoSuggestion>) {
    let suggestion = asked.as_ref().ok().map(|suggestion| {
        let mut fields = json!(suggestion);
        fields["label"] = LABEL.into();
        fields["warnings"] = suggestion.warnings().into();
        fields
    });
    output["suggestion"] = json!(suggestion);
    output["suggestion_error"] = json!(asked.as_ref().err().map(ToString::to_string));
}
