//! The query API of Prometheus, which Thanos Querier serves too.

use std::collections::BTreeMap;

use serde::{Deserialize, Deserializer, de::DeserializeOwned};

use super::{
    client::{Client, MAX_MESSAGE},
    connector::Connector,
    error::MonitoringError,
    queries::{self, Window},
};
use crate::{
    domain::{PeakMemory, Sample, Text, Time, redacted},
    text::fit,
};

/// Data that a server returned, and the reasons why it may be incomplete.
#[derive(Debug, Default)]
pub(super) struct Partial<T> {
    pub data: T,
    pub gaps: Vec<DataGap>,
}

/// A reason why data may be incomplete.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct DataGap {
    pub why: String,
    pub is_timeout: bool,
}

impl DataGap {
    /// A gap in a response that did arrive.
    pub(super) const fn in_response(why: String) -> Self {
        Self {
            why,
            is_timeout: false,
        }
    }
}

impl<T> Partial<T> {
    pub(super) fn map<U>(self, convert: impl FnOnce(T) -> U) -> Partial<U> {
        Partial {
            data: convert(self.data),
            gaps: self.gaps,
        }
    }
}

/// The envelope of every successful response.
#[derive(Deserialize)]
pub(super) struct Envelope<T> {
    pub data: T,
    warnings: Option<Vec<String>>,
}

/// One series of a result, without the samples that are negative, infinite or not a number.
#[derive(Debug)]
pub(super) struct Series {
    pub labels: BTreeMap<Text, Text>,
    /// Oldest first. The result of an instant query has one.
    pub samples: Vec<Sample>,
}

impl Series {
    /// Returns the value of a label, unless it is missing or empty.
    pub(super) fn label(&self, name: &str) -> Option<Text> {
        let value = self.labels.get(name);
        value.filter(|value| !value.is_empty()).cloned()
    }
}

impl<'de> Deserialize<'de> for Series {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        #[derive(Deserialize)]
        struct Wire {
            metric: BTreeMap<Text, Text>,
            value: Option<(f64, String)>,
            values: Option<Vec<(f64, String)>>,
        }
        let wire = Wire::deserialize(deserializer)?;
        let points = wire.values.into_iter().flatten().chain(wire.value);
        let mut samples: Vec<Sample> = points.filter_map(sample).collect();
        samples.shrink_to_fit();
        Ok(Self {
            labels: wire.metric,
            samples,
        })
    }
}

fn sample((seconds, value): (f64, String)) -> Option<Sample> {
    let at = Time::from_second(seconds as i64).ok()?;
    let value: f64 = value.parse().ok()?;
    (value.is_finite() && value >= 0.0).then_some(Sample { at, value })
}

/// A read-only client for Prometheus.
#[derive(Clone)]
pub(crate) struct Prometheus {
    client: Client,
    /// The time at which queries are evaluated.
    now: Time,
}

impl Prometheus {
    pub(super) const fn new(client: Client, now: Time) -> Self {
        Self { client, now }
    }

    /// Returns a client whose queries end at `now`, or `None` if there is no Prometheus.
    pub(crate) async fn connect(
        connector: &Connector,
        now: Time,
    ) -> Result<Option<Self>, MonitoringError> {
        let client = connector.client().await?;
        Ok(client.map(|client| Self::new(client, now)))
    }

    /// Returns the highest working set of a container in the last week, over all pods whose whole
    /// name matches the regular expression `pods`; `None` if there is no sample.
    pub(crate) async fn peak_memory(
        &self,
        namespace: &str,
        pods: &str,
        container: &str,
    ) -> Result<Option<PeakMemory>, MonitoringError> {
        let query = queries::peak_memory(namespace, pods, container);
        let found = self.query_range(&query, queries::PEAK_WINDOW).await?.data;
        let samples = || found.iter().flat_map(|series| &series.samples);
        let bytes = samples().map(|sample| sample.value as u64).max();
        let since = samples().map(|sample| sample.at).min();
        let peak = bytes.filter(|bytes| *bytes > 0).zip(since);
        Ok(peak.map(|(bytes, since)| PeakMemory { bytes, since }))
    }

    /// Returns a client whose queries end this many seconds earlier.
    pub(super) fn earlier_by(&self, seconds: i64) -> Self {
        let earlier = Time::from_second(self.now.as_second() - seconds);
        Self::new(self.client.clone(), earlier.unwrap_or(Time::UNIX_EPOCH))
    }

    pub(super) async fn query(&self, query: &str) -> Result<Partial<Vec<Series>>, MonitoringError> {
        let time = self.now.as_second().to_string();
        self.series("/api/v1/query", &[("query", query), ("time", &time)])
            .await
    }

    pub(super) async fn query_range(
        &self,
        query: &str,
        window: Window,
    ) -> Result<Partial<Vec<Series>>, MonitoringError> {
        let end = self.now.as_second();
        let start = end.saturating_sub_unsigned(window.length.as_secs());
        let start = start.to_string();
        let end = end.to_string();
        let step = window.step.as_secs().to_string();
        let parameters = [
            ("query", query),
            ("start", &start),
            ("end", &end),
            ("step", &step),
        ];
        self.series("/api/v1/query_range", &parameters).await
    }

    async fn series(
        &self,
        path: &str,
        parameters: &[(&str, &str)],
    ) -> Result<Partial<Vec<Series>>, MonitoringError> {
        #[derive(Deserialize)]
        struct Data {
            result: Option<Vec<Series>>,
        }
        let found: Partial<Data> = get(&self.client, path, parameters).await?;
        Ok(found.map(|data| data.result.unwrap_or_default()))
    }
}

/// Returns the `data` of a response. Thanos reports a store that did not respond as a warning.
pub(super) async fn get<T: DeserializeOwned>(
    client: &Client,
    path: &str,
    parameters: &[(&str, &str)],
) -> Result<Partial<T>, MonitoringError> {
    let Envelope { data, warnings } = client.get(path, parameters).await?;
    let mut warnings = warnings.into_iter().flatten();
    // remarks on the query itself do not mean that data is missing
    let warning = warnings.find(|warning| !warning.starts_with("PromQL "));
    let gap =
        warning.map(|text| format!("partial response: {}", fit(&redacted(text), MAX_MESSAGE)));
    Ok(Partial {
        data,
        gaps: gap.into_iter().map(DataGap::in_response).collect(),
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn samples_that_are_not_amounts_are_gaps() {
        let text = r#"{"metric":{"node":"a","pod":""},"values":[[10,"1.5"],[20,"NaN"],[30,"+Inf"],[40,"-1"],[50.5,"2e3"],[1e300,"1"]]}"#;
        let series: Series = serde_json::from_str(text).unwrap();
        let samples = series.samples.iter();
        let samples: Vec<_> = samples.map(|at| (at.at.as_second(), at.value)).collect();
        assert_eq!(samples, [(10, 1.5), (50, 2000.0)]);
        assert_eq!(series.label("node").as_deref(), Some("a"));
        assert_eq!(series.label("pod"), None);
    }
}
