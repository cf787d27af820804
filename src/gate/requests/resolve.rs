//! Turns the words of a request into what the console plans, or into the reason why it cannot.

use super::model::{ActionName, RequestedChange};
use crate::{
    domain::{
        ObjectRef, Profile, Subject, SubjectError, Time, edit::FieldValue, join_truncated,
        namespace_there,
    },
    gate::{
        Refusal, SyncOptions,
        command::{Classification, Verdict, judge_line, runs_freely, terminal_use},
        operation::{
            AppOperation, GuestOperation, JobOperation, NodeOperation, Operation, PodOperation,
            StorageOperation, VmOperation, WorkloadOperation,
        },
        plan_operation,
    },
    inventory::Inventory,
    journal::Registry,
    text::clean,
};

/// Maximum number of objects that the error for an ambiguous subject lists.
const MAX_CANDIDATES: usize = 5;

/// A requested change whose object is known.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum ResolvedChange {
    /// The action depends on the object, which may have to be read first.
    Deletion(ObjectRef),
    Operation(Operation, ObjectRef),
    /// Its verdict is never [`Verdict::Allowed`].
    Command(Classification),
    Fix(RequestedFix),
}

/// A fix with the given values or, if there are none, for a cause.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct RequestedFix {
    pub object: ObjectRef,
    /// The ID of a cause. `None` is the likeliest one.
    pub cause: Option<String>,
    pub values: Vec<FieldValue>,
}

/// The reason why a request cannot be shown to the user.
#[derive(Debug, thiserror::Error)]
pub(crate) enum ResolveError {
    #[error(transparent)]
    Subject(#[from] SubjectError),
    #[error("the console has read no `{0}`: expected an object as kind/namespace/name")]
    NotFound(String),
    #[error("several objects have that name: expected one of {0}")]
    Ambiguous(String),
    #[error("field `value`: expected {0}")]
    Value(&'static str),
    #[error(transparent)]
    Refused(#[from] Refusal),
    #[error("field `command`: expected one line without control or invisible characters")]
    HiddenText,
    #[error("this command changes nothing, and a request returns no output: use the read tools")]
    ReadOnly,
    #[error("this command needs a terminal: ask the user to run it")]
    Interactive,
}

/// What a change is resolved against.
pub(crate) struct Resolver<'a> {
    pub inventory: &'a Inventory,
    pub profile: &'a Profile,
    pub registry: &'a Registry,
    pub now: Time,
}

impl Resolver<'_> {
    /// Resolves a change. An action that cannot be planned now is refused.
    pub(crate) fn resolve(&self, change: &RequestedChange) -> Result<ResolvedChange, ResolveError> {
        match change {
            RequestedChange::Command { command } => self.command(command.trim()),
            RequestedChange::Fix {
                subject,
                cause,
                values,
            } => Ok(ResolvedChange::Fix(RequestedFix {
                object: self.object(subject)?,
                cause: cause.clone(),
                values: values.clone(),
            })),
            RequestedChange::Action {
                subject,
                action,
                value,
            } => {
                let object = self.object(subject)?;
                let Some(action) = action.on(&object, *value)? else {
                    return Ok(ResolvedChange::Deletion(object));
                };
                let objects = std::slice::from_ref(&object);
                plan_operation(self.inventory, self.profile, action, objects, self.now)?;
                Ok(ResolvedChange::Operation(action, object))
            }
        }
    }

    fn command(&self, line: &str) -> Result<ResolvedChange, ResolveError> {
        if clean(line) != line {
            return Err(ResolveError::HiddenText);
        }
        if terminal_use(line).is_some() {
            return Err(ResolveError::Interactive);
        }
        let mut classification = judge_line(line, self.registry);
        if runs_freely(&classification) {
            return Err(ResolveError::ReadOnly);
        }
        // an approval covers only what the user types
        classification.verdict = classification.verdict.max(Verdict::Ask);
        Ok(ResolvedChange::Command(classification))
    }

    /// Finds the one object that a text names. It never chooses among several.
    fn object(&self, text: &str) -> Result<ObjectRef, ResolveError> {
        let subject = Subject::as_typed(text)?;
        let kinds = self.inventory.kinds_matching(&subject.kind);
        let mut found = Vec::new();
        for kind in &kinds {
            found.extend(self.candidates(kind, &subject));
        }
        if found.len() > 1 {
            let names: Vec<String> = found.iter().map(ObjectRef::short).collect();
            let names = join_truncated(&names, MAX_CANDIDATES);
            return Err(ResolveError::Ambiguous(names));
        }
        // an object of a kind that is not watched is read when the request is opened
        let unwatched = || {
            let [kind] = kinds.as_slice() else {
                return None;
            };
            let namespace = subject.namespace.as_deref().unwrap_or_default();
            let object = ObjectRef::new(kind, namespace, &subject.name);
            let is_complete = self.inventory.api_kind(kind)?.namespaced != namespace.is_empty();
            (is_complete && !self.inventory.is_listed(kind)).then_some(object)
        };
        let found = found.pop().or_else(unwatched);
        found.ok_or_else(|| ResolveError::NotFound(text.into()))
    }

    /// Returns the objects of one kind that have the subject's name, in its namespace if it has one.
    fn candidates(&self, kind: &str, subject: &Subject) -> Vec<ObjectRef> {
        let inventory = self.inventory;
        let typed = subject.namespace.as_deref();
        let known = |namespace: &str| {
            let object = ObjectRef::new(kind, namespace, &subject.name);
            let is_known = inventory.object(&object).is_some() || inventory.has_of_proxmox(&object);
            is_known.then_some(object)
        };
        if let Some(exact) = known(typed.unwrap_or_default()) {
            return vec![exact];
        }
        // a Proxmox VE installation takes the place of the namespace
        let mut namespaces = inventory.namespaces_in_use();
        namespaces.extend(inventory.proxmox.keys().cloned());
        let found = namespaces.iter().filter_map(|namespace| known(namespace));
        found
            .filter(|object| typed.is_none_or(|typed| namespace_there(&object.key) == typed))
            .collect()
    }
}

impl ActionName {
    /// Returns the action of this name on an object, or `None` for a deletion.
    fn on(self, object: &ObjectRef, value: Option<u32>) -> Result<Option<Operation>, ResolveError> {
        if value.is_some() && !matches!(self, Self::Scale | Self::Expand | Self::Rollback) {
            return Err(ResolveError::Value("no value for this action"));
        }
        let is_vm_or_guest = object.is_guest() || &*object.kind == "VirtualMachine";
        let on_vm_or_guest = |on_vm, on_guest| {
            if object.is_guest() {
                Operation::Guest(on_guest)
            } else {
                Operation::Vm(on_vm)
            }
        };
        Ok(Some(match self {
            Self::Delete if object.is_guest() => Operation::Guest(GuestOperation::Destroy),
            Self::Delete => return Ok(None),
            Self::Scale => {
                let replicas = value.and_then(|value| i32::try_from(value).ok());
                Operation::Workload(WorkloadOperation::Scale(
                    replicas.ok_or(ResolveError::Value("the number of replicas"))?,
                ))
            }
            Self::Expand => Operation::Storage(StorageOperation::ExpandPvc(
                value.ok_or(ResolveError::Value("the size in Gi"))?,
            )),
            Self::Rollback => Operation::App(AppOperation::Rollback(
                value.ok_or(ResolveError::Value("a history ID"))?.into(),
            )),
            Self::Restart if is_vm_or_guest => {
                on_vm_or_guest(VmOperation::Restart, GuestOperation::Reboot)
            }
            Self::Restart => Operation::Workload(WorkloadOperation::Restart),
            Self::Evict => Operation::Pod(PodOperation::Evict),
            Self::Cordon => Operation::Node(NodeOperation::Cordon),
            Self::Uncordon => Operation::Node(NodeOperation::Uncordon),
            Self::Drain => Operation::Node(NodeOperation::Drain),
            Self::Trigger => Operation::Job(JobOperation::Trigger),
            Self::Suspend => Operation::Job(JobOperation::Suspend),
            Self::Resume => Operation::Job(JobOperation::Resume),
            Self::Start => on_vm_or_guest(VmOperation::Start, GuestOperation::Start),
            Self::Stop => on_vm_or_guest(VmOperation::Stop, GuestOperation::Stop),
            Self::Shutdown => Operation::Guest(GuestOperation::Shutdown),
            Self::Pause => Operation::Vm(VmOperation::Pause),
            Self::Unpause => on_vm_or_guest(VmOperation::Unpause, GuestOperation::Resume),
            Self::Migrate => Operation::Vm(VmOperation::Migrate),
            // the planner names it after the current time
            Self::Snapshot => Operation::Guest(GuestOperation::TakeSnapshot(0)),
            Self::Refresh => Operation::App(AppOperation::Refresh),
            Self::HardRefresh => Operation::App(AppOperation::HardRefresh),
            Self::Sync => Operation::App(AppOperation::Sync(SyncOptions::APPLY)),
            Self::Terminate => Operation::App(AppOperation::Terminate),
            Self::EnableAutoSync => Operation::App(AppOperation::AutoSync(true)),
            Self::DisableAutoSync => Operation::App(AppOperation::AutoSync(false)),
        }))
    }
}

impl ResolvedChange {
    /// Describes the change in the console's words.
    pub(crate) fn describe(&self, inventory: &Inventory, now: Time) -> String {
        match self {
            Self::Deletion(object) => format!("delete {}", object.short()),
            Self::Operation(action, object) => {
                let guest = inventory.guest(object);
                let words =
                    guest.map_or_else(|| action.label(), |guest| action.label_for(guest, now));
                format!("{}: {words}", object.short())
            }
            Self::Command(classification) => format!("$ {}", classification.line),
            Self::Fix(fix) => format!("fix {} in Git", fix.object.short()),
        }
    }
}
