//! The command line: parses the arguments and runs a subcommand or the console.

mod arguments;
mod checklist;
mod commands;
mod confirm;
mod fix;
mod guard_in_git;
mod help;
mod home;
mod journal_search;
mod namespace;
mod output;
mod plugin;
mod push_hook;
mod subject;
mod unattended;
mod volume_operation;

use crate::{
    context::{Ctx, Globals},
    output::exit::Exit,
};

use clap::{CommandFactory, Parser, Subcommand};

use crate::{
    config::TimeLimit,
    console::{self, NamedView},
    new::options::NewCommand,
    output::{
        log,
        print::{self, complain},
    },
    snapshot::dump_input,
    sources::config_data::SecretAccess,
    stores::incident_log,
};
use commands::{
    actions, advise, capacity, capture, check, completions, config, diagnose, doctor, evidence,
    init, journal, keys, lab, mcp, new, policy, report, run, runbooks, timeline, volumes,
};

/// A terminal console for SREs who run OpenShift, Argo CD, KubeVirt and Proxmox.
///
/// It shows what is wrong, why, and what you can safely do about it. Without a command, the console
/// opens. `--read-only` refuses all changes.
#[derive(Debug, Parser)]
#[command(name = "redbutton", bin_name = plugin::bin_name(), version)]
pub struct Cli {
    #[command(flatten)]
    globals: Globals,
    /// Let a diagnosis compare the values of the Secrets that a pod uses; they are never shown
    #[arg(long, global = true)]
    read_secrets: bool,
    /// The time that a server has for one request, such as 90s or 2m; 0 for no limit (default: 60s)
    #[arg(long, global = true, value_name = "DURATION")]
    request_timeout: Option<TimeLimit>,
    /// What is wrong in the simulated lab: names from `lab faults`, none, demo (the default of
    /// --demo) or all (the default of `lab serve`)
    #[arg(
        long = "fault",
        global = true,
        value_name = "NAME",
        value_delimiter = ','
    )]
    faults: Vec<String>,
    #[command(flatten)]
    console: console::ConsoleArgs,
    #[command(subcommand)]
    command: Option<Command>,
}

#[derive(Debug, Subcommand)]
enum Command {
    /// Find, test and save the connections to your systems
    ///
    /// It finds what it can in the cluster and asks for the rest. Run it again to add what you
    /// skipped, or to repair a connection. Without a terminal it prints what it found and changes
    /// nothing.
    Init(init::InitArgs),
    /// Check the configuration file, or list its settings
    #[command(subcommand)]
    Config(config::ConfigCommand),
    /// Print the console's overview and exit
    Report(report::ReportArgs),
    /// Check the cluster against policy rules and suggest patches
    Policy(policy::PolicyArgs),
    /// Find the cause of a problem, with evidence and a fix
    Diagnose(diagnose::DiagnoseArgs),
    /// Print all that is known about one fault, with secrets masked
    Evidence(evidence::EvidenceArgs),
    /// Print a fix as a patch for your Git repository, or commit it
    Fix(fix::FixArgs),
    /// Say what a push would change in the cluster, and what it would break
    ///
    /// It renders the Applications that the commits reach, gives each changed object a dry run, and
    /// diagnoses the cluster as it will be. It changes nothing.
    Check(check::CheckArgs),
    /// Run a command; unless it is approved, show its impact and ask
    ///
    /// `run` has no glass. A command on the approved list (approved.txt beside the configuration, and
    /// the profile's list) runs at once, even if it changes something, and a change is written to the
    /// journal. Any other command needs a confirmation at the terminal. Destructive commands always
    /// do, whatever the list says.
    Run(run::RunArgs),
    /// Keep the data of deleted PVCs, and bring it back
    Volumes(volumes::VolumesArgs),
    /// Search or verify the audit log of changes, or add a note
    #[command(subcommand)]
    Journal(journal::JournalCommand),
    /// List and show the known faults, or test your own descriptions
    #[command(subcommand)]
    Runbooks(runbooks::RunbooksCommand),
    /// Review capacity; simulate new workloads or the loss of a node
    Capacity(capacity::CapacityArgs),
    /// Recommend storage, scheduling or ingress, with a manifest
    Advise(advise::AdviseArgs),
    /// Write the manifests of a new app, VM or operator; apply nothing
    #[command(subcommand)]
    New(NewCommand),
    /// Save the live cluster to files, to inspect later or to share
    Capture(capture::CaptureArgs),
    /// Show what changed, and which change came just before a problem
    Timeline(timeline::TimelineArgs),
    /// Serve the Model Context Protocol for an assistant
    ///
    /// It uses standard input and output. Its tools read and diagnose. A change that the assistant
    /// requests waits for your confirmation in a running console.
    Mcp(mcp::McpArgs),
    /// Check connections and required permissions, and suggest fixes
    Doctor,
    /// Serve a simulated cluster, for kubectl and for tests
    #[command(subcommand)]
    Lab(lab::LabCommand),
    /// List the console's keys, as your configuration sets them
    Keys,
    /// List the changes that the console can make, and their risk
    Actions,
    /// Print shell completions
    Completions(completions::Completions),
    /// Print the manual page
    Man,
}

/// Number of worker threads in addition to the UI thread. Reading a cluster is I/O-bound, and each
/// extra thread has its own memory and wakes the others.
const THREADS: usize = 1;
/// Number of worker threads when the lab is served, which is CPU-bound.
const LAB_THREADS: usize = 2;

/// Runs the program and returns its exit code.
pub fn main() -> std::process::ExitCode {
    let (cli, view) = match arguments::parse() {
        Ok(parsed) => parsed,
        Err(error) => {
            // help and version are not errors; everything else is a usage error
            if error.use_stderr() {
                error.print().ok();
                return Exit::Usage.into();
            }
            print::print_with(|_| error.print());
            return print::finish(Exit::Healthy).into();
        }
    };
    let serves_lab = cli.globals.demo || matches!(cli.command, Some(Command::Lab(_)));
    let mut builder = tokio::runtime::Builder::new_multi_thread();
    // only in the console: in a subcommand, these threads may start a login that uses the terminal
    if cli.command.is_none() {
        builder.on_thread_start(crate::tui::block_suspend_signal);
    }
    let runtime = match builder
        .worker_threads(if serves_lab { LAB_THREADS } else { THREADS })
        .enable_all()
        .build()
    {
        Ok(runtime) => runtime,
        Err(err) => {
            complain!("redbutton: cannot start the async runtime: {err}");
            return Exit::Unreadable.into();
        }
    };
    let exit = runtime.block_on(dispatch(cli, view.as_ref()));
    // a source that hangs in a system call must not keep the program alive
    runtime.shutdown_timeout(std::time::Duration::from_millis(200));
    print::finish(exit).into()
}

async fn dispatch(mut cli: Cli, view: Option<&NamedView>) -> Exit {
    cli.globals.apply_env();
    if !cli.globals.demo {
        if !cli.faults.is_empty() && !matches!(cli.command, Some(Command::Lab(_))) {
            complain!("redbutton: --fault needs --demo or `lab serve`");
            return Exit::Usage;
        }
        return command(cli, view).await;
    }
    match demo(&mut cli.globals, &cli.faults).await {
        Ok((running, folder)) => {
            let exit = command(cli, view).await;
            running.stop();
            if let Err(err) = folder.close() {
                complain!("redbutton: {err}");
            }
            exit
        }
        Err(err) => {
            complain!("redbutton: the demo lab cannot start: {err}");
            if err.kind() == std::io::ErrorKind::InvalidInput {
                Exit::Usage
            } else {
                Exit::Unreadable
            }
        }
    }
}

/// Starts the lab in this process and points the options at it, like at any other cluster.
async fn demo(
    globals: &mut Globals,
    faults: &[String],
) -> std::io::Result<(crate::lab::Running, tempfile::TempDir)> {
    use crate::lab::{Options, RepositoryError, Selection, start_with};
    let folder = tempfile::Builder::new()
        .prefix("redbutton-demo-")
        .permissions(std::os::unix::fs::PermissionsExt::from_mode(0o700))
        .tempdir()?;
    let selection = Selection::of(faults, Selection::DEMO);
    let options = Options {
        faults: Some(selection.faults),
        ..Options::default()
    };
    let running = start_with(&options, selection.baseline, Some(folder.path())).await?;
    match running.repository() {
        None | Some(Ok(_) | Err(RepositoryError::NoGit(_))) => {}
        Some(Err(err)) => complain!("redbutton: the demo has no Git repository: {err}"),
    }
    running.write_files(folder.path())?;
    let server = format!("https://{}", running.address());
    running.add_night(&incident_log::path(&folder.path().join("state"), &server))?;
    globals.kubeconfig = Some(folder.path().join("kubeconfig"));
    globals.config = Some(folder.path().join("config.toml"));
    Ok((running, folder))
}

async fn command(cli: Cli, view: Option<&NamedView>) -> Exit {
    run_command(cli, view).await.unwrap_or_else(|exit| exit)
}

/// Runs the subcommand or the console. Fails if its context cannot be loaded.
async fn run_command(mut cli: Cli, view: Option<&NamedView>) -> Result<Exit, Exit> {
    if matches!(cli.command, Some(Command::Mcp(_))) {
        mcp::check_input(&cli.globals)?;
    }
    let _spool = match &cli.command {
        // these read no dump, so they must not wait for one
        Some(
            Command::Config(_)
            | Command::Init(_)
            | Command::Capture(_)
            | Command::Journal(_)
            | Command::Runbooks(_)
            | Command::Lab(_)
            | Command::Keys
            | Command::Actions
            | Command::Completions(_)
            | Command::Man,
        ) => None,
        Some(Command::Policy(args)) if args.rules => None,
        _ => dump_input::spool(&mut cli.globals)?,
    };
    if matches!(cli.command, Some(Command::Check(_))) {
        cli.request_timeout
            .get_or_insert(TimeLimit(check::TIME_LIMIT));
    }
    // only commands with a context connect to a server or write to the journal
    let ctx = || {
        let ctx = Ctx::load(&cli.globals, cli.request_timeout);
        ctx.inspect(|ctx| log::start(ctx.paths.log_file()))
    };
    let secrets = SecretAccess::new(cli.read_secrets);
    Ok(match &cli.command {
        Some(Command::Config(command)) => config::run(command, &cli.globals),
        Some(Command::Report(args)) => report::run(args, &ctx()?).await,
        Some(Command::Policy(args)) => policy::run(args, &ctx()?).await,
        Some(Command::Diagnose(args)) => diagnose::run(args, &ctx()?, &secrets).await,
        Some(Command::Evidence(args)) => evidence::run(args, &ctx()?, &secrets).await?,
        Some(Command::Fix(args)) => fix::run(args, &ctx()?, &secrets).await,
        Some(Command::Check(args)) => check::run(args, &ctx()?).await?,
        Some(Command::Capacity(args)) => capacity::run(args, &ctx()?).await,
        Some(Command::Advise(args)) => advise::run(args, &ctx()?).await,
        Some(Command::New(command)) => new::run(command, &ctx()?).await,
        Some(Command::Capture(args)) => capture::run(args, &ctx()?, &secrets).await,
        Some(Command::Timeline(args)) => timeline::run(args, &ctx()?).await,
        Some(Command::Run(args)) => run::run(args, &ctx()?).await,
        Some(Command::Mcp(args)) => mcp::run(args, &ctx()?, &secrets).await?,
        Some(Command::Volumes(args)) => volumes::run(args, &ctx()?).await?,
        Some(Command::Init(args)) => init::run(args, &cli.globals, cli.request_timeout).await?,
        Some(Command::Doctor) => doctor::run(&ctx()?).await,
        Some(Command::Journal(command)) => journal::run(command, &ctx()?),
        Some(Command::Runbooks(command)) => runbooks::run(command, &ctx()?),
        Some(Command::Lab(command)) => lab::run(command, &cli.faults).await,
        Some(Command::Keys) => keys::run(&ctx()?)?,
        Some(Command::Actions) => actions::run(&ctx()?)?,
        Some(Command::Completions(args)) => completions::run(args, Cli::command()),
        Some(Command::Man) => completions::man(Cli::command()),
        None => console::run(&cli.console, view, &ctx()?, &secrets).await,
    })
}
