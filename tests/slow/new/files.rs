//! Tests where `new` writes, and when it writes nothing.

use std::{fs, process::Command};

use super::{Home, objects};
use crate::common::skip::is_installed;

const WEB: &str = "new app web --image registry.example/web:1 --profile seed-lab";

#[test]
fn an_existing_file_stops_all_writing() {
    let home = Home::new();
    fs::create_dir(home.checkout().join("argocd-apps")).unwrap();
    fs::write(home.checkout().join("argocd-apps/web.yaml"), "mine").unwrap();
    let error = home.refused(WEB, 1);
    assert!(
        error.contains("nothing was written") && error.contains("argocd-apps/web.yaml"),
        "{error}"
    );
}

#[test]
fn a_failure_at_the_last_file_removes_the_others() {
    let home = Home::new();
    fs::write(home.checkout().join("argocd-apps"), "not a directory").unwrap();
    let error = home.refused(WEB, 3);
    assert!(error.contains("argocd-apps/web.yaml"), "{error}");
}

#[test]
fn read_only_refuses_to_write_but_prints() {
    let home = Home::new();
    for source in ["", "--dump ../dump"] {
        let error = home.refused(&format!("{WEB} --read-only {source}"), 1);
        assert!(error.contains("--read-only"), "{error}");
    }
    let printed = home.run(&format!("{WEB} --read-only --print"));
    assert_eq!(home.tree(), []);
    home.run(WEB);
    let written = home.tree().into_iter().filter_map(|(_, text)| text);
    let written: Vec<String> = written.collect();
    assert_eq!(
        objects(&printed).len(),
        objects(&written.join("---\n")).len()
    );
    assert!(
        written.iter().all(|text| printed.contains(text)),
        "{printed}"
    );
}

#[test]
fn repo_overrides_the_checkout_of_the_profile_and_must_exist() {
    let home = Home::new();
    let error = home.refused(&format!("{WEB} --repo other"), 64);
    assert!(
        error.contains("other") && error.contains("--repo"),
        "{error}"
    );
    fs::create_dir(home.checkout().join("other")).unwrap();
    home.run(&format!("{WEB} --repo other"));
    assert_eq!(
        home.object("other/apps/web/base/service.yaml")["kind"],
        "Service"
    );
    assert!(!home.checkout().join("apps").exists());
}

#[test]
fn the_application_names_the_remote_without_credentials_and_the_path_from_the_top() {
    if !is_installed("git") {
        return;
    }
    let home = Home::new();
    let line = "new app web --image registry.example/web:1 --repo cluster";
    fs::create_dir(home.checkout().join("cluster")).unwrap();
    assert!(home.refused(line, 64).contains("--repo-url is needed"));
    for arguments in [
        "init -q",
        "remote add origin https://me:hunter2@git.example/lab.git",
    ] {
        let mut git = Command::new("git");
        git.args(arguments.split(' ')).current_dir(home.checkout());
        assert!(git.status().unwrap().success());
    }
    home.run(line);
    let source = &home.object("cluster/argocd-apps/web.yaml")["spec"]["source"];
    assert_eq!(source["repoURL"], "https://git.example/lab.git");
    assert_eq!(source["path"], "cluster/apps/web/overlays/prod");

    // The profile names another repository, and a neighbour writes the URL of this one differently.
    let ssh = "git@git.example:lab.git";
    let file = home.checkout().join("cluster/argocd-apps/web.yaml");
    let text = fs::read_to_string(&file).unwrap();
    fs::write(file, text.replace("https://git.example/lab.git", ssh)).unwrap();
    home.run("new app shop --image registry.example/shop:1 --repo cluster --profile seed-lab");
    let source = &home.object("cluster/argocd-apps/shop.yaml")["spec"]["source"];
    assert_eq!(source["repoURL"], ssh);
}

#[test]
fn the_capacity_verdict_needs_a_cluster_or_a_dump() {
    let text = Home::new().run(WEB);
    assert!(text.contains("Capacity: not checked"), "{text}");
    let text = Home::new().run(&format!("{WEB} --dump ../dump"));
    assert!(text.contains("Capacity: ● GO  1 x small"), "{text}");
    let (code, text, _) =
        Home::new().output(&format!("{WEB} --dump ../dump --size large --replicas 500"));
    assert!(code == Some(2) && text.contains("NO-GO"), "{text}");
    Home::new().refused(&format!("{WEB} --dump nowhere"), 3);
}
