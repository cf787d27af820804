//! Gives rules access to the graph, the logs and the time.

use std::sync::Arc;

use crate::{
    domain::{
        ContainerState, ContainerStatus, HasMeta, Key, Kind, LogKey, Lookup, Pod, Service, Text,
        Time,
    },
    insight::{
        diagnosis::{
            engine::context::Context,
            logs::{digest::Digest, mentions::MentionsOf},
        },
        graph::{Graph, NamespaceIndex},
    },
    inventory::Table,
};

impl<'a> Context<'a> {
    /// Whether less than `seconds` have elapsed since a time.
    pub(crate) fn is_newer_than(&self, since: Time, seconds: i64) -> bool {
        let age = self.input.now.duration_since(since).as_secs();
        self.inputs.borrow_mut().add_threshold(age, seconds);
        age < seconds
    }

    /// Whether more than `seconds` have elapsed since a time.
    pub(crate) fn is_older_than(&self, since: Time, seconds: i64) -> bool {
        !self.is_newer_than(since, seconds.saturating_add(1))
    }

    /// Returns the seconds elapsed since a time, for a message. Comparing with
    /// [`Self::is_newer_than`] or [`Self::is_older_than`] lets a result be cached for longer.
    pub(crate) fn age(&self, since: Time) -> i64 {
        let age = self.input.now.duration_since(since).as_secs();
        self.inputs.borrow_mut().add_age(age);
        age
    }

    /// Returns the relations between the objects.
    pub(crate) fn graph(&self) -> Graph<'a> {
        Graph::sharing(self.inventory(), &self.memo.graph)
    }

    /// Returns the index of a namespace.
    pub(crate) fn index(&self, namespace: &str) -> Arc<NamespaceIndex> {
        self.graph().namespace(namespace)
    }

    /// Returns the Service that has this IP address.
    pub(crate) fn service_at(&self, address: &str) -> Option<Arc<Service>> {
        self.graph().service_at(address)
    }

    /// Returns the digest of a log, if the log was fetched.
    pub(crate) fn digest(&self, key: &LogKey) -> Option<Arc<Digest>> {
        self.memo.digest(&self.input, key)
    }

    /// Looks a name up in the error lines of all fetched logs.
    pub(crate) fn mentions<'n>(&self, name: &'n str) -> MentionsOf<'n> {
        self.inputs.borrow_mut().add_mention(name);
        self.memo.mentions(&self.input).of(name)
    }

    /// Requests the current log of a container that has started, unless it was fetched already.
    pub(crate) fn request_log(&mut self, pod: &Pod, container: &Text) {
        let key = LogKey::of(&pod.meta.key, container, false);
        let has_run = |status: &ContainerStatus| {
            status.last.is_some() || !matches!(status.state, ContainerState::Waiting { .. })
        };
        if self.input.logs.at(&key).is_none() && pod.status_of(container).is_some_and(has_run) {
            self.wanted.push(key);
        }
    }

    /// Looks an object up in the table of its kind. If that is not known, records an unknown check.
    pub(crate) fn look_up<'t, T: HasMeta>(
        &mut self,
        kind: Kind,
        table: &'t Table<T>,
        key: &Key,
    ) -> Lookup<&'t Arc<T>> {
        let found = self.inventory().look_up(kind, table, key);
        if let Lookup::NotRead(reason) = &found {
            self.not_read(kind, reason);
        }
        found
    }

    /// Whether all objects of a kind are known in a namespace, or with an empty name in the cluster.
    /// If not, records an unknown check: no rule may then say that there is none.
    pub(crate) fn is_read(&mut self, kind: Kind, namespace: &str) -> bool {
        let reason = self.inventory().why_not_read(kind, namespace);
        if let Some(reason) = &reason {
            self.not_read(kind, reason);
        }
        reason.is_none()
    }

    fn not_read(&mut self, kind: Kind, reason: &str) {
        let other = if self.inventory().is_only_described(kind) {
            "other "
        } else {
            ""
        };
        self.unknown(
            format!("{other}{} were not checked", kind.plural_group()),
            reason,
        );
    }

    /// Whether the objects come from a dump, which may contain only some namespaces.
    pub(crate) fn is_dump(&self) -> bool {
        self.inventory().is_dump()
    }
}
