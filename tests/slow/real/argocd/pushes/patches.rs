//! Each kind of broken push gets its commit and its patch, and a patch that takes something away is only a choice.

use std::{env, os::unix::fs::symlink};

use futures::FutureExt;
use serde_json::{Value, json};
use tokio::task::spawn_blocking;

use super::{
    kubelet::{ABSENT_TAG, add_node},
    shop::{
        APPLICATION, KUSTOMIZATION, OBJECTS, Shop, deployment, run_all, service, web, widget, yaml,
    },
    site::pvc,
};
use crate::{
    common::{run::Run, system::search_path},
    real::argocd::{app::config_map, check::define_widgets, server::ArgoCd},
};

const NO_DEFAULT: &str = "no patch is the default";

fn ingress(services: &[(&str, u32)]) -> Value {
    let rules = services.iter().map(|(name, port)| {
        let backend = json!({"service": {"name": name, "port": {"number": port}}});
        json!({"host": format!("{name}.example.com"), "http": {"paths": [{"path": "/", "pathType": "Prefix", "backend": backend}]}})
    });
    json!({"apiVersion": "networking.k8s.io/v1", "kind": "Ingress", "metadata": {"name": "web"}, "spec": {"rules": Value::from_iter(rules)}})
}

async fn a_broken_build_returns_whole_and_keeps_a_later_change(argo: &ArgoCd) {
    let objects = [web(), service("web", 80), pvc("notes", &json!({}))];
    let mut shop = Shop::deployed(argo, "build", &objects).await;
    shop.push(&[
        (OBJECTS, ""),
        (KUSTOMIZATION, "resources:\n- machine.yaml\n"),
    ])
    .await;
    let later = yaml(&[config_map("later", "1")]);
    shop.push(&[
        ("shop/later.yaml", &later),
        (KUSTOMIZATION, "resources:\n- machine.yaml\n- later.yaml\n"),
    ])
    .await;
    let expected = [
        (OBJECTS, &*yaml(&objects)),
        (KUSTOMIZATION, "resources:\n- objects.yaml\n- later.yaml\n"),
    ];
    shop.writes(
        "app/NS",
        &["breaks the build", "Passed: what runs"],
        &expected,
    )
    .await;
}

async fn broken_new_files_go_whole(argo: &ArgoCd) {
    let mut shop = Shop::new(argo, "new", &[web()]);
    shop.files.remove(KUSTOMIZATION);
    shop.deploy().await;
    let broken = "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: new}\ndata: [\n";
    shop.push(&[
        ("shop/a.yaml", broken),
        ("shop/b.yaml", &broken.replace("new", "other")),
    ])
    .await;
    shop.says("fix app/NS --write", &["breaks the build"]).await;
    assert_eq!(
        shop.site.git(&["diff", "HEAD", "--name-status"]),
        "D\tshop/a.yaml\nD\tshop/b.yaml"
    );
}

async fn a_warning_about_a_later_object_is_only_a_note(argo: &ArgoCd) {
    let mut shop = Shop::deployed(argo, "warning", &[web()]).await;
    shop.push(&[(KUSTOMIZATION, "resources:\n- object.yaml\n")])
        .await;
    let later = yaml(&[web(), pvc("notes", &json!({}))]);
    shop.push(&[(OBJECTS, &later)]).await;
    let expected = [
        (OBJECTS, &*later),
        (KUSTOMIZATION, "resources:\n- objects.yaml\n"),
    ];
    for (choice, title) in [(1, "Fix: Correct the path"), (2, "Fix: Take back")] {
        shop.writes(
            &format!("app/NS --choice {choice}"),
            &[title, "default StorageClass"],
            &expected,
        )
        .await;
    }
}

async fn a_path_is_corrected_unless_that_prunes(argo: &ArgoCd) {
    let objects = [web(), service("web", 80), pvc("notes", &json!({}))];
    let mut shop = Shop::deployed(argo, "path", &objects).await;
    shop.push(&[(OBJECTS, ""), ("shop/all.yaml", &yaml(&objects))])
        .await;
    shop.writes(
        "app/NS",
        &["Correct the path objects.yaml to all.yaml"],
        &[(KUSTOMIZATION, "resources:\n- all.yaml\n")],
    )
    .await;
    shop.push(&[("shop/all.yaml", &yaml(&objects[..2]))]).await;
    let choice = "Or: Correct the path objects.yaml to all.yaml in shop/kustomization.yaml (drops PVC notes)";
    shop.writes(
        "app/NS",
        &["Fix: Take back", choice],
        &[(OBJECTS, &yaml(&objects))],
    )
    .await;
}

async fn a_path_is_corrected_before_the_push(argo: &ArgoCd) {
    let mut shop = Shop::deployed(argo, "early", &[web()]).await;
    shop.files
        .insert(KUSTOMIZATION.into(), "resources:\n- object.yaml\n".into());
    shop.site.commit(&shop.files);
    let run = shop.site.redbutton("check --patch").await;
    assert!(
        run.stdout.contains("-- object.yaml\n+- objects.yaml\n"),
        "{run:?}"
    );
    let run = shop.site.redbutton("check").await;
    let title = "→ Correct the path object.yaml to objects.yaml";
    assert!(run.stdout.contains(title), "{run:?}");
}

async fn a_way_back_does_not_empty_a_selector(argo: &ArgoCd) {
    let mut shop = Shop::deployed(argo, "selector", &[web()]).await;
    let expression = json!({"key": "disk", "operator": "Exists"});
    for selector in [
        json!({"matchExpressions": [expression]}),
        json!({"matchLabels": {"disk": "fast"}}),
    ] {
        shop.push_objects(&[web(), widget(&json!({"nodeSelector": selector}))])
            .await;
    }
    let texts = [NO_DEFAULT, "empties nodeSelector of Widget one"];
    shop.says("fix app/NS", &texts).await;
}

async fn without_helm_the_files_return_to_the_last_sync(argo: &ArgoCd) {
    const TEMPLATE: &str = "shop/templates/objects.yaml";
    let mut shop = Shop::new(argo, "tools", &[]);
    shop.files.retain(|file, _| file == APPLICATION);
    let chart = "apiVersion: v2\nname: shop\nversion: 1.0.0\n";
    shop.files.extend([
        ("shop/Chart.yaml".into(), chart.into()),
        (TEMPLATE.into(), yaml(&[web()])),
    ]);
    shop.deploy().await;
    shop.push(&[(TEMPLATE, "{{ oops }}\n")]).await;
    let subject = format!("app/{}", shop.namespace());
    shop.site.until_diagnosed(&subject).await;
    let tools = tempfile::tempdir().unwrap();
    let git = env::split_paths(&search_path())
        .map(|folder| folder.join("git"))
        .find(|program| program.is_file());
    symlink(git.unwrap(), tools.path().join("git")).unwrap();
    let mut fix = shop.site.command(env!("CARGO_BIN_EXE_redbutton"));
    fix.env("PATH", tools.path())
        .args(["--request-timeout=120", "fix", &subject, "--write"]);
    let run = spawn_blocking(move || Run::of(&mut fix)).await.unwrap();
    assert!(
        run.stderr.contains("Return the files of") && run.stderr.contains("Not run: what runs"),
        "{run:?}"
    );
    assert_eq!(shop.site.read(TEMPLATE), yaml(&[web()]));
}

async fn a_file_that_is_not_listed_is_added(argo: &ArgoCd) {
    let mut shop = Shop::deployed(argo, "list", &[web()]).await;
    shop.push(&[
        (OBJECTS, &yaml(&[web(), ingress(&[("web", 80)])])),
        ("shop/service.yaml", &yaml(&[service("web", 80)])),
    ])
    .await;
    let listed = "resources:\n- objects.yaml\n- service.yaml\n";
    shop.writes(
        "ing/NS/web",
        &["Add service.yaml"],
        &[(KUSTOMIZATION, listed)],
    )
    .await;
}

async fn a_wrong_path_in_an_application_is_found_in_its_parent(argo: &ArgoCd) {
    let mut shop = Shop::deployed(argo, "parent", &[web()]).await;
    let good = shop.files[APPLICATION].clone();
    let commit = shop
        .push(&[(APPLICATION, &good.replace("path: shop", "path: shpo"))])
        .await;
    shop.writes("app/NS", &[&commit], &[(APPLICATION, &good)])
        .await;
}

async fn an_older_sync_does_not_explain_a_broken_build(argo: &ArgoCd) {
    let mut shop = Shop::deployed(argo, "older", &[web()]).await;
    let mut unserved = widget(&json!({}));
    unserved["apiVersion"] = "example.com/v1alpha2".into();
    shop.push(&[
        ("shop/widget.yaml", &yaml(&[unserved])),
        (KUSTOMIZATION, "resources:\n- objects.yaml\n- widget.yaml\n"),
    ])
    .await;
    let broken = "resources:\n- objects.yaml\n- bundle.yaml\n";
    shop.push(&[
        ("shop/widget.yaml", ""),
        ("shop/bundle.yaml", "oops: not found\n"),
        (KUSTOMIZATION, broken),
    ])
    .await;
    shop.says(
        "diagnose app/NS",
        &[
            "manifest-generation-error",
            "!api-version-not-served",
            "!synchronization tasks",
        ],
    )
    .await;
    shop.writes(
        "app/NS",
        &[],
        &[(KUSTOMIZATION, "resources:\n- objects.yaml\n")],
    )
    .await;
}

async fn one_patch_covers_all_that_a_commit_broke(argo: &ArgoCd) {
    let objects = |port, value| {
        [
            service("admin", port),
            config_map("settings", value),
            service("web", port),
            web(),
        ]
    };
    let mut shop = Shop::deployed(argo, "both", &objects(80, "1")).await;
    shop.push_objects(&objects(80_000, "2")).await;
    shop.writes(
        "app/NS",
        &["Service admin, Service web", "!another fault"],
        &[(OBJECTS, &yaml(&objects(80, "2")))],
    )
    .await;
}

async fn every_service_that_lost_a_used_port_returns(argo: &ArgoCd) {
    let objects = |used, unused| {
        vec![
            web(),
            ingress(&[("web", 80), ("wiki", 80)]),
            service("web", used),
            service("wiki", used),
            service("unused", unused),
        ]
    };
    let mut shop = Shop::deployed(argo, "ports", &objects(80, 80)).await;
    // With this PVC, the commit cannot be taken back as a whole.
    let with_pvc = |objects| [objects, vec![pvc("notes", &json!({}))]].concat();
    shop.push_objects(&with_pvc(objects(81, 81))).await;
    shop.writes(
        "ing/NS/web",
        &["Service web, Service wiki"],
        &[(OBJECTS, &yaml(&with_pvc(objects(80, 81))))],
    )
    .await;
}

async fn a_port_that_one_service_lacks_does_not_excuse_another(argo: &ArgoCd) {
    let objects = |port| {
        [
            web(),
            ingress(&[("web", 80), ("wiki", 80)]),
            service("web", 81),
            service("wiki", port),
        ]
    };
    let mut shop = Shop::deployed(argo, "excuse", &objects(80)).await;
    shop.files.insert(OBJECTS.into(), yaml(&objects(81)));
    shop.site.commit(&shop.files);
    let findings = shop.site.check("admin").await["findings"].to_string();
    assert!(findings.contains("Service wiki"), "{findings}");
}

async fn a_service_returns_without_its_former_neighbour(argo: &ArgoCd) {
    let settings = config_map("settings", "1");
    let route = ingress(&[("web", 80)]);
    let mut shop = Shop::deployed(
        argo,
        "moved",
        &[settings.clone(), service("web", 80), web(), route.clone()],
    )
    .await;
    shop.push_objects(&[web(), route.clone()]).await;
    shop.push_objects(&[web(), route.clone(), settings.clone()])
        .await;
    shop.says(
        "diagnose ing/NS/web",
        &["prints the patch: Restore Service web"],
    )
    .await;
    shop.writes(
        "ing/NS/web",
        &[],
        &[(
            OBJECTS,
            &yaml(&[service("web", 80), web(), route, settings]),
        )],
    )
    .await;
}

async fn a_service_is_restored_in_the_application_that_pruned_it(argo: &ArgoCd) {
    let objects = |services: &[(&str, u32)]| [web(), service("web", 80), ingress(services)];
    let mut shop = Shop::deployed(argo, "other", &objects(&[("web", 80)])).await;
    let wiki = [config_map("wiki", "1"), service("wiki", 80)];
    shop.add_application("wiki", &wiki);
    shop.push(&[]).await;
    shop.push_objects(&objects(&[("web", 80), ("wiki", 80)]))
        .await;
    let commit = shop.push(&[("wiki/objects.yaml", &yaml(&wiki[..1]))]).await;
    shop.writes(
        "ing/NS/web",
        &[&commit, "Restore Service wiki"],
        &[("wiki/objects.yaml", &yaml(&wiki))],
    )
    .await;
}

async fn a_host_goes_only_by_choice(argo: &ArgoCd) {
    let objects = |services: &[(&str, u32)]| {
        [
            web(),
            service("web", 80),
            service("wiki", 80),
            ingress(services),
        ]
    };
    let mut shop = Shop::deployed(argo, "host", &objects(&[("web", 80)])).await;
    shop.push_objects(&objects(&[("web", 80), ("photos", 80)]))
        .await;
    let title = "(drops host photos.example.com of Ingress web)";
    shop.says("diagnose ing/NS/web", &["!prints the patch"])
        .await;
    shop.says("fix ing/NS/web --push", &[NO_DEFAULT, title, "!pushed"])
        .await;
    shop.writes(
        "ing/NS/web --choice 1",
        &[title],
        &[(OBJECTS, &yaml(&objects(&[("web", 80)])))],
    )
    .await;
}

async fn a_later_host_that_works_stays_in_a_restored_object(argo: &ArgoCd) {
    let objects = |services: &[(&str, u32)]| {
        [
            web(),
            service("web", 80),
            service("wiki", 80),
            ingress(services),
        ]
    };
    let mut shop = Shop::deployed(argo, "later", &objects(&[("web", 80)])).await;
    shop.push_objects(&objects(&[("web", 8181)])).await;
    shop.push_objects(&objects(&[("web", 8181), ("wiki", 80)]))
        .await;
    let expected = yaml(&objects(&[("web", 80), ("wiki", 80)]));
    shop.writes(
        "ing/NS/web --choice 2",
        &[
            "Fix: Take back",
            "mixes two versions of Ingress web",
            "!drops",
        ],
        &[(OBJECTS, &expected)],
    )
    .await;
}

async fn an_unknown_field_is_renamed_and_else_removed_by_choice(argo: &ArgoCd) {
    let applied = |spec: Value| {
        let mut object = widget(&spec);
        object["metadata"]["annotations"] =
            json!({"argocd.argoproj.io/sync-options": "ServerSideApply=true"});
        [web(), object]
    };
    let mut shop = Shop::deployed(argo, "field", &applied(json!({"parts": []}))).await;
    shop.push_objects(&applied(json!({"widgetSize": 3, "parts": []})))
        .await;
    let renamed = yaml(&applied(json!({"size": 3, "parts": []})));
    shop.writes(
        "app/NS",
        &[
            "Rename widgetSize to size",
            "(drops setting widgetSize of Widget one) (--choice 2)",
        ],
        &[(OBJECTS, &renamed)],
    )
    .await;
    shop.push_objects(&applied(json!({"parts": [], "colour": "red"})))
        .await;
    shop.says(
        "fix app/NS",
        &[
            NO_DEFAULT,
            "--choice 1 Remove colour in Widget one (drops setting colour",
        ],
    )
    .await;
}

async fn defaults_are_written_out_and_the_application_is_not_blamed(argo: &ArgoCd) {
    let mut shop = Shop::new(argo, "defaults", &[web()]);
    let mut app: Value = serde_saphyr::from_str(&shop.files[APPLICATION]).unwrap();
    app["spec"]["syncPolicy"]["syncOptions"] =
        json!(["CreateNamespace=true", "ServerSideApply=true"]);
    app["spec"]["ignoreDifferences"] =
        json!([{"group": "example.com", "kind": "Widget", "jsonPointers": ["/status"]}]);
    shop.files.insert(APPLICATION.into(), yaml(&[app]));
    shop.deploy().await;
    let objects = |part: Value| yaml(&[web(), widget(&json!({"parts": [part]}))]);
    shop.files
        .insert(OBJECTS.into(), objects(json!({"name": "a"})));
    shop.site.commit(&shop.files);
    assert!(
        shop.site.check("admin").await["findings"]
            .to_string()
            .contains("fills in shape")
    );
    shop.site.git(&["push", "--quiet"]);
    shop.site.until_self_healing().await;
    let commit = format!(
        "Commit {}",
        shop.site.git(&["rev-parse", "--short=7", "HEAD"])
    );
    shop.says(
        "diagnose app/NS",
        &[&commit, "fills in shape", "!added Application"],
    )
    .await;
    shop.writes(
        "app/NS",
        &[],
        &[(OBJECTS, &objects(json!({"name": "a", "shape": "round"})))],
    )
    .await;
}

async fn a_quota_is_raised_and_the_container_goes_only_by_choice(argo: &ArgoCd) {
    let quota = |cpu: &str| json!({"apiVersion": "v1", "kind": "ResourceQuota", "metadata": {"name": "budget"}, "spec": {"hard": {"limits.cpu": cpu}}});
    let mut shop = Shop::deployed(argo, "quota", &[quota("900m"), web()]).await;
    let larger = deployment(&[("web", ":1"), ("stats", ":1")]);
    let commit = shop.push_objects(&[quota("900m"), larger.clone()]).await;
    shop.says("diagnose deploy/NS/web", &[&commit]).await;
    shop.writes(
        "deploy/NS/web",
        &["(drops container stats of Deployment web) (--choice 2)"],
        &[(OBJECTS, &yaml(&[quota("1200m"), larger]))],
    )
    .await;
}

async fn the_way_back_skips_a_commit_that_failed_too(argo: &ArgoCd) {
    let mut shop = Shop::deployed(argo, "twice", &[web()]).await;
    for attempt in 1..=2 {
        shop.push_objects(&[deployment(&[("web", &format!("{ABSENT_TAG}{attempt}"))])])
            .await;
    }
    for choice in 1..=2 {
        shop.writes(
            &format!("deploy/NS/web --choice {choice}"),
            &[],
            &[(OBJECTS, &yaml(&[web()]))],
        )
        .await;
    }
}

async fn a_pruned_namespace_names_its_commit(argo: &ArgoCd) {
    let namespace =
        json!({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "pruned-shop"}});
    let mut shop = Shop::deployed(argo, "pruned", &[namespace, config_map("settings", "1")]).await;
    // It stays Terminating, as with a pod that is slow to end.
    let mut slow = config_map("slow", "1");
    slow["metadata"]["finalizers"] = json!(["example.com/slow"]);
    argo.cluster
        .request(
            "POST",
            "/api/v1/namespaces/pruned-shop/configmaps",
            "application/json",
            &slow,
        )
        .await
        .unwrap();
    shop.files
        .insert(OBJECTS.into(), yaml(&[config_map("next", "1")]));
    shop.site.commit(&shop.files);
    shop.site.git(&["push", "--quiet"]);
    shop.site
        .until_pruned("/api/v1/namespaces/pruned-shop")
        .await;
    let texts = [
        "removed Namespace NS, ConfigMap settings",
        "Restore Namespace NS in Git",
        "!stuck in Terminating",
    ];
    shop.says("diagnose ns/NS", &texts).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn each_kind_of_broken_push_gets_its_patch() {
    let Some(argo) = ArgoCd::start().await else {
        return;
    };
    add_node(&argo).await;
    define_widgets(&argo).await;
    let kinds = [
        defaults_are_written_out_and_the_application_is_not_blamed(&argo).boxed_local(),
        a_pruned_namespace_names_its_commit(&argo).boxed_local(),
        a_broken_build_returns_whole_and_keeps_a_later_change(&argo).boxed_local(),
        broken_new_files_go_whole(&argo).boxed_local(),
        a_warning_about_a_later_object_is_only_a_note(&argo).boxed_local(),
        a_path_is_corrected_unless_that_prunes(&argo).boxed_local(),
        a_path_is_corrected_before_the_push(&argo).boxed_local(),
        a_way_back_does_not_empty_a_selector(&argo).boxed_local(),
        without_helm_the_files_return_to_the_last_sync(&argo).boxed_local(),
        a_file_that_is_not_listed_is_added(&argo).boxed_local(),
        a_wrong_path_in_an_application_is_found_in_its_parent(&argo).boxed_local(),
        an_older_sync_does_not_explain_a_broken_build(&argo).boxed_local(),
        one_patch_covers_all_that_a_commit_broke(&argo).boxed_local(),
        every_service_that_lost_a_used_port_returns(&argo).boxed_local(),
        a_port_that_one_service_lacks_does_not_excuse_another(&argo).boxed_local(),
        a_service_returns_without_its_former_neighbour(&argo).boxed_local(),
        a_service_is_restored_in_the_application_that_pruned_it(&argo).boxed_local(),
        a_host_goes_only_by_choice(&argo).boxed_local(),
        a_later_host_that_works_stays_in_a_restored_object(&argo).boxed_local(),
        an_unknown_field_is_renamed_and_else_removed_by_choice(&argo).boxed_local(),
        a_quota_is_raised_and_the_container_goes_only_by_choice(&argo).boxed_local(),
        the_way_back_skips_a_commit_that_failed_too(&argo).boxed_local(),
    ];
    run_all(kinds).await;
}
