//! The guard: admission policies by which the API server itself refuses to lose a volume, whichever
//! client asks.

mod policies;
pub(crate) mod refusal;

use serde_json::Value;

use super::keeping::{KEPT_FROM, bound_pvc, is_configured_out, is_kept, opts_out, temporary_use};
use crate::{
    domain::{App, Key, Volume},
    inventory::Inventory,
};

pub(crate) use policies::{PROBE_GRACE_SECONDS, PROBE_PV, manifests};

pub(crate) const GROUP: &str = "admissionregistration.k8s.io";
pub(crate) const POLICY: &str = "ValidatingAdmissionPolicy";
pub(crate) const BINDING: &str = "ValidatingAdmissionPolicyBinding";

/// The policy that refuses to delete a PVC whose volume is not kept.
pub(crate) const OF_PVCS: &str = "redbutton-guard-pvcs";
/// The policy that refuses to delete the namespace of such a PVC.
const OF_NAMESPACES: &str = "redbutton-guard-namespaces";
/// The policy that refuses to take Retain from a kept volume.
pub(crate) const OF_RETAIN: &str = "redbutton-guard-retain";
/// Each policy has a binding of the same name.
pub(crate) const NAMES: [&str; 3] = [OF_PVCS, OF_NAMESPACES, OF_RETAIN];

/// The state of the guard in a cluster.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Guard {
    /// Every policy and binding is as [`manifests`] gives it.
    Holds,
    /// Some are missing or differ, as after a change of the exclusions.
    Outdated,
    Missing,
    /// The server has no such policies. They came with Kubernetes 1.30.
    Unsupported,
    /// The policies were not read, for this reason.
    Unknown(String),
}

impl Guard {
    pub(crate) fn of(inventory: &Inventory) -> Self {
        if inventory.lacks_kind(POLICY, GROUP) {
            return Self::Unsupported;
        }
        let mut kinds = [POLICY, BINDING].into_iter();
        if let Some(unread) = kinds.find(|kind| !inventory.is_listed(kind)) {
            let reason = inventory.read_failure(unread);
            return Self::Unknown(reason.unwrap_or_else(|| "not read".into()));
        }
        let live = |kind: &str, name: &str| inventory.custom(kind)?.find("", name);
        let exists = |name| live(POLICY, name).or(live(BINDING, name)).is_some();
        if !NAMES.into_iter().any(exists) {
            return Self::Missing;
        }
        let is_current = |wanted: &Value| {
            let (kind, name) = identify(wanted);
            live(kind, name).is_some_and(|live| live.body["spec"] == wanted["spec"])
        };
        match manifests(&inventory.keeping().exclusions)
            .iter()
            .all(is_current)
        {
            true => Self::Holds,
            false if inventory.is_dump() => Self::Unknown("a dump lacks the exclusions".into()),
            false => Self::Outdated,
        }
    }

    /// Whether it holds, if that was read.
    pub(crate) fn is_holding(&self) -> Option<bool> {
        (!matches!(self, Self::Unknown(_))).then(|| *self == Self::Holds)
    }

    /// Whether any of its objects is known to exist.
    pub(crate) const fn exists(&self) -> bool {
        matches!(self, Self::Holds | Self::Outdated)
    }
}

/// Whether the guard holds. If its policies were not read, whether it held when they last were.
pub(crate) fn holds(inventory: &Inventory) -> bool {
    let read = Guard::of(inventory).is_holding();
    read.unwrap_or(inventory.keeping().guard_held)
}

/// Whether the guard refuses to take Retain from a PV, which it does for those that keeping has changed.
pub(crate) fn keeps_retain_of(inventory: &Inventory, pv: &Volume) -> bool {
    let exclusions = &inventory.keeping().exclusions;
    let is_covered =
        |(pvc, _): &(Key, _)| !opts_out(&pv.meta) && !is_configured_out(pv, pvc, exclusions);
    holds(inventory)
        && pv.meta.annotations.has(KEPT_FROM)
        && pv.claim.as_ref().is_some_and(is_covered)
}

/// The PVC on which to try the guard. The server reads the PVs from a cache, which is most likely to lack
/// a new one. One that is going could be gone before the dry run.
pub(crate) fn pvc_to_try(inventory: &Inventory) -> Option<&Key> {
    let bound = inventory.volumes.iter();
    let bound = bound.filter_map(|pv| Some((pv, bound_pvc(inventory, pv)?)));
    let staying =
        bound.filter(|(_, pvc)| pvc.meta.deleting.is_none() && temporary_use(pvc).is_none());
    let (_, pvc) = staying.max_by_key(|(pv, _)| (!is_kept(pv), pv.meta.created.time()))?;
    Some(&pvc.meta.key)
}

/// The kind and the name of one of the [`manifests`].
pub(crate) fn identify(manifest: &Value) -> (&str, &str) {
    let kind = manifest["kind"].as_str().unwrap_or_default();
    (
        kind,
        manifest["metadata"]["name"].as_str().unwrap_or_default(),
    )
}

/// Whether an object is one of the guard's policies or bindings.
pub(crate) fn is_guard(kind: &str, name: &str) -> bool {
    [POLICY, BINDING].contains(&kind) && NAMES.contains(&name)
}

/// Whether Argo CD has found the guard in an Application's manifests.
pub(crate) fn has_guard(app: &App) -> bool {
    let mut resources = app.resources.iter();
    app.deploys_beside_itself()
        && resources.any(|resource| is_guard(&resource.kind, &resource.name) && !resource.prune)
}

/// Returns the Application that has the guard in Git.
pub(crate) fn holder(inventory: &Inventory) -> Option<&App> {
    inventory
        .apps
        .iter()
        .map(|app| &**app)
        .find(|app| has_guard(app))
}
