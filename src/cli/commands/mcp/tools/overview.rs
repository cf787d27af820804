//! The tools that look at the whole cluster: `overview` and `policy`.

use schemars::JsonSchema;
use serde::Deserialize;

use super::{Call, ReadTool, ToolError};
use crate::{
    cli::output::{
        ALL_IN_JSON, policy,
        report::{collect, print},
    },
    insight::{alerts::Alerts, diagnosis::Description},
    investigation::{self, Depth, policy::evaluate},
    snapshot::manifests::Located,
};

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct Overview {
    /// Show only this namespace.
    namespace: Option<String>,
}

impl ReadTool for Overview {
    const NAME: &'static str = "overview";
    const DESCRIPTION: &'static str = "Show what is wrong now: the incidents of the cluster, Argo \
        CD, VMs and Proxmox VE with their alerts, the load of the nodes, and what could not be read.";

    async fn run(self, call: &mut Call<'_>) -> Result<String, ToolError> {
        call.select(self.namespace)?;
        Ok(report(call, Depth::Quick(Description::Brief)).await)
    }
}

/// Scans for incidents, and returns the report on the selected namespace.
pub(super) async fn report(call: &mut Call<'_>, depth: Depth<'_>) -> String {
    let runbooks = call.runbooks().await;
    let scan = investigation::scan(&call.ctx, &mut call.snapshot, &runbooks, depth).await;
    let ctx = &call.ctx;
    let snapshot = &call.snapshot;
    let alerts = Alerts::link(&snapshot.inventory, &scan.incidents);
    let alerts = alerts.as_ref();
    let only = ctx.globals.namespace.as_deref();
    let incidents = collect::selected(&snapshot.inventory, &scan, alerts, only);
    let text = print::text(&collect::report(snapshot, ctx, &scan, &incidents, alerts));
    // a client has no flags
    text.replace(ALL_IN_JSON, "")
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct Policy {
    /// Check only this namespace.
    namespace: Option<String>,
}

impl ReadTool for Policy {
    const NAME: &'static str = "policy";
    const DESCRIPTION: &'static str = "Check the objects against the profile's policy rules, such \
        as missing limits, plaintext secrets and data without a backup. The worst findings come first.";

    async fn run(self, call: &mut Call<'_>) -> Result<String, ToolError> {
        let namespace = call.select(self.namespace)?;
        let snapshot = &call.snapshot;
        let inventory = snapshot.inventory.clone();
        let reader = snapshot.reader();
        Ok(policy::text(&Located {
            evaluation: evaluate(&call.ctx, inventory, reader, namespace, snapshot.now).await,
            sources: Vec::new(),
        }))
    }
}
