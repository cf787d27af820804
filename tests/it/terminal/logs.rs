//! Merged logs, of the lab and of a dump.

use serde_json::json;

use super::{Screen, session::Session};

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
    let (dump, state) = (tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap());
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
