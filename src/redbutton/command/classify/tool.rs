//! Classifies one command by its tool's catalog entry and the approved list.

use super::{dispatch, overrides};
use crate::{
    journal::{Approval, Registry},
    redbutton::{
        Tier,
        command::{
            Word,
            catalog::{
                invocation::Call,
                keywords::{self, Keyword},
                scope::destructive_tier,
                tool,
            },
            verdict::{Part, Verdict, allowed, asked, destructive, part},
            words::joined,
        },
    },
};

/// Classifies a command by its tool.
pub(in crate::redbutton::command) fn judge(
    name: &str,
    words: &[Word],
    registry: &Registry,
) -> Part {
    let command = joined(words);
    let arguments = &words[1..];
    let found =
        dispatch::judge(name, arguments, &command).unwrap_or_else(|| match tool::tool(name) {
            Some(tool) => by_catalog(tool, name, arguments, &command),
            None => unknown_tool(name, arguments, &command),
        });
    apply_approvals(found, name, words, registry)
}

fn by_catalog(tool: &'static tool::Tool, name: &str, arguments: &[Word], command: &str) -> Part {
    let call = Call::read(tool, name, arguments);
    if call.shows_help() {
        let why = "shows its help";
        return part(command, Verdict::Allowed, Tier::Observe, why, "");
    }
    let (tier, matched) = call.tier();
    let found = if tier >= Tier::Destroy {
        Part {
            tier: destructive_tier(&call).max(tier),
            ..destructive(command, &matched)
        }
    } else if tier == Tier::Observe && !call.hidden {
        match call.written() {
            Some(flag) => asked(command, "writes to a file", flag),
            None => allowed(command, &matched),
        }
    } else if call.is_unclear() {
        unknown_verb(&call, command, &matched)
    } else {
        let why = match tool.nudges.as_str() {
            nudges if tier == Tier::Nudge && !nudges.is_empty() => format!("`{matched}` {nudges}"),
            _ => format!("`{matched}` changes something"),
        };
        Part {
            tier,
            firm: tool.is_firm(&call.words),
            ..asked(command, &why, &matched)
        }
    };
    overrides::adjust(&call, found)
}

/// Classifies an unknown verb of a known tool by its first keyword.
fn unknown_verb(call: &Call, command: &str, matched: &str) -> Part {
    let first = &call.words[..call.words.len().min(4)];
    match keywords::first(first) {
        Keyword::Destroys(word) => destructive(command, &word),
        Keyword::Reads(word) if !call.hidden && !call.has_changing_flag() => {
            allowed(command, &word)
        }
        _ => asked(command, &format!("`{matched}` is not known"), "").firm(),
    }
}

/// Classifies an unknown tool by its first arguments, its long flags and its name.
fn unknown_tool(name: &str, arguments: &[Word], command: &str) -> Part {
    let first: Vec<Word> = arguments
        .iter()
        .filter(|word| !word.text.starts_with('-'))
        .take(3)
        .cloned()
        .collect();
    let keyword = keywords::word(&first)
        .or_else(|| keywords::name(name))
        .or_else(|| keywords::flag(arguments));
    match keyword {
        Some(word) => destructive(command, &word),
        None => asked(command, &format!("`{name}` is not known"), ""),
    }
}

/// Applies the approved list. It never changes a destructive verdict.
fn apply_approvals(found: Part, name: &str, words: &[Word], registry: &Registry) -> Part {
    if found.verdict == Verdict::Destructive {
        return found;
    }
    let plain: Vec<&str> = words.iter().map(|word| word.text.as_str()).collect();
    let values: &[String] = tool::tool(name).map_or(&[], |tool| &tool.values);
    let Some((approval, entry)) = registry.look_up(name, &plain, values) else {
        return found;
    };
    let asks = found.verdict == Verdict::Ask;
    // a word that is expanded at run time may not be the approved verb
    let hidden = words.get(1).is_some_and(|word| word.dynamic);
    let whole_tool = entry.split(' ').nth(1) == Some("*");
    let approved = match approval {
        Approval::Pending if found.tier > Tier::Observe => {
            return Part {
                verdict: Verdict::Ask,
                why: format!("`{entry}` always needs a confirmation"),
                matched: entry,
                ..found
            };
        }
        Approval::Pending => false,
        Approval::Approved => {
            asks && found.tier < Tier::Destroy && !hidden && !(found.firm && whole_tool)
        }
        Approval::Exact => asks && found.tier <= Tier::Nudge,
    };
    if approved {
        Part {
            verdict: Verdict::Allowed,
            why: format!("{}, and is on the list of approved commands", found.why),
            matched: entry,
            ..found
        }
    } else {
        found
    }
}
