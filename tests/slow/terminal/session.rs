//! The program running against its own lab, with direct access to that lab.

use std::{path::PathBuf, time::Instant};

use serde_json::Value;
use tokio::runtime::Runtime;

use crate::{
    common::{
        lines::flat,
        pty::{REFUSED, Screen, TIMEOUT, is_answerable},
        system::write_script,
        world::World,
    },
    support::{shared_lab, wait::POLL},
};

pub struct Session {
    pub runtime: Runtime,
    pub world: World,
    pub screen: Screen,
    /// The program's state directory.
    pub state: tempfile::TempDir,
}

impl Session {
    /// Starts the program on a new lab and waits until it has loaded. `config` is appended to the
    /// configuration.
    pub fn open(config: &str) -> Self {
        Self::with(config, &[])
    }

    /// Like `open`, for a test that waits for a request to time out.
    pub fn impatient() -> Self {
        Self::with("", &["--request-timeout", "10"])
    }

    /// Like `open`, with command-line arguments, for example to select another of the lab's users.
    pub fn with(config: &str, arguments: &[&str]) -> Self {
        Self::with_setup(|_| {}, config, arguments)
    }

    /// Like `with`, but first calls `setup` to modify the lab and its files.
    pub fn with_setup(setup: fn(&World), config: &str, arguments: &[&str]) -> Self {
        let runtime = Runtime::new().unwrap();
        let world = runtime.block_on(World::open());
        setup(&world);
        Self::start(runtime, world, config, arguments)
    }

    /// Like `with`, on the shared lab. The test must not change that lab.
    pub fn reading(config: &str, arguments: &[&str]) -> Self {
        let runtime = Runtime::new().unwrap();
        let world = runtime.block_on(World::on(shared_lab::with_faults()));
        Self::start(runtime, world, config, arguments)
    }

    fn start(runtime: Runtime, world: World, config: &str, arguments: &[&str]) -> Self {
        let file = world.folder.path().join("config.toml");
        let base = std::fs::read_to_string(&file).unwrap();
        std::fs::write(
            &file,
            format!("{base}\n[glass]\ncool-down-seconds = 3\n{config}"),
        )
        .unwrap();
        let state = tempfile::tempdir().unwrap();
        let mut screen = screen(&world, &state, arguments);
        screen.wait("blocks ");
        Self {
            runtime,
            world,
            screen,
            state,
        }
    }

    /// Starts another console on the same lab, with the same journal and state files. It shows the
    /// overview, whatever the earlier ones showed.
    pub fn another(&self) -> Screen {
        screen(&self.world, &self.state, &["overview", "-A"])
    }

    /// Runs a subcommand of the program in its own terminal.
    pub fn command(&self, arguments: &[&str]) -> Screen {
        screen(&self.world, &self.state, arguments)
    }

    /// Installs a no-op program with this name in the console's `PATH`.
    pub fn tool(&self, name: &str) {
        self.script(name, "");
    }

    /// Installs a shell script with this name in the console's `PATH`.
    pub fn script(&self, name: &str, body: &str) {
        let tools = self.state.path().join("bin");
        std::fs::create_dir_all(&tools).unwrap();
        write_script(&tools.join(name), body);
    }

    pub fn get(&self, path: &str) -> Option<Value> {
        self.runtime.block_on(self.world.get(path))
    }

    pub fn list(&self, path: &str) -> Vec<Value> {
        self.runtime.block_on(self.world.list(path))
    }

    pub fn create(&self, path: &str, object: Value) -> Value {
        self.runtime.block_on(self.world.create(path, object))
    }

    /// Polls an object until `condition` is true.
    pub fn until(&self, description: &str, path: &str, condition: impl Fn(Option<&Value>) -> bool) {
        let deadline = Instant::now() + TIMEOUT;
        loop {
            let object = self.get(path);
            if condition(object.as_ref()) {
                return;
            }
            assert!(Instant::now() < deadline, "{description}: {object:#?}");
            std::thread::sleep(POLL);
        }
    }

    /// Sends a merge patch as another client would.
    pub fn patch(&self, path: &str, patch: &Value) {
        self.call("PATCH", path, patch);
    }

    pub fn delete(&self, path: &str) {
        self.call("DELETE", path, &serde_json::json!({}));
    }

    pub fn call(&self, method: &str, path: &str, body: &Value) {
        let content_type = match method {
            "PATCH" => "application/merge-patch+json",
            _ => "application/json",
        };
        let request = http::Request::builder()
            .method(method)
            .uri(path)
            .header("content-type", content_type)
            .body(body.to_string().into_bytes())
            .unwrap();
        let response = self
            .runtime
            .block_on(self.world.client.request_text(request));
        assert!(response.is_ok(), "{path}: {response:?}");
    }

    /// Starts or ends an outage of the lab.
    pub fn outage(&self, method: &str, path: &str) {
        self.runtime.block_on(self.world.outage(method, path));
    }

    /// Sends a request to the lab's control endpoint.
    pub fn control(&self, path: &str) {
        self.runtime.block_on(self.world.control("POST", path));
    }

    /// Runs a menu action on a row, confirms it and waits for `tray_text` in the tray. Retries, as
    /// a user would, if the object had just changed.
    pub fn act(&mut self, view: &str, filter: &str, entry: &str, tray_text: &str) {
        let deadline = Instant::now() + TIMEOUT;
        while !self.try_act(view, filter, entry, tray_text) {
            assert!(
                Instant::now() < deadline,
                "{entry}:\n{}",
                self.screen.text()
            );
        }
    }

    /// Tries the action once. Returns `false` if it was rejected and should be retried.
    fn try_act(&mut self, view: &str, filter: &str, entry: &str, tray_text: &str) -> bool {
        const LOCKED: &str = "wait until the lock is released";
        // The page's key hints are shown instead of the menu's: the chosen action was no longer
        // available.
        let is_unavailable = |text: &str| text.contains("? keys") && !text.contains("esc cancel");
        // The tray may be covered or scrolled, so rejections are counted in the journal.
        let journal = self.file_path("journal/journal.jsonl");
        let refusals = || {
            let records = std::fs::read_to_string(&journal).unwrap_or_default();
            records.matches("nothing was done").count()
        };
        self.screen.row(view, filter);
        let before = refusals();
        self.screen.choose(entry);
        self.screen.wait_until("the dialog", |text| {
            text.contains(REFUSED)
                || text.contains(LOCKED)
                || is_unavailable(text)
                || is_answerable(text)
        });
        let text = self.screen.text();
        if text.contains(REFUSED) {
            assert!(!flat(&text).contains("has been modified"), "{text}");
            self.screen.close(REFUSED);
            return false;
        }
        if text.contains(LOCKED) || is_unavailable(&text) {
            return false;
        }
        self.screen.proceed();
        self.screen.wait_until(tray_text, |text| {
            flat(text).contains(tray_text) || refusals() > before
        });
        refusals() == before
    }

    /// Returns the path of a file named in the lab's configuration, such as the journal.
    pub fn file_path(&self, name: &str) -> PathBuf {
        self.world.folder.path().join(name)
    }

    pub fn journal(&self) -> String {
        std::fs::read_to_string(self.file_path("journal/journal.jsonl")).unwrap()
    }

    /// Runs `journal verify` and returns its exit code and output.
    pub fn verify_journal(&self) -> (i32, String) {
        let out = std::process::Command::new(env!("CARGO_BIN_EXE_redbutton"))
            .args(["journal", "verify", "--config"])
            .arg(self.file_path("config.toml"))
            .env("XDG_STATE_HOME", self.state.path())
            .env("XDG_CONFIG_HOME", self.state.path())
            .env("HOME", self.state.path())
            .output()
            .unwrap();
        let stdout = String::from_utf8_lossy(&out.stdout).into_owned();
        (out.status.code().unwrap(), stdout)
    }
}

fn screen(world: &World, state: &tempfile::TempDir, arguments: &[&str]) -> Screen {
    let config = world.folder.path().join("config.toml");
    let mut all = vec!["--config", config.to_str().unwrap()];
    all.extend(arguments);
    let kubeconfig = world.folder.path().join("kubeconfig");
    Screen::with_kubeconfig(&all, state.path(), Some(&kubeconfig))
}
