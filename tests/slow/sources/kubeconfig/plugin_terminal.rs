//! Credential plugins that prompt or print a login URL.

use std::{path::PathBuf, process::Stdio};

use tokio::io::{AsyncBufReadExt, BufReader};

use super::{KubeconfigFixture, exec};
use crate::common::pty::Screen;

const URL: &str = "https://idp.example/device?user_code=ABCD";
/// Asks for a password, and fails without a terminal.
const PROMPT: &str = r#"case "$KUBERNETES_EXEC_INFO" in *'"interactive":true'*) ;; *) exit 8;; esac
printf 'Password: ' >&2
read password
[ "$password" = sesame ] || exit 9"#;

impl KubeconfigFixture {
    /// Writes a kubeconfig whose plugin runs `body` in the fixture's folder, counts its runs, and
    /// returns the token. The file `expiry` may hold a further field of the status.
    fn with_plugin(&self, body: &str) -> PathBuf {
        let script = format!(
            "cd \"$(dirname \"$0\")\"\necho >> runs\n{body}\nprintf '{{\"status\":{{\"token\":\"{}\"%s}}}}' \"$(cat expiry 2>/dev/null)\"\nrm -f expiry",
            self.token
        );
        self.kubeconfig(&exec(&self.script("plugin", &script)), "")
    }

    /// Makes the plugin's first token expire at once.
    fn expire_first_token(&self) {
        let field = format!(",\"expirationTimestamp\":\"{}\"", jiff::Timestamp::now());
        std::fs::write(self.path("expiry"), field).unwrap();
    }

    fn screen(&self, arguments: &[&str], body: &str) -> Screen {
        let kubeconfig = self.with_plugin(body);
        Screen::with_kubeconfig(arguments, self.folder.path(), Some(&kubeconfig))
    }

    fn runs(&self) -> usize {
        std::fs::read(self.path("runs")).unwrap().len()
    }
}

/// Prints a URL, and waits until the file `approved` exists.
fn device_flow() -> String {
    format!("echo 'Visit {URL}' >&2\nwhile [ ! -e approved ] && [ -e plugin ]; do sleep 0.1; done")
}

#[tokio::test(flavor = "multi_thread")]
async fn a_subcommand_shows_the_url_and_names_the_plugin_while_it_waits() {
    let fixture = KubeconfigFixture::shared();
    let kubeconfig = fixture.with_plugin(&device_flow());
    let mut command = fixture.command(&kubeconfig.display().to_string());
    command
        .stdin(Stdio::null())
        .stdout(Stdio::piped())
        .stderr(Stdio::piped());
    let mut child = command.spawn().unwrap();
    let mut lines = BufReader::new(child.stderr.take().unwrap()).lines();
    let mut printed = String::new();
    while !(printed.contains(URL) && printed.contains("waiting for the credential plugin")) {
        printed += &lines.next_line().await.unwrap().unwrap();
    }
    std::fs::write(fixture.path("approved"), "").unwrap();
    let stdout = String::from_utf8(child.wait_with_output().await.unwrap().stdout).unwrap();
    assert!(stdout.contains("as lab-admin"), "{stdout}");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_subcommand_lets_the_plugin_prompt_and_names_it_if_it_fails() {
    let fixture = KubeconfigFixture::shared();
    for (password, expected) in [
        ("sesame\r", "as lab-admin"),
        ("wrong\r", "/plugin: exit status: 9"),
    ] {
        let mut screen = fixture.screen(&["doctor"], PROMPT);
        screen.wait("Password:");
        screen.send(password);
        let (_, output) = screen.end();
        assert!(output.contains(expected), "{output}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn the_console_prompts_once_for_reading_and_writing() {
    let fixture = KubeconfigFixture::shared();
    let mut screen = fixture.screen(&[], PROMPT);
    screen.wait("Password:");
    screen.send("sesame\r");
    screen.wait("lab-admin");
    screen.break_glass("testing the login");
    screen.row("nodes", "node4");
    screen.choose("cordon");
    screen.proceed();
    screen.wait_tray("is cordoned");
    assert_eq!(fixture.runs(), 1);
}

#[tokio::test(flavor = "multi_thread")]
async fn the_console_lends_the_terminal_to_a_renewal_that_prompts() {
    let fixture = KubeconfigFixture::shared();
    fixture.expire_first_token();
    let mut screen = fixture.screen(&[], &format!("if [ ! -e expiry ]; then\n{PROMPT}\nfi"));
    screen.wait("logging in with the credential plugin");
    screen.wait("Password:");
    screen.send("sesame\r");
    screen.wait_absent("Password:");
    screen.wait("lab-admin");
    screen.row("nodes", "node4");
}

#[tokio::test(flavor = "multi_thread")]
async fn the_console_shows_the_url_of_a_renewal_and_survives_its_cancellation() {
    let fixture = KubeconfigFixture::shared();
    fixture.expire_first_token();
    let body = format!("if [ ! -e expiry ]; then\n{}\nfi", device_flow());
    let mut screen = fixture.screen(&[], &body);
    screen.wait(URL);
    screen.send("\u{3}");
    screen.wait("Press Enter to return");
    screen.send("\r");
    screen.wait_absent("Press Enter to return");
    screen.wait("credential plugin /");
}
