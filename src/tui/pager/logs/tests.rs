//! Merged logs, driven by keys, by changes of pods and by the chunks of their logs.

use std::{collections::BTreeMap, path::Path, sync::Arc};

use crossterm::event::KeyCode;
use ratatui::{Terminal, backend::TestBackend};

use super::{LogFailure, LogRequest, LogStart, pods::MAX_STREAMS};
use crate::{
    domain::{
        Container, ContainerState, ContainerStatus, Key, Kind, Labels, Object, Owner, Pod, PodSpec,
        Profile, Terminated, Time, Which,
    },
    inventory::{ObjectChange, Update},
    tui::{
        App, Background, Event, Keymap, StartMode, Theme, app::Screen, apply, channel::Job,
        masked_view,
    },
};

const OPENED: i64 = 1_767_366_000;

fn at(seconds: i64) -> Time {
    Time::from_second(OPENED + seconds).unwrap()
}

/// Returns a running pod of the Deployment `web`, created at this second.
fn pod(suffix: &str, containers: &[&str], created: i64) -> Pod {
    let mut pod = Pod::default();
    pod.meta.key = Key::new("shop", &format!("web-5d9f8-{suffix}"));
    (pod.meta.uid, pod.meta.created) = (suffix.into(), at(created).into());
    pod.meta.labels = Labels::new(vec![
        ("app".into(), "web".into()),
        ("pod-template-hash".into(), "5d9f8".into()),
    ]);
    let owner = Owner {
        kind: "ReplicaSet".into(),
        name: "web-5d9f8".into(),
        controller: true,
        ..Owner::default()
    };
    pod.meta.owners = vec![owner].into();
    (pod.phase, pod.node) = ("Running".into(), Some("node2".into()));
    let mut spec = PodSpec::default();
    for name in containers.iter().copied() {
        let container = Container {
            name: name.into(),
            ..Container::default()
        };
        spec.containers.push(container.into());
        pod.statuses.push(ContainerStatus {
            which: Arc::new(Which {
                name: name.into(),
                ..Which::default()
            }),
            state: ContainerState::Running(at(created).into()),
            ..ContainerStatus::default()
        });
    }
    pod.spec = Arc::new(spec);
    pod
}

fn put(app: &mut App, pod: Pod) {
    let change = ObjectChange::Put(Object::Pod(Arc::new(pod)));
    app.inventory.apply(Update::Changes(vec![change]));
}

fn delete(app: &mut App, pod: Pod) {
    let change = ObjectChange::Gone(Kind::Pod, pod.meta.key);
    app.inventory.apply(Update::Changes(vec![change]));
}

fn app_with(pods: impl IntoIterator<Item = Pod>) -> App {
    let theme = Theme::named("dark", Path::new("none"), Background::Dark).unwrap();
    let theme = theme.without_colours();
    let keys = Keymap::new(&BTreeMap::new()).unwrap();
    let mut app = App::new(Profile::default(), theme, keys, StartMode::Live, at(0));
    for pod in pods {
        put(&mut app, pod);
    }
    app
}

fn press(app: &mut App, keys: &str) {
    let code = |key| match key {
        '\n' => KeyCode::Enter,
        '\x1b' => KeyCode::Esc,
        key => KeyCode::Char(key),
    };
    for key in keys.chars() {
        apply(app, Event::Key(code(key).into()));
    }
}

/// Types a command and returns the IDs of the logs that it fetches.
fn open(app: &mut App, line: &str) -> Vec<u64> {
    app.outbox.clear();
    press(app, line);
    let ids = app.outbox.iter().filter_map(|job| match job {
        Job::Log(request) if request.start == LogStart::Tail => Some(request.id),
        _ => None,
    });
    ids.collect()
}

fn send(app: &mut App, id: u64, lines: &[(i64, &str)]) {
    let lines = lines
        .iter()
        .map(|(second, text)| format!("{:.9} {text}\n", at(*second)));
    apply(app, Event::LogPart(id, lines.collect()));
}

/// Takes the requests for more than the tail of a log.
fn requests(app: &mut App) -> Vec<LogRequest> {
    let logs = app.outbox.drain(..).filter_map(|request| match request {
        Job::Log(request) if request.start != LogStart::Tail => Some(request),
        _ => None,
    });
    logs.collect()
}

/// Returns the one request for a log that has been made.
fn request(app: &mut App) -> LogRequest {
    let mut requests = requests(app);
    assert_eq!(requests.len(), 1);
    requests.remove(0)
}

fn saved(app: &App) -> String {
    let Some(Screen::Text(view)) = app.stack.last() else {
        panic!("no log is open: {:?}", app.notice);
    };
    view.full_text().replace("pod/web-5d9f8-", "")
}

/// Returns the screen without its header.
fn screen(app: &mut App, width: u16, height: u16) -> String {
    let mut terminal = Terminal::new(TestBackend::new(width, height)).unwrap();
    terminal
        .draw(|frame| {
            masked_view(app, frame);
        })
        .unwrap();
    let rows = terminal.backend().buffer().content.chunks(width.into());
    let rows = rows.map(|row| row.iter().map(|cell| cell.symbol()).collect::<String>());
    let rows = rows.skip_while(|row| !row.starts_with('╭'));
    rows.map(|row| row.trim_end().to_owned() + "\n").collect()
}

#[test]
fn a_time_range_is_read_from_its_start_and_stops_at_its_end() {
    let mut app = app_with([pod("x2v4k", &["app"], -900)]);
    open(&mut app, ":logs web-5d9f8-x2v4k\ns10m..5m\n");
    let read = request(&mut app);
    assert_eq!(
        (read.start, read.follow),
        (LogStart::Since(at(-600)), false)
    );
    send(
        &mut app,
        read.id,
        &[(-601, "early"), (-600, "first"), (-301, "last")],
    );
    assert_eq!(super::logs_shown(&app), [read.id]);
    send(&mut app, read.id, &[(-300, "late")]);
    assert!(super::logs_shown(&app).is_empty());
    assert_eq!(saved(&app), "first\nlast\n");
}

#[test]
fn new_lines_are_filtered_and_counted_by_their_template() {
    let mut app = app_with([pod("x2v4k", &["app"], -900)]);
    let id = open(&mut app, ":logs web-5d9f8-x2v4k\n&!healthz\nT")[0];
    send(
        &mut app,
        id,
        &[
            (1, "job 1 done"),
            (2, "healthz"),
            (3, "job 2 done"),
            (3, "up"),
        ],
    );
    apply(&mut app, Event::Tick(at(4)));
    let shown = screen(&mut app, 80, 24);
    assert!(
        shown.contains("2 patterns in 3 lines · 1 line hidden"),
        "{shown}"
    );
    assert!(shown.contains("2   66%    1s  job <*> done"), "{shown}");
    press(&mut app, "\n");
    send(&mut app, id, &[(5, "up"), (6, "job 3 done")]);
    assert_eq!(saved(&app), "job 1 done\njob 2 done\njob 3 done\n");
}

#[test]
fn lines_are_merged_and_marked_and_unreadable_pods_are_named() {
    let mut pending = pod("zzzzz", &["app"], -5);
    pending.phase = "Pending".into();
    pending.statuses[0].state = ContainerState::Waiting {
        reason: "ImagePullBackOff".into(),
        message: "".into(),
    };
    let mut app = app_with([
        pod("x2v4k", &["app", "proxy"], -60),
        pod("q8n7c", &["app"], -70),
        pod("m4t9z", &["app"], -80),
        pending,
    ]);
    let [first, proxy, second, denied] = open(&mut app, ":logs -l app=web -n shop\n")[..] else {
        panic!("expected four reads");
    };
    let failure = r#"{"level":"error","msg":"sync failed","error":"connection refused","stacktrace":"main.sync\n\t/src/main.go:42"}"#;
    let served = r#"{"level":"info","msg":"served \u001b[2J","http":{"status":200}}"#;
    send(&mut app, first, &[(-9, "starting"), (-3, failure)]);
    send(&mut app, second, &[(-8, served), (-2, "0 errors")]);
    send(&mut app, proxy, &[(-5, "W0102 15:04:05 a.go:1] slow")]);
    let reason = Some(LogFailure {
        reason: "forbidden: cannot get pods/log".into(),
        is_forbidden: true,
    });
    apply(&mut app, Event::LogEnd(denied, reason));
    press(&mut app, "E");
    insta::assert_snapshot!("merged-80x24", screen(&mut app, 80, 24));
    press(&mut app, "rtw");
    insta::assert_snapshot!("raw-120x20", screen(&mut app, 120, 20));
    press(&mut app, "r/http.status=200\n");
    assert!(screen(&mut app, 120, 20).contains("match 1 of 1"));
    for (width, height) in [(40, 10), (41, 11), (250, 70)] {
        assert!(screen(&mut app, width, height).contains("log"));
    }
    app.outbox.clear();
    press(&mut app, "\x1b");
    let stops = app
        .outbox
        .iter()
        .filter(|job| matches!(job, Job::StopLog(_)));
    assert_eq!(stops.count(), 3);
}

#[test]
fn a_lost_connection_resumes_without_repeating_or_losing_lines() {
    let mut app = app_with([pod("x2v4k", &["app"], -60)]);
    let id = open(&mut app, ":logs web-5d9f8-x2v4k\n")[0];
    send(&mut app, id, &[(-2, "a"), (-1, "b")]);
    apply(&mut app, Event::LogPart(id, format!("{:.9} cu", at(-1))));
    apply(
        &mut app,
        Event::LogEnd(id, Some(LogFailure::new("connection reset"))),
    );
    assert!(requests(&mut app).is_empty());
    assert!(screen(&mut app, 80, 24).contains("? app: connection reset"));
    apply(&mut app, Event::Tick(at(1)));
    let resumed = request(&mut app);
    assert_eq!(resumed.start, LogStart::Since(at(-2)));
    send(
        &mut app,
        resumed.id,
        &[(-2, "a"), (-1, "b"), (-1, "cut"), (1, "d")],
    );
    assert_eq!(saved(&app), "a\nb\ncut\nd\n");
    assert!(!screen(&mut app, 80, 24).contains("connection reset"));
}

#[test]
fn restarts_and_replacements_are_followed_and_marked() {
    let mut old = pod("x2v4k", &["app"], -60);
    let mut app = app_with([old.clone()]);
    let id = open(&mut app, ":logs -l app=web\n")[0];
    send(&mut app, id, &[(1, "a")]);
    old.statuses[0].restarts = 1;
    old.statuses[0].state = ContainerState::Running(at(4).into());
    old.statuses[0].last = Some(Box::new(Terminated {
        exit_code: 137,
        reason: "OOMKilled".into(),
        started: Some(at(-60)),
        finished: Some(at(2)),
        ..Terminated::default()
    }));
    put(&mut app, old.clone());
    apply(&mut app, Event::Tick(at(5)));
    let rest = request(&mut app);
    assert!(rest.key.previous && !rest.follow);
    send(&mut app, rest.id, &[(1, "a"), (2, "last words")]);
    apply(&mut app, Event::LogEnd(rest.id, None));
    let restarted = request(&mut app);
    send(&mut app, restarted.id, &[(4, "b")]);
    delete(&mut app, old);
    put(&mut app, pod("q8n7c", &["app"], 6));
    apply(&mut app, Event::Tick(at(7)));
    let replacement = request(&mut app);
    assert_eq!(replacement.start, LogStart::Beginning);
    send(&mut app, replacement.id, &[(8, "c")]);
    send(&mut app, restarted.id, &[(5, "bye")]);
    app.outbox.clear();
    apply(&mut app, Event::Tick(at(20)));
    assert!(
        app.outbox
            .iter()
            .any(|job| matches!(job, Job::StopLog(id) if *id == restarted.id))
    );
    let expected = "\
[x2v4k/app] a
[x2v4k/app] last words
[x2v4k/app] ── app ended: OOMKilled, exit code 137
[x2v4k/app] ── app restarted
[x2v4k/app] b
[x2v4k/app] bye
[q8n7c/app] ── app started in web-5d9f8-q8n7c on node2
[x2v4k/app] ── pod web-5d9f8-x2v4k was deleted
[q8n7c/app] c
";
    assert_eq!(saved(&app), expected);
}

#[test]
fn pods_beyond_the_limit_are_counted_and_take_a_free_place() {
    let numbered = |nth: usize| pod(&format!("{nth:05}"), &["app"], -60);
    let mut app = app_with((0..MAX_STREAMS + 5).map(numbered));
    let ids = open(&mut app, ":logs -lapp=web -A\n");
    assert_eq!(ids.len(), MAX_STREAMS);
    let shown = screen(&mut app, 120, 40);
    assert!(shown.contains("50 of 55 pods") && shown.contains("5 pods left out"));
    delete(&mut app, numbered(0));
    apply(&mut app, Event::LogEnd(ids[0], None));
    assert!(screen(&mut app, 120, 40).contains("50 of 54 pods"));
}

#[test]
fn a_wrong_command_says_what_is_wrong() {
    let mut twin = pod("x2v4k", &["app"], -60);
    twin.meta.key.namespace = "test".into();
    let mut app = app_with([pod("x2v4k", &["app"], -60), twin]);
    for (arguments, expected) in [
        ("-l", "-l needs a value"),
        ("-l 'a in b'", "not a label selector"),
        ("--tail=5 web", "unknown option --tail=5"),
        ("-n shop", "usage:"),
        ("nonsense/web", "unknown kind `nonsense`"),
        ("deploy/db -n shop", "read from namespace shop"),
        ("web-5d9f8-x2v4k", "several namespaces (shop, test)"),
    ] {
        assert!(open(&mut app, &format!(":logs {arguments}\n")).is_empty());
        let (notice, _) = app.notice.take().unwrap();
        assert!(notice.contains(expected), "{notice}");
    }
    open(&mut app, ":logs -l app=web -c db\n");
    assert!(screen(&mut app, 80, 24).contains("no pod has a container named db"));
}
