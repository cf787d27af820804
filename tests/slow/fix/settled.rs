//! Patches whose value the evidence settles, the choices where it does not, and the cases in which
//! it suggests no value at all.

use serde_json::{Value, json};

use super::{
    deployed::Deployed,
    edits::{POD, container, deploy},
    repository::Repository,
};
use crate::common::cluster::{Cluster, ago};

const WEB: [&str; 1] = ["deploy/shop/web"];
const RBAC: &str = "rbac.authorization.k8s.io/v1";
const UNSETTLED: &str = "the evidence does not settle the fix";
const NO_EDIT: &str = "no automatic patch";

fn choice(number: &str) -> [&str; 3] {
    [WEB[0], "--choice", number]
}

fn crash(log: &str) -> Cluster {
    let cluster = Cluster::healthy().crashing("web");
    cluster.log("web", &format!("{log}\n"))
}

/// Gives `web` only this variable.
fn variable(cluster: Cluster, name: &str, value: &str) -> Cluster {
    cluster.container("web", json!({"env": [{"name": name, "value": value}]}))
}

/// Changes the pod spec of `web`, in its templates and its pod.
pub fn pod_spec(cluster: Cluster, spec: &Value) -> Cluster {
    let template = json!({"spec": {"template": {"spec": spec}}});
    cluster
        .patch("Pod", "web-1-a", json!({"spec": spec}))
        .patch("ReplicaSet", "web-1", template.clone())
        .patch("Deployment", "web", template)
}

/// Mounts ConfigMap `settings` with one key at `/etc/app` in `web`.
fn configured(cluster: Cluster, key: &str, text: &str) -> Cluster {
    let mounts = json!({"volumeMounts": [{"name": "files", "mountPath": "/etc/app"}]});
    let cluster = cluster
        .add("v1", "ConfigMap", "settings", json!({"data": {key: text}}))
        .container("web", mounts);
    let volume = json!({"name": "files", "configMap": {"name": "settings"}});
    pod_spec(cluster, &json!({"volumes": [volume]}))
}

/// Adds a Service with port 80 for the pods of `api`.
fn service(cluster: Cluster, name: &str) -> Cluster {
    let spec = json!({"selector": {"app": "api"}, "ports": [{"port": 80, "targetPort": 8080}]});
    cluster.add("v1", "Service", name, json!({"spec": spec}))
}

fn unresolved(host: &str) -> Cluster {
    let cluster = crash(&format!("FATAL lookup {host}: no such host"));
    variable(cluster, "BACKEND_URL", &format!("http://{host}:80/{host}"))
}

#[track_caller]
fn assert_sets_variable(deployed: &Deployed, args: &[&str], value: &str) {
    let change = [(&*container("env/0/value"), json!(value))];
    deployed.fix(args).assert_changes(&change, 1);
}

#[test]
fn a_misspelt_service_is_corrected_only_in_the_host() {
    let deployed = deploy!(service(unresolved("catalogg"), "catalog"), "Deployment/web");
    assert_sets_variable(&deployed, &WEB, "http://catalog:80/catalogg");
}

#[test]
fn a_misspelt_service_is_corrected_in_a_config_map() {
    let cluster = service(crash("FATAL lookup catalogg: no such host"), "catalog");
    let cluster = configured(cluster, "app.conf", "backend http://catalogg:80/");
    let fixed = deploy!(cluster, "ConfigMap/settings").fix(&WEB);
    let line = json!("backend http://catalog:80/");
    fixed.assert_changes(&[("/data/app.conf", line)], 1);
}

#[test]
fn two_services_with_almost_the_name_are_choices() {
    let cluster = service(service(unresolved("catalogg"), "catalog"), "catalogs");
    let deployed = deploy!(cluster, "Deployment/web");
    deployed.assert_no_fix(&WEB, UNSETTLED);
    assert_sets_variable(&deployed, &choice("2"), "http://catalogs:80/catalogg");
}

#[test]
fn a_service_that_only_has_the_port_is_not_taken_for_the_missing_one() {
    deploy!(unresolved("billing"), "Deployment/web").assert_no_fix(&WEB, UNSETTLED);
    let several = service(unresolved("billing"), "mail");
    let several = several.patch(
        "Service",
        "mail",
        json!({"spec": {"selector": {"app": "mail"}}}),
    );
    deploy!(several, "Deployment/web").assert_no_fix(&WEB, NO_EDIT);
}

fn wrong_port(port: u16) -> Cluster {
    let cluster = crash(&format!(
        "FATAL dial tcp 10.96.0.97:{port}: no route to host"
    ));
    variable(cluster, "API_URL", &format!("http://api:{port}/v{port}"))
}

#[test]
fn a_wrong_port_in_a_url_becomes_that_of_the_service() {
    let deployed = deploy!(wrong_port(81), "Deployment/web");
    assert_sets_variable(&deployed, &WEB, "http://api:80/v81");
}

#[test]
fn of_several_ports_only_the_one_with_that_target_is_settled() {
    let ports = json!({"spec": {"ports": [
        {"name": "http", "port": 80, "targetPort": 8080},
        {"name": "admin", "port": 90, "targetPort": 9090},
    ]}});
    let cluster = |port| wrong_port(port).patch("Service", "api", ports.clone());
    let of_container = deploy!(cluster(8080), "Deployment/web");
    assert_sets_variable(&of_container, &WEB, "http://api:80/v8080");
    let unknown = deploy!(cluster(81), "Deployment/web");
    unknown.assert_no_fix(&WEB, UNSETTLED);
    assert_sets_variable(&unknown, &choice("2"), "http://api:90/v81");
}

#[test]
fn an_error_that_a_running_container_repeats_settles_a_port() {
    let log = "ERROR dial tcp 10.96.0.97:81: no route to host\n".repeat(12);
    let cluster = Cluster::healthy().log("web", &log);
    let cluster = cluster.container("web", json!({"env": []}));
    let cluster = configured(cluster, "app.conf", "backend http://api:81/");
    let fixed = deploy!(cluster, "ConfigMap/settings").fix(&WEB);
    fixed.assert_changes(&[("/data/app.conf", json!("backend http://api:80/"))], 1);
}

#[test]
fn a_misspelt_variable_is_renamed_and_an_unrelated_one_is_not() {
    let cluster = |name| variable(crash("KeyError: 'DATABASE_URL'"), name, "x");
    let fixed = deploy!(cluster("DATABSE_URL"), "Deployment/web").fix(&WEB);
    fixed.assert_changes(&[(&container("env/0/name"), json!("DATABASE_URL"))], 1);
    deploy!(cluster("CACHE_URL"), "Deployment/web").assert_no_fix(&WEB, NO_EDIT);
}

fn missing_key(data: &Value) -> Cluster {
    let source = json!({"configMapKeyRef": {"name": "settings", "key": "log_level"}});
    let message = "couldn't find key log_level in ConfigMap shop/settings";
    let waiting = json!({"reason": "CreateContainerConfigError", "message": message});
    Cluster::healthy()
        .add("v1", "ConfigMap", "settings", json!({"data": data}))
        .container(
            "web",
            json!({"env": [{"name": "LEVEL", "valueFrom": source}]}),
        )
        .status("web", json!({"state": {"waiting": waiting}}))
}

#[test]
fn a_misspelt_key_is_corrected_and_other_keys_are_choices() {
    let key = container("env/0/valueFrom/configMapKeyRef/key");
    let near = missing_key(&json!({"log-level": "info", "zone": "a"}));
    let fixed = deploy!(near, "Deployment/web").fix(&WEB);
    fixed.assert_changes(&[(&key, json!("log-level"))], 1);
    let other = deploy!(missing_key(&json!({"verbosity": "2"})), "Deployment/web");
    other.assert_no_fix(&WEB, UNSETTLED);
    let chosen = other.fix(&choice("1"));
    chosen.assert_changes(&[(&key, json!("verbosity"))], 1);
}

#[test]
fn the_keys_of_a_secret_that_was_not_read_are_not_guessed() {
    let source = json!({"secretKeyRef": {"name": "login", "key": "API_TOKEN"}});
    let message = "couldn't find key API_TOKEN in Secret shop/login";
    let waiting = json!({"reason": "CreateContainerConfigError", "message": message});
    let cluster = Cluster::healthy()
        .container(
            "web",
            json!({"env": [{"name": "TOKEN", "valueFrom": source}]}),
        )
        .status("web", json!({"state": {"waiting": waiting}}));
    deploy!(cluster, "Deployment/web").assert_no_fix(&WEB, "with --read-secrets");
}

pub fn missing_account(existing: &str) -> Cluster {
    let message = r#"Error creating: pods "web-1-" is forbidden: error looking up service account shop/storefrnt: serviceaccount "storefrnt" not found"#;
    let none = json!({"status": {"replicas": 0, "readyReplicas": 0}});
    pod_spec(
        Cluster::healthy(),
        &json!({"serviceAccountName": "storefrnt"}),
    )
    .add("v1", "ServiceAccount", existing, json!({}))
    .without("Pod", "web-1-a")
    .patch("ReplicaSet", "web-1", none.clone())
    .patch("Deployment", "web", none)
    .warning("ReplicaSet", "web-1", "FailedCreate", message)
}

#[test]
fn a_misspelt_service_account_is_corrected_and_no_other_is_borrowed() {
    let fixed = deploy!(missing_account("storefront"), "Deployment/web").fix(&WEB);
    let field = format!("{POD}/serviceAccountName");
    fixed.assert_changes(&[(&field, json!("storefront"))], 1);
    deploy!(missing_account("admin"), "Deployment/web").assert_no_fix(&WEB, NO_EDIT);
}

#[test]
fn a_memory_limit_and_its_request_get_their_unit() {
    let resources = json!({"requests": {"memory": "128m"}, "limits": {"memory": "512m"}});
    let cluster = crash("").container("web", json!({"resources": resources}));
    let meant = json!({"requests": {"memory": "128Mi"}, "limits": {"memory": "512Mi"}});
    let fixed = deploy!(cluster, "Deployment/web").fix(&WEB);
    fixed.assert_changes(&[(&container("resources"), meant)], 2);
}

/// `web` may not list `resource`. Role `reader` allows `verb`, for the account in `namespace`.
fn denied(resource: &str, verb: &str, namespace: &str) -> Cluster {
    let log = format!(
        r#"FATAL {resource} is forbidden: User "system:serviceaccount:shop:web" cannot list resource "{resource}" in API group "" in the namespace "shop""#
    );
    let rule = json!({"apiGroups": [""], "resources": [resource], "verbs": [verb]});
    let binding = json!({
        "roleRef": {"kind": "Role", "name": "reader"},
        "subjects": [{"kind": "ServiceAccount", "name": "web", "namespace": namespace}],
    });
    crash(&log)
        .add(RBAC, "Role", "reader", json!({"rules": [rule]}))
        .add(RBAC, "RoleBinding", "web", binding)
}

#[test]
fn a_binding_gets_the_namespace_of_the_account_unless_its_subject_is_in_use() {
    let cluster = denied("pods", "list", "staging");
    let fixed = deploy!(cluster.clone(), "RoleBinding/web").fix(&WEB);
    fixed.assert_changes(&[("/subjects/0/namespace", json!("shop"))], 1);

    let pod = cluster.object("Pod", "api-1-a").clone();
    let user = json!({
        "metadata": {"name": "user", "namespace": "staging", "uid": "user", "ownerReferences": null},
        "spec": {"serviceAccountName": "web"},
    });
    let in_use = deploy!(cluster.add_copy(pod, &user), "RoleBinding/web");
    in_use.assert_no_fix(&WEB, UNSETTLED);
    let subject =
        |namespace| json!({"kind": "ServiceAccount", "name": "web", "namespace": namespace});
    let both = json!([subject("staging"), subject("shop")]);
    in_use
        .fix(&choice("2"))
        .assert_changes(&[("/subjects", both)], 0);
}

#[test]
fn reading_secrets_is_granted_only_by_choice() {
    let fixed = deploy!(denied("pods", "get", "shop"), "Role/reader").fix(&WEB);
    let rule = |verb| json!({"apiGroups": [""], "resources": ["pods"], "verbs": [verb]});
    fixed.assert_changes(&[("/rules", json!([rule("get"), rule("list")]))], 0);
    deploy!(denied("secrets", "get", "shop"), "Role/reader").assert_no_fix(&WEB, UNSETTLED);
}

#[test]
fn a_script_from_a_config_map_is_made_executable() {
    let cluster = crash("exec /etc/app/run: permission denied");
    let fixed = deploy!(configured(cluster, "run", "#!/bin/sh"), "Deployment/web").fix(&WEB);
    let mode = format!("{POD}/volumes/0/configMap/defaultMode");
    fixed.assert_changes(&[(&mode, json!(0o755))], 0);
}

#[test]
fn a_stopped_dependency_gets_one_replica() {
    let none = json!({"spec": {"replicas": 0}, "status": {"replicas": 0, "readyReplicas": 0}});
    let cluster = crash("FATAL dial tcp 10.96.0.97:80: connection refused")
        .without("Pod", "api-1-a")
        .patch("ReplicaSet", "api-1", none.clone())
        .patch("Deployment", "api", none);
    let fixed = deploy!(cluster, "Deployment/api").fix(&WEB);
    fixed.assert_changes(&[("/spec/replicas", json!(1))], 1);
}

#[test]
fn replicas_leave_git_only_if_an_autoscaler_fights_self_heal() {
    let cluster = Cluster::healthy();
    let declared = cluster.object("Deployment", "web");
    let manifest = json!({"apiVersion": "apps/v1", "kind": "Deployment",
        "metadata": {"name": "web", "namespace": "shop"}, "spec": declared["spec"]});
    let text = serde_saphyr::to_string(&manifest).unwrap();
    let Some(repository) = Repository::with_files(&[("web/web.yaml", &text)]) else {
        return;
    };
    let mut app = repository.application("web", "web", &[declared]);
    app["status"]["sync"]["status"] = "OutOfSync".into();
    app["status"]["resources"][0]["status"] = "OutOfSync".into();
    app["status"]["operationState"] = json!({"phase": "Succeeded", "finishedAt": ago(20),
        "operation": {"sync": {"autoHealAttemptsCount": 9}}});
    let fix = |cluster: Cluster| {
        let scaled = cluster.patch("Deployment", "web", json!({"spec": {"replicas": 3}}));
        let all = scaled.add("argoproj.io/v1alpha1", "Application", "web", app.clone());
        all.write(&repository.path("dump"));
        repository.fix(&["app/argocd/web", "--now", Cluster::NOW])
    };
    let alone = fix(cluster.clone());
    assert_eq!((alone.code, &*alone.stdout), (1, ""), "{}", alone.stderr);

    let target = json!({"apiVersion": "apps/v1", "kind": "Deployment", "name": "web"});
    let scaler = json!({"spec": {"scaleTargetRef": target, "minReplicas": 3, "maxReplicas": 6}});
    let run = fix(cluster
        .clone()
        .add("autoscaling/v2", "HorizontalPodAutoscaler", "web", scaler));
    assert_eq!(run.code, 0, "{}", run.stderr);
    assert!(!run.stderr.contains("Blocked:"), "{}", run.stderr);
    repository.apply(&run.stdout);
    let expected = text.replace("  replicas: 1\n", "");
    assert_ne!(expected, text);
    assert_eq!(repository.read("web/web.yaml"), expected);
}

#[test]
fn a_target_port_that_nothing_probes_is_a_possible_fix() {
    let port = json!({"spec": {"ports": [{"port": 80, "targetPort": 3000}]}});
    let cluster = Cluster::healthy()
        .container("web", json!({"readinessProbe": null}))
        .patch("Service", "web", port);
    let fixed = deploy!(cluster, "Service/web").fix(&["svc/shop/web"]);
    fixed.assert_changes(&[("/spec/ports/0/targetPort", json!(8080))], 1);
    let explanation = fixed.explanation;
    assert!(explanation.contains("only a possible fix"), "{explanation}");
}

#[test]
fn the_secret_of_the_server_is_a_choice_for_a_refused_password() {
    let password = |name: &str, secret: &str| json!({"name": name, "valueFrom": {"secretKeyRef": {"name": secret, "key": "password"}}});
    let host = json!({"name": "DB_HOST", "value": "api"});
    let cluster = crash(r#"FATAL: password authentication failed for user "shop""#)
        .container(
            "web",
            json!({"env": [host, password("DB_PASSWORD", "client")]}),
        )
        .container(
            "api",
            json!({"env": [password("SERVER_PASSWORD", "server")]}),
        );
    let deployed = deploy!(cluster, "Deployment/web");
    deployed.assert_no_fix(&WEB, UNSETTLED);
    let secret = container("env/1/valueFrom/secretKeyRef/name");
    let chosen = deployed.fix(&choice("1"));
    chosen.assert_changes(&[(&secret, json!("server"))], 1);
}

#[test]
fn a_rejected_line_has_no_patch_but_its_file_is_named() {
    let cluster = crash(r#"FATAL bad value "1xb" in /etc/app/app.conf:1"#);
    let deployed = deploy!(
        configured(cluster, "app.conf", "size 1xb"),
        "ConfigMap/settings"
    );
    deployed.assert_no_fix(&WEB, "apps/shop/manifest.yaml:");
}
