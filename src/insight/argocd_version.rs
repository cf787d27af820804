//! Whether Argo CD is recent enough to read `Prune` and `Delete` from an Application.

use crate::{domain::WorkloadKind, inventory::Inventory};

const FIRST_VERSION: (u32, u32) = (3, 4);

/// Returns `None` if a controller does not show its version, as with an image that is named by its digest.
/// Where no controller is seen, a current one is assumed, and the check of a push says so.
pub(crate) fn is_recent_argocd(inventory: &Inventory) -> Option<bool> {
    let mut is_recent = true;
    for controller in inventory.workloads(WorkloadKind::StatefulSet).iter() {
        if controller.meta.name().ends_with("application-controller") {
            let mut containers = controller.template.containers.iter();
            is_recent &=
                containers.find_map(|container| version(&container.image))? >= FIRST_VERSION;
        }
    }
    Some(is_recent)
}

fn version(image: &str) -> Option<(u32, u32)> {
    let (_, tag) = image.split_once("/argocd:v")?;
    let mut numbers = tag.split('.');
    Some((numbers.next()?.parse().ok()?, numbers.next()?.parse().ok()?))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_an_upstream_tag_gives_the_version() {
        assert_eq!(
            version("quay.io/argoproj/argocd:v3.10.1@sha256:ab"),
            Some((3, 10))
        );
        assert_eq!(
            version("registry.example/gitops/argocd-rhel9@sha256:ab"),
            None
        );
    }
}
