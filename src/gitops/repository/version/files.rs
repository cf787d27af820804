//! The files of a commit or of the working tree, with changes that are kept in memory.

use std::{
    collections::BTreeMap,
    fs, io,
    os::unix::ffi::OsStringExt,
    path::{Path, PathBuf},
    sync::Arc,
};

use crate::gitops::repository::blobs::Blobs;
use crate::{
    domain::repo_path::{inside, parent},
    gitops::repository::git::{self, GitError},
};

/// As many as Linux follows in one path.
const MAX_LINKS: usize = 40;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::gitops) enum FileKind {
    File,
    Directory,
    Link,
}

impl FileKind {
    pub(in crate::gitops) fn on_disk(path: &Path) -> Option<Self> {
        let metadata = path.symlink_metadata().ok()?;
        if metadata.is_symlink() {
            Some(Self::Link)
        } else if metadata.is_dir() {
            Some(Self::Directory)
        } else {
            metadata.is_file().then_some(Self::File)
        }
    }
}

#[derive(Clone, Debug)]
enum Entry {
    /// An object in Git, with its ID. A submodule is an empty directory.
    Stored(FileKind, String),
    OnDisk,
    Changed(String),
}

impl Entry {
    fn stored(mode: &str, id: &str) -> Self {
        let kind = match mode {
            "120000" => FileKind::Link,
            "160000" => FileKind::Directory,
            _ => FileKind::File,
        };
        Self::Stored(kind, id.into())
    }
}

#[derive(Clone, Debug)]
pub(in crate::gitops) struct VersionFiles {
    root: PathBuf,
    entries: BTreeMap<String, Entry>,
    blobs: Arc<Blobs>,
}

/// Each value is a version of its own.
impl PartialEq for VersionFiles {
    fn eq(&self, other: &Self) -> bool {
        std::ptr::eq(self, other)
    }
}

impl Eq for VersionFiles {}

/// Returns the words before the tab, and the path, of each record that Git lists.
fn records(listing: &str) -> impl Iterator<Item = (Vec<&str>, &str)> {
    listing.split_terminator('\0').filter_map(|record| {
        let (fields, path) = record.split_once('\t')?;
        Some((fields.split(' ').collect(), path))
    })
}

impl VersionFiles {
    pub(in crate::gitops) fn empty(root: &Path) -> Self {
        Self {
            root: root.into(),
            entries: BTreeMap::new(),
            blobs: Arc::new(Blobs::new(root)),
        }
    }

    pub(in crate::gitops) fn in_commit(root: &Path, commit: &str) -> Result<Self, GitError> {
        let listing = git::run(root, &["ls-tree", "-rz", "--end-of-options", commit])?;
        let entries = records(&listing).filter_map(|(fields, path)| match fields[..] {
            [mode, _, id] => Some((path.to_owned(), Entry::stored(mode, id))),
            _ => None,
        });
        Ok(Self {
            entries: entries.collect(),
            ..Self::empty(root)
        })
    }

    /// Has the files that Git does not ignore. Those outside a sparse checkout come from the index.
    pub(in crate::gitops) fn in_working_tree(root: &Path) -> Result<Self, GitError> {
        let list = |which| git::run(root, &["ls-files", "-z", which, "--exclude-standard"]);
        let mut files = Self::empty(root);
        for (fields, path) in records(&list("-ts")?) {
            let entry = match fields[..] {
                ["S", mode, id, _] => Entry::stored(mode, id),
                _ => Entry::OnDisk,
            };
            files.entries.insert(path.into(), entry);
        }
        for path in list("--deleted")?.split_terminator('\0') {
            files.entries.remove(path);
        }
        for path in list("--others")?.split_terminator('\0') {
            let path = path.trim_end_matches('/');
            files.entries.insert(path.into(), Entry::OnDisk);
        }
        Ok(files)
    }

    /// Sets the contents of a file, or removes it.
    pub(in crate::gitops) fn set(&mut self, file: &str, contents: Option<&str>) {
        match contents {
            Some(text) => self
                .entries
                .insert(file.into(), Entry::Changed(text.into())),
            None => self.entries.remove(file),
        };
    }

    pub(in crate::gitops) fn paths(&self) -> impl Iterator<Item = &String> {
        self.entries.keys()
    }

    /// Returns the paths of all files below a directory, from it.
    fn below<'a>(&'a self, dir: &'a str) -> impl Iterator<Item = &'a str> {
        let start = match dir {
            "" => String::new(),
            dir => format!("{dir}/"),
        };
        let later = self.entries.range(start..);
        later.map_while(move |(path, _)| inside(dir, path))
    }

    /// Follows no link.
    pub(in crate::gitops) fn kind(&self, path: &str) -> Option<FileKind> {
        match self.entries.get(path) {
            Some(Entry::Stored(kind, _)) => Some(*kind),
            Some(Entry::OnDisk) => FileKind::on_disk(&self.root.join(path)),
            Some(Entry::Changed(_)) => Some(FileKind::File),
            None => {
                let exists = path.is_empty() || self.below(path).next().is_some();
                exists.then_some(FileKind::Directory)
            }
        }
    }

    /// Returns a path without its links, or `None` if one leads out of the repository.
    pub(in crate::gitops) fn follow(&self, path: &str) -> io::Result<Option<String>> {
        let reversed = |path: &str| Vec::from_iter(path.rsplit('/').map(String::from));
        let mut parts = reversed(path);
        let mut resolved = String::new();
        let mut links = 0;
        while let Some(part) = parts.pop() {
            let next = match &*part {
                "" | "." => continue,
                ".." if resolved.is_empty() => return Ok(None),
                ".." => parent(&resolved).to_owned(),
                name if resolved.is_empty() => name.to_owned(),
                name => format!("{resolved}/{name}"),
            };
            if self.kind(&next).ok_or(io::ErrorKind::NotFound)? != FileKind::Link {
                resolved = next;
                continue;
            }
            links += 1;
            if links > MAX_LINKS {
                return Err(io::Error::other("too many levels of symbolic links"));
            }
            let target = String::from_utf8_lossy(&self.contents(&next)?).into_owned();
            if target.starts_with('/') {
                return Ok(None);
            }
            parts.extend(reversed(&target));
        }
        Ok(Some(resolved))
    }

    /// Returns the contents of a file, or the target of a link.
    pub(in crate::gitops) fn contents(&self, path: &str) -> io::Result<Vec<u8>> {
        match self.entries.get(path).ok_or(io::ErrorKind::NotFound)? {
            Entry::Stored(FileKind::Directory, _) => Err(io::ErrorKind::IsADirectory.into()),
            Entry::Stored(_, id) => self.blobs.read(id),
            Entry::Changed(text) => Ok(text.clone().into_bytes()),
            Entry::OnDisk => {
                let path = self.root.join(path);
                match path.read_link() {
                    Ok(target) => Ok(target.into_os_string().into_vec()),
                    Err(_) => fs::read(path),
                }
            }
        }
    }

    /// Returns the ID that Git has for a path.
    pub(in crate::gitops) fn id(&self, path: &str) -> Option<&str> {
        match self.entries.get(path)? {
            Entry::Stored(_, id) => Some(id),
            Entry::OnDisk | Entry::Changed(_) => None,
        }
    }

    pub(in crate::gitops) fn names_in(&self, dir: &str) -> Vec<String> {
        let mut names: Vec<&str> = self
            .below(dir)
            .filter_map(|path| path.split('/').next())
            .collect();
        names.dedup();
        names.into_iter().map(String::from).collect()
    }
}
