//! Parses an `oc`, `kubectl` or `virtctl` command into an action and its objects.

use super::{resources::Scope, selector::selector};
use crate::{
    domain::{Kind, ObjectRef, Selector},
    inventory::Inventory,
    redbutton::{Verb, planner::impact::ownership::deletes_resources},
};

/// Boolean flags that are either neutral or handled here.
const SWITCHES: [&str; 10] = [
    "--wait",
    "--now",
    FORCE,
    "--ignore-not-found",
    SPARES_SETS,
    DROPS_SCRATCH,
    // the deprecated name
    "--delete-local-data",
    "--all",
    "--all-namespaces",
    "-A",
];
pub(super) const FORCE: &str = "--force";
pub(super) const SPARES_SETS: &str = "--ignore-daemonsets";
pub(super) const DROPS_SCRATCH: &str = "--delete-emptydir-data";

/// Flags with a value that do not change which objects a command affects.
const NEUTRAL: [&str; 8] = [
    "--grace-period",
    "--timeout",
    "--request-timeout",
    "--output",
    "-o",
    "-v",
    "--current-replicas",
    "--resource-version",
];

/// A parsed command.
#[derive(Default)]
pub(in crate::redbutton::command) struct Typed {
    tool: String,
    words: Vec<String>,
    namespace: Option<String>,
    replicas: Option<i32>,
    selector: Option<Selector>,
    /// Whether dependents are orphaned.
    is_alone: bool,
    /// Switches that are on.
    switches: Vec<String>,
}

impl Typed {
    /// Parses a command. Returns `None` if an unknown flag may change which objects it affects.
    pub(in crate::redbutton::command) fn read(line: &[String]) -> Option<Self> {
        let (tool, rest) = line.split_first()?;
        let mut typed = Self {
            tool: tool.rsplit('/').next()?.to_owned(),
            ..Self::default()
        };
        let mut rest = rest.iter();
        while let Some(word) = rest.next() {
            if !word.starts_with('-') {
                typed.words.push(word.clone());
                continue;
            }
            let (flag, value) = match word.split_once('=') {
                // `-nmedia`, `-lapp=web`
                _ if ["-n", "-l", "-o"]
                    .iter()
                    .any(|short| word.starts_with(short))
                    && word.len() > 2 =>
                {
                    let (flag, value) = word.split_at(2);
                    (flag, Some(value.trim_start_matches('=').to_owned()))
                }
                Some((flag, value)) => (flag, Some(value.to_owned())),
                None => (word.as_str(), None),
            };
            match flag {
                "-n" | "--namespace" => {
                    typed.namespace = Some(value.or_else(|| rest.next().cloned())?);
                }
                "--replicas" => {
                    let count = value.or_else(|| rest.next().cloned())?;
                    typed.replicas = Some(count.parse().ok()?);
                }
                "-l" | "--selector" => {
                    typed.selector = Some(selector(&value.or_else(|| rest.next().cloned())?)?);
                }
                "--cascade" => {
                    typed.is_alone = matches!(value.as_deref(), Some("orphan" | "false"));
                }
                flag if NEUTRAL.contains(&flag) => drop(value.or_else(|| rest.next().cloned())?),
                flag if SWITCHES.contains(&flag) => {
                    if value.is_none_or(|value| value != "false") {
                        typed.switches.push(flag.to_owned());
                    }
                }
                _ => return None,
            }
        }
        Some(typed)
    }

    pub(in crate::redbutton::command) fn has(&self, switch: &str) -> bool {
        self.switches.iter().any(|one| one == switch)
    }

    /// Whether the command selects its objects with `--all` or a selector.
    pub(super) fn sweeps(&self) -> bool {
        self.has("--all") || self.selector.is_some()
    }

    pub(super) fn meaning(&self, inventory: &Inventory) -> Option<(Verb, Vec<ObjectRef>)> {
        let words: Vec<&str> = self.words.iter().map(String::as_str).collect();
        match (self.tool.as_str(), words.as_slice()) {
            ("oc" | "kubectl", ["delete", rest @ ..]) => {
                let objects = self.scope().objects(rest, inventory)?;
                Some((self.removal(&objects, inventory), objects))
            }
            ("oc" | "kubectl", ["scale", rest @ ..]) => Some((
                Verb::Scale(self.replicas?),
                self.scope().objects(rest, inventory)?,
            )),
            ("oc" | "kubectl", ["rollout", "restart", rest @ ..]) => {
                Some((Verb::Restart, self.scope().objects(rest, inventory)?))
            }
            ("oc", ["adm", verb, node]) | ("kubectl", [verb, node]) => {
                let verb = match *verb {
                    "cordon" => Verb::Cordon,
                    "uncordon" => Verb::Uncordon,
                    "drain" => Verb::Drain,
                    _ => return None,
                };
                let name = node.rsplit('/').next().unwrap_or(node);
                Some((verb, vec![ObjectRef::new(Kind::Node.as_str(), "", name)]))
            }
            ("virtctl", [verb, name]) => {
                let verb = match *verb {
                    "start" => Verb::Start,
                    "stop" => Verb::Stop,
                    "restart" => Verb::RestartMachine,
                    "migrate" => Verb::Migrate,
                    _ => return None,
                };
                Some((
                    verb,
                    vec![self.scope().object(Kind::Vm.as_str(), name, inventory)],
                ))
            }
            _ => None,
        }
    }

    /// The action that deletes these objects.
    fn removal(&self, objects: &[ObjectRef], inventory: &Inventory) -> Verb {
        let cascades = |object: &ObjectRef| {
            inventory
                .object(object)
                .is_some_and(|app| deletes_resources(app.meta()))
        };
        let kind = objects.first().map(|object| &object.kind);
        let only_kind = kind.filter(|kind| objects.iter().all(|object| object.kind == **kind));
        match only_kind.and_then(|kind| Kind::parse(kind)) {
            Some(Kind::Claim) => Verb::DeleteClaim,
            Some(Kind::Volume) => Verb::DeleteVolume,
            Some(Kind::Namespace) => Verb::Delete { alone: false },
            Some(Kind::App) => Verb::Delete {
                alone: !objects.iter().any(cascades),
            },
            Some(Kind::Pod) => Verb::DeletePod,
            Some(Kind::Job) if !self.is_alone => Verb::DeleteJob,
            _ => Verb::Delete {
                alone: self.is_alone,
            },
        }
    }

    fn scope(&self) -> Scope<'_> {
        Scope {
            namespace: self.namespace.as_deref(),
            all_namespaces: self.has("-A") || self.has("--all-namespaces"),
            selector: self.selector.as_ref(),
            sweeps: self.sweeps(),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    pub(super) fn meaning(line: &str) -> Option<(Verb, Vec<String>)> {
        let mut inventory = Inventory::default();
        std::sync::Arc::make_mut(&mut inventory.identity).namespace = "media".into();
        let typed = Typed::read(&shlex::split(line).unwrap())?;
        let (verb, objects) = typed.meaning(&inventory)?;
        Some((verb, objects.iter().map(ObjectRef::short).collect()))
    }

    #[test]
    fn what_the_console_does_too_is_understood() {
        for (line, verb, object) in [
            ("oc delete pvc plex -n tv", Verb::DeleteClaim, "pvc/tv/plex"),
            (
                "kubectl delete po/a --force --grace-period 0",
                Verb::DeletePod,
                "pod/media/a",
            ),
            (
                "kubectl -n tv scale deploy plex --replicas=0",
                Verb::Scale(0),
                "deploy/tv/plex",
            ),
            (
                "oc rollout restart deployment/plex",
                Verb::Restart,
                "deploy/media/plex",
            ),
            (
                "oc adm drain n1 --ignore-daemonsets",
                Verb::Drain,
                "node/n1",
            ),
            (
                "oc delete persistentvolume old",
                Verb::DeleteVolume,
                "pv/old",
            ),
            (
                "virtctl stop router --namespace=vms",
                Verb::Stop,
                "vm/vms/router",
            ),
        ] {
            assert_eq!(
                meaning(line),
                Some((verb, vec![object.to_owned()])),
                "{line}"
            );
        }
        let several = meaning("oc delete pod a b").unwrap();
        assert_eq!(several.1, ["pod/media/a", "pod/media/b"]);
    }

    #[test]
    fn what_may_be_done_to_something_else_is_not() {
        for line in [
            "oc delete pods --all --field-selector status.phase=Failed",
            "oc delete pod -l 'app of x'",
            "oc delete -f plex.yaml",
            "oc delete pod a --context other",
            "oc delete pod",
            "oc scale deploy/x",
            "helm uninstall plex",
        ] {
            assert_eq!(meaning(line), None, "{line}");
        }
    }
}
