//! Follows a failed network setup to the NetworkAttachmentDefinition that its error names.

use serde_json::Value;

use crate::insight::diagnosis::{
    causes, confidence,
    engine::{
        context::Context,
        findings::{Finding, Mark},
        signal::field,
    },
    logs::{echo::without_echoes, error_text::has_word},
    lookup::attachments,
};

/// The fields that every configuration has, and that an error repeats without blaming them.
const IDENTITY: [&str; 3] = ["cniVersion", "name", "type"];

/// Replaces a finding about the pod network as a whole by one about the attachment that fails.
pub(super) fn follow(cx: &mut Context<'_>, found: &Finding) {
    let inventory = cx.inventory();
    let pod = inventory.pods.get(&found.object.key);
    let Some((pod, error)) = pod.zip(found.evidence.first()) else {
        return;
    };
    let text = without_echoes(&error.quote).replace('\\', "");
    // What precedes the name of the network is the path of the request through Multus.
    let named = attachments::of(pod).into_iter().find_map(|object| {
        let config = attachments::config(inventory, &object);
        let alias = config.as_ref().and_then(|config| config["name"].as_str());
        let after = |name: &str| text.rsplit_once(&format!("network \"{name}\""));
        let (_, reason) = alias.and_then(after).or_else(|| after(&object.key.name))?;
        let reason = reason.lines().next()?.trim_matches([':', ' ', '\'']);
        Some((object, config, reason))
    });
    let Some((object, config, reason)) = named else {
        return;
    };
    let mut finding = Finding {
        evidence: found.evidence.clone(),
        facts: cx.names(&object),
        ..cx.finding(
            causes::NETWORK_ATTACHMENT_FAILS,
            &object,
            confidence::STRONG,
        )
    };
    finding.facts.insert("error".into(), reason.into());
    let node = pod
        .node
        .iter()
        .map(|node| ("node".into(), node.to_string()));
    finding.facts.extend(node);
    if let Some(config) = &config {
        let fields = named_fields(config, reason);
        finding
            .facts
            .extend(fields.map(|fields| ("fields".into(), fields)));
        finding.quote([field(&object, "spec.config", config.to_string())]);
    }
    let is_general =
        |other: &Finding| other.runbook == found.runbook && other.object == found.object;
    let replaced = cx.findings.supersede(Mark::START, is_general);
    finding
        .ids
        .extend(replaced.into_iter().flat_map(|other| other.ids));
    cx.add(finding);
}

/// Lists the fields of a configuration that an error names best: by name and value, or by one of them.
fn named_fields(config: &Value, error: &str) -> Option<String> {
    let error = error.to_lowercase();
    let plugins = config["plugins"].as_array().into_iter().flatten();
    let sections = plugins
        .chain([config])
        .flat_map(|plugin| [plugin, &plugin["ipam"]]);
    let fields = sections.filter_map(Value::as_object).flatten();
    let scored = fields.filter_map(|(name, value)| {
        let value = match value {
            Value::String(text) => text.clone(),
            Value::Number(number) => number.to_string(),
            _ => return None,
        };
        let parts = [name, &value].into_iter();
        let score = parts
            .filter(|part| has_word(&error, &part.to_lowercase()))
            .count();
        (score > 0 && !IDENTITY.contains(&name.as_str()))
            .then(|| (score, format!("{name} ({value})")))
    });
    let scored: Vec<(usize, String)> = scored.collect();
    let best = scored.iter().map(|(score, _)| *score).max()?;
    let named = scored.into_iter().filter(|(score, _)| *score == best);
    Some(Vec::from_iter(named.map(|(_, field)| field)).join(" or "))
}
