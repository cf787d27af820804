//! The released API of `sources::kube` that the program does not use.

use bytes::Bytes;
use futures::{StreamExt, stream::BoxStream};
use serde_json::Value;
use tokio::sync::mpsc;

use crate::{
    domain::{Kind, Text},
    insight::graph::secrets::is_sealing_controller,
    inventory::Update,
    sources::kube::{
        ConnectError, KubeReader, KubeSettings, KubeSource, KubeconfigRef, LogQuery, Logins,
        Preview, ReadMode, ReaderError, follow_with,
    },
};

/// Former name of [`KubeconfigRef`].
#[deprecated(note = "renamed to `KubeconfigRef`")]
pub type Pointer = KubeconfigRef;

/// Starts watching a cluster.
///
/// # Errors
/// Fails if no client can be built. An unresponsive server is not an error: it is retried
/// indefinitely.
pub fn follow(
    settings: KubeSettings,
    tx: mpsc::Sender<Update>,
) -> Result<KubeSource, ConnectError> {
    follow_with(
        settings,
        &Logins::default(),
        tx,
        Preview::PodTable,
        ReadMode::Watch,
        is_sealing_controller,
    )
}

impl KubeReader {
    /// Streams a log as chunks of text.
    ///
    /// # Errors
    /// Returns the server's error message.
    pub async fn log_stream(
        &self,
        query: &LogQuery,
    ) -> Result<BoxStream<'static, Result<String, String>>, String> {
        let stream = self.log_bytes(query, None).await;
        let stream = stream.map_err(|err| err.to_string())?;
        let text = |bytes: Bytes| String::from_utf8_lossy(&bytes).into_owned();
        Ok(stream.map(move |part| part.map(text)).boxed())
    }

    /// Lists all objects of a kind as JSON, page by page, without the contents of Secrets and
    /// ConfigMaps. Of the managed fields, only the managers of a workload's replicas and pod
    /// template are kept.
    ///
    /// # Errors
    /// Returns the server's error message.
    pub async fn list(&self, kind: Kind) -> Result<Vec<Value>, String> {
        self.list_json(kind).await.map_err(|err| err.to_string())
    }

    async fn list_json(&self, kind: Kind) -> Result<Vec<Value>, ReaderError> {
        let (mut list, mut items) = (self.objects(kind).await?, Vec::new());
        while let Some(item) = list.next().await? {
            items.push(item);
        }
        Ok(items)
    }

    /// Fetches the metrics.k8s.io lists and each kubelet's stats summary. Returns a file name and
    /// the text for each successful request. Usage data is optional, so a failed request is not an
    /// error.
    pub async fn usage(&self, nodes: &[Text]) -> Vec<(String, String)> {
        self.usage_files(nodes).collect().await
    }
}
