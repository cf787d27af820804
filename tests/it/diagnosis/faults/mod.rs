//! Scans of small synthetic clusters: one fault at a time, and healthy clusters that look similar.

mod calls;
mod comparisons;
mod facts;
mod fuse;
mod logs;
mod look_alikes;
mod network;
mod one_cause;
mod openshift;
mod own_error;
mod pipelines;
mod platform;
mod premises;
mod quiet;
mod reboot;
mod records;
mod refutation;
mod replaced_volume;
mod resolve;
mod restart;
mod restores;
mod sources;
mod status;
mod storage;
mod time;
mod vms;
