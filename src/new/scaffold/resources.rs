//! Sizes from the profile, as requests and limits.

use serde_json::{Value, json};

use super::ScaffoldError;
use crate::{
    domain::{Profile, Quantity},
    insight::capacity::{Footprint, sizes},
};

/// Looks up a workload size or a VM size by name.
pub(super) fn named(
    profile: &Profile,
    name: &str,
    is_vm: bool,
) -> Result<Footprint, ScaffoldError> {
    let mut all = sizes(profile);
    all.retain(|size| size.is_vm == is_vm && !size.cpu.is_zero() && !size.memory.is_zero());
    let found = all.iter().find(|size| size.name == name).cloned();
    found.ok_or_else(|| {
        let names: Vec<&str> = all.iter().map(|size| size.name.as_str()).collect();
        ScaffoldError::UnknownSize {
            size: name.escape_debug().to_string(),
            known: names.join(", "),
        }
    })
}

/// Returns the smallest workload size, which sidecars and the LimitRange use.
pub(super) fn smallest(profile: &Profile) -> Option<Footprint> {
    sizes(profile).into_iter().find(|size| !size.is_vm)
}

/// Returns the CPU and memory limits, which are never below the requests.
pub(super) fn limits(size: &Footprint) -> [Quantity; 2] {
    let [cpu, memory] = size.limits.unwrap_or_default();
    [cpu.max(size.cpu), memory.max(size.memory)]
}

/// Returns the `resources` of a container.
pub(super) fn of_container(size: &Footprint) -> Value {
    let list = |[cpu, memory]: [Quantity; 2]| json!({"cpu": cpu.to_string(), "memory": memory.in_manifest()});
    json!({"requests": list([size.cpu, size.memory]), "limits": list(limits(size))})
}

/// Returns the size of a pod with one container of `main` and `count` of `sidecar`.
pub(super) fn of_pod(main: &Footprint, sidecar: &Footprint, count: usize) -> Footprint {
    let total = |main: Quantity, each: Quantity| main + std::iter::repeat_n(each, count).sum();
    let [cpu, memory] = limits(main);
    let [sidecar_cpu, sidecar_memory] = limits(sidecar);
    Footprint {
        name: if count == 0 {
            main.name.clone()
        } else {
            String::new()
        },
        is_vm: false,
        cpu: total(main.cpu, sidecar.cpu),
        memory: total(main.memory, sidecar.memory),
        limits: Some([total(cpu, sidecar_cpu), total(memory, sidecar_memory)]),
    }
}

/// Whether the profile asks for an explanation of a pod of this size.
pub(super) fn is_large(profile: &Profile, pod: &Footprint) -> bool {
    let [cpu, memory] = limits(pod);
    let gib = memory.as_f64() / f64::from(1 << 30);
    cpu.as_f64() > profile.policy.large_cpu || gib > profile.policy.large_memory_gib
}
