//! The path of a Secret: key, store or issuer → writer → Secret → users.
//!
//! A *writer* is a SealedSecret, an ExternalSecret or a Certificate. Its *source* is a store or an
//! issuer, which has a provider and may need Secrets of its own, so one path can lead into another. The diagnosis walks
//! the path backwards, and the gate and the check of a push walk it forwards. No value of a Secret
//! is read.

mod annotated;
mod flags;
mod operator;
mod sealing;
mod source;
mod writer;

use std::sync::Arc;

use url::Url;

use super::{Graph, Relation};
use crate::domain::{Custom, Key, Kind, ObjectRef, Service, Workload, distinct};

pub(crate) use annotated::AnnotatedRequest;
pub(crate) use flags::switch;
pub(crate) use operator::Operator;
pub use sealing::is_sealing_controller;
pub(crate) use sealing::{
    DEFAULT_KEY_PREFIX, FIRST_KEY_SECONDS, SealingController, is_named_after_sealed_secrets,
};
pub(crate) use source::{Credential, SOURCE_KINDS, Source};
pub(crate) use writer::{SourceRef, Writer, Writing};

impl<'a> Graph<'a> {
    /// Returns the writers in a namespace, or with `None` in all of them.
    pub(crate) fn writers(&self, namespace: Option<&str>) -> Vec<&'a Arc<Custom>> {
        let kinds = Operator::ALL.map(|operator| operator.writer_kind().as_str());
        self.customs(&kinds, namespace)
    }

    /// Returns the stores of External Secrets.
    pub(crate) fn stores(&self) -> Vec<&'a Arc<Custom>> {
        self.customs(&["SecretStore", "ClusterSecretStore"], None)
    }

    /// Returns the objects that write a Secret.
    pub(crate) fn writers_of(&self, secret: &Key) -> Vec<&'a Arc<Custom>> {
        let mut writers = self.writers(Some(&secret.namespace));
        writers.retain(|object| {
            let written = Writer::of(object).and_then(|writer| writer.secret());
            written.is_some_and(|written| written.key == *secret)
        });
        writers
    }

    /// Returns the writers that get their values from a store or an issuer.
    pub(crate) fn writers_using(&self, source: &ObjectRef) -> Vec<&'a Arc<Custom>> {
        let mut writers = self.writers(super::scope(source));
        writers.retain(|object| {
            let named = Writer::of(object).map(|writer| writer.sources());
            named.is_some_and(|named| named.iter().any(|named| named.object == *source))
        });
        writers
    }

    /// Returns the Secrets with which a store or an issuer authenticates or signs.
    pub(crate) fn credentials(&self, source: &Source<'_>) -> Vec<Credential> {
        let controllers = Operator::CertManager.controllers(self.inventory);
        let namespace = operator::cluster_resource_namespace(&controllers);
        source.credentials(namespace.as_deref())
    }

    /// Returns the Service that a store or an issuer calls. The controller makes the call, so a short
    /// name is looked up in the controller's namespace.
    pub(crate) fn provider_of(&self, source: &Source<'_>) -> Option<Arc<Service>> {
        let address = Url::parse(source.address()?).ok()?;
        let controllers = source.operator().controllers(self.inventory);
        let namespace = match controllers.first() {
            Some(controller) => controller.meta.namespace(),
            None => &source.object.key.namespace,
        };
        self.service_of(namespace, address.host_str()?)
    }

    /// Returns the workloads behind the provider of a store or an issuer.
    pub(crate) fn provider_workloads(&self, source: &Source<'_>) -> Vec<Arc<Workload>> {
        let Some(service) = self.provider_of(source) else {
            return Vec::new();
        };
        let index = self.namespace(service.meta.namespace());
        index.workloads(&service.selector).cloned().collect()
    }

    /// Returns the stores and issuers that need a Secret.
    pub(crate) fn sources_needing(&self, secret: &Key) -> Vec<&'a Arc<Custom>> {
        let mut sources = self.customs(&SOURCE_KINDS, None);
        sources.retain(|object| {
            let needed = Source::of(object).map(|source| self.credentials(&source));
            needed.is_some_and(|needed| needed.iter().any(|needed| needed.may_be(secret)))
        });
        sources
    }

    /// Returns the workloads, Ingresses, stores, issuers and other objects that use a Secret. A
    /// workload stands for its pods.
    pub(crate) fn users_of(&self, secret: &Key) -> Vec<ObjectRef> {
        let target = Kind::Secret.at(secret);
        let writers = self.writers_of(secret);
        let naming = [Relation::Mounts, Relation::RefersTo]
            .into_iter()
            .flat_map(|relation| self.sources(&target, relation))
            .filter(|user| writers.iter().all(|writer| writer.reference() != *user))
            // It repeats its issuer's solver, whose Secret may be in another namespace.
            .filter(|user| user.kind != "Challenge")
            .map(|user| self.inventory.workload_of(&user));
        let sources = self.sources_needing(secret);
        distinct(naming.chain(sources.iter().map(|source| source.reference()))).collect()
    }

    fn customs(&self, kinds: &[&str], namespace: Option<&str>) -> Vec<&'a Arc<Custom>> {
        let mut found = Vec::new();
        for table in kinds.iter().filter_map(|kind| self.inventory.custom(kind)) {
            match namespace {
                Some(namespace) => found.extend(table.in_namespace(namespace)),
                None => found.extend(table.iter()),
            }
        }
        found
    }
}
