//! Puts a file where the program looks for it, and gives the program a place to write.

use serde_json::{Value, json};

use super::{Case, Remedy, keys_of};
use crate::{
    domain::{
        edit::{FieldEdit, FieldPath},
        json::{items as list, text},
        repo_path::{file_name, parent},
    },
    fix::edits::{
        target::{append, remove, set},
        template::TemplateContainer,
    },
};

/// Directories in which an image keeps nothing.
const SCRATCH: [&str; 4] = ["/tmp", "/run", "/var/run", "/var/tmp"];
/// Directories that have a subdirectory for the state of each program.
const STATE: [&str; 3] = ["/var/cache/", "/var/lib/", "/var/log/"];
/// Directories that an image fills.
const OF_IMAGE: [&str; 3] = ["/etc/", "/usr/", "/opt/"];

/// The mount that a finding names, with its volume.
pub(super) struct Mounted<'t> {
    pub container: TemplateContainer<'t>,
    /// The directory in the container.
    pub at: &'t str,
    mount: &'t Value,
    pub volume: &'t Value,
    pub volume_path: FieldPath,
}

impl<'t> Mounted<'t> {
    pub(super) fn of(case: &'t Case<'_>) -> Option<Self> {
        let container = case.container()?;
        let at = case.fact("mount")?;
        let mount = list(&container.spec["volumeMounts"])
            .iter()
            .find(|mount| mount["mountPath"] == at)?;
        let volume_path = case
            .target
            .pod_field(&["volumes"])
            .item("name", text(&mount["name"]));
        let volume = volume_path.get(&case.target.manifest)?;
        Some(Self {
            container,
            at,
            mount,
            volume,
            volume_path,
        })
    }

    fn field(&self, key: &str) -> FieldPath {
        let mounts = self.container.field(&["volumeMounts"]);
        mounts.item("mountPath", self.at).keys(&[key])
    }

    /// Returns the key of the volume's source, if that is made of ConfigMaps and Secrets.
    pub(super) fn source(&self) -> Option<&'static str> {
        let mut sources = ["configMap", "secret", "projected"].into_iter();
        sources.find(|key| self.volume.get(key).is_some())
    }

    /// Returns the names of the files in a ConfigMap or Secret volume.
    fn files(&self, case: &Case<'_>) -> Option<Vec<String>> {
        let source = &self.volume[self.source()?];
        match (list(&source["items"]), source.get("secretName")) {
            ([], Some(name)) => keys_of(case, true, name),
            ([], None) => keys_of(case, false, &source["name"]),
            (items, _) => Some(
                items
                    .iter()
                    .map(|item| text(&item["path"]).to_owned())
                    .collect(),
            ),
        }
    }

    fn has_sub_path(&self) -> bool {
        self.mount.get("subPath").is_some()
    }
}

/// Sets `subPath` to the file that is meant, or else offers the files.
pub(super) fn sub_path(case: &Case<'_>) -> Option<Vec<Remedy>> {
    let mounted = Mounted::of(case)?;
    let mut files = mounted.files(case)?;
    let is_meant =
        |file: &String| case.fact("near") == Some(file.as_str()) || file == file_name(mounted.at);
    if let Some(meant) = files.iter().position(is_meant) {
        files = vec![files.swap_remove(meant)];
    }
    let change = |file: String| {
        let summary = format!("Set subPath of the mount at {} to {file}", mounted.at);
        Remedy::new(summary, vec![set(mounted.field("subPath"), file)])
    };
    Some(files.into_iter().map(change).collect())
}

/// Mounts each file by itself, so that the volume no longer hides the directory of the image.
pub(super) fn mount_singly(case: &Case<'_>) -> Option<Vec<Remedy>> {
    let mounted = Mounted::of(case).filter(|mounted| !mounted.has_sub_path())?;
    let files = mounted.files(case)?;
    let directory = mounted.at.trim_end_matches('/');
    let (first, others) = files.split_first()?;
    let mut edits = vec![
        set(mounted.field("subPath"), &**first),
        set(mounted.field("mountPath"), format!("{directory}/{first}")),
    ];
    for file in others {
        let mut mount = mounted.mount.clone();
        mount["mountPath"] = format!("{directory}/{file}").into();
        mount["subPath"] = file.as_str().into();
        edits.push(append(mounted.container.field(&["volumeMounts"]), mount));
    }
    let missing = case.fact("file")?;
    let volume = case.fact("volume")?;
    let change = Remedy::new(format!("Mount the files of {volume} one by one"), edits)
        .noting(format!(
            "This helps if the image has {missing}. If it does not, add the file to {volume}."
        ))
        .noting("A file that is mounted with subPath changes only when the pod is replaced.");
    let is_of_image = OF_IMAGE.iter().any(|root| directory.starts_with(root));
    Some(vec![change.open_if(!is_of_image)])
}

/// Provides a key under the file name that the program opens.
pub(super) fn items(case: &Case<'_>) -> Option<Vec<Remedy>> {
    let mounted = Mounted::of(case).filter(|mounted| !mounted.has_sub_path())?;
    let source = mounted.source().filter(|source| *source != "projected")?;
    let wanted = case
        .fact("file")?
        .strip_prefix(mounted.at)?
        .trim_start_matches('/');
    let provided = case.fact("near").or(case.fact("key"))?;
    let path = mounted.volume_path.clone().keys(&[source, "items"]);
    let listed = list(case.target.at(&path));
    let renamed = listed.iter().find(|item| item["path"] == provided);
    let key = renamed.map_or(provided, |item| text(&item["key"]));
    let summary = format!("Mount key {key} of {} as {wanted}", case.fact("volume")?);
    let item = json!({"key": key, "path": wanted});
    if !listed.is_empty() {
        return Some(vec![Remedy::new(summary, vec![append(path, item)])]);
    }
    let others = mounted.files(case)?.into_iter().filter(|file| file != key);
    let others = others.map(|file| json!({"key": file, "path": file}));
    let all: Vec<Value> = std::iter::once(item).chain(others).collect();
    let note = "A key that is added later is mounted only if it is listed in items.";
    Some(vec![
        Remedy::new(summary, vec![set(path, all)]).noting(note),
    ])
}

/// Moves a mount to where the program looks, or mounts the one file there too.
pub(super) fn move_mount(case: &Case<'_>) -> Option<Vec<Remedy>> {
    let mounted = Mounted::of(case)?;
    let file = case.fact("file").filter(|file| file.starts_with('/'))?;
    let volume = case.fact("volume")?;
    let moved = case
        .fact("directory")
        .or(mounted.has_sub_path().then_some(file));
    if let Some(to) = moved {
        let edit = set(mounted.field("mountPath"), to);
        return Some(vec![Remedy::new(
            format!("Mount {volume} at {to}"),
            vec![edit],
        )]);
    }
    // Moving the whole volume could hide files of the image.
    let below = case
        .fact("actual")?
        .strip_prefix(mounted.at)?
        .trim_start_matches('/');
    let mount = json!({"name": mounted.mount["name"], "mountPath": file, "subPath": below});
    let edit = append(mounted.container.field(&["volumeMounts"]), mount);
    Some(vec![Remedy::new(
        format!("Mount {below} of {volume} at {file}"),
        vec![edit],
    )])
}

/// Mounts a volume where another container has it, or else at the directory of the missing file.
pub(super) fn add_mount(case: &Case<'_>) -> Option<Vec<Remedy>> {
    let container = case.container()?;
    let volume = case.fact("volume")?;
    let file = case.fact("file")?;
    let mut mounts = case
        .target
        .containers()
        .flat_map(|other| list(&other.spec["volumeMounts"]));
    let shared =
        mounts.find(|mount| mount["name"] == volume && file.starts_with(text(&mount["mountPath"])));
    let single = || json!({"name": volume, "mountPath": file, "subPath": file_name(file)});
    let mount = shared.cloned().unwrap_or_else(single);
    let label = case.target.label(container.name);
    let summary = format!(
        "Mount volume {volume} in {label} at {}",
        text(&mount["mountPath"])
    );
    Some(vec![Remedy::new(
        summary,
        vec![append(container.field(&["volumeMounts"]), mount)],
    )])
}

pub(super) fn writable_mount(case: &Case<'_>) -> Option<Vec<Remedy>> {
    let mounted = Mounted::of(case)?;
    let of_claim = mounted
        .volume_path
        .clone()
        .keys(&["persistentVolumeClaim", "readOnly"]);
    let flags = [mounted.field("readOnly"), of_claim].into_iter();
    let edits = flags
        .filter(|path| *case.target.at(path) == true)
        .map(|path| set(path, false));
    let summary = format!("Make the mount at {} writable", mounted.at);
    Some(vec![Remedy::new(summary, edits.collect())])
}

/// Returns the directory above a path that can be replaced by an empty one.
fn replaceable_directory(path: &str) -> Option<&str> {
    let is_below = |root: &&str| {
        path.strip_prefix(root)
            .is_some_and(|rest| rest.is_empty() || rest.starts_with('/'))
    };
    SCRATCH.into_iter().find(is_below).or_else(|| {
        let root = STATE.into_iter().find(|root| path.starts_with(root))?;
        match path[root.len()..].split_once('/') {
            Some((program, _)) => path.get(..root.len() + program.len()),
            None => Some(path).filter(|path| !path.contains('.')),
        }
    })
}

/// Mounts an emptyDir where the program writes to a read-only root file system.
pub(super) fn writable_directory(case: &Case<'_>) -> Option<Vec<Remedy>> {
    let container = case.container()?;
    let file = case.fact("file")?;
    let label = case.target.label(container.name);
    let replaceable = replaceable_directory(file);
    let parent = Some(parent(file)).filter(|parent| !parent.is_empty());
    let directory = replaceable.or(parent).unwrap_or(file);
    let mut edits = empty_dir(case, &container, directory, &json!({}));
    let mut note = format!(
        "The emptyDir hides what the image has in {directory}, and its files are lost when the pod is replaced."
    );
    let has_tmp = container
        .mounts()
        .iter()
        .any(|mount| mount["mountPath"] == "/tmp");
    if !has_tmp && file_name(directory) != "tmp" {
        edits.extend(empty_dir(case, &container, "/tmp", &json!({})));
        note.push_str(" /tmp gets one too, because most programs write there.");
    }
    let summary = format!("Mount an emptyDir in {label} at {directory}");
    let mut changes = vec![Remedy::new(summary, edits).noting(note)];
    if replaceable.is_none() {
        let edit = set(
            container.field(&["securityContext", "readOnlyRootFilesystem"]),
            false,
        );
        changes.push(Remedy::new(
            format!("Make the root file system of {label} writable"),
            vec![edit],
        ));
    }
    Some(changes)
}

pub(super) fn shared_memory(case: &Case<'_>) -> Option<Vec<Remedy>> {
    let container = case.container()?;
    if container
        .mounts()
        .iter()
        .any(|mount| mount["mountPath"] == "/dev/shm")
    {
        return None;
    }
    let edits = empty_dir(case, &container, "/dev/shm", &json!({"medium": "Memory"}));
    let summary = format!(
        "Mount an emptyDir in {} at /dev/shm",
        case.target.label(container.name)
    );
    let note = "Files in /dev/shm count against the container's memory limit.";
    Some(vec![Remedy::new(summary, edits).noting(note)])
}

/// Returns the edits that mount a new emptyDir, which is named after its directory.
fn empty_dir(
    case: &Case<'_>,
    container: &TemplateContainer<'_>,
    directory: &str,
    source: &Value,
) -> Vec<FieldEdit> {
    let words = directory.split(|c: char| !c.is_ascii_alphanumeric());
    let words: Vec<&str> = words.filter(|word| !word.is_empty()).take(3).collect();
    let name = case
        .target
        .unused_volume_name(&words.join("-").to_lowercase());
    vec![
        append(
            container.field(&["volumeMounts"]),
            json!({"name": name, "mountPath": directory}),
        ),
        append(
            case.target.pod_field(&["volumes"]),
            json!({"name": name, "emptyDir": source}),
        ),
    ]
}

/// Keeps the first of two volumes that name one PVC, and mounts it in place of the second.
pub(super) fn one_volume(case: &Case<'_>) -> Option<Vec<Remedy>> {
    let first = case.fact("first")?;
    let second = case.fact("second")?;
    let volume = |name| case.target.pod_field(&["volumes"]).item("name", name);
    let is_read_only =
        |name| case.target.at(&volume(name))["persistentVolumeClaim"]["readOnly"] == true;
    let (kept, dropped) = if is_read_only(first) {
        (second, first)
    } else {
        (first, second)
    };
    let mut edits = vec![remove(volume(dropped))];
    for container in case.target.containers() {
        for mount in container
            .mounts()
            .iter()
            .filter(|mount| mount["name"] == dropped)
        {
            let path = container
                .field(&["volumeMounts"])
                .item("mountPath", text(&mount["mountPath"]));
            edits.push(set(path.clone().keys(&["name"]), kept));
            if is_read_only(dropped) {
                edits.push(set(path.keys(&["readOnly"]), true));
            }
        }
    }
    let summary = format!(
        "Mount PVC {} of {} through one volume",
        case.fact("claim")?,
        case.target.name()
    );
    Some(vec![Remedy::new(summary, edits)])
}
