//! Schema of the configuration file. Every top-level field has a default, so an empty file is
//! valid.

use std::{collections::BTreeMap, path::PathBuf, time::Duration};

use ratatui::style::Color;
use schemars::JsonSchema;
use serde::{Deserialize, Deserializer, Serialize, de::Error};

use super::{
    AssistantConfig, Day, HttpUrl, Invalid, MonitoringConfig, Seconds, SecretRef, SshConfig,
    TimeLimit,
    checkouts::{CheckConfig, PluginConfig, RepositoryConfig},
    commands::{self, CommandConfig},
    console::ConsoleConfig,
    progress::ProgressConfig,
    volumes::VolumesConfig,
};
use crate::domain::user_command::UserCommand;

/// The configuration.
#[derive(Clone, Debug, PartialEq, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default, rename_all = "kebab-case")]
pub struct Config {
    /// The facts about your site that no API reports, such as thresholds and named sizes: `neutral`,
    /// `seed-lab` (the demo's), or the path of your own file. `[[context]]` and `--profile` win over it.
    pub profile: String,
    /// The colours: `auto`, `dark`, `light`, `either`, `high-contrast`, `colour-blind`, or the name of a
    /// file in the themes directory. `auto` asks the terminal for its background, and uses `either` if
    /// it gets no answer. `NO_COLOR` turns colours off.
    pub theme: String,
    /// Captures the mouse for scrolling and clicks. Selecting text in the terminal then needs
    /// Shift.
    pub mouse: bool,
    /// Refuses all changes. Cannot be overridden in the program.
    pub read_only: bool,
    /// Limits on what is read from Kubernetes.
    pub kube: KubeConfig,
    /// Settings for a kubeconfig context, and for the others with its server and user, such as those
    /// that `oc project` adds.
    #[schemars(extend("default" = []))]
    pub context: Vec<ContextConfig>,
    /// An Argo CD instance. It needs exactly one login: `token`, `username` with `password`, or
    /// `cli-config`.
    pub argocd: Vec<ArgoConfig>,
    /// A Proxmox VE host or cluster. It needs exactly one login: `token-id` with `token`, or `username`
    /// with `password`.
    pub proxmox: Vec<ProxmoxConfig>,
    /// An endpoint whose reachability and latency are monitored. No other endpoint is probed.
    pub probe: Vec<ProbeConfig>,
    /// The glass: the console's lock on deleting and on going around Git, which you break with a reason.
    pub glass: GlassConfig,
    /// Raises the tier of an action, which decides how it is confirmed: `"pod.delete" = "catastrophe"`.
    /// A tier cannot be lowered. `redbutton actions` lists the names and the tiers.
    pub tiers: BTreeMap<String, String>,
    /// The files that record changes and approve commands.
    pub journal: JournalConfig,
    /// Replaces the keys of an action: `"quit" = "ctrl-q"`. `redbutton keys` lists the names.
    pub keys: BTreeMap<String, String>,
    /// Exceptions for `redbutton policy`. The thresholds of its rules, and those that are off, are in the
    /// profile.
    pub policy: PolicyConfig,
    /// The local checkout of a Git repository that Argo CD deploys from. Fixes are written to it.
    pub(crate) repository: Vec<RepositoryConfig>,
    /// A config management plugin of Argo CD. Plugins are never run; declaring the tool lets its sources
    /// get fixes, and naming its paths keeps it out of other pushes.
    pub(crate) plugin: Vec<PluginConfig>,
    /// The check of a push.
    pub(crate) check: CheckConfig,
    /// Prometheus or Thanos Querier, for the history of usage.
    pub(crate) prometheus: Option<MonitoringConfig>,
    /// Alertmanager, for alerts and silences.
    pub(crate) alertmanager: Option<MonitoringConfig>,
    /// A command of your own, which a key runs for the selected object. It is confirmed like a command
    /// typed in the console.
    pub(crate) command: Vec<CommandConfig>,
    /// The language model for `diagnose --ask` and the console: either `command`, or `url` and `model`.
    pub(crate) assistant: Option<AssistantConfig>,
    /// The first view and the key preset.
    pub(crate) console: ConsoleConfig,
    /// Entries in PROGRESS.md.
    pub(crate) progress: ProgressConfig,
    /// Shells in Proxmox VE guests. `~/.ssh/config` applies too.
    pub(crate) ssh: SshConfig,
    /// What is read of the hosts of every Proxmox VE.
    pub(crate) proxmox_hosts: ProxmoxHostsConfig,
    /// The volumes that `redbutton volumes keep` leaves alone. In a pattern, `*` matches any text.
    pub(crate) volumes: VolumesConfig,
    /// The time that a server has for one request: seconds, a duration such as `1m30s`, or 0 for no
    /// limit. Defaults to `60s`. `--request-timeout` wins over it.
    pub(crate) request_timeout: Option<TimeLimit>,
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
            repository: Vec::new(),
            plugin: Vec::new(),
            check: CheckConfig::default(),
            prometheus: None,
            alertmanager: None,
            command: Vec::new(),
            assistant: None,
            console: ConsoleConfig::default(),
            progress: ProgressConfig::default(),
            ssh: SshConfig::default(),
            proxmox_hosts: ProxmoxHostsConfig::default(),
            volumes: VolumesConfig::default(),
            request_timeout: None,
        }
    }
}

impl Config {
    /// Returns `[prometheus]` and `[alertmanager]` with their names, as far as the file has them.
    pub(crate) fn monitoring(&self) -> impl Iterator<Item = (&'static str, &MonitoringConfig)> {
        let both = [
            ("prometheus", &self.prometheus),
            ("alertmanager", &self.alertmanager),
        ];
        both.into_iter()
            .filter_map(|(name, section)| Some((name, section.as_ref()?)))
    }

    /// Returns the user's own commands.
    pub(crate) fn commands(&self) -> Result<Vec<UserCommand>, Invalid> {
        commands::parse(&self.command)
    }

    /// Takes the checkouts and the model from a file that the console has saved. All other settings stay
    /// as they were at the start.
    pub(crate) fn adopt_saved(&mut self, saved: &Self) {
        self.repository.clone_from(&saved.repository);
        self.assistant.clone_from(&saved.assistant);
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
#[derive(Clone, Debug, PartialEq, Deserialize, JsonSchema)]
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
    /// Marks the context's name in the console's header and dialogs: `#rrggbb`, a name such as `red`, or
    /// a number up to 255, in quotes.
    #[serde(default, alias = "color", deserialize_with = "colour")]
    #[schemars(with = "Option<String>")]
    pub colour: Option<Color>,
}

fn colour<'de, D: Deserializer<'de>>(from: D) -> Result<Option<Color>, D::Error> {
    let text = String::deserialize(from)?;
    text.parse().map(Some).map_err(|_| {
        D::Error::custom(format!(
            "invalid colour `{text}`: expected #rrggbb, a name such as red, or a number up to 255"
        ))
    })
}

/// An Argo CD instance.
#[derive(Clone, Debug, PartialEq, Deserialize, Serialize, JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub struct ArgoConfig {
    /// Display name.
    pub name: String,
    /// Address of its API server, such as `https://argocd.example.com`.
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
    /// Configuration file of the argocd CLI, to use its login and take over its renewal.
    #[serde(default)]
    pub cli_config: Option<PathBuf>,
    /// Context in that file. Defaults to its current context.
    #[serde(default)]
    pub cli_context: Option<String>,
    /// PEM file of the certificate authority to trust. Defaults to the system's roots.
    #[serde(default)]
    pub ca_file: Option<PathBuf>,
    /// SHA-256 fingerprint of the server's certificate, to trust that one certificate.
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
    /// PEM file of the certificate authority to trust. Defaults to the system's roots.
    #[serde(default)]
    pub ca_file: Option<PathBuf>,
    /// SHA-256 fingerprint of the server's certificate, to trust that one certificate.
    #[serde(default)]
    pub fingerprint: Option<String>,
}

/// What is read of the hosts of every Proxmox VE.
#[derive(Clone, Debug, Default, PartialEq, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default, rename_all = "kebab-case")]
pub(crate) struct ProxmoxHostsConfig {
    /// Do not read the SMART status of disks, which may wake one that sleeps.
    pub no_smart: bool,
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
    /// Directory of the journal, the audit log of every change. Defaults to `redbutton` in the XDG state
    /// directory: `~/.local/state/redbutton`.
    pub dir: Option<PathBuf>,
    /// A PROGRESS.md, to which notes on your work are appended.
    pub progress: Option<PathBuf>,
    /// File with the patterns of approved commands, which `redbutton run` runs without a confirmation.
    /// Defaults to `approved.txt` in the configuration directory.
    pub approved: Option<PathBuf>,
}

/// Rules of `redbutton policy`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize, Serialize, JsonSchema)]
#[serde(deny_unknown_fields, default, rename_all = "kebab-case")]
pub struct PolicyConfig {
    /// Suppresses the findings of a rule until a date. `redbutton policy --rules` lists the rules.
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
