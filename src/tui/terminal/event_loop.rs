//! The event loop. It handles input first, then updates, and draws a frame when something has
//! changed.

use std::{
    io::{self, Write},
    ops::ControlFlow,
    time::Duration,
};

use crossterm::{
    event::{self, Event as TerminalEvent, KeyEventKind, MouseEventKind},
    execute,
    terminal::{Clear, ClearType},
};
use tokio::time::Instant;

use super::{
    announce::{self, Announcer},
    background::{Filtered, QUERY, ResponseFilter},
    dispatch::{self, Redraw},
    display::Display,
    input,
    lend::Lender,
    modes,
    signals::Signals,
};
use crate::{
    domain::Time,
    tui::{
        app::App,
        channel::{Event, Job},
        modal::state::Modal,
        queue::Link,
        theme::Theme,
        type_ahead,
        update::apply,
        view::masked_view,
    },
};

/// Minimum interval between frames, however many updates arrive. A key press is drawn immediately.
const FRAME: Duration = Duration::from_millis(16);
/// Pause after a frame before the next unprompted one, as a multiple of the drawing time. It keeps
/// drawing to a small share of a core, whatever the screen size and update rate.
const DRAW_PAUSE_FACTOR: u32 = 60;
/// The same while the user is idle.
const IDLE_DRAW_PAUSE_FACTOR: u32 = 180;
/// Maximum of that pause. A frame also takes long when the connection to the terminal stalls.
const MAX_DRAW_PAUSE: Duration = Duration::from_secs(2);
/// Interval between two jobs for the totals, as a multiple of the time that the last one took.
const TOTALS_FACTOR: u32 = 200;
/// Minimum and maximum of that interval.
const TOTALS_INTERVAL: (Duration, Duration) = (Duration::from_millis(100), Duration::from_secs(2));
/// Interval at which the clock and ages advance. It doubles while the user is idle.
const TICK: Duration = Duration::from_secs(1);
/// Time without input after which the user counts as idle.
const IDLE_AFTER: Duration = Duration::from_secs(30);
/// While the user is idle, the interval between frames in which only the clock, ages and usage change.
const IDLE_FRAME: Duration = Duration::from_secs(10);
/// Minimum interval between key-triggered frames while a dialog waits for input, so that the keys
/// of a paste or a held key share a frame. Elsewhere each key gets its own frame, because the next
/// key acts on what it shows.
const KEY_FRAME: Duration = Duration::from_millis(8);

/// An error that makes the terminal unusable.
#[derive(Debug, thiserror::Error)]
#[error("cannot use the terminal: {0}")]
pub(crate) struct TerminalError(#[from] io::Error);

/// Runs the UI on its queues until it exits. Returns the name of the signal that ended it, if any.
pub(crate) async fn run(
    app: &mut App,
    mut link: Link,
    mut options: RunOptions,
) -> Result<Option<&'static str>, TerminalError> {
    modes::guard_panics(std::mem::take(&mut options.log_file));
    let _guard = modes::Guard;
    modes::set_up(options.mouse)?;
    let mut display = Display::new()?;
    let mut input = input::Terminal::listen()?;
    let mut listener = ResponseFilter::new(options.grounds.is_some());
    if options.grounds.is_some() {
        write!(io::stdout(), "{QUERY}")?;
    }
    let mut signals = Signals::new()?;
    let mut tick = tokio::time::interval(TICK);
    let mut announcer = Announcer::default();
    let mut pace = Pace::new();
    let mut pressed = Instant::now();
    let mut dirty = true;
    let mut at_once = true;
    loop {
        while app.handover.is_some() || std::mem::take(&mut app.wants_suspend) {
            let handover = app.handover.take();
            announcer = Announcer::default();
            input.stop().await;
            let lender = Lender {
                app,
                link: &mut link,
                signals: &mut signals,
                clock: &mut *options.clock,
            };
            let returned = match handover {
                Some(handover) => lender.lend(*handover).await?,
                None => lender.suspend().await?,
            };
            input = match returned {
                ControlFlow::Continue(input) => input,
                ControlFlow::Break(signal) => return Ok(signal),
            };
            modes::set_up(options.mouse)?;
            // the window may have another size, and nothing of the last frame is left
            execute!(io::stdout(), Clear(ClearType::All))?;
            display = Display::new()?;
            (pressed, dirty, at_once) = (Instant::now(), true, true);
        }
        let next_totals = pace.update_totals(app, &link);
        if dirty && (at_once || Instant::now() >= pace.next) {
            match pace.draw(app, &mut display, pressed.elapsed() > IDLE_AFTER) {
                Err(_) if input::is_closed() => return Ok(None),
                drawn => drawn?,
            }
            announcer.set_title(app);
            (dirty, at_once) = (false, false);
        }
        announce::ring(app);
        if let Some(event) = type_ahead::release(app) {
            (pressed, dirty, at_once) = (Instant::now(), true, true);
            if handle(app, &link, event).is_break() {
                return Ok(None);
            }
            continue;
        }
        let quiet_after = app.modal.as_mut().and_then(Modal::quiet_after);
        let event = tokio::select! {
            biased;
            signal = signals.wait() => return Ok(Some(signal)),
            event = input.next() => match event {
                Some(event) => {
                    pressed = Instant::now();
                    at_once = quiet_after.is_none() || pace.drawn.elapsed() >= KEY_FRAME;
                    to_ui_event(event).and_then(|event| filter_response(app, &mut listener, options.grounds.as_ref(), event))
                }
                None => return Ok(None),
            },
            // checked before the events, so that a flood of them cannot stop the clock
            _ = tick.tick() => {
                // closing a terminal does not always send a signal
                if input::is_closed() {
                    return Ok(None);
                }
                if pressed.elapsed() > IDLE_AFTER {
                    tick.reset_after(TICK * 2);
                }
                Some(dispatch::tick(app, (options.clock)()))
            }
            event = link.recv() => {
                let Some(event) = event else { return Ok(None) };
                let redraw = dispatch::burst(app, &mut link, event);
                dirty |= match redraw {
                    Redraw::No => false,
                    Redraw::Figures => pressed.elapsed() <= IDLE_AFTER,
                    Redraw::Paced | Redraw::Now => true,
                };
                at_once |= redraw == Redraw::Now;
                None
            }
            () = tokio::time::sleep_until(pace.next), if dirty => None,
            () = tokio::time::sleep_until(next_totals), if app.needs_totals() => None,
            () = tokio::time::sleep_until(pressed + quiet_after.unwrap_or_default()), if quiet_after.is_some() => Some(Event::Quiet),
        };
        let Some(event) = event else { continue };
        let is_idle_tick = matches!(event, Event::Tick(_)) && pressed.elapsed() > IDLE_AFTER;
        dirty |= !is_idle_tick || app.counts_down() || pace.drawn.elapsed() >= IDLE_FRAME;
        if let Some(event) = type_ahead::admit(app, event)
            && handle(app, &link, event).is_break()
        {
            return Ok(None);
        }
    }
}

/// Applies an event and sends its jobs. Breaks if the user has quit.
fn handle(app: &mut App, link: &Link, event: Event) -> ControlFlow<()> {
    apply(app, event);
    if app.outbox.iter().any(|job| matches!(job, Job::Quit)) {
        return ControlFlow::Break(());
    }
    dispatch::send(app, link);
    ControlFlow::Continue(())
}

/// Schedules frames and the jobs for the totals.
struct Pace {
    /// Earliest time for the next frame that is not triggered by a key.
    next: Instant,
    /// When the last job for the totals was sent.
    totals_sent: Instant,
    /// When the last frame finished.
    drawn: Instant,
}

impl Pace {
    fn new() -> Self {
        let now = Instant::now();
        Self {
            next: now,
            totals_sent: now,
            drawn: now,
        }
    }

    /// Sends a job for the totals if one is due. Returns the earliest time for the next.
    fn update_totals(&mut self, app: &mut App, link: &Link) -> Instant {
        // the first frame of a context needs totals, and only a dump has objects by then
        if app.derived.totals.is_blank() {
            app.derive();
        }
        let (min, max) = TOTALS_INTERVAL;
        let interval = (app.derived.totals.took * TOTALS_FACTOR).clamp(min, max);
        let now = Instant::now();
        if app.needs_totals() && now >= self.totals_sent + interval {
            link.send(app.totals_job());
            self.totals_sent = now;
        }
        self.totals_sent + interval
    }

    fn draw(&mut self, app: &mut App, display: &mut Display, is_idle: bool) -> io::Result<()> {
        let began = Instant::now();
        app.refill();
        display.draw(|frame| masked_view(app, frame))?;
        self.drawn = Instant::now();
        self.next = began + draw_pause(self.drawn - began, is_idle);
        Ok(())
    }
}

/// Returns the time from the start of a frame to the next unprompted one.
fn draw_pause(took: Duration, is_idle: bool) -> Duration {
    let factor = if is_idle {
        IDLE_DRAW_PAUSE_FACTOR
    } else {
        DRAW_PAUSE_FACTOR
    };
    (took * factor).clamp(FRAME, took + MAX_DRAW_PAUSE)
}

/// Filters the terminal's background response out of the input and applies the matching theme.
/// Returns the event for the UI, if any.
fn filter_response(
    app: &mut App,
    listener: &mut ResponseFilter,
    themes: Option<&ThemePair>,
    event: Event,
) -> Option<Event> {
    let Event::Key(key) = event else {
        return Some(event);
    };
    match listener.classify(key) {
        Filtered::Key(key) => Some(Event::Key(key)),
        Filtered::Part => None,
        Filtered::Response(light) => {
            if let Some(light) = light
                && let Some(themes) = themes
            {
                let theme = if light { &themes.light } else { &themes.dark };
                app.theme = theme.clone();
            }
            Some(Event::Resize)
        }
    }
}

/// The themes for light and dark terminal backgrounds.
pub(crate) struct ThemePair {
    /// The theme for a light background.
    pub light: Theme,
    /// The theme for a dark background.
    pub dark: Theme,
}

/// Options of the event loop.
pub(crate) struct RunOptions {
    /// Whether to capture the mouse.
    pub mouse: bool,
    /// The themes to choose from once the terminal reports its background. With `None`, the
    /// terminal is not queried.
    pub grounds: Option<ThemePair>,
    /// Path of the log file, which is printed after a panic.
    pub log_file: String,
    /// Returns the current time.
    pub clock: Box<dyn Fn() -> Time + Send>,
}

fn to_ui_event(event: TerminalEvent) -> Option<Event> {
    Some(match event {
        TerminalEvent::Key(key) if key.kind != KeyEventKind::Release => Event::Key(key),
        TerminalEvent::Paste(text) => Event::Paste(text),
        TerminalEvent::Resize(..) => Event::Resize,
        TerminalEvent::Mouse(event::MouseEvent {
            kind: MouseEventKind::Down(event::MouseButton::Left),
            column,
            row,
            ..
        }) => Event::Click(column, row),
        TerminalEvent::Mouse(event::MouseEvent {
            kind: MouseEventKind::ScrollDown,
            ..
        }) => Event::Scroll(3),
        TerminalEvent::Mouse(event::MouseEvent {
            kind: MouseEventKind::ScrollUp,
            ..
        }) => Event::Scroll(-3),
        _ => return None,
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn one_stalled_frame_does_not_freeze_the_screen() {
        let pause = |millis| draw_pause(Duration::from_millis(millis), false).as_millis();
        assert_eq!([pause(0), pause(5), pause(3000)], [16, 300, 5000]);
    }

    #[test]
    fn an_idle_user_gets_fewer_frames() {
        let pause = |millis| draw_pause(Duration::from_millis(millis), true).as_millis();
        assert_eq!([pause(2), pause(50)], [360, 2050]);
    }
}
