//! Plans a change again from the server, for the console and for the subcommands.

use std::{collections::BTreeSet, time::Duration};

use futures::{StreamExt, future::BoxFuture, stream};

use crate::{
    check::assess_push,
    context::{Ctx, backends::kube_settings},
    domain::{Key, Kind, LogBook, LogKey, LogSize},
    fix::Fixer,
    gate::{NotPlanned, OperationPlan, PlanInputs, Planner, PlannerError, Rules, Work},
    insight::diagnosis::guest_logs,
    inventory::{Basis, Inventory},
    snapshot::Snapshot,
    sources::kube::{FreshReadError, KubeReader, KubeSettings},
    stores::journal,
};

/// The reason why a confirmed change must not be sent.
#[derive(Debug, thiserror::Error)]
#[expect(private_interfaces, reason = "tests only print it")]
pub enum ReplanError {
    #[error(transparent)]
    Read(#[from] FreshReadError),
    #[error(transparent)]
    Plan(#[from] NotPlanned),
}

/// Reads a basis into an inventory, and returns the reader that did. Without a cluster there is none.
pub(crate) async fn refresh(
    ctx: &Ctx,
    reader: Option<KubeReader>,
    inventory: &mut Inventory,
    mut basis: Basis,
) -> Result<Option<KubeReader>, FreshReadError> {
    if basis.is_empty() {
        return Ok(reader);
    }
    let Some(reader) = reader.as_ref() else {
        return Ok(reader);
    };
    // the kubeconfig's current context may have changed
    let settings = KubeSettings {
        context: Some(reader.context().into()),
        ..kube_settings(ctx)
    };
    let reader = reader.reconnected(&settings, &ctx.logins).await?;
    let guests = std::mem::take(&mut basis.guests);
    *inventory = reader.refreshed(inventory, basis).await?;
    let logs = read_guest_logs(&reader, inventory, &guests).await;
    inventory.set_hangs(guest_logs::hangs(inventory, &logs, ctx.now()));
    Ok(Some(reader))
}

/// Reads the logs that show whether these guests hang. Those of a node that is down never come, and
/// must not hold up a change.
async fn read_guest_logs(
    reader: &KubeReader,
    inventory: &Inventory,
    vmis: &BTreeSet<Key>,
) -> LogBook {
    const PATIENCE: Duration = Duration::from_secs(3);
    const CONCURRENT: usize = 8;
    let vmis = vmis.iter().filter_map(|key| inventory.vmis.get(key));
    let keys: Vec<LogKey> = vmis
        .flat_map(|vmi| guest_logs::keys(inventory, vmi))
        .collect();
    let reads = stream::iter(keys)
        .map(|key| async move { (reader.log_end(&key, LogSize::Tail).await, key) })
        .buffer_unordered(CONCURRENT)
        .take_until(tokio::time::sleep(PATIENCE));
    let mut logs = LogBook::new();
    for (log, key) in reads.collect::<Vec<_>>().await {
        logs.put_log(key, log);
    }
    logs
}

/// Returns the second plan of a change.
///
/// # Errors
/// If the change must not be sent.
pub async fn plan_again(
    ctx: &Ctx,
    reader: Option<KubeReader>,
    mut inputs: PlanInputs,
    shown: &Work,
) -> Result<Work, ReplanError> {
    let basis = shown.basis(&inputs.inventory);
    let reader = refresh(ctx, reader, &mut inputs.inventory, basis).await?;
    let inventory = &inputs.inventory;
    let now = inputs.now;
    let mut current = shown.plan_again(&inputs)?;
    match &mut current {
        Work::Git(plan) if shown.is_push() => {
            let cluster = Fixer::new(ctx, reader, None)
                .checker(inventory)
                .into_cluster(now);
            plan.plan_again(&cluster).await;
        }
        Work::Command(command) if shown.is_push() => {
            if let Some(syncs) =
                assess_push(ctx, reader, inventory, &command.classification, now).await
            {
                command.assessment = syncs;
            }
        }
        _ => {}
    }
    Ok(current)
}

/// Plans an operation again after its request has met a conflict.
pub struct ServerPlanner<'a> {
    pub(crate) ctx: &'a Ctx,
    pub(crate) reader: Option<KubeReader>,
    pub(crate) inputs: PlanInputs,
}

impl<'a> ServerPlanner<'a> {
    /// The planner of a subcommand.
    pub fn of(ctx: &'a Ctx, snapshot: &Snapshot, rules: &Rules) -> Self {
        let inputs = PlanInputs {
            inventory: snapshot.inventory.clone(),
            profile: ctx.profile.clone(),
            rules: rules.clone(),
            now: ctx.now(),
        };
        Self {
            ctx,
            reader: snapshot.reader(),
            inputs,
        }
    }
}

impl Planner for ServerPlanner<'_> {
    fn plan_again<'a>(
        &'a self,
        shown: &'a OperationPlan,
    ) -> BoxFuture<'a, Result<OperationPlan, PlannerError>> {
        Box::pin(async move {
            let mut inputs = self.inputs.clone();
            inputs.now = self.ctx.now();
            let mut basis = shown.basis(&inputs.inventory);
            // A busy target would change again while the lists are read. The executor reads an Application.
            if let [target] = shown.targets.as_slice()
                && target.object.kind != Kind::App.as_str()
            {
                basis.objects = [target.object.clone()].into();
            }
            refresh(self.ctx, self.reader.clone(), &mut inputs.inventory, basis).await?;
            Ok(shown.plan_again(&inputs)?)
        })
    }
}

/// Prepares a plan for its dialog. One that stops pods is made again from the server, which alone
/// knows whether new pods have their ConfigMaps and Secrets. A failure shows after the confirmation.
pub(crate) async fn before_dialog(
    ctx: &Ctx,
    reader: Option<KubeReader>,
    mut inputs: PlanInputs,
    plan: &mut OperationPlan,
) {
    let basis = plan.basis(&inputs.inventory);
    if plan.may_stop_pods()
        && !plan.operation.deploys()
        && plan.differences.is_empty()
        && refresh(ctx, reader, &mut inputs.inventory, basis)
            .await
            .is_ok()
        && let Ok(current) = plan.plan_again(&inputs)
    {
        *plan = current;
    }
    warn_of_concurrent(ctx, plan);
}

/// Adds the other changes in progress on the same objects.
pub(crate) fn warn_of_concurrent(ctx: &Ctx, plan: &mut OperationPlan) {
    match journal::of(ctx).under_way() {
        Ok(in_flight) => plan.warn_of_concurrent(&in_flight),
        // the user sees this error before any change, because the intent cannot be written either
        Err(err) => tracing::warn!(%err, "the journal cannot be read"),
    }
}
