//! Helpers for the writer tests: build plans directly, then confirm and execute them.

use std::{path::Path, time::Duration};

use redbutton::{
    domain::{ObjectRef, Time},
    journal::Journal,
    redbutton::{Action, DryRun, Glass, KubeWriter, Outcome, Plan, Preflighted, Target, Tier},
};
use serde_json::Value;

/// Returns a target with the object's current UID and resource version.
pub fn target(object: &Value, kind: &str) -> Target {
    let meta = |field: &str| {
        object["metadata"][field]
            .as_str()
            .unwrap_or_default()
            .to_owned()
    };
    let object = ObjectRef::new(kind, &meta("namespace"), &meta("name"));
    Target::new(object, meta("uid"), meta("resourceVersion"))
}

/// Returns a plan for one object in the context `admin`.
pub fn plan(action: Action, target: Target) -> Plan {
    Plan {
        targets: vec![target],
        tier: Tier::Destroy,
        ..Plan::new(action, "admin".into())
    }
}

/// Breaks the glass, confirms the plan as a user would, and executes it.
pub async fn confirm_and_execute(folder: &Path, writer: &KubeWriter, plan: Plan) -> Outcome {
    let now = Time::now();
    let mut glass = Glass::default();
    glass
        .smash("admin", "a test", now + Duration::from_secs(60))
        .unwrap();
    let typed = plan.typed();
    let confirmed = Preflighted::new(plan, DryRun::None, now)
        .confirm(&glass, &typed, now)
        .unwrap();
    let journal = Journal::in_folder(folder);
    let outcome = writer.execute(confirmed, &journal, "tester", &|_| {});
    outcome.await.unwrap()
}
