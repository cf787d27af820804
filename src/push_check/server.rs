//! Gives a changed object a dry run, in the way that Argo CD will apply it.

use super::Checker;
use crate::{
    domain::{
        AppVia, ObjectRef,
        declared::manifest::{group, hook, ignores_differences, kind, namespace},
        distinct,
        edit::FieldPath,
        fate::{Fate, LeftBecause},
        json::name,
    },
    insight::{
        admission::Admission,
        diagnosis::causes,
        push::{Changed, CheckKind, ObjectResult, Repair, Syncs, defaults, manifests},
    },
    redbutton::{ApplyDryRun, ApplyMethod, KubeWriter, ManifestChange},
    runtime::snapshot::kube_settings,
    sources::kube::KubeSettings,
};

const MAX_MESSAGE: usize = 400;

impl Checker {
    pub(super) async fn writer(&self) -> Result<&KubeWriter, String> {
        if let Some(reason) = self.silence.get() {
            return Err(reason.clone());
        }
        let connect = || async {
            let context = &*self.inventory.identity.context;
            // The server authorizes and audits a dry run as a write.
            match self.ctx.read_only(context) {
                Some(reason) => Err(reason.to_string()),
                None if !self.has_server() => Err("there is no cluster".into()),
                None => {
                    // The kubeconfig's current context may have changed since the cluster was read.
                    let settings = KubeSettings {
                        context: Some(context.into()),
                        ..kube_settings(&self.ctx)
                    };
                    KubeWriter::connect_with(&settings, self.ctx.logins())
                        .await
                        .map_err(|err| err.to_string())
                }
            }
        };
        self.writer
            .get_or_init(connect)
            .await
            .as_ref()
            .map_err(String::clone)
    }

    /// After one request without a response, no other waits for its time limit.
    pub(super) async fn send(&self, change: &ManifestChange) -> ApplyDryRun {
        match self.writer().await {
            Ok(writer) => match writer.dry_run_apply(change).await {
                ApplyDryRun::NoResponse(reason) => {
                    ApplyDryRun::NotRun(self.silence.get_or_init(|| reason).clone())
                }
                verdict => verdict,
            },
            Err(reason) => ApplyDryRun::NotRun(reason),
        }
    }

    pub(super) fn lacks_namespace(&self, name: &str) -> bool {
        !name.is_empty()
            && !self.inventory.namespaces.is_empty()
            && self
                .inventory
                .exists(&ObjectRef::new("Namespace", "", name))
                .is_absent()
    }

    pub(super) async fn dry_run(&self, it: Changed<'_>, syncs: &Syncs) -> Vec<ObjectResult> {
        let mut results = match self.request(it, syncs).await {
            Ok(change) => self.judge(it, change).await,
            Err(result) => vec![*result],
        };
        if results
            .iter()
            .all(|result| matches!(result.outcome, Admission::Open(_)))
        {
            results.extend(manifests::without_server(it));
        }
        results
    }

    /// Returns the request for an object, or else the result that stands in for it.
    async fn request(
        &self,
        it: Changed<'_>,
        syncs: &Syncs,
    ) -> Result<ManifestChange, Box<ObjectResult>> {
        if let Some(result) = self.missing_namespace(it, syncs) {
            return Err(result.into());
        }
        let kind = self.served_kind(it, syncs).await?;
        if it.sync.is_live && self.is_in_another_cluster(it).await {
            return Err(it
                .not_checked(
                    CheckKind::DryRun,
                    "the Application was not found in this cluster",
                )
                .into());
        }
        let mut before = it.before.clone();
        let mut after = it.after.clone();
        // Validation is the same in any namespace, but needs one that exists.
        let is_moved = !it.sync.is_here
            || kind.namespaced
                && (namespace(&after).is_empty() || self.lacks_namespace(namespace(&after)));
        for version in [&mut before, &mut after]
            .into_iter()
            .filter(|version| is_moved && version.is_object())
        {
            version["metadata"]["namespace"] = "default".into();
        }
        // Immutable fields matter only for an update in place, so any other object is tried as a new one.
        // Argo CD recreates a binding whose role has changed.
        let method = if is_moved
            || it.is_recreated()
            || it.fate() == Fate::Left(LeftBecause::Unchanged)
            || syncs.is_deleted_by_other(it)
            || !hook(&after).is_empty()
            || it.sync.is_live && before.is_null()
            || !it.sync.is_live && before["roleRef"] != after["roleRef"]
        {
            ApplyMethod::Create
        } else if it.sync.is_live {
            ApplyMethod::Edit
        } else if it.has_option("Replace") {
            ApplyMethod::Replace
        } else if it.has_option("ServerSideApply") {
            ApplyMethod::ServerSide
        } else {
            ApplyMethod::ClientSide
        };
        Ok(ManifestChange {
            kind,
            before,
            after,
            method,
            is_strict: true,
        })
    }

    fn missing_namespace(&self, it: Changed<'_>, syncs: &Syncs) -> Option<ObjectResult> {
        let own = namespace(it.after);
        let is_namespaced = self
            .inventory
            .api_kind(&it.object().kind)
            .is_some_and(|kind| kind.namespaced);
        if !it.sync.is_here
            || it.sync.is_live
            || !it.before.is_null()
            || !is_namespaced
            || !self.lacks_namespace(own)
            || syncs.creates_namespace(own)
        {
            return None;
        }
        let mut reason = match syncs.find(&ObjectRef::new("Namespace", "", own)) {
            // Argo CD creates a Namespace before the first wave that needs it.
            Some(_) => return None,
            None => format!("its namespace {own} does not exist, and nothing creates it"),
        };
        let siblings = self
            .inventory
            .apps
            .iter()
            .filter(|_| kind(it.after) == "Application");
        let usual: Vec<&str> = distinct(siblings.map(|app| app.namespace_there())).collect();
        if !usual.is_empty() {
            reason += &format!(". The other Applications are in {}", usual.join(" and "));
        }
        let repair = (usual.len() == 1).then(|| Repair::set(&["metadata", "namespace"], usual[0]));
        Some(
            it.refused(CheckKind::DryRun, reason)
                .certain_if(!syncs.is_partial && self.has_server())
                .at(FieldPath::of(&["metadata", "namespace"]))
                .causing(causes::NAMESPACE_MISSING, repair),
        )
    }

    /// Whether the object is an Application that only an Argo CD API has.
    async fn is_in_another_cluster(&self, it: Changed<'_>) -> bool {
        let is_from_api = self
            .inventory
            .apps
            .iter()
            .any(|app| app.via == AppVia::Api && app.meta.name() == name(it.after));
        let Some(reader) = self
            .reader
            .as_ref()
            .filter(|_| is_from_api && kind(it.after) == "Application")
        else {
            return false;
        };
        reader.uid(&it.object()).await.ok().flatten().as_deref()
            != it.after["metadata"]["uid"].as_str()
    }

    async fn judge(&self, it: Changed<'_>, mut change: ManifestChange) -> Vec<ObjectResult> {
        let (mut results, mut verdict) = (Vec::new(), self.send(&change).await);
        if let ApplyDryRun::UnknownFields(fields) = &verdict {
            results.extend(self.dropped_fields(it, fields).await);
            change.is_strict = false;
            verdict = self.send(&change).await;
        }
        // Argo CD then sends the live values of the ignored fields.
        let is_as_sent = !(it.has_option("RespectIgnoreDifferences")
            && ignores_differences(&it.sync.app, it.after));
        let result = match verdict {
            ApplyDryRun::Accepted(stored) => {
                if let Some(found) = defaults::filled_in(it, &stored)
                    && !self.ignores_everywhere(it).await
                {
                    results.push(found);
                }
                it.result(
                    CheckKind::DryRun,
                    Admission::Passed("the API server accepts the change".into()),
                )
            }
            ApplyDryRun::NotRun(reason) | ApplyDryRun::NoResponse(reason) => {
                it.not_checked(CheckKind::DryRun, reason)
            }
            ApplyDryRun::Immutable => manifests::immutable(it, manifests::changed_immutable(it)),
            ApplyDryRun::UnknownFields(fields) => it.refused(
                CheckKind::DryRun,
                format!("admission refuses the unknown field {}", fields.join(", ")),
            ),
            ApplyDryRun::Rejected(reason) => {
                let unchanged = ManifestChange {
                    after: change.before.clone(),
                    ..change.clone()
                };
                if !it.before.is_null()
                    && !it.sync.is_live
                    && self.send(&unchanged).await == ApplyDryRun::Rejected(reason.clone())
                {
                    it.not_checked(
                        CheckKind::DryRun,
                        format!(
                            "it is refused with and without the change: {}",
                            shortened(&reason)
                        ),
                    )
                } else {
                    // A webhook or a quota may judge otherwise in the real namespace, or after the rest of the change.
                    let is_in_place = namespace(&change.after) == namespace(it.after)
                        && !reason.contains("not found");
                    let prefix = if it.sync.is_live {
                        ""
                    } else {
                        "the API server refuses it: "
                    };
                    let is_invalid = !["denied", "forbidden"]
                        .iter()
                        .any(|word| reason.contains(word));
                    it.refused(CheckKind::DryRun, format!("{prefix}{}", shortened(&reason)))
                        .certain_if(is_in_place || is_invalid || it.sync.is_live)
                }
            }
        };
        results.push(
            self.with_undeclared_field(it, result)
                .await
                .certain_if(is_as_sent),
        );
        results
    }

    /// Whether Argo CD's own settings ignore differences in the kind of an object.
    async fn ignores_everywhere(&self, it: Changed<'_>) -> bool {
        let settings = self
            .argocd_settings(&it.sync.app, "argocd-cm")
            .await
            .unwrap_or_default();
        let parameters = self
            .argocd_settings(&it.sync.app, "argocd-cmd-params-cm")
            .await
            .unwrap_or_default();
        settings[format!(
            "resource.customizations.ignoreDifferences.{}_{}",
            group(it.after),
            kind(it.after)
        )]
        .is_string()
            || parameters["controller.diff.server.side"] == "true"
    }
}

/// Leaves out the name of the object, with which the server begins.
pub(super) fn shortened(message: &str) -> String {
    let rest = ["\" is invalid: ", "\" is forbidden: "]
        .into_iter()
        .find_map(|end| message.split_once(end));
    crate::text::fit_middle(
        &rest.map_or(message, |(_, rest)| rest).replace('\n', " "),
        MAX_MESSAGE,
    )
}
