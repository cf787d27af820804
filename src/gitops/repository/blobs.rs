//! Reads the contents of files from Git's database, through one `git cat-file`.

use std::{
    io::{self, BufRead, BufReader, Read, Write},
    path::{Path, PathBuf},
    process::{Child, ChildStdin, ChildStdout, Stdio},
    sync::{Mutex, PoisonError},
};

use crate::gitops::repository::git;

#[derive(Debug)]
pub(crate) struct Blobs {
    root: PathBuf,
    /// Started at the first read, and again after a failure.
    reader: Mutex<Option<Reader>>,
}

impl Blobs {
    pub(crate) fn new(root: &Path) -> Self {
        Self {
            root: root.into(),
            reader: Mutex::default(),
        }
    }

    pub(crate) fn read(&self, id: &str) -> io::Result<Vec<u8>> {
        let mut slot = self.reader.lock().unwrap_or_else(PoisonError::into_inner);
        let mut reader = match slot.take() {
            Some(reader) => reader,
            None => Reader::start(&self.root)?,
        };
        let contents = reader.read(id)?;
        *slot = Some(reader);
        Ok(contents)
    }
}

#[derive(Debug)]
struct Reader {
    process: Child,
    requests: ChildStdin,
    responses: BufReader<ChildStdout>,
}

impl Reader {
    fn start(root: &Path) -> io::Result<Self> {
        let mut process = git::unattended(root, &["cat-file", "--batch"])
            .map_err(io::Error::other)?
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .stderr(Stdio::null())
            .spawn()?;
        let pipes = process.stdin.take().zip(process.stdout.take());
        let (requests, responses) = pipes.ok_or(io::ErrorKind::BrokenPipe)?;
        Ok(Self {
            process,
            requests,
            responses: BufReader::new(responses),
        })
    }

    /// A response is the line `ID blob SIZE`, the contents, and a line break.
    fn read(&mut self, id: &str) -> io::Result<Vec<u8>> {
        self.requests.write_all(format!("{id}\n").as_bytes())?;
        let mut header = String::new();
        self.responses.read_line(&mut header)?;
        let size: usize = header
            .split_whitespace()
            .nth(2)
            .and_then(|size| size.parse().ok())
            .ok_or_else(|| io::Error::other("the clone lacks its contents"))?;
        let mut contents = vec![0; size + 1];
        self.responses.read_exact(&mut contents)?;
        contents.pop();
        Ok(contents)
    }
}

impl Drop for Reader {
    fn drop(&mut self) {
        self.process.kill().ok();
        self.process.wait().ok();
    }
}
