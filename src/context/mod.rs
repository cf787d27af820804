//! The context of every subcommand: global options, configuration, profile and directories.

pub(crate) mod backends;
pub(crate) mod guest_shell;
pub(crate) mod monitoring;
pub(crate) mod once_map;
pub(crate) mod subprocess;

use std::{
    path::{Path, PathBuf},
    sync::Arc,
    time::Duration,
};

use clap::Args;
use ratatui::style::Color;
use tokio::sync::watch;

use crate::{
    config::{self, Config, Paths, ProfileError, TimeLimit},
    domain::{Profile, Time},
    gate::{ReadOnly, Rules},
    output::{exit::Exit, print::complain},
    sources::{
        argocd::ArgoSettings,
        kube::{KnownContexts, KubeSettings, Likeness, Logins, context_name},
        proxmox::{HostReads, ProxmoxSettings},
        timeout::RequestTimeout,
    },
};
use once_map::OnceMap;

/// Options that every subcommand accepts.
#[derive(Clone, Debug, Default, Args)]
pub struct Globals {
    /// Configuration file (default: REDBUTTON_CONFIG, then ~/.config/redbutton/config.toml)
    #[arg(long, global = true, value_name = "FILE")]
    pub config: Option<PathBuf>,
    /// Kubeconfig file (default: KUBECONFIG, then ~/.kube/config, then the pod's service account)
    #[arg(long, global = true, value_name = "FILE")]
    pub kubeconfig: Option<PathBuf>,
    /// Kubeconfig context to use
    #[arg(long, global = true, value_name = "NAME")]
    pub context: Option<String>,
    /// Namespace to work in
    #[arg(short, long, global = true, value_name = "NAME")]
    pub namespace: Option<String>,
    /// Read a dump: a file, a directory, an archive, or - for standard input
    #[arg(long, global = true, value_name = "PATH")]
    pub dump: Option<PathBuf>,
    /// Use this as the current time (RFC 3339); for a dump, the default is its newest timestamp
    #[arg(long, global = true, value_name = "TIME")]
    pub now: Option<Time>,
    /// Use the built-in simulated lab
    #[arg(long, global = true, conflicts_with_all = ["kubeconfig", "dump", "config"])]
    pub demo: bool,
    /// Refuse every change
    #[arg(long, global = true)]
    pub read_only: bool,
    /// Profile: neutral, seed-lab, or a file
    #[arg(long, global = true, value_name = "NAME")]
    pub profile: Option<String>,
}

/// The reason why `--repo` cannot be written to with `--demo`.
pub(crate) const DEMO_CHECKOUT_ONLY: &str =
    "the demo writes only to its own checkout: leave out --repo or --demo";

impl Globals {
    /// The temporary directory of `--demo`, which has its configuration file.
    pub(crate) fn demo_dir(&self) -> Option<&Path> {
        if !self.demo {
            return None;
        }
        self.config.as_deref()?.parent()
    }

    /// The settings that select the kubeconfig and its context.
    fn kube_selection(&self) -> KubeSettings {
        KubeSettings {
            kubeconfig: self.kubeconfig.clone(),
            context: self.context.clone(),
            ..KubeSettings::default()
        }
    }

    /// Takes the configuration file from `REDBUTTON_CONFIG` if `--config` is not given. The demo
    /// uses its own.
    pub(crate) fn apply_env(&mut self) {
        let named = std::env::var_os("REDBUTTON_CONFIG").filter(|file| !file.is_empty());
        if self.config.is_none() && !self.demo {
            self.config = named.map(|file| config::expand(file.as_ref()));
        }
    }
}

/// The global options and the state loaded from them.
#[derive(Clone, Debug)]
pub struct Ctx {
    /// Options as given.
    pub globals: Globals,
    /// The configuration, as it was read at the start.
    pub config: Config,
    /// The path of the configuration file, which may not exist.
    pub config_file: PathBuf,
    /// The text of that file, in which errors are located.
    pub(crate) config_text: Arc<str>,
    /// Profile.
    pub profile: Profile,
    /// The user's directories.
    pub paths: Paths,
    /// Signals that the console changed a Proxmox VE guest, so data being read for it is out of
    /// date.
    pub guests_changed: watch::Sender<()>,
    /// Resolved connection settings of the Argo CD instances.
    pub argocd: OnceMap<ArgoSettings>,
    /// Resolved connection settings of the Proxmox VE installations.
    pub proxmox: OnceMap<ProxmoxSettings>,
    /// The logins that all Kubernetes clients share.
    pub(crate) logins: Logins,
    /// What is left unread of the hosts of Proxmox VE.
    pub(super) host_reads: HostReads,
}

impl Ctx {
    /// Reads the configuration and the profile. `timeout` is the value of `--request-timeout`.
    ///
    /// # Errors
    /// [`Exit::Config`] after the reason was printed.
    pub fn load(globals: &Globals, timeout: Option<TimeLimit>) -> Result<Self, Exit> {
        Self::read(globals, timeout, globals.config.is_some())
    }

    /// Like [`Self::load`], for a command that creates the file if it is missing.
    pub(crate) fn load_to_edit(
        globals: &Globals,
        timeout: Option<TimeLimit>,
    ) -> Result<Self, Exit> {
        Self::read(globals, timeout, false)
    }

    fn read(globals: &Globals, timeout: Option<TimeLimit>, must_exist: bool) -> Result<Self, Exit> {
        let mut paths = Paths::of_user();
        if let Some(dir) = globals.demo_dir() {
            paths.state = dir.join("state");
        }
        let config_file = globals
            .config
            .clone()
            .unwrap_or_else(|| paths.config_file());
        let complain = |message: String| {
            complain!("redbutton: {message}");
            Exit::Config
        };
        let text =
            config::read_text(&config_file, must_exist).map_err(|err| complain(err.to_string()))?;
        let config = config::parse(&config_file, &text).map_err(|err| complain(err.to_string()))?;
        let no_smart = config.proxmox_hosts.no_smart;
        let timeout = timeout.or(config.request_timeout);
        let timeout = timeout.map(|TimeLimit(limit)| RequestTimeout::new(limit));
        let profile = profile(globals, &config).map_err(|err| complain(err.to_string()))?;
        Ok(Self {
            globals: globals.clone(),
            config,
            config_file,
            config_text: text.into(),
            profile,
            paths,
            guests_changed: watch::Sender::new(()),
            argocd: OnceMap::default(),
            logins: Logins::attached(timeout.unwrap_or_default()),
            host_reads: HostReads {
                no_disks: no_smart.then_some("no-smart is set under [proxmox-hosts]"),
                no_updates: None,
            },
            proxmox: OnceMap::default(),
        })
    }

    /// Returns the defaults, without reading the user's files. Credential plugins get no terminal.
    ///
    /// # Errors
    /// If the profile that `globals` names cannot be read.
    pub fn unconfigured(globals: Globals) -> Result<Self, ProfileError> {
        let config = Config::default();
        let paths = Paths::of_user();
        Ok(Self {
            profile: profile(&globals, &config)?,
            globals,
            config,
            config_file: PathBuf::new(),
            config_text: Arc::default(),
            paths,
            guests_changed: watch::Sender::new(()),
            argocd: OnceMap::default(),
            logins: Logins::default(),
            host_reads: HostReads::default(),
            proxmox: OnceMap::default(),
        })
    }

    /// Returns a context that reads no more of Proxmox VE's hosts than a command shows.
    pub(crate) fn showing(&self, shown: HostReads) -> Self {
        let mut ctx = self.clone();
        let reads = &mut ctx.host_reads;
        reads.no_disks = reads.no_disks.or(shown.no_disks);
        reads.no_updates = reads.no_updates.or(shown.no_updates);
        ctx
    }

    /// Returns a copy without Argo CD, Proxmox VE and probes, which remembers none of their
    /// credentials.
    pub(crate) fn without_backends(&self) -> Self {
        let mut ctx = self.clone();
        ctx.config.argocd.clear();
        ctx.config.proxmox.clear();
        ctx.config.probe.clear();
        ctx.argocd = OnceMap::default();
        ctx.proxmox = OnceMap::default();
        ctx
    }

    /// Returns the limit that all clients share.
    pub(crate) const fn timeout(&self) -> RequestTimeout {
        self.logins.timeout()
    }

    /// Returns the time that a server has for one request. Without a limit, that is a month.
    pub(crate) const fn request_timeout(&self) -> Duration {
        self.timeout().get()
    }

    /// Reads the contexts of the kubeconfig as they are now: `oc` may have added some.
    pub(super) fn known_contexts(&self) -> KnownContexts {
        KnownContexts::read(&self.globals.kube_selection())
    }

    /// Returns a copy for another kubeconfig context, with that context's profile.
    ///
    /// # Errors
    /// If that profile cannot be loaded.
    pub fn on(&self, context: &str) -> Result<Self, ProfileError> {
        let mut ctx = self.clone();
        ctx.globals.context = Some(context.into());
        ctx.profile = profile(&ctx.globals, &ctx.config)?;
        Ok(ctx)
    }

    /// Returns the reason why all changes are refused, or `None` if changes are allowed.
    pub fn read_only(&self, context: &str) -> Option<ReadOnly> {
        let dump = self.globals.dump.as_ref().map(|_| ReadOnly::Dump);
        dump.or_else(|| self.read_only_by_choice(context))
    }

    /// Like [`Self::read_only`], for changes outside the cluster, which a dump does not prevent.
    pub(crate) fn read_only_by_choice(&self, context: &str) -> Option<ReadOnly> {
        let reasons = [
            (self.globals.read_only, ReadOnly::Option),
            (self.config.read_only, ReadOnly::Config),
            (self.is_read_only_context(context), ReadOnly::Context),
        ];
        let mut reasons = reasons.into_iter();
        reasons
            .find(|(applies, _)| *applies)
            .map(|(_, reason)| reason)
    }

    /// Whether a read-only `[[context]]` has the server and the user of this one, or may have.
    fn is_read_only_context(&self, context: &str) -> bool {
        let entries = self.config.context.iter();
        let mut entries = entries.filter(|entry| entry.read_only).peekable();
        if context.is_empty() || entries.peek().is_none() {
            return false;
        }
        let known = self.known_contexts();
        entries.any(|entry| known.compare(&entry.name, context) != Likeness::Different)
    }

    /// Returns the colour configured for a context, or else for one with its server and user.
    pub(crate) fn colour_of(&self, context: &str) -> Option<Color> {
        let entries = self.config.context.iter();
        let mut entries = entries.filter(|entry| entry.colour.is_some()).peekable();
        if context.is_empty() || entries.peek().is_none() {
            return None;
        }
        let known = self.known_contexts();
        let alike = entries.filter(|entry| known.compare(&entry.name, context) == Likeness::Same);
        alike.min_by_key(|entry| entry.name != context)?.colour
    }

    /// Returns the confirmation rules for changes.
    ///
    /// # Errors
    /// [`Exit::Config`] after the reason was printed. There is no fallback, so that no change runs
    /// under weaker rules than intended.
    pub fn rules(&self) -> Result<Rules, Exit> {
        Rules::new(&self.config.tiers, self.config.glass.cool_down_seconds).map_err(|err| {
            let file = self.config_file.display();
            complain!("redbutton: {file}: field `tiers`: {err}");
            Exit::Config
        })
    }

    /// Returns the current time: `--now` if given, otherwise the system clock.
    pub fn now(&self) -> Time {
        self.globals.now.unwrap_or_else(Time::now)
    }
}

/// Loads the profile from `--profile`, otherwise the context's profile, otherwise the default one.
fn profile(globals: &Globals, config: &Config) -> Result<Profile, ProfileError> {
    let named = globals.profile.as_deref();
    let named = named.or_else(|| profile_of_context(globals, config));
    let mut profile = config::profile(named.unwrap_or(&config.profile))?;
    // a profile names a real checkout
    if let Some(dir) = globals.demo_dir() {
        let checkout = Some(dir.join("checkout")).filter(|checkout| checkout.is_dir());
        profile.git.checkout = checkout.as_deref().unwrap_or(dir).display().to_string();
    }
    Ok(profile)
}

/// Returns the profile configured for the selected context, or else for one with its server and
/// user. A dump has no context.
fn profile_of_context<'c>(globals: &Globals, config: &'c Config) -> Option<&'c str> {
    if globals.dump.is_some() || config.context.iter().all(|entry| entry.profile.is_none()) {
        return None;
    }
    let settings = globals.kube_selection();
    // if there is no context, the error is reported when connecting
    let name = context_name(&settings).ok()?;
    let known = KnownContexts::read(&settings);
    let entries = config.context.iter().filter(|entry| {
        entry.profile.is_some() && known.compare(&entry.name, &name) == Likeness::Same
    });
    let closest = entries.min_by_key(|entry| entry.name != name);
    closest?.profile.as_deref()
}

#[cfg(test)]
pub(crate) mod tests {
    use super::*;

    const KUBECONFIG: &str = "apiVersion: v1
kind: Config
current-context: home
clusters:
- {name: c, cluster: {server: 'https://127.0.0.1:1'}}
- {name: d, cluster: {server: 'https://127.0.0.1:1/other'}}
contexts:
- {name: home, context: {cluster: c}}
- {name: work, context: {cluster: d}}
";

    /// Returns options with this configuration and two contexts whose server does not exist.
    pub(crate) fn two_contexts(config: &str) -> (tempfile::TempDir, Globals) {
        let folder = tempfile::tempdir().unwrap();
        let file = |name: &str, text: &str| {
            let path = folder.path().join(name);
            std::fs::write(&path, text).unwrap();
            Some(path)
        };
        let globals = Globals {
            config: file("config.toml", config),
            kubeconfig: file("kubeconfig", KUBECONFIG),
            ..Globals::default()
        };
        (folder, globals)
    }

    #[test]
    fn a_context_uses_its_configured_profile() {
        let (_folder, mut globals) =
            two_contexts("[[context]]\nname = 'home'\nprofile = 'seed-lab'\n");
        let ctx = Ctx::load(&globals, None).unwrap();
        assert_eq!(ctx.profile.name, "seed-lab", "the current context");
        let ctx = ctx.on("work").unwrap();
        assert_eq!(ctx.profile.name, "neutral");
        assert_eq!(ctx.on("home").unwrap().profile.name, "seed-lab");
        globals.context = Some("work".into());
        assert_eq!(Ctx::load(&globals, None).unwrap().profile.name, "neutral");
        globals.context = Some("home".into());
        globals.profile = Some("neutral".into());
        assert_eq!(Ctx::load(&globals, None).unwrap().profile.name, "neutral");
    }
}
