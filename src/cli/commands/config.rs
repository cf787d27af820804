//! `redbutton config init|check|path|schema`.

use std::{io::Write, path::Path};

use clap::Subcommand;

use crate::{
    config::{self, Config, Paths, TEMPLATE},
    gitops::Checkout,
    redbutton::Rules,
    runtime::{
        context::Globals,
        exit::Exit,
        policy,
        print::{complain, say},
        runbooks,
    },
    tui::{Background, Keymap, Theme},
};

/// Create, check and locate the configuration file.
#[derive(Debug, Subcommand)]
pub enum ConfigCommand {
    /// Write a configuration with every option commented out
    Init {
        /// Overwrite an existing file
        #[arg(long)]
        force: bool,
    },
    /// Check the configuration, the profile and the runbooks
    Check,
    /// Print the path of the configuration file
    Path,
    /// Print the JSON schema of the configuration
    Schema,
}

/// Runs the command.
#[must_use]
pub fn run(command: &ConfigCommand, globals: &Globals) -> Exit {
    let path = globals
        .config
        .clone()
        .unwrap_or_else(|| Paths::of_user().config_file());
    match command {
        ConfigCommand::Init { force } => init(&path, *force),
        ConfigCommand::Check => check(&path, globals),
        ConfigCommand::Path => {
            say!("{}", path.display());
            Exit::Healthy
        }
        ConfigCommand::Schema => schema(),
    }
}

fn init(path: &Path, force: bool) -> Exit {
    use std::os::unix::fs::OpenOptionsExt;
    if let Some(folder) = path.parent()
        && let Err(err) = std::fs::create_dir_all(folder)
    {
        complain!("redbutton: {}: {err}", folder.display());
        return Exit::Config;
    }
    let mut options = std::fs::OpenOptions::new();
    options.write(true).mode(0o600);
    if force {
        options.create(true).truncate(true);
    } else {
        options.create_new(true);
    }
    match options
        .open(path)
        .and_then(|mut file| file.write_all(TEMPLATE.as_bytes()))
    {
        Ok(()) => {
            say!(
                "{} written: it lists every option, commented out",
                path.display()
            );
            Exit::Healthy
        }
        Err(err) if err.kind() == std::io::ErrorKind::AlreadyExists => {
            complain!(
                "redbutton: {} already exists; use --force to replace it",
                path.display()
            );
            Exit::Config
        }
        Err(err) => {
            complain!("redbutton: {}: {err}", path.display());
            Exit::Config
        }
    }
}

fn check(path: &Path, globals: &Globals) -> Exit {
    let of_file = check_file(path, globals);
    match runbooks::load(&Paths::of_user().runbooks()) {
        Ok(_) => of_file,
        Err(err) => {
            complain!("{err}");
            Exit::Config
        }
    }
}

fn check_file(path: &Path, globals: &Globals) -> Exit {
    if !path.exists() && globals.config.is_none() {
        say!(
            "{}: not found; using the defaults (create it with `redbutton config init`)",
            path.display()
        );
        return Exit::Healthy;
    }
    let (config, sections) = match config::load_all(path, true) {
        Ok(loaded) => loaded,
        Err(err) => {
            complain!("{err}");
            return Exit::Config;
        }
    };
    let faults = semantic_errors(&config);
    let text = std::fs::read_to_string(path).unwrap_or_default();
    for (needle, message) in &faults {
        complain!("{}", config::error_at(path, &text, needle, message.clone()));
    }
    if !faults.is_empty() {
        return Exit::Config;
    }
    say!("{}: ok{}", path.display(), summary(&config));
    for action in Keymap::new(&config.keys).iter().flat_map(Keymap::keyless) {
        say!("`{action}` has no key: its default key is bound to another action under [keys]");
    }
    for repository in &sections.repository {
        if let Err(err) = Checkout::open(&repository.directory(path)) {
            say!("`redbutton fix` cannot use a [[repository]]: {err}");
        }
    }
    Exit::Healthy
}

/// Finds errors that parsing does not catch: unknown profiles, themes and keys. Each error comes
/// with the text to search for in the file.
fn semantic_errors(config: &Config) -> Vec<(String, String)> {
    let mut found = Vec::new();
    let quoted = |text: &str| format!("\"{text}\"");
    let of_contexts = config
        .context
        .iter()
        .filter_map(|context| context.profile.as_ref());
    for name in std::iter::once(&config.profile).chain(of_contexts) {
        match config::profile(name) {
            Ok(profile) => {
                for id in policy::unknown_rules(profile.policy.off.iter()) {
                    let message =
                        format!("the profile turns off `{id}`, but there is no such rule");
                    found.push((quoted(name), message));
                }
            }
            Err(err) => found.push((quoted(name), err.to_string())),
        }
    }
    for (action, tier) in &config.tiers {
        let single = [(action.clone(), tier.clone())].into();
        if let Err(err) = Rules::new(&single, config.glass.cool_down_seconds) {
            found.push((action.clone(), err));
        }
    }
    let suppressed = config
        .policy
        .suppress
        .iter()
        .map(|suppression| &suppression.id);
    for id in policy::unknown_rules(suppressed) {
        found.push((
            quoted(id),
            format!("unknown rule `{id}`; `redbutton policy` lists the rules"),
        ));
    }
    if let Err(err) = Theme::named(&config.theme, &Paths::of_user().themes(), Background::Dark) {
        found.push((quoted(&config.theme), err.to_string()));
    }
    if let Err(err) = Keymap::new(&config.keys) {
        let named = config.keys.iter().find(|(action, key)| {
            Keymap::new(&[((*action).clone(), (*key).clone())].into()).is_err()
        });
        // each binding may be valid alone, while two of them conflict
        let needle = named.map_or_else(|| "[keys]".to_owned(), |(action, _)| action.clone());
        found.push((needle, err.to_string()));
    }
    found
}

fn summary(config: &Config) -> String {
    format!(
        " (profile {}, {} Argo CD, {} Proxmox VE, {} probes)",
        config.profile,
        config.argocd.len(),
        config.proxmox.len(),
        config.probe.len()
    )
}

fn schema() -> Exit {
    match serde_json::to_string_pretty(&config::file_schema()) {
        Ok(text) => {
            say!("{text}");
            Exit::Healthy
        }
        Err(err) => {
            complain!("redbutton: {err}");
            Exit::Unreadable
        }
    }
}
