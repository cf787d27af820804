//! Finds the kind and the version under which the server takes a manifest, or the reason why it does not.

use super::Checker;
use crate::{
    check::rules::{Changed, CheckKind, ObjectResult, Syncs},
    domain::{
        ApiKind,
        declared::manifest::{group, kind, sync_order},
        edit::{FieldPath, Repair},
        json::{items, text},
    },
    gate::KubeWriter,
    insight::diagnosis::causes,
};

/// The error is the result that stands in for the dry run.
type Served<T> = Result<T, Box<ObjectResult>>;

impl Checker {
    /// Returns the kind to which the dry run of an object is sent.
    pub(super) async fn served_kind(&self, change: Changed<'_>, syncs: &Syncs) -> Served<ApiKind> {
        let crd = syncs.definition_of(change.after);
        if let Some(crd) = crd {
            require_version_in_crd(change, crd)?;
        }
        let discovered = self.inventory.discovered_kinds();
        let known: Vec<ApiKind> = discovered.map(|(kind, _)| kind).collect();
        let found = known
            .iter()
            .find(|known| known.kind == kind(change.after) && known.group == group(change.after));
        if found.is_none() && self.surely_lacks_kind(change) {
            return Err(missing_kind(change, syncs, &known).into());
        }

        let writer = self.writer_for(change).await?;
        let Some(found) = found else {
            return Ok(self.guessed_kind(change));
        };
        // The cluster's CRD is what a dry run uses, and an earlier change to it may never have synced.
        let differs = |crd: Changed<'_>| crd.before["spec"] != crd.after["spec"] || crd.is_behind();
        if crd.is_some_and(differs) {
            return Err(skipped(change, "its CRD changes with it").into());
        }
        let wanted = with_version_of(change, found.clone());
        if wanted.version != found.version && writer.serves(&wanted).await == Some(false) {
            return Err(version_not_in_cluster(change, syncs, found).into());
        }
        Ok(wanted)
    }

    /// Whether discovery has shown that the cluster lacks the kind. A live object's kind is always served.
    fn surely_lacks_kind(&self, change: Changed<'_>) -> bool {
        self.has_server()
            && !change.sync.is_live
            && self
                .inventory
                .lacks_kind(kind(change.after), group(change.after))
    }

    async fn writer_for(&self, change: Changed<'_>) -> Served<&KubeWriter> {
        self.writer().await.map_err(|reason| {
            Box::new(ObjectResult {
                is_gap: self.has_server(),
                ..change.not_checked(CheckKind::DryRun, reason)
            })
        })
    }

    /// Returns the likeliest kind for one that discovery has not covered.
    fn guessed_kind(&self, change: Changed<'_>) -> ApiKind {
        let name = kind(change.after);
        let guessed = self.inventory.api_kind(name).unwrap_or_else(|| ApiKind {
            namespaced: true,
            ..ApiKind::guessed(name, group(change.after))
        });
        with_version_of(change, guessed)
    }
}

/// Returns the whole `apiVersion`, as in `apps/v1`.
fn api_version(change: Changed<'_>) -> &str {
    text(&change.after["apiVersion"])
}

/// Returns the version without its group, as in `v1`.
fn version(change: Changed<'_>) -> &str {
    api_version(change).rsplit('/').next().unwrap_or_default()
}

fn with_version_of(change: Changed<'_>, kind: ApiKind) -> ApiKind {
    ApiKind {
        version: version(change).into(),
        ..kind
    }
}

/// Returns the result for a dry run that would say nothing about the sync.
fn skipped(change: Changed<'_>, reason: &str) -> ObjectResult {
    change.not_checked(CheckKind::DryRun, reason)
}

/// Returns a refusal of one field. It is certain only if the change has written this `apiVersion`.
fn refused(change: Changed<'_>, field: &str, reason: String) -> ObjectResult {
    change
        .refused(CheckKind::DryRun, reason)
        .certain_if(change.before["apiVersion"] != api_version(change))
        .at(FieldPath::of(&[field]))
}

/// Refuses a version that the CRD in Git does not serve.
fn require_version_in_crd(change: Changed<'_>, crd: Changed<'_>) -> Served<()> {
    let served: Vec<&str> = items(&crd.after["spec"]["versions"])
        .iter()
        .filter(|version| version["served"] == true)
        .map(|version| text(&version["name"]))
        .collect();
    let Some(last) = served.last() else {
        return Ok(());
    };
    if served.contains(&version(change)) {
        return Ok(());
    }
    let reason = format!(
        "{} is not served: its CRD has only {}",
        api_version(change),
        served.join(", ")
    );
    let repair = Repair::set(&["apiVersion"], &format!("{}/{last}", group(change.after)));
    let result = refused(change, "apiVersion", reason);
    Err(result
        .causing(causes::API_VERSION_NOT_SERVED, Some(repair))
        .into())
}

/// Refuses a version of a kind that the cluster serves as `found`.
fn version_not_in_cluster(change: Changed<'_>, syncs: &Syncs, found: &ApiKind) -> ObjectResult {
    let served = found.api_version();
    let reason = format!(
        "{} is not served. The cluster has {} in {served}",
        api_version(change),
        found.kind
    );
    let repair = Repair::set(&["apiVersion"], &served);
    refused(change, "apiVersion", reason)
        .causing(causes::API_VERSION_NOT_SERVED, Some(repair))
        .certain_if(change.sync.is_here && !syncs.is_partial)
}

/// Returns the result for a kind that the cluster lacks. The sync fails unless the CRD arrives in time.
fn missing_kind(change: Changed<'_>, syncs: &Syncs, known: &[ApiKind]) -> ObjectResult {
    // Argo CD moves a CRD before the first wave that needs it.
    if syncs.definition_of(change.after).is_some() {
        return skipped(change, "its CRD comes with the change");
    }
    if !change.sync.is_here {
        return skipped(change, "this cluster lacks its kind");
    }
    let subscription = syncs
        .changed()
        .find(|other| kind(other.after) == "Subscription");
    let operator_is_in_other_app = subscription.is_some_and(|other| other.index != change.index);
    let operator_comes_first =
        subscription.is_some_and(|other| sync_order(other.after) <= sync_order(change.after));
    let skips_dry_run = change.has_option("SkipDryRunOnMissingResource");
    if skips_dry_run && (operator_is_in_other_app || operator_comes_first) {
        return skipped(
            change,
            "the sync fails unless an operator of an earlier wave brings its CRD",
        );
    }

    let name = kind(change.after);
    let namesake = known
        .iter()
        .find(|known| known.kind.eq_ignore_ascii_case(name));
    let advice = if let Some(namesake) = namesake
        && subscription.is_none()
    {
        format!(
            "The cluster has {} in {}",
            namesake.kind,
            namesake.api_version()
        )
    } else if skips_dry_run {
        "Install its CRD first".into()
    } else {
        "If an operator brings its CRD, give it a later sync wave and SkipDryRunOnMissingResource=true".into()
    };
    let reason = format!(
        "{name} of {} is not served, so the sync fails. {advice}",
        api_version(change)
    );
    let crd_may_come = skips_dry_run || syncs.is_partial || operator_is_in_other_app;
    refused(change, "kind", reason)
        .causing(causes::MISSING_CRD, after_operator(change, syncs))
        .certain_if(!crd_may_come)
}

/// Puts an object into the wave after the Subscriptions that come with it.
fn after_operator(change: Changed<'_>, syncs: &Syncs) -> Option<Repair> {
    let operators = syncs
        .changed()
        .filter(|other| other.index == change.index && kind(other.after) == "Subscription");
    let (_, own_wave) = sync_order(change.after);
    let wave = operators
        .map(|other| sync_order(other.after))
        .map(|(_, wave)| wave + 1)
        .max()?
        .max(own_wave);
    Some(
        Repair::wave(wave)
            .and(Repair::sync_options(
                change.after,
                "SkipDryRunOnMissingResource=true",
            ))
            .noting(
                "The sync succeeds only if the operator brings this CRD, which was not checked.",
            ),
    )
}
