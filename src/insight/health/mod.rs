//! Tells a healthy object from a failing one, for symptoms, diagnoses and screens alike.

pub(super) mod crashes;
pub(super) mod drift;
pub(super) mod level;
pub(crate) mod pve_health;
pub(super) mod reboot;
pub(super) mod renewal;
pub(super) mod runs;
pub(crate) mod status;
pub(super) mod superseded;
