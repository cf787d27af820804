//! The options of `new`.

use std::path::PathBuf;

use clap::{Args, Subcommand, builder::NonEmptyStringValueParser, value_parser};

use crate::new::scaffold::{
    AppOptions, IngressOptions, MediaOptions, OperatorOptions, SecretOptions, VmOptions,
};

/// Subcommands of `new`.
#[derive(Debug, Subcommand)]
pub(crate) enum NewCommand {
    /// Write the manifests of an application, and its Argo CD Application
    App(Box<AppArgs>),
    /// Write the manifests of a KubeVirt VM, and its Argo CD Application
    Vm(Box<VmArgs>),
    /// Render a Helm chart into plain manifests, and write its Argo CD Application
    Operator(Box<OperatorArgs>),
}

impl NewCommand {
    pub(crate) fn common(&self) -> &CommonArgs {
        match self {
            Self::App(args) => &args.common,
            Self::Vm(args) => &args.common,
            Self::Operator(args) => &args.common,
        }
    }
}

/// Options that applications, VMs and operators share.
#[derive(Debug, Args)]
pub(crate) struct CommonArgs {
    /// Name of the objects, and of their namespace unless --namespace is given
    pub(super) name: String,
    /// Directory to write to (default: the profile's checkout, then the current directory)
    #[arg(long, value_name = "DIR", help_heading = "Git")]
    pub repo: Option<PathBuf>,
    /// Print the files instead of writing them
    #[arg(long, help_heading = "Git")]
    pub print: bool,
    /// Repository that Argo CD clones (default: the checkout's remote, then the profile's)
    #[arg(long, value_name = "URL", help_heading = "Git")]
    pub(super) repo_url: Option<String>,
    /// Branch or tag that Argo CD follows (default: that of the other Applications, then HEAD)
    #[arg(long, help_heading = "Git")]
    pub(super) revision: Option<String>,
    /// Folder that gets the new directory (default: the one with most neighbours)
    #[arg(long, value_name = "DIR", help_heading = "Git")]
    pub(super) folder: Option<String>,
    /// Name of the kustomize overlay (default: the neighbours' layout, then prod)
    #[arg(long, value_name = "NAME", help_heading = "Git")]
    pub(super) overlay: Option<String>,
    /// Argo CD project (default: that of the other Applications, then default)
    #[arg(long, value_name = "NAME", help_heading = "Git")]
    pub(super) project: Option<String>,
    /// Namespace of the Application (default: that of the other Applications)
    #[arg(long, value_name = "NAME", help_heading = "Git")]
    pub(super) argocd_namespace: Option<String>,
}

/// Options of `new app`.
#[derive(Debug, Args)]
pub(crate) struct AppArgs {
    /// Container image, with a version tag or a digest
    #[arg(long)]
    image: String,
    /// Port that the container listens on (default: 8080, or the usual port of a database)
    #[arg(long, value_parser = value_parser!(u16).range(1..))]
    port: Option<u16>,
    /// Size from the profile, such as small, medium or large
    #[arg(long, default_value = "small")]
    size: String,
    /// Why the pod is so large; needed above the profile's threshold
    #[arg(long, value_name = "TEXT")]
    why: Option<String>,
    /// Number of pods
    #[arg(long, default_value_t = 1, value_name = "N", value_parser = value_parser!(u32).range(1..=1000))]
    replicas: u32,
    /// Run as this user (default: the one that OpenShift assigns, or the image's)
    #[arg(long, value_parser = value_parser!(u32).range(1..=i64::from(i32::MAX)))]
    uid: Option<u32>,
    /// Path of the HTTP probes (default: /)
    #[arg(long, value_name = "PATH")]
    probe_path: Option<String>,
    /// Shell command to probe with, instead of HTTP
    #[arg(long, value_name = "COMMAND", conflicts_with = "probe_path", value_parser = NonEmptyStringValueParser::new())]
    probe_command: Option<String>,
    /// Environment variable, kept in a ConfigMap; may be repeated
    #[arg(long, value_name = "KEY=VALUE")]
    env: Vec<String>,
    /// Add a PVC of this size, such as 10Gi
    #[arg(long, value_name = "SIZE", help_heading = "Storage")]
    storage: Option<String>,
    /// Where the PVC is mounted (default: /data, or /config in a media application)
    #[arg(long, value_name = "PATH", help_heading = "Storage")]
    mount: Option<String>,
    /// StorageClass (default: the neighbours', then the one that `advise storage` recommends)
    #[arg(long, value_name = "NAME", help_heading = "Storage")]
    storage_class: Option<String>,
    /// The application writes a lot, so it gets node-local storage
    #[arg(long, help_heading = "Storage")]
    write_heavy: bool,
    /// Host of the Ingress or HTTPRoute (default: NAME in the neighbours' or the profile's domain)
    #[arg(long, help_heading = "Ingress")]
    host: Option<String>,
    /// cert-manager ClusterIssuer (default: the neighbours', the profile's, then the cluster's)
    #[arg(long, value_name = "NAME", help_heading = "Ingress")]
    issuer: Option<String>,
    /// IngressClass (default: the neighbours', then the cluster's only one)
    #[arg(long, value_name = "NAME", help_heading = "Ingress")]
    ingress_class: Option<String>,
    /// Namespace of the ingress controller, for the NetworkPolicy; not needed on OpenShift
    #[arg(long, value_name = "NAME", help_heading = "Ingress")]
    ingress_namespace: Option<String>,
    /// Write no Ingress or HTTPRoute
    #[arg(long, conflicts_with_all = ["host", "issuer", "ingress_class", "ingress_namespace"], help_heading = "Ingress")]
    no_ingress: bool,
    /// Name of an environment variable whose value is secret; may be repeated
    #[arg(long, value_name = "KEY", help_heading = "Secrets")]
    secret: Vec<String>,
    /// ClusterSecretStore of the ExternalSecrets (default: the neighbours', then the cluster's only one)
    #[arg(long, value_name = "NAME", help_heading = "Secrets")]
    secret_store: Option<String>,
    /// Print the kubeseal commands instead of writing ExternalSecrets
    #[arg(long, conflicts_with = "secret_store", help_heading = "Secrets")]
    sealed: bool,
    /// Add the rclone sidecars and the library; implied if the profile lists NAME as a media app
    #[arg(long, help_heading = "Media")]
    media: bool,
    /// Mount this rclone remote as well as the neighbours' or the profile's; may be repeated
    #[arg(long, value_name = "NAME", help_heading = "Media")]
    remote: Vec<String>,
    /// Let the application write to this remote, which is otherwise read-only; may be repeated
    #[arg(long, value_name = "NAME", help_heading = "Media")]
    writable: Vec<String>,
    /// Size of the PVC in which written files wait for their upload (default: 50Gi)
    #[arg(
        long,
        value_name = "SIZE",
        requires = "writable",
        help_heading = "Media"
    )]
    upload_cache: Option<String>,
    /// Image of the sidecars
    #[arg(long, value_name = "IMAGE", help_heading = "Media")]
    rclone_image: Option<String>,
    #[command(flatten)]
    pub(super) common: CommonArgs,
}

impl AppArgs {
    pub(super) fn options(&self) -> AppOptions {
        AppOptions {
            image: self.image.clone(),
            port: self.port,
            size: self.size.clone(),
            why: self.why.clone(),
            replicas: self.replicas,
            uid: self.uid,
            probe_path: self.probe_path.clone(),
            probe_command: self.probe_command.clone(),
            env: self.env.clone(),
            storage: self.storage.clone(),
            mount: self.mount.clone(),
            storage_class: self.storage_class.clone(),
            write_heavy: self.write_heavy,
            ingress: IngressOptions {
                disabled: self.no_ingress,
                host: self.host.clone(),
                issuer: self.issuer.clone(),
                class: self.ingress_class.clone(),
                controller_namespace: self.ingress_namespace.clone(),
            },
            media: MediaOptions {
                enabled: self.media,
                remotes: self.remote.clone(),
                writable: self.writable.clone(),
                upload_cache: self.upload_cache.clone(),
                rclone_image: self.rclone_image.clone(),
            },
            secrets: SecretOptions {
                keys: self.secret.clone(),
                store: self.secret_store.clone(),
                sealed: self.sealed,
            },
        }
    }
}

/// Options of `new vm`.
#[derive(Debug, Args)]
pub(crate) struct VmArgs {
    /// File with the SSH public keys that may log in
    #[arg(long, value_name = "FILE")]
    pub(super) ssh_key: PathBuf,
    /// VM size from the profile, such as light, standard or heavy
    #[arg(long, default_value = "light")]
    size: String,
    /// Size of the root disk
    #[arg(long, default_value = "50Gi", value_name = "SIZE")]
    disk: String,
    /// StorageClass (default: the neighbours', then the one that `advise storage` recommends)
    #[arg(long, value_name = "NAME")]
    storage_class: Option<String>,
    /// Container disk to import (default: CentOS Stream 9)
    #[arg(long)]
    image: Option<String>,
    /// Clone this PVC instead of importing an image
    #[arg(long, value_name = "NAMESPACE/PVC", conflicts_with = "image")]
    clone: Option<String>,
    /// NetworkAttachmentDefinition to bridge to, or `pod` (default: that of the other VMs)
    #[arg(long, value_name = "[NAMESPACE/]NAME")]
    network: Option<String>,
    #[command(flatten)]
    pub(super) common: CommonArgs,
}

impl VmArgs {
    pub(super) fn options(&self, ssh_keys: String) -> VmOptions {
        VmOptions {
            size: self.size.clone(),
            disk: self.disk.clone(),
            storage_class: self.storage_class.clone(),
            image: self.image.clone(),
            clone: self.clone.clone(),
            network: self.network.clone(),
            ssh_keys,
        }
    }
}

/// Options of `new operator`.
#[derive(Debug, Args)]
pub(crate) struct OperatorArgs {
    /// Chart as helm takes it: a name in --chart-repo, REPO/NAME, an oci:// reference or a path
    #[arg(long)]
    chart: String,
    /// URL of the chart repository
    #[arg(long, value_name = "URL")]
    chart_repo: Option<String>,
    /// Version of the chart; needed unless the chart is local
    #[arg(long, visible_alias = "version", value_name = "VERSION")]
    chart_version: Option<String>,
    /// Values file, which is copied next to the manifests
    #[arg(long, value_name = "FILE")]
    pub(super) values: Option<PathBuf>,
    /// Value of the chart; may be repeated
    #[arg(long, value_name = "KEY=VALUE")]
    set: Vec<String>,
    #[command(flatten)]
    pub(super) common: CommonArgs,
}

impl OperatorArgs {
    pub(super) fn options(&self, values: Option<(String, String)>) -> OperatorOptions {
        OperatorOptions {
            chart: self.chart.clone(),
            chart_repository: self.chart_repo.clone(),
            version: self.chart_version.clone(),
            values,
            set: self.set.clone(),
        }
    }
}
