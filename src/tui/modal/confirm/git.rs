//! The confirmation dialog for a commit or a push.

use crossterm::event::KeyEvent;
use ratatui::{Frame, layout::Rect, style::Modifier, text::Line};

use super::{
    dialog::{self, DialogSection},
    input::{ConfirmInput, KeyOutcome, Requirements},
    plan_view::impact_sections,
};
use crate::{
    redbutton::{GateError, Tier, git::GitPlan},
    text::fit,
    tui::{
        app::App,
        fix,
        modal::{
            start::{ask_reason, is_glass_key},
            state::{GitDialog, Modal, PendingAction},
        },
        requests,
    },
};

impl GitDialog {
    pub(in crate::tui::modal) fn requirements(&self) -> Requirements {
        Requirements {
            typed_text: !self.plan.typed().is_empty(),
            low_risk: self.plan.tier() <= Tier::Nudge,
        }
    }

    fn objection(&self, app: &App) -> Option<GateError> {
        self.plan
            .objection(&app.glass, &self.answer.typed, self.shown, app.now)
    }

    pub(in crate::tui::modal) fn is_behind_glass(&self, app: &App) -> bool {
        self.objection(app) == Some(GateError::Glass)
    }
}

/// Opens the dialog for the fix with this ID, after asking to break the glass if that is needed.
pub(crate) fn open(app: &mut App, fix: u64, plan: Box<GitPlan>) {
    let dialog = GitDialog {
        fix,
        plan,
        shown: app.now,
        answer: ConfirmInput::default(),
    };
    app.close_overlays();
    if dialog.is_behind_glass(app) {
        ask_reason(app, Some(PendingAction::Git(fix, dialog.plan)));
    } else {
        app.modal = Some(Modal::Git(Box::new(dialog)));
    }
}

/// Handles a key in the dialog.
pub(crate) fn key(app: &mut App, key: KeyEvent, mut dialog: Box<GitDialog>) {
    if is_glass_key(app, key) && dialog.is_behind_glass(app) {
        return open(app, dialog.fix, dialog.plan);
    }
    let requirements = dialog.requirements();
    match dialog.answer.press(key, requirements) {
        KeyOutcome::Cancel => return app.notify("cancelled: nothing was changed"),
        KeyOutcome::Confirm => {
            let plan = &dialog.plan;
            match plan.confirm(&app.glass, &dialog.answer.typed, dialog.shown, app.now) {
                Ok(confirmed) => {
                    return fix::update::execute(app, dialog.fix, plan.change(), confirmed);
                }
                Err(_) => dialog.answer.refused(),
            }
        }
        KeyOutcome::Pending => {}
    }
    app.modal = Some(Modal::Git(dialog));
}

/// Draws the dialog over the screen.
pub(crate) fn draw(frame: &mut Frame<'_>, area: Rect, app: &App, ask: &mut GitDialog) {
    let (theme, plan) = (&app.theme, &ask.plan);
    let single = |head, text, style| DialogSection {
        head,
        lines: vec![(None, text, style)],
    };
    let mut parts = vec![
        single(
            "Change",
            plan.title(),
            theme.text().add_modifier(Modifier::BOLD),
        ),
        single("Command", plan.command(), theme.text()),
        requests::view::section(app, Some(ask.fix)),
    ];
    parts.extend(impact_sections(app, &plan.impact()));
    let content = (parts, foot(app, ask, dialog::text_width(area)));
    dialog::draw(
        frame,
        area,
        app,
        plan.tier(),
        content,
        &mut ask.answer.offset,
    );
}

fn foot(app: &App, ask: &GitDialog, room: usize) -> Vec<Line<'static>> {
    let (theme, answer, requirements) = (&app.theme, &ask.answer, ask.requirements());
    let mut lines = Vec::new();
    if requirements.typed_text {
        let typed = (&*answer.typed, "");
        lines.extend(dialog::entry(theme, ask.plan.typed(), typed, room));
    }
    lines.push(dialog::buttons(theme, answer.proceed));
    let (status, style) = answer.status_line(theme, requirements.low_risk, ask.objection(app));
    lines.push(Line::styled(fit(&status, room), style));
    lines
}
