//! The watches and reads of one context. They start and end with that context.

use std::{sync::Arc, time::Duration};

use tokio::{
    sync::{Mutex, mpsc},
    task::JoinSet,
};

use super::{
    installations::{self, LastRead},
    keeping::ShownChoice,
    logs::LogSource,
    reads::capacity::{CachedPast, Coverage},
    scan::Scanner,
};
use crate::{
    config::ProfileError,
    context::Ctx,
    domain::{Day, LogBook, Time},
    file_error::FileError,
    gate::Glass,
    inventory::{Inventory, Update},
    journal::Record,
    snapshot::{Snapshot, start_sources},
    sources::{
        kube::{ConnectError, KubeReader, KubeSource, Preview, ReadMode},
        monitoring::Connector,
    },
    stores::{approvals::approved, capacity_log, journal},
    tui::{ContextSwitch, Event, EventSender},
};

/// Capacity of the queue of updates for the UI. When it is full, the sources wait.
const QUEUE: usize = 1024;
/// The watch events that follow one within this time wake the UI together.
const EVENT_PAUSE: Duration = Duration::from_millis(50);

/// The reason why the context cannot be switched.
#[derive(Debug, thiserror::Error)]
pub(super) enum SwitchError {
    #[error("a dump has no other context")]
    Dump,
    #[error(transparent)]
    Profile(#[from] ProfileError),
    #[error(transparent)]
    Approvals(#[from] FileError),
    #[error(transparent)]
    Connect(#[from] ConnectError),
}

/// The connection to one context, or to none for a dump or for Proxmox VE alone. Dropping it stops all its tasks.
pub(super) struct Session {
    kube: Option<KubeSource>,
    /// Tasks that watch the other backends, read for the UI, and forward updates.
    tasks: JoinSet<()>,
    /// Scans the context and caches the logs for that.
    pub scanner: Arc<Mutex<Scanner>>,
    dump_logs: Arc<LogBook>,
    /// The Alertmanager that is polled, which is also the one that gets silences.
    pub alertmanager: Option<Arc<Connector>>,
    pub keeping: ShownChoice,
    installations: LastRead,
    pub capacity_past: Arc<Mutex<Option<CachedPast>>>,
    /// What the last stored sample of capacity has covered.
    sampled: Option<Coverage>,
}

impl Session {
    /// Creates a session that has no sources, only the given logs.
    pub(super) fn without_sources(logs: LogBook) -> Self {
        Self {
            kube: None,
            alertmanager: None,
            keeping: ShownChoice::default(),
            installations: LastRead::default(),
            capacity_past: Arc::default(),
            sampled: None,
            tasks: JoinSet::new(),
            dump_logs: Arc::new(logs.clone()),
            scanner: Arc::new(Mutex::new(Scanner::new(logs))),
        }
    }

    /// Starts watching the selected cluster and the other configured backends. Their updates wait
    /// in the returned channel until they are forwarded.
    ///
    /// # Errors
    /// If no client for the cluster can be created.
    pub(super) fn open(ctx: &Ctx) -> Result<(Self, mpsc::Receiver<Update>), ConnectError> {
        let (tx, updates) = mpsc::channel(QUEUE);
        crate::context::subprocess::remove_credentials(ctx);
        let (kube, tasks) = start_sources(ctx, &tx, Preview::PodTable, ReadMode::Watch)?;
        let session = Self {
            kube,
            tasks,
            ..Self::without_sources(LogBook::new())
        };
        Ok((session, updates))
    }

    /// Waits until the context's credential plugin, if it has one, has run.
    pub(super) async fn wait_for_plugin(&self) {
        if let Some(kube) = &self.kube {
            kube.wait_for_plugin().await;
        }
    }

    /// Forwards updates to the UI as they arrive.
    pub(super) fn forward_updates(&mut self, mut updates: mpsc::Receiver<Update>, ui: EventSender) {
        self.tasks.spawn(async move {
            let mut batch = Vec::new();
            while updates.recv_many(&mut batch, QUEUE).await > 0 {
                let is_event = |update: &Update| matches!(update, Update::Changes(_));
                let can_wait = batch.len() < QUEUE / 4 && batch.iter().all(is_event);
                for update in batch.drain(..) {
                    if ui.send(Event::Update(Box::new(update))).await.is_err() {
                        return;
                    }
                }
                if can_wait {
                    tokio::time::sleep(EVENT_PAUSE).await;
                }
            }
        });
    }

    /// Spawns a read for the UI. The read is cancelled when the context changes.
    pub(super) fn read(&mut self, reading: impl Future<Output = ()> + Send + 'static) {
        // reap finished tasks
        while self.tasks.try_join_next().is_some() {}
        self.tasks.spawn(reading);
    }

    /// Reads how Argo CD is set up, unless that was done lately.
    pub(super) fn follow_installations(
        &mut self,
        ctx: &Ctx,
        inventory: &Inventory,
        ui: &EventSender,
    ) {
        if self.installations.is_due(inventory) {
            let reader = self.reader();
            self.read(installations::read(
                ctx.clone(),
                reader,
                inventory.clone(),
                ui.clone(),
            ));
        }
    }

    /// Stores the day's sample of capacity, and adds to it when another source has reported.
    pub(super) fn record_capacity(&mut self, ctx: Ctx, inventory: &Inventory) {
        let now = ctx.now();
        let coverage = Coverage::of(inventory, Day::of(now));
        if coverage.is_some() && coverage != self.sampled {
            self.sampled = coverage;
            let inventory = inventory.clone();
            tokio::task::spawn_blocking(move || capacity_log::record(&ctx, &inventory, now));
        }
    }

    /// Switches to another context and returns its `Ctx`. `ui` moves to the next generation.
    ///
    /// # Errors
    /// If the switch fails. The session then stays on the current context.
    pub(super) async fn switch_context(
        &mut self,
        ctx: &Ctx,
        context: &str,
        ui: &mut EventSender,
    ) -> Result<Ctx, SwitchError> {
        if ctx.globals.dump.is_some() {
            return Err(SwitchError::Dump);
        }
        let ctx = ctx.on(context)?;
        let switch = ContextSwitch {
            context: context.into(),
            profile: ctx.profile.clone(),
            glass: glass(&ctx, context),
            registry: approved(&ctx)?,
            unsettled: interrupted_changes(&ctx, context),
        };
        let (next, updates) = Self::open(&ctx)?;
        let mut previous = std::mem::replace(self, next);
        previous.tasks.shutdown().await;
        // the receiver is dropped when the program exits
        ui.switch(Box::new(switch)).await.ok();
        self.forward_updates(updates, ui.clone());
        Ok(ctx)
    }

    /// Forgets the scans so far, whose diagnoses and digests of logs depend on the runbooks.
    pub(super) fn reset_scanner(&mut self) {
        self.scanner = Arc::new(Mutex::new(Scanner::new((*self.dump_logs).clone())));
    }

    /// Returns the name of the context.
    pub(super) fn context(&self) -> &str {
        self.kube.as_ref().map_or("", |kube| &kube.context)
    }

    /// Returns where container logs are read from.
    pub(super) fn log_source(&self) -> LogSource {
        let dump = || LogSource::Dump(self.dump_logs.clone());
        self.reader().map_or_else(dump, LogSource::Cluster)
    }

    /// Returns a snapshot of the UI's inventory that reads further logs and objects from this
    /// context.
    pub(super) fn snapshot(&self, ctx: &Ctx, inventory: Inventory, now: Time) -> Snapshot {
        Snapshot::of(
            ctx,
            inventory,
            (*self.dump_logs).clone(),
            self.reader(),
            now,
        )
    }

    /// Returns a reader for the cluster, if there is one.
    pub(super) fn reader(&self) -> Option<KubeReader> {
        self.kube.as_ref().map(|kube| kube.reader.clone())
    }
}

/// Returns the interrupted changes of a context: the journal has no outcome for them, and no other
/// console is running them.
pub(super) fn interrupted_changes(ctx: &Ctx, context: &str) -> Vec<Record> {
    let Ok(verified) = journal::of(ctx).verify() else {
        return Vec::new();
    };
    let mut open = verified.open;
    open.retain(|record| record.context == context);
    open
}

/// Returns the initial state of the glass, which is locked if the context is read-only.
pub(super) fn glass(ctx: &Ctx, context: &str) -> Glass {
    ctx.read_only(context)
        .map_or_else(Glass::default, Glass::locked)
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use futures::FutureExt;
    use tokio::sync::oneshot;

    use super::*;
    use crate::{
        console::worker::Worker,
        context::{Globals, tests::two_contexts},
        domain::{ObjectRef, Text, Time},
        gate::{
            Confirmation, DryRun, GitWay, Glass, Origin,
            command::{Assessment, TypedCommand, judge_line},
        },
        journal::Registry,
        tui::{Job, Link, queues},
    };

    const PROXMOX: &str = "[[proxmox]]
name = 'pve'
url = 'https://127.0.0.1:1'
username = 'me@pam'
password = { env = 'PATH' }
";

    /// Returns the next context that the UI is sent, and whether the message was a context switch.
    async fn next_context(link: &mut Link) -> (Text, bool) {
        loop {
            match link.recv().await.unwrap() {
                Event::ContextSwitched(switch) => return (switch.context.into(), true),
                Event::Update(update) => {
                    if let Update::Identity(identity) = *update {
                        return (identity.context, false);
                    }
                }
                _ => {}
            }
        }
    }

    #[tokio::test]
    async fn switching_context_stops_its_watches_and_reads() {
        let (_folder, globals) = two_contexts(PROXMOX);
        let ctx = Ctx::load(&globals, None).unwrap();
        let (mut link, mut ui, _jobs) = queues();
        let (mut session, updates) = Session::open(&ctx).unwrap();
        session.forward_updates(updates, ui.clone());
        let (sender, pending_read) = oneshot::channel::<()>();
        session.read(pending_read.map(drop));
        assert_eq!(next_context(&mut link).await, ("home".into(), false));
        session.switch_context(&ctx, "work", &mut ui).await.unwrap();
        assert!(sender.is_closed(), "the read was not cancelled");
        assert_eq!(
            ctx.guests_changed.receiver_count(),
            1,
            "number of Proxmox VE watchers"
        );
        assert_eq!(next_context(&mut link).await, ("work".into(), true));
        assert_eq!(next_context(&mut link).await, ("work".into(), false));
        // an unknown context leaves the session unchanged
        assert!(
            session
                .switch_context(&ctx, "nowhere", &mut ui)
                .await
                .is_err()
        );
        let globals = Globals {
            dump: Some("dump".into()),
            ..globals
        };
        let of_dump = Ctx::load(&globals, None).unwrap();
        assert!(
            session
                .switch_context(&of_dump, "home", &mut ui)
                .await
                .is_err()
        );
        assert_eq!(session.context(), "work");
    }

    #[tokio::test]
    async fn jobs_from_the_previous_context_are_not_run() {
        let (_folder, globals) = two_contexts("");
        let ctx = Ctx::load(&globals, None).unwrap();
        let (mut link, ui, jobs) = queues();
        let (session, _updates) = Session::open(&ctx).unwrap();
        let runbooks = async { Arc::default() }.boxed().shared();
        tokio::spawn(Worker::new(ctx, ui, session, runbooks).work(jobs));
        let command = TypedCommand {
            classification: judge_line("oc get pods", &Registry::default()),
            assessment: Assessment::unknown(),
        };
        let glass = Glass::default();
        let answer = Confirmation::at_once(Origin::Console(&glass), Time::UNIX_EPOCH);
        let command = command
            .into_change("home", None, DryRun::None)
            .confirm(answer);
        let details_of = |name: &str| Job::FetchAppDetails {
            object: ObjectRef::new("Application", "argocd", name),
            instance: "none".into(),
            project: "default".into(),
        };
        link.send(Job::SwitchContext("work".into()));
        // the UI has not seen the context switch yet
        link.send(details_of("before"));
        let run = Job::Run {
            id: 7,
            cleared: Box::new(command.unwrap()),
            who: String::new(),
        };
        link.send(run);
        link.send(Job::ReadActions);
        let way = GitWay {
            instructions: "change {}".into(),
            ..GitWay::default()
        };
        link.send(Job::GitWays(8, Box::default(), vec![way]));
        assert_eq!(next_context(&mut link).await, ("work".into(), true));
        link.send(details_of("after"));
        let mut results = Vec::new();
        while results.len() < 3 {
            results.push(match link.recv().await.unwrap() {
                Event::Update(_) | Event::Monitoring(_) | Event::Keeping(_) => continue,
                // the command's pane gets an end message, or it would keep waiting
                Event::LogEnd(7, Some(failure)) => failure.reason,
                Event::Actions(_) => "journal".into(),
                Event::AppDetails(object, _) => object.key.name.to_string(),
                _ => panic!("a job of the previous context was run"),
            });
        }
        assert!(results[0].contains("nothing was done"), "{results:?}");
        assert_eq!(results[1..], ["journal", "after"]);
    }
}
