//! Reads objects of any discovered kind on demand.

use std::sync::Arc;

use serde_json::Value;

use super::{
    requests::{self, ListError, unreadable},
    slim::slim,
};
use crate::{
    domain::{ApiKind, Custom, Kind, Object, ObjectRef},
    sources::kube::{
        KubeReader,
        client::http::{ReadError, url_encode},
        decode::{self, BodyEncoding},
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

impl KubeReader {
    /// Returns all objects of a kind as JSON strings, masked and slimmed like watched objects.
    pub(crate) async fn list_other(&self, kind: &ApiKind) -> Result<Vec<String>, FetchError> {
        Ok(requests::list(&self.getter, kind, "").await?.objects)
    }

    /// Returns the object with this namespace and name, or `None` if it does not exist.
    pub(crate) async fn fetch(
        &self,
        kind: &ApiKind,
        namespace: &str,
        name: &str,
    ) -> Result<Option<Object>, FetchError> {
        let path = kind.object_path(&url_encode(namespace), name);
        let body = match self.getter.get(&path, requests::accept(kind)).await {
            Ok((_, body)) => body,
            Err(ReadError::NotFound(_)) => return Ok(None),
            Err(err) => return Err(err.into()),
        };
        let mut translator = Translator::default();
        if let Some(known) = Kind::parse(&kind.name) {
            let object = decode::object(&mut translator, known, BodyEncoding::Json, &body);
            return Ok(Some(object.map_err(ReadError::from)?));
        }
        let mut object: Value = serde_json::from_slice(&body).map_err(unreadable)?;
        slim(kind, &mut object);
        Ok(Some(Object::Custom(Arc::new(Custom {
            kind: kind.name.clone(),
            ..translator.custom(object)
        }))))
    }

    /// Like [`Self::fetch`], by reference. An object of a kind that is not served does not exist.
    pub(crate) async fn fetch_object(
        &self,
        object: &ObjectRef,
    ) -> Result<Option<Object>, FetchError> {
        let served = self.served.read().await;
        let kind = served
            .kinds
            .iter()
            .find(|kind| kind.name == object.kind)
            .cloned();
        drop(served);
        match kind {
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
