//! Runs the UI's jobs outside the UI task.

use std::collections::HashMap;

use futures::FutureExt;
use tokio::{sync::watch, task::JoinHandle};

use super::{
    assistant::{QuestionWorker, Questions},
    fix::FixWorker,
    forwards::Forwards,
    logs,
    objects::ObjectWorker,
    operation::OperationWorker,
    reads,
    save::save,
    scan::{HistoryCache, ScanRequest, run_scan},
    session::Session,
    writes,
};
use crate::{
    config::Config,
    context::{Ctx, monitoring, subprocess},
    domain::{ObjectRef, Time},
    gate::{Stop, command::broken_rules},
    inventory::Inventory,
    investigation::policy::evaluate,
    journal::{Journal, ListedRecord, ProgressLog, ProgressLogError},
    sources::{config_data::SecretAccess, kube::LogQuery},
    stores::{approvals, journal, keeping::KeepingWatch, runbooks::LazyRunbooks},
    tui::{
        AssistantRequest, CheckoutJob, Event, EventSender, Job, JobReceiver, LOG_TAIL, LogRequest,
        LogStart, Stamped,
    },
};

/// The response to work that was requested before a context switch.
const SWITCHED: &str = "nothing was done: the console switched to another context";

/// Runs jobs and holds the state that they need.
pub(super) struct Worker {
    ctx: Ctx,
    /// The configuration as a job has last saved it. Later jobs use its checkouts and its model.
    saved: watch::Sender<Config>,
    /// Sends in the generation of the session.
    ui: EventSender,
    session: Session,
    runbooks: LazyRunbooks,
    /// Running log streams and commands, by ID.
    logs: HashMap<u64, JoinHandle<()>>,
    /// Started changes and their stop handles, by ID.
    changes: HashMap<u64, (JoinHandle<()>, Stop)>,
    forwards: Forwards,
    questions: Questions,
    progress_log: Option<Result<ProgressLog, ProgressLogError>>,
    history: HistoryCache,
    secrets: SecretAccess,
}

impl Worker {
    pub(super) fn new(ctx: Ctx, ui: EventSender, session: Session, runbooks: LazyRunbooks) -> Self {
        Self {
            progress_log: writes::open_progress_log(&ctx),
            saved: watch::Sender::new(ctx.config.clone()),
            ctx,
            ui,
            session,
            runbooks,
            logs: HashMap::new(),
            changes: HashMap::new(),
            forwards: Forwards::default(),
            questions: Questions::default(),
            history: HistoryCache::default(),
            secrets: SecretAccess::NamesOnly,
        }
    }

    /// Sets what scans may read of Secrets.
    pub(super) fn with_secrets(self, secrets: SecretAccess) -> Self {
        Self { secrets, ..self }
    }

    /// Runs jobs in their order until the queue is closed. A job for a previous context must not
    /// run against the current one, so it is refused.
    pub(super) async fn work(mut self, mut jobs: JobReceiver) {
        self.follow_monitoring();
        self.follow_keeping();
        self.send_colour().await;
        while let Some(Stamped { generation, item }) = jobs.recv().await {
            self.ctx.config.adopt_saved(&self.saved.borrow());
            if generation == self.ui.generation() || item.outlives_context() {
                self.run(item).await;
            } else if let Some(refusal) = item.refuse(SWITCHED) {
                self.ui.of(generation).send(refusal).await.ok();
            }
        }
    }

    /// Tells the UI the colour of the context, if it has one.
    async fn send_colour(&mut self) {
        if let Some(colour) = self.ctx.colour_of(self.session.context()) {
            self.ui.send(Event::ContextColour(colour)).await.ok();
        }
    }

    /// Starts polling Prometheus and Alertmanager.
    fn follow_monitoring(&mut self) {
        if self.ctx.globals.dump.is_some() {
            return;
        }
        let reader = self.session.reader();
        let ui = self.ui.clone();
        let monitor = monitoring::monitor(&self.ctx, reader.as_ref());
        let configured = monitoring::announcements(&self.ctx, reader.as_ref());
        self.session.alertmanager.clone_from(&monitor.alertmanager);
        self.session.read(async move {
            for update in configured {
                ui.send(Event::Monitoring(update)).await.ok();
            }
            let queue = ui.queue();
            let wrap = move |update| ui.stamp(Event::Monitoring(update));
            monitor.follow(queue, wrap).await;
        });
    }

    /// Tells the UI whether the volumes of the cluster are kept.
    fn follow_keeping(&mut self) {
        let mut ctx = self.ctx.clone();
        ctx.globals.context = Some(self.session.context().into());
        let shown = self.session.keeping.clone();
        self.session
            .read(shown.follow(KeepingWatch::of(&ctx), self.ui.clone()));
    }

    /// Runs a job, or starts the task that does.
    async fn run(&mut self, job: Job) {
        let ctx = self.ctx.clone();
        let reader = self.session.reader();
        let ui = self.ui.clone();
        match job {
            // the UI quits and copies by itself, and the generation of a job shows that it arrived
            Job::Quit | Job::Copy(_) | Job::AcknowledgeSwitch => {}
            Job::SwitchContext(name) => self.switch(&name).await,
            Job::Scan {
                inventory,
                also,
                shown,
                now,
            } => self.scan(inventory, also, shown, now),
            Job::CheckPolicy {
                inventory,
                namespace,
                now,
            } => self.session.read(async move {
                let selected = namespace.clone();
                let results = evaluate(&ctx, *inventory, reader, selected, now).await;
                let event = Event::PolicyChecked(Box::new(results), namespace);
                ui.send(event).await.ok();
            }),
            Job::FetchYaml(object) => self.session.read(reads::yaml(reader, object, ui)),
            Job::FetchAppDetails {
                object,
                instance,
                project,
            } => {
                let work = reads::app_details(ctx, instance, object, project, ui);
                self.session.read(work);
            }
            Job::FetchTaskLog { id, task } => {
                self.spawn_stream(id, reads::task_log(ctx, id, task, ui));
            }
            Job::StopLog(id) => {
                if let Some(task) = self.logs.remove(&id) {
                    task.abort();
                }
            }
            Job::PlanAgain(id, shown, inputs) => {
                let work = self.operation_worker(id).plan_again(shown, inputs);
                self.session.read(work);
            }
            Job::DryRun(id, plan, inputs) => {
                let work = self.operation_worker(id).dry_run(plan, inputs);
                self.session.read(work);
            }
            Job::Execute {
                id,
                confirmed,
                inputs,
                who,
            } => {
                let stop = Stop::default();
                let work = self
                    .operation_worker(id)
                    .execute(confirmed, inputs, who, stop.clone());
                self.spawn_change(id, stop, work);
            }
            Job::StopChange(id) => {
                if let Some((_, stop)) = self.changes.remove(&id) {
                    stop.ask();
                }
            }
            Job::Recheck(intents) => {
                let journal = self.journal();
                tokio::spawn(writes::recover_all(ctx, reader, journal, intents, ui));
            }
            Job::FindTool(line) => {
                let event = match subprocess::missing(&line) {
                    Some(reason) => {
                        let broken = broken_rules(&line, &ctx.profile.command_rules);
                        let mut sentences = vec![format!("{reason}; nothing was run")];
                        sentences.extend(broken.iter().map(|rule| rule.describe()));
                        Event::Notice(sentences.join(". "))
                    }
                    None => Event::ToolFound(line),
                };
                ui.send(event).await.ok();
            }
            Job::Run { id, cleared, who } => {
                let keeping = self.session.keeping.clone();
                self.spawn_stream(id, async move {
                    super::shell::run(id, *cleared, &who, &ctx, &keeping, &ui).await;
                });
            }
            Job::Learn { pattern, reason } => {
                let message = match approvals::learn(&ctx, &pattern, &reason) {
                    Ok(()) => format!("approved from now on: {pattern}"),
                    Err(err) => err.to_string(),
                };
                ui.send(Event::Notice(message)).await.ok();
            }
            Job::Save(name, text) => {
                let name = match ctx.globals.demo_dir() {
                    Some(dir) => dir.join(name).display().to_string(),
                    None => name,
                };
                let message = save(&name, &text).await;
                ui.send(Event::Notice(message)).await.ok();
            }
            Job::ReadActions => {
                let actions = journal::actions(&ctx, self.session.context());
                ui.send(Event::Actions(actions)).await.ok();
            }
            Job::ReadJournal { about, of } => {
                let event = match journal::list(&ctx, of) {
                    Ok(records) if records.is_empty() => {
                        Event::Yaml(about, Ok("No records yet.".into()))
                    }
                    Ok(records) if of.is_none() => Event::Journal(records),
                    Ok(records) => Event::Yaml(about, Ok(ListedRecord::pages(&records))),
                    Err(err) => Event::Yaml(about, Err(err.to_string())),
                };
                ui.send(event).await.ok();
            }
            Job::Note { task, description } => {
                let journal = self.journal();
                let event = writes::note(&mut self.progress_log, &journal, (&task, &description));
                ui.send(event).await.ok();
            }
            Job::Record(record) => writes::record(self.journal(), record, ui).await,
            Job::KeepVolumes => {
                let keeping = self.session.keeping.clone();
                let context = self.session.context().into();
                tokio::spawn(keeping.keep_new(ctx, context, ui));
            }
            Job::RememberGuard(holds) => self.session.keeping.remember_guard(holds).await,
            Job::Totals(job) => {
                self.session
                    .follow_installations(&ctx, job.inventory(), &ui);
                self.session.record_capacity(ctx, job.inventory());
                self.session.read(job.run(ui));
            }
            Job::StoreIncidents(server, log) => drop(tokio::spawn(super::recent::store_incidents(
                ctx, server, log, ui,
            ))),
            // a context switch must not interrupt a write
            Job::Fix(request) if request.is_write() => {
                drop(tokio::spawn(self.fixes().serve(request)))
            }
            Job::Checkout(job @ CheckoutJob::Execute(..)) => {
                drop(tokio::spawn(super::checkouts::serve(ctx, reader, job, ui)))
            }
            Job::Checkout(job) => self
                .session
                .read(super::checkouts::serve(ctx, reader, job, ui)),
            Job::Assistant(id, request) => self.serve_question(id, request),
            Job::Fix(request) => self.session.read(self.fixes().serve(request)),
            Job::GitWays(id, inventory, ways) => {
                self.session.read(self.fixes().locate(id, inventory, ways))
            }
            Job::PlanPush(id, inventory, classification) => {
                self.session
                    .read(self.fixes().plan_push(id, inventory, classification));
            }
            Job::Evidence(inventory, object, now) => {
                let snapshot = self.session.snapshot(&self.ctx, *inventory, now);
                let runbooks = self.runbooks.clone();
                self.session
                    .read(super::reads::evidence(ctx, snapshot, runbooks, object, ui));
            }
            Job::Capacity(inventory, now) => {
                let snapshot = self.session.snapshot(&self.ctx, *inventory, now);
                let past = self.session.capacity_past.clone();
                self.session
                    .read(reads::capacity::report(ctx, snapshot, past, ui));
            }
            Job::OpenUrl(url) => self.session.read(super::browser::open(url, ui)),
            Job::Resources(request) => {
                self.session
                    .read(super::resources::serve(reader, request, ui));
            }
            Job::Supplement(id, inventory, objects) => {
                let work = self.objects().supplement(id, inventory, objects);
                self.session.read(work);
            }
            Job::Edit(id, request) => {
                let work = self.objects().edit(id, request);
                self.session.read(work);
            }

            // a context switch must not leave its intent without an outcome
            Job::Reveal(id, request) => {
                tokio::spawn(super::reveal::serve(reader, ctx, (id, request), ui));
            }
            Job::Log(request) => self.read_log(&request),
            Job::Interactive(request) => {
                let worker = super::interactive::InteractiveWorker {
                    runbooks: self.runbooks.clone(),
                    ctx,
                    ui,
                };
                self.session.read(worker.serve(request));
            }
            Job::Forward(request) => self.forwards.serve(request, &ctx, ui),
        }
    }

    fn serve_question(&mut self, id: u64, request: AssistantRequest) {
        match request {
            AssistantRequest::Ask(inventory, subject, now) => {
                let worker = QuestionWorker {
                    id,
                    ctx: self.ctx.clone(),
                    saved: self.saved.clone(),
                    runbooks: self.runbooks.clone(),
                    ui: self.ui.clone(),
                };
                let snapshot = self.session.snapshot(&self.ctx, *inventory, now);
                let task = self.questions.open(worker, snapshot, subject);
                self.session.read(task);
            }
            AssistantRequest::Choose(position) => self.questions.choose(id, position),
            AssistantRequest::Consent => self.questions.signal(id, |signals| &signals.consent),
            AssistantRequest::Learn => self.questions.signal(id, |signals| &signals.learn),
            AssistantRequest::Close => self.questions.close(id),
            AssistantRequest::Adopt(runbooks) => {
                self.runbooks = std::future::ready(runbooks).boxed().shared();
                self.session.reset_scanner();
            }
        }
    }

    fn operation_worker(&self, id: u64) -> OperationWorker {
        OperationWorker {
            id,
            reader: self.session.reader(),
            alertmanager: self.session.alertmanager.clone(),
            keeping: self.session.keeping.clone(),
            ctx: self.ctx.clone(),
            ui: self.ui.clone(),
        }
    }

    fn scan(
        &mut self,
        inventory: Box<Inventory>,
        also: Vec<ObjectRef>,
        shown: Vec<ObjectRef>,
        now: Time,
    ) {
        let reader = self.session.reader();
        let ui = self.ui.clone();
        let runbooks = self.runbooks.clone();
        let ctx = self.ctx.clone();
        let scanner = self.session.scanner.clone();
        let secrets = self.secrets.clone();
        let history = self.history.history(&self.ctx);
        self.session.read(async move {
            let request = ScanRequest {
                inventory,
                also,
                shown,
                now,
                runbooks: runbooks.await,
                ctx,
                history,
            };
            run_scan(scanner, request, reader, secrets, ui).await;
        });
    }

    fn read_log(&mut self, request: &LogRequest) {
        let LogRequest { id, key, .. } = request;
        let (tail, since) = match request.start {
            LogStart::Tail => (Some(LOG_TAIL), None),
            LogStart::Beginning => (None, None),
            LogStart::Since(time) => (None, Some(time)),
        };
        let query = LogQuery {
            namespace: key.namespace.to_string(),
            pod: key.pod.to_string(),
            container: key.container.to_string(),
            previous: key.previous,
            follow: request.follow,
            timestamps: true,
            tail,
            ..LogQuery::default()
        };
        let source = self.session.log_source();
        let ui = self.ui.clone();
        self.spawn_stream(*id, logs::read(source, *id, query, since, ui));
    }

    /// Spawns a change. A context switch does not interrupt it.
    fn spawn_change(
        &mut self,
        id: u64,
        stop: Stop,
        work: impl Future<Output = ()> + Send + 'static,
    ) {
        self.changes.retain(|_, (task, _)| !task.is_finished());
        self.changes.insert(id, (tokio::spawn(work), stop));
    }

    /// Spawns a task that runs until it finishes or its pane is closed.
    fn spawn_stream(&mut self, id: u64, work: impl Future<Output = ()> + Send + 'static) {
        self.logs.retain(|_, task| !task.is_finished());
        self.logs.insert(id, tokio::spawn(work));
    }

    async fn switch(&mut self, context: &str) {
        let from = self.session.context().to_owned();
        match self
            .session
            .switch_context(&self.ctx, context, &mut self.ui)
            .await
        {
            Ok(ctx) => {
                tracing::info!(from, to = context, "context switched");
                self.ctx = ctx;
                self.follow_monitoring();
                self.follow_keeping();
                self.send_colour().await;
            }
            Err(err) => {
                // the error is not logged: it may quote the kubeconfig
                tracing::warn!(from, to = context, "context switch failed");
                self.ui
                    .send(Event::ContextNotSwitched(err.to_string()))
                    .await
                    .ok();
            }
        }
    }

    fn fixes(&self) -> FixWorker {
        FixWorker {
            ctx: self.ctx.clone(),
            saved: self.saved.clone(),
            scanner: self.session.scanner.clone(),
            reader: self.session.reader(),
            runbooks: self.runbooks.clone(),
            ui: self.ui.clone(),
        }
    }

    fn objects(&self) -> ObjectWorker {
        ObjectWorker {
            ctx: self.ctx.clone(),
            reader: self.session.reader(),
            ui: self.ui.clone(),
        }
    }

    fn journal(&self) -> Journal {
        journal::of(&self.ctx)
    }
}
