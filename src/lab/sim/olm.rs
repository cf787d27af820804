//! The simulated Operator Lifecycle Manager. It runs approved InstallPlans, and installs nothing.

use jiff::Timestamp;
use serde_json::{Value, json};

use crate::lab::{
    objects::{stamp, text},
    world::World,
};

/// Moves each approved InstallPlan to its next phase.
pub(super) fn tick(world: &World, at: Timestamp) {
    for plan in world.matching("InstallPlan", |plan| plan["spec"]["approved"] == true) {
        let (phase, conditions) = match text(&plan, "/status/phase") {
            "RequiresApproval" => ("Installing", json!([])),
            "Installing" => {
                update_subscriptions(world, &plan);
                let installed =
                    json!({"type": "Installed", "status": "True", "lastTransitionTime": stamp(at)});
                ("Complete", json!([installed]))
            }
            _ => continue,
        };
        edit(world, &plan, |status| {
            status["phase"] = json!(phase);
            status["conditions"] = conditions;
        });
    }
}

fn update_subscriptions(world: &World, plan: &Value) {
    let meta = &plan["metadata"];
    let subscriptions = world.matching("Subscription", |subscription| {
        subscription["metadata"]["namespace"] == meta["namespace"]
            && subscription["status"]["installPlanRef"]["name"] == meta["name"]
    });
    for subscription in subscriptions {
        edit(world, &subscription, |status| {
            status["installedCSV"] = status["currentCSV"].clone();
            status["state"] = json!("AtLatestKnown");
            status["conditions"] = json!([]);
        });
    }
}

/// Changes the status of an object.
fn edit(world: &World, object: &Value, change: impl FnOnce(&mut Value)) {
    let [kind, namespace, name] =
        ["/kind", "/metadata/namespace", "/metadata/name"].map(|path| text(object, path));
    world.edit(kind, namespace, name, |stored| {
        change(&mut stored["status"])
    });
}
