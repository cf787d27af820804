//! Selects the few patterns that may match a text, with one search for the literals that they
//! require.
//!
//! A pattern is compiled only when a text contains all the literals that it needs, so most never
//! are.

use std::sync::OnceLock;

use aho_corasick::{AhoCorasick, AhoCorasickKind};
use regex_syntax::{
    ParserBuilder,
    hir::{Class, Hir, HirKind},
};
use rustc_hash::FxHashMap;

/// Minimum length of a literal. Shorter ones occur in nearly every line.
const MIN_LITERAL_LEN: usize = 3;

/// A prefilter over the patterns of all runbooks. The automaton is built on first use, so never
/// before the first frame is drawn.
#[derive(Debug, Default)]
pub(crate) struct Prefilter {
    patterns: Vec<String>,
    built: OnceLock<Option<LiteralIndex>>,
}

#[derive(Debug)]
struct LiteralIndex {
    literals: AhoCorasick,
    requirements: Vec<Requirement>,
    /// For each literal, the patterns that become worth checking when it occurs.
    triggered: Vec<Vec<usize>>,
    /// Patterns that require no literal.
    unconditional: Vec<usize>,
}

/// The literals that a text must contain for an expression to match it.
#[derive(Debug)]
enum Requirement {
    Nothing,
    Literal { id: usize, length: usize },
    All(Box<[Requirement]>),
    Any(Box<[Requirement]>),
}

impl Prefilter {
    pub(crate) const fn new(patterns: Vec<String>) -> Self {
        Self {
            patterns,
            built: OnceLock::new(),
        }
    }

    /// Builds the automaton, if it was not built yet.
    pub(crate) fn prepare(&self) {
        self.index();
    }

    fn index(&self) -> Option<&LiteralIndex> {
        let build = || LiteralIndex::new(&self.patterns);
        self.built.get_or_init(build).as_ref()
    }

    /// Returns the indices of the patterns that may match, in order.
    pub(crate) fn passing(&self, text: &str) -> Vec<usize> {
        let Some(built) = self.index() else {
            return (0..self.patterns.len()).collect();
        };
        // An automaton that ignores case itself takes much longer to build.
        let text = text.to_ascii_lowercase();
        let mut found = vec![false; built.triggered.len()];
        let mut passing = built.unconditional.clone();
        for literal in built.literals.find_overlapping_iter(&text) {
            let id = literal.pattern().as_usize();
            if !std::mem::replace(&mut found[id], true) {
                passing.extend(&built.triggered[id]);
            }
        }
        passing.sort_unstable();
        passing.dedup();
        passing.retain(|nth| built.requirements[*nth].is_met(&found));
        passing
    }
}

impl LiteralIndex {
    fn new(patterns: &[String]) -> Option<Self> {
        let mut literals = Literals::default();
        let requirements: Vec<Requirement> = patterns
            .iter()
            .map(|pattern| {
                let mut parser = ParserBuilder::new().unicode(false).utf8(false).build();
                // The search ignores case anyway, and the flag makes a class of each letter, which is slow.
                let parsed = parser.parse(pattern.trim_start_matches("(?i)"));
                parsed.map_or(Requirement::Nothing, |hir| literals.required_by(&hir))
            })
            .collect();
        let mut triggered = vec![Vec::new(); literals.all.len()];
        let mut unconditional = Vec::new();
        for (nth, requirement) in requirements.iter().enumerate() {
            match requirement.triggers() {
                Some((_, ids)) => ids.into_iter().for_each(|id| triggered[id].push(nth)),
                None => unconditional.push(nth),
            }
        }
        let literals = AhoCorasick::builder()
            .kind(Some(AhoCorasickKind::ContiguousNFA))
            .build(&literals.all)
            .ok()?;
        Some(Self {
            literals,
            requirements,
            triggered,
            unconditional,
        })
    }
}

impl Requirement {
    /// Whether the literals in a text are enough. `found` is indexed by their IDs.
    fn is_met(&self, found: &[bool]) -> bool {
        match self {
            Self::Nothing => true,
            Self::Literal { id, .. } => found[*id],
            Self::All(parts) => parts.iter().all(|part| part.is_met(found)),
            Self::Any(parts) => parts.iter().any(|part| part.is_met(found)),
        }
    }

    /// Returns a set of literals, as long as possible, of which every match contains one, and the
    /// length of the shortest.
    fn triggers(&self) -> Option<(usize, Vec<usize>)> {
        match self {
            Self::Nothing => None,
            Self::Literal { id, length } => Some((*length, vec![*id])),
            Self::All(parts) => {
                let choices = parts.iter().filter_map(Self::triggers);
                choices.max_by_key(|(shortest, _)| *shortest)
            }
            Self::Any(parts) => {
                parts
                    .iter()
                    .try_fold((usize::MAX, Vec::new()), |(shortest, mut ids), part| {
                        let (length, more) = part.triggers()?;
                        ids.extend(more);
                        Some((shortest.min(length), ids))
                    })
            }
        }
    }
}

/// The distinct literals of all patterns, in lower case.
#[derive(Default)]
struct Literals {
    all: Vec<Vec<u8>>,
    ids: FxHashMap<Vec<u8>, usize>,
}

impl Literals {
    fn required_by(&mut self, hir: &Hir) -> Requirement {
        match hir.kind() {
            HirKind::Literal(_) => self.sequence(std::slice::from_ref(hir)),
            HirKind::Concat(parts) => self.sequence(parts),
            HirKind::Alternation(parts) => {
                Requirement::Any(parts.iter().map(|part| self.required_by(part)).collect())
            }
            HirKind::Capture(group) => self.required_by(&group.sub),
            HirKind::Repetition(repeated) if repeated.min > 0 => self.required_by(&repeated.sub),
            _ => Requirement::Nothing,
        }
    }

    /// Joins adjacent letters into literals: `(?i)` makes each letter a class of its own.
    fn sequence(&mut self, parts: &[Hir]) -> Requirement {
        let mut all = Vec::new();
        let mut run = Vec::new();
        for part in parts {
            if let HirKind::Literal(literal) = part.kind() {
                for byte in &literal.0 {
                    if byte.is_ascii() {
                        run.push(byte.to_ascii_lowercase());
                    } else {
                        // The other case of a non-ASCII letter has different bytes.
                        all.extend(self.literal(&mut run));
                    }
                }
            } else if let Some(letter) = letter_in_either_case(part) {
                run.push(letter);
            } else {
                all.extend(self.literal(&mut run));
                match self.required_by(part) {
                    Requirement::Nothing => {}
                    inner => all.push(inner),
                }
            }
        }
        all.extend(self.literal(&mut run));
        match <[Requirement; 1]>::try_from(all) {
            Ok([only]) => only,
            Err(all) => Requirement::All(all.into()),
        }
    }

    /// Ends a run of letters.
    fn literal(&mut self, run: &mut Vec<u8>) -> Option<Requirement> {
        let bytes = std::mem::take(run);
        let length = bytes.len();
        if length < MIN_LITERAL_LEN {
            return None;
        }
        let id = *self.ids.entry(bytes).or_insert_with_key(|bytes| {
            self.all.push(bytes.clone());
            self.all.len() - 1
        });
        Some(Requirement::Literal { id, length })
    }
}

fn letter_in_either_case(hir: &Hir) -> Option<u8> {
    let HirKind::Class(Class::Bytes(class)) = hir.kind() else {
        return None;
    };
    let [upper, lower] = class.ranges() else {
        return None;
    };
    let single = upper.len() == 1 && lower.len() == 1;
    (single && upper.start().to_ascii_lowercase() == lower.start()).then(|| lower.start())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::insight::diagnosis::bundled_runbooks;

    fn passing(patterns: &[&str], text: &str) -> Vec<usize> {
        Prefilter::new(patterns.iter().map(|text| (*text).to_owned()).collect()).passing(text)
    }

    #[test]
    fn a_pattern_passes_only_with_all_its_literals() {
        let patterns = ["no such host", "(?i)REFUSED", "dial.*(timeout|reset)"];
        assert_eq!(passing(&patterns, "dial: no such host, Refused"), [0, 1]);
        assert_eq!(passing(&patterns, "dial tcp: reset"), [2]);
        assert!(passing(&patterns, "timeout").is_empty());
    }

    #[test]
    fn a_pattern_without_literals_always_passes() {
        let patterns = ["plain", r"\p{Greek}+", ".+", "word|a"];
        assert_eq!(passing(&patterns, "nothing"), [1, 2, 3]);
    }

    #[test]
    fn no_bundled_pattern_that_matches_is_filtered_out() {
        let runbooks = bundled_runbooks().unwrap();
        let patterns: Vec<_> = runbooks
            .iter()
            .flat_map(|runbook| &runbook.patterns)
            .collect();
        let texts = patterns
            .iter()
            .map(|pattern| pattern.text.text().to_owned());
        let prefilter = Prefilter::new(texts.collect());
        let table = include_str!("../../../../tests/fixtures/signals/signals.tsv");
        for text in table.lines().filter_map(|line| line.splitn(4, '\t').nth(3)) {
            let passing = prefilter.passing(text);
            for (nth, pattern) in patterns.iter().enumerate() {
                let matches = pattern.text.get().unwrap().is_match(text);
                assert!(!matches || passing.contains(&nth), "{nth}: {text}");
            }
        }
    }
}
