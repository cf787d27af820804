//! Applications for a capture. Only the API knows the health of their resources, and those that live in
//! another cluster; and it tells that health of one application, not in a list.

use futures::{StreamExt, stream};
use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::{AT_ONCE, ArgoSettings, client::Client};
use crate::{
    domain::{App, AppVia, Text},
    sources::{
        kube::{Json, Translator},
        mask::tidy,
    },
};

/// An application as the API told it, its known secrets masked.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Captured {
    /// Namespace of its key, which may carry the name of its instance.
    namespace: Text,
    application: Value,
}

impl Captured {
    /// As the source of this instance would send it.
    pub(in crate::sources) fn app(&self, instance: &str) -> App {
        let mut app = Translator::default().app(Json(&self.application), AppVia::Api, instance);
        app.meta.key.namespace = self.namespace.clone();
        app
    }
}

/// Reads each of these applications, or says why it cannot be read.
///
/// # Errors
/// In words, where the login fails.
pub async fn capture(
    settings: &ArgoSettings,
    apps: &[&App],
) -> Result<Vec<Result<Captured, String>>, String> {
    let client = Client::new(settings).map_err(|why| why.to_string())?;
    client.log_in().await.map_err(|why| why.to_string())?;
    let answers: Vec<_> = apps.iter().map(|app| read(&client, app)).collect();
    Ok(stream::iter(answers).buffered(AT_ONCE).collect().await)
}

async fn read(client: &Client, app: &App) -> Result<Captured, String> {
    let key = &app.meta.key;
    let path = format!("/v1/applications/{}", key.name);
    let query = [
        ("appNamespace", app.namespace_there()),
        ("project", &*app.project),
    ];
    let answer = client.get(&path, &query).await;
    let mut application = answer.map_err(|why| format!("{key}: {why}"))?;
    tidy(&mut application);
    Ok(Captured {
        namespace: key.namespace.clone(),
        application,
    })
}
