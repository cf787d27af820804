//! Stores the incidents of each cluster in a file of JSON lines. A damaged line costs only itself, and a line of
//! another version is left as it is. The cluster's summary has a file beside it.

use super::keeping::KeepingWatch;
use crate::{
    context::Ctx,
    domain::Time,
    insight::incidents::life::{ClusterSummary, Episode, IncidentLog, Look},
    inventory::Inventory,
    text_file::{self, Mode},
};
use jiff::SignedDuration;
use serde::{Deserialize, Serialize};
use serde_json::Value;
use sha2::{Digest, Sha256};
use std::{
    fs::{self, File, TryLockError},
    io,
    os::unix::fs::OpenOptionsExt,
    path::{Path, PathBuf},
    sync::Arc,
    time::{Duration, Instant},
};

const VERSION: u64 = 1;
/// The longest wait of a subcommand for another process, which may be suspended while it holds the lock.
const LOCK_PATIENCE: Duration = Duration::from_secs(2);
const LOCK_POLL: Duration = Duration::from_millis(5);

#[derive(Default, Serialize, Deserialize)]
struct StoredLine {
    version: u64,
    #[serde(skip_serializing_if = "Option::is_none")]
    incident: Option<Episode>,
    #[serde(skip_serializing_if = "Option::is_none")]
    watched: Option<[Time; 2]>,
    #[serde(skip_serializing_if = "Option::is_none")]
    looked: Option<[Time; 2]>,
}

#[derive(Serialize, Deserialize)]
struct StoredSummary {
    version: u64,
    #[serde(flatten)]
    summary: ClusterSummary,
}

/// Returns the file for an API server. `oc project` gives one cluster many contexts.
pub(crate) fn path(state: &Path, server: &str) -> PathBuf {
    let hash = hex::encode(Sha256::digest(server));
    state
        .join("incidents")
        .join(format!("{}.jsonl", &hash[..16]))
}

fn summary_path(log: &Path) -> PathBuf {
    log.with_extension("summary.json")
}

/// Reads the log of a live cluster for a command, which works without it too.
pub(crate) fn of(ctx: &Ctx, inventory: &Inventory) -> IncidentLog {
    if inventory.is_dump() {
        return IncidentLog::default();
    }
    let stored = read(&path(&ctx.paths.state, &inventory.identity.server));
    let (log, _) = stored
        .inspect_err(|err| tracing::warn!(%err, "the incidents' history cannot be read"))
        .unwrap_or_default();
    log
}

/// Returns when the user last looked at a console, or else the time a day ago.
pub(crate) fn start_of_night(log: &IncidentLog, now: Time) -> Time {
    log.last_look(now)
        .unwrap_or(now - SignedDuration::from_hours(24))
}

/// Records the PVs of a live cluster, whose list began at `listed`, and tells the inventory what became
/// of earlier ones. Returns the log. A command works without its file too.
pub(crate) fn record_volumes(ctx: &Ctx, inventory: &mut Inventory, listed: Time) -> IncidentLog {
    if inventory.is_dump() || inventory.identity.server.is_empty() {
        return of(ctx, inventory);
    }
    let path = path(&ctx.paths.state, &inventory.identity.server);
    let lock = lock_promptly(&path);
    let (mut log, others, lock) = match read(&path) {
        Ok((log, others)) => (log, others, lock),
        Err(err) => (IncidentLog::default(), Vec::new(), Err(err)),
    };
    let look = Look {
        listed,
        now: Time::now(),
        can_wait: false,
    };
    if log.misses_volume(inventory, look) {
        // Its deletion may have been confirmed while the lists were read.
        inventory.set_keeping(KeepingWatch::of(ctx).current);
    }
    let episodes = log.episodes.clone();
    let had_summary = log.summary.is_some();
    if log.follow_volumes(inventory, look) {
        let stored = lock.and_then(|_held| {
            if log.episodes != episodes {
                write_log(&path, &log, others)?;
            }
            match &log.summary {
                Some(summary) => write_summary(&path, summary, had_summary),
                None => Ok(()),
            }
        });
        if let Err(err) = stored {
            tracing::warn!(%err, "the PVs are not recorded in the incidents' history");
        }
    }
    inventory.set_lost_volumes(log.lost_volumes());
    inventory.set_volume_past(log.volume_past(inventory));
    log
}

/// Returns the summary of a log, if it has one that can be read, and whether that is of another version.
fn read_summary(log: &Path) -> (Option<ClusterSummary>, bool) {
    let path = summary_path(log);
    let Some(bytes) = path.is_file().then(|| fs::read(&path).ok()).flatten() else {
        return (None, false);
    };
    let value: Value = serde_json::from_slice(&bytes).unwrap_or_default();
    match (
        value["version"].as_u64(),
        StoredSummary::deserialize(&value),
    ) {
        (Some(VERSION), Ok(stored)) => (Some(stored.summary), false),
        (Some(VERSION) | None, _) => {
            tracing::warn!(?path, "a damaged summary is left out");
            (None, false)
        }
        (Some(_), _) => (None, true),
    }
}

/// Returns the log, and the lines of other versions.
fn read(path: &Path) -> io::Result<(IncidentLog, Vec<String>)> {
    let mut log = IncidentLog::default();
    let mut others = Vec::new();
    let bytes = if path.is_file() {
        fs::read(path)?
    } else {
        Vec::new()
    };
    for text in String::from_utf8_lossy(&bytes).lines() {
        let value: Value = serde_json::from_str(text).unwrap_or_default();
        match (value["version"].as_u64(), StoredLine::deserialize(&value)) {
            (Some(VERSION), Ok(line)) => {
                log.episodes
                    .extend(line.incident.map(Episode::with_implied_ending));
                log.watched.extend(line.watched);
                log.looked = line.looked.or(log.looked);
            }
            (Some(VERSION) | None, _) => tracing::warn!(?path, "a damaged line is left out"),
            (Some(_), _) => others.push(text.to_owned()),
        }
    }
    log.forget_future(Time::now());
    let (summary, _) = read_summary(path);
    log.summary = summary.map(Into::into);
    Ok((log, others))
}

fn directory(path: &Path) -> &Path {
    path.parent().unwrap_or(Path::new("."))
}

/// Opens the file that holds the lock of a log. The log itself is replaced, so it cannot.
fn lock_file(path: &Path) -> io::Result<File> {
    fs::create_dir_all(directory(path))?;
    File::options()
        .append(true)
        .create(true)
        .mode(0o600)
        .open(path.with_extension("lock"))
}

pub(super) fn lock_promptly(path: &Path) -> io::Result<File> {
    let file = lock_file(path)?;
    let deadline = Instant::now() + LOCK_PATIENCE;
    loop {
        match file.try_lock() {
            Ok(()) => return Ok(file),
            Err(TryLockError::WouldBlock) if Instant::now() < deadline => {
                std::thread::sleep(LOCK_POLL);
            }
            Err(err) => return Err(err.into()),
        }
    }
}

/// Merges a log with its file while no other process does. The log gets the file's content even if writing fails,
/// which leaves the file as it was.
pub(crate) fn merge(path: &Path, log: &mut IncidentLog, now: Time) -> io::Result<()> {
    let lock = lock_file(path).and_then(|file| file.lock().map(|()| file));
    let (stored, others) = read(path)?;
    let stored_at = stored.summary.as_ref().map(|summary| summary.at);
    log.merge(stored, now);
    let _lock = lock?;
    // The log goes first: after a failure between the two, the next comparison finds the same again.
    write_log(path, log, others)?;
    // A summary from the future is that of a clock which was wrong.
    let is_newer = |own: &&Arc<ClusterSummary>| stored_at.is_none_or(|at| at < own.at || at > now);
    match log.summary.as_ref().filter(is_newer) {
        Some(own) => write_summary(path, own, stored_at.is_some()),
        None => Ok(()),
    }
}

/// `lines` are those of other versions.
fn write_log(path: &Path, log: &IncidentLog, mut lines: Vec<String>) -> io::Result<()> {
    let blank = || StoredLine {
        version: VERSION,
        ..StoredLine::default()
    };
    let incidents = log.episodes.iter().map(|episode| StoredLine {
        incident: Some(episode.clone()),
        ..blank()
    });
    let periods = log.watched.iter().map(|period| StoredLine {
        watched: Some(*period),
        ..blank()
    });
    for line in incidents.chain(periods).chain([StoredLine {
        looked: log.looked,
        ..blank()
    }]) {
        lines.push(serde_json::to_string(&line)?);
    }
    replace(path, &lines.join("\n"))
}

/// Leaves a summary of another version alone. One that `was_read` is of this version.
fn write_summary(log: &Path, summary: &ClusterSummary, was_read: bool) -> io::Result<()> {
    if !was_read && matches!(read_summary(log), (_, true)) {
        return Ok(());
    }
    let stored = StoredSummary {
        version: VERSION,
        summary: summary.clone(),
    };
    replace(&summary_path(log), &serde_json::to_string(&stored)?)
}

fn replace(path: &Path, text: &str) -> io::Result<()> {
    text_file::replace(path, format!("{text}\n"), Mode::Fixed(0o600))
}

#[cfg(test)]
mod tests {
    use super::*;

    const NOW: Time = Time::constant(1000, 0);

    fn log(seconds: impl Iterator<Item = i64>) -> IncidentLog {
        let episodes = seconds.map(|second| {
            let mut episode = Episode::default();
            let at = Time::from_second(second).unwrap();
            (episode.id, episode.noticed, episode.ended) = (second.to_string(), at, Some(at));
            episode
        });
        let mut log = IncidentLog::default();
        log.episodes = episodes.collect();
        log
    }

    #[test]
    fn two_consoles_and_a_cut_line_lose_nothing_else() {
        let folder = tempfile::tempdir().unwrap();
        let path = &folder.path().join("a.jsonl");
        fs::write(path, "{\"version\":2}\n{\"version\":1,\"incid").unwrap();
        std::thread::scope(|scope| {
            for start in [0, 10] {
                scope.spawn(move || {
                    (start..start + 10)
                        .for_each(|end| merge(path, &mut log(start..=end), NOW).unwrap())
                });
            }
        });
        assert_eq!(
            read(path).unwrap(),
            (log(0..20), vec!["{\"version\":2}".into()])
        );
        merge(path, &mut log(20..600), NOW).unwrap();
        assert_eq!(read(path).unwrap().0, log(100..600));
    }

    #[test]
    fn a_failed_write_keeps_the_file_and_still_reads_it() {
        let folder = tempfile::tempdir().unwrap();
        let path = &folder.path().join("a.jsonl");
        merge(path, &mut log(0..1), NOW).unwrap();
        fs::remove_file(path.with_extension("lock")).unwrap();
        fs::create_dir(path.with_extension("lock")).unwrap();
        let mut own = log(1..2);
        assert!(merge(path, &mut own, NOW).is_err());
        assert_eq!((own, read(path).unwrap().0), (log(0..2), log(0..1)));
    }

    #[test]
    fn the_newest_summary_is_kept_and_one_of_another_version_is_left_alone() {
        let folder = tempfile::tempdir().unwrap();
        let path = &folder.path().join("a.jsonl");
        let store = |second| {
            let mut summary = ClusterSummary::default();
            summary.at = Time::from_second(second).unwrap();
            let mut own = log(0..1);
            own.summary = Some(summary.into());
            merge(path, &mut own, NOW).unwrap();
            read(path)
                .unwrap()
                .0
                .summary
                .map(|summary| summary.at.as_second())
        };
        assert_eq!([5, 9, 7].map(store), [5, 9, 9].map(Some));
        fs::write(summary_path(path), "{\"version\":1,\"no").unwrap();
        assert_eq!(store(3), Some(3));
        fs::write(summary_path(path), "{\"version\":2}").unwrap();
        assert_eq!(store(4), None);
    }

    #[test]
    fn a_released_history_is_written_back_with_every_value() {
        let released = include_str!("../../tests/fixtures/compat/9ddf86ed/incidents.jsonl");
        let folder = tempfile::tempdir().unwrap();
        let path = &folder.path().join("a.jsonl");
        fs::write(path, released).unwrap();
        let mut log = IncidentLog::default();
        merge(path, &mut log, "2027-01-02T06:00:00Z".parse().unwrap()).unwrap();
        assert_eq!(log.episodes.len(), 22);

        let parse = |line| serde_json::from_str::<Value>(line).unwrap();
        let text = fs::read_to_string(path).unwrap();
        let written: Vec<Value> = text.lines().map(parse).collect();
        for line in released.lines().map(parse) {
            let has_its_values = |other: &Value| match line["incident"].as_object() {
                Some(fields) => fields
                    .iter()
                    .all(|(key, value)| other["incident"].get(key) == Some(value)),
                None => *other == line,
            };
            assert!(written.iter().any(has_its_values), "{line}");
        }
    }

    #[test]
    fn a_deletion_without_an_ending_is_an_acknowledged_loss() {
        let folder = tempfile::tempdir().unwrap();
        let path = &folder.path().join("a.jsonl");
        let mut episode = serde_json::to_value(&log(0..1).episodes[0]).unwrap();
        episode["volumes"] = serde_json::json!({"shop/data": "pv-1"});
        fs::write(path, format!("{{\"version\":1,\"incident\":{episode}}}")).unwrap();
        let stored = read(path).unwrap().0;
        let loss = &stored.episodes[0];
        assert_eq!(
            (loss.outcome(), &*loss.evidence),
            ("lost", "data deleted: shop/data")
        );
        assert_eq!(stored.lost_volumes(), []);
    }
}
