//! Content that must stay visible and correctly labelled as the state changes.

use super::{contexts::another, *};

#[test]
fn what_is_gone_is_no_longer_marked() {
    let mut app = app(false);
    press(&mut app, ":pods<enter>/nautobot-nsplx<enter>mm");
    holds(&mut app, &["2 marked"]);
    let pods = screen::dumped::dump().inventory.pods;
    let gone = pods
        .iter()
        .filter(|pod| pod.meta.name().starts_with("nautobot-nsplx"));
    let gone = gone.map(|pod| Change::Gone(Kind::Pod, pod.meta.key.clone()));
    let gone = Update::Changes(gone.collect());
    update(&mut app, Msg::Update(Box::new(gone)));
    press(&mut app, "<esc>");
    assert!(!shown(&mut app).contains("marked"));
    press(&mut app, "x");
    holds(&mut app, &["evict the pod"]);
}

#[test]
fn a_long_command_is_seen_whole_while_it_is_typed() {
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
fn details_stay_below_a_table_whatever_else_is_told() {
    let mut app = app(false);
    press(&mut app, ":pods<enter>/prometheus-0<enter>");
    let why = "the server failed (500): etcdserver: request timed out, and so on ".repeat(3);
    let status = SourceStatus {
        state: SourceState::Stale {
            since: now(),
            why: why.into(),
            retry: None,
        },
        heard: Some(now()),
        ..SourceStatus::default()
    };
    let lost = Update::Source(SourceId::Kube, status);
    update(&mut app, Msg::Update(Box::new(lost)));
    let seen = drawn(&mut app, 120, 40);
    assert!(seen.contains("Pod monitoring/prometheus-0"), "{seen}");
}

#[test]
fn one_namespace_is_looked_at_everywhere_and_said_where_it_counts() {
    let mut app = app(false);
    press(&mut app, "Nmonit<enter><esc>");
    update(
        &mut app,
        Msg::Tick(now() + std::time::Duration::from_secs(9)),
    );
    let overview = drawn(&mut app, 200, 50);
    let head = overview.lines().nth(1).unwrap();
    assert!(head.starts_with(" only monitoring"), "{overview}");
    assert!(overview.contains("prometheus-data"), "{overview}");
    for other in ["media/overseerr", "keycloak", "win2022"] {
        assert!(!overview.contains(other), "{other}: {overview}");
    }
    for (view, is_said) in [("blades", false), ("guests", false), ("pods", true)] {
        press(&mut app, &format!(":{view}<enter>"));
        let table = shown(&mut app);
        let title = table.lines().nth(2).unwrap();
        assert_eq!(title.contains("only monitoring"), is_said, "{title}");
    }
    // A PVC in this namespace is blocked by a problem in another one.
    press(&mut app, "Nnautobot<enter>:incidents<enter>");
    holds(&mut app, &["CSI driver truenas-iscsi"]);
}

#[test]
fn wrapped_lines_begin_at_their_beginning() {
    let mut app = app(false);
    press(&mut app, ":pods<enter>/prometheus-0<enter>y");
    let about = ObjectRef::new("Pod", "monitoring", "prometheus-0");
    update(&mut app, Msg::Yaml(about, Ok("kind: Pod\n".into())));
    press(&mut app, "<right>");
    assert!(!shown(&mut app).contains("kind: Pod"));
    press(&mut app, "w<right>");
    holds(&mut app, &["kind: Pod"]);
}

#[test]
fn an_application_that_waits_for_its_deletion_says_so() {
    let mut app = app(false);
    let apps = screen::dumped::dump().inventory.apps;
    let homer = apps.iter().find(|one| &**one.meta.name() == "homer");
    let mut homer = (**homer.unwrap()).clone();
    homer.meta.deleting = now().into();
    let put = Change::Put(Object::App(homer.into()));
    update(&mut app, Msg::Update(Box::new(Update::Changes(vec![put]))));
    assert!(drawn(&mut app, 200, 50).contains("Terminating"));
    press(&mut app, ":apps<enter>/homer<enter>");
    holds(&mut app, &["Terminating"]);
}

#[test]
fn a_share_of_a_host_is_whole_or_not_there() {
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
    let told = Update::Proxmox("wow-prox1".into(), state.into());
    update(&mut app, Msg::Update(Box::new(told)));
    for width in 110..210 {
        let overview = drawn(&mut app, width, 60);
        let mut parts = overview.split('│');
        let host = parts.find(|part| part.contains("wow-prox1  ")).unwrap();
        assert!(host.contains(" 30% "), "{width}: {host}");
        assert!(!host.contains("up ") || host.contains("up 23d"), "{host}");
    }
}

#[test]
fn applications_that_were_named_and_not_told_yet_are_waited_for() {
    let mut app = app(false);
    update(&mut app, Msg::Fresh(Box::new(another())));
    let live = SourceStatus {
        state: SourceState::Live(now()),
        heard: Some(now()),
        ..SourceStatus::default()
    };
    let named = |names: &[&str]| Update::AppsListed {
        instance: "gitops".into(),
        keys: names.iter().map(|name| Key::new("argocd", name)).collect(),
    };
    let argo = Update::Source(SourceId::Argo("gitops".into()), live);
    for told in [argo, named(&["plex"])] {
        update(&mut app, Msg::Update(Box::new(told)));
    }
    press(&mut app, ":apps<enter>");
    holds(&mut app, &["◌ Waiting for the first applications."]);
    update(&mut app, Msg::Update(Box::new(named(&[]))));
    press(&mut app, "<esc>:apps<enter>");
    holds(&mut app, &["No applications."]);
}
