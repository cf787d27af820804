//! Names the setting and the address behind an error that no resolver explains.

use super::{call, configuration, failure::Failure, missing_file};
use crate::insight::diagnosis::{
    Evidence,
    engine::{context::Context, findings::Finding, signal::Signal},
    lookup::{
        settings::{Setting, Settings},
        workloads,
    },
};

/// Adds to a cause that rests on a log line what that line refers to.
pub(crate) fn add(cx: &Context<'_>, finding: &mut Finding) {
    let is_placed = ["setting", "mount", "driver_config"]
        .iter()
        .any(|name| finding.facts.contains_key(*name));
    let mut lines = finding.evidence.iter();
    let found = lines.find_map(|line| Some((line, line.log.as_ref()?)));
    if finding.symptom || is_placed {
        return;
    }
    let Some((line, key)) = found else {
        return;
    };
    let pod = cx.inventory().pods.find(&key.namespace, &key.pod);
    let container = pod.and_then(|pod| pod.spec.container(&key.container));
    let Some((pod, container)) = pod.zip(container) else {
        return;
    };
    let settings = Settings::of(cx, pod, container);
    let signal = Signal::line(&line.object, "log:app", key, &line.quote, None);
    let failure = Failure::new(pod, container, &settings, &signal);
    let (endpoint, address) = call::address_of(cx, &failure).unzip();
    if let Some(endpoint) = endpoint {
        finding.facts.entry("endpoint".into()).or_insert(endpoint);
    }
    let own = || {
        let setting = configuration::mentioned(&failure)
            .or_else(|| configuration::by_name(&failure.error, &settings))
            .or(address.flatten());
        mounted_directory(cx, &failure).or(setting.map(quote))
    };
    let found =
        server_setting(cx, &failure).or_else(|| (signal.object == finding.object).then(own)?);
    if let Some((place, evidence)) = found {
        finding.facts.insert("mentioned".into(), place);
        finding.evidence.push(evidence);
    }
}

/// Names a setting, with its text unless it is a variable or code, and quotes it.
fn quote(setting: &Setting) -> (String, Evidence) {
    let place = if setting.variable().is_some() || setting.is_code {
        setting.describe()
    } else {
        format!("{} ({})", setting.describe(), setting.text())
    };
    (place, setting.evidence())
}

/// Finds a directive of the server that its error, passed on by the client, names.
fn server_setting(cx: &Context<'_>, failure: &Failure<'_>) -> Option<(String, Evidence)> {
    let service = call::server_of(cx, failure)?;
    let pods = workloads::pods_behind(cx, &service.meta.key);
    let server = pods.first()?;
    let settings = Settings::of(cx, server, server.spec.containers.first()?);
    let setting = configuration::by_name(&failure.error, &settings);
    let (place, evidence) = quote(setting.filter(|setting| setting.variable().is_none())?);
    let place = format!("{place}, behind Service {}", service.meta.name());
    Some((place, evidence))
}

/// Lists the files of a mounted ConfigMap or Secret whose directory an error names.
fn mounted_directory(cx: &Context<'_>, failure: &Failure<'_>) -> Option<(String, Evidence)> {
    let path = *failure.error.operands().first()?;
    let mounted = failure.mount_at(path)?;
    if failure.file_at(path).is_some() {
        return None;
    }
    let files = missing_file::names(&mounted.files(cx)?);
    let place = format!(
        "{} at {}, which has {files}",
        mounted.describe(),
        mounted.mount.path
    );
    Some((place, mounted.evidence()))
}
