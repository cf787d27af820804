//! A client of `redbutton mcp`.
//!
//! If `REDBUTTON_MCP_PYTHON` names a Python with the `mcp` package, every request goes through that
//! official client. Otherwise the requests go straight to the server, so that Rust is enough.

use std::{
    ffi::OsStr,
    io::{BufRead, BufReader, Write},
    path::Path,
    process::{Child, Command, Stdio},
    sync::mpsc::{self, Receiver},
    time::Duration,
};

use serde_json::{Value, json};

const DRIVER: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/fixtures/mcp/client.py");
const PROGRAM: &str = env!("CARGO_BIN_EXE_redbutton");
const TIMEOUT: Duration = Duration::from_secs(180);

/// The name by which the server knows the client.
pub const NAME: &str = "test-client";

/// A running server and the connection to it.
pub struct Client {
    child: Child,
    lines: Receiver<String>,
    last_id: u64,
    /// The result of `initialize`.
    pub server: Value,
}

/// The result of a tool.
#[derive(Debug)]
pub struct Answer {
    pub is_error: bool,
    pub text: String,
}

impl Client {
    /// Starts `redbutton OPTIONS mcp` with `HOME` as its only variable.
    pub fn start(options: &[impl AsRef<OsStr>], home: &Path) -> Self {
        Self::with_env(options, &[("HOME", home.as_os_str())])
    }

    /// Starts `redbutton OPTIONS mcp` with these variables and no others.
    pub fn with_env(options: &[impl AsRef<OsStr>], env: &[(&str, &OsStr)]) -> Self {
        Self::in_directory(options, env, Path::new("."))
    }

    /// Like [`Self::with_env`], with a working directory.
    pub fn in_directory(options: &[impl AsRef<OsStr>], env: &[(&str, &OsStr)], dir: &Path) -> Self {
        let python = std::env::var_os("REDBUTTON_MCP_PYTHON");
        let mut command = Command::new(python.as_deref().unwrap_or(PROGRAM.as_ref()));
        if python.is_some() {
            command.args([DRIVER, PROGRAM]);
        }
        command.args(options).arg("mcp").current_dir(dir);
        command.env_clear().envs(env.iter().copied());
        command.stdin(Stdio::piped()).stdout(Stdio::piped());
        let mut child = command.spawn().unwrap();
        let output = BufReader::new(child.stdout.take().unwrap());
        let (tx, lines) = mpsc::channel();
        std::thread::spawn(move || {
            let mut lines = output.lines().map_while(Result::ok);
            lines.try_for_each(|line| tx.send(line))
        });
        let mut client = Self {
            child,
            lines,
            last_id: 0,
            server: Value::Null,
        };
        let hello = json!({
            "protocolVersion": "2025-06-18",
            "capabilities": {},
            "clientInfo": {"name": NAME, "version": "1"},
        });
        client.server = client.request("initialize", hello).unwrap();
        client.write(&json!({"jsonrpc": "2.0", "method": "notifications/initialized"}));
        client
    }

    /// Sends a request. Returns its result, or the message of its error.
    pub fn request(&mut self, method: &str, params: Value) -> Result<Value, String> {
        self.send(method, params);
        self.response()
    }

    /// Returns the definitions of the tools.
    pub fn tools(&mut self) -> Vec<Value> {
        let listed = self.request("tools/list", json!({})).unwrap();
        listed["tools"].as_array().unwrap().clone()
    }

    /// Calls a tool and waits for its answer.
    pub fn call(&mut self, tool: &str, arguments: Value) -> Answer {
        self.begin(tool, arguments);
        self.finish()
    }

    /// Calls a tool without waiting.
    pub fn begin(&mut self, tool: &str, arguments: Value) {
        self.send("tools/call", json!({"name": tool, "arguments": arguments}));
    }

    /// Waits for the answer to the last call.
    pub fn finish(&mut self) -> Answer {
        let result = self.response().unwrap();
        let content = result["content"].as_array().unwrap().iter();
        let texts: Vec<_> = content.map(|part| part["text"].as_str().unwrap()).collect();
        Answer {
            is_error: result["isError"] == true,
            text: texts.join("\n"),
        }
    }

    fn send(&mut self, method: &str, params: Value) {
        self.last_id += 1;
        let id = self.last_id;
        self.write(&json!({"jsonrpc": "2.0", "id": id, "method": method, "params": params}));
    }

    fn write(&mut self, message: &Value) {
        writeln!(self.child.stdin.as_mut().unwrap(), "{message}").unwrap();
    }

    fn response(&mut self) -> Result<Value, String> {
        loop {
            let line = self.lines.recv_timeout(TIMEOUT).expect("no response");
            let mut message: Value = serde_json::from_str(&line).expect(&line);
            if message["id"] == self.last_id {
                return match message["error"]["message"].as_str() {
                    Some(error) => Err(error.into()),
                    None => Ok(message["result"].take()),
                };
            }
        }
    }
}

impl Drop for Client {
    fn drop(&mut self) {
        // The server ends with its input, unless a call is still waiting.
        drop(self.child.stdin.take());
        while self.lines.recv_timeout(Duration::from_secs(10)).is_ok() {}
        self.child.kill().ok();
        self.child.wait().ok();
    }
}
