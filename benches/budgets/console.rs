//! The console in a pseudo-terminal of 200×50 cells.

use std::{
    io::{Read, Write},
    path::Path,
    sync::mpsc,
    time::{Duration, Instant},
};

use portable_pty::{CommandBuilder, MasterPty, PtySize, native_pty_system};

use crate::{
    process::{cpu_time, memory, program},
    results::percentile,
};

const TIMEOUT: Duration = Duration::from_secs(240);

/// The text that is typed into the pod table's filter, one character at a time.
const TYPED: &str = "app-01";

/// Time after which the first usage polls and the first diagnosis have finished.
pub const SETTLED: Duration = Duration::from_secs(25);

/// Duration of the idle CPU measurement.
pub const IDLE: Duration = Duration::from_secs(60);

/// Returns the times to the first frame and to the full pod table, each the median of five starts.
pub fn start(folder: &Path, pods: usize) -> (Duration, Duration) {
    let mut first = Vec::new();
    let mut full = Vec::new();
    for _ in 0..5 {
        let mut console = Console::open(folder);
        console.wait_for_first_frame();
        first.push(console.began.elapsed());
        console.open_pods(pods);
        full.push(console.began.elapsed());
    }
    (percentile(&mut first, 50), percentile(&mut full, 50))
}

pub struct Console {
    parser: vt100::Parser,
    output: mpsc::Receiver<Vec<u8>>,
    input: Box<dyn Write + Send>,
    child: Box<dyn portable_pty::Child + Send + Sync>,
    pub began: Instant,
    _master: Box<dyn MasterPty + Send>,
}

impl Console {
    pub fn open(folder: &Path) -> Self {
        // Every measurement starts on the overview.
        std::fs::remove_file(folder.join("redbutton/views.jsonl")).ok();
        let pair = native_pty_system()
            .openpty(PtySize {
                rows: 50,
                cols: 200,
                pixel_width: 0,
                pixel_height: 0,
            })
            .unwrap();
        let mut command = CommandBuilder::new(program());
        command.env("TERM", "xterm-256color");
        command.env("XDG_STATE_HOME", folder);
        command.env("XDG_CONFIG_HOME", folder);
        command.env("HOME", folder);
        command.env("KUBECONFIG", folder.join("kubeconfig"));
        let began = Instant::now();
        let child = pair.slave.spawn_command(command).unwrap();
        drop(pair.slave);
        let mut reader = pair.master.try_clone_reader().unwrap();
        let input = pair.master.take_writer().unwrap();
        let (tx, output) = mpsc::channel();
        std::thread::spawn(move || {
            let mut buffer = [0; 65536];
            while let Ok(count) = reader.read(&mut buffer) {
                if count == 0 || tx.send(buffer[..count].to_vec()).is_err() {
                    return;
                }
            }
        });
        Self {
            parser: vt100::Parser::new(50.try_into().unwrap(), 200.try_into().unwrap(), 0),
            output,
            input,
            child,
            began,
            _master: pair.master,
        }
    }

    fn wait_for_first_frame(&mut self) {
        self.wait_until(|screen| screen.contains("redbutton"));
    }

    pub fn wait_until(&mut self, is_shown: impl Fn(&str) -> bool) {
        let end = Instant::now() + TIMEOUT;
        while !is_shown(&self.parser.screen().contents()) {
            let left = end.saturating_duration_since(Instant::now());
            let part = self.output.recv_timeout(left);
            let part = part
                .unwrap_or_else(|_| panic!("timed out on:\n{}", self.parser.screen().contents()));
            self.parser.process(&part);
        }
    }

    pub fn press(&mut self, keys: &str) {
        self.input.write_all(keys.as_bytes()).unwrap();
        self.input.flush().unwrap();
    }

    /// Opens the pod table, and waits until it has at least `count` rows.
    pub fn open_pods(&mut self, count: usize) {
        // Keys that are typed before the first frame may be lost.
        self.wait_for_first_frame();
        self.press(":pods\r");
        self.wait_until(|screen| {
            let titles = screen.split("pods · ").skip(1);
            let mut rows = titles.filter_map(|rest| rest.split(' ').next()?.parse::<usize>().ok());
            rows.any(|rows| rows >= count)
        });
    }

    /// Processes the console's output for a while.
    pub fn watch(&mut self, how_long: Duration) {
        let end = Instant::now() + how_long;
        while let Ok(part) = self
            .output
            .recv_timeout(end.saturating_duration_since(Instant::now()))
        {
            self.parser.process(&part);
        }
    }

    pub fn memory(&self, name: &str) -> f64 {
        memory(self.child.process_id().unwrap(), name).unwrap()
    }

    fn cpu_time(&self) -> Duration {
        cpu_time(self.child.process_id().unwrap())
    }

    /// Returns the CPU use over a period, in percent of one core.
    pub fn load(&mut self, how_long: Duration) -> f64 {
        let before = self.cpu_time();
        let began = Instant::now();
        self.watch(how_long);
        100.0 * (self.cpu_time() - before).div_duration_f64(began.elapsed())
    }

    /// Returns the p99 time from a key press to the first bytes of its frame.
    pub fn keys(&mut self) -> Duration {
        let mut all: Vec<Duration> = (0..200)
            .map(|nth| self.key_latency(if nth % 2 == 0 { "j" } else { "k" }))
            .collect();
        percentile(&mut all, 99)
    }

    /// Like `keys`, for characters typed into a filter that is repeatedly opened and closed.
    pub fn typing(&mut self) -> Duration {
        let mut all = Vec::new();
        for _ in 0..40 {
            self.press("/");
            for letter in TYPED.split_inclusive(|_| true) {
                all.push(self.key_latency(letter));
            }
            self.press("\x1b");
            self.watch(Duration::from_millis(200));
        }
        percentile(&mut all, 99)
    }

    /// Returns the time from a key press to the first bytes of its frame.
    fn key_latency(&mut self, key: &str) -> Duration {
        self.watch(Duration::from_millis(20));
        let began = Instant::now();
        self.press(key);
        let part = self.output.recv_timeout(TIMEOUT).unwrap();
        let took = began.elapsed();
        self.parser.process(&part);
        took
    }
}

impl Drop for Console {
    fn drop(&mut self) {
        self.child.kill().unwrap();
        self.child.wait().unwrap();
    }
}
