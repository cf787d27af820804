//! Measured usage, from `metrics.k8s.io` and kubelet statistics.

use crate::domain::{CollectList, Key, List, Quantity, Text, Time};

/// A resource whose usage is measured.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Compute {
    Cpu,
    Memory,
}

impl Compute {
    pub(crate) const ALL: [Self; 2] = [Self::Cpu, Self::Memory];

    /// Its name in a pod's spec.
    pub(crate) const fn as_str(self) -> &'static str {
        match self {
            Self::Cpu => "cpu",
            Self::Memory => "memory",
        }
    }
}

/// Usage of a node.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct NodeUsage {
    /// Node.
    pub node: Text,
    /// CPU in cores.
    pub cpu: Quantity,
    /// Working set in bytes.
    pub memory: Quantity,
    /// Time of the sample.
    pub at: Option<Time>,
}

/// Total usage of all containers of a pod.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct PodUsage {
    /// Pod.
    pub pod: Key,
    total: Amounts,
    /// The first container, which uses what the others leave of the total. Most pods have only this
    /// one, and so need no list. It is empty if the containers are not known.
    first: Text,
    others: List<(Text, Amounts)>,
}

/// CPU and memory in half the size of two quantities.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
struct Amounts {
    nanocores: i64,
    bytes: i64,
}

impl Amounts {
    fn new(cpu: Quantity, memory: Quantity) -> Self {
        Self {
            // Saturates at about nine billion cores, more than any pod uses.
            nanocores: i64::try_from(cpu.nano()).unwrap_or(i64::MAX),
            bytes: memory.value(),
        }
    }

    const fn cpu(self) -> Quantity {
        Quantity::from_nano(self.nanocores as i128)
    }

    const fn memory(self) -> Quantity {
        Quantity::whole(self.bytes)
    }
}

impl PodUsage {
    /// Creates a sample from the name, CPU and memory of each container. Returns `None` if there is
    /// no container.
    pub(crate) fn of_containers(
        pod: Key,
        mut containers: impl Iterator<Item = (Text, Quantity, Quantity)>,
    ) -> Option<Self> {
        let (first, mut cpu, mut memory) = containers.next()?;
        let others = containers.map(|(name, own_cpu, own_memory)| {
            cpu += own_cpu;
            memory += own_memory;
            (name, Amounts::new(own_cpu, own_memory))
        });
        let others = others.collect_list();
        Some(Self {
            pod,
            total: Amounts::new(cpu, memory),
            first,
            others,
        })
    }

    /// CPU.
    pub const fn cpu(&self) -> Quantity {
        self.total.cpu()
    }

    /// Memory.
    pub const fn memory(&self) -> Quantity {
        self.total.memory()
    }

    /// Whether it has the usage of each container, and not only the total.
    pub(crate) fn has_containers(&self) -> bool {
        !self.first.is_empty()
    }

    /// Returns the CPU and memory of a container, if it was measured.
    pub(crate) fn of_container(&self, name: &str) -> Option<(Quantity, Quantity)> {
        let mut others = self.others.iter();
        if self.has_containers() && self.first == name {
            let total = (self.cpu(), self.memory());
            return Some(others.fold(total, |(cpu, memory), (_, other)| {
                (cpu.minus(other.cpu()), memory.minus(other.memory()))
            }));
        }
        let (_, amounts) = others.find(|(other, _)| *other == name)?;
        Some((amounts.cpu(), amounts.memory()))
    }
}

/// File system usage of a PVC, as reported by a kubelet.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct VolumeUsage {
    /// The PVC.
    pub claim: Key,
    /// Bytes used.
    pub used: u64,
    /// Size of the file system in bytes.
    pub capacity: u64,
    /// Bytes free for the container.
    pub available: u64,
    /// Time of the sample.
    pub at: Option<Time>,
}

impl VolumeUsage {
    /// Returns the used bytes at which writes fail: the size without the blocks reserved for root.
    pub(crate) const fn usable(&self) -> u64 {
        // Some drivers do not report the available bytes, which then read as zero.
        if self.available == 0 && self.used < self.capacity / 10 * 9 {
            self.capacity
        } else {
            self.used.saturating_add(self.available)
        }
    }

    /// Returns the used fraction (1.0 is full); `None` if the file system reports no size.
    #[allow(clippy::cast_precision_loss)] // only used for thresholds and bars
    pub fn share(&self) -> Option<f64> {
        (self.capacity > 0).then(|| self.used as f64 / self.capacity as f64)
    }
}

/// A row of the server-side pod table. It is displayed while the full pod list is loading.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct PodRow {
    /// Pod.
    pub pod: Key,
    /// Ready containers, such as `2/3`.
    pub ready: Text,
    /// The STATUS column.
    pub status: Text,
    /// Restarts, as printed.
    pub restarts: Text,
    /// Age, as printed.
    pub age: Text,
    /// Pod IP.
    pub ip: Text,
    /// Node.
    pub node: Text,
}
