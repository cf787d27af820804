//! Details of a policy finding: its reason, evidence, owner and patch.

use super::{builder::Lines, line::DetailLine};
use crate::insight::{
    capacity::Level,
    policy::{Finding, Severity},
};

/// Returns the display level of a finding.
pub(crate) const fn finding_level(finding: &Finding) -> Level {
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
