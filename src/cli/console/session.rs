//! The watches and reads of one context. They start and end with that context.

use std::sync::Arc;

use tokio::{
    sync::{Mutex, mpsc},
    task::JoinSet,
};

use super::scan::Surveyor;
use crate::{
    cli::{Ctx, backends, commands::run::approved, gather::kube_settings},
    domain::LogBook,
    inventory::Update,
    sources::kube::{self, ConnectError, KubeReader, KubeSource},
    tui::{Fresh, Msg},
};

/// Capacity of the queue of updates for the UI. When it is full, the sources wait.
const QUEUE: usize = 1024;

/// The connection to one context, or to none for a dump. Dropping it stops all its tasks.
pub(super) struct Session {
    kube: Option<KubeSource>,
    /// Tasks that watch the other backends, read for the UI, and forward updates.
    tasks: JoinSet<()>,
    /// Scans the context and caches the logs for that.
    pub surveyor: Arc<Mutex<Surveyor>>,
}

impl Session {
    /// Creates a session that has no sources, only the given logs.
    pub(super) fn without_sources(logs: LogBook) -> Self {
        Self {
            kube: None,
            tasks: JoinSet::new(),
            surveyor: Arc::new(Mutex::new(Surveyor::new(logs))),
        }
    }

    /// Starts watching the selected cluster and the other configured backends. Their updates wait
    /// in the returned channel until they are forwarded.
    ///
    /// # Errors
    /// If no client for the cluster can be created.
    pub(super) fn open(ctx: &Ctx) -> Result<(Self, mpsc::Receiver<Update>), ConnectError> {
        let (tx, updates) = mpsc::channel(QUEUE);
        let kube = kube::follow(kube_settings(ctx), tx.clone())?;
        let session = Self {
            kube: Some(kube),
            tasks: backends::follow(ctx, &tx),
            ..Self::without_sources(LogBook::new())
        };
        Ok((session, updates))
    }

    /// Forwards updates to the UI as they arrive.
    pub(super) fn show(&mut self, mut updates: mpsc::Receiver<Update>, screen: mpsc::Sender<Msg>) {
        self.tasks.spawn(async move {
            while let Some(update) = updates.recv().await {
                if screen.send(Msg::Update(Box::new(update))).await.is_err() {
                    return;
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

    /// Switches to another context and returns its `Ctx`. The UI receives no updates of the old
    /// context after the switch message, and none of the new context before it.
    ///
    /// # Errors
    /// A message if the switch fails. The session then stays on the current context.
    pub(super) async fn go(
        &mut self,
        ctx: &Ctx,
        context: &str,
        screen: &mpsc::Sender<Msg>,
    ) -> Result<Ctx, String> {
        if ctx.globals.dump.is_some() {
            return Err("a dump has no other context".into());
        }
        let ctx = ctx.on(context).map_err(|why| why.to_string())?;
        let fresh = Fresh {
            context: context.into(),
            profile: ctx.profile.clone(),
            glass: super::glass(&ctx, context),
            registry: approved(&ctx)?,
            unsettled: super::unsettled(&ctx, context),
        };
        let (next, updates) = Self::open(&ctx).map_err(|why| why.to_string())?;
        let mut before = std::mem::replace(self, next);
        before.tasks.shutdown().await;
        // the receiver is dropped when the program exits
        screen.send(Msg::Fresh(Box::new(fresh))).await.ok();
        self.show(updates, screen.clone());
        Ok(ctx)
    }

    /// Returns the name of the context.
    pub(super) fn context(&self) -> &str {
        self.kube.as_ref().map_or("", |kube| &kube.context)
    }

    /// Returns a reader for the cluster, if there is one.
    pub(super) fn reader(&self) -> Option<KubeReader> {
        self.kube.as_ref().map(|kube| kube.reader.clone())
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use futures::FutureExt;
    use tokio::sync::oneshot;

    use super::*;
    use crate::{
        cli::{Globals, console::worker::Worker, context::tests::two_contexts},
        domain::{ObjectRef, Text, Time},
        journal::Registry,
        redbutton::{
            Glass,
            command::{clear, judge_line},
        },
        tui::Effect,
    };

    const PROXMOX: &str = "[[proxmox]]
name = 'pve'
url = 'https://127.0.0.1:1'
username = 'me@pam'
password = { env = 'PATH' }
";

    /// Returns the next context that the UI is sent, and whether the message was a context switch.
    async fn told(heard: &mut mpsc::Receiver<Msg>) -> (Text, bool) {
        loop {
            match heard.recv().await.unwrap() {
                Msg::Fresh(fresh) => return (fresh.context.into(), true),
                Msg::Update(update) => {
                    if let Update::Identity(identity) = *update {
                        return (identity.context, false);
                    }
                }
                _ => {}
            }
        }
    }

    #[tokio::test]
    async fn a_context_ends_with_all_that_follows_and_reads_it() {
        let (_folder, globals) = two_contexts(PROXMOX);
        let ctx = Ctx::load(&globals).unwrap();
        let (screen, mut heard) = mpsc::channel(100);
        let (mut session, updates) = Session::open(&ctx).unwrap();
        session.show(updates, screen.clone());
        let (answer, question) = oneshot::channel::<()>();
        session.read(question.map(drop));
        assert_eq!(told(&mut heard).await, ("home".into(), false));
        session.go(&ctx, "work", &screen).await.unwrap();
        assert!(answer.is_closed(), "the read was not cancelled");
        assert_eq!(
            ctx.guests_changed.receiver_count(),
            1,
            "number of Proxmox VE watchers"
        );
        assert_eq!(told(&mut heard).await, ("work".into(), true));
        assert_eq!(told(&mut heard).await, ("work".into(), false));
        // an unknown context leaves the session unchanged
        assert!(session.go(&ctx, "nowhere", &screen).await.is_err());
        let globals = Globals {
            dump: Some("dump".into()),
            ..globals
        };
        let of_dump = Ctx::load(&globals).unwrap();
        assert!(session.go(&of_dump, "home", &screen).await.is_err());
        assert_eq!(session.context(), "work");
    }

    #[tokio::test]
    async fn what_was_asked_for_on_the_context_before_is_not_done_on_the_next() {
        let (_folder, globals) = two_contexts("");
        let ctx = Ctx::load(&globals).unwrap();
        let (screen, mut heard) = mpsc::channel(100);
        let (session, _updates) = Session::open(&ctx).unwrap();
        let books = async { Arc::default() }.boxed().shared();
        let (effects, asked) = mpsc::unbounded_channel();
        tokio::spawn(Worker::new(ctx, screen, session, books).work(asked));
        let command = clear(
            &judge_line("oc get pods", &Registry::default()),
            &Glass::default(),
            "home",
            "",
            Time::UNIX_EPOCH,
        );
        let details_of = |name: &str| Effect::FetchAppDetails {
            object: ObjectRef::new("Application", "argocd", name),
            instance: "none".into(),
            project: "default".into(),
        };
        effects.send(Effect::SwitchContext("work".into())).unwrap();
        // the UI has not seen the context switch yet
        effects.send(details_of("before")).unwrap();
        let run = Effect::Run {
            id: 7,
            cleared: Box::new(command.unwrap()),
            who: String::new(),
        };
        effects.send(run).unwrap();
        assert_eq!(told(&mut heard).await, ("work".into(), true));
        // the command's pane gets an end message, or it would keep waiting
        let ended = loop {
            match heard.recv().await.unwrap() {
                Msg::LogEnd(7, why) => break why,
                Msg::LogPart(..) => panic!("it was run"),
                _ => {}
            }
        };
        assert!(ended.unwrap().contains("nothing was done"));
        effects.send(Effect::Arrived).unwrap();
        effects.send(details_of("after")).unwrap();
        let answered = loop {
            if let Msg::AppDetails(object, _) = heard.recv().await.unwrap() {
                break object;
            }
        };
        assert_eq!(&*answered.key.name, "after");
    }
}
