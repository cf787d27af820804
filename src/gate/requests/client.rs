//! Sends a request to the first console that takes it, and waits for the outcome.

use std::{path::Path, time::Duration};

use tokio::time::timeout;

use super::{
    directory::{DirectoryError, SocketDirectory},
    model::{RequestOutcome, Submission},
    wire::{Answer, Connection, WireError},
};

/// The time that a console has for an answer that does not depend on the user.
const PATIENCE: Duration = Duration::from_secs(10);

/// Offers a request to the consoles whose sockets are in `directory`, the newest first. Dropping the
/// future withdraws the request, unless the user has confirmed it.
pub(crate) async fn send(directory: &Path, submission: &Submission) -> RequestOutcome {
    let outcome = match submission.request.check() {
        Ok(()) => offer_to_all(directory, submission).await,
        Err(invalid) => Ok(RequestOutcome::Refused(invalid.to_string())),
    };
    let outcome = outcome.unwrap_or_else(|err| RequestOutcome::Refused(err.to_string()));
    outcome.for_client()
}

async fn offer_to_all(
    directory: &Path,
    submission: &Submission,
) -> Result<RequestOutcome, DirectoryError> {
    let mut reasons = Vec::new();
    if directory.exists() {
        let directory = SocketDirectory::open(directory)?;
        for name in directory.sockets()? {
            match timeout(PATIENCE, offer(&directory, &name, submission)).await {
                Ok(Ok(None)) => {}
                Ok(Ok(Some((_, Answer::Declined(reason))))) => reasons.push(reason),
                Ok(Ok(Some((_, Answer::Ended(outcome))))) => return Ok(outcome),
                Ok(Ok(Some((connection, Answer::Listed | Answer::Started)))) => {
                    return Ok(outcome(connection, submission.request.timeout()).await);
                }
                Ok(Err(err)) => reasons.push(format!("a console cannot be reached: {err}")),
                Err(_) => reasons.push("a console does not respond; it may be suspended".into()),
            }
        }
    }
    reasons.dedup();
    if reasons.is_empty() {
        reasons.push(format!(
            "no console is running: ask the user to start `redbutton` on context {}",
            submission.origin.context
        ));
    }
    Ok(RequestOutcome::Refused(reasons.join("; ")))
}

/// Sends the request to one console and returns its first answer, or `None` if it has ended.
async fn offer(
    directory: &SocketDirectory,
    name: &Path,
    submission: &Submission,
) -> Result<Option<(Connection, Answer)>, WireError> {
    let Some(stream) = directory.connect(name).await? else {
        return Ok(None);
    };
    let mut connection = Connection::new(stream)?;
    connection.send(submission).await?;
    let answer = connection.receive().await?;
    Ok(Some((connection, answer)))
}

/// Waits for the outcome of a listed request. Only the console knows that nothing was changed, so
/// without its answer the outcome is unknown.
async fn outcome(mut connection: Connection, expiry: Duration) -> RequestOutcome {
    let mut answer = timeout(expiry + PATIENCE, connection.receive::<Answer>()).await;
    if matches!(answer, Ok(Ok(Answer::Started))) {
        answer = Ok(connection.receive().await);
    }
    match answer {
        Ok(Ok(Answer::Ended(outcome))) => outcome,
        _ => RequestOutcome::Unknown(
            "the console ended or stopped responding: the journal shows whether the change was made"
                .into(),
        ),
    }
}
