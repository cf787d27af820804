//! Works out how the playbooks of a guest are run for its host alone.

use std::{
    collections::BTreeMap,
    hash::{DefaultHasher, Hash, Hasher},
    path::{Path, PathBuf},
};

use super::{
    files::{Files, extension},
    host::Host,
    inventory_files,
    playbook::Reference,
    projects::Projects,
    tasks::{first_prompt, leaves_check_mode, lines_with, task_files},
};
use crate::{
    domain::{
        CompactSort, FileLine, Guest, InventoryEntry, PlaybookRun, join_truncated,
        secret_patterns::has_word,
    },
    gitops::repository::{checkouts::Checkouts, git::GitError},
};

const CONFIG: &str = "ansible.cfg";
/// The extensions and the directories of the files that a playbook reads. Its logs and caches are in neither.
const INPUT_EXTENSIONS: &str = "yml yaml ini cfg j2";
const INPUT_DIRS: &str = "roles templates files group_vars host_vars";
/// Maximum number of files in one message.
const MAX_NAMED: usize = 3;

/// The reason why no playbook can be run for a guest.
#[derive(Debug, thiserror::Error)]
pub(crate) enum NoRun {
    #[error("no checkout is configured: name the one with the playbooks in a [[repository]] table")]
    NoCheckout,
    #[error("the checkout cannot be read: {0}")]
    Git(#[from] GitError),
    #[error("no Ansible inventory was read in {checkouts}{gaps}")]
    NoInventory { checkouts: String, gaps: String },
    #[error("no host in {inventories} has its VMID, name or address{gaps}")]
    NoEntry { inventories: String, gaps: String },
    #[error("{host} in {at} has the VMID {id}, so it may be another guest")]
    OtherId { host: String, at: FileLine, id: u32 },
    #[error("as a limit, the name `{host}` in {at} could select other hosts")]
    Ambiguous { host: String, at: FileLine },
    #[error("no playbook has a play for {host} of {at}")]
    NoPlaybook { host: String, at: FileLine },
}

/// Returns the playbooks that have a play for a guest's host, the most specific first. `guests` are all
/// that exist.
pub(crate) fn runs(
    checkouts: &Checkouts,
    guests: &[Guest],
    guest: &Guest,
) -> Result<Vec<PlaybookRun>, NoRun> {
    let projects = Projects::read(checkouts, guests)?;
    let mut runs = Vec::new();
    let mut obstacle = None;
    for (host, likeness) in projects.hosts_of(guest) {
        match runs_for(&projects, guest, host, host.entry(guest, likeness)) {
            Ok(found) => runs.extend(found),
            Err(err) => obstacle = obstacle.or(Some(err)),
        }
    }
    if runs.is_empty() {
        return Err(obstacle.unwrap_or_else(|| no_host(&projects)));
    }
    Ok(runs)
}

fn no_host(projects: &Projects) -> NoRun {
    let gaps = match projects.read.gaps.as_slice() {
        [] => String::new(),
        gaps => format!(" (not read: {})", join_truncated(gaps, MAX_NAMED)),
    };
    let roots = projects.checkouts.iter().map(Files::root);
    let roots: Vec<String> = roots.map(|root| root.display().to_string()).collect();
    match projects.read.inventories.as_slice() {
        _ if roots.is_empty() => NoRun::NoCheckout,
        [] => NoRun::NoInventory {
            checkouts: join_truncated(&roots, MAX_NAMED),
            gaps,
        },
        inventories => NoRun::NoEntry {
            inventories: join_truncated(inventories, MAX_NAMED),
            gaps,
        },
    }
}

fn runs_for(
    projects: &Projects,
    guest: &Guest,
    host: &Host,
    entry: InventoryEntry,
) -> Result<Vec<PlaybookRun>, NoRun> {
    let name = entry.host.clone();
    let at = entry.at.clone();
    if let Some(id) = entry.other_id {
        return Err(NoRun::OtherId { host: name, at, id });
    }
    if host.is_also_group || !is_plain_name(&name) {
        return Err(NoRun::Ambiguous { host: name, at });
    }
    let playbooks = projects.playbooks.iter();
    let mut selecting: Vec<_> = playbooks
        .filter_map(|playbook| Some((playbook.selection(host)?, playbook)))
        .collect();
    selecting.compact_sort_by_key(|((reference, _), _)| reference.clone());
    let mut checkouts = projects.checkouts.iter();
    let files = if selecting.is_empty() {
        None
    } else {
        checkouts.find(|files| files.root() == at.checkout)
    };
    let Some(files) = files else {
        return Err(NoRun::NoPlaybook { host: name, at });
    };
    let mut runs = Vec::new();
    let mut digests = BTreeMap::new();
    for ((reference, skipped), playbook) in selecting {
        let directory = directory(files, &playbook.file.name, &at.file);
        let inputs = digests.entry(directory.clone());
        let inputs = *inputs.or_insert_with(|| digest(files, &directory, host));
        let mut hasher = DefaultHasher::new();
        (inputs, &playbook.file.text).hash(&mut hasher);
        let tasks = task_files(files, playbook);
        runs.push(PlaybookRun {
            guest: guest.title(),
            entry: entry.clone(),
            playbook: argument(files, &directory, &playbook.file.name),
            inventories: inventories(files, &directory, host),
            directory: files.root().join(&directory).components().collect(),
            selection: describe(&reference),
            host_variable: match reference {
                // Ansible sets this one from the limit
                Reference::Variable(variable) if variable != "ansible_limit" => Some(variable),
                _ => None,
            },
            skipped,
            unchecked_tasks: lines_with(&tasks, leaves_check_mode),
            delegated_tasks: lines_with(&tasks, |key, _| has_word("delegate_to local_action", key)),
            prompt: tasks.iter().find_map(first_prompt),
            digest: hasher.finish(),
        });
    }
    Ok(runs)
}

/// Whether a name has none of the characters of options, host patterns, `@FILE`, or further variables.
fn is_plain_name(name: &str) -> bool {
    let is_inert = |c: char| c.is_ascii_alphanumeric() || "._-".contains(c);
    name.starts_with(|c: char| c.is_ascii_alphanumeric()) && name.chars().all(is_inert)
}

fn describe(reference: &Reference) -> String {
    match reference {
        Reference::Host | Reference::Mention => "names the host".into(),
        Reference::Group => "for its group".into(),
        Reference::Variable(name) => format!("with -e {name}"),
        Reference::All => "for all hosts".into(),
    }
}

/// Returns the directory of the nearest `ansible.cfg`, or else the one that has both files below it.
fn directory(files: &Files, playbook: &str, inventory: &str) -> PathBuf {
    let playbook = Path::new(playbook);
    let inventory = Path::new(inventory);
    let mut above = playbook
        .ancestors()
        .skip(1)
        .chain(inventory.ancestors().skip(1));
    let configured = above.find(|dir| !files.at(&dir.join(CONFIG)).is_empty());
    let shared = || {
        playbook
            .ancestors()
            .skip(1)
            .find(|dir| inventory.starts_with(dir))
    };
    configured
        .or_else(shared)
        .map(Path::to_path_buf)
        .unwrap_or_default()
}

/// Returns the path by which a file of the checkout is reached from a directory. It is never an option.
fn argument(files: &Files, directory: &Path, name: &str) -> String {
    let path = match Path::new(name).strip_prefix(directory) {
        Ok(below) if below.to_string_lossy().starts_with(['-', '~', '$']) => {
            Path::new(".").join(below)
        }
        Ok(below) => below.to_path_buf(),
        Err(_) => files.root().join(name),
    };
    path.to_string_lossy().into_owned()
}

/// Returns the inventories of the directory's `ansible.cfg` if they have the host, and else its own files.
fn inventories(files: &Files, directory: &Path, host: &Host) -> Vec<String> {
    if let Ok(config) = files.read(&directory.join(CONFIG).to_string_lossy()) {
        let sources = inventory_files::configured(&config);
        let mut covered = sources
            .iter()
            .flat_map(|source| files.at(&directory.join(source)));
        if covered.any(|name| name == host.at.file().name) {
            return sources.into_iter().map(str::to_owned).collect();
        }
    }
    let own = host.files.iter();
    own.map(|name| argument(files, directory, name)).collect()
}

/// Hashes the inventory of a host, and the files in a directory that a playbook may read.
fn digest(files: &Files, directory: &Path, host: &Host) -> u64 {
    let is_input = |name: &String| {
        has_word(INPUT_EXTENSIONS, extension(name))
            || name.split('/').any(|part| has_word(INPUT_DIRS, part))
    };
    let inputs = files.at(directory).into_iter().filter(is_input);
    let mut hasher = DefaultHasher::new();
    for name in inputs.chain(host.files.iter().cloned()) {
        let file = files.read(&name).ok();
        (&name, file.as_ref().map(|file| &file.text)).hash(&mut hasher);
    }
    hasher.finish()
}
