//! The checkouts of the repository from which Argo CD deploys, and of the one with the playbooks.

use std::{
    collections::BTreeSet,
    path::{Path, PathBuf},
};

use super::{InitError, Setup, entry, heading};
use crate::{
    config::expand,
    domain::join_truncated,
    gate::git::hook::Hook,
    gitops::{Checkout, GitError},
    snapshot::manifests::checkouts_of,
    text::git_url::same_repository,
};

/// Maximum number of repositories that are named in a line.
const MAX_NAMES: usize = 3;

/// Saves the current folder if an Application uses its remote. Asks only if no checkout is known.
pub(super) fn choose(setup: &mut Setup) -> Result<(), InitError> {
    heading("Git checkout");
    if setup.repositories.is_empty() {
        setup
            .checklist
            .note("no Application with a Git repository was read");
        return Ok(());
    }
    let missing = without_checkout(setup);
    let has_one = missing.len() < setup.repositories.len();
    let mut found = clone_of(Path::new("."), &missing).ok().flatten();
    if found.is_none() && !missing.is_empty() {
        let names = join_truncated(&missing, MAX_NAMES);
        setup
            .checklist
            .note(&format!("no checkout is known for {names}"));
    }
    while found.is_none() && !has_one {
        let folder = setup
            .prompter
            .line("Folder of a clone, for fixes as patches", None)?;
        match clone_of(&expand(Path::new(&folder)), &missing) {
            Ok(None) => {
                setup.reject("no remote of that checkout is the repository of an Application")
            }
            Ok(clone) => found = clone,
            Err(err) => setup.reject(&err.to_string()),
        }
    }
    let Some((checkout, urls)) = found else {
        return Ok(());
    };
    let root = checkout.root();
    for url in &urls {
        setup
            .checklist
            .pass(&format!("{} is a checkout of {url}", root.display()));
    }
    setup.save(|editor| {
        for url in &urls {
            editor.add_repository(url, root);
        }
    })
}

/// Saves the PROGRESS.md of a checkout as the file for notes, unless there is one.
pub(super) fn take_progress_log(setup: &mut Setup) -> Result<(), InitError> {
    let configured = checkouts_of(&setup.ctx, None).configured.into_iter();
    let mut files = configured.map(|(_, folder)| folder.join("PROGRESS.md"));
    let (None, Some(file)) = (
        &setup.ctx.config.journal.progress,
        files.find(|file| file.is_file()),
    ) else {
        return Ok(());
    };
    let path = file.display().to_string();
    setup
        .checklist
        .pass(&format!("{path} takes the notes on your work"));
    setup.save(|editor| {
        let section = editor
            .document()
            .entry("journal")
            .or_insert_with(toml_edit::table);
        if let Some(table) = section.as_table_like_mut() {
            entry::replace(table, "progress", toml_edit::value(&path));
        }
    })
}

/// Asks for the checkout with the Ansible files, if there is a Proxmox VE and no other was asked for.
pub(super) fn choose_for_ansible(setup: &mut Setup) -> Result<(), InitError> {
    if !setup.prompter.can_ask
        || !setup.repositories.is_empty()
        || !setup.ctx.profile.git.checkout.is_empty()
    {
        return Ok(());
    }
    let config = &setup.ctx.config;
    if config.proxmox.is_empty() || !config.repository.is_empty() {
        return Ok(());
    }
    heading("Ansible checkout");
    loop {
        let folder = setup.prompter.line(
            "Folder of a clone with the guests' inventory and playbooks",
            None,
        )?;
        match Checkout::open(&expand(Path::new(&folder)))
            .and_then(|checkout| Ok((checkout.remotes()?, checkout)))
        {
            Ok((remotes, checkout)) => {
                let root = checkout.root();
                let url = remotes
                    .first()
                    .map_or_else(|| root.display().to_string(), |(_, url)| url.clone());
                return setup.save(|editor| editor.add_repository(&url, root));
            }
            Err(err) => setup.reject(&err.to_string()),
        }
    }
}

/// Reports the configured checkouts, and returns the repositories that have none that can be opened.
fn without_checkout(setup: &mut Setup) -> Vec<String> {
    let ctx = &setup.ctx;
    let mut missing = Vec::<String>::new();
    let entries = ctx.config.repository.iter();
    let mut configured: Vec<_> = entries
        .map(|entry| (entry.url.clone(), entry.directory(&ctx.config_file)))
        .collect();
    let git = &ctx.profile.git;
    if !git.checkout.is_empty() {
        configured.push((git.repository.clone(), expand(Path::new(&git.checkout))));
    }
    for url in &setup.repositories {
        let listed = configured
            .iter()
            .find(|(listed, _)| same_repository(listed, url));
        match listed.map(|(_, folder)| Checkout::open(folder)) {
            Some(Ok(checkout)) => {
                let root = checkout.root().display();
                setup
                    .checklist
                    .pass(&format!("{root} is the checkout of {url}"));
                continue;
            }
            Some(Err(err)) => setup.checklist.warn(&format!("{url}: {err}"), ""),
            None => {}
        }
        missing.push(url.clone());
    }
    missing
}

/// Returns the checkout that contains a folder and those of `urls` that are its remotes, if any is.
fn clone_of(folder: &Path, urls: &[String]) -> Result<Option<(Checkout, Vec<String>)>, GitError> {
    let checkout = Checkout::open(folder)?;
    let remotes = checkout.remotes()?;
    let is_remote = |url: &&String| {
        remotes
            .iter()
            .any(|(_, remote)| same_repository(remote, url))
    };
    let cloned: Vec<String> = urls.iter().filter(is_remote).cloned().collect();
    Ok((!cloned.is_empty()).then_some((checkout, cloned)))
}

/// Offers the pre-push hook for each known checkout that Argo CD deploys from.
pub(super) fn offer_hook(setup: &mut Setup) -> Result<(), InitError> {
    let checkouts = checkouts_of(&setup.ctx, None);
    let urls = Vec::from_iter(setup.repositories.iter().cloned());
    let folders = checkouts
        .configured
        .iter()
        .map(|(_, folder)| folder)
        .chain(&checkouts.current);
    let roots: BTreeSet<PathBuf> = folders
        .filter_map(|folder| clone_of(folder, &urls).ok()?)
        .map(|(checkout, _)| checkout.root().to_owned())
        .collect();
    if !roots.is_empty() {
        heading("Pushes");
    }
    for root in roots {
        let done = format!("every push from {} is checked first", root.display());
        if Hook::of(&root).is_ok_and(|hook| hook.is_installed()) {
            setup.checklist.pass(&done);
            continue;
        }
        setup.checklist.note(&format!(
            "a push from {} is not checked: `redbutton check --install-hook` (with --no-fetch, it downloads no chart or base)",
            root.display()
        ));
        if setup.prompter.confirm("Install the pre-push hook?", true)? {
            match crate::cli::push_hook::install(&setup.ctx, &root, vec!["--fetch".into()]) {
                Ok(_) => setup.checklist.pass(&done),
                Err(err) => setup.checklist.warn(&err.to_string(), ""),
            }
        }
    }
    Ok(())
}
