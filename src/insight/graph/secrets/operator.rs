//! The operators that write Secrets, and their controllers.

use std::sync::Arc;

use crate::{
    domain::{Container, Kind, PodSpec, Workload},
    inventory::Inventory,
};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Operator {
    SealedSecrets,
    ExternalSecrets,
    CertManager,
}

impl Operator {
    pub(crate) const ALL: [Self; 3] = [
        Self::SealedSecrets,
        Self::ExternalSecrets,
        Self::CertManager,
    ];

    /// Returns the operator whose writers are of a kind.
    pub(crate) fn of_writer(kind: &str) -> Option<Self> {
        Self::ALL
            .into_iter()
            .find(|operator| operator.writer_kind().as_str() == kind)
    }

    pub(crate) const fn name(self) -> &'static str {
        match self {
            Self::SealedSecrets => "Sealed Secrets",
            Self::ExternalSecrets => "External Secrets",
            Self::CertManager => "cert-manager",
        }
    }

    pub(crate) const fn writer_kind(self) -> Kind {
        match self {
            Self::SealedSecrets => Kind::SealedSecret,
            Self::ExternalSecrets => Kind::ExternalSecret,
            Self::CertManager => Kind::Certificate,
        }
    }

    /// Returns the condition by which a writer says whether its Secret is up to date.
    pub(crate) const fn condition(self) -> &'static str {
        match self {
            Self::SealedSecrets => "Synced",
            Self::ExternalSecrets | Self::CertManager => "Ready",
        }
    }

    /// Whether a container with this name, image and first argument is the controller, and not a
    /// webhook or another helper. A release may give the Deployment any name.
    pub(crate) fn is_controller(self, name: &str, image: &str, first_argument: &str) -> bool {
        let file = image.rsplit('/').next().unwrap_or_default();
        let program = file.split([':', '@']).next().unwrap_or_default();
        match self {
            Self::SealedSecrets => {
                name == "sealed-secrets-controller"
                    || ["sealed-secrets-controller", "sealed-secrets"].contains(&program)
            }
            Self::ExternalSecrets => {
                let is_helper = ["webhook", "certcontroller"].contains(&first_argument);
                !is_helper && [name, program].contains(&"external-secrets")
            }
            Self::CertManager => [name, program].contains(&"cert-manager-controller"),
        }
    }

    /// Returns the container of a Deployment in which the controller runs.
    pub(crate) fn container(self, deployment: &Workload) -> Option<&Arc<Container>> {
        self.container_in(&deployment.template)
    }

    pub(crate) fn runs_in(self, spec: &PodSpec) -> bool {
        self.container_in(spec).is_some()
    }

    fn container_in(self, spec: &PodSpec) -> Option<&Arc<Container>> {
        spec.containers.iter().find(|container| {
            let first_argument = container.args.first().map_or("", |argument| argument);
            self.is_controller(&container.name, &container.image, first_argument)
        })
    }

    /// Returns the Deployments that run the controller. There is usually one.
    pub(crate) fn controllers(self, inventory: &Inventory) -> Vec<&Arc<Workload>> {
        let deployments = inventory.deployments.iter();
        deployments
            .filter(|deployment| self.container(deployment).is_some())
            .collect()
    }
}

/// Returns the namespace in which cert-manager looks for the Secrets of a ClusterIssuer.
pub(super) fn cluster_resource_namespace(controllers: &[&Arc<Workload>]) -> Option<String> {
    let [controller] = controllers else {
        return None;
    };
    let container = Operator::CertManager.container(controller)?;
    let mut arguments = container.args.iter();
    let flag =
        arguments.find_map(|argument| argument.strip_prefix("--cluster-resource-namespace="));
    match flag? {
        "$(POD_NAMESPACE)" => Some(controller.meta.namespace().to_string()),
        variable if variable.contains('$') => None,
        namespace => Some(namespace.to_owned()),
    }
}
