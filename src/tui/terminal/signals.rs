//! The signals that end the program.

use std::{io, time::Duration};

use tokio::{
    signal::unix::{Signal, SignalKind, signal},
    time::Instant,
};

/// Time within which a signal from the keyboard arrives after it has ended a child process.
const DELIVERY: Duration = Duration::from_millis(500);

pub(super) struct Signals {
    term: Signal,
    hup: Signal,
    int: Signal,
    quit: Signal,
    /// SIGINT and SIGQUIT before this time were meant for a child process.
    keyboard_from: Instant,
}

impl Signals {
    pub(super) fn new() -> io::Result<Self> {
        Ok(Self {
            term: signal(SignalKind::terminate())?,
            hup: signal(SignalKind::hangup())?,
            int: signal(SignalKind::interrupt())?,
            quit: signal(SignalKind::quit())?,
            keyboard_from: Instant::now(),
        })
    }

    /// Waits for the next signal and returns its name.
    pub(super) async fn wait(&mut self) -> &'static str {
        loop {
            let from_keyboard = tokio::select! {
                _ = self.term.recv() => return "SIGTERM",
                _ = self.hup.recv() => return "SIGHUP",
                _ = self.int.recv() => "SIGINT",
                _ = self.quit.recv() => "SIGQUIT",
            };
            if Instant::now() >= self.keyboard_from {
                return from_keyboard;
            }
        }
    }

    /// Like [`Self::wait`], while a child process has the terminal. Ctrl-C and Ctrl-\ signal both
    /// processes, and are meant for the child.
    pub(super) async fn wait_beside_child(&mut self) -> &'static str {
        tokio::select! {
            _ = self.term.recv() => "SIGTERM",
            _ = self.hup.recv() => "SIGHUP",
        }
    }

    /// Discards the signals that were meant for the child process that has just ended.
    pub(super) fn child_ended(&mut self) {
        self.keyboard_from = Instant::now() + DELIVERY;
    }
}
