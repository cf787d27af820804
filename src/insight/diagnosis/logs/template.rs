//! Groups the lines of a log into templates: lines that differ only in their variable parts.

use std::hash::{BuildHasher, Hash};

use rustc_hash::{FxBuildHasher, FxHashMap, FxHashSet};

use crate::insight::diagnosis::logs::{
    line::Role,
    lines::{self, Log, Shape},
    outcome::Outcome,
};

/// Stands for a variable part in a pattern.
pub(super) const VARIABLE: &str = "<*>";
/// A word without digits is variable if this many lines differ in it and agree in the rest.
const MIN_VARIANTS: usize = 4;
/// Maximum number of such words in a line.
const MAX_VARIABLE_WORDS: usize = 2;
/// The words of a date.
const CALENDAR: [&str; 19] = [
    "Mon", "Tue", "Wed", "Thu", "Fri", "Sat", "Sun", "Jan", "Feb", "Mar", "Apr", "May", "Jun",
    "Jul", "Aug", "Sep", "Oct", "Nov", "Dec",
];

/// The lines of a log that say the same. [`Log::time`] gives the times of the first and the last.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Template {
    pub role: Role,
    pub outcome: Outcome,
    /// Whether its lines are from an access log. Those are grouped by the class of their status.
    pub is_request: bool,
    pub count: usize,
    /// The index of its first line in [`Log::lines`].
    pub first: usize,
    /// The index of its last line.
    pub last: usize,
}

/// The templates of a log.
#[derive(Debug)]
pub(crate) struct Templates<'l> {
    pub log: &'l Log<'l>,
    /// In the order of their first lines.
    pub all: Vec<Template>,
    /// The index of each shape's template.
    of_shape: Vec<usize>,
    pub(super) keys: Keys,
}

/// What decided the template of each shape.
#[derive(Debug)]
pub(super) struct Keys {
    uses: FxHashMap<u64, usize>,
    known: FxHashMap<u64, usize>,
}

impl Keys {
    /// Returns the index of the template that a further line belongs to, if it is a known one.
    pub(super) fn index_of(&self, line: &str) -> Option<usize> {
        let log = Log::new(line, &[]);
        let text = log.lines.first()?.text;
        let shape = log.shapes.first()?;
        let words = Words::of(text, shape, Outcome::of(text, shape.role, shape.status));
        self.known.get(&words.key(&self.uses)).copied()
    }
}

/// The words of a shape, hashed; 0 for a variable one.
struct Words {
    /// The hash of what all lines of a template must share besides their constant words.
    group: u64,
    words: Vec<u64>,
}

impl<'l> Templates<'l> {
    /// Groups the lines of a log.
    pub(crate) fn of(log: &'l Log<'l>) -> Self {
        let text = |shape: &Shape| log.lines[shape.first].text;
        let judge = |shape: &Shape| Outcome::of(text(shape), shape.role, shape.status);
        let outcomes: Vec<Outcome> = log.shapes.iter().map(judge).collect();
        let shapes = || log.shapes.iter().zip(&outcomes);
        let split = shapes().map(|(shape, outcome)| Words::of(text(shape), shape, *outcome));
        let split: Vec<Words> = split.collect();
        let uses = uses(&split);
        let mut known: FxHashMap<u64, usize> = FxHashMap::default();
        let mut all = Vec::new();
        let mut of_shape = Vec::with_capacity(split.len());
        for ((shape, outcome), words) in shapes().zip(split) {
            let index = *known.entry(words.key(&uses)).or_insert_with(|| {
                all.push(Template {
                    role: shape.role,
                    outcome: *outcome,
                    is_request: shape.status.is_some(),
                    count: 0,
                    first: shape.first,
                    last: shape.last,
                });
                all.len() - 1
            });
            let template = &mut all[index];
            template.count += shape.count;
            template.last = template.last.max(shape.last);
            of_shape.push(index);
        }
        Self {
            log,
            all,
            of_shape,
            keys: Keys { uses, known },
        }
    }

    /// Returns the index of a line's template.
    pub(crate) fn index_at(&self, line: usize) -> usize {
        self.of_shape[self.log.lines[line].shape]
    }

    /// Returns the template of a line.
    pub(crate) fn at(&self, line: usize) -> &Template {
        &self.all[self.index_at(line)]
    }

    /// Returns the text of a template, with `<*>` for each run of variable words.
    pub(crate) fn pattern(&self, template: &Template) -> String {
        let [first, last] = [template.first, template.last].map(|at| &self.log.lines[at]);
        let status = self.log.shapes[last.shape]
            .status
            .map(|code| code.to_string());
        let mut earlier = first.text.split_whitespace();
        let words = last.text.split_whitespace().map(|word| {
            let is_constant = earlier.next() == Some(word) && !is_variable(word);
            if is_constant || status.as_deref() == Some(word) {
                word
            } else {
                VARIABLE
            }
        });
        let mut words: Vec<&str> = words.collect();
        words.dedup_by(|a, b| *a == VARIABLE && *b == VARIABLE);
        words.join(" ")
    }
}

impl Words {
    fn of(text: &str, shape: &Shape, outcome: Outcome) -> Self {
        let words: Vec<u64> = if shape.status.is_some() {
            Vec::new()
        } else {
            text.split([' ', '\t', ',', '"'])
                .filter(|word| !word.is_empty())
                .map(|word| if is_variable(word) { 0 } else { hash(word) })
                .collect()
        };
        let class = shape.status.map(|status| status / 100);
        let target = (outcome == Outcome::Failure).then(|| lines::dialed(text));
        let group = hash((shape.role as u8, outcome, class, target, words.len()));
        Self { group, words }
    }

    /// Returns a hash for each constant word, which includes its place.
    fn places(&self) -> impl Iterator<Item = (usize, u64)> {
        let words = self.words.iter().enumerate();
        let constant = words.filter(|(_, word)| **word != 0);
        constant.map(|(at, word)| (at, hash((self.group, at, word))))
    }

    /// Hashes the words, without a few rare ones among common ones, such as a user's or a file's name.
    fn key(mut self, uses: &FxHashMap<u64, usize>) -> u64 {
        let is_rare = |place: &u64| uses.get(place).is_none_or(|uses| *uses < MIN_VARIANTS);
        let rare = self.places().filter(|(_, place)| is_rare(place));
        let rare: Vec<usize> = rare.map(|(at, _)| at).collect();
        // Two rare words in a row are another message.
        let is_apart = rare.windows(2).all(|pair| pair[1] - pair[0] > 1);
        if rare.len() <= MAX_VARIABLE_WORDS && is_apart && self.places().count() > 2 * rare.len() {
            for at in rare {
                self.words[at] = 0;
            }
        }
        hash((self.group, self.words))
    }
}

/// Counts the different lines that have each word in each place.
fn uses(all: &[Words]) -> FxHashMap<u64, usize> {
    let mut seen = FxHashSet::default();
    let distinct = all
        .iter()
        .filter(|words| seen.insert(hash((words.group, &words.words))));
    let mut uses = FxHashMap::default();
    for (_, place) in distinct.flat_map(Words::places) {
        *uses.entry(place).or_default() += 1;
    }
    uses
}

pub(super) fn is_variable(word: &str) -> bool {
    word.bytes().any(|byte| byte.is_ascii_digit()) || word.len() == 3 && CALENDAR.contains(&word)
}

fn hash(value: impl Hash) -> u64 {
    FxBuildHasher.hash_one(value)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn patterns(text: &str) -> Vec<(String, usize)> {
        let log = Log::new(text, &[]);
        let templates = Templates::of(&log);
        let all = templates.all.iter();
        all.map(|template| (templates.pattern(template), template.count))
            .collect()
    }

    #[test]
    fn numbers_and_names_are_masked() {
        let text: String = (400..)
            .zip(["ann", "bob", "cy", "di", "ed"])
            .map(|(n, user)| format!("10:00 job {n} done\n10:00 cannot send mail to {user}\n"))
            .collect();
        let expected = [("<*> job <*> done", 5), ("<*> cannot send mail to <*>", 5)];
        assert_eq!(
            patterns(&text),
            expected.map(|(text, count)| (text.into(), count))
        );
    }

    #[test]
    fn a_few_similar_errors_stay_apart() {
        let text = "cannot reach db\ncannot reach cache\n".repeat(9);
        assert_eq!(patterns(&text).len(), 2);
    }

    #[test]
    fn requests_are_grouped_by_the_class_of_their_status() {
        let text = "GET /a 200\nGET /b 500\nPOST /c 201\nGET /d 502\n";
        let counts: Vec<usize> = patterns(text).iter().map(|(_, count)| *count).collect();
        assert_eq!(counts, [2, 2]);
    }
}
