//! The Services that lose their endpoints with a workload.

use super::{
    context::{ImpactContext, services},
    format::singular_or_plural,
};
use crate::{
    domain::Workload,
    gate::{ImpactLevel, ImpactLine},
};

/// Returns the impact line about the Services that lose their endpoints without a workload's pods.
pub(super) fn lost_endpoints(cx: &ImpactContext<'_>, workload: &Workload) -> ImpactLine {
    let service_names = services(cx, workload.meta.namespace(), &workload.template_labels);
    let text = if service_names.is_empty() {
        "it stops running: none of its pods is left".to_owned()
    } else {
        singular_or_plural(
            &service_names,
            "Service {} has no endpoints left",
            "Services {} have no endpoints left",
        )
    };
    ImpactLine::new(ImpactLevel::Loss, text).with_plural("have no pods left")
}
