//! `machine.cancel-migration`: deletes a migration, which asks KubeVirt to abort it.
//!
//! It needs `delete` on `virtualmachineinstancemigrations`. An evacuation starts another migration.

use std::{sync::Arc, time::Duration};

use futures::future::BoxFuture;

use super::{
    find,
    requests::{Shown, describe, path},
};
use crate::{
    domain::{AbortStatus, Key, Kind, Migration, Object, ObjectRef, Vmi},
    gate::{
        DataAtRisk, DryRun, ImpactLevel, ImpactLine, Tier,
        exec::{
            kube::{
                session::{RequestError, Session},
                status::vmi_state,
            },
            wait::Progress,
        },
        model::{
            outcome::{WaitResult, not_sent, with_state},
            stakes::Stakes,
        },
        operation::{
            guided::Guided,
            spec::{Drift, Spec},
            step::{Call, Inputs, Procedure, Step, Ways},
        },
    },
    inventory::Inventory,
    sources::kube::{decode_migration, decode_vmi},
    text::shell_word,
};

pub(in crate::gate::operation) const DEFINITION: Guided = Guided {
    spec: Spec {
        name: "machine.cancel-migration",
        title: "cancel the migration of {}",
        tier: Tier::Disrupt,
        kinds: &[
            "VirtualMachine",
            "VirtualMachineInstance",
            "VirtualMachineInstanceMigration",
        ],
        stakes: Stakes::deletes_nothing("migrate again"),
        drift: Drift::None,
    },
    label: "cancel the migration",
    is_listed: may_be_migrating,
    ways,
};

/// The longest wait for the source node to abort the transfer.
const TIMEOUT: Duration = Duration::from_secs(180);

fn ways(inputs: &Inputs<'_>, object: &ObjectRef) -> Ways {
    vec![step(inputs, object)]
}

/// Whether a VM, a VMI or a migration is not known to have nothing to cancel.
fn may_be_migrating(inventory: &Inventory, object: &ObjectRef) -> bool {
    if let Some(Object::Migration(migration)) = inventory.object(object) {
        return !migration.has_ended();
    }
    let not_read = inventory.why_not_read(Kind::Migration, &object.key.namespace);
    not_read.is_some() || in_flight(inventory, &object.key).is_ok()
}

fn step(inputs: &Inputs<'_>, object: &ObjectRef) -> Result<Step, String> {
    let inventory = inputs.inventory;
    let found = find(inventory, object)?;
    let (kind, migration) = match &found {
        Object::Migration(migration) => (Kind::Migration, &**migration),
        Object::Vmi(_) => (Kind::Vmi, in_flight(inventory, &object.key)?),
        _ => (Kind::Vm, in_flight(inventory, &object.key)?),
    };
    let key = &migration.meta.key;
    let guest = Key::new(&key.namespace, &migration.vmi);
    let vmi = inventory.vmis.get(&guest).map(|vmi| &**vmi);
    if let Some(reason) = obstacle(migration, vmi) {
        return Err(reason);
    }
    let cancel = Cancel {
        selected: Shown::of(kind, found.meta()),
        migration: Shown::of(Kind::Migration, &migration.meta),
        guest,
    };
    Ok(Step {
        way: "delete the migration".into(),
        target: cancel.selected.target.clone(),
        command: format!(
            "{} delete vmim {} -n {}",
            inputs.tool(),
            shell_word(&key.name),
            shell_word(&key.namespace)
        ),
        impact: impact(migration, vmi),
        at_risk: DataAtRisk::Nothing,
        call: Call::Kubernetes(Arc::new(cancel)),
    })
}

/// Returns the migration of a VMI that has not ended.
fn in_flight<'a>(inventory: &'a Inventory, vmi: &Key) -> Result<&'a Migration, String> {
    let mut all = inventory.migrations.in_namespace(&vmi.namespace);
    match all.find(|migration| migration.vmi == vmi.name && !migration.has_ended()) {
        Some(migration) => Ok(&**migration),
        None => Err(
            match inventory.why_not_read(Kind::Migration, &vmi.namespace) {
                Some(reason) => format!("migrations were not read ({reason})"),
                None => "no migration of it is in progress".into(),
            },
        ),
    }
}

/// Returns the reason why deleting a migration would not cancel it.
fn obstacle(migration: &Migration, vmi: Option<&Vmi>) -> Option<String> {
    let state = migration.state_with(vmi);
    let problem = if migration.has_ended() {
        format!("has ended: its phase is {}", migration.phase)
    } else if migration.meta.deleting.is_some() {
        "is already being cancelled".into()
    } else if state.is_some_and(|state| state.mode.as_str() == "PostCopy") {
        "is in post-copy mode: the guest already runs on the target node".into()
    } else {
        return None;
    };
    Some(format!("migration {} {problem}", migration.meta.name()))
}

fn impact(migration: &Migration, vmi: Option<&Vmi>) -> Vec<ImpactLine> {
    let node = vmi
        .map(|vmi| vmi.node.as_str())
        .filter(|node| !node.is_empty());
    let text = format!(
        "migration {} is aborted, and the guest stays on {}, unless the migration completes first",
        migration.meta.name(),
        node.unwrap_or("its node")
    );
    let mut lines = vec![ImpactLine::new(ImpactLevel::Plain, text)];
    if let Some(node) = vmi.and_then(|vmi| vmi.evacuation_node.as_ref()) {
        let text = format!(
            "VM {} stays marked for evacuation from {node}, so expect another migration: `virtctl evacuate-cancel` removes the mark",
            migration.vmi
        );
        lines.push(ImpactLine::new(ImpactLevel::Caution, text));
    }
    lines
}

#[derive(Debug)]
struct Cancel {
    /// The VM, the VMI or the migration from which the user started.
    selected: Shown,
    migration: Shown,
    /// The VMI.
    guest: Key,
}

impl Cancel {
    /// Returns the VMI as it is now, if the migration can still be cancelled.
    async fn check_preconditions(&self, session: &Session<'_>) -> Result<Option<Vmi>, DryRun> {
        self.selected.check(session).await?;
        let migration = decode_migration(&self.migration.check(session).await?);
        let vmi = session.get(&path(Kind::Vmi, &self.guest)).await?;
        let vmi = vmi.as_ref().map(decode_vmi);
        match obstacle(&migration, vmi.as_ref()) {
            Some(reason) => Err(DryRun::Refused(reason)),
            None => Ok(vmi),
        }
    }

    async fn delete(&self, session: &Session<'_>) -> Result<(), RequestError> {
        let Shown { target, path } = &self.migration;
        session.delete(path, &target.uid).await.map(drop)
    }

    /// The migration disappears however it ends, so the VMI has to show what happened.
    async fn progress(
        &self,
        session: &Session<'_>,
        before: Option<&Vmi>,
    ) -> Result<Progress, RequestError> {
        let migration = self.migration.read(session).await?;
        let migration = migration.as_ref().map(decode_migration);
        let is_open = migration.is_some_and(|migration| !migration.has_ended());
        let title = Kind::Vmi.at(&self.guest).short();
        let Some(found) = session.get(&path(Kind::Vmi, &self.guest)).await? else {
            return Ok(if is_open {
                Progress::Running("is being deleted".into())
            } else {
                Progress::Done(with_state("has ended", &format!("{title} does not exist")))
            });
        };
        let vmi = decode_vmi(&found);
        let now = |event: &str| with_state(event, &format!("{title} {}", vmi_state(&found)));
        let state = vmi.migration_with_uid(&self.migration.target.uid);
        let has_moved = before.is_some_and(|before| {
            before.meta.uid == vmi.meta.uid && !before.node.is_empty() && before.node != vmi.node
        });
        Ok(match (state, state.and_then(|state| state.abort_status)) {
            (Some(state), _) if state.completed && !state.failed => {
                Progress::Failed(now("completed before it could be cancelled"))
            }
            (_, Some(AbortStatus::Failed)) => Progress::Failed(now("could not be aborted")),
            _ if is_open => Progress::Running("is being cancelled".into()),
            _ if has_moved => Progress::Failed(now("has ended, but the guest has moved")),
            (Some(state), _) if !state.failed => {
                Progress::Running("is gone, but the VMI still reports it as running".into())
            }
            (Some(state), None) if !state.failure.is_empty() => {
                Progress::Done(now(&format!("has ended: {}", state.failure)))
            }
            _ => Progress::Done(now("was cancelled")),
        })
    }
}

impl Procedure for Cancel {
    fn check<'a>(&'a self, session: &'a Session<'a>) -> BoxFuture<'a, Result<(), DryRun>> {
        Box::pin(async move {
            self.check_preconditions(session).await?;
            Ok(self.delete(session).await?)
        })
    }

    fn run<'a>(&'a self, session: &'a Session<'a>) -> BoxFuture<'a, Result<String, WaitResult>> {
        Box::pin(async move {
            let before = self.check_preconditions(session).await.map_err(not_sent)?;
            let title = format!("migration {}", self.migration.target.called);
            let read = || self.progress(session, before.as_ref());
            match self.delete(session).await {
                Ok(()) => session.wait_for(&title, TIMEOUT, read).await,
                Err(RequestError::Lost(err)) => {
                    let state = match self.migration.read(session).await {
                        Ok(Some(found)) if found["metadata"]["deletionTimestamp"].is_null() => {
                            "has not been deleted".into()
                        }
                        _ => describe(read().await),
                    };
                    Err(WaitResult::lost(err, &format!("{title} {state}")))
                }
                Err(err) => Err(err.into()),
            }
        })
    }
}
