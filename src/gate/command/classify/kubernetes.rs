//! Rules for `oc` and `kubectl` that depend on a command's arguments, not only on its verb.
//!
//! A [`Hazard`] deletes nothing by itself, but is destructive even where the whole tool is approved.

use super::manifest::{self, Assignment};
use crate::gate::{
    Tier,
    command::{
        Line, Word,
        catalog::{
            find_tool,
            flags::Flag,
            invocation::Call,
            is_kubectl,
            keywords::{self, Keyword},
        },
        port_forward::loopback,
        verdict::{Part, Verdict, destructive, needs_confirmation, part},
        words::{base_name, joined},
    },
};

pub(super) const MUST_GATHER: &str = "creates a namespace, and a pod with the role cluster-admin";

const CLUSTER_ADMIN: &str = "cluster-admin";

/// Flags of `oc adm upgrade` that start an update.
const UPGRADE_FLAGS: [&str; 4] = ["--to", "--to-latest", "--to-image", "--to-multi-arch"];

/// Kinds for which a patch that cannot be read may be a hazard.
const SENSITIVE_KINDS: [&str; 7] = [
    "pv",
    "persistentvolume",
    "clusterversion",
    "clusterrolebinding",
    "rolebinding",
    "no",
    "node",
];

/// A change that is destructive however it is spelled.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Hazard {
    ClusterUpgrade,
    ClusterAdmin,
    ScaleManyToZero,
    NoExecuteTaint,
    ReclaimPolicy,
}

impl Hazard {
    fn part(self, command: &str) -> Part {
        // the last word of `matched` is typed to confirm
        let (reason, matched) = match self {
            Self::ClusterUpgrade => ("upgrades the cluster, which cannot be undone", "upgrade"),
            Self::ClusterAdmin => ("grants cluster-admin", CLUSTER_ADMIN),
            Self::ScaleManyToZero => ("stops every pod of every selected workload", "scale"),
            Self::NoExecuteTaint => (
                "evicts every pod that does not tolerate the taint, ignoring PDBs",
                "NoExecute",
            ),
            Self::ReclaimPolicy => (
                "sets a reclaim policy that deletes the data, immediately if the PV is Released",
                "Delete",
            ),
        };
        part(
            command,
            Verdict::Destructive,
            Tier::Destroy,
            reason,
            matched,
        )
    }
}

/// Corrects the catalog's verdict on a call that is not a dry run.
pub(super) fn adjust(call: &Call, found: Part) -> Part {
    let command = &found.command;
    if let Some(hazard) = hazard(call)
        && !is_set(call, "--local")
    {
        return hazard.part(command);
    }
    match group(call) {
        "adm" if call.verb == "adm must-gather" => {
            let gathers = needs_confirmation(command, MUST_GATHER, "must-gather");
            if call.has_named(&["--image", "--image-stream", "--all-images"]) {
                gathers.always_confirm()
            } else {
                gathers
            }
        }
        // an unknown subcommand is classified by its words
        "adm" if call.verb == "adm" => match keywords::classify_first(&call.words[1..]) {
            Keyword::Destroys(word) => destructive(command, &word),
            _ => found,
        },
        "patch" if removes_finalizers(command) => destructive(command, "finalizers"),
        "patch" if is_opaque_patch(call) => found.always_confirm(),
        "scale" if scales_to_zero(call) => {
            needs_confirmation(command, "stops all of its pods", "--replicas=0").always_confirm()
        }
        "scale" if selects_many(call) && replicas(call).any(is_expanded) => found.always_confirm(),
        "port-forward" | "proxy" if !listens_on_loopback(call) => {
            needs_confirmation(command, "lets other machines connect", "--address").always_confirm()
        }
        "label" | "annotate" | "set" if removes_key(call) => found.always_confirm(),
        _ => found,
    }
}

/// Classifies the manifests or the patch that a command reads from a here-document or an `echo`.
pub(super) fn with_stdin(words: &[Word], input: &str) -> Option<Part> {
    let call = client_call(words).filter(writes_stdin)?;
    let assignments = manifest::assignments(input)?;
    let hazard = assignments
        .iter()
        .find_map(|assignment| sets_hazard(&call, assignment))?;
    Some(hazard.part(&joined(words)))
}

/// Classifies `oc create … --dry-run=client -o yaml | oc apply -f -`, which does what the first
/// command only prints.
pub(super) fn applied_dry_run(line: &Line) -> Option<Part> {
    let mut printed = None;
    for simple in &line.commands {
        let Some(call) = client_call(&simple.words) else {
            continue;
        };
        if let Some(hazard) = printed
            && writes_stdin(&call)
        {
            return Some(Hazard::part(hazard, &joined(&simple.words)));
        }
        printed = hazard(&call).or(printed);
    }
    None
}

/// The call of `oc` or `kubectl` in a command, after any wrapper such as `sudo`.
fn client_call(words: &[Word]) -> Option<Call<'_>> {
    let start = words.iter().position(|word| is_kubectl(&word.text))?;
    let name = base_name(&words[start].text);
    Some(Call::parse(find_tool(name)?, name, &words[start + 1..]))
}

/// Whether a call sends its standard input to the cluster.
fn writes_stdin(call: &Call) -> bool {
    let files = [("-f", "--filename"), ("--patch-file", "--patch-file")];
    let mut files = files
        .into_iter()
        .flat_map(|(short, long)| call.values(short, long));
    matches!(
        call.verb.as_str(),
        "apply" | "create" | "replace" | "patch" | "auth reconcile"
    ) && call.dry_run_flag().is_none()
        && !is_set(call, "--local")
        && files.any(|file| matches!(file, "-" | "/dev/stdin"))
}

/// The hazard in a call's arguments, whether or not it is a dry run.
fn hazard(call: &Call) -> Option<Hazard> {
    match (group(call), call.verb.as_str()) {
        (_, "adm upgrade") => {
            let starts = UPGRADE_FLAGS.iter().any(|flag| is_set(call, flag));
            (starts || call.words.contains(&"rollback")).then_some(Hazard::ClusterUpgrade)
        }
        (_, "taint" | "adm taint") => {
            // `KEY:NoExecute-` removes the taint
            let mut words = call.words.iter();
            let adds = words.any(|word| word.ends_with(":NoExecute"));
            adds.then_some(Hazard::NoExecuteTaint)
        }
        ("scale", _) => {
            (scales_to_zero(call) && selects_many(call)).then_some(Hazard::ScaleManyToZero)
        }
        ("patch", _) => call
            .values("-p", "--patch")
            .filter_map(manifest::assignments)
            .flatten()
            .find_map(|assignment| sets_hazard(call, &assignment)),
        _ => grants_cluster_admin(call).then_some(Hazard::ClusterAdmin),
    }
}

/// The hazard in one field of a patch or a manifest.
fn sets_hazard(call: &Call, assignment: &Assignment) -> Option<Hazard> {
    if assignment.value.is_null() {
        return None;
    }
    let is = |text: &str| assignment.value == text;
    let path: Vec<&str> = assignment.path.iter().map(String::as_str).collect();
    match path.as_slice() {
        ["spec", "desiredUpdate", ..] => Some(Hazard::ClusterUpgrade),
        ["spec", "taints", .., "effect"] if is("NoExecute") => Some(Hazard::NoExecuteTaint),
        ["spec", "persistentVolumeReclaimPolicy"] if !is("Retain") => Some(Hazard::ReclaimPolicy),
        // in a manifest these are the usual values of a new StorageClass or snapshot class
        [.., "reclaimPolicy" | "deletionPolicy"] if call.verb == "patch" && is("Delete") => {
            Some(Hazard::ReclaimPolicy)
        }
        ["roleRef", "name"] if is(CLUSTER_ADMIN) => Some(Hazard::ClusterAdmin),
        ["subjects" | "users", ..] if names_cluster_admin(call) => Some(Hazard::ClusterAdmin),
        _ => None,
    }
}

fn grants_cluster_admin(call: &Call) -> bool {
    match call.words.as_slice() {
        ["adm", "policy", ..] | ["policy", ..] => {
            let adds_role = |word: &&str| word.starts_with("add-") && word.contains("role-to-");
            call.words.contains(&CLUSTER_ADMIN) && call.words.iter().any(adds_role)
        }
        ["create", ..] => call
            .values("--clusterrole", "--clusterrole")
            .any(|role| role == CLUSTER_ADMIN),
        // all ClusterRoleBindings include the one for cluster-admin
        ["set", "subject", kind, ..] => {
            names_cluster_admin(call) || (kind.starts_with("cluster") && is_set(call, "--all"))
        }
        ["adm", "groups", "add-users" | "new", group, _, ..] => group.contains(CLUSTER_ADMIN),
        _ => false,
    }
}

/// Whether the object is a binding or a group named after cluster-admin, such as `cluster-admins`.
fn names_cluster_admin(call: &Call) -> bool {
    call.words.iter().any(|word| word.contains(CLUSTER_ADMIN))
}

/// Whether a patch of a sensitive kind comes from a file or a variable.
fn is_opaque_patch(call: &Call) -> bool {
    let object = call.words.get(1).copied().unwrap_or_default();
    let kind = object
        .split(['/', '.'])
        .next()
        .unwrap_or_default()
        .to_lowercase();
    let is_readable = |patch: &str| !is_expanded(patch) && manifest::assignments(patch).is_some();
    SENSITIVE_KINDS.contains(&kind.trim_end_matches('s'))
        && !call.values("-p", "--patch").any(is_readable)
}

fn listens_on_loopback(call: &Call) -> bool {
    let mut addresses = call
        .values("--address", "--address")
        .flat_map(|list| list.split(','));
    addresses.all(|address| loopback(address).is_ok())
}

fn replicas<'w>(call: &Call<'w>) -> impl Iterator<Item = &'w str> {
    call.values("--replicas", "--replicas")
}

fn scales_to_zero(call: &Call) -> bool {
    replicas(call).any(|count| count.parse() == Ok(0_i64))
}

/// Whether `scale` reaches workloads that the line does not name: all, those with a label, or those
/// that another command lists.
fn selects_many(call: &Call) -> bool {
    let is_listed = |word: &&str| ["$(", "`", "{}"].iter().any(|mark| word.contains(mark));
    let has_file = call.values("-f", "--filename").next().is_some();
    let objects = &call.words[1..];
    let is_named = objects.len() > 1 || objects.iter().any(|word| word.contains('/'));
    is_set(call, "--all")
        || call.values("-l", "--selector").next().is_some()
        || objects.iter().any(is_listed)
        || !(is_named || has_file || objects.iter().any(|word| is_expanded(word)))
}

/// `label pod x app-`, `set env deploy/x A-`: a trailing dash removes the key.
fn removes_key(call: &Call) -> bool {
    let mut words = call.words.iter().skip(1);
    words.any(|word| word.ends_with('-') && word.len() > 1)
}

/// Whether a patch removes finalizers, so that what they protect is deleted immediately.
fn removes_finalizers(command: &str) -> bool {
    let text: String = command
        .chars()
        .filter(|letter| !letter.is_whitespace() && !matches!(letter, '"' | '\'' | '\\'))
        .collect();
    let emptied = |rest: &str| {
        [":null", ":[]", ":~"]
            .iter()
            .any(|value| rest.starts_with(value))
    };
    let by_path = ["op:remove", "value:[]", "value:null"];
    text.split("finalizers").skip(1).any(emptied)
        || (text.contains("/finalizers") && by_path.iter().any(|mark| text.contains(mark)))
}

/// The first word of the verb.
fn group<'c>(call: &'c Call) -> &'c str {
    call.verb.split(' ').next().unwrap_or_default()
}

/// Whether the shell fills in part of a word.
fn is_expanded(word: &str) -> bool {
    word.contains(['$', '`'])
}

/// Whether a flag is given, and not as `--flag=false`.
fn is_set(call: &Call, name: &str) -> bool {
    // the word after a boolean flag is not its value: `--all no` means all nodes
    let is_on = |flag: &Flag| {
        !Flag {
            next: None,
            ..*flag
        }
        .is_off()
    };
    let mut flags = call.flags.iter();
    flags.any(|flag| flag.name() == name && is_on(flag))
}
