//! Fixes whose value the finding behind a cause hands over: a word in a setting, the name in a
//! reference, or the facts from which a field follows.

mod access;
mod checks;
mod files;
mod process;
mod references;
mod replicas;
mod user;
mod words;

use serde_json::Value;

use super::failing::container_of;
use crate::{
    domain::{
        Key, ObjectRef,
        edit::{FieldEdit, FieldPath, PathStep, Proposal},
    },
    fix::edits::{
        FixInput, NoFix,
        no_fix::choose,
        target::{Target, declared_object},
        template::TemplateContainer,
    },
    insight::diagnosis::{Cause, Grounds, Review, causes},
    inventory::Inventory,
};

/// Kinds that have a pod spec.
const WITH_PODS: [&str; 9] = [
    "Pod",
    "ReplicaSet",
    "ReplicationController",
    "Job",
    "Deployment",
    "DeploymentConfig",
    "StatefulSet",
    "DaemonSet",
    "CronJob",
];

/// Returns the ways to remove a cause, or `None` if the facts show none.
type Rule = fn(&Case<'_>) -> Option<Vec<Remedy>>;

/// A cause with its facts, and the object to change.
struct Case<'a> {
    inventory: &'a Inventory,
    review: &'a Review<'a>,
    cause: &'a Cause,
    grounds: &'a Grounds,
    target: &'a Target,
}

impl Case<'_> {
    fn fact(&self, name: &str) -> Option<&str> {
        self.grounds.fact(name)
    }

    /// Returns the failing container, as the manifest declares it.
    fn container(&self) -> Option<TemplateContainer<'_>> {
        let failing = || {
            let (_, container) =
                container_of(self.inventory, self.cause, self.grounds.container())?;
            Some(&*container.name)
        };
        self.target
            .container(self.fact("container").or_else(failing)?)
    }
}

/// One way to remove a cause.
struct Remedy {
    summary: String,
    edits: Vec<FieldEdit>,
    notes: Vec<String>,
    /// Whether the evidence only allows for it, so that the user has to choose it.
    is_open: bool,
    /// See [`Proposal::is_guess`].
    is_guess: bool,
}

impl Remedy {
    const fn new(summary: String, edits: Vec<FieldEdit>) -> Self {
        Self {
            summary,
            edits,
            notes: Vec::new(),
            is_open: false,
            is_guess: false,
        }
    }

    fn noting(mut self, note: impl Into<String>) -> Self {
        self.notes.push(note.into());
        self
    }

    const fn open_if(mut self, is_open: bool) -> Self {
        self.is_open = is_open;
        self
    }
}

/// Returns the workload that a cause is about, which need not be the cause's object.
pub(super) fn workload(
    inventory: &Inventory,
    cause: &Cause,
    grounds: Option<&Grounds>,
) -> Option<ObjectRef> {
    if cause.runbook == causes::SELFHEAL_DRIFT {
        return replicas::scaled_workload(grounds?);
    }
    let is_referred_to = matches!(
        &*cause.object.kind,
        "ConfigMap" | "Secret" | "ServiceAccount"
    );
    let mut objects = vec![&cause.object];
    if is_referred_to {
        objects.extend(cause.evidence.iter().map(|evidence| &evidence.object));
    }
    let found = objects
        .into_iter()
        .find(|object| WITH_PODS.contains(&&*object.kind))?;
    Some(declared_object(inventory, found))
}

fn rule(runbook: &str) -> Option<Rule> {
    let rule: Rule = match runbook {
        causes::MISSING_SECRET => references::secret,
        causes::MISSING_CONFIGMAP => references::config_map,
        causes::SERVICEACCOUNT_MISSING => references::service_account,
        causes::PVC_MISSING => references::claim,
        causes::BACKEND_SERVICE_MISSING => references::backend,
        causes::HPA_TARGET_MISSING => references::scale_target,
        causes::MISSING_CONFIG_KEY | causes::VARIABLE_OPTIONAL_SOURCE => references::key,
        causes::LOGIN_PASSWORDS_DIFFER | causes::LOGIN_PASSWORD_REFUSED => references::password,
        causes::SUBPATH_NO_KEY | causes::DIRECTORY_MOUNTED_AS_FILE => files::sub_path,
        causes::FILE_NOT_IN_VOLUME => files::mount_singly,
        causes::FILE_NAMED_DIFFERENTLY | causes::KEY_NOT_IN_ITEMS => files::items,
        causes::FILE_MOUNTED_ELSEWHERE | causes::PATH_BESIDE_MOUNT => files::move_mount,
        causes::VOLUME_NOT_MOUNTED => files::add_mount,
        causes::READ_ONLY_ROOT => files::writable_directory,
        causes::READ_ONLY_MOUNT => files::writable_mount,
        causes::SHARED_MEMORY_TOO_SMALL => files::shared_memory,
        causes::SCRIPT_NOT_EXECUTABLE => access::executable,
        causes::FILE_MODE_TOO_STRICT => access::readable,
        causes::CHOWN_WITHOUT_ROOT => access::chown,
        causes::CAPABILITY_MISSING | causes::ENTRYPOINT_CANNOT_SWITCH_USER => access::capability,
        causes::RUN_AS_NONROOT_VIOLATION => user::non_root,
        causes::PERMISSION_DENIED_VOLUME | causes::INSIDE_VOLUME_OWNER => user::fs_group,
        causes::PVC_IN_TWO_VOLUMES => files::one_volume,
        causes::PORT_BIND_PERMISSION => access::low_port,
        causes::TOKEN_NOT_MOUNTED => access::token,
        causes::RBAC_WRONG_SUBJECT => access::subject,
        causes::RBAC_DEFAULT_ACCOUNT => access::account,
        causes::RBAC_RULE_MISSING => access::permission,
        causes::VARIABLE_MISSPELT => process::variable_name,
        causes::SERVICE_LINK_VARIABLE => process::service_links,
        causes::COMMAND_IS_ONE_WORD => process::split_command,
        causes::MEMORY_LIMIT_UNIT => process::memory_unit,
        causes::JOB_DEADLINE_EXCEEDED => process::deadline,
        causes::LIVENESS_PROBE_PATH | causes::READINESS_PROBE_PATH | causes::STARTUP_PROBE_PATH => {
            checks::path
        }
        causes::LIVENESS_PROBE_PROTOCOL
        | causes::READINESS_PROBE_PROTOCOL
        | causes::STARTUP_PROBE_PROTOCOL => checks::scheme,
        causes::SCALED_TO_ZERO
        | causes::DEPENDENCY_SCALED_DOWN
        | causes::ARGOCD_CONTROLLER_SCALED_DOWN => replicas::start,
        causes::SELFHEAL_DRIFT | causes::WRITTEN_IN_TURNS => replicas::leave_to_autoscaler,
        _ => return None,
    };
    Some(rule)
}

/// Proposes what the finding behind a cause settles. Returns `None` if it settles nothing.
pub(super) fn propose(
    input: &FixInput<'_>,
    review: &Review<'_>,
    cause: &Cause,
) -> Option<Result<Proposal, NoFix>> {
    let grounds = review.grounds?;
    let corrections = &grounds.corrections;
    let rule = rule(&cause.runbook);
    if rule.is_none() && corrections.is_empty() {
        return None;
    }
    let holder = corrections.first().and_then(words::config_map).cloned();
    let object = holder.or_else(|| workload(input.inventory, cause, Some(grounds)));
    let target = match Target::of(input, object.as_ref().unwrap_or(&cause.object)) {
        Ok(target) => target,
        Err(NoFix::Unreadable(_)) if cause.object.kind == "Secret" => return None,
        Err(error) => return Some(Err(error)),
    };
    let case = Case {
        inventory: input.inventory,
        review,
        cause,
        grounds,
        target: &target,
    };
    let changes = match rule {
        Some(rule) => match rule(&case) {
            Some(changes) => changes,
            None => return references::unread_keys(&case).map(Err),
        },
        None => words::correct(&target, corrections),
    };
    (!changes.is_empty()).then(|| offer(&case, changes))
}

/// Proposes the only change if it is settled, and otherwise offers the changes as choices.
fn offer(case: &Case<'_>, changes: Vec<Remedy>) -> Result<Proposal, NoFix> {
    let Cause { title, why, .. } = case.cause;
    let prefix = format!("{}: ", case.cause.object.key.namespace);
    let finding = title.strip_prefix(&prefix).unwrap_or(title);
    let stop = if finding.ends_with(['.', '?']) {
        ""
    } else {
        "."
    };
    let is_open = changes.iter().any(|change| change.is_open);
    let mut options = Vec::new();
    for change in changes {
        let reason = format!("{finding}{stop} {why}");
        let mut proposal = case.target.propose(change.summary, reason, change.edits)?;
        proposal.notes.extend(change.notes);
        proposal.is_guess = change.is_guess;
        options.push(proposal);
    }
    let question = format!("the evidence does not settle the fix: {finding}");
    if is_open {
        Err(NoFix::Choices { question, options })
    } else {
        choose(question, options)
    }
}

/// Returns the path of a list's item by its position.
fn nth(mut list: FieldPath, index: usize) -> FieldPath {
    list.0.push(PathStep::Index(index));
    list
}

/// Returns the keys of the ConfigMap or Secret with this name, if they were read.
fn keys_of(case: &Case<'_>, is_secret: bool, name: &Value) -> Option<Vec<String>> {
    let key = Key::new(&case.target.object.key.namespace, name.as_str()?);
    let keys: Vec<_> = if is_secret {
        case.inventory
            .secret_data(&key)
            .found()?
            .values
            .keys()
            .collect()
    } else {
        case.inventory
            .config_data(&key)
            .found()?
            .values
            .keys()
            .collect()
    };
    Some(keys.into_iter().map(ToString::to_string).collect())
}
