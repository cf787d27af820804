//! Converts released messages to events, and jobs to released effects.

use super::protocol::{Effect, Msg};
use crate::{
    domain::ObjectRef,
    insight::incidents::CpuShare,
    redbutton::{Confirmed, OperationPlan, Plan},
    tui::{Event, Job, LogFailure, LogRequest, LogStart},
};

/// The start of the notice with which a caller confirms an [`Effect::Note`].
const NOTED: &str = "noted";
/// The start of the reason with which a caller reports a missing permission.
const FORBIDDEN: &str = "forbidden";

/// Returns the event for a message. `awaited` gives the ID and the plan of the last dry run. That
/// plan has the data that a released plan lacks.
pub(super) fn event_of(msg: Msg, awaited: impl FnOnce() -> Option<(u64, OperationPlan)>) -> Event {
    match msg {
        Msg::Key(key) => Event::Key(key),
        Msg::Paste(text) => Event::Paste(text),
        Msg::Scroll(lines) => Event::Scroll(lines),
        Msg::Click(x, y) => Event::Click(x, y),
        Msg::Resize => Event::Resize,
        Msg::Quiet => Event::Quiet,
        Msg::Tick(now) => Event::Tick(now),
        Msg::Update(update) => Event::Update(update),
        Msg::Yaml(object, text) => Event::Yaml(object, text),
        Msg::AppDetails(object, details) => Event::AppDetails(object, details),
        Msg::LogPart(id, part) => Event::LogPart(id, part),
        Msg::LogEnd(id, reason) => {
            let failure = reason.map(|reason| LogFailure {
                is_forbidden: reason.starts_with(FORBIDDEN),
                reason,
            });
            Event::LogEnd(id, failure)
        }
        Msg::Judged(judgement, namespace) => Event::PolicyChecked(judgement, namespace),
        Msg::Progress(id, message) => Event::Progress(id, message),
        Msg::Outcome(id, outcome) => Event::Outcome(id, outcome),
        Msg::Deeds(actions) => Event::Actions(actions),
        Msg::Settled(results) => Event::Rechecked(results),
        Msg::ToolFound(line) => Event::ToolFound(line),
        Msg::Fresh(next) => Event::ContextSwitched(next),
        Msg::Surveyed(scan, took) => Event::Scanned(
            Box::new((*scan).into()),
            CpuShare::default().pause_after(took),
        ),
        Msg::Preflighted(plan, dry_run) => match awaited() {
            Some((id, mut awaited)) if plan.is_of(&awaited) => {
                plan.write_to(&mut awaited);
                Event::DryRunEnded(id, Box::new(awaited), dry_run)
            }
            // nobody waits for this plan, so the screen is only drawn again
            _ => Event::Resize,
        },
        // any notice may be the response to a note
        Msg::Notice(notice) => Event::Noted {
            is_appended: notice.starts_with(NOTED),
            notice,
        },
    }
}

/// Returns the effect for a job, or the job itself if no effect can express it.
pub(super) fn effect_of(job: Job) -> Result<Effect, Box<Job>> {
    Ok(match job {
        Job::Quit => Effect::Quit,
        Job::FetchYaml(object) => Effect::FetchYaml(object),
        Job::FetchAppDetails {
            object,
            instance,
            project,
        } => Effect::FetchAppDetails {
            object,
            instance,
            project,
        },
        Job::FetchTaskLog { id, task } => Effect::FetchTaskLog { id, task },
        Job::Scan {
            inventory,
            also,
            now,
            ..
        } => Effect::Survey {
            inventory,
            also,
            now,
        },
        Job::CheckPolicy {
            inventory,
            namespace,
            now,
        } => Effect::Judge {
            inventory,
            namespace,
            now,
        },
        Job::ReadActions => Effect::ReadDeeds,
        Job::ReadJournal { about, of } => Effect::ReadJournal { about, of },
        Job::StopChange(id) => Effect::StopChange(id),
        Job::FindTool(line) => Effect::FindTool(line),
        Job::Recheck(intents) => Effect::Settle(intents),
        Job::Note { task, description } => Effect::Note { task, description },
        Job::Record(record) => Effect::Record(record),
        Job::StopLog(id) => Effect::StopLog(id),
        Job::Copy(text) => Effect::Copy(text),
        Job::Save(name, text) => Effect::Save(name, text),
        Job::SwitchContext(name) => Effect::SwitchContext(name),
        Job::AcknowledgeSwitch => Effect::Arrived,
        Job::Learn { pattern, reason } => Effect::Learn {
            pattern,
            why: reason,
        },
        Job::Log(LogRequest {
            id,
            key,
            follow,
            start: LogStart::Tail,
        }) => Effect::FetchLog {
            id,
            pod: ObjectRef::new("Pod", &key.namespace, &key.pod),
            container: key.container.to_string(),
            previous: key.previous,
            follow,
            timestamps: true,
        },
        Job::DryRun(id, plan, inputs) => match Plan::try_of((*plan).clone()) {
            Some(released) => Effect::Preflight(Box::new(released)),
            None => return Err(Box::new(Job::DryRun(id, plan, inputs))),
        },
        Job::Execute {
            id,
            confirmed,
            who,
            inputs,
        } => match Confirmed::try_of(confirmed) {
            Ok(confirmed) => Effect::Execute {
                id,
                confirmed: Box::new(confirmed),
                who,
            },
            Err(confirmed) => {
                return Err(Box::new(Job::Execute {
                    id,
                    confirmed,
                    who,
                    inputs,
                }));
            }
        },
        Job::Run { id, cleared, who } => Effect::Run {
            id,
            cleared: Box::new((*cleared).into()),
            who,
        },
        other => return Err(Box::new(other)),
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_text_of_a_notice_says_whether_a_note_was_appended() {
        for (text, expected) in [("noted: Cordon", true), ("permission denied", false)] {
            let event = event_of(Msg::Notice(text.into()), || None);
            assert!(matches!(event, Event::Noted { is_appended, .. } if is_appended == expected));
        }
    }

    #[test]
    fn the_text_of_a_reason_says_whether_a_log_is_forbidden() {
        for (text, expected) in [("forbidden: cannot get pods/log", true), ("reset", false)] {
            let event = event_of(Msg::LogEnd(1, Some(text.into())), || None);
            assert!(matches!(event, Event::LogEnd(1, Some(it)) if it.is_forbidden == expected));
        }
    }
}
