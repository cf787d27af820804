//! Finds what `kubectl apply`, `create`, `replace`, `patch` and `edit` can reach. They delete nothing
//! themselves, but some fields make a controller delete a PVC.

use serde_json::Value;

use super::{
    extent::scope,
    manifests::Reader,
    unplanned::{Unknown, is_stateless},
};
use crate::{
    domain::{
        Kind, Object, ObjectRef, Workload, WorkloadKind,
        json::{items, text},
    },
    inventory::Inventory,
    redbutton::{
        command::{catalog::invocation::Call, normalize::Command},
        planner::impact::{
            ownership::{CRD, EVERY_NAME},
            reach::{APP_SET, Extent},
        },
    },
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

    /// Whether a PV may no longer be reserved for the same name. Removing only the UID keeps it so.
    fn may_drop_claim_ref(&self, replaces: bool) -> bool {
        let drops = |patch: &Value| match (patch, patch["spec"].get("claimRef")) {
            (Value::Array(operations), _) => operations.iter().any(|operation| {
                let paths = [
                    "/spec",
                    "/spec/claimRef",
                    "/spec/claimRef/name",
                    "/spec/claimRef/namespace",
                ];
                operation["op"] != "test" && paths.contains(&text(&operation["path"]))
            }),
            (_, Some(Value::Object(fields))) => ["name", "namespace", "$patch"]
                .iter()
                .any(|it| fields.contains_key(*it)),
            (_, reference) => reference.is_some(),
        };
        match self {
            Self::Any => false,
            Self::Patch(patches) => items(patches).iter().any(drops),
            Self::Manifest(manifest) => manifest["spec"]
                .get("claimRef")
                .map_or(replaces, Value::is_null),
        }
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
}

/// Returns what a call creates or changes, or `None` if that cannot be read here.
pub(super) fn of(command: &Command, call: &Call, inventory: &Inventory) -> Option<Vec<ObjectEdit>> {
    let (scope, mut reader) = (scope(call), Reader::new(command));
    let fields = match call.verb.as_str() {
        "edit" => Some(Fields::Any),
        "patch" => Some(patch(call, &mut reader)),
        _ => None,
    };
    let change = |object, fields| ObjectEdit {
        object,
        fields,
        only_creates: call.verb == "create",
        replaces: call.verb == "replace",
    };
    if let (Some(fields), [_, words @ ..]) = (&fields, call.words.as_slice())
        && let Some(kind) = words.first()
    {
        let objects = scope
            .objects(words, inventory)
            .filter(|_| !kind.contains(['$', '`']))?;
        return Some(
            objects
                .into_iter()
                .map(|object| change(object, fields.clone()))
                .collect(),
        );
    }
    let changes = reader.manifests(call)?.into_iter().map(|manifest| {
        let object = manifest.object(&scope, inventory)?;
        let own = if manifest.is_patched && !manifest.value.to_string().contains("ownerReferences")
        {
            Fields::Any
        } else {
            Fields::Manifest(manifest.value)
        };
        Some(change(object, fields.clone().unwrap_or(own)))
    });
    changes.collect()
}

fn patch(call: &Call, reader: &mut Reader<'_>) -> Fields {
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
    /// Whether it can make a later deletion take more with it.
    pub(super) fn may_widen_deletions(&self) -> bool {
        !is_stateless(&self.object.kind) || self.may_be_collected()
    }

    fn is_new(&self, inventory: &Inventory) -> bool {
        let (object, mut apps) = (&self.object, inventory.apps.iter());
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
        let (object, fields) = (&self.object, &self.fields);
        let scaled = self.scaled_set(inventory, is_current);
        if self.only_creates || self.is_new(inventory) {
            return Vec::from_iter(scaled);
        }
        let dependents = || Extent::Dependents(object.clone());
        let found = inventory.object(object).filter(|_| is_current);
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
            (Some(Kind::Volume), _) => (fields.may_set("Delete") || fields.may_set("Recycle"))
                .then_some(Extent::ReclaimPolicy),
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
        let is_unreserved =
            object.kind == Kind::Volume.as_str() && fields.may_drop_claim_ref(self.replaces);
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
            .chain(is_unreserved.then_some(Extent::ClaimRef))
            .chain(self.may_be_collected().then(dependents));
        extents
            .map(|extent| (extent, Vec::from_iter(name.clone())))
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
        let (target, namespace) = (&spec["scaleTargetRef"], &self.object.key.namespace);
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
        let (object, name) = (&self.object, self.object.short());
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
            Some(Kind::Claim | Kind::Namespace) if matches!(self.fields, Fields::Any) => {
                Some(Unknown::shown(format!("it may set any field of {name}")))
            }
            None if !is_stateless(&object.kind) && &*object.kind != CRD => Some(Unknown::shown(
                format!("a controller acts on the change of {name}"),
            )),
            _ => None,
        }
    }
}
