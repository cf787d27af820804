//! More proof for what is known already: a log says the same as a field or an event.
//! What controllers do not say in events is mostly in their logs.

use std::sync::Arc;

use crate::{
    domain::{Container, LogKey, ObjectRef, Pod, Text},
    insight::diagnosis::{
        Evidence,
        engine::{context::Context, signal::Signal},
        lookup::log_tail,
    },
};

/// Pods of one controller whose logs are read.
const MOST_PODS: usize = 3;
/// Lines of one log that are quoted for one cause.
const MOST_LINES: usize = 2;

/// Holds the logs at hand of the pods that have to do with the findings against the runbooks, and
/// quotes the lines that tell a cause which was found elsewhere. No new cause comes from here.
pub(crate) fn logs(cx: &mut Context<'_>) {
    let book = cx.case.logs;
    for (key, text) in book.iter() {
        if let Some(one) = concerned(cx, key) {
            let topic = log_tail::log_topic(&one, &key.container);
            quote(cx, &one, topic, key, text);
        }
    }
}

/// The pod of a log, where a finding is about it or about what owns it.
fn concerned(cx: &Context<'_>, key: &LogKey) -> Option<Arc<Pod>> {
    let one = cx.inventory().pods.find(&key.namespace, &key.pod)?;
    let itself = one.reference();
    let owner = one
        .meta
        .controller()
        .map(|owner| ObjectRef::new(&owner.kind, &key.namespace, &owner.name));
    cx.findings
        .iter()
        .any(|found| found.object == itself || owner.as_ref() == Some(&found.object))
        .then(|| one.clone())
}

/// Quotes the lines of a pod's log that tell a cause which was found already.
pub(crate) fn quote(cx: &mut Context<'_>, one: &Pod, topic: &str, key: &LogKey, text: &str) {
    let object = one.reference();
    let mut told: Vec<(Text, usize)> = Vec::new();
    for line in log_tail::tail(text) {
        for hit in cx.case.runbooks.log_hits(topic, line, None) {
            let cause = &hit.runbook.cause;
            let nth = told.iter_mut().find(|(known, _)| known == cause);
            match nth {
                Some((_, count)) if *count >= MOST_LINES => continue,
                Some((_, count)) => *count += 1,
                None => told.push((cause.clone(), 1)),
            }
            let evidence = Signal::line(&object, topic, key, line, None).evidence_of(&hit);
            cx.support(cause, &[evidence]);
        }
    }
}

/// Asks for the logs of a controller, whose pods and container bear this name, where they are not at hand.
pub(crate) fn ask(cx: &mut Context<'_>, controller: &str) {
    written_by(cx, controller, |_| false);
}

/// The last line that tells it in the log of a controller, whose pods and container bear this name. A log
/// that is not at hand is asked for.
pub(crate) fn written_by(
    cx: &mut Context<'_>,
    controller: &str,
    tells: impl Fn(&str) -> bool,
) -> Option<Evidence> {
    let pods = cx.inventory().pods.iter();
    let pods = pods.filter(|one| one.meta.name().contains(controller) && !one.is_finished());
    let is_own = |container: &Container| container.name.ends_with(controller);
    let mut writers: Vec<(&Arc<Pod>, &Container)> = pods
        .filter_map(|one| {
            let mut all = one.spec.containers.iter().map(|container| &**container);
            let first = all.clone().next()?;
            Some((
                one,
                all.find(|container| is_own(container)).unwrap_or(first),
            ))
        })
        .collect();
    // helpers beside it, as OpenShift's guards, bear its name too
    writers.sort_by_key(|(_, container)| !is_own(container));
    let mut last = None;
    for (one, container) in writers.into_iter().take(MOST_PODS) {
        let key = LogKey::of(&one.meta.key, &container.name, false);
        match cx.case.logs.at(&key) {
            None => cx.wanted.push(key),
            Some(log) => {
                let lines = log.map(log_tail::tail).into_iter().flatten();
                let line = lines.filter(|line| tells(line)).last();
                let signal =
                    line.map(|line| Signal::line(&one.reference(), "log:app", &key, line, None));
                last = signal.or(last);
            }
        }
    }
    last.map(|signal| signal.evidence())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{
        domain::{Key, Object, PodSpec},
        insight::diagnosis::among,
    };

    fn pod(name: &str, containers: &[&str]) -> Object {
        let containers = containers.iter().map(|name| {
            Arc::new(Container {
                name: (*name).into(),
                ..Container::default()
            })
        });
        let mut pod = Pod {
            spec: Arc::new(PodSpec {
                containers: containers.collect(),
                ..PodSpec::default()
            }),
            ..Pod::default()
        };
        pod.meta.key = Key::new("openshift-kube-apiserver", name);
        Object::Pod(pod.into())
    }

    #[test]
    fn a_controllers_own_log_is_read_before_those_of_its_guards() {
        let names = ["m0", "m1", "m2"];
        let guards = names.map(|name| pod(&format!("kube-apiserver-guard-{name}"), &["guard"]));
        let servers = names.map(|name| {
            let containers = ["setup", "kube-apiserver", "kube-apiserver-cert-syncer"];
            pod(&format!("kube-apiserver-{name}"), &containers)
        });
        among([guards, servers].concat(), |cx| {
            assert!(written_by(cx, "kube-apiserver", |_| true).is_none());
            let asked: Vec<&str> = cx.wanted.iter().map(|key| &*key.container).collect();
            assert_eq!(asked, ["kube-apiserver"; 3]);
        });
    }
}
