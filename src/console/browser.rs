//! Opens a URL in the user's browser.

use std::{
    io,
    path::Path,
    process::{ExitStatus, Stdio},
    time::Duration,
};

use tokio::process::Command;

use crate::tui::{Event, EventSender};

/// A browser that runs for longer has started, however it ends.
const START_TIMEOUT: Duration = Duration::from_secs(20);
/// These would draw over the console.
const TEXT_BROWSERS: [&str; 5] = ["elinks", "links", "links2", "lynx", "w3m"];

/// The reason why a URL was not opened.
#[derive(Debug, thiserror::Error)]
enum BrowserError {
    #[error("no browser over ssh")]
    Remote,
    #[error("no browser without a display")]
    NoDisplay,
    #[error("cannot parse $BROWSER")]
    Setting,
    #[error("`{0}` needs the terminal")]
    NeedsTerminal(String),
    #[error("cannot start `{0}` ({1})")]
    Start(String, #[source] io::Error),
    #[error("`{0}` failed ({1})")]
    Failed(String, ExitStatus),
}

/// Opens a URL, or tells the UI why that is not possible.
pub(super) async fn open(url: String, ui: EventSender) {
    if let Err(err) = run(&url, &ui).await {
        let event = Event::UrlNotOpened(url, err.to_string());
        ui.send(event).await.ok();
    }
}

async fn run(url: &str, ui: &EventSender) -> Result<(), BrowserError> {
    let (program, arguments) = command_line(url)?;
    let started = Command::new(&program)
        .args(arguments)
        .stdin(Stdio::null())
        .stdout(Stdio::null())
        .stderr(Stdio::null())
        // the browser outlives the console and its terminal
        .process_group(0)
        .spawn();
    let mut child = started.map_err(|err| BrowserError::Start(program.clone(), err))?;
    ui.send(Event::Notice(format!("opening {url}"))).await.ok();
    match tokio::time::timeout(START_TIMEOUT, child.wait()).await {
        Ok(Ok(status)) if !status.success() => Err(BrowserError::Failed(program, status)),
        _ => Ok(()),
    }
}

fn variable(name: &str) -> Option<String> {
    let value = std::env::var(name).ok();
    value.filter(|value| !value.trim().is_empty())
}

/// Returns the program and its arguments. `$BROWSER` also counts over ssh, where editors set it to a
/// helper that reaches the user's own machine.
fn command_line(url: &str) -> Result<(String, Vec<String>), BrowserError> {
    let is_any_set = |names: [&str; 2]| names.into_iter().any(|name| variable(name).is_some());
    let program = match variable("BROWSER") {
        Some(setting) => return configured(&setting, url),
        None if is_any_set(["SSH_CONNECTION", "SSH_TTY"]) => return Err(BrowserError::Remote),
        None if cfg!(target_os = "macos") => "open",
        None if is_any_set(["DISPLAY", "WAYLAND_DISPLAY"]) => "xdg-open",
        None => return Err(BrowserError::NoDisplay),
    };
    Ok((program.into(), vec![url.into()]))
}

/// Uses the first command of `$BROWSER`. The URL takes the place of `%s`, or else comes last.
fn configured(setting: &str, url: &str) -> Result<(String, Vec<String>), BrowserError> {
    let first = setting.split(':').next().unwrap_or(setting);
    let mut words = shlex::split(first).unwrap_or_default().into_iter();
    let program = words.next().ok_or(BrowserError::Setting)?;
    let path = Path::new(&program);
    if TEXT_BROWSERS.iter().any(|name| path.ends_with(name)) {
        return Err(BrowserError::NeedsTerminal(program));
    }
    let mut arguments: Vec<String> = words.map(|word| word.replace("%s", url)).collect();
    if !first.contains("%s") {
        arguments.push(url.into());
    }
    Ok((program, arguments))
}
