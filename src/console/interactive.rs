//! Runs a cleared command in the console's terminal. The journal gets its exit status and duration,
//! and nothing of what was typed or shown. Also runs the checks inside a container.

use std::{io, process::ExitStatus, time::Instant};

use tokio::sync::oneshot;

use crate::{
    changes::cleared::{
        begin::begin,
        inside::{self, InsideError},
    },
    context::{Ctx, guest_shell, subprocess},
    domain::{LogBook, Time},
    fix::guest_playbooks,
    gate::command::{ClearedCommand, TerminalUse},
    insight::diagnosis::{DiagnosisInput, inside::assess},
    mask::Masked,
    stores::runbooks::LazyRunbooks,
    text::clean,
    tui::{
        Event, EventSender, Handover, InspectionOutcome, InspectionRun, InteractiveReply,
        InteractiveRequest, Pause, TerminalRun,
    },
};

/// The journal's result if the console ends before the command.
const TERMINATED: &str = "terminated with the console";

/// Serves the requests of interactive commands.
pub(super) struct InteractiveWorker {
    pub ctx: Ctx,
    pub runbooks: LazyRunbooks,
    pub ui: EventSender,
}

impl InteractiveWorker {
    pub(super) async fn serve(self, request: InteractiveRequest) {
        let reply = match request {
            InteractiveRequest::FindTool { lines, missing } => {
                let mut lines = lines.into_iter();
                match lines.find(|line| subprocess::missing(line).is_none()) {
                    Some(line) => {
                        self.ui.send(Event::ToolFound(line)).await.ok();
                        return;
                    }
                    None => InteractiveReply::NotRun(missing),
                }
            }
            InteractiveRequest::GuestCommand {
                guest,
                is_only_host,
            } => {
                let command = guest_shell::command(&self.ctx, &guest, is_only_host).await;
                let command = command.map_err(|err| err.to_string());
                InteractiveReply::GuestCommand(guest.reference(), command)
            }
            InteractiveRequest::FindPlaybooks { id, guest, guests } => {
                let found = guest_playbooks(&self.ctx, guests, *guest).await;
                InteractiveReply::Playbooks(id, found.map_err(|err| err.to_string()))
            }
            InteractiveRequest::Run(run) => match self.run(*run).await {
                Ok(()) => return,
                Err(reason) => InteractiveReply::NotRun(reason),
            },
            InteractiveRequest::Inspect(run) => self.inspect(*run).await,
        };
        let reply = Event::Interactive(reply);
        self.ui.send(reply).await.ok();
    }

    async fn inspect(&self, run: InspectionRun) -> InteractiveReply {
        let outcome = match inside::run(run.cleared, &run.who, &self.ctx).await {
            Ok(report) => {
                let runbooks = self.runbooks.clone().await;
                let input = DiagnosisInput {
                    inventory: &run.inventory,
                    logs: &LogBook::new(),
                    runbooks: &runbooks,
                    profile: &self.ctx.profile,
                    now: Time::now(),
                };
                InspectionOutcome::Checked(assess(&input, &run.inspection, &report))
            }
            Err(InsideError::NoShell) => InspectionOutcome::NoShell,
            Err(err) => InspectionOutcome::Failed(err.to_string()),
        };
        InteractiveReply::Inspected(run.subject, Box::new(run.inspection), outcome)
    }

    /// Runs a command and reports its end. Fails with the reason if it got no terminal.
    async fn run(&self, run: TerminalRun) -> Result<(), String> {
        let cleared = run.cleared;
        let pending = match begin(&cleared, &run.who, &self.ctx).await {
            Ok(pending) => pending.or_if_dropped(TERMINATED),
            Err(err) => return Err(format!("{err}; nothing was run")),
        };
        let started = Instant::now();
        let (result, reply) = match self.hand_over(&cleared, run.terminal).await {
            Some(Ok(status)) => {
                let took = started.elapsed();
                (status.to_string(), InteractiveReply::Ended { status, took })
            }
            Some(Err(err)) => {
                let reason = subprocess::spawn_error(cleared.line(), &err);
                (reason.clone(), InteractiveReply::NotRun(reason))
            }
            None => return Err(TERMINATED.into()),
        };
        let succeeded =
            matches!(&reply, InteractiveReply::Ended { status, .. } if status.success());
        let outcome = subprocess::outcome(succeeded, &result);
        let recorded = pending.finish_with(&result, &outcome);
        if cleared.is_recorded() {
            self.ui.send(Event::Outcome(run.id, Ok(outcome))).await.ok();
        }
        self.ui.send(Event::Interactive(reply)).await.ok();
        super::login::follow(&cleared, succeeded, &self.ctx, &self.ui).await;
        // last, so that no other notice replaces it
        if let Err(err) = recorded {
            self.ui.send(Event::Notice(err.to_string())).await.ok();
        }
        Ok(())
    }

    /// Runs the command in the terminal. Returns `None` if the console ends first.
    async fn hand_over(
        &self,
        cleared: &ClearedCommand,
        terminal: TerminalUse,
    ) -> Option<io::Result<ExitStatus>> {
        let command = match subprocess::cleared_command(cleared, &self.ctx) {
            Ok(command) => command,
            Err(err) => return Some(Err(err)),
        };
        let context = cleared.context();
        let line = Masked::command(cleared.line()).into_string();
        let (done, result) = oneshot::channel();
        let handover = Handover {
            command,
            heading: Some(clean(&format!("redbutton [{context}] $ {line}")).into_owned()),
            pause: match terminal {
                TerminalUse::Prompt => Pause::Always,
                TerminalUse::Screen | TerminalUse::Shell => Pause::OnFailure,
            },
            done,
        };
        let sent = self.ui.send(Event::Handover(Box::new(handover)));
        sent.await.ok()?;
        result.await.ok()
    }
}
