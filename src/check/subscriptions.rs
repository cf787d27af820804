//! Compares a Subscription of OLM with what its catalog offers, and with the OperatorGroup beside it.

use serde_json::Value;

use super::Checker;
use crate::{
    check::rules::{Changed, CheckKind, ObjectResult, Syncs},
    domain::{
        Key, ObjectRef,
        declared::manifest::{group, kind, namespace, object_of},
        edit::{FieldPath, Repair},
        is_dns_label, join_truncated,
        json::{items, text, texts},
    },
    snapshot::{installations::list, manifests::whole::readable},
    sources::kube::url_encode,
};

const OLM: &str = "operators.coreos.com";
const PACKAGE_FIELDS: [&str; 4] = ["name", "channel", "source", "sourceNamespace"];

fn is_of_olm(manifest: &Value, wanted: &str) -> bool {
    group(manifest) == OLM && kind(manifest) == wanted
}

impl Checker {
    /// Judges the Subscriptions whose package or OperatorGroup changes.
    pub(super) async fn subscriptions(&self, syncs: &Syncs) -> Vec<ObjectResult> {
        let mut results = Vec::new();
        let all: Vec<Changed<'_>> = syncs
            .applied()
            .filter(|one| {
                is_of_olm(one.after, "Subscription") && one.sync.is_here && !one.sync.is_live
            })
            .collect();
        for change in all {
            let within = namespace(change.after);
            let is_same =
                |field: &&str| change.before["spec"][field] == change.after["spec"][field];
            let has_new_group = syncs
                .changed_in(within, &["OperatorGroup"])
                .any(|one| one.before["spec"] != one.after["spec"]);
            if !PACKAGE_FIELDS.iter().all(is_same) || has_new_group {
                results.extend(
                    self.subscription(change, syncs)
                        .await
                        .err()
                        .map(|result| *result),
                );
            }
        }
        results
    }

    async fn subscription(
        &self,
        change: Changed<'_>,
        syncs: &Syncs,
    ) -> Result<(), Box<ObjectResult>> {
        let package = self.package(change, syncs).await?;
        let channel = channel(change, &package["status"])?;
        let Some(groups) = self.operator_groups(namespace(change.after), syncs).await else {
            return Err(change
                .not_checked(CheckKind::Operator, "the OperatorGroups were not read")
                .into());
        };
        install_mode(change, channel, &groups).map_or(Ok(()), |result| {
            Err(result.certain_if(!syncs.is_partial).into())
        })
    }

    /// Returns the PackageManifest that a Subscription names.
    async fn package(
        &self,
        change: Changed<'_>,
        syncs: &Syncs,
    ) -> Result<Value, Box<ObjectResult>> {
        let spec = &change.after["spec"];
        let wanted = text(&spec["name"]);
        let catalog = Key::new(text(&spec["sourceNamespace"]), text(&spec["source"]));
        let unknown = |reason: String| Box::new(change.not_checked(CheckKind::Operator, reason));
        let source = ObjectRef::at("CatalogSource", &catalog);
        if syncs
            .find(&source)
            .is_some_and(|one| one.before != one.after)
        {
            return Err(unknown(format!(
                "its catalog {} changes with it",
                catalog.name
            )));
        }
        let Some(offers) = self.offers(&catalog.namespace, wanted).await else {
            return Err(unknown(format!(
                "the PackageManifest of {wanted} was not read"
            )));
        };
        let catalog_of = |offer: &Value| {
            let status = &offer["status"];
            Key::new(
                text(&status["catalogSourceNamespace"]),
                text(&status["catalogSource"]),
            )
        };
        let is_named = |offer: &&Value| {
            let own = catalog_of(offer);
            own.name == catalog.name && ["", &*catalog.namespace].contains(&&*own.namespace)
        };
        if let Some(offer) = offers.iter().find(is_named) {
            return Ok(offer.clone());
        }
        let live = self
            .inventory
            .custom("CatalogSource")
            .and_then(|all| all.get(&catalog));
        let state = live.and_then(|live| live.text("status.connectionState.lastObservedState"));
        if state.is_some_and(|state| state != "READY") {
            return Err(unknown(format!(
                "its catalog {} is not ready",
                catalog.name
            )));
        }
        let missing = format!("the catalog {catalog} has no package {wanted}");
        Err(Box::new(match &offers[..] {
            [] => refused(change, "name", missing),
            [only] if catalog_of(only).namespace == catalog.namespace => ObjectResult {
                repair: Some(Repair::set(&["spec", "source"], &catalog_of(only).name)),
                ..refused(
                    change,
                    "source",
                    format!("{missing}. It is in {}", catalog_of(only).name),
                )
            },
            several => {
                let names =
                    Vec::from_iter(several.iter().map(|offer| catalog_of(offer).to_string()));
                refused(
                    change,
                    "source",
                    format!("{missing}. It is in {}", names.join(" and ")),
                )
            }
        }))
    }

    /// Returns the PackageManifests of one package, of which each catalog may have one.
    async fn offers(&self, within: &str, package: &str) -> Option<Vec<Value>> {
        let Some(reader) = &self.reader else {
            let object = ObjectRef::new("PackageManifest", within, package);
            let found = readable(&self.ctx, None, &self.inventory, vec![object]).await;
            // A dump need not have every package.
            return (!found.is_empty()).then(|| found.into_values().collect());
        };
        if !is_dns_label(within)
            || self
                .inventory
                .lacks_kind("PackageManifest", "packages.operators.coreos.com")
        {
            return None;
        }
        let path = format!("/apis/packages.{OLM}/v1/namespaces/{within}/packagemanifests");
        let query = format!("fieldSelector=metadata.name%3D{}", url_encode(package));
        list(reader, &path, &query, false).await
    }

    /// Returns the OperatorGroups that a namespace has after the change.
    async fn operator_groups(&self, within: &str, syncs: &Syncs) -> Option<Vec<Value>> {
        let mut groups = match &self.reader {
            Some(reader) => {
                let path = format!(
                    "/apis/{OLM}/v1/namespaces/{}/operatorgroups",
                    url_encode(within)
                );
                list(reader, &path, "", false).await?
            }
            None => {
                let mut objects = self.inventory.objects_of_kind("OperatorGroup");
                objects.retain(|object| object.key.namespace == within);
                let found = readable(&self.ctx, None, &self.inventory, objects).await;
                found.into_values().collect()
            }
        };
        let is_here = |one: &Changed<'_>| {
            one.sync.is_here
                && is_of_olm(one.manifest(), "OperatorGroup")
                && namespace(one.manifest()) == within
        };
        for change in syncs.objects().filter(is_here) {
            if !change.after.is_null() || change.fate().is_deletion() {
                groups.retain(|live| object_of(live).key != change.object().key);
            }
            groups.extend((!change.after.is_null()).then(|| change.after.clone()));
        }
        (self.has_server() || !groups.is_empty()).then_some(groups)
    }
}

fn refused(change: Changed<'_>, field: &str, reason: String) -> ObjectResult {
    change
        .refused(CheckKind::Operator, reason)
        .at(FieldPath::of(&["spec", field]))
}

/// Returns the channel that a Subscription follows, from the status of its PackageManifest.
fn channel<'p>(change: Changed<'_>, package: &'p Value) -> Result<&'p Value, Box<ObjectResult>> {
    let spec = &change.after["spec"];
    let default = text(&package["defaultChannel"]);
    let wanted = spec["channel"]
        .as_str()
        .filter(|name| !name.is_empty())
        .unwrap_or(default);
    let channels = items(&package["channels"]);
    channels
        .iter()
        .find(|channel| channel["name"] == wanted)
        .ok_or_else(|| {
            let names = Vec::from_iter(channels.iter().map(|channel| text(&channel["name"])));
            let reason = format!(
                "the package {} has no channel {wanted}. It has {}, and its default is {default}",
                text(&spec["name"]),
                join_truncated(&names, 6)
            );
            refused(change, "channel", reason).into()
        })
}

fn install_mode(change: Changed<'_>, channel: &Value, groups: &[Value]) -> Option<ObjectResult> {
    let within = namespace(change.after);
    let [group] = groups else {
        let count = groups.len();
        let reason =
            format!("OLM needs exactly one OperatorGroup in namespace {within}, which has {count}");
        return Some(refused(change, "name", reason));
    };
    let mode = match texts(&group["spec"]["targetNamespaces"])[..] {
        [] if group["spec"]["selector"]
            .as_object()
            .is_some_and(|selector| !selector.is_empty()) =>
        {
            let reason = "its OperatorGroup selects namespaces by their labels";
            return Some(change.not_checked(CheckKind::Operator, reason));
        }
        [] | [""] => "AllNamespaces",
        [only] if only == within => "OwnNamespace",
        [_] => "SingleNamespace",
        _ => "MultiNamespace",
    };
    let modes = items(&channel["currentCSVDesc"]["installModes"]);
    let supported = modes.iter().filter(|one| one["supported"] == true);
    let supported = Vec::from_iter(supported.map(|one| text(&one["type"])));
    (!modes.is_empty() && !supported.contains(&mode)).then(|| {
        let reason = format!(
            "OperatorGroup {} asks for the install mode {mode}, but the operator supports only {}. Change its targetNamespaces",
            object_of(group).key.name,
            supported.join(" and ")
        );
        refused(change, "name", reason)
    })
}
