//! A typed command of `oc`, `kubectl` or `virtctl` taken apart: what it does, and to what.

use super::selector::selector;
use crate::{
    domain::{Kind, Object, ObjectRef, Selector},
    inventory::Inventory,
    redbutton::Verb,
};

/// Switches that change nothing of what a command is done to, or that are looked at here.
const SWITCHES: [&str; 10] = [
    "--wait",
    "--now",
    FORCE,
    "--ignore-not-found",
    SPARES_SETS,
    DROPS_SCRATCH,
    // its name of old
    "--delete-local-data",
    "--all",
    "--all-namespaces",
    "-A",
];
pub(super) const FORCE: &str = "--force";
pub(super) const SPARES_SETS: &str = "--ignore-daemonsets";
pub(super) const DROPS_SCRATCH: &str = "--delete-emptydir-data";

/// Argo CD deletes what an application manages only where this begins one of its finalizers.
const CASCADES: &str = "resources-finalizer.argocd.argoproj.io";

/// A command taken apart.
#[derive(Default)]
pub(in crate::redbutton::command) struct Typed {
    tool: String,
    words: Vec<String>,
    namespace: Option<String>,
    replicas: Option<i32>,
    selector: Option<Selector>,
    /// What its objects have made stays.
    is_alone: bool,
    /// Switches that are on.
    switches: Vec<String>,
}

impl Typed {
    /// `None` where a flag may change what it is done to.
    pub(in crate::redbutton::command) fn read(line: &[String]) -> Option<Self> {
        let (tool, rest) = line.split_first()?;
        let mut typed = Self {
            tool: tool.clone(),
            ..Self::default()
        };
        let mut rest = rest.iter();
        while let Some(word) = rest.next() {
            if !word.starts_with('-') {
                typed.words.push(word.clone());
                continue;
            }
            let (flag, value) = match word.split_once('=') {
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
                "--grace-period" | "--timeout" => drop(value.or_else(|| rest.next().cloned())?),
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

    /// It is done to all there are, or to those with certain labels.
    pub(super) fn sweeps(&self) -> bool {
        self.has("--all") || self.selector.is_some()
    }

    pub(super) fn meaning(&self, inventory: &Inventory) -> Option<(Verb, Vec<ObjectRef>)> {
        let words: Vec<&str> = self.words.iter().map(String::as_str).collect();
        match (self.tool.as_str(), words.as_slice()) {
            ("oc" | "kubectl", ["delete", rest @ ..]) => {
                let (kind, objects) = self.objects(rest, inventory)?;
                Some((self.removal(kind, &objects, inventory)?, objects))
            }
            ("oc" | "kubectl", ["scale", rest @ ..]) => Some((
                Verb::Scale(self.replicas?),
                self.objects(rest, inventory)?.1,
            )),
            ("oc" | "kubectl", ["rollout", "restart", rest @ ..]) => {
                Some((Verb::Restart, self.objects(rest, inventory)?.1))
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
                Some((verb, vec![self.object(Kind::Vm, name, inventory)]))
            }
            _ => None,
        }
    }

    /// What a deletion is for objects of a kind.
    fn removal(&self, kind: Kind, objects: &[ObjectRef], inventory: &Inventory) -> Option<Verb> {
        let cascades = |object: &ObjectRef| {
            let app = inventory.object(object);
            let finalizers = app.as_ref().map(|app| &app.meta().finalizers);
            let mut finalizers = finalizers.into_iter().flat_map(|all| all.iter());
            finalizers.any(|one| one.starts_with(CASCADES))
        };
        Some(match kind {
            Kind::Pod => Verb::DeletePod,
            Kind::Claim => Verb::DeleteClaim,
            Kind::Volume => Verb::DeleteVolume,
            Kind::Job => Verb::DeleteJob,
            Kind::Namespace => Verb::Delete { alone: false },
            Kind::App => Verb::Delete {
                alone: !objects.iter().any(cascades),
            },
            Kind::Vm | Kind::Deployment | Kind::StatefulSet | Kind::DaemonSet => Verb::Delete {
                alone: self.is_alone,
            },
            _ => return None,
        })
    }

    /// `KIND NAME…` or `KIND/NAME…`, all of one kind; `KIND` alone with a selector or `--all`.
    fn objects(&self, words: &[&str], inventory: &Inventory) -> Option<(Kind, Vec<ObjectRef>)> {
        let (first, names) = words.split_first()?;
        let named: Vec<(Kind, &str)> = match kind_of(first) {
            Some(kind) if names.is_empty() => {
                return self.sweeps().then(|| (kind, self.swept(kind, inventory)));
            }
            Some(kind) => names.iter().map(|name| (kind, *name)).collect(),
            None => {
                let pairs = words.iter().map(|word| word.split_once('/'));
                let known =
                    pairs.map(|pair| pair.and_then(|(kind, name)| Some((kind_of(kind)?, name))));
                known.collect::<Option<_>>()?
            }
        };
        let kind = named.first()?.0;
        let same = named.iter().all(|one| one.0 == kind);
        let objects = named
            .iter()
            .map(|(kind, name)| self.object(*kind, name, inventory));
        same.then(|| (kind, objects.collect()))
    }

    /// All of a kind that have the labels, and are not on their way out already.
    fn swept(&self, kind: Kind, inventory: &Inventory) -> Vec<ObjectRef> {
        let everywhere = self.has("-A") || self.has("--all-namespaces");
        let place = self.object(kind, "", inventory).key.namespace;
        let is_meant = |object: &Object| {
            let (meta, selector) = (object.meta(), self.selector.as_ref());
            meta.deleting.is_none() && selector.is_none_or(|one| one.matches(&meta.labels))
        };
        let keys = inventory.keys_of(kind).into_iter();
        keys.filter(|key| everywhere || key.namespace == place)
            .map(|key| kind.at(&key))
            .filter(|one| inventory.object(one).as_ref().is_some_and(is_meant))
            .collect()
    }

    fn object(&self, kind: Kind, name: &str, inventory: &Inventory) -> ObjectRef {
        let namespace = match &self.namespace {
            _ if !kind.resource().namespaced => "",
            Some(said) => said,
            None if inventory.identity.namespace.is_empty() => "default",
            None => &inventory.identity.namespace,
        };
        ObjectRef::new(kind.as_str(), namespace, name)
    }
}

/// The kind of a word, with those that only the tools know.
fn kind_of(word: &str) -> Option<Kind> {
    match word {
        "apps" => Some(Kind::App),
        "project" | "projects" => Some(Kind::Namespace),
        _ => {
            let mut all = Kind::ALL.iter().copied();
            Kind::typed(word).or_else(|| all.find(|kind| kind.plural_group() == word))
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
            "oc delete pod/a pvc/b",
            "oc delete pod",
            "oc delete route x",
            "oc scale deploy/x",
            "helm uninstall plex",
        ] {
            assert_eq!(meaning(line), None, "{line}");
        }
    }
}
