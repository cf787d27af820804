//! What every subcommand gets: global options, configuration, profile, folders.

use std::path::PathBuf;

use clap::Args;
use tokio::sync::watch;

use super::{Exit, backends::Asked};
use crate::{
    config::{self, Config, Paths, ProfileError},
    domain::{Profile, Time},
    redbutton::{ReadOnly, Rules},
    sources::{
        argocd::ArgoSettings,
        kube::{KubeSettings, context_name},
        proxmox::ProxmoxSettings,
    },
};

/// Options that every subcommand understands.
#[derive(Clone, Debug, Default, Args)]
pub struct Globals {
    /// Configuration file (default: REDBUTTON_CONFIG, then the one of `redbutton config path`)
    #[arg(long, global = true, value_name = "FILE")]
    pub config: Option<PathBuf>,
    /// Kubeconfig file (default: KUBECONFIG, then ~/.kube/config, then the pod's own account)
    #[arg(long, global = true, value_name = "FILE")]
    pub kubeconfig: Option<PathBuf>,
    /// Context of the kubeconfig
    #[arg(long, global = true, value_name = "NAME")]
    pub context: Option<String>,
    /// Namespace that tables begin with, that a report is about and that names are looked up in
    #[arg(short, long, global = true, value_name = "NAME")]
    pub namespace: Option<String>,
    /// Read a dump instead of a live cluster: a folder, or a .tar, .tar.gz, .tar.xz or .tar.zst
    #[arg(long, global = true, value_name = "PATH")]
    pub dump: Option<PathBuf>,
    /// Take this as the time (RFC 3339); for a dump its newest timestamp is the default
    #[arg(long, global = true, value_name = "TIME")]
    pub now: Option<Time>,
    /// Look at the simulated lab that comes with the program
    #[arg(long, global = true, conflicts_with_all = ["kubeconfig", "dump", "config"])]
    pub demo: bool,
    /// Refuse every change
    #[arg(long, global = true)]
    pub read_only: bool,
    /// Profile: neutral, seed-lab, or a file
    #[arg(long, global = true, value_name = "NAME")]
    pub profile: Option<String>,
}

impl Globals {
    /// The configuration file that the environment names, where no option does. The demo has its own.
    pub(super) fn settle(&mut self) {
        let named = std::env::var_os("REDBUTTON_CONFIG").filter(|file| !file.is_empty());
        if self.config.is_none() && !self.demo {
            self.config = named.map(PathBuf::from);
        }
    }
}

/// Global options together with what they lead to.
#[derive(Clone, Debug)]
pub struct Ctx {
    /// Options as given.
    pub globals: Globals,
    /// Configuration.
    pub config: Config,
    /// The file it came from, or would come from.
    pub config_file: PathBuf,
    /// Profile.
    pub profile: Profile,
    /// Folders.
    pub paths: Paths,
    /// Tells that the console changed a guest of Proxmox VE: what is being read of it is old.
    pub guests_changed: watch::Sender<()>,
    /// How the Argo CD instances are reached.
    pub argocd: Asked<ArgoSettings>,
    /// How the Proxmox VE installations are reached.
    pub proxmox: Asked<ProxmoxSettings>,
}

impl Ctx {
    /// Reads the configuration and the profile.
    ///
    /// # Errors
    /// [`Exit::Config`] after the reason was printed.
    pub fn load(globals: &Globals) -> Result<Self, Exit> {
        let paths = Paths::of_user();
        let config_file = globals
            .config
            .clone()
            .unwrap_or_else(|| paths.config_file());
        let complain = |why: String| {
            complain!("redbutton: {why}");
            Exit::Config
        };
        let config = config::load(&config_file, globals.config.is_some())
            .map_err(|why| complain(why.to_string()))?;
        let profile = profile(globals, &config).map_err(|why| complain(why.to_string()))?;
        Ok(Self {
            globals: globals.clone(),
            config,
            config_file,
            profile,
            paths,
            guests_changed: watch::Sender::new(()),
            argocd: Asked::default(),
            proxmox: Asked::default(),
        })
    }

    /// The same on another context, with the profile that is meant there.
    ///
    /// # Errors
    /// When that profile cannot be used.
    pub fn on(&self, context: &str) -> Result<Self, ProfileError> {
        let mut ctx = self.clone();
        ctx.globals.context = Some(context.into());
        ctx.profile = profile(&ctx.globals, &ctx.config)?;
        Ok(ctx)
    }

    /// Why changes are refused whatever happens; `None` where they are not.
    #[must_use]
    pub fn read_only(&self, context: &str) -> Option<ReadOnly> {
        let mut contexts = self.config.context.iter();
        let reasons = [
            (self.globals.dump.is_some(), ReadOnly::Dump),
            (self.globals.read_only, ReadOnly::Option),
            (self.config.read_only, ReadOnly::Config),
            (
                contexts.any(|entry| entry.name == context && entry.read_only),
                ReadOnly::Context,
            ),
        ];
        let mut reasons = reasons.into_iter();
        reasons.find(|(holds, _)| *holds).map(|(_, why)| why)
    }

    /// How hard changes are to confirm here.
    ///
    /// # Errors
    /// [`Exit::Config`] after the reason was printed: nothing is changed by milder rules than those meant.
    pub fn rules(&self) -> Result<Rules, Exit> {
        Rules::new(&self.config.tiers, self.config.glass.cool_down_seconds).map_err(|why| {
            let file = self.config_file.display();
            complain!("redbutton: {file}: field `tiers`: {why}");
            Exit::Config
        })
    }

    /// The time to reckon with: `--now`, else the clock.
    #[must_use]
    pub fn now(&self) -> Time {
        self.globals.now.unwrap_or_else(Time::now)
    }
}

/// The profile of the option, else that of the context, else that of everything.
fn profile(globals: &Globals, config: &Config) -> Result<Profile, ProfileError> {
    let named = globals.profile.as_deref();
    let named = named.or_else(|| profile_of_context(globals, config));
    config::profile(named.unwrap_or(&config.profile))
}

/// What the configuration names for the context that is looked at; a dump is of none.
fn profile_of_context<'c>(globals: &Globals, config: &'c Config) -> Option<&'c str> {
    if globals.dump.is_some() || config.context.iter().all(|one| one.profile.is_none()) {
        return None;
    }
    let settings = KubeSettings {
        kubeconfig: globals.kubeconfig.clone(),
        context: globals.context.clone(),
        ..KubeSettings::default()
    };
    // where there is none, who connects to it says why
    let name = context_name(&settings).ok()?;
    let mut known = config.context.iter();
    known.find(|one| one.name == name)?.profile.as_deref()
}

#[cfg(test)]
pub(super) mod tests {
    use super::*;

    const KUBECONFIG: &str = "apiVersion: v1
kind: Config
current-context: home
clusters: [{name: c, cluster: {server: 'https://127.0.0.1:1'}}]
contexts:
- {name: home, context: {cluster: c}}
- {name: work, context: {cluster: c}}
";

    /// Options with this configuration, and with two contexts on a server that is not there.
    pub(in crate::cli) fn two_contexts(config: &str) -> (tempfile::TempDir, Globals) {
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
    fn a_context_has_the_profile_that_is_named_for_it() {
        let (_folder, mut globals) =
            two_contexts("[[context]]\nname = 'home'\nprofile = 'seed-lab'\n");
        let ctx = Ctx::load(&globals).unwrap();
        assert_eq!(ctx.profile.name, "seed-lab", "the current one");
        let ctx = ctx.on("work").unwrap();
        assert_eq!(ctx.profile.name, "neutral");
        assert_eq!(ctx.on("home").unwrap().profile.name, "seed-lab");
        globals.context = Some("work".into());
        assert_eq!(Ctx::load(&globals).unwrap().profile.name, "neutral");
        globals.context = Some("home".into());
        globals.profile = Some("neutral".into());
        assert_eq!(Ctx::load(&globals).unwrap().profile.name, "neutral");
    }
}
