//! Turns a cause or a policy finding into a checked patch, for `redbutton fix` and the console.

mod application;
mod changed_line;
mod checkout;
mod checks;
mod class;
mod commits;
mod declared;
pub(crate) mod edits;
mod error;
mod files;
mod guard;
mod guests;
mod later;
mod manifests;
mod offer;
mod peak;
mod place;
mod search;

use std::{collections::BTreeMap, path::PathBuf, sync::Arc};

use futures::FutureExt;
use serde_json::Value;
use tokio::task::spawn_blocking;

use crate::{
    check::Checker,
    context::Ctx,
    domain::{
        ObjectRef, Time,
        edit::{FieldPath, FieldValue, Proposal},
    },
    fix::edits::{Assignment, FixInput, NoFix},
    gate::{
        Rules,
        git::{GitGate, PreparedFix},
    },
    gitops::{self, BuildCache, CacheMode, Checkouts, Location, SourceError, Target},
    insight::{
        diagnosis::{Conclusion, Runbooks},
        policy::Finding,
        repair::RepairProgress,
    },
    inventory::Inventory,
    snapshot::manifests::checkouts_of,
    sources::kube::KubeReader,
};

pub(crate) use checkout::{can_store_checkout, store_checkout};
pub(crate) use commits::applications_of;
pub(crate) use error::FixError;
pub(crate) use guests::guest_playbooks;

/// The problem to fix.
#[derive(Clone, Debug, PartialEq)]
pub(crate) enum FixSubject {
    /// A cause, by its index in the diagnosis.
    Cause(Box<Conclusion>, usize),
    Finding(Box<Finding>),
}

impl FixSubject {
    /// Returns the container that the rule behind the cause has named.
    fn container(&self) -> Option<&str> {
        let Self::Cause(diagnosis, index) = self else {
            return None;
        };
        diagnosis
            .grounds_of(diagnosis.causes.get(*index)?)?
            .container()
    }
}

/// Prepares fixes for one cluster or dump. It changes nothing.
#[derive(Clone)]
pub(crate) struct Fixer {
    ctx: Arc<Ctx>,
    checkouts: Arc<Checkouts>,
    /// `None` for a dump.
    reader: Option<KubeReader>,
}

/// The manifests from which the source of an object is found.
struct LiveObject {
    object: ObjectRef,
    manifest: Value,
    /// The Application that manages it, with its manifest.
    application: Option<(ObjectRef, Value)>,
    /// The manifests of the Applications above that one, the nearest first.
    parents: Vec<Value>,
}

impl Fixer {
    /// Creates a fixer that uses the checkout `repo`, or else the configured ones, or else that of
    /// the current directory.
    pub(crate) fn new(ctx: &Ctx, reader: Option<KubeReader>, repo: Option<PathBuf>) -> Self {
        Self {
            ctx: ctx.clone().into(),
            checkouts: Arc::new(Checkouts {
                builds: BuildCache::enabled(),
                ..checkouts_of(ctx, repo)
            }),
            reader,
        }
    }

    /// Sets whether it may pull the Helm charts that the cache lacks.
    pub(crate) fn fetching(mut self, may_fetch: bool) -> Self {
        let mode = if may_fetch {
            CacheMode::Fetch
        } else {
            CacheMode::Cached
        };
        Arc::make_mut(&mut self.checkouts).charts.mode = mode;
        self
    }

    /// Proposes the fix for a problem. See [`edits::in_order`].
    pub(crate) async fn propose(
        &self,
        inventory: &Inventory,
        runbooks: &Runbooks,
        subject: &FixSubject,
        now: Time,
    ) -> Result<Proposal, FixError> {
        let edits = self
            .propose_edits(inventory, runbooks, subject, now)
            .boxed();
        let FixSubject::Cause(diagnosis, index) = subject else {
            return edits.await;
        };
        let trace = match (&diagnosis.trace, index) {
            (Some(trace), 0) => trace.clone(),
            _ => self.trace(inventory, diagnosis, *index).boxed().await,
        };
        let cause = diagnosis.causes.get(*index).ok_or(FixError::NoCause)?;
        let repair = trace
            .fix
            .clone()
            .map(|fix| RepairProgress::of(fix, inventory, now));
        if let Some(repair) = repair.filter(RepairProgress::is_under_way) {
            return Err(FixError::Committed(repair.into()));
        }
        let forward = match edits::from_files(&trace, cause) {
            Some(repair) => Ok(repair),
            None => edits.await,
        };
        let mut proposal = match forward {
            Ok(forward) => edits::in_order(inventory, &trace, Ok(forward))?,
            Err(FixError::NoFix(reason)) => edits::in_order(inventory, &trace, Err(reason))?,
            Err(err) => {
                let reason = NoFix::Undecided(err.to_string());
                edits::in_order(inventory, &trace, Err(reason)).or(Err(err))?
            }
        };
        proposal.ends = Some((cause.runbook.clone(), cause.object.clone()));
        if let Some(second) = &mut proposal.alternative {
            second.ends.clone_from(&proposal.ends);
        }
        Ok(proposal)
    }

    /// Proposes the edits that follow from the objects and the evidence.
    async fn propose_edits(
        &self,
        inventory: &Inventory,
        runbooks: &Runbooks,
        subject: &FixSubject,
        now: Time,
    ) -> Result<Proposal, FixError> {
        if let Some(elsewhere) = self.fix_in_ansible(inventory, subject).await {
            return Err(elsewhere.into());
        }
        let objects = match subject {
            FixSubject::Cause(diagnosis, index) => {
                let cause = diagnosis.causes.get(*index).ok_or(FixError::NoCause)?;
                edits::objects_of_cause(inventory, diagnosis, cause)
            }
            FixSubject::Finding(finding) => vec![finding.object.object()],
        };
        let manifests = self.manifests(inventory, &objects).await?;
        let peak = self.peak(inventory, subject).await;
        let proposed = {
            let input = FixInput {
                inventory,
                profile: &self.ctx.profile,
                runbooks,
                now,
                peak: &peak,
                container: subject.container(),
                manifest: &|object| manifests.get(object).cloned(),
            };
            match subject {
                FixSubject::Cause(diagnosis, index) => {
                    let cause = diagnosis.causes.get(*index).ok_or(FixError::NoCause)?;
                    edits::for_cause(&input, diagnosis, cause)
                }
                FixSubject::Finding(finding) => edits::for_finding(&input, finding),
            }
        };
        match proposed {
            Err(NoFix::Choices { question, options }) => {
                let options = self
                    .admitted(inventory, &manifests, options)
                    .boxed()
                    .await?;
                Err(NoFix::Choices { question, options }.into())
            }
            proposed => Ok(proposed?),
        }
    }

    /// Leaves out the options whose pods would be refused. If none is left, that is the error.
    async fn admitted(
        &self,
        inventory: &Inventory,
        manifests: &BTreeMap<ObjectRef, Value>,
        options: Vec<Proposal>,
    ) -> Result<Vec<Proposal>, FixError> {
        let checker = self.checker(inventory);
        let mut admitted = Vec::new();
        let mut refusal = None;
        for option in options {
            let live = manifests.get(&option.object).unwrap_or_default();
            match checks::check_proposal(&checker, live, &option).await {
                Ok(()) => admitted.push(checks::with_losses(inventory, live, option).chosen()),
                Err(err) => refusal = refusal.or(Some(err)),
            }
        }
        match refusal {
            Some(err) if admitted.is_empty() => Err(err),
            _ => Ok(admitted),
        }
    }

    /// Proposes given field values for an object, or for the workload that generates it.
    pub(crate) async fn propose_values(
        &self,
        inventory: &Inventory,
        object: &ObjectRef,
        values: &[FieldValue],
        reason: &str,
    ) -> Result<Proposal, FixError> {
        let manifests = self.declared_manifest(inventory, object).await?;
        let manifest = |object: &ObjectRef| manifests.get(object).cloned();
        Ok(edits::for_values(inventory, &manifest, object, values, reason)?.chosen())
    }

    /// Like [`Self::propose_values`], for values as the user types them. With `replaced`, a value
    /// takes the place of that text within its field.
    pub(crate) async fn propose_assignments(
        &self,
        inventory: &Inventory,
        object: &ObjectRef,
        assignments: &[Assignment],
        replaced: Option<&str>,
    ) -> Result<Proposal, FixError> {
        let manifests = self.declared_manifest(inventory, object).await?;
        let manifest = |object: &ObjectRef| manifests.get(object).cloned();
        Ok(edits::for_assignments(inventory, &manifest, object, assignments, replaced)?.chosen())
    }

    /// Proposes the reclaim policy Retain for a StorageClass.
    pub(crate) async fn propose_retain(
        &self,
        inventory: &Inventory,
        class: &ObjectRef,
    ) -> Result<Proposal, FixError> {
        let manifests = self.declared_manifest(inventory, class).await?;
        let manifest = |object: &ObjectRef| manifests.get(object).cloned();
        Ok(edits::for_class(inventory, &manifest, class)?)
    }

    /// Reads the manifest of an object, or of the workload that generates it.
    async fn declared_manifest(
        &self,
        inventory: &Inventory,
        object: &ObjectRef,
    ) -> Result<BTreeMap<ObjectRef, Value>, FixError> {
        if &*object.kind == "Secret" {
            return Err(FixError::Secret);
        }
        let declared = [edits::declared_object(inventory, object)];
        self.manifests(inventory, &declared).await
    }

    async fn prepare_exactly(
        &self,
        inventory: &Inventory,
        proposal: Proposal,
    ) -> Result<PreparedFix, FixError> {
        let adds_secret = proposal
            .new_manifest
            .as_ref()
            .is_some_and(|new| new["kind"] == "Secret");
        if adds_secret || &*proposal.object.kind == "Secret" {
            return Err(FixError::Secret);
        }
        let live = self.live_object(inventory, &proposal.object).await?;
        edits::check_template(&proposal, &live.manifest)?;
        let manifest = live.manifest.clone();
        let app = live.application.as_ref();
        let app = app.map(|(app, _)| app.clone());
        let proposal = checks::with_losses(inventory, &manifest, proposal);
        let edits = proposal.clone();
        let patch = self.in_checkouts(live, move |checkouts, target| {
            gitops::patch(checkouts, target, &edits)
        });
        let mut fix = PreparedFix::new(proposal, patch.await?, app);
        checks::check_patch(&self.checker(inventory), &manifest, &mut fix)
            .boxed()
            .await?;
        Ok(fix)
    }

    /// Finds the file and the line that set a field of an object.
    pub(crate) async fn locate(
        &self,
        inventory: &Inventory,
        object: &ObjectRef,
        field: &FieldPath,
    ) -> Result<Location, FixError> {
        let live = self.live_object(inventory, object).await?;
        let field = field.clone();
        self.in_checkouts(live, move |checkouts, target| {
            gitops::locate(checkouts, target, &field)
        })
        .await
    }

    /// Returns the check that a patch and its push get.
    pub(crate) fn checker(&self, inventory: &Inventory) -> Checker {
        Checker::new(
            &self.ctx,
            Checkouts::clone(&self.checkouts),
            self.reader.clone(),
            Some(inventory.clone()),
        )
    }

    /// Returns the gate for changes to a checkout.
    pub(crate) fn gate(&self, inventory: &Inventory, rules: Rules) -> GitGate {
        let context = inventory.identity.context.to_string();
        GitGate {
            read_only: self.ctx.read_only_by_choice(&context),
            context,
            rules,
        }
    }

    async fn live_object(
        &self,
        inventory: &Inventory,
        object: &ObjectRef,
    ) -> Result<LiveObject, FixError> {
        let app = application::managing(inventory, object)?;
        let wanted: Vec<ObjectRef> = app.iter().chain([object]).cloned().collect();
        let manifests = self.manifests(inventory, &wanted).await?;
        let manifest_of = |object: &ObjectRef| {
            let manifest = manifests.get(object).cloned();
            manifest.ok_or_else(|| FixError::NoManifest(object.clone()))
        };
        // They matter only for a value that the Application sets, whose file is then searched for.
        let parents = application::parents(inventory, app.as_ref());
        let readable = self
            .manifests(inventory, &parents)
            .await
            .unwrap_or_default();
        let parents = parents.iter().map_while(|app| readable.get(app).cloned());
        Ok(LiveObject {
            parents: parents.collect(),
            object: object.clone(),
            manifest: manifest_of(object)?,
            application: match app {
                Some(app) => Some((app.clone(), manifest_of(&app)?)),
                None => None,
            },
        })
    }

    /// Runs a search of the checkouts, which blocks on Git and on rendering.
    async fn in_checkouts<T: Send + 'static>(
        &self,
        live: LiveObject,
        search: impl FnOnce(&Checkouts, &Target<'_>) -> Result<T, SourceError> + Send + 'static,
    ) -> Result<T, FixError> {
        let checkouts = self.checkouts.clone();
        let task = spawn_blocking(move || {
            let target = Target {
                object: &live.object,
                live: &live.manifest,
                application: live.application.as_ref().map(|(_, manifest)| manifest),
                parents: &live.parents,
            };
            search(&checkouts, &target).map_err(FixError::from)
        });
        task.await?
    }
}
