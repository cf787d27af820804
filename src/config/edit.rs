//! Changes the configuration file, and keeps what the user wrote in it.

use std::{
    fs::{self, File, TryLockError},
    io,
    path::{Path, PathBuf},
    thread,
    time::{Duration, Instant},
};

use toml_edit::{DocumentMut, Item, RawString, Table, TableLike, Value};

use super::{
    Config, ConfigError, checkouts::RepositoryConfig, expand, locate::error_at_offset, parse,
};
use crate::{
    text::git_url::{same_repository, without_credentials},
    text_file::{self, Mode, Staged},
};

/// The number of symbolic links that Linux follows.
const MAX_LINKS: usize = 40;
/// No save holds the lock for longer.
const LOCK_WAIT: Duration = Duration::from_secs(1);

/// The reason why the configuration file was not changed.
#[derive(Debug, thiserror::Error)]
pub(crate) enum EditError {
    #[error(transparent)]
    Open(ConfigError),
    #[error("{} cannot be changed: expected a regular file", .0.display())]
    NotAFile(PathBuf),
    #[error("the configuration was not saved, because it would not load: {0}")]
    Invalid(#[source] ConfigError),
    #[error("{} cannot be stored in the configuration: expected a path in UTF-8", .0.display())]
    NotUtf8(PathBuf),
    #[error("{} was not saved, because something else changed it in the meantime", .0.display())]
    Changed(PathBuf),
    #[error("cannot write {}: {source}", path.display())]
    Write { path: PathBuf, source: io::Error },
}

/// A configuration file that is being changed. Only [`Self::save`] writes.
pub(crate) struct ConfigEditor {
    path: PathBuf,
    /// The bytes when it was opened, or `None` if there was no file.
    original: Option<Vec<u8>>,
    /// The text of `document` when it was opened.
    unchanged: String,
    document: DocumentMut,
    /// A path that was to be stored, and that TOML cannot hold.
    not_utf8: Option<PathBuf>,
}

impl ConfigEditor {
    /// Reads the file. A missing one is empty.
    pub(crate) fn open(path: &Path) -> Result<Self, EditError> {
        // a pipe would block, and a device such as /dev/null must not be replaced
        if fs::metadata(path).is_ok_and(|metadata| !metadata.is_file()) {
            return Err(EditError::NotAFile(path.into()));
        }
        let unreadable = |why: io::Error| {
            let path = path.into();
            EditError::Open(ConfigError::Read { path, why })
        };
        let original = read_if_present(path).map_err(unreadable)?;
        let text = text_file::decode(original.as_deref().unwrap_or_default());
        let mut text = text.map_err(unreadable)?;
        if !text.is_empty() && !text.ends_with('\n') {
            text.push('\n');
        }
        // the parser's own message quotes the line, which may hold a secret
        let document = text.parse::<DocumentMut>().map_err(|err| {
            let at = err.span().map_or(0, |span| span.start);
            EditError::Open(error_at_offset(path, &text, at, err.message()))
        })?;
        Ok(Self {
            path: path.into(),
            original,
            unchanged: document.to_string(),
            document,
            not_utf8: None,
        })
    }

    /// Returns the contents, to be changed. New tables are saved at the end of the file.
    pub(crate) const fn document(&mut self) -> &mut DocumentMut {
        &mut self.document
    }

    /// Adds an entry to a list such as `[[argocd]]`, also if the file has it as an inline array.
    pub(crate) fn push(&mut self, list: &str, entry: Table) {
        match self.document().entry(list).or_insert_with(toml_edit::array) {
            Item::ArrayOfTables(tables) => tables.push(entry),
            Item::Value(Value::Array(values)) => values.push(entry.into_inline_table()),
            // a value of another type does not load, which `save` reports
            _ => {}
        }
    }

    /// Returns the entries of a list such as `[[argocd]]`, however the file spells it.
    pub(crate) fn entries(&mut self, list: &str) -> Vec<&mut dyn TableLike> {
        match self.document.get_mut(list) {
            Some(Item::ArrayOfTables(tables)) => {
                let tables = tables.iter_mut();
                tables.map(|table| table as &mut dyn TableLike).collect()
            }
            Some(Item::Value(Value::Array(values))) => {
                let tables = values.iter_mut().filter_map(Value::as_inline_table_mut);
                tables.map(|table| table as &mut dyn TableLike).collect()
            }
            _ => Vec::new(),
        }
    }

    /// Sets the checkout of a repository. If the file lists the repository, under any form of its
    /// URL, that entry changes. A relative `checkout` starts at the current directory.
    pub(crate) fn add_repository(&mut self, url: &str, checkout: &Path) {
        let directory = expand(checkout);
        let directory = std::path::absolute(&directory).unwrap_or(directory);
        let stored = if checkout.starts_with("~") {
            checkout
        } else {
            directory.as_path()
        };
        let Some(stored) = stored.to_str() else {
            self.not_utf8 = Some(checkout.into());
            return;
        };
        let url = without_credentials(url.trim());
        let file = self.path.clone();
        for entry in self.entries("repository") {
            let text = |key: &str| entry.get(key).and_then(Item::as_str).unwrap_or_default();
            let listed = RepositoryConfig {
                url: text("url").into(),
                checkout: text("checkout").into(),
            };
            if same_repository(&listed.url, &url) {
                if !is_same_directory(&listed.directory(&file), &directory) {
                    set(entry, "checkout", stored);
                }
                return;
            }
        }
        let mut entry = Table::new();
        set(&mut entry, "url", &url);
        set(&mut entry, "checkout", stored);
        self.push("repository", entry);
    }

    /// Replaces the file in one step, unless nothing was changed. Returns what the file then says.
    pub(crate) fn save(mut self) -> Result<Config, EditError> {
        if let Some(path) = self.not_utf8 {
            return Err(EditError::NotUtf8(path));
        }
        move_new_tables_to_end(&mut self.document);
        let text = self.document.to_string();
        let config = parse(&self.path, &text).map_err(EditError::Invalid)?;
        if text == self.unchanged {
            return Ok(config);
        }
        let failed = |source: io::Error| EditError::Write {
            path: self.path.clone(),
            source,
        };
        let target = follow_links(&self.path).map_err(failed)?;
        let parent = target.parent().unwrap_or(&target);
        fs::create_dir_all(parent).map_err(failed)?;
        let directory = File::open(parent).map_err(failed)?;
        lock_briefly(&directory);
        let bytes = text_file::encode_like(self.original.as_deref().unwrap_or_default(), &text);
        check_writable(&target).map_err(failed)?;
        let staged = Staged::new(&target, &bytes, Mode::KeptOr(0o600)).map_err(failed)?;
        if read_if_present(&target).map_err(failed)? != self.original {
            return Err(EditError::Changed(self.path.clone()));
        }
        staged.commit().map_err(failed)?;
        Ok(config)
    }
}

/// Waits for another console that is saving. Another program may keep its lock, and some network
/// file systems cannot lock a directory, so this then goes on without it.
fn lock_briefly(directory: &File) {
    let deadline = Instant::now() + LOCK_WAIT;
    while matches!(directory.try_lock(), Err(TryLockError::WouldBlock)) && Instant::now() < deadline
    {
        thread::sleep(LOCK_WAIT / 100);
    }
}

fn read_if_present(path: &Path) -> io::Result<Option<Vec<u8>>> {
    match fs::read(path) {
        Err(err) if err.kind() == io::ErrorKind::NotFound => Ok(None),
        read => read.map(Some),
    }
}

fn is_same_directory(left: &Path, right: &Path) -> bool {
    let resolve = |path: &Path| path.canonicalize().unwrap_or_else(|_| path.into());
    resolve(left) == resolve(right)
}

/// Sets a string, and keeps the comments around the one that it replaces.
fn set(table: &mut dyn TableLike, key: &str, text: &str) {
    let mut new = Value::from(text);
    if let Some(old) = table.get_mut(key).and_then(Item::as_value_mut) {
        *new.decor_mut() = old.decor().clone();
        *old = new;
    } else {
        table.insert(key, Item::Value(new));
    }
}

/// Puts new tables below the last comment. Above it, they would capture the options that the user
/// later uncomments there.
fn move_new_tables_to_end(document: &mut DocumentMut) {
    let trailing = document.trailing().as_str().unwrap_or_default().to_owned();
    let mut tables = new_tables(document.as_table_mut());
    for table in &mut tables {
        table.set_position(Some(isize::MAX));
    }
    if let Some(first) = tables.first_mut()
        && !trailing.is_empty()
    {
        let own = first.decor().prefix().and_then(RawString::as_str);
        let prefix = format!("{trailing}{}", own.unwrap_or("\n"));
        first.decor_mut().set_prefix(prefix);
        document.set_trailing("");
    }
}

/// Returns the tables with a header that the file did not have. Those within an entry of a list are
/// left out, because only their place says which entry they belong to.
fn new_tables(parent: &mut Table) -> Vec<&mut Table> {
    let mut found = Vec::new();
    for (_, item) in parent.iter_mut() {
        match item {
            Item::ArrayOfTables(tables) => {
                found.extend(tables.iter_mut().filter(|table| table.position().is_none()));
            }
            Item::Table(table) => {
                if table.position().is_none() && !table.is_implicit() && !table.is_dotted() {
                    found.push(table);
                } else {
                    found.extend(new_tables(table));
                }
            }
            Item::None | Item::Value(_) => {}
        }
    }
    found
}

/// Returns the absolute path that symbolic links lead to. It need not exist.
fn follow_links(path: &Path) -> io::Result<PathBuf> {
    let mut path = std::path::absolute(path)?;
    for _ in 0..MAX_LINKS {
        if !path.is_symlink() {
            return Ok(path);
        }
        let next = fs::read_link(&path)?;
        path.pop();
        path.push(next);
    }
    Err(io::Error::other("too many levels of symbolic links"))
}

/// A rename would ignore the permissions of the file that it replaces.
fn check_writable(target: &Path) -> io::Result<()> {
    match fs::metadata(target) {
        Ok(old) if old.permissions().readonly() => Err(io::Error::other("the file is read-only")),
        Ok(_) => File::options().append(true).open(target).map(drop),
        Err(_) => Ok(()),
    }
}

#[cfg(test)]
mod tests {
    use std::{
        fs::Permissions,
        os::unix::fs::{MetadataExt, PermissionsExt, symlink},
    };

    use tempfile::TempDir;

    use super::*;
    use crate::config::TEMPLATE;

    const URL: &str = "https://git.example.com/lab/apps.git";
    const ENTRY: &str = "[[repository]]\nurl = \"https://git.example.com/lab/apps.git\"\ncheckout = \"/srv/apps\"\n";

    fn file_with(text: &str) -> (TempDir, PathBuf) {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("config.toml");
        fs::write(&path, text).unwrap();
        (folder, path)
    }

    fn add(path: &Path, url: &str) -> Result<Config, EditError> {
        let mut editor = ConfigEditor::open(path)?;
        editor.add_repository(url, Path::new("/srv/apps"));
        editor.save()
    }

    fn after_adding(text: &str) -> String {
        let (_folder, path) = file_with(text);
        add(&path, URL).unwrap();
        fs::read_to_string(path).unwrap()
    }

    #[test]
    fn a_new_entry_follows_everything_that_the_file_had() {
        let tables = "[[repository]]\nurl = 'a'\ncheckout = 'b'\n\n[glass] # short\nminutes  = 5\n";
        for text in [TEMPLATE, tables, "mouse = true\n# last\n", "# no line end"] {
            let expected = format!("{}\n\n{ENTRY}", text.trim_end());
            assert_eq!(after_adding(text), expected);
        }
        assert_eq!(after_adding(""), ENTRY);
        assert_eq!(
            after_adding("\u{feff}mouse = true\r\n"),
            format!("\u{feff}mouse = true\n\n{ENTRY}").replace('\n', "\r\n")
        );
    }

    #[test]
    fn utf_16_stays_whole_and_other_bytes_are_refused_untouched() {
        let (_folder, path) = file_with("");
        let wide = |text: &str| Vec::from_iter(text.encode_utf16().flat_map(u16::to_le_bytes));
        fs::write(&path, wide("\u{feff}mouse = true # Zoë\n")).unwrap();
        add(&path, URL).unwrap();
        let expected = wide(&format!("\u{feff}mouse = true # Zoë\n\n{ENTRY}"));
        assert_eq!(fs::read(&path).unwrap(), expected);

        let latin_1 = b"mouse = true\n# Zo\xeb\n";
        fs::write(&path, latin_1).unwrap();
        let error = add(&path, URL).unwrap_err().to_string();
        assert!(
            error.contains("config.toml") && error.contains("line 2: "),
            "{error}"
        );
        assert_eq!(fs::read(&path).unwrap(), latin_1);
    }

    #[test]
    fn a_listed_repository_keeps_its_entry_in_any_spelling() {
        let url = "url = 'git@git.example.com:lab/apps'";
        for text in [
            format!("[[repository]]\n{url}\n# moved\ncheckout = \"/old\" # here\n"),
            format!("repository = [{{ {url}, checkout = \"/old\" }}]\n"),
        ] {
            assert_eq!(after_adding(&text), text.replace("/old", "/srv/apps"));
            let same = text.replace("/old", "/srv/apps/");
            assert_eq!(after_adding(&same), same);
        }
        let inline = after_adding("repository = [{ url = 'a', checkout = 'b' }]\n");
        let config = parse(Path::new("t"), &inline).unwrap();
        assert_eq!(config.repository[1].url, URL);
    }

    #[test]
    fn a_missing_file_is_created_without_the_credentials_of_the_url() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("new/config.toml");
        add(&path, "https://me:t0ken@git.example.com/lab/apps.git").unwrap();
        assert_eq!(fs::read_to_string(&path).unwrap(), ENTRY);
        assert_eq!(fs::metadata(&path).unwrap().mode() & 0o777, 0o600);
    }

    #[test]
    fn a_symbolic_link_and_the_mode_stay() {
        let (folder, path) = file_with("");
        fs::set_permissions(&path, Permissions::from_mode(0o640)).unwrap();
        for (link, target) in [("link", "config.toml"), ("dangling", "missing.toml")] {
            let link = folder.path().join(link);
            symlink(target, &link).unwrap();
            add(&link, URL).unwrap();
            assert!(link.is_symlink());
            let text = fs::read_to_string(folder.path().join(target));
            assert_eq!(text.unwrap(), ENTRY);
        }
        assert_eq!(fs::metadata(&path).unwrap().mode() & 0o777, 0o640);
    }

    #[test]
    fn a_refusal_leaves_the_file_as_it_is() {
        for (text, mode, reason) in [
            ("token = hunter2\n", 0o600, "config.toml:1:"),
            ("repository = 3\n", 0o600, "would not load"),
            ("[glass]\nminutes = 0\n", 0o600, "would not load"),
            ("mouse = true\n", 0o400, "read-only"),
        ] {
            let (folder, path) = file_with(text);
            fs::set_permissions(&path, Permissions::from_mode(mode)).unwrap();
            let error = add(&path, URL).unwrap_err().to_string();
            assert!(error.contains(reason), "{error}");
            assert!(!error.contains("hunter2"), "{error}");
            assert_eq!(fs::read_to_string(&path).unwrap(), text);
            assert_eq!(fs::read_dir(folder.path()).unwrap().count(), 1);
        }
        let (folder, path) = file_with("");
        let error = add(folder.path(), URL);
        assert!(matches!(error, Err(EditError::NotAFile(_))));

        let mut editor = ConfigEditor::open(&path).unwrap();
        editor.add_repository(URL, Path::new("/srv/apps"));
        fs::write(&path, "mouse = true\n").unwrap();
        assert!(matches!(editor.save(), Err(EditError::Changed(_))));
        assert_eq!(fs::read_to_string(&path).unwrap(), "mouse = true\n");
    }
}
