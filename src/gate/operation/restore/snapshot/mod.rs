//! Restores a CSI snapshot into a new PVC. A content whose VolumeSnapshot is gone is imported first.

mod run;

use std::sync::Arc;

use serde_json::{Value, json};

use super::{
    Placement, Request,
    follow::ShownCopy,
    in_place::{SELECTED_NODE, swap_command},
    unused_name,
};
use crate::{
    domain::{
        Custom, Key, Kind, Quantity, Text,
        json::{name, text_at},
    },
    gate::{
        DataAtRisk, ImpactLevel, ImpactLine,
        operation::{
            rebind::{Destination, NamespacePlan, NamespaceState},
            requests::create_command,
            step::{Call, Step, Ways},
        },
    },
    insight::volumes::{backup::copies::CONTENT, released::RESTORED_FROM},
};

const GROUP: &str = "snapshot.storage.k8s.io";
const VERSION: &str = "snapshot.storage.k8s.io/v1";

/// The objects to create.
#[derive(Debug)]
struct SnapshotRestore {
    copy: ShownCopy,
    key: Key,
    /// The namespace, if it is gone.
    namespace: Option<Value>,
    /// The content and the VolumeSnapshot that import the copy, if it has no VolumeSnapshot.
    import: Option<[Value; 2]>,
    pvc: Value,
    /// The PVC that gets the new volume afterwards.
    swap: Option<Destination>,
}

/// What is known of the volume of which a snapshot was taken.
#[derive(Default)]
struct Original {
    class: Option<Text>,
    modes: Vec<Text>,
    volume_mode: Option<Text>,
    size: Quantity,
}

pub(super) fn ways(request: &Request<'_>) -> Ways {
    let is_lost = request
        .pvc
        .as_ref()
        .map(|pvc| request.pvc_exists(pvc) == Ok(false));
    let placements = match (&request.options.placement, is_lost) {
        (Some(chosen), _) => vec![chosen.clone()],
        (None, None) => vec![Placement::Beside(None)],
        (None, Some(true)) => vec![Placement::InPlace],
        (None, Some(false)) => vec![Placement::Beside(None), Placement::InPlace],
    };
    placements
        .iter()
        .map(|placement| way(request, placement))
        .collect()
}

fn way(request: &Request<'_>, placement: &Placement) -> Result<Step, String> {
    let copy = request.copy;
    let (snapshot, content) = if copy.kind == CONTENT {
        (request.copies.snapshot_of(copy), Some(copy))
    } else {
        (Some(copy), request.copies.content_of(copy))
    };
    let key = new_name(request, placement)?;
    let is_in_place = *placement == Placement::InPlace;
    request.check_unreserved(&key)?;
    let namespace = NamespacePlan::of(request.inputs, &key.namespace, None);
    if namespace.state == NamespaceState::Terminating {
        return Err(format!("namespace {} is being deleted", key.namespace));
    }
    let snapshot = snapshot.filter(|snapshot| *snapshot.meta.namespace() == key.namespace);
    let import = match snapshot {
        Some(_) => None,
        None => Some(import(request, content, &key)?),
    };
    let source = match (snapshot, &import) {
        (Some(snapshot), _) => snapshot.meta.name().as_str(),
        (None, import) => import.as_ref().map_or("", |[_, snapshot]| name(snapshot)),
    };
    let mut impact = Vec::new();
    let mut pvc = new_pvc(request, content, &key, source, &mut impact)?;
    impact.insert(1, request.copy_line());
    let mut add = |level, text: String| impact.push(ImpactLine::new(level, text));
    match &request.pvc {
        Some(_) if is_in_place => {}
        Some(original) if request.pvc_exists(original)? => add(
            ImpactLevel::Plain,
            format!("PVC {original} and its data stay as they are, and its pods keep using it"),
        ),
        Some(_) => {}
        None => add(
            ImpactLevel::Unknown,
            "the name of the original PVC is not recorded: `redbutton volumes restore NAMESPACE/PVC --content NAME` restores under a given name".into(),
        ),
    }
    if import.is_some() {
        let text = format!(
            "it imports the snapshot as VolumeSnapshot {source}, with the deletionPolicy Retain so that deleting it leaves the copy"
        );
        add(ImpactLevel::Plain, text);
    }
    let mut swap = None;
    if let Some(original) = request
        .pvc
        .as_ref()
        .filter(|original| is_in_place && **original != key)
    {
        let text = format!(
            "it then moves that volume behind PVC {original}, without what was written since the copy"
        );
        add(ImpactLevel::Caution, text);
        if let Some(node) = request.node_for_copy(original, text_at(&pvc, "/spec/storageClassName"))
        {
            add(
                ImpactLevel::Plain,
                format!("the volume is made for node {node}"),
            );
            pvc["metadata"]["annotations"][SELECTED_NODE] = json!(node);
        }
        swap = Some(request.plan_swap(original, &mut impact)?);
    } else {
        let class = request
            .inventory()
            .classes
            .find("", text_at(&pvc, "/spec/storageClassName"));
        if class.is_some_and(|class| class.binding == "WaitForFirstConsumer") {
            let text =
                "the volume is made only when a pod first uses the PVC (WaitForFirstConsumer)";
            add(ImpactLevel::Plain, text.into());
        }
        if namespace.state != NamespaceState::NotRead {
            impact.extend(namespace.impact());
        }
        impact.extend(request.kept_volume_lines(&key));
    }
    let restore = SnapshotRestore {
        copy: ShownCopy::of(copy),
        namespace: (namespace.state == NamespaceState::Missing).then(|| namespace.manifest()),
        key,
        import,
        pvc,
        swap,
    };
    let creations = restore
        .objects()
        .map(|object| create_command(request.inputs.tool(), object));
    let swap = restore
        .swap
        .iter()
        .map(|to| swap_command(&restore.key, &to.pvc));
    let commands: Vec<String> = creations.chain(swap).collect();
    Ok(Step {
        way: match (is_in_place, &request.pvc) {
            (true, _) if restore.swap.is_some() => "in place",
            (true, _) => "in place of the lost PVC",
            (false, Some(_)) => "beside the original",
            (false, None) => "as a new PVC",
        }
        .into(),
        target: request.target.clone(),
        command: commands.join(" && "),
        impact,
        at_risk: DataAtRisk::Nothing,
        call: Call::Kubernetes(Arc::new(restore)),
    })
}

/// Returns the name of the PVC to create.
fn new_name(request: &Request<'_>, placement: &Placement) -> Result<Key, String> {
    let copy = request.copy;
    let snapshot = match copy.text("spec.volumeSnapshotRef.name") {
        Some(name) => Key::new(
            copy.text("spec.volumeSnapshotRef.namespace")
                .unwrap_or_default(),
            name,
        ),
        None => copy.meta.key.clone(),
    };
    let original = request.pvc.as_ref().unwrap_or(&snapshot);
    let beside = |name: &str| Key::new(&original.namespace, name);
    match placement {
        Placement::InPlace if request.pvc.is_none() => {
            Err("the name of its PVC is not recorded".into())
        }
        Placement::InPlace if request.is_name_free(original)? => Ok(original.clone()),
        Placement::Beside(Some(name)) if request.pvc_exists(&beside(name))? => {
            Err(format!("PVC {} exists", beside(name)))
        }
        Placement::Beside(Some(name)) => Ok(beside(name)),
        Placement::InPlace | Placement::Beside(None) => {
            let is_taken = |name: &str| request.inventory().claims.get(&beside(name)).is_some();
            Ok(beside(&unused_name(&original.name, "restored", is_taken)))
        }
    }
}

/// Returns a second content for the same snapshot in the storage, and a VolumeSnapshot for it. A
/// content stays bound to its first VolumeSnapshot, even once that is gone.
fn import(
    request: &Request<'_>,
    content: Option<&Custom>,
    pvc: &Key,
) -> Result<[Value; 2], String> {
    let content = content.ok_or("it is in another namespace, and its content was not read")?;
    let handle = content.text("status.snapshotHandle");
    let handle = handle.ok_or("it has no snapshot handle")?;
    let inventory = request.inventory();
    let exists = |kind: &str, namespace: &str, name: &str| {
        let table = inventory.custom(kind);
        table.is_some_and(|table| table.find(namespace, name).is_some())
    };
    let content_name = |snapshot: &str| format!("{}.{snapshot}", pvc.namespace);
    let snapshot = unused_name(&pvc.name, "import", |name| {
        exists(Kind::VolumeSnapshot.as_str(), &pvc.namespace, name)
            || exists(CONTENT, "", &content_name(name))
    });
    let metadata = json!({"namespace": &*pvc.namespace, "name": &*snapshot});
    let mut spec = json!({
        "deletionPolicy": "Retain",
        "driver": content.text("spec.driver"),
        "source": {"snapshotHandle": handle},
        "volumeSnapshotRef": metadata,
    });
    for field in ["sourceVolumeMode", "volumeSnapshotClassName"] {
        if let Some(value) = content.body["spec"].get(field) {
            spec[field] = value.clone();
        }
    }
    let name = content_name(&snapshot);
    let source = json!({"volumeSnapshotContentName": name});
    Ok([
        json!({"apiVersion": VERSION, "kind": CONTENT, "metadata": {"name": name}, "spec": spec}),
        json!({"apiVersion": VERSION, "kind": "VolumeSnapshot", "metadata": metadata, "spec": {"source": source}}),
    ])
}

/// Reads the settings of the original from its PVC, or else from a PV that still names it.
fn original(request: &Request<'_>) -> Original {
    let (inventory, Some(key)) = (request.inventory(), &request.pvc) else {
        return Original::default();
    };
    let known = |text: &Text| Some(text.clone()).filter(|text| !text.is_empty());
    if let Some(pvc) = inventory.claims.get(key) {
        return Original {
            class: pvc.class.as_ref().and_then(known),
            modes: pvc.modes.clone(),
            volume_mode: known(&pvc.volume_mode),
            size: pvc.requested,
        };
    }
    let mut volumes = inventory.volumes.iter();
    let pv = volumes.find(|pv| pv.claim.as_ref().is_some_and(|(claim, _)| claim == key));
    pv.map_or_else(Original::default, |pv| Original {
        class: known(&pv.class),
        modes: pv.modes.clone(),
        volume_mode: known(&pv.volume_mode),
        size: pv.capacity,
    })
}

/// Returns the PVC to create. Adds its description, and then what had to be assumed.
fn new_pvc(
    request: &Request<'_>,
    content: Option<&Custom>,
    key: &Key,
    snapshot: &str,
    impact: &mut Vec<ImpactLine>,
) -> Result<Value, String> {
    let mut original = original(request);
    let mut assumed = Vec::new();
    let class = storage_class(request, content, original.class.take(), &mut assumed)?;
    // The size is a quantity in a VolumeSnapshot, and a number of bytes in a content.
    let sizes = [Some(request.copy), content].into_iter().flatten();
    let sizes = sizes.filter_map(|copy| match copy.at("status.restoreSize")? {
        Value::String(size) => size.parse().ok(),
        size => size.as_i64().map(Quantity::whole),
    });
    let size = sizes.fold(original.size, Ord::max);
    if size.is_zero() {
        return Err("its size is not recorded".into());
    }
    let rounded = size.in_manifest();
    let is_exact = rounded.parse().is_ok_and(|parsed: Quantity| parsed == size);
    let storage = if is_exact {
        rounded
    } else {
        size.value().to_string()
    };
    if original.modes.is_empty() {
        original.modes.push("ReadWriteOnce".into());
        assumed.push("the original's access mode is not recorded: ReadWriteOnce is used".into());
    }
    let volume_mode = content.and_then(|content| content.text("spec.sourceVolumeMode"));
    let volume_mode = volume_mode.or(original.volume_mode.as_deref());
    if volume_mode.is_none() {
        assumed.push("the original's volume mode is not recorded: Filesystem is used".into());
    }
    let title = request.title();
    let bytes = size.bytes();
    let text =
        format!("it creates PVC {key} ({bytes}, StorageClass {class}) with the data of {title}");
    impact.push(ImpactLine::new(ImpactLevel::Plain, text));
    let assumed = assumed.into_iter();
    impact.extend(assumed.map(|text| ImpactLine::new(ImpactLevel::Unknown, text)));
    Ok(json!({
        "apiVersion": "v1",
        "kind": "PersistentVolumeClaim",
        "metadata": {"namespace": &*key.namespace, "name": &*key.name, "annotations": {RESTORED_FROM: title}},
        "spec": {
            "storageClassName": &*class,
            "accessModes": original.modes,
            "volumeMode": volume_mode.unwrap_or("Filesystem"),
            "resources": {"requests": {"storage": storage}},
            "dataSource": {"apiGroup": GROUP, "kind": "VolumeSnapshot", "name": snapshot},
        },
    }))
}

/// Chooses the StorageClass. Only the driver that took a snapshot can restore it; a provisioner
/// without CSI would make an empty volume.
fn storage_class(
    request: &Request<'_>,
    content: Option<&Custom>,
    original: Option<Text>,
    assumed: &mut Vec<String>,
) -> Result<Text, String> {
    let inventory = request.inventory();
    let driver = content
        .and_then(|content| content.text("spec.driver"))
        .or_else(|| {
            let name = request.copy.text("spec.volumeSnapshotClassName")?;
            let class = inventory.custom("VolumeSnapshotClass")?.find("", name)?;
            class.text("driver")
        });
    let fits = |name: &Text| {
        let class = inventory.classes.find("", name);
        class.is_some_and(|class| driver.is_none_or(|driver| class.provisioner == driver))
    };
    if let Some(name) = &request.options.storage_class {
        let err = || {
            format!("StorageClass {name} does not exist, or has another driver than the snapshot")
        };
        return fits(name).then(|| name.clone()).ok_or_else(err);
    }
    if let Some(name) = original.filter(fits) {
        return Ok(name);
    }
    let driver = driver.ok_or("its CSI driver is not known, so neither is its StorageClass")?;
    let classes = inventory.classes.iter();
    let classes: Vec<_> = classes
        .filter(|class| class.provisioner == driver)
        .collect();
    let class = classes.iter().min_by_key(|class| !class.is_default());
    let name = class
        .ok_or_else(|| format!("no StorageClass has the driver {driver}"))?
        .meta
        .name();
    if classes.len() > 1 {
        assumed.push(format!(
            "the original's StorageClass is not known: {name} is one of {} with the driver {driver}",
            classes.len()
        ));
    }
    Ok(name.clone())
}
