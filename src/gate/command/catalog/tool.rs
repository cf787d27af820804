//! A catalog entry: the verbs and flags of one tool.

use serde::Deserialize;

use super::flags::Flag;
use crate::gate::Tier;

/// One tool, or several with the same command-line syntax.
#[derive(Debug, Default, Deserialize)]
#[serde(rename_all = "kebab-case", deny_unknown_fields, default)]
pub(crate) struct Tool {
    /// Program names.
    pub names: Vec<String>,
    /// The tier of a verb that is not listed; `None` if such a verb is unknown.
    pub default: Option<Tier>,
    /// Whether short flags may be combined, as in `-fd`.
    pub bundles: bool,
    /// Flags that take the next word as their value; `verb:-f` applies only to that verb.
    pub values: Vec<String>,
    /// The tier of a call without a verb.
    pub bare: Option<Tier>,
    /// Verbs that are read-only without arguments; with the suffix `:1`, also with one.
    pub alone: Vec<String>,
    /// Whether long flags may be abbreviated, as in `--delet`.
    pub abbreviates: bool,
    /// Whether `-h` means `--help`.
    pub short_help: bool,
    /// The reason shown after the verb for a call of tier `Nudge`; may be empty.
    pub nudges: String,
    /// Whether it is a client of a Kubernetes cluster, whose writes may stop pods.
    pub cluster: bool,
    stops_no_pod: Vec<String>,
    observe: Vec<String>,
    nudge: Vec<String>,
    disrupt: Vec<String>,
    destroy: Vec<String>,
    firm: Vec<String>,
    observe_flags: Vec<String>,
    dry_flags: Vec<String>,
    /// `None` if the tool refuses a dry-run flag that it does not honour.
    dry_runs: Option<DryRuns>,
    disrupt_flags: Vec<String>,
    destroy_flags: Vec<String>,
}

/// The calls that honour a dry-run flag. A final `*` stands for any arguments.
#[derive(Debug, Default, Deserialize)]
#[serde(deny_unknown_fields, default)]
struct DryRuns {
    /// Those that honour `client` and `server`.
    both: Vec<String>,
    /// Those that write with `server`.
    client: Vec<String>,
    /// Flags with which none does.
    unless: Vec<String>,
}

fn is_any_call(words: &[&str], calls: &[String]) -> bool {
    calls.iter().any(|call| match call.strip_suffix(" *") {
        Some(verb) => words.starts_with(&Vec::from_iter(verb.split(' '))),
        None => call.split(' ').eq(words.iter().copied()),
    })
}

fn starts_with_any(words: &[&str], verbs: &[String]) -> bool {
    let call = words.join(" ");
    verbs.iter().any(|verb| {
        call.strip_prefix(verb.as_str())
            .is_some_and(|rest| rest.is_empty() || rest.starts_with(' '))
    })
}

impl Tool {
    /// Returns the longest known verb at the start of `words`, and its tier.
    pub(crate) fn verb(&self, words: &[&str]) -> Option<(String, Tier)> {
        let lists = [
            (&self.destroy, Tier::Destroy),
            (&self.disrupt, Tier::Disrupt),
            (&self.nudge, Tier::Nudge),
            (&self.observe, Tier::Observe),
        ];
        (1..=words.len().min(4)).rev().find_map(|count| {
            let wanted = words[..count].join(" ");
            lists
                .iter()
                .find(|(list, _)| list.contains(&wanted))
                .map(|(_, tier)| (wanted.clone(), *tier))
        })
    }

    /// Whether this call needs a confirmation even if the whole tool is approved.
    pub(crate) fn always_confirms(&self, words: &[&str]) -> bool {
        starts_with_any(words, &self.firm)
    }

    /// Whether this call is known to stop no pod, whatever its arguments.
    pub(crate) fn stops_no_pod(&self, words: &[&str]) -> bool {
        starts_with_any(words, &self.stops_no_pod)
    }

    /// Whether a flag takes the next word as its value for this verb.
    pub(crate) fn takes_value(&self, name: &str, verb: &str, flag: &str) -> bool {
        let mut bound = applicable_flags(&self.values, name, verb);
        bound.any(|wanted| wanted == flag)
    }

    /// Whether a flag cancels a dry-run or read-only flag: `--dry-run=false`, `--no-dry-run`.
    pub(crate) fn cancels_dry_run(&self, flag: &Flag) -> bool {
        let read_only_flags = self.observe_flags.iter().chain(&self.dry_flags);
        let mut names = read_only_flags.filter_map(|entry| entry.rsplit(':').next());
        let negated = flag.text.strip_prefix("--no-").unwrap_or_default();
        names.any(|name| {
            (flag.name() == name && flag.is_off())
                || (!negated.is_empty() && name.strip_prefix("--") == Some(negated))
        })
    }

    /// Whether a flag makes the call a dry run, whatever its other flags.
    pub(crate) fn is_dry(&self, name: &str, verb: &str, flag: &Flag) -> bool {
        let takes_value = |short: &str| self.takes_value(name, verb, short);
        let mut bound = applicable_flags(&self.dry_flags, name, verb);
        bound.any(|wanted| {
            flag.is_certainly(wanted, self.bundles, takes_value)
                && (wanted.contains(' ') || flag.is_on())
        })
    }

    /// Whether a call with these arguments is known to honour its dry-run flag.
    pub(crate) fn honours(&self, dry_run: &Flag, words: &[&str], flags: &[Flag]) -> bool {
        let Some(known) = &self.dry_runs else {
            return true;
        };
        let is_exception = |flag: &Flag| known.unless.iter().any(|name| name == flag.name());
        let is_client = dry_run.value() != Some("server");
        !flags.iter().any(is_exception)
            && (is_any_call(words, &known.both) || is_client && is_any_call(words, &known.client))
    }

    /// Whether every verb of the tool has a dry run.
    pub(crate) fn always_has_dry_run(&self, name: &str) -> bool {
        let mut bound = self
            .dry_flags
            .iter()
            .filter_map(|entry| entry.split_once(':'));
        bound.any(|(tool, _)| tool == name)
    }

    /// The tier that a flag implies for this tool name and verb.
    pub(crate) fn flag(&self, name: &str, verb: &str, flag: &Flag) -> Option<Tier> {
        let is_listed_in = |list: &[String]| {
            applicable_flags(list, name, verb).any(|wanted| {
                flag.may_be(wanted, self.bundles)
                    || (self.abbreviates && is_abbreviation(flag.name(), wanted))
            })
        };
        let takes_value = |short: &str| self.takes_value(name, verb, short);
        let mut read_only = applicable_flags(&self.observe_flags, name, verb);
        if is_listed_in(&self.destroy_flags) {
            Some(Tier::Destroy)
        } else if is_listed_in(&self.disrupt_flags) {
            Some(Tier::Disrupt)
        } else if read_only.any(|wanted| flag.is_certainly(wanted, self.bundles, takes_value)) {
            Some(Tier::Observe)
        } else {
            None
        }
    }
}

/// The flags in a list that apply: `verb:-f` only to that verb, `tool:-f` only to that tool name.
fn applicable_flags<'t>(
    list: &'t [String],
    name: &str,
    verb: &str,
) -> impl Iterator<Item = &'t str> {
    let first = verb.split(' ').next().unwrap_or_default();
    list.iter()
        .filter_map(move |entry| match entry.split_once(':') {
            Some((bound, wanted)) => [name, verb, first].contains(&bound).then_some(wanted),
            None => Some(entry.as_str()),
        })
}

/// Whether `name` abbreviates `wanted`, as `--delet` does `--delete`. Two letters are too few.
fn is_abbreviation(name: &str, wanted: &str) -> bool {
    name.len() > 4 && name.starts_with("--") && wanted.starts_with(name)
}

#[cfg(test)]
mod tests {
    use crate::gate::command::catalog::catalog;

    #[test]
    fn no_tool_is_described_twice_and_no_verb_has_two_tiers() {
        let file = catalog();
        let mut names = std::collections::BTreeSet::new();
        for tool in &file.tool {
            for name in &tool.names {
                assert!(names.insert(name), "{name} is described twice");
            }
            let all = [&tool.observe, &tool.nudge, &tool.disrupt, &tool.destroy];
            let mut seen = std::collections::BTreeSet::new();
            for verb in all.into_iter().flatten() {
                assert!(seen.insert(verb), "{}: {verb} twice", tool.names[0]);
            }
            for verb in &tool.alone {
                let verb = &verb.trim_end_matches(":1").to_owned();
                assert!(
                    seen.contains(verb),
                    "{}: {verb} is not a listed verb",
                    tool.names[0]
                );
            }
        }
    }
}
