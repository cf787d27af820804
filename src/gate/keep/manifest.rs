//! The manifests of kept PVs in the journal.
//!
//! The journal masks every text, and a mask in a manifest would be applied to a cluster. A manifest is
//! therefore a note with one line for each field, `POINTER JSON`. A field that holds a secret, or that
//! the journal would alter, has only its pointer.

use std::{collections::BTreeMap, io};

use serde_json::{Value, json};

use super::{choice::server_id, metadata, target_of};
use crate::{
    gate::{Target, exec::kube::session::Session},
    inventory::SavedVolume,
    journal::{EntryKind, Record},
    mask::{Masked, mask_fields},
    sources::kube::decode_pv,
};

/// The texts by which the notes are found again.
const SAVED: &str = "manifest of a kept PV";
const FORGOTTEN: &str = "the PV is no longer kept";

/// The objects of a note: the PV, and its cluster.
fn objects(pv: &Target, server: &str) -> Vec<String> {
    vec![pv.recorded(), cluster(server)]
}

fn cluster(server: &str) -> String {
    format!("cluster/{}", server_id(server))
}

/// Whether a note is about this API server. One from an earlier release has only the name of its context,
/// which for `oc` is `PROJECT/HOST:PORT/USER` with hyphens for the dots.
fn is_of_cluster(note: &Record, context: &str, server: &str) -> bool {
    if let Some(own) = note.objects.get(1) {
        return *own == cluster(server);
    }
    let host = server.split('/').nth(2).unwrap_or(server).replace('.', "-");
    let named = note.context.split('/').nth(1);
    note.context == context
        || named
            .is_some_and(|named| named.trim_end_matches(":443") == host.trim_end_matches(":443"))
}

/// Journals the manifest of a PV.
pub(super) fn save(session: &Session<'_>, pv: &Value) -> io::Result<()> {
    session.note(
        objects(&target_of(pv), session.server()),
        SAVED,
        lines_of(pv),
    )
}

/// Journals that the data of a PV no longer outlives it, so that its manifest is of no use.
pub(in crate::gate) fn forget(session: &Session<'_>, pv: &Target) -> io::Result<()> {
    session.note(objects(pv, session.server()), FORGOTTEN, Vec::new())
}

/// Returns the PVs whose manifest differs from the saved one, or was never saved.
pub(super) fn unsaved(mut pvs: Vec<Value>, saved: &[SavedVolume]) -> Vec<Value> {
    let saved: BTreeMap<&str, &Value> = saved
        .iter()
        .map(|volume| (&*volume.uid, &volume.manifest))
        .collect();
    pvs.retain(|pv| {
        let (manifest, ..) = parse(&lines_of(pv));
        saved.get(metadata(pv, "uid")) != Some(&&manifest)
    });
    pvs
}

/// Returns the newest manifest of each PV of a cluster, unless the PV was freed or is no longer kept.
pub(crate) fn saved_volumes(records: &[Record], context: &str, server: &str) -> Vec<SavedVolume> {
    let mut newest: BTreeMap<String, &Record> = BTreeMap::new();
    for record in records {
        let object = record
            .objects
            .first()
            .and_then(|object| object.split(' ').next());
        if let Some(object) = object.map(str::to_owned)
            && record.kind == EntryKind::Note
            && [SAVED, FORGOTTEN].contains(&&*record.reason)
            && is_of_cluster(record, context, server)
        {
            newest.insert(object, record);
        }
    }
    let notes = newest.into_values().filter(|note| note.reason == SAVED);
    notes.filter_map(read_note).collect()
}

fn read_note(note: &Record) -> Option<SavedVolume> {
    let (manifest, masked) = parse(&note.plan);
    let (_, uid) = note.objects.first()?.rsplit_once(" uid ")?;
    let mut released = manifest.clone();
    released["metadata"]["uid"] = uid.into();
    released["status"] = json!({"phase": "Released"});
    Some(SavedVolume {
        name: manifest["metadata"]["name"].as_str()?.into(),
        uid: uid.into(),
        volume: decode_pv(&released),
        saved: note.at.parse().ok()?,
        manifest,
        masked,
    })
}

/// Returns what it takes to create a PV again.
pub(in crate::gate) fn manifest_of(pv: &Value) -> Value {
    let mut manifest = json!({"metadata": {"name": pv["metadata"]["name"]}, "spec": pv["spec"]});
    for field in ["labels", "annotations"] {
        if let Some(pairs) = pv["metadata"][field].as_object() {
            let mut pairs = pairs.clone();
            pairs.remove("kubectl.kubernetes.io/last-applied-configuration");
            manifest["metadata"][field] = pairs.into();
        }
    }
    manifest
}

fn lines_of(pv: &Value) -> Vec<String> {
    let manifest = manifest_of(pv);
    let mut masked = manifest.clone();
    mask_fields(&mut masked);
    let mut lines = Vec::new();
    add_lines(&mut lines, "", &manifest, &masked);
    lines
}

fn add_lines(lines: &mut Vec<String>, pointer: &str, value: &Value, masked: &Value) {
    match value {
        Value::Object(fields) if !fields.is_empty() => {
            for (name, value) in fields {
                let escaped = ESCAPES.iter().fold(name.clone(), |name, (plain, code)| {
                    name.replace(plain, code)
                });
                add_lines(lines, &format!("{pointer}/{escaped}"), value, &masked[name]);
            }
        }
        Value::Array(items) if !items.is_empty() => {
            for (index, value) in items.iter().enumerate() {
                add_lines(
                    lines,
                    &format!("{pointer}/[{index}]"),
                    value,
                    &masked[index],
                );
            }
        }
        _ => {
            let line = format!("{pointer} {value}");
            let is_plain = value == masked && *Masked::command(&line) == *line;
            lines.push(if is_plain { line } else { pointer.into() });
        }
    }
}

/// The characters of a field's name that have a meaning in a line, each with its replacement.
const ESCAPES: [(&str, &str); 4] = [("~", "~0"), ("/", "~1"), ("[", "~2"), (" ", "~3")];

/// Returns the manifest, and the pointers of the fields that it lacks.
fn parse(lines: &[String]) -> (Value, Vec<String>) {
    let mut manifest = json!({"apiVersion": "v1", "kind": "PersistentVolume"});
    let mut masked = Vec::new();
    for line in lines {
        let (pointer, value) = line.split_once(' ').unwrap_or((line, ""));
        let value = serde_json::from_str(value).ok();
        match value.zip(pointer.strip_prefix('/')) {
            Some((value, path)) => insert(&mut manifest, path, value),
            None => masked.push(pointer.to_owned()),
        }
    }
    close_gaps(&mut manifest);
    (manifest, masked)
}

fn insert(into: &mut Value, path: &str, value: Value) {
    /// No list of a PV is longer. A damaged line must not allocate without limit.
    const MAX_ITEMS: usize = 10_000;
    let (step, rest) = path.split_once('/').unzip();
    let step = step.unwrap_or(path);
    let index = step
        .strip_prefix('[')
        .and_then(|rest| rest.strip_suffix(']'));
    let index = index.and_then(|digits| digits.parse::<usize>().ok());
    if into.is_null() {
        *into = if index.is_some() {
            json!([])
        } else {
            json!({})
        };
    }
    let place = match (into, index) {
        (Value::Array(items), Some(index)) if index < MAX_ITEMS => {
            items.resize(items.len().max(index + 1), Value::Null);
            &mut items[index]
        }
        (Value::Object(fields), None) => {
            let escapes = ESCAPES.iter().rev();
            let name = escapes.fold(step.to_owned(), |name, (plain, code)| {
                name.replace(code, plain)
            });
            fields.entry(name).or_insert(Value::Null)
        }
        _ => return,
    };
    match rest {
        Some(rest) => insert(place, rest, value),
        None => *place = value,
    }
}

/// Removes the places of the items that were left out of a list.
fn close_gaps(value: &mut Value) {
    match value {
        Value::Array(items) => {
            items.retain(|item| !item.is_null());
            items.iter_mut().for_each(close_gaps);
        }
        Value::Object(fields) => fields.values_mut().for_each(close_gaps),
        _ => {}
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{gate::keep::pvc_record, journal::Journal};

    const SERVER: &str = "https://api.lab.example:6443";

    #[test]
    fn a_note_without_a_cluster_is_found_by_its_context_or_the_server_in_that() {
        for (context, is_found) in [
            ("admin", true),
            ("wiki/api-lab-example:6443/me", true),
            ("wiki/api-other-example:6443/me", false),
            ("other", false),
        ] {
            let note = Record {
                context: context.into(),
                ..Record::new(EntryKind::Note, "1", "")
            };
            assert_eq!(is_of_cluster(&note, "admin", SERVER), is_found, "{context}");
        }
    }

    #[test]
    fn the_manifests_of_format_version_1_are_read_whole() {
        let folder = tempfile::tempdir().unwrap();
        let journal = Journal::in_folder(folder.path());
        let text = include_str!("../../../tests/fixtures/compat/d292bc2b/journal/journal.jsonl");
        std::fs::write(journal.path(), text).unwrap();
        let saved = saved_volumes(&journal.entries().unwrap(), "admin", SERVER);
        assert_eq!(saved.len(), 24);
        assert!(saved.iter().all(|pv| pv.masked.is_empty()));

        let library = saved.iter().find(|pv| pv.name == "media-library").unwrap();
        assert_eq!(library.uid, "3188ebe1-e0cd-439c-8539-00000000002c");
        let spec = json!({
            "accessModes": ["ReadWriteMany"],
            "capacity": {"storage": "11Ti"},
            "nfs": {"server": "172.16.160.100", "path": "/mnt/tank/media"},
            "persistentVolumeReclaimPolicy": "Retain",
            "storageClassName": "",
            "volumeMode": "Filesystem",
            "claimRef": {
                "kind": "PersistentVolumeClaim",
                "namespace": "media",
                "name": "media-library",
                "uid": "cfc0659b-6017-4fb1-8cfb-00000000002d",
            },
        });
        assert_eq!(library.manifest["spec"], spec);

        let upload = saved.iter().find(|pv| pv.name.starts_with("pvc-04a77c20"));
        let mut pvc = json!({});
        pvc_record::apply(&upload.unwrap().manifest, &mut pvc);
        let expected = json!({
            "metadata": {"labels": {"velero.io/backup": "true"}, "annotations": {}},
            "spec": {"accessModes": ["ReadWriteMany"], "resources": {"requests": {"storage": "500Gi"}}},
        });
        assert_eq!(pvc, expected);
    }

    fn through_the_journal(pv: &Value) -> (SavedVolume, String) {
        let folder = tempfile::tempdir().unwrap();
        let journal = Journal::in_folder(folder.path());
        let note = Record {
            context: "lab".into(),
            reason: SAVED.into(),
            objects: objects(&target_of(pv), SERVER),
            plan: lines_of(pv),
            ..Record::new(EntryKind::Note, "1", "2026-01-01T00:00:00Z")
        };
        journal.append(&note).unwrap();
        assert_eq!(
            saved_volumes(&journal.entries().unwrap(), "lab", "https://other.example"),
            []
        );
        let saved = saved_volumes(&journal.entries().unwrap(), "renamed", SERVER).remove(0);
        (saved, std::fs::read_to_string(journal.path()).unwrap())
    }

    #[test]
    fn a_manifest_without_secrets_is_read_back_unchanged() {
        let term = json!({"matchExpressions": [{"key": "topology.topolvm.io/node", "operator": "In", "values": ["n1"]}]});
        let spec = json!({
            "claimRef": {"namespace": "external-secrets", "name": "token-cache", "uid": "7"},
            "csi": {
                "volumeHandle": "0001-0009-rook-ceph-0000000000000002-5b1f6c1e-8d0a-4c55-9f0e-2a7d3c4b5e6f",
                "nodeStageSecretRef": {"name": "smbcreds1", "namespace": "kube-system"},
                "volumeAttributes": {"0": "a b", "[1] ~2/x": "", "source": "//nas/share#a"},
            },
            "mountOptions": [],
            "nodeAffinity": {"required": {"nodeSelectorTerms": [term]}},
        });
        let annotations = json!({"volume.kubernetes.io/provisioner-deletion-secret-name": "rook-csi-rbd-provisioner"});
        let pv = json!({"metadata": {"name": "a", "uid": "u", "annotations": annotations}, "spec": spec});
        let (saved, _) = through_the_journal(&pv);
        assert_eq!(saved.masked, [""; 0]);
        assert_eq!(saved.manifest["spec"], spec);
        assert_eq!(saved.manifest["metadata"]["annotations"], annotations);
        assert!(unsaved(vec![pv], &[saved]).is_empty());
    }

    #[test]
    fn a_secret_is_left_out_and_named() {
        let pv = json!({"metadata": {"name": "a", "uid": "u"}, "spec": {
            "csi": {"volumeHandle": "h", "volumeAttributes": {"password": "hunter2"}},
            "mountOptions": ["password=hunter2", "vers=3.0"],
        }});
        let (saved, text) = through_the_journal(&pv);
        assert!(!text.contains("hunter2"), "{text}");
        let spec = json!({"csi": {"volumeHandle": "h"}, "mountOptions": ["vers=3.0"]});
        assert_eq!(saved.manifest["spec"], spec);
        let masked = [
            "/spec/csi/volumeAttributes/password",
            "/spec/mountOptions/[0]",
        ];
        assert_eq!(saved.masked, masked);
    }
}
