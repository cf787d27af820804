//! `certificate.renew`: sets the condition `Issuing` of a Certificate, as `cmctl renew` does.
//!
//! It needs `update` on `certificates/status`.

use std::time::Duration;

use serde_json::{Value, json};

use super::trigger::{self, Trigger, Write, condition, message};
use crate::{
    domain::{Conditions, Custom, Object, ObjectRef, Time},
    gate::{
        ImpactLevel, ImpactLine, Tier,
        exec::wait::Progress,
        model::stakes::Stakes,
        operation::{
            guided::Guided,
            spec::{Drift, Spec},
            step::{Inputs, Step, Ways},
        },
    },
    insight::graph::secrets::Writer,
    inventory::Inventory,
    text::shell_word,
};

pub(in crate::gate::operation) const DEFINITION: Guided = Guided {
    spec: Spec {
        name: "certificate.renew",
        title: "renew {}",
        tier: Tier::Disrupt,
        kinds: &["Certificate"],
        stakes: Stakes::in_impact("this cannot be undone: the old certificate is not kept"),
        drift: Drift::None,
    },
    label: "renew the certificate",
    is_listed: |_, _| true,
    ways,
};

const ISSUING: &str = "Issuing";

fn ways(inputs: &Inputs<'_>, object: &ObjectRef) -> Ways {
    vec![step(inputs, object)]
}

fn step(inputs: &Inputs<'_>, object: &ObjectRef) -> Result<Step, String> {
    let found = trigger::selected(inputs, object)?;
    let command = format!(
        "cmctl renew {} -n {}",
        shell_word(&object.key.name),
        shell_word(&object.key.namespace)
    );
    let renewal = Renewal {
        revision: revision(&found.body),
    };
    let impact = impact(inputs.inventory, &found);
    trigger::step(inputs, &found, renewal, ("cert-manager", command), impact)
}

/// The number of certificates that were issued for it.
fn revision(certificate: &Value) -> i64 {
    certificate["status"]["revision"].as_i64().unwrap_or(0)
}

fn impact(inventory: &Inventory, certificate: &Custom) -> Vec<ImpactLine> {
    let writer = Writer::of(certificate);
    let secret = writer.as_ref().and_then(Writer::secret);
    let secret = secret.map_or("its Secret".into(), |secret| {
        format!("Secret {}", secret.key.name)
    });
    let source = writer.and_then(|writer| writer.sources().pop());
    let title = source
        .as_ref()
        .map_or("an external issuer".into(), |source| {
            format!("{} {}", source.object.kind, source.object.key.name)
        });
    let mut lines = Vec::new();
    let mut add = |level, text: &str| lines.push(ImpactLine::new(level, text));
    let text = format!("{title} issues a certificate, which then replaces the one in {secret}");
    add(ImpactLevel::Plain, &text);
    let rotation = certificate.text("spec.privateKey.rotationPolicy");
    let key = match rotation {
        Some("Never") => "the private key stays",
        Some("Always") => "the private key is replaced too",
        _ => "the private key is replaced too, unless cert-manager is older than 1.18",
    };
    add(ImpactLevel::Plain, key);
    if certificate.body["spec"]["isCA"] == true && rotation != Some("Never") {
        let text =
            "it is a CA: clients must trust its new key, and what it signed is not issued again";
        add(ImpactLevel::Caution, text);
    }
    let issuer = source.and_then(|source| inventory.object(&source.object));
    let Some(Object::Custom(issuer)) = issuer else {
        let text = format!(
            "whether {title} is ready or has a rate limit: it is not among the objects that were read"
        );
        add(ImpactLevel::Unknown, &text);
        return lines;
    };
    if issuer.conditions.as_slice().fails("Ready") {
        let text = format!("{title} is not ready, so the renewal will wait");
        add(ImpactLevel::Caution, &text);
    }
    if issuer.at("spec.acme").is_some() {
        let text = "it counts against the rate limits of the ACME server";
        add(ImpactLevel::Caution, text);
    }
    lines
}

#[derive(Debug)]
struct Renewal {
    /// The revision that was shown.
    revision: i64,
}

impl Trigger for Renewal {
    /// A DNS challenge takes minutes.
    const TIMEOUT: Duration = Duration::from_secs(600);

    fn obstacle(&self, object: &Value) -> Option<String> {
        let issuing = condition(object, ISSUING);
        if issuing["status"] == "True" {
            return Some(format!("it is already being issued: {}", message(issuing)));
        }
        (revision(object) != self.revision)
            .then(|| "it changed since it was shown: it has a new certificate".into())
    }

    fn write(&self, object: &Value) -> Write {
        let issuing = json!({
            "type": ISSUING,
            "status": "True",
            "reason": "ManuallyTriggered",
            "message": "Certificate re-issuance manually triggered",
            "observedGeneration": object["metadata"]["generation"],
            "lastTransitionTime": Time::now().strftime("%Y-%m-%dT%H:%M:%SZ").to_string(),
        });
        let conditions = object["status"]["conditions"].as_array().into_iter();
        let others = conditions
            .flatten()
            .filter(|condition| condition["type"] != ISSUING);
        let mut updated = object.clone();
        updated["status"]["conditions"] = others.cloned().chain([issuing]).collect();
        Write::Status(updated)
    }

    fn progress(before: &Value, now: &Value) -> Progress {
        if revision(now) > revision(before) {
            return issued(before, now);
        }
        let issuing = condition(now, ISSUING);
        match issuing["status"].as_str() {
            Some("False") => Progress::Failed(format!("was not issued: {}", message(issuing))),
            // the condition is our own, so only the next key shows that cert-manager has seen it
            Some("True") if now["status"]["nextPrivateKeySecretName"].is_string() => {
                Progress::Running("is being issued".into())
            }
            Some("True") => Progress::Running("waits for cert-manager".into()),
            _ => Progress::Retrying("is not being issued, and has no new revision".into()),
        }
    }
}

fn issued(before: &Value, now: &Value) -> Progress {
    let issued = format!("was issued as revision {}", revision(now));
    let ready = condition(now, "Ready");
    if ready["status"] != "True" {
        return Progress::Retrying(format!("{issued}, but is not Ready: {}", message(ready)));
    }
    // another controller updates the dates a moment later
    let expiry = now["status"]["notAfter"].as_str();
    Progress::Done(
        match expiry.filter(|date| before["status"]["notAfter"] != *date) {
            Some(date) => format!("{issued}, and is valid until {date}"),
            None => issued,
        },
    )
}
