//! Selects and runs the steps of a diagnosis. Every command goes through the gate, as if it was typed.

use ratatui::text::Line;

use super::{
    repair,
    rescue::Rescue,
    state::{Guide, commands},
};
use crate::{
    gate::command::judge_line,
    insight::diagnosis::Cause,
    text::{clean, fit},
    tui::{
        app::{App, Screen},
        chrome::{command_bar, state::InputKind},
        fix,
        keymap::action::Act,
        modal::confirm::command,
        navigation,
    },
};

const MAX_OUTPUT_BYTES: usize = 4096;
const MAX_OUTPUT_LINES: usize = 7;

#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Step {
    /// The patch, or the rescue of a volume.
    Fix,
    /// A command, by its position among the manual steps and the checks.
    Command(usize),
}

#[derive(Default)]
pub(crate) struct CheckRun {
    /// Its line as the gate has it, until it is started.
    awaited: Option<String>,
    /// Its ID while it runs.
    pub id: Option<u64>,
    output: String,
}

impl CheckRun {
    /// Renders the end of its output, which has the exit status.
    pub(super) fn lines(&self, app: &App, room: usize) -> Vec<Line<'static>> {
        let all: Vec<&str> = self
            .output
            .lines()
            .filter(|line| !line.is_empty())
            .chain(self.id.map(|_| "◌ running"))
            .collect();
        all[all.len().saturating_sub(MAX_OUTPUT_LINES)..]
            .iter()
            .map(|line| {
                Line::styled(
                    fit(&format!("    │ {}", clean(line)), room),
                    app.theme.text(),
                )
            })
            .collect()
    }
}

/// Whether the fix key leads to a patch, a file or an operation.
pub(crate) fn has_fix(app: &App, guide: &Guide) -> bool {
    guide.current().is_some_and(|cause| {
        Rescue::of(app, cause).is_some()
            || guide.cause == 0
                && guide
                    .diagnosis
                    .as_ref()
                    .is_some_and(|found| found.repair.is_some())
            || guide
                .file
                .as_ref()
                .is_some_and(|file| file.has_found(cause))
    })
}

fn first_check(cause: &Cause) -> usize {
    commands(cause).len() - cause.fix.verify.len()
}

fn all(app: &App, guide: &Guide) -> Vec<Step> {
    let is_shown = guide
        .diagnosis
        .as_ref()
        .is_some_and(|diagnosis| diagnosis.fault)
        && !guide.checks_focused
        && !guide.unknown;
    if !is_shown {
        return Vec::new();
    }
    let Some(cause) = guide.current() else {
        return Vec::new();
    };
    has_fix(app, guide)
        .then_some(Step::Fix)
        .into_iter()
        .chain((0..commands(cause).len()).map(Step::Command))
        .collect()
}

/// Returns the selected step. A manual change is never selected by itself.
pub(crate) fn selected(app: &App, guide: &Guide) -> Option<Step> {
    let steps = all(app, guide);
    guide
        .step
        .into_iter()
        .chain([Step::Fix, Step::Command(first_check(guide.current()?))])
        .find(|step| steps.contains(step))
}

pub(crate) fn fix(app: &mut App) {
    if let Some(rescue) = Rescue::selected(app) {
        return rescue.begin(app);
    }
    let step = repair::selected(app).map(|(step, application)| (step, application.clone()));
    match step {
        Some((step, application)) => repair::begin(app, step, &application),
        None => fix::update::open(app),
    }
}

/// Returns what the fix key does, unless it opens the fix screen.
pub(crate) fn fix_label(app: &App) -> Option<&'static str> {
    let rescue = Rescue::selected(app).map(|rescue| rescue.label());
    rescue.or_else(|| Some(repair::selected(app)?.0.label()))
}

/// Returns whether the action is one for the steps.
pub(crate) fn perform(app: &mut App, act: Act) -> bool {
    let Some(Screen::Guide(guide)) = app.stack.last() else {
        return false;
    };
    let steps = all(app, guide);
    let chosen = selected(app, guide);
    let at = steps.iter().position(|step| Some(*step) == chosen);
    let arrows_select = !guide.checks_focused
        && guide
            .diagnosis
            .as_ref()
            .is_some_and(|diagnosis| diagnosis.causes.len() == 1);
    let next = steps.get(at.map_or(0, |at| at + 1));
    let step = match act {
        Act::Side => {
            navigation::describe(app);
            return true;
        }
        Act::Open => chosen.as_ref(),
        Act::SearchNext => next.or(steps.first()),
        Act::Down if arrows_select => next,
        Act::Up if arrows_select => at.and_then(|at| steps.get(at.checked_sub(1)?)),
        _ => None,
    };
    let (Some(&step), Some(Screen::Guide(guide))) = (step, app.stack.last_mut()) else {
        return false;
    };
    (guide.step, guide.shows_step) = (Some(step), true);
    match (act, step) {
        (Act::Open, Step::Fix) => fix(app),
        (Act::Open, Step::Command(at)) => run(app, at),
        _ => {}
    }
    true
}

fn run(app: &mut App, at: usize) {
    let Some(Screen::Guide(guide)) = app.stack.last_mut() else {
        return;
    };
    let Some((line, is_check)) = guide
        .current()
        .map(|cause| (commands(cause).swap_remove(at), at >= first_check(cause)))
    else {
        return;
    };
    // A shell would take a blank to fill in, such as `<name>`, for redirections.
    if line.contains('<') && line.contains('>') {
        command_bar::begin(app, InputKind::Command);
        return command_bar::paste(app, &line);
    }
    if is_check {
        guide.runs.insert(
            line.clone(),
            CheckRun {
                awaited: Some(judge_line(&line, &app.registry).line),
                ..CheckRun::default()
            },
        );
    }
    command::begin(app, &line);
}

fn runs(app: &mut App) -> impl Iterator<Item = &mut CheckRun> {
    app.stack
        .iter_mut()
        .filter_map(|screen| match screen {
            Screen::Guide(guide) => Some(guide.runs.values_mut()),
            _ => None,
        })
        .flatten()
}

/// Takes the output of a command that is about to start, if it is a check.
pub(crate) fn claim(app: &mut App, id: u64, line: &str) -> bool {
    let run = runs(app).find(|run| run.awaited.as_deref() == Some(line));
    run.map(|run| (run.id, run.awaited) = (Some(id), None))
        .is_some()
}

pub(crate) fn on_output(app: &mut App, id: u64, part: &str) {
    for run in runs(app).filter(|run| run.id == Some(id)) {
        run.output = crate::text::end(&format!("{}{part}", run.output), MAX_OUTPUT_BYTES).into();
    }
}

pub(crate) fn on_end(app: &mut App, id: u64, has_failed: bool) {
    if has_failed {
        on_output(app, id, "it was not run");
    }
    runs(app)
        .filter(|run| run.id == Some(id))
        .for_each(|run| run.id = None);
}
