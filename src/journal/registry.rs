//! The registry of approved commands: a plain text file with one pattern per line. `*` matches any
//! text, a leading `?` marks a command that always needs confirmation, and a trailing comment
//! records the date and reason.

use std::{fmt, io, path::Path};

use crate::{
    domain::Kind,
    text::{clean_whole, glob_matches},
    text_file,
};

/// The result of looking up a command in the registry.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Approval {
    /// A pattern with `*`, or an identical entry, approves the command.
    Approved,
    /// An entry without `*` matches the first words of the command.
    Exact,
    /// The command always needs confirmation.
    Pending,
}

/// One entry.
#[derive(Clone, Debug, PartialEq, Eq)]
struct Entry {
    pattern: String,
    words: Vec<String>,
    pending: bool,
}

impl Entry {
    /// Whether the entry is a blanket approval (`TOOL *`) of a tool other than `name`. Such an
    /// approval does not extend to equivalent tools.
    fn is_of_another_tool(&self, name: &str) -> bool {
        self.pattern
            .strip_suffix(" *")
            .is_some_and(|tool| !tool.contains(' ') && tool != name)
    }
}

/// A line that is not a valid entry.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Malformed {
    /// Line number, from 1.
    pub line: usize,
    /// The reason why it is invalid.
    pub why: &'static str,
    /// Whether it is meant to limit the approvals.
    pending: bool,
}

impl fmt::Display for Malformed {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        let effect = if self.pending {
            "no command is approved until you correct this `?` line"
        } else {
            "the line approves nothing"
        };
        write!(out, "{}: {}; {effect}", self.line, self.why)
    }
}

/// A list of approved commands.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Registry {
    entries: Vec<Entry>,
    malformed: Vec<Malformed>,
}

const SEED_LAB: &str = include_str!("../../assets/registry/seed-lab.txt");
const NEUTRAL: &str = include_str!("../../assets/registry/neutral.txt");

impl Registry {
    /// Parses a registry. In a section whose comment says that approval is pending, every entry is
    /// pending even without the `?`.
    pub fn parse(text: &str) -> Self {
        let mut list = Self::default();
        let mut pending_section = false;
        for (at, line) in text.lines().map(str::trim).enumerate() {
            if line.starts_with('#') || line.starts_with("**") {
                let lower = line.to_lowercase();
                if lower.contains("pending approval") || lower.contains("ask before using") {
                    pending_section = true;
                } else if lower.contains("approved commands") {
                    pending_section = false;
                }
            } else if !line.is_empty() && !line.starts_with("```") {
                let pending = pending_section || has_question_mark(line);
                match parse_entry(line.trim_start_matches('?'), pending) {
                    Ok(entry) => list.entries.push(entry),
                    Err(reason) => list.malformed.push(Malformed {
                        line: at + 1,
                        why: reason,
                        pending,
                    }),
                }
            }
        }
        list
    }

    /// Returns the invalid lines. They approve nothing.
    pub fn malformed(&self) -> &[Malformed] {
        &self.malformed
    }

    /// Returns the bundled registry that a profile names: `seed-lab`, `neutral` or `none`.
    pub fn bundled(name: &str) -> Self {
        match name {
            "seed-lab" => Self::parse(SEED_LAB),
            "none" => Self::default(),
            _ => Self::parse(NEUTRAL),
        }
    }

    /// Appends the entries of another registry.
    #[must_use]
    pub fn and(mut self, other: Self) -> Self {
        self.entries.extend(other.entries);
        self.malformed.extend(other.malformed);
        self
    }

    /// Reads a registry from a file. A missing file gives an empty registry.
    ///
    /// # Errors
    /// When the file cannot be read.
    pub fn read(path: &Path) -> io::Result<Self> {
        match text_file::read(path) {
            Ok(text) => Ok(Self::parse(&text)),
            Err(err) if err.kind() == io::ErrorKind::NotFound => Ok(Self::default()),
            Err(err) => Err(err),
        }
    }

    /// Appends an entry that the user approved, with date and reason. Existing lines are not
    /// changed.
    ///
    /// # Errors
    /// When the pattern is invalid, or the file cannot be written.
    pub fn append(path: &Path, pattern: &str, date: &str, reason: &str) -> io::Result<()> {
        parse_entry(pattern, false)
            .map_err(|message| io::Error::new(io::ErrorKind::InvalidInput, message))?;
        if let Some(folder) = path.parent() {
            std::fs::create_dir_all(folder)?;
        }
        let one_line = |text: &str| text.replace(['\n', '\r'], " ");
        let line = format!(
            "{}  # Added {date} - {}\n",
            one_line(pattern),
            one_line(reason)
        );
        super::append::append_lines(path, &line)
    }

    /// Looks up a command. `name` is the tool's base name, `words` is the command line, and
    /// `values` are the tool's flags that take a value. Flags before the verb are ignored. Pending
    /// entries take precedence.
    pub fn look_up(
        &self,
        name: &str,
        words: &[&str],
        values: &[String],
    ) -> Option<(Approval, String)> {
        let (pending, approving): (Vec<&Entry>, Vec<&Entry>) =
            self.entries.iter().partition(|entry| entry.pending);
        let arguments = positional(name, words, values);
        if let Some(entry) = pending.iter().find(|entry| limits(entry, &arguments)) {
            return Some((Approval::Pending, entry.pattern.clone()));
        }
        // It is not known which approval that line limits.
        if self.malformed.iter().any(|line| line.pending) {
            return None;
        }
        let normalized = verb_first(name, words, values);
        let approvals = approving
            .into_iter()
            .filter(|entry| !entry.is_of_another_tool(name))
            .filter_map(|entry| approves(entry, &normalized));
        approvals.min_by_key(|(approval, _)| *approval == Approval::Exact)
    }
}

/// Tools that take the same commands. An entry for one applies to all of them.
const EQUIVALENT_TOOLS: [&str; 4] = ["kubectl", "k", "kubecolor", "oc"];

/// Returns the canonical name under which a tool is compared.
fn common_name(name: &str) -> &str {
    if EQUIVALENT_TOOLS.contains(&name) {
        "oc"
    } else {
        name
    }
}

/// Whether a question mark precedes the tool, perhaps after a bullet or an invisible character.
fn has_question_mark(line: &str) -> bool {
    let mut before = line.chars().take_while(|c| !c.is_alphanumeric());
    before.any(|c| matches!(c, '?' | '？'))
}

/// Parses one line without its `?`. A comment starts at a `#` that follows a space.
fn parse_entry(line: &str, pending: bool) -> Result<Entry, &'static str> {
    let before_comment = line.split(" #").next().unwrap_or(line);
    let pattern = &Vec::from_iter(before_comment.split_whitespace()).join(" ");
    if pattern.is_empty() {
        return Err("the pattern is empty");
    }
    if pattern.starts_with('*') || has_question_mark(pattern) {
        return Err("a pattern must begin with the name of a tool");
    }
    if clean_whole(pattern) != *pattern {
        return Err("the pattern contains control characters or invisible ones");
    }
    if pattern.contains([';', '|', '&', '<', '>', '`']) || pattern.contains("$(") {
        return Err(
            "a pattern must be a single command: each command of a line is checked separately",
        );
    }
    let mut words: Vec<String> = pattern.split_whitespace().map(str::to_owned).collect();
    if let Some(first) = words.first_mut() {
        *first = common_name(first).to_owned();
    }
    Ok(Entry {
        pattern: pattern.into(),
        words,
        pending,
    })
}

/// Returns the command's words without the flags that precede the verb.
fn verb_first<'w>(name: &'w str, words: &[&'w str], values: &[String]) -> Vec<&'w str> {
    let mut out = vec![common_name(name)];
    let mut rest = words.iter().skip(1).copied().peekable();
    while let Some(word) = rest.peek().copied() {
        if !word.starts_with('-') || name == "ls" {
            break;
        }
        rest.next();
        if values.iter().any(|flag| flag == word) {
            rest.next();
        }
    }
    out.extend(rest);
    out
}

/// Returns the tool and its arguments, without flags and their values.
fn positional<'w>(name: &'w str, words: &[&'w str], values: &[String]) -> Vec<&'w str> {
    let mut found = vec![common_name(name)];
    let mut rest = words.iter().skip(1);
    while let Some(word) = rest.next() {
        if values.iter().any(|flag| flag == word) {
            rest.next();
        } else if !word.starts_with('-') {
            found.push(word);
        }
    }
    found
}

/// Whether a `?` line covers a command. It counts up to its first flag or `*`, so that `? oc apply -f *`
/// covers every `oc apply`.
fn limits(entry: &Entry, arguments: &[&str]) -> bool {
    // `node/a` is `node a`
    let wanted = entry.words.iter().flat_map(|word| word.split('/'));
    let mut wanted = wanted.take_while(|word| !word.starts_with('-') && *word != "*");
    let mut given = arguments.iter().flat_map(|word| word.split('/'));
    wanted.all(|pattern| {
        let kind = Kind::typed(pattern);
        let is_same =
            |word| glob_matches(pattern, word) || kind.is_some() && Kind::typed(word) == kind;
        given
            .next()
            .is_some_and(|list| list.split(',').any(is_same))
    })
}

fn approves(entry: &Entry, words: &[&str]) -> Option<(Approval, String)> {
    let pattern = entry.words.join(" ");
    if pattern.contains('*') {
        let text = words.join(" ");
        // `oc get *` also matches a bare `oc get`.
        let alone = pattern.strip_suffix(" *").is_some_and(|head| head == text);
        (alone || glob_matches(&pattern, &text))
            .then(|| (Approval::Approved, entry.pattern.clone()))
    } else if entry
        .words
        .iter()
        .map(String::as_str)
        .eq(words.iter().copied())
    {
        Some((Approval::Approved, entry.pattern.clone()))
    } else {
        let same =
            entry.words.len() <= words.len() && entry.words.iter().zip(words).all(|(a, b)| a == b);
        same.then(|| (Approval::Exact, entry.pattern.clone()))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn pending_wins_over_a_star() {
        let list = Registry::bundled("seed-lab");
        let none: &[String] = &[];
        let approval = |line: &str| {
            let words: Vec<&str> = line.split(' ').collect();
            list.look_up(words[0], &words, none).map(|(kind, _)| kind)
        };
        assert_eq!(approval("oc apply -f x.yaml"), Some(Approval::Pending));
        assert_eq!(
            approval("oc apply --filename x.yaml"),
            Some(Approval::Pending)
        );
        assert_eq!(approval("oc scale deploy/x"), Some(Approval::Approved));
        assert_eq!(approval("git push origin main"), Some(Approval::Exact));
        assert_eq!(approval("helm upgrade x y"), None);
    }

    #[test]
    fn tools_that_take_the_same_commands_have_one_rule() {
        let list = Registry::parse("kubectl rollout *\noc *\n? oc patch *\n? kubectl edit *");
        let approval = |line: &str| {
            let words: Vec<&str> = line.split(' ').collect();
            list.look_up(words[0], &words, &[]).map(|(kind, _)| kind)
        };
        for tool in ["oc", "kubectl", "k"] {
            let tool_approval = |rest: &str| approval(&format!("{tool} {rest}"));
            assert_eq!(
                tool_approval("patch deploy/x -p {}"),
                Some(Approval::Pending),
                "{tool}"
            );
            assert_eq!(
                tool_approval("edit deploy/x"),
                Some(Approval::Pending),
                "{tool}"
            );
            assert_eq!(
                tool_approval("rollout restart deploy/x"),
                Some(Approval::Approved)
            );
        }
        // A blanket approval applies to that tool only.
        assert_eq!(approval("oc scale deploy/x"), Some(Approval::Approved));
        assert_eq!(approval("kubectl scale deploy/x"), None);
    }

    #[test]
    fn malformed_lines_are_reported_and_approve_nothing() {
        let list = Registry::parse("oc get *\n\n*\n? \n?oc edit *\noc get x | sh\n# a note\ngh *");
        let lines: Vec<usize> = list
            .malformed()
            .iter()
            .map(|malformed| malformed.line)
            .collect();
        assert_eq!(lines, [3, 4, 6]);
        assert_eq!(list.entries.len(), 3);
        for bundled in ["seed-lab", "neutral"] {
            assert_eq!(Registry::bundled(bundled).malformed(), []);
        }
        let folder = tempfile::tempdir().unwrap();
        let file = folder.path().join("approved.txt");
        assert!(Registry::append(&file, "* delete", "2026-02-03", "no").is_err());
        assert!(!file.exists());
    }

    fn approval(list: &str, line: &str) -> Option<Approval> {
        let words: Vec<&str> = line.split(' ').collect();
        let found = Registry::parse(list).look_up(words[0], &words, &["-n".into()]);
        found.map(|(approval, _)| approval)
    }

    #[test]
    fn a_question_mark_wins_however_the_line_and_the_command_are_spelled() {
        for limit in [
            "? oc label node *",
            "?oc label node *",
            "?\u{a0}oc label node *",
            "?\toc label nodes",
            "? oc label no*",
            "? kubectl label node/*",
            "? oc label node --overwrite *",
        ] {
            let list = format!("oc label *\n{limit}");
            for line in [
                "oc label node a b=c",
                "oc label --overwrite -n x nodes a b=c",
                "oc label no/a b=c",
                "oc label pod,node a b=c",
            ] {
                assert_eq!(
                    approval(&list, line),
                    Some(Approval::Pending),
                    "{limit}: {line}"
                );
            }
            assert_eq!(
                approval(&list, "oc label pod a b=c"),
                Some(Approval::Approved),
                "{limit}"
            );
        }
    }

    #[test]
    fn a_question_mark_that_cannot_be_read_suspends_every_approval() {
        for limit in [
            "?",
            "? * node *",
            "? oc label node * | tee",
            "- ? oc label node *",
            "\u{200b}? oc label node *",
            "？ oc label node *",
            "? oc label\u{200b} node *",
        ] {
            let list = format!("oc label *\n{limit}");
            assert_eq!(approval(&list, "oc label node a b=c"), None, "{limit}");
            let said = Registry::parse(&list).malformed()[0].to_string();
            assert!(
                said.starts_with("2: ") && said.contains("no command is approved"),
                "{said}"
            );
        }
    }

    #[test]
    fn the_file_is_read_and_extended_as_it_was_saved() {
        let folder = tempfile::tempdir().unwrap();
        let file = folder.path().join("approved.txt");
        let text = "\u{feff}? oc label node *\r\noc label *";
        let wide = |text: &str| Vec::from_iter(text.encode_utf16().flat_map(u16::to_le_bytes));
        let extended = format!("{text}\r\ngh *  # Added 2026-02-03 - why\r\n");
        for (saved, expected) in [
            (text.as_bytes().to_vec(), extended.as_bytes().to_vec()),
            (wide(text), wide(&extended)),
        ] {
            std::fs::write(&file, saved).unwrap();
            Registry::append(&file, "gh *", "2026-02-03", "why").unwrap();
            assert_eq!(std::fs::read(&file).unwrap(), expected);
            let list = Registry::parse("? oc label node *\noc label *\ngh *");
            assert_eq!(Registry::read(&file).unwrap(), list);
        }
    }

    #[test]
    fn a_file_that_cannot_be_decoded_approves_nothing_and_is_not_extended() {
        let folder = tempfile::tempdir().unwrap();
        let file = folder.path().join("approved.txt");
        for saved in [
            &b"gh *\n? gh repo * # Zo\xeb"[..],
            b"\n\0?\0 \0g\0h\0",
            b"\xff\xfe\n\0?",
        ] {
            std::fs::write(&file, saved).unwrap();
            let appended = Registry::append(&file, "oc *", "2026-02-03", "why");
            for error in [Registry::read(&file).unwrap_err(), appended.unwrap_err()] {
                assert!(error.to_string().starts_with("line 2: "), "{error}");
            }
            assert_eq!(std::fs::read(&file).unwrap(), saved);
        }
    }

    #[test]
    fn append_records_date_and_reason_and_keeps_existing_lines() {
        let folder = tempfile::tempdir().unwrap();
        let file = folder.path().join("approved.txt");
        std::fs::write(&file, "oc get *").unwrap();
        Registry::append(
            &file,
            "tkn pipeline *",
            "2026-02-03",
            "allowed for\nthe build day",
        )
        .unwrap();
        let text = std::fs::read_to_string(&file).unwrap();
        assert_eq!(
            text,
            "oc get *\ntkn pipeline *  # Added 2026-02-03 - allowed for the build day\n"
        );
        assert_eq!(Registry::read(&file).unwrap().entries.len(), 2);
    }
}
