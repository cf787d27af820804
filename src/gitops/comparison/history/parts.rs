//! Cuts two versions of a file into parts, each of which can be taken from either version.
//!
//! A manifest is one part. In other text, such as a kustomization or a chart's values, a part is one key or item.

use std::collections::HashSet;

use similar::{Algorithm, DiffTag, capture_diff_slices};

use crate::{
    domain::{ObjectRef, declared::manifest::object_of},
    gitops::repository::draft::line_end,
    text::indentation,
    yaml,
};

const SEPARATOR: &str = "---";

#[derive(Clone, Debug, Default)]
pub(super) struct Part {
    pub earlier: String,
    pub current: String,
    /// The object, if the part is its whole manifest.
    pub object: Option<ObjectRef>,
    pub is_restored: bool,
}

impl Part {
    fn new(earlier: &[&str], current: &[&str]) -> Self {
        Self {
            earlier: earlier.concat(),
            current: current.concat(),
            ..Self::default()
        }
    }

    pub(super) fn differs(&self) -> bool {
        self.earlier != self.current
    }

    /// Whether two parts from the same earlier version of a file change the same thing.
    pub(super) fn is_like(&self, other: &Self) -> bool {
        let is_same = |own: &str, other: &str| !own.is_empty() && own == other;
        other.differs()
            && (self.object.is_some() && self.object == other.object
                || is_same(&self.earlier, &other.earlier)
                || is_same(&self.current, &other.current))
    }
}

/// What two versions of a file are aligned by.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
enum Anchor<'a> {
    Object(ObjectRef),
    Text(&'a str),
}

pub(super) struct FileParts {
    pub parts: Vec<Part>,
    earlier: String,
    current: String,
}

/// Every document gets a separator and every line an end, so that they can move.
fn documents(text: &str) -> Vec<String> {
    let first = (!text.is_empty() && !text.starts_with(SEPARATOR)).then_some(SEPARATOR);
    let lines: Vec<&str> = first.into_iter().chain(text.lines()).collect();
    let documents = lines.chunk_by(|_, next| !next.starts_with(SEPARATOR));
    documents.map(|lines| lines.join("\n") + "\n").collect()
}

fn declared_in(document: &str) -> Option<ObjectRef> {
    let object = object_of(yaml::edit::documents(document).ok()?.first()?);
    let is_manifest =
        !object.key.name.is_empty() && !["", "Kustomization", "Component"].contains(&&*object.kind);
    is_manifest.then_some(object)
}

/// Returns the manifests and all other lines. A document that the other version has too is not parsed.
fn pieces<'a>(documents: &'a [String], others: &[String]) -> (Vec<Anchor<'a>>, Vec<&'a str>) {
    let others: HashSet<&String> = others.iter().collect();
    let pieces = documents.iter().flat_map(|document| {
        if others.contains(document) {
            return vec![(Anchor::Text(document), &**document)];
        }
        match declared_in(document) {
            Some(object) => vec![(Anchor::Object(object), &**document)],
            None => Vec::from_iter(lines(document).map(|line| (Anchor::Text(line), line))),
        }
    });
    pieces.unzip()
}

fn lines(text: &str) -> impl Iterator<Item = &str> {
    text.split_inclusive('\n')
}

fn is_item(line: &str) -> bool {
    line.trim_start().starts_with("- ")
}

/// Splits off the first manifest, or the first key or item with all that is below it.
fn first_entry<'a, 'b>(pieces: &'a [&'b str]) -> (&'a [&'b str], &'a [&'b str]) {
    let [first, rest @ ..] = pieces else {
        return (&[], &[]);
    };
    let depth = indentation(first).len();
    let is_below = |next: &&&str| {
        let own = indentation(next).len();
        own > depth || own == depth && is_item(next) && !is_item(first) && first.ends_with(":\n")
    };
    pieces.split_at(1 + rest.iter().take_while(is_below).count())
}

/// Returns the key of the first line.
fn key<'a>(pieces: &[&'a str]) -> Option<&'a str> {
    let first = pieces
        .first()
        .filter(|first| !first.starts_with(SEPARATOR))?;
    first.split_once([':', '=']).map(|(key, _)| key)
}

/// Pairs the entries of a difference by their keys. Any other entry is removed or added by itself.
fn split(mut old: &[&str], mut new: &[&str], parts: &mut Vec<Part>) {
    let comes_later = |old: &[&str], new: &[&str]| {
        key(old).is_some() && new.chunks(1).any(|line| key(line) == key(old))
    };
    while !old.is_empty() || !new.is_empty() {
        let (earlier, current);
        if key(old).is_some() && key(old) == key(new) {
            ((earlier, old), (current, new)) = (old.split_at(1), new.split_at(1));
        } else if old.is_empty() || comes_later(old, new) {
            (earlier, (current, new)) = (&[][..], first_entry(new));
        } else {
            ((earlier, old), current) = (first_entry(old), &[][..]);
        }
        parts.push(Part::new(earlier, current));
    }
}

/// Returns the parts of one manifest, field by field.
fn fields(earlier: &str, current: &str, parts: &mut Vec<Part>) {
    let [old, new] = [earlier, current].map(|text| Vec::from_iter(lines(text)));
    // A later item may repeat the earlier value, which must not be taken for the same line.
    let is_same_field = |(old, new): &(&[&str], &[&str])| {
        old == new || !is_item(old[0]) && key(old).is_some() && key(old) == key(new)
    };
    let same = old.chunks(1).zip(new.chunks(1)).take_while(is_same_field);
    let start = same.clone().count();
    parts.extend(same.map(|(old, new)| Part::new(old, new)));
    let [old, new] = [&old[start..], &new[start..]];
    for op in capture_diff_slices(Algorithm::Patience, old, new) {
        let [old, new] = [&old[op.old_range()], &new[op.new_range()]];
        match op.tag() {
            DiffTag::Equal => parts.push(Part::new(old, new)),
            _ => split(old, new, parts),
        }
    }
}

/// Returns the parts of the earlier and the current documents of a file.
fn aligned(versions: &[Vec<String>; 2], by_field: bool) -> Vec<Part> {
    let (old_anchors, old) = pieces(&versions[0], &versions[1]);
    let (new_anchors, new) = pieces(&versions[1], &versions[0]);
    let mut parts = Vec::new();
    for op in capture_diff_slices(Algorithm::Patience, &old_anchors, &new_anchors) {
        let [old, new] = [&old[op.old_range()], &new[op.new_range()]];
        if op.tag() != DiffTag::Equal {
            split(old, new, &mut parts);
            continue;
        }
        for (old, new) in old.iter().zip(new) {
            if by_field && old != new {
                fields(old, new, &mut parts);
            } else {
                parts.push(Part::new(&[old], &[new]));
            }
        }
    }
    parts
}

impl FileParts {
    /// With `by_field`, a manifest that both versions have is cut up too.
    pub(super) fn new(earlier: String, current: String, by_field: bool) -> Self {
        let versions = [&earlier, &current].map(|text| documents(text));
        let mut parts = if earlier.is_empty() {
            // To take single lines out of a new file would leave something that nobody has written.
            Vec::from_iter(
                versions[1]
                    .iter()
                    .map(|document| Part::new(&[], &[document])),
            )
        } else {
            aligned(&versions, by_field)
        };
        for part in parts.iter_mut().filter(|part| part.differs()) {
            let mut texts = [&part.earlier, &part.current].into_iter();
            let document = texts.find(|text| text.starts_with(SEPARATOR));
            part.object = document.and_then(|text| declared_in(text));
        }
        Self {
            parts,
            earlier,
            current,
        }
    }

    pub(super) const fn is_new(&self) -> bool {
        self.earlier.is_empty()
    }

    /// Returns the current file with its restored parts.
    pub(super) fn text(&self) -> String {
        let is_untouched = |part: &Part| !part.is_restored || !part.differs();
        if self.parts.iter().all(is_untouched) {
            return self.current.clone();
        }
        let chosen = self.parts.iter().map(|part| {
            if part.is_restored {
                &*part.earlier
            } else {
                &*part.current
            }
        });
        let text: String = chosen.collect();
        if text == documents(&self.earlier).concat() {
            return self.earlier.clone();
        }
        let model = if self.current.is_empty() {
            &self.earlier
        } else {
            &self.current
        };
        let text = match text.strip_prefix("---\n") {
            Some(rest) if !model.starts_with(SEPARATOR) => rest,
            _ => &text,
        };
        text.replace('\n', line_end(model))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn restored(earlier: &str, current: &str, is_wanted: impl Fn(&Part) -> bool) -> String {
        let mut file = FileParts::new(earlier.into(), current.into(), false);
        for part in &mut file.parts {
            part.is_restored = is_wanted(part);
        }
        file.text()
    }

    #[test]
    fn one_manifest_returns_whole_and_the_others_stay() {
        let mut random = fastrand::Rng::with_seed(85);
        let mut version = || {
            [0, 1, 2, 3].map(|name| {
                let lines: String = (0..random.usize(..4))
                    .map(|key| format!("k{key}: {}\n", random.u8(..2)))
                    .collect();
                let manifest = format!("kind: ConfigMap\nmetadata: {{name: n{name}}}\n{lines}");
                random.bool().then_some(manifest)
            })
        };
        let file = |manifests: &[Option<String>]| {
            Vec::from_iter(manifests.iter().flatten().cloned()).join("---\n")
        };
        let sorted = |text: &str| std::collections::BTreeSet::from_iter(documents(text));
        for _ in 0..300 {
            let [earlier, mut current] = [version(), version()];
            let texts = [file(&earlier), file(&current)];
            assert_eq!(restored(&texts[0], &texts[1], |_| true), texts[0]);
            let is_second = |part: &Part| part.object.iter().any(|own| own.key.name == "n1");
            current[1].clone_from(&earlier[1]);
            assert_eq!(
                sorted(&restored(&texts[0], &texts[1], is_second)),
                sorted(&file(&current)),
                "{texts:?}"
            );
        }
    }

    #[test]
    fn a_broken_document_of_a_new_file_goes_whole() {
        let good = "kind: ConfigMap\nmetadata: {name: a}\n";
        let current = format!("{good}---\nkind: ConfigMap\nmetadata: [\n");
        assert_eq!(
            restored("", &current, |part| part.current.contains('[')),
            good
        );
    }

    #[test]
    fn neighbouring_keys_and_items_are_parts_of_their_own() {
        let with_a = |part: &Part| part.earlier.contains('a');
        assert_eq!(
            restored("a=1\nb=1\n", "# new\r\na=2\r\nb=3\r\n", with_a),
            "# new\r\na=1\r\nb=3\r\n"
        );
        assert_eq!(
            restored("list:\n- a\n- b\n", "list:\n- c\n", with_a),
            "list:\n- a\n- c\n"
        );
    }
}
