//! The files of a new application.

use std::collections::BTreeMap;

use serde_json::{Value, json};

use super::{
    Destination, IngressOptions, MediaOptions, Placement, Purpose, Scaffold, ScaffoldError,
    SecretOptions, Site, Syntax, duplicates,
    layout::NamespaceIn,
    limit_range,
    media::{CACHE, Media},
    resources,
    secrets::Secrets,
    storage::{Disk, Usage},
    template::{Template, render_all, template},
};
use crate::{
    domain::secret_patterns::is_secret,
    insight::{
        capacity::{Footprint, WorkloadRequest},
        policy::{database_port, health_command, is_database_image, is_floating},
    },
};

const TEMPLATES: [Template; 13] = [
    template!("app", "deployment"),
    template!("app", "service"),
    template!("app", "serviceaccount"),
    template!("app", "rolebinding"),
    template!("app", "networkpolicy"),
    template!("app", "limitrange"),
    template!("app", "pdb"),
    template!("app", "configmap"),
    template!("app", "pvc"),
    template!("app", "library"),
    template!("app", "ingress"),
    template!("app", "httproute"),
    template!("app", "externalsecret"),
];
const DEFAULT_PORT: i32 = 8080;
/// The UID of a media application. The privileged SCC, which its sidecars need, assigns none.
const MEDIA_UID: u32 = 1000;
/// The size of a media application's configuration volume.
const MEDIA_STORAGE: &str = "5Gi";
/// The size of the volume in which its written files wait for their upload.
const UPLOAD_CACHE: &str = "50Gi";

/// Options for an application.
#[derive(Clone, Debug, Default)]
pub(crate) struct AppOptions {
    pub image: String,
    pub port: Option<u16>,
    pub size: String,
    /// Why the pod is as large as it is.
    pub why: Option<String>,
    /// At least one.
    pub replicas: u32,
    pub uid: Option<u32>,
    pub probe_path: Option<String>,
    /// A shell command that replaces the HTTP probes.
    pub probe_command: Option<String>,
    /// Environment variables, as `KEY=VALUE`.
    pub env: Vec<String>,
    /// The size of the PVC.
    pub storage: Option<String>,
    pub mount: Option<String>,
    pub storage_class: Option<String>,
    pub write_heavy: bool,
    pub ingress: IngressOptions,
    pub media: MediaOptions,
    pub secrets: SecretOptions,
}

/// Generates the files of an application.
pub(crate) fn app(
    site: Site<'_>,
    destination: &Destination,
    options: &AppOptions,
) -> Result<Scaffold, ScaffoldError> {
    let mut destination = destination.clone();
    let mut notes = Vec::new();
    if !destination.is_namespace_given
        && let Some(shared) = options
            .media
            .shared_namespace(site, &destination.name, &mut notes)
    {
        destination.namespace = shared.to_owned();
        destination.is_namespace_given = true;
    }
    let placement = Placement::choose(site, &destination, Purpose::App)?;
    let namespace = &placement.destination.namespace;
    let (mut scaffold, secrets) = base(site, &destination.name, namespace, options)?;
    scaffold.steps = secrets.steps(site, namespace, placement.manifests(), &mut scaffold.notes);
    notes.append(&mut scaffold.notes);
    scaffold.notes = notes;
    placement.lay_out(site, NamespaceIn::Overlay, &mut scaffold)?;
    Ok(scaffold)
}

/// Returns the objects of an application, without kustomizations. The Deployment is first.
pub(crate) fn app_objects(
    site: Site<'_>,
    name: &str,
    namespace: &str,
    options: &AppOptions,
) -> Result<Vec<Value>, ScaffoldError> {
    let (scaffold, _) = base(site, name, namespace, options)?;
    let mut objects = duplicates::objects_in(&scaffold.files)?;
    for object in objects
        .iter_mut()
        .filter(|object| object["kind"] != "PersistentVolume")
    {
        object["metadata"]["namespace"] = namespace.into();
    }
    Ok(objects)
}

/// Generates the manifests of the base, and returns them with the Secrets that they need.
fn base(
    site: Site<'_>,
    name: &str,
    namespace: &str,
    options: &AppOptions,
) -> Result<(Scaffold, Secrets), ScaffoldError> {
    let mut notes = Vec::new();
    if site.inventory.deployments.find(namespace, name).is_some() {
        notes.push(format!(
            "Deployment {namespace}/{name} exists in the cluster. Argo CD would change it."
        ));
    }
    check_image(site, "--image", &options.image)?;
    if let Some(image) = &options.media.rclone_image {
        check_image(site, "--rclone-image", image)?;
    }
    let size = resources::named(site.profile, &options.size, false)?;
    let smallest = resources::smallest(site.profile).unwrap_or_else(|| size.clone());
    let media = options
        .media
        .resolve(site, (namespace, name), &smallest, &mut notes)?;
    let sidecars = media.as_ref().map_or(0, |media| media.sidecars.len());
    let pod = resources::of_pod(&size, &smallest, sidecars);
    let is_database = is_database_image(&options.image);
    let (port, probe_command) = options.endpoint(is_database)?;
    let ingress = if is_database && options.ingress.host.is_none() {
        None
    } else {
        options
            .ingress
            .resolve(site, (namespace, name), &mut notes)?
    };
    let volume = options.volume(site, (namespace, name), media.as_ref(), &mut notes)?;
    let uploads = if media.as_ref().is_some_and(Media::uploads) {
        Some(options.upload_cache(site, (namespace, name), &mut notes)?)
    } else {
        None
    };
    let secrets = options
        .secrets
        .resolve(site, (namespace, name), sidecars > 0, &mut notes)?;
    let uid = options.uid.or(media.as_ref().map(|_| MEDIA_UID));
    if uid.is_none() && !site.is_openshift() {
        notes.push("The pod must not run as root. Except on OpenShift, that takes a numeric non-root USER in the image, or --uid.".into());
    }
    let scc = match (sidecars, uid) {
        (1.., _) => Some("privileged"),
        (0, Some(_)) => Some("nonroot-v2"),
        (0, None) => None,
    };
    let probe_path = options.probe_path.as_deref().unwrap_or("/");
    let values = json!({
        "name": name,
        "namespace": namespace,
        "openshift": site.is_openshift(),
        "image": options.image,
        "replicas": options.replicas,
        "port": port,
        "port_name": if ingress.is_some() || probe_command.is_empty() { "http" } else { "tcp" },
        "probe_path": Syntax::AbsolutePath.check("--probe-path", probe_path)?,
        "probe_command": probe_command,
        "resources": resources::of_container(&size),
        "why": options.explanation(site, &pod)?,
        "defaults": limit_range::is_needed(site, (namespace, name), &size, &mut notes).then(|| resources::of_container(&smallest)),
        "uid": uid,
        "scc": if site.is_openshift() { scc } else { None },
        "env": options.variables()?,
        "volume": volume,
        "uploads": uploads,
        "ingress": ingress,
        "media": media,
        "secret_keys": options.secrets.keys,
        "secrets": secrets.all,
        "secret_store": secrets.store,
        "secret_api": secrets.api_version,
    });
    let scaffold = Scaffold {
        files: render_all(&TEMPLATES, &values)?,
        notes,
        added_by_steps: secrets.sealed_secrets(),
        request: Some(WorkloadRequest {
            count: options.replicas,
            size: pod,
            storage: volume.and_then(|volume| volume.disk.per_replica(site, options.replicas)),
            namespace: namespace.into(),
            ..WorkloadRequest::default()
        }),
        ..Scaffold::default()
    };
    Ok((scaffold, secrets))
}

/// A PVC of the application's own.
#[derive(serde::Serialize)]
struct Volume<'a> {
    name: String,
    mount: &'a str,
    disk: Disk,
}

impl AppOptions {
    /// Returns the port, and the command of the probes, which is empty for HTTP probes.
    fn endpoint(&self, is_database: bool) -> Result<(i32, Vec<&str>), ScaffoldError> {
        let usual_port = if is_database {
            database_port(&self.image)
        } else {
            None
        };
        let port = self.port.map(i32::from).or(usual_port);
        let unknown_database = |flag| ScaffoldError::Missing {
            flag,
            reason: "the image is a database for which no default is known",
        };
        let port = match port {
            None if is_database => return Err(unknown_database("--port")),
            port => port.unwrap_or(DEFAULT_PORT),
        };
        let command = match (&self.probe_command, usual_port) {
            (Some(command), _) => vec!["sh", "-c", command.as_str()],
            _ if self.probe_path.is_some() || !is_database => Vec::new(),
            (None, Some(usual)) if usual == port => health_command(&self.image, port),
            _ => return Err(unknown_database("--probe-command")),
        };
        Ok((port, command))
    }

    fn volume(
        &self,
        site: Site<'_>,
        (namespace, name): (&str, &str),
        media: Option<&Media<'_>>,
        notes: &mut Vec<String>,
    ) -> Result<Option<Volume<'_>>, ScaffoldError> {
        let Some(size) = self.storage.as_deref().or(media.map(|_| MEDIA_STORAGE)) else {
            if self.mount.is_some() || self.storage_class.is_some() || self.write_heavy {
                return Err(ScaffoldError::Missing {
                    flag: "--storage",
                    reason: "--mount, --storage-class and --write-heavy describe a PVC",
                });
            }
            return Ok(None);
        };
        let (purpose, default_mount) = match media {
            Some(_) => ("config", "/config"),
            None => ("data", "/data"),
        };
        let is_database = is_database_image(&self.image);
        let mount = match self.mount.as_deref() {
            Some(mount) => Syntax::AbsolutePath.check("--mount", mount)?,
            None if is_database => {
                return Err(ScaffoldError::Missing {
                    flag: "--mount",
                    reason: "a database keeps its data only if the PVC is mounted at its data directory",
                });
            }
            None => default_mount,
        };
        if media.is_some_and(|media| media.mounts_at(mount)) {
            return Err(ScaffoldError::MountInUse(mount.to_owned()));
        }
        let usage = match self.replicas {
            1 => Usage::OnePod {
                image: &self.image,
                write_heavy: self.write_heavy || is_database,
            },
            _ if self.write_heavy || is_database => {
                return Err(ScaffoldError::Invalid {
                    origin: "--replicas",
                    expected: "1: replicas cannot share the volume of a database or another write-heavy application",
                });
            }
            _ => Usage::Replicas,
        };
        let size = Syntax::Bytes.check("--storage", size)?;
        Ok(Some(Volume {
            name: format!("{name}-{purpose}"),
            mount,
            disk: Disk::choose(
                site,
                namespace,
                usage,
                size,
                self.storage_class.as_deref(),
                notes,
            )?,
        }))
    }

    /// Returns the PVC with rclone's cache, from which the next pod finishes an interrupted upload.
    fn upload_cache(
        &self,
        site: Site<'_>,
        (namespace, name): (&str, &str),
        notes: &mut Vec<String>,
    ) -> Result<Volume<'static>, ScaffoldError> {
        if self.replicas > 1 {
            return Err(ScaffoldError::Invalid {
                origin: "--replicas",
                expected: "1: replicas cannot share rclone's cache of a --writable remote",
            });
        }
        let size = self.media.upload_cache.as_deref().unwrap_or(UPLOAD_CACHE);
        let size = Syntax::Bytes.check("--upload-cache", size)?;
        let usage = Usage::OnePod {
            image: &self.image,
            write_heavy: self.write_heavy,
        };
        // The notes on the first PVC's class hold for this one too.
        let class = self.storage_class.as_deref();
        let disk = Disk::choose(site, namespace, usage, size, class, &mut Vec::new())?;
        notes.push(format!(
            "Written files wait for their upload in PVC {name}-uploads ({size}), which must hold the largest of them. --upload-cache sets its size."
        ));
        Ok(Volume {
            name: format!("{name}-uploads"),
            mount: CACHE,
            disk,
        })
    }

    /// Returns the environment variables for the ConfigMap.
    fn variables(&self) -> Result<BTreeMap<&str, &str>, ScaffoldError> {
        let pairs = self.env.iter().map(|pair| {
            let (key, value) = pair.split_once('=').ok_or(ScaffoldError::Invalid {
                origin: "--env",
                expected: "KEY=VALUE",
            })?;
            if is_secret(Syntax::Variable.check("--env", key)?, value) {
                Err(ScaffoldError::SecretInEnv(key.to_owned()))
            } else {
                Ok((key, value))
            }
        });
        pairs.collect()
    }

    /// Returns the annotation that explains the pod's size.
    fn explanation(&self, site: Site<'_>, pod: &Footprint) -> Result<Option<Value>, ScaffoldError> {
        let Some(key) = site.profile.policy.explained_by.first() else {
            return Ok(None);
        };
        let text = self.why.as_deref().filter(|text| !text.trim().is_empty());
        let is_needed =
            site.enforces("resources-large-undocumented") && resources::is_large(site.profile, pod);
        if is_needed && text.is_none() {
            return Err(ScaffoldError::Missing {
                flag: "--why",
                reason: "the profile asks for an explanation of a pod this large",
            });
        }
        Ok(text.map(|text| json!({"key": key, "text": text})))
    }
}

fn check_image(site: Site<'_>, origin: &'static str, image: &str) -> Result<(), ScaffoldError> {
    if is_floating(Syntax::Image.check(origin, image)?) && site.enforces("image-latest-tag") {
        return Err(ScaffoldError::Invalid {
            origin,
            expected: "a version tag or a digest: with `latest` or no tag, Git does not say what runs",
        });
    }
    Ok(())
}
