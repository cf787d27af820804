//! The output of a chart, and the live object that stands in for it.

use serde_json::Value;

use crate::gitops::source::{place::Place, rendering::Rendering, target::Identity};

/// The result of `helm template`.
#[derive(Clone, Debug)]
pub(in crate::gitops) struct Output {
    pub rendering: Rendering,
    /// The template of each object, as a path in the chart's checkout.
    pub templates: Vec<String>,
    /// The values after every override.
    pub values: Value,
}

impl Output {
    pub(in crate::gitops) fn template_of(&self, id: &Identity) -> &str {
        let mut objects = self.rendering.objects.iter().zip(&self.templates);
        let found = objects.find(|(object, _)| id.matches(object));
        found.map_or("", |(_, template)| template)
    }
}

/// A live object, taken for the output of a release.
#[derive(Clone, Debug)]
pub(in crate::gitops) struct StandIn {
    pub release: Place,
    pub manifest: Value,
    /// How many of the object's name and labels point to the release.
    pub likeness: usize,
}
