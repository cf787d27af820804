//! Which of an Application's sources an object comes from. Argo CD does not record this.

use super::Inventory;
use crate::domain::{App, AppSource, Meta, Text};

impl Inventory {
    /// Returns the path in Git of the source that an object comes from. Returns `None` if that is a
    /// chart from a Helm repository, or if the object does not show which source it is.
    pub(crate) fn source_path<'a>(&self, app: &'a App, meta: &Meta) -> Option<&'a Text> {
        // A source with only a `ref` provides values files and no objects.
        let sources = app.sources.iter();
        let mut sources: Vec<&AppSource> = sources
            .filter(|source| !source.path.is_empty() || !source.chart.is_empty())
            .collect();
        if sources.len() > 1 {
            let resources = app.resources.iter();
            let objects: Vec<_> = resources
                .filter_map(|resource| self.object(&resource.reference()))
                .collect();
            sources.retain(|source| match chart_label(meta) {
                Some(_) => is_from_chart(meta, source),
                // A chart that labels its other objects would have labelled this one.
                None => !objects
                    .iter()
                    .any(|other| is_from_chart(other.meta(), source)),
            });
        }
        match sources[..] {
            [source] if !source.path.is_empty() => Some(&source.path),
            _ => None,
        }
    }
}

/// Returns the label that a chart conventionally sets: its name and version.
fn chart_label(meta: &Meta) -> Option<&Text> {
    meta.labels
        .get("helm.sh/chart")
        .or(meta.labels.get("chart"))
}

fn is_from_chart(meta: &Meta, source: &AppSource) -> bool {
    let folder = source.path.trim_end_matches('/').rsplit('/').next();
    let name = folder
        .filter(|folder| !folder.is_empty())
        .unwrap_or(&source.chart);
    let version = chart_label(meta).and_then(|label| label.strip_prefix(name)?.strip_prefix('-'));
    version.is_some_and(|version| {
        version
            .trim_start_matches('v')
            .starts_with(|c: char| c.is_ascii_digit())
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::domain::{AppResource, Key, Labels, Object, Service};

    fn source(path: &str, chart: &str) -> AppSource {
        AppSource {
            path: path.into(),
            chart: chart.into(),
            ..AppSource::default()
        }
    }

    #[test]
    fn a_path_is_named_only_where_one_source_can_be_meant() {
        let of_chart = Meta {
            key: Key::new("shop", "redis"),
            labels: Labels::new(vec![("helm.sh/chart".into(), "redis-1.2.0".into())]),
            ..Meta::default()
        };
        let plain = Meta::default();
        let mut inventory = Inventory::new();
        let service = Service {
            meta: of_chart.clone(),
            ..Service::default()
        };
        inventory.put(Object::Service(service.into()));
        let resource = AppResource {
            kind: "Service".into(),
            namespace: "shop".into(),
            name: "redis".into(),
            ..AppResource::default()
        };
        for (first, meta, expected) in [
            (source("", ""), &plain, Some("apps/shop")),
            (source("apps/other", ""), &plain, None),
            (source("", "redis"), &plain, Some("apps/shop")),
            (source("", "redis"), &of_chart, None),
            (source("", "unlabelled"), &plain, None),
            (source("charts/redis", ""), &of_chart, Some("charts/redis")),
        ] {
            let app = App {
                sources: vec![first, source("apps/shop", "")],
                resources: vec![resource.clone()],
                ..App::default()
            };
            let path = inventory.source_path(&app, meta).map(|path| &**path);
            assert_eq!(path, expected, "{:?}", app.sources);
        }
    }
}
