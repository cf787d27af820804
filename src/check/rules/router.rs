//! Finds the NetworkPolicies that shut OpenShift's router out of the pods behind a Route or an Ingress.

use std::{collections::BTreeSet, net::IpAddr};

use super::{CheckKind, ObjectResult, Syncs};
use crate::{
    domain::{
        BeforeAfter, Key, Kind, Labels, NetworkPolicy, ObjectRef, Peer, Pod,
        declared::manifest::namespace, installation::OPENSHIFT_GITOPS, label,
    },
    inventory::Inventory,
};

/// The label of the namespaces from which the routers connect.
pub(crate) const ROUTER_LABEL: &str = "policy-group.network.openshift.io/ingress";
const ROUTER_NAMESPACE: &str = "openshift-ingress";
/// The namespace from which the network plugin lets a pod with `hostNetwork` connect.
const HOST_NAMESPACE: &str = "openshift-host-network";

/// A route whose pods a policy isolates from the router.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Blocked {
    route: ObjectRef,
    policy: ObjectRef,
}

fn routers(inventory: &Inventory) -> impl Iterator<Item = &Pod> {
    let pods = inventory.pods.in_namespace(ROUTER_NAMESPACE);
    pods.map(|pod| &**pod)
        .filter(|pod| pod.meta.name().starts_with("router-"))
}

/// Returns the addresses that the routers connect from, if all are known. The network plugin chooses
/// that of a router with `hostNetwork`.
fn addresses(inventory: &Inventory) -> Option<Vec<IpAddr>> {
    let address = |pod: &Pod| {
        if pod.spec.host_network {
            return None;
        }
        pod.ip.parse().ok()
    };
    let all: Vec<IpAddr> = routers(inventory).map(address).collect::<Option<_>>()?;
    (!all.is_empty()).then_some(all)
}

/// Returns the labels of the namespaces that a router may connect from.
fn origins(inventory: &Inventory) -> Vec<Labels> {
    let labels_of = |name: &str| {
        let live = inventory.namespaces.find("", name);
        live.map(|live| live.meta.labels.clone())
            .unwrap_or_else(|| {
                let mut pairs = vec![
                    ("kubernetes.io/metadata.name".into(), name.into()),
                    ("network.openshift.io/policy-group".into(), "ingress".into()),
                    (ROUTER_LABEL.into(), "".into()),
                ];
                let host = (
                    "policy-group.network.openshift.io/host-network".into(),
                    "".into(),
                );
                pairs.extend((name == HOST_NAMESPACE).then_some(host));
                Labels::new(pairs)
            })
    };
    let mut names: BTreeSet<&str> = routers(inventory)
        .map(|pod| {
            if pod.spec.host_network {
                HOST_NAMESPACE
            } else {
                ROUTER_NAMESPACE
            }
        })
        .collect();
    if names.is_empty() {
        names.extend([ROUTER_NAMESPACE, HOST_NAMESPACE]);
    }
    names.into_iter().map(labels_of).collect()
}

/// Returns the Routes of a namespace and the Ingresses that become Routes, each with a Service.
fn routes(inventory: &Inventory, within: &str) -> Vec<(ObjectRef, Key)> {
    let mut all = Vec::new();
    let routes = inventory.custom("Route").into_iter();
    for route in routes.flat_map(|table| table.in_namespace(within)) {
        if route.meta.owners.is_empty()
            && let Some(service) = route.text("spec.to.name")
        {
            all.push((route.reference(), Key::new(within, service)));
        }
    }
    for ingress in inventory.ingresses.in_namespace(within) {
        if ingress.class.is_empty() || ingress.class.starts_with("openshift-") {
            let services = ingress
                .rules
                .iter()
                .map(|rule| Key::new(within, &rule.service));
            all.extend(services.map(|service| (Kind::Ingress.at(&ingress.meta.key), service)));
        }
    }
    all
}

fn blocked(inventory: &Inventory, within: &str) -> BTreeSet<Blocked> {
    let policies = Vec::from_iter(inventory.network_policies.in_namespace(within));
    if policies.is_empty() {
        return BTreeSet::new();
    }
    let origins = origins(inventory);
    let addresses = addresses(inventory);
    let may_be_router = |peer: &Peer| {
        let covers = |all: &Vec<IpAddr>| all.iter().any(|address| peer.covers(*address));
        !peer.cidr.is_empty() && addresses.as_ref().is_none_or(covers)
            || peer.namespaces.present
                && origins.iter().any(|labels| peer.namespaces.matches(labels))
    };
    let admits = |policy: &NetworkPolicy| {
        let mut rules = policy.rules_for(true);
        rules.any(|rule| rule.peers.is_empty() || rule.peers.iter().any(may_be_router))
    };
    let found = routes(inventory, within)
        .into_iter()
        .filter_map(|(route, service)| {
            let selector = &inventory.services.get(&service)?.selector;
            let mut pods = inventory.pods.in_namespace(within);
            let pod =
                pods.find(|pod| !selector.is_empty() && pod.meta.labels.contains(selector))?;
            let isolating = Vec::from_iter(policies.iter().filter(|policy| {
                (policy.types.is_empty() || policy.types.iter().any(|kind| kind == "Ingress"))
                    && (!policy.pods.present || policy.pods.matches(&pod.meta.labels))
            }));
            let policy = Kind::NetworkPolicy.at(&isolating.first()?.meta.key);
            let is_open = pod.spec.host_network || isolating.iter().any(|policy| admits(policy));
            (!is_open).then_some(Blocked { route, policy })
        });
    found.collect()
}

/// Reports each route that the router can reach only before the change, or that is new and cannot be reached.
pub(crate) fn examine(
    syncs: &Syncs,
    versions: &BeforeAfter<Inventory>,
    has_cluster: bool,
) -> Vec<ObjectResult> {
    let BeforeAfter { before, after } = versions;
    let changes = || {
        let all = syncs.changed().chain(syncs.removed());
        all.filter(|change| change.sync.is_here && !change.sync.is_live && change.sync.is_exact)
    };
    let is_openshift = !after.identity.openshift.is_empty()
        || after.namespaces.find("", ROUTER_NAMESPACE).is_some()
        || after
            .custom("Route")
            .is_some_and(|routes| !routes.is_empty())
        || changes().any(|change| change.sync.argocd.namespace == OPENSHIFT_GITOPS);
    if !is_openshift {
        return Vec::new();
    }
    let may_be_overruled = after
        .custom("AdminNetworkPolicy")
        .is_some_and(|all| !all.is_empty());
    let mut results = Vec::new();
    for within in BTreeSet::from_iter(changes().map(|change| namespace(change.manifest()))) {
        let known = blocked(before, within);
        for Blocked { route, policy } in blocked(after, within) {
            let nearby = || changes().filter(|change| namespace(change.manifest()) == within);
            let cause = nearby()
                .find(|change| change.object().kind == policy.kind)
                .or_else(|| nearby().find(|change| change.object() == route))
                .or_else(|| nearby().next());
            if known.iter().any(|old| old.route == route) {
                continue;
            }
            let Some(cause) = cause else {
                continue;
            };
            let reason = format!(
                "{} keeps OpenShift's router from the pods of {}. Allow ingress from the namespaces with the label {ROUTER_LABEL}",
                label(&policy),
                label(&route)
            );
            // Without a cluster, a project template may have added a policy that Git lacks.
            let is_certain = has_cluster
                && !may_be_overruled
                && !syncs.is_partial
                && !after.pods.is_empty()
                && before.namespaces.find("", within).is_some();
            results.push(
                cause
                    .refused(CheckKind::Diagnosis, reason)
                    .at(Default::default())
                    .certain_if(is_certain),
            );
        }
    }
    results
}
