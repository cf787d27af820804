//! The usage of a pod or a container, as a share of its limit and of its request.

use crate::{
    domain::{Compute, Container, ContainerState, Pod, PodUsage, Quantity, ResourceList},
    insight::Level,
    inventory::Inventory,
};

/// The share of a limit from which throttling or an OOM kill is near.
pub(super) const NEAR_LIMIT: f64 = 0.9;

impl Compute {
    /// Formats an amount, such as `250m` or `1.5 Gi`.
    pub(crate) fn format(self, amount: Quantity) -> String {
        match self {
            Self::Cpu => format!("{}m", amount.milli()),
            Self::Memory => amount.bytes(),
        }
    }

    const fn pick(self, (cpu, memory): (Quantity, Quantity)) -> Quantity {
        match self {
            Self::Cpu => cpu,
            Self::Memory => memory,
        }
    }

    /// An amount of zero means the same as none.
    fn among(self, amounts: &ResourceList) -> Option<Quantity> {
        amounts.get(self.as_str()).filter(is_set)
    }

    pub(super) fn limit_of(self, container: &Container) -> Option<Quantity> {
        self.among(&container.limits)
    }

    /// The API server defaults a missing request to the limit.
    pub(super) fn request_of(self, container: &Container) -> Option<Quantity> {
        let request = container.requests.get(self.as_str());
        request.or_else(|| self.limit_of(container)).filter(is_set)
    }
}

const fn is_set(amount: &Quantity) -> bool {
    !amount.is_zero()
}

/// The usage of one resource, with its request and its limit.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Utilization {
    pub resource: Compute,
    /// `None` without metrics.
    pub used: Option<Quantity>,
    pub request: Option<Quantity>,
    pub limit: Option<Quantity>,
    /// Whether a container has no limit of its own, and shares that of its pod.
    shares_limit: bool,
}

impl Utilization {
    /// Compares a pod with the containers that run together now. Unlike the scheduler's sums, this
    /// leaves out finished init containers and the overhead, which the metrics leave out too.
    pub(crate) fn of_pod(inventory: &Inventory, pod: &Pod, resource: Compute) -> Self {
        let pod_limit = resource.among(&pod.spec.limits);
        let limits = concurrent(pod).map(|container| resource.limit_of(container));
        let sum_of_limits = limits.sum::<Option<Quantity>>().filter(is_set);
        let requests = concurrent(pod).filter_map(|container| resource.request_of(container));
        let sum_of_requests = Some(requests.sum::<Quantity>()).filter(is_set);
        let pod_request = resource.among(&pod.spec.requests);
        Self {
            resource,
            used: metrics(inventory, pod).and_then(|usage| used_by_pod(pod, usage, resource)),
            request: pod_request.or(sum_of_requests).or(pod_limit),
            limit: pod_limit.into_iter().chain(sum_of_limits).min(),
            shares_limit: false,
        }
    }

    pub(crate) fn of_container(
        inventory: &Inventory,
        pod: &Pod,
        container: &Container,
        resource: Compute,
    ) -> Self {
        let used = metrics(inventory, pod).and_then(|usage| usage.of_container(&container.name));
        let own_limit = resource.limit_of(container);
        let limit = own_limit.or_else(|| resource.among(&pod.spec.limits));
        Self {
            resource,
            used: used.map(|amounts| resource.pick(amounts)),
            request: resource.request_of(container),
            limit,
            shares_limit: limit != own_limit,
        }
    }

    /// Returns the usage as a fraction of its request or limit, if both are known.
    pub(crate) fn share_of(&self, whole: Option<Quantity>) -> Option<f64> {
        self.used?.share_of(whole?)
    }

    pub(crate) fn level(&self) -> Level {
        Level::of(self.share_of(self.limit), NEAR_LIMIT, f64::INFINITY)
    }

    /// Describes it, as in `230 Mi · 90 % of limit 256 Mi · no request`.
    pub(crate) fn describe(&self) -> String {
        let amount = |amount| self.resource.format(amount);
        let against = |name: &str, whole: Option<Quantity>| match (whole, self.share_of(whole)) {
            (None, _) => format!("no {name}"),
            (Some(whole), None) => format!("{name} {}", amount(whole)),
            (Some(whole), Some(share)) => {
                format!("{} of {name} {}", format_share(share), amount(whole))
            }
        };
        let limit = if self.shares_limit {
            "the pod's limit"
        } else {
            "limit"
        };
        format!(
            "{} · {} · {}",
            self.used.map_or_else(|| "no metrics".into(), amount),
            against(limit, self.limit),
            against("request", self.request)
        )
    }
}

/// Formats a share. Only one that is zero reads `0 %`.
pub(crate) fn format_share(share: f64) -> String {
    if share > 0.0 && share < 0.01 {
        "<1%".into()
    } else {
        format!("{:.0}%", share * 100.0)
    }
}

/// The last sample of a pod outlives the pod's containers, so a finished pod has none.
fn metrics<'a>(inventory: &'a Inventory, pod: &Pod) -> Option<&'a PodUsage> {
    if pod.is_finished() {
        return None;
    }
    inventory.usage_of(&pod.meta.key)
}

fn is_running(pod: &Pod, container: &Container) -> bool {
    let status = pod.status_of(&container.name);
    status.is_some_and(|status| matches!(status.state, ContainerState::Running(_)))
}

/// Returns the init container that runs and the sidecars before it, or else the main containers and
/// all sidecars.
fn concurrent(pod: &Pod) -> impl Iterator<Item = &Container> {
    let init = &pod.spec.init_containers;
    let main = &pod.spec.containers;
    let running = init
        .iter()
        .position(|container| !container.is_sidecar() && is_running(pod, container));
    let (started, foreground) = match running {
        Some(at) => (&init[..at], &init[at..=at]),
        None => (&init[..], &main[..]),
    };
    let sidecars = started.iter().filter(|container| container.is_sidecar());
    sidecars.chain(foreground).map(|container| &**container)
}

/// Sums the usage of the concurrent containers. It is not known if one of them runs unmeasured.
fn used_by_pod(pod: &Pod, usage: &PodUsage, resource: Compute) -> Option<Quantity> {
    if !usage.has_containers() {
        return Some(resource.pick((usage.cpu(), usage.memory())));
    }
    let mut sum = None;
    for container in concurrent(pod) {
        match usage.of_container(&container.name) {
            Some(amounts) => *sum.get_or_insert(Quantity::ZERO) += resource.pick(amounts),
            None if is_running(pod, container) => return None,
            None => {}
        }
    }
    sum
}
