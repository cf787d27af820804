//! On-demand reads: single objects, lists and logs.

use bytes::Bytes;
use futures::{StreamExt, stream::BoxStream};
use http::{Response, header};
use http_body_util::BodyExt;
use kube::client::Body;
use serde_json::Value;

use super::{
    Permission,
    client::{
        access_review::account_may,
        discovery::{Served, discover},
        error_chain::error_chain,
        health::Health,
        http::{Getter, JSON, ReadError},
    },
    driver::Pages,
    metrics::PATH as METRICS,
};
use crate::{
    domain::{ApiKind, Denial, Key, Kind, ObjectRef, Text, Time, is_dns_label, namespace_there},
    mask::{sanitize, without_secrets},
    sources::timeout,
};

/// `Accept` header for metadata-only lists.
const METADATA: &str = "application/json;as=PartialObjectMetadataList;g=meta.k8s.io;v=v1";

/// A read-only client for a cluster.
#[derive(Clone)]
pub struct KubeReader {
    pub(super) getter: Getter,
    pub(super) served: std::sync::Arc<tokio::sync::RwLock<Served>>,
    pub(super) context: Text,
    pub(super) health: tokio::sync::watch::Receiver<Health>,
    /// Notified to have discovery repeated.
    pub(super) apis_changed: std::sync::Arc<tokio::sync::Notify>,
    /// The namespace that the user is looking at.
    pub(super) selected_namespace: tokio::sync::watch::Sender<Option<Text>>,
}

/// An error from an on-demand read.
#[derive(Debug, thiserror::Error)]
pub(crate) enum ReaderError {
    #[error(transparent)]
    Read(#[from] ReadError),
    #[error(transparent)]
    Json(#[from] serde_json::Error),
    #[error("forbidden: cannot {} {}", .0.verb, .0.resource)]
    Forbidden(Denial),
    #[error("the server does not serve {}", .0.plural_group())]
    NotServed(Kind),
    #[error("{0} is not read from this cluster")]
    UnknownKind(Text),
    #[error("{0} does not exist")]
    Missing(ObjectRef),
    /// The server's explanation: the container is waiting or has no previous instance.
    #[error("{0}")]
    NoLog(Text),
    /// Holds the content type of the response.
    #[error("expected a log, but the response is {0}")]
    NotALog(String),
}

impl ReaderError {
    /// Whether the user lacks the permission.
    pub(crate) const fn is_forbidden(&self) -> bool {
        matches!(
            self,
            Self::Forbidden(_) | Self::Read(ReadError::Forbidden(..))
        )
    }
}

/// Selects a container log and the part of it to read.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct LogQuery {
    /// Namespace.
    pub namespace: String,
    /// Pod.
    pub pod: String,
    /// Container.
    pub container: String,
    /// Whether to read the log of the previous container instance.
    pub previous: bool,
    /// Whether to keep streaming as the log grows.
    pub follow: bool,
    /// Number of lines to read from the end.
    pub tail: Option<u32>,
    /// Whether to prefix every line with a timestamp.
    pub timestamps: bool,
    /// Maximum number of bytes. Ignored if `follow` is set.
    pub limit_bytes: Option<u64>,
}

impl LogQuery {
    fn path(&self, since: Option<Time>) -> String {
        let mut path = format!(
            "/api/v1/namespaces/{}/pods/{}/log?container={}&previous={}&follow={}&timestamps={}",
            self.namespace, self.pod, self.container, self.previous, self.follow, self.timestamps
        );
        if let Some(lines) = self.tail {
            path.push_str(&format!("&tailLines={lines}"));
        }
        if let Some(since) = since {
            path.push_str(&format!("&sinceTime={since:.0}"));
        }
        if !self.follow
            && let Some(bytes) = self.limit_bytes
        {
            path.push_str(&format!("&limitBytes={bytes}"));
        }
        path
    }
}

impl KubeReader {
    /// Returns the name of the kubeconfig context.
    pub(crate) fn context(&self) -> &str {
        &self.context
    }

    /// Measures a GET request for an API path. Returns `None` if it fails.
    pub(crate) async fn latency(&self, path: &str) -> Option<std::time::Duration> {
        timeout::latency(self.getter.get(path, JSON)).await
    }

    /// Has the kinds that are forbidden cluster-wide watched in this namespace too, from now on.
    pub(crate) fn select_namespace(&self, namespace: Option<&str>) {
        let namespace = namespace.filter(|name| is_dns_label(name));
        self.selected_namespace
            .send_replace(namespace.map(Text::from));
    }

    /// Streams a log as bytes, from the second of `since` if it is given.
    pub(crate) async fn log_bytes(
        &self,
        query: &LogQuery,
        since: Option<Time>,
    ) -> Result<BoxStream<'static, Result<Bytes, String>>, ReaderError> {
        let response = self.open_log(query, since).await?;
        let stream = response.into_body().into_data_stream();
        Ok(stream
            .map(|part| part.map_err(|err| error_chain(&err)))
            .boxed())
    }

    /// Opens a log. Rejects JSON and HTML responses, which a proxy may send in place of the server.
    async fn open_log(
        &self,
        query: &LogQuery,
        since: Option<Time>,
    ) -> Result<Response<Body>, ReaderError> {
        let opened = self.getter.open(&query.path(since), "*/*").await;
        let (_, response) = opened.map_err(|err| match err {
            ReadError::Refused(400, message) => ReaderError::NoLog(message),
            err => err.into(),
        })?;
        let content_type = response.headers().get(header::CONTENT_TYPE);
        let content_type = content_type
            .and_then(|content_type| content_type.to_str().ok())
            .unwrap_or_default();
        if ["application/json", "text/html"]
            .iter()
            .any(|other| content_type.starts_with(other))
        {
            return Err(ReaderError::NotALog(content_type.to_owned()));
        }
        Ok(response)
    }

    /// Returns one object as YAML, without managed fields and without the contents of Secrets.
    ///
    /// # Errors
    /// Returns the server's error message.
    pub async fn yaml(&self, reference: &ObjectRef) -> Result<String, String> {
        let mut object = self
            .object_json(reference)
            .await
            .map_err(|err| err.to_string())?;
        match self.other_kind(&reference.kind).await {
            Some(kind) => without_secrets(&kind, &mut object),
            None => sanitize(&mut object),
        }
        crate::yaml::to_string(&object).map_err(|err| err.to_string())
    }

    /// Calls `visit` with the text of each page of the list at an API path. `query` may filter the
    /// objects. A kind that the server does not serve counts as an empty list.
    ///
    /// # Errors
    /// Names the missing permission, or else returns the server's error message.
    pub async fn pages(
        &self,
        path: &str,
        query: &str,
        metadata_only: bool,
        visit: impl FnMut(&str),
    ) -> Result<(), String> {
        self.visit_pages(path, query, metadata_only, visit)
            .await
            .map_err(|err| err.to_string())
    }

    /// [`Self::pages`] with a typed error.
    pub(crate) async fn visit_pages(
        &self,
        path: &str,
        query: &str,
        metadata_only: bool,
        mut visit: impl FnMut(&str),
    ) -> Result<(), ReaderError> {
        #[derive(serde::Deserialize)]
        struct Page {
            metadata: ContinueToken,
        }
        #[derive(serde::Deserialize)]
        struct ContinueToken {
            #[serde(default, rename = "continue")]
            token: String,
        }
        let accept = if metadata_only { METADATA } else { JSON };
        let mut pages = Pages::new(path, 500, &format!("&{query}"));
        while let Some(page_path) = pages.next_path() {
            let body = match self.getter.get(&page_path, accept).await {
                Ok((_, body)) => body,
                Err(ReadError::NotFound(_)) => return Ok(()),
                Err(ReadError::Forbidden(denial, _)) => {
                    return Err(ReaderError::Forbidden(denial));
                }
                Err(err) => return Err(err.into()),
            };
            let text = String::from_utf8_lossy(&body);
            let page: Page = serde_json::from_str(&text)?;
            visit(&text);
            pages.continue_with(&page.metadata.token);
        }
        Ok(())
    }

    /// Fetches the metrics.k8s.io lists and each kubelet's stats summary, each only when it is asked
    /// for. Yields a file name and the text for each successful request.
    pub(crate) fn usage_files(&self, nodes: &[Text]) -> BoxStream<'_, (String, String)> {
        let mut wanted = vec![
            ("usage/nodes".to_owned(), format!("{METRICS}/nodes")),
            ("usage/pods".to_owned(), format!("{METRICS}/pods")),
        ];
        wanted.extend(nodes.iter().map(|node| {
            let path = format!("/api/v1/nodes/{node}/proxy/stats/summary");
            (format!("usage/stats-{node}"), path)
        }));
        let files = futures::stream::iter(wanted).filter_map(move |(file, path)| async move {
            let (_, body) = self.getter.get(&path, JSON).await.ok()?;
            let text = String::from_utf8_lossy(&body).into_owned();
            Some((format!("{file}.json"), text))
        });
        files.boxed()
    }

    /// Returns the path of a kind, or `None` if the server says that it has none.
    pub(super) async fn list_path(
        &self,
        kind: Kind,
        namespace: Option<&str>,
    ) -> Result<Option<String>, ReadError> {
        let served = self.served.read().await;
        if served.prefix(Kind::Pod).is_some() {
            return Ok(served.path(kind, namespace));
        }
        drop(served);
        // discovery has not succeeded yet, and its error says why
        Ok(discover(&self.getter).await?.path(kind, namespace))
    }

    /// Returns the discovered kind with this name, unless it is in [`Kind::ALL`].
    async fn other_kind(&self, name: &str) -> Option<ApiKind> {
        let served = self.served.read().await;
        let found = served.kinds.iter().find(|kind| *kind.name == *name);
        if Kind::parse(name).is_none() {
            found.cloned()
        } else {
            None
        }
    }

    async fn object_json(&self, reference: &ObjectRef) -> Result<Value, ReaderError> {
        self.find_json(reference)
            .await?
            .ok_or_else(|| ReaderError::Missing(reference.clone()))
    }

    /// Whether a ServiceAccount has a permission.
    pub(crate) async fn account_may(
        &self,
        account: &Key,
        permission: Permission<'_>,
    ) -> Result<bool, ReaderError> {
        Ok(account_may(&self.getter, account, permission).await?)
    }

    /// Returns the OpenAPI v3 document for an `apiVersion`.
    pub(crate) async fn openapi(&self, api_version: &str) -> Result<Value, ReaderError> {
        let root = if api_version.contains('/') {
            "apis"
        } else {
            "api"
        };
        let path = format!("/openapi/v3/{root}/{api_version}");
        let (_, body) = self.getter.get(&path, JSON).await?;
        Ok(serde_json::from_slice(&body)?)
    }

    /// Returns the UID of an object, or `None` if the server reports that it does not exist.
    ///
    /// # Errors
    /// Returns the server's error message.
    pub async fn uid(&self, reference: &ObjectRef) -> Result<Option<String>, String> {
        let found = self
            .find_json(reference)
            .await
            .map_err(|err| err.to_string())?;
        Ok(found.map(|object| {
            object["metadata"]["uid"]
                .as_str()
                .unwrap_or_default()
                .to_owned()
        }))
    }

    /// Returns an object unmodified, or `None` if the server reports that it does not exist.
    ///
    /// # Errors
    /// Returns the server's error message.
    pub(crate) async fn find_json(
        &self,
        reference: &ObjectRef,
    ) -> Result<Option<Value>, ReaderError> {
        // The key of an application may include the Argo CD instance that reports it.
        let namespace = namespace_there(&reference.key);
        let path = match Kind::parse(&reference.kind) {
            Some(kind) => {
                let namespace = (!namespace.is_empty()).then_some(namespace);
                self.list_path(kind, namespace)
                    .await?
                    .ok_or(ReaderError::NotServed(kind))?
            }
            None => self
                .other_kind(&reference.kind)
                .await
                .ok_or_else(|| ReaderError::UnknownKind(reference.kind.clone()))?
                .path(namespace),
        };
        match self
            .getter
            .get(&format!("{path}/{}", reference.key.name), JSON)
            .await
        {
            Ok((_, body)) => Ok(serde_json::from_slice(&body)?),
            Err(ReadError::NotFound(_)) => Ok(None),
            Err(err) => Err(err.into()),
        }
    }
}
