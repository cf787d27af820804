//! Decides whether a command needs a terminal, and keeps shells behind the glass.

use super::{
    Classification, Simple, Verdict, Word,
    catalog::{
        catalog,
        terminal::{TerminalRule, TerminalUse, terminal_rules},
    },
    lex,
    verdict::part,
    words::{after_flags, base_name, strip_syntax},
};
use crate::{gate::Tier, text::shell_words};

/// The maximum nesting of wrappers and remote commands.
const MAX_DEPTH: usize = 8;
/// Pagers and pickers, which read the keyboard although their standard input is a pipe.
const READ_A_PIPE: [&str; 2] = ["more", "fzf"];

/// Returns what a line needs the terminal for, if it needs one.
pub(crate) fn terminal_use(line: &str) -> Option<TerminalUse> {
    of_line(line, 0)
}

/// Returns the use of a line that gets the terminal although it may not need it. A shell counts
/// wherever the classifier found it, also inside `sh -c`.
pub(crate) fn forced_terminal_use(classification: &Classification) -> TerminalUse {
    let parts = classification.parts.iter();
    let mut nested = parts.filter_map(|part| terminal_use(&part.command));
    if nested.any(|found| found == TerminalUse::Shell) {
        return TerminalUse::Shell;
    }
    terminal_use(&classification.line).unwrap_or(TerminalUse::Prompt)
}

/// Makes a shell count as a change, so that it needs the glass and is journalled. The verdict stays:
/// an approved shell needs no confirmation.
pub(crate) fn guard_shell(
    mut classification: Classification,
    terminal: Option<TerminalUse>,
) -> Classification {
    if terminal == Some(TerminalUse::Shell) && classification.tier < Tier::Disrupt {
        let why = "opens a shell";
        let shell = part(
            &classification.line,
            Verdict::Allowed,
            Tier::Disrupt,
            why,
            "",
        );
        classification.parts.push(shell);
        classification.tier = Tier::Disrupt;
        classification.why = why.into();
    }
    classification
}

/// Returns the judgement on a shell whose arguments the console chose.
pub(crate) fn judge_shell(line: String, verdict: Verdict, why: &str) -> Classification {
    let shell = part(&line, verdict, Tier::Disrupt, why, "");
    Classification::from_parts(line, vec![shell], false)
}

/// Returns the judgement on the fixed checks inside a container, which count as a shell.
pub(crate) fn judge_inspection(arguments: &[String]) -> Classification {
    let why = "runs read-only checks in a container";
    Classification {
        is_inspection: true,
        ..judge_shell(shell_words(arguments), Verdict::Allowed, why)
    }
}

fn of_line(line: &str, depth: usize) -> Option<TerminalUse> {
    let commands = lex(line).commands;
    let uses = commands.iter().enumerate().filter_map(|(at, simple)| {
        let is_piped_on = commands.get(at + 1).is_some_and(|next| next.piped);
        match of_words(&simple.words, depth)? {
            TerminalUse::Screen => (!is_piped_on).then_some(TerminalUse::Screen),
            found => reads_keyboard(simple).then_some(found),
        }
    });
    uses.max()
}

fn reads_keyboard(simple: &Simple) -> bool {
    let program = simple.words.first().map(|word| base_name(&word.text));
    let reads_file = simple.redirects.iter().any(|redirect| !redirect.writes);
    program.is_some_and(|program| READ_A_PIPE.contains(&program))
        || !(simple.piped || simple.input.is_some() || reads_file)
}

fn of_words(words: &[Word], depth: usize) -> Option<TerminalUse> {
    let (program, arguments) = strip_syntax(words).split_first()?;
    if depth > MAX_DEPTH {
        return None;
    }
    let name = base_name(&program.text);
    match wrapped(name, arguments) {
        [] => terminal_rules(name).find_map(|rule| apply(rule, name, arguments, depth)),
        inner => of_words(inner, depth + 1),
    }
}

/// Returns the command that a wrapper such as `sudo` runs; empty for any other program.
fn wrapped<'w>(name: &str, arguments: &'w [Word]) -> &'w [Word] {
    let mut wrappers = catalog().wrapper.iter();
    let wrapper = wrappers.find(|wrapper| wrapper.names.iter().any(|listed| listed == name));
    let inner =
        wrapper.and_then(|wrapper| after_flags(&wrapper.values, arguments).get(wrapper.own..));
    after_flags::<&str>(&[], inner.unwrap_or_default())
}

fn apply(rule: &TerminalRule, name: &str, arguments: &[Word], depth: usize) -> Option<TerminalUse> {
    let call = Call::parse(rule, name, arguments);
    let has_any = |listed: &[String]| listed.iter().any(|flag| call.flags.contains(flag));
    let only_prints = |flag: &String| matches!(flag.as_str(), "--help" | "--version");
    let operands = call.operand_count(rule)?;
    let applies = (rule.flags.is_empty() || has_any(&rule.flags))
        && !has_any(&rule.unless)
        && !call.flags.iter().any(only_prints)
        && operands >= rule.own.unwrap_or_default()
        && rule.most.is_none_or(|most| operands <= most);
    if !applies {
        return None;
    }
    let remote = match call.command {
        [] => return Some(rule.kind),
        // ssh takes a whole line
        [line] => of_line(&line.text, depth + 1),
        words => of_words(words, depth + 1),
    };
    match remote {
        // a pager or an editor can start a shell where it runs
        Some(TerminalUse::Screen | TerminalUse::Shell) => Some(TerminalUse::Shell),
        Some(TerminalUse::Prompt) => remote,
        None => (!rule.flags.is_empty()).then_some(TerminalUse::Prompt),
    }
}

/// A tool's own arguments, and the command that it runs elsewhere.
#[derive(Default)]
struct Call<'w> {
    positional: Vec<&'w str>,
    /// The flags that are set, without their values. `-it` counts as `-i` and `-t`.
    flags: Vec<String>,
    command: &'w [Word],
}

impl<'w> Call<'w> {
    fn parse(rule: &TerminalRule, name: &str, arguments: &'w [Word]) -> Self {
        let mut call = Self::default();
        let mut rest = arguments;
        while let Some((word, after)) = rest.split_first() {
            let text = word.text.as_str();
            let skipped = if text == "--" && rule.remote.is_some() {
                call.command = after;
                break;
            } else if text.starts_with('-') {
                usize::from(call.add_flag(text, |flag| rule.takes_value(name, flag)))
            } else if rule.own.is_some() && call.operand_count(rule) == rule.own {
                call.command = rest;
                break;
            } else {
                call.positional.push(text);
                0
            };
            rest = after.get(skipped..).unwrap_or_default();
        }
        call
    }

    /// Adds a flag or a bundle of flags. Returns whether the next word is its value.
    fn add_flag(&mut self, text: &str, takes_value: impl Fn(&str) -> bool) -> bool {
        let (flag, value) = match text.split_once('=') {
            Some((_, "false" | "none")) => return false,
            Some((flag, value)) => (flag, Some(value)),
            None => (text, None),
        };
        if flag.starts_with("--") {
            self.flags.push(flag.into());
            return value.is_none() && takes_value(flag);
        }
        let mut letters = flag.chars().skip(1).peekable();
        while let Some(letter) = letters.next() {
            let short = format!("-{letter}");
            let has_value = takes_value(&short);
            self.flags.push(short);
            if has_value {
                return value.is_none() && letters.peek().is_none();
            }
        }
        false
    }

    /// Returns the number of positional arguments after the verb, or `None` if the call has none of
    /// the rule's verbs.
    fn operand_count(&self, rule: &TerminalRule) -> Option<usize> {
        if rule.verbs.is_empty() {
            return Some(self.positional.len());
        }
        rule.verbs.iter().find_map(|verb| {
            let verb: Vec<&str> = verb.split(' ').collect();
            Some(self.positional.strip_prefix(verb.as_slice())?.len())
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{
        gate::command::{is_asked, judge_line, runs_freely},
        journal::Registry,
    };

    #[track_caller]
    fn assert_use(expected: Option<TerminalUse>, lines: &[&str]) {
        let wrong = lines.iter().filter(|line| terminal_use(line) != expected);
        assert_eq!(wrong.collect::<Vec<_>>(), Vec::<&&str>::new());
    }

    #[test]
    fn shells_are_recognized_behind_flags_and_wrappers() {
        assert_use(
            Some(TerminalUse::Shell),
            &[
                "oc exec -it web -- bash",
                "kubectl -n media exec web -c app -ti -- /bin/sh",
                "kubectl exec --stdin --tty=true web -- top",
                "oc rsh web",
                "oc rsh -c app web psql -U me",
                "oc debug node/a",
                "oc debug node/a -- chroot /host",
                "kubectl debug web -it --image=busybox",
                "kubectl run test -it --rm --image=busybox",
                "oc attach web",
                "virtctl -n vms console win11",
                "virtctl ssh me@vmi/a",
                "ssh -v -p 22 pve",
                "ssh pve 'pct enter 100'",
                "ssh -t pve htop",
                "sudo -u postgres psql -d app",
                "sudo -i",
                "TERM=vt100 /usr/sbin/pct enter 100",
                "podman run --rm -it -v /a:/b fedora",
                "bash",
                "oc project x && oc rsh web",
            ],
        );
    }

    #[test]
    fn pagers_and_editors_fill_the_screen() {
        assert_use(
            Some(TerminalUse::Screen),
            &[
                "vim a.yaml",
                "top",
                "oc get pods | less -S",
                "watch -n 2 oc get pods",
                "timeout 5 htop",
            ],
        );
    }

    #[test]
    fn commands_that_ask_or_print_are_prompts() {
        assert_use(
            Some(TerminalUse::Prompt),
            &[
                "oc edit deploy/web",
                "oc login -u me",
                "oc exec -it web -- ls -l",
                "ssh -t pve uptime",
                "oc get pods | more",
                "git commit -a",
            ],
        );
    }

    #[test]
    fn other_commands_need_no_terminal() {
        assert_use(
            None,
            &[
                "",
                "oc get pods -n exec",
                "oc exec web -- ls -it",
                "oc exec -ntest web -- ls",
                "kubectl exec --stdin=false web -- env",
                "oc rsh web ls -t",
                "oc debug node/a -- chroot /host journalctl -t kernel",
                "oc debug deploy/web -o yaml",
                "kubectl debug web --image=busybox",
                "kubectl run test -it --image=x --dry-run=client",
                "oc rsh --help",
                "oc adm top nodes",
                "cat dump.sql | oc exec -i db -- psql",
                "psql app < dump.sql",
                "psql -Atc 'select 1'",
                "redis-cli -h cache info",
                "ssh pve qm list",
                "ssh -V",
                "virtctl ssh vmi/a -c uptime",
                "top -bn1",
                "less a | grep b",
                "bash deploy.sh",
                "git commit -am fix",
                "echo vim",
            ],
        );
    }

    #[test]
    fn an_approved_shell_needs_the_glass_but_no_confirmation() {
        let registry = Registry::bundled("seed-lab");
        for line in [
            "virtctl console win11",
            "oc exec -it web -- less /etc/hosts",
        ] {
            let classification = guard_shell(judge_line(line, &registry), terminal_use(line));
            assert!(
                !runs_freely(&classification) && !is_asked(&classification),
                "{line}"
            );
            assert!(classification.is_recorded(), "{line}");
        }
        let top = guard_shell(judge_line("top", &registry), terminal_use("top"));
        assert!(runs_freely(&top));
    }

    #[test]
    fn forcing_the_terminal_finds_a_nested_shell() {
        let forced = |line| forced_terminal_use(&judge_line(line, &Registry::default()));
        assert_eq!(forced("sh -c 'virtctl console a'"), TerminalUse::Shell);
        assert_eq!(forced("ssh pve uptime"), TerminalUse::Prompt);
        assert_eq!(forced("less a"), TerminalUse::Screen);
    }
}
