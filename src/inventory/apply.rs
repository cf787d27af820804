//! Applies updates to the inventory.

use std::{collections::BTreeSet, sync::Arc};

use super::{
    Inventory, ObjectChange, Update,
    change_detection::{UpdateEffect, effect_of},
};
use crate::domain::*;

impl Inventory {
    /// Applies an update from a source.
    pub fn apply(&mut self, update: Update) {
        match effect_of(self, &update) {
            UpdateEffect::None => {}
            UpdateEffect::Repeats => {
                self.version += 1;
                self.repeats += 1;
            }
            UpdateEffect::Usage => self.version += 1,
            effect @ (UpdateEffect::SameCrash | UpdateEffect::Facts) => {
                self.same_crashes += u64::from(effect == UpdateEffect::SameCrash);
                self.version += 1;
                self.facts += 1;
            }
        }
        match update {
            Update::Source(id, status) => {
                Arc::make_mut(&mut self.sources).insert(id, status);
            }
            Update::Identity(identity) => self.identity = Arc::new(identity),
            Update::Freshness(kind, freshness) => self.set_freshness(kind, freshness),
            Update::Changes(changes) => changes.into_iter().for_each(|change| self.change(change)),
            Update::Listed {
                kind,
                namespace,
                keys,
            } => self.keep_listed(kind, namespace.as_deref(), keys),
            Update::AppsListed { instance, keys } => self.keep_apps(&instance, keys),
            // Table rows are not needed once the pods themselves have loaded.
            Update::PodRows(_) if self.freshness(Kind::Pod).is_complete() => {}
            Update::PodRows(rows) => self.pod_rows = Arc::new(rows),
            Update::NodeUsage(usage) => {
                self.node_usage = Arc::new(
                    usage
                        .into_iter()
                        .map(|row| (row.node.clone(), row))
                        .collect(),
                );
            }
            Update::PodUsage(usage) => self.pod_usage = Arc::new(self.usage_by_pod(usage)),
            Update::NodeFill { node, mut volumes } => {
                volumes.retain(|usage| !self.usage_log.is_outdated(usage));
                Arc::make_mut(&mut self.measured_nodes).insert(node);
                let volume_usage = Arc::make_mut(&mut self.volume_usage);
                volume_usage.extend(volumes.into_iter().map(|row| (row.claim.clone(), row)));
            }
            Update::Proxmox(name, state) => {
                Arc::make_mut(&mut self.proxmox).insert(name, state);
            }
            Update::Probes(probes) => self.probes = Arc::new(probes),
            Update::Installations(all) => self.set_installations(all),
            Update::ArgoCliElsewhere(is_elsewhere) => self.is_argocd_cli_elsewhere = is_elsewhere,
            Update::SealingKeys(list) => self.put_key_list(list),
            Update::Timeout(reason) => self.mark_timeout(&reason),
        }
    }

    /// Sorts usage rows and makes them share the pods' keys, so that each name is stored once.
    fn usage_by_pod(&self, mut usage: Vec<PodUsage>) -> Vec<PodUsage> {
        usage.sort_unstable_by(|a, b| a.pod.cmp(&b.pod));
        let mut keys = self.pods.keys().peekable();
        for row in &mut usage {
            while keys.next_if(|key| **key < row.pod).is_some() {}
            if let Some(key) = keys.next_if(|key| **key == row.pod) {
                row.pod.clone_from(key);
            }
        }
        usage.shrink_to_fit();
        usage
    }

    fn set_freshness(&mut self, kind: Kind, freshness: Freshness) {
        if kind == Kind::Pod && freshness.is_complete() {
            self.pod_rows = Arc::default();
        }
        if std::mem::discriminant(self.freshness(kind)) != std::mem::discriminant(&freshness) {
            self.changes.record_global();
        }
        match &freshness {
            Freshness::Partial(namespaces, _)
                if self.readable_in.get(&kind) != Some(namespaces) =>
            {
                Arc::make_mut(&mut self.readable_in).insert(kind, namespaces.clone());
                self.changes.record_global();
            }
            Freshness::Live(_) | Freshness::Forbidden(_)
                if self.readable_in.contains_key(&kind) =>
            {
                Arc::make_mut(&mut self.readable_in).remove(&kind);
            }
            _ => {}
        }
        Arc::make_mut(&mut self.freshness).insert(kind, freshness);
    }

    fn change(&mut self, change: ObjectChange) {
        match change {
            ObjectChange::Put(object) => self.put(object),
            ObjectChange::Gone(Kind::App, key) => self.remove_app_object(&key),
            ObjectChange::Gone(Kind::Volume, key) => {
                self.remember_volume(&key);
                self.remove(Kind::Volume, &key);
            }
            ObjectChange::Gone(kind, key) => self.remove(kind, &key),
            ObjectChange::PutKind(status) => self.put_kind(status),
            ObjectChange::GoneKind(name) => self.remove_kind(&name),
            ObjectChange::GoneCustom(kind, key) => {
                if let Some(table) = self.customs.get_mut(&kind) {
                    table.remove(&key);
                    self.changes.record_in(&key.namespace);
                    self.changes.record_kind(None);
                }
            }
        }
    }

    /// Inserts or replaces an object.
    pub fn put(&mut self, object: Object) {
        if !self.is_repeat(&object) && !self.is_same_crash(&object) {
            self.changes.record_object(&object);
        }
        match object {
            Object::Pod(pod) => {
                let old = self.pods.put(pod.clone());
                self.indexes.replace_pod(old.as_deref(), &pod);
            }
            Object::Event(event) => {
                if let Some(old) = self.events.put(event.clone()) {
                    self.indexes.event(&old, false);
                }
                self.indexes.event(&event, true);
            }
            Object::Claim(claim) => {
                if let Some(old) = self.claims.put(claim.clone()) {
                    self.indexes.claim(&old, false);
                    self.claim_changed(&old, Some(&claim));
                }
                self.indexes.claim(&claim, true);
            }
            Object::App(app) => self.put_app(app),
            Object::Vmi(vmi) => {
                if let Some(old) = self.vmis.put(vmi.clone()) {
                    self.indexes.vmi(&old, false);
                }
                self.indexes.vmi(&vmi, true);
            }
            other => self.put_plain(other),
        }
    }

    pub(super) fn remove(&mut self, kind: Kind, key: &Key) {
        let old = self.take(kind, key);
        if let Some(old) = &old {
            self.changes.record_object(old);
        }
        match old {
            Some(Object::Pod(old)) => self.indexes.remove_pod(&old),
            Some(Object::Event(old)) => self.indexes.event(&old, false),
            Some(Object::Claim(old)) => {
                self.indexes.claim(&old, false);
                self.claim_changed(&old, None);
            }
            Some(Object::App(old)) => {
                self.indexes.app(&old, false);
                self.changes.apps += 1;
            }
            Some(Object::Vmi(old)) => self.indexes.vmi(&old, false),
            _ => {}
        }
    }

    fn keep_listed(&mut self, kind: Kind, namespace: Option<&str>, keys: Vec<Key>) {
        let listed: BTreeSet<Key> = keys.into_iter().collect();
        let deleted: Vec<Key> = self
            .keys_of(kind)
            .into_iter()
            .filter(|key| {
                namespace.is_none_or(|namespace| namespace_there(key) == namespace)
                    && !listed.contains(key)
                    && (kind != Kind::App || self.is_unlisted_object(key, &listed))
            })
            .collect();
        for key in deleted {
            self.remove(kind, &key);
        }
    }
}
