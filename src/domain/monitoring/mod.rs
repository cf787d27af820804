//! What Prometheus and Alertmanager know: alerts and the history of usage.

mod alert;
mod history;

pub(crate) use alert::*;
pub(crate) use history::*;
