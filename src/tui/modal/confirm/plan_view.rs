//! Draws the confirmation dialog for a plan: the commands and their impact.

use ratatui::{Frame, layout::Rect, style::Modifier, text::Line};

use super::{
    dialog::{self, HEADS, Part, Told},
    plan_dialog::Ask,
};
use crate::{
    redbutton::{DryRun, Fate, Plan, Target, Weight},
    tui::{
        app::App,
        text::{fit, pad, width},
    },
};

/// Draws the dialog over the screen.
pub(crate) fn draw(frame: &mut Frame<'_>, area: Rect, app: &App, ask: &mut Ask) {
    let held = &ask.preflighted;
    let plan = held.plan();
    let room = dialog::room(area);
    let parts = vec![
        commands(app, plan),
        facts(app, plan, "Impact", |weight| {
            matches!(weight, Weight::Loss | Weight::Caution | Weight::Plain)
        }),
        facts(app, plan, "Unknown", |weight| weight == Weight::Unknown),
        dry_run(app, plan, held.dry_run()),
        facts(app, plan, "Git way", |weight| weight == Weight::Git),
        scope(app, plan),
        objects(app, plan),
        fates(app, plan, room),
    ];
    let told = (parts, foot(app, ask, room));
    dialog::draw(frame, area, app, plan.tier, told, &mut ask.answer.offset);
}

/// Maximum number of commands listed in full. If there are more, only the first is shown.
const COMMANDS: usize = 2;

fn commands(app: &App, plan: &Plan) -> Part {
    let shown = match plan.commands.len() {
        0..=COMMANDS => plan.commands.len(),
        _ => 1,
    };
    let bold = app.theme.text().add_modifier(Modifier::BOLD);
    let mut lines: Vec<Told> = plan
        .commands
        .iter()
        .take(shown)
        .map(|command| (None, command.clone(), bold))
        .collect();
    let more = plan.commands.len() - shown;
    if more > 0 {
        let text = format!(
            "and {more} more like it: one for each of the {} objects below",
            more + 1
        );
        lines.push((None, text, app.theme.broken()));
    }
    Part {
        head: "Command",
        lines,
    }
}

fn facts(app: &App, plan: &Plan, head: &'static str, which: impl Fn(Weight) -> bool) -> Part {
    let theme = &app.theme;
    let lines = plan
        .impact
        .iter()
        .filter(|fact| which(fact.weight))
        .map(|fact| {
            let mark = match fact.weight {
                Weight::Loss => Some(("✖", theme.broken())),
                Weight::Caution => Some(("▲", theme.warning())),
                Weight::Unknown => Some(("?", theme.warning())),
                Weight::Plain => Some(("·", theme.dim())),
                Weight::Git => None,
            };
            let style = match fact.weight {
                Weight::Loss => theme.broken(),
                Weight::Plain | Weight::Unknown => theme.dim(),
                Weight::Caution | Weight::Git => theme.text(),
            };
            (mark, fact.text.clone(), style)
        });
    Part {
        head,
        lines: lines.collect(),
    }
}

fn scope(app: &App, plan: &Plan) -> Part {
    let text = format!("context={}, {}", plan.context, plan.scope);
    Part {
        head: dialog::SCOPE,
        lines: vec![(None, text, app.theme.text())],
    }
}

fn dry_run(app: &App, plan: &Plan, said: &DryRun) -> Part {
    let theme = &app.theme;
    let mark = match said {
        DryRun::Passed => ("●", theme.good()),
        DryRun::Partly(_) => ("▲", theme.warning()),
        DryRun::Refused(_) => ("✖", theme.broken()),
        DryRun::None => ("·", theme.dim()),
        DryRun::Unknown(_) => ("?", theme.warning()),
    };
    Part {
        head: "Dry run",
        lines: vec![(Some(mark), said.words_for(plan.verb), theme.text())],
    }
}

/// Shows the object and its identity. The objects of a batch are listed in `affected_section`
/// instead.
fn objects(app: &App, plan: &Plan) -> Part {
    let one = |target: &Target| {
        let name = &target.title;
        let text = if target.uid.starts_with('/') {
            format!("{name}, {}", target.version)
        } else {
            format!("{name}  uid {}", target.uid)
        };
        (None, text, app.theme.dim())
    };
    let told = plan.targets.len() == 1;
    Part {
        head: "Object",
        lines: plan.targets.iter().filter(|_| told).map(one).collect(),
    }
}

/// Lists the affected objects and the effect on each, in two columns if they fit.
fn fates(app: &App, plan: &Plan, room: usize) -> Part {
    let theme = &app.theme;
    let widest = |text: fn(&Fate) -> &str| {
        let all = plan.fates.iter().map(|fate| width(text(fate)));
        all.max().unwrap_or_default()
    };
    let names = widest(|fate| &fate.name);
    let fits = HEADS + 2 + names + 2 + widest(|fate| &fate.what) <= room;
    let column = if fits { names } else { 0 };
    let lines = plan.fates.iter().map(|fate| {
        let text = format!(
            "{}  {}",
            pad(&fate.name, column.max(width(&fate.name)), false),
            fate.what
        );
        let (mark, style) = match fate.weight {
            Weight::Loss => (("✖", theme.broken()), theme.text()),
            Weight::Caution => (("▲", theme.warning()), theme.text()),
            Weight::Unknown => (("?", theme.warning()), theme.text()),
            Weight::Plain | Weight::Git => (("·", theme.dim()), theme.dim()),
        };
        (Some(mark), text, style)
    });
    Part {
        head: "Affected",
        lines: lines.collect(),
    }
}

/// Renders the footer: the input field, the buttons and the status line.
fn foot(app: &App, ask: &Ask, room: usize) -> Vec<Line<'static>> {
    let (theme, answer, held) = (&app.theme, &ask.answer, &ask.preflighted);
    let (wanted, means) = (held.plan().typed(), held.plan().typed_means());
    let mut lines = Vec::new();
    if ask.wants_words() {
        let typed = (&*answer.typed, means);
        lines.extend(dialog::entry(theme, &wanted, typed, room));
    }
    if !ask.is_refused() {
        lines.push(dialog::buttons(theme, answer.proceed));
    }
    let shut = held.objection(&app.glass, &answer.typed, app.now);
    let (words, style) = answer.state(theme, ask.is_mild(), shut);
    lines.push(Line::styled(fit(&words, room), style));
    lines
}
