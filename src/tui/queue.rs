//! The two ordered queues between the UI and the console: jobs one way, events the other.
//!
//! Every job and event is stamped with the generation of the context that it belongs to. A context
//! switch starts the next generation, and travels in the queue like any other event.

use tokio::sync::mpsc;

use super::channel::{ContextSwitch, Event, Job};

/// Capacity of the queue of events. When it is full, the sources wait.
const CAPACITY: usize = 1024;

/// The number of context switches so far.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Generation(u64);

/// A job or an event, with the generation that it belongs to.
pub(crate) struct Stamped<T> {
    pub generation: Generation,
    pub item: T,
}

/// The UI has ended.
#[derive(Debug, thiserror::Error)]
#[error("the console has exited")]
pub(crate) struct Closed;

/// The console's end of the queue of jobs.
pub(crate) type JobReceiver = mpsc::UnboundedReceiver<Stamped<Job>>;

/// Creates the queues, and returns the UI's ends and the console's.
pub(crate) fn queues() -> (Link, EventSender, JobReceiver) {
    let generation = Generation::default();
    let (tx, events) = mpsc::channel(CAPACITY);
    let (jobs, receiver) = mpsc::unbounded_channel();
    let link = Link {
        events,
        jobs,
        generation,
    };
    (link, EventSender { tx, generation }, receiver)
}

/// Sends events to the UI. A clone keeps its generation, so a task cannot pass its result off as
/// that of a later context.
#[derive(Clone)]
pub(crate) struct EventSender {
    tx: mpsc::Sender<Stamped<Event>>,
    generation: Generation,
}

impl EventSender {
    /// Sends an event, and waits while the queue is full.
    pub(crate) async fn send(&self, event: Event) -> Result<(), Closed> {
        let event = self.stamp(event);
        self.tx.send(event).await.map_err(|_| Closed)
    }

    /// Sends a report of progress unless the queue is full. The next report replaces it.
    pub(crate) fn send_progress(&self, event: Event) {
        self.tx.try_send(self.stamp(event)).ok();
    }

    /// Starts the next generation, and tells the UI.
    pub(crate) async fn switch(&mut self, next: Box<ContextSwitch>) -> Result<(), Closed> {
        self.generation.0 += 1;
        self.send(Event::ContextSwitched(next)).await
    }

    /// Returns the generation of its events.
    pub(crate) const fn generation(&self) -> Generation {
        self.generation
    }

    /// Returns a sender for the result of a job of this generation.
    pub(crate) fn of(&self, generation: Generation) -> Self {
        let tx = self.tx.clone();
        Self { tx, generation }
    }

    /// Returns the queue itself, for a producer that does not know the UI's types.
    pub(crate) fn queue(&self) -> mpsc::Sender<Stamped<Event>> {
        self.tx.clone()
    }

    /// Stamps an event for [`Self::queue`].
    pub(crate) const fn stamp(&self, item: Event) -> Stamped<Event> {
        let generation = self.generation;
        Stamped { generation, item }
    }
}

/// The UI's ends of the queues.
pub(crate) struct Link {
    events: mpsc::Receiver<Stamped<Event>>,
    jobs: mpsc::UnboundedSender<Stamped<Job>>,
    /// The generation of the context on the screen.
    generation: Generation,
}

impl Link {
    /// Waits for the next event. Returns `None` once all senders are gone. It is cancel safe.
    pub(crate) async fn recv(&mut self) -> Option<Event> {
        loop {
            let stamped = self.events.recv().await?;
            if let Some(event) = self.admit(stamped) {
                return Some(event);
            }
        }
    }

    /// Returns the next event if one is queued.
    pub(crate) fn try_recv(&mut self) -> Option<Event> {
        loop {
            let stamped = self.events.try_recv().ok()?;
            if let Some(event) = self.admit(stamped) {
                return Some(event);
            }
        }
    }

    /// Sends a job for the context on the screen.
    pub(crate) fn send(&self, item: Job) {
        let generation = self.generation;
        // the receiver is dropped when the program exits
        self.jobs.send(Stamped { generation, item }).ok();
    }

    /// Drops an event that belongs to a previous context. The first event of a new generation is
    /// always the switch.
    fn admit(&mut self, Stamped { generation, item }: Stamped<Event>) -> Option<Event> {
        self.generation = self.generation.max(generation);
        (generation == self.generation || item.outlives_context()).then_some(item)
    }
}

#[cfg(test)]
pub(crate) mod tests {
    use std::time::Duration;

    use super::*;
    use crate::{domain::ObjectRef, inventory::Update, tui::RevealReply};

    pub(crate) fn switch_to(context: &str) -> Box<ContextSwitch> {
        Box::new(ContextSwitch {
            context: context.into(),
            profile: Default::default(),
            glass: Default::default(),
            registry: Default::default(),
            unsettled: Vec::new(),
        })
    }

    /// Returns one event of each sort.
    fn events() -> [Event; 8] {
        let pod = ObjectRef::new("Pod", "media", "plex");
        [
            Event::Update(Box::new(Update::Probes(Vec::new()))),
            Event::Scanned(Box::default(), Duration::ZERO),
            Event::Outcome(1, Err(String::new())),
            Event::Reveal(2, RevealReply::Failed(String::new())),
            Event::Yaml(pod, Ok(String::new())),
            Event::Progress(3, String::new()),
            Event::Rechecked(Vec::new()),
            Event::Evidence(Err(String::new())),
        ]
    }

    fn received(link: &mut Link) -> Vec<&'static str> {
        let name = |event| match event {
            Event::Update(_) => "update",
            Event::Scanned(..) => "scan",
            Event::Outcome(..) => "outcome",
            Event::Reveal(..) => "secret",
            Event::Yaml(..) => "yaml",
            Event::Progress(..) => "progress",
            Event::Rechecked(_) => "recheck",
            Event::Evidence(_) => "evidence",
            Event::ContextSwitched(_) => "switch",
            _ => panic!("it was not sent"),
        };
        std::iter::from_fn(|| link.try_recv().map(name)).collect()
    }

    async fn send_all(ui: &EventSender) {
        for event in events() {
            ui.send(event).await.unwrap();
        }
    }

    #[tokio::test]
    async fn events_keep_their_order_and_only_outcomes_cross_a_switch() {
        let (mut link, mut ui, _jobs) = queues();
        let slow_task = ui.clone();
        send_all(&slow_task).await;
        ui.switch(switch_to("work")).await.unwrap();
        send_all(&slow_task).await;
        send_all(&ui).await;
        let all = "update scan outcome secret yaml progress recheck evidence";
        assert_eq!(
            received(&mut link).join(" "),
            format!("{all} switch outcome progress {all}")
        );
    }

    #[tokio::test]
    async fn a_job_belongs_to_the_context_on_the_screen() {
        let (mut link, mut ui, mut jobs) = queues();
        ui.switch(switch_to("work")).await.unwrap();
        link.send(Job::ReadActions);
        assert!(jobs.recv().await.unwrap().generation < ui.generation());
        assert_eq!(received(&mut link), ["switch"]);
        link.send(Job::ReadActions);
        assert_eq!(jobs.recv().await.unwrap().generation, ui.generation());
    }
}
