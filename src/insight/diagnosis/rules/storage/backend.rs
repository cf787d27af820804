//! The storage behind a class, as the probes of the configuration see it.

use std::collections::BTreeSet;

use crate::{
    domain::{ObjectRef, ProbeOutcome, StorageClass, Text},
    insight::diagnosis::{
        Evidence, Origin,
        engine::{
            context::Context,
            signal::{Signal, field},
        },
        lookup::{conditions, hostnames},
    },
    inventory::Table,
};

/// The cause for which a silent back end is proof.
const UNREACHABLE: &str = "provisioner-unreachable-backend";

/// Asks the probes of the class's own back end; what else does not answer says nothing about it.
pub(crate) fn probes(cx: &mut Context<'_>, class: &StorageClass) {
    let named = places(cx, class);
    for probe in cx.inventory().probes.iter() {
        let host = probe
            .target
            .rsplit_once(':')
            .map_or(&*probe.target, |(host, _)| host);
        let Some(last) = probe.last() else { continue };
        if !named.iter().any(|text| hostnames::says(text, host)) {
            continue;
        }
        let good = matches!(last.outcome, ProbeOutcome::Open(_));
        let title = format!("probe {} ({})", probe.name, probe.target);
        cx.check(title, good, last.outcome.to_string());
        if !good {
            let object = ObjectRef::new("Probe", "", &probe.name);
            let told = Signal::field(&object, "probe", &probe.target, last.outcome.to_string());
            let evidence = Evidence {
                from: Origin::Probe,
                ..told.evidence()
            };
            cx.support(UNREACHABLE, &[evidence]);
        }
    }
}

/// Ceph says in its own object what is wrong with it: more proof that it does not serve.
pub(crate) fn ceph(cx: &mut Context<'_>, homes: &BTreeSet<Text>) {
    let clusters = cx.inventory().custom("CephCluster").into_iter();
    let sick = clusters.flat_map(Table::iter).find(|one| {
        let health = one.text("status.ceph.health");
        homes.contains(one.meta.namespace()) && health.is_some_and(|word| word != "HEALTH_OK")
    });
    let Some(sick) = sick else { return };
    let reference = sick.reference();
    let details = conditions::messages(sick).into_iter();
    let details = details.filter(|(path, _)| path.starts_with("status.ceph.details"));
    let proof: Vec<_> = details
        .map(|(path, text)| field(&reference, &path, text))
        .collect();
    for cause in [UNREACHABLE, "provisioner-error-dataset"] {
        cx.support(cause, &proof);
    }
}

/// Texts that name the back end: what the profile and the class know, and what was said of it.
fn places(cx: &Context<'_>, class: &StorageClass) -> Vec<String> {
    let facts = cx.case.profile.storage.get(&*class.meta.key.name);
    let parameters = class.parameters.iter().map(|(_, value)| value.to_string());
    let blamed = cx.findings.iter().filter(|one| &*one.cause == UNREACHABLE);
    let said = blamed
        .flat_map(|one| &one.evidence)
        .map(|one| one.quote.clone());
    let server = facts.map(|facts| facts.server.clone());
    server.into_iter().chain(parameters).chain(said).collect()
}
