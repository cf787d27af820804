//! Runs the jobs of the fix screen, and looks up the files for "In Git" lines.

use std::sync::Arc;

use tokio::sync::{Mutex, watch};

use super::{
    editor::{self, EditorError},
    scan::Scanner,
};
use crate::{
    changes::{git_way, writer::executor},
    check::assess_push,
    config::Config,
    context::Ctx,
    domain::{LogBook, Time, edit::Proposal},
    fix::{FixError, FixSubject, Fixer, can_store_checkout, store_checkout},
    gate::{
        GitWay,
        command::Classification,
        git::{self, GitChangeError, PreparedFix},
    },
    insight::{
        diagnosis::{Conclusion, DiagnosisInput},
        repair::{RepairProgress, RepairStage},
    },
    inventory::Inventory,
    sources::kube::KubeReader,
    stores::runbooks::LazyRunbooks,
    tui::{CheckoutQuestion, Event, EventSender, FixJob, FixReply, FixRequest, FixResult, Problem},
};

/// The reason why a job failed.
#[derive(Debug, thiserror::Error)]
enum JobError {
    #[error(transparent)]
    Fix(#[from] FixError),
    #[error(transparent)]
    Editor(#[from] EditorError),
    #[error(transparent)]
    Git(#[from] GitChangeError),
    #[error("this cause is no longer found: open the diagnosis again")]
    CauseGone,
    #[error("the message is empty, so the earlier one stays")]
    EmptyMessage,
}

/// What the jobs need of the current context.
pub(super) struct FixWorker {
    pub ctx: Ctx,
    /// Gets the configuration after a checkout was stored in it.
    pub saved: watch::Sender<Config>,
    pub scanner: Arc<Mutex<Scanner>>,
    pub reader: Option<KubeReader>,
    pub runbooks: LazyRunbooks,
    pub ui: EventSender,
}

impl FixWorker {
    /// Runs a job and replies with its result.
    pub(super) async fn serve(mut self, FixRequest { id, job }: FixRequest) {
        let result = self.run(job).await.map_err(|err| err.to_string());
        self.reply(Event::Fix(FixReply { id, result })).await;
    }

    /// Replies with the "In Git" lines for the dialog with this ID.
    pub(super) async fn locate(self, id: u64, inventory: Box<Inventory>, ways: Vec<GitWay>) {
        let found = git_way::look_up(&self.ctx, self.reader.clone(), &inventory, &ways).await;
        self.reply(Event::GitWays(id, found)).await;
    }

    /// Replies with the assessment of the typed push of the dialog with this ID.
    pub(super) async fn plan_push(
        self,
        id: u64,
        inventory: Box<Inventory>,
        classification: Box<Classification>,
    ) {
        let reader = self.reader.clone();
        let now = self.ctx.now();
        let found = assess_push(&self.ctx, reader, &inventory, &classification, now).await;
        self.reply(Event::PushPlanned(id, found)).await;
    }

    async fn reply(&self, reply: Event) {
        self.ui.send(reply).await.ok();
    }

    /// Finds a cause of a brief diagnosis in the full one, which has the values for a fix.
    async fn described(
        &self,
        inventory: &Inventory,
        brief: &Conclusion,
        index: usize,
        now: Time,
    ) -> Option<FixSubject> {
        let runbooks = self.runbooks.clone().await;
        let input = DiagnosisInput {
            inventory,
            logs: &LogBook::new(),
            runbooks: &runbooks,
            profile: &self.ctx.profile,
            now,
        };
        let full = self.scanner.lock().await.describe(&input, &brief.subject)?;
        let chosen = brief.causes.get(index)?;
        let index = full
            .causes
            .iter()
            .position(|cause| cause.id == chosen.id && cause.object == chosen.object)?;
        Some(FixSubject::Cause(Box::new(full), index))
    }

    fn fixer(&self) -> Fixer {
        Fixer::new(&self.ctx, self.reader.clone(), None)
    }

    async fn run(&mut self, job: FixJob) -> Result<FixResult, JobError> {
        let prepared = match job {
            FixJob::Propose(inventory, problem, now) => {
                return self.first_patch(&inventory, problem, now).await;
            }
            FixJob::Locate(inventory, diagnosis, index, now) => {
                let subject = FixSubject::Cause(diagnosis, index);
                let is_found = self
                    .has_file(&self.fixer(), &inventory, &subject, now)
                    .await;
                return Ok(FixResult::Located(is_found));
            }
            FixJob::Prepare(inventory, proposal) => {
                return self.prepare(&self.fixer(), &inventory, *proposal).await;
            }
            FixJob::Fetch(inventory, proposal) => {
                return self
                    .prepare(&self.fixer().fetching(true), &inventory, *proposal)
                    .await;
            }
            FixJob::StoreCheckout(inventory, mut question) => {
                let stored = store_checkout(&self.ctx, &question.repository, &question.answer);
                let saved = match stored.await {
                    Ok(saved) => saved,
                    Err(err) => {
                        question.rejection = Some(err.to_string());
                        return Ok(FixResult::LacksCheckout(question));
                    }
                };
                self.ctx.config.adopt_saved(&saved);
                self.saved.send_replace(saved);
                return self
                    .prepare(&self.fixer(), &inventory, question.proposal)
                    .await;
            }
            FixJob::Edit(inventory, fix) => match self.edit((*fix).clone()).await? {
                same if same == *fix => same,
                edited => self.fixer().check_edited(&inventory, edited).await,
            },
            FixJob::EditMessage(mut fix) => {
                let message =
                    editor::edit(&self.ui, "COMMIT_EDITMSG", &fix.commit_message(), 1).await?;
                if message.trim().is_empty() {
                    return Err(JobError::EmptyMessage);
                }
                fix.message = Some(format!("{}\n", message.trim()));
                *fix
            }
            FixJob::Plan(gate, change, fix, inventory, now) => {
                let cluster = self.fixer().checker(&inventory).into_cluster(now);
                let plan = gate.plan(change, &fix, &cluster).await?;
                return Ok(FixResult::Planned(Box::new(plan)));
            }
            FixJob::Execute(confirmed, who) => {
                let executor = executor(&self.ctx, &who);
                let outcome = git::execute(*confirmed, &executor).await;
                return Ok(FixResult::Executed(outcome.map_err(|err| err.describe())));
            }
        };
        Ok(FixResult::Prepared(Box::new(prepared)))
    }

    /// Returns the patch for a problem, or else what the user can choose or edit.
    async fn first_patch(
        &self,
        inventory: &Inventory,
        problem: Problem,
        now: Time,
    ) -> Result<FixResult, JobError> {
        let fixer = self.fixer();
        let mut subject = match problem {
            Problem::Cause(brief, index) if brief.is_brief => self
                .described(inventory, &brief, index, now)
                .await
                .ok_or(JobError::CauseGone)?,
            Problem::Cause(diagnosis, index) => FixSubject::Cause(diagnosis, index),
            Problem::Finding(finding) => FixSubject::Finding(Box::new((*finding).clone())),
            Problem::Suggested(proposal) => {
                return self.prepare(&fixer, inventory, *proposal).await;
            }
            Problem::Edited(file, location) => {
                return Ok(FixResult::Prepared(
                    fixer
                        .prepare_written(inventory, &file, &location)
                        .await?
                        .into(),
                ));
            }
            Problem::DeletingClass(class) => {
                let proposal = fixer.propose_retain(inventory, &class).await?;
                return self.prepare(&fixer, inventory, proposal).await;
            }
            Problem::Undo(undo) => {
                let proposal = fixer.propose_undo(inventory, &undo).await?;
                return self.prepare(&fixer, inventory, proposal).await;
            }
            Problem::Values(object, values, reason) => {
                let proposal = fixer.propose_values(inventory, &object, &values, &reason);
                let proposal = proposal.await?;
                return self.prepare(&fixer, inventory, proposal).await;
            }
        };
        let runbooks = self.runbooks.clone().await;
        // The checkout may have changed since the scan.
        if let FixSubject::Cause(diagnosis, 0) = &mut subject {
            // Once a fix is synced, the objects may be newer than the diagnosis, and the fix would look like its cause.
            let fix = diagnosis.repair.as_ref().map(|repair| repair.fix.clone());
            let repair = fix.map(|fix| RepairProgress::of(fix, inventory, now));
            if let Some(repair) =
                repair.filter(|repair| repair.stage == RepairStage::Works && repair.is_under_way())
            {
                return Ok(FixResult::Committed(repair.fix.into()));
            }
            diagnosis.forget_trace();
            let trace = Box::pin(fixer.trace(inventory, diagnosis, 0)).await;
            diagnosis.add_trace(trace, inventory, &runbooks, now);
        }
        let error = match fixer.propose(inventory, &runbooks, &subject, now).await {
            Ok(proposal) => match self.prepare(&fixer, inventory, proposal).await {
                Err(JobError::Fix(error)) => error,
                prepared => return prepared,
            },
            Err(FixError::Committed(repair)) => return Ok(FixResult::Committed(repair.fix.into())),
            Err(error) => error,
        };
        let place = fixer.place_to_edit(inventory, &subject, &error).await;
        Ok(FixResult::Open {
            reason: error.to_string(),
            options: error.options().to_vec(),
            place: place.map(Box::new),
        })
    }

    /// Finds the patch for a proposal, or reports the Helm chart or the checkout that it needs.
    async fn prepare(
        &self,
        fixer: &Fixer,
        inventory: &Inventory,
        proposal: Proposal,
    ) -> Result<FixResult, JobError> {
        let err = match fixer.prepare(inventory, proposal.clone()).await {
            Ok(prepared) => return Ok(FixResult::Prepared(Box::new(prepared))),
            Err(err) => err,
        };
        if err.lacks_chart() {
            return Ok(FixResult::LacksChart(Box::new(proposal), err.to_string()));
        }
        if let Some((repository, unusable)) = err.missing_checkout()
            && can_store_checkout(&self.ctx)
        {
            return Ok(FixResult::LacksCheckout(Box::new(CheckoutQuestion {
                repository: repository.into(),
                config_file: self.ctx.config_file.clone(),
                proposal,
                reason: err.to_string(),
                answer: String::new(),
                rejection: unusable.map(ToString::to_string),
            })));
        }
        if err.options().is_empty() {
            return Err(err.into());
        }
        Ok(FixResult::Open {
            reason: err.to_string(),
            options: err.options().to_vec(),
            place: None,
        })
    }

    /// Whether a problem has a patch, a choice of them, or a file to edit.
    async fn has_file(
        &self,
        fixer: &Fixer,
        inventory: &Inventory,
        subject: &FixSubject,
        now: Time,
    ) -> bool {
        let runbooks = self.runbooks.clone().await;
        match fixer.propose(inventory, &runbooks, subject, now).await {
            Ok(_) | Err(FixError::Committed(_)) => true,
            Err(error) => {
                !error.options().is_empty()
                    || fixer
                        .place_to_edit(inventory, subject, &error)
                        .await
                        .is_some()
            }
        }
    }

    /// Lets the user edit a copy of the patched file. The checkout stays as it is.
    async fn edit(&self, fix: PreparedFix) -> Result<PreparedFix, JobError> {
        let file = fix.patch.location.file.clone();
        let line = fix.patch.location.line;
        let mut changes = fix.patch.files.iter();
        let Some(change) = changes.find(|change| change.file == file) else {
            return Ok(fix);
        };
        let text = editor::edit(&self.ui, &file, &change.after, line).await?;
        Ok(fix.edited(&file, &text)?)
    }
}
