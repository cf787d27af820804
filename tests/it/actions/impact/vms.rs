//! The fate of a KubeVirt VM in dialogs, menus and the forecast of a node's loss.

use std::process::Command;

use redbutton::internal::{
    domain::{ObjectRef, Profile, Time},
    gate::{
        ImpactLevel, OperationPlan, Tier,
        operation::{NodeOperation, ObjectOperation, Operation, PodOperation, VmOperation},
        plan_operation,
    },
    inventory::Inventory,
};
use serde_json::{Value, json};

use super::{cluster, explain::Objects, has_impact, losses, object, planned};

const API: &str = "kubevirt.io/v1";
const VM: &str = "VirtualMachine";
const VMI: &str = "VirtualMachineInstance";
const DELETE: Operation = Operation::Object(ObjectOperation::Delete { alone: false });

fn nodes() -> Vec<Value> {
    let status = json!({"status": {"allocatable": {"cpu": "16", "memory": "32Gi", "pods": "50"}, "conditions": [{"type": "Ready", "status": "True"}]}});
    let node = |name| object("v1", "Node", ("", name), status.clone());
    vec![node("n1"), node("n2")]
}

/// A VM with its VMI and its pod on `n1`.
struct Guest {
    vm: Value,
    vmi: Value,
    pod: Value,
}

impl Guest {
    fn new(name: &str, run: &str, eviction: &str) -> Self {
        let owner = |kind: &str| json!([{"apiVersion": API, "kind": kind, "name": name, "uid": format!("uid-{name}"), "controller": true}]);
        let mut spec = json!({"domain": {"memory": {"guest": "2Gi"}}, "volumes": [{"name": "boot", "containerDisk": {"image": "alpine"}}]});
        let vm = json!({"spec": {"runStrategy": run, "template": {"spec": spec}}, "status": {"printableStatus": "Running"}});
        spec["evictionStrategy"] = json!(eviction);
        let conditions = json!([{"type": "LiveMigratable", "status": "True"}]);
        let vmi = json!({"spec": spec, "status": {"phase": "Running", "nodeName": "n1", "conditions": conditions}});
        let mut vmi = object(API, VMI, ("lab", name), vmi);
        vmi["metadata"]["ownerReferences"] = owner(VM);
        let container = json!({"name": "compute", "resources": {"requests": {"memory": "2300Mi"}}});
        let pod = json!({"spec": {"nodeName": "n1", "containers": [container]}, "status": {"phase": "Running"}});
        let mut pod = object("v1", "Pod", ("lab", &format!("launcher-{name}")), pod);
        pod["metadata"]["ownerReferences"] = owner(VMI);
        pod["metadata"]["labels"] =
            json!({"kubevirt.io": "virt-launcher", "vm.kubevirt.io/name": name});
        let vm = object(API, VM, ("lab", name), vm);
        Self { vm, vmi, pod }
    }

    fn pinned(mut self) -> Self {
        self.vmi["status"]["conditions"] = json!([{"type": "LiveMigratable", "status": "False", "message": "cannot migrate VMI: it has a GPU"}]);
        self
    }

    /// Sets the VM's status and the phase of its VMI, which is absent if that is empty.
    fn at(mut self, status: &str, phase: &str) -> Self {
        self.vm["status"]["printableStatus"] = json!(status);
        self.vmi["status"]["phase"] = json!(phase);
        if phase != "Running" {
            self.pod = Value::Null;
        }
        if phase.is_empty() {
            self.vmi = Value::Null;
        }
        self
    }

    fn with(mut self, change: impl FnOnce(&mut Self)) -> Self {
        change(&mut self);
        self
    }
}

fn items(guests: impl IntoIterator<Item = Guest>) -> Vec<Value> {
    let objects = guests.into_iter();
    let objects = objects.flat_map(|guest| [guest.vm, guest.vmi, guest.pod]);
    let objects = objects.filter(|object| !object.is_null());
    objects.chain(nodes()).collect()
}

/// Plans an action on the VM `a`, its VMI or its pod.
fn on_a(inventory: &Inventory, action: Operation) -> OperationPlan {
    let target = match action {
        Operation::Pod(PodOperation::Evict) | Operation::Pod(PodOperation::Delete) => {
            ObjectRef::new("Pod", "lab", "launcher-a")
        }
        DELETE => ObjectRef::new(VMI, "lab", "a"),
        _ => ObjectRef::new(VM, "lab", "a"),
    };
    planned(inventory, action, &[target])
}

fn plan_for(guest: Guest, action: Operation) -> OperationPlan {
    on_a(&cluster(items([guest])), action)
}

fn migration(name: &str, phase: &str, minute: u32) -> Value {
    let state = json!({"failureReason": format!("{name} timed out")});
    let fields =
        json!({"spec": {"vmiName": "a"}, "status": {"phase": phase, "migrationState": state}});
    let kind = "VirtualMachineInstanceMigration";
    let mut migration = object(API, kind, ("lab", name), fields);
    migration["metadata"]["creationTimestamp"] = json!(format!("2026-01-01T00:0{minute}:00Z"));
    migration
}

#[test]
fn the_eviction_strategy_decides_whether_an_evicted_vm_is_shut_down() {
    for (eviction, can_migrate, fate) in [
        ("LiveMigrate", true, "migrates"),
        (
            "LiveMigrate",
            false,
            "cannot migrate, so its eviction is refused: it has a GPU",
        ),
        ("LiveMigrateIfPossible", true, "migrates"),
        ("LiveMigrateIfPossible", false, "is shut down"),
        ("None", true, "is shut down"),
        ("External", true, "waits for another controller"),
        ("External", false, "waits for another controller"),
    ] {
        let guest = Guest::new("a", "Always", eviction);
        let guest = if can_migrate { guest } else { guest.pinned() };
        let plan = plan_for(guest, Operation::Pod(PodOperation::Evict));
        assert!(has_impact(&plan, &format!("the VM {fate}")), "{plan:?}");
        assert_eq!(losses(&plan).is_empty(), fate != "is shut down", "{plan:?}");
        assert_eq!(has_impact(&plan, "fits on n2"), fate == "migrates");
    }
}

#[test]
fn a_vmi_without_an_eviction_strategy_has_that_of_the_cluster() {
    for (configuration, fate) in [
        (Some(json!({"evictionStrategy": "LiveMigrate"})), "migrates"),
        (Some(json!({"network": {}})), "is shut down"),
        (None, "may migrate or be shut down"),
    ] {
        let mut items = items([Guest::new("a", "Always", "")]);
        items.extend(configuration.map(|configuration| {
            let spec = json!({"spec": {"configuration": configuration}});
            object(API, "KubeVirt", ("kubevirt", "kubevirt"), spec)
        }));
        let plan = on_a(&cluster(items), Operation::Pod(PodOperation::Evict));
        assert!(has_impact(&plan, &format!("the VM {fate}")), "{plan:?}");
    }
}

#[test]
fn the_run_strategy_decides_whether_a_vm_boots_again() {
    for (run, without_pod, without_vmi) in [
        ("Always", "boots again", "boots again"),
        ("Manual", "stays off (", "stays off ("),
        ("RerunOnFailure", "stays off, unless", "stays off ("),
        ("Once", "stays off (", "boots again"),
    ] {
        let inventory = cluster(items([Guest::new("a", run, "None")]));
        for (action, after) in [
            (Operation::Pod(PodOperation::Evict), without_pod),
            (Operation::Pod(PodOperation::Delete), without_pod),
            (DELETE, without_vmi),
        ] {
            let plan = on_a(&inventory, action);
            let lost = losses(&plan).join("\n");
            let fate = format!("the VM is shut down and {after}");
            assert!(lost.contains(&fate), "{run}, {action:?}: {lost}");
            assert!(lost.contains("disk boot is lost"), "{lost}");
            assert!(!has_impact(&plan, "may recreate"), "{plan:?}");
        }
    }
    let unread = Guest::new("a", "Always", "None").with(|guest| guest.vm = Value::Null);
    assert!(has_impact(
        &plan_for(unread, Operation::Pod(PodOperation::Evict)),
        "was not read"
    ));
}

#[test]
fn a_pod_in_which_no_guest_runs_does_not_shut_one_down() {
    let guest = || Guest::new("a", "Manual", "None");
    let ended = guest().with(|guest| guest.pod["status"]["phase"] = json!("Succeeded"));
    let target = guest().with(|guest| guest.pod["spec"]["nodeName"] = json!("n2"));
    for (guest, text) in [
        (ended, "no guest runs in it"),
        (target, "keeps running on n1"),
    ] {
        let plan = plan_for(guest, Operation::Pod(PodOperation::Delete));
        assert!(has_impact(&plan, text), "{plan:?}");
        assert!(losses(&plan).is_empty() && !has_impact(&plan, "migrated"));
    }
}

fn crowded_node() -> Vec<Value> {
    items([
        Guest::new("a", "Always", "LiveMigrate"),
        Guest::new("back", "Always", "LiveMigrateIfPossible").pinned(),
        Guest::new("ended", "Manual", "None").at("Stopped", "Succeeded"),
        Guest::new("off", "RerunOnFailure", "None"),
        Guest::new("stuck", "Always", "LiveMigrate").pinned(),
    ])
}

fn drain(items: Vec<Value>) -> OperationPlan {
    let node = ObjectRef::new("Node", "", "n1");
    planned(
        &cluster(items),
        Operation::Node(NodeOperation::Drain),
        &[node],
    )
}

#[test]
fn a_drain_names_each_vm_once_and_its_blockers_first() {
    let plan = drain(crowded_node());
    let [stuck, back, off] = losses(&plan)[..] else {
        panic!("{plan:?}");
    };
    assert!(stuck.starts_with("VM lab/stuck cannot migrate and blocks the drain"));
    assert!(back.contains("boots again (run strategy Always); it fits on n2"));
    assert!(off.contains("stays off") && !off.contains("fits"), "{off}");
    assert!(has_impact(&plan, "VM lab/a migrates, and fits on n2"));
    assert!(!has_impact(&plan, "lab/ended") && !has_impact(&plan, "cannot be scheduled"));
    assert_eq!(plan.affected[0].name, "lab/launcher-stuck");
}

#[test]
fn a_drain_counts_the_migrations_that_failed_since_the_last_success() {
    let drained = |phases: [&str; 3]| {
        let mut items = items([Guest::new("a", "Always", "LiveMigrate")]);
        let numbered = (1..).zip(phases);
        items.extend(numbered.map(|(nth, phase)| migration(&format!("m{nth}"), phase, nth)));
        drain(items)
    };
    let failing = drained(["Succeeded", "Failed", "Failed"]);
    assert!(has_impact(&failing, "2 migrations failed: m3 timed out"));
    let recovered = drained(["Failed", "Failed", "Succeeded"]);
    assert!(!has_impact(&recovered, "failed"), "{recovered:?}");
}

#[test]
fn the_loss_of_a_node_places_a_vm_that_restarts_and_not_one_that_stays_off() {
    let folder = Objects(crowded_node()).write();
    let output = Command::new(env!("CARGO_BIN_EXE_redbutton"))
        .arg("--dump")
        .arg(folder.path())
        .args(["capacity", "--lose", "n1", "-o", "json"])
        .env("XDG_CONFIG_HOME", "/nowhere")
        .env("HOME", "/nowhere")
        .output()
        .unwrap();
    let loss: Value = serde_json::from_slice(&output.stdout).unwrap();
    let column = |list: &str, field: &str| -> Vec<Value> {
        let rows = loss[list].as_array().unwrap().iter();
        let mut cells: Vec<Value> = rows.map(|row| row[field].clone()).collect();
        cells.sort_by_key(Value::to_string);
        cells
    };
    assert_eq!(column("moves", "pod"), ["launcher-a", "launcher-back"]);
    assert_eq!(column("stranded", "pod"), ["launcher-stuck"]);
    let fates = ["blocks", "migrates", "restarts", "stays-off"];
    assert_eq!(column("vms", "fate"), fates);
}

fn crash_loop() -> Guest {
    let guest = Guest::new("a", "RerunOnFailure", "None").at("CrashLoopBackOff", "");
    guest.with(|guest| guest.vm["status"]["stateChangeRequests"] = json!([{"action": "Start"}]))
}

#[test]
fn a_vm_offers_what_kubevirt_accepts() {
    let all = [
        (Operation::Vm(VmOperation::Start), "start"),
        (Operation::Vm(VmOperation::Stop), "stop"),
        (Operation::Vm(VmOperation::Restart), "restart"),
        (Operation::Vm(VmOperation::Pause), "pause"),
        (Operation::Vm(VmOperation::Unpause), "unpause"),
        (Operation::Vm(VmOperation::Migrate), "migrate"),
    ];
    let offered = |items: Vec<Value>| {
        let inventory = cluster(items);
        let vm = [ObjectRef::new(VM, "lab", "a")];
        let profile = Profile::default();
        let accepted = all.iter().filter(|(action, _)| {
            plan_operation(&inventory, &profile, *action, &vm, Time::now()).is_ok()
        });
        let names: Vec<&str> = accepted.map(|(_, name)| *name).collect();
        names.join(" ")
    };
    let vm = |run: &str| Guest::new("a", run, "None");
    let probe = |probe: Value| vm("Always").with(|it| it.vmi["spec"]["livenessProbe"] = probe);
    let paused = vm("Always").at("Paused", "Running").with(|guest| {
        guest.vmi["status"]["conditions"] = json!([{"type": "Paused", "status": "True"}]);
    });
    for (guest, expected) in [
        (vm("Always"), "stop restart pause migrate"),
        (vm("Always").pinned(), "stop restart pause"),
        (
            probe(json!({"tcpSocket": {"port": 22}})),
            "stop restart migrate",
        ),
        (
            probe(json!({"guestAgentPing": {}})),
            "stop restart pause migrate",
        ),
        (paused, "stop restart unpause migrate"),
        (vm("Always").at("Stopped", ""), "stop"),
        (
            vm("Always").at("ErrorUnschedulable", "Scheduling"),
            "stop restart",
        ),
        (vm("Halted").at("Stopped", ""), "start"),
        (vm("Manual").at("Stopped", ""), "start"),
        (vm("Manual").at("Stopped", "Succeeded"), "start restart"),
        (vm("Once"), "stop pause migrate"),
        (vm("Once").at("Stopped", "Succeeded"), "stop"),
        (vm("Once").at("CrashLoopBackOff", "Failed"), "stop"),
        (vm("RerunOnFailure").at("Stopped", ""), "start"),
        (crash_loop(), "stop"),
    ] {
        let state = guest.vm.to_string();
        assert_eq!(offered(items([guest])), expected, "{state}");
    }
    let mut migrating = items([vm("Always")]);
    migrating.push(migration("m", "Scheduling", 1));
    assert_eq!(offered(migrating), "stop restart pause");
}

#[test]
fn a_start_or_stop_says_how_the_run_strategy_changes() {
    let line = |guest: Guest, action: Operation| {
        let mut lines = plan_for(guest, action).impact.into_iter();
        lines.find(|line| line.text.contains("runStrategy"))
    };
    let vm = |run: &str| Guest::new("a", run, "None");
    let once = line(vm("Once"), Operation::Vm(VmOperation::Stop)).unwrap();
    assert!(once.text.contains("from Once to Halted. Once is lost"));
    assert_eq!(once.level, ImpactLevel::Caution);
    let always = line(vm("Always"), Operation::Vm(VmOperation::Stop)).unwrap();
    assert!(always.text.ends_with("from Always to Halted"));
    let halted = line(
        vm("Halted").at("Stopped", ""),
        Operation::Vm(VmOperation::Start),
    )
    .unwrap();
    assert!(halted.text.contains("from Halted to Always"));
    assert_eq!(line(vm("Manual"), Operation::Vm(VmOperation::Stop)), None);
    assert_eq!(
        line(vm("RerunOnFailure"), Operation::Vm(VmOperation::Stop)),
        None
    );
    let halt = plan_for(crash_loop(), Operation::Vm(VmOperation::Stop));
    assert!(has_impact(&halt, "from RerunOnFailure to Halted"));
    assert!(halt.commands[0].starts_with("kubectl patch vm a -n lab"));
}

#[test]
fn a_boot_names_pending_changes_and_a_lack_of_room() {
    let start = |domain: Value| {
        let guest = Guest::new("a", "Halted", "None").at("Stopped", "");
        let guest = guest.with(|guest| guest.vm["spec"]["template"]["spec"]["domain"] = domain);
        plan_for(guest, Operation::Vm(VmOperation::Start))
    };
    let large = start(json!({"memory": {"guest": "96Gi"}}));
    assert!(has_impact(&large, "fits on no node") && has_impact(&large, "not enough memory"));
    assert!(!has_impact(&large, "the VM boots"));
    for domain in [
        json!({"memory": {"guest": "8Gi"}}),
        json!({"memory": {"guest": "96Gi"}, "resources": {"requests": {"memory": "8Gi"}}}),
    ] {
        let plan = start(domain);
        assert!(has_impact(&plan, "the VM boots") && losses(&plan).is_empty());
    }
    let pending = "pending changes to the VM take effect";
    let running = || Guest::new("a", "Always", "None");
    let changed = running().with(|guest| {
        guest.vm["status"]["conditions"] = json!([{"type": "RestartRequired", "status": "True"}]);
    });
    assert!(has_impact(
        &plan_for(changed, Operation::Vm(VmOperation::Restart)),
        pending
    ));
    assert!(!has_impact(
        &plan_for(running(), Operation::Vm(VmOperation::Restart)),
        pending
    ));
}

impl Guest {
    fn paused(self, reason: &str) -> Self {
        let conditions = json!([{"type": "AgentConnected", "status": "True"}, {"type": "Paused", "status": "True", "reason": reason}]);
        self.at("Paused", "Running")
            .with(|guest| guest.vmi["status"]["conditions"] = conditions)
    }
}

/// All that a plan says, in one text.
fn told(plan: &OperationPlan) -> String {
    let lines = plan.impact.iter().map(|line| line.text.as_str());
    lines.collect::<Vec<_>>().join("\n")
}

#[test]
fn a_guest_that_cannot_shut_down_is_powered_off_by_every_change() {
    let guest = || Guest::new("a", "Always", "None");
    let no_grace =
        |guest: &mut Guest| guest.vmi["spec"]["terminationGracePeriodSeconds"] = json!(0);
    let no_acpi = |guest: &mut Guest| {
        guest.vmi["spec"]["domain"]["features"] = json!({"acpi": {"enabled": false}})
    };
    let changes = [
        (
            Operation::Vm(VmOperation::Stop),
            ObjectRef::new(VM, "lab", "a"),
        ),
        (
            Operation::Vm(VmOperation::Restart),
            ObjectRef::new(VM, "lab", "a"),
        ),
        (DELETE, ObjectRef::new(VM, "lab", "a")),
        (DELETE, ObjectRef::new(VMI, "lab", "a")),
        (
            Operation::Pod(PodOperation::Delete),
            ObjectRef::new("Pod", "lab", "launcher-a"),
        ),
        (
            Operation::Pod(PodOperation::Evict),
            ObjectRef::new("Pod", "lab", "launcher-a"),
        ),
        (
            Operation::Node(NodeOperation::Drain),
            ObjectRef::new("Node", "", "n1"),
        ),
    ];
    for (operation, target) in changes {
        let plan = |guest| {
            planned(
                &cluster(items([guest])),
                operation,
                std::slice::from_ref(&target),
            )
        };
        for (guest, reason) in [
            (guest().paused("PausedByUser"), "it is paused"),
            (
                guest().paused("PausedIOError"),
                "a disk error has paused it",
            ),
            (guest().with(no_grace), "it gets no grace period"),
            (guest().with(no_acpi), "it has neither ACPI nor an agent"),
        ] {
            let plan = plan(guest);
            let text = told(&plan);
            assert!(
                plan.tier >= Tier::Destroy && text.contains("is powered off"),
                "{text}"
            );
            assert!(
                text.contains(&format!("does not shut down, because {reason}")),
                "{text}"
            );
            assert!(
                !text.contains("is shut down") && !text.contains("shuts down"),
                "{text}"
            );
            assert_eq!(
                text.contains("virtctl unpause vmi a -n lab"),
                reason.contains("paused"),
                "{text}"
            );
        }
        let text = told(&plan(guest()));
        assert!(
            text.contains("is shut down") || text.contains("shuts down"),
            "{text}"
        );
        assert!(!text.contains("does not shut down"), "{text}");
    }
    let restart = Operation::Vm(VmOperation::Restart);
    assert_eq!(plan_for(guest(), restart).tier, Tier::Disrupt);
}

#[test]
fn a_vm_without_a_guest_is_only_deleted() {
    let stopped = Guest::new("a", "Halted", "None").at("Stopped", "");
    let plan = planned(
        &cluster(items([stopped])),
        DELETE,
        &[ObjectRef::new(VM, "lab", "a")],
    );
    assert!(told(&plan).contains("the VM is deleted"), "{plan:#?}");
}

#[test]
fn a_restart_that_no_node_takes_is_as_good_as_a_stop() {
    let device =
        json!({"name": "compute", "resources": {"requests": {"devices.kubevirt.io/tun": "1"}}});
    let guest = Guest::new("a", "Always", "None");
    let guest = guest.with(|guest| guest.pod["spec"]["containers"] = json!([device]));
    let plan = plan_for(guest, Operation::Vm(VmOperation::Restart));
    assert_eq!(plan.tier, Tier::Destroy);
    let plan = format!("{plan:?}");
    assert!(
        plan.contains("stays down until a node") && !plan.contains("by itself"),
        "{plan}"
    );
}

#[test]
fn a_typed_command_that_cuts_the_grace_period_powers_the_guest_off() {
    let objects = Objects(items([Guest::new("a", "Always", "None")]));
    for (command, is_cut) in [
        ("virtctl restart a -n lab --force --grace-period=0", true),
        ("virtctl stop a -n lab --force --grace-period 0", true),
        ("oc delete pod launcher-a -n lab --force", true),
        ("oc delete pod launcher-a -n lab --now", true),
        ("oc adm drain n1 --grace-period=0", true),
        ("virtctl stop a -n lab --force --grace-period=120", false),
        ("oc adm drain n1 --force", false),
        ("oc delete vmi a -n lab --grace-period=0", false),
        ("virtctl restart a -n lab", false),
    ] {
        let impact = objects.explain(command)["impact"].to_string();
        assert_eq!(
            impact.contains("it gets no grace period"),
            is_cut,
            "{command}: {impact}"
        );
        assert_eq!(
            impact.contains("is shut down") || impact.contains("shuts down"),
            !is_cut,
            "{command}: {impact}"
        );
    }
}

#[test]
fn no_approval_covers_a_power_off() {
    let guest = || Guest::new("a", "Always", "None");
    let running = Objects(items([guest()]));
    let paused = Objects(items([guest().paused("PausedByUser")]));
    for command in [
        "virtctl restart a -n lab",
        "virtctl stop a -n lab",
        "virtctl stop a -n lab | cat",
    ] {
        let judged = |objects: &Objects| {
            let explained = objects.explain(command);
            json!([explained["verdict"], explained["tier"]])
        };
        assert_eq!(judged(&running), json!(["allowed", "disrupt"]), "{command}");
        assert_eq!(judged(&paused), json!(["ask", "destroy"]), "{command}");
    }
}

#[test]
fn a_boot_checks_the_affinity_tolerations_and_devices_of_the_template() {
    let node = json!({
        "metadata": {"labels": {"disk": "fast"}},
        "spec": {"taints": [{"key": "vms", "effect": "NoSchedule"}]},
        "status": {"allocatable": {"cpu": "16", "memory": "32Gi", "pods": "50", "example.com/gpu": "1"}, "conditions": [{"type": "Ready", "status": "True"}]},
    });
    let is_refused = |taint: &str, disk: &str, gpus: usize| {
        let requirement = json!({"key": "disk", "operator": "In", "values": [disk]});
        let terms = json!({"nodeSelectorTerms": [{"matchExpressions": [requirement]}]});
        let mut guest = Guest::new("a", "Always", "None");
        guest.vm["status"]["conditions"] = json!([{"type": "RestartRequired", "status": "True"}]);
        guest.vm["spec"]["template"]["spec"] = json!({
            "affinity": {"nodeAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": terms}},
            "tolerations": [{"key": taint, "operator": "Exists"}],
            "domain": {"memory": {"guest": "2Gi"}, "devices": {"gpus": vec![json!({"deviceName": "example.com/gpu"}); gpus]}},
        });
        let node = object("v1", "Node", ("", "n1"), node.clone());
        let inventory = cluster(vec![guest.vm, guest.vmi, guest.pod, node]);
        let plan = on_a(&inventory, Operation::Vm(VmOperation::Restart));
        has_impact(&plan, "fits on no node")
    };
    assert!(!is_refused("vms", "fast", 1));
    assert!(is_refused("other", "fast", 1));
    assert!(is_refused("vms", "slow", 1));
    assert!(is_refused("vms", "fast", 2));
}
