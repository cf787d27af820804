//! The preStop hook of an rclone mount.
//!
//! rclone exits as soon as its mount is detached, and does not upload what is still in its cache. It marks
//! those files in the cache's metadata, so a hook can wait for them without its remote control.

use serde_json::{Value, json};

use super::{FuseMount, detach_script};
use crate::{
    domain::{EnvValue, PodSpec},
    text::shell_word,
};

/// The least grace period of a pod that uploads.
const GRACE_SECONDS: i64 = 300;
/// The part of it that is left for the unmount. A killed hook would leave a dead mount.
const RESERVE_SECONDS: i64 = 20;
/// Where rclone has its cache without `--cache-dir`, as a word of the shell.
const DEFAULT_CACHE: &str = r#""${RCLONE_CACHE_DIR:-${XDG_CACHE_HOME:-$HOME/.cache}/rclone}""#;

#[derive(Debug)]
pub(crate) struct StopHook {
    pub script: String,
    /// The grace period that it needs, if it waits for uploads.
    pub grace_seconds: Option<i64>,
}

impl StopHook {
    /// The hook of a mount that has nothing to upload later.
    pub(crate) fn detaching(directory: &str) -> Self {
        Self {
            script: detach_script(directory),
            grace_seconds: None,
        }
    }

    /// The hook of a mount that caches writes, by default where rclone chooses. `grace` is the pod's
    /// present grace period.
    pub(crate) fn uploading(directory: &str, cache: Option<&str>, grace: Option<i64>) -> Self {
        let grace = grace.unwrap_or_default().max(GRACE_SECONDS);
        let cache = cache.map_or_else(
            || DEFAULT_CACHE.to_owned(),
            |cache| shell_word(cache).to_string(),
        );
        let script = format!(
            r#"left={}; while [ $((left -= 1)) -gt 0 ] && grep -rqs '"Dirty": true' {cache}/vfsMeta; do sleep 1; done; {}"#,
            grace - RESERVE_SECONDS,
            detach_script(directory)
        );
        Self {
            script,
            grace_seconds: Some(grace),
        }
    }

    /// The hook for an existing mount, unless its spec does not show where its uploads wait.
    pub(crate) fn of(spec: &PodSpec, mount: &FuseMount<'_>) -> Option<Self> {
        let command = mount.command.as_ref()?;
        let container = mount.container;
        let directory = &command.directory;
        let mut variables = container.env.iter();
        let variable = variables.find(|variable| variable.name == "RCLONE_VFS_CACHE_MODE");
        let may_cache = match (
            command.value("--vfs-cache-mode"),
            variable.map(|variable| &variable.value),
        ) {
            (Some(mode), _) => mode != "off",
            (None, Some(EnvValue::Literal(mode))) => &**mode != "off",
            (None, Some(_)) => true,
            (None, None) => !container.env_from.is_empty() || command.has_variables(),
        };
        if !may_cache || command.has_flag("--read-only") {
            return Some(Self::detaching(directory));
        }
        let cache = command.value("--cache-dir");
        let is_known = match cache {
            Some(cache) => cache.starts_with('/') && !cache.contains('$'),
            None => !command.has_variables(),
        };
        is_known.then(|| Self::uploading(directory, cache, spec.grace_seconds))
    }

    /// The lifecycle handler.
    pub(crate) fn handler(&self) -> Value {
        json!({"exec": {"command": ["/bin/sh", "-c", self.script]}})
    }
}
