//! Runs the whole check of a push, and gives each result its file and line.

use std::collections::{BTreeMap, BTreeSet};

use futures::FutureExt;
use jiff::tz::TimeZone;
use serde_json::Value;

use super::{
    CheckError, Checker, account,
    argocd::tools,
    builds, offline,
    repairs::quote_as_written,
    report::{CheckReport, Gap},
    seals, summary,
};
use crate::{
    check::rules::{
        Changed, CheckKind, ObjectResult, Severity, Syncs, losses, returning_pvc, types,
    },
    domain::{
        Kind, ObjectRef,
        declared::manifest::{kind, object_of},
        edit::FieldPath,
        fate::{AppSync, Fate, Recreation},
        join_truncated, label,
    },
    gate::{OperationPlan, git::PushLosses},
    gitops::{
        Checkout,
        comparison::{AppScope, Presence, RepoDiff, Revisions},
        same_repository,
    },
    insight::admission::Admission,
    snapshot::{manifests::judge_all, policy::judge_with},
};

impl Checker {
    /// Checks a change. Also returns the plan of the data that it is known to delete.
    pub(crate) async fn report(
        mut self,
        mut revisions: Revisions,
    ) -> Result<(CheckReport, OperationPlan), CheckError> {
        let leaks = self.leaks(&revisions).await?;
        let alias = self.add_aliases(&mut revisions);
        if self.has_cluster
            && let Some(reason) = self.why_not_deployed(&revisions)
        {
            self = Self {
                asks_registries: self.asks_registries,
                cluster_gap: Some(format!("{reason}, so only the offline checks ran")),
                ..Self::new(&self.ctx, self.checkouts.clone(), None, None)
            };
        }
        let scope = if self.has_cluster {
            AppScope::Cluster
        } else {
            self.recall_installations(&revisions);
            AppScope::Checkout
        };
        let (mut diff, unread) = self.compare(revisions, scope).await?;
        let (mut report, syncs) = self.findings(&mut diff).await;
        report.add_patch(&diff);
        report.add_leaks(&leaks);
        report.new_policy_findings = self.new_policy_findings(&syncs);
        report.assumed_repository = alias;
        report
            .not_checked
            .splice(0..0, self.cluster_gap.clone().map(Gap::general));
        for app in &unread {
            report.add_gap(format!("{} could not be read", label(app)));
        }
        if diff
            .apps
            .iter()
            .all(|app| app.presence == Presence::Directory)
        {
            report.add_gap("the checkout has no Argo CD Application".into());
        }
        let plan = if self.has_cluster {
            let mut gaps = Vec::from_iter(self.inventory.why_incomplete(Kind::App.as_str(), None));
            if !report.applications.is_empty() {
                gaps.extend(self.inventory.read_record().summary());
            }
            report
                .not_checked
                .extend(gaps.into_iter().map(Gap::general));
            self.add_returning_pvcs(&diff, &syncs, &mut report);
            self.add_losses(&diff, &syncs, &mut report)
        } else {
            self.add_offline_losses(&diff, &syncs, &mut report)
        };
        account::close(&mut report, &diff, &syncs);
        report.lacks_cluster = self.cluster_gap.is_some();
        report.guard_held = self.last_guard.is_some();
        report.could_reach_unchecked_pvcs =
            (report.offline || !report.not_checked.is_empty() || !report.suppressed.is_empty())
                && offline::could_reach_pvcs(&diff, &syncs);
        Ok((report, plan))
    }

    /// Warns of the PVCs that come back without their data. A fix has its own note for that.
    pub(super) fn add_returning_pvcs(
        &self,
        diff: &RepoDiff,
        syncs: &Syncs,
        report: &mut CheckReport,
    ) {
        let warnings = returning_pvc::examine(syncs, &self.inventory);
        add_results(&warnings, diff, report);
    }

    /// Returns why the cluster that was read says nothing about the checkout.
    fn why_not_deployed(&self, revisions: &Revisions) -> Option<String> {
        let remotes = Checkout::at(&revisions.root).remotes().unwrap_or_default();
        let mut sources = self.inventory.apps.iter().flat_map(|app| &app.sources);
        if sources.any(|source| {
            revisions.branch.is_in(&source.repo)
                || remotes
                    .iter()
                    .any(|(_, url)| same_repository(url, &source.repo))
        }) {
            return None;
        }
        Some(match self.inventory.read_failure(Kind::App.as_str()) {
            Some(reason) => format!("the Applications were not read ({reason})"),
            None => format!(
                "no Application in context {} reads this repository",
                self.inventory.identity.context
            ),
        })
    }

    /// Finds what is going to fail.
    pub(crate) async fn findings(&self, diff: &mut RepoDiff) -> (CheckReport, Syncs) {
        let name = &diff.revisions.branch.name;
        let branch = if ["", "HEAD"].contains(&&**name) {
            "the default branch".into()
        } else {
            name.clone()
        };
        let today = self.ctx.now().to_zoned_datetime(TimeZone::UTC).date();
        let mut report = CheckReport {
            branch,
            destination: diff.destination.clone(),
            offline: !self.has_server(),
            suppressions: self
                .ctx
                .config
                .check
                .suppress
                .iter()
                .filter(|one| today <= one.until.0)
                .cloned()
                .collect(),
            ..CheckReport::default()
        };
        self.apply_build_options(diff, &mut report).await;
        let syncs = self.syncs_of(diff).await;
        let mut results = self.examine(&syncs).await;
        self.add_remaining(&mut results, diff, &syncs).boxed().await;
        results.extend(account::unjudged(&results, &syncs));
        results.extend(self.examine_applications(diff, &syncs).boxed().await);
        quote_as_written(&mut results, diff);
        results.extend(seals::examine(diff, &syncs, &self.inventory));
        results.extend(losses::held_back(&syncs));
        add_results(&results, diff, &mut report);
        (0..diff.apps.len()).for_each(|at| builds::describe(diff, at, &mut report));
        tools::compare_versions(diff, &syncs, &mut report);
        report.untyped = syncs
            .changed()
            .filter(|change| !types::has_type(change.after))
            .count();
        report.applications = summary::summaries(diff, &syncs);
        (report, syncs)
    }

    /// Adds the data that the cluster loses, or may. Returns the plan for the gate.
    fn add_losses(
        &self,
        diff: &RepoDiff,
        syncs: &Syncs,
        report: &mut CheckReport,
    ) -> OperationPlan {
        let apps: Vec<_> = diff.apps.iter().zip(&syncs.all).collect();
        let PushLosses {
            known,
            at_risk,
            plan,
        } = PushLosses::plan(&apps, &self.inventory, &self.ctx.profile, self.ctx.now());
        let at_risk = at_risk.iter().map(|(app, pvcs)| {
            let names: Vec<String> = pvcs.iter().map(|pvc| format!("PVC {pvc}")).collect();
            Gap::general(format!(
                "Argo CD may delete {} of {app}, which is neither kept nor backed up",
                names.join(", ")
            ))
        });
        report.not_checked.splice(0..0, at_risk);
        for (object, is_unsaved, mut message) in known {
            let all = || {
                syncs
                    .objects()
                    .filter(|object| object.fate().may_delete())
                    .chain(syncs.changed())
            };
            let is_near = |other: ObjectRef| {
                [&other.key.namespace, &other.key.name].contains(&&object.key.namespace)
            };
            let cause = all()
                .find(|changed| changed.object() == object)
                .or_else(|| all().find(|changed| is_near(changed.object())))
                .or_else(|| all().next());
            let fate = cause
                .filter(|cause| cause.object() == object)
                .map(Changed::fate);
            if fate == Some(Fate::Unknown) && object.kind == Kind::Claim.as_str() {
                report.add_gap(format!("Argo CD may delete PVC {}", object.key));
                continue;
            }
            if fate == Some(Fate::Recreated(Recreation::Replaced)) {
                message.push_str(". With the options Force and Replace, each sync deletes it");
            }
            let place = cause.and_then(|cause| {
                locate(diff, cause.index, &(cause.object(), FieldPath::default()))
            });
            report.add(
                (CheckKind::Data, Severity::critical_if(is_unsaved)),
                object,
                place,
                &message,
            );
        }
        plan
    }

    fn new_policy_findings(&self, syncs: &Syncs) -> usize {
        let findings = |side: fn(&AppSync) -> &BTreeMap<ObjectRef, Value>| {
            let changed = syncs
                .all
                .iter()
                .filter(|sync| sync.before != sync.after)
                .flat_map(|sync| side(sync).values());
            let manifests: Vec<_> = changed
                .filter(|manifest| kind(manifest) != "CustomResourceDefinition")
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
                .filter(|finding| finding.suppressed.is_none())
                .map(|finding| (finding.id, finding.object))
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
    let is_app = diff
        .apps
        .get(app)
        .is_some_and(|app| object_of(app.manifest()) == *object);
    diff.locate(app, object, field)
        .or_else(|| is_app.then(|| diff.locate_app(app, field))?)
        .or_else(|| diff.locate_app(app, &FieldPath::of(&["spec", "source"])))
}

pub(super) fn add_results(results: &[ObjectResult], diff: &RepoDiff, report: &mut CheckReport) {
    let mut gaps: BTreeMap<(&str, &str), Vec<&ObjectResult>> = BTreeMap::new();
    for result in results {
        report
            .repairable
            .extend(result.repair.is_some().then(|| result.clone()));
        match &result.outcome {
            Admission::Refused(_) => {
                let mut message = result.message();
                if result.remains {
                    message = format!("{} still fails: {message}", diff.apps[result.sync].name());
                }
                report.still_fails |= result.remains;
                report.add(
                    (result.check, result.severity),
                    result.object.clone(),
                    locate(diff, result.sync, &result.place),
                    &message,
                );
            }
            Admission::Open(reason) if result.is_gap => gaps
                .entry((result.check.name(), reason))
                .or_default()
                .push(result),
            Admission::Open(_) | Admission::Passed(_) => {}
        }
    }
    for ((check, reason), open) in gaps {
        let objects = Vec::from_iter(open.iter().map(|result| label(&result.object)));
        let text = format!(
            "not checked for {} ({check}): {reason}",
            join_truncated(&objects, 3)
        );
        report.add_gap_of(open.iter().map(|result| result.sync), text);
    }
}
