//! `externalsecret.refresh`: changes an annotation, upon which External Secrets reads the store again.

use std::time::Duration;

use serde_json::{Value, json};

use super::trigger::{self, Trigger, Write, condition, message};
use crate::{
    domain::{Custom, ObjectRef},
    gate::{
        ImpactLevel, ImpactLine, Tier,
        exec::wait::Progress,
        model::stakes::{IRREVERSIBLE, Stakes},
        operation::{
            guided::Guided,
            spec::{Drift, Spec},
            step::{Inputs, Step, Ways},
        },
        planner::impact::secrets::has_generator,
    },
    insight::graph::secrets::Writer,
    text::shell_word,
};

pub(in crate::gate::operation) const DEFINITION: Guided = Guided {
    spec: Spec {
        name: "externalsecret.refresh",
        title: "refresh {} from its store",
        tier: Tier::Disrupt,
        kinds: &["ExternalSecret"],
        stakes: Stakes::in_impact("put the earlier values into the store, and refresh again")
            .if_raised(IRREVERSIBLE),
        drift: Drift::None,
    },
    label: "refresh from the store",
    is_listed: |_, _| true,
    ways,
};

/// The annotation that the documentation of External Secrets uses.
const FORCE_SYNC: &str = "force-sync";

fn ways(inputs: &Inputs<'_>, object: &ObjectRef) -> Ways {
    vec![step(inputs, object)]
}

fn step(inputs: &Inputs<'_>, object: &ObjectRef) -> Result<Step, String> {
    let found = trigger::selected(inputs, object)?;
    // only a value that differs from the last one is a change
    let now = inputs.now.as_second();
    let is_taken = found.meta.annotations.is(FORCE_SYNC, &now.to_string());
    let value = (now + i64::from(is_taken)).to_string();
    let command = format!(
        "{} annotate externalsecret {} -n {} {FORCE_SYNC}={value} --overwrite",
        inputs.tool(),
        shell_word(&object.key.name),
        shell_word(&object.key.namespace)
    );
    let generates = has_generator(&found);
    let refresh = Refresh { value, generates };
    let impact = impact(&found, generates);
    trigger::step(inputs, &found, refresh, (FORCE_SYNC, command), impact)
}

fn impact(object: &Custom, generates: bool) -> Vec<ImpactLine> {
    let Some(secret) = Writer::of(object).and_then(|writer| writer.secret()) else {
        let text = "its values are read again, and no Secret is written: creationPolicy is None, or its target is another kind";
        return vec![ImpactLine::new(ImpactLevel::Plain, text)];
    };
    let secret = format!("Secret {}", secret.key.name);
    let target = &object.body["spec"]["target"];
    let mut lines = Vec::new();
    let mut add = |level, text: &str| lines.push(ImpactLine::new(level, text));
    if target["immutable"] == true {
        let text = format!("its values are read again, but {secret} is immutable");
        add(ImpactLevel::Caution, &text);
    } else {
        let text = format!("its values are read again and overwrite those in {secret}");
        add(ImpactLevel::Plain, &text);
        let text = "pods that have them as variables keep the old values until they restart";
        add(ImpactLevel::Plain, text);
    }
    if generates {
        let text = "a generator makes new values, and the present ones cannot be brought back";
        add(ImpactLevel::Caution, text);
    }
    let removed = match target["deletionPolicy"].as_str() {
        Some("Delete") => Some(format!("{secret} is deleted")),
        Some("Merge") => Some(format!("their keys are removed from {secret}")),
        _ => None,
    };
    if let Some(removed) = removed {
        let text = format!("if the store no longer has the values, {removed}");
        add(ImpactLevel::Caution, &text);
    }
    if object.at("spec.syncWindows").is_some_and(Value::is_object) {
        add(ImpactLevel::Unknown, "whether a sync window defers it");
    }
    lines
}

#[derive(Debug)]
struct Refresh {
    /// The new value of the annotation.
    value: String,
    generates: bool,
}

impl Trigger for Refresh {
    const TIMEOUT: Duration = Duration::from_secs(60);

    /// A generated password exists nowhere but in the Secret.
    fn tier(&self) -> Option<Tier> {
        self.generates.then_some(Tier::Destroy)
    }

    fn obstacle(&self, object: &Value) -> Option<String> {
        let spec = &object["spec"];
        let synced = object["status"]["syncedResourceVersion"].as_str();
        let is_zero = |interval: &str| !interval.contains(|c: char| ('1'..='9').contains(&c));
        let setting = match spec["refreshPolicy"].as_str() {
            _ if synced.is_none_or(str::is_empty) => return None,
            Some("OnChange") => return None,
            Some("CreatedOnce") => "refreshPolicy is CreatedOnce",
            _ if spec["refreshInterval"].as_str().is_some_and(is_zero) => "refreshInterval is 0",
            _ => return None,
        };
        Some(format!(
            "its {setting}, so External Secrets ignores a refresh; refreshPolicy OnChange allows one"
        ))
    }

    fn write(&self, object: &Value) -> Write {
        let uid = &object["metadata"]["uid"];
        Write::Patch(json!({"metadata": {"uid": uid, "annotations": {FORCE_SYNC: self.value}}}))
    }

    fn progress(before: &Value, now: &Value) -> Progress {
        let has_changed = |field: &str| before["status"][field] != now["status"][field];
        let has_synced = has_changed("syncedResourceVersion") || has_changed("refreshTime");
        let ready = condition(now, "Ready");
        let text = message(ready);
        match ready["status"].as_str() {
            Some("True") if has_synced => Progress::Done(format!("was refreshed: {text}")),
            // the same failure again leaves no trace in the status
            Some("False") if ready == condition(before, "Ready") => {
                Progress::Running(format!("still reports its earlier error: {text}"))
            }
            Some("False") => Progress::Retrying(format!("was not refreshed: {text}")),
            _ => Progress::Running("waits for External Secrets".into()),
        }
    }
}
