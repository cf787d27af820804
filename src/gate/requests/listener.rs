//! A console's socket, and the connection of each request from its arrival to its outcome.

use std::{
    path::{Path, PathBuf},
    time::Duration,
};

use tokio::{
    net::{UnixListener, UnixStream},
    sync::{mpsc, oneshot},
    task::{JoinHandle, JoinSet},
    time::{Instant, sleep, sleep_until, timeout},
};

use super::{
    directory::{DirectoryError, SocketDirectory},
    model::{RequestOutcome, Submission},
    ticket::{Arrival, Receipt},
    wire::{Answer, Connection, WireError},
};

/// Maximum number of open connections. Further ones wait to be accepted.
const MAX_CONNECTIONS: usize = 32;
/// The time that a client has to send its request.
const READ_TIMEOUT: Duration = Duration::from_secs(5);
/// The time that the last answers have when the console exits.
const CLOSE_TIMEOUT: Duration = Duration::from_secs(1);
/// The pause after `accept` has failed, as it does while there are too many open files.
const RETRY: Duration = Duration::from_secs(1);

/// Passes the requests that arrive on a new socket to the console.
pub(crate) struct Listener {
    path: PathBuf,
    stop: oneshot::Sender<()>,
    task: JoinHandle<()>,
}

impl Listener {
    /// Creates a socket in `directory`, and removes those of consoles that have ended. Each request is
    /// wrapped and sent to `console`.
    pub(crate) async fn open<T: Send + 'static>(
        directory: &Path,
        console: mpsc::Sender<T>,
        wrap: fn(Arrival) -> T,
    ) -> Result<Self, DirectoryError> {
        let directory = SocketDirectory::create(directory)?;
        for name in directory.sockets()? {
            directory.connect(&name).await.ok();
        }
        let (socket, path) = directory.bind()?;
        let (stop, stopped) = oneshot::channel();
        let task = tokio::spawn(accept(socket, stopped, console, wrap));
        Ok(Self { path, stop, task })
    }

    /// Removes the socket, and lets the clients of dropped tickets receive their outcomes.
    pub(crate) async fn close(self) {
        std::fs::remove_file(&self.path).ok();
        drop(self.stop);
        timeout(CLOSE_TIMEOUT, self.task).await.ok();
    }
}

async fn accept<T: Send + 'static>(
    socket: UnixListener,
    mut stopped: oneshot::Receiver<()>,
    console: mpsc::Sender<T>,
    wrap: fn(Arrival) -> T,
) {
    let mut connections = JoinSet::new();
    loop {
        tokio::select! {
            _ = &mut stopped => break,
            Some(_) = connections.join_next() => {}
            accepted = socket.accept(), if connections.len() < MAX_CONNECTIONS => match accepted {
                Ok((stream, _)) => {
                    connections.spawn(serve(stream, console.clone(), wrap));
                }
                Err(err) => {
                    tracing::warn!(%err, "a request cannot be accepted");
                    sleep(RETRY).await;
                }
            },
        }
    }
    while connections.join_next().await.is_some() {}
}

async fn serve<T: Send>(
    stream: UnixStream,
    console: mpsc::Sender<T>,
    wrap: fn(Arrival) -> T,
) -> Result<(), WireError> {
    let mut connection = Connection::new(stream)?;
    let received = timeout(READ_TIMEOUT, connection.receive::<Submission>()).await;
    let submission = match received {
        Ok(Ok(submission)) => submission,
        Ok(Err(WireError::Closed)) | Err(_) => return Ok(()),
        Ok(Err(err)) => return connection.send(&Answer::Declined(err.to_string())).await,
    };
    if let Err(invalid) = submission.request.check() {
        let refusal = RequestOutcome::Refused(invalid.to_string());
        return connection.send(&Answer::Ended(refusal)).await;
    }
    let (arrival, mut receipt) = Arrival::new(submission);
    console.send(wrap(arrival)).await.ok();
    let first = tokio::select! {
        biased;
        () = connection.closed() => return Ok(()),
        first = &mut receipt.first => first,
    };
    let first = first.unwrap_or_else(|_| Answer::Declined("the console has exited".into()));
    connection.send(&first).await?;
    if matches!(first, Answer::Listed) {
        let outcome = follow(&mut connection, receipt).await?;
        connection.send(&Answer::Ended(outcome)).await?;
    }
    Ok(())
}

/// Follows a listed request to its outcome. Returning drops the receipt, which makes the ticket lapse.
async fn follow(
    connection: &mut Connection,
    mut receipt: Receipt,
) -> Result<RequestOutcome, WireError> {
    let has_started = tokio::select! {
        biased;
        () = connection.closed() => return Err(WireError::Closed),
        started = &mut receipt.start => started.is_ok(),
        () = sleep_until(receipt.deadline) => {
            receipt.start.close();
            receipt.start.try_recv().is_ok()
        }
    };
    if has_started {
        connection.send(&Answer::Started).await?;
    } else if Instant::now() >= receipt.deadline {
        let message = "the user did not confirm it in time: nothing was changed";
        return Ok(RequestOutcome::Expired(message.into()));
    }
    let outcome = tokio::select! {
        outcome = &mut receipt.outcome => outcome,
        () = connection.closed() => return Err(WireError::Closed),
    };
    Ok(match outcome {
        Ok(outcome) => outcome,
        Err(_) if has_started => RequestOutcome::Unknown(
            "the console exited after the user had confirmed the change: see the journal".into(),
        ),
        Err(_) => RequestOutcome::Refused(
            "the console exited before the user confirmed it: nothing was changed".into(),
        ),
    })
}
