//! Checks that an action deploys what its dialog shows: once before the dialog opens, and again right
//! before the request is sent.
//!
//! Nothing here starts an operation. An application with auto-sync is never refreshed, because that
//! would make Argo CD deploy, and perhaps prune, whatever was pushed since the last comparison.

use std::hash::{DefaultHasher, Hash, Hasher};

use futures::{StreamExt, stream};
use serde_json::Value;

use super::{
    manifests::Rendered,
    operation::AppReader,
    revisions::{Revisions, sources},
};
use crate::{
    domain::{App, AppVia, SyncStatus, join_truncated},
    gate::{
        DryRun, ImpactLevel, ImpactLine, OperationPlan,
        exec::response::Response,
        model::{
            app_preview::{Manifests, Preview},
            app_snapshot::changed_since_shown,
            batch::{self, ObjectImpact},
        },
        operation::{AppOperation, Operation},
    },
    sources::argocd::application,
};

/// The maximum number of applications that are checked concurrently.
const MAX_CONCURRENT: usize = 8;
/// The maximum number of removed manifests that a refusal lists.
const MAX_LISTED: usize = 8;

/// Access to one application, through the API or through Kubernetes.
pub(in crate::gate::exec) trait AppClient: AppReader {
    const VIA: AppVia;

    /// Makes Argo CD compare the application with the newest commit, and returns the refreshed
    /// application.
    fn refresh(&self, app: &Value) -> impl Future<Output = Response> + Send;

    /// Returns the manifests at these revisions, or at the newest ones. `None` without the API.
    fn manifests(&self, at: Option<&Revisions>) -> impl Future<Output = Option<Response>> + Send;

    /// Returns the author and the message of a commit. `None` without the API.
    fn commit(&self, revision: &str) -> impl Future<Output = Option<Response>> + Send;

    /// Runs the checks that only this client can make before the dialog opens. Returns lines for
    /// the dialog.
    fn check_access(
        &self,
        plan: &OperationPlan,
        nth: usize,
    ) -> impl Future<Output = Result<Vec<ImpactLine>, DryRun>> + Send;
}

/// The point at which a check is made.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(in crate::gate::exec) enum CheckStage {
    Opening,
    Sending,
    /// Before sending, after Argo CD has refused to take a revision.
    SendingUnpinned,
}

/// An application that still matches its plan.
pub(in crate::gate::exec) struct Verified {
    pub object: Value,
    /// The revisions that a sync is pinned to.
    pub pin: Option<Revisions>,
    pub was_refreshed: bool,
    /// Whether the compared revision was found to match the newest commit.
    pub is_head: bool,
}

/// Why an action cannot go ahead.
struct Objection {
    result: DryRun,
    /// The latest state, from which the plan can be rebuilt.
    latest: Option<Box<(App, Manifests)>>,
}

impl From<DryRun> for Objection {
    fn from(result: DryRun) -> Self {
        Self {
            result,
            latest: None,
        }
    }
}

/// Checks every application of a plan before its dialog opens, and adds what was found to the plan.
pub(in crate::gate::exec) async fn preflight(
    clients: &[impl AppClient],
    plan: &mut OperationPlan,
) -> Result<(), DryRun> {
    for (command, snapshot) in plan.commands.iter_mut().zip(&mut plan.apps.shown) {
        let pin = std::mem::take(&mut snapshot.standing.preview.pin);
        if let Some(unpinned) = command.strip_suffix(&pin) {
            *command = unpinned.to_owned();
        }
    }
    let checks: Vec<_> = clients
        .iter()
        .enumerate()
        .map(|(nth, client)| check_before_dialog(client, plan, nth))
        .collect();
    let checked: Vec<_> = stream::iter(checks)
        .buffered(MAX_CONCURRENT)
        .collect()
        .await;
    let mut result = Ok(());
    let mut impacts = Vec::new();
    for (nth, check) in checked.into_iter().enumerate() {
        let mut facts = Vec::new();
        match check {
            Ok((verified, permitted)) => {
                facts = permitted;
                facts.extend(guarantees(plan, nth, &verified));
                record(plan, nth, &verified);
            }
            Err(objection) => {
                plan.apps.shown[nth].standing.preview.latest = objection.latest;
                // a refusal blocks the confirmation, so it outranks a missing response
                if !matches!(result, Err(DryRun::Refused(_))) {
                    result = Err(objection.result);
                }
            }
        }
        let name = plan.targets[nth].object.key.to_string();
        impacts.push(ObjectImpact { name, facts });
    }
    plan.impact.extend(batch::merge(&impacts));
    plan.sort();
    result
}

async fn check_before_dialog(
    client: &impl AppClient,
    plan: &OperationPlan,
    nth: usize,
) -> Result<(Verified, Vec<ImpactLine>), Objection> {
    let mut lines = client.check_access(plan, nth).await?;
    let verified = check(client, plan, nth, CheckStage::Opening).await?;
    if !preview(plan, nth).typed.other_manifests {
        lines.extend(super::commits::describe(client, plan.operation, &verified.object).await);
    }
    Ok((verified, lines))
}

/// Checks one application right before the request for it is sent.
pub(in crate::gate::exec) async fn before_sending(
    client: &impl AppClient,
    plan: &OperationPlan,
    nth: usize,
    stage: CheckStage,
) -> Result<Verified, DryRun> {
    let checked = check(client, plan, nth, stage).await;
    checked.map_err(|objection| objection.result)
}

/// Checks every application right before a typed command runs.
pub(in crate::gate::exec) async fn before_running(
    clients: &[impl AppClient],
    plan: &OperationPlan,
) -> Result<(), DryRun> {
    for (nth, client) in clients.iter().enumerate() {
        before_sending(client, plan, nth, CheckStage::Sending).await?;
    }
    Ok(())
}

fn preview(plan: &OperationPlan, nth: usize) -> &Preview {
    &plan.apps.shown[nth].standing.preview
}

async fn check<C: AppClient>(
    client: &C,
    plan: &OperationPlan,
    nth: usize,
    stage: CheckStage,
) -> Result<Verified, Objection> {
    let target = &plan.targets[nth];
    let shown = &plan.apps.shown[nth];
    let preview = preview(plan, nth);
    let mut object = client.read_app().await.into_result()?;
    target.check_identity(&object)?;
    let is_pinned = match plan.operation {
        Operation::App(AppOperation::Sync(_)) => can_pin(plan, preview, &object, C::VIA, stage),
        operation => matches!(operation, Operation::App(AppOperation::Rollback(_))),
    };
    let mut was_refreshed = false;
    if plan.operation.deploys()
        && may_refresh(&object)
        && (stage == CheckStage::Opening || !is_pinned)
    {
        match client.refresh(&object).await {
            // a typed command uses its own login, and the pin makes it safe without a refresh
            Response::Rejected(403, _) if plan.runs_as_typed && is_pinned => {}
            response => (object, was_refreshed) = (response.into_result()?, true),
        }
        target.check_identity(&object)?;
    }
    let unchanged = shown.check(target, &object, C::VIA, plan.operation);
    if !plan.operation.deploys() || (unchanged.is_err() && stage != CheckStage::Opening) {
        unchanged?;
        return Ok(Verified {
            object,
            pin: None,
            was_refreshed,
            is_head: was_refreshed,
        });
    }
    let app = application(&object, C::VIA);
    let compared = if app.sync == SyncStatus::Unknown {
        None
    } else {
        Revisions::compared(&object)
    };
    let syncs_compared = plan.operation.sync_options().is_some() && !preview.typed.other_manifests;
    let mut is_head = was_refreshed;
    if syncs_compared {
        let compared = compared.as_ref().ok_or_else(|| not_compared(&app))?;
        if !is_pinned && !was_refreshed {
            is_head = check_head(client, compared).await?;
        }
    }
    let manifests = read_manifests(client, plan, preview, &object, &app).await;
    let unchanged = unchanged.and_then(|()| {
        if stage != CheckStage::Opening
            && preview.spec.is_some_and(|spec| spec != spec_hash(&object))
        {
            Err(changed_since_shown("its settings"))
        } else if !manifests.has_same_effect(&preview.manifests) {
            Err(changed_since_shown(
                "the resources that its manifests delete",
            ))
        } else {
            Ok(())
        }
    });
    match unchanged {
        Ok(()) => Ok(Verified {
            object,
            pin: if syncs_compared && is_pinned {
                compared
            } else {
                None
            },
            was_refreshed,
            is_head,
        }),
        Err(result) => Err(Objection {
            result,
            latest: Some(Box::new((app, manifests))),
        }),
    }
}

fn has_auto_sync(object: &Value) -> bool {
    let automated = &object["spec"]["syncPolicy"]["automated"];
    automated.is_object() && automated["enabled"] != false
}

/// Whether a refresh changes nothing but the comparison. The source hydrator would push a commit.
fn may_refresh(object: &Value) -> bool {
    !has_auto_sync(object)
        && object["spec"]["sourceHydrator"].is_null()
        && object["operation"].is_null()
}

/// Whether a sync can name its revisions.
fn can_pin(
    plan: &OperationPlan,
    preview: &Preview,
    object: &Value,
    via: AppVia,
    stage: CheckStage,
) -> bool {
    if stage == CheckStage::SendingUnpinned || preview.typed.other_manifests {
        return false;
    }
    if plan.runs_as_typed {
        // the command takes revisions for one application only
        let has_flags = match stage {
            CheckStage::Opening => plan.targets.len() == 1,
            CheckStage::Sending | CheckStage::SendingUnpinned => !preview.pin.is_empty(),
        };
        if !has_flags {
            return false;
        }
    } else if via == AppVia::Kubernetes {
        return true;
    }
    // with auto-sync on, the API takes no other revision than the one in the spec
    !has_auto_sync(object)
        || plan
            .operation
            .sync_options()
            .is_some_and(|options| options.dry_run)
        || Revisions::compared(object).is_some_and(|compared| compared.are_targets_of(object))
}

fn not_compared(app: &App) -> DryRun {
    let cause = app
        .error()
        .map_or("its sync status is Unknown", |error| &error.message);
    DryRun::Refused(format!("Argo CD cannot compare it with Git: {cause}"))
}

/// Refuses if the newest commit's manifests differ from those of the compared commit. Unlike a
/// refresh, this does not trigger auto-sync. Returns whether the check could be made.
async fn check_head(client: &impl AppClient, compared: &Revisions) -> Result<bool, DryRun> {
    // In this order: rendering the head fills the cache, so that a chart with random values is equal
    // to itself if the commit is the same.
    let (Some(head), Some(shown)) = (
        client.manifests(None).await,
        client.manifests(Some(compared)).await,
    ) else {
        return Ok(false);
    };
    let head = Rendered::from_response(&head.into_result()?);
    let shown = Rendered::from_response(&shown.into_result()?);
    if head == shown {
        return Ok(true);
    }
    let removed = match shown.removed_in(&head).as_slice() {
        [] => String::new(),
        removed => format!(" and no longer has {}", join_truncated(removed, MAX_LISTED)),
    };
    Err(DryRun::Refused(format!(
        "Git has changed since revision {}{removed}. Refresh the application, which lets auto-sync deploy that change, or turn auto-sync off first",
        compared.short()
    )))
}

/// Reads the manifests that the action deploys, and returns their hazards.
async fn read_manifests(
    client: &impl AppClient,
    plan: &OperationPlan,
    preview: &Preview,
    object: &Value,
    app: &App,
) -> Manifests {
    let (entry, forced) = match plan.operation {
        Operation::App(AppOperation::Sync(options)) if options.dry_run => return Manifests::Plain,
        Operation::App(AppOperation::Rollback(id)) => match history_entry(object, id) {
            Some(entry) => (entry, false),
            None => return Manifests::Plain,
        },
        // the plan already assumes the worst of these
        _ if preview.typed.other_manifests || app.sync == SyncStatus::Unknown => {
            return Manifests::Plain;
        }
        operation => (
            &object["status"]["sync"],
            operation
                .sync_options()
                .is_some_and(|options| options.force),
        ),
    };
    let Some(revisions) = Revisions::of(entry) else {
        return Manifests::Unknown("Argo CD names no revision".into());
    };
    let is_rollback = matches!(plan.operation, Operation::App(AppOperation::Rollback(_)));
    match client.manifests(Some(&revisions)).await {
        None => Manifests::Plain,
        // the API renders a revision with the current source settings
        Some(_) if is_rollback && !have_same_sources(entry, &object["spec"]) => {
            Manifests::Unknown("that revision was deployed with other source settings".into())
        }
        Some(Response::Ok(response)) => Rendered::from_response(&response).hazards(forced),
        Some(Response::Rejected(_, err) | Response::Unknown(err)) => {
            Manifests::Unknown(format!("the manifests could not be read ({err})"))
        }
    }
}

/// An entry of `status.history`. Argo CD leaves out an id of 0.
pub(in crate::gate::exec) fn history_entry(object: &Value, id: i64) -> Option<&Value> {
    let mut history = object["status"]["history"].as_array()?.iter();
    history.find(|entry| entry["id"].as_i64().unwrap_or(0) == id)
}

fn have_same_sources(entry: &Value, spec: &Value) -> bool {
    let without_revision = |source: &Value| {
        let mut fields = source.as_object().cloned().unwrap_or_default();
        fields.shift_remove("targetRevision");
        fields
    };
    let then = sources(entry).iter().map(without_revision);
    then.eq(sources(spec).iter().map(without_revision))
}

fn spec_hash(object: &Value) -> u64 {
    let mut hasher = DefaultHasher::new();
    object["spec"].hash(&mut hasher);
    hasher.finish()
}

/// Stores the spec hash for the check before sending, and appends the pin to the command.
fn record(plan: &mut OperationPlan, nth: usize, verified: &Verified) {
    let preview = &mut plan.apps.shown[nth].standing.preview;
    preview.spec = Some(spec_hash(&verified.object));
    let flags = verified.pin.as_ref().and_then(Revisions::flags);
    if let Some((command, flags)) = plan.commands.get_mut(nth).zip(flags) {
        command.push_str(&flags);
        preview.pin = flags;
    }
}

/// Lines that say what is guaranteed, and which race remains.
fn guarantees(plan: &OperationPlan, nth: usize, verified: &Verified) -> Vec<ImpactLine> {
    let object = &verified.object;
    let revision =
        Revisions::compared(object).map_or_else(String::new, |revisions| revisions.short());
    let mut facts = Vec::new();
    match (plan.operation, &verified.pin) {
        (Operation::App(AppOperation::Sync(_)), _) if preview(plan, nth).typed.other_manifests => {}
        (Operation::App(AppOperation::Sync(_)), Some(_)) => {
            let text = format!("pinned to revision {revision}: this sync applies no later commit");
            let plural = "are pinned to the revision that was compared";
            facts.push(ImpactLine::detail(text).with_plural(plural));
        }
        (Operation::App(AppOperation::Sync(_)), None) if !verified.is_head => {
            let text = "the newest commit is synced: without Argo CD's API it can be neither pinned nor checked";
            facts.push(ImpactLine::new(ImpactLevel::Caution, text));
        }
        (Operation::App(AppOperation::Sync(_)), None) => {
            let text = format!(
                "revision {revision} cannot be pinned: Git is checked again before sending, but a commit pushed in the moment after that check would be applied"
            );
            let plural = "cannot be pinned to a revision: a commit pushed right after the last check would be applied";
            facts.push(
                ImpactLine::new(ImpactLevel::Caution, text)
                    .with_brief("a commit that is pushed at this very moment would be synced too")
                    .with_plural(plural),
            );
        }
        (Operation::App(AppOperation::AutoSync(true)), _) => {
            let text = format!(
                "revision {revision} is checked again before sending; every later commit is deployed without confirmation"
            );
            let plural = "deploy every later commit without confirmation";
            facts.push(
                ImpactLine::new(ImpactLevel::Caution, text)
                    .with_brief("Argo CD will deploy every later commit without asking")
                    .with_plural(plural),
            );
        }
        _ => {}
    }
    if plan.operation.sync_options().is_some() && !verified.was_refreshed && has_auto_sync(object) {
        let prunes = object["spec"]["syncPolicy"]["automated"]["prune"] == true;
        let acts = if prunes {
            "deploys and prunes"
        } else {
            "deploys"
        };
        let text = format!(
            "not refreshed, because auto-sync is on: it {acts} newer commits by itself, also right after this sync"
        );
        facts.push(
            ImpactLine::new(ImpactLevel::Caution, text).with_brief(format!(
                "auto-sync is on, and {acts} newer commits by itself"
            )),
        );
    }
    if plan
        .operation
        .sync_options()
        .is_some_and(|options| !options.dry_run)
        || matches!(plan.operation, Operation::App(AppOperation::Rollback(_)))
    {
        let text = "whether the cluster accepts each manifest: no dry-run sync is sent";
        facts.push(ImpactLine::new(ImpactLevel::Unknown, text).in_details());
    }
    facts
}
