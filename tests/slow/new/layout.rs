//! Tests that `new` puts its files where Argo CD finds them, and what it says about that.

use serde_json::json;

use super::{Home, WIKI, application, deployment, set};
use crate::common::{lines::flat, skip::is_installed};

const DIRECTORIES: &str =
    "{git: {directories: [{path: 'cluster/run/*'}, {path: 'cluster/run/old*', exclude: true}]}}";

#[test]
fn a_kustomization_above_the_applications_has_to_list_the_new_one() {
    if !is_installed("kustomize") {
        return;
    }
    let policy = "project: home\n  syncPolicy: {automated: {selfHeal: true}, retry: {limit: 4}}";
    let listed = "resources:\n  - sets/day/mail-app.yaml\n  - sets/day/chat-app.yaml\n";
    let home = Home::with_files(&[
        ("start.yaml", &application("start", "gitops", "")),
        ("gitops/kustomization.yaml", listed),
        (
            "gitops/sets/day/mail-app.yaml",
            &application("mail", "run/mail/live", policy),
        ),
        (
            "gitops/sets/day/chat-app.yaml",
            &application("chat", "run/chat/live", policy),
        ),
        ("run/mail/live/kustomization.yaml", "resources: [../base]"),
        ("run/mail/base/kustomization.yaml", "resources: [a.yaml]"),
        ("run/mail/base/a.yaml", &deployment("mail", "")),
    ]);
    let text = home.said(&format!("new app wiki {WIKI}"));
    for expected in [
        "Add sets/day/wiki-app.yaml to the resources in gitops/kustomization.yaml.",
        "would deploy the files once gitops/kustomization.yaml lists them. Rendered from Application start in start.yaml → Application wiki.",
        "git add run/wiki gitops/sets/day/wiki-app.yaml gitops/kustomization.yaml",
    ] {
        assert!(text.contains(expected), "{expected}\n{text}");
    }
    assert!(home.has("run/wiki/base/deployment.yaml"));
    let spec = &home.object("gitops/sets/day/wiki-app.yaml")["spec"];
    assert_eq!(spec["project"], "home");
    assert_eq!(spec["source"]["path"], "run/wiki/live");
    assert_eq!(
        spec["destination"],
        json!({"name": "in-cluster", "namespace": "wiki"})
    );
    assert_eq!(spec["syncPolicy"]["automated"], json!({"selfHeal": true}));
    assert_eq!(spec["syncPolicy"]["retry"], json!({"limit": 4}));
}

#[test]
fn a_root_that_reads_a_directory_needs_no_entry_unless_it_filters_the_files() {
    let with_root = |root: &str| {
        Home::with_files(&[
            ("start.yaml", root),
            ("gitops/mail.yaml", &application("mail", "run/mail", "")),
            ("run/mail/a.yaml", &deployment("mail", "")),
        ])
    };
    let line = format!("new app wiki {WIKI}");
    let home = with_root(&application("start", "gitops", ""));
    let text = home.said(&line);
    assert!(text.contains("would deploy the files. Rendered"), "{text}");
    assert!(text.contains("argocd app sync wiki"), "{text}");
    assert!(!text.contains("to the resources") && !home.has("run/wiki/kustomization.yaml"));

    let filtered = application("start", "gitops, directory: {include: 'mail*'}", "");
    let (code, text, _) = with_root(&filtered).output(&line);
    let reason = "would NOT deploy the files: Application start in start.yaml does not render Application wiki";
    assert!(code == Some(1) && flat(&text).contains(reason), "{text}");

    let text = with_root("").said(&line);
    let reason = "not checked: no Application in the checkout syncs gitops/wiki.yaml";
    assert!(text.contains(reason), "{text}");
}

#[test]
fn a_directory_generator_finds_the_directory_unless_it_is_excluded() {
    let merged = format!(
        "{{merge: {{mergeKeys: [path], generators: [{DIRECTORIES}, {{list: {{elements: [{{path: none}}]}}}}]}}}}"
    );
    for generator in [DIRECTORIES, &merged] {
        let home = Home::with_files(&[
            (
                "all.yaml",
                &set(generator, "my-{{path.basename}}", "{{path}}"),
            ),
            ("cluster/run/mail/a.yaml", &deployment("mail", "")),
        ]);
        let text = home.said(&format!("new app wiki {WIKI}"));
        let chain = "Rendered from ApplicationSet all in all.yaml → Application my-wiki.";
        assert!(text.contains(chain) && !home.has("argocd-apps"), "{text}");
        let namespace = home.object("cluster/run/wiki/namespace.yaml");
        assert_eq!(namespace["metadata"]["name"], "my-wiki");

        let text = home.said(&format!("new app older {WIKI}"));
        assert!(text.contains("would not find the new directory"), "{text}");
        assert!(home.has("argocd-apps/older.yaml"));
    }
}

#[test]
fn a_set_without_neighbours_counts_only_if_it_reads_this_repository() {
    let clusters = format!("{{matrix: {{generators: [{{clusters: {{}}}}, {DIRECTORIES}]}}}}");
    let own = set(&clusters, "{{ .path.basename }}", "{{ .path.path }}");
    let home = Home::with_files(&[("all.yaml", &own)]);
    let text = home.said(&format!("new app wiki {WIKI}"));
    let reason = "not checked: ApplicationSet all depends on its clusters generator";
    assert!(text.contains(reason), "{text}");
    assert!(home.has("cluster/run/wiki/kustomization.yaml") && !home.has("argocd-apps"));

    let home = Home::with_files(&[("all.yaml", &own.replace("home.git", "work.git"))]);
    home.run(&format!("new app wiki {WIKI}"));
    assert!(home.has("argocd-apps/wiki.yaml") && !home.has("cluster"));
}

#[test]
fn a_file_generator_gets_its_parameters() {
    let parameters = |name: &str, owner: &str| {
        json!({"app": {"name": name}, "dir": format!("run/{name}"), "tier": "web", "owner": owner})
            .to_string()
    };
    let generator = "{git: {files: [{path: 'settings/**/*.json'}]}}";
    let home = Home::with_files(&[
        ("all.yaml", &set(generator, "{{ .app.name }}", "{{ .dir }}")),
        ("settings/lan/mail.json", &parameters("mail", "ann")),
        ("settings/lan/chat.json", &parameters("chat", "bob")),
        ("run/mail/a.yaml", &deployment("mail", "")),
        ("run/chat/a.yaml", &deployment("chat", "")),
    ]);
    let text = home.said(&format!("new app wiki {WIKI}"));
    assert_eq!(
        home.object("settings/lan/wiki.json"),
        json!({"app": {"name": "wiki"}, "dir": "run/wiki", "tier": "web"})
    );
    assert!(text.contains("has its own value: owner."), "{text}");
    assert!(text.contains("would deploy the files."), "{text}");
}

#[test]
fn a_parent_kustomization_lists_the_directory_and_may_set_the_namespace() {
    if !is_installed("kustomize") {
        return;
    }
    let parent = "namespace: shared\nresources:\n  - ../../run/mail\n";
    let home = Home::with_files(&[
        ("start.yaml", &application("start", "sites/attic", "")),
        ("sites/attic/kustomization.yaml", parent),
        ("run/mail/kustomization.yaml", "resources: [a.yaml]"),
        ("run/mail/a.yaml", &deployment("mail", "")),
    ]);
    let text = home.said(&format!("new app wiki {WIKI}"));
    let note = "Add ../../run/wiki to the resources in sites/attic/kustomization.yaml.";
    assert!(
        text.contains(note) && text.contains("would deploy"),
        "{text}"
    );
    assert_eq!(
        home.object("run/wiki/kustomization.yaml")["namespace"],
        "shared"
    );
    assert!(!home.has("argocd-apps"));

    home.run(&format!("new app shop -n shop {WIKI}"));
    assert!(home.has("argocd-apps/shop.yaml"));
}

#[test]
fn a_project_has_to_admit_the_namespace() {
    let project = "
apiVersion: argoproj.io/v1alpha1
kind: AppProject
metadata: {name: home}
spec: {destinations: [{namespace: 'm*'}], clusterResourceWhitelist: [{group: '*', kind: '*'}]}";
    let home = Home::with_files(&[
        (
            "all.yaml",
            &set(DIRECTORIES, "{{path.basename}}", "{{path}}"),
        ),
        ("project.yaml", project),
        ("cluster/run/mail/a.yaml", &deployment("mail", "")),
    ]);
    let (code, text, _) = home.output(&format!("new app wiki {WIKI}"));
    let reason = "AppProject home in project.yaml does not have the namespace wiki";
    assert!(code == Some(1) && flat(&text).contains(reason), "{text}");
    let text = home.said(&format!("new app maps {WIKI}"));
    assert!(text.contains("would deploy the files."), "{text}");
}

#[test]
fn applications_stay_out_of_the_infrastructure_and_of_a_charts_directory() {
    let generator = "{git: {directories: [{path: 'infra/*'}, {path: 'run/*'}]}}";
    let home = Home::with_files(&[
        ("all.yaml", &set(generator, "{{path.basename}}", "{{path}}")),
        ("infra/dns/a.yaml", &deployment("dns", "")),
        ("infra/proxy/a.yaml", &deployment("proxy", "")),
        ("run/mail/a.yaml", &deployment("mail", "")),
        ("run/shop/Chart.yaml", "name: shop"),
    ]);
    home.run(&format!("new app wiki {WIKI}"));
    home.run(&format!("new app clock --folder infra {WIKI}"));
    assert!(home.has("run/wiki") && home.has("infra/clock"));
    let error = home.refused(&format!("new app shop {WIKI}"), 1);
    assert!(error.contains("run/shop/Chart.yaml"), "{error}");
    let error = home.refused(&format!("new app far --folder ../out {WIKI}"), 64);
    assert!(error.contains("--folder"), "{error}");
}

#[test]
fn names_labels_and_namespaces_are_written_as_the_neighbours_write_them() {
    if !is_installed("kustomize") {
        return;
    }
    let mut files = vec![
        ("start.yaml".to_owned(), application("start", "gitops", "")),
        (
            "gitops/kustomization.yaml".to_owned(),
            "resources: [chat, mail]".to_owned(),
        ),
    ];
    for name in ["chat", "mail"] {
        let own =
            format!("{{commonAnnotations: {{part-of: {name}}}, resources: [ns.yaml, pods.yaml]}}");
        let namespace = format!(
            "{{apiVersion: v1, kind: Namespace, metadata: {{name: {name}, labels: {{mesh: 'on'}}}}}}"
        );
        files.extend([
            (
                format!("gitops/{name}/kustomization.yaml"),
                "resources: [app.yaml]".to_owned(),
            ),
            (
                format!("gitops/{name}/app.yaml"),
                application(name, &format!("run/{name}"), ""),
            ),
            (format!("run/{name}/kustomization.yaml"), own),
            (format!("run/{name}/ns.yaml"), namespace),
            (
                format!("run/{name}/pods.yaml"),
                deployment(name, &format!("namespace: {name}")),
            ),
        ]);
    }
    let files: Vec<(&str, &str)> = files
        .iter()
        .map(|(path, text)| (path.as_str(), text.as_str()))
        .collect();
    let home = Home::with_files(&files);
    let text = home.said(&format!("new app wiki {WIKI}"));
    let note = "Add wiki to the resources in gitops/kustomization.yaml.";
    assert!(
        text.contains(note) && text.contains("would deploy"),
        "{text}"
    );
    let listed = &home.object("gitops/wiki/kustomization.yaml")["resources"];
    assert_eq!(*listed, json!(["app.yaml"]));
    let annotations = &home.object("run/wiki/kustomization.yaml")["commonAnnotations"];
    assert_eq!(*annotations, json!({"part-of": "wiki"}));
    assert_eq!(
        home.object("run/wiki/ns.yaml")["metadata"],
        json!({"name": "wiki", "labels": {"mesh": "on"}})
    );
    assert_eq!(
        home.object("run/wiki/pods.yaml")["metadata"]["namespace"],
        "wiki"
    );
}
