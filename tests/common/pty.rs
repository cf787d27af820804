//! Runs the program in a pseudo-terminal.

use std::{
    ffi::OsString,
    io::{Read, Write},
    path::Path,
    sync::mpsc,
    time::{Duration, Instant},
};

use portable_pty::{Child, CommandBuilder, MasterPty, PtyPair, PtySize, native_pty_system};
use ratatui::{
    buffer::Buffer,
    layout::Rect,
    style::{Color, Modifier},
};
use rustix::{
    event::{PollFd, PollFlags, Timespec, poll},
    fs::{Mode, OFlags},
};

use crate::common::{
    dialog,
    lines::flat,
    system::{search_path_from, search_path_without_models},
};

pub const TIMEOUT: Duration = Duration::from_secs(180);
/// When a wait first prints the screen. An outcome leaves the tray long before [`TIMEOUT`].
const REPORT_AFTER: Duration = Duration::from_secs(15);
pub const DOWN: &str = "\u{1b}[B";
pub const DELETE: &str = "\u{4}";
pub const ESC: &str = "\u{1b}";
/// Ctrl+S, which breaks the glass once the reason has been typed.
pub const BREAK: &str = "\u{13}";
/// The status of a dialog whose dry run failed.
pub const REFUSED: &str = "the server would reject this";

pub struct Screen {
    parser: vt100::Parser,
    pub raw: Vec<u8>,
    output: mpsc::Receiver<Vec<u8>>,
    input: Box<dyn Write + Send>,
    pub child: Box<dyn Child + Send + Sync>,
    master: Box<dyn MasterPty + Send>,
    /// Whether the last key that was sent is Esc.
    after_escape: bool,
}

/// Opens a 120×40 terminal.
pub fn pair() -> PtyPair {
    let size = PtySize {
        rows: 40,
        cols: 120,
        pixel_width: 0,
        pixel_height: 0,
    };
    native_pty_system().openpty(size).unwrap()
}

/// The program under test: `REDBUTTON_BINARY`, or else the one that Cargo built.
pub fn binary() -> OsString {
    std::env::var_os("REDBUTTON_BINARY").unwrap_or_else(|| env!("CARGO_BIN_EXE_redbutton").into())
}

/// Returns a command that runs the program with all its files in `state`.
pub fn program(arguments: &[&str], state: &Path, kubeconfig: Option<&Path>) -> CommandBuilder {
    let mut command = CommandBuilder::new(binary());
    command.args(arguments);
    command.env("TERM", "xterm-256color");
    command.env("TZ", "UTC");
    command.env("XDG_STATE_HOME", state);
    command.env("XDG_CONFIG_HOME", state);
    command.env("HOME", state);
    // Tests can put their own tools in `bin`.
    let tools = state.join("bin");
    let path = match arguments.contains(&"init") {
        true => search_path_without_models(&tools),
        false => search_path_from(&tools),
    };
    command.env("PATH", path);
    // Nothing can listen on port 0, so the developer's own Ollama is not found.
    command.env("OLLAMA_HOST", "127.0.0.1:0");
    match kubeconfig {
        Some(file) => command.env("KUBECONFIG", file),
        None => command.env_remove("KUBECONFIG"),
    }
    for name in ["COLORFGBG", "NO_COLOR", "VISUAL", "EDITOR"] {
        command.env_remove(name);
    }
    command
}

/// The status of a dialog whose impact or command has not all been on screen.
const UNREAD: &str = " still to read";

/// Returns whether the confirmation dialog accepts input yet.
pub fn is_answerable(text: &str) -> bool {
    [
        "type it to confirm",
        "press enter to confirm",
        "press y to confirm",
        UNREAD,
    ]
    .iter()
    .any(|status| text.contains(status))
}

/// Returns whether the menu has an entry that begins with `entry`. The last word must match in
/// full, so that "start" does not match "starts" on the page behind the menu.
fn has_menu_entry(text: &str, entry: &str) -> bool {
    let prefix = format!("│   {entry}");
    let mut rest = text.split(&prefix).skip(1);
    rest.any(|rest| !rest.starts_with(|c: char| c.is_alphabetic()))
}

/// Passes the program's output on, but keeps back a frame until it is complete, as a terminal with
/// synchronized output does.
fn forward_whole_frames(mut reader: impl Read, output: &mpsc::Sender<Vec<u8>>) {
    let mut buffer = [0; 8192];
    let mut pending = Vec::new();
    while let Ok(count @ 1..) = reader.read(&mut buffer) {
        pending.extend_from_slice(&buffer[..count]);
        let begin = memchr::memmem::rfind(&pending, b"\x1b[?2026h");
        let is_open = |at: &usize| memchr::memmem::find(&pending[*at..], b"\x1b[?2026l").is_none();
        let complete = begin.filter(is_open).unwrap_or(pending.len());
        if complete > 0 && output.send(pending.drain(..complete).collect()).is_err() {
            return;
        }
    }
    output.send(pending).ok();
}

impl Drop for Screen {
    fn drop(&mut self) {
        if let Ok(None) = self.child.try_wait() {
            self.child.kill().ok();
        }
    }
}

impl Screen {
    /// Starts the program with all its files in `state`.
    pub fn open(arguments: &[&str], state: &Path) -> Self {
        Self::with_kubeconfig(arguments, state, None)
    }

    /// Starts the program with an optional kubeconfig.
    pub fn with_kubeconfig(arguments: &[&str], state: &Path, kubeconfig: Option<&Path>) -> Self {
        Self::spawn(program(arguments, state, kubeconfig))
    }

    /// Starts a command from [`program`].
    pub fn spawn(command: CommandBuilder) -> Self {
        let pair = pair();
        let child = pair.slave.spawn_command(command).unwrap();
        drop(pair.slave);
        let reader = pair.master.try_clone_reader().unwrap();
        let input = pair.master.take_writer().unwrap();
        let (tx, output) = mpsc::channel();
        std::thread::spawn(move || forward_whole_frames(reader, &tx));
        Self {
            parser: vt100::Parser::new(40.try_into().unwrap(), 120.try_into().unwrap(), 0),
            raw: Vec::new(),
            output,
            input,
            child,
            master: pair.master,
            after_escape: false,
        }
    }

    pub fn text(&self) -> String {
        self.parser.screen().contents()
    }

    /// Returns the screen after all output that has arrived, without waiting for more.
    pub fn latest(&mut self) -> String {
        while self.read(Instant::now()).is_ok() {}
        self.text()
    }

    /// Returns the screen with its colours.
    pub fn buffer(&self) -> Buffer {
        let screen = self.parser.screen();
        let (rows, columns) = screen.size();
        let colour = |colour| match colour {
            vt100::Color::Default => Color::Reset,
            vt100::Color::Idx(index) => Color::Indexed(index),
            vt100::Color::Rgb(r, g, b) => Color::Rgb(r, g, b),
        };
        let mut buffer = Buffer::empty(Rect::new(0, 0, columns.get(), rows.get()));
        for at in buffer.area.positions() {
            let from = screen.cell(at.y, at.x).unwrap();
            let to = &mut buffer[at];
            if from.has_contents() {
                to.set_symbol(from.contents());
            }
            (to.fg, to.bg) = (colour(from.fgcolor()), colour(from.bgcolor()));
            to.modifier.set(Modifier::BOLD, from.bold());
            to.modifier.set(Modifier::REVERSED, from.inverse());
        }
        buffer
    }

    /// Whether the terminal echoes input and reads it by line, as it does for a shell.
    pub fn is_cooked(&self) -> bool {
        let flags = format!("{:?}", self.master.get_termios().unwrap().local_flags);
        flags.contains("ICANON")
    }

    /// Reads until the screen contains `expected`.
    pub fn wait(&mut self, expected: &str) {
        self.wait_until(expected, |text| text.contains(expected));
    }

    /// Reads until the screen no longer contains `unwanted`.
    pub fn wait_absent(&mut self, unwanted: &str) {
        self.wait_until(&format!("end of {unwanted}"), |text| {
            !text.contains(unwanted)
        });
    }

    /// Processes the program's next output, if it arrives before `deadline`.
    fn read(&mut self, deadline: Instant) -> Result<(), mpsc::RecvTimeoutError> {
        let remaining = deadline.saturating_duration_since(Instant::now());
        let bytes = self.output.recv_timeout(remaining)?;
        self.parser.process(&bytes);
        self.raw.extend(bytes);
        Ok(())
    }

    /// Reads until the screen satisfies `condition`.
    pub fn wait_until(&mut self, description: &str, condition: impl Fn(&str) -> bool) {
        let started = Instant::now();
        let mut next_report = REPORT_AFTER;
        while !condition(&self.text()) {
            match self.read(started + next_report.min(TIMEOUT)) {
                Ok(()) => {}
                Err(mpsc::RecvTimeoutError::Timeout) if next_report < TIMEOUT => {
                    eprintln!("still waiting for `{description}`:\n{}", self.text());
                    next_report *= 5;
                }
                Err(err) => panic!(
                    "gave up waiting for `{description}` ({err}):\n{}",
                    self.text()
                ),
            }
        }
    }

    /// Reads until the program has written these bytes.
    pub fn wait_for_bytes(&mut self, expected: &[u8]) {
        let deadline = Instant::now() + TIMEOUT;
        while !self
            .raw
            .windows(expected.len())
            .any(|part| part == expected)
        {
            if let Err(err) = self.read(deadline) {
                panic!(
                    "the expected bytes were not written ({err}):\n{}",
                    self.text()
                );
            }
        }
    }

    /// Reads until the tray contains `expected`. Lines are joined first, because the tray wraps its
    /// text.
    pub fn wait_tray(&mut self, expected: &str) {
        self.wait_until(expected, |text| flat(text).contains(expected));
    }

    /// Types keys. After Esc it first waits until the program has read it, because a key that
    /// arrives together with Esc is read as Alt and that key.
    pub fn send(&mut self, keys: &str) {
        let deadline = Instant::now() + TIMEOUT;
        while self.after_escape && self.has_unread_input() {
            assert!(
                Instant::now() < deadline,
                "Esc was not read:\n{}",
                self.text()
            );
            std::thread::sleep(Duration::from_millis(5));
        }
        self.after_escape = keys.ends_with(ESC);
        self.input.write_all(keys.as_bytes()).unwrap();
        self.input.flush().unwrap();
    }

    /// Whether input waits in the terminal for the program to read it.
    fn has_unread_input(&self) -> bool {
        let flags = OFlags::RDONLY | OFlags::NOCTTY | OFlags::CLOEXEC;
        let Some(Ok(terminal)) = self
            .master
            .tty_name()
            .map(|path| rustix::fs::open(path, flags, Mode::empty()))
        else {
            return false;
        };
        let mut input = [PollFd::new(&terminal, PollFlags::IN)];
        poll(&mut input, Some(&Timespec::default())).is_ok()
            && input[0].revents().contains(PollFlags::IN)
    }

    /// Closes what shows `shown` with Esc. Waits for it to appear and to go.
    pub fn close(&mut self, shown: &str) {
        self.wait(shown);
        self.send(ESC);
        self.wait_absent(shown);
    }

    /// Presses a key repeatedly until the screen satisfies `condition`. Pauses between presses,
    /// because a held-down key does not count as an answer.
    pub fn press(&mut self, key: &str, description: &str, condition: impl Fn(&str) -> bool) {
        let deadline = Instant::now() + TIMEOUT;
        while !condition(&self.text()) {
            assert!(
                Instant::now() < deadline,
                "timed out waiting for {description}:\n{}",
                self.text()
            );
            self.send(key);
            let next = Instant::now() + Duration::from_secs(1);
            while self.read(next).is_ok() {}
        }
    }

    /// Resizes the terminal.
    pub fn resize(&mut self, rows: u16, cols: u16) {
        let size = PtySize {
            rows,
            cols,
            pixel_width: 0,
            pixel_height: 0,
        };
        self.master.resize(size).unwrap();
        self.parser
            .set_size(rows.try_into().unwrap(), cols.try_into().unwrap());
        // Clear the screen, so that everything read from now on was drawn for the new size.
        self.parser.process(b"\x1b[2J");
    }

    /// Opens a table and filters it down to one row.
    pub fn row(&mut self, view: &str, filter: &str) {
        self.send(&format!(":{view}\r"));
        // The previous table may still be on screen, with its filter.
        self.wait_until("a table without a filter", |text| {
            // At 80 columns, the incidents have no room for the filter's hint.
            let is_table =
                text.contains("/ filter") || (view == "incidents" && text.contains("╭ incidents"));
            is_table && !text.contains(" · /")
        });
        self.send(&format!("/{filter}\r"));
        // Check the title once the filter is complete: the details of another row also contain
        // counts.
        self.wait_until("one row", |text| {
            let is_title = |line: &str| line.contains(" · 1 ") && line.contains(" · /");
            !text.contains('▏') && text.lines().any(is_title)
        });
    }

    /// Opens the action menu and selects the entry that begins with `entry`.
    pub fn choose(&mut self, entry: &str) {
        let selected_entry = format!("▶ {entry}");
        let deadline = Instant::now() + TIMEOUT;
        loop {
            self.send("x");
            // An object that is not watched is read before its menu opens.
            self.wait_until("the menu", |text| {
                text.contains("esc cancel") && !text.contains("esc cancel: nothing")
            });
            let text = self.text();
            if text.contains(&selected_entry) || has_menu_entry(&text, entry) {
                break;
            }
            // The row has just changed, so the menu still reflects its previous state.
            assert!(
                Instant::now() < deadline,
                "no menu entry `{entry}`:\n{text}"
            );
            self.send(ESC);
            self.wait_absent("esc cancel");
        }
        let chosen = |text: &str| {
            let mut cells = text.split(['\n', '│']);
            cells.find(|cell| cell.contains('▶')).map(str::to_owned)
        };
        for _ in 0..12 {
            let before = chosen(&self.text());
            if before
                .as_ref()
                .is_some_and(|line| line.contains(&selected_entry))
            {
                break;
            }
            self.send(DOWN);
            // Compare only the selected entry, because the rest of the screen changes by itself.
            self.wait_until("another entry", |text| chosen(text) != before);
        }
        self.wait(&selected_entry);
        self.send("\r");
    }

    /// Confirms the dialog: types the required text, and answers once keys are accepted.
    pub fn proceed(&mut self) {
        let is_stopped = |text: &str| text.contains("Nothing was sent");
        let was_stopped = is_stopped(&self.text());
        if self.type_required_text() {
            self.wait("press enter to confirm");
            self.send("\r");
        } else {
            self.send("y");
        }
        // Keys are ignored while the change is planned again.
        self.wait_until("the end of the second plan", |text| {
            !text.contains("Proceed?") && !text.contains("reading the cluster again")
                || is_stopped(text) && !was_stopped
        });
    }

    /// Waits until the dialog accepts keys, and pages through what must be read. Returns every page.
    pub fn read_dialog(&mut self) -> String {
        let mut pages = String::new();
        loop {
            self.wait_until("the dialog", is_answerable);
            let page = self.text();
            pages.push_str(&page);
            let Some(status) = page.lines().find(|line| line.contains(UNREAD)) else {
                return pages;
            };
            let count = status.split_once(UNREAD).unwrap().0.rsplit('│').next();
            let status = format!("│{}{UNREAD}", count.unwrap());
            self.send("\u{1b}[6~");
            self.wait_absent(&status);
        }
    }

    /// Completes the confirmation dialog except for the last key press, which is `y`.
    pub fn make_ready(&mut self) {
        if self.type_required_text() {
            self.send("\t");
            self.wait("press y to confirm");
        }
    }

    /// Reads the dialog, and types the text that it asks for. Returns whether there was one to type.
    fn type_required_text(&mut self) -> bool {
        self.read_dialog();
        let text = dialog::text(&self.text());
        if text.contains("press y to confirm") {
            return false;
        }
        let (_, rest) = text.split_once("Type \"").unwrap();
        let (typed, _) = rest.split_once("\":").unwrap();
        self.send(typed);
        self.wait(&format!("{typed}▏"));
        true
    }

    /// Breaks the glass with the given reason.
    pub fn break_glass(&mut self, reason: &str) {
        self.send("B");
        self.wait("Reason?");
        self.send(&format!("{reason}{BREAK}"));
        self.wait("GLASS OPEN");
    }

    /// Reads until the program exits. Returns its exit code and all its output.
    pub fn end(&mut self) -> (u32, String) {
        let deadline = Instant::now() + TIMEOUT;
        let code = loop {
            // The terminal closes shortly before the exit code is available.
            if self.read(deadline) == Err(mpsc::RecvTimeoutError::Disconnected)
                && let Some(status) = self.child.try_wait().unwrap()
            {
                break status.exit_code();
            }
            assert!(
                Instant::now() < deadline,
                "the program did not exit:\n{}",
                self.text()
            );
        };
        (code, String::from_utf8_lossy(&self.raw).into_owned())
    }
}
