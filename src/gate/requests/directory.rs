//! The private directory that has one socket for each running console.

use std::{
    cmp::Reverse,
    fs::{self, DirBuilder, File, Permissions},
    io,
    os::{
        fd::AsRawFd,
        unix::fs::{DirBuilderExt, FileTypeExt, MetadataExt, PermissionsExt},
    },
    path::{Path, PathBuf},
};

use tokio::net::{UnixListener, UnixStream};

use crate::domain::CompactSort;

/// The longest path of a socket that every supported system accepts, in bytes.
const MAX_ADDRESS: usize = 103;
const EXTENSION: &str = "sock";

/// The reason why the directory cannot be used.
#[derive(Debug, thiserror::Error)]
pub(crate) enum DirectoryError {
    #[error("{}: expected a directory that only you can open (mode 700)", .0.display())]
    NotPrivate(PathBuf),
    #[error("{}: {source}", path.display())]
    Io { path: PathBuf, source: io::Error },
}

/// An open directory that belongs to this user and that nobody else can enter.
pub(super) struct SocketDirectory {
    path: PathBuf,
    handle: File,
}

fn failed(path: &Path) -> impl Fn(io::Error) -> DirectoryError {
    move |source| DirectoryError::Io {
        path: path.into(),
        source,
    }
}

impl SocketDirectory {
    /// Opens the directory, after creating it if necessary.
    pub(super) fn create(path: &Path) -> Result<Self, DirectoryError> {
        let created = DirBuilder::new().recursive(true).mode(0o700).create(path);
        created.map_err(failed(path))?;
        Self::open(path)
    }

    pub(super) fn open(path: &Path) -> Result<Self, DirectoryError> {
        let metadata = fs::symlink_metadata(path).map_err(failed(path))?;
        let is_own = metadata.uid() == rustix::process::geteuid().as_raw();
        if !metadata.is_dir() || !is_own || metadata.mode() & 0o077 != 0 {
            return Err(DirectoryError::NotPrivate(path.into()));
        }
        Ok(Self {
            path: path.into(),
            handle: File::open(path).map_err(failed(path))?,
        })
    }

    /// Returns the path under which a socket is bound or connected. On Linux, one that is too long
    /// goes through the directory's descriptor.
    fn address(&self, name: &Path) -> PathBuf {
        let path = self.path.join(name);
        if path.as_os_str().len() <= MAX_ADDRESS || !cfg!(target_os = "linux") {
            return path;
        }
        let descriptor = self.handle.as_raw_fd().to_string();
        Path::new("/proc/self/fd").join(descriptor).join(name)
    }

    /// Creates a new socket, and returns it with its path.
    pub(super) fn bind(&self) -> Result<(UnixListener, PathBuf), DirectoryError> {
        // Until it listens it would look stale, so it gets its extension afterwards.
        let name = PathBuf::from(format!("{:08x}", fastrand::u32(..)));
        let draft = self.path.join(&name);
        let path = draft.with_extension(EXTENSION);
        let listener = UnixListener::bind(self.address(&name)).map_err(failed(&path))?;
        fs::set_permissions(&draft, Permissions::from_mode(0o600)).map_err(failed(&path))?;
        fs::rename(&draft, &path).map_err(failed(&path))?;
        Ok((listener, path))
    }

    /// Returns the names of the sockets, the newest first.
    pub(super) fn sockets(&self) -> Result<Vec<PathBuf>, DirectoryError> {
        let entries = fs::read_dir(&self.path).map_err(failed(&self.path))?;
        let sockets = entries.flatten().filter_map(|entry| {
            let name = PathBuf::from(entry.file_name());
            let metadata = entry.metadata().ok()?;
            let is_socket = metadata.file_type().is_socket() && name.extension()? == EXTENSION;
            is_socket.then(|| (Reverse(metadata.modified().ok()), name))
        });
        let mut sockets: Vec<_> = sockets.collect();
        sockets.compact_sort();
        Ok(sockets.into_iter().map(|(_, name)| name).collect())
    }

    /// Connects to a socket. Returns `None` if its console has ended, and removes it.
    pub(super) async fn connect(&self, name: &Path) -> io::Result<Option<UnixStream>> {
        match UnixStream::connect(self.address(name)).await {
            Ok(stream) => Ok(Some(stream)),
            Err(err) if err.kind() == io::ErrorKind::NotFound => Ok(None),
            Err(err) if err.kind() == io::ErrorKind::ConnectionRefused => {
                fs::remove_file(self.path.join(name)).ok();
                Ok(None)
            }
            Err(err) => Err(err),
        }
    }
}
