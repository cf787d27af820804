//! The names of a neighbour, and the new names that take their places.

use crate::domain::{Declared, repo_path::split};

/// The most ways in which one text is renamed.
const MAX_RENAMED: usize = 32;
/// The least length of a name that is also recognised inside a word.
const DISTINCT_LENGTH: usize = 4;
/// Directories inside an application's own, which do not name it.
const PARTS: [&str; 6] = ["app", "base", "deploy", "k8s", "manifests", "resources"];
/// Directories that have one directory for each environment.
const OVERLAYS: [&str; 4] = ["environments", "envs", "overlay", "overlays"];

/// How one neighbour is named.
#[derive(Clone, Debug, Default)]
pub(crate) struct Names {
    /// Tells one application from another.
    pub id: String,
    /// Each of its names in each spelling, with the new name. Earlier ones are likelier.
    renames: Vec<(String, String)>,
    /// The names that make a value the neighbour's own.
    own: Vec<String>,
    namespace: String,
    /// Its other objects, which the new application does not get.
    objects: Vec<String>,
}

impl Names {
    /// Describes the application `old`, whose place `new` takes.
    pub(crate) fn new(old: &str, new: &str) -> Self {
        let id = old.to_owned();
        Self {
            id,
            ..Self::default()
        }
        .also(old, new)
    }

    /// Describes the application that an object belongs to.
    pub(crate) fn of(object: &Declared, (namespace, name): (&str, &str)) -> Self {
        let (directory, file) = split(&object.path);
        let names = match segment_naming(directory, &object.name) {
            Some(folder) => Self::new(folder, name),
            // One directory may hold several applications.
            None => {
                let folder = own_directory(directory);
                let stem = segment_naming(file, &object.name).unwrap_or_default();
                let mut names = Self::new(folder, name).also(stem, name);
                names.id = format!("{folder}/{}", object.name);
                names
            }
        };
        names.in_namespace(&object.namespace, namespace)
    }

    /// Adds another name that is the neighbour's own.
    pub(crate) fn also(mut self, old: &str, new: &str) -> Self {
        self.own.extend((!old.is_empty()).then(|| old.to_owned()));
        self.renaming(old, new)
    }

    pub(crate) fn in_namespace(mut self, old: &str, new: &str) -> Self {
        old.clone_into(&mut self.namespace);
        self.renaming(old, new)
    }

    /// Adds a word that may stand for something that the new application names differently.
    pub(crate) fn renaming(mut self, old: &str, new: &str) -> Self {
        for pair in spellings(old).into_iter().zip(spellings(new)) {
            if !old.is_empty() && !self.renames.contains(&pair) {
                self.renames.push(pair);
            }
        }
        self
    }

    pub(crate) fn with_objects<'a>(mut self, names: impl Iterator<Item = &'a str>) -> Self {
        let others: Vec<&str> = names.filter(|name| !self.is_name(name)).collect();
        self.objects.extend(others.into_iter().map(str::to_owned));
        self
    }

    /// Whether a text is just one of its names.
    pub(crate) fn is_name(&self, text: &str) -> bool {
        self.renames.iter().any(|(old, _)| old == text)
    }

    /// Whether a text names the neighbour or something of it.
    pub(crate) fn occur_in(&self, text: &str) -> bool {
        (!text.is_empty() && text == self.namespace)
            || self.own.iter().any(|name| mentions(text, name))
            || self.has_object_in(text)
    }

    /// Whether a text may name the neighbour, also as a part of a word.
    pub(crate) fn may_occur_in(&self, text: &str) -> bool {
        let lower = text.to_lowercase();
        let mut distinct = self.own.iter().filter(|name| name.len() >= DISTINCT_LENGTH);
        self.occur_in(text) || distinct.any(|name| lower.contains(name))
    }

    pub(crate) fn has_object_in(&self, text: &str) -> bool {
        self.objects.iter().any(|name| mentions(text, name))
    }

    /// Returns the ways to write a text with the new names, the likeliest first. There are several
    /// if a word has several meanings, as when the namespace is named after the application.
    pub(crate) fn renamed(&self, text: &str) -> Vec<String> {
        let mut all = vec![String::new()];
        let mut at = 0;
        while let Some(next) = text[at..].chars().next() {
            let is_start = !text[..at].ends_with(char::is_alphanumeric);
            let found = self.renames.iter().filter(|(old, _)| {
                let rest = text[at..].strip_prefix(old.as_str());
                is_start && rest.is_some_and(|rest| !rest.starts_with(char::is_alphanumeric))
            });
            let Some(length) = found.clone().map(|(old, _)| old.len()).max() else {
                all.iter_mut().for_each(|one| one.push(next));
                at += next.len_utf8();
                continue;
            };
            let longest = found.filter(|(old, _)| old.len() == length);
            let longer =
                longest.flat_map(|(_, new)| all.iter().map(move |one| format!("{one}{new}")));
            all = longer.take(MAX_RENAMED).collect();
            at += length;
        }
        all
    }
}

/// Returns a name as it is, and as it is written in variables, keys and titles.
fn spellings(name: &str) -> [String; 5] {
    let joined = |by: &str| name.replace(['-', '_', '.'], by);
    let mut title = name.to_owned();
    if let Some(first) = title.get_mut(..1) {
        first.make_ascii_uppercase();
    }
    [
        name.to_owned(),
        joined("_").to_uppercase(),
        joined("_").to_lowercase(),
        joined("-").to_lowercase(),
        title,
    ]
}

/// Whether a text has a name as whole words, in any case and with any separators.
pub(crate) fn mentions(text: &str, name: &str) -> bool {
    let words = |text: &str| {
        let joined = text.replace(|c: char| !c.is_alphanumeric(), "-");
        format!("-{}-", joined.to_lowercase())
    };
    !name.is_empty() && words(text).contains(&words(name))
}

/// Returns the outermost segment of a path, without an extension, that a name is or starts with.
pub(crate) fn segment_naming<'a>(path: &'a str, name: &str) -> Option<&'a str> {
    let stems = path.split('/').filter_map(|one| one.split('.').next());
    stems.filter(|stem| !stem.is_empty()).find(|stem| {
        let rest = name.strip_prefix(stem);
        rest.is_some_and(|rest| rest.is_empty() || rest.starts_with('-'))
    })
}

/// Returns the segment of a directory that names its application, judging by the path alone.
pub(crate) fn own_directory(directory: &str) -> &str {
    let (parent, last) = split(directory);
    let (outer, parent_name) = split(parent);
    if OVERLAYS.contains(&parent_name) && !outer.is_empty() {
        own_directory(outer)
    } else if PARTS.contains(&last) && !parent.is_empty() {
        own_directory(parent)
    } else {
        last
    }
}
