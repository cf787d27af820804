//! Serves the questions to the assistant. Each has one task, which keeps the objects and logs of the
//! fault so that a draft runbook can be tested on them when the fault is gone.

use std::{
    collections::HashMap,
    sync::{
        Arc,
        atomic::{AtomicUsize, Ordering},
    },
};

use tokio::sync::{Notify, oneshot, watch};

use crate::{
    assistant::{AskError, Assistant, draft::Lesson, save_draft, setup, suggestion::Suggestion},
    config::{Config, EditError, ModelChoice},
    context::Ctx,
    domain::ObjectRef,
    snapshot::Snapshot,
    stores::runbooks::LazyRunbooks,
    tui::{AssistantReply, Disclosure, Event, EventSender, ModelSetup, OfferedModel, SavedDraft},
};

/// The reason why a question has no suggestion.
#[derive(Debug, thiserror::Error)]
enum QuestionError {
    #[error(transparent)]
    Ask(#[from] AskError),
    #[error(transparent)]
    Save(#[from] EditError),
    #[error("nothing was sent: {} does not exist or cannot be diagnosed", .0.short())]
    Unknown(ObjectRef),
}

/// What the user can tell the task of a question.
#[derive(Default)]
pub(super) struct Signals {
    /// The position of the model to set up, once `chosen` is notified.
    choice: AtomicUsize,
    chosen: Notify,
    pub consent: Notify,
    pub learn: Notify,
}

/// The open questions, by ID. Dropping a question's sender ends its task.
#[derive(Default)]
pub(super) struct Questions(HashMap<u64, (Arc<Signals>, oneshot::Sender<()>)>);

impl Questions {
    /// Returns the task of a new question.
    pub(super) fn open(
        &mut self,
        worker: QuestionWorker,
        snapshot: Snapshot,
        subject: ObjectRef,
    ) -> impl Future<Output = ()> + use<> {
        let signals = Arc::<Signals>::default();
        let (keep, closed) = oneshot::channel();
        self.0.retain(|_, (_, keep)| !keep.is_closed());
        self.0.insert(worker.id, (signals.clone(), keep));
        async move {
            tokio::select! {
                biased;
                _ = closed => {}
                () = worker.serve(snapshot, subject, &signals) => {}
            }
        }
    }

    /// Wakes the task of a question with one of its signals.
    pub(super) fn signal(&self, id: u64, which: impl FnOnce(&Signals) -> &Notify) {
        if let Some((signals, _)) = self.0.get(&id) {
            which(signals).notify_one();
        }
    }

    /// Tells the task of a question which of the offered models to set up.
    pub(super) fn choose(&self, id: u64, position: usize) {
        self.signal(id, |signals| {
            signals.choice.store(position, Ordering::Release);
            &signals.chosen
        });
    }

    pub(super) fn close(&mut self, id: u64) {
        self.0.remove(&id);
    }
}

/// What a question needs of the current context.
pub(super) struct QuestionWorker {
    pub id: u64,
    pub ctx: Ctx,
    /// Gets the configuration after a model was saved in it.
    pub saved: watch::Sender<Config>,
    pub runbooks: LazyRunbooks,
    pub ui: EventSender,
}

impl QuestionWorker {
    async fn serve(&self, mut snapshot: Snapshot, subject: ObjectRef, signals: &Signals) {
        let suggestion = match self.ask(&mut snapshot, subject, signals).await {
            Ok(suggestion) => suggestion,
            Err(err) => return self.reply(AssistantReply::Failed(err.to_string())).await,
        };
        let case = Arc::new((self.ctx.clone(), snapshot, Lesson::of(&suggestion)));
        self.reply(AssistantReply::Answered(Box::new(suggestion)))
            .await;
        loop {
            signals.learn.notified().await;
            let case = case.clone();
            let saving = tokio::task::spawn_blocking(move || {
                let (ctx, snapshot, lesson) = &*case;
                save_draft::save(ctx, snapshot, lesson)
            });
            match saving.await {
                Ok(Ok((draft, file, runbooks))) => {
                    let saved = Box::new(SavedDraft { draft, file });
                    return self
                        .reply(AssistantReply::Saved(saved, runbooks.into()))
                        .await;
                }
                Ok(Err(err)) => self.reply(AssistantReply::NotSaved(err.to_string())).await,
                Err(err) => self.reply(AssistantReply::NotSaved(err.to_string())).await,
            }
        }
    }

    async fn ask(
        &self,
        snapshot: &mut Snapshot,
        subject: ObjectRef,
        signals: &Signals,
    ) -> Result<Suggestion, QuestionError> {
        let assistant = match Assistant::configured(&self.ctx) {
            Err(AskError::NotConfigured(_)) => self.set_up(signals).await?,
            configured => configured?,
        };
        let runbooks = self.runbooks.clone().await;
        let question = assistant
            .question(&self.ctx, snapshot, &runbooks, &subject)
            .await;
        let question = question.ok_or(QuestionError::Unknown(subject))?;
        if !assistant.has_consent() {
            let disclosure = Disclosure {
                destination: assistant.destination(),
                terms: assistant.terms(),
                message: question.text().to_owned(),
            };
            self.reply(AssistantReply::NeedsConsent(disclosure)).await;
            signals.consent.notified().await;
            assistant.record_consent()?;
        }
        let asking = assistant.ask(&self.ctx, snapshot, question, |progress| {
            let reply = AssistantReply::Progress(progress.to_string());
            self.ui.send_progress(self.wrap(reply));
        });
        Ok(asking.await?)
    }

    /// Offers the models that the user has, and saves the one that is chosen.
    async fn set_up(&self, signals: &Signals) -> Result<Assistant, QuestionError> {
        let choices = setup::available().await;
        let offered = |choice: &ModelChoice| OfferedModel {
            label: choice.label(),
            destination: choice.destination(),
        };
        let ways = ModelSetup {
            config_file: self.ctx.config_file.clone(),
            choices: choices.iter().map(offered).collect(),
        };
        self.reply(AssistantReply::NotConfigured(ways)).await;
        signals.chosen.notified().await;
        let mut ctx = self.ctx.clone();
        if let Some(choice) = choices.get(signals.choice.load(Ordering::Acquire)) {
            let saved = setup::save(&ctx, choice)?;
            ctx.config.adopt_saved(&saved);
            self.saved.send_replace(saved);
        }
        Ok(Assistant::configured(&ctx)?)
    }

    const fn wrap(&self, reply: AssistantReply) -> Event {
        Event::Assistant(self.id, reply)
    }

    async fn reply(&self, reply: AssistantReply) {
        self.ui.send(self.wrap(reply)).await.ok();
    }
}
