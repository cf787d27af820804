//! Checks that the pods of a changed workload are admitted. A dry run of the workload does not show it.

use super::{Checker, cluster::managed_namespace, server::shortened};
use crate::{
    check::rules::{Changed, CheckKind, ObjectResult, Syncs},
    domain::{
        ApiKind, BeforeAfter, Kind, Lookup, Object,
        declared::manifest::{is_custom, kind, namespace, object_of},
    },
    gate::{ApplyDryRun, ApplyMethod, ManifestChange},
    insight::admission::{
        Admission, limit_range, pod_security, quota,
        scc::{self, REQUIRED_SCC, SccRefusal, Sccs},
        template::{pod_of, service_account},
    },
    inventory::Inventory,
    snapshot::manifests::whole::readable,
};
use serde_json::{Value, json};

/// The kinds that decide which SCCs a pod may use.
const GRANTS: [&str; 5] = [
    "RoleBinding",
    "ClusterRoleBinding",
    "Role",
    "ClusterRole",
    "SecurityContextConstraints",
];

/// The other kinds that admission reads.
const PREREQUISITES: [&str; 6] = [
    "ServiceAccount",
    "Namespace",
    "LimitRange",
    "ResourceQuota",
    "PriorityClass",
    "RuntimeClass",
];

impl Checker {
    /// `future` is the cluster after the change.
    pub(super) async fn pods(
        &self,
        change: Changed<'_>,
        syncs: &Syncs,
        future: &Inventory,
    ) -> Vec<ObjectResult> {
        if is_custom(change.after) && !change.sync.is_live {
            return Vec::new();
        }
        let Some(after) = pod_of(change.after) else {
            return Vec::new();
        };
        let within = namespace(change.after);
        let grants: Vec<&Value> = syncs
            .changed_in(within, &GRANTS)
            .map(|grant| grant.after)
            .collect();
        if change.before["spec"] == change.after["spec"] && grants.is_empty() {
            return Vec::new();
        }
        // A new workload is compared with a pod that asks for nothing.
        let before = pod_of(change.before)
            .unwrap_or_else(|| json!({"spec": {"serviceAccountName": service_account(&after)}}));
        let pods = BeforeAfter::new(&before, &after);
        let mut trials = pods.map(Value::clone);
        let mut results = Vec::new();
        let has_sccs = scc::apply_in(&self.inventory, within)
            || !self.has_cluster && namespace(&change.sync.app) == "openshift-gitops";
        if has_sccs {
            results.push(self.scc(change, &mut trials, &grants, future).await);
        }
        let mut prerequisite = syncs
            .changed_in(within, &PREREQUISITES)
            .map(|changed| changed.after)
            .next();
        if has_sccs {
            prerequisite = prerequisite.or(grants.first().copied());
        }
        let labels = |inventory: &Inventory| {
            Some(inventory.namespaces.find("", within)?.meta.labels.clone())
        };
        let is_relabelled = managed_namespace(&change.sync.app).is_some()
            && labels(future) != labels(&self.inventory);
        let awaited = prerequisite
            .map(kind)
            .or(is_relabelled.then_some("Namespace"));
        let on_server = match awaited.or(self.lacks_namespace(within).then_some("Namespace")) {
            Some(kind) => change.result(
                CheckKind::PodDryRun,
                Admission::Open(format!("the {kind} does not exist yet")),
            ),
            None if results.iter().any(ObjectResult::is_refusal) => return results,
            None => self.create_pod(change, trials).await,
        };
        let ranges = self.all_of(Kind::LimitRange, within, syncs).await;
        let judge = |check, objects: &Lookup<Vec<Value>>, rule: &dyn Fn(&[Value]) -> Admission| {
            match objects {
                Lookup::Found(objects) => Some(change.result(check, rule(objects))),
                Lookup::Absent => None,
                Lookup::NotRead(reason) => Some(ObjectResult {
                    is_gap: self.has_server(),
                    ..change.not_checked(check, reason.to_string())
                }),
            }
        };
        let needs_own_rules = matches!(on_server.outcome, Admission::Open(_));
        // Without a server, the workload's dry run has given the reason.
        if self.writer().await.is_ok() {
            results.push(on_server);
        }
        if needs_own_rules {
            // An SCC fills in what Pod Security asks for, and a cluster may exempt a namespace.
            results.extend(pod_security::check(future, within, pods).map(|outcome| {
                change
                    .result(CheckKind::PodSecurity, outcome)
                    .certain_if(!has_sccs)
            }));
            results.extend(judge(CheckKind::LimitRanges, &ranges, &|ranges| {
                limit_range::check(ranges, pods)
            }));
        }
        let quotas = self.all_of(Kind::Quota, within, syncs).await;
        let ranges = ranges.found().unwrap_or_default();
        let room = judge(CheckKind::Quotas, &quotas, &|quotas| {
            quota::check(quotas, &ranges, self.with_counts(change).as_ref(), pods)
        });
        // Another workload of the same change may make room.
        let is_alone = syncs
            .changed()
            .chain(syncs.removed())
            .filter(|other| namespace(other.manifest()) == within && pod_of(other.before).is_some())
            .all(|other| other.object() == change.object());
        results.extend(
            room.map(|result| result.certain_if(is_alone && !kind(change.after).ends_with("Job"))),
        );
        let starts_pods =
            change.after["spec"]["replicas"] != 0 && change.after["spec"]["suspend"] != true;
        results
            .into_iter()
            .map(|result| result.certain_if(starts_pods))
            .collect()
    }

    /// Returns both versions of a workload with the numbers of pods that it has and will have.
    fn with_counts(&self, change: Changed<'_>) -> BeforeAfter<Value> {
        let mut versions = BeforeAfter::new(change.before.clone(), change.after.clone());
        match self.inventory.object(&change.object()) {
            _ if change.sync.is_live => {}
            Some(Object::Workload(live)) => {
                for version in versions.iter_mut().filter(|version| {
                    version["spec"]["replicas"].is_null()
                        && (version["spec"].is_object() || version.is_null())
                }) {
                    version["spec"]["replicas"] = live.desired.into();
                }
                versions.before["status"] = json!({"replicas": live.current});
            }
            _ if change.before.is_null() => versions.before = json!({"spec": {"replicas": 0}}),
            _ => {}
        }
        versions
    }

    async fn create_pod(
        &self,
        change: Changed<'_>,
        BeforeAfter { before, after }: BeforeAfter<Value>,
    ) -> ObjectResult {
        let creation = |after| ManifestChange {
            kind: ApiKind::of(Kind::Pod),
            before: Value::Null,
            after,
            method: ApplyMethod::Create,
            is_strict: false,
        };
        let outcome = match self.send(&creation(after)).await {
            ApplyDryRun::NotRun(reason) | ApplyDryRun::NoResponse(reason) => {
                return change.not_checked(CheckKind::PodDryRun, reason);
            }
            ApplyDryRun::Rejected(reason)
                if !change.before.is_null()
                    && matches!(self.send(&creation(before)).await, ApplyDryRun::Rejected(_)) =>
            {
                Admission::failed_before(&reason)
            }
            // The diagnosis knows whether an operator makes it.
            ApplyDryRun::Rejected(reason)
                if reason.contains("error looking up service account") && !change.sync.is_live =>
            {
                Admission::Open(reason)
            }
            ApplyDryRun::Rejected(reason) => {
                Admission::Refused(format!("its pods are refused: {}", shortened(&reason)))
            }
            _ => Admission::Passed("the API server accepts it".into()),
        };
        change.result(CheckKind::PodDryRun, outcome)
    }

    /// Asks OpenShift, or else applies the rules of the SCCs. Each pod is tied to the SCC that OpenShift
    /// names, so that its dry run does not get one of the user's.
    async fn scc(
        &self,
        change: Changed<'_>,
        pods: &mut BeforeAfter<Value>,
        grants: &[&Value],
        future: &Inventory,
    ) -> ObjectResult {
        let within = namespace(change.after);
        let originals = pods.clone();
        // The review sees neither a pod's annotations nor a grant that is still to come.
        let can_review = grants.is_empty()
            && !self.lacks_namespace(within)
            && pods
                .iter()
                .all(|pod| pod["metadata"]["annotations"][REQUIRED_SCC].is_null());
        let mut reviews = Vec::new();
        if let Ok(writer) = self.writer().await
            && can_review
        {
            for pod in pods.iter_mut().skip(usize::from(change.before.is_null())) {
                let review = writer.review_scc(within, pod).await;
                if let Lookup::Found(name) = &review {
                    pod["metadata"]["annotations"][REQUIRED_SCC] = name.as_str().into();
                }
                reviews.push(review);
            }
        }
        // The running pods show what their ServiceAccount was allowed.
        let mut inventory = future.clone();
        self.inventory
            .pods
            .in_namespace(within)
            .for_each(|pod| inventory.put(Object::Pod(pod.clone())));
        let sccs = Sccs::of(&inventory, within);
        let pods = originals.as_ref();
        let (outcome, is_certain) = match &reviews[..] {
            [old @ .., Lookup::Found(new)] => {
                let old = old
                    .first()
                    .and_then(|old| old.as_ref().found())
                    .map(String::as_str);
                (
                    sccs.admitted(pods, old, new, "by OpenShift's review"),
                    false,
                )
            }
            [Lookup::Absent, Lookup::Absent] => {
                (Admission::failed_before(&sccs.explain(pods.after)), false)
            }
            [.., Lookup::Absent] => (Admission::Refused(sccs.explain(pods.after)), true),
            _ => match sccs.check(
                pods,
                grants,
                SccRefusal::latest(&self.inventory, &change.object()).unwrap_or_default(),
            ) {
                // A new pod moves from no SCC to another.
                Admission::Refused(_)
                    if change.before.is_null() && sccs.admits_as_granted(pods.after) =>
                {
                    (Admission::Passed("an SCC admits the pod".into()), false)
                }
                outcome => (outcome, self.has_cluster && sccs.surely_refuses(pods.after)),
            },
        };
        change
            .result(CheckKind::Scc, outcome)
            .certain_if(is_certain)
    }

    /// Returns the manifests of a kind in a namespace after the change, with their present status.
    async fn all_of(&self, wanted: Kind, within: &str, syncs: &Syncs) -> Lookup<Vec<Value>> {
        let mut objects = self.inventory.objects_of_kind(wanted.as_str());
        objects.retain(|object| {
            object.key.namespace == within
                && !syncs.removed().any(|removed| removed.object() == *object)
        });
        let mut all = readable(
            &self.ctx,
            self.reader.as_ref(),
            &self.inventory,
            objects.clone(),
        )
        .await;
        if let Some(unread) = objects.iter().find(|object| !all.contains_key(object)) {
            return Lookup::NotRead(format!("{} could not be read", unread.short()).into());
        }
        let declared = syncs
            .applied()
            .filter(|applied| applied.sync.is_here)
            .map(|changed| changed.after)
            .chain(syncs.others.iter().map(|(_, other)| other));
        for manifest in declared
            .filter(|declared| kind(declared) == wanted.as_str() && namespace(declared) == within)
        {
            all.entry(object_of(manifest))
                .or_insert_with(|| manifest.clone())["spec"] = manifest["spec"].clone();
        }
        if all.is_empty() {
            return self
                .inventory
                .why_not_read(wanted, within)
                .map_or(Lookup::Absent, Lookup::NotRead);
        }
        Lookup::Found(all.into_values().collect())
    }
}
