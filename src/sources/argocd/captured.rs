//! Reads applications for a capture. Only the Argo CD API has the health of their resources, and
//! the applications of other clusters. It reports resource health only for a single application,
//! not in a list.

use futures::{StreamExt, TryFutureExt, stream};
use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::{
    ArgoSettings, CONCURRENT_READS,
    client::{ArgoError, Client},
};
use crate::{
    domain::{App, AppVia, Text},
    mask::sanitize,
    sources::kube::{Json, Translator},
};

/// An application as returned by the API, with known secrets masked.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Captured {
    /// Namespace of its key, which may include the instance name.
    namespace: Text,
    application: Value,
}

impl Captured {
    /// Converts it to the `App` that the live source of `instance` would send.
    pub(in crate::sources) fn app(&self, instance: &str) -> App {
        let mut app = Translator::default().app(Json(&self.application), AppVia::Api, instance);
        app.meta.key.namespace = self.namespace.clone();
        app
    }
}

/// Reads each application, returning either the application or an error message.
///
/// # Errors
/// When the login fails.
pub(crate) async fn capture(
    settings: &ArgoSettings,
    apps: &[&App],
) -> Result<Vec<Result<Captured, String>>, String> {
    let client = Client::new(settings).map_err(|err| err.to_string())?;
    client.log_in().await.map_err(|err| err.to_string())?;
    let requests: Vec<_> = apps
        .iter()
        .map(|app| read(&client, app).map_err(|err| format!("{}: {err}", app.meta.key)))
        .collect();
    Ok(stream::iter(requests)
        .buffered(CONCURRENT_READS)
        .collect()
        .await)
}

/// Reads the manifest of one application. Its secrets are not masked.
pub(crate) async fn manifest(settings: &ArgoSettings, app: &App) -> Result<Value, ArgoError> {
    let client = Client::new(settings)?;
    client.log_in().await?;
    get(&client, app).await
}

async fn get(client: &Client, app: &App) -> Result<Value, ArgoError> {
    let path = format!("/v1/applications/{}", app.meta.key.name);
    let query = [
        ("appNamespace", app.namespace_there()),
        ("project", &*app.project),
    ];
    client.get(&path, &query).await
}

async fn read(client: &Client, app: &App) -> Result<Captured, ArgoError> {
    let mut application = get(client, app).await?;
    sanitize(&mut application);
    Ok(Captured {
        namespace: app.meta.key.namespace.clone(),
        application,
    })
}
