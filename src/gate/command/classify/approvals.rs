//! Applies the approved list to a verdict. It never changes a destructive one.

use crate::{
    gate::{
        Tier,
        command::{
            Word,
            catalog::{find_tool, invocation::Call},
            verdict::{Approvable, Part, Verdict, allowed},
            words::{joined, texts},
        },
    },
    journal::{Approval, Registry},
};

pub(super) fn apply(found: Part, name: &str, words: &[Word], registry: &Registry) -> Part {
    if found.verdict == Verdict::Destructive {
        return found;
    }
    let Some((approval, entry)) = look_up(name, words, registry) else {
        return found;
    };
    let is_covered = match approval {
        Approval::Pending if found.tier == Tier::Observe && !is_meant(name, words, &entry) => {
            return found;
        }
        Approval::Pending => return asked(found, entry),
        Approval::Approved => {
            // a word that is expanded at run time may not be the approved verb
            let has_dynamic_verb = words.get(1).is_some_and(|word| word.dynamic);
            let is_of_tool = entry.split(' ').nth(1) == Some("*");
            found.tier < Tier::Destroy
                && !has_dynamic_verb
                && !(is_of_tool && found.approvable == Approvable::ByVerb)
        }
        Approval::Exact => found.tier <= Tier::Nudge,
    };
    if !is_covered || found.verdict != Verdict::Ask || found.approvable == Approvable::Never {
        return found;
    }
    Part {
        verdict: Verdict::Allowed,
        why: format!("{}, and is on the list of approved commands", found.why),
        matched: entry,
        ..found
    }
}

/// The verdict of a `?` line on a command that is otherwise judged by what it runs, as `ssh` is.
pub(super) fn of_wrapper(name: &str, words: &[Word], registry: &Registry) -> Option<Part> {
    let (approval, entry) = look_up(name, words, registry)?;
    (approval == Approval::Pending).then(|| asked(allowed(&entry, ""), entry))
}

fn look_up(name: &str, words: &[Word], registry: &Registry) -> Option<(Approval, String)> {
    let values: &[String] = find_tool(name).map_or(&[], |tool| &tool.values);
    registry.look_up(name, &Vec::from_iter(texts(words)), values)
}

fn asked(found: Part, entry: String) -> Part {
    let why = match found.approvable {
        Approvable::Never => found.why.clone(),
        Approvable::ByTool | Approvable::ByVerb => format!("`{entry}` always needs a confirmation"),
    };
    Part {
        matched: entry,
        ..found.beyond_approval(why)
    }
}

/// Whether a `?` line means a command that only reads. It does not mean the help or the dry run of the
/// change that it names, nor a read that lacks its flags.
fn is_meant(name: &str, words: &[Word], entry: &str) -> bool {
    let is_rehearsal = find_tool(name).is_some_and(|tool| {
        let call = Call::parse(tool, name, &words[1..]);
        call.shows_help() || call.dry_run_flag().is_some() && !entry.contains("--dry-run")
    });
    let command = joined(words);
    let mut flags = entry
        .split([' ', '*', '='])
        .skip_while(|word| !word.starts_with('-'));
    !is_rehearsal && flags.all(|word| command.contains(word))
}
