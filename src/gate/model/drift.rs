//! Argo CD's reaction to a field that is changed by hand.

use serde_json::Value;

use crate::{
    domain::{App, Text},
    gate::{ImpactLevel, ImpactLine},
};

/// What Git has for a field.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) enum InGit {
    #[default]
    NotRead,
    Unset,
    Set(Value),
    /// Another value than the new one. Which one was not read.
    Different,
    /// A value that the Application's `ignoreDifferences` covers.
    Ignored,
}

/// A field of an object that Argo CD manages, and the value that a change gives it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(in crate::gate) struct FieldDrift {
    app: Text,
    when: &'static str,
    /// Its description, such as `the number of replicas`.
    field: &'static str,
    new: Value,
}

/// When an Application undoes a change by hand. Three minutes is Argo CD's default interval.
pub(crate) fn when_healed(app: &App) -> &'static str {
    match app.auto_sync {
        Some(auto) if auto.self_heal => "within 3 minutes",
        _ => "at the next sync",
    }
}

impl FieldDrift {
    pub(in crate::gate) fn new(app: &App, field: &'static str, new: Value) -> Self {
        Self {
            app: app.meta.name().clone(),
            when: when_healed(app),
            field,
            new,
        }
    }

    /// Says what Argo CD does about it.
    pub(in crate::gate) fn line(self, in_git: &InGit) -> ImpactLine {
        use ImpactLevel::{Caution, Plain};
        let app = &self.app;
        let field = self.field;
        let when = self.when;
        let is = |value: &str| *in_git == InGit::Set(value.into());
        let (level, reaction) = match in_git {
            // the run strategy of a VM
            _ if self.new == "Halted" && is("Always") => {
                (Caution, format!("will start it again {when}"))
            }
            _ if self.new == "Always" && is("Halted") => {
                (Caution, format!("will stop it again {when}"))
            }
            InGit::Set(value) if *value == self.new => {
                (Plain, "will not undo this: it is the value in Git".into())
            }
            InGit::Set(value) => {
                let value = value.as_str().map_or_else(|| value.to_string(), Into::into);
                (Caution, format!("will set {field} back to {value} {when}"))
            }
            InGit::Different => (Caution, format!("will set {field} back {when}")),
            InGit::Unset => (
                Plain,
                format!("will not undo this: Git does not set {field}"),
            ),
            InGit::Ignored => (
                Caution,
                format!("ignores a difference in {field}, but a sync may set it back"),
            ),
            InGit::NotRead => (
                Caution,
                format!("may set {field} back {when}: the value in Git was not read"),
            ),
        };
        let mut line = managed_by(app, level, &reaction);
        line.drift = Some(Box::new(self));
        line
    }
}

/// The line about an Application's reaction, such as `will create it again`.
pub(in crate::gate) fn managed_by(app: &str, level: ImpactLevel, reaction: &str) -> ImpactLine {
    ImpactLine::new(
        level,
        format!("Argo CD app {app} manages this, and {reaction}"),
    )
    .with_plural(format!("are managed by Argo CD, which {reaction}"))
    .with_brief(format!("Argo CD {reaction}"))
}

impl ImpactLine {
    /// Whether it is about Argo CD's reaction to a field that is changed by hand.
    pub(in crate::gate) const fn is_about_drift(&self) -> bool {
        self.drift.is_some()
    }

    /// Whether it says that Argo CD will not undo the change.
    pub(in crate::gate) fn denies_drift(&self) -> bool {
        self.is_about_drift() && self.level == ImpactLevel::Plain
    }
}
