//! Sends the changes of one kind to the inventory, and remembers what was sent.

use std::{
    collections::{BTreeMap, BTreeSet},
    hash::{DefaultHasher, Hash, Hasher},
    sync::Arc,
};

use serde_json::Value;
use tokio::sync::Mutex;

use super::{
    requests::{Limit, List, ListError, unreadable},
    selection,
    shared::{Shared, put_kind},
};
use crate::{
    domain::{ApiKind, Custom, Key, Object, ReadState},
    inventory::ObjectChange,
    sources::{
        kube::{client::http::ReadError, decode::crd::Json, translate::Translator},
        timeout::mark_timeout,
    },
};

pub(super) struct KindStore {
    pub shared: Arc<Shared>,
    pub kind: ApiKind,
    sent: Mutex<SentState>,
}

/// An event of a watch.
pub(super) enum KindEvent {
    /// Holds the slimmed object.
    Put(Value),
    Deleted(Key),
}

/// The state last sent to the inventory.
struct SentState {
    state: ReadState,
    /// Hash and length of each object's JSON.
    objects: BTreeMap<Key, (u64, usize)>,
}

pub(super) fn key_of(object: &Value) -> Key {
    let object = Json(object);
    Key::new(
        object.text("metadata.namespace"),
        object.text("metadata.name"),
    )
}

impl KindStore {
    pub(super) fn new(shared: Arc<Shared>, kind: ApiKind) -> Self {
        let sent = SentState {
            state: ReadState::Loading,
            objects: BTreeMap::new(),
        };
        Self {
            shared,
            kind,
            sent: Mutex::new(sent),
        }
    }

    pub(super) async fn is_empty(&self) -> bool {
        self.sent.lock().await.objects.is_empty()
    }

    /// Returns the changes that remove all objects of this kind from the inventory.
    pub(super) async fn remove_all(&self) -> Vec<ObjectChange> {
        let objects = std::mem::take(&mut self.sent.lock().await.objects);
        objects.into_keys().map(|key| self.deletion(key)).collect()
    }

    /// Reports that a watch has caught up.
    pub(super) async fn report_listed(&self) {
        let change = self.set_state(&mut *self.sent.lock().await, ReadState::Listed);
        self.shared.send(Vec::from_iter(change)).await;
    }

    /// Reports a failed request.
    pub(super) async fn report_error(&self, err: ListError) {
        if matches!(err, ListError::Read(ReadError::TimedOut(_))) {
            mark_timeout(&self.shared.tx, &err.to_string()).await;
        }
        let (state, mut changes) = match err {
            ListError::TooLarge => (ReadState::TooLarge, self.remove_all().await),
            ListError::Read(ReadError::Forbidden(..)) => {
                (ReadState::Forbidden, self.remove_all().await)
            }
            // The server has answered: it does not list this kind.
            ListError::Read(err @ (ReadError::NotFound(_) | ReadError::Refused(400 | 405, _))) => {
                (ReadState::NotWatched(err.to_string()), Vec::new())
            }
            // Keep the objects that were read earlier.
            ListError::Read(err) => (ReadState::Failed(err.to_string()), Vec::new()),
        };
        let change = self.set_state(&mut *self.sent.lock().await, state);
        changes.extend(change);
        self.shared.send(changes).await;
    }

    /// Sends the differences between a list and the previous state.
    pub(super) async fn replace(&self, list: List) -> Result<(), ReadError> {
        let mut sent = self.sent.lock().await;
        let mut missing: BTreeSet<Key> = sent.objects.keys().cloned().collect();
        let mut changes = Vec::new();
        for text in list.objects {
            let object = serde_json::from_str(&text).map_err(unreadable)?;
            missing.remove(&key_of(&object));
            changes.extend(self.put(&mut sent, object));
        }
        sent.objects.retain(|key, _| !missing.contains(key));
        changes.extend(missing.into_iter().map(|key| self.deletion(key)));
        changes.extend(self.set_state(&mut sent, ReadState::Listed));
        self.shared.send(changes).await;
        Ok(())
    }

    /// Sends the changes that these events make. After an error, the kind must be listed again.
    pub(super) async fn apply(&self, events: Vec<KindEvent>) -> Result<(), ListError> {
        let mut sent = self.sent.lock().await;
        let mut changes = Vec::new();
        for event in events {
            match event {
                KindEvent::Put(object) => changes.extend(self.put(&mut sent, object)),
                KindEvent::Deleted(key) => {
                    sent.objects.remove(&key);
                    changes.push(self.deletion(key));
                }
            }
        }
        if &*self.kind.name == "APIService" && !changes.is_empty() {
            self.shared.apis_changed.notify_one();
        }
        self.shared.send(changes).await;
        let bytes = sent.objects.values().map(|(_, length)| length).sum();
        if Limit::of(&self.kind).is_exceeded(sent.objects.len(), bytes) {
            return Err(ListError::TooLarge);
        }
        Ok(())
    }

    /// Returns the change for a slimmed object, or `None` if none of the retained fields changed.
    fn put(&self, sent: &mut SentState, mut object: Value) -> Option<ObjectChange> {
        let version = object
            .pointer_mut("/metadata/resourceVersion")
            .map(Value::take);
        let text = object.to_string();
        let mut hasher = DefaultHasher::new();
        text.hash(&mut hasher);
        let fingerprint = (hasher.finish(), text.len());
        if sent.objects.get(&key_of(&object)) == Some(&fingerprint) {
            return None;
        }
        let translator = &self.shared.translator;
        let mut custom = Custom {
            kind: self.kind.name.clone(),
            ..translator.with(|translator| translator.custom(object))
        };
        custom.meta.resource_version = version
            .as_ref()
            .and_then(Value::as_str)
            .unwrap_or_default()
            .into();
        if selection::is_metadata_only(&self.kind) {
            custom.body = Value::Null;
        }
        sent.objects.insert(custom.meta.key.clone(), fingerprint);
        if sent.state == ReadState::Listed {
            translator.with(Translator::sweep_if_grown);
        }
        Some(ObjectChange::Put(Object::Custom(Arc::new(custom))))
    }

    fn deletion(&self, key: Key) -> ObjectChange {
        ObjectChange::GoneCustom(self.kind.name.clone(), key)
    }

    fn set_state(&self, sent: &mut SentState, state: ReadState) -> Option<ObjectChange> {
        let change = (sent.state != state).then(|| put_kind(self.kind.clone(), state.clone()));
        sent.state = state;
        change
    }
}
