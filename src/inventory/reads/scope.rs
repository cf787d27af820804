//! Tells where a kind was read, so that an object that is missing there is known not to exist.

use std::sync::Arc;

use super::{Backend, Part};
use crate::{
    domain::{ApiKind, Freshness, HasMeta, Key, Kind, Lookup, ObjectRef, Text, is_proxmox_kind},
    inventory::{Inventory, SourceId, SourceState, Table},
};

/// Why nothing of Kubernetes is read if Proxmox VE is used alone.
pub(crate) const NO_CLUSTER: &str = "no kubeconfig found, so Kubernetes is not read";

impl Inventory {
    /// Whether there is a cluster, live or in a dump. Proxmox VE is also read without one.
    pub(crate) fn has_cluster(&self) -> bool {
        let is_configured = |kind: &Kind| *self.freshness(*kind) != Freshness::NotConfigured;
        is_configured(&Kind::Pod)
            || self.is_dump() && (self.proxmox.is_empty() || Kind::ALL.iter().any(is_configured))
    }

    /// Returns why the live sources may have objects of a kind that the inventory lacks, apart from
    /// a Kubernetes permission. For the kinds of Proxmox VE, `place` may name an installation.
    pub(crate) fn why_incomplete(&self, kind: &str, place: Option<&str>) -> Option<String> {
        let is_proxmox = is_proxmox_kind(kind);
        let is_app = kind == Kind::App.as_str();
        let is_selected = |name: &Text| is_proxmox && place.is_none_or(|place| name == place);
        let record = self.read_record();
        let mut entries = record.unanswered.iter();
        let entry = entries.find(|entry| match (&entry.backend, &entry.part) {
            (Backend::Kubernetes, Part::Kind(name)) => {
                name == kind
                    || ApiKind::names_stale_group(name)
                        && !is_proxmox
                        && self.api_kind(kind).is_none()
            }
            (Backend::Kubernetes, Part::All) => !is_proxmox,
            (Backend::Kubernetes, Part::Details) => !is_proxmox && !self.is_listed(kind),
            (Backend::Argo(_), _) => is_app,
            (Backend::Proxmox(name), Part::All) => is_selected(name),
            (Backend::Proxmox(_) | Backend::Monitoring(_), _) => false,
        });
        if let Some(entry) = entry {
            return Some(entry.describe());
        }
        // These servers silently leave out of a list what the account may not see.
        let hidden = self
            .sources
            .iter()
            .find_map(|(id, status)| match (id, &status.state) {
                (SourceId::Argo(name), SourceState::Limited { why, .. }) if is_app => {
                    Some(format!("{}: {why}", Backend::Argo(name.clone())))
                }
                (SourceId::Proxmox(name), _) if is_selected(name) => self.why_hidden(name, kind),
                _ => None,
            });
        let needs_cluster = !is_proxmox && !self.has_cluster();
        hidden.or_else(|| needs_cluster.then(|| NO_CLUSTER.into()))
    }

    /// Names the missing privilege that hides objects of a kind in a Proxmox VE installation.
    fn why_hidden(&self, installation: &Text, kind: &str) -> Option<String> {
        let privilege = match kind {
            "lxc" | "qemu" => "VM.Audit",
            "storage" => "Datastore.Audit",
            _ => return None,
        };
        let mut all = self.proxmox.get(installation)?.missing.iter();
        let path = &all.find(|missing| missing.privilege == privilege)?.path;
        let backend = Backend::Proxmox(installation.clone());
        Some(format!("{backend}: no {privilege} on {path}"))
    }

    /// Looks an object up in the table of its kind.
    pub(crate) fn look_up<'a, T: HasMeta>(
        &self,
        kind: Kind,
        table: &'a Table<T>,
        key: &Key,
    ) -> Lookup<&'a Arc<T>> {
        if let Some(object) = table.get(key) {
            return Lookup::Found(object);
        }
        self.why_not_read(kind, &key.namespace)
            .map_or(Lookup::Absent, Lookup::NotRead)
    }

    /// Whether an object of any kind exists.
    pub(crate) fn exists(&self, object: &ObjectRef) -> Lookup<()> {
        if let Some(answer) = self.checked.get(object) {
            return answer.clone();
        }
        let namespace = &object.key.namespace;
        match Kind::parse(&object.kind) {
            _ if self.object(object).is_some() => Lookup::Found(()),
            Some(Kind::ConfigMap) => self.config_data(&object.key).map(drop),
            Some(Kind::Secret) => self.secret_data(&object.key).map(drop),
            Some(kind) => self
                .why_not_read(kind, namespace)
                .map_or(Lookup::Absent, Lookup::NotRead),
            None => self.list_of(&object.kind, namespace).and_then(|list| {
                if list.iter().any(|listed| listed.meta.key == object.key) {
                    Lookup::Found(())
                } else {
                    Lookup::Absent
                }
            }),
        }
    }

    /// Returns why the objects of a kind in a namespace are not all known, or `None` if they are.
    /// The empty namespace stands for the whole cluster.
    pub(crate) fn why_not_read(&self, kind: Kind, namespace: &str) -> Option<Text> {
        let limit = self.readable_in.get(&kind);
        if let Some(read) = limit.filter(|read| !read.iter().any(|name| name == namespace)) {
            return Some(format!("forbidden outside {}", read.join(", ")).into());
        }
        let reason = match self.freshness(kind) {
            Freshness::Live(_) if self.is_dump() && !self.dump_covers(kind, namespace) => {
                format!("not collected in {namespace}")
            }
            Freshness::Live(_) | Freshness::Stale { .. } | Freshness::Partial(..) => return None,
            Freshness::Forbidden(denial) => {
                format!("forbidden: cannot {} {}", denial.verb, denial.resource)
            }
            _ if self.is_only_described(kind) => "describe output is not a complete list".into(),
            Freshness::NotConfigured => "not collected".into(),
            _ => "they could not be read".into(),
        };
        Some(reason.into())
    }

    /// A dump does not say which namespaces it was taken from, so its objects must show that.
    fn dump_covers(&self, kind: Kind, namespace: &str) -> bool {
        match kind {
            // Every namespace has the ConfigMap `kube-root-ca.crt`.
            Kind::ConfigMap => self.config_maps.in_namespace(namespace).next().is_some(),
            // Collectors leave Secrets out, and may keep their empty list.
            Kind::Secret => !self.secrets.is_empty() && self.may_cover(namespace),
            _ => self.may_cover(namespace),
        }
    }

    /// Whether complete lists include a namespace. Those of a dump do if it has objects from there,
    /// or shows that there is no such namespace.
    pub(in crate::inventory) fn may_cover(&self, namespace: &str) -> bool {
        fn has<T: HasMeta>(table: &Table<T>, namespace: &str) -> bool {
            table.in_namespace(namespace).next().is_some()
        }
        let has_namespace = |name| self.namespaces.find("", name).is_some();
        let is_whole_cluster = has_namespace("default") && has_namespace("kube-system");
        !self.is_dump()
            || namespace.is_empty()
            || (is_whole_cluster && !has_namespace(namespace))
            || has(&self.pods, namespace)
            || has(&self.services, namespace)
            || has(&self.claims, namespace)
            || has(&self.deployments, namespace)
            || has(&self.stateful_sets, namespace)
            || has(&self.ingresses, namespace)
            || has(&self.vms, namespace)
            || has(&self.jobs, namespace)
            || has(&self.config_maps, namespace)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{
        domain::{Denial, Time},
        inventory::Update,
    };

    #[test]
    fn an_object_is_absent_only_where_its_kind_was_read() {
        let mut inventory = Inventory::new();
        let stale = Freshness::Stale {
            since: Time::UNIX_EPOCH,
            why: "timed out".into(),
            retry: None,
        };
        for (freshness, expected) in [
            (Freshness::Loading(1, None), [false, false]),
            (
                Freshness::Partial(vec!["own".into()], Denial::default()),
                [true, false],
            ),
            (stale.clone(), [true, false]),
            (Freshness::Live(Time::UNIX_EPOCH), [true, true]),
            (stale, [true, true]),
            (Freshness::Forbidden(Denial::default()), [false, false]),
        ] {
            inventory.apply(Update::Freshness(Kind::Claim, freshness.clone()));
            let is_absent = |namespace| {
                inventory
                    .exists(&Kind::Claim.at(&Key::new(namespace, "data")))
                    .is_absent()
            };
            assert_eq!(["own", "other"].map(is_absent), expected, "{freshness:?}");
        }
    }
}
