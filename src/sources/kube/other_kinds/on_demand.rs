//! Reads objects of any kind that discovery knows, when they are asked for.

use std::sync::Arc;

use serde_json::Value;

use super::{
    requests::{self, ListError, unreadable},
    slim::slim,
};
use crate::{
    domain::{ApiKind, Custom, Kind, Object},
    sources::kube::{
        KubeReader,
        client::http::{ReadError, url_text},
        decode::{self, Form},
        translate::Translator,
    },
};

/// Why objects that were asked for could not be read.
#[derive(Debug, thiserror::Error)]
#[error(transparent)]
pub(crate) struct FetchError(#[from] ListError);

impl From<ReadError> for FetchError {
    fn from(why: ReadError) -> Self {
        Self(why.into())
    }
}

impl KubeReader {
    /// All objects of a kind as JSON texts, masked and slimmed as those that are followed.
    pub(crate) async fn list_other(&self, kind: &ApiKind) -> Result<Vec<String>, FetchError> {
        Ok(requests::list(&self.getter, kind, "").await?.objects)
    }

    /// The object of a name in a namespace; `None` where there is none.
    pub(crate) async fn fetch(
        &self,
        kind: &ApiKind,
        namespace: &str,
        name: &str,
    ) -> Result<Option<Object>, FetchError> {
        let path = format!("{}/{}", kind.path(&url_text(namespace)), url_text(name));
        let body = match self.getter.get(&path, requests::accept(kind)).await {
            Ok((_, body)) => body,
            Err(ReadError::NotFound(_)) => return Ok(None),
            Err(why) => return Err(why.into()),
        };
        let mut translator = Translator::default();
        if let Some(known) = Kind::parse(&kind.name) {
            let object = decode::object(&mut translator, known, Form::Json, &body);
            return Ok(Some(object.map_err(ReadError::from)?));
        }
        let mut object: Value = serde_json::from_slice(&body).map_err(unreadable)?;
        slim(kind, &mut object);
        Ok(Some(Object::Custom(Arc::new(Custom {
            kind: kind.name.clone(),
            ..translator.custom(object)
        }))))
    }

    /// The namespaces that have an object of a name.
    pub(crate) async fn namespaces_with(
        &self,
        kind: &ApiKind,
        name: &str,
    ) -> Result<Vec<String>, FetchError> {
        let query = format!("&fieldSelector=metadata.name%3D{}", url_text(name));
        let list = requests::list(&self.getter, kind, &query).await?;
        let namespace = |text: &String| {
            let object: Value = serde_json::from_str(text).ok()?;
            Some(object["metadata"]["namespace"].as_str()?.to_owned())
        };
        Ok(list.objects.iter().filter_map(namespace).collect())
    }
}
