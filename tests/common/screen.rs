//! Helpers for the screen tests: an app on a small dump of the lab, at a fixed time.

use std::{path::Path, time::Duration};

use crossterm::event::{KeyCode, KeyEvent};
use futures::FutureExt;
use ratatui::{Terminal, backend::TestBackend, buffer::Buffer};
use redbutton::internal::{
    changes::replan::plan_again,
    config::profile,
    context::{Ctx, Globals},
    insight::{
        diagnosis::DiagnosisInput,
        incidents::{Scan, survey},
    },
    sources::dump::Dump,
    tui::{App, Event, Job, Keymap, StartMode, Theme, apply, masked_view},
};

use crate::common::{
    dump::{dump, now},
    runbooks::runbooks,
};

/// Returns a built-in theme.
pub fn theme(name: &str) -> Theme {
    Theme::named(
        name,
        Path::new("none"),
        redbutton::internal::tui::Background::Dark,
    )
    .unwrap()
}

/// Returns an app on the dump, with a completed scan.
pub fn app(colours: bool) -> App {
    let theme = theme("dark");
    app_in(if colours {
        theme
    } else {
        theme.without_colours()
    })
}

/// Like [`app`], with the given theme.
pub fn app_in(theme: Theme) -> App {
    app_on(dump(), theme)
}

/// Returns an app on the given dump, with a completed scan.
pub fn app_on(read: Dump, theme: Theme) -> App {
    let profile = profile("seed-lab").unwrap();
    let scan = scan_of(&read);
    let keys = Keymap::new(&Default::default()).unwrap();
    let mut app =
        App::new(profile, theme, keys, StartMode::Dump, now()).with_inventory(read.inventory);
    update(&mut app, scanned(scan));
    app
}

/// Scans a dump.
pub fn scan_of(read: &Dump) -> Scan {
    survey(&DiagnosisInput {
        inventory: &read.inventory,
        logs: &read.logs,
        runbooks: runbooks(),
        profile: &profile("seed-lab").unwrap(),
        now: now(),
    })
}

/// Returns the event that ends a scan.
pub fn scanned(scan: Scan) -> Event {
    Event::Scanned(Box::new(scan), Duration::ZERO)
}

/// Applies an event, and returns the jobs that it causes. A change is planned again as the console
/// does it, but without a server to read from.
pub fn update(app: &mut App, event: Event) -> Vec<Job> {
    app.outbox.clear();
    apply(app, event);
    let mut jobs = Vec::new();
    for job in std::mem::take(&mut app.outbox) {
        if let Job::PlanAgain(id, shown, inputs) = job {
            let ctx = Ctx::unconfigured(Globals::default()).unwrap();
            let planning = plan_again(&ctx, None, *inputs, &shown);
            let planned = planning.now_or_never().expect("nothing should be read");
            let planned = planned.map_err(|err| err.to_string());
            jobs.extend(update(app, Event::PlannedAgain(id, planned)));
        } else {
            jobs.push(job);
        }
    }
    jobs
}

/// Presses one key.
pub fn key(app: &mut App, code: KeyCode) -> Vec<Job> {
    update(app, Event::Key(KeyEvent::from(code)))
}

/// Presses keys: characters, or `<enter>`, `<esc>`, `<tab>`, `<down>`, `<up>`, `<right>`.
pub fn press(app: &mut App, keys: &str) {
    let mut rest = keys;
    while let Some(first) = rest.chars().next() {
        let (code, used) = match rest
            .strip_prefix('<')
            .and_then(|inner| inner.split_once('>'))
        {
            Some((name, _)) if first == '<' => {
                let code = match name {
                    "enter" => KeyCode::Enter,
                    "esc" => KeyCode::Esc,
                    "tab" => KeyCode::Tab,
                    "down" => KeyCode::Down,
                    "up" => KeyCode::Up,
                    "right" => KeyCode::Right,
                    other => panic!("no key {other}"),
                };
                (code, name.len() + 2)
            }
            _ => (KeyCode::Char(first), first.len_utf8()),
        };
        key(app, code);
        app.derive();
        rest = &rest[used..];
    }
}

/// Draws one frame of the given size.
pub fn frame(app: &mut App, width: u16, height: u16) -> Buffer {
    app.derive();
    let mut terminal = Terminal::new(TestBackend::new(width, height)).unwrap();
    terminal
        .draw(|frame| {
            masked_view(app, frame);
        })
        .unwrap();
    terminal.backend().buffer().clone()
}
