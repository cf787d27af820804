//! Fits a backup to the retention of its storage. vzdump is told to prune nothing, and then refuses
//! an unprotected backup once the guest has as many as the retention keeps.

use serde_json::Value;

use super::{PveWriter, request::node_of};
use crate::{
    domain::{bytes, counted},
    gate::{
        DryRun, ImpactLevel, ImpactLine, OperationPlan, Target,
        operation::{
            proxmox::terms::with_option,
            step::{Call, Step},
        },
    },
    sources::proxmox::truthy,
};

/// The number of protected backups that an account without `Datastore.Allocate` may give a guest, unless
/// the storage sets its own.
const DEFAULT_MAX_PROTECTED: usize = 5;
const PROTECTED: &str = "protected";
/// The note by which the user tells these backups from those that were protected on purpose.
const NOTE: &str = "redbutton";

/// Whether a storage takes another backup of a guest.
enum Room {
    Enough,
    /// The guest has all the backups that the retention keeps, and protected ones of these sizes.
    OnlyProtected {
        kept: usize,
        sizes: Vec<u64>,
    },
    /// It also has all the protected backups that are allowed.
    Full {
        kept: usize,
        protected: usize,
    },
    Unknown,
}

impl PveWriter {
    /// Makes each backup of a plan a protected one where the retention allows no other, and says so.
    /// Refuses the plan if that is not possible either.
    pub(super) async fn fit_retention(&self, plan: &mut OperationPlan) -> Result<(), DryRun> {
        let steps = plan.steps.clone();
        for (nth, mut step) in steps.into_iter().enumerate() {
            let Call::GuestBackup(task) = &step.call else {
                continue;
            };
            let storage = task.storage.clone();
            let guest = step.target.title.clone();
            let at_limit = |kept: usize| {
                let kept = counted(kept, "backup");
                format!("{guest} has reached the retention of {storage}, which keeps {kept}")
            };
            let room = self.room(&step.target, &storage).await;
            let line = match room.unwrap_or(Room::Unknown) {
                Room::Enough => continue,
                Room::OnlyProtected { kept, sizes } => {
                    protect(&mut step);
                    if !sizes.is_empty() {
                        let text = format!(
                            "{guest} already has {} on {storage}, with {}",
                            counted(sizes.len(), "protected backup"),
                            bytes(sizes.iter().sum())
                        );
                        step.impact
                            .push(ImpactLine::new(ImpactLevel::Caution, text));
                    }
                    let text = format!(
                        "{}: this one is protected, so it is never pruned and stays until you delete it",
                        at_limit(kept)
                    );
                    ImpactLine::new(ImpactLevel::Caution, text)
                }
                Room::Full { kept, protected } => {
                    return Err(DryRun::Refused(format!(
                        "{}, and its limit of {}: delete a backup, or choose another storage",
                        at_limit(kept),
                        counted(protected, "protected backup")
                    )));
                }
                Room::Unknown => ImpactLine::new(
                    ImpactLevel::Unknown,
                    format!(
                        "the retention of {storage} was not checked: at its limit the backup fails"
                    ),
                ),
            };
            step.impact.push(line);
            plan.replace_step(nth, step);
        }
        Ok(())
    }

    /// Returns `None` if the retention or the backups cannot be read.
    async fn room(&self, target: &Target, storage: &str) -> Option<Room> {
        // `/storage/NAME` would need Datastore.Allocate
        let all = self.client.get("/storage").await.ok()?;
        let config = all
            .as_array()?
            .iter()
            .find(|entry| entry["storage"] == storage)?;
        let node = node_of(target);
        let id = &*target.object.key.name;
        let kept = match kept_by(config) {
            Some(kept) => kept,
            None => {
                // the host's vzdump.conf applies
                let path = format!("/nodes/{node}/vzdump/defaults?storage={storage}");
                kept_by(&self.client.get(&path).await.ok()?).unwrap_or(0)
            }
        };
        if kept == 0 {
            return Some(Room::Enough);
        }
        let path = format!("/nodes/{node}/storage/{storage}/content?content=backup&vmid={id}");
        let rows = self.client.get(&path).await.ok()?;
        let is_of_guest = |row: &&Value| {
            let kind = &*target.object.kind;
            row["subtype"]
                .as_str()
                .is_none_or(|subtype| subtype == kind)
                && number(&row["vmid"]) == id.parse().ok()
        };
        let backups = rows.as_array()?.iter().filter(is_of_guest);
        let (protected, others): (Vec<&Value>, Vec<&Value>) =
            backups.partition(|row| truthy(&row[PROTECTED]));
        if others.len() < kept {
            return Some(Room::Enough);
        }
        Some(match self.max_protected(config, storage).await {
            Some(max) if protected.len() >= max => Room::Full {
                kept,
                protected: max,
            },
            _ => Room::OnlyProtected {
                kept,
                sizes: protected
                    .iter()
                    .map(|row| number(&row["size"]).map_or(0, i64::unsigned_abs))
                    .collect(),
            },
        })
    }

    /// The number of protected backups that a guest may have; `None` if there is no limit.
    async fn max_protected(&self, config: &Value, storage: &str) -> Option<usize> {
        if let Some(max) = number(&config["max-protected-backups"]) {
            // -1 lifts the limit
            return usize::try_from(max).ok();
        }
        let acl_path = format!("/storage/{storage}");
        let lacks = self.lacks(&acl_path, &[&["Datastore.Allocate"]]).await;
        lacks.map(|_| DEFAULT_MAX_PROTECTED)
    }
}

fn protect(step: &mut Step) {
    if let Call::GuestBackup(task) = &mut step.call
        && task.form.iter().all(|(name, _)| *name != PROTECTED)
    {
        task.form.push((PROTECTED, "1".into()));
        task.form.push(("notes-template", NOTE.into()));
        task.done.push_str(". The backup is protected");
        step.command = with_option(
            &step.command,
            &format!("--protected 1 --notes-template {NOTE}"),
        );
    }
}

/// The number of backups that a configuration keeps of each guest: the sum of its keep options, or 0 for
/// all. `None` if it sets no retention.
fn kept_by(config: &Value) -> Option<usize> {
    let Some(options) = config["prune-backups"].as_str() else {
        // the option that it replaced, which version 8 still reads
        return usize::try_from(number(&config["maxfiles"])?).ok();
    };
    let options = options
        .split(',')
        .filter_map(|option| option.split_once('='));
    // `keep-all=1` allows no other option
    let counts = options.filter(|(name, _)| *name != "keep-all");
    let counts = counts.filter_map(|(_, count)| count.parse::<usize>().ok());
    Some(counts.fold(0, usize::saturating_add))
}

/// Parses an integer, which the API may send as a string.
fn number(value: &Value) -> Option<i64> {
    value.as_i64().or_else(|| value.as_str()?.parse().ok())
}
