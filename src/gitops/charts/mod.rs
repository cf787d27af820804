//! The chart cache and the results of Helm's runs, which a draft holds. `helm` renders and edits the
//! charts.

mod cache;
mod output;
mod workspace;

pub(crate) use self::cache::{CacheMode, ChartCache};
pub(super) use self::{
    cache::Remote,
    output::{Output, StandIn},
    workspace::{LastRun, Workspace},
};
