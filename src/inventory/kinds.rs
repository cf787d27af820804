//! Queries about kinds: which exist, which are fully loaded, and which could not be read.

use std::sync::Arc;

use super::{Inventory, SourceId, Table, sealing_keys::SEALING_KEYS};
use crate::domain::{
    ApiKind, CompactSort, Custom, Freshness, Kind, KindStatus, ObjectRef, ReadState, Text,
    UNDISCOVERED_KINDS, group_of, known_kind,
};

impl Inventory {
    /// Whether all objects of a kind are known, so that an absent one does not exist.
    pub(crate) fn is_listed(&self, kind: &str) -> bool {
        match Kind::parse(kind) {
            Some(kind) => self.freshness(kind).is_complete(),
            None => match self.kinds.get(kind) {
                Some(status) => status.state == ReadState::Listed,
                None if self.is_dump() => self.custom(kind).is_some_and(|table| {
                    table.iter().any(|one| !self.is_described(&one.reference()))
                }),
                None => false,
            },
        }
    }

    /// Returns the ClusterServiceVersion of which an unlisted one may be a copy. OLM puts copies into
    /// every namespace that an operator watches, and they are not read.
    pub(crate) fn original_csv(&self, object: &ObjectRef) -> Option<ObjectRef> {
        let all = self.custom(&object.kind).filter(|all| {
            object.kind == "ClusterServiceVersion" && all.get(&object.key).is_none()
        })?;
        Some(
            all.iter()
                .find(|csv| csv.meta.key.name == object.key.name)?
                .reference(),
        )
    }

    /// Whether a kind is outside [`Kind::ALL`] and, as far as known, belongs to an operator rather
    /// than to Kubernetes.
    pub(crate) fn is_operator_kind(&self, kind: &str) -> bool {
        let discovered = self
            .kinds
            .get(kind)
            .map(|status| status.kind.group.as_str());
        let object = self.custom(kind).and_then(Table::example);
        let group = discovered.or_else(|| Some(group_of(&object?.api_version)));
        Kind::parse(kind).is_none()
            && group.is_none_or(|group| group.contains('.') && !group.ends_with(".k8s.io"))
    }

    /// The kinds that the server has and that were not read, or only in part, each with the reason.
    pub(crate) fn unread_kinds(&self) -> Vec<(Text, String)> {
        let unread = |kind: &Kind| Some((kind.as_str().into(), self.incomplete_reason(*kind)?));
        let others = self
            .kinds
            .iter()
            .filter_map(|(name, status)| Some((name.clone(), status.state.incomplete_reason()?)));
        let keys = self
            .key_lists()
            .filter_map(|list| Some((SEALING_KEYS.into(), list.why_not_read()?)));
        let watched = Kind::ALL.iter().filter_map(unread);
        watched.chain(others).chain(keys).collect()
    }

    /// Why a kind could not be read completely. `None` also while it is loading, and if the server
    /// does not have it.
    pub(crate) fn read_failure(&self, kind: &str) -> Option<String> {
        if let Some(kind) = Kind::parse(kind) {
            return match self.freshness(kind) {
                Freshness::Waiting | Freshness::Loading(..) => None,
                _ => self.incomplete_reason(kind),
            };
        }
        let status = self
            .kinds
            .get(kind)
            .or_else(|| self.kinds.get(UNDISCOVERED_KINDS))?;
        match &status.state {
            ReadState::Loading => None,
            state => state.incomplete_reason(),
        }
    }

    /// The objects of all kinds that have no struct of their own.
    pub(crate) fn custom_objects(&self) -> impl Iterator<Item = &Arc<Custom>> {
        self.customs.values().flat_map(|table| table.iter())
    }

    /// Like `custom_objects`, but for one namespace.
    pub(crate) fn custom_objects_in<'a>(
        &'a self,
        namespace: &'a str,
    ) -> impl Iterator<Item = &'a Arc<Custom>> {
        self.customs
            .values()
            .flat_map(|table| table.in_namespace(namespace))
    }

    /// Returns the discovered kinds and their read states.
    pub(crate) fn discovered_kinds(&self) -> impl Iterator<Item = (ApiKind, ReadState)> {
        self.kinds
            .values()
            .map(|status| (status.kind.clone(), status.state.clone()))
    }

    /// Describes the kind with this name, if discovery found it or it is in [`Kind::ALL`].
    pub(crate) fn api_kind(&self, name: &str) -> Option<ApiKind> {
        let discovered = self.kinds.get(name).map(|status| status.kind.clone());
        discovered.or_else(|| Kind::parse(name).map(ApiKind::of))
    }

    /// Whether discovery has shown that the cluster does not serve a kind, and so has no such object.
    pub(crate) fn lacks_kind(&self, kind: &str, group: &str) -> bool {
        let mut is_discovered = false;
        for known in self.kinds.values().map(|status| &status.kind) {
            is_discovered |= known.kind == Kind::Pod.as_str();
            if known.group == group
                && (known.kind == kind || ApiKind::names_stale_group(&known.name))
            {
                return false;
            }
        }
        is_discovered
    }

    /// Whether a kind outside [`Kind::ALL`] has no namespaces, by discovery or else by its objects.
    pub(crate) fn has_cluster_scoped(&self, kind: &str) -> bool {
        match self.api_kind(kind) {
            Some(known) => !known.namespaced,
            None => self.custom(kind).is_some_and(Table::is_cluster_scoped),
        }
    }

    /// Returns the inventory's name for a kind of a group, as an owner reference or Argo CD gives it.
    pub(crate) fn kind_in_group(&self, kind: &Text, group: &str) -> Text {
        let qualified = format!("{kind}.{group}");
        if self.kinds.contains_key(qualified.as_str()) || self.custom(&qualified).is_some() {
            qualified.as_str().into()
        } else {
            kind.clone()
        }
    }

    /// Returns the kind that the CRD with this name defines.
    pub(crate) fn kind_of_crd(&self, crd: &str) -> Option<ApiKind> {
        let discovered = self.discovered_kinds().map(|(kind, _)| kind);
        let mut kinds = discovered.chain(Kind::ALL.iter().map(|kind| ApiKind::of(*kind)));
        kinds.find(|kind| kind.plural_group() == crd)
    }

    /// Returns the known objects of the kind with this name.
    pub(crate) fn objects_of_kind(&self, name: &str) -> Vec<ObjectRef> {
        let keys = match (Kind::parse(name), self.custom(name)) {
            (Some(kind), _) => self.keys_of(kind),
            (None, Some(table)) => table.keys().cloned().collect(),
            (None, None) => Vec::new(),
        };
        keys.iter().map(|key| ObjectRef::at(name, key)).collect()
    }

    /// Describes the kinds of the custom objects without discovery.
    pub(crate) fn stored_kinds(&self) -> impl Iterator<Item = ApiKind> {
        self.customs.iter().filter_map(|(name, table)| {
            Some(ApiKind::guessed(
                name,
                group_of(&table.example()?.api_version),
            ))
        })
    }

    /// Returns the names of the kinds that `query` may refer to, most likely first.
    pub(crate) fn kinds_matching(&self, query: &str) -> Vec<Text> {
        let core = Kind::ALL.iter().map(|kind| ApiKind::of(*kind));
        let discovered = self.discovered_kinds().map(|(kind, _)| kind);
        let mut others: Vec<Text> = core
            .chain(discovered)
            .chain(self.stored_kinds())
            .filter(|kind| kind.matches_name(query))
            .map(|kind| kind.name)
            .collect();
        others.compact_sort_by_key(|name| name.contains('.'));
        let mut names = Vec::new();
        for name in known_kind(query).into_iter().chain(others) {
            if !names.contains(&name) {
                names.push(name);
            }
        }
        // `service/x` never means a Knative Service.
        let first = names.first().and_then(|name| Kind::parse(name));
        if first.is_some_and(|kind| kind.resource().builtin) {
            names.truncate(1);
        }
        names
    }

    /// Whether a source has begun to report the kinds of a cluster.
    pub(crate) fn has_discovered_kinds(&self) -> bool {
        !self.kinds.is_empty()
    }

    pub(crate) fn put_kind(&mut self, status: impl Into<Arc<KindStatus>>) {
        let status = status.into();
        if self.kinds.get(&status.kind.name) != Some(&status) {
            Arc::make_mut(&mut self.kinds).insert(status.kind.name.clone(), status);
            self.record_kind_change();
        }
    }

    pub(super) fn remove_kind(&mut self, name: &str) {
        if Arc::make_mut(&mut self.kinds).remove(name).is_some() {
            self.record_kind_change();
        }
    }

    /// Asking for a kind is not recorded, so every result may depend on it.
    fn record_kind_change(&mut self) {
        self.changes.record_in(&Text::new());
        self.changes.record_kind(None);
        self.changes.record_global();
    }

    /// Whether the objects come from files.
    pub(crate) fn is_dump(&self) -> bool {
        self.sources.contains_key(&SourceId::Dump)
    }

    /// Whether the objects are manifests that were never applied, and so have no state to diagnose.
    pub(crate) const fn is_unapplied(&self) -> bool {
        self.unapplied
    }

    /// Records that the objects are manifests that were never applied.
    pub(crate) const fn mark_unapplied(&mut self) {
        self.unapplied = true;
    }

    fn incomplete_reason(&self, kind: Kind) -> Option<String> {
        Some(match self.freshness(kind) {
            Freshness::Live(_) | Freshness::NotInstalled => return None,
            // A dump does not record which kinds its server had.
            Freshness::NotConfigured if self.is_dump() || !self.has_cluster() => return None,
            Freshness::NotConfigured => "not watched: it may hold secrets".into(),
            Freshness::Waiting | Freshness::Loading(..) => "still loading".into(),
            Freshness::Forbidden(denial) => format!("forbidden: cannot list {}", denial.resource),
            Freshness::Partial(namespaces, _) => {
                format!("forbidden outside {}", namespaces.join(", "))
            }
            Freshness::Stale { why: reason, .. } | Freshness::Unreachable { why: reason, .. } => {
                format!("failed: {reason}")
            }
        })
    }
}
