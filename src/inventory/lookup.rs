//! Lookups shared by the UI and the rules.

use std::{collections::BTreeMap, sync::Arc};

use super::Inventory;
use crate::domain::{Hang, Text, *};

impl Inventory {
    /// Returns the Proxmox VE guest that a reference names by kind, installation and VMID.
    pub fn guest(&self, object: &ObjectRef) -> Option<&Guest> {
        self.installation(&object.key.namespace)?
            .guests
            .iter()
            .find(|guest| {
                guest.kind.as_str() == &*object.kind && *guest.id.to_string() == *object.key.name
            })
    }

    /// Whether Proxmox VE has the guest, storage or host that a reference names.
    pub fn has_of_proxmox(&self, object: &ObjectRef) -> bool {
        let Some(state) = self.installation(&object.key.namespace) else {
            return false;
        };
        let name = &object.key.name;
        match &*object.kind {
            "storage" => state.storages.iter().any(|storage| storage.name == *name),
            "pve-node" => state.nodes.iter().any(|node| node.name == *name),
            _ => self.guest(object).is_some(),
        }
    }

    /// Returns the number of endpoints whose last probe failed.
    pub fn silent_endpoints(&self) -> usize {
        let last = self.probes.iter().filter_map(|probe| probe.last());
        last.filter(|last| !matches!(last.outcome, ProbeOutcome::Open(_)))
            .count()
    }

    /// Returns every known namespace, including those known only from the objects in them.
    pub fn namespaces_in_use(&self) -> std::collections::BTreeSet<Text> {
        let named = self.namespaces.keys().map(|key| key.name.clone());
        let kinds = Kind::ALL.iter().filter(|kind| kind.resource().namespaced);
        let used = kinds
            .flat_map(|kind| self.keys_of(*kind))
            .map(|key| key.namespace);
        named.chain(used).collect()
    }

    /// Returns the pods with the given keys.
    pub fn pods_at<'a>(&'a self, keys: &'a [Key]) -> impl Iterator<Item = &'a Arc<Pod>> {
        keys.iter().filter_map(|key| self.pods.get(key))
    }

    /// Returns the virt-launcher pods of a VMI. They are found through its status or, until that
    /// lists them, by owner reference.
    pub fn launchers<'a>(&'a self, vmi: &'a Vmi) -> impl Iterator<Item = &'a Arc<Pod>> {
        self.pods
            .in_namespace(&vmi.meta.key.namespace)
            .filter(|pod| {
                let owner = pod.meta.controller();
                vmi.pods.contains(&pod.meta.uid)
                    || (vmi.pods.is_empty() && owner.is_some_and(|owner| owner.uid == vmi.meta.uid))
            })
    }

    /// Returns the launcher pod that a guest runs in now, as opposed to the target of a migration.
    pub(crate) fn guest_pod<'a>(&'a self, vmi: &'a Vmi) -> Option<&'a Arc<Pod>> {
        let mut pods = self.launchers(vmi);
        pods.find(|pod| !pod.is_finished() && pod.node.as_ref() == Some(&vmi.node))
    }

    /// Returns the sign that a guest hangs, if its logs were read for a change and show one.
    pub(crate) fn hang_of(&self, vmi: &Vmi) -> Option<Hang> {
        self.hangs.get(&vmi.meta.uid).copied()
    }

    /// Records which guests hang, by the UID of their VMI.
    pub(crate) fn set_hangs(&mut self, hangs: BTreeMap<Text, Hang>) {
        self.hangs = Arc::new(hangs);
    }

    /// Returns the VMI that a pod runs.
    pub fn vmi_of<'a>(&'a self, pod: &'a Pod) -> Option<&'a Arc<Vmi>> {
        let namespace = pod.meta.namespace();
        match pod.meta.labels.get("vm.kubevirt.io/name") {
            Some(name) => self.vmis.find(namespace, name),
            None => {
                let mut vmis = self.vmis.in_namespace(namespace);
                vmis.find(|vmi| vmi.pods.contains(&pod.meta.uid))
            }
        }
    }

    /// Returns the VMI that controls a launcher pod.
    pub(crate) fn vmi_controlling(&self, pod: &Pod) -> Option<&Arc<Vmi>> {
        let owner = pod.meta.controller();
        let owner = owner.filter(|owner| owner.kind == Kind::Vmi.as_str())?;
        self.vmis.find(pod.meta.namespace(), &owner.name)
    }

    /// Whether a pod runs a paused guest. A readiness gate keeps such a pod from being ready.
    pub(crate) fn hosts_paused_guest(&self, pod: &Pod) -> bool {
        pod.phase == "Running" && self.vmi_controlling(pod).is_some_and(|vmi| vmi.is_paused())
    }

    /// Returns the key of the VM that an object is or belongs to, as its VMI, one of its launcher
    /// pods or one of its migrations.
    pub(crate) fn vm_key_of(&self, object: &ObjectRef) -> Option<Key> {
        match Kind::parse(&object.kind)? {
            Kind::Vm | Kind::Vmi => Some(object.key.clone()),
            Kind::Migration => {
                let migration = self.migrations.get(&object.key)?;
                Some(Key::new(&object.key.namespace, &migration.vmi))
            }
            Kind::Pod => {
                let vmi = self.vmi_controlling(self.pods.get(&object.key)?)?;
                Some(vmi.meta.key.clone())
            }
            _ => None,
        }
    }

    /// Returns a pod's usage, if it was measured.
    pub fn usage_of(&self, pod: &Key) -> Option<&PodUsage> {
        self.recorder.usage();
        let found = self.pod_usage.binary_search_by(|row| row.pod.cmp(pod));
        found.ok().map(|at| &self.pod_usage[at])
    }

    /// Returns the pods that use a PVC.
    pub fn pods_of_claim(&self, claim: &Key) -> impl Iterator<Item = &Arc<Pod>> {
        self.recorder.namespace(&claim.namespace);
        self.pods_at(self.indexes.pods_by_claim.get(claim))
    }

    /// Pods on a node.
    pub fn pods_on(&self, node: &str) -> impl Iterator<Item = &Arc<Pod>> {
        self.pods_at(self.indexes.pods_by_node.get(node))
    }

    /// Pods that an object owns directly.
    pub fn pods_owned_by(&self, uid: &str) -> impl Iterator<Item = &Arc<Pod>> {
        self.pods_at(self.indexes.pods_by_owner.get(uid))
    }

    /// Returns the events about an object, oldest first. Events about an earlier object of the same
    /// name are excluded if both have a UID.
    pub fn events_about(&self, kind: &str, meta: &Meta) -> Vec<&Arc<Event>> {
        self.recorder.namespace(meta.namespace());
        let mut events: Vec<&Arc<Event>> = self
            .indexes
            .events_by_object
            .get(&(Text::from(kind), meta.key.clone()))
            .iter()
            .filter_map(|key| self.events.get(key))
            .filter(|event| event.concerns(kind, meta))
            .collect();
        events.sort_by(|a, b| (a.last, &a.meta.key).cmp(&(b.last, &b.meta.key)));
        events
    }

    /// Returns the top-level controller of an object, such as the Deployment of a ReplicaSet's pod.
    pub fn top_owner(&self, meta: &Meta) -> Option<ObjectRef> {
        let mut found: Option<ObjectRef> = None;
        let mut owner = meta.controller().cloned();
        // No real chain needs four steps; the limit keeps a cycle from hanging the console.
        for _ in 0..4 {
            // The ClusterVersion owns all of OpenShift, so it identifies nothing.
            let Some(parent) = owner.filter(|owner| owner.kind != "ClusterVersion") else {
                break;
            };
            let reference = beside(&meta.key, &parent);
            owner = self
                .object(&reference)
                .and_then(|object| object.meta().controller().cloned());
            found = Some(reference);
        }
        found
    }

    /// Returns a reference to the owner of an object in `namespace`.
    pub(crate) fn owner_reference(&self, owner: &Owner, namespace: &str) -> ObjectRef {
        let kind = self.kind_in_group(&owner.kind, group_of(&owner.api_version));
        let is_cluster_scoped = self.api_kind(&kind).is_some_and(|kind| !kind.namespaced);
        ObjectRef::new(
            &kind,
            if is_cluster_scoped { "" } else { namespace },
            &owner.name,
        )
    }

    /// Returns the workload whose template a pod was created from; any other object is returned
    /// unchanged. An operator's resource above the workload does not count, because it owns
    /// workloads of many kinds.
    pub fn workload_of(&self, object: &ObjectRef) -> ObjectRef {
        let controller_of = |object: &ObjectRef, kinds: &[&str]| {
            let found = self.object(object)?;
            let owner = found
                .meta()
                .controller()
                .filter(|owner| kinds.contains(&&*owner.kind))?;
            Some(beside(&object.key, owner))
        };
        let pod_controllers = [
            "ReplicaSet",
            "ReplicationController",
            "StatefulSet",
            "DaemonSet",
            "Job",
        ];
        match controller_of(object, &pod_controllers) {
            Some(controller) if &*object.kind == "Pod" => {
                controller_of(&controller, &["Deployment", "CronJob"]).unwrap_or(controller)
            }
            _ => object.clone(),
        }
    }

    /// Returns the applications that manage an object, according to their resource lists or else
    /// the object's tracking annotation or label.
    pub fn apps_managing(&self, kind: &str, meta: &Meta) -> Vec<&Arc<App>> {
        // Nearly every fault asks this, and must not depend on all else in Argo CD's namespace.
        self.recorder.apps();
        let (apps, _) = self.recorder.capture(|| self.search_apps(kind, meta));
        apps
    }

    /// Returns the record of each Argo CD. `insight::installation` adds what the objects show.
    pub(crate) fn installations(&self) -> &installation::Installations {
        &self.installations
    }

    pub(crate) fn set_installations(&mut self, all: installation::Installations) {
        if *self.installations != all {
            self.installations = Arc::new(all);
            self.changes.record_global();
        }
    }

    /// Returns all Applications, without depending on anything else in their namespaces.
    pub(crate) fn all_apps(&self) -> Vec<&Arc<App>> {
        self.recorder.apps();
        let (apps, _) = self.recorder.capture(|| self.apps.iter().collect());
        apps
    }

    fn search_apps(&self, kind: &str, meta: &Meta) -> Vec<&Arc<App>> {
        // An application's own key may include the name of its Argo CD instance.
        let object_key = Key::new(namespace_there(&meta.key), &meta.key.name);
        // Argo CD lists the kind and its group separately.
        let (plain, group) = kind.split_once('.').unwrap_or((kind, ""));
        let listed = self
            .indexes
            .apps_by_object
            .get(&(Text::from(plain), object_key));
        let mut apps: Vec<&Arc<App>> = listed.iter().filter_map(|key| self.apps.get(key)).collect();
        let is_object = |resource: &AppResource| {
            (&*resource.kind, &resource.name) == (plain, meta.name())
                && match group {
                    "" => kind_name(plain, &resource.group) == plain,
                    group => resource.group == group,
                }
        };
        apps.retain(|app| app.resources.iter().any(is_object));
        // Sort the first instance first, because the others may belong to another cluster.
        apps.sort_by_key(|app| app.namespace_there() != &**app.meta.namespace());
        if apps.is_empty()
            && let Some(tracked) = meta.tracking_app()
        {
            // An application outside the install namespace is tracked as `namespace_name`.
            apps.extend(self.apps.iter().filter(|app| {
                let key = &app.meta.key;
                *key.name == *tracked
                    || tracked.split_once('_') == Some((app.namespace_there(), &key.name))
            }));
        }
        apps
    }

    /// Returns the number of self-heal syncs of an application's current revision: the larger of
    /// the counts from its operation and from its events. Events remain after an operation has been
    /// replaced.
    pub fn self_heals(&self, app: &App) -> i64 {
        let from_events: i64 = self
            .self_heal_events(app)
            .iter()
            .map(|event| i64::from(event.count.max(1)))
            .sum();
        app.self_heals().max(from_events)
    }

    /// Returns the completion events of self-heal syncs of the current revision, oldest first. Such
    /// a sync is partial and automatic, so at most as many are returned as automatic syncs were
    /// started.
    pub fn self_heal_events(&self, app: &App) -> Vec<&Arc<Event>> {
        let mut meta = app.meta.clone();
        meta.key.namespace = app.namespace_there().into();
        let events = self.events_about("Application", &meta);
        let of_revision = |event: &&Arc<Event>, reason: &str, start: &str| {
            *event.reason == *reason
                && event.message.starts_with(start)
                && !app.revision.is_empty()
                && event.message.contains(&*app.revision)
        };
        let started = events
            .iter()
            .filter(|event| of_revision(event, "OperationStarted", "Initiated automated sync"))
            .count();
        let ended: Vec<_> = events
            .iter()
            .filter(|event| of_revision(event, "OperationCompleted", "Partial sync operation"))
            .copied()
            .collect();
        let first = ended.len().saturating_sub(started);
        ended.into_iter().skip(first).collect()
    }

    /// Returns the application that manages an object or its top-level controller.
    pub fn app_above(&self, kind: &str, meta: &Meta) -> Option<&Arc<App>> {
        if let Some(app) = self.apps_managing(kind, meta).first() {
            return Some(app);
        }
        let top = self.top_owner(meta)?;
        let object = self.object(&top)?;
        self.apps_managing(&top.kind, object.meta())
            .first()
            .copied()
    }

    /// Returns the default StorageClass: the newest one marked as default.
    pub fn default_class(&self) -> Option<&Arc<StorageClass>> {
        self.classes
            .iter()
            .filter(|class| class.is_default())
            .max_by_key(|class| class.meta.created.time())
    }
}

/// Refers to an owner in an object's namespace. It shares their strings, which tables compare faster.
fn beside(object: &Key, owner: &Owner) -> ObjectRef {
    let namespace = object.namespace.clone();
    let name = owner.name.clone();
    ObjectRef::at(owner.kind.clone(), &Key { namespace, name })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::inventory::{ObjectChange, Update};

    fn event(nth: i64, reason: &str, message: &str) -> ObjectChange {
        let mut event = Event {
            about_kind: "Application".into(),
            about: Key::new("argocd", "web"),
            reason: reason.into(),
            message: message.into(),
            last: Time::from_second(nth).ok(),
            count: 1,
            ..Event::default()
        };
        event.meta.key = Key::new("argocd", &format!("web.{nth}"));
        ObjectChange::Put(Object::Event(event.into()))
    }

    #[test]
    fn self_heals_are_counted_from_events_without_an_operation() {
        let mut inventory = Inventory::new();
        let mut app = App {
            revision: "abc".into(),
            ..App::default()
        };
        app.meta.key = Key::new("argocd", "web");
        assert_eq!(inventory.self_heals(&app), 0);
        let mut events = Vec::new();
        for round in 0..4 {
            let started = "Initiated automated sync to 'abc'";
            events.push(event(10 * round, "OperationStarted", started));
            let ended = "Partial sync operation to abc succeeded";
            events.push(event(10 * round + 1, "OperationCompleted", ended));
        }
        // Another revision and a full manual sync do not count.
        events.push(event(
            90,
            "OperationCompleted",
            "Partial sync operation to xyz succeeded",
        ));
        events.push(event(
            91,
            "OperationCompleted",
            "Sync operation to abc succeeded",
        ));
        inventory.apply(Update::Changes(events));
        assert_eq!(inventory.self_heals(&app), 4);
        // The same application, read from an additional instance.
        app.meta.key = Key::new("argocd@second", "web");
        assert_eq!(inventory.self_heals(&app), 4);
    }

    #[test]
    fn an_app_does_not_manage_a_kind_of_the_same_name_in_another_group() {
        let meta = Meta {
            key: Key::new("shop", "web"),
            ..Meta::default()
        };
        let managed_kinds = |group: &str| {
            let resource = AppResource {
                group: group.into(),
                kind: "Service".into(),
                namespace: "shop".into(),
                name: "web".into(),
                ..AppResource::default()
            };
            let app = App {
                resources: [resource].into_iter().collect(),
                ..App::default()
            };
            let mut inventory = Inventory::new();
            inventory.put(Object::App(app.into()));
            ["Service", "Service.serving.knative.dev"]
                .map(|kind| !inventory.apps_managing(kind, &meta).is_empty())
        };
        assert_eq!(managed_kinds(""), [true, false]);
        assert_eq!(managed_kinds("serving.knative.dev"), [false, true]);
    }

    #[test]
    fn an_app_of_an_additional_instance_is_tracked_by_namespace_and_name() {
        let mut app = App::default();
        app.meta.key = Key::new("team@second", "web");
        let mut inventory = Inventory::new();
        inventory.put(Object::App(app.into()));
        let key = "argocd.argoproj.io/tracking-id";
        let id = "team_web:/Service:shop/web";
        let meta = Meta {
            key: Key::new("shop", "web"),
            annotations: Labels::new(vec![(key.into(), id.into())]),
            ..Meta::default()
        };
        assert_eq!(inventory.apps_managing("Service", &meta).len(), 1);
    }
}
