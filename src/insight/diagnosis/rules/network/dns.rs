//! Rules for why the name of an existing Service does not resolve: the pod's DNS settings, a
//! NetworkPolicy, or cluster DNS itself.

use crate::{
    domain::{DnsPolicy, Pod},
    insight::diagnosis::{
        Evidence, causes, confidence,
        engine::{
            comparison::Comparison,
            context::Context,
            findings::Finding,
            signal::{Signal, field},
        },
        lookup::workloads,
        rules::{network::network_policy, workload},
    },
};

/// Returns evidence and a description of the setting that stops a pod from using cluster DNS.
pub(crate) fn own_settings(cx: &Context<'_>, pod: &Pod) -> Option<(Evidence, String)> {
    let object = pod.reference();
    let servers = &pod.spec.nameservers;
    match pod.spec.dns_policy {
        DnsPolicy::None if servers.iter().any(|server| is_cluster_dns(cx, server)) => None,
        DnsPolicy::None => {
            let servers = servers.join(", ");
            let description = format!("dnsPolicy None and dnsConfig.nameservers {servers}");
            Some((
                field(&object, "spec.dnsConfig.nameservers", servers),
                description,
            ))
        }
        DnsPolicy::Default => Some((
            field(&object, "spec.dnsPolicy", "Default"),
            "dnsPolicy Default".into(),
        )),
        DnsPolicy::ClusterFirst if pod.spec.host_network => {
            let description = "hostNetwork without dnsPolicy ClusterFirstWithHostNet";
            Some((
                field(&object, "spec.hostNetwork", "true"),
                description.into(),
            ))
        }
        _ => None,
    }
}

/// Whether a name server is a Service, the node-local cache, or a sidecar: each may forward to cluster DNS.
fn is_cluster_dns(cx: &Context<'_>, server: &str) -> bool {
    server.starts_with("169.254.") || server.starts_with("127.") || cx.service_at(server).is_some()
}

/// Reports a pod that needs a name from cluster DNS but does not use it. Returns whether that is so.
pub(crate) fn is_bypassed(
    cx: &mut Context<'_>,
    pod: &Pod,
    host: &str,
    need: Evidence,
    confidence: f64,
) -> bool {
    let Some((setting, description)) = own_settings(cx, pod) else {
        return false;
    };
    cx.fail(
        format!("Pod {} does not use cluster DNS", pod.meta.key),
        &description,
    );
    let facts = [("settings", &*description), ("host", host)];
    let values = Comparison::between(need, setting);
    let cause = causes::POD_DNS_SETTINGS;
    let finding = Finding::new(cause, &pod.reference(), confidence)
        .facts(&facts)
        .confirmed_by(values);
    cx.report(finding);
    true
}

/// Returns whether a lookup failed on its way to cluster DNS, and not because of the name.
pub(crate) fn is_broken(
    cx: &mut Context<'_>,
    pod: &Pod,
    signal: &Signal,
    host: &str,
    exists: bool,
    is_unanswered: bool,
) -> bool {
    let is_outside = !exists && host.contains('.') && !host.contains(".svc");
    let confidence = if exists {
        confidence::CERTAIN
    } else {
        confidence::STRONG
    };
    // "no such host" is a valid response. DNS itself is suspect only if the name exists or there
    // was no response.
    let is_temporary = signal.text.contains("emporary") || signal.text.contains("EAI_AGAIN");
    (pod.spec.dns_policy == DnsPolicy::None || !is_outside)
        && is_bypassed(cx, pod, host, signal.evidence(), confidence)
        || (exists || is_temporary || is_unanswered)
            && (network_policy::blocks_dns(cx, pod, signal) || cluster_dns_is_down(cx, signal))
}

fn cluster_dns_is_down(cx: &mut Context<'_>, signal: &Signal) -> bool {
    let inventory = cx.inventory();
    let servers = [
        inventory.deployments.find("kube-system", "coredns"),
        inventory.daemon_sets.find("openshift-dns", "dns-default"),
    ];
    let Some(server) = servers
        .into_iter()
        .flatten()
        .find(|workload| workload.ready == 0)
    else {
        return false;
    };
    let before = cx.findings.mark();
    cx.descend(&server.reference(), |cx| {
        workload::examine(cx, server);
    });
    cx.fail("Cluster DNS has no ready pod", server.ready_words());
    let finding = Finding::new(
        causes::CLUSTER_DNS_DOWN,
        &server.reference(),
        confidence::CERTAIN,
    )
    .confirmed_by(Comparison::between(
        signal.evidence(),
        workloads::counts(server),
    ));
    cx.report(finding);
    cx.demote_if_deeper(causes::CLUSTER_DNS_DOWN, before);
    true
}
