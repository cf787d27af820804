//! Asks the configured language model about one fault, for `diagnose --ask` and the console. The
//! model gets masked text and returns text: nothing in its answer is run or written.
//!
//! `evidence`, `suggestion` and `draft` only compute, so the console's screens can use their types.

mod check;
pub(crate) mod client;
pub(crate) mod collect;
mod consent;
pub(crate) mod draft;
mod error;
pub(crate) mod evidence;
mod model;
mod reading;
pub(crate) mod save_draft;
pub(crate) mod setup;
pub(crate) mod suggestion;

use std::fmt;

use consent::Consent;
pub(crate) use error::AskError;
use model::{Destination, Model};
use reading::Limits;

use crate::{
    assistant::{
        client::Message,
        evidence::Extent,
        suggestion::{Answer, MAX_READS_PER_ROUND, Question, Suggestion, follow_up},
    },
    config::AssistantConfig,
    context::Ctx,
    domain::ObjectRef,
    insight::diagnosis::Runbooks,
    snapshot::Snapshot,
};
use collect::collect_within;

/// What a question is waiting for.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum AskPhase {
    /// The model's answer in this round, from 1.
    Asking { round: usize, max_rounds: usize },
    /// Something that the model asked for.
    Reading(String),
    /// The checks of the answer.
    Checking,
}

impl fmt::Display for AskPhase {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Asking { round: 1, .. } => write!(out, "Waiting for the model"),
            Self::Asking { round, max_rounds } => {
                write!(
                    out,
                    "Waiting for the model, round {round} of at most {max_rounds}"
                )
            }
            Self::Reading(what) => write!(out, "Reading {what} for the model"),
            Self::Checking => write!(out, "Checking the answer"),
        }
    }
}

/// The `[assistant]` of the configuration.
#[derive(Clone, Debug)]
pub(crate) struct Assistant {
    config: AssistantConfig,
    destination: Destination,
    consent: Consent,
}

impl Assistant {
    /// Returns the configured assistant. Nothing is run or sent.
    pub(crate) fn configured(ctx: &Ctx) -> Result<Self, AskError> {
        let missing = || AskError::NotConfigured(ctx.config_file.clone());
        let config = ctx.config.assistant.clone().ok_or_else(missing)?;
        let destination = Destination::of(&config).ok_or_else(missing)?;
        Ok(Self {
            consent: Consent::new(&ctx.paths.state, &destination.words()),
            destination,
            config,
        })
    }

    /// Describes where a question goes, such as `the model NAME at URL`.
    pub(crate) fn destination(&self) -> String {
        self.destination.describe()
    }

    /// Describes what the user agrees to, beyond the question on display.
    pub(crate) fn terms(&self) -> String {
        let later = "Later questions to this destination are sent without asking.";
        let namespaces = match self.config.namespaces.join(", ") {
            others if others.is_empty() => "these namespaces".into(),
            others => format!("these namespaces and of {others}"),
        };
        match (self.config.max_rounds - 1) * MAX_READS_PER_ROUND {
            0 => later.into(),
            reads => format!(
                "The model can then ask for up to {reads} more manifests and logs of {namespaces}, which are masked and sent too. {later}"
            ),
        }
    }

    /// Collects evidence of at most the configured size, and builds the first message. Returns
    /// `None` if the object is unknown.
    pub(crate) async fn question(
        &self,
        ctx: &Ctx,
        snapshot: &mut Snapshot,
        runbooks: &Runbooks,
        object: &ObjectRef,
    ) -> Option<Question> {
        let may_read = self.config.max_rounds > 1;
        let extent = if may_read {
            Extent::Brief
        } else {
            Extent::Whole
        };
        let evidence = collect_within(ctx, snapshot, runbooks, object, extent, self.max_bytes());
        Some(Question::new(evidence.await?, may_read))
    }

    /// Whether the user has agreed to this destination.
    pub(crate) fn has_consent(&self) -> bool {
        self.consent.is_given()
    }

    /// Records that the user has seen a question and agreed to this destination.
    pub(crate) fn record_consent(&self) -> Result<(), AskError> {
        Ok(self.consent.record()?)
    }

    /// Asks the model, reads what it asks for, and checks its answer. Without consent nothing is
    /// sent. Dropping the future cancels the question.
    pub(crate) async fn ask(
        &self,
        ctx: &Ctx,
        snapshot: &Snapshot,
        question: Question,
        progress: impl Fn(AskPhase),
    ) -> Result<Suggestion, AskError> {
        if !self.has_consent() {
            return Err(AskError::NoConsent);
        }
        let mut model = Model::open(&self.destination, &self.config).await?;
        let (mut evidence, text) = question.into_parts();
        let limits = Limits::new(&evidence, &self.config.namespaces, self.max_bytes() / 2);
        let mut messages = vec![Message::User(text)];
        let mut conclusion = None;
        let mut notes = Vec::new();
        let max_rounds = self.config.max_rounds;
        for round in 1..=max_rounds {
            progress(AskPhase::Asking { round, max_rounds });
            let (reply, mut answer) = match self.answer(&mut model, &messages).await {
                Ok(answered) => answered,
                Err(err) if conclusion.is_some() => {
                    notes.push(format!(
                        "This is an earlier answer. Round {round} failed: {err}."
                    ));
                    break;
                }
                Err(err) => return Err(err),
            };
            let requests = std::mem::take(&mut answer.read);
            let has_cause = answer.has_cause();
            if has_cause {
                conclusion = Some(answer);
            }
            if requests.is_empty() {
                break;
            }
            if round == max_rounds {
                notes.push("The model asked for more reading after its last round.".into());
                break;
            }
            let read = reading::read(ctx, snapshot, &evidence, &requests, &limits, &progress).await;
            notes.extend(read.notes());
            if has_cause && read.pieces.is_empty() {
                break;
            }
            let more = follow_up(&read.pieces, &read.failures, round + 1 == max_rounds);
            messages.extend([Message::Assistant(reply), Message::User(more)]);
            evidence.pieces.extend(read.pieces);
        }
        let answer = conclusion.ok_or(AskError::NoConclusion(max_rounds))?;
        progress(AskPhase::Checking);
        let name = self.destination.name();
        Ok(check::suggestion(ctx, snapshot, name, answer, &evidence, notes).await)
    }

    /// Returns the model's reply, and the answer in it.
    async fn answer(
        &self,
        model: &mut Model,
        messages: &[Message],
    ) -> Result<(String, Answer), AskError> {
        let limit = self.config.timeout.0;
        tracing::info!(model = self.destination.name(), "asking the model");
        let reply = tokio::time::timeout(limit, model.reply(messages)).await;
        let reply = reply.map_err(|_| AskError::TimedOut(limit))??;
        let answer = Answer::parse(&reply)?;
        Ok((reply, answer))
    }

    const fn max_bytes(&self) -> usize {
        self.config.max_evidence_kb * 1000
    }
}
