//! Finds what `kubectl apply`, `create`, `replace`, `patch` and `edit` can reach. They delete nothing
//! themselves, but some fields make a controller delete a PVC.

use serde_json::Value;

use super::{
    extent::scope,
    manifests::Reader,
    patch::{self, CLAIM_REF, FINALIZERS, RECLAIM_POLICY, guards_of},
    unplanned::{Unknown, is_stateless},
};
use crate::{
    domain::{
        Kind, Object, ObjectRef, Workload, WorkloadKind,
        json::{items, text},
    },
    gate::{
        command::{catalog::invocation::Call, normalize::Command},
        operation::{ObjectOperation, Operation},
        planner::impact::{
            ownership::{CRD, EVERY_NAME},
            reach::{APP_SET, Extent},
        },
    },
    insight::volumes::{
        keeping::{RETAIN, bound_pvc},
        operators::{Transition, destructions, has_destructive_spec, live_fields},
    },
    inventory::Inventory,
};

/// The prefix of the annotations with which Argo CD is told what it may delete.
pub(super) const ARGOCD_KEYS: &str = "argocd.argoproj.io/";

/// The fields that a command sets.
#[derive(Clone)]
enum Fields {
    Any,
    /// Those of a list of patches.
    Patch(Value),
    /// Those of a manifest. The fields that it lacks may be removed.
    Manifest(Value),
}

impl Fields {
    fn may_set(&self, field: &str) -> bool {
        match self {
            Self::Any => true,
            Self::Patch(json) | Self::Manifest(json) => json.to_string().contains(field),
        }
    }

    fn may_change(&self, field: &str) -> bool {
        matches!(self, Self::Manifest(_)) || self.may_set(field)
    }

    /// Whether it is a patch that does nothing to the spec but keep or raise a number of replicas.
    fn only_scales_up(&self, current: impl Fn(&str) -> Option<i64>) -> bool {
        let Self::Patch(Value::Array(patches)) = self else {
            return false;
        };
        let is_raised = |(field, value): (&String, &Value)| {
            let counts = value.as_i64().zip(current(field));
            matches!(&**field, "replicas" | "instances")
                && counts.is_some_and(|(new, old)| new >= old)
        };
        patches.iter().all(|patch| {
            let spec = patch["spec"].as_object();
            spec.is_some_and(|spec| spec.iter().all(is_raised))
        })
    }

    /// Whether a StatefulSet keeps all of its pods, and does not start to delete PVCs.
    fn keeps_replicas(&self, set: &Workload) -> bool {
        let desired = i64::from(set.desired);
        let Self::Manifest(manifest) = self else {
            return self.only_scales_up(|_| Some(desired));
        };
        let spec = &manifest["spec"];
        let start = spec["ordinals"]["start"].as_i64().unwrap_or(0);
        spec["replicas"].as_i64().unwrap_or(1) >= desired
            && start == i64::from(set.ordinals(0).start)
            && (set.drops_claims || !self.may_set_policy())
    }

    /// Whether it may set `whenScaled: Delete`.
    fn may_set_policy(&self) -> bool {
        match self {
            Self::Manifest(manifest) => {
                manifest["spec"]["persistentVolumeClaimRetentionPolicy"]["whenScaled"] == "Delete"
            }
            _ => self.may_set("whenScaled") && self.may_set("\"Delete\""),
        }
    }
}

/// An object that a command creates or changes.
pub(super) struct ObjectEdit {
    object: ObjectRef,
    fields: Fields,
    /// Whether the command cannot change the object if it exists.
    only_creates: bool,
    /// Whether the object loses all fields that its manifest lacks.
    replaces: bool,
    /// Whether a patch that is an object is a strategic merge patch.
    is_strategic: bool,
}

/// Returns what a call creates or changes, or `None` if that cannot be read here.
pub(super) fn of(command: &Command, call: &Call, inventory: &Inventory) -> Option<Vec<ObjectEdit>> {
    let scope = scope(call);
    let reader = Reader::new(command);
    let fields = match call.verb.as_str() {
        "edit" => Some(Fields::Any),
        "patch" => Some(patches(call, &reader)),
        _ => None,
    };
    let change = |object, fields| ObjectEdit {
        object,
        fields,
        only_creates: call.verb == "create",
        replaces: call.verb == "replace",
        is_strategic: call
            .values("--type", "--type")
            .last()
            .is_none_or(|name| name == "strategic"),
    };
    if let Some(fields) = &fields
        && let [_, words @ ..] = call.words.as_slice()
        && let Some(kind) = words.first()
    {
        if kind.contains(['$', '`']) {
            return None;
        }
        let objects = scope.objects(words, inventory)?;
        return Some(
            objects
                .into_iter()
                .map(|object| change(object, fields.clone()))
                .collect(),
        );
    }
    // kubectl refuses a document that names no object, such as a kustomization
    let changes = reader.manifests(call)?.into_iter().filter_map(|manifest| {
        let object = manifest.object(&scope, inventory)?;
        let own = if manifest.is_patched && !manifest.value.to_string().contains("ownerReferences")
        {
            Fields::Any
        } else {
            Fields::Manifest(manifest.value)
        };
        Some(change(object, fields.clone().unwrap_or(own)))
    });
    Some(changes.collect())
}

fn patches(call: &Call, reader: &Reader<'_>) -> Fields {
    let inline = call.values("--patch", "--patch");
    let mut patches: Vec<_> = inline.map(|text| reader.inline(text)).collect();
    let files = call.values("--patch-file", "--patch-file");
    patches.extend(files.map(|file| reader.documents(file, false)));
    let patches: Option<Vec<Vec<Value>>> = patches.into_iter().collect();
    let patches = patches.unwrap_or_default().concat();
    // a shell may have split or unquoted the patch
    let is_patch = |patch: &Value| patch.is_object() || patch.is_array();
    if patches.is_empty() || !patches.iter().all(is_patch) {
        return Fields::Any;
    }
    Fields::Patch(Value::Array(patches))
}

impl ObjectEdit {
    pub(super) const fn object(&self) -> &ObjectRef {
        &self.object
    }

    /// Returns the object after the change, as far as the field at `pointer` goes. `None` if that cannot
    /// be computed.
    fn result(&self, before: &Value, pointer: &str) -> Option<Value> {
        match &self.fields {
            Fields::Any => None,
            Fields::Manifest(manifest) if self.replaces || self.only_creates => {
                Some(manifest.clone())
            }
            Fields::Manifest(manifest) => patch::apply(before.clone(), pointer, manifest, false),
            Fields::Patch(patches) => items(patches)
                .iter()
                .try_fold(before.clone(), |object, patch| {
                    patch::apply(object, pointer, patch, self.is_strategic)
                }),
        }
    }

    /// Returns the finalizers of a PVC or a PV that it removes, by their positions.
    fn removed_finalizers(&self, live: Option<&Object>) -> Vec<usize> {
        let before = guards_of(live);
        let after = self.result(&before, FINALIZERS).unwrap_or_default();
        let staying = items(&after["metadata"]["finalizers"]);
        let all = items(&before["metadata"]["finalizers"]).iter().enumerate();
        all.filter(|(_, name)| !staying.contains(name))
            .map(|(at, _)| at)
            .collect()
    }

    /// Whether it may take a finalizer from a PVC. `apply` removes those that it has set before.
    pub(super) fn may_release_pvc(&self) -> bool {
        self.object.kind == Kind::Claim.as_str()
            && !self.only_creates
            && (matches!(self.fields, Fields::Manifest(_))
                || !self.removed_finalizers(None).is_empty())
    }

    /// Returns the action that it amounts to, if it takes finalizers from a PVC or a PV that is being deleted.
    pub(super) fn finalizer_removal(
        &self,
        inventory: &Inventory,
    ) -> Option<(Operation, Vec<ObjectRef>)> {
        let live = inventory.object(&self.object)?;
        let is_guarded = match live {
            // an editor may do that, but so may any write that stops its pod
            Object::Claim(_) => !matches!(self.fields, Fields::Any),
            Object::Volume(_) => true,
            _ => false,
        };
        if !is_guarded || self.only_creates || live.meta().deleting.is_none() {
            return None;
        }
        let index = match self.removed_finalizers(Some(&live))[..] {
            [] => return None,
            [index] if live.meta().finalizers.len() > 1 => Some(index),
            _ => None,
        };
        let operation = Operation::Object(ObjectOperation::RemoveFinalizers(index));
        Some((operation, vec![self.object.clone()]))
    }

    /// Returns what the result of the change reaches, if its object is a PVC or a PV.
    fn volume_extents(&self, inventory: &Inventory) -> Vec<Extent> {
        let Some(kind @ (Kind::Claim | Kind::Volume)) = Kind::parse(&self.object.kind) else {
            return Vec::new();
        };
        let live = inventory.object(&self.object);
        let is_readable = !matches!(self.fields, Fields::Any);
        let mut extents = Vec::new();
        // it was not read, so it may be waiting only for its finalizers
        if live.is_none() && is_readable && !self.removed_finalizers(None).is_empty() {
            extents.push(Extent::Deleted(vec![self.object.clone()]));
        }
        if kind == Kind::Claim {
            return extents;
        }
        let before = guards_of(live.as_ref());
        // the API server gives a PV without a policy Retain
        let is_kept = |after: Value| {
            after
                .pointer(RECLAIM_POLICY)
                .is_none_or(|policy| policy.is_null() || policy == RETAIN)
        };
        if !self.result(&before, RECLAIM_POLICY).is_some_and(is_kept) {
            extents.push(Extent::ReclaimPolicy);
        }
        if !is_readable {
            return extents;
        }
        let after = self.result(&before, CLAIM_REF).unwrap_or_default();
        let old = &before["spec"]["claimRef"];
        let new = &after["spec"]["claimRef"];
        // the manifest of a PV that was not read may only repeat its claimRef
        let is_compared = live.is_some() || matches!(self.fields, Fields::Patch(_));
        let differs =
            |field: &&str| new[field].is_null() || (is_compared && old[field] != new[field]);
        if ["namespace", "name"].iter().any(differs) {
            extents.push(Extent::ClaimRef);
        } else if !text(&new["uid"]).is_empty()
            && old["uid"] != new["uid"]
            && let Some(Object::Volume(pv)) = &live
            && let Some(pvc) = bound_pvc(inventory, pv)
        {
            // the PV controller takes its PVC for deleted, and reclaims the volume
            extents.push(Extent::Deleted(vec![pvc.reference()]));
        }
        extents
    }

    /// Returns what a storage operator destroys after the change.
    fn operator_extents(&self, inventory: &Inventory) -> Vec<Extent> {
        let object = &self.object;
        if !has_destructive_spec(&object.kind) || matches!(self.fields, Fields::Any) {
            return Vec::new();
        }
        let before = &live_fields(inventory, object);
        let Some(after) = &self.result(before, "/spec") else {
            return vec![Extent::Deleted(vec![object.clone()])];
        };
        let destroyed = destructions(Transition {
            object,
            before,
            after,
        })
        .into_iter();
        destroyed.map(Extent::Destroyed).collect()
    }

    /// Whether it can make a later deletion take more with it.
    pub(super) fn may_widen_deletions(&self) -> bool {
        !is_stateless(&self.object.kind) || self.may_be_collected()
    }

    fn is_new(&self, inventory: &Inventory) -> bool {
        let object = &self.object;
        let mut apps = inventory.apps.iter();
        // Argo CD's API may list an Application under another key
        let is_app = &*object.kind == Kind::App.as_str()
            && apps.any(|app| app.meta.key.name == object.key.name);
        Kind::parse(&object.kind).is_some()
            && object.key.name != EVERY_NAME
            && inventory.is_listed(&object.kind)
            && inventory.object(object).is_none()
            && !is_app
    }

    /// The garbage collector deletes an object whose owner does not exist. Nobody edits a PVC or a
    /// namespace to that end.
    fn may_be_collected(&self) -> bool {
        let kind = Kind::parse(&self.object.kind);
        match &self.fields {
            Fields::Any => {
                !is_stateless(&self.object.kind)
                    && !matches!(kind, Some(Kind::Claim | Kind::Namespace))
            }
            known => known.may_set("ownerReferences"),
        }
    }

    /// The rules: which fields of which kinds lead to a deletion. `is_current` says that no earlier
    /// command of the line can have changed the object.
    pub(super) fn extents(
        &self,
        inventory: &Inventory,
        is_current: bool,
    ) -> Vec<(Extent, Vec<String>)> {
        let object = &self.object;
        let fields = &self.fields;
        let scaled = self.scaled_set(inventory, is_current);
        let destroyed = self.operator_extents(inventory).into_iter();
        let destroyed = destroyed.map(|extent| (extent, Vec::new()));
        if self.only_creates || self.is_new(inventory) {
            return destroyed.chain(scaled).collect();
        }
        let dependents = || Extent::Dependents(object.clone());
        let found = if is_current {
            inventory.object(object)
        } else {
            None
        };
        let of_kind = match (Kind::parse(&object.kind), found) {
            (Some(Kind::App), _) => {
                let may_start_sync = fields.may_set("automated") || fields.may_set("operation");
                (may_start_sync || fields.may_change("spec"))
                    .then_some(Extent::Apps { may_start_sync })
            }
            (Some(Kind::StatefulSet), Some(Object::Workload(set)))
                if fields.keeps_replicas(&set) =>
            {
                None
            }
            (Some(Kind::StatefulSet), _) => {
                let may_set_policy = fields.may_set_policy();
                (may_set_policy || fields.may_change("replicas") || fields.may_set("ordinals"))
                    .then(|| Extent::StatefulSets {
                        namespace: object.key.namespace.to_string(),
                        may_set_policy,
                    })
            }
            (Some(Kind::Vm), _) => fields.may_change("dataVolumeTemplates").then(dependents),
            // Velero deletes a Backup when it expires
            (Some(Kind::Backup), _) => fields.may_set("expiration").then_some(Extent::Backups),
            (Some(_), _) => None,
            (None, _) if &*object.kind == APP_SET => {
                fields.may_change("spec").then_some(Extent::AppSets)
            }
            (None, _) if &*object.kind == CRD || is_stateless(&object.kind) => None,
            (None, Some(Object::Custom(found)))
                if fields.only_scales_up(|field| found.body["spec"][field].as_i64()) =>
            {
                None
            }
            // an operator may delete whatever its resource owns
            (None, _) => fields.may_set("spec").then(dependents),
        };
        let name = Some(object.key.name.to_string()).filter(|name| name != EVERY_NAME);
        let runs_pods = matches!(
            Kind::parse(&object.kind),
            Some(
                Kind::Deployment
                    | Kind::StatefulSet
                    | Kind::DaemonSet
                    | Kind::ReplicaSet
                    | Kind::Job
                    | Kind::Vm
            )
        );
        let extents = of_kind
            .into_iter()
            .chain((runs_pods && fields.may_change("spec")).then(|| Extent::Pods(object.clone())))
            .chain(self.volume_extents(inventory))
            .chain(self.may_be_collected().then(dependents));
        extents
            .map(|extent| (extent, Vec::from_iter(name.clone())))
            .chain(destroyed)
            .chain(scaled)
            .collect()
    }

    /// The StatefulSet that an autoscaler may scale down after this change.
    fn scaled_set(&self, inventory: &Inventory, is_current: bool) -> Option<(Extent, Vec<String>)> {
        let (field, default) = match Kind::parse(&self.object.kind)? {
            Kind::Autoscaler => ("minReplicas", 1),
            Kind::ScaledObject => ("minReplicaCount", 0),
            _ => return None,
        };
        let live = inventory.object(&self.object);
        let (spec, minimum) = match (&self.fields, &live) {
            (Fields::Manifest(new), _) => {
                (&new["spec"], new["spec"][field].as_i64().unwrap_or(default))
            }
            (fields, Some(Object::Custom(live))) if fields.may_set("spec") => {
                (&live.body["spec"], 0)
            }
            _ => return None,
        };
        let target = &spec["scaleTargetRef"];
        let namespace = &self.object.key.namespace;
        let name = text(&target["name"]);
        let set = inventory
            .workloads(WorkloadKind::StatefulSet)
            .find(namespace, name);
        let keeps_all = is_current && set.is_some_and(|set| minimum >= i64::from(set.desired));
        let extent = Extent::StatefulSets {
            namespace: namespace.to_string(),
            may_set_policy: false,
        };
        (target["kind"] == Kind::StatefulSet.as_str() && !keeps_all)
            .then(|| (extent, vec![name.into()]))
    }

    /// What it may lead to beyond its extents.
    pub(super) fn unknown(&self, inventory: &Inventory) -> Option<Unknown> {
        let object = &self.object;
        let name = self.object.short();
        let is_argocd = matches!(&*object.kind, "Application" | APP_SET);
        let steers_argocd =
            matches!(self.fields, Fields::Patch(_)) && self.fields.may_set(ARGOCD_KEYS);
        if is_argocd || steers_argocd {
            return Some(Unknown::confirmed(format!(
                "Argo CD acts on the change of {name}"
            )));
        }
        match Kind::parse(&object.kind) {
            Some(Kind::StatefulSet) if inventory.object(object).is_none() => {
                let infix = format!("-{}-", object.key.name);
                let mut pvcs = inventory.claims.in_namespace(&object.key.namespace);
                let may_adopt = !inventory.is_listed(Kind::Claim.as_str())
                    || pvcs.any(|pvc| pvc.meta.name().contains(&infix));
                (may_adopt && self.fields.may_set("\"Delete\"")).then(|| {
                    Unknown::confirmed(format!("the new {name} may adopt existing PVCs, and its retention policy may delete them"))
                })
            }
            Some(Kind::Claim | Kind::Namespace | Kind::LvmCluster)
                if matches!(self.fields, Fields::Any) =>
            {
                Some(Unknown::shown(format!("it may set any field of {name}")))
            }
            None if !is_stateless(&object.kind) && &*object.kind != CRD => Some(Unknown::shown(
                format!("a controller acts on the change of {name}"),
            )),
            _ => None,
        }
    }
}
