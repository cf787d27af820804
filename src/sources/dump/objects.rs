//! Parses the objects and statistics in the files of a dump.

use super::{Beside, printed, text, yaml};
use crate::{
    domain::{Kind, Object, Time},
    inventory::Update,
    sources::kube::{Manifest, ManifestReader, summary_update, usage_updates},
};

/// The contents of one file.
#[derive(Debug, Default)]
pub(super) struct Read {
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
    ///
    /// # Errors
    /// Returns a message, with line and column if the file is text.
    pub(super) fn file(&mut self, name: &str, body: &[u8]) -> Result<Read, String> {
        let body = text::plain(body);
        let is_json = super::extension(name) == "json";
        let cut = if is_json {
            printed::json
        } else {
            printed::yaml
        };
        if let Some(list) = cut(&body).and_then(|pieces| self.manifests.pieces(&pieces)) {
            return Ok(list.into());
        }
        let text = str::from_utf8(&body).map_err(|why| format!("not valid UTF-8: {why}"))?;
        if is_json {
            return self.json(text);
        }
        let mut all = Read::default();
        for document in yaml::documents(text)? {
            let read = self.json(&document)?;
            if read.unfinished {
                return Err(
                    "the file is truncated: the list's `kind`, which comes last, is missing".into(),
                );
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

    fn json(&mut self, text: &str) -> Result<Read, String> {
        // Kubernetes objects are maps. A top-level array comes from another program, such as etcd
        // in a must-gather.
        if text.trim().is_empty() || text.trim_start().starts_with('[') {
            return Ok(Read::default());
        }
        let manifest = self.manifests.read(text)?;
        let (foreign, usage) = (manifest.foreign, manifest.usage);
        let mut read = Read::from(manifest);
        if foreign {
            match Beside::read(text)? {
                Some(beside) => {
                    read.at = Some(beside.at);
                    read.updates.extend(beside.updates());
                }
                None => read.updates.extend(summary_update(text)),
            }
        } else if usage {
            read.updates.extend(usage_updates(text.as_bytes())?);
        }
        Ok(read)
    }
}

impl From<Manifest> for Read {
    fn from(manifest: Manifest) -> Self {
        Self {
            objects: manifest.objects,
            kinds: manifest.kinds,
            other_kinds: manifest.other_kinds,
            skipped: manifest.broken,
            unfinished: manifest.unfinished,
            ..Self::default()
        }
    }
}
