//! `redbutton config init|check|settings|path|schema`.

mod check;
mod files;
mod settings;

use std::{io::Write, path::Path};

use clap::Subcommand;

use crate::{
    config::{self, Paths, TEMPLATE},
    context::Globals,
    output::{
        exit::Exit,
        print::{complain, say},
    },
};

/// Create, check and locate the configuration file.
#[derive(Debug, Subcommand)]
pub(crate) enum ConfigCommand {
    /// Write a configuration with every option commented out
    Init {
        /// Overwrite an existing file
        #[arg(long)]
        force: bool,
    },
    /// Check the configuration and your other files
    ///
    /// Those are the files that it names, the profile, the theme and your runbooks. No server is
    /// contacted; `redbutton doctor` does that.
    Check,
    /// List every setting, with its default and its meaning
    Settings,
    /// Print the path of the configuration file
    Path,
    /// Print the JSON schema of the configuration
    Schema,
}

/// Runs the command.
pub(crate) fn run(command: &ConfigCommand, globals: &Globals) -> Exit {
    let path = globals
        .config
        .clone()
        .unwrap_or_else(|| Paths::of_user().config_file());
    match command {
        ConfigCommand::Init { force } => init(&path, *force),
        ConfigCommand::Check => check::run(&path, globals),
        ConfigCommand::Settings => settings::run(),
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

fn schema() -> Exit {
    match serde_json::to_string_pretty(&schemars::schema_for!(config::Config)) {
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
