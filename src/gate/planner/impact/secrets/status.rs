//! What the status of a writer says about its Secret, which is rarely read itself.

use serde_json::Value;

use super::lines::title;
use crate::{
    domain::{
        Conditions, ContainerState, Custom, Key, Kind, Labels, Pod, Text, Time, json::text,
        seconds_between,
    },
    gate::planner::impact::context::ImpactContext,
    insight::graph::{
        Graph, Need, need,
        secrets::{Operator, Source, Writer, Writing, switch},
    },
    inventory::Inventory,
};

/// Seconds in which a controller makes its first attempt at a new SealedSecret.
const FIRST_ATTEMPT_SECONDS: i64 = 10;
/// Seconds after which the issuing of a certificate counts as stuck.
const ISSUING_SECONDS: i64 = 600;

/// Whether an ExternalSecret makes values itself, which then exist only in its Secret.
pub(in crate::gate) fn has_generator(external_secret: &Custom) -> bool {
    let lists = ["spec.data", "spec.dataFrom"].map(|path| external_secret.list(path));
    let mut entries = lists.into_iter().flatten();
    entries.any(|entry| entry["sourceRef"]["generatorRef"].is_object())
}

fn has_stopped_provider(inventory: &Inventory, source: &Custom) -> bool {
    let workloads = match Source::of(source) {
        Some(source) => Graph::new(inventory).provider_workloads(&source),
        None => Vec::new(),
    };
    !workloads.is_empty() && workloads.iter().all(|workload| workload.ready == 0)
}

pub(super) struct WriterStatus<'a> {
    pub object: &'a Custom,
    pub writer: Writer<'a>,
    pub secret: Key,
}

impl<'a> WriterStatus<'a> {
    /// Returns `None` for an object that writes no Secret.
    pub(super) fn of(object: &'a Custom) -> Option<Self> {
        let writer = Writer::of(object)?;
        Some(Self {
            object,
            secret: writer.secret()?.key,
            writer,
        })
    }

    pub(super) fn title(&self) -> String {
        title(&self.writer.object)
    }

    fn time(&self, path: &str) -> Option<Time> {
        self.object.text(path)?.parse().ok()
    }

    fn condition(&self) -> &Value {
        let mut conditions = self.object.list("status.conditions").iter();
        let found = conditions.find(|found| found["type"] == self.writer.operator.condition());
        found.unwrap_or(&Value::Null)
    }

    /// Whether it reports success for its present spec.
    pub(super) fn is_up_to_date(&self) -> bool {
        let condition = self.condition();
        let observed = self.object.body["status"]["observedGeneration"].as_i64();
        let observed = observed.or(condition["observedGeneration"].as_i64());
        condition["status"] == "True"
            && observed.is_none_or(|observed| observed >= self.object.meta.generation)
    }

    /// Whether it is a SealedSecret that leaves its Secret alone, because something else has created that.
    pub(super) fn is_locked_out(&self) -> bool {
        text(&self.condition()["message"]).contains("is not managed by SealedSecret")
    }

    /// Returns why it could not write its Secret now, if that is known.
    pub(super) fn failure(&self, inventory: &Inventory, now: Time) -> Option<String> {
        let condition = self.condition();
        if condition["status"] == "False" {
            return Some(match text(&condition["message"]) {
                "" => format!("it is not {}", self.writer.operator.condition()),
                message => message.to_owned(),
            });
        }
        // A Certificate is Ready for as long as the old certificate is valid.
        if self.object.at("status.lastFailureTime").is_some() {
            return Some("its last renewal has failed".into());
        }
        let conditions = self.object.conditions.as_slice();
        let issuing = conditions.condition("Issuing");
        if let Some(since) = issuing.and_then(|issuing| issuing.since.time())
            && conditions.holds("Issuing")
            && seconds_between(since, now) > ISSUING_SECONDS
        {
            return Some("its renewal does not finish".into());
        }
        self.writer.sources().iter().find_map(|source| {
            let source = &source.object;
            let all = inventory.custom(&source.kind);
            match all.and_then(|all| all.get(&source.key)) {
                Some(found) if found.conditions.as_slice().fails("Ready") => {
                    Some(format!("{} is not ready", title(source)))
                }
                // Both statuses are from before, until the next refresh.
                Some(found) if has_stopped_provider(inventory, found) => Some(format!(
                    "the provider of {} has no ready pod",
                    title(source)
                )),
                None if inventory.exists(source).is_absent() => {
                    Some(format!("{} does not exist", title(source)))
                }
                _ => None,
            }
        })
    }

    /// Whether it has written its Secret at some time, or may have.
    pub(super) fn has_written(&self) -> bool {
        if self.condition()["status"] != "False" {
            return true;
        }
        match self.writer.operator {
            Operator::SealedSecrets if self.is_locked_out() => false,
            // Its status does not record a success, but an edit or a later failure leaves room for one.
            Operator::SealedSecrets => {
                let times = self.object.meta.created.time().zip(self.last_write());
                self.object.meta.generation > 1
                    || times.is_none_or(|(created, failed)| {
                        seconds_between(created, failed) > FIRST_ATTEMPT_SECONDS
                    })
            }
            Operator::ExternalSecrets | Operator::CertManager => self.last_write().is_some(),
        }
    }

    /// Returns a time after which a failing writer has not changed its Secret.
    pub(super) fn last_write(&self) -> Option<Time> {
        match self.writer.operator {
            Operator::SealedSecrets if self.is_locked_out() => None,
            Operator::SealedSecrets => {
                let times = ["lastUpdateTime", "lastTransitionTime"]
                    .map(|field| text(&self.condition()[field]).parse::<Time>().ok());
                times.into_iter().flatten().max()
            }
            Operator::ExternalSecrets => self.time("status.refreshTime"),
            // An issuer may date a certificate back by up to an hour.
            Operator::CertManager => {
                let issued = self.time("status.notBefore");
                let issued = issued.or_else(|| self.time("status.notAfter"))?;
                issued.checked_add(jiff::SignedDuration::from_hours(1)).ok()
            }
        }
    }

    /// Whether its Secret, as far as known, exists and is of any use.
    pub(super) fn has_values_to_lose(&self, cx: &ImpactContext<'_>) -> bool {
        let secret = Kind::Secret.at(&self.secret);
        let expiry = self.time("status.notAfter");
        if expiry.is_some_and(|expiry| expiry < cx.backups.now) {
            return false;
        }
        let existence = cx.inventory.exists(&secret);
        if existence.is_absent() {
            return false;
        }
        if existence.found().is_some() {
            return true;
        }
        let pods = cx.inventory.pods.in_namespace(&self.secret.namespace);
        let users: Vec<&Pod> = pods
            .filter(|pod| need(&pod.spec, &secret) == Some(Need::Required))
            .map(|pod| &**pod)
            .collect();
        if users.iter().any(|pod| self.is_missed_by(pod)) {
            return false;
        }
        self.has_written() || self.is_locked_out() || users.iter().any(|pod| pod.is_ready())
    }

    fn is_missed_by(&self, pod: &Pod) -> bool {
        let complaint = format!("secret \"{}\" not found", self.secret.name);
        pod.all_statuses().any(|status| {
            matches!(&status.state, ContainerState::Waiting { message, .. } if message.contains(&complaint))
        })
    }

    /// Whether its Secret has an owner reference to it.
    pub(super) fn owns_secret(&self, inventory: &Inventory) -> bool {
        let operator = self.writer.operator;
        let is_owner = match operator {
            Operator::CertManager => {
                let deployments = inventory.deployments.iter();
                let mut controllers = deployments.filter_map(|found| operator.container(found));
                controllers.any(|container| {
                    switch(container, "--enable-certificate-owner-ref") == Some(true)
                })
            }
            _ => self.writer.writing() == Writing::Owns,
        };
        is_owner && self.has_written()
    }

    pub(super) fn generates_values(&self) -> bool {
        has_generator(self.object) && self.has_written()
    }

    /// Returns the day on which its certificate expires.
    pub(super) fn valid_until(&self) -> Option<String> {
        Some(self.time("status.notAfter")?.strftime("%F").to_string())
    }

    /// Returns the labels of its Secret: those that were read, or else those that it sets.
    pub(super) fn secret_labels(&self, inventory: &Inventory) -> Labels {
        if let Some(read) = inventory.secrets.get(&self.secret) {
            return read.meta.labels.clone();
        }
        let (template, marker) = match self.writer.operator {
            Operator::SealedSecrets => ("spec.template.metadata.labels", None),
            Operator::ExternalSecrets => (
                "spec.target.template.metadata.labels",
                Some("reconcile.external-secrets.io/managed"),
            ),
            Operator::CertManager => (
                "spec.secretTemplate.labels",
                Some("controller.cert-manager.io/fao"),
            ),
        };
        let stated = self.object.at(template).and_then(Value::as_object);
        let mut labels: Vec<(Text, Text)> = stated
            .into_iter()
            .flatten()
            .map(|(name, value)| (name.as_str().into(), text(value).into()))
            .collect();
        if self.writer.operator == Operator::ExternalSecrets
            && self.object.at("spec.target.template").is_none()
        {
            let inherited = self.object.meta.labels.iter();
            labels.extend(inherited.map(|(name, value)| (name.clone(), value.clone())));
        }
        labels.extend(marker.map(|name| (name.into(), "true".into())));
        Labels::new(labels)
    }
}
