//! What the console remembers of incidents, and of changes that are yet to be put back.

pub(super) mod history;
pub(super) mod maintenance;
pub(super) mod paused;
pub(super) mod snooze;
pub(super) mod tracker;

pub(super) use tracker::Tracker;
