//! Saves refreshed tokens to the kubeconfig file that defines their user.

use std::{
    fs::{self, File},
    io,
    path::{Path, PathBuf},
    time::Duration,
};

use kube::config::AuthInfo;
use serde_json::Value;
use tokio::time::{Instant, sleep};

use super::{ID_TOKEN, OidcError, Settings};
use crate::{
    domain::edit::{EditOp, FieldEdit, FieldPath},
    sources::kube::client::kubeconfig_file,
    text_file::{self, Mode, Staged},
    yaml,
};

/// The longest wait for kubectl to finish writing the file.
const WRITE_LOCK_TIMEOUT: Duration = Duration::from_secs(2);
/// The number of requests that a refresh by another instance of this program can take.
const REFRESH_REQUESTS: u32 = 3;
const LOCK_RETRY: Duration = Duration::from_millis(50);

/// A user of a kubeconfig.
#[derive(Clone)]
pub(in crate::sources::kube::client) struct UserEntry {
    pub name: String,
    /// The merged files. The first that defines the user counts.
    pub files: Vec<PathBuf>,
}

/// The file that defines a user. While this value exists, no other instance refreshes its tokens.
pub(super) struct Store {
    user: String,
    /// The path as given, beside which kubectl puts its lock file.
    path: PathBuf,
    /// The path without symbolic links.
    target: PathBuf,
    /// The locked folder: the file itself is replaced when it is saved.
    _folder: Option<File>,
}

impl Store {
    /// Waits for a refresh by another instance, each of whose requests may take `timeout`.
    pub(super) async fn open(entry: UserEntry, timeout: Duration) -> Result<Self, OidcError> {
        let UserEntry { name: user, files } = entry;
        // A pipe can be read only once.
        let path = files
            .into_iter()
            .find(|path| path.is_file() && read_user(path, &user).is_some());
        let path = path.ok_or_else(|| OidcError::NoFile(user.clone()))?;
        let target = fs::canonicalize(&path).unwrap_or_else(|_| path.clone());
        let folder = File::open(parent(&target)).ok();
        let store = Self {
            user,
            path,
            target,
            _folder: None,
        };
        let deadline = Instant::now() + timeout * REFRESH_REQUESTS + WRITE_LOCK_TIMEOUT;
        // Any other error means that the file system has no such locks.
        while let Some(Err(fs::TryLockError::WouldBlock)) = folder.as_ref().map(File::try_lock) {
            if Instant::now() >= deadline {
                return Err(store.error(io::Error::other("another program has locked its folder")));
            }
            sleep(LOCK_RETRY).await;
        }
        Ok(Self {
            _folder: folder,
            ..store
        })
    }

    pub(super) fn folder(&self) -> &Path {
        parent(&self.path)
    }

    /// Reads the settings of the user's auth provider as they are now.
    pub(super) fn settings(&self) -> Result<Settings, OidcError> {
        let provider = read_user(&self.path, &self.user).and_then(|user| user.auth_provider);
        let provider = provider.ok_or_else(|| OidcError::NoFile(self.user.clone()))?;
        Ok(Settings(provider.config))
    }

    /// Does every step of [`Self::save`] but the last.
    pub(super) async fn check_writable(&self) -> Result<(), OidcError> {
        let _lock = WriteLock::take(&self.path)
            .await
            .map_err(|err| self.error(err))?;
        let writable = File::options().write(true).open(&self.target);
        let staged = writable.and_then(|_| self.stage(&self.edited(&[(ID_TOKEN, "new")])?));
        staged.map(drop).map_err(|err| self.error(err))
    }

    /// Sets keys of the auth provider's `config`, and changes nothing else.
    pub(super) async fn save(&self, changes: &[(&str, &str)]) -> Result<(), OidcError> {
        // The old refresh token is used up by now, so a lock that stays does not stop this.
        let _lock = WriteLock::take(&self.path).await;
        let bytes = self.edited(changes).map_err(|err| self.error(err))?;
        let staged = self.stage(&bytes).map_err(|err| self.error(err))?;
        // A file that is mounted into a container cannot be replaced.
        let saved = staged.commit().or_else(|_| fs::write(&self.target, bytes));
        saved.map_err(|err| self.error(err))
    }

    fn error(&self, source: io::Error) -> OidcError {
        let path = self.path.clone();
        OidcError::Save { path, source }
    }

    /// Returns the file with the changes, in its encoding.
    fn edited(&self, changes: &[(&str, &str)]) -> io::Result<Vec<u8>> {
        let original = fs::read(&self.target)?;
        let text = text_file::decode(&original)?;
        let user = FieldPath::of(&["users"]).item("name", self.user.as_str());
        let edits: Vec<FieldEdit> = changes
            .iter()
            .map(|&(key, value)| FieldEdit {
                path: user.clone().keys(&["user", "auth-provider", "config", key]),
                op: EditOp::Set(value.into()),
            })
            .collect();
        if let Ok(mut json) = serde_json::from_str::<Value>(&text) {
            for edit in &edits {
                edit.apply(&mut json).map_err(io::Error::other)?;
            }
            return Ok(text_file::encode_like(&original, &format!("{json:#}\n")));
        }
        let documents =
            yaml::edit::documents(&text).map_err(|err| io::Error::other(err.to_string()))?;
        let document = documents
            .iter()
            .position(|document| user.get(document).is_some());
        let document = document.ok_or_else(|| io::Error::other("the user was removed"))?;
        let edited = yaml::edit::apply(&text, document, &edits)
            .map_err(|err| io::Error::other(err.to_string()))?;
        Ok(text_file::encode_like(&original, &edited))
    }

    /// Writes a file beside the kubeconfig, with its owner and mode.
    fn stage(&self, bytes: &[u8]) -> io::Result<Staged> {
        Staged::new(&self.target, bytes, Mode::KeptOr(0o600))
    }
}

fn parent(file: &Path) -> &Path {
    file.parent().unwrap_or(file)
}

fn read_user(file: &Path, name: &str) -> Option<AuthInfo> {
    let mut users = kubeconfig_file::read(file).ok()?.auth_infos.into_iter();
    users.find(|user| user.name == name)?.auth_info
}

/// The file `KUBECONFIG.lock`, which kubectl creates while it changes a kubeconfig.
struct WriteLock(PathBuf);

impl WriteLock {
    async fn take(kubeconfig: &Path) -> io::Result<Self> {
        let mut path = kubeconfig.to_owned();
        path.as_mut_os_string().push(".lock");
        let deadline = Instant::now() + WRITE_LOCK_TIMEOUT;
        loop {
            match File::create_new(&path) {
                Ok(_) => return Ok(Self(path)),
                Err(err)
                    if err.kind() == io::ErrorKind::AlreadyExists && Instant::now() < deadline => {}
                Err(err) => {
                    let message = format!("{}: {err}", path.display());
                    return Err(io::Error::new(err.kind(), message));
                }
            }
            sleep(LOCK_RETRY).await;
        }
    }
}

impl Drop for WriteLock {
    fn drop(&mut self) {
        fs::remove_file(&self.0).ok();
    }
}
