//! Objects and statistics in the files of a dump.

use super::{Beside, printed, text, yaml};
use crate::{
    domain::{Kind, Object, Time},
    inventory::Update,
    sources::kube::{Manifest, ManifestReader, summary_update, usage_updates},
};

/// What one file held.
#[derive(Debug, Default)]
pub(super) struct Read {
    pub objects: Vec<Object>,
    pub kinds: Vec<Kind>,
    /// Kind and group of lists of other kinds.
    pub other_kinds: Vec<(String, String)>,
    pub updates: Vec<Update>,
    /// When it was written, where it says so.
    pub at: Option<Time>,
    pub skipped: Vec<String>,
    /// It is a list that has a version and no kind. YAML that is cut off is YAML still: only this tells.
    unfinished: bool,
}

/// Reads files of objects.
#[derive(Default)]
pub(super) struct Reader {
    manifests: ManifestReader,
}

impl Reader {
    /// A file of objects, lists, or statistics, in JSON or in YAML of one or several documents.
    ///
    /// # Errors
    /// In words, with line and column where it is text.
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
        let text = str::from_utf8(&body).map_err(|why| format!("no UTF-8 text: {why}"))?;
        if is_json {
            return self.json(text);
        }
        let mut all = Read::default();
        for document in yaml::documents(text)? {
            let read = self.json(&document)?;
            if read.unfinished {
                return Err(
                    "it ends early: the list's `kind`, which comes last, is missing".into(),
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
        // objects are maps: a list at the top is another program's, as must-gather has them of etcd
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
