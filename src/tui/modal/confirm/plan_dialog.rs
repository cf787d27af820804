//! The question before a change, from the dry run to the deed.

use crossterm::event::KeyEvent;

use super::{
    command,
    input::{Answer, Asks, Said},
};
use crate::{
    redbutton::{Confirmed, DryRun, Plan, Preflighted, Shut, Tier},
    tui::{
        app::App,
        modal::{Modal, Then, break_glass},
        msg::Effect,
    },
};

/// The question before a change.
pub(crate) struct Ask {
    /// The plan, and what its dry run said.
    pub preflighted: Preflighted,
    /// What was answered so far.
    pub answer: Answer,
}

impl Ask {
    /// It is answered by `y` alone.
    pub(in crate::tui::modal) fn is_mild(&self) -> bool {
        self.preflighted.plan().tier <= Tier::Nudge
    }

    /// Words have to be typed.
    pub(in crate::tui::modal) fn wants_words(&self) -> bool {
        !self.preflighted.plan().typed().is_empty() && !self.is_refused()
    }

    /// The server would refuse it: there is nothing to answer.
    pub(in crate::tui::modal) fn is_refused(&self) -> bool {
        matches!(self.preflighted.dry_run(), DryRun::Refused(_))
    }

    /// The plan, where the glass in front of it is closed (again).
    pub(in crate::tui::modal) fn behind_glass(&self, app: &App) -> Option<&Plan> {
        let held = &self.preflighted;
        let shut = held.objection(&app.glass, &self.answer.typed, app.now);
        (shut == Some(Shut::Glass)).then(|| held.plan())
    }
}

/// The dry run is through: asks.
pub(crate) fn open(app: &mut App, plan: Plan, dry_run: DryRun) {
    app.modal = Some(Modal::Ask(Box::new(Ask {
        preflighted: Preflighted::new(plan, dry_run, app.now),
        answer: Answer::default(),
    })));
}

/// A key while the question stands there.
pub(crate) fn key(app: &mut App, key: KeyEvent, mut ask: Box<Ask>) -> Vec<Effect> {
    if break_glass::is_glass_key(app, key)
        && let Some(plan) = ask.behind_glass(app)
    {
        let plan = Box::new(plan.clone());
        break_glass::ask(app, Some(Then::Plan(plan)));
        return Vec::new();
    }
    let asks = Asks {
        words: ask.wants_words(),
        mild: ask.is_mild(),
    };
    match ask.answer.press(key, asks) {
        Said::Cancel => {
            app.say("cancelled: nothing was done");
            return Vec::new();
        }
        Said::Confirm => return confirm(app, *ask),
        Said::Nothing => {
            ask.answer.proceed &= !ask.is_refused();
            app.modal = Some(Modal::Ask(ask));
        }
    }
    Vec::new()
}

fn confirm(app: &mut App, ask: Ask) -> Vec<Effect> {
    let Ask {
        preflighted,
        mut answer,
    } = ask;
    match preflighted.confirm(&app.glass, &answer.typed, app.now) {
        Ok(confirmed) if confirmed.plan().runs_as_typed => command::run(app, confirmed.into()),
        Ok(confirmed) => vec![execute(confirmed, app)],
        Err(back) => {
            answer.refused();
            app.modal = Some(Modal::Ask(Box::new(Ask {
                preflighted: back.0,
                answer,
            })));
            Vec::new()
        }
    }
}

fn execute(confirmed: Confirmed, app: &mut App) -> Effect {
    let id = app.next_id();
    app.tray.begin(id, confirmed.plan(), app.now);
    app.notes
        .begin_plan(id, confirmed.plan(), confirmed.reason());
    Effect::Execute {
        id,
        confirmed: Box::new(confirmed),
        who: app.inventory.identity.user.to_string(),
    }
}
