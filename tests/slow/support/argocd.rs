//! Connection settings for the lab's Argo CD.

use redbutton::internal::{
    lab::Running,
    sources::argocd::{ArgoSettings, Credentials, Session},
};

/// Returns settings with a token that has either all permissions or read-only access.
pub fn settings(lab: &Running, read_only: bool) -> ArgoSettings {
    let (url, fingerprint, token) = lab.argocd(read_only);
    ArgoSettings {
        name: "gitops".into(),
        url,
        credentials: Credentials::Token(token.into()),
        session: Session::default(),
        timeout: Default::default(),
        ca_file: None,
        fingerprint: Some(fingerprint.into()),
        relist: ArgoSettings::RELIST,
    }
}
