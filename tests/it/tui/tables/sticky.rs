//! Content that must stay visible and correctly labelled as the state changes.

use super::{contexts::context_switch, *};

#[test]
fn deleted_rows_are_unmarked() {
    let mut app = app(false);
    press(&mut app, ":pods<enter>/nautobot-nsplx<enter>mm");
    assert_shows(&mut app, &["2 marked"]);
    let pods = crate::common::dump::dump().inventory.pods;
    let deleted = pods
        .iter()
        .filter(|pod| pod.meta.name().starts_with("nautobot-nsplx"));
    let deleted = deleted.map(|pod| ObjectChange::Gone(Kind::Pod, pod.meta.key.clone()));
    let deleted = Update::Changes(deleted.collect());
    update(&mut app, Event::Update(Box::new(deleted)));
    press(&mut app, "<esc>");
    assert!(!shown(&mut app).contains("marked"));
    press(&mut app, "x");
    assert_shows(&mut app, &["evict the pod"]);
}

#[test]
fn long_command_is_fully_visible_while_typing() {
    let line = "oc patch deployment sonarr -n media --type=merge -p {\"spec\":{\"template\":{\"spec\":{\"priorityClassName\":\"high\"}}}}";
    for (width, height) in [(80, 24), (120, 40)] {
        let mut app = app(false);
        press(&mut app, ":");
        press(&mut app, line);
        let seen = drawn(&mut app, width, height);
        let rows: Vec<&str> = seen.lines().rev().take(2).collect();
        let typed = [rows[1], rows[0]].map(|row| row.get(2..).unwrap_or_default());
        let typed = typed.map(|row| row.trim_end().replace(' ', "")).concat();
        assert_eq!(typed, format!("{}▏", line.replace(' ', "")), "{seen}");
    }
}

#[test]
fn details_stay_visible_under_a_long_error_banner() {
    let mut app = app(false);
    press(&mut app, ":pods<enter>/prometheus-0<enter>");
    let reason = "server error (500): etcdserver: request timed out, and so on ".repeat(3);
    let status = SourceStatus {
        state: SourceState::Stale {
            since: now(),
            why: reason.into(),
            retry: None,
        },
        heard: Some(now()),
        ..SourceStatus::default()
    };
    let lost = Update::Source(SourceId::Kube, status);
    update(&mut app, Event::Update(Box::new(lost)));
    let seen = drawn(&mut app, 120, 40);
    assert!(seen.contains("Pod monitoring/prometheus-0"), "{seen}");
}

#[test]
fn namespace_selection_applies_everywhere_and_is_shown_where_relevant() {
    let mut app = app(false);
    press(&mut app, "Nmonit<enter><esc>");
    update(
        &mut app,
        Event::Tick(now() + std::time::Duration::from_secs(9)),
    );
    let overview = drawn(&mut app, 200, 50);
    let head = overview.lines().nth(1).unwrap();
    assert!(head.starts_with(" only monitoring"), "{overview}");
    assert!(overview.contains("prometheus-data"), "{overview}");
    // A node is shared by all namespaces, so its pane has all its consumers.
    let (_, below_nodes) = overview.split_once("[2] Incidents").unwrap();
    for other in ["media/overseerr", "keycloak", "win2022"] {
        assert!(!below_nodes.contains(other), "{other}: {overview}");
    }
    for (view, is_shown) in [("blades", false), ("guests", false), ("pods", true)] {
        press(&mut app, &format!(":{view}<enter>"));
        let table = shown(&mut app);
        let title = table.lines().nth(2).unwrap();
        assert_eq!(title.contains("only monitoring"), is_shown, "{title}");
    }
    // A PVC in this namespace is blocked by a problem in another one.
    press(&mut app, "Nnautobot<enter>:incidents<enter>");
    assert_shows(&mut app, &["CSI driver truenas-iscsi"]);
}

#[test]
fn wrapping_resets_horizontal_scrolling() {
    let mut app = app(false);
    press(&mut app, ":pods<enter>/prometheus-0<enter>y");
    let about = ObjectRef::new("Pod", "monitoring", "prometheus-0");
    update(&mut app, Event::Yaml(about, Ok("kind: Pod\n".into())));
    press(&mut app, "<right>");
    assert!(!shown(&mut app).contains("kind: Pod"));
    press(&mut app, "w<right>");
    assert_shows(&mut app, &["kind: Pod"]);
}

#[test]
fn application_being_deleted_is_shown_as_terminating() {
    let mut app = app(false);
    let apps = crate::common::dump::dump().inventory.apps;
    let homer = apps
        .iter()
        .find(|application| &**application.meta.name() == "homer");
    let mut homer = (**homer.unwrap()).clone();
    homer.meta.deleting = now().into();
    let put = ObjectChange::Put(Object::App(homer.into()));
    update(
        &mut app,
        Event::Update(Box::new(Update::Changes(vec![put]))),
    );
    assert!(drawn(&mut app, 200, 50).contains("Terminating"));
    press(&mut app, ":apps<enter>/homer<enter>");
    assert_shows(&mut app, &["Terminating"]);
}

#[test]
fn host_figures_are_never_truncated() {
    let mut app = app(false);
    let node = PveNode {
        name: "wow-prox1".into(),
        host: "wow-prox1".into(),
        status: "online".into(),
        version: "9.1.2".into(),
        cpu: Some(0.04),
        memory: Some(30),
        memory_max: Some(100),
        uptime: Some(2_000_000),
        ..PveNode::default()
    };
    let state = PveState {
        nodes: vec![node],
        ..PveState::default()
    };
    let proxmox_update = Update::Proxmox("wow-prox1".into(), state.into());
    update(&mut app, Event::Update(Box::new(proxmox_update)));
    for width in 110..210 {
        let overview = drawn(&mut app, width, 60);
        let mut parts = overview.split('│');
        let host = parts.find(|part| part.contains("wow-prox1  ")).unwrap();
        assert!(host.contains(" 30% "), "{width}: {host}");
        assert!(!host.contains("up ") || host.contains("up 23d"), "{host}");
    }
}

#[test]
fn listed_applications_without_data_are_shown_as_loading() {
    let mut app = app(false);
    update(&mut app, Event::ContextSwitched(Box::new(context_switch())));
    let live = SourceStatus {
        state: SourceState::Live(now()),
        heard: Some(now()),
        ..SourceStatus::default()
    };
    let listed = |names: &[&str]| Update::AppsListed {
        instance: "gitops".into(),
        keys: names.iter().map(|name| Key::new("argocd", name)).collect(),
    };
    let argo = Update::Source(SourceId::Argo("gitops".into()), live);
    for event in [argo, listed(&["plex"])] {
        update(&mut app, Event::Update(Box::new(event)));
    }
    press(&mut app, ":apps<enter>");
    assert_shows(&mut app, &["◌ Waiting for the first applications."]);
    update(&mut app, Event::Update(Box::new(listed(&[]))));
    press(&mut app, "<esc>:apps<enter>");
    assert_shows(&mut app, &["No applications."]);
}
