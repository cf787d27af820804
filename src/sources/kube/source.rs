//! Starts all tasks that watch a cluster.

use std::{collections::BTreeSet, sync::Arc, time::Duration};

use futures::{FutureExt, future::OptionFuture};
use tokio::{
    sync::{Notify, RwLock, mpsc, oneshot, watch},
    task::JoinSet,
};

use super::{
    client::{
        access_review,
        discovery::{Served, discover, list_path},
        health::{Health, HealthChecker, pause, wait_for_outage},
        http::{Getter, ReadError},
        kubeconfig::{self, ConnectError, Context, KubeSettings},
        logins::Logins,
        permissions::{PermissionReader, Permissions},
        refresh::{self, AuthState},
    },
    driver::ReadMode,
    metrics,
    other_kinds::OtherKinds,
    reader::KubeReader,
    sealing_keys::{IsController, KeyWatches},
    translate::SharedTranslator,
    watch::{NamespaceWatchers, PartialAccess, Watcher, pod_table},
};
use crate::{
    domain::{Denial, Freshness, Kind, Text, Time},
    inventory::{Identity, SourceId, Update},
    sources::{state_log::StateLog, timeout::mark_timeout},
};

/// Delay before retrying a forbidden or missing kind, because permissions and kinds can change.
const RECHECK_INTERVAL: Duration = Duration::from_secs(60);
/// Maximum time that the object lists wait for the pod table of the first screen. Running both at
/// once would delay that screen.
const FIRST_SCREEN_TIMEOUT: Duration = Duration::from_secs(2);
/// Delay between discovery attempts.
pub(super) const DISCOVERY_RETRY_DELAY: Duration = Duration::from_secs(2);

/// A cluster that is being watched. Dropping this value stops the watches.
pub struct KubeSource {
    /// Reads objects and logs on demand.
    pub reader: KubeReader,
    /// Name of the watched context.
    pub context: String,
    has_plugin: bool,
    _tasks: JoinSet<()>,
}

impl KubeSource {
    /// Waits until the context's credential plugin, if it has one, has run. It may wait for the user.
    pub(crate) async fn wait_for_plugin(&self) {
        if self.has_plugin {
            self.reader.getter.ready().await;
        }
    }
}

/// What is read before the objects, to have something to show while they load.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Preview {
    /// The server's table of pods.
    PodTable,
    /// Nothing is read first.
    Nothing,
}

/// Starts watching a cluster.
///
/// # Errors
/// Fails if no client can be built. An unresponsive server is not an error: it is retried
/// indefinitely.
pub fn follow_with(
    settings: KubeSettings,
    logins: &Logins,
    tx: mpsc::Sender<Update>,
    preview: Preview,
    mode: ReadMode,
    is_sealing_controller: IsController,
) -> Result<KubeSource, ConnectError> {
    let connection = kubeconfig::context(&settings)?;
    let log = StateLog::new(&SourceId::Kube);
    log.connecting(&connection.server, connection.auth_method());
    let getter = Getter::waiting(logins.timeout());
    getter.set_login_in_doubt(connection.lacks_credentials());
    let (health_tx, health) = watch::channel(Health::Unknown);
    let reader = KubeReader {
        getter: getter.clone(),
        served: Arc::new(RwLock::new(Served::default())),
        context: connection.name.as_str().into(),
        health: health.clone(),
        apis_changed: Arc::default(),
        selected_namespace: watch::Sender::new(None),
    };
    let context = connection.name.clone();
    let has_plugin = connection.plugin().is_some();
    let (auth_state_tx, auth_state) = watch::channel(AuthState::Accepted);
    let mut tasks = JoinSet::new();
    tasks.spawn(
        refresh::keep_logged_in(
            settings.clone(),
            connection.clone(),
            logins.clone(),
            getter.clone(),
            auth_state,
        )
        .boxed(),
    );
    let (permissions_tx, permissions) = watch::channel(None);
    let needs_permissions = Arc::new(Notify::new());
    let permission_reader = PermissionReader {
        getter: getter.clone(),
        tx: tx.clone(),
        health: health.clone(),
        configured: settings.namespaces.clone(),
        own: connection.namespace.as_str().into(),
        needed: needs_permissions.clone(),
        permissions: permissions_tx,
    };
    tasks.spawn(permission_reader.run().boxed());
    let health_checker = HealthChecker {
        getter: getter.clone(),
        tx: tx.clone(),
        health: health_tx,
        auth_state: auth_state_tx,
        address: connection.server.as_str().into(),
        namespace: connection.namespace.as_str().into(),
        permissions: permissions.clone(),
    };
    tasks.spawn(health_checker.run(log).boxed());
    let key_watches = KeyWatches {
        getter: getter.clone(),
        health: health.clone(),
        mode: mode.clone(),
        tx: tx.clone(),
        is_controller: is_sealing_controller,
    };
    let (deployment_tx, deployment_rx) = mpsc::channel(1);
    tasks.spawn(key_watches.run(deployment_rx).boxed());
    let cluster = ClusterTasks {
        deployment_tx,
        settings,
        mode,
        connection,
        getter,
        tx,
        health,
        served: reader.served.clone(),
        translator: SharedTranslator::default(),
        permissions,
        needs_permissions,
        discovered: Arc::default(),
        apis_changed: reader.apis_changed.clone(),
        selected_namespace: reader.selected_namespace.subscribe(),
    };
    tasks.spawn(Arc::new(cluster).run(preview).boxed());
    Ok(KubeSource {
        reader,
        context,
        has_plugin,
        _tasks: tasks,
    })
}

struct ClusterTasks {
    settings: KubeSettings,
    mode: ReadMode,
    connection: Context,
    getter: Getter,
    tx: mpsc::Sender<Update>,
    /// Leads to `tx` through [`KeyWatches`].
    deployment_tx: mpsc::Sender<Update>,
    health: watch::Receiver<Health>,
    served: Arc<RwLock<Served>>,
    /// Notified whenever `served` was read again.
    discovered: Arc<Notify>,
    apis_changed: Arc<Notify>,
    selected_namespace: watch::Receiver<Option<Text>>,
    translator: SharedTranslator,
    /// Empty until `needs_permissions` is notified.
    permissions: watch::Receiver<Option<Permissions>>,
    needs_permissions: Arc<Notify>,
}

impl ClusterTasks {
    async fn run(self: Arc<Self>, preview: Preview) {
        // The kubeconfig already identifies the cluster, whatever the server responds.
        self.tx
            .send(Update::Identity(self.initial_identity()))
            .await
            .ok();
        let mut tasks = JoinSet::new();
        let shown = OptionFuture::from((preview == Preview::PodTable).then(|| {
            let (done, shown) = oneshot::channel();
            tasks.spawn(self.clone().first_screen(done).boxed());
            tokio::time::timeout(FIRST_SCREEN_TIMEOUT, shown)
        }));
        let (served, _) = tokio::join!(self.first_discovery(), shown);
        let Some(served) = served else {
            return;
        };
        {
            // A table that was opened meanwhile may have discovered more.
            let mut known = self.served.write().await;
            if !known.is_complete() {
                *known = served;
            }
        }
        let others = OtherKinds::new(
            self.getter.clone(),
            self.tx.clone(),
            self.health.clone(),
            self.translator.clone(),
            self.apis_changed.clone(),
            self.mode.clone(),
        );
        others.announce().await;
        tasks.spawn(self.clone().usage().boxed());
        if self.settings.kubelets {
            tasks.spawn(
                metrics::kubelets(self.getter.clone(), self.tx.clone(), self.health.clone())
                    .boxed(),
            );
        }
        tasks.spawn(self.clone().identify().boxed());
        for kind in Kind::ALL.iter().copied() {
            tasks.spawn(self.clone().watch_kind(kind).boxed());
        }
        tasks.spawn(
            others
                .run(self.served.clone(), self.discovered.clone())
                .boxed(),
        );
        while tasks.join_next().await.is_some() {}
    }

    async fn first_discovery(&self) -> Option<Served> {
        let mut health = self.health.clone();
        let mut has_failed = false;
        loop {
            let found = tokio::select! {
                reason = wait_for_outage(&mut health) => Err(ReadError::Transport(reason)),
                found = discover(&self.getter) => found,
            };
            match found {
                Ok(served) => return Some(served),
                Err(err) => {
                    let retry_ms = DISCOVERY_RETRY_DELAY.as_millis();
                    if std::mem::replace(&mut has_failed, true) {
                        tracing::debug!(error = ?err.for_log(), retry_ms, "discovery failed");
                    } else {
                        tracing::warn!(error = ?err.for_log(), retry_ms, "discovery failed");
                    }
                    if err.is_timeout() {
                        mark_timeout(&self.tx, &err.to_string()).await;
                    }
                    let retry = Time::now().checked_add(DISCOVERY_RETRY_DELAY).ok();
                    let freshness = match &err {
                        ReadError::Forbidden(denial, _) => Freshness::Forbidden(denial.clone()),
                        err => Freshness::Unreachable {
                            why: err.to_string().into(),
                            retry,
                        },
                    };
                    for kind in Kind::ALL.iter().copied() {
                        self.tx
                            .send(Update::Freshness(kind, freshness.clone()))
                            .await
                            .ok()?;
                    }
                    pause(&mut health, DISCOVERY_RETRY_DELAY).await;
                }
            }
        }
    }

    /// Waits for the next discovery run, which may find new kinds.
    async fn next_discovery(&self) {
        // Both a notification and a timeout are a reason to check again.
        drop(tokio::time::timeout(RECHECK_INTERVAL, self.discovered.notified()).await);
    }

    /// Polls usage once the metrics API is available. It may be installed later or be down at
    /// startup.
    async fn usage(self: Arc<Self>) {
        if !self.settings.metrics {
            return metrics::report_unavailable(&self.tx, "disabled").await;
        }
        while !self.served.read().await.metrics {
            metrics::report_unavailable(&self.tx, "the server does not serve metrics.k8s.io").await;
            self.next_discovery().await;
            if self.tx.is_closed() {
                return;
            }
        }
        metrics::metrics(self.getter.clone(), self.tx.clone(), self.health.clone()).await;
    }

    /// Fetches the table of all pods. Errors are ignored because the watch reports them.
    async fn first_screen(self: Arc<Self>, done: oneshot::Sender<()>) {
        if let Ok(rows) = pod_table::pod_rows(&self.getter, &self.translator).await {
            self.tx.send(Update::PodRows(rows)).await.ok();
        }
        done.send(()).ok();
    }

    /// Returns the context, cluster and namespace, which are known before the user is.
    fn initial_identity(&self) -> Identity {
        Identity {
            context: self.connection.name.as_str().into(),
            cluster: self.connection.cluster.as_str().into(),
            namespace: self.connection.namespace.as_str().into(),
            ..Identity::default()
        }
    }

    async fn identify(self: Arc<Self>) {
        let (user, admin, version, openshift) = tokio::join!(
            access_review::current_user(&self.getter),
            access_review::can_i(&self.getter, "*", "*", "*", ""),
            self.getter.json("/version"),
            self.openshift(),
        );
        let (user, groups) = user.unwrap_or_default();
        let admin = admin.unwrap_or_default();
        let version = version.ok();
        let version = version
            .as_ref()
            .and_then(|version| version.get("gitVersion")?.as_str());
        let identity = Identity {
            kubernetes: version.unwrap_or_default().into(),
            openshift: openshift.unwrap_or_default(),
            user,
            groups,
            admin,
            server: self.connection.server.as_str().into(),
            ..self.initial_identity()
        };
        tracing::info!(user = ?identity.user, admin, version = ?identity.kubernetes, "identified");
        self.tx.send(Update::Identity(identity)).await.ok();
    }

    async fn openshift(&self) -> Option<Text> {
        let path = self.served.read().await.path(Kind::ClusterVersion, None)?;
        let version = self.getter.json(&format!("{path}/version")).await.ok()?;
        let version = super::decode::crd::Json(&version);
        Some(version.text("status.desired.version").into())
    }

    /// Watches one kind indefinitely, in all namespaces or in those that the user may read.
    async fn watch_kind(self: Arc<Self>, kind: Kind) {
        // ConfigMaps and Secrets may contain secrets, and the relevant events name them anyway.
        if matches!(kind, Kind::ConfigMap | Kind::Secret) {
            self.tx
                .send(Update::Freshness(kind, Freshness::NotConfigured))
                .await
                .ok();
            return;
        }
        let mut was_forbidden = false;
        let mut selected_before = BTreeSet::new();
        loop {
            let path = self.served.read().await.path(kind, None);
            let denied = match path {
                Some(path) => self.watcher(kind, path, None, None).run().await,
                None => Some(ReadError::NotFound(Text::default())),
            };
            match denied {
                None => return,
                Some(ReadError::Forbidden(denial, _)) => {
                    if !std::mem::replace(&mut was_forbidden, true) {
                        tracing::warn!(kind = kind.as_str(), verb = ?denial.verb, status = 403, "forbidden cluster-wide");
                    }
                    self.watch_by_namespace(kind, denial, &mut selected_before)
                        .await
                }
                Some(_) => {
                    tracing::debug!(kind = kind.as_str(), "kind is not served");
                    self.sender(kind)
                        .send(Update::Freshness(kind, Freshness::NotInstalled))
                        .await
                        .ok();
                    self.next_discovery().await;
                }
            }
            if self.tx.is_closed() {
                return;
            }
        }
    }

    fn sender(&self, kind: Kind) -> &mpsc::Sender<Update> {
        match kind {
            Kind::Deployment => &self.deployment_tx,
            _ => &self.tx,
        }
    }

    fn watcher(
        &self,
        kind: Kind,
        path: String,
        namespace: Option<Text>,
        partial: Option<PartialAccess>,
    ) -> Watcher {
        Watcher {
            getter: self.getter.clone(),
            kind,
            path,
            namespace,
            mode: self.mode.clone(),
            tx: self.sender(kind).clone(),
            health: self.health.clone(),
            partial,
            translator: self.translator.clone(),
        }
    }

    /// Watches a kind that is forbidden cluster-wide, until the permissions are due to be checked
    /// again.
    async fn watch_by_namespace(
        &self,
        kind: Kind,
        denial: Denial,
        selected_before: &mut BTreeSet<Text>,
    ) {
        let resource = kind.resource();
        let prefix = self.served.read().await.prefix(kind).map(str::to_owned);
        let prefix = if resource.namespaced { prefix } else { None };
        let Some(prefix) = prefix else {
            let forbidden = Update::Freshness(kind, Freshness::Forbidden(denial));
            self.sender(kind).send(forbidden).await.ok();
            return tokio::time::sleep(RECHECK_INTERVAL).await;
        };
        self.needs_permissions.notify_one();
        let watcher = |namespace: &Text, access: PartialAccess| {
            let path = list_path(&prefix, kind, Some(namespace));
            self.watcher(kind, path, Some(namespace.clone()), Some(access))
        };
        let selection = self.selected_namespace.clone();
        NamespaceWatchers::new(
            kind,
            self.sender(kind).clone(),
            denial,
            self.permissions.clone(),
            watcher,
        )
        .run(selection, selected_before, RECHECK_INTERVAL)
        .await;
    }
}
