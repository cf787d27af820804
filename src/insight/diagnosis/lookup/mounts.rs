//! Lists the ConfigMaps and Secrets that a container uses, with their files as it sees them.

pub(crate) use crate::insight::diagnosis::spec::mounts::{Mounted, all, at, is_under, references};
use crate::{
    domain::{
        Container, EnvFrom, EnvValue, Key, Kind, Lookup, Mount, ObjectRef, Pod, Text, Time,
        VolumeSource,
    },
    insight::diagnosis::{
        Evidence,
        engine::{context::Context, signal::field},
    },
};

/// The field with which a container imports all keys as variables.
pub(crate) const ENV_FROM: &str = "envFrom";

/// A key of a ConfigMap or Secret as a file.
#[derive(Clone, Debug)]
pub(crate) struct File<'a> {
    pub path: String,
    pub object: ObjectRef,
    pub key: Text,
    /// The content, with secrets masked. That of a Secret is never known.
    pub text: Option<&'a str>,
}

impl File<'_> {
    pub(crate) fn name(&self) -> &str {
        file_name(&self.path)
    }

    /// Names the key and its object, as in `key app.conf of ConfigMap web`.
    pub(crate) fn describe(&self) -> String {
        let object = &self.object;
        format!("key {} of {} {}", self.key, object.kind, object.key.name)
    }
}

pub(crate) fn file_name(path: &str) -> &str {
    path.rsplit('/').next().unwrap_or(path)
}

/// Returns the known files of all ConfigMaps and Secrets that a container mounts.
pub(crate) fn files<'a>(cx: &Context<'a>, pod: &Pod, container: &Container) -> Vec<File<'a>> {
    let known = all(pod, container).filter_map(|mounted| mounted.files(cx));
    known.flatten().collect()
}

/// A use of a ConfigMap or Secret, or of one of its keys.
pub(crate) struct Use<'a> {
    pub object: ObjectRef,
    pub key: Option<&'a Text>,
    pub is_optional: bool,
    /// Whether a running container never sees a change, as with variables and `subPath`.
    pub is_frozen: bool,
    /// The field of the pod that refers to it.
    pub path: String,
}

/// Returns the ConfigMaps and Secrets in the `envFrom`, `env` and mounts of a container.
pub(crate) fn uses<'a>(pod: &'a Pod, container: &'a Container) -> Vec<Use<'a>> {
    let used = |kind: Kind, name: &str, key, is_optional, field: &str| Use {
        object: kind.at(&Key::new(pod.meta.namespace(), name)),
        key,
        is_optional,
        is_frozen: true,
        path: format!("spec.containers[{}].{field}", container.name),
    };
    let imported = container.env_from.iter().map(|source| match source {
        EnvFrom::ConfigMap(name, optional) => {
            used(Kind::ConfigMap, name, None, *optional, ENV_FROM)
        }
        EnvFrom::Secret(name, optional) => used(Kind::Secret, name, None, *optional, ENV_FROM),
    });
    let variables = container.env.iter().filter_map(|variable| {
        let (kind, name, key, optional) = match &variable.value {
            EnvValue::ConfigMap(name, key, optional) => (Kind::ConfigMap, name, key, optional),
            EnvValue::Secret(name, key, optional) => (Kind::Secret, name, key, optional),
            _ => return None,
        };
        let field = format!("env[{}].valueFrom", variable.name);
        Some(used(kind, name, Some(key), *optional, &field))
    });
    let mut found: Vec<Use<'a>> = imported.chain(variables).collect();
    for Mounted { mount, source, .. } in all(pod, container) {
        for (kind, volume) in references(source) {
            let items = volume.items.iter().map(|(key, _)| Some(key));
            found.extend([None].into_iter().chain(items).map(|key| Use {
                is_frozen: !mount.sub_path.is_empty(),
                path: format!("spec.volumes[{}]", mount.volume),
                ..used(kind, &volume.name, key, volume.optional, "")
            }));
        }
    }
    found
}

/// Returns the time of the last change to a ConfigMap or Secret, if that was read.
pub(crate) fn changed(cx: &Context<'_>, object: &ObjectRef) -> Option<Time> {
    match &*object.kind {
        "Secret" => cx.inventory().secret_data(&object.key).found()?.changed,
        _ => cx.inventory().config_data(&object.key).found()?.changed,
    }
}

/// Returns the keys of a ConfigMap or Secret.
pub(crate) fn keys<'a>(cx: &Context<'a>, object: &ObjectRef) -> Lookup<Vec<&'a str>> {
    entries(cx, object).map(|entries| entries.into_iter().map(|(key, _)| &**key).collect())
}

/// Returns the keys of a ConfigMap with their text, or those of a Secret.
pub(crate) fn entries<'a>(
    cx: &Context<'a>,
    object: &ObjectRef,
) -> Lookup<Vec<(&'a Text, Option<&'a str>)>> {
    if object.kind == "Secret" {
        let secret = cx.inventory().secret_data(&object.key);
        return secret.map(|data| data.values.keys().map(|key| (key, None)).collect());
    }
    cx.inventory().config_data(&object.key).map(|data| {
        let values = data.values.iter();
        values.map(|(key, text)| (key, Some(&**text))).collect()
    })
}

/// Returns the files of a volume, by their paths in it. `None` if it is of another type, or if one
/// of its objects was not read.
pub(crate) fn volume_files<'a>(
    cx: &Context<'a>,
    pod: &Pod,
    source: &VolumeSource,
) -> Option<Vec<File<'a>>> {
    let references = references(source);
    let mut files = Vec::new();
    for (kind, reference) in &references {
        let object = kind.at(&Key::new(pod.meta.namespace(), &reference.name));
        let entries = match entries(cx, &object) {
            Lookup::Found(entries) => entries,
            Lookup::Absent => Vec::new(),
            Lookup::NotRead(_) => return None,
        };
        for (key, text) in entries {
            let items = reference.items.iter().filter(|(item, _)| item == key);
            let unlisted = reference.items.is_empty().then_some(key);
            files.extend(
                items
                    .map(|(_, path)| path)
                    .chain(unlisted)
                    .map(|path| File {
                        path: path.to_string(),
                        object: object.clone(),
                        key: key.clone(),
                        text,
                    }),
            );
        }
    }
    (!references.is_empty()).then_some(files)
}

impl Mounted<'_> {
    /// Returns its files, by their paths in the container. See [`volume_files`].
    pub(crate) fn files<'a>(&self, cx: &Context<'a>) -> Option<Vec<File<'a>>> {
        let root = self.mount.path.trim_end_matches('/');
        let sub_path = &*self.mount.sub_path;
        let mut files = volume_files(cx, self.pod, self.source)?;
        files.retain(|file| sub_path.is_empty() || is_under(&file.path, sub_path));
        for file in &mut files {
            let below = file.path.get(sub_path.len()..).unwrap_or_default();
            let separator = if sub_path.is_empty() { "/" } else { "" };
            file.path = format!("{root}{separator}{below}");
        }
        Some(files)
    }

    pub(crate) fn evidence(&self) -> Evidence {
        let Mount { volume, path, .. } = self.mount;
        let container = &self.container.name;
        let mut text = format!("{} at {path}", self.describe());
        if !self.mount.sub_path.is_empty() {
            text = format!("{text}, subPath {}", self.mount.sub_path);
        }
        if self.mount.read_only {
            text.push_str(", readOnly");
        }
        let path = format!("spec.containers[{container}].volumeMounts[{volume}]");
        field(&self.pod.reference(), &path, text)
    }
}
