//! `redbutton doctor`: checks connectivity and permissions, and suggests fixes.

mod backends;
mod kinds;
mod latency;
mod monitoring;
mod volumes;

use crate::{
    cli::checklist::Checklist,
    context::Ctx,
    inventory::NO_CLUSTER,
    output::exit::Exit,
    snapshot::gather_with_monitoring,
    stores::{journal, runbooks},
};

/// Runs the command.
pub(crate) async fn run(ctx: &Ctx) -> Exit {
    let mut checklist = Checklist::new();
    check_local_files(ctx, &mut checklist);
    secrets(ctx, &mut checklist).await;
    match gather_with_monitoring(ctx).await {
        Ok(snapshot) => {
            if !snapshot.inventory.has_cluster() {
                checklist.note(NO_CLUSTER);
            }
            backends::check(ctx, &snapshot.inventory, &mut checklist);
            monitoring::check(ctx, &snapshot.inventory, &mut checklist);
            latency::report(ctx, &snapshot, &checklist).await;
            kinds::check(&snapshot.inventory, &mut checklist);
            volumes::check(ctx, &snapshot.inventory, &mut checklist).await;
            snapshot.exit(checklist.worst())
        }
        Err(exit) => {
            let advice = "fix the error above, select another kubeconfig with --kubeconfig, or try the demo: redbutton --demo";
            checklist.fail(exit, "Kubernetes", advice);
            checklist.worst()
        }
    }
}

fn check_local_files(ctx: &Ctx, checklist: &mut Checklist) {
    let file = ctx.config_file.display();
    if ctx.config_file.exists() {
        checklist.pass(&format!("configuration {file}"));
    } else {
        checklist.note(&format!(
            "no configuration: using the defaults ({file}); `redbutton init` writes one"
        ));
    }
    match runbooks::of(ctx) {
        Ok(_) => checklist.pass("runbooks"),
        Err(_) => checklist.fail(Exit::Warnings, "runbooks", "fix the line reported above"),
    }
    let audit = journal::of(ctx);
    let path = audit.path().display();
    if let Err(err) = audit.check_writable() {
        return checklist.fail(
            Exit::Unreadable,
            &format!("journal {path} cannot be written, so no change can be made: {err}"),
            "free space there, make the directory writable, or name another with `dir` in [journal]",
        );
    }
    let found = match audit.verify() {
        Ok(found) => found,
        Err(err) => {
            return checklist.fail(
                Exit::Warnings,
                &format!("journal {path}: {err}"),
                "make the state directory readable by your user",
            );
        }
    };
    let noun = if found.entries == 1 {
        "entry"
    } else {
        "entries"
    };
    let entries = format!("journal {path} ({} {noun})", found.entries);
    if found.faults.is_empty() {
        checklist.pass(&entries);
    } else {
        checklist.fail(
            Exit::Warnings,
            &entries,
            "redbutton journal verify lists the lines; leave the file unchanged and find out who wrote to it",
        );
    }
    if !found.open.is_empty() {
        checklist.warn(
            &match found.open.len() {
                1 => "1 change was started but has no recorded outcome".into(),
                count => format!("{count} changes were started but have no recorded outcome"),
            },
            "the console shows them at startup and checks whether they were applied",
        );
    }
}

async fn secrets(ctx: &Ctx, checklist: &mut Checklist) {
    for (name, secret_kind, reference) in references(ctx) {
        match reference.resolve().await {
            Ok(_) => checklist.pass(&format!(
                "{secret_kind} of {name} from {}",
                reference.place()
            )),
            Err(err) => checklist.fail(
                Exit::Warnings,
                &format!("{secret_kind} of {name}: {err}"),
                "correct the reference in the configuration",
            ),
        }
    }
}

fn references(ctx: &Ctx) -> Vec<(String, &'static str, crate::config::SecretRef)> {
    let mut out = Vec::new();
    for argocd in &ctx.config.argocd {
        out.extend(
            argocd
                .token
                .clone()
                .map(|token| (argocd.name.clone(), "token", token)),
        );
        out.extend(
            argocd
                .password
                .clone()
                .map(|password| (argocd.name.clone(), "password", password)),
        );
    }
    for proxmox in &ctx.config.proxmox {
        let given = [("token", &proxmox.token), ("password", &proxmox.password)];
        for (secret_kind, secret) in given {
            out.extend(
                secret
                    .clone()
                    .map(|secret| (proxmox.name.clone(), secret_kind, secret)),
            );
        }
    }
    for (name, section) in ctx.config.monitoring() {
        for (secret_kind, secret) in [("token", &section.token), ("password", &section.password)] {
            if section.enabled
                && let Some(secret) = secret
            {
                out.push((name.to_owned(), secret_kind, secret.clone()));
            }
        }
    }
    out
}
