//! The simulated cert-manager. It answers a manual renewal, through one ACME issuer, and writes no
//! Secret.

use jiff::{SignedDuration, Timestamp};
use serde_json::{Value, json};

use super::kubevirt::{condition, holds, remove_condition, set_condition, set_status};
use crate::lab::{
    objects::{stamp, text},
    world::{World, name_suffix},
};

/// The only issuer. A request for another one stays pending.
const ISSUER: &str = "cloudflare-prod";
/// The ACME server rejects names under these domains.
const PRIVATE_DOMAINS: [&str; 3] = [".internal", ".lan", ".local"];
const LIFETIME: SignedDuration = SignedDuration::from_hours(90 * 24);
const RENEWED_AFTER: SignedDuration = SignedDuration::from_hours(60 * 24);
const NEXT_KEY: &str = "nextPrivateKeySecretName";

/// Moves each renewal one step on.
pub(super) fn tick(world: &World, at: Timestamp) {
    for certificate in world.matching("Certificate", is_triggered) {
        let [namespace, name] =
            ["/metadata/namespace", "/metadata/name"].map(|path| text(&certificate, path));
        let next_key = format!("{name}-{}", name_suffix(world.version()));
        world.edit("Certificate", namespace, name, |stored| {
            if stored["status"][NEXT_KEY].is_null() {
                stored["status"][NEXT_KEY] = json!(next_key);
            } else if text(stored, "/spec/issuerRef/name") == ISSUER {
                answer(stored, at);
            }
        });
    }
}

fn is_triggered(certificate: &Value) -> bool {
    let issuing = condition(certificate, "Issuing");
    issuing.is_some_and(|condition| {
        condition["status"] == "True" && condition["reason"] == "ManuallyTriggered"
    })
}

fn answer(certificate: &mut Value, at: Timestamp) {
    let names = certificate["spec"]["dnsNames"].as_array().into_iter();
    let is_private = |name: &&str| PRIVATE_DOMAINS.iter().any(|end| name.ends_with(end));
    let rejected = names.flatten().filter_map(Value::as_str).find(is_private);
    match rejected.map(str::to_owned) {
        Some(name) => fail(certificate, &name, at),
        None => issue(certificate, at),
    }
    set_status(certificate, NEXT_KEY, Value::Null);
}

fn fail(certificate: &mut Value, name: &str, at: Timestamp) {
    let message = format!(
        "The certificate request has failed to complete and will be retried: 400 urn:ietf:params:acme:error:rejectedIdentifier: Cannot issue for \"{name}\""
    );
    let failed = json!({"type": "Issuing", "status": "False", "reason": "Failed", "message": message, "lastTransitionTime": stamp(at)});
    set_condition(certificate, failed);
    let status = &mut certificate["status"];
    status["lastFailureTime"] = json!(stamp(at));
    let attempts = status["failedIssuanceAttempts"].as_i64().unwrap_or(0);
    status["failedIssuanceAttempts"] = json!(attempts + 1);
}

fn issue(certificate: &mut Value, at: Timestamp) {
    remove_condition(certificate, "Issuing");
    for field in ["lastFailureTime", "failedIssuanceAttempts"] {
        set_status(certificate, field, Value::Null);
    }
    if !holds(certificate, "Ready") {
        let ready = json!({"type": "Ready", "status": "True", "reason": "Ready", "message": "Certificate is up to date and has not expired", "lastTransitionTime": stamp(at)});
        set_condition(certificate, ready);
    }
    let status = &mut certificate["status"];
    status["revision"] = json!(status["revision"].as_i64().unwrap_or(0) + 1);
    let after = |duration: SignedDuration| json!(stamp(at.checked_add(duration).unwrap_or(at)));
    status["notBefore"] = json!(stamp(at));
    status["notAfter"] = after(LIFETIME);
    status["renewalTime"] = after(RENEWED_AFTER);
}
