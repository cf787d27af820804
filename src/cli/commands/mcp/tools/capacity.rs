//! The tool `capacity`.

use schemars::JsonSchema;
use serde::Deserialize;

use super::{Call, ReadTool, ToolError};
use crate::{
    cli::{
        output::{capacity as print, forecasts::Forecasts},
        subject,
    },
    domain::{Kind, Text},
    insight::capacity::{self, CapacityOverview, Forecast, WorkloadRequest},
};

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct Capacity {
    /// A workload to place: `[N x] SIZE or CPU/MEMORY [CLASS/SIZE] [LABEL=VALUE] [tolerate:TAINT]`,
    /// such as `3 x medium` or `2 x 4/8Gi nfs/20Gi`.
    what_if: Option<String>,
    /// The namespace whose quotas apply to `what_if`.
    namespace: Option<String>,
    /// A node whose pods must be scheduled elsewhere.
    lose: Option<String>,
}

impl ReadTool for Capacity {
    const NAME: &'static str = "capacity";
    const DESCRIPTION: &'static str = "Show capacity and requests by node, namespace and \
        StorageClass. Or simulate the scheduler: whether a workload fits, or a node may be lost.";

    async fn run(self, call: &mut Call<'_>) -> Result<String, ToolError> {
        call.prefer(self.namespace);
        let ctx = &call.ctx;
        let snapshot = &call.snapshot;
        let inventory = &snapshot.inventory;
        let profile = &ctx.profile;
        if let Some(reason) = snapshot.unread(&[Kind::Node, Kind::Pod]) {
            let advice = "Capacity needs all nodes and pods. `overview` shows what can be read.";
            return Err(ToolError::new(reason, advice));
        }
        match (self.what_if, self.lose) {
            (None, None) => {
                let forecasts = Forecasts::of(inventory, profile, None, snapshot.now);
                let overview = CapacityOverview::of(inventory, profile);
                Ok(print::overview(&overview, &forecasts, false))
            }
            (Some(text), None) => {
                let request = WorkloadRequest {
                    namespace: ctx.globals.namespace.as_deref().unwrap_or_default().into(),
                    ..WorkloadRequest::parse(&text, profile).map_err(ToolError::arguments)?
                };
                let answer = capacity::with_reserve(inventory, profile, &request);
                Ok(print::answer(&request, &answer, profile, false))
            }
            (None, Some(name)) => {
                let nodes = capacity::nodes(inventory, profile);
                let lost = subject::node(&nodes, &name).map_err(ToolError::arguments)?;
                let label = |node: &Text| {
                    let found = nodes.iter().find(|capacity| capacity.node == *node);
                    found.map_or_else(|| node.to_string(), |capacity| capacity.label.clone())
                };
                let forecast = Forecast::of_loss(inventory, &lost.node);
                Ok(print::loss(&lost.label, &forecast, &label, false))
            }
            (Some(_), Some(_)) => Err(ToolError::arguments(
                "expected `what_if` or `lose`, not both",
            )),
        }
    }
}
