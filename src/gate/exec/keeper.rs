//! Keeps the newly bound volumes of a cluster: when they are seen, and before a change is sent.

use std::{error::Error, io, path::PathBuf};

use futures::future::BoxFuture;

use super::kube::session::Session;
use crate::{
    domain::{Key, Time},
    gate::{
        KubeWriter, Outcome, Route, Summary,
        keep::{Backlog, KeepError, KeepRules, choice, target_of},
        model::outcome::WaitResult,
        operation::Operation,
    },
    inventory::KeepChoice,
    journal::{EntryKind, Journal, Record},
};

/// Returns the keeper for a context, if the user keeps the volumes of its cluster.
pub(crate) type FindKeeper = Box<dyn Fn(&str) -> BoxFuture<'static, Option<Keeper>> + Send + Sync>;

/// The means to keep the volumes of one cluster.
pub(crate) struct Keeper {
    /// The file that stores the choice.
    pub file: PathBuf,
    pub rules: KeepRules,
    pub writer: Result<Box<KubeWriter>, Box<dyn Error + Send + Sync>>,
}

/// The change or the sighting that volumes are kept for, as the journal names it.
pub(super) struct Occasion<'a> {
    pub id: &'a str,
    pub who: &'a str,
    pub context: &'a str,
}

/// The reason why the volumes that a change may delete are not kept.
#[derive(Debug, thiserror::Error)]
pub enum NotKept {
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
        Operation::GUARD_VOLUMES,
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
    /// Keeps the volumes before a change with this intent.
    pub(super) async fn keep_before(
        self,
        change: &Summary,
        journal: &Journal,
        intent: &Record,
    ) -> Result<(), NotKept> {
        let staying = change.volumes.all_pvcs().filter(|pvc| pvc.is_kept());
        let staying: Vec<&Key> = staying.map(|pvc| &pvc.pvc).collect();
        let Record {
            id, who, context, ..
        } = intent;
        let backlog = self
            .keep(&staying, journal, &Occasion { id, who, context })
            .await?;
        match staying
            .into_iter()
            .find(|pvc| backlog.left_alone.contains(pvc))
        {
            Some(pvc) => Err(NotKept::LeftAlone(pvc.clone())),
            None => Ok(()),
        }
    }

    /// Keeps the volumes, and stores whether that succeeded.
    pub(super) async fn keep(
        self,
        deleted: &[&Key],
        journal: &Journal,
        occasion: &Occasion<'_>,
    ) -> Result<Backlog, NotKept> {
        let result = match self.writer {
            Ok(writer) => {
                let kept = keep_new(&writer, &self.rules, deleted, journal, occasion).await;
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
        result.map_err(NotKept::Failed)
    }
}

/// Sets Retain as a change of its own in the journal. Returns what there was to do.
async fn keep_new(
    writer: &KubeWriter,
    rules: &KeepRules,
    deleted: &[&Key],
    journal: &Journal,
    occasion: &Occasion<'_>,
) -> Result<Backlog, KeepError> {
    let id = format!("{}-keep", occasion.id);
    let record = |kind| Record {
        who: occasion.who.into(),
        context: occasion.context.into(),
        command: "redbutton volumes keep".into(),
        ..Record::new(kind, &id, &Time::now().to_string())
    };
    let mut intent = record(EntryKind::Intent);
    intent.reason = "newly bound volumes are kept".into();
    let reading = Session::confirmed(writer, journal, &intent, &|_| {});
    let backlog = Backlog::read(&reading, rules, deleted).await?;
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
    done.map(|_| backlog)
}
