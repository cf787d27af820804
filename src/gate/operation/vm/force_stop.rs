//! `machine.force-stop`: stops a VM with a grace period of 0, also one that is already stopping.
//!
//! It needs `update` on `virtualmachines/stop` in `subresources.kubevirt.io`.

use std::{sync::Arc, time::Duration};

use futures::future::BoxFuture;
use serde_json::json;

use super::{
    requests::{Shown, describe},
    selected_vm, vmi_at,
};
use crate::{
    domain::{Kind, ObjectRef, Text, Vm},
    gate::{
        DataAtRisk, DryRun, ImpactLevel, ImpactLine, OperationPlan, Tier,
        exec::{
            kube::{
                session::{RequestError, Session},
                status::vmi_state,
            },
            wait::Progress,
        },
        model::{
            outcome::{WaitResult, not_sent},
            stakes::Stakes,
        },
        operation::{
            guided::Guided,
            spec::{Drift, Spec},
            step::{Call, Inputs, Procedure, Step, Ways},
        },
        planner::{caused::power_off, impact::gitops::of_drift},
    },
    insight::vm_fate::{RunStrategy, VmRequest, strategy_after},
    sources::kube::{decode_vm, decode_vmi},
    text::shell_word,
};

pub(in crate::gate::operation) const DEFINITION: Guided = Guided {
    spec: Spec {
        name: "machine.force-stop",
        title: "power off {}",
        tier: Tier::Destroy,
        kinds: &["VirtualMachine"],
        stakes: Stakes::in_impact("start it again"),
        drift: Drift::Field("the run strategy", &["spec", "runStrategy"]),
    },
    label: "force a stop",
    is_listed: |_, _| true,
    ways,
};

/// The longest wait for the VMI to end. It stays for as long as its node does not respond.
const TIMEOUT: Duration = Duration::from_secs(180);

fn ways(inputs: &Inputs<'_>, object: &ObjectRef) -> Ways {
    vec![step(inputs, object)]
}

fn step(inputs: &Inputs<'_>, object: &ObjectRef) -> Result<Step, String> {
    let inventory = inputs.inventory;
    let key = &object.key;
    let vm = selected_vm(inventory, object)?;
    let vmi = vmi_at(inventory, key)?.filter(|vmi| !vmi.has_ended());
    let vmi = vmi.ok_or("it is not running")?;
    let stop = ForceStop {
        vm: Shown::of(Kind::Vm, &vm.meta),
        vmi: Shown::of(Kind::Vmi, &vmi.meta),
        run_strategy: vm.run_strategy.clone(),
    };
    Ok(Step {
        way: "power off".into(),
        target: stop.vm.target.clone(),
        command: format!(
            "virtctl stop {} -n {} --force --grace-period=0",
            shell_word(&key.name),
            shell_word(&key.namespace)
        ),
        impact: impact(inputs, vm),
        at_risk: DataAtRisk::Nothing,
        call: Call::Kubernetes(Arc::new(stop)),
    })
}

fn impact(inputs: &Inputs<'_>, vm: &Vm) -> Vec<ImpactLine> {
    let mut lines = vec![ImpactLine::new(ImpactLevel::Loss, "the VM is powered off")];
    let Some(after) = strategy_after(vm, VmRequest::Stop) else {
        let text = "it stays off until it is started";
        lines.push(ImpactLine::new(ImpactLevel::Plain, text));
        return lines;
    };
    let mut text = format!(
        "its run strategy changes from {} to {after}",
        vm.run_strategy
    );
    if RunStrategy::of(vm) == Some(RunStrategy::Once) {
        text.push_str(". A start then sets Always, not Once");
    }
    lines.push(ImpactLine::new(ImpactLevel::Caution, text));
    let apps = inputs.inventory.apps_managing(Kind::Vm.as_str(), &vm.meta);
    if let Some(app) = apps.first() {
        let object = Kind::Vm.at(&vm.meta.key);
        let drift = DEFINITION.spec.drift;
        lines.extend(of_drift(
            inputs.profile,
            app,
            object,
            drift,
            Some("Halted".into()),
        ));
    }
    lines
}

#[derive(Debug)]
struct ForceStop {
    vm: Shown,
    vmi: Shown,
    run_strategy: Text,
}

impl ForceStop {
    /// The subresource takes no preconditions.
    async fn check_preconditions(&self, session: &Session<'_>) -> Result<(), DryRun> {
        let strategy = decode_vm(&self.vm.check(session).await?).run_strategy;
        if strategy != self.run_strategy {
            let reason = format!("it changed since it was shown: its run strategy is {strategy}");
            return Err(DryRun::Refused(reason));
        }
        self.vmi.check(session).await.map(drop)
    }

    async fn stop(&self, session: &Session<'_>) -> Result<(), RequestError> {
        let key = &self.vm.target.object.key;
        session.ask_vm(key, "stop", json!({"gracePeriod": 0})).await
    }

    async fn progress(&self, session: &Session<'_>) -> Result<Progress, RequestError> {
        if let Some(found) = session.get(&self.vmi.path).await? {
            let state = vmi_state(&found);
            if self.vmi.target.check_identity(&found).is_err() {
                let state = format!("was stopped, but has a new VMI, which {state}");
                return Ok(Progress::Failed(state));
            }
            if !decode_vmi(&found).has_ended() {
                return Ok(Progress::Running(format!("has a VMI that {state}")));
            }
        }
        let Some(vm) = self.vm.read(session).await? else {
            return Ok(Progress::Done(
                "no longer exists, and its guest has ended".into(),
            ));
        };
        let vm = decode_vm(&vm);
        let state = format!(
            "is {}, with the run strategy {}",
            vm.status, vm.run_strategy
        );
        let may_boot = RunStrategy::of(&vm) == Some(RunStrategy::Always);
        Ok(match vm.status.as_str() {
            "Stopped" | "Terminating" if !may_boot => Progress::Done(state),
            _ => Progress::Running(state),
        })
    }
}

impl Procedure for ForceStop {
    fn caused(&self, inputs: &Inputs<'_>) -> Option<OperationPlan> {
        let vmi = inputs.inventory.vmis.get(&self.vmi.target.object.key)?;
        Some(power_off(inputs, vmi))
    }

    fn check<'a>(&'a self, session: &'a Session<'a>) -> BoxFuture<'a, Result<(), DryRun>> {
        Box::pin(async move {
            self.check_preconditions(session).await?;
            Ok(self.stop(session).await?)
        })
    }

    fn run<'a>(&'a self, session: &'a Session<'a>) -> BoxFuture<'a, Result<String, WaitResult>> {
        Box::pin(async move {
            self.check_preconditions(session).await.map_err(not_sent)?;
            let title = &self.vm.target.title;
            let read = || self.progress(session);
            match self.stop(session).await {
                Ok(()) => session.wait_for(title, TIMEOUT, read).await,
                Err(RequestError::Lost(err)) => {
                    let state = describe(read().await);
                    Err(WaitResult::lost(err, &format!("{title} {state}")))
                }
                Err(err) => Err(err.into()),
            }
        })
    }
}
