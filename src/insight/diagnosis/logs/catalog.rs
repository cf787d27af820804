//! Lists the templates of a log for a reader, and assigns further lines to them.

use std::cmp::Reverse;

use rustc_hash::FxHashMap;

use super::{
    lines::{Log, shape_hash},
    template::{Keys, Templates, VARIABLE, is_variable},
};
use crate::domain::CompactSort;

/// Maximum number of lines that are compared to find the constant words of a template.
const MAX_SAMPLES: usize = 16;

/// One template of a log.
#[derive(Debug)]
pub(crate) struct Listed {
    /// Its identity within the catalog.
    pub id: usize,
    pub count: usize,
    /// The index of its last line among all lines, including blank ones.
    pub last: usize,
    /// Its text, with `<*>` for each run of variable words.
    pub pattern: String,
}

/// The templates of a log. It does not borrow the log.
#[derive(Debug)]
pub(crate) struct Catalog {
    /// The most frequent templates, in descending order.
    pub listed: Vec<Listed>,
    /// Number of all templates.
    pub total: usize,
    of_shape: FxHashMap<u64, usize>,
    keys: Keys,
    /// The ID under which a template is listed, if another one has the same pattern.
    merged: FxHashMap<usize, usize>,
}

impl Catalog {
    /// Groups the lines of a text and lists at most `limit` templates. `display` returns a line as
    /// the reader sees it.
    pub(crate) fn of(text: &str, limit: usize, display: &dyn Fn(&str) -> String) -> Self {
        let log = Log::new(text, &[]);
        let templates = Templates::of(&log);
        let mut of_shape = FxHashMap::default();
        let mut variants = vec![Vec::new(); templates.all.len()];
        for shape in &log.shapes {
            let id = templates.index_at(shape.first);
            let text = log.lines[shape.first].text;
            of_shape.entry(shape_hash(text)).or_insert(id);
            variants[id].push(text);
        }
        let mut ranks: Vec<_> = templates
            .all
            .iter()
            .enumerate()
            .map(|(id, template)| (Reverse(template.count), id))
            .collect();
        ranks.sort_unstable();
        let listed = ranks.into_iter().take(limit).map(|(Reverse(count), id)| {
            let last = &log.lines[templates.all[id].last];
            let step = variants[id].len().div_ceil(MAX_SAMPLES).max(1);
            let samples = variants[id].iter().step_by(step).map(|text| display(text));
            let samples: Vec<String> = samples.collect();
            Listed {
                id,
                count,
                last: last.number - 1,
                pattern: pattern(&display(last.text), &samples, log.shapes[last.shape].status),
            }
        });
        let (listed, merged) = merge(listed);
        Self {
            listed,
            total: templates.all.len() - merged.len(),
            merged,
            of_shape,
            keys: templates.keys,
        }
    }

    /// Returns the ID of a line's template. The line need not be one of those that were grouped.
    pub(crate) fn id_of(&self, line: &str) -> Option<usize> {
        let known = self.of_shape.get(&shape_hash(line)).copied();
        let id = known.or_else(|| self.keys.index_of(line))?;
        Some(self.merged.get(&id).copied().unwrap_or(id))
    }
}

/// Joins the templates that a reader could not tell apart. The diagnosis separates, for example, a
/// count of 0 from other counts. Also returns the new ID of each template that was joined to another.
fn merge(templates: impl Iterator<Item = Listed>) -> (Vec<Listed>, FxHashMap<usize, usize>) {
    let mut listed = Vec::<Listed>::new();
    let mut merged = FxHashMap::default();
    for template in templates {
        match listed
            .iter_mut()
            .find(|known| known.pattern == template.pattern)
        {
            Some(same) => {
                same.count += template.count;
                same.last = same.last.max(template.last);
                merged.insert(template.id, same.id);
            }
            None => listed.push(template),
        }
    }
    listed.compact_sort_by_key(|template| Reverse(template.count));
    (listed, merged)
}

/// Keeps the words of a line that all samples share, the names of fields and the class of a failed
/// request's status.
fn pattern(line: &str, samples: &[String], status: Option<u16>) -> String {
    let status = status
        .filter(|code| *code >= 400)
        .map(|code| code.to_string());
    let mut samples: Vec<_> = samples.iter().map(|text| text.split_whitespace()).collect();
    let words = line.split_whitespace().map(|word| {
        let others: Vec<Option<&str>> = samples.iter_mut().map(Iterator::next).collect();
        let field = word.split_inclusive('=').next().filter(|name| {
            let is_shared =
                |other: &Option<&str>| other.is_some_and(|other| other.starts_with(name));
            name.ends_with('=') && !is_variable(name) && others.iter().all(is_shared)
        });
        let (name, value) = word.split_at(field.map_or(0, str::len));
        if status.as_deref() == Some(value) {
            format!("{name}{}xx", &value[..1])
        } else if !is_variable(word) && others.iter().all(|other| *other == Some(word)) {
            word.to_owned()
        } else {
            format!("{name}{VARIABLE}")
        }
    });
    let mut words: Vec<String> = words.collect();
    words.dedup_by(|a, b| *a == VARIABLE && *b == VARIABLE);
    words.join(" ")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn templates_are_ranked_and_a_new_variant_joins_its_template() {
        let mails =
            ["ann", "bob", "cy", "di", "ann"].map(|to| format!("cannot send mail to {to}\n"));
        let text = format!("job done took=3s\n\n{}", mails.concat());
        let catalog = Catalog::of(&text, 9, &str::to_owned);
        let listed = catalog.listed.iter();
        let listed: Vec<_> = listed
            .map(|template| (template.count, template.last, &*template.pattern))
            .collect();
        let expected = [
            (5, 6, "cannot send mail to <*>"),
            (1, 0, "job done took=<*>"),
        ];
        assert_eq!(listed, expected);
        let mail = Some(catalog.listed[0].id);
        assert_eq!(catalog.id_of("cannot send mail to zoe"), mail);
        assert_eq!(catalog.id_of("the disk is full"), None);
    }

    #[test]
    fn templates_with_the_same_pattern_are_listed_once() {
        let text: String = (0..5).map(|n| format!("job {n} finished\n")).collect();
        let catalog = Catalog::of(&text, 9, &str::to_owned);
        assert_eq!((catalog.total, catalog.listed[0].count), (1, 5));
        assert_eq!(catalog.id_of("job 0 finished"), Some(catalog.listed[0].id));
    }
}
