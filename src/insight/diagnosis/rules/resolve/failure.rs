//! The input and the result of a resolver.

use crate::{
    domain::{Container, ObjectRef, Pod},
    insight::diagnosis::{
        Evidence, Facts,
        engine::{
            correction::Correction,
            signal::{Signal, field},
        },
        logs::error_text::ErrorText,
        lookup::{
            mounts::{self, File, Mounted},
            settings::{Setting, Settings},
        },
    },
};

/// One error of a container.
pub(super) struct Failure<'a> {
    pub pod: &'a Pod,
    pub container: &'a Container,
    pub settings: &'a Settings<'a>,
    pub error: ErrorText,
    pub signal: &'a Signal,
}

impl<'a> Failure<'a> {
    pub(super) fn new(
        pod: &'a Pod,
        container: &'a Container,
        settings: &'a Settings<'a>,
        signal: &'a Signal,
    ) -> Self {
        Self {
            pod,
            container,
            settings,
            error: ErrorText::new(&signal.text, &signal.rest),
            signal,
        }
    }

    pub(super) fn mount_at(&self, path: &str) -> Option<Mounted<'_>> {
        mounts::at(self.pod, self.container, path)
    }

    pub(super) fn file_at(&self, path: &str) -> Option<&File<'_>> {
        self.settings.files.iter().find(|file| file.path == path)
    }

    /// Returns the mounted files that the error names, by path or by file name.
    pub(super) fn files(&self) -> impl Iterator<Item = &File<'_>> {
        let paths = self.error.paths();
        self.settings.files.iter().filter(move |file| {
            let is_name = |word: &str| {
                let name = word.trim_start_matches("./").split(':').next();
                file.name().contains('.') && name == Some(file.name())
            };
            paths.contains(&&*file.path) || self.error.words().any(is_name)
        })
    }

    /// Returns the setting that names a path, or the longest directory above it.
    pub(super) fn setting_with(&self, path: &str) -> Option<&Setting> {
        let prefixes =
            || std::iter::successors(Some(path), |path| path.rsplit_once('/').map(|(dir, _)| dir));
        let whole = prefixes().find_map(|prefix| {
            let below = format!("{prefix}/");
            let ends_there =
                |setting: &&Setting| prefix == path || !setting.value().contains(&below);
            self.settings.containing(prefix).find(ends_there)
        });
        // The program may compute the name of the file.
        whole.or_else(|| self.settings.containing(prefixes().nth(1)?).next())
    }

    /// Returns the UID that the spec gives the container.
    pub(super) fn uid(&self) -> Option<i64> {
        let of_pod = self.pod.spec.security.run_as_user;
        self.container.security.run_as_user.or(of_pod)
    }

    /// Quotes the user, the groups and the capabilities of the container.
    pub(super) fn identity(&self) -> Option<Evidence> {
        let own = &self.container.security;
        let of_pod = &self.pod.spec.security;
        let ids = [
            ("runAsUser", self.uid()),
            ("runAsGroup", own.run_as_group.or(of_pod.run_as_group)),
            ("fsGroup", of_pod.fs_group),
        ];
        let ids = ids
            .iter()
            .filter_map(|(name, id)| Some(format!("{name} {}", (*id)?)));
        let lists = [("drop", &own.cap_drop), ("add", &own.cap_add)].into_iter();
        let lists = lists.filter(|(_, list)| !list.is_empty());
        let lists = lists.map(|(name, list)| format!("capabilities.{name} {}", list.join(" ")));
        let parts: Vec<String> = ids.chain(lists).collect();
        let object = self.pod.reference();
        (!parts.is_empty()).then(|| field(&object, "spec.securityContext", parts.join(", ")))
    }
}

/// What a resolver found.
pub(super) struct Lead {
    pub runbook: &'static str,
    pub confidence: f64,
    /// The object to change, if it is not the pod's workload.
    pub object: Option<ObjectRef>,
    pub evidence: Vec<Evidence>,
    pub facts: Facts,
    pub corrections: Vec<Correction>,
    /// Other causes that patterns give for such an error, and that it decides between.
    pub decides: &'static [&'static str],
    /// The check that could have refuted it, worded as its result.
    pub failed_check: Option<String>,
}

impl Lead {
    pub(super) const fn new(runbook: &'static str, confidence: f64) -> Self {
        Self {
            runbook,
            confidence,
            object: None,
            evidence: Vec::new(),
            facts: Facts::new(),
            corrections: Vec::new(),
            decides: &[],
            failed_check: None,
        }
    }

    /// Sets a placeholder.
    pub(super) fn with(self, name: &str, value: impl ToString) -> Self {
        self.with_some(name, Some(value))
    }

    /// Sets a placeholder if its value is known. A step with an unknown one is left out.
    pub(super) fn with_some(mut self, name: &str, value: Option<impl ToString>) -> Self {
        self.facts
            .extend(value.map(|value| (name.to_owned(), value.to_string())));
        self
    }

    pub(super) fn quoting(mut self, evidence: impl IntoIterator<Item = Evidence>) -> Self {
        self.evidence.extend(evidence);
        self
    }

    /// Names and quotes a setting that has a part in the failure.
    pub(super) fn naming(self, setting: Option<&Setting>) -> Self {
        self.with_some("setting", setting.map(Setting::describe))
            .quoting(setting.map(Setting::evidence))
    }

    /// Names the setting to change, and makes its object the one to fix.
    pub(super) fn changing(mut self, setting: Option<&Setting>) -> Self {
        self.object = setting.map(|setting| setting.object().clone());
        self.naming(setting)
    }

    /// Hands over corrections, of which any one would remove the cause.
    pub(super) fn correcting(mut self, corrections: impl IntoIterator<Item = Correction>) -> Self {
        self.corrections.extend(corrections);
        self
    }

    /// Names and quotes a mount.
    pub(super) fn on(self, mounted: &Mounted<'_>) -> Self {
        self.with("volume", mounted.describe())
            .with("mount", &mounted.mount.path)
            .quoting([mounted.evidence()])
    }

    pub(super) fn in_object(mut self, object: ObjectRef) -> Self {
        self.object = Some(object);
        self
    }

    pub(super) const fn deciding(mut self, causes: &'static [&'static str]) -> Self {
        self.decides = causes;
        self
    }

    pub(super) fn checked(mut self, result: String) -> Self {
        self.failed_check = Some(result);
        self
    }
}
