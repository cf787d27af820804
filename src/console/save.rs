//! Saves the content of the screen to a file.

use std::{io, path::Path};

use tokio::io::AsyncWriteExt;

/// Maximum number of files with the same base name.
const MAX_FILES: usize = 1000;

/// Saves `text` as `name`, adding a number if that file exists, so that nothing is overwritten.
/// Returns a status message.
pub(super) async fn save(name: &str, text: &str) -> String {
    let (stem, extension) = name.rsplit_once('.').unwrap_or((name, "txt"));
    let numbered = (2..=MAX_FILES).map(|number| format!("{stem}-{number}.{extension}"));
    for name in std::iter::once(name.to_owned()).chain(numbered) {
        match create(Path::new(&name), text).await {
            Ok(()) => return format!("saved as {name}"),
            Err(err) if err.kind() == io::ErrorKind::AlreadyExists => {}
            Err(err) => return format!("{name}: {err}"),
        }
    }
    format!("{name}: {MAX_FILES} files with this name already exist")
}

/// Writes a new file that only its owner can read, because logs may contain sensitive data.
async fn create(path: &Path, text: &str) -> io::Result<()> {
    let mut options = tokio::fs::OpenOptions::new();
    options.write(true).create_new(true);
    #[cfg(unix)]
    options.mode(0o600);
    let mut file = options.open(path).await?;
    file.write_all(text.as_bytes()).await?;
    file.flush().await
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn existing_files_are_not_overwritten() {
        let folder = tempfile::tempdir().unwrap();
        let path_of = |name: &str| folder.path().join(name).display().to_string();
        let name = path_of("media-plex.log");
        assert_eq!(save(&name, "first").await, format!("saved as {name}"));
        let second = path_of("media-plex-2.log");
        assert_eq!(save(&name, "second").await, format!("saved as {second}"));
        assert_eq!(std::fs::read_to_string(&name).unwrap(), "first");
        assert_eq!(std::fs::read_to_string(&second).unwrap(), "second");
        let nowhere = path_of("none/media-plex.log");
        let message = save(&nowhere, "third").await;
        assert!(
            message.starts_with(&nowhere) && message.len() > nowhere.len() + 2,
            "{message}"
        );
    }
}
