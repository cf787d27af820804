//! Reads objects of any discovered kind on demand.

use std::sync::Arc;

use bytes::Bytes;
use serde_json::Value;

use super::{
    requests::{self, Limit, ListError, unreadable},
    slim::slim,
};
use crate::{
    domain::{ApiKind, Custom, Denial, Kind, Lookup, Object, ObjectRef},
    mask::masked_content,
    sources::kube::{
        KubeReader,
        client::{
            discovery::{Served, discover_all},
            http::{JSON, ReadError, url_encode},
        },
        decode::{self, BodyEncoding},
        evidence::reason,
        translate::Translator,
    },
};

/// An error while reading objects on demand.
#[derive(Debug, thiserror::Error)]
#[error(transparent)]
pub(crate) struct FetchError(#[from] ListError);

impl From<ReadError> for FetchError {
    fn from(err: ReadError) -> Self {
        Self(err.into())
    }
}

impl FetchError {
    /// The permission that is missing, if that is the reason.
    pub(in crate::sources::kube) const fn denial(&self) -> Option<&Denial> {
        match &self.0 {
            ListError::Read(ReadError::Forbidden(denial, _)) => Some(denial),
            _ => None,
        }
    }
}

impl KubeReader {
    /// Lists a kind as its watch does, in one namespace unless it is empty.
    pub(in crate::sources::kube) async fn list_custom(
        &self,
        kind: &ApiKind,
        namespace: &str,
    ) -> Result<Vec<Object>, FetchError> {
        let list =
            requests::list_within(&self.getter, kind, namespace, "", Limit::of(kind)).await?;
        list.objects
            .iter()
            .map(|text| decoded(kind, text.as_bytes()))
            .collect()
    }

    /// Returns all objects of a kind as JSON strings, masked and slimmed like watched objects.
    pub(crate) async fn list_other(&self, kind: &ApiKind) -> Result<Vec<String>, FetchError> {
        Ok(requests::list(&self.getter, kind, "").await?.objects)
    }

    /// Lists the kind with this name in a namespace. The list is absent if the kind is not served.
    pub(in crate::sources::kube) async fn list_in(
        &self,
        kind: &str,
        namespace: &str,
    ) -> Lookup<Arc<[Arc<Custom>]>> {
        let served = self.served.read().await;
        let Some(kind) = served
            .kinds
            .iter()
            .find(|known| known.name == kind)
            .cloned()
        else {
            return if !served.is_complete() || !served.stale_groups.is_empty() {
                Lookup::NotRead("the server's kinds are not all known".into())
            } else {
                Lookup::Absent
            };
        };
        drop(served);
        let list = match requests::list_within(&self.getter, &kind, namespace, "", Limit::ON_DEMAND)
            .await
        {
            Ok(list) => list,
            Err(ListError::Read(err)) => return Lookup::NotRead(reason(err.into())),
            Err(err) => return Lookup::NotRead(err.to_string().into()),
        };
        let mut translator = Translator::default();
        let objects = list
            .objects
            .iter()
            .filter_map(|text| serde_json::from_str(text).ok());
        Lookup::Found(
            objects
                .map(|object| Arc::new(translator.custom(object)))
                .collect(),
        )
    }

    /// Returns the object with this namespace and name, or `None` if it does not exist.
    pub(crate) async fn fetch(
        &self,
        kind: &ApiKind,
        namespace: &str,
        name: &str,
    ) -> Result<Option<Object>, FetchError> {
        let body = self
            .body(kind, namespace, name, requests::accept(kind))
            .await?;
        body.map(|body| decoded(kind, &body)).transpose()
    }

    /// Like [`Self::fetch_object`], and also returns the masked fields of the manifest.
    pub(crate) async fn fetch_with_fields(
        &self,
        object: &ObjectRef,
    ) -> Result<Option<(Object, Arc<Value>)>, FetchError> {
        let known = Kind::parse(&object.kind);
        let served = self.served_kind(&object.kind).await?;
        let Some(kind) = served.or_else(|| known.map(ApiKind::of)) else {
            return Ok(None);
        };
        let accept = if known.is_none() && kind.holds_credentials() {
            requests::accept(&kind)
        } else {
            JSON
        };
        let key = &object.key;
        let Some(body) = self.body(&kind, &key.namespace, &key.name, accept).await? else {
            return Ok(None);
        };
        let manifest: Value = serde_json::from_slice(&body).map_err(unreadable)?;
        let fields = Arc::new(masked_content(&kind, manifest));
        Ok(Some((decoded(&kind, &body)?, fields)))
    }

    async fn body(
        &self,
        kind: &ApiKind,
        namespace: &str,
        name: &str,
        accept: &'static str,
    ) -> Result<Option<Bytes>, ReadError> {
        let path = kind.object_path(&url_encode(namespace), name);
        match self.getter.get(&path, accept).await {
            Ok((_, body)) => Ok(Some(body)),
            Err(ReadError::NotFound(_)) => Ok(None),
            Err(err) => Err(err),
        }
    }

    /// Returns `None` only if a complete discovery lacks the kind.
    async fn served_kind(&self, name: &str) -> Result<Option<ApiKind>, ReadError> {
        let find = |served: &Served| served.kinds.iter().find(|kind| kind.name == name).cloned();
        let served = self.served.read().await;
        if served.is_complete() {
            return Ok(find(&served));
        }
        drop(served);
        match Kind::parse(name) {
            Some(known) => Ok(Some(ApiKind::of(known))),
            None => Ok(find(&discover_all(&self.getter).await?)),
        }
    }

    /// Like [`Self::fetch`], by reference. An object of a kind that is not served does not exist.
    pub(crate) async fn fetch_object(
        &self,
        object: &ObjectRef,
    ) -> Result<Option<Object>, FetchError> {
        match self.served_kind(&object.kind).await? {
            Some(kind) => {
                self.fetch(&kind, &object.key.namespace, &object.key.name)
                    .await
            }
            None => Ok(None),
        }
    }

    /// Returns the namespaces that contain an object with this name.
    pub(crate) async fn namespaces_with(
        &self,
        kind: &ApiKind,
        name: &str,
    ) -> Result<Vec<String>, FetchError> {
        let query = format!("&fieldSelector=metadata.name%3D{}", url_encode(name));
        let list = requests::list(&self.getter, kind, &query).await?;
        let namespace = |text: &String| {
            let object: Value = serde_json::from_str(text).ok()?;
            Some(object["metadata"]["namespace"].as_str()?.to_owned())
        };
        Ok(list.objects.iter().filter_map(namespace).collect())
    }
}

fn decoded(kind: &ApiKind, body: &[u8]) -> Result<Object, FetchError> {
    let mut translator = Translator::default();
    if let Some(known) = Kind::parse(&kind.name) {
        let object = decode::object(&mut translator, known, BodyEncoding::Json, body);
        return Ok(object.map_err(ReadError::from)?);
    }
    let mut object: Value = serde_json::from_slice(body).map_err(unreadable)?;
    slim(kind, &mut object);
    Ok(Object::Custom(Arc::new(Custom {
        kind: kind.name.clone(),
        ..translator.custom(object)
    })))
}

#[cfg(test)]
mod tests {
    use serde_json::json;
    use tokio::sync::watch;

    use super::*;
    use crate::sources::kube::client::{discovery::discover, health::Health, http::Getter};

    fn answer(path: &str) -> Option<Value> {
        let resource =
            |name, kind| json!({"resources": [{"name": name, "kind": kind, "verbs": ["list"]}]});
        Some(match path {
            "/apis" => json!({"groups": [{"name": "apps", "versions": [{"version": "v1"}]}]}),
            "/apis/apps/v1" => resource("deployments", "Deployment"),
            "/api/v1" => resource("componentstatuses", "ComponentStatus"),
            "/api/v1/componentstatuses/etcd-0" => json!({"metadata": {"name": "etcd-0"}}),
            _ => return None,
        })
    }

    async fn after_first_discovery(answer: fn(&str) -> Option<Value>) -> KubeReader {
        let getter = Getter::answering(answer);
        KubeReader {
            served: Arc::new(discover(&getter).await.unwrap().into()),
            getter,
            context: "test".into(),
            health: watch::channel(Health::Unknown).1,
            apis_changed: Arc::default(),
            selected_namespace: watch::Sender::new(None),
        }
    }

    #[tokio::test]
    async fn a_kind_that_is_not_discovered_yet_is_not_absent() {
        let reader = after_first_discovery(answer).await;
        let etcd = ObjectRef::new("ComponentStatus", "", "etcd-0");
        assert!(reader.fetch_with_fields(&etcd).await.unwrap().is_some());
        assert!(reader.fetch_object(&etcd).await.unwrap().is_some());
        let listed = reader.list_in(&etcd.kind, "").await;
        assert!(matches!(listed, Lookup::NotRead(_)));

        let unknown = ObjectRef::new("Widget", "", "a");
        assert!(reader.fetch_object(&unknown).await.unwrap().is_none());

        let failing = after_first_discovery(|path| {
            if path == "/api/v1" {
                None
            } else {
                answer(path)
            }
        })
        .await;
        assert!(failing.fetch_object(&etcd).await.is_err());
    }
}
