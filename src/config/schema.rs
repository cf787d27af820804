//! Schema of the configuration file. Every top-level field has a default, so an empty file is
//! valid.

use std::{collections::BTreeMap, path::PathBuf, time::Duration};

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::{Day, HttpUrl, Seconds, SecretRef};

/// The configuration.
#[derive(Clone, Debug, PartialEq, Deserialize, Serialize, JsonSchema)]
#[serde(deny_unknown_fields, default, rename_all = "kebab-case")]
pub struct Config {
    /// Profile: `neutral`, `seed-lab`, or the path of a file.
    pub profile: String,
    /// Theme: `auto`, `dark`, `light`, `either`, `high-contrast`, `colour-blind`, or the name of a
    /// file in the themes directory.
    pub theme: String,
    /// Captures the mouse for scrolling and clicks. Selecting text in the terminal then needs
    /// Shift.
    pub mouse: bool,
    /// Refuses all changes. Cannot be overridden in the program.
    pub read_only: bool,
    /// Kubernetes.
    pub kube: KubeConfig,
    /// Per-context settings.
    pub context: Vec<ContextConfig>,
    /// Argo CD instances.
    pub argocd: Vec<ArgoConfig>,
    /// Proxmox VE installations.
    pub proxmox: Vec<ProxmoxConfig>,
    /// Endpoints to probe. No other address is ever contacted.
    pub probe: Vec<ProbeConfig>,
    /// Break-glass.
    pub glass: GlassConfig,
    /// Tiers raised above their default, by action: `"pod.delete" = "destroy"`.
    pub tiers: BTreeMap<String, String>,
    /// Journal, approved commands and PROGRESS.md.
    pub journal: JournalConfig,
    /// Key bindings, by action: `"quit" = "ctrl-q"`.
    pub keys: BTreeMap<String, String>,
    /// Rules of `redbutton policy`. Their thresholds and switches are in the profile.
    pub policy: PolicyConfig,
}

impl Default for Config {
    fn default() -> Self {
        Self {
            profile: "neutral".into(),
            theme: "auto".into(),
            mouse: false,
            read_only: false,
            kube: KubeConfig::default(),
            context: Vec::new(),
            argocd: Vec::new(),
            proxmox: Vec::new(),
            probe: Vec::new(),
            glass: GlassConfig::default(),
            tiers: BTreeMap::new(),
            journal: JournalConfig::default(),
            keys: BTreeMap::new(),
            policy: PolicyConfig::default(),
        }
    }
}

/// Kubernetes.
#[derive(Clone, Debug, Default, PartialEq, Deserialize, Serialize, JsonSchema)]
#[serde(deny_unknown_fields, default, rename_all = "kebab-case")]
pub struct KubeConfig {
    /// Namespaces to try if listing cluster-wide is forbidden.
    pub namespaces: Vec<String>,
    /// Does not read usage from metrics.k8s.io.
    pub no_metrics: bool,
    /// Does not read volume usage from the kubelets.
    pub no_kubelet_stats: bool,
}

/// Settings for one context of the kubeconfig.
#[derive(Clone, Debug, PartialEq, Deserialize, Serialize, JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub struct ContextConfig {
    /// Context name in the kubeconfig.
    pub name: String,
    /// Refuses all changes in this context.
    #[serde(default)]
    pub read_only: bool,
    /// Profile for this context only.
    #[serde(default)]
    pub profile: Option<String>,
}

/// An Argo CD instance.
#[derive(Clone, Debug, PartialEq, Deserialize, Serialize, JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub struct ArgoConfig {
    /// Display name.
    pub name: String,
    /// Address.
    pub url: HttpUrl,
    /// API token.
    #[serde(default)]
    pub token: Option<SecretRef>,
    /// User name, with `password`.
    #[serde(default)]
    pub username: Option<String>,
    /// Password of the user.
    #[serde(default)]
    pub password: Option<SecretRef>,
    /// Configuration file of the argocd CLI, from which the token is read.
    #[serde(default)]
    pub cli_config: Option<PathBuf>,
    /// Context in that file. Defaults to its current context.
    #[serde(default)]
    pub cli_context: Option<String>,
    /// PEM file of a certificate authority.
    #[serde(default)]
    pub ca_file: Option<PathBuf>,
    /// SHA-256 fingerprint of the server's certificate.
    #[serde(default)]
    pub fingerprint: Option<String>,
}

/// A Proxmox VE host or cluster.
#[derive(Clone, Debug, PartialEq, Deserialize, Serialize, JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub struct ProxmoxConfig {
    /// Display name.
    pub name: String,
    /// Address, such as `https://pve.example.com:8006`.
    pub url: HttpUrl,
    /// Token ID in the form `user@realm!name`, used with `token`.
    #[serde(default)]
    pub token_id: Option<String>,
    /// Secret of the token.
    #[serde(default)]
    pub token: Option<SecretRef>,
    /// User in the form `user@realm`, used with `password`.
    #[serde(default)]
    pub username: Option<String>,
    /// Password of the user.
    #[serde(default)]
    pub password: Option<SecretRef>,
    /// PEM file of a certificate authority.
    #[serde(default)]
    pub ca_file: Option<PathBuf>,
    /// SHA-256 fingerprint of the server's certificate.
    #[serde(default)]
    pub fingerprint: Option<String>,
}

/// An endpoint to probe.
#[derive(Clone, Debug, PartialEq, Deserialize, Serialize, JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub struct ProbeConfig {
    /// Display name.
    pub name: String,
    /// Host name or address.
    pub host: String,
    /// TCP port.
    pub port: u16,
    /// Reads the expiry date of the server's certificate.
    #[serde(default)]
    pub tls: bool,
    /// Treats the endpoint as a DNS server and queries it for this name over UDP.
    #[serde(default)]
    pub dns: Option<String>,
    /// Time between two probes.
    #[serde(default = "probe_interval")]
    pub interval: Seconds,
    /// Time after which a probe counts as failed.
    #[serde(default = "probe_timeout")]
    pub timeout: Seconds,
}

const fn probe_interval() -> Seconds {
    Seconds(Duration::from_secs(15))
}

const fn probe_timeout() -> Seconds {
    Seconds(Duration::from_secs(2))
}

/// Break-glass.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize, Serialize, JsonSchema)]
#[serde(deny_unknown_fields, default, rename_all = "kebab-case")]
pub struct GlassConfig {
    /// How long the glass stays open, in minutes (1 to 240).
    #[schemars(range(min = 1, max = 240))]
    pub minutes: u16,
    /// Seconds to wait before a batch or an action that loses data can be confirmed (3 to 60).
    #[schemars(range(min = 3, max = 60))]
    pub cool_down_seconds: u16,
}

impl Default for GlassConfig {
    fn default() -> Self {
        Self {
            minutes: 15,
            cool_down_seconds: 5,
        }
    }
}

/// Journal, approved commands and PROGRESS.md.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize, Serialize, JsonSchema)]
#[serde(deny_unknown_fields, default, rename_all = "kebab-case")]
pub struct JournalConfig {
    /// Directory of the journal. Defaults to the XDG state directory.
    pub dir: Option<PathBuf>,
    /// PROGRESS.md to append to.
    pub progress: Option<PathBuf>,
    /// Approved command registry. Defaults to `approved.txt` in the configuration directory.
    pub approved: Option<PathBuf>,
}

/// Rules of `redbutton policy`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize, Serialize, JsonSchema)]
#[serde(deny_unknown_fields, default, rename_all = "kebab-case")]
pub struct PolicyConfig {
    /// Temporarily suppressed findings.
    pub suppress: Vec<SuppressConfig>,
}

/// A temporary suppression of findings.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize, Serialize, JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub struct SuppressConfig {
    /// Rule ID, such as `default-service-account`; `*` matches any text.
    pub id: String,
    /// Objects, such as `Deployment/media/plex` or `*/media/*`; `*` matches any text within a part.
    pub object: String,
    /// Reason for the suppression.
    pub reason: String,
    /// Last day of the suppression, such as `2026-12-31`. After it the findings are reported again.
    pub until: Day,
}
