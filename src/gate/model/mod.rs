//! Plain data: plans, impact lines and outcomes.

pub(super) mod api_resource;
pub(super) mod app_preview;
pub(super) mod app_snapshot;
pub(super) mod batch;
pub(super) mod cancel;
pub(super) mod data_effect;
pub(super) mod drift;
pub(super) mod dry_run;
pub(super) mod git_way;
pub(super) mod impact_line;
pub(super) mod maintenance;
pub(super) mod outcome;
pub(super) mod plan;
pub(super) mod prediction;
pub(super) mod refusal;
pub(super) mod stakes;
pub(super) mod sync_options;
pub(super) mod target;
pub(super) mod tier;
