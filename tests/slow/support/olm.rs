//! An operator upgrade that waits for its approval, as OLM reports it.

use serde_json::{Value, json};

pub const OLM: &str = "/apis/operators.coreos.com/v1alpha1/namespaces/media";

/// Returns the InstallPlan with this name, which upgrades `{name}-operator` and adds a dependency.
pub fn install_plan(name: &str) -> Value {
    let csvs = [format!("{name}-operator.v1.1.0"), "helper.v0.3.0".into()];
    json!({
        "apiVersion": "operators.coreos.com/v1alpha1", "kind": "InstallPlan",
        "metadata": {"name": name},
        "spec": {"approval": "Manual", "approved": false, "clusterServiceVersionNames": csvs, "generation": 2},
        "status": {"phase": "RequiresApproval", "catalogSources": []},
    })
}

/// Returns the Subscription that waits for that InstallPlan.
pub fn subscription(name: &str) -> Value {
    let operator = format!("{name}-operator");
    let pending =
        json!({"type": "InstallPlanPending", "status": "True", "reason": "RequiresApproval"});
    json!({
        "apiVersion": "operators.coreos.com/v1alpha1", "kind": "Subscription",
        "metadata": {"name": operator, "creationTimestamp": "2026-01-01T00:00:00Z"},
        "spec": {"name": operator, "channel": "stable", "installPlanApproval": "Manual"},
        "status": {
            "state": "UpgradePending",
            "installedCSV": format!("{operator}.v1.0.0"),
            "currentCSV": format!("{operator}.v1.1.0"),
            "installPlanRef": {"namespace": "media", "name": name},
            "conditions": [pending],
        },
    })
}
