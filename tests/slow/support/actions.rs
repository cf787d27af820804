//! Takes a plan through its dry run, the gate and its writer, with the program's planner and executor.

use std::{fs, path::Path, time::Duration};

use redbutton::internal::{
    changes::{
        replan::ServerPlanner,
        writer::{executor, kube_writer},
    },
    context::{Ctx, Globals},
    domain::{LogBook, ObjectRef, Time},
    gate::{
        Authorized, Confirmation, DryRun, Executed, GateError, Glass, KubeWriter, OperationPlan,
        Origin, Outcome, Planner, Rules, Stop, Target, Tier, Writer, operation::Operation,
    },
    inventory::Inventory,
    snapshot::{self, Snapshot},
};
use serde_json::Value;

/// Returns a target with the object's current UID and resource version.
pub fn target(object: &Value, kind: &str) -> Target {
    let meta = |field: &str| {
        object["metadata"][field]
            .as_str()
            .unwrap_or_default()
            .to_owned()
    };
    let object = ObjectRef::new(kind, &meta("namespace"), &meta("name"));
    Target::new(object, meta("uid"), meta("resourceVersion"))
}

/// Returns a plan in the context `admin` that has only its target, which need not exist.
pub fn bare_plan(operation: Operation, target: Target) -> OperationPlan {
    let mut plan = OperationPlan::new(operation, "admin".into());
    plan.targets = vec![target];
    plan.tier = Tier::Destroy;
    plan
}

/// Answers the dialog of a plan with the text that it asks for.
pub fn answer(
    plan: OperationPlan,
    dry_run: DryRun,
    glass: &Glass,
    shown: Time,
    now: Time,
) -> Result<Authorized<OperationPlan>, GateError> {
    let typed = plan.needs().typed;
    let confirmation = Confirmation {
        origin: Origin::Console(glass),
        typed: &typed,
        shown,
        now,
    };
    let confirmed = plan.into_change(dry_run).confirm(confirmation);
    confirmed.map_err(|refused| {
        let (_, err) = *refused;
        err
    })
}

/// Breaks the glass, waits for the cool-down and confirms the plan.
pub fn confirm(plan: OperationPlan, dry_run: DryRun) -> Authorized<OperationPlan> {
    let shown = Time::now();
    let mut glass = Glass::default();
    let closes = shown + Duration::from_secs(60);
    glass.smash(&plan.context, "a test", closes).unwrap();
    answer(
        plan,
        dry_run,
        &glass,
        shown,
        shown + Duration::from_secs(10),
    )
    .unwrap()
}

/// A user whose kubeconfig, configuration and journal are in one folder.
pub struct Operator {
    ctx: Ctx,
    /// The state from which a change is planned again.
    pub snapshot: Snapshot,
}

fn ctx_in(folder: &Path, context: Option<&str>) -> Ctx {
    let config = folder.join("operator.toml");
    fs::write(
        &config,
        "[kube]\nno-metrics = true\nno-kubelet-stats = true\n",
    )
    .unwrap();
    let globals = Globals {
        config: Some(config),
        kubeconfig: Some(folder.join("kubeconfig")),
        context: context.map(Into::into),
        ..Globals::default()
    };
    let mut ctx = Ctx::load(&globals, None).unwrap();
    ctx.paths.state = folder.into();
    ctx
}

impl Operator {
    /// A user of Argo CD's API or of Proxmox VE, who reads no cluster.
    pub fn without_cluster(folder: &Path) -> Self {
        let ctx = ctx_in(folder, None);
        let snapshot = Snapshot::of(&ctx, Inventory::new(), LogBook::new(), None, Time::now());
        Self { ctx, snapshot }
    }

    fn planner(&self) -> ServerPlanner<'_> {
        ServerPlanner::of(&self.ctx, &self.snapshot, &Rules::default())
    }

    /// Returns the plan as its dialog shows it, and its dry run.
    pub async fn preflight(
        &self,
        writer: Writer<'_>,
        mut plan: OperationPlan,
    ) -> (OperationPlan, DryRun) {
        let dry_run = writer.preflight(&mut plan, &self.planner()).await;
        (plan, dry_run)
    }

    pub async fn execute(
        &self,
        writer: Writer<'_>,
        authorized: Authorized<OperationPlan>,
        on_progress: &(dyn Fn(String) + Send + Sync),
    ) -> Executed {
        let executor = executor(&self.ctx, "tester");
        let planner = self.planner();
        let execution = writer.execute(authorized, &executor, &planner, on_progress);
        execution.await.unwrap()
    }
}

/// An [`Operator`] who is connected to a cluster.
pub struct KubeUser {
    pub operator: Operator,
    pub writer: KubeWriter,
}

impl KubeUser {
    /// Reads the cluster of a context in the folder's kubeconfig.
    pub async fn connect(folder: &Path, context: &str) -> Self {
        let ctx = ctx_in(folder, Some(context));
        let snapshot = snapshot::live(&ctx).await.unwrap();
        Self {
            writer: *kube_writer(&ctx, context, Stop::default()).await.unwrap(),
            operator: Operator { ctx, snapshot },
        }
    }

    /// Limits how long an accepted change is awaited.
    pub fn waiting_at_most(mut self, max_wait: Duration) -> Self {
        self.writer = self.writer.waiting_at_most(max_wait);
        self
    }

    /// Plans an operation from what the server has now, even if the object's menu does not offer it.
    pub async fn plan(&self, operation: Operation, target: Target) -> OperationPlan {
        let bare = bare_plan(operation, target);
        self.operator.planner().plan_again(&bare).await.unwrap()
    }

    pub async fn preflight(&self, plan: OperationPlan) -> (OperationPlan, DryRun) {
        let writer = Writer::Kubernetes(&self.writer);
        self.operator.preflight(writer, plan).await
    }

    pub async fn dry_run(&self, plan: &OperationPlan) -> DryRun {
        let (_, dry_run) = self.preflight(plan.clone()).await;
        dry_run
    }

    /// Confirms a plan once, and executes it.
    pub async fn execute(&self, plan: OperationPlan) -> Outcome {
        self.attempt(plan).await.outcome
    }

    /// Like [`Self::execute`], but also confirms each new plan that is offered because a controller
    /// has edited the target.
    pub async fn perform(&self, mut plan: OperationPlan) -> Outcome {
        loop {
            let executed = self.attempt(plan).await;
            match executed.successor {
                Some(current) => plan = current,
                None => return executed.outcome,
            }
        }
    }

    async fn attempt(&self, plan: OperationPlan) -> Executed {
        let writer = Writer::Kubernetes(&self.writer);
        let authorized = confirm(plan, DryRun::None);
        self.operator.execute(writer, authorized, &|_| {}).await
    }
}
