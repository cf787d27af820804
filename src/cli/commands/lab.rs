//! `redbutton lab serve`: runs the simulated lab on its own, for kubectl and for tests.

use std::path::PathBuf;

use clap::{Args, Subcommand};

use crate::{
    lab::{self, Options, PveRelease, PveSetup, Scale, Selection},
    output::{
        exit::Exit,
        print::{complain, say},
    },
};

/// Subcommands of `lab`.
#[derive(Debug, Subcommand)]
pub(crate) enum LabCommand {
    /// Serve the lab on the loopback interface until stopped
    Serve(ServeArgs),
    /// List the faults that can be injected
    Faults,
}

/// Options of `lab serve`.
#[derive(Debug, Args)]
pub(crate) struct ServeArgs {
    /// Write kubeconfig and config.toml to this directory
    #[arg(long, value_name = "DIR")]
    dir: Option<PathBuf>,
    /// Also create a Git repository in that directory, which the lab's Argo CD follows
    #[arg(long, requires = "dir", conflicts_with = "scale")]
    git: bool,
    /// Port to listen on; 0 picks a free port
    #[arg(long, default_value_t = 0)]
    port: u16,
    /// Simulate a large cluster, for example nodes=500,pods=10000,apps=3000,churn=60 (changes per
    /// second)
    #[arg(long, value_name = "SIZES")]
    scale: Option<Scale>,
    /// Random seed, for repeatable runs
    #[arg(long, default_value_t = 1)]
    seed: u64,
    /// Seconds until Argo CD's self-heal reverts a change (default: 180)
    #[arg(long, value_name = "SECONDS")]
    heal_after: Option<u32>,
    /// Version of the simulated Proxmox VE: 8 or 9
    #[arg(long, value_name = "VERSION", default_value = "9")]
    pve: PveRelease,
    /// Simulate a Proxmox VE cluster of two hosts, one of them offline
    #[arg(long)]
    pve_cluster: bool,
}

/// Runs the command. `faults` are the values of `--fault`.
pub(crate) async fn run(command: &LabCommand, faults: &[String]) -> Exit {
    match command {
        LabCommand::Faults => {
            for fault in lab::FAULTS {
                say!(
                    "{:22} {} {}",
                    fault.name,
                    fault.kind,
                    [fault.namespace, fault.object]
                        .join("/")
                        .trim_start_matches('/')
                );
            }
            Exit::Healthy
        }
        LabCommand::Serve(args) => serve(args, faults).await,
    }
}

async fn serve(args: &ServeArgs, faults: &[String]) -> Exit {
    if let Some(file) = args.dir.as_deref().and_then(lab::foreign_file) {
        complain!(
            "redbutton: the lab would overwrite {}: move it away, or choose another --dir",
            file.display()
        );
        return Exit::Usage;
    }
    let selection = Selection::of(faults, Selection::ALL);
    let options = Options {
        port: args.port,
        scale: args.scale,
        faults: Some(selection.faults),
        seed: args.seed,
        heal_after: args.heal_after,
        pve: PveSetup {
            release: args.pve,
            cluster: args.pve_cluster,
        },
    };
    let repository = if args.git { args.dir.as_deref() } else { None };
    let running = match lab::start_with(&options, selection.baseline, repository).await {
        Ok(running) => running,
        Err(err) => {
            complain!("redbutton: the lab cannot start: {err}");
            return Exit::Usage;
        }
    };
    let remote = match running.repository().transpose() {
        Ok(remote) => remote,
        Err(err) => {
            complain!("redbutton: the lab's repository cannot be created: {err}");
            return Exit::Usage;
        }
    };
    say!("lab on https://{}", running.address());
    if let Some(dir) = &args.dir {
        if let Err(err) = running.write_files(dir) {
            complain!("redbutton: {}: {err}", dir.display());
            return Exit::Unreadable;
        }
        say!("export KUBECONFIG={}", dir.join("kubeconfig").display());
        say!(
            "export REDBUTTON_CONFIG={}",
            dir.join("config.toml").display()
        );
        say!("contexts: admin, viewer, nsviewer, norights, badtoken");
    }
    if let Some(remote) = remote {
        if let Some(previous) = &remote.previous {
            say!("the earlier repository was moved to {}", previous.display());
        }
        say!("checkout: {}", remote.checkout.display());
    }
    stop_signal().await;
    running.stop();
    Exit::Healthy
}

/// Resolves on SIGTERM, SIGHUP or Ctrl-C.
async fn stop_signal() {
    use tokio::signal::unix::{SignalKind, signal};
    let wait = |kind| async move {
        match signal(kind) {
            Ok(mut signal) => {
                signal.recv().await;
            }
            Err(_) => std::future::pending().await,
        }
    };
    tokio::select! {
        () = wait(SignalKind::terminate()) => {}
        () = wait(SignalKind::hangup()) => {}
        () = wait(SignalKind::interrupt()) => {}
    }
}
