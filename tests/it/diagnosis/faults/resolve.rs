//! Tests that the paths, values, addresses and identities in an error are followed to their source.

use redbutton::internal::insight::diagnosis::Cause;
use serde_json::{Value, json};

use crate::common::cluster::Cluster;

pub fn crash(log: &str) -> Cluster {
    Cluster::healthy().crashing("web").log("web", log)
}

/// Mounts a volume in `web`.
pub fn mount(cluster: Cluster, mut source: Value, mut mount: Value) -> Cluster {
    source["name"] = "files".into();
    mount["name"] = "files".into();
    let spec = json!({"spec": {"volumes": [source]}});
    cluster
        .container("web", json!({"volumeMounts": [mount]}))
        .patch("Pod", "web-1-a", spec.clone())
        .patch("ReplicaSet", "web-1", json!({"spec": {"template": spec}}))
}

/// Mounts ConfigMap `settings` with one key at `/etc/app`.
pub fn configured(cluster: Cluster, key: &str, text: &str) -> Cluster {
    let cluster = cluster.add("v1", "ConfigMap", "settings", json!({"data": {key: text}}));
    let volume = json!({"configMap": {"name": "settings"}});
    mount(cluster, volume, json!({"mountPath": "/etc/app"}))
}

pub fn env(cluster: Cluster, name: &str, variables: &[(&str, &str)]) -> Cluster {
    let entry = |(name, value): &(&str, &str)| json!({"name": name, "value": value});
    let variables: Vec<Value> = variables.iter().map(entry).collect();
    cluster.container(name, json!({"env": variables}))
}

/// Asserts the runbook and the object of the only incident, and a part of its title.
#[track_caller]
fn expect(cluster: &Cluster, runbook: &str, root: &str, title: &str) -> Cause {
    let scan = cluster.scan();
    let first = scan.incidents.first().expect("an incident");
    let cause = cluster.assert_one_incident(&first.cause, root);
    assert_eq!(cause.runbook, runbook, "{cause:#?}");
    assert!(cause.title.contains(title), "{}", cause.title);
    cause
}

#[test]
fn a_rejected_line_is_found_in_its_config_map() {
    let text = "# cache\nworkers 2\nsize 1xb\n";
    for (log, is_confirmed) in [
        ("FATAL bad value \"1xb\" in /etc/app/app.conf:3\n", true),
        ("FATAL cannot parse /etc/app/app.conf at line 3\n", false),
        (">>> 'size 1xb'\nargument must be a memory value\n", false),
    ] {
        let cluster = configured(crash(log), "app.conf", text);
        let title = "line 3 of app.conf in ConfigMap settings";
        let cause = expect(&cluster, "app-config-error", "ConfigMap/settings", title);
        assert_eq!(cause.confidence >= 0.9, is_confirmed, "{log}");
    }
}

#[test]
fn a_rejected_value_is_found_in_its_variable_or_flag() {
    let value = env(
        crash("ValueError: invalid literal: '30s'\n"),
        "web",
        &[("WAIT", "30s")],
    );
    expect(
        &value,
        "app-config-error",
        "Deployment/web",
        "variable WAIT",
    );
    let flag = crash("usage: app [-h]\napp: error: unrecognized arguments: --colour\n")
        .container("web", json!({"args": ["--colour"]}));
    expect(&flag, "app-config-error", "Deployment/web", "args");
}

#[test]
fn a_missing_file_is_explained_by_the_mounts() {
    for (path, runbook, title) in [
        ("/etc/app/types", "file-not-in-volume", "has only app.yml"),
        (
            "/etc/app/app.yaml",
            "file-named-differently",
            "names the file app.yml",
        ),
        (
            "/etc/apps/data",
            "path-beside-mount",
            "is mounted at /etc/app",
        ),
        (
            "/config/app.yml",
            "file-mounted-elsewhere",
            "puts it at /etc/app/app.yml",
        ),
    ] {
        let log = format!("FATAL open {path}: no such file or directory\n");
        let cluster = configured(crash(&log), "app.yml", "a: 1\n");
        expect(&cluster, runbook, "Deployment/web", title);
    }
}

#[test]
fn a_config_map_that_was_not_read_confirms_nothing() {
    let volume = json!({"configMap": {"name": "settings"}});
    let cluster = crash("FATAL open /etc/app/types: no such file or directory\n");
    let cluster = mount(cluster, volume, json!({"mountPath": "/etc/app"}));
    let cause = expect(&cluster, "file-not-in-volume", "Deployment/web", "lacks it");
    assert!(cause.confidence < 0.9);
}

#[test]
fn a_sub_path_is_compared_with_the_keys() {
    let cluster = configured(
        crash("FATAL read /app.conf: is a directory\n"),
        "app.conf",
        "",
    );
    let volume = json!({"configMap": {"name": "settings"}});
    let cluster = mount(
        cluster,
        volume,
        json!({"mountPath": "/app.conf", "subPath": "app.cfg"}),
    );
    expect(
        &cluster,
        "subpath-no-key",
        "Deployment/web",
        "which has app.conf",
    );
}

#[test]
fn a_script_that_exists_but_is_not_found_has_a_wrong_first_line() {
    let log = "exec /etc/app/run: no such file or directory\n";
    for (text, runbook, title) in [
        ("#!/bin/sh\r\nrun\r\n", "script-has-crlf", "CRLF"),
        (
            "#!/bin/bash\nrun\n",
            "interpreter-not-in-image",
            "no /bin/bash",
        ),
    ] {
        expect(
            &configured(crash(log), "run", text),
            runbook,
            "ConfigMap/settings",
            title,
        );
    }
}

#[test]
fn a_read_only_path_is_attributed_to_what_is_mounted_there() {
    let cluster = |path: &str| {
        let log = format!("FATAL mkdir {path}: read-only file system\n");
        let security = json!({"securityContext": {"readOnlyRootFilesystem": true}});
        configured(crash(&log).container("web", security), "a", "")
    };
    expect(
        &cluster("/var/cache"),
        "read-only-root",
        "Deployment/web",
        "/var/cache",
    );
    let on_mount = cluster("/etc/app/state");
    expect(
        &on_mount,
        "read-only-configuration",
        "Deployment/web",
        "ConfigMap settings",
    );
}

#[test]
fn a_refused_operation_is_explained_by_user_and_capabilities() {
    let cluster = |security: Value| {
        crash("chown: /data: Operation not permitted\n")
            .container("web", json!({"securityContext": security}))
    };
    let user = cluster(json!({"runAsUser": 472}));
    expect(&user, "chown-without-root", "Deployment/web", "UID 472");
    let dropped = cluster(json!({"runAsUser": 0, "capabilities": {"drop": ["ALL"]}}));
    expect(&dropped, "capability-missing", "Deployment/web", "CHOWN");
    let added = cluster(json!({"capabilities": {"drop": ["ALL"], "add": ["CHOWN"]}}));
    assert_ne!(
        added.diagnose("Pod", "web-1-a").causes[0].runbook,
        "capability-missing"
    );
}

#[test]
fn a_missing_variable_is_compared_with_those_that_are_set() {
    let log = "KeyError: 'DATABASE_URL'\n";
    for (name, value, runbook) in [
        ("DATABSE_URL", "x", "variable-misspelt"),
        ("DATABASE_URL", "", "missing-env"),
    ] {
        expect(
            &env(crash(log), "web", &[(name, value)]),
            runbook,
            "Deployment/web",
            name,
        );
    }
    let unrelated = env(crash(log), "web", &[("CACHE_URL", "x")]);
    expect(&unrelated, "missing-env", "Deployment/web", "DATABASE_URL");
}

#[test]
fn a_reference_that_was_not_expanded_is_found() {
    let log = "FATAL cannot use $(ZONE)\n";
    let late = env(crash(log), "web", &[("AREA", "$(ZONE)"), ("ZONE", "a")]);
    expect(
        &late,
        "variable-not-expanded",
        "Deployment/web",
        "variable AREA",
    );
    let shell = crash("FATAL invalid port $PORT\n").container("web", json!({"args": ["$PORT"]}));
    expect(&shell, "variable-not-expanded", "Deployment/web", "$PORT");
}

#[test]
fn an_address_is_followed_to_its_setting_and_its_service() {
    for (address, log, runbook, title) in [
        (
            "apii:80",
            "lookup apii: no such host",
            "address-unknown-service",
            "did you mean api?",
        ),
        (
            "api:81",
            "dial tcp 10.96.0.97:81: no route to host",
            "address-port-mismatch",
            "port 81",
        ),
        (
            "api:81",
            "[Errno 111] Connection refused",
            "address-port-mismatch",
            "port 81",
        ),
        (
            "localhost:80",
            "dial tcp 127.0.0.1:80: connection refused",
            "loopback-for-service",
            "not Service api",
        ),
        (
            "10.96.3.3:80",
            "dial tcp 10.96.3.3:80: i/o timeout",
            "fixed-ip-address",
            "10.96.3.3:80",
        ),
    ] {
        let cluster = env(crash(&format!("FATAL {log}\n")), "web", &[]);
        let cluster = configured(cluster, "app.conf", &format!("backend http://{address}/\n"));
        let cause = expect(&cluster, runbook, "ConfigMap/settings", title);
        assert!(
            cause.title.contains("line 1 of app.conf"),
            "{}",
            cause.title
        );
    }
}

#[test]
fn a_server_on_loopback_is_the_cause_of_its_refused_probe() {
    let refused = "Readiness probe failed: dial tcp 10.1.0.9:8080: connect: connection refused";
    let cluster = |log: &str| {
        let running =
            json!({"ready": false, "state": {"running": {"startedAt": "2026-03-01T11:00:00Z"}}});
        let cluster = Cluster::healthy().status("web", running).log("web", log);
        cluster.warning("Pod", "web-1-a", "Unhealthy", refused)
    };
    let local = cluster("listening on 127.0.0.1:8080\n");
    expect(
        &local,
        "listens-on-loopback",
        "Deployment/web",
        "127.0.0.1 only",
    );
    let both = cluster("listening on 127.0.0.1:8080\nlistening on 0.0.0.0:8080\n");
    assert_ne!(
        both.diagnose("Pod", "web-1-a").causes[0].runbook,
        "listens-on-loopback"
    );
}

#[test]
fn a_repeated_error_outranks_the_probe_that_it_makes_fail() {
    let running =
        json!({"ready": false, "state": {"running": {"startedAt": "2026-03-01T11:00:00Z"}}});
    let cluster = Cluster::healthy()
        .status("web", running)
        .log("web", &"ERROR the index is stale\n".repeat(5))
        .warning(
            "Pod",
            "web-1-a",
            "Unhealthy",
            "Readiness probe failed: statuscode: 500",
        );
    expect(
        &cluster,
        "error-behind-probe",
        "Deployment/web",
        "the index is stale",
    );
}

#[test]
fn a_refused_login_compares_both_sides_without_showing_a_password() {
    let cluster = |user: &str, password: &str| {
        let log = format!("FATAL: password authentication failed for user \"{user}\"\n");
        let client = [
            ("DB_HOST", "api"),
            ("DB_USER", user),
            ("DB_PASSWORD", password),
        ];
        let server = [("SERVER_USER", "shop"), ("SERVER_PASSWORD", "right-horse")];
        env(env(crash(&log), "web", &client), "api", &server)
    };
    for (user, password, runbook) in [
        ("shop", "wrong-horse", "login-passwords-differ"),
        ("shop", "right-horse", "login-password-stale"),
        ("store", "right-horse", "login-name-differs"),
    ] {
        let cause = expect(&cluster(user, password), runbook, "Deployment/web", "api");
        assert!(!format!("{cause:?}").contains("-horse"), "{cause:?}");
    }
}

#[test]
fn a_denied_request_is_compared_with_the_bindings() {
    let log = r#"FATAL pods is forbidden: User "system:serviceaccount:shop:web" cannot list resource "pods" in API group "" in the namespace "shop""#;
    let api = "rbac.authorization.k8s.io/v1";
    for (verb, role, namespace, runbook, root) in [
        ("get", "reader", "shop", "rbac-rule-missing", "Role/reader"),
        (
            "list",
            "readers",
            "shop",
            "rbac-role-missing",
            "RoleBinding/web",
        ),
        (
            "list",
            "reader",
            "default",
            "rbac-wrong-subject",
            "RoleBinding/web",
        ),
    ] {
        let rules = json!({"rules": [{"apiGroups": [""], "resources": ["pods"], "verbs": [verb]}]});
        let binding = json!({
            "roleRef": {"kind": "Role", "name": role},
            "subjects": [{"kind": "ServiceAccount", "name": "web", "namespace": namespace}],
        });
        let cluster = crash(log).add(api, "Role", "reader", rules);
        expect(
            &cluster.add(api, "RoleBinding", "web", binding),
            runbook,
            root,
            "may not list pods",
        );
    }
}

#[test]
fn some_failures_look_the_same_in_any_program() {
    let limited = json!({"resources": {"limits": {"memory": "64Mi"}}});
    for (cluster, runbook, title) in [
        (
            crash("A tool.\nUsage:\n  tool COMMAND\n"),
            "prints-usage",
            "no args",
        ),
        (
            crash("Error: Cannot find module 'left-pad'\n"),
            "module-missing",
            "left-pad",
        ),
        (
            crash("ERROR worker 7 ended with signal 9\n").container("web", limited),
            "child-oom-killed",
            "64Mi",
        ),
        (
            crash("").container("web", json!({"resources": {"limits": {"memory": "512m"}}})),
            "memory-limit-unit",
            "512m",
        ),
    ] {
        expect(&cluster, runbook, "Deployment/web", title);
    }
}

#[test]
fn a_webhook_that_times_out_is_checked_against_network_policies() {
    let message = r#"Error creating: Internal error occurred: failed calling webhook "check.example": failed to call webhook: Post "https://api.shop.svc:80/check?timeout=10s": context deadline exceeded"#;
    let cluster = |ingress: Value| {
        let spec = json!({"podSelector": {}, "policyTypes": ["Ingress"], "ingress": ingress});
        Cluster::healthy()
            .add(
                "networking.k8s.io/v1",
                "NetworkPolicy",
                "local",
                json!({"spec": spec}),
            )
            .without("Pod", "web-1-a")
            .patch("Deployment", "web", json!({"status": {"readyReplicas": 0}}))
            .patch(
                "ReplicaSet",
                "web-1",
                json!({"status": {"replicas": 0, "readyReplicas": 0}}),
            )
            .warning("ReplicaSet", "web-1", "FailedCreate", message)
    };
    let first = |cluster: Cluster| cluster.diagnose("Deployment", "web").causes.remove(0).id;
    assert_eq!(
        first(cluster(json!([{"from": [{"podSelector": {}}]}]))),
        "network-policy-blocks"
    );
    assert_eq!(
        first(cluster(json!([{"ports": [{"port": 8080}]}]))),
        "webhook-unavailable"
    );
}

#[test]
fn a_denied_file_of_a_secret_is_not_attributed_to_the_image() {
    let cluster = crash("cat: /etc/keys/token: Permission denied\n");
    let volume = json!({"secret": {"secretName": "keys"}});
    let cluster = mount(cluster, volume, json!({"mountPath": "/etc/keys"}));
    expect(
        &cluster,
        "file-mode-too-strict",
        "Deployment/web",
        "Secret keys",
    );
}

#[test]
fn a_wrong_namespace_in_an_address_is_corrected() {
    let cluster = crash("curl: (6) Could not resolve host: api.default.svc\n");
    let cluster = env(cluster, "web", &[("URL", "http://api.default.svc/")]);
    let title = cluster.diagnose("Pod", "web-1-a").causes.remove(0).title;
    assert!(
        title.ends_with("did you mean api, in namespace shop?"),
        "{title}"
    );
}

#[test]
fn an_unexplained_error_names_the_setting_that_it_quotes_on_either_side() {
    let first_step = |cluster: Cluster| {
        let mut cause = cluster.assert_one_incident("app-error-unknown", "Deployment/web");
        cause.fix.steps.remove(0)
    };
    let own = env(
        crash("FATAL no zone 'north'\n"),
        "web",
        &[("ZONE", "north")],
    );
    assert_eq!(
        first_step(own),
        "In Deployment web: The error refers to variable ZONE"
    );
    let server = crash("FATAL the server has reached 'max-jobs'\n")
        .container("api", json!({"args": ["--max-jobs", "2"]}));
    assert!(first_step(server).ends_with("behind Service api"));
}

#[test]
fn a_wrong_scheme_is_found_in_its_url() {
    for (url, log, runbook) in [
        (
            "https://api:80/",
            "ERROR SSL: wrong version number\n",
            "https-to-plain-port",
        ),
        (
            "api:80/v1",
            "ERROR unknown url type: api\n",
            "url-without-scheme",
        ),
    ] {
        let cluster = env(crash(log), "web", &[("URL", url)]);
        expect(&cluster, runbook, "Deployment/web", "variable URL");
    }
}

#[test]
fn a_program_that_refuses_its_user_is_compared_with_the_spec() {
    for (uid, log, runbook) in [
        (0, "error: cannot be run as root\n", "refuses-root"),
        (1000, "error: must be run as root\n", "needs-root"),
    ] {
        let cluster = crash(log).container("web", json!({"securityContext": {"runAsUser": uid}}));
        expect(&cluster, runbook, "Deployment/web", "runAsUser");
    }
}

#[test]
fn a_status_in_a_client_is_followed_to_the_log_of_its_server() {
    let cluster = |status: u16, log: &str| {
        let errors = format!("curl: (22) The requested URL returned error: {status}\n");
        Cluster::healthy()
            .log("web", &errors.repeat(12))
            .log("api", log)
    };
    let once = cluster(503, "WARN backend is down: no route to host\n");
    let once = env(once, "api", &[("BACKEND", "http://store:81")]).add(
        "v1",
        "Service",
        "store",
        json!({"spec": {"clusterIP": "10.96.0.5", "ports": [{"port": 80}]}}),
    );
    let first = once.diagnose("Deployment", "web").causes.remove(0);
    assert_eq!(
        (&*first.id, &*first.object.key.name),
        ("address-port-mismatch", "api")
    );
    let each = "ERROR client sent too large a body\n10.0.0.1 - - \"PUT /a HTTP/1.1\" 413 1\n";
    let first = cluster(413, &each.repeat(12))
        .diagnose("Deployment", "web")
        .causes
        .remove(0);
    assert!(first.title.ends_with("too large a body"), "{first:#?}");
}

#[test]
fn a_timeout_after_connecting_is_not_blamed_on_the_address() {
    let cluster = crash("ERROR upstream timed out while reading response header from api:80\n");
    let cluster = configured(cluster, "app.conf", "connect_timeout 1s\nread_timeout 2s\n");
    let cause = expect(&cluster, "answer-too-slow", "Deployment/web", "api:80");
    assert!(cause.fix.summary.contains("read_timeout 2s"), "{cause:#?}");
}

#[test]
fn a_failed_lookup_of_a_user_is_no_dns_error() {
    let cluster = crash("setup: could not look up effective user ID 1200: user does not exist\n");
    let causes = cluster.diagnose("Pod", "web-1-a").causes;
    assert!(
        causes.iter().all(|cause| cause.id != "service-not-found"),
        "{causes:#?}"
    );
}
