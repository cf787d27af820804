//! Read-only clients for Prometheus and Alertmanager: firing alerts and the history of usage.

mod alertmanager;
mod alerts;
mod client;
mod connector;
mod daily;
mod error;
mod history;
mod past_alerts;
mod poll;
mod prometheus;
mod queries;
mod state;

pub(crate) use alertmanager::Alertmanager;
pub(in crate::sources) use alerts::alerts_of_rules;
pub(crate) use connector::{Connector, Credentials, Settings};
pub(crate) use error::MonitoringError;
pub(crate) use poll::Monitor;
pub(crate) use prometheus::Prometheus;
