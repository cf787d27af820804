//! The console's socket: its permissions, its limits, and messages that are not valid.

use std::{
    fs,
    io::{BufRead, BufReader, Write},
    os::unix::{fs::PermissionsExt, net::UnixStream},
    path::Path,
};

use serde_json::{Value, json};

use super::{HOMER, Session, scale};
use crate::common::pty::TIMEOUT;

/// Sends one line, and returns the connection with the console's first answer.
fn send(socket: &Path, line: &str) -> (BufReader<UnixStream>, String) {
    let mut stream = UnixStream::connect(socket).unwrap();
    stream.set_read_timeout(Some(TIMEOUT)).unwrap();
    stream.write_all(format!("{line}\n").as_bytes()).unwrap();
    let mut connection = BufReader::new(stream);
    let mut answer = String::new();
    connection.read_line(&mut answer).unwrap();
    (connection, answer)
}

fn submission(server: &str, change: &Value) -> String {
    let client = "an assistant\u{1b}[2J";
    let origin = json!({"client": client, "context": "admin", "server": server, "namespace": "a"});
    json!({"origin": origin, "request": {"change": change, "reason": "a test"}}).to_string()
}

#[test]
fn the_socket_is_private_and_requests_are_limited_and_can_be_withdrawn() {
    let mut session = Session::open("");
    session.screen.wait("lab-admin");
    let directory = session.state.path().join("redbutton/consoles");
    let mut sockets = fs::read_dir(&directory).unwrap();
    let socket = sockets.next().unwrap().unwrap().path();
    let mode = |path: &Path| fs::metadata(path).unwrap().permissions().mode() & 0o777;
    assert_eq!((mode(&directory), mode(&socket)), (0o700, 0o600));

    let server = format!("https://{}", session.world.lab.address());
    let scale_to = |replicas| submission(&server, &scale(replicas));
    let first = send(&socket, &scale_to(2));
    assert_eq!(first.1, "\"listed\"\n");
    for (line, reason) in [
        ("y".to_owned(), "not valid"),
        ("x".repeat(40_000), "longer than"),
        (
            submission("https://other.invalid", &scale(3)),
            "another API server",
        ),
        (scale_to(2), "already been requested"),
    ] {
        let (_, answer) = send(&socket, &line);
        assert!(answer.contains(reason), "{answer}");
    }
    let others = [3, 4, 5, 6].map(|replicas| send(&socket, &scale_to(replicas)));
    session.screen.wait("◆ 5 requests");
    let (_, answer) = send(&socket, &scale_to(7));
    assert!(answer.contains("already has 5 requests"), "{answer}");

    // If the selected request is withdrawn, no other one takes its place under the cursor.
    let screen = &mut session.screen;
    screen.break_glass("a test");
    screen.send(":requests\r");
    screen.wait("▶ deploy/homer/homer: scale to 2");
    screen.wait("from an-assistant--2J");
    drop(first);
    screen.wait("requests · 4");
    screen.send("\r");
    screen.wait("that key does nothing here");

    screen.send("j\r");
    screen.wait("--replicas=3");
    screen.make_ready();
    drop(others);
    screen.wait("was withdrawn");
    screen.send("y");
    screen.close("was withdrawn");
    screen.send("q");
    assert_eq!(screen.end().0, 0);
    assert_eq!(session.get(HOMER).unwrap()["spec"]["replicas"], 1);
    assert!(!socket.exists());
}
