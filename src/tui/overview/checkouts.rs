//! The lines of the Argo CD pane that say how the user's checkouts stand.

use ratatui::text::Span;

use super::{content::PaneLine, format::row};
use crate::{
    domain::CheckoutState,
    insight::Level,
    text::clean,
    tui::{App, checkout, keymap::action::Act},
};

/// Whether it differs from its remote or from its last commit.
fn differs(checkout: &CheckoutState) -> bool {
    checkout.ahead > 0 || checkout.is_behind() || checkout.modified > 0
}

/// Returns the lines of the checkouts that differ, and those of the others.
pub(super) fn lines(app: &App, width: usize) -> (Vec<PaneLine>, Vec<PaneLine>) {
    let all = || app.inventory.checkouts.iter();
    let line = |checkout| line(app, checkout, width);
    (
        all().filter(|own| differs(own)).map(line).collect(),
        all().filter(|own| !differs(own)).map(line).collect(),
    )
}

/// Says how the first checkout that differs stands, for a pane that has no room for its line.
pub(super) fn summary(app: &App) -> Option<String> {
    let mut checkouts = app.inventory.checkouts.iter();
    checkouts.find(|own| differs(own)).map(describe)
}

fn describe(checkout: &CheckoutState) -> String {
    let CheckoutState {
        ahead,
        behind,
        modified,
        ..
    } = *checkout;
    let facts = [
        (ahead > 0, format!("{ahead} ahead")),
        (
            behind > 0 && !checkout.is_unfetched,
            format!("{behind} behind"),
        ),
        (checkout.is_unfetched, "behind".into()),
        (modified > 0, format!("{modified} modified")),
        (!differs(checkout), "clean".into()),
    ];
    Vec::from_iter(
        facts
            .into_iter()
            .filter_map(|(holds, text)| holds.then_some(text)),
    )
    .join(", ")
}

fn line(app: &App, checkout: &CheckoutState, width: usize) -> PaneLine {
    let theme = &app.theme;
    let folder = checkout
        .root
        .file_name()
        .unwrap_or_default()
        .to_string_lossy();
    let branch = checkout.branch.as_deref().unwrap_or("no branch");
    let name = match app.inventory.checkouts.len() {
        1 => branch.into(),
        _ => format!("{folder} {branch}"),
    };
    let text = clean(&format!("{name}: {}", describe(checkout))).into_owned();
    let hint = match (checkout.is_behind(), checkout.ahead) {
        _ if !checkout::update::can_change(app) => String::new(),
        (true, _) => format!("{} pull", app.keys.key(Act::Pull)),
        (false, 1..) => format!("{} push", app.keys.key(Act::Push)),
        (false, 0) => String::new(),
    };
    let (mark, style) = if differs(checkout) {
        (("◌", theme.accent()), theme.text())
    } else {
        (theme.symbol(Level::Ok), theme.dim())
    };
    PaneLine::plain(row(theme, mark, Span::styled(text, style), &hint, width))
}
