//! Types the `:words` of a page into the command bar of a console without a cluster.

use redbutton::internal::{
    config::profile,
    domain::Time,
    tui::{App, Keymap, StartMode},
};

use super::page::{Page, has_placeholder};
use crate::common::screen::{frame, press, theme};

/// Kinds in the manual that only the discovery of a cluster makes known.
const DISCOVERED: [&str; 2] = ["crd", "installplans"];

pub fn check(page: &Page) -> Vec<(usize, String)> {
    let mut found = Vec::new();
    for (line, code) in page.code_spans() {
        let typed = code.strip_prefix(':').unwrap_or_default();
        let word = typed.split(' ').next().unwrap_or_default();
        // with a group or a version, it is a kind of the cluster too
        let is_kind = word.contains('.') || DISCOVERED.contains(&word);
        if !word.is_empty() && !is_kind && !has_placeholder(word) && !knows(word) {
            found.push((line, format!("the command bar does not know `:{word}`")));
        }
    }
    found
}

/// Whether the command bar takes a word. Nothing runs, because the effects are dropped.
pub fn knows(word: &str) -> bool {
    let profile = profile("neutral");
    let keys = Keymap::new(&Default::default());
    let profile = profile.unwrap();
    let keys = keys.unwrap();
    let mut app = App::new(profile, theme("dark"), keys, StartMode::Dump, Time::now());
    press(&mut app, &format!(":{word}<enter>"));
    let screen = frame(&mut app, 120, 24);
    let text: String = screen.content.iter().map(|cell| cell.symbol()).collect();
    !text.contains(&format!("`{word}` is not in the dump"))
}
