//! Runs port-forwards in the background, and reports their state to the UI.

mod local_port;
mod output;

use std::{collections::HashMap, io, pin::pin, process::Stdio, time::Duration};

use futures::StreamExt;
use tokio::sync::oneshot;

use crate::{
    context::{
        Ctx,
        subprocess::{self, Process},
    },
    gate::command::PortForward,
    tui::{Event, EventSender, ForwardEvent, ForwardRequest},
};
use output::{Output, Transcript};

/// Runs its arguments beside a watcher that kills the process group when standard input is closed.
/// Only the console holds the other end of that pipe, so the kernel closes it however the console
/// ends, even by SIGKILL. The watcher ignores the signals that stop or hang up a background job.
const WATCHED: &str = r#"exec 3<&0 </dev/null
(trap '' HUP TTIN TTOU TSTP; read -r _ <&3; kill -s KILL 0) >/dev/null 2>&1 &
exec "$@" 3<&-"#;
/// Time to wait for the last output of a tool that has exited.
const LAST_OUTPUT: Duration = Duration::from_secs(1);

/// A forward that cannot be started.
#[derive(Debug, thiserror::Error)]
enum StartError {
    #[error("{0} is not installed (not found in PATH)")]
    Missing(String),
    #[error("neither {0} is installed (not found in PATH)")]
    AllMissing(String),
    #[error("no local port is free: {0}")]
    Port(#[source] io::Error),
    #[error("cannot be started: {0}")]
    Spawn(#[from] io::Error),
}

/// The running forwards, by ID. They outlive a context switch.
#[derive(Default)]
pub(super) struct Forwards(HashMap<u64, Running>);

struct Running {
    /// Reserved from the start, because the tool listens only once it has reached the cluster.
    ports: Vec<u16>,
    /// Dropping it stops the forward.
    stop: oneshot::Sender<()>,
}

impl Forwards {
    /// Starts or stops a forward.
    pub(super) fn serve(&mut self, request: ForwardRequest, ctx: &Ctx, ui: EventSender) {
        self.0.retain(|_, running| !running.stop.is_closed());
        let (id, context, mut forward) = match request {
            ForwardRequest::Stop(id) => return drop(self.0.remove(&id)),
            ForwardRequest::Start(id, context, forward) => (id, context, forward),
        };
        let reserved = self.0.values().flat_map(|running| &running.ports);
        let started = local_port::assign(&mut forward, reserved.copied().collect())
            .map_err(StartError::Port)
            .and_then(|()| spawn(&forward, ctx, &context));
        let (stop, stopped) = oneshot::channel();
        let ports = forward.ports.iter().filter_map(|port| port.local).collect();
        self.0.insert(id, Running { ports, stop });
        let reporter = Reporter { id, ui };
        tokio::spawn(async move {
            let end = match started {
                Ok(process) => follow(process, stopped, &reporter).await,
                Err(err) => ForwardEvent::Failed(err.to_string()),
            };
            reporter.send(end).await;
        });
    }
}

/// Sends the events of one forward to the UI.
struct Reporter {
    id: u64,
    ui: EventSender,
}

impl Reporter {
    async fn send(&self, event: ForwardEvent) {
        let reply = Event::Forward(self.id, event);
        self.ui.send(reply).await.ok();
    }
}

/// Starts the tool in a process group of its own, which the terminal's ctrl-c does not reach.
fn spawn(forward: &PortForward, ctx: &Ctx, context: &str) -> Result<Process, StartError> {
    let mut programs = forward.programs.iter();
    let program = programs
        .find(|program| program.contains('/') || subprocess::is_installed(program))
        .ok_or_else(|| match forward.programs.as_slice() {
            [only] => StartError::Missing(only.clone()),
            all => StartError::AllMissing(all.join(" nor ")),
        })?;
    let kubeconfig = subprocess::resolve_context(ctx, Some(context))?;
    let mut command = subprocess::command("/bin/sh", false, ctx, kubeconfig.as_ref())?;
    command
        .args(["-c", WATCHED, "sh", program])
        .args(forward.arguments())
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .process_group(0);
    Ok(Process::spawn(&mut command)?)
}

/// Reports what the tool says until it exits or is stopped. Returns the last event.
async fn follow(
    mut process: Process,
    mut stopped: oneshot::Receiver<()>,
    reporter: &Reporter,
) -> ForwardEvent {
    let child = &mut process.child;
    let watched_pipe = child.stdin.take();
    let mut output = pin!(
        futures::stream::select(
            output::lines(child.stdout.take()).map(Output::Stdout),
            output::lines(child.stderr.take()).map(Output::Stderr),
        )
        .fuse()
    );
    let mut exit = pin!(process.wait());
    let mut transcript = Transcript::default();
    let status = loop {
        tokio::select! {
            Some(line) = output.next() => {
                if let Some(event) = transcript.add(&line) {
                    reporter.send(event).await;
                }
            }
            status = &mut exit => break Some(status),
            _ = &mut stopped => break None,
        }
    };
    drop(watched_pipe);
    let Some(status) = status else {
        exit.await.ok();
        return ForwardEvent::Stopped;
    };
    let rest = async {
        while let Some(line) = output.next().await {
            transcript.add(&line);
        }
    };
    tokio::time::timeout(LAST_OUTPUT, rest).await.ok();
    ForwardEvent::Failed(transcript.failure(&status))
}
