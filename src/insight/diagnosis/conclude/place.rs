//! Finds the object to change, which is often not the one on which a cause shows.

use super::owner::{is_in_manifest, label, with_name};
use crate::{
    domain::{Claim, Kind, Object, ObjectRef, Workload},
    insight::{
        diagnosis::{
            Cause, Facts, causes,
            engine::{context::Context, findings::Finding, placeholders::target},
            lookup::{csi_drivers, shares::Share},
            rules::{messages, openshift::cluster_version::is_shipped, secrets::issuance},
        },
        graph::Relation,
    },
    inventory::Inventory,
};

/// Causes that lie in the spec with which a PVC was created. A PVC is expanded or deleted in place.
const IN_CLAIM_SPEC: [&str; 9] = [
    causes::VOLUME_SIZE_NOT_ALLOWED,
    causes::VOLUME_MODE_UNSUPPORTED,
    causes::STORAGECLASS_MISSING,
    causes::NO_DEFAULT_STORAGECLASS,
    causes::ACCESS_MODE_UNSUPPORTED,
    causes::NO_MATCHING_STATIC_PV,
    causes::SNAPSHOT_SOURCE_MISSING,
    causes::CLONE_SOURCE_MISSING,
    causes::DATAVOLUME_TOO_SMALL,
];
const CLAIM_TEMPLATES: &str = "spec.volumeClaimTemplates";
const POD_TEMPLATE: &str = "spec.template";
/// The most generated objects between a cause and its source: a PVC and its DataVolume.
const MAX_GENERATIONS: usize = 2;

/// Moves a finding to the component at which one fix covers everything that it blocks.
pub(super) fn at_source(cx: &Context<'_>, mut finding: Finding) -> Finding {
    if cx.inventory().has_only_messages() {
        messages::attribute(cx, &mut finding);
    }
    super::route::to_ingress(cx, &mut finding);
    if let Some(issuer) = issuance::issuer_of_solver(cx, &finding.object) {
        let remark = format!(
            "Make the change in the http01 solver of {} {}, which cert-manager generates this object from",
            issuer.kind, issuer.key.name
        );
        finding.facts.insert("remark".into(), remark);
        finding.object = issuer;
    }
    let source = match (&*finding.cause, &*finding.runbook) {
        (_, causes::NFS_STALE_HANDLE) => {
            Share::behind(cx.inventory(), &finding.evidence).and_then(|share| {
                finding.facts.insert("share".into(), share.address);
                share.claim
            })
        }
        (_, causes::WEBHOOK_SERVICE_MISSING | causes::WEBHOOK_CERTIFICATE_INVALID) => {
            webhook_configuration(cx.inventory(), &finding)
        }
        (
            causes::PROVISIONER_AUTH
            | causes::CSI_BACKEND_API_MISSING
            | causes::CSI_BACKEND_TLS
            | causes::CSI_DRIVER_CONFIG_INVALID
            | causes::PROVISIONER_UNREACHABLE_BACKEND
            | causes::PROVISIONER_API_VERSION_MISMATCH,
            _,
        )
        | (_, causes::PARENT_DATASET_MISSING | causes::CSI_SHARE_REFUSED) => {
            provisioner(cx, &finding.object)
        }
        (causes::VM_DISK_TOO_SMALL, _) => super::vm::small_claim(cx.inventory(), &mut finding),
        (causes::DISK_FULL, _) => only_pvc(cx.inventory(), &finding.object),
        (causes::DATAVOLUME_IMPORT_FAILED, _) => super::typed::owners(cx, &finding.object)
            .find(|owner| owner.kind == Kind::DataVolume.as_str())
            .inspect(|volume| finding.facts.extend(cx.names(volume))),
        _ => None,
    };
    finding.object = source.unwrap_or(finding.object);
    let driver = driver_facts(cx, &finding.object);
    finding.facts.extend(driver.into_iter().flatten());
    finding
}

/// Names the configuration of the CSI driver that an object is a part of, or that provisions it, and the
/// command that makes the driver read it again.
fn driver_facts(cx: &Context<'_>, object: &ObjectRef) -> Option<Facts> {
    let driver = provisioner(cx, object).unwrap_or_else(|| object.clone());
    let spec = match cx.inventory().object(&driver)? {
        Object::Pod(pod) => pod.spec.clone(),
        Object::Workload(workload) => workload.template.clone(),
        _ => return None,
    };
    if !csi_drivers::is_driver(&spec) {
        return None;
    }
    let configuration = csi_drivers::configuration(&spec);
    let mut facts = Facts::from_iter(configuration.map(|name| ("driver_config".into(), name)));
    let workload = cx.inventory().workload_of(&driver);
    if workload.kind != "Pod" {
        let restart = format!(" with `oc rollout restart {}`", target(&workload));
        facts.insert("with_restart".into(), restart);
        let named = label(&workload.kind, &workload.key.name);
        facts.insert("driver_workload".into(), named);
    }
    Some(facts)
}

fn webhook_configuration(inventory: &Inventory, finding: &Finding) -> Option<ObjectRef> {
    let name = finding.facts.get("hook")?;
    let kinds = [
        "ValidatingWebhookConfiguration",
        "MutatingWebhookConfiguration",
    ];
    let tables = kinds.into_iter().filter_map(|kind| inventory.custom(kind));
    let mut all = tables.flat_map(|table| table.iter());
    let found = all.find(|own| {
        own.list("webhooks")
            .iter()
            .any(|hook| hook["name"] == *name)
    });
    found.map(|configuration| configuration.reference())
}

/// Returns the workload that provisions a PV or a PVC, or else the StorageClass of the PVC.
fn provisioner(cx: &Context<'_>, object: &ObjectRef) -> Option<ObjectRef> {
    let inventory = cx.inventory();
    if object.kind == Kind::Volume.as_str() {
        let driver = csi_drivers::driver_of(inventory.volumes.get(&object.key)?)?;
        return Some(csi_drivers::provisioners(cx, driver).first()?.reference());
    }
    let claim =
        (object.kind == Kind::Claim.as_str()).then(|| inventory.claims.get(&object.key))??;
    let class = inventory.classes.find("", claim.class_name()?)?;
    let controllers = csi_drivers::provisioners(cx, &class.provisioner);
    Some(
        controllers
            .first()
            .map_or_else(|| class.reference(), |workload| workload.reference()),
    )
}

/// Returns the PVC of a pod that has exactly one.
fn only_pvc(inventory: &Inventory, object: &ObjectRef) -> Option<ObjectRef> {
    if object.kind != "Pod" {
        return None;
    }
    let pod = inventory.pods.get(&object.key)?;
    let mut claims = pod.claims();
    let only = claims.next()?;
    if claims.next().is_some() {
        return None;
    }
    Some(Kind::Claim.at(&only))
}

/// Returns the object to fix. For a pod, that is its workload or the operator resource that owns
/// it.
pub(super) fn object_to_change(inventory: &Inventory, finding: &Finding) -> ObjectRef {
    if finding.object.kind != "Pod" || finding.cause == causes::FINALIZER_STUCK {
        return finding.object.clone();
    }
    let Some(pod) = inventory.pods.get(&finding.object.key) else {
        return finding.object.clone();
    };
    let workload = inventory.workload_of(&finding.object);
    if workload != finding.object {
        return if workload.kind == "ReplicaSet" {
            finding.object.clone()
        } else {
            workload
        };
    }
    let owner = inventory
        .top_owner(&pod.meta)
        .filter(|owner| inventory.object(owner).is_some());
    owner.unwrap_or(workload)
}

/// Sends a change of the manifests to the template that its object is generated from.
pub(super) fn to_template(cx: &Context<'_>, cause: &mut Cause) {
    let inventory = cx.inventory();
    let runbook = cx.input.runbooks.get(&cause.runbook);
    if !runbook.is_some_and(is_in_manifest) {
        return;
    }
    let name = |object: &ObjectRef| label(&object.kind, &object.key.name);
    if is_shipped(inventory, &cause.object) {
        cause.fix.summary = format!(
            "OpenShift manages {} and reverts changes to it: check `oc get clusteroperators`, and look for a fix in a newer release",
            name(&cause.object)
        );
        cause.fix.steps = vec![cause.fix.summary.clone()];
        return;
    }
    let first = template_of(cx, &cause.object, &cause.id);
    let sources = std::iter::successors(first, |(at, _)| template_of(cx, at, &cause.id));
    let fix = &mut cause.fix;
    if let Some((source, field)) = sources.take(MAX_GENERATIONS).last() {
        // A step names the fields of a pod by their path in that template.
        let is_named = field == POD_TEMPLATE || fix.steps.iter().any(|step| step.contains(&field));
        if !is_named && let Some(step) = fix.steps.first_mut() {
            let source = name(&source);
            let generated = name(&cause.object);
            *step = format!("In {field} of {source}, which generates {generated}: {step}");
            fix.summary.clone_from(step);
        }
        if field.starts_with(CLAIM_TEMPLATES) && !fix.steps.is_empty() {
            let step = "That field is immutable: delete the StatefulSet with --cascade=orphan, which keeps its pods, and apply it again";
            fix.steps.insert(1, step.into());
        }
        cause.object = source;
    }
    // Only an operator knows which of its fields a workload's setting comes from.
    if let Some(Object::Workload(workload)) = inventory.object(&cause.object)
        && let Some(owner) = workload.meta.controller()
        && let Some(step) = fix.steps.first_mut()
    {
        let workload = name(&cause.object);
        let source = label(&owner.kind, &owner.name);
        // A name alone may be that of the workload or of a container.
        let named = if step.contains(&*owner.kind) {
            with_name(step, &owner.kind, &owner.name)
        } else {
            None
        };
        *step = named.unwrap_or_else(|| format!("In {source}, which generates {workload}: {step}"));
        fix.summary.clone_from(step);
    }
}

/// Returns the object that a controller generates another from, and the field with the template.
fn template_of(
    cx: &Context<'_>,
    generated: &ObjectRef,
    cause: &str,
) -> Option<(ObjectRef, String)> {
    let inventory = cx.inventory();
    let is_claim = generated.kind == Kind::Claim.as_str();
    if generated.kind == "Pod" || is_claim && !IN_CLAIM_SPEC.contains(&cause) {
        return None;
    }
    let source = cx
        .graph()
        .targets(generated, Relation::MadeFrom)
        .into_iter()
        .next()?;
    let field = match (&*generated.kind, inventory.object(&source)?) {
        ("ReplicaSet", Object::Workload(_)) | ("VirtualMachineInstance", Object::Vm(_)) => {
            POD_TEMPLATE.into()
        }
        ("Job", Object::CronJob(_)) => "spec.jobTemplate".into(),
        ("Certificate", Object::Ingress(_)) => "spec.tls and the cert-manager annotations".into(),
        ("ExternalSecret", Object::Custom(owner)) if owner.kind == "ClusterExternalSecret" => {
            "spec.externalSecretSpec".into()
        }
        ("DataVolume", Object::Vm(_)) => "spec.dataVolumeTemplates".into(),
        (_, Object::DataVolume(_)) if is_claim => "the storage request".into(),
        (_, Object::Pod(_)) if is_claim => "the ephemeral volumeClaimTemplate".into(),
        (_, Object::Workload(set)) if is_claim => {
            claim_template(&set, inventory.claims.get(&generated.key)?)?
        }
        _ => return None,
    };
    Some((inventory.workload_of(&source), field))
}

/// Names the template of a StatefulSet's PVC, unless that has another StorageClass by now.
fn claim_template(set: &Workload, claim: &Claim) -> Option<String> {
    let (name, _) = claim
        .meta
        .name()
        .rsplit_once(&format!("-{}-", set.meta.name()))?;
    let (_, class) = set.claim_templates.iter().find(|(own, _)| own == name)?;
    let is_same = class.is_none() || class.as_ref() == claim.class_name();
    is_same.then(|| format!("{CLAIM_TEMPLATES}[{name}]"))
}
