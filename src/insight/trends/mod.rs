//! Trends of usage: when volumes and pools will be full, and the recent load of nodes.
//!
//! A series comes from Prometheus if it has one, and otherwise from the console's own samples.

mod basis;
mod fit;
mod forecast;
mod load;
mod pace;
mod statistics;
#[cfg(test)]
pub(crate) mod tests;

pub(crate) use basis::{Basis, age_remark, old_usage};
pub(crate) use forecast::{
    FillForecast, class_forecasts, forecast, forecasts, lvm_forecasts, object_of,
};
pub(crate) use load::{NodeLoad, node_load};
pub(crate) use pace::{MIN_PACE_SAMPLES, Pace, pace};
