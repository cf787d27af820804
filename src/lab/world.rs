//! The lab's object store, called the world: all objects with their versions, and the recent
//! changes.

pub(super) mod git_store;
mod identity;
mod query;
mod stored_object;

use std::{
    collections::{BTreeMap, BTreeSet, VecDeque},
    sync::{Arc, Mutex},
};

use jiff::Timestamp;
use serde_json::{Value, json};
use tokio::sync::watch;

use super::kube::{
    admission::Programs,
    kinds::{ServedKind, of_kind},
};
use git_store::Git;

pub(super) use identity::{digest, name_suffix, template_hash, uid};
pub(super) use stored_object::{ObjectKey, StoredObject};

const UID_RANGE: &str = "openshift.io/sa.scc.uid-range";
/// Number of changes kept for watches. Older versions get 410 Gone.
const MAX_CHANGES: usize = 4000;

/// The type of a change, as in a watch event.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum WatchEventType {
    /// The object was created.
    Added,
    /// The object was changed.
    Modified,
    /// The object was deleted.
    Deleted,
}

impl WatchEventType {
    /// Returns the name that the API uses.
    pub(super) const fn as_str(self) -> &'static str {
        match self {
            Self::Added => "ADDED",
            Self::Modified => "MODIFIED",
            Self::Deleted => "DELETED",
        }
    }
}

/// One change of an object.
#[derive(Clone, Debug)]
pub(super) struct ObjectEvent {
    /// The resource version that the change produced.
    pub version: u64,
    /// The type of the change.
    pub event_type: WatchEventType,
    /// Plural of the kind.
    pub plural: &'static str,
    /// Group of the kind.
    pub group: &'static str,
    /// The object after the change, or before it for a deletion.
    pub object: Arc<Value>,
}

#[derive(Clone, Debug, Default)]
struct State {
    objects: BTreeMap<(&'static str, &'static str), BTreeMap<ObjectKey, StoredObject>>,
    /// The number of UID ranges that namespaces were given.
    uid_ranges: u64,
    /// Whether objects written from now on are stored as text.
    packs: bool,
    /// The keys of the pods on each node.
    by_node: BTreeMap<String, BTreeSet<ObjectKey>>,
    version: u64,
    changes: VecDeque<ObjectEvent>,
    /// Changes up to this version have been dropped from the history.
    compacted: u64,
    /// The version of the last dropped change, by group and plural. As with the API server's watch
    /// caches, changes to one kind do not expire the versions of another.
    expired: BTreeMap<(&'static str, &'static str), u64>,
    /// Versions before this one have expired for every kind.
    expired_for_all: u64,
    created_count: u64,
    logs: BTreeMap<(String, String, String, bool), String>,
    /// Faults by kind and key. They are not visible in the objects.
    faults: BTreeMap<(String, ObjectKey), String>,
    /// See [`World::take_changed_namespaces`].
    changed_namespaces: BTreeSet<String>,
    /// The objects in Velero's bucket, by the name of their Backup.
    archives: BTreeMap<String, Vec<Value>>,
}

/// The object store. All access goes through short closures, and nothing awaits while the lock is
/// held.
#[derive(Debug)]
pub(super) struct World {
    state: Mutex<State>,
    version_tx: watch::Sender<u64>,
    /// The Git history of the Argo CD applications.
    pub git: Git,
    /// The lab's start time. Anything older is part of the scenario.
    pub began: Timestamp,
    /// The expressions of its admission policies.
    pub programs: Programs,
    /// The dependents and the namespaces that an admission policy kept from being deleted, as they were then.
    pub refused: Mutex<Vec<Value>>,
}

impl Default for World {
    fn default() -> Self {
        let state = State {
            version: 1000,
            compacted: 999,
            expired_for_all: 999,
            ..State::default()
        };
        Self {
            state: Mutex::new(state),
            version_tx: watch::Sender::new(1000),
            git: Git::default(),
            began: Timestamp::now(),
            programs: Programs::default(),
            refused: Mutex::default(),
        }
    }
}

/// A clone shares the objects, which are replaced and never changed in place. It has no subscribers.
impl Clone for World {
    fn clone(&self) -> Self {
        let state = self.with(|state| state.clone());
        Self {
            version_tx: watch::Sender::new(state.version),
            state: Mutex::new(state),
            git: self.git.clone(),
            began: self.began,
            programs: Programs::default(),
            refused: Mutex::default(),
        }
    }
}

/// The reason why a write was rejected.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum WriteError {
    /// The object does not exist.
    NotFound,
    /// The object already exists.
    Exists,
    /// A precondition failed. Holds the server's message.
    Conflict(String),
    /// The patch cannot be applied.
    BadPatch,
    /// A value is invalid. Holds the server's message.
    Invalid(String),
    /// An admission plugin denied the write. Holds the server's message.
    Forbidden(String),
}

type BoxedEdit<'a> = Box<dyn FnOnce(&mut Value) -> Result<(), WriteError> + 'a>;

impl World {
    fn with<T>(&self, work: impl FnOnce(&mut State) -> T) -> T {
        // A panic in another task leaves only complete objects behind, so the state is still
        // usable.
        let mut state = self
            .state
            .lock()
            .unwrap_or_else(std::sync::PoisonError::into_inner);
        let before = state.version;
        let out = work(&mut state);
        let after = state.version;
        drop(state);
        if after != before {
            self.version_tx.send_replace(after);
        }
        out
    }

    /// Returns a receiver that is notified of each new version.
    pub(super) fn subscribe(&self) -> watch::Receiver<u64> {
        self.version_tx.subscribe()
    }

    /// Returns the current version.
    pub(super) fn version(&self) -> u64 {
        self.with(|state| state.version)
    }

    /// Stores objects as text from now on. A very large cluster would not fit in memory otherwise.
    pub(super) fn pack(&self) {
        self.with(|state| state.packs = true);
    }

    /// Drops the change history. Watches from older versions get 410.
    pub(super) fn compact(&self) {
        self.with(|state| {
            state.changes.clear();
            state.compacted = state.version;
            state.expired_for_all = state.version;
        });
    }

    /// Creates an object and fills in its name, UID and creation time.
    ///
    /// # Errors
    /// [`WriteError::Exists`] if the object already exists.
    pub(super) fn create(&self, mut object: Value, now: &str) -> Result<Value, WriteError> {
        let Some(kind) = object["kind"].as_str().and_then(of_kind) else {
            return Err(WriteError::NotFound);
        };
        let is_namespace = object["kind"] == "Namespace";
        if kind.has_generation()
            && object["spec"].is_object()
            && object["metadata"]["generation"].is_null()
        {
            object["metadata"]["generation"] = json!(1);
        }
        self.with(|state| {
            state.created_count += 1;
            let serial = state.created_count;
            let meta = &mut object["metadata"];
            // OpenShift gives it a free range, whatever an earlier namespace of that name had.
            if is_namespace && meta["annotations"][UID_RANGE].is_null() {
                state.uid_ranges += 1;
                let first = 1_001_000_000 + 10_000 * state.uid_ranges;
                meta["annotations"][UID_RANGE] = json!(format!("{first}/10000"));
            }
            if meta["name"].as_str().is_none_or(str::is_empty) {
                let prefix = meta["generateName"].as_str().unwrap_or("lab-").to_owned();
                meta["name"] = json!(format!("{prefix}{}", name_suffix(serial)));
            }
            if meta["uid"].is_null() {
                meta["uid"] = json!(uid(serial));
            }
            if meta["creationTimestamp"].is_null() {
                meta["creationTimestamp"] = json!(now);
            }
            let key = object_key(kind, &object);
            if state
                .objects
                .get(&(kind.group, kind.plural))
                .is_some_and(|table| table.contains_key(&key))
            {
                return Err(WriteError::Exists);
            }
            Ok(state.put(kind, object, WatchEventType::Added))
        })
    }

    /// Changes an object and returns the result. Nothing is written if nothing changed.
    ///
    /// # Errors
    /// [`WriteError::NotFound`], or the error that `change` returns.
    pub(super) fn change(
        &self,
        kind: &ServedKind,
        namespace: &str,
        name: &str,
        change: impl FnOnce(&mut Value) -> Result<(), WriteError>,
    ) -> Result<Value, WriteError> {
        self.change_boxed(kind, namespace, name, Box::new(change))
    }

    /// The body of `change`, compiled once for its hundred callers.
    fn change_boxed(
        &self,
        kind: &ServedKind,
        namespace: &str,
        name: &str,
        change: BoxedEdit<'_>,
    ) -> Result<Value, WriteError> {
        let Some(kind) = super::kube::kinds::served(kind.group, kind.plural) else {
            return Err(WriteError::NotFound);
        };
        self.with(|state| {
            let key = (namespace.to_owned(), name.to_owned());
            let before = state
                .objects
                .get(&(kind.group, kind.plural))
                .and_then(|table| Some(table.get(&key)?.value()))
                .ok_or(WriteError::NotFound)?;
            let mut after = Value::clone(&before);
            change(&mut after)?;
            if after == *before {
                return Ok(after);
            }
            if after["spec"] != before["spec"] {
                let generation = before["metadata"]["generation"].as_i64().unwrap_or(1) + 1;
                after["metadata"]["generation"] = json!(generation);
            }
            drop(before);
            let done = after["metadata"]["deletionTimestamp"].is_string()
                && after["metadata"]["finalizers"]
                    .as_array()
                    .is_none_or(Vec::is_empty)
                && kind.plural != "pods"
                // the namespace controller has its finalizer in the spec
                && !(after["status"]["phase"] == "Terminating" && after["spec"]["finalizers"][0].is_string());
            if done {
                return Ok(state.drop_object(kind, &key).unwrap_or(after));
            }
            Ok(state.put(kind, after, WatchEventType::Modified))
        })
    }

    /// Like `change`, but takes the kind's name and ignores a missing object. Used by the
    /// simulation.
    pub(super) fn edit(
        &self,
        kind: &str,
        namespace: &str,
        name: &str,
        change: impl FnOnce(&mut Value),
    ) {
        if let Some(kind) = of_kind(kind) {
            // An object that was deleted in the meantime needs no change.
            drop(self.change(kind, namespace, name, |object| {
                change(object);
                Ok(())
            }));
        }
    }

    /// Returns the fault that affects an object.
    pub(super) fn fault(&self, object: &Value) -> Option<String> {
        let kind = of_kind(object["kind"].as_str()?)?;
        let key = (kind.kind.to_owned(), object_key(kind, object));
        self.with(|state| state.faults.get(&key).cloned())
    }

    /// Returns the namespaces in which an object has a fault.
    pub(super) fn faulty_namespaces(&self) -> BTreeSet<String> {
        self.with(|state| {
            state
                .faults
                .keys()
                .map(|(_, (namespace, _))| namespace.clone())
                .collect()
        })
    }

    /// Returns the namespaces in which a pod, a workload or a PDB changed since the previous call. The empty
    /// name stands for a node.
    pub(super) fn take_changed_namespaces(&self) -> BTreeSet<String> {
        self.with(|state| std::mem::take(&mut state.changed_namespaces))
    }

    /// Sets or clears the fault of an object.
    pub(super) fn set_fault(&self, kind: &str, key: ObjectKey, fault: Option<&str>) {
        self.with(|state| match fault {
            Some(fault) => state
                .faults
                .insert((kind.to_owned(), key), fault.to_owned()),
            None => state.faults.remove(&(kind.to_owned(), key)),
        });
    }

    /// Wakes all subscribers.
    pub(super) fn wake(&self) {
        self.version_tx.send_modify(|_| {});
    }

    /// Removes an object.
    pub(super) fn remove(&self, kind: &ServedKind, namespace: &str, name: &str) -> Option<Value> {
        let kind = super::kube::kinds::served(kind.group, kind.plural)?;
        self.with(|state| state.drop_object(kind, &(namespace.to_owned(), name.to_owned())))
    }

    /// Adds objects to a Velero Backup.
    pub(super) fn archive(&self, backup: &str, objects: Vec<Value>) {
        self.with(|state| {
            state
                .archives
                .entry(backup.into())
                .or_default()
                .extend(objects)
        });
    }

    /// Returns the objects in a Velero Backup.
    pub(super) fn archived(&self, backup: &str) -> Vec<Value> {
        self.with(|state| state.archives.get(backup).cloned().unwrap_or_default())
    }

    /// Stores a container's log.
    pub(super) fn set_log(
        &self,
        namespace: &str,
        pod: &str,
        container: &str,
        previous: bool,
        text: &str,
    ) {
        self.with(|state| {
            state.logs.insert(
                (namespace.into(), pod.into(), container.into(), previous),
                text.into(),
            );
        });
    }

    /// Adds a line to a container's log, with the time that [`timed_line`] reads.
    pub(super) fn append_log(
        &self,
        namespace: &str,
        pod: &str,
        container: &str,
        at: jiff::Timestamp,
        line: &str,
    ) {
        let key = (namespace.into(), pod.into(), container.into(), false);
        let line = format!("{at}\t{line}\n");
        self.with(|state| state.logs.entry(key).or_default().push_str(&line));
    }

    /// Returns a container's log.
    pub(super) fn log(
        &self,
        namespace: &str,
        pod: &str,
        container: &str,
        previous: bool,
    ) -> Option<String> {
        self.with(|state| {
            state
                .logs
                .get(&(namespace.into(), pod.into(), container.into(), previous))
                .cloned()
        })
    }
}

/// Returns the time at which a stored line was written, and its text. A time before a tab is the
/// runtime's, and no part of the text.
pub(super) fn timed_line(line: &str) -> (Option<jiff::Timestamp>, &str) {
    let first = line.split([' ', '\t']).next().unwrap_or_default();
    let at = first.parse::<jiff::Timestamp>().ok();
    let text = line[first.len()..].strip_prefix('\t');
    (at, at.and(text).unwrap_or(line))
}

impl State {
    fn put(
        &mut self,
        kind: &'static ServedKind,
        mut object: Value,
        event_type: WatchEventType,
    ) -> Value {
        self.version += 1;
        object["metadata"]["resourceVersion"] = json!(self.version.to_string());
        object["kind"] = json!(kind.kind);
        object["apiVersion"] = json!(kind.api_version());
        let key = object_key(kind, &object);
        if let Some(node) = node_of(kind, &object) {
            let pods = self.by_node.entry(node.to_owned()).or_default();
            pods.insert(key.clone());
        }
        let shared = Arc::new(object.clone());
        self.objects
            .entry((kind.group, kind.plural))
            .or_default()
            .insert(key, StoredObject::new(&shared, self.packs));
        self.record_change(kind, shared, event_type);
        object
    }

    fn drop_object(&mut self, kind: &'static ServedKind, key: &ObjectKey) -> Option<Value> {
        let mut object = self
            .objects
            .get_mut(&(kind.group, kind.plural))?
            .remove(key)?
            .value()
            .into_owned();
        if let Some(pods) = node_of(kind, &object).and_then(|node| self.by_node.get_mut(node)) {
            pods.remove(key);
        }
        self.version += 1;
        object["metadata"]["resourceVersion"] = json!(self.version.to_string());
        self.record_change(kind, Arc::new(object.clone()), WatchEventType::Deleted);
        Some(object)
    }

    fn record_change(
        &mut self,
        kind: &'static ServedKind,
        object: Arc<Value>,
        event_type: WatchEventType,
    ) {
        if kind.group == "apps" || matches!(kind.kind, "Pod" | "Node" | "PodDisruptionBudget") {
            let (namespace, _) = object_key(kind, &object);
            self.changed_namespaces.insert(namespace);
        }
        self.changes.push_back(ObjectEvent {
            version: self.version,
            event_type,
            plural: kind.plural,
            group: kind.group,
            object,
        });
        while self.changes.len() > MAX_CHANGES {
            if let Some(oldest) = self.changes.pop_front() {
                self.compacted = oldest.version;
                self.expired
                    .insert((oldest.group, oldest.plural), oldest.version);
            }
        }
    }
}

/// Returns the node that a pod is scheduled on.
fn node_of<'v>(kind: &ServedKind, object: &'v Value) -> Option<&'v str> {
    (kind.plural == "pods").then(|| object["spec"]["nodeName"].as_str())?
}

/// Returns the namespace and name of an object.
pub(super) fn object_key(kind: &ServedKind, object: &Value) -> ObjectKey {
    let namespace = if kind.namespaced {
        object["metadata"]["namespace"]
            .as_str()
            .unwrap_or("default")
    } else {
        ""
    };
    (
        namespace.to_owned(),
        object["metadata"]["name"]
            .as_str()
            .unwrap_or_default()
            .to_owned(),
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn changes_to_one_kind_do_not_expire_the_versions_of_another() {
        let world = World::default();
        let before = world.version();
        for _ in 0..=MAX_CHANGES {
            let object = json!({"kind": "ConfigMap", "metadata": {"namespace": "a", "name": format!("n{}", world.version())}});
            world.create(object, "").unwrap();
        }
        let is_expired = |kind| world.since(of_kind(kind).unwrap(), before).is_none();
        assert!(is_expired("ConfigMap") && !is_expired("Service"));
        world.compact();
        assert!(is_expired("Service"));
    }

    #[test]
    fn the_generation_of_a_custom_resource_counts_the_changes_to_its_spec() {
        const VM: &str = "VirtualMachine";
        let world = World::default();
        let vm = json!({"kind": VM, "metadata": {"namespace": "a", "name": "b"}, "spec": {}});
        world.create(vm, "").unwrap();
        let generation = || world.find(VM, "a", "b").unwrap()["metadata"]["generation"].as_i64();
        world.edit(VM, "a", "b", |vm| vm["status"]["ready"] = json!(true));
        assert_eq!(generation(), Some(1));
        world.edit(VM, "a", "b", |vm| vm["spec"]["running"] = json!(true));
        assert_eq!(generation(), Some(2));
    }
}
