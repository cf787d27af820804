//! A model of kube-scheduler's default profile: its filters, its preemption, and a simple score.
//!
//! A [`Simulation`] plays one order of events. [`risks`] finds the pods that another order could leave
//! Pending.

mod guarantee;
mod kubevirt;
mod pod_index;
mod preemption;
mod prefilter;
mod refusal;
mod relation;
mod request;
mod schedule;
mod simulation;
mod snapshot;
mod topology;

pub(super) use guarantee::risks;
pub(crate) use kubevirt::{KVM, SCHEDULABLE, is_hotplug_pod};
pub(super) use refusal::{Obstacle, Refusal, VOLUME_AFFINITY};
pub(super) use request::Incoming;
pub(crate) use schedule::Scoring;
pub(super) use schedule::{Preempted, Run};
pub(crate) use simulation::Simulation;
pub(crate) use snapshot::Snapshot;
