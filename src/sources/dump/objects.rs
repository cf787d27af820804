//! Parses the objects and statistics in the files of a dump.

use std::sync::Arc;

use super::{
    capture_details::CaptureDetails,
    capture_extras::{CaptureError, CaptureExtras},
    contents,
    describe::{
        self, Description,
        event_table::{self, PastedEvent},
    },
    logs, messages,
    origin::Origin,
    parts::{self, Form, Part},
    printed, text,
};
use crate::{
    domain::{Kind, LogKey, Object, Text, Time},
    inventory::{DetailKey, FiringAlerts, Update},
    sources::{
        config_data::RawData,
        kube::{
            Manifest, ManifestReader, MetricsListError, SplitList, summary_update, usage_updates,
        },
        monitoring::alerts_of_rules,
    },
};

/// Maximum number of malformed documents in a file. The rest of the file is not read.
const MAX_MALFORMED: usize = 20;

/// The reason why a file cannot be read. Syntax errors include the line and column.
#[derive(Debug, thiserror::Error)]
pub(super) enum FileError {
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
    /// The values of the ConfigMaps and Secrets among the objects.
    pub values: Vec<(DetailKey, RawData)>,
    pub captured: Vec<CaptureDetails>,
    pub kinds: Vec<Kind>,
    /// Kind and group of lists of other kinds.
    pub other_kinds: Vec<(String, String)>,
    pub updates: Vec<Update>,
    pub alerts: Option<FiringAlerts>,
    /// The time of the capture, if the file records it.
    pub at: Option<Time>,
    pub logs: Vec<(LogKey, Result<Arc<str>, Text>)>,
    pub descriptions: Vec<Description>,
    pub pasted_events: Vec<PastedEvent>,
    /// The key under which [`Self::logs`] has the whole file, if that is a log.
    pub bare_log: Option<LogKey>,
    pub skipped: Vec<String>,
    /// Whether it is a list with an `apiVersion` but no `kind`. Truncated YAML is still valid, so
    /// this is the only sign of truncation.
    unfinished: bool,
}

impl FileContents {
    fn bare_log(origin: &Origin, text: &str) -> Self {
        let key = messages::log_key(&origin.name);
        Self {
            logs: vec![(
                key.clone(),
                Ok(logs::last_bytes(text, logs::MAX_LOG_BYTES).into()),
            )],
            bare_log: Some(key),
            ..Self::default()
        }
    }

    fn append(&mut self, other: Self) {
        self.objects.extend(other.objects);
        self.values.extend(other.values);
        self.captured.extend(other.captured);
        self.kinds.extend(other.kinds);
        self.other_kinds.extend(other.other_kinds);
        self.updates.extend(other.updates);
        self.alerts = other.alerts.or(self.alerts.take());
        self.at = self.at.max(other.at);
        self.logs.extend(other.logs);
        self.skipped.extend(other.skipped);
    }

    /// Whether it has no data of a cluster.
    pub(super) fn is_empty(&self) -> bool {
        self.kinds.is_empty()
            && self.objects.is_empty()
            && self.updates.is_empty()
            && self.captured.is_empty()
            && self.descriptions.is_empty()
            && self.pasted_events.is_empty()
            && self.bare_log.is_none()
    }
}

/// Whether a malformed document should have held objects.
fn is_loss(origin: &Origin, part: &Part<'_>, err: &FileError) -> bool {
    let is_cut = matches!(err, FileError::Json(err) if err.is_eof());
    matches!(err, FileError::Capture(_))
        || contents::mentions_objects(part.text)
        || (is_cut && origin.promises_data())
}

/// Reads files of objects.
#[derive(Default)]
pub(super) struct Reader {
    manifests: ManifestReader,
}

impl Reader {
    /// Parses the objects, lists, statistics and logs in a text file.
    pub(super) fn file(&mut self, origin: &Origin, body: &[u8]) -> FileContents {
        let decoded = text::decode(body);
        let mut contents = self.text(origin, &decoded.text);
        // A program may log any bytes.
        let is_data =
            contents.bare_log.is_none() && (!contents.is_empty() || origin.promises_data());
        if let Some(error) = decoded.error
            && is_data
        {
            contents.skipped.push(error.to_string());
        }
        contents
    }

    fn text(&mut self, origin: &Origin, text: &str) -> FileContents {
        // Finding the end of a JSON document takes a pass on one core, and most files have only one.
        if text.starts_with('{')
            && let Some(list) = self.list(printed::json(text.as_bytes()))
        {
            return list;
        }
        let mut all = FileContents::default();
        let mut has_documents = false;
        let mut malformed = 0;
        let mut other_error = None;
        for part in parts::split(text) {
            has_documents |= part.form != Form::Text;
            let Err(err) = self.part(origin, &part, &mut all) else {
                continue;
            };
            let reason = match text[..part.offset].matches('\n').count() {
                0 => err.to_string(),
                above => format!("in the document that starts at line {}: {err}", above + 1),
            };
            if is_loss(origin, &part, &err) {
                all.skipped.push(reason)
            } else {
                other_error = other_error.or(Some(reason))
            }
            malformed += 1;
            if malformed == MAX_MALFORMED {
                if contents::mentions_objects(text) {
                    let reason = format!("{malformed} malformed documents; the rest is not read");
                    all.skipped.push(reason);
                }
                break;
            }
        }
        if all.is_empty() && all.logs.is_empty() && origin.is_root {
            all.pasted_events = event_table::section(text);
            if all.is_empty() && messages::is_log(text) {
                return FileContents::bare_log(origin, text);
            }
        }
        if all.is_empty() && all.skipped.is_empty() {
            if origin.promises_objects() {
                all.skipped.extend(other_error);
            }
            if !has_documents && origin.promises_data() {
                all.skipped.extend(why_no_documents(text).map(String::from));
            }
        }
        all
    }

    fn part(
        &mut self,
        origin: &Origin,
        part: &Part<'_>,
        into: &mut FileContents,
    ) -> Result<(), FileError> {
        let split = match &part.form {
            Form::Json => printed::json(part.text.as_bytes()),
            Form::Yaml => printed::yaml(part.text.as_bytes()),
            Form::Log(key) | Form::CutLog(key) => {
                into.logs.push((key.clone(), logs::printed(part.text)));
                if matches!(part.form, Form::CutLog(_)) {
                    let LogKey { namespace, pod, .. } = key;
                    let reason = format!("the file is truncated in a log of {namespace}/{pod}");
                    into.skipped.push(reason);
                }
                None
            }
            // Collectors describe objects that they also save.
            Form::Text if origin.is_collected() => None,
            Form::Text => {
                let parsed = describe::parse(part.text);
                into.descriptions.extend(parsed.descriptions);
                into.skipped.extend(parsed.skipped);
                into.pasted_events.extend(parsed.events);
                into.pasted_events.extend(event_table::tables(part.text));
                None
            }
        };
        if let Some(list) = self.list(split) {
            into.append(list);
            return Ok(());
        }
        let documents = contents::documents(origin, part)?;
        into.skipped.extend(documents.problems);
        let mut result = Ok(());
        for document in documents.json {
            match self.json(&document) {
                Ok(read) if read.unfinished && part.form == Form::Yaml => {
                    result = result.and(Err(FileError::Truncated));
                }
                Ok(read) => into.append(read),
                Err(err) => result = result.and(Err(err)),
            }
        }
        result
    }

    /// Decodes a list that was split, if every item is an object with its `kind`.
    fn list(&mut self, split: Option<SplitList<'_>>) -> Option<FileContents> {
        let split = split?;
        let list = self.manifests.read_split(&split)?;
        (list.objects.len() >= split.items.len()).then(|| list.into())
    }

    pub(super) fn json(&mut self, text: &str) -> Result<FileContents, FileError> {
        // A YAML document may be a scalar.
        if !text.trim_start().starts_with(['{', '[']) {
            return Ok(FileContents::default());
        }
        let manifest = self.manifests.read(text)?;
        let foreign = manifest.foreign;
        let usage = manifest.usage;
        let mut read = FileContents::from(manifest);
        if foreign {
            match CaptureExtras::read(text)? {
                Some(mut extras) => {
                    read.alerts = extras.alerts.take();
                    read.at = Some(extras.at);
                    read.updates.extend(extras.updates());
                }
                None => {
                    read.captured
                        .extend(CaptureDetails::read(text).map_err(CaptureError::from)?);
                    read.alerts = alerts_of_rules(text);
                    read.updates.extend(summary_update(text));
                }
            }
        } else if usage {
            read.updates.extend(usage_updates(text.as_bytes())?);
        }
        Ok(read)
    }
}

/// Says what is wrong with a text without documents, unless it only says that there are none.
fn why_no_documents(text: &str) -> Option<&'static str> {
    let says_none = |line: &str| {
        line.is_empty()
            || line.starts_with('#')
            || line == "null"
            || line.starts_with("No resources found")
    };
    if text.trim().is_empty() {
        Some("the file is empty")
    } else if text.lines().map(str::trim).all(says_none) {
        None
    } else {
        Some("expected JSON, YAML, the output of `oc describe`, a table of events or a log")
    }
}

impl From<Manifest> for FileContents {
    fn from(manifest: Manifest) -> Self {
        Self {
            objects: manifest.objects,
            values: manifest.contents,
            kinds: manifest.kinds,
            other_kinds: manifest.other_kinds,
            skipped: manifest.errors,
            unfinished: manifest.truncated,
            ..Self::default()
        }
    }
}
