//! Lays the manifests over the inventory, and diagnoses the cluster before and after the change.

use super::Checker;
use crate::{
    check::rules::{ObjectResult, Syncs, dangling, future, references, secrets},
    domain::{
        BeforeAfter, Kind, LogBook, Lookup, ObjectRef, Text,
        declared::manifest::{destination_namespace, kind, namespace, sync_option},
    },
    insight::{
        admission::{scc, template::pod_of},
        diagnosis::{DiagnosisInput, Runbooks, preview},
    },
    inventory::{Basis, Detail, DetailKey, Inventory},
    sources::{
        config_data::SecretAccess,
        kube::{Manifest, ManifestReader},
    },
    stores::runbooks,
};
use serde_json::{Value, json};
use std::collections::BTreeSet;

/// The beginnings of the names of the ClusterRoles that Kubernetes and OpenShift bring.
const BUILT_IN_ROLES: [&str; 6] = [
    "system:",
    "cluster-",
    "admin",
    "edit",
    "view",
    "extension-apiserver-",
];

pub(super) fn decode(manifest: &Value) -> Manifest {
    ManifestReader::default()
        .read(&manifest.to_string())
        .unwrap_or_default()
}

fn namespaces(syncs: &Syncs) -> BTreeSet<Text> {
    syncs
        .changed()
        .chain(syncs.removed())
        .filter(|changed| changed.sync.is_here)
        .map(|changed| namespace(changed.manifest()).into())
        .collect()
}

/// Returns the Namespace that an Application makes with `managedNamespaceMetadata`.
pub(super) fn managed_namespace(app: &Value) -> Option<Value> {
    let mut metadata = app["spec"]["syncPolicy"]["managedNamespaceMetadata"].clone();
    if !metadata.is_object() || sync_option(app, &Value::Null, "CreateNamespace") != "true" {
        return None;
    }
    metadata["name"] = destination_namespace(app).into();
    Some(json!({"apiVersion": "v1", "kind": "Namespace", "metadata": metadata}))
}

fn lay_over(inventory: &mut Inventory, manifests: &[&Value]) {
    for manifest in manifests
        .iter()
        .filter(|manifest| kind(manifest) != "CustomResourceDefinition")
    {
        let Manifest {
            objects, contents, ..
        } = decode(manifest);
        objects
            .into_iter()
            .for_each(|object| future::apply(inventory, manifest, object));
        for (key, data) in contents {
            let detail = if kind(manifest) == "Secret" {
                data.into_secret(&SecretAccess::NamesOnly)
            } else {
                data.into_config_map()
            };
            inventory.details_mut().put(key, Lookup::Found(detail));
        }
    }
    future::generate_secrets(inventory, manifests);
}

impl Checker {
    /// Returns the cluster with the manifests from before the change, and with those after it.
    pub(super) async fn versions(&self, syncs: &Syncs) -> BeforeAfter<Inventory> {
        let mut before = self.with_references(syncs).await;
        self.look_up_targets(syncs, &mut before).await;
        // Their controller has yet to follow the new pods and selectors.
        for namespace in namespaces(syncs)
            .iter()
            .filter(|namespace| !namespace.is_empty())
        {
            before.replace_all(Kind::EndpointSlice.as_str(), namespace, Vec::new());
        }
        let mut after = before.clone();
        for removed in syncs.removed().filter(|removed| removed.sync.is_here) {
            future::remove(&mut after, removed.before);
        }
        for change in syncs.changed().chain(syncs.removed()) {
            if change.sync.is_here {
                future::leave_secret(&mut after, change);
            }
        }
        let others = syncs.others.iter().map(|(_, object)| object);
        let here = syncs.all.iter().filter(|sync| sync.is_here);
        lay_over(
            &mut before,
            &Vec::from_iter(
                others
                    .clone()
                    .chain(here.clone().flat_map(|sync| sync.before.values())),
            ),
        );
        let managed: Vec<Value> = here
            .clone()
            .filter_map(|sync| managed_namespace(&sync.app))
            .collect();
        lay_over(&mut after, &Vec::from_iter(&managed));
        lay_over(
            &mut after,
            &Vec::from_iter(others.chain(here.flat_map(|sync| sync.after.values()))),
        );
        BeforeAfter { before, after }
    }

    /// Returns the inventory with what the changed objects refer to, and with the grants of SCCs.
    async fn with_references(&self, syncs: &Syncs) -> Inventory {
        let changed: Vec<_> = syncs
            .applied()
            .filter(|applied| {
                applied.sync.is_here && (applied.before != applied.after || applied.sync.is_live)
            })
            .collect();
        let objects = changed
            .iter()
            .flat_map(|applied| decode(applied.after).objects);
        let required: BTreeSet<ObjectRef> = objects
            .flat_map(|object| {
                let needs = preview::needs(&object).into_iter();
                let mut needed: Vec<ObjectRef> = needs.map(|(_, needed)| needed).collect();
                if self.has_cluster {
                    needed.extend(secrets::needed_by(&object, &self.inventory));
                }
                needed
            })
            .filter(|needed| {
                syncs
                    .find(needed)
                    .is_none_or(|applied| applied.before.is_null())
            })
            .collect();
        let with_pods = changed
            .iter()
            .filter(|applied| pod_of(applied.after).is_some())
            .map(|applied| namespace(applied.after));
        let with_sccs = with_pods
            .filter(|namespace| !self.has_cluster || scc::apply_in(&self.inventory, namespace));
        let mut details: BTreeSet<DetailKey> = with_sccs.flat_map(scc::grant_lists).collect();
        if !self.has_cluster {
            let mut inventory = future::empty_cluster(self.ctx.now());
            details.into_iter().for_each(|list| {
                inventory
                    .details_mut()
                    .put(list, Lookup::Found(Detail::List([].into())))
            });
            for object in required {
                let is_provided = object.kind.ends_with("Class")
                    || object.kind.ends_with("Role")
                        && BUILT_IN_ROLES
                            .iter()
                            .any(|start| object.key.name.starts_with(start));
                inventory.set_checked(
                    object,
                    if is_provided {
                        Lookup::NotRead("there is no cluster".into())
                    } else {
                        Lookup::Absent
                    },
                );
            }
            return inventory;
        }
        let Some(reader) = &self.reader else {
            return self.inventory.clone();
        };
        details.extend(
            required
                .iter()
                .filter(|object| object.kind == "ConfigMap")
                .map(|object| DetailKey::ConfigMap(object.key.clone())),
        );
        let mut inventory = match reader
            .refreshed(
                &self.inventory,
                Basis {
                    required,
                    ..Basis::default()
                },
            )
            .await
        {
            Ok(inventory) => inventory,
            Err(err) => {
                self.silence.get_or_init(|| err.to_string());
                return self.inventory.clone();
            }
        };
        let reads = details.into_iter().map(|key: DetailKey| async move {
            Some((reader.detail(&key, &SecretAccess::NamesOnly).await?, key))
        });
        for (answer, key) in futures::future::join_all(reads.collect::<Vec<_>>())
            .await
            .into_iter()
            .flatten()
        {
            inventory.details_mut().put(key, answer);
        }
        inventory
    }

    /// Finds out whether the objects exist that `dangling` follows, of which the inventory lacks most kinds.
    async fn look_up_targets(&self, syncs: &Syncs, inventory: &mut Inventory) {
        let changed = syncs
            .changed()
            .filter(|change| change.sync.is_here && !change.sync.is_live);
        let mut targets =
            BTreeSet::from_iter(changed.flat_map(|change| dangling::referenced(change.after)));
        targets.retain(|target| matches!(inventory.exists(target), Lookup::NotRead(_)));
        for target in targets {
            let answer = match &self.reader {
                Some(reader) => reader.uid(&target).await.ok().map(|uid| uid.is_some()),
                None => (!self.has_cluster).then_some(false),
            };
            if let Some(exists) = answer {
                inventory.set_checked(
                    target,
                    if exists {
                        Lookup::Found(())
                    } else {
                        Lookup::Absent
                    },
                );
            }
        }
    }

    /// Returns whether a change ends a cause, if the objects alone show that cause.
    pub(crate) async fn ends(
        &self,
        syncs: &Syncs,
        runbook: &str,
        object: &ObjectRef,
    ) -> Option<bool> {
        let object = self.inventory.workload_of(object);
        let BeforeAfter { before, after } = self.versions(syncs).await.map(|inventory| {
            let input = DiagnosisInput {
                inventory: &inventory,
                logs: &LogBook::new(),
                runbooks: &Runbooks::default(),
                profile: &self.ctx.profile,
                now: self.ctx.now(),
            };
            preview::foresee(&input, &[object.key.namespace.clone()].into())
                .iter()
                .filter(|found| found.is_cause(runbook, &object))
                .count()
        });
        (before > 0).then_some(after < before)
    }

    /// Returns the faults that only the second version has.
    pub(super) fn new_faults(
        &self,
        syncs: &Syncs,
        BeforeAfter { before, after }: &BeforeAfter<Inventory>,
    ) -> Vec<preview::Foreseen> {
        let namespaces = namespaces(syncs);
        let foresee = |inventory, runbooks: &Runbooks| {
            preview::foresee(
                &DiagnosisInput {
                    inventory,
                    logs: &LogBook::new(),
                    runbooks,
                    profile: &self.ctx.profile,
                    now: self.ctx.now(),
                },
                &namespaces,
            )
        };
        let known = foresee(before, &Runbooks::default());
        let added = |runbooks: &Runbooks| {
            Vec::from_iter(
                foresee(after, runbooks)
                    .into_iter()
                    .filter(|found| !known.iter().any(|old| old.is_same(found))),
            )
        };
        let mut new = added(&Runbooks::default());
        // The runbooks only give the titles here, and take longer to load than a good push to check.
        if new.iter().any(|found| found.missing.is_none())
            && let Ok(runbooks) = runbooks::load(&self.ctx.paths.runbooks())
        {
            new = added(&runbooks);
        }
        // Without a cluster, what others have been using is taken to exist.
        new.retain(|found| {
            self.has_cluster
                || found.missing.is_none()
                || known.iter().all(|old| old.missing != found.missing)
        });
        let services = syncs
            .removed()
            .filter(|removed| removed.sync.is_here && kind(removed.before) == "Service");
        new.extend(
            services
                .flat_map(|removed| preview::abandoned_clients(before, after, &removed.object())),
        );
        new
    }

    /// Ties each new fault to the change behind it, and adds the objects that wait for a later sync wave
    /// and the broken paths of Secrets.
    pub(super) fn diagnose(
        &self,
        syncs: &Syncs,
        versions: &BeforeAfter<Inventory>,
    ) -> Vec<ObjectResult> {
        let waiting = syncs
            .changed()
            .filter_map(|change| references::needs_later_wave(change, syncs, versions.as_ref()));
        self.new_faults(syncs, versions)
            .iter()
            .filter_map(|found| references::weigh(found, syncs, self.has_cluster))
            .chain(waiting.map(|result| result.certain_if(self.has_cluster)))
            .chain(secrets::broken_paths(syncs, versions, self.has_cluster))
            .collect()
    }
}
