//! Starts, stops, restarts, pauses and migrates KubeVirt VMs.

use std::time::Duration;

use futures::future::BoxFuture;
use serde_json::{Value, json};

use super::halt;
use crate::{
    domain::{Kind, Object, Vmi},
    gate::{
        DryRun, KubeWriter, OperationPlan, Refusal, Target, Tier,
        exec::{
            kube::{
                follow::{LiveObject, Sighting, not_completed},
                object::ObjectSession,
                readiness::vm_status,
                request::{self, JSON, KUBEVIRT_SUBRESOURCES, KubeCall},
                revert::Setting,
                vm::GuestEnd,
            },
            response::Response,
            wait::{Progress, RELAPSE_TIME, WaitEnd},
        },
        model::{
            outcome::{WaitResult, not_sent, with_sentence, with_state},
            stakes::{GUEST_STATE, REBOOTS, Stakes},
        },
        operation::{
            kubernetes::{CommandWords, KubeOperation},
            spec::{Drift, Spec},
        },
        planner::impact::{self, context::ImpactContext},
    },
    insight::{
        maintenance::former_node,
        vm_fate::{VmRequest, VmState, stops_by_halting},
    },
    inventory::Inventory,
};

/// The longest wait for a VM's new status.
const TIMEOUT: Duration = Duration::from_secs(180);
const MIGRATION_TIMEOUT: Duration = Duration::from_secs(900);
const NODE_SELECTOR: &str = "addedNodeSelector";
const RUN_STRATEGY: Drift = Drift::Field("the run strategy", &["spec", "runStrategy"]);

/// An operation on a KubeVirt VM.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[cfg_attr(test, derive(strum::EnumCount))]
pub enum VmOperation {
    /// Starts it.
    Start,
    /// Stops it.
    Stop,
    /// Replaces its VMI.
    Restart,
    /// Freezes its guest.
    Pause,
    /// Lets a paused guest continue.
    Unpause,
    /// Moves it to another node while it runs.
    Migrate,
    /// Migrates it to the node that it left for a maintenance.
    MoveBack,
}

impl VmOperation {
    pub(in crate::gate::operation) const fn spec(self) -> Spec {
        match self {
            Self::Start => Spec {
                name: "machine.start",
                title: "start {}",
                tier: Tier::Disrupt,
                kinds: &["VirtualMachine"],
                stakes: Stakes::deletes_nothing("stop it"),
                drift: RUN_STRATEGY,
            },
            Self::Stop => Spec {
                name: "machine.stop",
                title: "stop {}",
                tier: Tier::Destroy,
                kinds: &["VirtualMachine"],
                stakes: Stakes::risks(GUEST_STATE, "start it again"),
                drift: RUN_STRATEGY,
            },
            Self::Restart => Spec {
                name: "machine.restart",
                title: "restart {}",
                tier: Tier::Disrupt,
                kinds: &["VirtualMachine"],
                stakes: Stakes::risks(GUEST_STATE, REBOOTS),
                drift: Drift::None,
            },
            Self::Pause => Spec {
                name: "machine.pause",
                title: "pause {}",
                tier: Tier::Disrupt,
                kinds: &["VirtualMachine", "VirtualMachineInstance"],
                stakes: Stakes::risks(
                    "its memory and disks stay, but open connections can time out",
                    "unpause it",
                ),
                drift: Drift::None,
            },
            Self::Unpause => Spec {
                name: "machine.unpause",
                title: "unpause {}",
                tier: Tier::Disrupt,
                kinds: &["VirtualMachine", "VirtualMachineInstance"],
                stakes: Stakes::deletes_nothing("pause it again"),
                drift: Drift::None,
            },
            Self::MoveBack => Spec {
                title: "move {} back",
                ..Self::Migrate.spec()
            },
            Self::Migrate => Spec {
                name: "machine.migrate",
                title: "migrate {}",
                tier: Tier::Disrupt,
                kinds: &["VirtualMachine", "VirtualMachineInstance"],
                stakes: Stakes::deletes_nothing(
                    "cancel the migration while it runs, or migrate again afterwards",
                ),
                drift: Drift::None,
            },
        }
    }

    pub(in crate::gate::operation) fn offered(
        object: &Object,
        inventory: Option<&Inventory>,
    ) -> Vec<Self> {
        let Some(state) = state(object, inventory) else {
            return Vec::new();
        };
        let mut offered = vec![
            Self::Start,
            Self::Unpause,
            Self::Migrate,
            Self::Pause,
            Self::Restart,
            Self::Stop,
        ];
        offered.retain(|operation| state.refusal(operation.vm_request()).is_none());
        offered
    }

    /// What it asks of KubeVirt, in the terms in which KubeVirt's answer is predicted.
    const fn vm_request(self) -> VmRequest {
        match self {
            Self::Start => VmRequest::Start,
            Self::Stop => VmRequest::Stop,
            Self::Restart => VmRequest::Restart,
            Self::Pause => VmRequest::Pause,
            Self::Unpause => VmRequest::Unpause,
            Self::Migrate | Self::MoveBack => VmRequest::Migrate,
        }
    }

    /// Refuses a typed `virtctl stop` where only the menu's way of stopping works.
    pub(in crate::gate) fn typed_refusal(self, object: &Object) -> Option<Refusal> {
        let is_refused =
            matches!((self, object), (Self::Stop, Object::Vm(vm)) if stops_by_halting(vm));
        let text = "stop with virtctl: it has no VMI between its attempts. Use the action stop";
        is_refused.then(|| Refusal::Wrong(object.reference(), text.into()))
    }

    /// Its request, after the one that withdraws a pending start, if that is needed.
    async fn request(self, vm: ObjectSession<'_>) -> Result<(Option<KubeCall>, KubeCall), DryRun> {
        const VM: &str = "virtualmachines";
        const VMI: &str = "virtualmachineinstances";
        let target = vm.target();
        let found = vm.unchanged().await?;
        let call = match self {
            Self::Start => subresource(target, VM, "start"),
            Self::Stop => match halt::calls(target, &found) {
                Some(calls) => return Ok(calls),
                None => subresource(target, VM, "stop"),
            },
            Self::Restart => subresource(target, VM, "restart"),
            Self::Pause => subresource(target, VMI, "pause"),
            Self::Unpause => subresource(target, VMI, "unpause"),
            Self::Migrate | Self::MoveBack => {
                request::create(Kind::Migration, target, migration(vm))
            }
        };
        Ok((None, call))
    }

    /// Waits for the effect of an accepted request. `previous_vmi` is the UID of the VMI that it
    /// replaces, or empty.
    async fn wait(
        self,
        vm: ObjectSession<'_>,
        response: &Value,
        previous_vmi: &str,
    ) -> Result<String, WaitResult> {
        // without a status to wait for, it waits for a new VMI
        let (followed, status) = match self {
            Self::Start => (vm.follow_setting(Setting::VmRuns(true)), None),
            Self::Restart => (vm.follow(), None),
            Self::Stop => (vm.follow_setting(Setting::VmRuns(false)), Some("Stopped")),
            Self::Pause => (vm.follow(), Some("Paused")),
            Self::Unpause => (vm.follow(), Some("Running")),
            Self::Migrate | Self::MoveBack => return wait_for_migration(vm, response).await,
        };
        let progress = |live: LiveObject| async move {
            match status {
                Some(wanted) if vm_status(&live.json) == wanted => live.done(),
                Some(_) => live.running(),
                None => self.boot_progress(vm.client(), &live, previous_vmi).await,
            }
        };
        let done = followed.until(TIMEOUT, progress).await;
        followed.after_self_heal(done.map_err(not_completed)?).await
    }

    /// Like [`Self::wait`], and also says what became of the guest in the `previous` VMI.
    async fn follow_from(
        self,
        vm: ObjectSession<'_>,
        response: &Value,
        previous: &Vmi,
    ) -> Result<String, WaitResult> {
        let mut result = match self {
            // it may run so briefly that no read sees it
            Self::Unpause if previous.has_io_error() => Ok(String::new()),
            _ => self.wait(vm, response, &previous.meta.uid).await,
        };
        if previous.has_io_error() && self != Self::Stop && result.is_ok() {
            result = watch_for_pause(vm).await;
        }
        let end = match self {
            Self::Stop | Self::Restart => vm.client().end_of(previous).await,
            _ => GuestEnd::Unknown,
        };
        if end == GuestEnd::Unknown {
            return result;
        }
        let sentence = format!("Its guest {}", end.describe());
        match result {
            Ok(done) => Ok(with_sentence(&done, &sentence)),
            Err(other) => Err(other.followed_by(&sentence)),
        }
    }

    async fn boot_progress(self, client: &KubeWriter, vm: &LiveObject, previous: &str) -> Progress {
        let progress = client.boot_progress(&vm.json, previous, vm.describe());
        match progress.await {
            Progress::Done(_) if self == Self::Restart => vm.done_after("was restarted"),
            progress => progress,
        }
    }
}

impl KubeOperation for VmOperation {
    fn label(&self) -> String {
        match *self {
            Self::Start => "start".into(),
            Self::Stop => "stop".into(),
            Self::Restart => "restart the VM".into(),
            Self::Pause => "pause".into(),
            Self::Unpause => "unpause".into(),
            Self::Migrate => "migrate".into(),
            Self::MoveBack => "move back".into(),
        }
    }

    fn command(&self, words: &CommandWords<'_>) -> String {
        let kind = &words.kind;
        let place = &words.place;
        match self {
            Self::Start => format!("virtctl start {place}"),
            Self::Stop => format!("virtctl stop {place}"),
            Self::Restart => format!("virtctl restart {place}"),
            Self::Pause => format!("virtctl pause {kind} {place}"),
            Self::Unpause => format!("virtctl unpause {kind} {place}"),
            Self::Migrate | Self::MoveBack => format!("virtctl migrate {place}"),
        }
    }

    fn command_for(&self, object: &Object, words: &CommandWords<'_>) -> String {
        match (self, object) {
            (Self::Stop, Object::Vm(vm)) if stops_by_halting(vm) => halt::command(vm, words),
            _ => self.command(words),
        }
    }

    fn refusal(&self, inventory: &Inventory, object: &Object) -> Option<Refusal> {
        if *self == Self::MoveBack {
            let vmi = inventory.vmis.get(&object.meta().key);
            if vmi.and_then(|vmi| former_node(inventory, vmi)).is_none() {
                let text = "move back: it is back, or its former node takes no pods".into();
                return Some(Refusal::Wrong(object.reference(), text));
            }
        }
        let reason = state(object, Some(inventory))?.refusal(self.vm_request())?;
        let text = format!("{}: {reason}", self.label());
        Some(Refusal::Wrong(object.reference(), text))
    }

    fn add_impact(&self, plan: &mut OperationPlan, cx: &ImpactContext<'_>, object: &Object) {
        if let Some(state) = state(object, Some(cx.inventory)) {
            impact::vm::of_request(plan, cx, &object.meta().key, self.vm_request(), &state);
        }
    }

    fn check<'a>(&'a self, vm: ObjectSession<'a>) -> BoxFuture<'a, Result<(), DryRun>> {
        Box::pin(async move {
            let (withdrawal, call) = self.request(vm).await?;
            if let Some(withdrawal) = &withdrawal {
                vm.check(withdrawal).await?;
            }
            if *self == Self::MoveBack {
                return check_destination(vm, &call).await;
            }
            vm.check(&call).await
        })
    }

    fn run<'a>(&'a self, vm: ObjectSession<'a>) -> BoxFuture<'a, Result<String, WaitResult>> {
        Box::pin(async move {
            let (withdrawal, call) = self.request(vm).await.map_err(not_sent)?;
            let previous = match self {
                Self::Pause | Self::Migrate | Self::MoveBack => None,
                _ => vm.client().read_vmi(&vm.target().object.key).await,
            };
            let response = match &withdrawal {
                Some(withdrawal) => send_after_withdrawal(vm, withdrawal, &call).await?,
                None => vm.send(&call).await?,
            };
            match &previous {
                Some(previous) => self.follow_from(vm, &response, previous).await,
                None => self.wait(vm, &response, "").await,
            }
        })
    }
}

/// The state of a VM or VMI.
fn state<'a>(object: &'a Object, inventory: Option<&'a Inventory>) -> Option<VmState<'a>> {
    match object {
        Object::Vm(vm) => Some(VmState::of_vm(vm, inventory)),
        Object::Vmi(vmi) => Some(VmState::of_vmi(vmi, inventory)),
        _ => None,
    }
}

/// Calls a subresource of a VM or VMI.
fn subresource(target: &Target, plural: &str, subresource: &str) -> KubeCall {
    let key = &target.object.key;
    KubeCall {
        method: "PUT",
        path: format!(
            "{KUBEVIRT_SUBRESOURCES}/namespaces/{}/{plural}/{}/{subresource}",
            key.namespace, key.name
        ),
        content_type: JSON,
        body: json!({}),
    }
}

/// A live migration of a VM.
fn migration(vm: ObjectSession<'_>) -> Value {
    let key = &vm.target().object.key;
    let mut spec = json!({"vmiName": &*key.name});
    if let Some(hostname) = &vm.planned.destination {
        spec[NODE_SELECTOR] = json!({impact::vm::HOSTNAME: hostname});
    }
    json!({
        "apiVersion": "kubevirt.io/v1",
        "kind": "VirtualMachineInstanceMigration",
        "metadata": {"generateName": format!("{}-", key.name), "namespace": &*key.namespace},
        "spec": spec,
    })
}

/// Refuses a migration whose node the server drops, as it does with any field that it does not know.
async fn check_destination(vm: ObjectSession<'_>, call: &KubeCall) -> Result<(), DryRun> {
    if vm.session.try_out(call).await?["spec"][NODE_SELECTOR].is_null() {
        let text =
            "KubeVirt before 1.6 cannot choose the node: migrate the VM, and the scheduler does";
        return Err(DryRun::Refused(text.into()));
    }
    Ok(())
}

async fn send_after_withdrawal(
    vm: ObjectSession<'_>,
    withdrawal: &KubeCall,
    call: &KubeCall,
) -> Result<Value, WaitResult> {
    match vm.session.exchange(withdrawal).await {
        Response::Rejected(_, message) => return Err(WaitResult::not_sent(message)),
        response => vm.accepted(response).await?,
    };
    vm.send(call).await.map_err(|result| match result {
        WaitResult::Failed(_) => result.followed_by("Its pending start was already withdrawn"),
        _ => result,
    })
}

/// Watches a guest that a disk error had paused. It is a failure if that happens again.
async fn watch_for_pause(vm: ObjectSession<'_>) -> Result<String, WaitResult> {
    let followed = vm.follow();
    let watch = followed.wait(RELAPSE_TIME);
    let watched = watch.run_out(|| followed.describe()).await;
    watched.map_err(not_completed)?;
    let state = followed.describe().await;
    match vm.client().read_vmi(&vm.target().object.key).await {
        Some(vmi) if vmi.is_paused() => Err(WaitResult::Failed(with_state(
            "a disk error has paused the guest again, so its storage still fails",
            &state,
        ))),
        Some(vmi) if vmi.phase == "Running" => Ok(state),
        _ => Err(WaitResult::Unknown(with_state(
            "its guest was not seen to run",
            &state,
        ))),
    }
}

/// Follows the migration in a response. The result says where the guest is now.
async fn wait_for_migration(vm: ObjectSession<'_>, response: &Value) -> Result<String, WaitResult> {
    let migration = request::created_object(Kind::Migration, response);
    let client = vm.client();
    let followed = vm.follow_created(&migration);
    let vmi = &vm.target().object.key;
    let read = || async {
        match followed.read().await {
            Sighting::Found(live) => client.migration_progress(&live).await,
            Sighting::Gone(_) => client.deleted_migration(vmi, &migration.uid).await,
            Sighting::Unreadable(state) => Progress::Running(state),
        }
    };
    match followed.wait(MIGRATION_TIMEOUT).until(read).await {
        Ok(_) => {
            let done = format!("migration {} succeeded", migration.object.key.name);
            Ok(with_state(&done, &vm.follow().describe().await))
        }
        Err(failure) if failure.end == WaitEnd::Failed => {
            let state = vm.follow().describe().await;
            Err(WaitResult::Failed(with_state(&failure.state, &state)))
        }
        Err(unfinished) => Err(not_completed(unfinished)),
    }
}
