//! `redbutton init`: finds, tests and saves the connections, one source after another.
//!
//! Each source is saved as soon as its test passes, so an interruption loses nothing. Without a
//! terminal every question counts as skipped, and so nothing is contacted that is not configured.

mod address;
mod checkout;
mod cluster;
mod entry;
mod login;
mod model;
mod prompt;
mod secret;
mod server;
mod steps;
mod trial;
mod volumes;

use std::{
    collections::BTreeSet,
    io::{self, IsTerminal},
};

use crate::{
    cli::checklist::Checklist,
    config::{ConfigEditor, EditError, TimeLimit},
    context::{Ctx, Globals},
    inventory::{Inventory, MonitoringServer},
    mask::Masked,
    output::{
        exit::Exit,
        log,
        print::{complain, print_line, say},
        terminal::at_terminal,
    },
    snapshot::Snapshot,
    text::{clean, git_url::without_credentials},
};
use prompt::Prompter;

/// The ClusterRole that allows all reading.
const READER_ROLE: &str = include_str!("../../../../assets/reader-role.yaml");

/// Options of `init`.
#[derive(Debug, clap::Args)]
pub(crate) struct InitArgs {
    /// Only print the Kubernetes role that allows all reading, for `kubectl apply -f -`
    #[arg(long)]
    role: bool,
    /// Also ask for the servers that are not found in the cluster
    #[arg(long, conflicts_with = "role")]
    all: bool,
}

/// The reason why a source, or the whole setup, was not finished.
#[derive(Debug, thiserror::Error)]
enum InitError {
    #[error("skipped")]
    Skipped,
    #[error("stopped; what was saved stays, and `redbutton init` continues from there")]
    Interrupted,
    #[error("cannot read the answer: {0}")]
    Terminal(#[from] io::Error),
    #[error(transparent)]
    Save(#[from] EditError),
}

/// Turns a skip into `None`, and passes on what ends the whole setup.
fn unless_skipped<T>(result: Result<T, InitError>) -> Result<Option<T>, InitError> {
    match result {
        Err(InitError::Skipped) => Ok(None),
        result => result.map(Some),
    }
}

/// The state of one run.
struct Setup {
    /// Has the configuration as it was at the start.
    ctx: Ctx,
    prompter: Prompter,
    /// Whether to ask for the address of a server that was not found.
    asks_for_all: bool,
    checklist: Checklist,
    /// `None` unless the cluster was read.
    cluster: Option<Snapshot>,
    /// The Git repositories of the Applications that were seen.
    repositories: BTreeSet<String>,
    /// A paragraph for each thing that remains to be done on a server.
    steps: Vec<String>,
    exit: Exit,
}

/// Runs the command.
pub(crate) async fn run(
    args: &InitArgs,
    globals: &Globals,
    timeout: Option<TimeLimit>,
) -> Result<Exit, Exit> {
    if args.role {
        print_line(&Masked::generated(READER_ROLE.trim_end()));
        return Ok(Exit::Healthy);
    }
    if globals.dump.is_some() {
        complain!("redbutton: init connects to live systems: leave out --dump");
        return Err(Exit::Usage);
    }
    let ctx = Ctx::load_to_edit(globals, timeout).inspect_err(|_| {
        complain!("redbutton: nothing was changed; correct this and run `redbutton init` again");
    })?;
    // a fingerprint goes to standard output, and must be seen before it is trusted
    let can_ask = at_terminal() && io::stdout().is_terminal() && !globals.read_only;
    let mut setup = Setup {
        ctx,
        prompter: Prompter { can_ask },
        asks_for_all: args.all,
        checklist: Checklist::new(),
        cluster: None,
        repositories: BTreeSet::new(),
        steps: Vec::new(),
        exit: Exit::Healthy,
    };
    setup.run().await.map_err(|err| {
        complain!("redbutton: {}", clean(&err.to_string()));
        match err {
            InitError::Save(_) => Exit::Config,
            InitError::Skipped | InitError::Interrupted | InitError::Terminal(_) => Exit::Warnings,
        }
    })?;
    Ok(setup.exit)
}

impl Setup {
    async fn run(&mut self) -> Result<(), InitError> {
        let file = self.ctx.config_file.display().to_string();
        if self.prompter.can_ask {
            // a file that cannot be edited is reported before the first question
            ConfigEditor::open(&self.ctx.config_file)?;
            log::start(self.ctx.paths.log_file());
            say!(
                "Each connection is tested, and then saved in {}.",
                clean(&file)
            );
            say!(
                "Enter takes the answer in brackets, `skip` leaves a source out, and Ctrl-C stops."
            );
        } else {
            say!("Configuration: {}", clean(&file));
        }
        cluster::connect(self).await?;
        server::argocd(self).await?;
        unless_skipped(checkout::choose(self))?;
        unless_skipped(checkout::take_progress_log(self))?;
        server::monitoring(self, MonitoringServer::Prometheus).await?;
        server::monitoring(self, MonitoringServer::Alertmanager).await?;
        server::proxmox(self).await?;
        unless_skipped(checkout::choose_for_ansible(self))?;
        unless_skipped(volumes::offer(self).await)?;
        unless_skipped(checkout::offer_hook(self))?;
        unless_skipped(model::offer(self).await)?;
        steps::print(&self.steps);
        if self.prompter.can_ask {
            say!(
                "\nRun `redbutton init` again to add what you skipped, with --all for a server that was not found.\nNext: `redbutton doctor` checks everything, and `redbutton` opens the console."
            );
        } else {
            say!(
                "\nNothing was changed. To set it up, run `redbutton init` in a terminal, without --read-only."
            );
        }
        Ok(())
    }

    fn inventory(&self) -> Option<&Inventory> {
        self.cluster.as_ref().map(|snapshot| &snapshot.inventory)
    }

    /// Returns the name of the context, if its cluster was read.
    fn context(&self) -> Option<&str> {
        self.inventory()
            .map(|inventory| inventory.identity.context.as_str())
    }

    /// Says why an answer cannot be used.
    fn reject(&mut self, reason: &str) {
        self.checklist.fail(Exit::Warnings, reason, "");
    }

    /// Changes the file as it is now, so that an edit made during the questions stays. The later steps
    /// use what was saved.
    fn save(&mut self, change: impl FnOnce(&mut ConfigEditor)) -> Result<(), InitError> {
        if !self.prompter.can_ask {
            return Err(InitError::Skipped);
        }
        let mut editor = ConfigEditor::open(&self.ctx.config_file)?;
        change(&mut editor);
        self.ctx.config = editor.save()?;
        self.checklist.pass("saved");
        Ok(())
    }

    /// Notes the Git repositories from which the Applications are deployed.
    fn add_repositories(&mut self, inventory: &Inventory) {
        let sources = inventory.apps.iter().flat_map(|app| &app.sources);
        let in_git = sources.filter(|source| {
            source.chart.is_empty() && !source.repo.is_empty() && !source.repo.starts_with("oci://")
        });
        self.repositories
            .extend(in_git.map(|source| without_credentials(&source.repo)));
    }
}

fn heading(title: &str) {
    say!("\n{title}");
}
