//! Lists only the metadata of a kind's objects.

use std::sync::Arc;

use serde_json::{Value, json};

use crate::{
    domain::{ApiKind, Custom, Object, Text},
    sources::kube::{KubeReader, ReaderError, translate::Translator},
};

/// Maximum number of objects that are kept.
const MAX_OBJECTS: usize = 20_000;

impl KubeReader {
    /// Returns the objects of a kind in all namespaces with nothing but their metadata, or `None` if
    /// there are too many.
    pub(crate) async fn list_metadata(
        &self,
        kind: &ApiKind,
    ) -> Result<Option<Vec<Object>>, ReaderError> {
        let mut objects = Vec::new();
        let mut translator = Translator::default();
        let keep = |page: &str| {
            let page: Value = serde_json::from_str(page).unwrap_or_default();
            let room = (MAX_OBJECTS + 1).saturating_sub(objects.len());
            for item in page["items"].as_array().into_iter().flatten().take(room) {
                let item = json!({"apiVersion": kind.api_version(), "metadata": item["metadata"]});
                objects.push(Object::Custom(Arc::new(Custom {
                    kind: kind.name.clone(),
                    ..translator.custom(item)
                })));
            }
        };
        self.visit_pages(&kind.path(""), "", true, keep).await?;
        Ok((objects.len() <= MAX_OBJECTS).then_some(objects))
    }

    /// Returns the name of the discovered kind that is spelled like this in any case.
    pub(crate) async fn kind_spelled(&self, spelling: &str) -> Option<Text> {
        let served = self.served.read().await;
        let mut names = served.kinds.iter().map(|kind| &kind.name);
        names
            .find(|name| name.eq_ignore_ascii_case(spelling))
            .cloned()
    }
}
