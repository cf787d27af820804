//! What Prometheus and Alertmanager know: alerts and the history of usage.

mod alert;
mod daily;
mod growth;
mod history;
mod matchers;

pub(crate) use alert::*;
pub(crate) use daily::*;
pub(crate) use growth::*;
pub(crate) use history::*;
pub(crate) use matchers::*;
