//! The one path from a confirmed change to its outcome: the intent is journalled before anything is
//! sent, and the outcome afterwards.

use std::{io, path::PathBuf, time::Instant};

use tracing::{Instrument, Span};

use super::{
    keeper::{self, FindKeeper, NotKept, Occasion},
    progress_entry::ProgressEntry,
};
use crate::{
    domain::{Time, redacted},
    gate::{Outcome, Summary, UNKNOWN, authorization::confirm::Authorization},
    journal::{AutoProgress, EntryKind, InFlight, Journal, NotAppended, Record},
};

/// The reason why a confirmed change was not started.
#[derive(Debug, thiserror::Error)]
pub enum NotStarted {
    #[error("the journal cannot be written: {}: {source}", path.display())]
    Journal { path: PathBuf, source: io::Error },
    #[error("{0}. This change counted on it")]
    NotKept(#[from] NotKept),
}

impl NotStarted {
    /// The message for the user.
    pub(crate) fn describe(&self) -> String {
        format!("{self}; nothing was done")
    }
}

/// The record of a change that could not be written after it had ended.
#[derive(Debug, thiserror::Error)]
pub(crate) enum NotRecorded {
    #[error("the journal cannot be written: {0}")]
    Journal(#[from] io::Error),
    #[error(transparent)]
    Progress(#[from] NotAppended),
}

/// Starts confirmed changes in the name of one user.
pub struct Executor {
    journal: Journal,
    user: String,
    find_keeper: Option<FindKeeper>,
    progress: Option<AutoProgress>,
}

/// A change whose intent is in the journal, and whose outcome is not yet.
pub(crate) struct Running {
    intent: Record,
    /// `None` once it has ended, and for a command that changes nothing.
    in_flight: Option<InFlight>,
    span: Span,
    started: Instant,
    if_dropped: Option<&'static str>,
    notice: Option<String>,
    entry: Option<ProgressEntry>,
}

impl Executor {
    pub(crate) fn new(journal: Journal, user: &str) -> Self {
        Self {
            journal,
            user: user.into(),
            find_keeper: None,
            progress: None,
        }
    }

    /// Has it append the changes that succeed to a PROGRESS.md.
    pub(crate) fn appending_to(self, progress: Option<AutoProgress>) -> Self {
        Self { progress, ..self }
    }

    /// Has it keep the newly bound volumes before each change, where the user has chosen that.
    pub(crate) fn keeping_volumes(self, find_keeper: FindKeeper) -> Self {
        Self {
            find_keeper: Some(find_keeper),
            ..self
        }
    }

    /// Keeps the newly bound volumes of a context, which the user's choice has confirmed. Returns their number.
    pub(crate) async fn keep_new_volumes(&self, context: &str) -> Result<usize, NotKept> {
        let find = self.find_keeper.as_ref().ok_or(NotKept::Off)?;
        let keeper = find(context).await.ok_or(NotKept::Off)?;
        let id = &new_id(Time::now());
        let who = &self.user;
        let occasion = Occasion { id, who, context };
        Ok(keeper
            .keep(&[], &self.journal, &occasion)
            .await?
            .to_keep
            .len())
    }

    /// Keeps the volumes. A failure stops a change that relies on it, and is a notice for any other.
    async fn keep_volumes(
        &self,
        change: &Summary,
        intent: &Record,
    ) -> Result<Option<String>, NotKept> {
        let keeper = match &self.find_keeper {
            Some(find) if keeper::precedes(change) => find(&change.context).await,
            _ => None,
        };
        let kept = match keeper {
            Some(keeper) => keeper.keep_before(change, &self.journal, intent).await,
            None => Err(NotKept::Off),
        };
        match kept {
            Err(err) if change.volumes.keeping.is_relied_on => Err(err),
            Ok(()) | Err(NotKept::Off) => Ok(None),
            Err(err @ NotKept::LeftAlone(_)) => Err(err),
            Err(err) => Ok(Some(err.to_string())),
        }
    }

    pub(super) const fn journal(&self) -> &Journal {
        &self.journal
    }

    /// Does what precedes every change. Nothing may be sent unless it succeeds.
    pub(in crate::gate) async fn begin(
        &self,
        authorization: &Authorization,
    ) -> Result<Running, NotStarted> {
        let summary = authorization.summary();
        let at = authorization.at();
        let mut intent = authorization.intent(&self.user, &new_id(at), at);
        let notice = self.keep_volumes(summary, &intent).await?;
        intent
            .plan
            .extend(notice.iter().map(|notice| format!("{UNKNOWN}{notice}")));
        // At this level the span names the action in every line of the change, whatever the filter.
        let span = tracing::error_span!("change", action = summary.name);
        let begin = || span.in_scope(|| self.journal.begin(&intent));
        let in_flight = (!summary.is_read_only).then(begin).transpose();
        let in_flight = in_flight.map_err(|source| NotStarted::Journal {
            path: self.journal.path().to_owned(),
            source,
        })?;
        Ok(Running {
            intent,
            in_flight,
            span,
            started: Instant::now(),
            if_dropped: None,
            notice,
            entry: self
                .progress
                .as_ref()
                .and_then(|log| ProgressEntry::of(log, authorization)),
        })
    }

    /// Makes a change between its intent and its outcome.
    pub(in crate::gate) async fn run(
        &self,
        authorization: &Authorization,
        change: impl Future<Output = Outcome>,
    ) -> Result<Outcome, NotStarted> {
        Ok(self.begin(authorization).await?.complete(change).await)
    }
}

fn new_id(at: Time) -> String {
    // the screen's clock ticks once a second, so two changes can have the same time
    let at = at.as_nanosecond();
    let process = std::process::id();
    format!("{at}-{process}-{:08x}", fastrand::u32(..))
}

impl Running {
    pub(super) const fn intent(&self) -> &Record {
        &self.intent
    }

    /// What went wrong before it began, without stopping it.
    pub(crate) fn notice(&self) -> Option<&str> {
        self.notice.as_deref()
    }

    /// Sets the result to journal if it is dropped. Without one, its intent stays open, and the next
    /// start finds out what happened.
    pub(crate) fn or_if_dropped(mut self, result: &'static str) -> Self {
        self.if_dropped = Some(result);
        self
    }

    /// Makes the change and journals its outcome.
    pub(super) async fn complete(self, change: impl Future<Output = Outcome>) -> Outcome {
        let mut outcome = change.instrument(self.span.clone()).await;
        if let Some(notice) = &self.notice {
            outcome.append(&format!("Before it, {notice}"));
        }
        let result = outcome.describe();
        if matches!(outcome, Outcome::Failed(_) | Outcome::Unknown(_)) {
            let id = &self.intent.id;
            let targets = &self.intent.objects;
            tracing::warn!(parent: &self.span, id, ?targets, outcome = ?redacted(&result), "change did not succeed");
        }
        match self.finish_with(&result, &outcome) {
            Ok(()) => {}
            Err(NotRecorded::Progress(err)) => outcome.append(&err.to_string()),
            Err(NotRecorded::Journal(err)) => {
                let message = format!("{result}. The outcome could not be recorded: {err}");
                outcome = Outcome::Unknown(message);
            }
        }
        outcome
    }

    /// Journals its result, and appends its entry to PROGRESS.md if it is done.
    pub(crate) fn finish_with(
        mut self,
        result: &str,
        outcome: &Outcome,
    ) -> Result<(), NotRecorded> {
        self.end(result)?;
        if let Some(entry) = self.entry.take()
            && let Outcome::Done(state) = outcome
        {
            entry.append(state)?;
        }
        Ok(())
    }

    /// Journals the result of something that is no change for PROGRESS.md, such as a port-forward.
    pub(crate) fn finish(mut self, result: &str) -> io::Result<()> {
        self.end(result)
    }

    fn end(&mut self, result: &str) -> io::Result<()> {
        let Some(in_flight) = self.in_flight.take() else {
            return Ok(());
        };
        let outcome = Record {
            context: self.intent.context.clone(),
            command: self.intent.command.clone(),
            result: result.into(),
            took_ms: u64::try_from(self.started.elapsed().as_millis()).ok(),
            ..Record::new(
                EntryKind::Outcome,
                &self.intent.id,
                &Time::now().to_string(),
            )
        };
        self.span.in_scope(|| in_flight.end(&outcome))
    }
}

impl Drop for Running {
    fn drop(&mut self) {
        if let Some(result) = self.if_dropped
            && let Err(err) = self.end(result)
        {
            tracing::error!(%err, "the journal cannot be written");
        }
    }
}
