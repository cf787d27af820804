//! API discovery: the kinds that the server has, and their versions.

use std::collections::{BTreeMap, BTreeSet};

use futures::{StreamExt, stream};
use serde_json::Value;

use super::http::{Getter, ReadError};
use crate::{
    domain::{ApiKind, Kind, kind_name_among},
    sources::kube::decode::crd::Json,
};

/// Number of concurrent group requests if the server has no aggregated discovery.
const CONCURRENT_REQUESTS: usize = 8;

const AGGREGATED: &str = "application/json;g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList,application/json;g=apidiscovery.k8s.io;v=v2beta1;as=APIGroupDiscoveryList,application/json";

/// The kinds that a server has, each with its path prefix, such as `/apis/apps/v1`.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Served {
    prefixes: BTreeMap<Kind, String>,
    /// Whether metrics.k8s.io is served.
    pub metrics: bool,
    /// Every kind in its preferred version; complete only after [`discover_all`].
    pub kinds: Vec<ApiKind>,
    /// The groups that exist, but whose kinds are not known because their server does not answer.
    pub stale_groups: BTreeSet<String>,
}

impl Served {
    /// Whether it is from [`discover_all`]. [`discover`] covers only some groups, and not the core group.
    pub(crate) fn is_complete(&self) -> bool {
        self.kinds.iter().any(|kind| kind.group.is_empty())
    }

    /// Returns the API path of a kind's objects in one namespace or in all; `None` if the server
    /// has no such kind.
    pub(crate) fn path(&self, kind: Kind, namespace: Option<&str>) -> Option<String> {
        Some(list_path(self.prefix(kind)?, kind, namespace))
    }

    /// Returns the path of the group and version in which the server has a kind.
    pub(crate) fn prefix(&self, kind: Kind) -> Option<&str> {
        self.prefixes.get(&kind).map(|prefix| &**prefix)
    }
}

/// Returns the path of a list below the prefix of its kind.
pub(crate) fn list_path(prefix: &str, kind: Kind, namespace: Option<&str>) -> String {
    let plural = kind.resource().plural;
    match namespace {
        Some(namespace) => format!("{prefix}/namespaces/{namespace}/{plural}"),
        None => format!("{prefix}/{plural}"),
    }
}

/// Asks the server which of [`Kind::ALL`] it has.
pub(crate) async fn discover(getter: &Getter) -> Result<Served, ReadError> {
    let is_known = |group: &str| Kind::ALL.iter().any(|kind| kind.resource().group == group);
    discover_groups(getter, is_known).await
}

/// Asks the server for all its kinds.
pub(in crate::sources::kube) async fn discover_all(getter: &Getter) -> Result<Served, ReadError> {
    let (served, core) = tokio::join!(discover_groups(getter, |_| true), getter.json("/api/v1"));
    let mut served = served?;
    resource_list(&mut served, "", "v1", Json(&core?));
    let name = |kind: &ApiKind| {
        let all = served.kinds.iter().map(|kind| (&*kind.kind, &*kind.group));
        kind_name_among(&kind.kind, &kind.group, all)
    };
    let named = served.kinds.iter().map(|kind| ApiKind {
        name: name(kind).into(),
        ..kind.clone()
    });
    served.kinds = named.collect();
    Ok(served)
}

/// Discovers API groups. Without aggregated discovery each group needs its own request, so only the
/// wanted ones are queried.
async fn discover_groups(
    getter: &Getter,
    is_wanted: fn(&str) -> bool,
) -> Result<Served, ReadError> {
    let mut served = Served::default();
    for kind in Kind::ALL
        .iter()
        .copied()
        .filter(|kind| kind.resource().group.is_empty())
    {
        served.prefixes.insert(kind, "/api/v1".into());
    }
    let (_, body) = getter.get("/apis", AGGREGATED).await?;
    let groups: Value = serde_json::from_slice(&body)
        .map_err(|err| ReadError::Unreadable(err.to_string().into()))?;
    let groups = Json(&groups);
    if groups.text("kind") == "APIGroupDiscoveryList" {
        aggregated(groups, &mut served);
    } else {
        legacy(getter, groups, is_wanted, &mut served).await;
    }
    Ok(served)
}

fn aggregated(groups: Json<'_>, served: &mut Served) {
    for group in groups.list("items") {
        let name = group.text("metadata.name");
        served.metrics |= name == "metrics.k8s.io";
        // Versions are listed in the server's order of preference.
        for version in group.list("versions") {
            if version.text("freshness") == "Stale" && version.list("resources").next().is_none() {
                add_stale(served, name, version.text("version"));
            }
            for resource in version.list("resources") {
                let mut subresources = resource.list("subresources");
                let kind = ApiKind {
                    kind: resource.text("responseKind.kind").into(),
                    singular: resource.text("singularResource").into(),
                    namespaced: resource.text("scope") == "Namespaced",
                    has_status: subresources
                        .any(|subresource| subresource.text("subresource") == "status"),
                    ..common_fields(
                        name,
                        version.text("version"),
                        resource.text("resource"),
                        resource,
                    )
                };
                add(served, kind, resource);
            }
        }
    }
}

/// Reads the fields that both discovery formats have in common.
fn common_fields(group: &str, version: &str, plural: &str, resource: Json<'_>) -> ApiKind {
    ApiKind {
        group: group.into(),
        version: version.into(),
        plural: plural.into(),
        short_names: resource.texts("shortNames").map(String::from).collect(),
        is_in_all: resource
            .texts("categories")
            .any(|category| category == "all"),
        listable: resource.texts("verbs").any(|verb| verb == "list"),
        ..ApiKind::default()
    }
}

fn add(served: &mut Served, kind: ApiKind, resource: Json<'_>) {
    record_prefix(served, &kind.group, &kind.version, &kind.plural);
    let is_same = |old: &ApiKind| old.kind == kind.kind && old.group == kind.group;
    // `events.k8s.io` serves the same events as the core group, in another form.
    let is_repeated = kind.group == "events.k8s.io" || served.kinds.iter().any(is_same);
    let is_readable = kind.listable || resource.texts("verbs").any(|verb| verb == "get");
    if is_readable && !is_repeated && !kind.kind.is_empty() {
        served.kinds.push(kind);
    }
}

/// Records a group whose kinds are not known. Those in [`Kind::ALL`] are asked for all the same, so that
/// their lists report the failure.
fn add_stale(served: &mut Served, group: &str, version: &str) {
    served.stale_groups.insert(group.into());
    for resource in Kind::ALL.iter().map(|kind| kind.resource()) {
        if (resource.group, resource.version) == (group, version) {
            record_prefix(served, group, version, resource.plural);
        }
    }
}

fn record_prefix(served: &mut Served, group: &str, version: &str, plural: &str) {
    let found = Kind::ALL
        .iter()
        .find(|kind| kind.resource().group == group && kind.resource().plural == plural);
    if group.is_empty() {
        return;
    }
    let Some(kind) = found.copied() else {
        return;
    };
    let wanted = kind.resource().version;
    // Prefer the version that the decoder was written for over the server's preferred version.
    if version == wanted || !served.prefixes.contains_key(&kind) {
        served
            .prefixes
            .insert(kind, format!("/apis/{group}/{version}"));
    }
}

async fn legacy(
    getter: &Getter,
    groups: Json<'_>,
    is_wanted: fn(&str) -> bool,
    served: &mut Served,
) {
    let mut versions = Vec::new();
    for group in groups.list("groups") {
        let name = group.text("name");
        served.metrics |= name == "metrics.k8s.io";
        if is_wanted(name) {
            let all = group.list("versions");
            versions
                .extend(all.map(|version| (name.to_owned(), version.text("version").to_owned())));
        }
    }
    let mut responses = stream::iter(versions)
        .map(|(group, version)| async move {
            let response = getter.json(&format!("/apis/{group}/{version}")).await;
            (group, version, response)
        })
        .buffered(CONCURRENT_REQUESTS);
    while let Some((group, version, response)) = responses.next().await {
        // One broken aggregated API must not hide the others.
        match response {
            Ok(list) => resource_list(served, &group, &version, Json(&list)),
            Err(ReadError::NotFound(_) | ReadError::Forbidden(..)) => {}
            Err(_) => add_stale(served, &group, &version),
        }
    }
}

/// Adds the kinds of an `APIResourceList`, which lists subresources next to their resources.
fn resource_list(served: &mut Served, group: &str, version: &str, list: Json<'_>) {
    for resource in list.list("resources") {
        let plural = resource.text("name");
        if plural.contains('/') {
            continue;
        }
        let status = format!("{plural}/status");
        let kind = ApiKind {
            kind: resource.text("kind").into(),
            singular: resource.text("singularName").into(),
            namespaced: resource.flag("namespaced"),
            has_status: list
                .list("resources")
                .any(|entry| entry.text("name") == status),
            ..common_fields(group, version, plural, resource)
        };
        add(served, kind, resource);
    }
}
