//! The tools that explain a fault: `diagnose` and `evidence`.

use schemars::JsonSchema;
use serde::Deserialize;

use super::{Call, ReadTool, ToolError, overview};
use crate::{
    assistant::collect,
    cli::output::{ALL_IN_JSON, alerts, diagnosis::text},
    domain::ObjectRef,
    insight::{
        alerts::Alerts,
        diagnosis::{Conclusion, Diagnosis},
    },
    investigation::{Depth, diagnose_object},
    stores::journal,
};

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct Diagnose {
    /// The object, as kind/namespace/name or kind/name, such as pvc/media/config, app/shop, vm/db
    /// or lxc/211. Without it, all incidents are listed, from more logs than `overview` reads.
    subject: Option<String>,
    /// The namespace to look in.
    namespace: Option<String>,
}

impl ReadTool for Diagnose {
    const NAME: &'static str = "diagnose";
    const DESCRIPTION: &'static str = "Find the cause of an object's problem with redbutton's \
        rules: ranked causes with their certainty, evidence, the object to fix and the checks made.";

    async fn run(self, call: &mut Call<'_>) -> Result<String, ToolError> {
        let Some(subject) = self.subject else {
            let namespace = call.select(self.namespace)?;
            let namespace = namespace.as_deref();
            return Ok(overview::report(call, Depth::Thorough { namespace }).await);
        };
        call.prefer(self.namespace);
        let object = call.find(&subject).await?;
        let mut diagnosis = diagnose(call, &object).await?;
        let ctx = &call.ctx;
        let inventory = &call.snapshot.inventory;
        journal::add_history(&journal::history(ctx), &mut diagnosis, None, ctx.now());
        let mut answer = text(&diagnosis, inventory, None);
        if diagnosis.fault {
            answer += &format!("\nIDs of the causes: {}\n", cause_ids(&diagnosis));
        }
        if let Some(status) = call.backup_status(&object) {
            answer += &format!("\nBackup {status}\n");
        }
        let linked = Alerts::link(inventory, &[]);
        let firing = linked.as_ref().map(|all| all.about(inventory, &object));
        let firing = alerts::lines(firing.as_deref().unwrap_or_default());
        if !firing.is_empty() {
            answer += &format!("\nFiring alerts\n   {}", firing.join("\n   "));
        }
        Ok(answer.replace(ALL_IN_JSON, ""))
    }
}

pub(super) async fn diagnose(
    call: &mut Call<'_>,
    object: &ObjectRef,
) -> Result<Conclusion, ToolError> {
    let runbooks = call.runbooks().await;
    let diagnosis = diagnose_object(&call.ctx, &mut call.snapshot, &runbooks, object).await;
    diagnosis.ok_or_else(|| no_diagnosis(object))
}

pub(super) fn cause_ids(diagnosis: &Diagnosis) -> String {
    let ids: Vec<&str> = diagnosis.causes.iter().map(|cause| &*cause.id).collect();
    ids.join(", ")
}

fn no_diagnosis(object: &ObjectRef) -> ToolError {
    let reason = format!("{} cannot be diagnosed", object.short());
    ToolError::new(
        reason,
        "Read it with `get`, or name an object that uses it.",
    )
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct EvidenceTool {
    /// The object that shows the fault, as kind/namespace/name or kind/name.
    subject: String,
    /// The namespace to look in.
    namespace: Option<String>,
}

impl ReadTool for EvidenceTool {
    const NAME: &'static str = "evidence";
    const DESCRIPTION: &'static str = "Collect all that an engineer needs for one fault, in at most \
        60 kB: the objects involved, their events, configuration and logs, what changed, the rules' \
        causes and what could not be read. Each piece has an ID to quote.";
    /// The evidence is cut to be read as a whole.
    const PAGE_BYTES: usize = 64_000;

    async fn run(self, call: &mut Call<'_>) -> Result<String, ToolError> {
        call.prefer(self.namespace);
        let object = call.find(&self.subject).await?;
        let runbooks = call.runbooks().await;
        let evidence = collect::collect(&call.ctx, &mut call.snapshot, &runbooks, &object).await;
        Ok(evidence.ok_or_else(|| no_diagnosis(&object))?.markdown())
    }
}
