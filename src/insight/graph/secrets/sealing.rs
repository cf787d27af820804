//! The start of a SealedSecret's path: the controller of Sealed Secrets, and its keys.
//!
//! The controller loads the keys in its own namespace when it starts, and creates one if there is none.
//! It keeps a deleted key in memory. A ciphertext does not name the key that it was sealed with.

use std::sync::Arc;

use super::{
    Operator,
    flags::{flag_value, switch},
};
use crate::{
    domain::{Container, ContainerState, Custom, EnvValue, Kind, Pod, Text, Time, Workload},
    insight::graph::Graph,
};

pub(crate) const DEFAULT_KEY_PREFIX: &str = "sealed-secrets-key";
/// Seconds that a new controller may take to create its first key.
pub(crate) const FIRST_KEY_SECONDS: i64 = 60;

/// Whether a Deployment runs the controller.
pub fn is_sealing_controller(deployment: &Workload) -> bool {
    SealingController::of(deployment).is_some()
}

/// Whether a name is one that people give to the controller's namespace or Application.
pub(crate) fn is_named_after_sealed_secrets(name: &str) -> bool {
    let name = name.replace('-', "");
    let rest = name.split_once("sealedsecrets").map(|(_, rest)| rest);
    rest.is_some_and(|rest| ["", "system", "controller", "operator"].contains(&rest))
}

#[derive(Clone, Copy)]
pub(crate) struct SealingController<'a> {
    pub(crate) deployment: &'a Workload,
    pub(crate) container: &'a Container,
}

impl<'a> SealingController<'a> {
    pub(crate) fn of(deployment: &'a Workload) -> Option<Self> {
        Some(Self {
            deployment,
            container: Operator::SealedSecrets.container(deployment)?,
        })
    }

    /// Returns the namespace of its keys.
    pub(crate) const fn namespace(self) -> &'a Text {
        self.deployment.meta.namespace()
    }

    /// Returns the start of the names of the keys that it creates. It also loads a Secret of exactly
    /// this name, which needs no label.
    pub(crate) fn key_prefix(self) -> &'a str {
        let mut variables = self.container.env.iter();
        let variable = variables.find_map(|variable| match &variable.value {
            EnvValue::Literal(value) if variable.name == "SEALED_SECRETS_KEY_PREFIX" => {
                Some(value.as_str())
            }
            _ => None,
        });
        // It may be masked, or refer to a variable.
        let is_name = |prefix: &&str| prefix.starts_with(|c: char| c.is_ascii_alphanumeric());
        let prefix = flag_value(self.container, "--key-prefix").or(variable);
        prefix.filter(is_name).unwrap_or(DEFAULT_KEY_PREFIX)
    }

    /// Whether it unseals the SealedSecrets of a namespace.
    pub(crate) fn serves(self, namespace: &str) -> bool {
        if self.namespace() == namespace {
            return true;
        }
        match flag_value(self.container, "--additional-namespaces") {
            None | Some("") => switch(self.container, "--all-namespaces") != Some(false),
            Some(names) => names.split(',').any(|name| name == namespace),
        }
    }
}

impl<'a> Graph<'a> {
    pub(crate) fn sealing_controllers(&self) -> Vec<SealingController<'a>> {
        let deployments = self.inventory.deployments.iter();
        deployments
            .filter_map(|deployment| SealingController::of(deployment))
            .collect()
    }

    /// Returns the pods in which a controller runs, each with the time at which it loaded its keys.
    pub(crate) fn key_holders(&self, controller: SealingController<'_>) -> Vec<(Arc<Pod>, Time)> {
        let with_start = |pod: Arc<Pod>| {
            let status = pod.status_of(&controller.container.name)?;
            let ContainerState::Running(started) = status.state else {
                return None;
            };
            Some((pod, started.time()?))
        };
        let pods = self.pods_of(controller.deployment).into_iter();
        pods.filter_map(with_start).collect()
    }

    /// Returns the SealedSecrets that may be sealed with the keys in a namespace.
    pub(crate) fn sealed_with_keys_in(&self, namespace: &str) -> Vec<&'a Arc<Custom>> {
        let mut controllers = self.sealing_controllers();
        controllers.retain(|controller| controller.namespace() == namespace);
        let mut sealed = self.customs(&[Kind::SealedSecret.as_str()], None);
        if !controllers.is_empty() {
            sealed.retain(|object| {
                let mut controllers = controllers.iter();
                controllers.any(|controller| controller.serves(object.meta.namespace()))
            });
        }
        sealed
    }

    /// Returns when the oldest active key was created, if the keys of every controller were read. A key
    /// that was restored from a copy has the time of the restore.
    pub(crate) fn oldest_sealing_key_created(&self) -> Option<Time> {
        let mut times = Vec::new();
        for controller in self.sealing_controllers() {
            let keys = self.inventory.sealing_keys(controller.namespace());
            for key in keys.found()?.iter().filter(|key| key.is_active()) {
                times.push(key.created?);
            }
        }
        times.into_iter().min()
    }
}
