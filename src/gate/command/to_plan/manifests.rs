//! Reads the manifests that a kubectl command is given: local files, a kustomization, its input.
//!
//! A URL, and a file that an earlier command of the line may write, count as not read.

use std::{
    fs,
    io::ErrorKind,
    path::{Path, PathBuf},
};

use serde_json::Value;

use super::{extent::has_flag, resources::Scope};
use crate::{
    domain::{ObjectRef, group_of},
    gate::command::{
        catalog::invocation::Call,
        normalize::{Command, Stdin},
    },
    gitops::{ListedObject, ReadBudget, list_objects},
    inventory::Inventory,
    yaml,
};

/// One object of a command's input.
pub(super) struct Manifest {
    pub value: Value,
    /// Whether a kustomization may change its other fields.
    pub is_patched: bool,
}

impl Manifest {
    /// The object that it describes.
    pub(super) fn object(&self, scope: &Scope<'_>, inventory: &Inventory) -> Option<ObjectRef> {
        let meta = &self.value["metadata"];
        let group = self.value["apiVersion"].as_str()?;
        let kind = inventory.kind_in_group(&self.value["kind"].as_str()?.into(), group_of(group));
        let namespace = meta["namespace"].as_str().filter(|name| !name.is_empty());
        let scope = Scope {
            namespace: namespace.or(scope.namespace),
            ..*scope
        };
        let name = meta["name"].as_str().or(meta["generateName"].as_str())?;
        Some(scope.object(&kind, name, inventory))
    }
}

/// Reads local files for one command. Every method returns `None` for what cannot be read here.
pub(super) struct Reader<'a> {
    command: &'a Command,
    budget: ReadBudget,
}

impl<'a> Reader<'a> {
    pub(super) fn new(command: &'a Command) -> Self {
        Self {
            command,
            budget: ReadBudget::default(),
        }
    }

    /// The manifests of `-f` and `-k`. A file that does not exist has none.
    pub(super) fn manifests(&self, call: &Call) -> Option<Vec<Manifest>> {
        let is_recursive = has_flag(call, &["-R", "--recursive"]);
        let lists = call.values("--filename", "--filename");
        let files: Vec<&str> = lists.flat_map(|list| list.split(',')).collect();
        let mut manifests = match call.values("--kustomize", "--kustomize").next() {
            Some(directory) => self.kustomization(directory)?,
            None if files.is_empty() => return None,
            None => Vec::new(),
        };
        for file in files {
            manifests.extend(match &self.command.stdin {
                Stdin::Kustomization(directory) if is_stdin(file) => {
                    self.kustomization(directory)?
                }
                _ => items(self.documents(file, is_recursive)?),
            });
        }
        Some(manifests)
    }

    fn kustomization(&self, directory: &str) -> Option<Vec<Manifest>> {
        let mut paths = self.paths(directory)?;
        paths.retain(|path| path.exists());
        let mut manifests = Vec::new();
        for path in &paths {
            for ListedObject { value, is_patched } in list_objects(path, &self.budget)? {
                let objects = items(vec![value]).into_iter();
                manifests.extend(objects.map(|object| Manifest {
                    is_patched,
                    ..object
                }));
            }
        }
        (!paths.is_empty()).then_some(manifests)
    }

    /// The documents of a file, of the files in a directory, or of the standard input.
    pub(super) fn documents(&self, file: &str, is_recursive: bool) -> Option<Vec<Value>> {
        let mut documents = Vec::new();
        match &self.command.stdin {
            _ if !is_stdin(file) => {
                for path in self.paths(file)? {
                    documents.extend(self.read_path(&path, is_recursive)?);
                }
            }
            Stdin::Text(text) => return self.inline(text),
            Stdin::Files(files) => {
                for file in files.iter().filter(|file| !is_stdin(file)) {
                    documents.extend(self.documents(file, false)?);
                }
            }
            Stdin::Generated => {}
            Stdin::Unknown | Stdin::Kustomization(_) => return None,
        }
        Some(documents)
    }

    /// The documents of a text in the line.
    pub(super) fn inline(&self, text: &str) -> Option<Vec<Value>> {
        let has_variable = self.command.is_expanded && text.contains(['$', '`']);
        if has_variable { None } else { parse(text) }
    }

    /// The places that a path may stand for.
    fn paths(&self, path: &str) -> Option<Vec<PathBuf>> {
        let is_local = !path.contains("://")
            && !path.contains(['*', '?', '[', '{', '$', '`'])
            && !path.starts_with('~')
            && !["/dev/fd/", "/proc/"]
                .iter()
                .any(|prefix| path.starts_with(prefix));
        let directories = self.command.directories.iter();
        let mut paths: Vec<_> = directories.map(|directory| directory.join(path)).collect();
        paths.dedup();
        (is_local && !paths.is_empty()).then_some(paths)
    }

    fn read_path(&self, path: &Path, is_recursive: bool) -> Option<Vec<Value>> {
        match fs::metadata(path) {
            Err(err) if err.kind() == ErrorKind::NotFound => return Some(Vec::new()),
            Ok(metadata) if metadata.is_dir() => {}
            _ => return parse(&self.budget.read(path).ok()?),
        }
        let mut documents = Vec::new();
        for entry in fs::read_dir(path).ok()? {
            self.budget.count().ok()?;
            let entry = entry.ok()?;
            let path = entry.path();
            let is_read = if entry.file_type().ok()?.is_dir() {
                is_recursive && entry.file_name() != ".git"
            } else {
                let extension = path.extension().and_then(|extension| extension.to_str());
                matches!(extension, Some("json" | "yaml" | "yml"))
            };
            if is_read {
                documents.extend(self.read_path(&path, is_recursive)?);
            }
        }
        Some(documents)
    }
}

fn is_stdin(file: &str) -> bool {
    matches!(file, "-" | "/dev/stdin")
}

fn parse(text: &str) -> Option<Vec<Value>> {
    if let Ok(json) = serde_json::from_str(text) {
        return Some(vec![json]);
    }
    let (documents, error) = yaml::manifests(text);
    error.is_none().then_some(documents)
}

/// The objects in documents, which may be lists or empty.
fn items(documents: Vec<Value>) -> Vec<Manifest> {
    let objects = documents
        .into_iter()
        .flat_map(|value| match value["items"].as_array() {
            Some(list) => items(list.clone()),
            None if value.is_null() => Vec::new(),
            None => vec![Manifest {
                value,
                is_patched: false,
            }],
        });
    objects.collect()
}
