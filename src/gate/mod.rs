//! The only way to change anything: classify, plan, preflight, confirm, execute, verify, record.
//!
//! Every change passes one private gate: `Change` → `Authorized` → [`Outcome`]. Each step consumes the
//! one before, and only the gate makes an `Authorized`. The writer takes one by value, so a write without
//! a confirmation does not compile.

mod authorization;
pub(crate) mod command;

mod exec;
pub(crate) mod git;
pub(crate) mod keep;
mod model;
pub(crate) mod new_files;
pub(crate) mod operation;
mod planner;
pub(crate) mod requests;
pub(crate) mod reveal;

pub use authorization::change::Change;
pub use authorization::confirm::{Authorized, Confirmation, GateError, Origin};
pub use authorization::glass::Glass;
pub(crate) use authorization::glass::{GlassError, ReadOnly};
pub use authorization::tier_overrides::Rules;
pub(crate) use authorization::{
    change::{Work, WorkKind},
    confirm::AuthorizedWork,
    given_up::{DELETES, given_up},
    outlook::{Section, Statement, Topic},
    summary::{Route, Summary},
    tier_overrides::{NamedAction, named_actions},
};
pub(crate) use exec::alertmanager::SilenceWriter;
pub use exec::argocd::ArgoWriter;
pub use exec::conflict::Planner;
pub(crate) use exec::conflict::PlannerError;
pub use exec::executor::Executor;
pub(crate) use exec::executor::{NotStarted, Running};
pub(crate) use exec::keeper::{Keeper, NotKept};
pub use exec::kube::KubeWriter;
pub(crate) use exec::kube::apply_dry_run::{ApplyDryRun, ApplyMethod, ManifestChange};
pub use exec::proxmox::PveWriter;
pub(crate) use exec::recover::recover;
pub(crate) use exec::recover::{Readers, Settled};
pub use exec::writer::{Executed, Writer};
pub(crate) use exec::{argocd::request::SenderError, http::ClientError};

pub(crate) use model::app_snapshot::{AppPart, Shown, Standing};
pub use model::cancel::Stop;
pub(crate) use model::impact_line::{AffectedObject, GIT_WAY, UNKNOWN};
pub use model::impact_line::{ImpactLevel, ImpactLine};

pub use model::outcome::Outcome;
pub use model::target::Target;
pub use model::tier::Tier;
pub(crate) use model::{
    data_effect::{Exposure, KeepOffer},
    drift::{InGit, when_healed},
    git_way::{GitField, GitLookup, GitWay},
};
pub use model::{
    dry_run::DryRun,
    plan::{DataAtRisk, OperationPlan},
    refusal::Refusal,
    sync_options::SyncOptions,
};
pub(crate) use operation::proxmox::plan::{GuestOptions, plan as plan_guests};
pub(crate) use planner::{
    impact::{gitops::describe_sources, kept::outside_the_gate, ownership::CRD},
    replan::{NotPlanned, PlanInputs},
};
pub use planner::{plan_change, plan_operation};
