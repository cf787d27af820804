//! Applies events to the UI's state, and sends the jobs that result.

use std::time::{Duration, Instant};

use super::display::{copy, copy_revealed};
use crate::{
    domain::Time,
    mask::Masked,
    tui::{
        app::App,
        channel::{Event, Job},
        queue::Link,
        update::apply,
    },
};

/// Time after which a burst of events ends, so that the keyboard is checked again.
const BURST: Duration = Duration::from_millis(2);

/// When the screen must be drawn again.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Redraw {
    No,
    /// Only figures have changed. While the user is idle, they can wait for the clock.
    Figures,
    /// After the pause between frames.
    Paced,
    Now,
}

/// Sends the jobs of the outbox in their order. Copies go to the terminal.
pub(super) fn send(app: &mut App, link: &Link) {
    let mut jobs = std::mem::take(&mut app.outbox);
    for job in jobs.extract_if(.., |job| matches!(job, Job::Copy(_))) {
        if let Job::Copy(text) = job
            && let Err(err) = copy(&Masked::printed(&text))
        {
            app.notify(format!("nothing was copied: {err}"));
        }
    }
    if let Some(value) = app.value_to_copy.take()
        && let Err(err) = copy_revealed(&value)
    {
        app.notify(format!("nothing was copied: {err}"));
    }
    for job in jobs {
        link.send(job);
    }
}

/// Returns the event for the time `now`, once the glass has compared that with the monotonic clock.
pub(super) fn tick(app: &mut App, now: Time) -> Event {
    app.glass.follow_clocks(now, Instant::now());
    Event::Tick(now)
}

/// Handles an event and those queued behind it, so that a flood of updates costs one frame. It
/// stops after [`BURST`], or at a process that needs the terminal.
pub(super) fn burst(app: &mut App, link: &mut Link, first: Event) -> Redraw {
    burst_until(app, link, first, Instant::now() + BURST)
}

fn burst_until(app: &mut App, link: &mut Link, first: Event, end: Instant) -> Redraw {
    let mut redraw = handle(app, link, first);
    while app.handover.is_none()
        && Instant::now() < end
        && let Some(event) = link.try_recv()
    {
        redraw = redraw.max(handle(app, link, event));
    }
    redraw
}

fn handle(app: &mut App, link: &Link, event: Event) -> Redraw {
    let version = app.version();
    let had_pods = !app.inventory.pod_rows.is_empty();
    let is_awaited = event.is_awaited();
    let is_update = matches!(event, Event::Update(_));
    let is_totals = matches!(event, Event::Totals(_));
    let facts = app.inventory.facts();
    apply(app, event);
    send(app, link);
    // the user is also waiting for the first rows
    if is_awaited || (!had_pods && !app.inventory.pod_rows.is_empty()) {
        Redraw::Now
    } else if is_update && app.version() == version {
        Redraw::No
    } else if is_totals || is_update && app.inventory.facts() == facts {
        Redraw::Figures
    } else {
        Redraw::Paced
    }
}

#[cfg(test)]
mod tests {
    use std::path::Path;

    use super::*;
    use crate::{
        domain::{Key, Node, Object, Pod, Profile, Time},
        inventory::{ObjectChange, Update},
        tui::{Background, EventSender, Keymap, StartMode, Theme, queue::tests::switch_to, queues},
    };

    fn app() -> App {
        let theme = Theme::named("dark", Path::new("none"), Background::Dark).unwrap();
        let keys = Keymap::new(&Default::default()).unwrap();
        let now = Time::UNIX_EPOCH;
        App::new(Profile::default(), theme, keys, StartMode::Live, now)
    }

    fn changes(changes: Vec<ObjectChange>) -> Event {
        Event::Update(Box::new(Update::Changes(changes)))
    }

    fn new_pod(number: usize) -> Event {
        let mut pod = Pod::default();
        pod.meta.key = Key::new("media", &number.to_string());
        changes(vec![ObjectChange::Put(Object::Pod(pod.into()))])
    }

    #[tokio::test]
    async fn a_burst_ends_on_time_and_loses_no_event() {
        let mut app = app();
        let (mut link, ui, _jobs) = queues();
        for number in 1..1000 {
            ui.send(new_pod(number)).await.unwrap();
        }
        let redraw = burst_until(&mut app, &mut link, new_pod(0), Instant::now());
        assert_eq!((redraw, app.inventory.pods.len()), (Redraw::Paced, 1));
        let late = Instant::now() + Duration::from_secs(600);
        let redraw = burst_until(&mut app, &mut link, changes(Vec::new()), late);
        assert_eq!((redraw, app.inventory.pods.len()), (Redraw::Paced, 1000));
        let redraw = burst_until(&mut app, &mut link, changes(Vec::new()), late);
        assert_eq!(redraw, Redraw::No);
    }

    async fn run(job: Job, ui: &EventSender) {
        let Job::Totals(job) = job else {
            panic!("it is another job");
        };
        job.run(ui.clone()).await;
    }

    #[tokio::test]
    async fn totals_arrive_as_an_event_and_only_in_their_context() {
        let mut app = app();
        let (mut link, mut ui, _jobs) = queues();
        let drain = |app: &mut App, link: &mut Link| {
            while let Some(event) = link.try_recv() {
                burst(app, link, event);
            }
            app.derived.totals.nodes.len()
        };
        let node = ObjectChange::Put(Object::Node(Node::default().into()));
        ui.send(changes(vec![node])).await.unwrap();
        assert_eq!(drain(&mut app, &mut link), 0);
        assert!(app.needs_totals());
        let job = app.totals_job();
        assert!(!app.needs_totals(), "one job runs at a time");
        run(job, &ui).await;
        assert_eq!(drain(&mut app, &mut link), 1);
        assert!(!app.needs_totals(), "nothing has changed");

        let late = app.totals_job();
        let previous = ui.clone();
        ui.switch(switch_to("work")).await.unwrap();
        run(late, &previous).await;
        assert_eq!(drain(&mut app, &mut link), 0);
        assert!(app.needs_totals());
    }
}
