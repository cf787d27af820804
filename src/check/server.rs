//! Gives a changed object a dry run, in the way that Argo CD will apply it.

use super::Checker;
use crate::{
    check::rules::{
        Changed, CheckKind, ObjectResult, Syncs, defaults, manifests, no_effect, validation,
    },
    context::backends::kube_settings,
    domain::{
        AppVia, ObjectRef,
        declared::manifest::{hook, kind, namespace},
        distinct,
        edit::{FieldPath, Repair},
        fate::{Fate, LeftBecause},
        json::name,
    },
    gate::{ApplyDryRun, ApplyMethod, KubeWriter, ManifestChange},
    insight::{admission::Admission, diagnosis::causes, volumes::guard::refusal::Refusal},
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
                    KubeWriter::connect(&settings, &self.ctx.logins)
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
    pub(super) async fn send(&self, request: &ManifestChange) -> ApplyDryRun {
        match self.writer().await {
            Ok(writer) => match writer.dry_run_apply(request).await {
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

    pub(super) async fn dry_run(&self, change: Changed<'_>, syncs: &Syncs) -> Vec<ObjectResult> {
        let mut results = match self.request(change, syncs).await {
            Ok(request) => self.judge(change, request).await,
            Err(result) => vec![*result],
        };
        if results
            .iter()
            .all(|result| matches!(result.outcome, Admission::Open(_)))
        {
            let found = manifests::without_server(change, &self.inventory).into_iter();
            results.extend(found.chain(validation::without_server(change, syncs)));
            if !self.has_server() && !results.iter().any(ObjectResult::is_refusal) {
                let passed = Admission::Passed("it fits its type, as far as that is known".into());
                results.push(change.result(CheckKind::Validation, passed));
            }
        }
        results
    }

    /// Returns the request for an object, or else the result that stands in for it.
    async fn request(
        &self,
        change: Changed<'_>,
        syncs: &Syncs,
    ) -> Result<ManifestChange, Box<ObjectResult>> {
        if let Some(result) = self.missing_namespace(change, syncs) {
            return Err(result.into());
        }
        let kind = self.served_kind(change, syncs).await?;
        if change.sync.is_live && self.is_in_another_cluster(change).await {
            return Err(change
                .not_checked(
                    CheckKind::DryRun,
                    "the Application was not found in this cluster",
                )
                .into());
        }
        let mut before = change.before.clone();
        let mut after = change.after.clone();
        // Validation is the same in any namespace, but needs one that exists.
        let is_moved = !change.sync.is_here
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
            || change.is_recreated()
            || change.fate() == Fate::Left(LeftBecause::Unchanged)
            || syncs.is_deleted_by_other(change)
            || !hook(&after).is_empty()
            || change.sync.is_live && before.is_null()
            || !change.sync.is_live && before["roleRef"] != after["roleRef"]
        {
            ApplyMethod::Create
        } else if change.sync.is_live {
            ApplyMethod::Edit
        } else if change.has_option("Replace") {
            ApplyMethod::Replace
        } else if change.has_option("ServerSideApply") {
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

    fn missing_namespace(&self, change: Changed<'_>, syncs: &Syncs) -> Option<ObjectResult> {
        let own = namespace(change.after);
        let is_namespaced = self
            .inventory
            .api_kind(&change.object().kind)
            .is_some_and(|kind| kind.namespaced);
        if !change.sync.is_here
            || change.sync.is_live
            || !change.before.is_null()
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
        let mut usual: Vec<&str> = Vec::new();
        if kind(change.after) == "Application" {
            let siblings = self.inventory.apps.iter();
            usual.extend(distinct(siblings.map(|app| app.namespace_there())));
        }
        if !usual.is_empty() {
            reason += &format!(". The other Applications are in {}", usual.join(" and "));
        }
        let repair = (usual.len() == 1).then(|| Repair::set(&["metadata", "namespace"], usual[0]));
        Some(
            change
                .refused(CheckKind::DryRun, reason)
                .certain_if(!syncs.is_partial && self.has_server())
                .at(FieldPath::of(&["metadata", "namespace"]))
                .causing(causes::NAMESPACE_MISSING, repair),
        )
    }

    /// Whether the object is an Application that only an Argo CD API has.
    async fn is_in_another_cluster(&self, change: Changed<'_>) -> bool {
        let is_from_api = self
            .inventory
            .apps
            .iter()
            .any(|app| app.via == AppVia::Api && app.meta.name() == name(change.after));
        if !is_from_api || kind(change.after) != "Application" {
            return false;
        }
        let Some(reader) = &self.reader else {
            return false;
        };
        reader.uid(&change.object()).await.ok().flatten().as_deref()
            != change.after["metadata"]["uid"].as_str()
    }

    async fn judge(&self, change: Changed<'_>, mut request: ManifestChange) -> Vec<ObjectResult> {
        let mut results = Vec::new();
        let mut verdict = self.send(&request).await;
        if let ApplyDryRun::UnknownFields(fields) = &verdict {
            results.extend(self.dropped_fields(change, fields).await);
            request.is_strict = false;
            verdict = self.send(&request).await;
        }
        let result = match verdict {
            ApplyDryRun::Accepted(stored) => {
                // An unknown field has been named already.
                if results.is_empty() {
                    results.extend(no_effect::not_stored(change, &stored));
                }
                results.extend(defaults::filled_in(change, &stored));
                change.result(
                    CheckKind::DryRun,
                    Admission::Passed("the API server accepts the change".into()),
                )
            }
            ApplyDryRun::NotRun(reason) | ApplyDryRun::NoResponse(reason) => {
                change.not_checked(CheckKind::DryRun, reason)
            }
            ApplyDryRun::Immutable => manifests::immutable(change, &self.inventory),
            ApplyDryRun::UnknownFields(fields) => change.refused(
                CheckKind::DryRun,
                format!("admission refuses the unknown field {}", fields.join(", ")),
            ),
            ApplyDryRun::Rejected(reason) => {
                let unchanged = ManifestChange {
                    after: request.before.clone(),
                    ..request.clone()
                };
                if let Some(refusal) = Refusal::find(&reason) {
                    refused_by_guard(change, &refusal)
                } else if !change.before.is_null()
                    && !change.sync.is_live
                    && self.send(&unchanged).await == ApplyDryRun::Rejected(reason.clone())
                {
                    change.not_checked(
                        CheckKind::DryRun,
                        format!(
                            "it is refused with and without the change: {}",
                            shortened(&reason)
                        ),
                    )
                } else {
                    // A webhook or a quota may judge otherwise in the real namespace, or after the rest of the change.
                    let is_in_place = namespace(&request.after) == namespace(change.after)
                        && !reason.contains("not found");
                    let prefix = if change.sync.is_live {
                        ""
                    } else {
                        "the API server refuses it: "
                    };
                    let is_invalid = !["denied", "forbidden"]
                        .iter()
                        .any(|word| reason.contains(word));
                    change
                        .refused(CheckKind::DryRun, format!("{prefix}{}", shortened(&reason)))
                        .certain_if(is_in_place || is_invalid || change.sync.is_live)
                }
            }
        };
        results.push(self.with_undeclared_field(change, result).await);
        results
    }
}

/// Explains a dry run that the guard has refused. A deletion only waits, while a PV never loses Retain.
fn refused_by_guard(change: Changed<'_>, refusal: &Refusal) -> ObjectResult {
    let waiting = |what: String, argument: String| {
        let reason = format!(
            "the guard refuses to delete {what} while a PV lacks Retain, so the sync waits until you run `redbutton volumes keep{argument}`"
        );
        change.refused(CheckKind::DryRun, reason).warning()
    };
    match refusal {
        Refusal::Pvc(pvc) => waiting(format!("PVC {pvc}"), format!(" {pvc}")),
        Refusal::Namespace(name) => waiting(format!("namespace {name}"), String::new()),
        Refusal::Retain { pv } => {
            let reason = format!(
                "the guard refuses to take Retain from it. Set Retain in its manifest. To delete its data, delete its PVC and run `redbutton volumes free {pv}`"
            );
            let policy = FieldPath::of(&["spec", "persistentVolumeReclaimPolicy"]);
            change.refused(CheckKind::DryRun, reason).at(policy)
        }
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
