//! The files of a capture. They are written to a folder that the dump reader ignores, and moved into
//! place or packed when all are complete.

use std::{
    fs::{self, File, TryLockError},
    io::{self, BufWriter, Write},
    path::{Path, PathBuf},
};

use serde_json::{Value, json};

use super::archive::{Archive, UnsupportedFormat};
use crate::{
    domain::Moment,
    file_error::FileError,
    mask::{count_masks, mask_fields, mask_log},
    sources::dump::INCOMPLETE_CAPTURE,
};

/// The folder of the lists. A directory that has it contains a capture.
const OBJECTS: &str = "objects";

/// The reason that a path cannot take a capture.
#[derive(Debug, thiserror::Error)]
pub(super) enum OpenError {
    #[error("{}: already contains a capture", .0.display())]
    Exists(PathBuf),
    #[error("{}: already exists", .0.display())]
    ArchiveExists(PathBuf),
    #[error(transparent)]
    Format(#[from] UnsupportedFormat),
    #[error("{}: another capture is being written there", .0.display())]
    InUse(PathBuf),
    #[error(transparent)]
    File(#[from] FileError),
}

/// A capture that is being written. Dropping it removes all that [`Self::finish`] has not moved.
pub(super) struct Output {
    dir: PathBuf,
    /// The archive to write. `dir` is then temporary.
    archive: Option<Archive>,
    /// The directories that were created for it, innermost first.
    created: Vec<PathBuf>,
    /// `dir`, locked against other captures.
    _lock: File,
    /// The complete files outside [`OBJECTS`].
    files: Vec<String>,
    /// Number of masked values in the complete files.
    masked: usize,
}

impl Output {
    /// Starts a capture in a directory or an archive, in place of any that was interrupted.
    pub(super) fn open(target: &Path) -> Result<Self, OpenError> {
        let archive = Archive::at(target)?;
        if archive.is_some() && target.exists() {
            return Err(OpenError::ArchiveExists(target.into()));
        }
        let work_dir = archive.as_ref().map(Archive::work_dir);
        let dir = work_dir.as_deref().unwrap_or(target);
        let fail = |err| FileError::new(target, err);
        let is_own = |path: &&Path| !path.exists() || Some(*path) == work_dir.as_deref();
        let missing = dir.ancestors().take_while(is_own);
        let created = missing.map(Path::to_owned).collect();
        fs::create_dir_all(dir).map_err(fail)?;
        let lock = File::open(dir).map_err(fail)?;
        // Some network file systems cannot lock a directory, which is no reason to refuse them.
        if matches!(lock.try_lock(), Err(TryLockError::WouldBlock)) {
            return Err(OpenError::InUse(target.into()));
        }
        if dir.join(OBJECTS).exists() {
            return Err(OpenError::Exists(dir.into()));
        }
        let output = Self {
            dir: dir.into(),
            archive,
            created,
            _lock: lock,
            files: Vec::new(),
            masked: 0,
        };
        let staging = output.staging();
        if staging.exists() {
            fs::remove_dir_all(&staging).map_err(|err| FileError::new(&staging, err))?;
        }
        fs::create_dir(&staging).map_err(fail)?;
        Ok(output)
    }

    fn staging(&self) -> PathBuf {
        self.dir.join(INCOMPLETE_CAPTURE)
    }

    /// Returns where a file is while the capture is incomplete.
    pub(super) fn path(&self, file: &str) -> PathBuf {
        self.staging().join(file)
    }

    /// Starts the list of a kind. It is typed, so that an empty list still names its kind.
    pub(super) fn list(
        &mut self,
        resource: &str,
        api_version: &str,
        kind: &str,
    ) -> Result<ListFile<'_>, FileError> {
        // The name may come from the server.
        let name = resource.replace(['/', '\\'], "_");
        let path = self.path(&format!("{OBJECTS}/{name}.json"));
        let version = json!(api_version);
        let list = json!(format!("{kind}List"));
        let start = || {
            let mut writer = create_private(&path)?;
            write!(
                writer,
                r#"{{"apiVersion":{version},"kind":{list},"items":["#
            )?;
            Ok(writer)
        };
        Ok(ListFile {
            writer: start().map_err(|err| FileError::new(&path, err))?,
            path,
            is_empty: true,
            masked: 0,
            total_masked: &mut self.masked,
        })
    }

    /// Writes a text that is already masked.
    pub(super) fn write_masked(&mut self, file: &str, text: &str) -> Result<(), FileError> {
        self.masked += count_masks(text);
        self.write(file, |writer| writer.write_all(text.as_bytes()))
    }

    pub(super) fn write_json(&mut self, file: &str, mut value: Value) -> Result<(), FileError> {
        mask_fields(&mut value);
        self.write_masked(file, &value.to_string())
    }

    /// Writes a text. If its lines have times, each follows its time, as the kubelet prints it.
    pub(super) fn write_text(
        &mut self,
        file: &str,
        text: &str,
        times: &[Moment],
    ) -> Result<(), FileError> {
        let masked = mask_log(text);
        self.masked += count_masks(&masked).saturating_sub(count_masks(text));
        self.write(file, |writer| {
            if times.is_empty() {
                return writer.write_all(masked.as_bytes());
            }
            let mut lines = times.iter().zip(masked.lines());
            lines.try_for_each(|(at, line)| {
                writeln!(writer, "{:.9} {line}", at.time().unwrap_or_default())
            })
        })
    }

    fn write(
        &mut self,
        file: &str,
        contents: impl FnOnce(&mut BufWriter<File>) -> io::Result<()>,
    ) -> Result<(), FileError> {
        let path = self.path(file);
        let write = || {
            let mut writer = create_private(&path)?;
            contents(&mut writer)?;
            writer.flush()
        };
        write().map_err(|err| FileError::new(&path, err))?;
        self.files.push(file.into());
        Ok(())
    }

    /// Packs the files, or moves them into place, the lists last and all at once. Returns the number of
    /// masked values.
    pub(super) fn finish(self) -> Result<usize, FileError> {
        let has_lists = fs::read_dir(self.path(OBJECTS)).is_ok_and(|mut all| all.next().is_some());
        let files = self.files.iter().map(String::as_str);
        let files = Vec::from_iter(files.chain(has_lists.then_some(OBJECTS)));
        if let Some(archive) = &self.archive {
            let packed = self.path("archive");
            create_private(&packed)
                .and_then(|out| archive.pack(&self.staging(), &files, out))
                .and_then(|()| fs::rename(&packed, &archive.path))
                .map_err(|err| FileError::new(&archive.path, err))?;
            return Ok(self.masked);
        }
        for file in files {
            let place = self.dir.join(file);
            create_parent(&place)
                .and_then(|()| fs::rename(self.path(file), &place))
                .map_err(|err| FileError::new(&place, err))?;
        }
        Ok(self.masked)
    }
}

impl Drop for Output {
    fn drop(&mut self) {
        // What cannot be removed does no harm, and a directory with a capture is not empty.
        fs::remove_dir_all(self.staging()).ok();
        for dir in &self.created {
            fs::remove_dir(dir).ok();
        }
    }
}

/// A list that is being written.
pub(super) struct ListFile<'a> {
    path: PathBuf,
    writer: BufWriter<File>,
    is_empty: bool,
    masked: usize,
    total_masked: &'a mut usize,
}

impl ListFile<'_> {
    /// Appends an object, which the reader has masked.
    pub(super) fn push(&mut self, object: &str) -> Result<(), FileError> {
        self.masked += count_masks(object);
        let separator = if self.is_empty { "" } else { "," };
        self.is_empty = false;
        write!(self.writer, "{separator}{object}").map_err(|err| FileError::new(&self.path, err))
    }

    pub(super) fn finish(mut self) -> Result<(), FileError> {
        *self.total_masked += self.masked;
        let written = self.writer.write_all(b"]}");
        written
            .and_then(|()| self.writer.flush())
            .map_err(|err| FileError::new(&self.path, err))
    }

    /// Removes a list that could not be read to its end.
    pub(super) fn discard(self) -> Result<(), FileError> {
        drop(self.writer);
        fs::remove_file(&self.path).map_err(|err| FileError::new(&self.path, err))
    }
}

fn create_parent(path: &Path) -> io::Result<()> {
    path.parent().map_or(Ok(()), fs::create_dir_all)
}

/// Creates a file that only its owner can read, because a capture contains sensitive data.
fn create_private(path: &Path) -> io::Result<BufWriter<File>> {
    create_parent(path)?;
    let mut options = fs::OpenOptions::new();
    options.create(true).write(true).truncate(true);
    #[cfg(unix)]
    std::os::unix::fs::OpenOptionsExt::mode(&mut options, 0o600);
    options.open(path).map(BufWriter::new)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn logs_and_json_are_masked_and_only_new_masks_of_a_log_are_counted() {
        let dir = tempfile::tempdir().unwrap();
        let mut output = Output::open(dir.path()).unwrap();
        let log = "*** starting\ndsn=postgres://app:madeup@db token=madeup\n";
        output.write_text("logs/a.log", log, &[]).unwrap();
        let task = json!({"status": "mount failed: password=madeup"});
        output.write_json("a.json", task).unwrap();
        assert_eq!(output.finish().unwrap(), 3);
        let read = |file| fs::read_to_string(dir.path().join(file)).unwrap();
        assert_eq!(
            read("logs/a.log"),
            "*** starting\ndsn=postgres://app:***@db token=***\n"
        );
        assert_eq!(read("a.json"), r#"{"status":"mount failed: password=***"}"#);
    }

    #[test]
    fn a_list_that_breaks_off_leaves_no_file_and_no_count() {
        let dir = tempfile::tempdir().unwrap();
        let mut output = Output::open(dir.path()).unwrap();
        let mut pods = output.list("pods", "v1", "Pod").unwrap();
        pods.push(r#"{"a":"***"}"#).unwrap();
        pods.discard().unwrap();
        let mut nodes = output.list("nodes", "v1", "Node").unwrap();
        nodes.push(r#"{"a":"***"}"#).unwrap();
        nodes.push("{}").unwrap();
        nodes.finish().unwrap();
        assert!(!dir.path().join(OBJECTS).exists());
        assert_eq!(output.finish().unwrap(), 1);
        assert!(!dir.path().join("objects/pods.json").exists());
        assert_eq!(
            fs::read_to_string(dir.path().join("objects/nodes.json")).unwrap(),
            r#"{"apiVersion":"v1","kind":"NodeList","items":[{"a":"***"},{}]}"#
        );
    }

    #[test]
    fn a_failed_capture_leaves_nothing_and_a_running_one_is_not_disturbed() {
        let root = tempfile::tempdir().unwrap();
        let dir = root.path().join("new/capture");
        let mut output = Output::open(&dir).unwrap();
        output.write_masked("details.json", "{}").unwrap();
        assert!(matches!(Output::open(&dir), Err(OpenError::InUse(_))));
        assert!(output.path("details.json").exists());
        drop(output);
        assert_eq!(fs::read_dir(root.path()).unwrap().count(), 0);
    }
}
