//! Policy findings, most severe first, with their evidence, owner and patch.

use crate::{
    domain::Kind,
    insight::{
        capacity::Level,
        policy::{Finding, Severity},
    },
    tui::{
        detail::{builder::Lines, line::DetailLine},
        policy::groups::FindingGroup,
        table::spec::{Cell, ColumnSpec, RowAccessors, TableSpec},
    },
};

pub(super) static FINDINGS: TableSpec<Finding> = TableSpec {
    fields: &[
        ColumnSpec::<Finding>::new("SEVERITY", |_, finding| severity_cell(finding)).between(8, 8),
        ColumnSpec::<Finding>::new("TITLE", |_, finding| Cell::text(&*finding.title))
            .between(30, 38),
        ColumnSpec::<Finding>::name("OBJECT", |_, finding| Cell::text(finding.object.short()))
            .between(20, 90),
        ColumnSpec::<Finding>::new("EVIDENCE", |_, finding| {
            Cell::text(finding.evidence.first().map_or("", |first| &*first.quote))
        })
        .between(24, 200)
        .rank(3),
        ColumnSpec::<Finding>::new("APP", |_, finding| {
            Cell::text(finding.owner.app.as_deref().unwrap_or_default())
        })
        .between(8, 24)
        .rank(4),
        ColumnSpec::<Finding>::new("RULE", |_, finding| Cell::text(&*finding.id))
            .between(16, 36)
            .rank(5),
    ],
    each: |source, _, row| source.findings.iter().for_each(row),
    level: |_, finding| finding_level(finding),
    cacheable: true,
    worst_first: false,
    accessors: RowAccessors {
        object: |finding| finding.object.object(),
        same: |a, b| a.id == b.id && a.object == b.object,
        namespace,
        labels: |_| None,
    },
};

pub(super) static RULES: TableSpec<FindingGroup> = TableSpec {
    fields: &[
        ColumnSpec::<FindingGroup>::new("SEVERITY", |_, group| severity_cell(&group.worst))
            .between(8, 8),
        ColumnSpec::<FindingGroup>::name("TITLE", |_, group| Cell::text(&*group.worst.title))
            .end()
            .between(30, 42),
        ColumnSpec::<FindingGroup>::number("COUNT", |_, group| {
            Cell::count(group.findings.len().try_into().unwrap_or(i64::MAX))
        }),
        ColumnSpec::<FindingGroup>::new("OBJECT", |_, group| Cell::text(&*group.objects))
            .between(16, 56),
        ColumnSpec::<FindingGroup>::new("RULE", |_, group| Cell::text(&*group.worst.id))
            .between(16, 36)
            .rank(5),
    ],
    each: |source, _, row| source.finding_groups.iter().for_each(row),
    level: |_, group| finding_level(&group.worst),
    cacheable: true,
    worst_first: false,
    accessors: RowAccessors {
        object: |group| group.worst.object.object(),
        same: |a, b| a.worst.id == b.worst.id,
        // The checks run for the selected namespace alone.
        namespace: |group| namespace(&group.worst),
        labels: |_| None,
    },
};

fn severity_cell(finding: &Finding) -> Cell<'static> {
    let word = match finding.suppressed {
        Some(_) => "accepted",
        None => finding.severity.as_str(),
    };
    Cell::number(word, f64::from(finding.severity as u8)).level(finding_level(finding))
}

fn namespace(finding: &Finding) -> &str {
    if &*finding.object.kind == Kind::Namespace.as_str() {
        &finding.object.name
    } else {
        &finding.object.namespace
    }
}

/// Returns the display level of a finding.
const fn finding_level(finding: &Finding) -> Level {
    match (finding.severity, &finding.suppressed) {
        (_, Some(_)) | (Severity::Low, _) => Level::Ok,
        (Severity::Medium, _) => Level::Warning,
        (Severity::High | Severity::Critical, _) => Level::Critical,
    }
}

impl Lines<'_> {
    pub(crate) fn finding(&mut self, finding: &Finding) {
        self.head(&*finding.title);
        self.field_at(
            "severity",
            finding.severity.as_str(),
            finding_level(finding),
        );
        self.field("rule", &*finding.id);
        self.field("why", &*finding.why);
        if let Some(accepted) = &finding.suppressed {
            let text = format!("until {}: {}", accepted.until, accepted.reason);
            self.field("accepted", text);
        }
        self.head("Evidence");
        for evidence in &finding.evidence {
            self.field("where", &*evidence.at);
            self.field("found", &*evidence.quote);
        }
        self.head("Ownership");
        let object = &finding.object;
        self.link("object", &object.kind, &object.namespace, &object.name);
        if let Some(container) = &object.container {
            self.field("container", &**container);
        }
        if let Some(name) = &finding.owner.app {
            let app = self
                .inventory
                .apps
                .iter()
                .find(|app| app.meta.key.name == *name);
            if let Some(app) = app.cloned() {
                self.link("Argo CD", "Application", app.meta.namespace(), name);
            }
            self.field("in Git", finding.owner.path.as_deref().unwrap_or_default());
        }
        self.head("What to do");
        self.field("fix", &*finding.fix.summary);
        for line in finding.fix.patch.iter().flat_map(|patch| patch.lines()) {
            self.out.push(DetailLine::Code(line.to_owned()));
        }
    }
}
