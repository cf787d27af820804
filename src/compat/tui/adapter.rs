//! Connects the UI to a caller of the library, which knows only messages and effects.

use ratatui::Frame;
use tokio::sync::mpsc;

use super::{
    convert::{effect_of, event_of},
    protocol::{Effect, Msg},
};
use crate::{
    redbutton::{OperationPlan, PlanInputs, Work},
    tui::{
        App, Closed, Event, EventSender, Job, JobReceiver, RunOptions, Stamped, TerminalError,
        apply, masked_view, queues, run_linked,
    },
};

/// Applies a message to the state and returns the resulting effects.
pub fn update(app: &mut App, msg: Msg) -> Vec<Effect> {
    let earlier = app.outbox.len();
    let event = event_of(msg, || app.awaited_plan());
    apply(app, event);
    let is_replan = |job: &Job| matches!(job, Job::PlanAgain(..));
    if let Some(at) = app.outbox.iter().position(is_replan)
        && let Job::PlanAgain(id, shown, inputs) = app.outbox.remove(at)
    {
        apply(app, planned_again(id, &shown, &inputs));
    }
    let mut effects = Vec::new();
    for job in app.outbox.split_off(earlier) {
        match effect_of(job) {
            Ok(effect) => effects.push(effect),
            // it stays for `run` to refuse
            Err(job) => app.outbox.push(*job),
        }
    }
    effects
}

/// Draws the screen, with its secrets masked. Only caches and positions that depend on the screen
/// size are written back to `app`.
pub fn view(app: &mut App, frame: &mut Frame<'_>) {
    masked_view(app, frame);
}

/// Runs the UI until it exits. Returns the name of the signal that ended it, if any.
///
/// # Errors
/// Fails if the terminal cannot be set up or drawn to.
pub async fn run(
    mut app: App,
    messages: mpsc::Receiver<Msg>,
    effects: mpsc::UnboundedSender<Effect>,
    options: RunOptions,
) -> Result<Option<&'static str>, TerminalError> {
    let (link, ui, jobs) = queues();
    let caller = connect(messages, effects, ui, jobs, app.awaited_plan());
    let console = async move { run_linked(&mut app, link, options).await };
    tokio::join!(console, caller).0
}

/// Passes messages in and effects out until the UI ends. Computes the totals, and refuses other
/// jobs. The UI ends too when the caller closes `messages`.
async fn connect(
    mut messages: mpsc::Receiver<Msg>,
    effects: mpsc::UnboundedSender<Effect>,
    mut ui: EventSender,
    mut jobs: JobReceiver,
    mut awaited: Option<(u64, OperationPlan)>,
) {
    let queue = ui.queue();
    loop {
        let sent = tokio::select! {
            biased;
            Some(job) = jobs.recv() => {
                if let Job::DryRun(id, plan, _) = &job.item {
                    awaited = Some((*id, OperationPlan::clone(plan)));
                }
                serve(job, &effects, &ui).await
            }
            () = queue.closed() => Err(Closed),
            msg = messages.recv() => match msg {
                Some(Msg::Fresh(next)) => ui.switch(next).await,
                Some(msg) => ui.send(event_of(msg, || awaited.clone())).await,
                None => Err(Closed),
            },
        };
        if sent.is_err() {
            break;
        }
    }
    drop((ui, queue));
    // the UI still handles the events that are queued
    while let Some(job) = jobs.recv().await {
        if let Ok(effect) = effect_of(job.item) {
            effects.send(effect).ok();
        }
    }
}

async fn serve(
    Stamped { generation, item }: Stamped<Job>,
    effects: &mpsc::UnboundedSender<Effect>,
    ui: &EventSender,
) -> Result<(), Closed> {
    let event = match item {
        Job::Totals(job) => {
            job.run(ui.of(generation)).await;
            None
        }
        Job::PlanAgain(id, shown, inputs) => Some(planned_again(id, &shown, &inputs)),
        other => match effect_of(other) {
            Ok(effect) => {
                effects.send(effect).ok();
                None
            }
            Err(job) => job.refuse("this program does not support it"),
        },
    };
    match event {
        Some(event) => ui.of(generation).send(event).await,
        None => Ok(()),
    }
}

/// No effect asks a caller to read, so the second plan is made from the updates that it has sent.
fn planned_again(id: u64, shown: &Work, inputs: &PlanInputs) -> Event {
    Event::PlannedAgain(id, shown.plan_again(inputs).map_err(|err| err.to_string()))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::tui::{Event, switch_to};

    #[tokio::test]
    async fn a_caller_gets_every_effect_and_ends_the_ui_by_closing_its_channel() {
        let (mut link, ui, jobs) = queues();
        let (caller, messages) = mpsc::channel(1);
        let (effects, mut received) = mpsc::unbounded_channel();
        let adapter = tokio::spawn(connect(messages, effects, ui, jobs, None));
        caller.send(Msg::Fresh(switch_to("work"))).await.unwrap();
        assert!(matches!(link.recv().await, Some(Event::ContextSwitched(_))));
        link.send(Job::AcknowledgeSwitch);
        link.send(Job::GitWays(8, Box::default(), Vec::new()));
        assert!(matches!(link.recv().await, Some(Event::GitWays(8, _))));
        drop(caller);
        assert!(link.recv().await.is_none());
        link.send(Job::ReadActions);
        drop(link);
        adapter.await.unwrap();
        assert!(matches!(received.recv().await, Some(Effect::Arrived)));
        assert!(matches!(received.recv().await, Some(Effect::ReadDeeds)));
    }
}
