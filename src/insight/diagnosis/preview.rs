//! Runs those rules that only compare objects, for a cluster that does not exist yet. It has no events,
//! no logs and no status.

use std::{collections::BTreeSet, sync::Arc};

use super::{
    DiagnosisInput, causes, conclude, confidence,
    engine::{context::Context, findings::Finding, signal::field},
    rules::{
        network::{network_policy, routes, service},
        pod::config_refs,
        secrets::conflict,
        storage::pvc,
    },
    spec::addresses,
};
use crate::{
    domain::{Key, Kind, Labels, Meta, Object, ObjectRef, Owner, Pod, Text},
    insight::graph::{Graph, Relation, required_by, spec_of},
    inventory::Inventory,
};

/// The causes that stop something for certain once a comparison confirms them.
const CERTAIN: [&str; 6] = [
    causes::BACKEND_PORT_MISSING,
    causes::MISSING_CONFIG_KEY,
    causes::NO_MATCHING_STATIC_PV,
    causes::SERVICE_SELECTOR_MISMATCH,
    causes::SERVICE_TARGET_PORT_MISMATCH,
    causes::STORAGECLASS_MISSING,
];

/// The causes whose effect depends on a network plugin, an operator or the traffic.
const POSSIBLE: [&str; 8] = [
    causes::GATEWAY_MISSING,
    causes::INGRESS_CLASS_MISSING,
    causes::NETWORK_POLICY_BLOCKS,
    causes::NETWORK_POLICY_CLOSES_PORT,
    causes::NO_DEFAULT_STORAGECLASS,
    causes::SECRET_HAS_TWO_WRITERS,
    causes::SERVICE_PROTOCOL_MISMATCH,
    causes::SERVICE_WITHOUT_PODS,
];

/// The causes that consist in a missing object.
const OF_MISSING: [&str; 6] = [
    causes::BACKEND_SERVICE_MISSING,
    causes::MISSING_CONFIGMAP,
    causes::MISSING_SECRET,
    causes::PRUNED_BY_SYNC,
    causes::PVC_MISSING,
    causes::SERVICEACCOUNT_MISSING,
];

/// A fault that the objects show.
#[derive(Clone, Debug)]
pub(crate) struct Foreseen {
    pub object: ObjectRef,
    /// Empty if `missing` says it all.
    pub title: String,
    /// What it needs, and what does not exist.
    pub missing: Option<ObjectRef>,
    /// How it uses that, such as `mounts`.
    pub verb: &'static str,
    /// The Service that it routes to, if that lacks the port.
    pub backend: Option<ObjectRef>,
    /// Whether it is a Service that selects nothing.
    pub lacks_pods: bool,
    pub is_certain: bool,
    /// Its cause, with the values that tell two of one object apart.
    identity: String,
}

impl Foreseen {
    const fn at(object: ObjectRef) -> Self {
        Self {
            object,
            title: String::new(),
            missing: None,
            verb: "",
            backend: None,
            lacks_pods: false,
            is_certain: false,
            identity: String::new(),
        }
    }

    /// Whether it is the cause with this runbook that a diagnosis has found at an object.
    pub(crate) fn is_cause(&self, runbook: &str, object: &ObjectRef) -> bool {
        let is_at_it = self.object == *object || self.missing.as_ref() == Some(object);
        is_at_it
            && if self.missing.is_some() {
                OF_MISSING.contains(&runbook)
            } else {
                self.identity.split(' ').next() == Some(runbook)
            }
    }

    pub(crate) fn is_same(&self, other: &Self) -> bool {
        (&self.object, &self.missing, &self.backend, &self.identity)
            == (
                &other.object,
                &other.missing,
                &other.backend,
                &other.identity,
            )
    }
}

/// Returns the pod that an object with a template would have.
pub(crate) fn pod_of(object: &Object) -> Option<Pod> {
    let Meta { key, uid, .. } = object.meta().clone();
    let owner = Owner {
        kind: object.kind().into(),
        name: key.name.clone(),
        uid,
        controller: true,
        ..Owner::default()
    };
    let labels = match object {
        Object::Workload(workload) => workload.template_labels.clone(),
        _ => Labels::default(),
    };
    Some(Pod {
        meta: Meta {
            key,
            labels,
            owners: [owner].into_iter().collect(),
            ..Meta::default()
        },
        spec: Arc::new(spec_of(object)?.clone()),
        phase: "Running".into(),
        ..Pod::default()
    })
}

/// Returns the objects without which another cannot work, each with the verb for its use.
pub(crate) fn needs(object: &Object) -> Vec<(&'static str, ObjectRef)> {
    let namespace = object.meta().namespace();
    match (object, spec_of(object)) {
        (_, Some(spec)) => required_by(namespace, spec)
            .into_iter()
            .map(|needed| {
                (
                    if needed.kind == Kind::Claim.as_str() {
                        "mounts"
                    } else {
                        "needs"
                    },
                    needed,
                )
            })
            .collect(),
        (Object::Vm(vm), _) => {
            let disks = vm
                .spec
                .disks
                .iter()
                .filter_map(|disk| disk.source.claim())
                .filter(|pvc| !vm.data_volumes.contains(pvc));
            disks
                .map(|pvc| ("mounts", Kind::Claim.at(&Key::new(namespace, pvc))))
                .collect()
        }
        (Object::Custom(binding), _) if binding.kind.ends_with("RoleBinding") => {
            let role = binding
                .text("roleRef.kind")
                .zip(binding.text("roleRef.name"));
            Vec::from_iter(role.map(|(kind, name)| {
                (
                    "refers to",
                    ObjectRef::new(kind, if kind == "Role" { namespace } else { "" }, name),
                )
            }))
        }
        (Object::Custom(writer), _) => Vec::from_iter(
            conflict::merged_into(writer)
                .map(|secret| ("has the creationPolicy Merge, and so needs", secret)),
        ),
        _ => Vec::new(),
    }
}

/// Examines every object of some namespaces that no controller has made.
pub(crate) fn foresee(input: &DiagnosisInput<'_>, namespaces: &BTreeSet<Text>) -> Vec<Foreseen> {
    let memo = Arc::default();
    let mut all = Vec::<Foreseen>::new();
    let objects = namespaces
        .iter()
        .flat_map(|namespace| input.inventory.objects_in(Some(namespace)));
    for object in objects
        .filter(|object| object.meta().controller().is_none() && !object.meta().deleting.is_some())
    {
        let mut cx = Context::new(*input, &memo);
        let mut found = missing(&cx, &object);
        compare(&mut cx, &object);
        found.extend(
            cx.findings
                .iter()
                .filter(|finding| !finding.is_note)
                .filter_map(|finding| described(&cx, &object, finding)),
        );
        for one in found {
            if !all.iter().any(|known| known.is_same(&one)) {
                all.push(one);
            }
        }
    }
    all
}

/// Whether it is about to start a pod.
fn is_active(object: &Object) -> bool {
    match object {
        Object::Workload(workload) => workload.desired > 0,
        Object::Job(job) => job.finished.is_none() && !job.suspended,
        Object::CronJob(job) => !job.suspended,
        _ => false,
    }
}

fn missing(cx: &Context<'_>, object: &Object) -> Vec<Foreseen> {
    let absent = needs(object)
        .into_iter()
        .filter(|(_, needed)| cx.inventory().exists(needed).is_absent());
    absent
        .map(|(verb, needed)| Foreseen {
            missing: Some(needed),
            verb,
            is_certain: is_active(object),
            ..Foreseen::at(object.reference())
        })
        .collect()
}

/// Finds the workloads whose settings still have the address of a Service that only `before` has.
pub(crate) fn abandoned_clients(
    before: &Inventory,
    after: &Inventory,
    service: &ObjectRef,
) -> Vec<Foreseen> {
    let still_calls = |client: &ObjectRef| {
        let all = after
            .object(client)
            .as_ref()
            .and_then(spec_of)
            .map(addresses::in_spec)
            .unwrap_or_default();
        all.iter().any(|address| {
            address.service(before, &client.key.namespace).as_ref() == Some(&service.key)
        })
    };
    let clients = Graph::new(before)
        .sources_in(None, service, Relation::Calls)
        .into_iter()
        .filter(|client| client.kind != Kind::ReplicaSet.as_str() && still_calls(client));
    clients
        .map(|object| Foreseen {
            missing: Some(service.clone()),
            verb: "has the address of",
            ..Foreseen::at(object)
        })
        .collect()
}

fn compare(cx: &mut Context<'_>, object: &Object) {
    match object {
        Object::Service(service) => {
            service::configuration(cx, service);
        }
        Object::Ingress(ingress) => {
            routes::ingress(cx, ingress);
        }
        Object::Custom(route) if routes::KINDS.contains(&&*route.kind) => {
            routes::custom(cx, route);
        }
        Object::Claim(claim) if claim.phase != "Bound" => pvc::before_creation(cx, claim),
        _ => {}
    }
    conflict::examine(cx, object);
    let Some(pod) = pod_of(object) else {
        return;
    };
    if !is_active(object) {
        return;
    }
    config_refs::missing_keys(cx, &pod);
    // The labels of a Job's pods are not in the inventory.
    if matches!(object, Object::Workload(_)) {
        for address in addresses::in_spec(&pod.spec).iter() {
            let inventory = cx.inventory();
            if let Some(service) = address
                .service(inventory, pod.meta.namespace())
                .and_then(|key| inventory.services.get(&key))
            {
                let need = field(&object.reference(), &address.path(), &address.host);
                network_policy::blocks(cx, &pod, service, address.port, need, confidence::STRONG);
            }
        }
    }
}

fn described(cx: &Context<'_>, subject: &Object, finding: &Finding) -> Option<Foreseen> {
    let cause = &*finding.runbook;
    let fact = |name: &str| finding.facts.get(name).map_or("", String::as_str);
    if [
        causes::BACKEND_SERVICE_MISSING,
        causes::WEBHOOK_WITHOUT_SERVICE,
        causes::APISERVICE_WITHOUT_SERVICE,
    ]
    .contains(&cause)
    {
        let missing = Some(Kind::Service.at(&Key::new(fact("service_ns"), fact("service"))));
        return Some(Foreseen {
            missing,
            verb: "routes to",
            is_certain: true,
            ..Foreseen::at(finding.object.clone())
        });
    }
    let is_of_pod = finding.object.kind == Kind::Pod.as_str();
    // The rules of a route lead on to pods and their PVCs, which are examined for themselves.
    if finding.depth > 0 || !CERTAIN.contains(&cause) && !POSSIBLE.contains(&cause) {
        return None;
    }
    let title = conclude::headline(cx, finding).title;
    let title = title
        .strip_prefix(&format!("{}: ", finding.object.key.namespace))
        .unwrap_or(&title);
    let mut quoted = finding.evidence.iter().map(|evidence| &evidence.object);
    let backend = quoted.find(|object| {
        cause == causes::BACKEND_PORT_MISSING && object.kind == Kind::Service.as_str()
    });
    Some(Foreseen {
        backend: backend.cloned(),
        title: if is_of_pod {
            format!("{} {title}", subject.kind())
        } else {
            title.into()
        },
        lacks_pods: [
            causes::SERVICE_SELECTOR_MISMATCH,
            causes::SERVICE_WITHOUT_PODS,
        ]
        .contains(&cause),
        is_certain: CERTAIN.contains(&cause) && finding.confidence >= confidence::CERTAIN,
        identity: [
            cause,
            fact("key"),
            fact("port"),
            fact("destination"),
            fact("client"),
            fact("secret"),
        ]
        .join(" "),
        ..Foreseen::at(if is_of_pod {
            subject.reference()
        } else {
            finding.object.clone()
        })
    })
}
