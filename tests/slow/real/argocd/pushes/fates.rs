//! Gives the table of fates to the real Argo CD, and to the check with and without a login.

use serde_json::{Value, json};

use super::site::{
    Files, Site, application, awaits_confirmation, has_condition, name, pvc, stopped_for,
};
use crate::{
    real::argocd::{app::config_map, server::ArgoCd},
    support::soak,
};

fn app_name(case: &Value) -> String {
    format!("fate-{}", case["name"].as_str().unwrap())
}

fn add_files(files: &mut Files, site: &Site<'_>, case: &Value, is_after: bool) {
    let name = app_name(case);
    let automated = case
        .get("automated")
        .cloned()
        .unwrap_or_else(|| json!({"prune": true}));
    let options: Vec<&str> = case["options"]
        .as_array()
        .into_iter()
        .flatten()
        .filter_map(Value::as_str)
        .collect();
    let mut app = application(&name, &name, &[site.source(&name)], &automated, &options);
    if case["app"] == "deleted without finalizer" {
        app["metadata"]["finalizers"] = json!([]);
    }
    let mut live = pvc("data", &case["live"]);
    let mut changed = pvc("data", case.get("manifest").unwrap_or(&case["live"]));
    changed["metadata"]["labels"] = json!({"changed": "true"});
    let manifest = match (is_after, case["manifest"].as_str()) {
        // The server refuses it, so it is in Git and not in the cluster.
        (false, Some("removed")) if case["live"] == "absent" => {
            live["spec"]["accessModes"] = json!([]);
            Some(live)
        }
        (false, _) if case["live"] == "absent" => None,
        (false, _) | (true, Some("same")) => Some(live),
        (true, Some(_)) => None,
        (true, None) => Some(changed),
    };
    if is_after
        && case["app"]
            .as_str()
            .is_some_and(|step| step.starts_with("deleted"))
    {
        return;
    }
    files.insert(format!("argocd-apps/{name}.json"), app.to_string());
    files.insert(format!("{name}/README"), String::new());
    files.extend(manifest.map(|manifest| (format!("{name}/pvc.json"), manifest.to_string())));
    if !(is_after && case["app"] == "emptied") {
        files.insert(
            format!("{name}/settings.json"),
            config_map("settings", &is_after.to_string()).to_string(),
        );
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn argo_cd_gives_each_case_the_fate_in_the_table() {
    let Some(argo) = ArgoCd::start().await else {
        return;
    };
    let table: Vec<Value> =
        serde_saphyr::from_str(include_str!("../../../../fixtures/sync/fates.yaml")).unwrap();
    let cases = soak::sample(&mut fastrand::Rng::with_seed(soak::seed(84)), table, 6);
    let site = Site::new(&argo, "fate");
    let commit = |is_after| {
        let mut files = Files::new();
        for case in &cases {
            add_files(&mut files, &site, case, is_after);
        }
        site.commit(&files);
    };
    commit(false);
    site.deploy().await;
    let before = site.pvcs().await;
    commit(true);
    let reports = [site.check("admin").await, site.check("bad").await];
    site.push().await;
    let after = site.pvcs().await;
    let apps = site.applications().await;
    let mut mistakes = Vec::new();
    for case in &cases {
        let key = format!("{}/data", app_name(case));
        let app = apps.iter().find(|app| name(app) == app_name(case));
        let waits = app.is_some_and(|app| {
            awaits_confirmation(app) || case["app"] == "emptied" && has_condition(app, "SyncError")
        });
        // Where nothing changes, or the server refuses the change, the PVC does not show whether it was applied.
        let is_refused =
            app.is_some_and(|app| app["status"]["operationState"]["phase"] == "Failed");
        let seen: &[&str] = match (before.get(&key), after.get(&key)) {
            (None, None) => &["left"],
            (None, Some(_)) => &["applied"],
            (Some(_), None) if app.is_none() => &["cascaded"],
            (Some(_), None) => &["pruned"],
            (Some(old), Some(new)) if old["metadata"]["uid"] != new["metadata"]["uid"] => {
                &["recreated"]
            }
            (Some(_), Some(_)) if waits => &["awaiting confirmation"],
            (Some(_), Some(new)) if new["metadata"]["labels"]["changed"] == "true" => &["applied"],
            (Some(_), Some(_)) if case["manifest"] == "same" || is_refused => &["applied", "left"],
            (Some(_), Some(_)) => &["left"],
        };
        if seen.iter().all(|fate| case["fate"] != *fate) {
            mistakes.push(format!("{case}: Argo CD shows {seen:?}"));
        }
        let is_lost = matches!(seen, ["pruned" | "cascaded" | "recreated"]);
        // Without a login, the last manifests stand for the live objects.
        let judges = if case["live"] == "absent" {
            &reports[..1]
        } else {
            &reports
        };
        for report in judges
            .iter()
            .filter(|report| stopped_for(report).contains(&key) != is_lost)
        {
            mistakes.push(format!(
                "{case}: the check is wrong, offline {}",
                report["offline"]
            ));
        }
    }
    assert!(mistakes.is_empty(), "{mistakes:#?}");
}
