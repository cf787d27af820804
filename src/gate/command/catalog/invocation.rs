//! Parses the command line of a tool in the catalog.

use super::{catalog, flags::Flag, tool::Tool};
use crate::gate::{Tier, command::Word};

/// A parsed invocation of a known tool.
pub(in crate::gate::command) struct Call<'w> {
    /// The tool's name.
    pub name: &'w str,
    /// The tool's catalog entry.
    pub tool: &'static Tool,
    /// The longest known verb, or else the first positional argument.
    pub verb: String,
    /// The tier of the verb, if the catalog lists it.
    verb_tier: Option<Tier>,
    /// Positional arguments.
    pub words: Vec<&'w str>,
    /// Flags.
    pub flags: Vec<Flag<'w>>,
    /// Whether the verb is only known at run time.
    pub dynamic_verb: bool,
}

impl<'w> Call<'w> {
    pub(in crate::gate::command) fn parse(
        tool: &'static Tool,
        name: &'w str,
        arguments: &'w [Word],
    ) -> Self {
        let (positional, flags) = split_arguments(tool, name, arguments);
        let words: Vec<&str> = positional.iter().map(|word| word.text.as_str()).collect();
        let (verb, verb_tier) = match tool.verb(&words) {
            Some((verb, tier)) => (verb, Some(tier)),
            None => (
                words
                    .first()
                    .map_or_else(String::new, |verb| (*verb).to_owned()),
                None,
            ),
        };
        let dynamic_verb =
            tool.default.is_none() && positional.first().is_some_and(|word| word.dynamic);
        Self {
            name,
            tool,
            verb,
            verb_tier,
            words,
            flags,
            dynamic_verb,
        }
    }

    /// The values of a flag: `--patch X`, `--patch=X`, `-p X`, `-p=X` and `-pX`.
    pub(in crate::gate::command) fn values(
        &self,
        short: &str,
        long: &str,
    ) -> impl Iterator<Item = &'w str> {
        self.flags.iter().filter_map(move |flag| {
            if flag.name() == short || flag.name() == long {
                flag.value()
            } else {
                flag.letters().and(flag.text.strip_prefix(short))
            }
        })
    }

    /// Whether the verb is unknown.
    pub(in crate::gate::command) fn has_unknown_verb(&self) -> bool {
        let is_unlisted =
            self.verb_tier.is_none() && self.tool.default.is_none() && !self.words.is_empty();
        self.dynamic_verb || is_unlisted
    }

    /// Whether the verb is followed only by flags that take a value and by at most `max_args`
    /// positional arguments.
    pub(super) fn has_at_most_args(&self, max_args: usize) -> bool {
        self.words.len() <= self.verb.split(' ').count() + max_args
            && self
                .flags
                .iter()
                .all(|flag| self.tool.takes_value(self.name, &self.verb, flag.name()))
    }

    /// Whether the call has a form that the catalog lists as read-only under `alone`.
    fn is_read_only_form(&self) -> bool {
        let mut alone = self.tool.alone.iter();
        alone.any(|entry| match entry.strip_suffix(":1") {
            Some(verb) => verb == self.verb && self.has_at_most_args(1),
            None => *entry == self.verb && self.has_at_most_args(0),
        })
    }

    /// Returns the flag that makes the call a dry run, if any.
    pub(in crate::gate::command) fn dry_run_flag(&self) -> Option<&'w str> {
        let flag = self.requested_dry_run()?;
        self.honours(flag).then_some(flag.text)
    }

    /// Returns the flag that asks for a dry run, if the call may write all the same.
    pub(in crate::gate::command) fn ignored_dry_run_flag(&self) -> Option<&'w str> {
        let flag = self.requested_dry_run()?;
        (!self.honours(flag)).then_some(flag.text)
    }

    /// The last flag wins, as in `--dry-run --dry-run=false`.
    fn requested_dry_run(&self) -> Option<&Flag<'w>> {
        let is_dry = |flag: &Flag| self.tool.is_dry(self.name, &self.verb, flag);
        let mut flags = self.flags.iter();
        let last = flags.rfind(|flag| is_dry(flag) || self.tool.cancels_dry_run(flag))?;
        is_dry(last).then_some(last)
    }

    fn honours(&self, dry_run: &Flag) -> bool {
        // an unknown verb may give the flag another meaning
        let is_known = self.verb_tier.is_some()
            || self.tool.default.is_some()
            || self.words.is_empty()
            || self.tool.always_has_dry_run(self.name);
        is_known && !self.dynamic_verb && self.tool.honours(dry_run, &self.words, &self.flags)
    }

    /// Returns the tier of the verb and flags together, and the text that determined it.
    pub(in crate::gate::command) fn tier(&self) -> (Tier, String) {
        if let Some(flag) = self.dry_run_flag() {
            return (Tier::Observe, flag.to_owned());
        }
        let bare = if self.words.is_empty() {
            self.tool.bare
        } else {
            None
        };
        let is_read_only_form = self.is_read_only_form();
        let mut tier = match self.verb_tier {
            _ if is_read_only_form => Tier::Observe,
            Some(tier) => tier,
            None => bare.or(self.tool.default).unwrap_or(Tier::Disrupt),
        };
        let mut matched = [self.name, &self.verb].join(" ").trim_end().to_owned();
        let mut has_read_only_flag = false;
        let mut changes = false;
        for flag in &self.flags {
            match self.tool.flag(self.name, &self.verb, flag) {
                Some(Tier::Observe) => has_read_only_flag = true,
                Some(found) => {
                    changes = true;
                    if found > tier {
                        tier = found;
                        matched = flag.text.to_owned();
                    }
                }
                // the last one counts: `--dry-run --dry-run=false`
                None => has_read_only_flag &= !self.tool.cancels_dry_run(flag),
            }
        }
        if has_read_only_flag && !changes {
            (Tier::Observe, matched)
        } else {
            (tier, matched)
        }
    }

    /// Whether a flag makes the call change something.
    pub(in crate::gate::command) fn has_changing_flag(&self) -> bool {
        self.flags
            .iter()
            .any(|flag| self.tool.flag(self.name, &self.verb, flag) > Some(Tier::Observe))
    }

    /// Whether one of the flags is given.
    pub(in crate::gate::command) fn has(&self, wanted: &[&str]) -> bool {
        self.flags.iter().any(|flag| wanted.contains(&flag.text))
    }

    /// Whether it has one of these flags, with any value.
    pub(in crate::gate::command) fn has_named(&self, wanted: &[&str]) -> bool {
        self.flags.iter().any(|flag| wanted.contains(&flag.name()))
    }

    /// Whether the call asks for help: `help VERB`, `--help`, or `-h` if the tool accepts that.
    pub(in crate::gate::command) fn shows_help(&self) -> bool {
        let has_verbs = self.tool.default.is_none();
        let help = |flag: &Flag| {
            matches!(flag.text, "--help" | "-help") || (flag.text == "-h" && self.tool.short_help)
        };
        let ends_with_help = self.flags.last().is_some_and(help);
        let is_single_flag = self.words.is_empty() && self.flags.len() == 1;
        let version = is_single_flag && self.flags[0].text == "--version";
        let has_help_verb = has_verbs && self.words.first() == Some(&"help");
        version || has_help_verb || (ends_with_help && (has_verbs || is_single_flag))
    }

    /// Returns the flag that makes a read-only call write its output to a file.
    pub(in crate::gate::command) fn output_file_flag(&self) -> Option<&'w str> {
        let writes = &catalog().words.writes;
        let is_not_a_file = |value: &str| matches!(value, "-" | "/dev/null" | "/dev/stdout");
        let written = self.flags.iter().find(|flag| {
            writes.iter().any(|item| item == flag.name())
                && !flag.value().or(flag.next).is_some_and(is_not_a_file)
        });
        written.map(|flag| flag.text)
    }
}

/// Splits arguments into positional ones and flags.
fn split_arguments<'w>(
    tool: &Tool,
    name: &str,
    arguments: &'w [Word],
) -> (Vec<&'w Word>, Vec<Flag<'w>>) {
    let mut positional = Vec::<&Word>::new();
    let mut flags = Vec::new();
    let mut rest = arguments.iter();
    while let Some(word) = rest.next() {
        let text = word.text.as_str();
        if text == "--" {
            positional.extend(rest.by_ref());
        } else if !text.starts_with('-') || text == "-" {
            positional.push(word);
        } else {
            let first = positional.first().map_or("", |word| word.text.as_str());
            let takes_value = tool.takes_value(name, first, text);
            let next = rest.clone().next().map(|word| word.text.as_str());
            flags.push(Flag {
                text,
                next,
                takes_value,
            });
            if takes_value {
                rest.next();
            }
        }
    }
    (positional, flags)
}
