//! Decodes Argo CD applications. Kubernetes and the Argo CD API return the same JSON.

use super::Json;
use crate::{
    domain::{
        App, AppResource, AppSource, AppVia, AutoSync, Condition, ConditionStatus, Deployed,
        Health, Operation, Phase, SyncResult, SyncStatus, Text,
    },
    sources::kube::translate::Translator,
};

/// Returns the self-heal count in the request for an operation.
fn self_heals(request: Json<'_>) -> i64 {
    request
        .int("sync.selfHealAttemptsCount")
        .max(request.int("sync.autoHealAttemptsCount"))
}

impl Translator {
    /// Decodes an application.
    pub(crate) fn app(&mut self, object: Json<'_>, via: AppVia, instance: &str) -> App {
        let spec = object.at("spec");
        let status = object.at("status");
        let automated = spec.at("syncPolicy.automated");
        // `enabled: false` turns auto-sync off but keeps its options.
        let enabled = automated.0.is_object() && automated.at("enabled").0.as_bool() != Some(false);
        let auto = AutoSync {
            prune: automated.flag("prune"),
            self_heal: automated.flag("selfHeal"),
        };
        App {
            meta: self.json_meta(object),
            instance: self.text(instance),
            via,
            project: self.text(spec.text("project")),
            sources: self.app_sources(spec),
            server: self.text(if spec.text("destination.server").is_empty() {
                spec.text("destination.name")
            } else {
                spec.text("destination.server")
            }),
            namespace: self.text(spec.text("destination.namespace")),
            auto_sync: enabled.then_some(auto),
            resting_sync: (automated.0.is_object() && !enabled).then_some(auto),
            home: self.text(status.text("controllerNamespace")),
            sync_options: spec
                .texts("syncPolicy.syncOptions")
                .map(|option| self.text(option))
                .collect(),
            sync: SyncStatus::parse(status.text("sync.status")),
            revision: self.revision_of(status.at("sync")),
            health: Health::parse(status.text("health.status")),
            health_message: self.message(status.text("health.message")),
            health_since: status.time("health.lastTransitionTime"),
            resources: status
                .list("resources")
                .map(|resource| self.app_resource(resource))
                .collect(),
            conditions: status
                .list("conditions")
                .map(|condition| self.app_condition(condition))
                .collect(),
            operation: status
                .has("operationState")
                .then(|| self.operation(status.at("operationState"))),
            before: None,
            operation_filed: object.has("operation"),
            heals_filed: self_heals(object.at("operation")),
            history: status
                .list("history")
                .map(|entry| self.deployed(entry))
                .collect(),
            reconciled: status.time("reconciledAt"),
            urls: status
                .texts("summary.externalURLs")
                .map(|url| self.message(url))
                .collect(),
        }
    }

    fn app_sources(&mut self, spec: Json<'_>) -> Vec<AppSource> {
        let single = spec.has("source").then(|| spec.at("source"));
        single
            .into_iter()
            .chain(spec.list("sources"))
            .map(|source| AppSource {
                repo: self.message(source.text("repoURL")),
                path: self.text(source.text("path")),
                revision: self.text(source.text("targetRevision")),
                chart: self.text(source.text("chart")),
            })
            .collect()
    }

    fn revision_of(&mut self, object: Json<'_>) -> Text {
        let single = object.text("revision");
        if single.is_empty() {
            let several: Vec<&str> = object.texts("revisions").collect();
            return self.text(&several.join(","));
        }
        self.text(single)
    }

    fn app_resource(&mut self, resource: Json<'_>) -> AppResource {
        AppResource {
            group: self.text(resource.text("group")),
            kind: self.text(resource.text("kind")),
            namespace: self.text(resource.text("namespace")),
            name: self.text(resource.text("name")),
            sync: SyncStatus::parse(resource.text("status")),
            health: resource
                .has("health.status")
                .then(|| Health::parse(resource.text("health.status"))),
            health_message: self.message(resource.text("health.message")),
            hook: resource.flag("hook"),
            prune: resource.flag("requiresPruning"),
        }
    }

    fn app_condition(&mut self, condition: Json<'_>) -> Condition {
        Condition {
            since: condition.time("lastTransitionTime").into(),
            ..self.condition(
                condition.text("type"),
                ConditionStatus::True.as_str(),
                "",
                condition.text("message"),
                None,
            )
        }
    }

    fn operation(&mut self, state: Json<'_>) -> Operation {
        let request = state.at("operation");
        let heals = self_heals(request);
        Operation {
            phase: Phase::parse(state.text("phase")),
            message: self.message(state.text("message")),
            started: state.time("startedAt"),
            finished: state.time("finishedAt"),
            retries: state.int("retryCount"),
            self_heals: heals,
            heals_counted: heals,
            revision: self.revision_of(if state.has("syncResult") {
                state.at("syncResult")
            } else {
                request.at("sync")
            }),
            by: self.text(request.text("initiatedBy.username")),
            automated: request.flag("initiatedBy.automated"),
            dry_run: request.flag("sync.dryRun"),
            results: state
                .list("syncResult.resources")
                .map(|result| self.sync_result(result))
                .collect(),
        }
    }

    fn sync_result(&mut self, result: Json<'_>) -> SyncResult {
        SyncResult {
            kind: self.text(result.text("kind")),
            namespace: self.text(result.text("namespace")),
            name: self.text(result.text("name")),
            status: self.text(result.text("status")),
            message: self.message(result.text("message")),
            hook: self.text(result.text("hookType")),
            hook_phase: self.text(result.text("hookPhase")),
        }
    }

    fn deployed(&mut self, entry: Json<'_>) -> Deployed {
        let sources = [entry.at("source")]
            .into_iter()
            .chain(entry.list("sources"));
        let paths = sources.map(|source| source.text("path"));
        let paths: Vec<&str> = paths.filter(|path| !path.is_empty()).collect();
        Deployed {
            id: entry.int("id"),
            revision: self.revision_of(entry),
            at: entry.time("deployedAt"),
            by: self.text(entry.text("initiatedBy.username")),
            path: self.text(&paths.join(", ")),
        }
    }
}
