//! The form for a silence: its duration and its matchers, and the alerts that they cover.

use crossterm::event::{KeyCode, KeyEvent, KeyModifiers};
use ratatui::text::{Line, Span};

use super::{UNBOUND_KEY, show, start_dry_run, state::Stage};
use crate::{
    domain::Matchers,
    gate::operation::{
        Inputs, Operation,
        silence::{DraftLabel, SilenceDraft, alertmanager},
    },
    text::{clean, fit, pad},
    tui::{app::App, widgets::Caret},
};

/// The durations that the arrow keys step through.
const PRESETS: [&str; 8] = ["15m", "30m", "1h", "2h", "4h", "12h", "1d", "7d"];
/// Maximum length of a typed duration.
const MAX_TYPED: usize = 9;
/// Maximum number of lines for the other alerts that are covered.
const MAX_OTHERS: usize = 4;
/// Number of lines besides the labels and the other alerts.
const FIXED_LINES: usize = 5;

pub(super) const HINTS: [(&str, &str); 5] = [
    ("enter", "review"),
    ("← →", "or type a duration"),
    ("space", "match label"),
    ("↑↓", "choose"),
    ("esc", "cancel"),
];

pub(super) struct SilenceForm {
    draft: SilenceDraft,
    /// The selected label.
    cursor: usize,
    /// Whether the duration was typed. Otherwise the next character replaces it.
    is_typed: bool,
    caret: Caret,
}

impl SilenceForm {
    /// Takes the next longer or shorter preset.
    fn step(&mut self, is_longer: bool) {
        let length = |text: &str| humantime::parse_duration(text).unwrap_or_default();
        let current = length(&self.draft.duration);
        let mut presets = PRESETS.into_iter();
        let next = if is_longer {
            presets.find(|preset| length(preset) > current)
        } else {
            presets.rfind(|preset| length(preset) < current)
        };
        if let Some(next) = next {
            (self.draft.duration, self.is_typed) = (next.into(), false);
            self.caret = Caret::default();
        }
    }

    fn type_in(&mut self, letter: char) {
        if !std::mem::replace(&mut self.is_typed, true) {
            self.draft.duration.clear();
        }
        if self.draft.duration.len() < MAX_TYPED {
            self.edit(KeyCode::Char(letter).into());
        }
    }

    /// Applies an editing key to the duration. Returns whether it is one.
    fn edit(&mut self, key: KeyEvent) -> bool {
        let is_applied = self.caret.edit(&mut self.draft.duration, key);
        self.is_typed |= is_applied;
        is_applied
    }
}

/// Opens the form, unless nothing can be silenced.
pub(in crate::tui::modal) fn open(app: &mut App, draft: SilenceDraft) {
    if let Some(reason) = app.glass.seal() {
        return app.notify(reason.to_string());
    }
    if let Some(reason) = alertmanager(&app.inventory).err() {
        return app.notify(format!("cannot silence it: {reason}"));
    }
    let form = SilenceForm {
        draft,
        cursor: 0,
        is_typed: false,
        caret: Caret::default(),
    };
    show(app, Stage::Drafting(form), None);
}

pub(super) fn key(app: &mut App, key: KeyEvent, mut form: SilenceForm) {
    let last = form.draft.labels().len().saturating_sub(1);
    let is_control = key.modifiers.contains(KeyModifiers::CONTROL);
    match key.code {
        _ if is_control && form.edit(key) => {}
        _ if is_control => app.notify(UNBOUND_KEY),
        KeyCode::Enter => {
            let inputs = Inputs {
                inventory: &app.inventory,
                profile: &app.profile,
                now: app.now,
                missing_backups: None,
                silence: Some((&form.draft, app.now)),
            };
            let subject = std::slice::from_ref(&form.draft.subject);
            let mut offers = Operation::SILENCE.offers(&inputs, subject, &app.rules);
            match offers.plans.pop() {
                Some(plan) => return start_dry_run(app, plan, None),
                None => app.notify(format!("cannot silence it: {}", offers.obstacles.concat())),
            }
        }
        KeyCode::Up | KeyCode::Char('k') => form.cursor = form.cursor.saturating_sub(1),
        KeyCode::Down | KeyCode::Char('j') => form.cursor = (form.cursor + 1).min(last),
        KeyCode::Left | KeyCode::Char('-') => form.step(false),
        KeyCode::Right | KeyCode::Char('+') => form.step(true),
        KeyCode::Char(' ') => {
            if let Err(err) = form.draft.toggle(form.cursor) {
                app.notify(err.to_string());
            }
        }
        KeyCode::Char(letter @ ('0'..='9' | 's' | 'm' | 'h' | 'd' | 'w')) => form.type_in(letter),
        KeyCode::Backspace | KeyCode::Delete | KeyCode::Home | KeyCode::End => {
            form.edit(key);
        }
        _ => app.notify(UNBOUND_KEY),
    }
    show(app, Stage::Drafting(form), None);
}

/// Returns the title and at most `height` lines of the form.
pub(super) fn lines(
    app: &App,
    form: &SilenceForm,
    room: usize,
    height: usize,
) -> (String, Vec<Line<'static>>) {
    let theme = &app.theme;
    let draft = &form.draft;
    let others = draft.others(&app.inventory);
    let other_lines = others.len().min(MAX_OTHERS);
    let rows = height.saturating_sub(FIXED_LINES + other_lines).max(1);
    let labels = draft.labels();
    let skip = (form.cursor + 1).saturating_sub(rows);
    let matched = labels.iter().filter(|label| label.is_matched).count();
    let heading = format!(" Matchers · {matched} of {} labels", labels.len());
    let mut lines = vec![
        duration_line(app, form, room),
        Line::raw(""),
        Line::styled(heading, theme.accent()),
    ];
    let visible = labels.iter().enumerate().skip(skip).take(rows);
    lines.extend(visible.map(|(at, label)| label_line(app, label, at == form.cursor, room)));
    let (mark, style) = match others.len() {
        0 => ("·", theme.dim()),
        _ => ("▲", theme.warning()),
    };
    let coverage = format!(" {mark} It {}", draft.coverage(others.len()));
    lines.extend([Line::raw(""), Line::styled(fit(&coverage, room), style)]);
    for (at, other) in others.iter().enumerate().take(other_lines) {
        let text = match others.len() - at {
            left @ 2.. if at + 1 == other_lines => format!("   and {left} more"),
            _ => format!("   {other}"),
        };
        lines.push(Line::styled(fit(&text, room), theme.dim()));
    }
    let title = format!("silence alert {}", clean(&draft.subject.key.name));
    (title, lines)
}

fn duration_line(app: &App, form: &SilenceForm, room: usize) -> Line<'static> {
    const HEAD: &str = " Duration  ";
    let theme = &app.theme;
    let draft = &form.draft;
    let (end, style) = match draft.end(app.now) {
        Ok(end) => (
            format!("until {}", app.local(end).strftime("%F %R")),
            theme.text(),
        ),
        Err(err) => (err.to_string(), theme.warning()),
    };
    let field = MAX_TYPED + 2;
    let (before, after) = form.caret.split(&draft.duration);
    let typed = pad(&format!("{before}▏{after}"), field, false);
    Line::from(vec![
        Span::styled(HEAD, theme.accent()),
        Span::styled(typed, theme.text()),
        Span::styled(fit(&end, room.saturating_sub(HEAD.len() + field)), style),
    ])
}

fn label_line(app: &App, label: &DraftLabel, is_selected: bool, room: usize) -> Line<'static> {
    let theme = &app.theme;
    let (cursor, style) = match (is_selected, label.is_matched) {
        (true, _) => ("▶", theme.selected()),
        (false, true) => (" ", theme.text()),
        (false, false) => (" ", theme.dim()),
    };
    let mark = match (label.is_matched, label.is_masked()) {
        (true, _) => "[x]",
        (false, false) => "[ ]",
        (false, true) => " ⊘ ",
    };
    let matcher = Matchers::expression(&label.name, &label.value);
    Line::styled(fit(&format!(" {cursor} {mark} {matcher} "), room), style)
}
