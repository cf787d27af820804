//! Runs the whole check of a push, and gives each result its file and line.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value;

use super::{
    CheckError, Checker, builds,
    report::{AppSummary, CheckReport},
};
use crate::{
    domain::{
        Kind, ObjectRef, declared::manifest::kind, edit::FieldPath, join_truncated, redacted,
    },
    gitops::comparison::{AppScope, RepoDiff, Revisions},
    insight::{
        admission::Admission,
        push::{AppSync, CheckKind, ObjectResult, Severity, Syncs, label, manifests},
    },
    redbutton::{
        OperationPlan,
        git::{known_losses, unchecked_losses},
    },
    runtime::{manifests::judge_all, policy::judge_with},
};

impl Checker {
    /// Checks a change. Also returns the plan of the data that it is known to delete.
    pub(crate) async fn report(
        mut self,
        mut revisions: Revisions,
    ) -> Result<(CheckReport, OperationPlan), CheckError> {
        self.add_aliases(&mut revisions);
        let is_deployed = self
            .inventory
            .apps
            .iter()
            .flat_map(|app| &app.sources)
            .any(|source| revisions.branch.is_in(&source.repo));
        let mut gap = self
            .inventory
            .why_incomplete(Kind::App.as_str(), None)
            .filter(|_| self.has_cluster);
        if self.has_cluster && !is_deployed {
            let reason = self
                .inventory
                .read_failure(Kind::App.as_str())
                .map(|reason| format!("the Applications were not read ({reason})"));
            let reason = reason.unwrap_or_else(|| {
                format!(
                    "no Application in context {} reads this repository",
                    self.inventory.identity.context
                )
            });
            gap = Some(format!("{reason}, so only the offline checks ran"));
            self = Self {
                asks_registries: self.asks_registries,
                ..Self::new(&self.ctx, self.checkouts.clone(), None, None)
            };
        }
        let (mut diff, unread) = self
            .compare(
                revisions,
                if self.has_cluster {
                    AppScope::Cluster
                } else {
                    AppScope::Checkout
                },
                false,
            )
            .await?;
        let (mut report, syncs) = self.findings(&mut diff).await;
        report.add_patch(&diff);
        report.not_checked.extend(
            gap.into_iter().chain(
                unread
                    .iter()
                    .map(|app| format!("{} could not be read", label(app))),
            ),
        );
        if diff.apps.is_empty() && report.not_checked.is_empty() {
            report
                .not_checked
                .push("the checkout has no Argo CD Application, so nothing was checked".into());
        }
        report.not_checked.extend(
            self.inventory
                .read_record()
                .summary()
                .filter(|_| self.has_cluster && !report.applications.is_empty()),
        );
        report.new_policy_findings = self.new_policy_findings(&syncs);
        if self.has_cluster {
            let plan = known_losses(
                &diff.apps,
                &self.inventory,
                &self.ctx.profile,
                self.ctx.now(),
            );
            self.add_losses(&plan, &diff, &syncs, &mut report);
            return Ok((report, plan));
        }
        let mut removed = manifests::removed_data(&syncs);
        removed.extend(manifests::destroyed_storage(&syncs));
        add_results(&removed, &diff, &mut report);
        let lost = removed
            .iter()
            .filter(|it| it.severity == Severity::Critical)
            .map(|it| it.object.clone());
        Ok((report, unchecked_losses(lost)))
    }

    /// Finds what is going to fail.
    pub(crate) async fn findings(&self, diff: &mut RepoDiff) -> (CheckReport, Syncs) {
        let name = &diff.revisions.branch.name;
        let branch = if ["", "HEAD"].contains(&&**name) {
            "the default branch".into()
        } else {
            name.clone()
        };
        let mut report = CheckReport {
            branch,
            offline: !self.has_server(),
            ..CheckReport::default()
        };
        self.apply_build_options(diff, &mut report).await;
        let syncs = self.syncs_of(diff);
        add_results(&self.examine(&syncs).await, diff, &mut report);
        (0..diff.apps.len()).for_each(|at| builds::describe(diff, at, &mut report));
        report.applications = summaries(diff, &syncs);
        (report, syncs)
    }

    fn add_losses(
        &self,
        plan: &OperationPlan,
        diff: &RepoDiff,
        syncs: &Syncs,
        report: &mut CheckReport,
    ) {
        for (object, is_unsaved, message) in plan.describe_losses(&self.inventory) {
            let all = || syncs.removed().chain(syncs.changed());
            let is_near = |other: ObjectRef| {
                [&other.key.namespace, &other.key.name].contains(&&object.key.namespace)
            };
            let cause = all()
                .find(|it| it.object() == object)
                .or_else(|| all().find(|it| is_near(it.object())))
                .or_else(|| all().next());
            let place =
                cause.and_then(|it| locate(diff, it.index, &(it.object(), FieldPath::default())));
            report.add(
                (CheckKind::Data, Severity::critical_if(is_unsaved)),
                object,
                place,
                &message,
            );
        }
    }

    fn new_policy_findings(&self, syncs: &Syncs) -> usize {
        let findings = |side: fn(&AppSync) -> &BTreeMap<ObjectRef, Value>| {
            let changed = syncs
                .all
                .iter()
                .filter(|sync| sync.before != sync.after)
                .flat_map(|sync| side(sync).values());
            let manifests: Vec<_> = changed
                .filter(|it| kind(it) != "CustomResourceDefinition")
                .map(|manifest| ("", manifest))
                .collect();
            if manifests.is_empty() {
                return BTreeSet::new();
            }
            let found = judge_all(".".as_ref(), &manifests, |inventory, extras| {
                judge_with(&self.ctx, inventory, extras, None, self.ctx.now())
            })
            .findings;
            found
                .into_iter()
                .filter(|it| it.suppressed.is_none())
                .map(|it| (it.id, it.object))
                .collect()
        };
        findings(|sync| &sync.after)
            .difference(&findings(|sync| &sync.before))
            .count()
    }
}

pub(super) fn locate(
    diff: &RepoDiff,
    app: usize,
    (object, field): &(ObjectRef, FieldPath),
) -> Option<(String, usize)> {
    diff.locate(app, object, field)
        .or_else(|| diff.locate_app(app, &FieldPath::of(&["spec", "source"])))
}

fn add_results(results: &[ObjectResult], diff: &RepoDiff, report: &mut CheckReport) {
    let mut gaps: BTreeMap<(&str, &str), Vec<String>> = BTreeMap::new();
    for result in results {
        report
            .repairable
            .extend(result.repair.is_some().then(|| result.clone()));
        match &result.outcome {
            Admission::Refused(_) => report.add(
                (result.check, result.severity),
                result.object.clone(),
                locate(diff, result.sync, &result.place),
                &result.message(),
            ),
            Admission::Open(reason) if result.is_gap => gaps
                .entry((result.check.name(), reason))
                .or_default()
                .push(label(&result.object)),
            Admission::Open(_) | Admission::Passed(_) => {}
        }
    }
    report
        .not_checked
        .extend(gaps.into_iter().map(|((check, reason), objects)| {
            redacted(format!(
                "not checked for {} ({check}): {reason}",
                join_truncated(&objects, 3)
            ))
        }));
}

fn summaries(diff: &RepoDiff, syncs: &Syncs) -> Vec<AppSummary> {
    let mut all = BTreeMap::new();
    for it in syncs.changed().chain(syncs.removed()) {
        let app = &diff.apps[it.index];
        let is_known = app.builds.iter().flatten().all(Result::is_ok);
        let summary = all.entry(it.index).or_insert_with(|| AppSummary {
            name: app.name().into(),
            auto_sync: app.auto_prune().is_some(),
            prune: it.sync.prunes,
            complete: it.sync.is_exact && is_known,
            ..AppSummary::default()
        });
        let rolls_out = matches!(kind(it.after), "Deployment" | "StatefulSet" | "DaemonSet")
            && it.before["spec"]["template"] != it.after["spec"]["template"];
        let list = match (it.before, it.after) {
            (_, Value::Null) => &mut summary.removed,
            _ if !is_known => &mut summary.changed,
            (Value::Null, _) => &mut summary.created,
            _ if rolls_out => &mut summary.rolled_out,
            _ => &mut summary.changed,
        };
        list.push(label(&it.object()));
    }
    all.into_values().collect()
}
