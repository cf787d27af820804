//! The files of a checkout, with changes that are kept in memory.

use std::{cell::RefCell, collections::BTreeMap, io, path::Path, sync::Arc};

use encoding_rs::UTF_8;
use serde_json::Value;

use super::{
    budget::ReadBudget,
    checkout::Checkout,
    git,
    version::{FileKind, VersionFiles},
};
use crate::{
    domain::{
        CompactSort, Documents,
        edit::{EditOp, FieldEdit, FieldPath},
        json::{name, text},
        repo_path::{inside, parent},
    },
    gitops::{
        cache::BuildCache,
        charts::{StandIn, Workspace},
        error::SourceError,
        patch::FileChange,
        source::{defects::Defect, place::Place},
    },
    yaml::{self, edit::Lines},
};

/// A checkout and its Application as they would be after a patch. Paths are relative to the root of
/// the checkout, and come from [`Self::resolve`].
#[derive(Clone, Debug)]
pub(in crate::gitops) struct Draft {
    pub checkout: Checkout,
    pub changes: Vec<FileChange>,
    /// `Null` if the object has none.
    pub application: Value,
    pub application_edits: Vec<FieldEdit>,
    pub helm: Workspace,
    pub builds: BuildCache,
    /// The object that is taken for the output of a chart that cannot be rendered.
    pub stand_in: Option<StandIn>,
    reading: Reading,
    /// The symbolic links that were followed, with their targets.
    links: RefCell<BTreeMap<String, String>>,
    /// The index of each unchanged file in which a line was looked up.
    indexes: RefCell<BTreeMap<String, Arc<Lines>>>,
}

/// How a draft gets the contents of its files.
#[derive(Clone, Debug)]
enum Reading {
    Unlimited,
    /// From the disk, as far as the budget allows.
    Within(ReadBudget),
    /// It has only these documents, and no text.
    Parsed(Arc<Documents>),
}

impl Draft {
    pub(in crate::gitops) fn new(checkout: Checkout, application: Option<&Value>) -> Self {
        Self {
            checkout,
            changes: Vec::new(),
            application: application.cloned().unwrap_or_default(),
            application_edits: Vec::new(),
            helm: Workspace::default(),
            builds: BuildCache::default(),
            stand_in: None,
            reading: Reading::Unlimited,
            links: RefCell::default(),
            indexes: RefCell::default(),
        }
    }

    /// Starts a draft of a directory on the disk, whose files count against a budget.
    pub(in crate::gitops) fn within(root: &Path, budget: ReadBudget) -> Self {
        Self {
            reading: Reading::Within(budget),
            ..Self::new(Checkout::at(root), None)
        }
    }

    /// Starts a draft of files that are already parsed. It reads nothing from the disk.
    pub(in crate::gitops) fn of_documents(documents: Arc<Documents>) -> Self {
        let root = Path::new("");
        let mut files = VersionFiles::empty(root);
        for file in documents.keys() {
            files.set(file, Some(""));
        }
        Self {
            reading: Reading::Parsed(documents),
            ..Self::new(Checkout::showing(root, files), None)
        }
    }

    pub(in crate::gitops) fn is_link(&self, path: &str) -> bool {
        self.checkout.kind(path) == Some(FileKind::Link)
    }

    /// Whether a path from `dir` names anything in the checkout.
    pub(in crate::gitops) fn has(&self, dir: &str, relative: &str) -> bool {
        self.checkout.target_kind(&child(dir, relative)).is_some()
    }

    /// Returns the path of `relative` from `dir`, without `..` and symbolic links. It need not
    /// exist, but must not leave the working tree.
    pub(in crate::gitops) fn resolve(
        &self,
        dir: &str,
        relative: &str,
    ) -> Result<String, SourceError> {
        let outside = || SourceError::Outside {
            path: child(dir, relative),
        };
        if relative.starts_with('/') {
            return Err(outside());
        }
        let mut path = dir.to_owned();
        for part in relative.split('/') {
            match part {
                "" | "." => {}
                ".." if path.is_empty() => return Err(outside()),
                ".." => path = parent(&path).into(),
                _ => path = child(&path, part),
            }
            if self.is_link(&path) {
                let target = self.checkout.follow(&path);
                let target = target.map_err(|source| SourceError::Read {
                    file: path.clone(),
                    source,
                })?;
                let target = target.ok_or_else(outside)?;
                self.links.borrow_mut().insert(path, target.clone());
                path = target;
            }
        }
        let in_git_dir = path
            .split('/')
            .any(|part| part.eq_ignore_ascii_case(".git"));
        if in_git_dir { Err(outside()) } else { Ok(path) }
    }

    pub(in crate::gitops) fn links(&self) -> BTreeMap<String, String> {
        self.links.borrow().clone()
    }

    pub(in crate::gitops) fn is_dir(&self, path: &str) -> bool {
        self.checkout.target_kind(path) == Some(FileKind::Directory)
            || self.new_files().any(|file| inside(path, file).is_some())
    }

    pub(in crate::gitops) fn is_file(&self, path: &str) -> bool {
        self.change(path).is_some() || self.checkout.target_kind(path) == Some(FileKind::File)
    }

    /// Returns the names in a directory, sorted.
    pub(in crate::gitops) fn entries(&self, dir: &str) -> Result<Vec<String>, SourceError> {
        let new = self.new_files().filter_map(|file| inside(dir, file));
        let mut names: Vec<String> = new
            .filter_map(|rest| rest.split('/').next().map(str::to_owned))
            .collect();
        match self.checkout.names_in(dir) {
            Ok(entries) => names.extend(entries),
            // The directory is new.
            Err(err) if err.kind() == io::ErrorKind::NotFound && !names.is_empty() => {}
            Err(source) => {
                let file = dir.into();
                return Err(SourceError::Read { file, source });
            }
        }
        names.retain(|name| name != ".git");
        names.compact_sort();
        names.dedup();
        Ok(names)
    }

    /// Returns every file that Git tracks or would track.
    pub(in crate::gitops) fn all_files(&self) -> Result<Vec<String>, SourceError> {
        let args = ["ls-files", "-z", "-co", "--exclude-standard"];
        let listing = git::run(self.checkout.root(), &args)?;
        let files = listing.split_terminator('\0');
        let files = files.filter_map(|file| self.resolve("", file).ok());
        let mut files: Vec<String> = files.filter(|file| self.is_file(file)).collect();
        files.compact_sort();
        files.dedup();
        Ok(files)
    }

    pub(in crate::gitops) fn new_files(&self) -> impl Iterator<Item = &str> {
        let new = self.changes.iter().filter(|change| change.before.is_none());
        new.map(|change| &*change.file)
    }

    fn change(&self, file: &str) -> Option<&FileChange> {
        self.changes.iter().find(|change| change.file == file)
    }

    pub(in crate::gitops) fn read(&self, file: &str) -> Result<String, SourceError> {
        if let Reading::Within(budget) = &self.reading {
            let text = budget.read(&self.checkout.root().join(file));
            return text.map_err(|source| SourceError::Read {
                file: file.into(),
                source,
            });
        }
        match self.change(file) {
            Some(change) => Ok(change.after.clone()),
            None => self
                .checkout
                .contents(file)
                .and_then(|bytes| io::read_to_string(&bytes[..]))
                .map_err(|source| SourceError::Read {
                    file: file.into(),
                    source,
                }),
        }
    }

    /// Returns a file as Argo CD decodes it: UTF-16 if its byte order mark says so, and else UTF-8, in which
    /// invalid bytes are replaced. Unlike that of [`Self::read`], such a text cannot be written back.
    pub(in crate::gitops) fn decoded(&self, file: &str) -> Result<String, SourceError> {
        if matches!(self.reading, Reading::Within(_)) || self.change(file).is_some() {
            return self.read(file);
        }
        let bytes = self.checkout.contents(file);
        let bytes = bytes.map_err(|source| SourceError::Read {
            file: file.into(),
            source,
        })?;
        let (text, ..) = UTF_8.decode(&bytes);
        Ok(text.into_owned())
    }

    pub(in crate::gitops) fn documents(&self, file: &str) -> Result<Vec<Value>, SourceError> {
        if let Reading::Parsed(documents) = &self.reading {
            return Ok(documents.get(file).cloned().unwrap_or_default());
        }
        let text = self.decoded(file)?;
        let short = self.builds.shortened(&text);
        let documents = yaml::edit::documents(short.as_deref().unwrap_or(&text));
        let mut documents = documents.map_err(yaml_error(file))?;
        self.builds.complete(&mut documents);
        Ok(documents)
    }

    /// Sets the contents of a file, which may be new.
    pub(in crate::gitops) fn store(
        &mut self,
        file: &str,
        after: String,
    ) -> Result<(), SourceError> {
        if let Some(change) = self.changes.iter_mut().find(|change| change.file == file) {
            change.after = after;
            return Ok(());
        }
        let before = self.is_file(file).then(|| self.read(file)).transpose()?;
        if before.as_ref() != Some(&after) {
            let file = file.into();
            self.changes.push(FileChange {
                file,
                before,
                after,
            });
        }
        Ok(())
    }

    /// Changes the value at a place.
    pub(in crate::gitops) fn write(
        &mut self,
        place: &Place,
        mut op: EditOp,
    ) -> Result<(), SourceError> {
        if let Some((document, path)) = &place.inline {
            let path = path.clone();
            let edited = yaml::edit::apply(
                &self.string_at(place)?,
                *document,
                &[FieldEdit { path, op }],
            );
            let edited = edited.map_err(yaml_error(&self.describe(place)))?;
            op = EditOp::Set(edited.into());
        }
        let path = place.path.clone();
        let edit = FieldEdit { path, op };
        let Some(file) = &place.file else {
            edit.apply(&mut self.application)?;
            self.application_edits.push(edit);
            return Ok(());
        };
        let text = self.read(file)?;
        let apply = |text| yaml::edit::apply(text, place.document, std::slice::from_ref(&edit));
        let short = match edit.path.key_names()[..] {
            ["spec"] | ["spec", "versions", ..] => None,
            _ => self.builds.shortened(&text),
        };
        let quick = short
            .as_deref()
            .and_then(|short| self.builds.whole(&apply(short).ok()?));
        let edited = quick.map_or_else(|| apply(&text), Ok);
        self.store(file, edited.map_err(yaml_error(file))?)
    }

    /// Returns the string at the outer path of a place.
    fn string_at(&self, place: &Place) -> Result<String, SourceError> {
        let string = |root: &Value| place.path.get(root).map(|value| text(value).to_owned());
        let found = match &place.file {
            Some(file) => self.documents(file)?.get(place.document).and_then(string),
            None => string(&self.application),
        };
        Ok(found.unwrap_or_default())
    }

    /// Returns the line of a place in a file, or of its nearest existing parent.
    pub(in crate::gitops) fn line(&self, file: &str, place: &Place) -> usize {
        if let Some(line) = place.line {
            return line;
        }
        let lines = self.lines(file);
        let inner = place.inline.as_ref().and_then(|(document, path)| {
            let text = lines.literal(place.document, &place.path)?;
            Some(yaml::edit::line(text, *document, path))
        });
        lines.line(place.document, &place.path) + inner.unwrap_or(0)
    }

    fn lines(&self, file: &str) -> Arc<Lines> {
        let index = || {
            let text = self.decoded(file).unwrap_or_default();
            Arc::new(Lines::of(
                self.builds.shortened(&text).as_deref().unwrap_or(&text),
            ))
        };
        if self.change(file).is_some() {
            return index();
        }
        let mut indexes = self.indexes.borrow_mut();
        Arc::clone(indexes.entry(file.into()).or_insert_with(index))
    }

    pub(in crate::gitops) fn defect(&self, place: &Place, message: String) -> Defect {
        let file = place.file.clone().unwrap_or_default();
        Defect {
            line: self.line(&file, place),
            file,
            message,
        }
    }

    /// Formats a place as `file:line`.
    pub(in crate::gitops) fn describe(&self, place: &Place) -> String {
        match &place.file {
            Some(file) => format!("{file}:{}", self.line(file, place)),
            None => format!("{} of Application {}", place.path, name(&self.application)),
        }
    }
}

pub(in crate::gitops) fn yaml_error(
    file: &str,
) -> impl FnOnce(yaml::edit::Error) -> SourceError + use<> {
    let file = file.to_owned();
    |source| SourceError::Yaml {
        file,
        source: Box::new(source),
    }
}

pub(in crate::gitops) fn line_end(text: &str) -> &'static str {
    if text.contains("\r\n") { "\r\n" } else { "\n" }
}

pub(in crate::gitops) fn child(dir: &str, name: &str) -> String {
    match dir {
        "" => name.into(),
        dir => format!("{dir}/{name}"),
    }
}

/// Returns the first `length` steps of a path.
pub(in crate::gitops) fn prefix(path: &FieldPath, length: usize) -> FieldPath {
    FieldPath(path.0[..length].to_vec())
}
