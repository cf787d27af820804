//! Approves an InstallPlan of the Operator Lifecycle Manager.

use std::sync::Arc;

use serde_json::{Value, json};

use crate::{
    domain::{Custom, ObjectRef, group_of},
    gate::{
        DataAtRisk, ImpactLevel, ImpactLine, Refusal, Target, Tier,
        exec::wait::Progress,
        model::stakes::Stakes,
        operation::{
            guided::Guided,
            spec::{Drift, Spec},
            step::{Body, Call, Inputs, KubeWrite, Step, Ways},
        },
    },
    insight::upgrades::{INSTALL_PLAN, SUBSCRIPTION, csvs_of, subscriptions_of},
    inventory::Inventory,
    text::shell_word,
};

pub(in crate::gate::operation) const DEFINITION: Guided = Guided {
    spec: Spec {
        name: "installplan.approve",
        title: "approve {}",
        tier: Tier::Disrupt,
        kinds: &["InstallPlan"],
        stakes: Stakes::risks(
            "what the operator changes or migrates is not checked",
            "this cannot be undone: OLM cannot roll an upgrade back",
        ),
        drift: Drift::None,
    },
    label: "approve the InstallPlan",
    is_listed: |_, _| true,
    ways,
};

const GROUP: &str = "operators.coreos.com";

fn ways(inputs: &Inputs<'_>, object: &ObjectRef) -> Ways {
    vec![approval(inputs, object)]
}

fn approval(inputs: &Inputs<'_>, object: &ObjectRef) -> Result<Step, String> {
    let inventory = inputs.inventory;
    let plans = inventory.custom(INSTALL_PLAN);
    let plan = plans.and_then(|plans| plans.get(&object.key));
    let Some((plan, kind)) = plan.zip(inventory.api_kind(INSTALL_PLAN)) else {
        return Err(match inventory.read_failure(INSTALL_PLAN) {
            Some(reason) => format!("InstallPlans were not read ({reason})"),
            None if inventory.is_listed(INSTALL_PLAN) => Refusal::Gone(object.clone()).to_string(),
            None => "InstallPlans have not been read yet".into(),
        });
    };
    if group_of(&plan.api_version) != GROUP {
        return Err(format!("it is not an InstallPlan of {GROUP}"));
    }
    if plan.body["spec"]["approved"] == true {
        return Err("it is already approved".into());
    }
    if let Some(phase @ ("Complete" | "Failed")) = plan.text("status.phase") {
        return Err(format!("it has ended: its phase is {phase}"));
    }
    let meta = &plan.meta;
    let key = &object.key;
    let target = Target::new(object.clone(), &*meta.uid, &*meta.resource_version);
    let command = format!(
        r#"{} patch installplan {} -n {} --type merge -p '{{"spec":{{"approved":true}}}}'"#,
        inputs.tool(),
        shell_word(&key.name),
        shell_word(&key.namespace)
    );
    let patch = json!({
        "metadata": {"uid": target.uid, "resourceVersion": target.version},
        "spec": {"approved": true},
    });
    Ok(Step {
        way: "OLM".into(),
        at_risk: DataAtRisk::Nothing,
        command,
        impact: impact(inventory, plan),
        call: Call::Kubernetes(Arc::new(KubeWrite {
            target: target.clone(),
            method: "PATCH",
            path: kind.object_path(&key.namespace, &key.name),
            body: Body::Given(patch),
            progress,
        })),
        target,
    })
}

fn impact(inventory: &Inventory, plan: &Custom) -> Vec<ImpactLine> {
    let subscriptions: Vec<&Custom> = subscriptions_of(inventory, plan).collect();
    let installs = |csv: &str| {
        let mut all = subscriptions.iter();
        let own = all.find(|subscription| subscription.text("status.currentCSV") == Some(csv));
        let installed = own.and_then(|subscription| subscription.text("status.installedCSV"));
        let text = match installed.filter(|installed| *installed != csv) {
            Some(installed) => format!("it installs CSV {csv}, which replaces {installed}"),
            None => format!("it installs CSV {csv}"),
        };
        ImpactLine::new(ImpactLevel::Plain, text)
    };
    let mut lines: Vec<ImpactLine> = csvs_of(plan).into_iter().map(installs).collect();
    let mut add = |level, text: &str| lines.push(ImpactLine::new(level, text));
    add(
        ImpactLevel::Caution,
        "the operator gets its new CRDs and permissions, and may restart what it manages",
    );

    let name = plan.meta.name();
    if !inventory.is_listed(SUBSCRIPTION) {
        let text = format!("whether {name} is the current plan: Subscriptions were not read");
        add(ImpactLevel::Unknown, &text);
    } else if subscriptions.is_empty() {
        let text = format!("no Subscription refers to {name}: a newer plan may have replaced it");
        add(ImpactLevel::Caution, &text);
    }
    lines
}

fn progress(plan: &Value) -> Progress {
    let status = &plan["status"];
    match status["phase"].as_str() {
        Some("Complete") => {
            Progress::Done("is Complete. Its CSVs show whether the operators have started".into())
        }
        Some("Failed") => {
            let conditions = status["conditions"].as_array().into_iter().flatten();
            let failed = conditions.filter(|condition| condition["status"] == "False");
            let mut messages = failed.chain([status]).map(|part| &part["message"]);
            let message = messages.find_map(Value::as_str);
            Progress::Failed(format!(
                "is Failed: {}",
                message.unwrap_or("it gives no reason")
            ))
        }
        _ if plan["spec"]["approved"] != true => Progress::Failed("is not approved".into()),
        Some("Installing") => Progress::Running("is Installing".into()),
        _ => Progress::Running("is approved and waits for OLM".into()),
    }
}
