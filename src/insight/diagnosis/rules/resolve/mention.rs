//! Names the settings and the address behind an error that no resolver explains, and what each quoted
//! setting is built from.

use super::{call, configuration, failure::Failure, missing_file, traceback};
use crate::insight::{
    diagnosis::{
        Evidence, causes,
        engine::{context::Context, findings::Finding, signal::Signal},
        lookup::{
            settings::{Setting, Settings},
            workloads,
        },
        rules::pod::errors,
    },
    incidents::says_why,
};

/// Maximum number of settings that are quoted for one error, and of the parts of one setting.
const MAX_SETTINGS: usize = 4;

/// Adds to a cause what the error of its container refers to.
pub(crate) fn add(cx: &Context<'_>, finding: &mut Finding) {
    let is_known = says_why(&finding.cause, finding.confidence);
    let line = finding.evidence.iter().find(|line| line.log.is_some());
    let message = finding
        .evidence
        .first()
        .filter(|own| own.object.kind == "Pod" && !is_known);
    let Some(error) = line.or(message) else {
        return;
    };
    let (pod, container) = match &error.log {
        Some(key) => (
            cx.inventory().pods.find(&key.namespace, &key.pod),
            Some(&*key.container),
        ),
        None => (
            cx.inventory().pods.get(&error.object.key),
            finding.facts.get("container").map(String::as_str),
        ),
    };
    let container = pod
        .zip(container)
        .and_then(|(pod, name)| pod.spec.container(name));
    let Some((pod, container)) = pod.zip(container) else {
        return;
    };
    let settings = Settings::of(cx, pod, container);
    let signal = Signal {
        log: error.log.clone(),
        ..Signal::field(&error.object, "log:app", "", &error.quote)
    };
    let is_placed = ["setting", "mount", "driver_config"]
        .iter()
        .any(|name| finding.facts.contains_key(*name));
    if !is_placed && (!finding.symptom || finding.cause == causes::INIT_CONTAINER_FAILING) {
        look_up(
            cx,
            &Failure::new(pod, container, &settings, &signal),
            finding,
        );
    }
    let is_quoted =
        |own: &&Setting| own.text().contains('$') && finding.evidence.contains(&own.evidence());
    let parts = settings.iter().filter(is_quoted);
    let parts = parts.flat_map(|own| settings.parts_of(own).into_iter().take(MAX_SETTINGS));
    let parts = Vec::from_iter(parts.map(Setting::evidence));
    finding.quote(parts);
}

fn look_up(cx: &Context<'_>, failure: &Failure<'_>, finding: &mut Finding) {
    let (endpoint, address) = call::address_of(cx, failure).unzip();
    if let Some(endpoint) = endpoint {
        finding.facts.entry("endpoint".into()).or_insert(endpoint);
    }
    let mut found = Vec::from_iter(server_setting(cx, failure));
    if found.is_empty() && failure.signal.object == finding.object {
        found.extend(mounted_directory(cx, failure));
        found.extend(in_error(failure).or(address.flatten()).map(quote));
        if !says_why(&finding.cause, finding.confidence) {
            found.extend(around_error(cx, failure));
        }
    }
    if let Some((place, _)) = found.first() {
        finding.facts.insert("mentioned".into(), place.clone());
    }
    finding.quote(
        found
            .into_iter()
            .take(MAX_SETTINGS)
            .map(|(_, evidence)| evidence),
    );
}

fn in_error<'f>(failure: &'f Failure<'_>) -> Option<&'f Setting> {
    configuration::mentioned(failure)
        .or_else(|| configuration::by_name(&failure.error, failure.settings))
}

/// Finds the other settings of an error: those that it names too, those in its remedy and its traceback,
/// and those of the errors that lead to it.
fn around_error(cx: &Context<'_>, failure: &Failure<'_>) -> Vec<(String, Evidence)> {
    let Failure {
        pod,
        container,
        settings,
        signal,
        ..
    } = *failure;
    let variables = failure.error.variables();
    let mut found = Vec::from_iter(variables.filter_map(|name| settings.variable(name)));
    let digest = signal.log.as_ref().and_then(|key| cx.digest(key));
    let block = digest.as_ref().map(|digest| &digest.block);
    if let Some(block) = block.filter(|block| block.has_error(&signal.text)) {
        let remedy = block.remedy();
        let lines = Vec::from_iter(remedy.iter().chain(&block.trace).map(String::as_str));
        found.extend(traceback::named(&lines, settings));
        found.extend(traceback::own_line(&block.trace, settings));
    }
    let mut found = Vec::from_iter(found.into_iter().map(quote));
    let status = pod.status_of(&container.name);
    for earlier in status.into_iter().flat_map(|own| errors::of(cx, pod, own)) {
        let earlier = Failure::new(pod, container, settings, &earlier);
        found.extend(configuration::mentioned(&earlier).map(quote));
    }
    found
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
