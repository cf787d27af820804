//! Stores the incidents of each cluster in a file of JSON lines. A damaged line costs only itself, and a line of
//! another version is left as it is.

use super::context::Ctx;
use crate::{
    domain::Time,
    insight::incidents::life::{Episode, IncidentLog},
    inventory::Inventory,
};
use serde::{Deserialize, Serialize};
use serde_json::Value;
use sha2::{Digest, Sha256};
use std::{
    fs::{self, File},
    io::{self, Write},
    os::unix::fs::OpenOptionsExt,
    path::{Path, PathBuf},
};

const VERSION: u64 = 1;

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

/// Returns the file for an API server. `oc project` gives one cluster many contexts.
pub(crate) fn path(ctx: &Ctx, server: &str) -> PathBuf {
    let hash = format!("{:x}", Sha256::digest(server));
    ctx.paths
        .state
        .join("incidents")
        .join(format!("{}.jsonl", &hash[..16]))
}

/// Reads the log of a live cluster for a command, which works without it too.
pub(crate) fn of(ctx: &Ctx, inventory: &Inventory) -> IncidentLog {
    if inventory.is_dump() {
        return IncidentLog::default();
    }
    let stored = read(&path(ctx, &inventory.identity.server));
    stored
        .inspect_err(|err| tracing::warn!(%err, "the incidents' history cannot be read"))
        .unwrap_or_default()
        .0
}

/// Returns the log, and the lines of other versions.
fn read(path: &Path) -> io::Result<(IncidentLog, Vec<String>)> {
    let (mut log, mut others) = (IncidentLog::default(), Vec::new());
    let bytes = if path.is_file() {
        fs::read(path)?
    } else {
        Vec::new()
    };
    for text in String::from_utf8_lossy(&bytes).lines() {
        let value: Value = serde_json::from_str(text).unwrap_or_default();
        match (value["version"].as_u64(), StoredLine::deserialize(&value)) {
            (Some(VERSION), Ok(line)) => {
                log.episodes.extend(line.incident);
                log.watched.extend(line.watched);
                log.looked = line.looked.or(log.looked);
            }
            (Some(VERSION) | None, _) => tracing::warn!(?path, "a damaged line is left out"),
            (Some(_), _) => others.push(text.to_owned()),
        }
    }
    Ok((log, others))
}

/// Merges a log with its file while no other console does. The log gets the file's content even if writing fails,
/// which leaves the file as it was.
pub(crate) fn merge(path: &Path, log: &mut IncidentLog) -> io::Result<()> {
    let directory = path.parent().unwrap_or(Path::new("."));
    // The file itself is replaced, so it cannot hold the lock.
    let lock = fs::create_dir_all(directory)
        .and_then(|()| {
            File::options()
                .append(true)
                .create(true)
                .mode(0o600)
                .open(path.with_extension("lock"))
        })
        .and_then(|file| file.lock().map(|()| file));
    let (stored, mut lines) = read(path)?;
    log.merge(stored);
    let _lock = lock?;
    let blank = || StoredLine {
        version: VERSION,
        ..StoredLine::default()
    };
    let incidents = log.episodes.iter().map(|it| StoredLine {
        incident: Some(it.clone()),
        ..blank()
    });
    let periods = log.watched.iter().map(|it| StoredLine {
        watched: Some(*it),
        ..blank()
    });
    for line in incidents.chain(periods).chain([StoredLine {
        looked: log.looked,
        ..blank()
    }]) {
        lines.push(serde_json::to_string(&line)?);
    }
    let mut next = tempfile::NamedTempFile::new_in(directory)?;
    next.write_all((lines.join("\n") + "\n").as_bytes())?;
    next.as_file().sync_all()?;
    next.persist(path)?;
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn log(seconds: impl Iterator<Item = i64>) -> IncidentLog {
        let episodes = seconds.map(|second| {
            let (mut episode, at) = (Episode::default(), Time::from_second(second).unwrap());
            (episode.id, episode.noticed, episode.ended) = (second.to_string(), at, Some(at));
            episode
        });
        IncidentLog {
            episodes: episodes.collect(),
            ..IncidentLog::default()
        }
    }

    #[test]
    fn two_consoles_and_a_cut_line_lose_nothing_else() {
        let folder = tempfile::tempdir().unwrap();
        let path = &folder.path().join("a.jsonl");
        fs::write(path, "{\"version\":2}\n{\"version\":1,\"incid").unwrap();
        std::thread::scope(|scope| {
            for start in [0, 10] {
                scope.spawn(move || {
                    (start..start + 10).for_each(|end| merge(path, &mut log(start..=end)).unwrap())
                });
            }
        });
        assert_eq!(
            read(path).unwrap(),
            (log(0..20), vec!["{\"version\":2}".into()])
        );
        merge(path, &mut log(20..600)).unwrap();
        assert_eq!(read(path).unwrap().0, log(100..600));
    }

    #[test]
    fn a_failed_write_keeps_the_file_and_still_reads_it() {
        let folder = tempfile::tempdir().unwrap();
        let path = &folder.path().join("a.jsonl");
        merge(path, &mut log(0..1)).unwrap();
        fs::remove_file(path.with_extension("lock")).unwrap();
        fs::create_dir(path.with_extension("lock")).unwrap();
        let mut own = log(1..2);
        assert!(merge(path, &mut own).is_err());
        assert_eq!((own, read(path).unwrap().0), (log(0..2), log(0..1)));
    }
}
