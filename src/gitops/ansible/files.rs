//! The files of a checkout, and places in them.

use std::{
    collections::BTreeSet,
    fs, io,
    path::{Path, PathBuf},
    rc::Rc,
};

use serde_json::Value;

use crate::{
    domain::{
        FileLine,
        edit::{FieldPath, PathStep},
        secret_patterns::has_word,
    },
    gitops::repository::git::{self, GitError},
    yaml,
};

/// A larger file is not read.
const MAX_BYTES: u64 = 4 << 20;
/// Names of a directory of inventories.
pub(super) const INVENTORY_DIRS: [&str; 2] = ["inventory", "inventories"];
/// Directories whose inventories and playbooks are tests, templates or other people's.
const FOREIGN_DIRS: &str =
    "roles collections ansible_collections molecule templates files test tests";
/// Parts of the path of a file that only shows the format.
const EXAMPLES: &str = "example examples sample samples";

/// The names of the files in a checkout, relative to its root.
pub(super) struct Files {
    root: PathBuf,
    names: BTreeSet<String>,
}

impl Files {
    /// Lists the files that Git tracks or would add.
    pub(super) fn list(root: &Path) -> Result<Self, GitError> {
        let args = [
            "ls-files",
            "-z",
            "--cached",
            "--others",
            "--exclude-standard",
        ];
        let listed = git::run(root, &args)?;
        let names = listed.split_terminator('\0').map(str::to_owned);
        Ok(Self {
            root: root.into(),
            names: names.filter(|name| root.join(name).is_file()).collect(),
        })
    }

    pub(super) fn root(&self) -> &Path {
        &self.root
    }

    pub(super) fn names(&self) -> impl Iterator<Item = &str> {
        self.names.iter().map(String::as_str)
    }

    /// Returns the file at a path or the files below it, in order. A file that is named directly
    /// counts even if Git ignores it.
    pub(super) fn at(&self, path: &Path) -> Vec<String> {
        let Ok(real) = self.root.join(path).canonicalize() else {
            return Vec::new();
        };
        let Ok(inside) = real.strip_prefix(&self.root) else {
            return Vec::new();
        };
        if real.is_file() {
            return vec![inside.to_string_lossy().into_owned()];
        }
        let below = self
            .names()
            .filter(|name| Path::new(name).starts_with(inside));
        below.map(str::to_owned).collect()
    }

    pub(super) fn read(&self, name: &str) -> io::Result<Rc<File>> {
        let path = self.root.join(name).canonicalize()?;
        if !path.starts_with(&self.root) {
            return Err(io::Error::other("it leads out of the checkout"));
        }
        if fs::metadata(&path)?.len() > MAX_BYTES {
            let reason = format!("it is larger than {} MiB", MAX_BYTES >> 20);
            return Err(io::Error::other(reason));
        }
        Ok(Rc::new(File {
            checkout: self.root.clone(),
            name: name.into(),
            text: String::from_utf8_lossy(&fs::read(path)?).into_owned(),
        }))
    }
}

/// Whether a file is an example, a test or other people's code. `inventories/test` is none of these.
pub(super) fn is_foreign(name: &str) -> bool {
    let mut above = name
        .split('/')
        .take_while(|dir| !INVENTORY_DIRS.contains(dir));
    above.any(|dir| has_word(FOREIGN_DIRS, dir))
        || name.split(['/', '.']).any(|part| has_word(EXAMPLES, part))
}

/// Returns the extension of a file; empty if it has none.
pub(super) fn extension(name: &str) -> &str {
    let extension = Path::new(name).extension();
    extension.and_then(|text| text.to_str()).unwrap_or_default()
}

/// A file that was read.
pub(super) struct File {
    pub checkout: PathBuf,
    pub name: String,
    pub text: String,
}

impl File {
    /// Parses the first YAML document, which is null in an empty file.
    pub(super) fn document(&self) -> Result<Value, yaml::edit::Error> {
        let documents = yaml::edit::documents(&self.text)?;
        Ok(documents.into_iter().next().unwrap_or_default())
    }
}

/// A place in a file. The line of a YAML field is looked up only on demand, as that parses the file.
#[derive(Clone)]
pub(super) enum Position {
    Line(Rc<File>, usize),
    Field(Rc<File>, FieldPath),
}

impl Position {
    /// Returns the position of a key of the mapping at this position.
    pub(super) fn child(&self, key: &str) -> Self {
        match self {
            Self::Line(..) => self.clone(),
            Self::Field(file, path) => Self::Field(file.clone(), path.clone().keys(&[key])),
        }
    }

    /// Returns the position of an item of the list at this position.
    pub(super) fn item(&self, index: usize) -> Self {
        let mut item = self.clone();
        if let Self::Field(_, path) = &mut item {
            path.0.push(PathStep::Index(index));
        }
        item
    }

    pub(super) fn file(&self) -> &File {
        let (Self::Line(file, _) | Self::Field(file, _)) = self;
        file
    }

    pub(super) fn line(&self) -> FileLine {
        FileLine {
            checkout: self.file().checkout.clone(),
            file: self.file().name.clone(),
            line: match self {
                Self::Line(_, line) => *line,
                Self::Field(file, path) => yaml::edit::line(&file.text, 0, path),
            },
        }
    }
}
