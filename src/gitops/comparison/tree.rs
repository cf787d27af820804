//! The files of one version of a repository, and what they declare.

use std::{
    collections::{BTreeMap, BTreeSet},
    path::Path,
    sync::{Mutex, OnceLock, PoisonError},
};

use crate::{
    domain::declared::Declared,
    gitops::{
        error::SourceError,
        kustomize,
        manifests::is_manifest_file,
        outline::{Files, Listing, place},
        patch::FileChange,
        repository::{
            checkout::Checkout,
            draft::Draft,
            git,
            version::{FileKind, VersionFiles},
        },
    },
    yaml,
};

/// A file without any of these neither declares nor patches an Application, nor has the values for one.
const APPLICATION_WORDS: [&str; 6] = [
    "argoproj.io/v1alpha1",
    "kind: Application",
    "repoURL",
    "/spec/source",
    "/spec/destination",
    "/spec/syncPolicy",
];

/// A version of a repository.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Version {
    /// Before the first commit.
    Empty,
    Commit(String),
    /// The files of the working tree that Git does not ignore, with further changes.
    WorkingTree(Vec<FileChange>),
}

impl Version {
    /// Returns the files that differ from an earlier version.
    pub(super) fn changed_since(
        &self,
        base: &Self,
        root: &Path,
    ) -> Result<Vec<String>, SourceError> {
        let diff = |commits: &[&str]| {
            git::run(
                root,
                &[
                    &["diff", "--name-only", "--no-renames", "-z"],
                    commits,
                    &["--"],
                ]
                .concat(),
            )
        };
        let files = |which| git::run(root, &["ls-files", "-z", which, "--exclude-standard"]);
        let listing = match (base, self) {
            (Self::Commit(base), Self::Commit(head)) => diff(&[base, head])?,
            (Self::Commit(base), _) => diff(&[base])? + &files("-o")?,
            (_, Self::Commit(head)) => git::run(root, &["ls-tree", "-rz", "--name-only", head])?,
            (Self::Empty, _) => files("-co")?,
            (Self::WorkingTree(_), _) => String::new(),
        };
        let mut changed: Vec<String> = listing.split_terminator('\0').map(String::from).collect();
        if let Self::WorkingTree(changes) = self {
            changed.extend(changes.iter().map(|change| change.file.clone()));
        }
        Ok(changed)
    }
}

#[derive(Debug)]
pub(super) struct Tree {
    pub checkout: Checkout,
    /// Its commit, in which Git can search.
    commit: Option<String>,
    files: OnceLock<BTreeSet<String>>,
    application_files: OnceLock<BTreeSet<String>>,
    outward_kustomizations: OnceLock<BTreeSet<String>>,
    applications: OnceLock<Vec<Declared>>,
    inputs: Mutex<BTreeMap<String, Vec<String>>>,
}

impl Tree {
    fn new(checkout: Checkout) -> Self {
        Self {
            checkout,
            commit: None,
            files: OnceLock::new(),
            application_files: OnceLock::new(),
            outward_kustomizations: OnceLock::new(),
            applications: OnceLock::new(),
            inputs: Mutex::default(),
        }
    }

    /// Takes a directory as it is.
    pub(super) fn at(root: &Path) -> Self {
        Self::new(Checkout::at(root))
    }

    pub(super) fn open(root: &Path, version: &Version) -> Result<Self, SourceError> {
        let tree = |files| Self::new(Checkout::showing(root, files));
        Ok(match version {
            Version::Empty => tree(VersionFiles::empty(root)),
            Version::Commit(commit) => Self {
                commit: Some(commit.clone()),
                ..tree(VersionFiles::in_commit(root, commit)?)
            },
            Version::WorkingTree(changes) => {
                let mut files = VersionFiles::in_working_tree(root)?;
                for change in changes {
                    files.set(&change.file, change.contents());
                }
                tree(files)
            }
        })
    }

    /// Sets the contents of a file in memory, or removes it.
    pub(super) fn set(&mut self, file: &str, contents: Option<&str>) {
        if let Some(version) = self.checkout.version_mut() {
            version.set(file, contents);
        }
        *self = Self::new(self.checkout.clone());
    }

    pub(super) fn draft(&self) -> Draft {
        Draft::new(self.checkout.clone(), None)
    }

    pub(super) fn has(&self, path: &str) -> bool {
        self.checkout.target_kind(path).is_some()
    }

    pub(super) fn has_directory(&self, path: &str) -> bool {
        self.checkout.target_kind(path) == Some(FileKind::Directory)
    }

    /// Returns the text of a file, or an empty one.
    pub(super) fn read(&self, file: &str) -> String {
        self.decoded(file).unwrap_or_default()
    }

    /// Whether it has a file that cannot be read, so that nothing is known to have left that file.
    pub(super) fn hides(&self, file: &str) -> bool {
        let is_past_limit =
            |text: String| yaml::documents(&text).1.is_some_and(|err| err.is_limit());
        self.has(file) && self.decoded(file).map_or(true, is_past_limit)
    }

    fn decoded(&self, file: &str) -> Result<String, SourceError> {
        let draft = self.draft();
        draft.decoded(&draft.resolve("", file)?)
    }

    /// Returns what tells two versions of a file or of a submodule apart.
    pub(super) fn contents_or_id(&self, file: &str) -> Vec<u8> {
        let id = || self.checkout.version()?.id(file).map(Vec::from);
        self.checkout
            .contents(file)
            .ok()
            .or_else(id)
            .unwrap_or_default()
    }

    pub(super) fn files(&self) -> &BTreeSet<String> {
        self.files.get_or_init(|| match self.checkout.version() {
            Some(version) => version.paths().cloned().collect(),
            None => Listing::of(self.checkout.root()).paths,
        })
    }

    /// Returns the YAML, JSON and Terraform files that have one of some words.
    pub(super) fn search(&self, words: &[&str]) -> BTreeSet<String> {
        self.search_among(words, &[".yaml", ".yml", ".json", ".tf"])
    }

    pub(super) fn search_kustomizations(&self, words: &[&str]) -> BTreeSet<String> {
        let mut found = self.search_among(
            words,
            &["ustomization.yaml", "ustomization.yml", "Kustomization"],
        );
        found.retain(|file| kustomize::is_file(file));
        found
    }

    fn search_among(&self, words: &[&str], endings: &[&str]) -> BTreeSet<String> {
        self.search_in_git(words, endings).unwrap_or_else(|| {
            let has_word = |file: &&String| {
                let text = self.read(file);
                words.iter().any(|word| text.contains(word))
            };
            let files = self
                .files()
                .iter()
                .filter(|file| endings.iter().any(|end| file.ends_with(end)));
            files.filter(has_word).cloned().collect()
        })
    }

    fn search_in_git(&self, words: &[&str], endings: &[&str]) -> Option<BTreeSet<String>> {
        let patterns: Vec<String> = endings.iter().map(|end| format!("*{end}")).collect();
        let mut args = vec![
            "grep",
            "-lzF",
            "--threads=1",
            "--no-color",
            "--no-recurse-submodules",
        ];
        args.extend(words.iter().flat_map(|word| ["-e", word]));
        args.extend([self.commit.as_deref()?, "--"]);
        args.extend(patterns.iter().map(String::as_str));
        let listing = git::query(self.checkout.root(), &args)
            .ok()?
            .unwrap_or_default();
        let found = listing.split_terminator('\0');
        Some(
            found
                .filter_map(|entry| entry.split_once(':').map(|(_, path)| path.into()))
                .collect(),
        )
    }

    /// Returns the kustomizations that can lead to some files: those above one, and those that leave their directory.
    pub(super) fn kustomizations_reaching<'f>(
        &self,
        files: impl Iterator<Item = &'f String>,
    ) -> BTreeSet<String> {
        let mut found = self
            .outward_kustomizations
            .get_or_init(|| self.search_kustomizations(&[".."]))
            .clone();
        let dirs: BTreeSet<&str> = files
            .flat_map(|file| {
                file.match_indices('/')
                    .map(|(end, _)| &file[..end])
                    .chain([""])
            })
            .collect();
        let draft = self.draft();
        found.extend(
            dirs.into_iter()
                .filter_map(|dir| kustomize::file_in(&draft, dir)),
        );
        found
    }

    /// Returns the paths that an Application reads, which are found only once.
    pub(super) fn remembered_inputs(
        &self,
        key: String,
        find: impl FnOnce() -> Vec<String>,
    ) -> Vec<String> {
        let remembered = || self.inputs.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(paths) = remembered().get(&key) {
            return paths.clone();
        }
        let paths = find();
        remembered().insert(key, paths.clone());
        paths
    }

    /// Returns the files that may have a part of an Application.
    pub(super) fn application_files(&self) -> &BTreeSet<String> {
        self.application_files
            .get_or_init(|| self.search(&APPLICATION_WORDS))
    }

    /// Searches the changed files itself, because Git finds no word in UTF-16. For the other files, it
    /// takes the result of a tree that has the same ones, or else asks Git.
    pub(super) fn search_changed(&self, changed: &[String], other: Option<&Self>) {
        self.application_files.get_or_init(|| {
            let mut files = match other {
                Some(other) => other.application_files().clone(),
                None => self.search(&APPLICATION_WORDS),
            };
            for file in changed.iter().filter(|file| is_manifest_file(file)) {
                let text = self.read(file);
                if APPLICATION_WORDS.iter().any(|word| text.contains(word)) {
                    files.insert(file.clone());
                } else {
                    files.remove(file);
                }
            }
            files
        });
    }

    /// Returns the objects in the files of Applications, without rendering anything.
    pub(super) fn applications(&self) -> &[Declared] {
        self.applications
            .get_or_init(|| self.declared_in(&|_| false))
    }

    /// Like [`Self::applications`], with the objects of further files.
    pub(super) fn declared_in(&self, is_wanted: &dyn Fn(&str) -> bool) -> Vec<Declared> {
        let kustomizations = self.kustomizations_reaching(self.application_files().iter());
        let files = Files::parse(&self.checkout, self.files(), &|file| {
            kustomizations.contains(file)
                || self.application_files().contains(file)
                || is_wanted(file)
        });
        place(&files.documents.into(), "")
    }
}
