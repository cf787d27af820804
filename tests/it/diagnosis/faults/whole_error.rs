//! A diagnosis uses the lines around an error, its traceback and its remedy.

use redbutton::internal::{
    domain::ObjectRef,
    insight::{
        diagnosis::{Cause, LogContext},
        incidents::survey_with,
    },
};
use serde_json::json;

use super::resolve::{configured, crash, env, mount};
use crate::common::cluster::Cluster;

const WEB: &str = "Deployment/web";
const UNKNOWN: &str = "app-error-unknown";

fn first(cluster: &Cluster) -> Cause {
    cluster.diagnose("Deployment", "web").causes.remove(0)
}

fn context(log: &str) -> LogContext {
    let mut evidence = first(&crash(log)).evidence.into_iter();
    *evidence.find_map(|item| item.context).unwrap()
}

#[track_caller]
fn assert_quotes(cause: &Cause, quote: &str) {
    let mut evidence = cause.evidence.iter();
    assert!(evidence.any(|item| item.quote == quote), "{cause:#?}");
}

fn traceback(file: &str, code: &str) -> String {
    format!(
        "Traceback (most recent call last):\n  File \"{file}\", line 2, in start\n    {code}\n  \
         File \"/usr/lib/python3/shelf.py\", line 7, in fill\n    return a / b\n\
         ZeroDivisionError: division by zero\n"
    )
}

#[test]
fn a_short_log_is_shown_whole_and_masked() {
    let found = context(
        "INFO using postgres://shop:hunter22@db/shop\nat 'colour red'\nFATAL the shelf has collapsed\nINFO bye\n",
    );
    assert_eq!(
        found.before,
        ["INFO using postgres://shop:***@db/shop", "at 'colour red'"]
    );
    assert_eq!(found.after, ["INFO bye"]);
}

#[test]
fn a_long_log_shows_the_lines_next_to_its_error() {
    let long = "INFO filled a shelf\n".repeat(40);
    let found = context(&format!(
        "{long}at 'colour red'\nFATAL the shelf has collapsed\n"
    ));
    assert_eq!(found.before.len(), 8);
    assert_eq!(found.before[7], "at 'colour red'");
    let attempts = "INFO next attempt\nERROR the shelf has collapsed\n".repeat(20);
    assert_eq!(context(&attempts).before, ["INFO next attempt"]);
}

#[test]
fn a_log_without_an_error_is_shown_if_the_cause_is_unknown() {
    assert_eq!(context("INFO one\nINFO two\n").before, ["INFO one"]);
}

#[test]
fn the_code_of_a_traceback_leads_to_its_setting() {
    let yaml = "port: 80\nstock:\n  shelf:\n    width: 0\n  box:\n    width: 3\n";
    for code in ["fill(shelf_width)", "fill(config[\"shelf\"][\"width\"])"] {
        let cluster = configured(crash(&traceback("/app/main.py", code)), "app.yaml", yaml);
        let cause = cluster.assert_one_incident(UNKNOWN, WEB);
        assert!(
            cause.fix.summary.contains("line 4 of app.yaml"),
            "{cause:#?}"
        );
    }
    let log = traceback("/app/main.py", "fill(int(os.environ[\"WIDTH\"]))");
    let cause = first(&env(crash(&log), "web", &[("DEPTH", "1"), ("WIDTH", "0")]));
    assert_quotes(&cause, "WIDTH=0");
    let log = traceback("/etc/app/main.py", "fill(0)");
    let cause = first(&configured(
        crash(&log),
        "main.py",
        "import shelf\nfill(0)\n",
    ));
    assert!(
        cause.fix.summary.contains("line 2 of main.py"),
        "{cause:#?}"
    );
}

#[test]
fn a_setting_is_found_by_its_expanded_value_and_shown_with_its_parts() {
    let variables = [
        ("REGION", "north"),
        ("SITE", "$(REGION)-7"),
        ("ZONE", "zone-$(SITE)"),
    ];
    let cluster = env(
        crash("FATAL nobody works in 'zone-north-7'\n"),
        "web",
        &variables,
    );
    let cause = cluster.assert_one_incident(UNKNOWN, WEB);
    for (name, value) in variables {
        assert_quotes(&cause, &format!("{name}={value}"));
    }
}

#[test]
fn a_remedy_is_the_first_step_of_an_unknown_cause() {
    for (log, remedy) in [
        (
            "FATAL the shelf is full. Please raise SHELF_SIZE to 9.\n",
            "Please raise SHELF_SIZE to 9",
        ),
        (
            "FATAL the shelf is full, raise SHELF_SIZE to 9\n",
            "the shelf is full, raise SHELF_SIZE to 9",
        ),
        (
            "FATAL the shelf is full\nRun this command:\n  `shelf grow`\n",
            "Run this command: `shelf grow`",
        ),
        (
            "error: the shelf is full\n  hint: a larger SHELF_SIZE helps\n",
            "a larger SHELF_SIZE helps",
        ),
        (
            "2026-03-01 11:59:00 UTC [1] FATAL:  the shelf is full\n2026-03-01 11:59:00 UTC [1] HINT:  A larger SHELF_SIZE helps.\n",
            "A larger SHELF_SIZE helps",
        ),
    ] {
        let cause = first(&crash(log));
        assert!(
            cause.fix.summary.ends_with(&format!("\"{remedy}\"")),
            "{cause:#?}"
        );
        assert_eq!(cause.fix.summary, cause.fix.steps[0]);
    }
}

#[test]
fn advice_that_fits_any_error_is_no_step() {
    for log in [
        "FATAL the shelf is full. Please report this bug.\n",
        "FATAL the shelf is full\nTry 'shelf --help' for more information.\n",
        "FATAL you can't fill a full shelf\n",
        "The owner must be shop\none\ntwo\nthree\nfour\nPlease fill the shelf\n",
        "FATAL create shelf: remove label: it is stuck\n",
        "FATAL the shelf is full, please try again later\n",
    ] {
        let steps = first(&crash(log)).fix.steps;
        assert!(
            steps.iter().all(|step| !step.contains("advice")),
            "{steps:?}"
        );
    }
}

#[test]
fn a_remedy_that_loses_data_comes_last_with_a_warning() {
    let steps = first(&crash(
        "FATAL the shelf is odd. Please delete /data and start over.\n",
    ))
    .fix
    .steps;
    let [ask, .., last] = &steps[..] else {
        panic!("{steps:?}");
    };
    assert!(
        !ask.contains("delete") && last.ends_with("can lose data"),
        "{steps:?}"
    );
}

#[test]
fn a_runbook_that_ignores_the_remedy_is_only_possible() {
    let error = "FATAL x509: certificate signed by unknown authority";
    assert_eq!(first(&crash(&format!("{error}\n"))).certainty(), "likely");
    let cause = first(&crash(&format!(
        "{error}\nPlease start it with --offline\n"
    )));
    assert_eq!(cause.certainty(), "possible");
    assert!(cause.fix.summary.contains("--offline"), "{cause:#?}");
}

#[test]
fn a_diagnosis_has_the_incident_that_names_its_subject() {
    let pvc = json!({"spec": {"volumeName": "pv"}, "status": {"phase": "Bound"}});
    let cluster = crash("FATAL cannot create /data/a: Permission denied\n").add(
        "v1",
        "PersistentVolumeClaim",
        "data",
        pvc,
    );
    let volume = json!({"persistentVolumeClaim": {"claimName": "data"}});
    let cluster = mount(cluster, volume, json!({"mountPath": "/data"}));
    let pvc = ObjectRef::new("PersistentVolumeClaim", "shop", "data");
    let scan = cluster.with_case(|input| survey_with(input, std::slice::from_ref(&pvc)));
    let diagnosis = &scan.diagnoses[&pvc];
    assert!(!diagnosis.fault);
    assert_eq!(diagnosis.causes[0].title, scan.incidents[0].title);
}

#[test]
fn a_reference_to_a_later_variable_is_found_although_no_error_shows_it() {
    let cause = |log: &str, variables: &[(&str, &str)]| first(&env(crash(log), "web", variables));
    let url = ("SHELF_URL", "shelf://$(SHELF_USER)@north");
    let user = ("SHELF_USER", "shop");
    let named = cause("FATAL nobody works at SHELF_URL\n", &[url, user]);
    assert_eq!(
        (&*named.runbook, named.certainty()),
        ("variable-not-expanded", "likely")
    );
    let other = "FATAL the shelf has collapsed\n";
    assert_eq!(cause(other, &[url, user]).certainty(), "possible");
    assert_eq!(cause(other, &[user, url]).id, UNKNOWN);
}

#[test]
fn a_program_with_its_own_resolver_needs_the_full_name_of_a_service() {
    let file = "resolver 10.96.0.10;\nset $backend http://api:80;\n";
    let cluster = crash("[error] 6#6: api could not be resolved (3: Host not found)\n");
    let cause = first(&configured(env(cluster, "web", &[]), "proxy.conf", file));
    let step = &cause.fix.summary;
    assert!(
        step.contains("api.shop.svc.cluster.local in line 2"),
        "{cause:#?}"
    );
}

#[test]
fn a_number_that_became_a_float_is_explained() {
    let log = "ValueError: invalid literal for int(): '2.5e+06'\n";
    let steps = first(&env(crash(log), "web", &[("SIZE", "2.5e+06")]))
        .fix
        .steps;
    assert!(steps[1].contains("Quote it in the values"), "{steps:?}");
}

#[test]
fn a_service_that_only_a_setting_names_may_select_other_pods() {
    let other = json!({"image": "registry.example/cache:1", "ports": [{"containerPort": 6379}]});
    let shared = json!({"metadata": {"labels": {"app": "api"}}});
    let cause = first(
        &crash("FATAL the API has failed: Connection refused\n")
            .application("cache", json!([]))
            .container("cache", other)
            .without("Service", "cache")
            .patch("Pod", "cache-1-a", shared.clone())
            .patch("Deployment", "cache", json!({"spec": {"template": shared}})),
    );
    assert_eq!(cause.id, "service-selects-other-pods", "{cause:#?}");
}
