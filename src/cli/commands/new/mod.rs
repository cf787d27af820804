//! `redbutton new`: writes the manifests of a new application, VM or operator. It applies nothing.

use std::{fmt::Write, path::Path};

use crate::{
    cli::output,
    context::{Ctx, backends::kube_settings},
    domain::Kind,
    file_error::FileError,
    gate::{
        ReadOnly,
        new_files::{self, CreateError},
    },
    gitops::Reach,
    insight::{Level, capacity},
    inventory::Inventory,
    mask::Masked,
    new::{
        self, Generated, NewError,
        options::NewCommand,
        scaffold::{Scaffold, ScaffoldError},
    },
    output::{
        exit::Exit,
        print::{complain, print_line, say},
    },
    snapshot::{Snapshot, gather},
    sources::kube::context_name,
    text::{clean, wrap},
};

/// The width that notes are wrapped to.
const NOTE_WIDTH: usize = 96;

/// Runs the command.
pub(crate) async fn run(command: &NewCommand, ctx: &Ctx) -> Exit {
    let is_named = ctx.globals.dump.is_some()
        || ctx.globals.kubeconfig.is_some()
        || ctx.globals.context.is_some();
    let context = context_name(&kube_settings(ctx));
    // a cluster is optional, but one that was asked for must open
    let snapshot = if is_named || context.is_ok() {
        match gather(ctx).await {
            Ok(snapshot) => Some(snapshot),
            Err(exit) if is_named => return exit,
            Err(_) => None,
        }
    } else {
        None
    };
    if let Some(snapshot) = &snapshot {
        output::reads::warn(&snapshot.inventory);
    }
    let read_only = read_only(ctx, &context.unwrap_or_default());
    generate(command, ctx, snapshot.as_ref(), read_only).unwrap_or_else(|err| {
        complain!("redbutton: {}", clean(&err.to_string()));
        match err {
            NewError::Scaffold(ScaffoldError::Duplicates(_)) => Exit::Warnings,
            NewError::Scaffold(_)
            | NewError::Values(_)
            | NewError::SshKey(_)
            | NewError::Directory(_)
            | NewError::Demo => Exit::Usage,
            NewError::Create(CreateError::Io { .. }) | NewError::Helm(_) => Exit::Unreadable,
            NewError::Create(_) => Exit::Warnings,
        }
    })
}

/// Returns the reason why files may not be written. A dump is no reason: it is only read.
fn read_only(ctx: &Ctx, context: &str) -> Option<ReadOnly> {
    let mut ctx = ctx.clone();
    let dump = ctx.globals.dump.take();
    ctx.read_only(if dump.is_some() { "" } else { context })
}

fn generate(
    command: &NewCommand,
    ctx: &Ctx,
    snapshot: Option<&Snapshot>,
    read_only: Option<ReadOnly>,
) -> Result<Exit, NewError> {
    let common = command.common();
    let no_cluster = Inventory::new();
    let inventory = snapshot.map_or(&no_cluster, |snapshot| &snapshot.inventory);
    let Generated {
        directory,
        mut scaffold,
        reach,
    } = new::generate(command, ctx, inventory)?;
    let (capacity, exit) = capacity_verdict(ctx, snapshot, &scaffold);
    let (reach, reach_exit) = reach_verdict(reach, &scaffold);
    let verdict = format!("Capacity: {}\n\n{reach}", capacity.trim_end());
    let exit = exit.max(reach_exit);
    let exit = snapshot.map_or(exit, |snapshot| snapshot.exit(exit));
    if common.print {
        for file in &scaffold.files {
            let text = format!("---\n# {}\n{}", file.path, file.text.trim_end());
            print_line(&Masked::generated(&text));
        }
        complain!("{}", report(&verdict, &scaffold, &directory));
        return Ok(exit);
    }
    if ctx.globals.demo {
        if common.repo.is_some() {
            return Err(NewError::Demo);
        }
        let note = "The demo's checkout is removed on exit: --print shows the files.";
        scaffold.notes.push(note.into());
    }
    std::fs::read_dir(&directory)
        .map_err(|err| NewError::Directory(FileError::new(&directory, err)))?;
    new_files::create(&directory, &scaffold.files, read_only)?;
    let place = directory.display().to_string();
    say!(
        "Wrote {} files in {}. Nothing was applied.",
        scaffold.files.len(),
        clean(&place)
    );
    for file in &scaffold.files {
        say!("  {}", file.path);
    }
    say!("\n{}", report(&verdict, &scaffold, &directory));
    Ok(exit)
}

/// Returns the capacity verdict, and the exit code, which is critical if the workload does not fit.
fn capacity_verdict(ctx: &Ctx, snapshot: Option<&Snapshot>, scaffold: &Scaffold) -> (String, Exit) {
    let not_checked = |reason: &str| (format!("not checked: {}", clean(reason)), Exit::Healthy);
    let Some(request) = &scaffold.request else {
        return not_checked("the chart sets its own requests");
    };
    let Some(snapshot) = snapshot else {
        return not_checked("there is no cluster or dump");
    };
    if let Some(reason) = snapshot.unread(&[Kind::Node, Kind::Pod]) {
        return not_checked(&reason);
    }
    let answer = capacity::with_reserve(&snapshot.inventory, &ctx.profile, request);
    let text = output::capacity::answer(request, &answer, &ctx.profile, false);
    let exit = match answer.level {
        Level::Critical => Exit::Critical,
        _ => Exit::Healthy,
    };
    (text, exit)
}

/// Returns whether Argo CD would deploy the files, and the exit code, which warns if it would not.
fn reach_verdict(reach: Reach, scaffold: &Scaffold) -> (String, Exit) {
    let (text, exit) = match reach {
        Reach::Deployed(chain) => {
            let when = match scaffold.listings.first() {
                Some((file, _)) => format!(" once {file} lists them"),
                None => String::new(),
            };
            let chain = chain.join(" → ");
            let text = format!("would deploy the files{when}. Rendered from {chain}.");
            (text, Exit::Healthy)
        }
        Reach::NotDeployed(reason) => (
            format!("would NOT deploy the files: {reason}."),
            Exit::Warnings,
        ),
        Reach::NotChecked(reason) => (format!("not checked: {reason}"), Exit::Healthy),
    };
    let text = format!("Argo CD: {text}");
    (wrap(&clean(&text), NOTE_WIDTH).join("\n  "), exit)
}

/// Formats the verdicts, the notes and the next steps.
fn report(verdict: &str, scaffold: &Scaffold, directory: &Path) -> String {
    let mut out = format!("{verdict}\n");
    if !scaffold.notes.is_empty() {
        out.push_str("\nNotes:\n");
    }
    for note in &scaffold.notes {
        let _ = writeln!(out, "  · {}", wrap(&clean(note), NOTE_WIDTH).join("\n    "));
    }
    let _ = write!(
        out,
        "\nNext steps, in {}:",
        clean(&directory.display().to_string())
    );
    for step in &scaffold.steps {
        let _ = write!(out, "\n  {step}");
    }
    out
}
