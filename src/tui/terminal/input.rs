//! Reads terminal events on a dedicated thread.
//!
//! Once the terminal is closed, crossterm reads EOF forever and never returns. It must therefore
//! not be polled by the task that handles signals, and a closed terminal has to be detected
//! elsewhere.

use std::{io, time::Duration};

use crossterm::event::{self, Event};
use rustix::{
    event::{PollFd, PollFlags, Timespec, poll},
    process::{Signal, getpid, kill_process},
};
use tokio::sync::{mpsc, oneshot};

use super::escape_sequence::EscapeDecoder;

/// Capacity of the event queue. The reader blocks when it is full.
const QUEUE: usize = 64;
/// Maximum time to wait for the reader to stop. It blocks in an incomplete escape sequence.
const STOP_TIMEOUT: Duration = Duration::from_secs(1);

/// The stream of terminal events.
pub(super) struct Terminal {
    events: mpsc::Receiver<Event>,
    /// Closed when the reader thread ends.
    ended: oneshot::Receiver<()>,
}

impl Terminal {
    /// Starts the reader thread. It ends with the program, or when the receiver is dropped.
    pub(super) fn listen() -> io::Result<Self> {
        let (tx, events) = mpsc::channel(QUEUE);
        let (running, ended) = oneshot::channel();
        std::thread::Builder::new()
            .name("input".into())
            .spawn(move || {
                let _running = running;
                for event in EscapeDecoder::new(read) {
                    if tx.blocking_send(event).is_err() {
                        return;
                    }
                }
            })?;
        Ok(Self { events, ended })
    }

    /// Stops the reader thread, so that another process gets all input.
    pub(super) async fn stop(self) {
        drop(self.events);
        // crossterm returns from a blocking read only with an event, and reports this as a resize
        kill_process(getpid(), Signal::WINCH).ok();
        tokio::time::timeout(STOP_TIMEOUT, self.ended).await.ok();
    }

    /// Returns the next event, or `None` at the end of input.
    pub(crate) async fn next(&mut self) -> Option<Event> {
        self.events.recv().await
    }
}

/// Reads the next event, with an optional timeout.
fn read(timeout: Option<Duration>) -> Option<Event> {
    match timeout {
        Some(time) if !event::poll(time).ok()? => None,
        _ => event::read().ok(),
    }
}

/// Whether the terminal is closed: its window was closed or its connection was lost.
pub(crate) fn is_closed() -> bool {
    let out = io::stdout();
    let mut watched = [PollFd::new(&out, PollFlags::empty())];
    let closed = PollFlags::HUP | PollFlags::ERR | PollFlags::NVAL;
    poll(&mut watched, Some(&Timespec::default())).is_ok()
        && watched[0].revents().intersects(closed)
}
