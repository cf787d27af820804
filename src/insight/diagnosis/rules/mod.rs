//! Dispatch by kind, and the checks that apply to every kind.

pub(crate) mod argocd;
pub(crate) mod backend;
pub(crate) mod component;
pub(crate) mod custom_resource;
pub(crate) mod fallback;
pub(crate) mod follow;
pub(crate) mod job_failure;
pub(crate) mod kubevirt;
pub(crate) mod leads;
pub(crate) mod lost_data;
pub(crate) mod messages;
pub(crate) mod namespace;
pub(crate) mod network;
pub(crate) mod node;
pub(crate) mod openshift;
pub(crate) mod operator_errors;
pub(crate) mod pod;
pub(crate) mod proxmox;
pub(crate) mod quota;
pub(crate) mod related;
pub(crate) mod resolve;
pub(crate) mod rollout;
pub(crate) mod scheduling;
pub(crate) mod sealing_key;
pub(crate) mod secrets;
pub(crate) mod storage;
pub(crate) mod warnings;
pub(crate) mod workload;

use crate::{
    domain::{Meta, Object, ObjectRef},
    insight::{
        diagnosis::{
            Evidence, causes, confidence,
            engine::{comparison::Comparison, context::Context, findings::Finding, signal::field},
            lookup::conditions,
        },
        volumes::released::is_deleted_in_use,
    },
};
use kubevirt::{data_volume, migration, vm};
use network::{routes, service};
use storage::{predecessor, pv, pvc, restore, storage_class};

/// Seconds that an object of any kind may take to be deleted.
const DELETION_GRACE: i64 = 300;

/// Examines another object, unless it was examined already. Returns whether it is failing.
pub(crate) fn resource(cx: &mut Context<'_>, reference: &ObjectRef) -> bool {
    let Some(object) = cx.inventory().object(reference) else {
        return false;
    };
    let mut failing = false;
    cx.descend(reference, |cx| failing = examine(cx, &object));
    failing
}

/// Examines an object of any kind.
pub(crate) fn examine(cx: &mut Context<'_>, object: &Object) -> bool {
    if storage::guard::examine_owner(cx, object) {
        return true;
    }
    let failing = match object {
        // The rules for these kinds handle stuck deletion themselves.
        Object::Pod(pod) => return pod::examine(cx, pod),
        Object::Claim(claim) => return pvc::examine(cx, claim),
        Object::App(app) => return argocd::examine(cx, app),
        Object::Namespace(namespace) => return namespace::examine(cx, namespace),
        Object::Volume(volume) if is_deleted_in_use(cx.inventory(), volume) => {
            return pv::deleted_in_use(cx, volume);
        }
        Object::Workload(workload) => workload::examine(cx, workload),
        Object::Job(job) => workload::job(cx, job),
        Object::CronJob(cron) => workload::cron_job(cx, cron),
        Object::StorageClass(class) => storage_class::examine(cx, class),
        Object::Node(node) => node::examine(cx, node),
        Object::Vm(vm) => vm::examine_vm(cx, vm),
        Object::Vmi(vmi) => vm::examine_vmi(cx, vmi),
        Object::Migration(run) => migration::examine(cx, run),
        Object::DataVolume(volume) => data_volume::examine(cx, volume),
        Object::Service(service) => {
            service::examine(cx, service)
                || warnings::examine(cx, &object.reference(), &service.meta, false)
        }
        Object::Ingress(ingress) => {
            routes::ingress(cx, ingress) | secrets::ingress::examine(cx, ingress)
                || warnings::examine(cx, &object.reference(), &ingress.meta, false)
        }
        Object::Volume(volume) => pv::examine(cx, volume),
        Object::Custom(custom) => {
            restore::examine(cx, custom).unwrap_or_else(|| custom_resource::examine(cx, custom))
        }
        _ => warnings::examine(cx, &object.reference(), object.meta(), false),
    };
    if failing && matches!(object, Object::Ingress(_)) {
        secrets::conflict::examine(cx, object);
    }
    failing | stuck_terminating(cx, object)
}

/// Reports an object that is stuck terminating because a finalizer is not being removed.
fn stuck_terminating(cx: &mut Context<'_>, object: &Object) -> bool {
    let reference = object.reference();
    let meta = object.meta();
    if !cx.is_terminating_for(meta, DELETION_GRACE) {
        return false;
    }
    let mut evidence = match object {
        Object::Custom(custom) => conditions::status_evidence(custom),
        _ => Vec::new(),
    };
    evidence.extend(namespace_condition(cx, meta));
    evidence.extend(cx.warnings(&reference, meta));
    let title = format!("{} is stuck terminating", reference.short());
    cx.fail(title, meta.finalizers.join(", "));
    report_finalizers(cx, &reference, meta, confidence::CERTAIN, evidence);
    true
}

/// Compares the finalizers of an object with the start of its deletion.
pub(crate) fn held_by_finalizers(object: &ObjectRef, meta: &Meta) -> Option<Comparison> {
    let since = meta.deleting.time()?.to_string();
    Comparison::between(
        field(object, "metadata.finalizers", meta.finalizers.join(", ")),
        field(object, "metadata.deletionTimestamp", since),
    )
}

/// Reports that the finalizers of an object block its deletion.
pub(crate) fn report_finalizers(
    cx: &mut Context<'_>,
    object: &ObjectRef,
    meta: &Meta,
    level: f64,
    mut evidence: Vec<Evidence>,
) {
    let finalizers = meta.finalizers.join(", ");
    evidence.insert(0, field(object, "metadata.finalizers", &finalizers));
    let values = held_by_finalizers(object, meta);
    let facts = [("finalizer", &*finalizers)];
    let finding = Finding::new(causes::FINALIZER_STUCK, object, level)
        .evidence(evidence)
        .facts(&facts)
        .confirmed_by(values);
    cx.report(finding);
}

/// Returns the namespace condition that names one of the object's finalizers.
fn namespace_condition(cx: &Context<'_>, meta: &Meta) -> Option<Evidence> {
    let namespace = cx.inventory().namespaces.find("", meta.namespace())?;
    let mut conditions = namespace.conditions.iter();
    let names_finalizer = |text: &str| {
        meta.finalizers
            .iter()
            .any(|finalizer| text.contains(&**finalizer))
    };
    let condition = conditions.find(|condition| names_finalizer(&condition.message))?;
    Some(conditions::signal(&namespace.reference(), condition).evidence())
}

/// Examines the subject of the diagnosis. If it looks healthy, also checks it against related
/// objects.
pub(crate) fn examine_subject(cx: &mut Context<'_>, object: &Object) -> bool {
    let fault = examine(cx, object)
        || match object {
            Object::Pod(pod) => pod::while_ready(cx, pod),
            Object::Workload(workload) => workload::while_ready(cx, workload),
            Object::Node(_) => warnings::examine(cx, &object.reference(), object.meta(), true),
            _ => false,
        }
        || predecessor::examine(cx, object)
        || lost_data::examine_user(cx, object)
        || operator_errors::examine(cx, object);
    let fault = fault || secrets::users::while_ready(cx, object);
    let fault = lost_data::examine(cx, object) || fault;
    // whatever else is wrong, a restart must not be the first thing that is tried
    let fault = storage::terminating::examine_user(cx, object) || fault;
    let fault = storage::guard::examine_subject(cx, object) || fault;
    let fault = sealing_key::examine(cx, object) || fault;
    if !fault {
        pod::throttling::note(cx, object);
        pod::recent_crash::note(cx, object);
    }
    fault
}
