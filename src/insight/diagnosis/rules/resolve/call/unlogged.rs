//! Calls of which a pod logs no error: the addresses in its spec, and what it waits for.

use super::{
    address,
    callee::{self, Call, Target, Tie},
    server,
};
use crate::{
    domain::{Conditions, ContainerStatus, Kind, Lookup, Pod, Service},
    insight::diagnosis::{
        causes, confidence,
        engine::{
            context::Context,
            findings::{Finding, Mark},
            signal::Signal,
        },
        logs::{call::Fault, digest::Entry},
        lookup::{
            hostnames, log_tail,
            pod_stage::{Stage, stage},
            settings::{self, Settings, Source},
        },
        rules::{
            job_failure,
            network::{dns, network_policy, service},
            resolve::failure::Failure,
            scheduling, workload,
        },
        spec::{
            addresses::{self, Address},
            ports,
        },
    },
};

/// Minimum length of a name part to match on. Shorter ones occur in too many names.
const MIN_WORD_LEN: usize = 6;

/// Checks the addresses in a pod's spec. Returns whether a required one cannot be reached.
pub(crate) fn declared(cx: &mut Context<'_>, pod: &Pod) -> bool {
    let mut failing = false;
    for address in addresses::in_spec(&pod.spec) {
        let Some(key) = address.service(cx.inventory(), pod.meta.namespace()) else {
            continue;
        };
        if callee::is_local(cx, pod, &address.endpoint()) {
            continue;
        }
        let is_required = !address.is_optional();
        // This runs for every healthy pod, so the settings and the log are read only if in doubt.
        let is_doubtful = match cx.look_up(Kind::Service, &cx.inventory().services, &key) {
            Lookup::Found(service) => {
                let is_blocked = || network_policy::is_blocked(cx, pod, service, address.port);
                address
                    .port
                    .is_some_and(|port| !ports::forwards(service, port))
                    || is_required && (dns::own_settings(cx, pod).is_some() || is_blocked())
            }
            Lookup::Absent => is_required,
            Lookup::NotRead(_) => false,
        };
        failing |= is_doubtful && doubtful(cx, pod, &address).unwrap_or_default();
    }
    failing
}

fn doubtful(cx: &mut Context<'_>, pod: &Pod, address: &Address) -> Option<bool> {
    let container = pod.spec.container(&address.container)?;
    let settings = Settings::of(cx, pod, container);
    let setting = settings.variable(&address.setting);
    let setting = setting.or_else(|| settings.containing(&address.host).next());
    let target = Target::new(cx, pod, address.endpoint(), setting);
    let is_about = |entry: &&Entry| {
        let ip = target.service.as_ref().map(|service| &*service.cluster_ip);
        let mut hosts = ip.into_iter().chain([&*address.host]);
        hosts.any(|host| hostnames::contains_host(&entry.text, host))
    };
    cx.request_log(pod, &address.container);
    let error = log_tail::digests(cx, pod, &address.container).find_map(|(key, digest)| {
        let entry = digest.errors().rfind(is_about)?;
        Some(Signal::entry("log:app", &key, entry, None))
    });
    let tie = error.as_ref().map_or(Tie::Declared, |_| Tie::Named);
    let object = pod.reference();
    let text = address.endpoint().to_string();
    let signal = error.unwrap_or_else(|| Signal::field(&object, "field", &address.path(), text));
    let failure = Failure::new(pod, container, &settings, &signal);
    let call = unlogged(&failure, vec![target.clone()], tie);
    let Some(lead) = address::check(cx, &call, &target) else {
        let service = target.service.as_ref()?;
        let sure = call.confidence();
        return Some(
            dns::is_bypassed(cx, pod, &address.host, signal.evidence(), sure)
                || network_policy::blocks(cx, pod, service, address.port, signal.evidence(), sure),
        );
    };
    if address::lacks_service(cx, &call, &target) {
        return Some(true);
    }
    let is_unused =
        target.is_absent && tie == Tie::Declared && address::intended(cx, &call, &target).is_none();
    if is_unused || address.is_optional() {
        let facts = lead.facts.iter().map(|(name, value)| (&**name, &**value));
        let finding = Finding::note(lead.runbook, &object)
            .evidence(lead.evidence)
            .facts(&facts.collect::<Vec<_>>());
        cx.report(finding);
        return Some(false);
    }
    Some(call.conclude(cx, lead))
}

const fn unlogged<'f>(failure: &'f Failure<'f>, targets: Vec<Target<'f>>, tie: Tie) -> Call<'f> {
    Call {
        failure,
        fault: Fault::Other,
        status: None,
        targets,
        tie,
    }
}

/// Examines what a container may be waiting for: the addresses in its last lines or its settings.
/// Those in the command of an init container that does not end count as named.
pub(crate) fn awaited(cx: &mut Context<'_>, pod: &Pod, status: &ContainerStatus) {
    let Some(container) = pod.spec.container(&status.name) else {
        return;
    };
    let is_init = pod.init_statuses.iter().any(|own| own.name == status.name);
    let log = log_tail::digests(cx, pod, &status.name).last();
    let line = log.and_then(|(key, digest)| {
        let entry = digest.errors().next_back().or(digest.retry.as_ref());
        let last = if is_init { digest.tail.last() } else { None };
        let text = entry.map(|entry| &entry.text).or(last)?;
        Some(Signal::line(&pod.reference(), "log:app", &key, text, None))
    });
    if line
        .as_ref()
        .is_some_and(|line| super::follow_if_down(cx, pod, line))
    {
        return;
    }
    if !is_init
        && cx
            .index(pod.meta.namespace())
            .services_without_ready_pods()
            .is_empty()
    {
        return;
    }
    let signal = match line {
        Some(line) if is_init => line,
        _ => {
            let path = format!("status.containerStatuses[{}].ready", status.name);
            Signal::field(&pod.reference(), "field", &path, "false")
        }
    };
    let settings = Settings::of(cx, pod, container);
    let failure = Failure::new(pod, container, &settings, &signal);
    let mut targets = callee::configured(cx, &failure);
    if !is_init {
        let is_down = |own: &Service| {
            service::live_pods(cx, own)
                .iter()
                .all(|pod| !pod.is_ready())
        };
        targets.retain(|target| target.service.as_deref().is_some_and(is_down));
        server::any_down(cx, &unlogged(&failure, targets, Tie::Declared));
        return;
    }
    let command: Vec<&str> = settings::command(container).collect();
    let (mut named, others): (Vec<_>, Vec<_>) = targets.into_iter().partition(|target| {
        target
            .setting
            .is_some_and(|setting| match setting.variable() {
                Some(name) => command.iter().any(|word| word.contains(name)),
                None => setting.source == Source::Command,
            })
    });
    named.retain(|target| !target.at.is_loopback());
    if !super::unconnected(cx, &unlogged(&failure, named, Tie::Named)) {
        server::any_down(cx, &unlogged(&failure, others, Tie::Inferred));
    }
}

/// Examines what a pod that is not ready may depend on without a word of it: the Services in its
/// settings, StatefulSet peers and Jobs.
pub(crate) fn dependencies(cx: &mut Context<'_>, pod: &Pod) {
    super::follow_matched(cx, pod);
    let is_running = stage(cx, pod) == Stage::Running;
    // That some dependency refuses connections still leaves open which one.
    let mut known = cx.findings.root_causes(Mark::START, confidence::POSSIBLE);
    let is_known = known.any(|finding| finding.runbook != causes::DEPENDENCY_REFUSED);
    drop(known);
    if is_running && is_known {
        return;
    }
    let before = cx.findings.mark();
    let owner = pod
        .meta
        .controller()
        .filter(|owner| owner.kind == "StatefulSet");
    let peers = owner
        .into_iter()
        .flat_map(|owner| cx.inventory().pods_owned_by(&owner.uid));
    let peers = peers.filter(|peer| stage(cx, peer) == Stage::Unscheduled);
    for peer in peers.take(2).collect::<Vec<_>>() {
        cx.descend(&peer.reference(), |cx| scheduling::examine(cx, peer));
    }
    for status in pod
        .statuses
        .iter()
        .filter(|status| is_running && !status.ready)
    {
        awaited(cx, pod, status);
    }
    // An init container that waits for a Job usually has a similar name.
    let waiting = pod.init_statuses.iter().filter(|status| !status.ready);
    let words = waiting.flat_map(|status| status.name.split('-'));
    let mut words: Vec<&str> = words.filter(|word| word.len() >= MIN_WORD_LEN).collect();
    let mut logs = pod
        .all_statuses()
        .flat_map(|status| log_tail::digests(cx, pod, &status.name));
    if logs.any(|(_, digest)| digest.tail.iter().any(|line| line.contains("migration"))) {
        words.push("migrat");
    }
    drop(logs);
    jobs(cx, pod, &words);
    for shallow in [causes::APP_NOT_READY, causes::INIT_CONTAINER_FAILING] {
        cx.demote_if_deeper(shallow, before);
    }
}

/// Examines the Jobs beside a pod that have one of these words in their name and have not succeeded.
pub(super) fn jobs(cx: &mut Context<'_>, pod: &Pod, words: &[&str]) {
    let is_named = |name: &str| {
        words
            .iter()
            .any(|word| name.contains(word.trim_end_matches('s')))
    };
    let jobs = cx.inventory().jobs.in_namespace(pod.meta.namespace());
    for job in jobs
        .filter(|job| job.succeeded == 0 && is_named(job.meta.name()))
        .take(2)
    {
        cx.descend(&job.reference(), |cx| {
            let before = cx.findings.mark();
            workload::job(cx, job);
            // The Job's rule takes the client's error for the cause if the Job's pods are gone.
            let failed = job.conditions.as_slice().condition("Failed");
            if let Some(failed) =
                failed.filter(|failed| failed.is_bad() && !cx.findings.has_since(before))
            {
                job_failure::report(cx, job, failed);
            }
        });
    }
}
