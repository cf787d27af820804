//! Classifies one command by its tool's catalog entry and the approved list.

use super::{approvals, dispatch, overrides, publish};
use crate::{
    gate::{
        Tier,
        command::{
            Word,
            catalog::{
                find_tool,
                invocation::Call,
                is_kubectl,
                keywords::{self, Keyword},
                scope::destructive_tier,
                tool,
            },
            verdict::{Approvable, Part, Verdict, allowed, destructive, needs_confirmation, part},
            words::joined,
        },
    },
    journal::Registry,
};

/// Classifies a command by its tool.
pub(in crate::gate::command) fn classify(name: &str, words: &[Word], registry: &Registry) -> Part {
    let command = joined(words);
    let arguments = &words[1..];
    let found =
        dispatch::classify(name, arguments, &command).unwrap_or_else(|| match find_tool(name) {
            Some(tool) => by_catalog(tool, name, arguments, &command),
            None => unknown_tool(name, arguments, &command),
        });
    let found = match publish::sent_file(name, arguments) {
        Some(file) => Part {
            tier: found.tier.max(Tier::Disrupt),
            ..found.beyond_approval(format!("it publishes {file}"))
        },
        None => found,
    };
    approvals::apply(found, name, words, registry)
}

fn by_catalog(tool: &'static tool::Tool, name: &str, arguments: &[Word], command: &str) -> Part {
    let call = Call::parse(tool, name, arguments);
    if call.shows_help() {
        let reason = "shows its help";
        return part(command, Verdict::Allowed, Tier::Observe, reason, "");
    }
    let (tier, matched) = call.tier();
    let found = if tier >= Tier::Destroy {
        Part {
            tier: destructive_tier(&call).max(tier),
            ..destructive(command, &matched)
        }
    } else if tier == Tier::Observe && !call.dynamic_verb {
        match call.output_file_flag() {
            Some(flag) => needs_confirmation(command, "writes to a file", flag),
            None => allowed(command, &matched),
        }
    } else if call.has_unknown_verb() {
        unknown_verb(&call, command, &matched)
    } else {
        let reason = match tool.nudges.as_str() {
            nudges if tier == Tier::Nudge && !nudges.is_empty() => format!("`{matched}` {nudges}"),
            _ => format!("`{matched}` changes something"),
        };
        Part {
            tier,
            approvable: if tool.always_confirms(&call.words) {
                Approvable::ByVerb
            } else {
                Approvable::ByTool
            },
            ..needs_confirmation(command, &reason, &matched)
        }
    };
    let found = overrides::adjust(&call, found);
    match call.ignored_dry_run_flag() {
        // Whoever typed it expects no change.
        Some(flag) if found.tier > Tier::Observe => {
            let why = format!("{}, and {name} may ignore `{flag}` here", found.why);
            found.beyond_approval(why)
        }
        Some(_) | None => found,
    }
}

/// Classifies an unknown verb of a known tool by its first keyword.
fn unknown_verb(call: &Call, command: &str, matched: &str) -> Part {
    let first = &call.words[..call.words.len().min(4)];
    match keywords::classify_first(first) {
        Keyword::Destroys(word) => destructive(command, &word),
        // A plugin of kubectl can do anything under any name.
        Keyword::Reads(word)
            if !call.dynamic_verb && !call.has_changing_flag() && !is_kubectl(call.name) =>
        {
            allowed(command, &word)
        }
        _ => needs_confirmation(command, &format!("`{matched}` is not known"), "").always_confirm(),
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
    let keyword = keywords::destructive_word(&first)
        .or_else(|| keywords::name(name))
        .or_else(|| keywords::destructive_flag(arguments));
    match keyword {
        Some(word) => destructive(command, &word),
        None => needs_confirmation(command, &format!("`{name}` is not known"), ""),
    }
}

/// Whether neither a rule nor the catalog knows a command's tool, or its verb.
pub(super) fn is_unknown(name: &str, words: &[Word]) -> bool {
    let arguments = &words[1..];
    dispatch::classify(name, arguments, &joined(words)).is_none()
        && find_tool(name).is_none_or(|tool| Call::parse(tool, name, arguments).has_unknown_verb())
}
