//! The event loop while a child process or the user's shell has the terminal. The state keeps
//! following the sources, but nothing is drawn.

use std::{
    io::{self, Write},
    ops::ControlFlow,
    process::ExitStatus,
    time::Duration,
};

use crossterm::{
    event::{KeyCode, KeyModifiers},
    terminal::enable_raw_mode,
};

use super::{
    dispatch::{self, burst},
    handover::{self, Handover, Loan, Pause},
    input, modes,
    signals::Signals,
    suspend,
};
use crate::{
    domain::Time,
    tui::{app::App, modal, queue::Link},
};

/// Interval at which the clock advances.
const TICK: Duration = Duration::from_secs(1);
/// Time without input after which no more keys are meant for the child. It is longer than the gap
/// between the repeats of a held key.
const QUIET: Duration = Duration::from_millis(150);

/// `Break` ends the program, with the name of the signal if there was one.
type Flow<T> = ControlFlow<Option<&'static str>, T>;

/// The parts of the event loop that keep working.
pub(super) struct Lender<'a> {
    pub app: &'a mut App,
    pub link: &'a mut Link,
    pub signals: &'a mut Signals,
    pub clock: &'a mut (dyn Fn() -> Time + Send),
}

impl Lender<'_> {
    /// Runs a child process in the terminal. Returns a new reader for the keyboard.
    pub(super) async fn lend(mut self, handover: Handover) -> io::Result<Flow<input::Terminal>> {
        let Handover {
            mut command,
            heading,
            pause,
            done,
        } = handover;
        self.app.notice = None;
        modes::restore();
        let loan = Loan::begin()?;
        if let Some(heading) = heading {
            writeln!(io::stdout(), "\n{heading}")?;
        }
        let status = match handover::spawn(&mut command) {
            Ok(mut child) => match self.beside(handover::wait(&mut child)).await {
                ControlFlow::Continue(status) => status,
                ControlFlow::Break(signal) => {
                    drop(done);
                    // these fail if the terminal is closed
                    handover::terminate(&mut child).await.ok();
                    loan.end().ok();
                    modes::reset();
                    return Ok(ControlFlow::Break(signal));
                }
            },
            Err(err) => Err(err),
        };
        let shown = status.as_ref().ok().copied().filter(|status| match pause {
            Pause::Never => false,
            Pause::OnFailure => !status.success(),
            Pause::Always => true,
        });
        done.send(status).ok();
        loan.end()?;
        modes::reset();
        enable_raw_mode()?;
        let mut input = input::Terminal::listen()?;
        let acknowledged = self.beside(acknowledge(&mut input, shown)).await;
        self.signals.child_ended();
        modal::forget_keys(self.app);
        // a notice about the child has not been visible yet
        if let Some((_, since)) = &mut self.app.notice {
            *since = self.app.now;
        }
        Ok(match acknowledged {
            ControlFlow::Continue(written) => ControlFlow::Continue(written.map(|()| input)?),
            ControlFlow::Break(signal) => ControlFlow::Break(signal),
        })
    }

    /// Returns the terminal to the user's shell until `fg`. Returns a new reader for the keyboard.
    pub(super) async fn suspend(mut self) -> io::Result<Flow<input::Terminal>> {
        modes::restore();
        match self.beside(suspend::until_foreground()).await {
            ControlFlow::Break(signal) => return Ok(ControlFlow::Break(signal)),
            ControlFlow::Continue(Err(err)) => self.app.notify(format!("cannot suspend: {err}")),
            ControlFlow::Continue(Ok(())) => {}
        }
        // the glass may have closed meanwhile, and the next key must find it so
        self.tick();
        modal::forget_keys(self.app);
        enable_raw_mode()?;
        input::Terminal::listen().map(ControlFlow::Continue)
    }

    fn tick(&mut self) {
        let event = dispatch::tick(self.app, (self.clock)());
        burst(self.app, self.link, event);
    }

    /// Applies events until `work` is complete or the program must end.
    async fn beside<T>(&mut self, work: impl Future<Output = T>) -> Flow<T> {
        let mut work = std::pin::pin!(work);
        let mut tick = tokio::time::interval(TICK);
        loop {
            tokio::select! {
                biased;
                signal = self.signals.wait_beside_child() => return ControlFlow::Break(Some(signal)),
                result = &mut work => return ControlFlow::Continue(result),
                _ = tick.tick() => {
                    if input::is_closed() {
                        return ControlFlow::Break(None);
                    }
                    self.tick();
                }
                Some(event) = self.link.recv() => {
                    burst(self.app, self.link, event);
                }
            }
            if let Some(second) = self.app.handover.take() {
                let busy = io::Error::new(io::ErrorKind::ResourceBusy, "the terminal is in use");
                second.done.send(Err(busy)).ok();
            }
        }
    }
}

/// Discards the keys that were meant for the child. With a status, shows it and waits for Enter:
/// any other key may be the rest of a line that the user was typing when the child ended.
async fn acknowledge(input: &mut input::Terminal, status: Option<ExitStatus>) -> io::Result<()> {
    discard_keys(input).await;
    let Some(status) = status else {
        return Ok(());
    };
    let mut out = io::stdout();
    write!(out, "\r\n[{status}] Press Enter to return to redbutton.")?;
    out.flush()?;
    while let Some(event) = input.next().await {
        let returns = event.as_key_press_event().is_some_and(|key| {
            matches!(key.code, KeyCode::Enter | KeyCode::Esc)
                || (key.code, key.modifiers) == (KeyCode::Char('c'), KeyModifiers::CONTROL)
        });
        if returns {
            break;
        }
    }
    discard_keys(input).await;
    write!(out, "\r\n")
}

async fn discard_keys(input: &mut input::Terminal) {
    while let Ok(Some(_)) = tokio::time::timeout(QUIET, input.next()).await {}
}
