//! The networks of a new VM.

use serde::Serialize;

use super::{ScaffoldError, Site, Syntax, neighbours::origin};
use crate::domain::{Declared, json::text};

/// The value of `--network` for the pod network.
const POD: &str = "pod";

/// The networks that a VM is connected to.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub(super) struct Networks {
    pod: bool,
    /// A NetworkAttachmentDefinition, with its namespace if that is not the VM's.
    multus: Option<String>,
}

impl Networks {
    const POD_ONLY: Self = Self {
        pod: true,
        multus: None,
    };

    /// Returns the given network, otherwise those of the VMs in the checkout or the cluster.
    pub(super) fn choose(
        site: Site<'_>,
        namespace: &str,
        given: Option<&str>,
        notes: &mut Vec<String>,
    ) -> Result<Self, ScaffoldError> {
        let networks = match given {
            Some(POD) => Self::POD_ONLY,
            Some(name) => {
                for part in name.splitn(2, '/') {
                    Syntax::Subdomain.check("--network", part)?;
                }
                Self {
                    pod: false,
                    multus: Some(name.to_owned()),
                }
            }
            None => Self::of_neighbours(site, namespace, notes),
        };
        if let Some(name) = &networks.multus {
            notes.push(format!(
                "The NetworkPolicy does not apply to network {name}, and the guest needs DHCP or its own address there."
            ));
        }
        Ok(networks)
    }

    fn of_neighbours(site: Site<'_>, namespace: &str, notes: &mut Vec<String>) -> Self {
        let usual = site.usual(namespace, |vm| {
            Self::usable(&declared_networks(vm), &vm.namespace, namespace)
        });
        let usual = usual.map(|usual| (usual.value, usual.file.to_owned()));
        let found = usual.or_else(|| {
            site.inventory.vms.in_namespace(namespace).find_map(|vm| {
                let interfaces = vm.spec.interfaces.iter();
                let names: Vec<&str> = interfaces
                    .filter(|one| *one.network == *POD || &*one.binding == "bridge")
                    .map(|one| &*one.network)
                    .collect();
                let source = format!("VM {} in the cluster", vm.meta.key);
                Some((Self::usable(&names, namespace, namespace)?, source))
            })
        });
        let Some((networks, source)) = found else {
            notes.push("The VM is on the pod network, because no neighbour has another that it can use. --network chooses one.".into());
            return Self::POD_ONLY;
        };
        let names = networks.pod.then_some(POD).into_iter();
        let names: Vec<&str> = names.chain(networks.multus.as_deref()).collect();
        notes.push(origin(&format!("Network {}", names.join(" and ")), &source));
        networks
    }

    /// Returns those of the networks of a VM in `home` that one in `namespace` can use. OpenShift
    /// shares only the networks in `default` between namespaces.
    fn usable(names: &[&str], home: &str, namespace: &str) -> Option<Self> {
        let mut others = names.iter().copied().filter(|name| *name != POD);
        let multus = others.find_map(|name| {
            let (owner, name) = name.split_once('/').unwrap_or((home, name));
            match owner {
                _ if !Syntax::Subdomain.accepts(name) => None,
                _ if owner == namespace => Some(name.to_owned()),
                "default" => Some(format!("{owner}/{name}")),
                // The neighbour shows that this one is shared.
                _ if owner != home && Syntax::Label.accepts(owner) => {
                    Some(format!("{owner}/{name}"))
                }
                _ => None,
            }
        });
        let pod = names.contains(&POD);
        (pod || multus.is_some()).then_some(Self { pod, multus })
    }
}

/// Returns the pod network and the bridged networks of a VM.
fn declared_networks(vm: &Declared) -> Vec<&str> {
    let interfaces = vm.items("/spec/template/spec/domain/devices/interfaces");
    let networks = vm.items("/spec/template/spec/networks").iter();
    let names = networks.filter_map(|network| {
        let mut own = interfaces
            .iter()
            .filter(|one| one["name"] == network["name"]);
        match network.get("pod") {
            Some(_) => Some(POD),
            None => own
                .any(|one| one.get("bridge").is_some())
                .then(|| text(&network["multus"]["networkName"])),
        }
    });
    names.collect()
}
