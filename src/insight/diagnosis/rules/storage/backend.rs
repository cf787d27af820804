//! The storage backend of a StorageClass, as seen by the configured probes.

use crate::{
    domain::{ObjectRef, ProbeOutcome, StorageClass},
    insight::diagnosis::{
        Evidence, Origin, causes,
        engine::{context::Context, signal::Signal},
        lookup::hostnames,
    },
};

/// Checks the probes of this StorageClass's backend. Other probes are ignored.
pub(crate) fn probes(cx: &mut Context<'_>, class: &StorageClass) {
    let named = backend_mentions(cx, class);
    for probe in cx.inventory().probe_states() {
        let host = probe
            .target
            .rsplit_once(':')
            .map_or(&*probe.target, |(host, _)| host);
        let Some(last) = probe.last() else { continue };
        if !named
            .iter()
            .any(|text| hostnames::contains_host(text, host))
        {
            continue;
        }
        let reachable = matches!(last.outcome, ProbeOutcome::Open(_));
        let name = format!("probe {} ({})", probe.name, probe.target);
        cx.expect(
            reachable,
            format!("{name} succeeds"),
            format!("{name} fails"),
            last.outcome.to_string(),
        );
        if !reachable {
            let object = ObjectRef::new("Probe", "", &probe.name);
            let signal = Signal::field(&object, "probe", &probe.target, last.outcome.to_string());
            let evidence = Evidence {
                from: Origin::Probe,
                ..signal.evidence()
            };
            cx.support(causes::PROVISIONER_UNREACHABLE_BACKEND, &[evidence]);
        }
    }
}

/// Texts that may name the backend: profile, StorageClass parameters and evidence so far.
fn backend_mentions(cx: &Context<'_>, class: &StorageClass) -> Vec<String> {
    let facts = cx.input.profile.storage.get(&*class.meta.key.name);
    let parameters = class.parameters.iter().map(|(_, value)| value.to_string());
    let unreachable = cx
        .findings
        .iter()
        .filter(|finding| &*finding.cause == causes::PROVISIONER_UNREACHABLE_BACKEND);
    let quotes = unreachable
        .flat_map(|finding| &finding.evidence)
        .map(|evidence| evidence.quote.clone());
    let server = facts.map(|facts| facts.server.clone());
    server.into_iter().chain(parameters).chain(quotes).collect()
}
