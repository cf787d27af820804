//! Policy findings by rule, which is how their table starts.

use std::sync::Arc;

use crate::{
    domain::{ObjectRef, join_truncated},
    insight::policy::Finding,
    tui::{
        app::{App, Screen},
        navigation::open_view,
        table::{data::TableData, id::TableId},
    },
};

/// Number of objects that a group names.
const NAMED: usize = 8;

/// The findings of one rule.
pub(crate) struct FindingGroup {
    /// The most severe one that is not accepted, unless all are.
    pub worst: Arc<Finding>,
    pub findings: Vec<Arc<Finding>>,
    /// The names of the first objects.
    pub objects: String,
}

impl FindingGroup {
    /// Groups findings that are sorted by severity.
    pub(super) fn all(findings: &[Arc<Finding>]) -> Vec<Arc<Self>> {
        let mut groups: Vec<Arc<Self>> = Vec::new();
        let open = findings
            .iter()
            .filter(|finding| finding.suppressed.is_none());
        for worst in open.chain(findings) {
            if groups.iter().all(|group| group.worst.id != worst.id) {
                groups.push(Arc::new(Self::of(worst, findings)));
            }
        }
        groups
    }

    fn of(worst: &Arc<Finding>, all: &[Arc<Finding>]) -> Self {
        let findings = Vec::from_iter(all.iter().filter(|finding| finding.id == worst.id).cloned());
        let mut objects = Vec::from_iter(findings.iter().map(|finding| finding.object.object()));
        objects.dedup();
        let objects = match &objects[..] {
            [only] => only.short(),
            several => join_truncated(
                &Vec::from_iter(several.iter().map(|object| &*object.key.name)),
                NAMED,
            ),
        };
        Self {
            worst: worst.clone(),
            findings,
            objects,
        }
    }

    /// Returns the finding, if there is just one.
    pub(crate) fn only(&self) -> Option<&Arc<Finding>> {
        (self.findings.len() == 1).then_some(&self.worst)
    }

    /// Returns the pseudo object that limits a table to this rule.
    fn scope(&self) -> ObjectRef {
        ObjectRef::new("rule", "", &self.worst.id)
    }
}

/// Returns the findings of a table with this scope.
pub(crate) fn findings_of<'a>(source: &TableData<'a>, scope: &[ObjectRef]) -> &'a [Arc<Finding>] {
    let Some(rule) = scope.first() else {
        return source.findings;
    };
    let group = source
        .finding_groups
        .iter()
        .find(|group| group.scope() == *rule);
    group.map_or(&[], |group| &group.findings)
}

/// Lists the findings of the selected group. Returns whether it has several.
pub(crate) fn open_selected(app: &mut App) -> bool {
    let Some(Screen::Table(table)) = app.stack.last() else {
        return false;
    };
    let Some(group) = table
        .group_at(table.cursor)
        .filter(|group| group.only().is_none())
    else {
        return false;
    };
    open_view(app, TableId::Findings);
    if let Some(Screen::Table(table)) = app.stack.last_mut() {
        table.scope = vec![group.scope()];
    }
    true
}
