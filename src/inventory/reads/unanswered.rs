//! Derives the record from the states of the sources and the freshness of the kinds.

use super::{Backend, Part, ReadRecord, ReadStage, Unanswered};
use crate::{
    domain::{Freshness, Kind, ReadState, Text, counted},
    inventory::{Inventory, SourceId, SourceState, sealing_keys::SEALING_KEYS},
};

const NO_RESPONSE: &str = "no response yet";

/// A read that has not succeeded, with the reason.
type Outstanding = (ReadStage, String);

impl Inventory {
    /// Returns the record of what the configured sources have not delivered.
    pub(crate) fn read_record(&self) -> ReadRecord {
        let mut unanswered = Vec::new();
        let mut add = |backend: Backend, parts: Vec<(Part, Outstanding)>| {
            unanswered.extend(parts.into_iter().map(|(part, (stage, reason))| Unanswered {
                backend: backend.clone(),
                part,
                stage,
                reason,
            }));
        };
        for (id, status) in self.sources.iter() {
            let state = &status.state;
            match id {
                SourceId::Kube => add(Backend::Kubernetes, self.missing_of_cluster(state)),
                SourceId::Argo(name) => {
                    let parts = whole_or(state, || self.missing_apps(name));
                    add(Backend::Argo(name.clone()), parts);
                }
                SourceId::Proxmox(name) => {
                    let parts = whole_or(state, || self.missing_of_proxmox(name));
                    add(Backend::Proxmox(name.clone()), parts);
                }
                SourceId::Metrics | SourceId::Kubelets | SourceId::Probes | SourceId::Dump => {}
            }
        }
        for (server, status) in self.monitoring().configured_servers() {
            let parts = whole_or(&status.state, || match &status.state {
                SourceState::Limited { why, .. } => {
                    vec![(Part::Details, (ReadStage::Failed, why.to_string()))]
                }
                _ => Vec::new(),
            });
            add(Backend::Monitoring(server), parts);
        }
        ReadRecord {
            unanswered,
            dump_gap: self.dump_gap(),
        }
    }

    /// Returns `SOURCE: REASON` for the metrics API and the kubelets, if they fail. Answers hold
    /// without usage, so these are not in the record.
    pub(crate) fn usage_failures(&self) -> Vec<String> {
        let failure = |id: SourceId| match &self.sources.get(&id)?.state {
            // the cluster has no such API
            SourceState::Unreachable { retry: None, .. } | SourceState::Connecting => None,
            state => outstanding(state).map(|(_, reason)| format!("{}: {reason}", id.word())),
        };
        let both = [SourceId::Metrics, SourceId::Kubelets];
        both.into_iter().filter_map(failure).collect()
    }

    fn missing_of_cluster(&self, state: &SourceState) -> Vec<(Part, Outstanding)> {
        let is_untried = |kind: &Kind| *self.freshness(*kind) == Freshness::Waiting;
        match outstanding(state) {
            Some(whole @ (ReadStage::Failed, _)) => vec![(Part::All, whole)],
            Some(whole @ (ReadStage::Retrying, _)) => {
                // a list that is arriving may outlast a failed health check
                let mut parts = self.missing_kinds();
                parts.retain(|(_, (stage, _))| matches!(stage, ReadStage::Pending(_)));
                parts.insert(0, (Part::All, whole));
                parts
            }
            _ if Kind::ALL.iter().all(is_untried) => vec![(Part::All, no_response())],
            _ => {
                let mut parts = self.missing_kinds();
                // the user's projects are not all known
                if let SourceState::Limited { why, .. } = state {
                    parts.insert(0, (Part::Details, (ReadStage::Retrying, why.to_string())));
                }
                parts
            }
        }
    }

    fn missing_kinds(&self) -> Vec<(Part, Outstanding)> {
        let watched = Kind::ALL.iter().filter_map(|kind| {
            let missing = match self.freshness(*kind) {
                Freshness::Waiting => no_response(),
                Freshness::Loading(count, _) => (
                    ReadStage::Pending(*count),
                    "the list is not complete yet".into(),
                ),
                Freshness::Stale { why, .. } => outdated(why),
                Freshness::Unreachable { why, .. } => (ReadStage::Retrying, why.to_string()),
                Freshness::Live(_)
                | Freshness::Partial(..)
                | Freshness::Forbidden(_)
                | Freshness::NotInstalled
                | Freshness::NotConfigured => return None,
            };
            Some((Part::Kind(kind.as_str().into()), missing))
        });
        let others = self.kinds.iter().filter_map(|(name, status)| {
            Some((Part::Kind(name.clone()), unfinished(&status.state)?))
        });
        let keys = self
            .key_lists()
            .filter_map(|list| Some((Part::Kind(SEALING_KEYS.into()), unfinished(&list.state)?)));
        watched.chain(others).chain(keys).collect()
    }

    fn missing_apps(&self, instance: &Text) -> Vec<(Part, Outstanding)> {
        let count = self.awaited_apps.get(instance).map_or(0, |keys| keys.len());
        let missing = (count > 0).then(|| {
            let reason = format!("no content yet of {}", counted(count, "listed application"));
            (Part::Details, (ReadStage::Pending(count), reason))
        });
        missing.into_iter().collect()
    }

    fn missing_of_proxmox(&self, installation: &Text) -> Vec<(Part, Outstanding)> {
        // the data follows the state
        let Some(state) = self.proxmox.get(installation) else {
            return vec![(Part::All, no_response())];
        };
        // a capture of an earlier release has no details, and keeps the exit code that it had then
        if self.is_dump() && !state.has_details {
            return Vec::new();
        }
        let stage = if state.is_complete() {
            ReadStage::Failed
        } else {
            ReadStage::Pending(0)
        };
        let reasons = state.unread().into_iter();
        reasons
            .map(|reason| (Part::Details, (stage, reason)))
            .collect()
    }
}

/// Returns the whole of a source if it does not answer, and otherwise the parts that are missing.
fn whole_or(
    state: &SourceState,
    parts: impl FnOnce() -> Vec<(Part, Outstanding)>,
) -> Vec<(Part, Outstanding)> {
    outstanding(state).map_or_else(parts, |whole| vec![(Part::All, whole)])
}

fn outstanding(state: &SourceState) -> Option<Outstanding> {
    Some(match state {
        SourceState::Live(_) | SourceState::Limited { .. } => return None,
        SourceState::Connecting => no_response(),
        SourceState::Stale { why, .. } => outdated(why),
        SourceState::Unreachable { why, .. } => (ReadStage::Failed, why.to_string()),
        SourceState::Refused { why, advice } => (ReadStage::Failed, format!("{why}; {advice}")),
    })
}

fn unfinished(state: &ReadState) -> Option<Outstanding> {
    match state {
        ReadState::Loading => Some(no_response()),
        ReadState::Failed(reason) => Some((ReadStage::Failed, reason.clone())),
        _ => None,
    }
}

fn no_response() -> Outstanding {
    (ReadStage::Pending(0), NO_RESPONSE.into())
}

fn outdated(reason: &str) -> Outstanding {
    (ReadStage::Retrying, format!("out of date: {reason}"))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{
        domain::{App, AppVia, Denial, Key, Object, Time},
        inventory::{SourceStatus, Update},
    };

    fn live(id: SourceId) -> Update {
        let status = SourceStatus {
            state: SourceState::Live(Time::UNIX_EPOCH),
            ..SourceStatus::default()
        };
        Update::Source(id, status)
    }

    #[test]
    fn a_denial_and_a_missing_kind_are_answers_and_a_failure_is_not() {
        let mut inventory = Inventory::new();
        inventory.apply(live(SourceId::Kube));
        for kind in Kind::ALL {
            inventory.apply(Update::Freshness(*kind, Freshness::Live(Time::UNIX_EPOCH)));
        }
        let why = Text::from("503");
        let retry = None;
        for (freshness, expected) in [
            (Freshness::Forbidden(Denial::default()), ""),
            (Freshness::NotInstalled, ""),
            (
                Freshness::Loading(5, None),
                "pods in Kubernetes: the list is not complete yet",
            ),
            (
                Freshness::Unreachable { why, retry },
                "pods in Kubernetes: 503",
            ),
        ] {
            inventory.apply(Update::Freshness(Kind::Pod, freshness));
            assert_eq!(inventory.read_record().lines().concat(), expected);
        }
    }

    #[test]
    fn argocd_is_read_once_its_api_has_sent_every_listed_application() {
        let key = |name: &str| Key::new("argocd", name);
        let mut inventory = Inventory::new();
        inventory.apply(Update::AppsListed {
            instance: "argocd".into(),
            keys: vec![key("a"), key("b")],
        });
        inventory.apply(live(SourceId::Argo("argocd".into())));
        for (name, via, is_complete) in [
            ("a", AppVia::Api, false),
            ("b", AppVia::Kubernetes, false),
            ("b", AppVia::Api, true),
        ] {
            let mut app = App {
                via,
                ..App::default()
            };
            app.meta.key = key(name);
            inventory.put(Object::App(app.into()));
            assert_eq!(inventory.read_record().is_complete(), is_complete);
        }
    }
}
