//! The instant and range queries of Prometheus.

use jiff::Timestamp;
use serde_json::{Value, json};

use super::{Parameters, history};
use crate::lab::state::Lab;

/// Maximum number of samples in a series.
const MAX_POINTS: i64 = 11_000;

/// A query that Prometheus rejects, in its words.
#[derive(Debug, thiserror::Error)]
pub(super) enum QueryError {
    #[error("invalid parameter \"query\": 1:1: parse error: no expression found in input")]
    Empty,
    #[error("invalid parameter \"{0}\": cannot parse \"{1}\" to a valid timestamp")]
    Time(&'static str, String),
    #[error(
        "invalid parameter \"step\": zero or negative query resolution step widths are not accepted. Try a positive integer"
    )]
    Step,
    #[error(
        "exceeded maximum resolution of 11,000 points per timeseries. Try decreasing the query resolution (?step=XX)"
    )]
    Resolution,
}

/// Parses a Unix time or an RFC 3339 time into seconds.
fn time(parameters: &Parameters, name: &'static str) -> Result<i64, QueryError> {
    let text = parameters.get(name).map_or("", String::as_str);
    let unix = text.split('.').next().and_then(|whole| whole.parse().ok());
    let time = unix.map_or_else(|| text.parse(), Timestamp::from_second);
    time.map(Timestamp::as_second)
        .map_err(|_| QueryError::Time(name, text.into()))
}

fn series(lab: &Lab, parameters: &Parameters) -> Result<Vec<history::Series>, QueryError> {
    let query = parameters.get("query").filter(|query| !query.is_empty());
    Ok(history::evaluate(lab, query.ok_or(QueryError::Empty)?))
}

fn sample(series: &history::Series, at: i64, now: i64) -> Value {
    json!([at, series.value(now - at).to_string()])
}

/// Handles `/api/v1/query`.
pub(super) fn instant(lab: &Lab, parameters: &Parameters) -> Result<Value, QueryError> {
    let now = Timestamp::now().as_second();
    let at = if parameters.contains_key("time") {
        time(parameters, "time")?
    } else {
        now
    };
    let all = series(lab, parameters)?;
    let result = all
        .iter()
        .map(|series| json!({"metric": series.labels, "value": sample(series, at, now)}));
    Ok(json!({"resultType": "vector", "result": result.collect::<Value>()}))
}

/// Handles `/api/v1/query_range`.
pub(super) fn range(lab: &Lab, parameters: &Parameters) -> Result<Value, QueryError> {
    let start = time(parameters, "start")?;
    let end = time(parameters, "end")?;
    let step = parameters.get("step");
    let step = step.and_then(|step| step.trim_end_matches('s').parse::<i64>().ok());
    let step = step.filter(|step| *step > 0).ok_or(QueryError::Step)?;
    let steps = (end - start).div_euclid(step);
    if steps > MAX_POINTS {
        return Err(QueryError::Resolution);
    }
    let now = Timestamp::now().as_second();
    let all = series(lab, parameters)?;
    let result = all.iter().filter_map(|series| {
        let times = (0..=steps).map(|nth| start + nth * step);
        let times = times.filter(|at| series.period.contains(at));
        let samples = Vec::from_iter(times.map(|at| sample(series, at, now)));
        (!samples.is_empty()).then(|| json!({"metric": series.labels, "values": samples}))
    });
    Ok(json!({"resultType": "matrix", "result": result.collect::<Value>()}))
}
