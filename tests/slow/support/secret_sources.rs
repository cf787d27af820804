//! A synced ExternalSecret and an issued Certificate, as their controllers report them.

use serde_json::{Value, json};

pub const EXTERNAL_SECRETS: &str = "/apis/external-secrets.io/v1/namespaces/media/externalsecrets";
pub const CERTIFICATES: &str = "/apis/cert-manager.io/v1/namespaces/media/certificates";

pub fn external_secret(name: &str) -> Value {
    let ready = json!({"type": "Ready", "status": "True", "reason": "SecretSynced", "message": "secret synced"});
    json!({
        "apiVersion": "external-secrets.io/v1", "kind": "ExternalSecret",
        "metadata": {"name": name, "generation": 1},
        "spec": {
            "refreshInterval": "1h0m0s",
            "secretStoreRef": {"kind": "ClusterSecretStore", "name": "vault"},
            "target": {"name": format!("{name}-env"), "creationPolicy": "Owner", "deletionPolicy": "Retain"},
            "data": [{"secretKey": "DSN", "remoteRef": {"key": "media/database"}}],
        },
        "status": {"refreshTime": "2026-01-01T00:00:00Z", "syncedResourceVersion": "1-5f2c", "conditions": [ready]},
    })
}

pub fn certificate(name: &str) -> Value {
    let ready = json!({"type": "Ready", "status": "True", "reason": "Ready", "message": "Certificate is up to date and has not expired"});
    json!({
        "apiVersion": "cert-manager.io/v1", "kind": "Certificate",
        "metadata": {"name": name, "generation": 1},
        "spec": {
            "secretName": format!("{name}-tls"),
            "dnsNames": [format!("{name}.example.org")],
            "issuerRef": {"kind": "ClusterIssuer", "name": "cloudflare-prod"},
            "privateKey": {"rotationPolicy": "Never"},
        },
        "status": {"revision": 3, "notAfter": "2099-01-01T00:00:00Z", "conditions": [ready]},
    })
}
