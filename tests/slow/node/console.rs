//! Shells, debug sessions and port-forwards, from the console with the real kubectl.

use std::{
    io::{Read, Write},
    net::TcpStream,
};

use super::{eventually, with_node};
use crate::common::pty::{Screen, TIMEOUT};

/// Runs a command in the shell that has the terminal, and waits for its output.
fn type_in_shell(screen: &mut Screen, command: &str, expected: &str) {
    // What is typed before kubectl has attached is lost.
    screen.press(&format!("{command}\r"), expected, |text| {
        text.contains(expected)
    });
}

#[test]
fn a_shell_runs_in_the_container_and_follows_the_terminal_size() {
    with_node(|node| {
        let namespace = node.deploy("healthy").ready();
        let mut screen = namespace.console("deploy", "web");
        screen.break_glass("a test");
        screen.send("!");
        screen.wait("$ kubectl exec -it");
        type_in_shell(
            &mut screen,
            "echo \"$0 beside $(cat /proc/1/comm)\"",
            "bash beside nginx",
        );
        screen.resize(45, 100);
        type_in_shell(&mut screen, "stty size", "45 100");
        screen.send("exit\r");
        screen.wait("kubectl ended after");
        assert_eq!(node.journal("outcome")[0]["result"], "exit status: 0");
    });
}

#[test]
fn an_image_without_a_shell_is_debugged_in_an_ephemeral_container() {
    with_node(|node| {
        let namespace = node.deploy("no-shell").ready();
        let mut screen = namespace.console("deploy", "bare");
        screen.break_glass("a test");
        screen.send("!");
        screen.wait("Press Enter to return");
        screen.send("\r");
        screen.wait_tray("kubectl failed after");
        screen.send("D");
        screen.wait_in_dialog("adds an ephemeral container");
        screen.proceed();
        type_in_shell(
            &mut screen,
            "echo \"beside $(cat /proc/1/comm)\"",
            "beside pause",
        );
        screen.send("exit\r");
        screen.wait_tray("the ephemeral container stays");
    });
}

#[test]
fn a_container_that_cannot_start_is_debugged_in_a_copy() {
    with_node(|node| {
        let namespace = node.deploy("missing-command");
        let mut screen = namespace.console("pods", "worker");
        screen.break_glass("a test");
        screen.send("D");
        screen.wait_in_dialog("starts a copy of pod/worker-");
        screen.proceed();
        type_in_shell(&mut screen, "ls /usr/bin/worker", "No such file");
        screen.send("true; exit\r");
        screen.wait_tray("the copy stays");
        assert!(namespace.kubectl(&["get", "pods"]).contains("-debug-"));
    });
}

#[test]
fn a_node_is_debugged_with_its_files_in_host() {
    with_node(|node| {
        let namespace = node.deploy("no-shell").ready();
        let mut screen = namespace.console("nodes", "node1");
        screen.break_glass("a test");
        screen.send("D");
        screen.wait_in_dialog("starts a privileged pod on node1");
        screen.proceed();
        type_in_shell(&mut screen, "ls /host/run/containerd", "containerd.sock");
        screen.send("exit\r");
        screen.wait_tray("kubectl leaves its pod");
        assert!(
            namespace
                .kubectl(&["get", "pods"])
                .contains("node-debugger-node1-")
        );
    });
}

fn get(port: u16) -> std::io::Result<String> {
    let mut stream = TcpStream::connect(("127.0.0.1", port))?;
    stream.set_read_timeout(Some(TIMEOUT))?;
    stream.write_all(b"GET / HTTP/1.0\r\n\r\n")?;
    let mut response = String::new();
    stream.read_to_string(&mut response)?;
    Ok(response)
}

#[test]
fn a_forward_carries_a_request_and_fails_when_its_pod_is_gone() {
    // The node's network namespace has no other user of this port.
    const PORT: u16 = 8080;
    with_node(|node| {
        let namespace = node.deploy("healthy").ready();
        let mut screen = namespace.console("svc", "web");
        screen.send("F");
        screen.wait("▶ 8080");
        screen.send("\r");
        screen.wait("1 forward ");
        assert!(get(PORT).unwrap().contains("Server: nginx"));

        namespace.kubectl(&["delete", "pods", "--all"]);
        // kubectl notices only at the next connection.
        eventually(|| get(PORT).map_or(Ok(()), |_| Err("the port is still open".into())));
        screen.wait("1 failed forward");
        let _namespace = namespace.ready();
        screen.send(":pf\r");
        screen.wait("r restart");
        screen.send("r");
        screen.wait("● active");
        assert!(get(PORT).unwrap().contains("Server: nginx"));
    });
}
