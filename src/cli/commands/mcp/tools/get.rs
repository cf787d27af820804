//! The tool `get`: one manifest, or the objects of a kind.

use schemars::JsonSchema;
use serde::Deserialize;
use serde_json::Value;

use super::{Call, ReadTool, ToolError, call::LIST_NAMES};
use crate::{
    assistant::collect,
    cli::{namespace::concerns, subject::unknown_kind},
    domain::{
        ApiKind, CompactSort, Conditions, Kind, Lookup, Object, ObjectRef, Text, counted,
        is_proxmox_kind,
    },
    insight::{health::status, volumes::backup::Backups},
    inventory::{DetailKey, Inventory},
    snapshot::{Snapshot, fetcher::Batch},
    sources::kube::KubeReader,
    yaml,
};

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct Get {
    /// One object, as kind/namespace/name or kind/name, or a kind to list, such as pods, pvc, apps,
    /// vms or certificates.cert-manager.io. The kinds of Proxmox VE are lxc, qemu, storage and
    /// pve-node.
    subject: String,
    /// The namespace to look in.
    namespace: Option<String>,
}

impl ReadTool for Get {
    const NAME: &'static str = "get";
    const DESCRIPTION: &'static str = "Read the manifest of one object, or list the objects of a \
        kind with their state. The values of a Secret are never shown.";

    async fn run(self, call: &mut Call<'_>) -> Result<String, ToolError> {
        let subject = self.subject.trim();
        if !subject.contains(['/', ' ']) {
            return list(call, subject, self.namespace).await;
        }
        call.prefer(self.namespace);
        let object = call.find(subject).await?;
        let manifest = collect::whole_manifest(&call.ctx, &call.snapshot, &object).await;
        let advice = "`diagnose` and `evidence` show what else is known about it.";
        let manifest = manifest.map_err(|err| ToolError::new(err, advice))?;
        let text = yaml::to_string(&manifest).map_err(|err| ToolError::new(err, advice))?;
        let backup = call
            .backup_status(&object)
            .map(|status| format!("# Backup {status}\n"));
        Ok(format!(
            "# {}\n{}{text}",
            object.short(),
            backup.unwrap_or_default()
        ))
    }
}

/// The objects of a kind.
struct Listing {
    /// Each object with its state.
    rows: Vec<(ObjectRef, String)>,
    /// Why objects may be missing.
    gap: Option<Text>,
}

async fn list(
    call: &mut Call<'_>,
    word: &str,
    namespace: Option<String>,
) -> Result<String, ToolError> {
    let mut kinds = call.snapshot.inventory.kinds_matching(word);
    // a model also writes the plural of a short name, such as `pvcs`
    if let Some(singular) = word.strip_suffix('s') {
        kinds.extend(call.snapshot.inventory.kinds_matching(singular));
    }
    let unknown = || ToolError::new(unknown_kind(&call.ctx, &call.snapshot, word), LIST_NAMES);
    let kind = kinds.first().ok_or_else(unknown)?;
    let Listing { mut rows, gap } = match of_proxmox(&call.snapshot.inventory, kind) {
        Some(listing) => listing,
        None => {
            let only = call.select(namespace)?;
            let api_kind = call.snapshot.inventory.api_kind(kind);
            let only = if api_kind.is_none_or(|kind| kind.namespaced) {
                only
            } else {
                None
            };
            of_cluster(&mut call.snapshot, kind, only.as_deref()).await
        }
    };
    if Kind::parse(kind) == Some(Kind::Claim) {
        add_backups(call, &mut rows);
    }
    rows.compact_sort();
    // the other reasons say less, such as that a list was not collected
    let incomplete = call.snapshot.inventory.why_incomplete(kind, None);
    let gap = incomplete.map(Text::from).or(gap);
    let count = match rows.len() {
        0 if gap.is_some() => "not known".to_owned(),
        count => counted(count, "object"),
    };
    let mut lines = vec![format!("{kind}: {count}")];
    lines.extend(gap.map(|reason| format!("Not read, so objects may be missing: {reason}")));
    for (object, state) in rows {
        lines.push(format!("{}  {state}", object.short()).trim_end().into());
    }
    Ok(lines.join("\n"))
}

/// Adds the backup status to the state of each bound PVC.
fn add_backups(call: &Call<'_>, rows: &mut [(ObjectRef, String)]) {
    let inventory = &call.snapshot.inventory;
    let max_age_days = call.ctx.profile.backup_max_age_days;
    let backups = Backups::new(inventory, max_age_days, call.snapshot.now);
    for (object, state) in rows {
        let pvc = inventory.claims.get(&object.key);
        if let Some(pvc) = pvc.filter(|pvc| !pvc.volume.is_empty()) {
            *state += &format!(", backup {}", backups.check(pvc).status.as_str());
        }
    }
}

async fn of_cluster(snapshot: &mut Snapshot, kind: &Text, only: Option<&str>) -> Listing {
    let namespace = only.unwrap_or_default();
    if let Some(kind @ (Kind::ConfigMap | Kind::Secret)) = Kind::parse(kind)
        && let Some(reader) = snapshot.reader()
    {
        return names(&reader, kind, namespace).await;
    }
    let is_stored = Kind::parse(kind).is_some() || snapshot.inventory.is_listed(kind);
    let mut gap =
        Kind::parse(kind).and_then(|kind| snapshot.inventory.why_not_read(kind, namespace));
    if !is_stored {
        let details = vec![DetailKey::List {
            kind: kind.clone(),
            namespace: namespace.into(),
        }];
        let logs = Vec::new();
        snapshot.fetch(Batch { logs, details }).await;
        match snapshot.inventory.list_of(kind, namespace) {
            Lookup::Found(objects) => {
                let rows = objects.into_iter().map(|object| {
                    let reference = ObjectRef::at(kind.clone(), &object.meta.key);
                    (reference, status::summary(object))
                });
                let rows = rows.collect();
                return Listing { rows, gap };
            }
            Lookup::NotRead(reason) => gap = Some(reason),
            Lookup::Absent => {}
        }
    }
    let inventory = &snapshot.inventory;
    let objects = inventory.objects_of_kind(kind).into_iter();
    let selected =
        objects.filter(|object| only.is_none_or(|only| concerns(inventory, object, only)));
    let rows = selected.map(|object| {
        let state = inventory.object(&object).as_ref().map(state);
        (object, state.unwrap_or_default())
    });
    let rows = rows.collect();
    Listing { rows, gap }
}

/// Lists a kind that is not watched. Only the metadata is requested.
async fn names(reader: &KubeReader, kind: Kind, namespace: &str) -> Listing {
    let mut rows = Vec::new();
    let visit = |page: &str| {
        // the reader has checked that the page is JSON
        let page: Value = serde_json::from_str(page).unwrap_or_default();
        for item in page["items"].as_array().into_iter().flatten() {
            let field = |name: &str| item["metadata"][name].as_str().unwrap_or_default();
            let object = ObjectRef::new(kind.as_str(), field("namespace"), field("name"));
            rows.push((object, String::new()));
        }
    };
    let path = ApiKind::of(kind).path(namespace);
    let result = reader.pages(&path, "", true, visit).await;
    let gap = result.err().map(|reason| reason.as_str().into());
    Listing { rows, gap }
}

/// Describes an object in a few words, or in none if its kind has no state.
fn state(object: &Object) -> String {
    match object {
        Object::Pod(pod) => format!(
            "{}, {}/{} ready, {} restarts, node {}",
            pod.status_word(),
            pod.ready_count(),
            pod.spec.containers.len(),
            pod.restarts(),
            pod.node.as_deref().unwrap_or("none")
        ),
        Object::Workload(workload) => format!("{}/{} ready", workload.ready, workload.desired),
        Object::Job(job) => format!(
            "{} active, {} succeeded, {} failed",
            job.active, job.succeeded, job.failed
        ),
        Object::Claim(pvc) => {
            let class = pvc.class.as_deref().unwrap_or("none");
            format!(
                "{}, {}, class {class}",
                pvc.phase,
                pvc.requested.in_manifest()
            )
        }
        Object::Node(node) if node.conditions.as_slice().holds("Ready") => "Ready".into(),
        Object::Node(_) => "NotReady".into(),
        Object::App(app) => format!("{}, {}", app.sync.as_str(), app.true_health().as_str()),
        Object::Vm(vm) => vm.status.to_string(),
        Object::Vmi(vmi) => format!("{} {}", vmi.phase, vmi.node),
        Object::Event(event) => {
            let subject = event.subject().short();
            format!("{subject} {}: {}", event.reason, event.message)
        }
        Object::Custom(custom) => status::summary(custom),
        _ => String::new(),
    }
}

/// Returns `None` unless the kind is one of Proxmox VE.
fn of_proxmox(inventory: &Inventory, kind: &str) -> Option<Listing> {
    if !is_proxmox_kind(kind) {
        return None;
    }
    let mut rows = Vec::new();
    let mut gaps = Vec::new();
    for (installation, state) in inventory.proxmox.iter() {
        let guests = state.guests.iter().map(|guest| {
            let state = format!("{} {} on {}", guest.name, guest.status, guest.node);
            (guest.kind.as_str(), guest.id.to_string(), state)
        });
        let storages = state.storages.iter().map(|storage| {
            let state = format!("{} on {}", storage.kind, storage.node);
            ("storage", storage.name.to_string(), state)
        });
        let hosts = state.nodes.iter();
        let hosts = hosts.map(|host| ("pve-node", host.name.to_string(), host.status.to_string()));
        let all = guests.chain(storages).chain(hosts);
        let selected = all.filter(|(other, ..)| *other == kind);
        rows.extend(
            selected.map(|(_, name, state)| (ObjectRef::new(kind, installation, &name), state)),
        );
        gaps.extend(state.gaps.iter().map(ToString::to_string));
        let missing = state.missing.iter();
        gaps.extend(missing.map(|missing| format!("no {} on {}", missing.privilege, missing.path)));
    }
    if inventory.proxmox.is_empty() {
        gaps.push("no Proxmox VE was read".into());
    }
    let gap = (!gaps.is_empty()).then(|| gaps.join("; ").as_str().into());
    Some(Listing { rows, gap })
}
