//! The recursive classifier. It visits every simple command in a line, and every command nested in
//! one.

mod approvals;
mod dispatch;
mod env_prefix;
mod find;
mod git;
mod kubernetes;
mod manifest;
mod overrides;
mod publish;
pub(super) mod remote_exec;
mod scripts;
mod secret_output;
mod shells;
mod sql;
mod stdin;
mod tool;
mod variables;
mod wrappers;
mod xargs;

pub(super) use shells::command_text;

use super::{
    Line, Simple, Word,
    catalog::keywords,
    lex, pipeline,
    verdict::{Classification, Part, Verdict, needs_confirmation, part},
    words::{base_name, joined, strip_syntax},
};
use crate::{gate::Tier, journal::Registry};
use variables::Values;

/// The maximum nesting of wrappers and substitutions.
const MAX_DEPTH: usize = 8;

/// Classifies a shell line.
pub fn judge_line(text: &str, registry: &Registry) -> Classification {
    let line = lex(text);
    let mut classifier = Classifier::new(registry);
    classifier.classify_line(&line);
    Classification {
        only_pipes: pipeline(text).is_some(),
        ..Classification::from_parts(text.into(), classifier.parts, line.shell || line.pipes > 0)
    }
}

/// Classifies one command, given as its arguments.
pub fn judge_words(words: &[String], registry: &Registry) -> Classification {
    let quoted = |word: &String| Word {
        quoted: true,
        ..Word::plain(word)
    };
    let simple = Simple {
        words: words.iter().map(quoted).collect(),
        ..Simple::default()
    };
    let mut classifier = Classifier::new(registry);
    classifier.classify_command(&simple);
    let plain = || words.join(" ");
    let line = shlex::try_join(words.iter().map(String::as_str));
    Classification::from_parts(line.unwrap_or_else(|_| plain()), classifier.parts, false)
}

/// A simple command that may change something, wherever it is nested in its line.
pub(super) struct ChangingCommand {
    pub words: Vec<Word>,
    /// The verdicts on it, or on the commands that it runs, that are not read-only.
    pub changes: Vec<Part>,
}

/// Returns the commands of a line that may change something, and the wrappers around them.
pub(super) fn changing_commands(text: &str) -> Vec<ChangingCommand> {
    let registry = Registry::default();
    let mut classifier = Classifier::new(&registry);
    classifier.changing = Some(Vec::new());
    classifier.classify_line(&lex(text));
    classifier.changing.unwrap_or_default()
}

/// Classifies a line that a script passes to a shell. The result is never `Allowed`.
pub(super) fn embedded_shell_line(text: &str, command: &str, reason: &str, matched: &str) -> Part {
    let classification = judge_line(text, &Registry::default());
    if classification.verdict == Verdict::Destructive {
        part(
            command,
            classification.verdict,
            classification.tier,
            classification.why,
            classification.matched,
        )
    } else {
        needs_confirmation(command, reason, matched)
    }
}

/// The state of one classification: the verdicts so far and the nesting depth.
pub(super) struct Classifier<'r> {
    registry: &'r Registry,
    parts: Vec<Part>,
    depth: usize,
    values: Values,
    /// `None` unless they are asked for.
    changing: Option<Vec<ChangingCommand>>,
    /// Each command that it has come to, including wrappers.
    visited: Vec<Simple>,
    /// Whether the catalog lacks the tool or the verb of the last command.
    is_last_unknown: bool,
}

impl<'r> Classifier<'r> {
    fn new(registry: &'r Registry) -> Self {
        Self {
            registry,
            parts: Vec::new(),
            depth: 0,
            values: Values::default(),
            changing: None,
            visited: Vec::new(),
            is_last_unknown: false,
        }
    }

    /// Adds a verdict.
    pub(super) fn report(&mut self, part: Part) {
        self.parts.push(part);
    }

    /// Returns the number of verdicts so far, for use with [`Self::worst_since`].
    pub(super) const fn mark(&self) -> usize {
        self.parts.len()
    }

    /// The worst verdict since a mark.
    pub(super) fn worst_since(&self, mark: usize) -> Option<Verdict> {
        self.parts
            .get(mark..)?
            .iter()
            .map(|part| part.verdict)
            .max()
    }

    /// Classifies a nested shell line.
    pub(super) fn classify_text(&mut self, classify_text: &str) {
        self.descend(|classifier| classifier.classify_line(&lex(classify_text)));
    }

    /// Classifies a nested command.
    pub(super) fn classify_words(&mut self, classify_words: &[Word]) {
        let simple = Simple {
            words: classify_words.to_vec(),
            ..Simple::default()
        };
        self.descend(|classifier| classifier.classify_command(&simple));
    }

    /// The verdict that a command would get, without adding it.
    pub(super) fn trial_verdict(&mut self, words: &[Word]) -> Option<Verdict> {
        let mark = self.mark();
        self.classify_words(words);
        let verdict = self.worst_since(mark);
        self.parts.truncate(mark);
        verdict
    }

    fn descend(&mut self, step: impl FnOnce(&mut Self)) {
        if self.depth >= MAX_DEPTH {
            self.report(needs_confirmation("", "commands are nested too deeply", ""));
            return;
        }
        self.depth += 1;
        step(self);
        self.depth -= 1;
    }

    fn classify_line(&mut self, classify_line: &Line) {
        for simple in &classify_line.commands {
            if !self.is_destructive_with_values(simple) {
                self.classify_command(simple);
            }
            self.values.record(&simple.words);
        }
        self.parts
            .extend(kubernetes::applied_dry_run(classify_line));
        for inner in &classify_line.nested {
            env_prefix::check_echoed_flag(self, inner);
            self.classify_text(inner);
        }
        if !classify_line.whole {
            self.report(needs_confirmation(
                "",
                "the line cannot be parsed completely",
                "",
            ));
        }
    }

    /// Classifies a command with its variables expanded. Only a destructive verdict is kept,
    /// because a variable may have changed since.
    fn is_destructive_with_values(&mut self, simple: &Simple) -> bool {
        let Some(words) = self.values.expand_words(&simple.words) else {
            return false;
        };
        let mark = self.mark();
        self.classify_command(&Simple {
            words,
            ..simple.clone()
        });
        let is_destructive = self.worst_since(mark) == Some(Verdict::Destructive);
        if !is_destructive {
            self.parts.truncate(mark);
        }
        is_destructive
    }

    fn classify_command(&mut self, simple: &Simple) {
        self.classify_redirects(simple);
        let words = strip_syntax(&simple.words);
        let before = &simple.words[..simple.words.len() - words.len()];
        env_prefix::check_assignments(self, before);
        self.visited.push(Simple {
            words: words.to_vec(),
            ..simple.clone()
        });
        let mark = self.mark();
        self.classify_program(words, simple);
        if let Some(changing) = &mut self.changing {
            let parts = self.parts.iter().skip(mark);
            let changes: Vec<Part> = parts
                .filter(|part| part.tier > Tier::Observe)
                .cloned()
                .collect();
            if !changes.is_empty() {
                let words = words.to_vec();
                changing.push(ChangingCommand { words, changes });
            }
        }
    }

    /// Classifies a command without its assignments and redirections.
    fn classify_program(&mut self, words: &[Word], simple: &Simple) {
        let Some(first) = words.first() else { return };
        if is_dynamic_program(first) {
            self.classify_dynamic(words);
            return;
        }
        let name = base_name(&first.text);
        self.is_last_unknown = false;
        env_prefix::check_array_index(self, name, words);
        let input = simple.input.as_deref();
        self.parts
            .extend(input.and_then(|input| kubernetes::with_stdin(words, input)));
        if wrappers::unwrap(self, name, words, simple) {
            stdin::classify_wrapped_input(self, words, simple);
            self.parts
                .extend(approvals::of_wrapper(name, words, self.registry));
            return;
        }
        self.is_last_unknown = tool::is_unknown(name, words);
        let mut found = tool::classify(name, words, self.registry);
        if let Some(input) = &simple.input
            && let Some(interpreted) = stdin::interpreted(name, words, input)
            && (interpreted.verdict > found.verdict || found.matched.is_empty())
        {
            found = interpreted;
        }
        self.report(found);
    }

    /// Classifies a command whose program is only known at run time, by its arguments.
    fn classify_dynamic(&mut self, words: &[Word]) {
        let command = joined(words);
        let first = &words[0].text;
        let reason = "what is run is only known at run time";
        self.report(needs_confirmation(&command, reason, first));
        if let Some(found) = keywords::destructive_word(&words[1..])
            .or_else(|| keywords::destructive_fragment(first))
        {
            let reason = "an argument is a destructive verb";
            self.report(part(
                &command,
                Verdict::Destructive,
                Tier::Destroy,
                reason,
                found,
            ));
        }
    }

    /// A redirection to a file needs a confirmation; one to a device is destructive.
    fn classify_redirects(&mut self, simple: &Simple) {
        for item in simple.redirects.iter().filter(|item| item.writes) {
            let target = item.target.text.as_str();
            let shown = format!("> {target}");
            match target {
                "/dev/null" | "/dev/stdout" | "/dev/stderr" | "/dev/tty" => {}
                _ if target.starts_with("/dev/tcp/") || target.starts_with("/dev/udp/") => {
                    self.report(needs_confirmation(&shown, "opens a connection", target));
                }
                _ if target.starts_with("/dev/") || target == "/proc/sysrq-trigger" => {
                    let reason = "overwrites a device";
                    self.report(part(
                        &shown,
                        Verdict::Destructive,
                        Tier::Catastrophe,
                        reason,
                        target,
                    ));
                }
                _ => self.report(needs_confirmation(&shown, "writes to a file", target)),
            }
        }
    }
}

/// Whether the program name is a variable, a substitution or a brace expansion such as
/// `{rm,-rf,x}`.
fn is_dynamic_program(first: &Word) -> bool {
    let braces = first.text.starts_with('{') && first.text.contains(',');
    braces || (first.dynamic && !matches!(first.text.as_str(), "[" | "[["))
}

/// A command with all that it runs, such as the commands of `sh -c`.
pub(super) struct Unwrapped {
    /// In their order, each after its wrapper.
    pub commands: Vec<Simple>,
    pub parts: Vec<Part>,
}

pub(super) fn unwrap(command: &Simple) -> Unwrapped {
    let registry = Registry::default();
    let mut classifier = Classifier::new(&registry);
    classifier.classify_command(command);
    Unwrapped {
        commands: classifier.visited,
        parts: classifier.parts,
    }
}

/// Whether the catalog lacks the tool or the verb of a command.
pub(super) fn is_unknown(words: &[Word]) -> bool {
    let registry = Registry::default();
    let mut classifier = Classifier::new(&registry);
    classifier.classify_words(words);
    classifier.is_last_unknown
}
