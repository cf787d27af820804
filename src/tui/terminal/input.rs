//! Reads terminal events on a dedicated thread.
//!
//! Once the terminal is closed, crossterm reads EOF forever and never returns. It must therefore
//! not be polled by the task that handles signals, and a closed terminal has to be detected
//! elsewhere.

use std::{io, time::Duration};

use crossterm::event::{self, Event};
use rustix::event::{PollFd, PollFlags, Timespec, poll};
use tokio::sync::mpsc;

use super::escape_sequence::EscapeDecoder;

/// Capacity of the event queue. The reader blocks when it is full.
const QUEUE: usize = 64;

/// The stream of terminal events.
pub(super) struct Terminal {
    events: mpsc::Receiver<Event>,
}

impl Terminal {
    /// Starts the reader thread. It ends with the program, or when the receiver is dropped.
    pub(super) fn listen() -> io::Result<Self> {
        let (tx, events) = mpsc::channel(QUEUE);
        std::thread::Builder::new()
            .name("input".into())
            .spawn(move || {
                for event in EscapeDecoder::new(read) {
                    if tx.blocking_send(event).is_err() {
                        return;
                    }
                }
            })?;
        Ok(Self { events })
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
