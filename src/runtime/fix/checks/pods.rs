//! Checks that the pods of a changed workload are admitted. A dry run of the workload does not show it.

use serde_json::Value;

use super::{CheckResult, Checker};
use crate::{
    domain::{
        Kind, Lookup, ObjectRef,
        json::{name, text},
    },
    insight::admission::{
        Admission, limit_range, pod_security, quota,
        scc::{self, REQUIRED_SCC, SccRefusal, Sccs},
        template::pod_of,
    },
    inventory::Inventory,
    sources::config_data::SecretAccess,
};

impl Checker<'_> {
    /// Judges a workload before and after a change. `added` is a new object that comes with it, or null.
    pub(super) async fn pods(&self, workloads: [&Value; 2], added: &Value) -> Vec<CheckResult> {
        let [Some(before), Some(after)] = workloads.map(pod_of) else {
            return Vec::new();
        };
        let (pods, grants) = ([&before, &after], added["kind"] == "RoleBinding");
        if workloads[0]["spec"] == workloads[1]["spec"] && !grants {
            return Vec::new();
        }
        let namespace = text(&after["metadata"]["namespace"]);
        let workload = ObjectRef::new(text(&workloads[1]["kind"]), namespace, name(workloads[1]));
        let mut results = Vec::new();
        let mut trials = [before.clone(), after.clone()];
        if scc::apply_in(self.inventory, namespace) {
            results.push(("SCC", self.scc(&workload, &mut trials, added).await));
        }
        let on_server = match added["kind"] == "ServiceAccount" || grants {
            true => Admission::Open(format!("the {} does not exist yet", text(&added["kind"]))),
            false => self.dry_run_creation(trials.each_ref()).await,
        };
        let ranges = self.all_of(Kind::LimitRange, namespace).await;
        let needs_own_rules = matches!(on_server, Admission::Open(_));
        // Without a server, the workload's dry run has given the reason.
        results.extend(
            self.writer
                .is_ok()
                .then_some(("dry run of a pod", on_server)),
        );
        if needs_own_rules {
            results.extend(
                pod_security::check(self.inventory, namespace, pods)
                    .map(|result| ("Pod Security", result)),
            );
            results.extend(judge("LimitRanges", &ranges, &|ranges| {
                limit_range::check(ranges, pods)
            }));
        }
        let (quotas, ranges) = (
            self.all_of(Kind::Quota, namespace).await,
            ranges.found().unwrap_or_default(),
        );
        results.extend(judge("ResourceQuotas", &quotas, &|quotas| {
            quota::check(quotas, &ranges, workloads, pods)
        }));
        results
    }

    /// Asks OpenShift, or else applies the rules of the SCCs. Each pod is tied to the SCC that OpenShift
    /// names, so that its dry run does not get one of the user's.
    async fn scc(&self, workload: &ObjectRef, pods: &mut [Value; 2], added: &Value) -> Admission {
        let namespace = &workload.key.namespace;
        let originals = pods.clone();
        // The review sees neither a pod's annotations nor a grant that is still to come.
        let can_review = added["kind"] != "RoleBinding"
            && pods
                .iter()
                .all(|pod| pod["metadata"]["annotations"][REQUIRED_SCC].is_null());
        let mut reviews = Vec::new();
        if let Ok(writer) = &self.writer
            && can_review
        {
            for pod in pods {
                let review = writer.review_scc(namespace, pod).await;
                if let Lookup::Found(name) = &review {
                    pod["metadata"]["annotations"][REQUIRED_SCC] = name.as_str().into();
                }
                reviews.push(review);
            }
        }
        let pods = originals.each_ref();
        if let [old, Lookup::Found(new)] = &reviews[..] {
            let old = old.as_ref().found().map(String::as_str);
            return Sccs::of(self.inventory, namespace).admitted(
                pods,
                old,
                new,
                "by OpenShift's review",
            );
        }
        let inventory = self.with_grants(namespace).await;
        let sccs = Sccs::of(&inventory, namespace);
        match &reviews[..] {
            [Lookup::Absent, Lookup::Absent] => Admission::failed_before(&sccs.explain(pods[1])),
            [_, Lookup::Absent] => Admission::Refused(sccs.explain(pods[1])),
            _ => sccs.check(
                pods,
                added,
                SccRefusal::latest(&inventory, workload).unwrap_or_default(),
            ),
        }
    }

    /// Returns the inventory with the bindings and roles that apply in a namespace.
    async fn with_grants(&self, namespace: &str) -> Inventory {
        let mut inventory = self.inventory.clone();
        if let Some(reader) = &self.fixer.reader {
            for key in scc::grant_lists(namespace) {
                if let Some(answer) = reader.detail(&key, &SecretAccess::default()).await {
                    inventory.details_mut().put(key, answer);
                }
            }
        }
        inventory
    }

    /// Reads the manifests of a kind in a namespace.
    async fn all_of(&self, kind: Kind, namespace: &str) -> Lookup<Vec<Value>> {
        let mut objects = self.inventory.objects_of_kind(kind.as_str());
        objects.retain(|object| object.key.namespace == namespace);
        if objects.is_empty() {
            return self
                .inventory
                .why_not_read(kind, namespace)
                .map_or(Lookup::Absent, Lookup::NotRead);
        }
        match self.fixer.manifests(self.inventory, &objects).await {
            Ok(manifests) => Lookup::Found(manifests.into_values().collect()),
            Err(err) => Lookup::NotRead(err.to_string().into()),
        }
    }
}

/// Applies a check to the objects that it is about. There is no result if none exists.
fn judge(
    name: &'static str,
    objects: &Lookup<Vec<Value>>,
    check: &dyn Fn(&[Value]) -> Admission,
) -> Option<CheckResult> {
    match objects {
        Lookup::Found(objects) => Some((name, check(objects))),
        Lookup::Absent => None,
        Lookup::NotRead(reason) => Some((name, Admission::Open(reason.to_string()))),
    }
}
