//! Looks up what an error names in the configuration of a guest, and when the guest last worked.

use crate::{
    domain::{Guest, PveState, PveTask, Text, secret_patterns::is_secret_name},
    insight::diagnosis::{
        Evidence,
        engine::{context::Context, signal::field},
        logs::error_text::{ErrorText, has_word},
        spec::mounts::is_under,
    },
};

/// Keys whose values only describe a guest.
const LABELS: [&str; 5] = ["name", "hostname", "description", "tags", "ostype"];
/// A shorter value occurs in an error by chance.
const MIN_VALUE: usize = 4;

/// A line of a guest's configuration.
pub(super) struct Setting<'a> {
    pub key: &'a str,
    value: &'a str,
}

impl<'a> Setting<'a> {
    /// Returns the setting whose key, path, volume, device or address an error has.
    pub(super) fn named(guest: &'a Guest, error: &str) -> Option<Self> {
        let error = ErrorText::new(error, "");
        let all = || {
            let settings = guest.config.iter();
            let is_telling =
                |(key, _): &&(Text, Text)| !LABELS.contains(&key.as_str()) && !is_secret_name(key);
            settings
                .filter(is_telling)
                .map(|(key, value)| Self { key, value })
        };
        let is_numbered = |key: &str| key.ends_with(|c: char| c.is_ascii_digit());
        all()
            .find(|own| own.parts().any(|part| names(&error, part)))
            .or_else(|| all().find(|own| is_numbered(own.key) && has_word(&error.text, own.key)))
            .or_else(|| {
                all().find(|own| {
                    own.storage()
                        .is_some_and(|name| error.quoted().contains(&name))
                })
            })
    }

    /// Returns the values of its options.
    fn parts(&self) -> impl Iterator<Item = &'a str> {
        let options = self.value.split([',', ';', ' ']);
        options.filter_map(|option| option.rsplit('=').next())
    }

    fn storage(&self) -> Option<&'a str> {
        Some(self.parts().next()?.split_once(':')?.0)
    }

    /// Returns the directory of the device file that it passes through.
    pub(super) fn device_directory(&self) -> Option<&'a str> {
        let device = self.parts().find(|part| part.starts_with("/dev/"))?;
        Some(device.rsplit_once('/')?.0)
    }

    /// Quotes it, and the storage that it is on.
    pub(super) fn evidence(&self, guest: &Guest, state: &PveState) -> Vec<Evidence> {
        let Self { key, value } = self;
        let object = guest.reference();
        let own = field(&object, &format!("config.{key}"), format!("{key}: {value}"));
        let mut storages = state.storages.iter();
        let storage =
            storages.find(|own| own.node == guest.node && Some(&*own.name) == self.storage());
        let storage = storage.map(|own| {
            let pool = own.pool.as_ref().map(|pool| format!(", in pool {pool}"));
            let text = format!("{} has type {}", own.name, own.kind) + &pool.unwrap_or_default();
            field(&object, &format!("config.{key}, its storage"), text)
        });
        [own].into_iter().chain(storage).collect()
    }
}

/// Whether an error has a value: as a path, as a word, as the name of a volume, or as a PCI address with
/// its domain and function.
fn names(error: &ErrorText, value: &str) -> bool {
    if value.starts_with('/') {
        return error.paths().iter().any(|path| is_under(path, value));
    }
    let is_plain = value.chars().all(char::is_alphabetic) || value.parse::<f64>().is_ok();
    if value.len() < MIN_VALUE || is_plain {
        return false;
    }
    match value.split_once(':') {
        Some((_, volume)) if value.starts_with(char::is_alphabetic) => {
            volume.len() >= MIN_VALUE && error.text.contains(volume)
        }
        Some(_) => error.text.contains(value),
        None => has_word(&error.text, value),
    }
}

/// Says so if a guest ran before the last boot of its host, and every start since then has failed.
pub(super) fn fails_since_boot(
    cx: &Context<'_>,
    guest: &Guest,
    state: &PveState,
) -> Option<Evidence> {
    let uptime = i64::try_from(state.node(&guest.node)?.uptime?).ok()?;
    let id = guest.id.to_string();
    let tasks = state.tasks.iter();
    let own = Vec::from_iter(tasks.filter(|task| *task.about == *id && task.changes_state()));
    let worked = own.iter().position(|task| !task.failed())?;
    let age = |task: &PveTask| task.started.map(|at| cx.age(at));
    let first_failure = age(own[..worked].last()?)?;
    let text = format!(
        "it ran before the last boot of {}, and has not started since",
        guest.node
    );
    (first_failure <= uptime && uptime < age(own[worked])?)
        .then(|| field(&guest.reference(), "(history)", text))
}
