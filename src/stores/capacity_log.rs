//! Stores one sample a day of each cluster's capacity, as JSON lines. A line that is damaged, of
//! another version or of an earlier cluster at the same address stays as it is.

use std::{
    collections::BTreeMap,
    fs, io,
    path::{Path, PathBuf},
};

use serde::Deserialize;
use serde_json::{Value, json};

use super::incident_log::lock_promptly;
use crate::{
    context::Ctx,
    domain::{DailySamples, Day, Text, Time},
    gate::keep::choice::server_id,
    insight::capacity::review::{Readings, clock_error},
    inventory::Inventory,
    text_file::{self, Mode},
};

const VERSION: u64 = 1;
/// The number of days that are kept. They are counted, so that a wrong date cannot make all too old.
const MAX_DAYS: usize = 120;

/// A line without its values, which most uses skip.
#[derive(Deserialize)]
struct Heading {
    version: u64,
    day: String,
    #[serde(default)]
    cluster: String,
}

#[derive(Deserialize)]
struct Values {
    values: BTreeMap<String, f64>,
}

/// The stored samples of one cluster.
pub(crate) struct CapacityLog {
    path: PathBuf,
    /// The UID of `kube-system`, or empty if it is not known.
    cluster: Text,
}

impl CapacityLog {
    /// A dump has no log.
    pub(crate) fn of(ctx: &Ctx, inventory: &Inventory) -> Option<Self> {
        let server = &inventory.identity.server;
        if inventory.is_dump() || server.is_empty() {
            return None;
        }
        let name = format!("{}.jsonl", server_id(server));
        let system = inventory.namespaces.find("", "kube-system");
        Some(Self {
            path: ctx.paths.state.join("capacity").join(name),
            cluster: system.map(|one| one.meta.uid.clone()).unwrap_or_default(),
        })
    }

    /// Returns the day of a line of this version, and whether it is of this cluster.
    fn day_of(&self, line: &[u8]) -> Option<(Day, bool)> {
        let heading: Heading = serde_json::from_slice(line).ok()?;
        let day = heading.day.parse().ok()?;
        let is_own = heading.cluster.is_empty()
            || self.cluster.is_empty()
            || self.cluster == heading.cluster;
        (heading.version == VERSION).then_some((day, is_own))
    }

    pub(crate) fn read(&self) -> io::Result<DailySamples> {
        let mut days = DailySamples::new();
        for line in lines(&self.path)? {
            if let Some((day, true)) = self.day_of(&line)
                && let Some(values) = values_of(&line)
            {
                days.insert(day, values);
            }
        }
        Ok(days)
    }

    /// Adds the values that the file lacks, while no other process does.
    pub(crate) fn add(&self, days: &DailySamples) -> io::Result<()> {
        let _held = lock_promptly(&self.path)?;
        let mut lines = Vec::from_iter(
            lines(&self.path)?
                .into_iter()
                .map(|line| (self.day_of(&line), line)),
        );
        let mut is_changed = false;
        for (day, values) in days {
            let own = Some((*day, true));
            let found = lines.iter().enumerate().find_map(|(at, (heading, line))| {
                let stored = if *heading == own {
                    values_of(line)
                } else {
                    None
                };
                Some((at, stored?))
            });
            let (at, stored) = found.unzip();
            let mut stored = stored.unwrap_or_default();
            let before = stored.len();
            for (name, value) in values {
                stored.entry(name.clone()).or_insert(*value);
            }
            if stored.len() == before {
                continue;
            }
            // A later release may have added fields.
            let mut line: Value = match at {
                Some(at) => serde_json::from_slice(&lines.remove(at).1)?,
                None => {
                    json!({"version": VERSION, "day": day.to_string(), "cluster": self.cluster})
                }
            };
            line["values"] = json!(stored);
            lines.push((own, serde_json::to_vec(&line)?));
            is_changed = true;
        }
        if !is_changed {
            return Ok(());
        }
        // The lines that were not understood come first, and are not counted.
        lines.sort_by_key(|(heading, _)| *heading);
        let unknown = lines.partition_point(|(heading, _)| heading.is_none());
        lines.drain(unknown..unknown.max(lines.len().saturating_sub(MAX_DAYS)));
        let text = lines
            .into_iter()
            .flat_map(|(_, line)| line.into_iter().chain(*b"\n"));
        text_file::replace(&self.path, Vec::from_iter(text), Mode::Fixed(0o600))
    }
}

fn values_of(line: &[u8]) -> Option<BTreeMap<String, f64>> {
    let Values { values } = serde_json::from_slice(line).ok()?;
    Some(values)
}

fn lines(path: &Path) -> io::Result<Vec<Vec<u8>>> {
    let bytes = match fs::read(path) {
        Err(err) if err.kind() == io::ErrorKind::NotFound => Vec::new(),
        read => read?,
    };
    let lines = bytes.split(|byte| *byte == b'\n');
    Ok(lines
        .filter(|line| !line.is_empty())
        .map(Vec::from)
        .collect())
}

/// Stores today's sample of a live cluster, unless the time is in doubt. A command works without it too.
pub(crate) fn record(ctx: &Ctx, inventory: &Inventory, now: Time) {
    let Some(log) = CapacityLog::of(ctx, inventory) else {
        return;
    };
    if ctx.globals.now.is_some() || clock_error(inventory, now).is_some() {
        return;
    }
    let sample = Readings::of(inventory, &ctx.profile, now).sample();
    if let Err(err) = log.add(&[(Day::of(now), sample)].into()) {
        tracing::warn!(%err, "today's sample of capacity is not stored");
    }
}

#[cfg(test)]
mod tests {
    use std::ops::Range;

    use super::*;

    fn log(folder: &Path, cluster: &str) -> CapacityLog {
        CapacityLog {
            path: folder.join("a.jsonl"),
            cluster: cluster.into(),
        }
    }

    fn samples(days: Range<i64>, name: &str, value: f64) -> DailySamples {
        let day = |day| Day::of(Time::UNIX_EPOCH).plus(day);
        days.map(|nth| (day(nth), [(name.to_owned(), value)].into()))
            .collect()
    }

    #[test]
    fn a_day_keeps_its_first_values_and_what_is_not_understood_stays() {
        let folder = tempfile::tempdir().unwrap();
        let log = log(folder.path(), "uid");
        let foreign: &[u8] =
            b"{\"version\":2,\"day\":\"1970-01-01\",\"values\":{\"a\":9}}\n\xff{\"version\":1,\"d\n";
        let own =
            br#"{"version":1,"day":"1970-01-01","cluster":"uid","values":{"a":1},"later":true}"#;
        fs::write(&log.path, [foreign, &own[..]].concat()).unwrap();
        log.add(&samples(0..1, "a", 2.0)).unwrap();
        assert_eq!(log.read().unwrap(), samples(0..1, "a", 1.0));
        log.add(&samples(0..1, "b", 3.0)).unwrap();
        let own = br#"{"version":1,"day":"1970-01-01","cluster":"uid","values":{"a":1.0,"b":3.0},"later":true}"#;
        assert_eq!(
            fs::read(&log.path).unwrap(),
            [foreign, &own[..], &b"\n"[..]].concat()
        );

        log.add(&samples(1..500, "a", 1.0)).unwrap();
        assert_eq!(log.read().unwrap(), samples(380..500, "a", 1.0));
        assert!(fs::read(&log.path).unwrap().starts_with(foreign));
    }

    #[test]
    fn a_wrong_date_or_a_new_cluster_does_not_replace_the_days() {
        let folder = tempfile::tempdir().unwrap();
        let first = log(folder.path(), "first");
        first.add(&samples(0..90, "a", 1.0)).unwrap();
        first.add(&samples(9000..9001, "a", 1.0)).unwrap();
        let second = log(folder.path(), "second");
        second.add(&samples(89..90, "a", 2.0)).unwrap();
        assert_eq!(first.read().unwrap().len(), 91);
        assert_eq!(second.read().unwrap(), samples(89..90, "a", 2.0));
    }

    #[test]
    fn two_writers_lose_no_day() {
        let folder = tempfile::tempdir().unwrap();
        let log = &log(folder.path(), "");
        std::thread::scope(|scope| {
            for start in [0, 5] {
                scope.spawn(move || {
                    for day in start..start + 5 {
                        log.add(&samples(day..day + 1, "a", 1.0)).unwrap();
                    }
                });
            }
        });
        assert_eq!(log.read().unwrap(), samples(0..10, "a", 1.0));
    }
}
