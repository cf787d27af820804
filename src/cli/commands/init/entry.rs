//! The table of one server in the configuration, while it is being put together.

use std::{mem, path::Path};

use toml_edit::{Item, RawString, Table, TableLike, Value};

use crate::{
    config::{Config, ConfigEditor, ConfigError, parse},
    inventory::Backend,
};

/// The keys that say which certificate is trusted.
pub(super) const TRUST_KEYS: [&str; 2] = ["ca-file", "fingerprint"];
/// The keys that say how to log in.
pub(super) const LOGIN_KEYS: [&str; 7] = [
    "token",
    "token-id",
    "username",
    "password",
    "cli-config",
    "cli-context",
    "cluster-token",
];

/// An entry such as `[[argocd]]` or `[prometheus]`.
pub(super) struct ConfigEntry {
    pub backend: Backend,
    values: Table,
    /// The keys that were set or removed. Saving leaves all others as the user wrote them.
    changed: Vec<&'static str>,
    /// Whether the file has it already.
    pub is_stored: bool,
}

impl ConfigEntry {
    pub(super) fn new(backend: Backend) -> Self {
        let mut values = Table::new();
        if let (_, Some(name)) = place(&backend) {
            values.insert("name", toml_edit::value(name));
        }
        Self {
            backend,
            values,
            changed: Vec::new(),
            is_stored: false,
        }
    }

    /// Copies the entry that the file has.
    pub(super) fn stored(backend: Backend, editor: &mut ConfigEditor) -> Self {
        let mut entry = Self::new(backend);
        if let Some(table) = find(editor, &entry.backend) {
            entry.is_stored = true;
            for (key, item) in table.iter() {
                if let Ok(value) = item.clone().into_value() {
                    entry.values.insert(key, Item::Value(value));
                }
            }
        }
        entry
    }

    pub(super) fn text(&self, key: &str) -> Option<&str> {
        self.values.get(key)?.as_str()
    }

    pub(super) fn has(&self, key: &str) -> bool {
        self.values.contains_key(key)
    }

    pub(super) fn has_login(&self) -> bool {
        LOGIN_KEYS.iter().any(|key| self.has(key))
    }

    pub(super) fn set(&mut self, key: &'static str, value: impl Into<Value>) {
        self.values.insert(key, toml_edit::value(value));
        self.changed.push(key);
    }

    pub(super) fn remove(&mut self, keys: &[&'static str]) {
        for key in keys {
            self.values.remove(key);
            self.changed.push(*key);
        }
    }

    /// Loads it as a configuration of its own, so that what is tested is what would be saved.
    pub(super) fn parse(&self) -> Result<Config, ConfigError> {
        let text = match place(&self.backend) {
            (list, Some(_)) => format!("[[{list}]]\n{}", self.values),
            (section, None) => format!("[{section}]\n{}", self.values),
        };
        parse(Path::new("the answers"), &text)
    }

    /// Adds it to the file, or changes the entry that is there.
    pub(super) fn write(&self, editor: &mut ConfigEditor) {
        if let Some(table) = find(editor, &self.backend) {
            return self.update(table);
        }
        match place(&self.backend) {
            (list, Some(_)) => editor.push(list, self.values.clone()),
            (section, None) => {
                editor
                    .document()
                    .insert(section, Item::Table(self.values.clone()));
            }
        }
    }

    fn update(&self, table: &mut dyn TableLike) {
        let mut comments = String::new();
        for key in &self.changed {
            match self.values.get(key) {
                Some(item) => replace(table, key, item.clone()),
                None => comments += &remove(table, key),
            }
        }
        // the comments of a removed key move above the address
        if !comments.is_empty()
            && let Some(mut url) = table.key_mut("url")
        {
            let own = raw(url.leaf_decor().prefix()).to_owned();
            url.leaf_decor_mut().set_prefix(comments + &own);
        }
    }
}

/// Returns the top-level key of a server, and its name if that key is a list.
fn place(backend: &Backend) -> (&'static str, Option<&str>) {
    match backend {
        Backend::Argo(name) => ("argocd", Some(name.as_str())),
        Backend::Proxmox(name) => ("proxmox", Some(name.as_str())),
        Backend::Monitoring(server) => (server.word(), None),
        Backend::Kubernetes => ("kube", None),
    }
}

fn find<'e>(editor: &'e mut ConfigEditor, backend: &Backend) -> Option<&'e mut dyn TableLike> {
    match place(backend) {
        (section, None) => editor.document().get_mut(section)?.as_table_like_mut(),
        (list, name) => {
            let mut entries = editor.entries(list).into_iter();
            entries.find(|entry| entry.get("name").and_then(Item::as_str) == name)
        }
    }
}

/// Sets a key. One that exists keeps its place and its comments.
pub(super) fn replace(table: &mut dyn TableLike, key: &str, item: Item) {
    let Some(slot) = table.get_mut(key) else {
        table.insert(key, item);
        return;
    };
    let old = mem::replace(slot, item);
    if let Some(old) = old.as_value()
        && let Some(new) = slot.as_value_mut()
    {
        *new.decor_mut() = old.decor().clone();
    }
}

/// Removes a key, and returns the comments above and beside it, as lines.
fn remove(table: &mut dyn TableLike, key: &str) -> String {
    let above = table.key(key).and_then(|key| key.leaf_decor().prefix());
    let above = raw(above).to_owned();
    let removed = table.remove(key);
    let value = removed.as_ref().and_then(Item::as_value);
    let beside = raw(value.and_then(|value| value.decor().suffix()));
    let lines = above.lines().chain(beside.lines()).map(str::trim);
    let comments = lines.filter(|line| line.starts_with('#'));
    comments.flat_map(|line| [line, "\n"]).collect()
}

fn raw(text: Option<&RawString>) -> &str {
    text.and_then(RawString::as_str).unwrap_or_default()
}
