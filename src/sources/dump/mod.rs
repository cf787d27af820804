//! Reads a cluster from files: `oc get -o json|yaml`, must-gather, inspect, and redbutton captures.
//!
//! A kind is known if the dump contains at least one object or list of it. Any other kind is
//! unknown, which is not the same as having no objects.
//!
//! Files are read on all cores. The fast path for the YAML that Go prints falls back to the full
//! parser, which also produces every error message.

mod capture_details;
mod capture_extras;
mod clock;
mod contents;
mod copies;
mod describe;
mod described;
mod files;
mod logs;
mod manifests;
mod messages;
mod objects;
mod origin;
mod other_kinds;
mod parts;
mod printed;
mod summary;
mod text;
mod untyped;
mod yaml;

use std::{collections::BTreeSet, path::Path, sync::Arc};

use crate::{
    domain::{Freshness, Kind, Log, LogBook, LogKey, LogSize, Lookup, Object, Text, Time},
    inventory::{
        DetailKey, FiringAlerts, Inventory, MonitoringUpdate, SourceId, SourceState, SourceStatus,
        Update,
    },
    par_map::par_map,
    sources::config_data::{RawData, SecretAccess},
};

pub(crate) use capture_details::CaptureDetails;
pub use capture_extras::CaptureExtras;
pub use files::DumpError;
use files::FileSink;
pub(crate) use files::Skipped;
pub(crate) use files::{DumpProgress, Spool, is_stdin, shown};
pub use manifests::manifests;
pub(crate) use manifests::texts;
pub(crate) use origin::INCOMPLETE_CAPTURE;
use origin::Origin;

/// Number of bytes of files to collect before parsing them in parallel.
const BATCH_BYTES: usize = 128 << 20;

/// Once the logs of a dump take this many bytes, only the recent part of further logs is kept.
const WHOLE_LOGS_BYTES: usize = 128 << 20;

/// A loaded dump.
#[derive(Clone, Debug)]
pub struct Dump {
    /// Its objects.
    pub inventory: Inventory,
    /// Its logs.
    pub logs: LogBook,
    /// Its newest timestamp.
    pub now: Time,
    /// The files, or parts of files, that could not be read.
    pub skipped: Vec<Skipped>,
    /// Whether it was taken at `now`, and not at an unknown time after that.
    has_clock: bool,
}

/// Reads a directory, a file, an archive of either, or standard input if the path is `-`.
///
/// # Errors
/// When the path itself cannot be opened or contains no objects. Errors in individual files are
/// listed in [`Dump::skipped`].
pub fn read(path: &Path) -> Result<Dump, DumpError> {
    read_watched(path, &DumpProgress::default(), &SecretAccess::NamesOnly)
}

/// Like [`read`], and counts what it has read in `progress`.
pub(crate) fn read_watched(
    path: &Path,
    progress: &DumpProgress,
    secrets: &SecretAccess,
) -> Result<Dump, DumpError> {
    let mut builder = Builder {
        secrets: secrets.clone(),
        ..Builder::default()
    };
    files::read_all(path, progress, &mut builder)?;
    builder.parse_batch();
    if !builder.found {
        return Err(DumpError::no_objects(path, &builder.skipped));
    }
    Ok(builder.finish(shown(path)))
}

/// Builds a dump from manifests that were never applied, each with the file that it comes from.
pub(crate) fn of_manifests<'a>(
    path: &Path,
    manifests: impl Iterator<Item = (&'a str, &'a serde_json::Value)>,
) -> Dump {
    let mut builder = Builder::default();
    for (file, manifest) in manifests {
        let contents = builder.reader.json(&manifest.to_string());
        builder.add_file(file, contents);
    }
    builder.inventory.mark_unapplied();
    builder.finish(shown(path))
}

/// Collects the contents of the files.
#[derive(Default)]
struct Builder {
    inventory: Inventory,
    logs: LogBook,
    /// Their total size in bytes.
    log_bytes: usize,
    kinds: BTreeSet<Kind>,
    others: other_kinds::OtherKinds,
    alerts: Option<FiringAlerts>,
    clock: clock::Clock,
    skipped: Vec<Skipped>,
    reader: objects::Reader,
    secrets: SecretAccess,
    captured: Vec<CaptureDetails>,
    /// The ConfigMaps and Secrets of which the current file has a newer copy.
    outdated: BTreeSet<DetailKey>,
    /// The described objects, each with its file.
    descriptions: Vec<(String, describe::Description)>,
    /// The events of pasted tables, each with its file.
    pasted_events: Vec<(String, describe::event_table::PastedEvent)>,
    /// The log that is the whole dump.
    bare_log: Option<LogKey>,
    /// Whether any file had an object or other data besides events.
    has_objects: bool,
    /// Name and contents of the object files that have not been parsed yet.
    batch: Vec<(Origin, Vec<u8>)>,
    /// Their total size in bytes.
    batch_bytes: usize,
    /// Whether any file contained cluster data.
    found: bool,
}

impl FileSink for Builder {
    fn file(&mut self, origin: Origin, body: Vec<u8>) {
        self.batch_bytes += body.len();
        self.batch.push((origin, body));
        if self.batch_bytes >= BATCH_BYTES {
            self.parse_batch();
        }
    }

    fn log(&mut self, key: LogKey, tail: &[u8]) {
        // must-gather leaves an empty file if it had to fetch the log another way.
        if self.logs.at(&key).is_none() || !tail.is_empty() {
            let text = text::decode(tail).text;
            let kept = logs::log_tail(text.as_bytes());
            let times = logs::stripped_times(&text, &kept);
            let is_shortened =
                self.log_bytes > WHOLE_LOGS_BYTES && kept.len() > LogSize::Recent.bytes();
            self.log_bytes += kept.len();
            let mut log = Log {
                is_partial: is_shortened || kept.lines().count() < text.lines().count(),
                times: times.unwrap_or_default(),
                text: kept,
            };
            if is_shortened {
                log.text = crate::text::end(&log.text, LogSize::Recent.bytes()).into();
                log.times = Default::default();
            }
            self.logs.put_log(key.clone(), Ok(log));
        }
    }

    fn skip(&mut self, file: &str, reason: String) {
        self.skipped.push(Skipped {
            file: file.into(),
            why: reason,
        });
    }
}

impl Builder {
    fn parse_batch(&mut self) {
        let batch = std::mem::take(&mut self.batch);
        self.batch_bytes = 0;
        let results = par_map(&mut self.reader, batch, |reader, (origin, body)| {
            (reader.file(&origin, &body), origin.name)
        });
        for (contents, name) in results {
            self.add_file(&name, Ok(contents));
        }
    }

    fn add_file(&mut self, name: &str, result: Result<objects::FileContents, objects::FileError>) {
        let contents = result.unwrap_or_else(|err| {
            self.skip(name, err.to_string());
            objects::FileContents::default()
        });
        self.found |= !contents.is_empty();
        for reason in contents.skipped {
            self.skip(name, reason);
        }
        for (key, log) in contents.logs {
            self.logs.put(key, log);
        }
        for description in contents.descriptions {
            self.descriptions.push((name.to_owned(), description));
        }
        let pasted = contents.pasted_events.into_iter();
        self.pasted_events
            .extend(pasted.map(|event| (name.to_owned(), event)));
        self.bare_log = contents.bare_log.or(self.bare_log.take());
        self.has_objects |= !contents.updates.is_empty()
            || contents
                .objects
                .iter()
                .any(|object| !matches!(object, Object::Event(_)));
        self.kinds.extend(contents.kinds);
        for (kind, group) in contents.other_kinds {
            self.others.list(kind, group);
        }
        for object in contents.objects {
            self.object(object);
        }
        for (key, values) in contents.values {
            self.values(key, values);
        }
        self.outdated.clear();
        self.captured.extend(contents.captured);
        let alerts = self.alerts.take().into_iter().chain(contents.alerts);
        self.alerts = alerts.max_by_key(|found| (found.silences_checked, found.alerts.len()));
        self.clock.add_tick(contents.at);
        for update in contents.updates {
            self.inventory.apply(update);
        }
    }

    fn object(&mut self, object: Object) {
        self.clock.add(&object);
        match (Kind::parse(object.kind()), object) {
            (None, Object::Custom(custom)) => self.others.object(custom),
            (kind, object) => {
                self.kinds.extend(kind);
                let values = match kind {
                    Some(Kind::ConfigMap) => Some(DetailKey::ConfigMap(object.meta().key.clone())),
                    Some(Kind::Secret) => Some(DetailKey::Secret(object.meta().key.clone())),
                    _ => None,
                };
                if copies::put(&mut self.inventory, object) {
                    self.outdated.extend(values);
                }
            }
        }
    }

    /// Keeps the contents of a ConfigMap or Secret, unless those of a copy that is as new are known.
    fn values(&mut self, key: DetailKey, values: RawData) {
        let detail = match key {
            _ if self.inventory.details().get(&key).is_some() && !self.outdated.contains(&key) => {
                return;
            }
            DetailKey::Secret(_) => values.into_secret(&self.secrets),
            _ => values.into_config_map(),
        };
        self.inventory.details_mut().put(key, Lookup::Found(detail));
    }

    /// Returns the freshness of a kind without data: its file could not be read, or there is no
    /// file.
    fn freshness_of_missing(&self, kind: Kind) -> Freshness {
        let is_its_file = |skipped: &&Skipped| {
            let name = Path::new(&skipped.file).file_stem();
            name.is_some_and(|name| name == kind.resource().plural)
        };
        match self.skipped.iter().find(is_its_file) {
            Some(skipped) => Freshness::Unreachable {
                why: format!("{}: {}", skipped.file, skipped.why).into(),
                retry: None,
            },
            None => Freshness::NotConfigured,
        }
    }

    fn finish(mut self, path: &Path) -> Dump {
        std::mem::take(&mut self.others).finish(&mut self.inventory);
        self.add_described();
        self.add_messages();
        for details in std::mem::take(&mut self.captured) {
            details.apply(&mut self.inventory, &mut self.logs);
        }
        let now = self.clock.newest.unwrap_or(Time::UNIX_EPOCH);
        for kind in Kind::ALL.iter().copied() {
            let freshness = if self.kinds.contains(&kind) {
                Freshness::Live(now)
            } else {
                self.freshness_of_missing(kind)
            };
            self.inventory.apply(Update::Freshness(kind, freshness));
        }
        let address: Text = path.display().to_string().into();
        let status = SourceStatus {
            state: SourceState::Live(now),
            address: address.clone(),
            ..SourceStatus::default()
        };
        for name in self.inventory.proxmox.keys().cloned().collect::<Vec<_>>() {
            let id = SourceId::Proxmox(name);
            self.inventory.apply(Update::Source(id, status.clone()));
        }
        if let Some(alerts) = self.alerts {
            self.inventory.apply_monitoring(if alerts.silences_checked {
                MonitoringUpdate::Alertmanager(status.clone())
            } else {
                MonitoringUpdate::Prometheus(status.clone())
            });
            self.inventory
                .apply_monitoring(MonitoringUpdate::Alerts(alerts));
        }
        self.inventory.apply(Update::Source(SourceId::Dump, status));
        let mut identity = (*self.inventory.identity).clone();
        if identity.context.is_empty() {
            identity.context = path
                .file_name()
                .map_or(address, |name| name.to_string_lossy().into());
            self.inventory.identity = Arc::new(identity);
        }
        Dump {
            inventory: self.inventory,
            logs: self.logs,
            now,
            skipped: self.skipped,
            has_clock: self.clock.is_known(),
        }
        .summarized()
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;
    use crate::{
        domain::Pod,
        sources::kube::{ManifestReader, SplitList},
    };

    /// Writes files below a directory, creating parent directories as needed.
    fn write(root: &Path, files: &[(&str, &str)]) {
        for (name, text) in files {
            let file = root.join(name);
            std::fs::create_dir_all(file.parent().unwrap()).unwrap();
            std::fs::write(file, text).unwrap();
        }
    }

    #[test]
    fn must_gather_is_read_and_broken_files_are_reported() {
        let root = tempfile::tempdir().unwrap();
        let pods = "---\napiVersion: v1\nkind: PodList\nitems:\n- metadata: {name: a-0, namespace: app}\n  status: {phase: Running}\n";
        write(
            root.path(),
            &[
                ("release/namespaces/app/core/pods.yaml", pods),
                (
                    "release/namespaces/app/pods/a-0/a/a/logs/current.log",
                    "2026-01-02T03:04:05.123456789Z up\n",
                ),
                ("release/namespaces/app/pods/a-0/a/a/logs/previous.log", ""),
                (
                    "release/cluster-scoped-resources/core/nodes/w1.yaml",
                    "---\napiVersion: v1\nkind: Node\nmetadata: {name: w1}\n",
                ),
                (
                    "release/etcd_info/endpoint_status.json",
                    "[{\"Endpoint\":\"x\"}]",
                ),
                (
                    "release/host_service_logs/kubelet_service.log",
                    "no container's",
                ),
                ("release/cut.json", "{\"kind\":\"Pod\",\"metadata\":{"),
            ],
        );
        let dump = read(root.path()).unwrap();
        assert!(dump.inventory.pods.find("app", "a-0").is_some());
        assert!(dump.inventory.nodes.find("", "w1").is_some());
        let key = LogKey::of(&crate::domain::Key::new("app", "a-0"), &"a".into(), false);
        assert_eq!(dump.logs.at(&key), Some(Ok("up\n")));
        let skipped: Vec<&str> = dump.skipped.iter().map(|skipped| &*skipped.file).collect();
        assert_eq!(skipped, ["release/cut.json"]);
    }

    fn dump_of(items: &serde_json::Value) -> Dump {
        let root = tempfile::tempdir().unwrap();
        let list = json!({"apiVersion": "v1", "kind": "List", "items": items});
        write(root.path(), &[("all.json", &list.to_string())]);
        read(root.path()).unwrap()
    }

    #[test]
    fn kinds_with_the_same_name_are_distinguished_by_group() {
        let object =
            |version, kind| json!({"apiVersion": version, "kind": kind, "metadata": {"name": "x"}});
        let mut event = object("v1", "Event");
        event["involvedObject"] =
            json!({"apiVersion": "longhorn.io/v1", "kind": "Node", "name": "x"});
        let inventory = dump_of(&json!([
            object("longhorn.io/v1", "Backup"),
            object("operator.openshift.io/v1", "Network"),
            object("config.openshift.io/v1", "Network"),
            {"apiVersion": "serving.knative.dev/v1", "kind": "ServiceList", "items": []},
            event,
        ]))
        .inventory;
        let kinds: Vec<&str> = inventory
            .custom_objects()
            .map(|custom| &*custom.kind)
            .collect();
        assert_eq!(
            kinds,
            [
                "Backup.longhorn.io",
                "Network",
                "Network.operator.openshift.io"
            ]
        );
        assert!(!inventory.is_listed("Backup") && !inventory.is_listed("Service"));
        assert!(
            inventory.is_listed("Network") && inventory.is_listed("Service.serving.knative.dev")
        );
        assert_eq!(
            inventory.events.find("", "x").unwrap().about_kind,
            "Node.longhorn.io"
        );
        assert_eq!(
            inventory.kinds_matching("BACKUPS"),
            ["Backup", "Backup.longhorn.io"]
        );
        assert_eq!(inventory.kinds_matching("service"), ["Service"]);
        assert_eq!(inventory.kinds_matching("deployment.apps"), ["Deployment"]);
        assert!(inventory.kinds_matching("thing").is_empty());
    }

    #[test]
    fn dump_time_includes_container_states_and_conditions() {
        let created = "2026-01-01T00:00:00Z";
        let later = "2026-01-02T00:00:00Z";
        for status in [
            json!({"conditions": [{"type": "Ready", "lastTransitionTime": later}]}),
            json!({"containerStatuses": [{"state": {"running": {"startedAt": later}}}]}),
            json!({"initContainerStatuses": [{"lastState": {"terminated": {"finishedAt": later}}}]}),
        ] {
            let pod = json!({"apiVersion": "v1", "kind": "Pod", "metadata": {"creationTimestamp": created}, "status": status});
            assert_eq!(dump_of(&json!([pod])).now.to_string(), later, "{status}");
        }
    }

    /// A list as `oc get` prints it.
    fn list() -> serde_json::Value {
        let pod = |name: &str| json!({"apiVersion": "v1", "kind": "Pod", "metadata": {"name": name, "namespace": "app"}, "status": {"message": "it's \"so\":\n- größe"}});
        let items: Vec<_> = (0..600).map(|nth| pod(&format!("pod-{nth}"))).collect();
        json!({"apiVersion": "v1", "items": items, "kind": "List", "metadata": {}})
    }

    fn pods(name: &str, body: &[u8]) -> (Vec<Arc<Pod>>, Vec<Skipped>) {
        let root = tempfile::tempdir().unwrap();
        write(
            root.path(),
            &[("node.yaml", "apiVersion: v1\nkind: Node\n")],
        );
        std::fs::write(root.path().join(name), body).unwrap();
        let dump = read(root.path()).unwrap();
        (dump.inventory.pods.iter().cloned().collect(), dump.skipped)
    }

    #[test]
    fn list_parses_the_same_in_every_format_and_encoding() {
        let list = list();
        let yaml = crate::yaml::to_string(&list).unwrap();
        // A leading space prevents the list from being split.
        let whole = pods("all.json", format!(" {list}").as_bytes());
        assert_eq!((whole.0.len(), whole.1.len()), (600, 0));
        for (name, text, split) in [
            (
                "all.json",
                list.to_string(),
                printed::json as fn(&[u8]) -> Option<SplitList<'_>>,
            ),
            ("all.json", format!("{list:#}\n"), printed::json),
            ("all.yaml", yaml, printed::yaml),
        ] {
            let pieces = split(text.as_bytes()).unwrap();
            let quick = ManifestReader::default().read_split(&pieces).unwrap();
            assert_eq!(quick.objects.len(), 600);
            let windows = format!("\u{feff}{}", text.replace('\n', "\r\n"));
            let wide: Vec<u8> = windows.encode_utf16().flat_map(u16::to_le_bytes).collect();
            for body in [text.as_bytes(), windows.as_bytes(), &wide] {
                assert_eq!(pods(name, body), whole, "{name}");
            }
        }
    }

    #[test]
    fn wrong_split_or_broken_item_does_not_lose_other_items() {
        let mut list = list();
        let inner = list["items"][0].clone();
        list["items"][1]["spec"] = json!({"unknown": [inner, inner]});
        assert_eq!(pods("all.json", list.to_string().as_bytes()).0.len(), 600);
        list["items"][400]["metadata"] = json!(7);
        let yaml = crate::yaml::to_string(&list).unwrap();
        for (name, text) in [("all.json", format!("{list:#}")), ("all.yaml", yaml)] {
            let (read, skipped) = pods(name, text.as_bytes());
            assert_eq!((read.len(), skipped.len()), (599, 1));
            assert!(skipped[0].why.starts_with("item 400 (Pod)"), "{skipped:?}");
        }
    }

    #[test]
    fn truncated_list_is_reported_and_skipped() {
        let list = list();
        let yaml = crate::yaml::to_string(&list).unwrap();
        for (name, text) in [
            ("all.json", list.to_string()),
            ("all.json", format!("{list:#}")),
            ("all.yaml", yaml),
        ] {
            // Truncate at the end of a line, so that the remaining YAML is still valid.
            let half = text.len() / 2;
            let end = text
                .bytes()
                .skip(half)
                .position(|byte| byte == b'\n')
                .map_or(half, |at| half + at + 1);
            let (read, skipped) = pods(name, &text.as_bytes()[..end]);
            assert_eq!((read.len(), skipped.len()), (0, 1), "{name}");
            assert_eq!(skipped[0].file, name);
        }
    }

    #[test]
    fn file_read_in_chunks_is_complete() {
        let text = format!("{}{}", " ".repeat(files::CHUNK_BYTES - 100), list());
        assert_eq!(pods("all.json", text.as_bytes()).0.len(), 600);
    }

    #[test]
    fn oversized_file_is_reported_rather_than_truncated() {
        let root = tempfile::tempdir().unwrap();
        let path = root.path().join("events.json");
        let file = std::fs::File::create(&path).unwrap();
        // A sparse file, which uses no disk space.
        file.set_len((512 << 20) + 1).unwrap();
        let error = read(&path).unwrap_err().to_string();
        assert!(
            error.contains("513 MiB exceeds the limit of 512 MiB"),
            "{error}"
        );
        let error = read(root.path()).unwrap_err().to_string();
        assert!(error.contains("events.json: 513 MiB"), "{error}");
    }
}
