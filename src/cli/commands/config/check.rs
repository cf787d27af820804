//! `redbutton config check`.

use std::path::Path;

use super::files;
use crate::{
    config::{self, Config, ConfigError, Field, Invalid, Paths},
    console::keymap::{bind_actions, bind_commands},
    context::Globals,
    domain::counted,
    gate::Rules,
    gitops::Checkout,
    journal::Registry,
    output::{
        exit::Exit,
        print::{complain, say},
    },
    snapshot::policy,
    stores::{approvals, runbooks},
    tui::{Background, Keymap, Theme},
};

/// Checks the configuration file, the profile of `--profile` and the user's runbooks.
pub(super) fn run(path: &Path, globals: &Globals) -> Exit {
    let mut errors = globals
        .profile
        .as_deref()
        .map(profile_errors)
        .unwrap_or_default();
    let runbooks = runbooks::load(&Paths::of_user().runbooks());
    errors.extend(runbooks.err().map(|err| err.to_string()));
    for error in &errors {
        complain!("{error}");
    }
    match check_file(path, globals) {
        Ok(exit) if errors.is_empty() => exit,
        Ok(_) => Exit::Config,
        Err(err) => {
            complain!("{err}");
            Exit::Config
        }
    }
}

fn check_file(path: &Path, globals: &Globals) -> Result<Exit, ConfigError> {
    if !path.exists() && globals.config.is_none() {
        say!(
            "{}: not found; using the defaults (create it with `redbutton init`)",
            path.display()
        );
        return Ok(check_approved(&Config::default()));
    }
    let text = config::read_text(path, true)?;
    let config = config::parse(path, &text)?;
    let mut errors = semantic_errors(&config);
    let keymap = bind_actions(&config).ok();
    let keymap = keymap.map(|keymap| bind_commands(keymap, &config));
    let keymap = keymap.and_then(|bound| bound.map_err(|err| errors.push(err)).ok());
    for error in &errors {
        complain!("{}", error.in_file(path, &text));
    }
    if !errors.is_empty() {
        return Ok(Exit::Config);
    }
    let mut unusable = files::unusable(&config);
    for (at, repository) in config.repository.iter().enumerate() {
        if let Err(err) = Checkout::open(&repository.directory(path)) {
            let why = format!("`redbutton fix` cannot use a [[repository]]: {err}");
            unusable.push(Field::top("repository").at(at).at("checkout").invalid(why));
        }
    }
    let verdict = match unusable.len() {
        0 => "ok".to_owned(),
        count => format!("valid, but {} cannot be used", counted(count, "path")),
    };
    say!("{}: {verdict}{}", path.display(), summary(&config));
    for error in &unusable {
        say!("{}", error.in_file(path, &text));
    }
    for action in keymap.iter().flat_map(Keymap::keyless) {
        say!(
            "`{action}` has no key: its default key is bound to another action under [keys], or to a [[command]]"
        );
    }
    Ok(check_approved(&config))
}

/// Names the lines of the approved list that cannot be read.
fn check_approved(config: &Config) -> Exit {
    let path = approvals::file_of(config, &Paths::of_user());
    let problems = match Registry::read(&path) {
        Ok(list) => list.malformed().iter().map(ToString::to_string).collect(),
        Err(err) => vec![format!(" {err}")],
    };
    for problem in &problems {
        complain!("{}:{problem}", path.display());
    }
    if problems.is_empty() {
        Exit::Healthy
    } else {
        Exit::Config
    }
}

fn profile_errors(name: &str) -> Vec<String> {
    match config::profile(name) {
        Ok(profile) => policy::unknown_rules(profile.policy.off.iter())
            .into_iter()
            .map(|id| format!("the profile turns off `{id}`, but there is no such rule"))
            .collect(),
        Err(err) => vec![err.to_string()],
    }
}

/// Finds errors that parsing does not catch: unknown profiles, rules, themes and keys.
fn semantic_errors(config: &Config) -> Vec<Invalid> {
    let mut found = Vec::new();
    let of_contexts = config
        .context
        .iter()
        .enumerate()
        .filter_map(|(at, context)| {
            Some((
                Field::top("context").at(at).at("profile"),
                context.profile.as_ref()?,
            ))
        });
    for (field, name) in
        std::iter::once((Field::top("profile"), &config.profile)).chain(of_contexts)
    {
        found.extend(
            profile_errors(name)
                .iter()
                .map(|why| field.clone().invalid(why)),
        );
    }
    for (action, tier) in &config.tiers {
        let single = [(action.clone(), tier.clone())].into();
        if let Err(err) = Rules::new(&single, config.glass.cool_down_seconds) {
            found.push(Field::top("tiers").at(action).invalid(err));
        }
    }
    for (at, suppression) in config.policy.suppress.iter().enumerate() {
        for id in policy::unknown_rules(std::iter::once(&suppression.id)) {
            let why = format!("unknown rule `{id}`; `redbutton policy --rules` lists the rules");
            found.push(
                Field::top("policy")
                    .at("suppress")
                    .at(at)
                    .at("id")
                    .invalid(why),
            );
        }
    }
    if let Err(err) = Theme::named(&config.theme, &Paths::of_user().themes(), Background::Dark) {
        found.push(Field::top("theme").invalid(err));
    }
    if let Err(err) = Keymap::new(&config.keys) {
        let named = config.keys.iter().find(|(action, key)| {
            Keymap::new(&[((*action).clone(), (*key).clone())].into()).is_err()
        });
        // each binding may be valid alone, while two of them conflict
        let keys = Field::top("keys");
        let field = named.map_or_else(|| keys.clone(), |(action, _)| keys.at(action));
        found.push(field.invalid(err));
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
