//! Adds the server-side dry run to the checks of a patch.

use serde_json::Value;

use super::Checker;
use crate::{
    domain::{ApiKind, AppVia, Kind, edit::Proposal},
    gitops::PatchCheck,
    insight::admission::Admission,
    inventory::Inventory,
    redbutton::{FixDryRun, ManifestChange, git::PreparedFix},
    runtime::fix::FixError,
};

impl Checker<'_> {
    /// Dry-runs a fix against the `live` object and records the result in its patch.
    ///
    /// # Errors
    /// The server would reject the fix.
    pub(super) async fn dry_run(
        &self,
        live: &Value,
        fix: &mut PreparedFix,
    ) -> Result<(), FixError> {
        let (ran, detail) = match self.ask_server(live, &fix.proposal).await {
            FixDryRun::Rejected(message) => return Err(FixError::Rejected(message)),
            FixDryRun::Accepted => (true, "the API server accepts the change".into()),
            FixDryRun::NotRun(reason) => (false, reason),
            FixDryRun::Immutable => {
                fix.patch.notes.extend(recreation_note(&fix.proposal));
                (
                    false,
                    "an immutable field cannot be changed in place".into(),
                )
            }
        };
        fix.patch.checks.push(PatchCheck {
            name: "server-side dry run".into(),
            ran,
            detail,
        });
        Ok(())
    }

    async fn ask_server(&self, live: &Value, proposal: &Proposal) -> FixDryRun {
        let inventory = self.inventory;
        let writer = match &self.writer {
            Ok(writer) => writer,
            Err(reason) => return FixDryRun::NotRun(reason.clone()),
        };
        if self.is_in_another_cluster(live, proposal).await {
            return FixDryRun::NotRun("the Application was not found in this cluster".into());
        }
        let edited = match proposal.applied_to(live) {
            Ok(edited) => edited,
            Err(err) => {
                return FixDryRun::NotRun(format!(
                    "the edit does not apply to the live object: {err}"
                ));
            }
        };
        let mut changes = Vec::new();
        if let Some(mut new) = proposal.new_manifest.clone() {
            let namespace = &live["metadata"]["namespace"];
            if let Some(metadata) = new["metadata"]
                .as_object_mut()
                .filter(|_| namespace.is_string())
            {
                metadata.entry("namespace").or_insert(namespace.clone());
            }
            changes.push(change(inventory, None, new));
        }
        if !proposal.edits.is_empty() {
            changes.push(change(inventory, Some(live.clone()), edited));
        }
        let mut worst = FixDryRun::Accepted;
        for change in &changes {
            worst = worst.max(writer.dry_run_fix(change).await);
        }
        worst
    }

    /// Dry-runs the creation of an object as it is after a change and, if that is rejected, before it.
    pub(super) async fn dry_run_creation(&self, [before, after]: [&Value; 2]) -> Admission {
        match self.create(after).await {
            FixDryRun::Accepted | FixDryRun::Immutable => {
                Admission::Passed("the API server accepts it".into())
            }
            FixDryRun::NotRun(reason) => Admission::Open(reason),
            FixDryRun::Rejected(reason)
                if !before.is_null()
                    && matches!(self.create(before).await, FixDryRun::Rejected(_)) =>
            {
                Admission::failed_before(&reason)
            }
            FixDryRun::Rejected(reason) => Admission::Refused(reason),
        }
    }

    async fn create(&self, object: &Value) -> FixDryRun {
        let verdict = match &self.writer {
            Ok(writer) => {
                writer
                    .dry_run_fix(&change(self.inventory, None, object.clone()))
                    .await
            }
            Err(reason) => FixDryRun::NotRun(reason.clone()),
        };
        match verdict {
            // These come after all other checks, and only say that there is no room for one more.
            FixDryRun::Rejected(reason)
                if reason.contains("exceeded quota") || reason.ends_with("already exists") =>
            {
                FixDryRun::Accepted
            }
            verdict => verdict,
        }
    }

    /// Whether the object is an Application that only an Argo CD API has.
    async fn is_in_another_cluster(&self, live: &Value, proposal: &Proposal) -> bool {
        let app = self.inventory.apps.get(&proposal.object.key);
        let is_from_api =
            app.is_some_and(|app| app.via == AppVia::Api && app.reference() == proposal.object);
        let Some(reader) = self.fixer.reader.as_ref().filter(|_| is_from_api) else {
            return false;
        };
        let uid = reader.uid(&proposal.object).await.ok().flatten();
        uid.as_deref() != live["metadata"]["uid"].as_str()
    }
}

/// Explains what an immutable field means for the sync, unless the proposal does.
fn recreation_note(proposal: &Proposal) -> Option<String> {
    if proposal.notes.iter().any(|note| note.contains("immutable")) {
        return None;
    }
    let warning = match Kind::parse(&proposal.object.kind) {
        Some(Kind::Claim) => " Deleting a bound PVC can delete its data: back it up first.",
        _ => "",
    };
    Some(format!(
        "The field is immutable, so the sync fails until {} is deleted and recreated.{warning}",
        proposal.object.short()
    ))
}

/// Describes a change, with the API path of the manifest's own `apiVersion`.
fn change(inventory: &Inventory, before: Option<Value>, after: Value) -> ManifestChange {
    let (name, api_version) = (after["kind"].as_str(), after["apiVersion"].as_str());
    let (name, api_version) = (name.unwrap_or_default(), api_version.unwrap_or_default());
    let (group, version) = api_version.split_once('/').unwrap_or(("", api_version));
    let mut kinds = inventory.discovered_kinds().map(|(kind, _)| kind);
    let discovered = kinds.find(|kind| kind.kind == name && kind.group == group);
    let kind = discovered.unwrap_or_else(|| ApiKind {
        namespaced: true,
        ..ApiKind::guessed(name, group)
    });
    ManifestChange {
        kind: ApiKind {
            version: version.into(),
            ..kind
        },
        before,
        after,
    }
}
