//! Compares what runs with what is declared: a failing pod that is older than its revision, its
//! configuration or a Service may need only a restart.

use std::collections::BTreeSet;

use crate::{
    domain::{CompactSort, Container, ContainerState, ObjectRef, Pod, Time},
    insight::{
        diagnosis::{
            Evidence, causes,
            compare::{
                areas::areas,
                difference::{Area, summary},
                revision,
            },
            confidence,
            engine::{
                comparison::Comparison,
                context::{Context, span},
                findings::{Finding, Mark, Remark},
                signal::field,
            },
            logs::{
                error_text::{ErrorText, has_word},
                line,
            },
            lookup::{
                mounts,
                settings::{Setting, Settings},
                workloads,
            },
            spec::endpoints::Endpoint,
        },
        incidents::is_known_cause,
    },
};

const MAX_PODS: usize = 4;
/// Seconds for which a change is a suspect for an error that nothing explains.
const RECENT: i64 = 86_400;
/// Causes that name a setting without having seen which value the program uses.
const VALUE_UNSEEN: [&str; 5] = [
    causes::MISSING_ENV,
    causes::DB_AUTH_FAILED,
    causes::SERVER_LIMIT_REJECTS,
    causes::DB_CONNECTIONS_EXHAUSTED,
    causes::REDIS_MAXMEMORY,
];
/// Causes that any outdated setting can have, unless they name one.
const CONFIGURABLE: [&str; 9] = [
    causes::MISSING_ENV,
    causes::DB_AUTH_FAILED,
    causes::APP_CONFIG_ERROR,
    causes::SERVICE_NOT_FOUND,
    causes::DEPENDENCY_REFUSED,
    causes::TLS_UNTRUSTED_CA,
    causes::TLS_NAME_MISMATCH,
    causes::TLS_TO_PLAIN_PORT,
    causes::CERTIFICATE_EXPIRED,
];
/// The ending of the variable that the kubelet sets to the address of a Service.
const LINK: &str = "_SERVICE_HOST";

/// A way in which a pod is out of date.
struct Outdated {
    runbook: &'static str,
    confidence: f64,
    evidence: Vec<Evidence>,
    values: Option<Comparison>,
    facts: Vec<(&'static str, String)>,
    /// The object that changed after a crash, if nothing shows that this was a repair. That is only a
    /// reason to wait.
    awaited: Option<String>,
}

/// Examines the pods whose failures the findings quote.
pub(crate) fn examine(cx: &mut Context<'_>) {
    let mut findings = cx.findings.weighed();
    findings.retain(|found| !found.is_note);
    findings.compact_sort_by(|a, b| {
        a.symptom
            .cmp(&b.symptom)
            .then(b.confidence.total_cmp(&a.confidence))
    });
    let sites: BTreeSet<&ObjectRef> = findings.iter().filter_map(site).collect();
    for object in sites.into_iter().take(MAX_PODS) {
        let pod = cx.inventory().pods.get(&object.key);
        let pod = pod.filter(|pod| !pod.is_finished() && pod.meta.deleting.is_none());
        let is_own = |found: &Finding| site(found) == Some(object);
        let own: Vec<&Finding> = findings.iter().filter(|found| is_own(found)).collect();
        let Some((pod, failure)) = pod.zip(own.first()) else {
            continue;
        };
        let is_open = !findings
            .iter()
            .any(|found| blames_another(cx, found, object));
        let old_revision = is_open.then(|| old_revision(cx, pod, failure)).flatten();
        let Some(outdated) = old_revision.or_else(|| old_settings(cx, pod, &own, is_open)) else {
            continue;
        };
        if let Some(holder) = &outdated.awaited {
            let remark = format!(
                "{holder} has changed since that run began. The next restart, within five minutes, shows whether this repairs it"
            );
            cx.findings
                .remark(Mark::START, is_own, Remark::Fact("remark", remark));
            continue;
        }
        if outdated.confidence >= confidence::STRONG {
            cx.findings.remark(Mark::START, is_own, Remark::Symptom);
        }
        let mut finding = cx.finding(outdated.runbook, object, outdated.confidence);
        finding.quote(failure.evidence.first().cloned());
        finding.quote(outdated.evidence);
        finding.facts = cx.names(object);
        finding.ids.clone_from(&failure.ids);
        let error = failure.evidence.first().filter(|item| item.log.is_some());
        let error = error.map(|item| ("error", line::message(&item.quote)));
        let facts = outdated.facts.into_iter().chain(error);
        finding
            .facts
            .extend(facts.map(|(name, value)| (name.into(), value)));
        cx.add(finding.confirmed_by(outdated.values));
    }
}

/// Returns the pod on which a finding shows.
fn site(finding: &Finding) -> Option<&ObjectRef> {
    let object = &finding.evidence.first()?.object;
    (object.kind == "Pod").then_some(object)
}

/// Whether a finding explains the failure of a pod by something that a restart leaves as it is.
fn blames_another(cx: &Context<'_>, finding: &Finding, pod: &ObjectRef) -> bool {
    let inventory = cx.inventory();
    let object = &finding.object;
    !finding.symptom
        && finding.confidence >= confidence::WEAK
        && finding.quotes(pod)
        && !matches!(&*object.kind, "ConfigMap" | "Secret")
        && (finding.cause != causes::DEPENDENCY_REFUSED || site(finding) == Some(pod))
        && inventory.object(object).is_some()
        && inventory.workload_of(object) != inventory.workload_of(pod)
}

/// Finds a pod that its controller leaves on an old revision, if the changes can bear on its failure.
fn old_revision(cx: &Context<'_>, pod: &Pod, failure: &Finding) -> Option<Outdated> {
    let changes = revision::withheld(cx.inventory(), pod)?;
    let areas = areas(failure);
    let is_relevant = areas.is_empty()
        || changes.is_empty()
        || changes
            .iter()
            .any(|change| change.area == Area::Image || areas.contains(&change.area));
    let path = format!("metadata.labels[{}]", revision::REVISION_HASH);
    let hash = pod.meta.labels.get(revision::REVISION_HASH)?;
    is_relevant.then(|| Outdated {
        runbook: causes::POD_ON_OLD_REVISION,
        confidence: confidence::STRONG,
        evidence: vec![field(&pod.reference(), &path, &**hash)],
        values: None,
        facts: vec![("changes", summary(&changes))],
        awaited: None,
    })
}

/// The last run of a container that fails.
struct Run<'a> {
    pod: &'a Pod,
    container: &'a Container,
    started: Time,
    is_running: bool,
    /// The findings that show on its pod, the most telling first.
    findings: &'a [&'a Finding],
}

/// Finds a setting that has changed since a container started. Unless the cause `is_open`, the error
/// must show the old value.
fn old_settings(
    cx: &Context<'_>,
    pod: &Pod,
    findings: &[&Finding],
    is_open: bool,
) -> Option<Outdated> {
    let lines = findings.iter().filter_map(|found| found.evidence.first());
    let mut lines = lines.filter(|item| item.log.is_some()).peekable();
    let name = match lines.peek().and_then(|line| line.log.as_ref()) {
        Some(log) => &*log.container,
        None => findings.first()?.facts.get("container")?,
    };
    let (container, status) = pod.spec.container(name).zip(pod.status_of(name))?;
    let (started, is_running) = match &status.state {
        ContainerState::Running(since) => (since.time()?, true),
        ContainerState::Terminated(end) => (end.started?, false),
        _ => (status.last.as_ref()?.started?, false),
    };
    if !is_running && lines.peek().is_none() {
        return None;
    }
    let run = Run {
        pod,
        container,
        started,
        is_running,
        findings,
    };
    let settings = lines.peek().map(|_| Settings::of(cx, pod, container));
    let by_error = settings.and_then(|settings| {
        lines.find_map(|line| {
            let error = ErrorText::new(&line.quote, "");
            let mut used = error.endpoints().into_iter();
            used.find_map(|used| run.replaced_address(cx, &settings, &used, line))
                .or_else(|| run.newer_service(cx, &settings, &error))
        })
    });
    let mut outdated = by_error.or_else(|| is_open.then(|| run.newer_object(cx))?)?;
    // A container that crashes reads its settings again by itself.
    if !is_running {
        outdated.runbook = causes::CHANGED_SINCE_LAST_CRASH;
    }
    let path = format!("status.containerStatuses[{name}]");
    outdated.evidence.push(field(
        &pod.reference(),
        &path,
        format!("started at {started}"),
    ));
    outdated.facts.push(("container", name.into()));
    Some(outdated)
}

/// Returns the first label of a host name, or a whole IP address.
fn short_name(endpoint: &Endpoint) -> &str {
    match endpoint.host.split('.').next() {
        Some(label) if endpoint.ip().is_none() => label,
        _ => &endpoint.host,
    }
}

impl Run<'_> {
    /// Finds the address that a ConfigMap or Secret now has in place of the one that is `used`.
    fn replaced_address(
        &self,
        cx: &Context<'_>,
        settings: &Settings<'_>,
        used: &Endpoint,
        error: &Evidence,
    ) -> Option<Outdated> {
        let service = cx.service_at(&used.host);
        let port = used.port?;
        let name = service
            .as_ref()
            .map_or(short_name(used), |found| found.meta.name());
        let is_same_host = |at: &Endpoint| short_name(at) == name || at.host == used.host;
        let declared = settings.endpoints();
        let is_used = |at: &Endpoint| is_same_host(at) && at.port.is_none_or(|own| own == port);
        // The address of a pod may belong to any of the declared names.
        let is_named = service.is_some() || used.ip().is_none() || used.is_loopback();
        if !is_named || declared.iter().any(|(at, _)| is_used(at)) {
            return None;
        }
        let lacks_port = service
            .iter()
            .any(|found| found.ports.iter().all(|own| own.port != port));
        declared.iter().find_map(|(at, host)| {
            let beside = if is_same_host(at) {
                settings.port_beside(host)
            } else {
                None
            };
            let setting: &Setting = beside.unwrap_or(host);
            let (holder, _) = setting.holder()?;
            let confidence = match mounts::changed(cx, holder) {
                Some(time) if time > self.started && is_same_host(at) => confidence::CONFIRMED,
                Some(time) if time > self.started && at.port == used.port => confidence::STRONG,
                None if is_same_host(at) && lacks_port => confidence::STRONG,
                _ => return None,
            };
            let values = Comparison::between(error.clone(), setting.evidence());
            let facts = vec![
                ("used", format!("{name}:{port}")),
                ("declared", at.to_string()),
                ("setting", setting.describe()),
            ];
            Some(Outdated {
                runbook: causes::POD_OLDER_THAN_CONFIGURATION,
                confidence,
                evidence: vec![setting.evidence()],
                values: if confidence >= confidence::CONFIRMED {
                    values
                } else {
                    None
                },
                facts,
                awaited: None,
            })
        })
    }

    /// Finds a Service whose variable the container lacks, or whose former address it still calls.
    fn newer_service(
        &self,
        cx: &Context<'_>,
        settings: &Settings<'_>,
        error: &ErrorText,
    ) -> Option<Outdated> {
        let find = |name: &str| {
            cx.inventory()
                .services
                .find(self.pod.meta.namespace(), name)
        };
        let linked = |word: &str| {
            if self.pod.spec.disables_service_links {
                return None;
            }
            let name = word.strip_suffix(LINK)?;
            find(&name.to_lowercase().replace('_', "-"))
        };
        let is_newer = |created: Option<Time>| created > Some(self.started);
        let mut missed = error.variables().filter_map(linked);
        let service = missed
            .find(|found| is_newer(found.meta.created.time()))
            .or_else(|| {
                let used = error.endpoints().into_iter().find(|at| {
                    at.ip().is_some()
                        && !at.is_loopback()
                        && cx.service_at(&at.host).is_none()
                        && settings.containing(&at.host).next().is_none()
                })?;
                let is_part = |c: char| c.is_ascii_alphanumeric() || matches!(c, '_' | '-');
                let words = settings
                    .iter()
                    .flat_map(|at| at.text().split(|c| !is_part(c)));
                let mut named = words.filter_map(|word| find(word).or_else(|| linked(word)));
                named.find(|found| {
                    let pods = workloads::pods_behind(cx, &found.meta.key);
                    // The name of a headless Service stands for the addresses of its pods.
                    let has_moved = match &*found.cluster_ip {
                        "None" => pods.iter().any(|pod| is_newer(pod.meta.created.time())),
                        _ => is_newer(found.meta.created.time()),
                    };
                    has_moved
                        && found.ports.iter().any(|own| Some(own.port) == used.port)
                        && pods.iter().all(|pod| *pod.ip != *used.host)
                })
            })?;
        Some(Outdated {
            runbook: causes::POD_OLDER_THAN_SERVICE,
            confidence: confidence::STRONG,
            evidence: vec![field(
                &service.reference(),
                "spec.clusterIP",
                &*service.cluster_ip,
            )],
            values: None,
            facts: vec![("service", service.meta.name().to_string())],
            awaited: None,
        })
    }

    /// Finds a ConfigMap or Secret that changed after the start, unless the failure is explained by
    /// its present content or by something else.
    fn newer_object(&self, cx: &Context<'_>) -> Option<Outdated> {
        let is_known = |found: &&&Finding| {
            !found.symptom
                && found.confidence >= confidence::POSSIBLE
                && is_known_cause(&found.cause)
        };
        let known: Vec<_> = self.findings.iter().filter(is_known).collect();
        let name = |object: &ObjectRef| format!("{} {}", object.kind, object.key.name);
        let may_explain = |object: &ObjectRef| {
            known.iter().all(|found| {
                let fits = match found.facts.get("setting") {
                    Some(setting) => {
                        VALUE_UNSEEN.contains(&&*found.cause) && has_word(setting, &name(object))
                    }
                    None => CONFIGURABLE.contains(&&*found.cause),
                };
                fits && (!found.confirmed || found.cause == causes::SERVICE_NOT_FOUND)
            })
        };
        let uses = mounts::uses(self.pod, self.container).into_iter();
        let (changed, used) = uses
            .filter_map(|used| Some((mounts::changed(cx, &used.object)?, used)))
            .filter(|(changed, used)| *changed > self.started && may_explain(&used.object))
            .filter(|(changed, _)| !known.is_empty() || cx.is_newer_than(*changed, RECENT))
            .max_by_key(|(changed, used)| (used.is_frozen, *changed))?;
        let object = &used.object;
        let delay = changed.duration_since(self.started).as_secs();
        Some(Outdated {
            runbook: causes::POD_OLDER_THAN_CONFIGURATION,
            // A program may have read the new content of a mounted directory by itself.
            confidence: if used.is_frozen || known.iter().any(|found| found.object == *object) {
                confidence::STRONG
            } else {
                confidence::LIKELY
            },
            evidence: vec![field(object, "data", format!("changed at {changed}"))],
            values: None,
            facts: vec![("holder", name(object)), ("delay", span(delay))],
            awaited: (!self.is_running && !self.has_dropped_host(cx, object)).then(|| name(object)),
        })
    }

    /// Whether the error names a host that no setting has, although a changed ConfigMap was read.
    fn has_dropped_host(&self, cx: &Context<'_>, changed: &ObjectRef) -> bool {
        let settings = Settings::of(cx, self.pod, self.container);
        let mut hosts = self
            .findings
            .iter()
            .filter_map(|found| found.facts.get("host"));
        changed.kind == "ConfigMap" && hosts.any(|host| settings.containing(host).next().is_none())
    }
}
