//! Parses the objects and statistics in the files of a dump.

use super::{
    capture_extras::{CaptureError, CaptureExtras},
    files::extension,
    printed, text, yaml,
};
use crate::{
    domain::{Kind, Object, Time},
    inventory::Update,
    sources::kube::{Manifest, ManifestReader, MetricsListError, summary_update, usage_updates},
};

/// The reason why a file cannot be read. Syntax errors include the line and column.
#[derive(Debug, thiserror::Error)]
pub(super) enum FileError {
    #[error("not valid UTF-8: {0}")]
    Encoding(#[from] std::str::Utf8Error),
    #[error(transparent)]
    Json(#[from] serde_json::Error),
    #[error(transparent)]
    Yaml(#[from] crate::yaml::Error),
    #[error("the file is truncated: the list's `kind`, which comes last, is missing")]
    Truncated,
    #[error(transparent)]
    Capture(#[from] CaptureError),
    #[error(transparent)]
    Metrics(#[from] MetricsListError),
}

/// The contents of one file.
#[derive(Debug, Default)]
pub(super) struct FileContents {
    pub objects: Vec<Object>,
    pub kinds: Vec<Kind>,
    /// Kind and group of lists of other kinds.
    pub other_kinds: Vec<(String, String)>,
    pub updates: Vec<Update>,
    /// The time of the capture, if the file records it.
    pub at: Option<Time>,
    pub skipped: Vec<String>,
    /// Whether it is a list with an `apiVersion` but no `kind`. Truncated YAML is still valid, so
    /// this is the only sign of truncation.
    unfinished: bool,
}

/// Reads files of objects.
#[derive(Default)]
pub(super) struct Reader {
    manifests: ManifestReader,
}

impl Reader {
    /// Parses a file of objects, lists or statistics, in JSON or in single- or multi-document YAML.
    pub(super) fn file(&mut self, name: &str, body: &[u8]) -> Result<FileContents, FileError> {
        let body = text::normalize(body);
        let is_json = extension(name) == "json";
        let split = if is_json {
            printed::json
        } else {
            printed::yaml
        };
        if let Some(list) = split(&body).and_then(|pieces| self.manifests.read_split(&pieces)) {
            return Ok(list.into());
        }
        let text = str::from_utf8(&body)?;
        if is_json {
            return self.json(text);
        }
        let mut all = FileContents::default();
        for document in yaml::documents(text)? {
            let read = self.json(&document)?;
            if read.unfinished {
                return Err(FileError::Truncated);
            }
            all.objects.extend(read.objects);
            all.kinds.extend(read.kinds);
            all.other_kinds.extend(read.other_kinds);
            all.updates.extend(read.updates);
            all.at = all.at.max(read.at);
            all.skipped.extend(read.skipped);
        }
        Ok(all)
    }

    pub(super) fn json(&mut self, text: &str) -> Result<FileContents, FileError> {
        // Kubernetes objects are maps. A top-level array comes from another program, such as etcd
        // in a must-gather.
        if text.trim().is_empty() || text.trim_start().starts_with('[') {
            return Ok(FileContents::default());
        }
        let manifest = self.manifests.read(text)?;
        let (foreign, usage) = (manifest.foreign, manifest.usage);
        let mut read = FileContents::from(manifest);
        if foreign {
            match CaptureExtras::read(text)? {
                Some(extras) => {
                    read.at = Some(extras.at);
                    read.updates.extend(extras.updates());
                }
                None => read.updates.extend(summary_update(text)),
            }
        } else if usage {
            read.updates.extend(usage_updates(text.as_bytes())?);
        }
        Ok(read)
    }
}

impl From<Manifest> for FileContents {
    fn from(manifest: Manifest) -> Self {
        Self {
            objects: manifest.objects,
            kinds: manifest.kinds,
            other_kinds: manifest.other_kinds,
            skipped: manifest.errors,
            unfinished: manifest.truncated,
            ..Self::default()
        }
    }
}
