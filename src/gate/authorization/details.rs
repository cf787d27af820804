//! The details of a dialog: the identifiers, sources and checks that its first view leaves out.

use super::{
    outlook::{Section, Statement, Topic},
    summary::Summary,
};
use crate::gate::{DryRun, ImpactLevel, Target};

impl Summary {
    /// The sections that follow the first view on request.
    pub(crate) fn details(&self) -> Vec<Section> {
        let lines = self.impact.iter().filter(|line| !line.is_shown_whole());
        let (in_git, impact): (Vec<_>, Vec<_>) = lines
            .map(|line| Statement::new(line.level, &line.text))
            .partition(|statement| statement.level == Some(ImpactLevel::Git));
        let is_command_shown =
            self.is_typed || self.equivalent_command() == Some(self.commands.join("; "));
        let commands = if is_command_shown {
            [].iter()
        } else {
            self.commands.iter()
        };
        let has_checks = !self.checks.is_empty() && !matches!(self.dry_run, DryRun::Refused(_));
        let objects = match self.targets.as_slice() {
            [target] => identity(target),
            _ => self.scope.clone(),
        };
        let affected = self.affected.iter().map(|object| Statement {
            level: Some(object.level.max(ImpactLevel::Plain)),
            text: format!("{}  {}", object.name, object.what),
        });
        vec![
            Topic::Details.with(impact),
            Topic::Git.with(in_git),
            Topic::Command.verbatim(commands.cloned()),
            Topic::DryRun.verbatim(has_checks.then(|| self.checks.clone())),
            Topic::Tier.verbatim([self.tier.as_str().into()]),
            Topic::Objects.verbatim(Some(objects).filter(|text| !text.is_empty())),
            Topic::Affected.with(affected),
        ]
    }
}

fn identity(target: &Target) -> String {
    let name = &target.title;
    match &*target.uid {
        "" => name.clone(),
        _ if target.object.is_guest() => format!("{name}, {}", target.version),
        uid => format!("{name}  uid {uid}"),
    }
}
