//! The table of what storage operators destroy when one of their objects is deleted or changed. The
//! reclaim policy does not protect against any of it.
//!
//! The rows follow the source of TopoLVM (`node_controller.go`) and of LVM Storage (`lvmcluster` and
//! `vgmanager`).

use serde_json::{Value, json};

use crate::{
    domain::{
        Backend, Kind, Object, ObjectRef, Volume,
        json::{items, text, texts},
    },
    inventory::Inventory,
};

const LVM_CLUSTER: &str = Kind::LvmCluster.as_str();
const LVM_VOLUME_GROUP: &str = "LVMVolumeGroup";
const NODE_FINALIZERS: [&str; 2] = ["topolvm.io/node", "topolvm.cybozu.com/node"];
const DEVICE_CLASS: &str = "topolvm.io/device-class";

/// An object before and after a change. `before` is null for a new one, and `after` for a deleted one.
#[derive(Clone, Copy)]
pub(crate) struct Transition<'a> {
    pub object: &'a ObjectRef,
    pub before: &'a Value,
    pub after: &'a Value,
}

/// What an operator destroys.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Destruction {
    /// The object that the operator acts on.
    pub object: ObjectRef,
    /// What it does, as a sentence.
    pub effect: String,
    pub storage: Storage,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Storage {
    /// The volume of the PV that has the name of the object, if there is one.
    Volume,
    /// The TopoLVM volumes on the node that the object is.
    Node,
    /// The TopoLVM volumes of the device class with this name.
    DeviceClass(String),
    AllDeviceClasses,
    /// Disks whose contents no object describes.
    Disks,
}

struct Rule {
    /// A kind, or after `*` the end of a custom kind's name.
    kind: &'static str,
    destroys: fn(Transition<'_>) -> Vec<(String, Storage)>,
}

const RULES: [Rule; 7] = [
    Rule {
        kind: Kind::Node.as_str(),
        destroys: deleted_node,
    },
    Rule {
        kind: LVM_CLUSTER,
        destroys: deleted_cluster,
    },
    Rule {
        kind: LVM_CLUSTER,
        destroys: removed_device_classes,
    },
    Rule {
        kind: LVM_CLUSTER,
        destroys: forced_wipes,
    },
    Rule {
        kind: LVM_VOLUME_GROUP,
        destroys: removed_device_classes,
    },
    Rule {
        kind: LVM_VOLUME_GROUP,
        destroys: forced_wipes,
    },
    // such as TopoLVM's LogicalVolume and Longhorn's Volume
    Rule {
        kind: "*Volume",
        destroys: deleted_volume,
    },
];

/// The namespaced kinds of the table whose deletion destroys more than one volume.
pub(crate) const POOL_KINDS: [&str; 2] = [LVM_CLUSTER, LVM_VOLUME_GROUP];

impl Rule {
    fn is_for(&self, kind: &str) -> bool {
        let name = kind.split('.').next().unwrap_or(kind);
        match self.kind.strip_prefix('*') {
            Some(end) => name.ends_with(end) && Kind::parse(kind).is_none(),
            // a kind that was not discovered is known only as it was typed
            None => name.trim_end_matches('s').eq_ignore_ascii_case(self.kind),
        }
    }
}

/// Whether a change to the spec of a kind can destroy data.
pub(crate) fn has_destructive_spec(kind: &str) -> bool {
    let mut rules = RULES.iter();
    rules.any(|rule| POOL_KINDS.contains(&rule.kind) && rule.is_for(kind))
}

/// Returns what operators destroy after a change.
pub(crate) fn destructions(change: Transition<'_>) -> Vec<Destruction> {
    let rules = RULES.iter().filter(|rule| rule.is_for(&change.object.kind));
    let all = rules.flat_map(|rule| (rule.destroys)(change));
    all.map(|(effect, storage)| Destruction {
        object: change.object.clone(),
        effect,
        storage,
    })
    .collect()
}

/// Returns the fields of an object that the table reads, or null if it does not exist. A node that was
/// not read may have any finalizer.
pub(crate) fn live_fields(inventory: &Inventory, object: &ObjectRef) -> Value {
    match inventory.object(object) {
        Some(Object::Custom(custom)) => json!({"spec": custom.body["spec"]}),
        Some(other) => {
            let finalizers = other.meta().finalizers.iter().map(|name| &**name);
            json!({"metadata": {"finalizers": Vec::from_iter(finalizers)}})
        }
        None if inventory.is_listed(&object.kind) => Value::Null,
        None => json!({"metadata": {"finalizers": NODE_FINALIZERS}}),
    }
}

impl Transition<'_> {
    fn is_deletion(self) -> bool {
        self.after.is_null() && !self.before.is_null()
    }

    /// Returns the device classes in one version of an LVMCluster, each with its name. An
    /// LVMVolumeGroup is one device class.
    fn device_classes(self, version: &Value) -> Vec<(String, &Value)> {
        if version.is_null() {
            return Vec::new();
        }
        if !self.is_of_cluster() {
            return vec![(self.object.key.name.to_string(), &version["spec"])];
        }
        let classes = items(&version["spec"]["storage"]["deviceClasses"]).iter();
        classes
            .map(|class| (text(&class["name"]).to_owned(), class))
            .collect()
    }

    fn is_of_cluster(self) -> bool {
        self.object.kind == LVM_CLUSTER
    }
}

fn deleted_node(change: Transition<'_>) -> Vec<(String, Storage)> {
    let finalizers = texts(&change.before["metadata"]["finalizers"]);
    let is_finalized = finalizers.iter().any(|name| NODE_FINALIZERS.contains(name));
    let name = &change.object.key.name;
    let effect = format!("TopoLVM deletes the PVCs and the logical volumes of node {name} with it");
    Vec::from_iter((change.is_deletion() && is_finalized).then_some((effect, Storage::Node)))
}

/// The operator's own guard depends on its version, and a deletion cannot be taken back while it waits.
fn deleted_cluster(change: Transition<'_>) -> Vec<(String, Storage)> {
    let name = &change.object.key.name;
    let effect = format!(
        "LVM Storage removes the volume groups of LVMCluster {name} as soon as its own checks let it"
    );
    Vec::from_iter(
        change
            .is_deletion()
            .then_some((effect, Storage::AllDeviceClasses)),
    )
}

fn removed_device_classes(change: Transition<'_>) -> Vec<(String, Storage)> {
    if change.is_of_cluster() && change.is_deletion() {
        return Vec::new();
    }
    let staying = change.device_classes(change.after);
    let names = change
        .device_classes(change.before)
        .into_iter()
        .map(|(name, _)| name);
    names
        .filter(|name| staying.iter().all(|(other, _)| other != name))
        .map(|name| {
            let effect =
                format!("LVM Storage tries to remove the volume group of device class {name}");
            (effect, Storage::DeviceClass(name))
        })
        .collect()
}

/// Each node wipes the paths of a device class once, so those that it already had are left out.
fn forced_wipes(change: Transition<'_>) -> Vec<(String, Storage)> {
    let before = change.device_classes(change.before);
    let mut wipes = Vec::new();
    for (name, class) in change.device_classes(change.after) {
        let earlier = before.iter().find(|(other, _)| *other == name);
        let wiped = earlier.map_or_else(Vec::new, |(_, class)| wiped_paths(class));
        let mut paths = wiped_paths(class);
        paths.retain(|path| !wiped.contains(path));
        if !paths.is_empty() {
            let effect = format!(
                "LVM Storage wipes {} on every node of device class {name}, whatever is on the disks (forceWipeDevicesAndDestroyAllData)",
                paths.join(", ")
            );
            wipes.push((effect, Storage::Disks));
        }
    }
    wipes
}

fn wiped_paths(device_class: &Value) -> Vec<&str> {
    let selector = &device_class["deviceSelector"];
    if selector["forceWipeDevicesAndDestroyAllData"] != true {
        return Vec::new();
    }
    [texts(&selector["paths"]), texts(&selector["optionalPaths"])].concat()
}

fn deleted_volume(change: Transition<'_>) -> Vec<(String, Storage)> {
    let object = change.object;
    let kind = object.kind.split('.').next().unwrap_or_default();
    let effect = format!(
        "{kind} {} backs the PV of that name: its operator deletes the data",
        object.key.name
    );
    // the PV says that it exists, even if its kind was not read
    Vec::from_iter(change.after.is_null().then_some((effect, Storage::Volume)))
}

impl Destruction {
    /// Returns the PVs whose data it destroys.
    pub(crate) fn volumes<'a>(&self, inventory: &'a Inventory) -> Vec<&'a Volume> {
        let name = &self.object.key.name;
        let is_destroyed = |pv: &&Volume| match &self.storage {
            Storage::Volume => pv.meta.name() == name,
            Storage::Node => is_of_topolvm(pv) && may_be_on(inventory, pv, name),
            Storage::DeviceClass(class) => {
                is_of_topolvm(pv) && device_class_of(inventory, pv).is_none_or(|own| own == class)
            }
            Storage::AllDeviceClasses => is_of_topolvm(pv),
            Storage::Disks => false,
        };
        let pvs = inventory.volumes.iter().map(|pv| &**pv);
        pvs.filter(is_destroyed).collect()
    }
}

pub(crate) fn is_of_topolvm(pv: &Volume) -> bool {
    matches!(&pv.backend, Backend::Csi { driver, .. } if driver.contains("topolvm"))
}

/// Whether a PV is tied to a node, or does not say where it is.
pub(crate) fn may_be_on(inventory: &Inventory, pv: &Volume, node: &str) -> bool {
    let found = inventory.nodes.find("", node);
    let mut terms = pv.node_affinity.iter();
    pv.node_affinity.is_empty()
        || terms.any(|term| {
            let requirements = term.labels.iter().chain(&term.fields);
            let mut values = requirements.flat_map(|requirement| requirement.values.iter());
            values.any(|value| value == node) || found.is_some_and(|node| term.accepts(node))
        })
}

fn device_class_of<'a>(inventory: &'a Inventory, pv: &Volume) -> Option<&'a str> {
    let record = inventory
        .custom("LogicalVolume")
        .and_then(|all| all.find("", pv.meta.name()));
    let recorded = record.and_then(|record| record.text("spec.deviceClass"));
    recorded.filter(|name| !name.is_empty()).or_else(|| {
        let class = inventory.classes.find("", &pv.class)?;
        class.parameters.get(DEVICE_CLASS).map(|name| &**name)
    })
}
