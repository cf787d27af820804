//! Replaces a word in a variable, an argument or a ConfigMap.

use super::{Remedy, nth};
use crate::{
    domain::{
        ObjectRef,
        edit::FieldPath,
        json::{items, text},
    },
    fix::edits::target::{Target, replace},
    insight::diagnosis::{Correction, Place},
};

/// Returns the ConfigMap that a correction is made in, unless it is made in the workload.
pub(super) const fn config_map(correction: &Correction) -> Option<&ObjectRef> {
    match &correction.place {
        Place::Key(object, ..) => Some(object),
        Place::Variable(..) | Place::Command(_) => None,
    }
}

/// Returns a change for each correction whose word the manifest has.
pub(super) fn correct(target: &Target, corrections: &[Correction]) -> Vec<Remedy> {
    let all = corrections.iter();
    all.filter_map(|correction| Some(change(target, correction)?.open_if(correction.is_open)))
        .collect()
}

fn change(target: &Target, correction: &Correction) -> Option<Remedy> {
    let Correction {
        place, old, new, ..
    } = correction;
    let name = target.name();
    let (paths, line, setting) = match place {
        Place::Variable(container, variable) => {
            let item = target
                .container(container)?
                .field(&["env"])
                .item("name", &**variable);
            let setting = format!("{variable} of {}", target.label(container));
            (vec![item.keys(&["value"])], None, setting)
        }
        Place::Command(container) => {
            let declared = target.container(container)?;
            let words = ["command", "args"].into_iter().flat_map(|key| {
                let list = declared.field(&[key]);
                (0..items(target.at(&list)).len()).map(move |index| nth(list.clone(), index))
            });
            let setting = format!("the command of {}", target.label(container));
            (words.collect(), None, setting)
        }
        Place::Key(_, key, line) => {
            let path = FieldPath::of(&["data", key]);
            (vec![path], *line, format!("{key} of ConfigMap {name}"))
        }
    };
    if old == "\r\n" {
        let edit = replace(paths.first()?.clone(), old, old, new);
        return Some(Remedy::new(
            format!("Use LF line endings in {setting}"),
            vec![edit],
        ));
    }
    let found = paths.iter().filter_map(|path| {
        let whole = text(target.at(path));
        let searched = match line {
            Some(number) => whole.lines().nth(number.checked_sub(1)?)?,
            None => whole,
        };
        Some((locate(searched, old)?, path))
    });
    let ((_, within), path) = found.max_by_key(|((rank, _), _)| *rank)?;
    let summary = format!("Change {} in {setting} to {new}", old.trim());
    Some(Remedy::new(
        summary,
        vec![replace(path.clone(), within, old, new)],
    ))
}

/// Finds a word in a text. Returns its line up to its end, with a rank that is highest where a URL
/// has its host or port, because a user or a database often has the name of the host.
fn locate<'t>(text: &'t str, word: &str) -> Option<(usize, &'t str)> {
    let is_part = |c: char| c.is_ascii_alphanumeric() || matches!(c, '_' | '-' | '.');
    let found = text.match_indices(word).filter_map(|(at, _)| {
        let before = &text[..at];
        let after = &text[at + word.len()..];
        let is_inside = before.ends_with(is_part) && word.starts_with(is_part)
            || word.ends_with(is_part) && after.starts_with(is_part);
        let rank = [":", "//", "@"]
            .iter()
            .position(|mark| before.ends_with(mark));
        let start = before.rfind('\n').map_or(0, |newline| newline + 1);
        let line = &text[start..at + word.len()];
        (!is_inside).then_some((rank.map_or(0, |rank| rank + 1), line))
    });
    found.max_by_key(|(rank, _)| *rank)
}
