//! Compares the requests and limits of each container with its peak, and chooses better ones.

use std::cmp::Reverse;

use super::{Past, ReviewedWorkloads};
use crate::{
    domain::{
        CompactSort, Compute, Container, Kind, ObjectRef, PeakUse, Pod, Quantity, Text, Workload,
        counted, edit::FieldValue,
    },
    insight::{
        Level,
        capacity::utilization::{NEAR_LIMIT, Utilization},
        diagnosis::scalers,
    },
    inventory::Inventory,
    text::shell_word,
};

/// The days of peaks that a lower request needs. They cover a weekly job.
const MIN_DAYS: usize = 7;
/// A request is oversized from this many times the peak.
const OVERSIZED_FACTOR: i64 = 2;
const MIB: i64 = 1 << 20;

/// Returns the amount that new requests and limits are multiples of.
const fn grain(resource: Compute) -> Quantity {
    match resource {
        Compute::Cpu => Quantity::from_milli(10),
        Compute::Memory => Quantity::whole(64 * MIB),
    }
}

/// Returns the least that a lower request must free over all pods to be worth a change.
const fn least_saving(resource: Compute) -> Quantity {
    match resource {
        Compute::Cpu => Quantity::from_milli(250),
        Compute::Memory => Quantity::whole(256 * MIB),
    }
}

/// Returns an amount plus a quarter, rounded up.
pub(crate) fn with_headroom(resource: Compute, amount: Quantity) -> Quantity {
    let grain = grain(resource).nano();
    let grains = (amount.nano() + amount.nano() / 4 + grain - 1) / grain;
    Quantity::from_nano(grains.max(1) * grain)
}

/// A request that is far above its peak, or a limit that is near it.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Resize {
    pub workload: ObjectRef,
    pub container: Text,
    /// The workload's name, with the container's if that is needed to tell it from others.
    pub name: String,
    pub resource: Compute,
    /// Whether the limit is too low. Otherwise the request is too high.
    pub is_limit: bool,
    pub present: Quantity,
    pub peak: Quantity,
    /// The number of days that the peak rests on.
    pub days: usize,
    pub pods: usize,
    /// The new amount, or why there is no patch.
    pub proposed: Result<Quantity, &'static str>,
    /// The request to write out, because it would otherwise rise with the limit.
    implied_request: Option<Quantity>,
    is_guaranteed: bool,
}

impl Resize {
    pub(crate) const fn level(&self) -> Level {
        if self.is_limit {
            Level::Warning
        } else {
            Level::Off
        }
    }

    pub(crate) const fn field(&self) -> &'static str {
        if self.is_limit { "limit" } else { "request" }
    }

    fn in_manifest(&self, amount: Quantity) -> String {
        match self.resource {
            Compute::Cpu => amount.to_string(),
            Compute::Memory => amount.in_manifest(),
        }
    }

    /// Returns a text such as `memory limit 4Gi → 5Gi`.
    pub(crate) fn describe(&self) -> String {
        let resource = self.resource.as_str();
        let present = self.in_manifest(self.present);
        let new = self
            .proposed
            .map(|new| format!(" → {}", self.in_manifest(new)));
        format!(
            "{resource} {} {present}{}",
            self.field(),
            new.unwrap_or_default()
        )
    }

    /// Returns the paths and the values of the patch. There are none without one.
    fn assignments(&self) -> Vec<(String, String)> {
        let Ok(new) = self.proposed else {
            return Vec::new();
        };
        let container = format!("spec.template.spec.containers[name={}]", self.container);
        let resource = self.resource.as_str();
        let kept = self.implied_request.map(|request| ("request", request));
        let all = [(self.field(), new)].into_iter().chain(kept);
        all.map(|(field, amount)| {
            let path = format!("{container}.resources.{field}s.{resource}");
            (path, self.in_manifest(amount))
        })
        .collect()
    }

    /// Returns the values of the patch and the reason for them, if there is one.
    pub(crate) fn new_values(&self) -> Option<(Vec<FieldValue>, String)> {
        let new = self.in_manifest(self.proposed.ok()?);
        let values = self.assignments().into_iter();
        let values = values.map(|(path, value)| FieldValue {
            path,
            line: None,
            value: value.into(),
        });
        let period = match self.days {
            0 => "less than a day".to_owned(),
            days => counted(days, "day"),
        };
        let base = if self.is_limit && self.present > self.peak {
            "that limit"
        } else {
            "that peak"
        };
        let mut reason = format!(
            "The {} of container {} peaked at {} in {period}, against a {} of {}. {new} is {base} plus a quarter, rounded up.",
            self.resource.as_str(),
            self.container,
            self.resource.format(self.peak),
            self.field(),
            self.in_manifest(self.present),
        );
        if self.is_guaranteed {
            reason.push_str(" The pods' QoS class becomes Burstable.");
        }
        Some((values.collect(), reason))
    }

    /// Returns the command that prints the same patch, if there is one.
    pub(crate) fn command(&self) -> Option<String> {
        self.proposed.ok()?;
        let mut command = format!("redbutton fix {}", shell_word(&self.workload.short()));
        for (path, value) in self.assignments() {
            command.push_str(" --set ");
            command.push_str(&shell_word(&format!("{path}={value}")));
        }
        Some(command)
    }

    /// Returns what a lower request frees over all pods, in units of [`least_saving`].
    fn worth(&self) -> i128 {
        let each = self.present.minus(with_headroom(self.resource, self.peak));
        each.nano() * self.pods as i128 / least_saving(self.resource).nano()
    }
}

/// The result of comparing all workloads.
#[derive(Default)]
pub(super) struct Sizing {
    pub resizes: Vec<Resize>,
    pub gaps: Vec<String>,
    /// The number of containers that have enough days of peaks.
    pub judged: usize,
}

pub(super) fn judge(inventory: &Inventory, past: &Past) -> Sizing {
    let workloads = ReviewedWorkloads::of(inventory);
    let mut sizing = Sizing::default();
    let mut young = 0_usize;
    for (workload, pods) in &workloads.all {
        for container in &workload.template.containers {
            let [cpu, memory] = Compute::ALL.map(|resource| {
                let key = (workload.reference(), container.name.clone(), resource);
                let peak = past.peaks.get(&key);
                let resize = compare(inventory, workload, pods, container, resource, peak);
                sizing.resizes.extend(resize);
                peak.map_or(0, PeakUse::whole_days)
            });
            if cpu.min(memory) >= MIN_DAYS {
                sizing.judged += 1;
            } else {
                young += 1;
            }
        }
    }
    let order = |resize: &Resize| match resize.is_limit {
        true => (0, Reverse(i128::from(resize.proposed.is_ok()))),
        false => (1, Reverse(resize.worth())),
    };
    sizing.resizes.compact_sort_by_key(order);
    if young > 0 {
        let reason = past.without_peaks.clone();
        let reason = reason.unwrap_or_else(|| format!("under {MIN_DAYS} days of peaks"));
        let containers = counted(young, "container");
        let gap = format!("requests of {containers} not judged: {reason}");
        sizing.gaps.push(gap);
    }
    if workloads.left_out > 0 {
        let namespaces = counted(workloads.left_out, "namespace");
        let gap = format!("{namespaces} not judged: too many pods");
        sizing.gaps.push(gap);
    }
    if workloads.all.is_empty() && sizing.gaps.is_empty() {
        let gap = "no running Deployment, StatefulSet or DaemonSet of yours was read";
        sizing.gaps.push(gap.into());
    }
    sizing
}

/// Compares a container of a template with its recorded peak and its present use.
fn compare(
    inventory: &Inventory,
    workload: &Workload,
    pods: &[&Pod],
    declared: &Container,
    resource: Compute,
    recorded: Option<&PeakUse>,
) -> Option<Resize> {
    let name = &declared.name;
    let uses = pods.iter().filter_map(|pod| {
        let container = pod.spec.container(name)?;
        Some(Utilization::of_container(
            inventory, pod, container, resource,
        ))
    });
    let used = uses.filter_map(|one| one.used).max();
    let highest = recorded.map(|peak| Quantity::from_milli((peak.value * 1000.0).ceil() as i64));
    let peak = highest.max(used)?;
    // A pod also has the defaults of a LimitRange.
    let newest = pods.iter().max_by_key(|pod| pod.meta.created.time())?;
    let running = newest.spec.container(name)?;
    let declared_request = declared.requests.get(resource.as_str());
    let request = declared_request.or_else(|| resource.request_of(running));
    let limit = resource
        .limit_of(declared)
        .or_else(|| resource.limit_of(running));
    let is_near = |limit: &Quantity| peak.share_of(*limit) >= Some(NEAR_LIMIT);
    let near_limit = limit.filter(is_near);
    let object = workload.reference();
    let mut resize = Resize {
        name: if workload.template.containers.len() == 1 || *name == object.key.name {
            object.key.to_string()
        } else {
            format!("{}:{name}", object.key)
        },
        workload: object,
        container: name.clone(),
        resource,
        is_limit: near_limit.is_some(),
        present: near_limit.or(request)?,
        peak,
        days: recorded.map_or(0, PeakUse::whole_days),
        pods: pods.len(),
        proposed: Ok(with_headroom(
            resource,
            peak.max(near_limit.unwrap_or(peak)),
        )),
        implied_request: None,
        is_guaranteed: newest.qos == "Guaranteed",
    };
    if !resize.is_limit {
        // A container that fails does not show what it needs.
        let is_oversized = resize.days >= MIN_DAYS
            && resize.present >= peak.times(OVERSIZED_FACTOR)
            && resize.worth() >= 1
            && pods.iter().all(|pod| pod.is_ready());
        if !is_oversized {
            return None;
        }
    } else if declared_request.is_none() {
        resize.implied_request = request;
    }
    if let Some(reason) = obstacle(inventory, workload, pods, &resize) {
        resize.proposed = Err(reason);
    }
    Some(resize)
}

/// Returns why a patch would be wrong or would not last.
fn obstacle(
    inventory: &Inventory,
    workload: &Workload,
    pods: &[&Pod],
    resize: &Resize,
) -> Option<&'static str> {
    let statuses = pods
        .iter()
        .filter_map(|pod| pod.status_of(&resize.container));
    let mut ends = statuses.filter_map(|status| status.last_termination());
    if resize.resource == Compute::Memory && ends.any(|end| end.reason == "OOMKilled") {
        Some("OOM-killed, so it needs more than its peak shows")
    } else if !workload.meta.owners.is_empty() {
        Some("an operator owns it: change the operator's resource")
    } else if resize.is_limit {
        None
    } else if !scalers(inventory, &resize.workload).is_empty() {
        Some("its autoscaler may scale by this request")
    } else if !inventory.is_listed(Kind::Autoscaler.as_str()) {
        Some("autoscalers were not read, and may scale by it")
    } else {
        None
    }
}
