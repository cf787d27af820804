//! Keeps the newly bound volumes of a cluster before a change is sent.

use std::{error::Error, io, path::PathBuf};

use futures::future::BoxFuture;

use super::kube::session::Session;
use crate::{
    domain::{Key, Time},
    inventory::{Exclusions, KeepChoice},
    journal::{EntryKind, Journal, Record},
    redbutton::{
        KubeWriter, Outcome, Route, Summary,
        keep::{Backlog, KeepError, choice, target_of},
        model::outcome::WaitResult,
        operation::Operation,
    },
};

/// Returns the keeper for a context, if the user keeps the volumes of its cluster.
pub(crate) type FindKeeper = Box<dyn Fn(&str) -> BoxFuture<'static, Option<Keeper>> + Send + Sync>;

/// The means to keep the volumes of one cluster.
pub(crate) struct Keeper {
    /// The file that stores the choice.
    pub file: PathBuf,
    pub exclusions: Exclusions,
    pub writer: Result<Box<KubeWriter>, Box<dyn Error + Send + Sync>>,
}

/// The reason why the volumes that a change may delete are not kept.
#[derive(Debug, thiserror::Error)]
pub(crate) enum NotKept {
    #[error("volumes are no longer kept")]
    Off,
    #[error("volumes could not be kept: {0}")]
    Failed(#[source] Box<dyn Error + Send + Sync>),
    #[error("the volume of PVC {0} is now left alone, and not kept")]
    LeftAlone(Key),
}

/// Whether volumes are kept before a change. They are not if it cannot reach the cluster's objects, or if
/// it is the choice itself.
pub(super) fn precedes(change: &Summary) -> bool {
    let others = [
        Operation::KEEP_VOLUMES,
        Operation::RETAIN_VOLUME,
        Operation::UNKEEP_VOLUMES,
        Operation::SILENCE,
    ];
    !change.is_read_only
        && !matches!(change.route, Route::Checkout | Route::Reveal)
        && others.iter().all(|other| other.name() != change.name)
        && !change.targets.iter().any(|target| target.object.is_guest())
}

impl Keeper {
    /// Keeps the volumes before a change with this intent, and stores whether that succeeded.
    pub(super) async fn keep(
        self,
        change: &Summary,
        journal: &Journal,
        intent: &Record,
    ) -> Result<(), NotKept> {
        let result = match self.writer {
            Ok(writer) => {
                let kept = keep_new(&writer, &self.exclusions, journal, intent).await;
                kept.map_err(|err| Box::new(err) as Box<dyn Error + Send + Sync>)
            }
            Err(err) => Err(err),
        };
        let state = match &result {
            Ok(_) => KeepChoice::On,
            Err(err) => KeepChoice::Failing(err.to_string()),
        };
        let stored = choice::read(&self.file);
        if stored != KeepChoice::Off
            && stored != state
            && let Err(err) = choice::write(&self.file, &state)
        {
            tracing::warn!(%err, "the state of the keeping cannot be stored");
        }
        let left_alone = result.map_err(NotKept::Failed)?;
        let mut shown = change.volumes.all_pvcs();
        match shown.find(|pvc| pvc.is_kept() && left_alone.contains(&pvc.pvc)) {
            Some(pvc) => Err(NotKept::LeftAlone(pvc.pvc.clone())),
            None => Ok(()),
        }
    }
}

/// Sets Retain as a change of its own in the journal. Returns the PVCs that were left alone.
async fn keep_new(
    writer: &KubeWriter,
    exclusions: &Exclusions,
    journal: &Journal,
    next: &Record,
) -> Result<Vec<Key>, KeepError> {
    let id = format!("{}-keep", next.id);
    let record = |kind| Record {
        who: next.who.clone(),
        context: next.context.clone(),
        command: "redbutton volumes keep".into(),
        ..Record::new(kind, &id, &Time::now().to_string())
    };
    let mut intent = record(EntryKind::Intent);
    intent.reason = "newly bound volumes are kept before every change".into();
    let reading = Session::confirmed(writer, journal, &intent, &|_| {});
    let backlog = Backlog::read(&reading, exclusions).await?;
    let pvs = backlog.to_keep.iter();
    intent.objects = pvs.map(|pv| target_of(pv).recorded()).collect();
    let in_flight: Option<io::Result<_>> =
        (!backlog.to_keep.is_empty()).then(|| journal.begin(&intent));
    let in_flight = in_flight.transpose()?;
    let session = Session::confirmed(writer, journal, &intent, &|_| {});
    let done = backlog.work_off(&session).await;
    if let Some(in_flight) = in_flight {
        let result = match &done {
            Ok(done) => WaitResult::Reached(done.clone()),
            Err(err) => err.result(),
        };
        in_flight.end(&Record {
            result: Outcome::from(result).describe(),
            ..record(EntryKind::Outcome)
        })?;
    }
    done.map(|_| backlog.left_alone)
}
