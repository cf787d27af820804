//! Logs of the lab and of a dump: merged, filtered, by time and by template.

use serde_json::json;

use super::{ESC, Screen, session::Session};

#[test]
fn the_log_of_a_deployment_follows_a_pod_that_is_replaced() {
    let mut session = Session::open("");
    let pods = "/api/v1/namespaces/homer/pods";
    let name = |pod: &serde_json::Value| pod["metadata"]["name"].as_str().unwrap().to_owned();
    let old = name(&session.list(pods)[0]);
    session.screen.send(":logs deploy/homer\r");
    session.screen.wait("1 pod · ");
    session.delete(&format!("{pods}/{old}"));
    session.screen.wait(&format!("── pod {old} was deleted"));
    session.screen.wait("started in homer-");
    let new = name(&session.list(pods)[0]);
    assert_ne!(new, old);
    let mark = new.rsplit('-').next().unwrap();
    let ready_lines = |text: &str| {
        let lines = text.lines().filter(|line| line.contains("ready to serve"));
        lines.filter(|line| line.contains(mark)).count()
    };
    let screen = &mut session.screen;
    screen.wait_until("the new pod's log", |text| ready_lines(text) == 1);
}

#[test]
fn the_logs_of_a_dump_are_merged_by_time_and_masked() {
    let dump = tempfile::tempdir().unwrap();
    let state = tempfile::tempdir().unwrap();
    let logs = [
        (
            "web-0",
            "2026-01-02T15:04:01.000000001Z first\n2026-01-02T15:04:04.000000001Z fourth\n",
        ),
        ("web-1", "2026-01-02 15:04:02 second password=Zx81kqPw\n"),
        (
            "web-2",
            r#"{"time":"2026-01-02T15:04:03Z","level":"error","msg":"third"}"#,
        ),
    ];
    for (pod, log) in logs {
        let folder = dump.path().join("logs/shop").join(pod);
        std::fs::create_dir_all(&folder).unwrap();
        std::fs::write(folder.join("app.log"), log).unwrap();
    }
    let pods = ["web-0", "web-1", "web-2", "web-3"].map(|name| {
        json!({
            "apiVersion": "v1", "kind": "Pod",
            "metadata": {"namespace": "shop", "name": name, "labels": {"app": "web"}},
            "spec": {"containers": [{"name": "app", "image": "web"}]},
            "status": {"phase": "Running"},
        })
    });
    let list = json!({"apiVersion": "v1", "kind": "List", "items": pods});
    std::fs::write(dump.path().join("pods.json"), list.to_string()).unwrap();
    let mut screen = Screen::open(&["--dump", dump.path().to_str().unwrap()], state.path());
    screen.wait("Incidents");
    screen.send(":logs -l app=web\r");
    let expected = [
        "web-0 │ first",
        "second password=***",
        "web-2 │ ERROR third",
        "web-0 │ fourth",
        "web-3 app: this log is not in the dump",
    ];
    screen.wait_until("the lines in order", |text| {
        let places = expected.map(|line| text.find(line));
        places[0].is_some() && places.is_sorted()
    });
}

/// Opens a log of 60 health checks, 20 jobs and one error, written between 15:00 and 15:20.
fn busy_log() -> (Screen, [tempfile::TempDir; 2]) {
    let folders = [(); 2].map(|()| tempfile::tempdir().unwrap());
    let [dump, state] = [0, 1].map(|at| folders[at].path());
    let mut log = String::new();
    for minute in 0..20 {
        let mut lines = vec!["probe of /healthz passed".to_owned(); 3];
        lines.push(format!("job {minute} finished"));
        lines.extend((minute == 7).then(|| "ERROR lost the database (retrying)".to_owned()));
        for (second, line) in lines.iter().enumerate() {
            log += &format!("2026-01-02T15:{minute:02}:{second:02}.000000001Z {line}\n");
        }
    }
    std::fs::create_dir_all(dump.join("logs/shop/web")).unwrap();
    std::fs::write(dump.join("logs/shop/web/app.log"), log).unwrap();
    let pod = json!({
        "apiVersion": "v1", "kind": "Pod",
        "metadata": {"namespace": "shop", "name": "web"},
        "spec": {"containers": [{"name": "app", "image": "web"}]},
        "status": {"phase": "Running"},
    });
    std::fs::write(dump.join("pod.json"), pod.to_string()).unwrap();
    let mut screen = Screen::open(&["--dump", dump.to_str().unwrap()], state);
    screen.wait("Incidents");
    screen.resize(24, 80);
    screen.send(":logs web\r");
    screen.wait("job 19 finished");
    (screen, folders)
}

#[test]
fn a_filter_hides_lines_and_waits_for_an_incomplete_expression() {
    let (mut screen, _folders) = busy_log();
    screen.send("/!healthz\r");
    screen.wait("60 lines hidden");
    screen.wait_absent("probe of");
    screen.send("& (");
    screen.wait("( is not a regular expression (unclosed group)");
    assert!(screen.text().contains("job 19 finished"));
    screen.send("error|job.1[89])\r");
    screen.wait("78 lines hidden");
    screen.wait("lost the database");
    screen.send("&\u{15}(retry\r");
    screen.wait_tray("matched as plain text");
    screen.wait("80 lines hidden");
    screen.send("&\u{15}absent\r");
    screen.wait("No line matches the filter.");
    screen.send(ESC);
    screen.wait("probe of");
    screen.send("/job.1[0-2]\r");
    screen.wait("of 3 ");
    screen.wait("regex match");
}

#[test]
fn a_time_range_limits_the_log_and_a_bad_one_is_explained() {
    let (mut screen, _folders) = busy_log();
    screen.send("ssoon\r");
    screen.wait("`soon` is not a time");
    screen.send("\u{15}2026-01-02 15:06..15:08\r");
    screen.wait("1/9 ");
    screen.wait("job 6 finished");
    screen.wait("job 7 finished");
    screen.send("s\u{15}\r");
    screen.wait("job 19 finished");
}

#[test]
fn templates_are_counted_and_lead_to_their_lines() {
    let (mut screen, _folders) = busy_log();
    screen.send("T");
    screen.wait("3 patterns in 81 lines");
    screen.wait_until("the templates by count", |text| {
        let places = [
            "60   74%",
            "/healthz passed",
            "20   24%",
            "job <*> finished",
            "ERROR lost",
        ];
        let places = places.map(|part| text.find(part));
        places[0].is_some() && places.is_sorted()
    });
    screen.send("j\r");
    screen.wait("61 lines hidden");
    screen.wait("job 19 finished");
    screen.send(ESC);
    screen.wait("3 patterns in 81 lines");
}

#[test]
fn a_time_range_is_read_from_the_server() {
    let mut session = Session::open("");
    let screen = &mut session.screen;
    screen.send(":logs deploy/homer --since ..2001-01-01\r");
    screen.wait("No lines in this time range.");
    screen.send("s\u{15}2001-01-01\r");
    screen.wait("since 2001-01-01 00:00:00");
    screen.wait("ready to serve");
}
