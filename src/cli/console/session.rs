//! What the console follows and reads for one context. It begins and ends with that context.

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

/// Updates that may wait to be handed to the screen; more make the sources wait.
const QUEUE: usize = 1024;

/// One context, or none behind a dump. Dropping it ends all of it.
pub(super) struct Session {
    kube: Option<KubeSource>,
    /// Those who follow the back ends beside the cluster, who read for the screen, and who hands on.
    tasks: JoinSet<()>,
    /// Who surveys it, and keeps its logs for that.
    pub surveyor: Arc<Mutex<Surveyor>>,
}

impl Session {
    /// Without sources: all there is are these logs.
    pub(super) fn without_sources(logs: LogBook) -> Self {
        Self {
            kube: None,
            tasks: JoinSet::new(),
            surveyor: Arc::new(Mutex::new(Surveyor::new(logs))),
        }
    }

    /// Follows the cluster of the options and what is configured beside it. What they tell waits in the
    /// channel until it is shown.
    ///
    /// # Errors
    /// When no client for the cluster can be made.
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

    /// Hands updates to the screen as they come.
    pub(super) fn show(&mut self, mut updates: mpsc::Receiver<Update>, screen: mpsc::Sender<Msg>) {
        self.tasks.spawn(async move {
            while let Some(update) = updates.recv().await {
                if screen.send(Msg::Update(Box::new(update))).await.is_err() {
                    return;
                }
            }
        });
    }

    /// Reads something for the screen, which hears of it only as long as it is on this context.
    pub(super) fn read(&mut self, reading: impl Future<Output = ()> + Send + 'static) {
        // those that are through are forgotten
        while self.tasks.try_join_next().is_some() {}
        self.tasks.spawn(reading);
    }

    /// Goes to another context and gives back what holds there. The screen hears nothing of the one
    /// before once it is told of the new one, and nothing of the new one before that.
    ///
    /// # Errors
    /// Why it stays where it is, in words.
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
        // nobody listens any more once the program ends
        screen.send(Msg::Fresh(Box::new(fresh))).await.ok();
        self.show(updates, screen.clone());
        Ok(ctx)
    }

    /// The name of the context.
    pub(super) fn context(&self) -> &str {
        self.kube.as_ref().map_or("", |kube| &kube.context)
    }

    /// Reads from the cluster, where there is one.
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

    /// The context that the screen is told of next, and whether it is to begin anew there.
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
        assert!(answer.is_closed(), "it is still waited for");
        assert_eq!(
            ctx.guests_changed.receiver_count(),
            1,
            "who follow the Proxmox VE"
        );
        assert_eq!(told(&mut heard).await, ("work".into(), true));
        assert_eq!(told(&mut heard).await, ("work".into(), false));
        // where there is no such context it stays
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
        // the screen does not know yet that it will be on another one
        effects.send(details_of("before")).unwrap();
        let run = Effect::Run {
            id: 7,
            cleared: Box::new(command.unwrap()),
            who: String::new(),
        };
        effects.send(run).unwrap();
        assert_eq!(told(&mut heard).await, ("work".into(), true));
        // its pane is told that nothing comes, or it would be waited for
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
