//! Builds a client from a kubeconfig, following the rules of kubectl.

use std::{path::PathBuf, sync::Arc};

use kube::config::{AuthInfo, Cluster, Kubeconfig, KubeconfigError, NamedContext};

use super::{
    config,
    connections::Connections,
    credentials::ClusterCredentials,
    error::{EntryError, LoginError},
    error_chain::error_chain,
    kubeconfig_file,
    logins::{Logins, Occasion},
    oidc::UserEntry,
    tls::Tls,
    transport,
};
use crate::{domain::CompactSort, text_file};

/// The authentication method of a user without credentials.
const NO_AUTH: &str = "none";

/// Selects the cluster and the data to read from it.
#[derive(Clone, Debug, Default)]
pub struct KubeSettings {
    /// Kubeconfig file. Defaults to KUBECONFIG, then the home directory, then the pod's service
    /// account.
    pub kubeconfig: Option<PathBuf>,
    /// Context name. Defaults to the current context.
    pub context: Option<String>,
    /// Namespace. Defaults to the namespace of the context.
    pub namespace: Option<String>,
    /// Namespaces to try when cluster-wide listing is forbidden.
    pub namespaces: Vec<String>,
    /// Whether to read usage from metrics.k8s.io.
    pub metrics: bool,
    /// Whether to read volume usage from the kubelets.
    pub kubelets: bool,
}

/// An error while building a client.
#[derive(Debug, thiserror::Error)]
pub enum ConnectError {
    /// Neither a kubeconfig nor an in-cluster service account was found.
    #[error(
        "no kubeconfig found: neither KUBECONFIG nor ~/.kube/config names a cluster, and this process does not run in a pod"
    )]
    NoKubeconfig,
    /// The kubeconfig is unreadable or invalid.
    #[error("{file}: {why}")]
    Kubeconfig {
        /// Path of the file, or the list of paths.
        file: String,
        /// Description of the error.
        why: String,
    },
    /// The context does not exist.
    #[error("{file}: {}; available contexts: {known}", describe_missing_context(.wanted))]
    NoContext {
        /// Path of the file, or the list of paths.
        file: String,
        /// The requested context. Empty if none was requested and the file has no current context.
        wanted: String,
        /// Names of the available contexts.
        known: String,
    },
    /// A client could not be built from the context.
    #[error("context {context}: {why}")]
    Client {
        /// Context name.
        context: String,
        /// Description of the error.
        why: String,
    },
}

fn describe_missing_context(context: &str) -> String {
    if context.is_empty() {
        "no current-context is set: specify one with --context".to_owned()
    } else {
        format!("no context `{context}`")
    }
}

/// A minimal kubeconfig that makes other programs use the same context.
#[derive(Clone, Debug)]
pub(crate) struct KubeconfigRef {
    /// Context name.
    pub context: String,
    /// A kubeconfig that contains only this context.
    pub kubeconfig: Kubeconfig,
}

/// One context, resolved from a kubeconfig or from the pod's service account.
#[derive(Clone)]
pub(crate) struct Context {
    /// Context name, or `in-cluster`.
    pub name: String,
    /// Cluster name.
    pub cluster: String,
    /// Namespace.
    pub namespace: String,
    /// URL of the API server.
    pub server: String,
    from: ContextOrigin,
}

#[derive(Clone)]
enum ContextOrigin {
    /// The pod's service account. The client reloads the token itself.
    Pod,
    /// The cluster and user entries of a kubeconfig context.
    File {
        cluster: Box<Cluster>,
        user: Box<AuthInfo>,
        entry: UserEntry,
    },
}

/// A client and the expiry time of its credentials.
#[derive(Clone)]
pub(crate) struct Login {
    /// The client. It never retries on its own.
    pub client: kube::Client,
    /// The same with a connection of its own, which ages like those of the watches.
    pub health_client: kube::Client,
    /// Expiry time of the credentials from an exec plugin or an OIDC provider.
    pub expires: Option<jiff::Timestamp>,
    pub credentials: Arc<ClusterCredentials>,
}

/// Returns the names of all contexts, the current one first.
///
/// # Errors
/// Fails if no kubeconfig can be read.
pub(crate) fn contexts(settings: &KubeSettings) -> Result<Vec<String>, ConnectError> {
    let (kubeconfig, _) = read_kubeconfig(settings)?;
    let current = kubeconfig.current_context.clone().unwrap_or_default();
    let mut names: Vec<String> = kubeconfig
        .contexts
        .into_iter()
        .map(|context| context.name)
        .collect();
    names.compact_sort_by_key(|name| (*name != current, name.clone()));
    Ok(names)
}

/// Returns a kubeconfig for other programs. Placed before the user's own files, it makes them use
/// the selected context and namespace, whichever context is current in those files. Returns `None`
/// if there is no kubeconfig, or if it has no current context and none is requested.
///
/// # Errors
/// Fails if the kubeconfig cannot be read or has no such context.
pub(crate) fn pointer(settings: &KubeSettings) -> Result<Option<KubeconfigRef>, ConnectError> {
    let (kubeconfig, file) = match read_kubeconfig(settings) {
        Err(ConnectError::NoKubeconfig) => return Ok(None),
        read => read?,
    };
    if settings.context.is_none() && kubeconfig.current_context.is_none() {
        return Ok(None);
    }
    let (name, mut entry) = context_entry(settings, &kubeconfig, &file)?;
    entry.namespace = settings.namespace.clone().or(entry.namespace);
    let kubeconfig = Kubeconfig {
        contexts: vec![NamedContext {
            name: name.clone(),
            context: Some(entry),
            ..NamedContext::default()
        }],
        current_context: Some(name.clone()),
        kind: Some("Config".into()),
        api_version: Some("v1".into()),
        ..Kubeconfig::default()
    };
    Ok(Some(KubeconfigRef {
        context: name,
        kubeconfig,
    }))
}

/// Returns the name of the requested context, or else of the current one.
///
/// # Errors
/// Fails if the context does not exist or is invalid.
pub(crate) fn context_name(settings: &KubeSettings) -> Result<String, ConnectError> {
    context(settings).map(|context| context.name)
}

/// Resolves the requested context without running a plugin or contacting a server.
pub(crate) fn context(settings: &KubeSettings) -> Result<Context, ConnectError> {
    match read_kubeconfig(settings) {
        Ok((kubeconfig, file)) => context_from_kubeconfig(settings, kubeconfig, file),
        Err(ConnectError::NoKubeconfig) => in_cluster(settings),
        Err(err) => Err(err),
    }
}

impl Context {
    /// Whether the context comes from a kubeconfig.
    pub(super) const fn is_from_file(&self) -> bool {
        matches!(self.from, ContextOrigin::File { .. })
    }

    /// Returns the command of the exec plugin that provides the credentials.
    pub(in crate::sources::kube) fn plugin(&self) -> Option<&str> {
        match &self.from {
            ContextOrigin::Pod => None,
            ContextOrigin::File { user, .. } => user.exec.as_ref()?.command.as_deref(),
        }
    }

    /// Whether logging in again may yield other credentials, even if the kubeconfig is unchanged.
    pub(super) fn is_renewable(&self) -> bool {
        match &self.from {
            ContextOrigin::Pod => false,
            ContextOrigin::File { user, .. } => user.exec.is_some() || user.auth_provider.is_some(),
        }
    }

    /// Whether both contexts have the same settings, in which case rebuilding the client would not
    /// help.
    pub(super) fn has_same_settings(&self, other: &Self) -> bool {
        match (&self.from, &other.from) {
            (ContextOrigin::Pod, ContextOrigin::Pod) => true,
            (
                ContextOrigin::File { cluster, user, .. },
                ContextOrigin::File {
                    cluster: other_cluster,
                    user: other_user,
                    ..
                },
            ) => {
                let to_json = |cluster, user| serde_json::to_value((cluster, user)).ok();
                to_json(cluster, user) == to_json(other_cluster, other_user)
            }
            _ => false,
        }
    }

    /// Whether it has no credentials, as after `oc logout`. A proxy may still add some.
    pub(in crate::sources::kube) fn lacks_credentials(&self) -> bool {
        self.auth_method() == NO_AUTH
    }

    /// Names the authentication method, in the client's order of precedence.
    pub(in crate::sources::kube) fn auth_method(&self) -> &'static str {
        let ContextOrigin::File { user, .. } = &self.from else {
            return "service account";
        };
        let has_certificate =
            user.client_certificate.is_some() || user.client_certificate_data.is_some();
        let methods = [
            (user.auth_provider.is_some(), "auth provider"),
            (user.password.is_some(), "password"),
            (user.token.is_some(), "token"),
            (user.exec.is_some(), "exec plugin"),
            (has_certificate, "client certificate"),
        ];
        let configured = methods.into_iter().find(|(is_set, _)| *is_set);
        configured.map_or(NO_AUTH, |(_, method)| method)
    }

    /// Obtains the credentials and builds a client with them.
    pub(super) async fn log_in(
        &self,
        logins: &Logins,
        occasion: Occasion,
        connections: &Connections,
    ) -> Result<Login, LoginError> {
        let context = self.name.as_str();
        let auth = self.auth_method();
        let login = self.build_client(logins, occasion, connections).await;
        match &login {
            Ok(login) => {
                let expires = login.expires.map(tracing::field::display);
                tracing::debug!(context, auth, expires, "credentials loaded");
            }
            Err(err) => tracing::warn!(context, auth, error = ?err.for_log(), "login failed"),
        }
        login
    }

    async fn build_client(
        &self,
        logins: &Logins,
        occasion: Occasion,
        connections: &Connections,
    ) -> Result<Login, LoginError> {
        let (config, expires) = match &self.from {
            ContextOrigin::Pod => (kube::Config::incluster()?, None),
            ContextOrigin::File {
                cluster,
                user,
                entry,
            } => {
                let mut user = user.clone();
                let expires = logins.resolve(&mut user, entry, cluster, occasion).await?;
                (config::from_entries(cluster, *user)?, expires)
            }
        };
        let tls = Tls::of(&config)?;
        let client = || transport::client(&config, &tls, connections).map_err(Box::new);
        Ok(Login {
            credentials: Arc::new(ClusterCredentials::of(&config, self.auth_method())),
            client: client()?,
            health_client: client()?,
            expires,
        })
    }
}

/// Returns the files that are merged into the kubeconfig, whether or not they exist.
fn kubeconfig_files(settings: &KubeSettings) -> Vec<PathBuf> {
    let listed = std::env::var_os("KUBECONFIG").filter(|files| !files.is_empty());
    match (&settings.kubeconfig, listed) {
        (Some(file), _) => vec![file.clone()],
        (None, Some(files)) => std::env::split_paths(&files).collect(),
        (None, None) => Vec::from_iter(std::env::home_dir().map(|home| home.join(".kube/config"))),
    }
}

fn kubeconfig_paths(settings: &KubeSettings) -> String {
    if let Some(file) = &settings.kubeconfig {
        return file.display().to_string();
    }
    std::env::var("KUBECONFIG")
        .ok()
        .filter(|files| !files.is_empty())
        .unwrap_or_else(|| "~/.kube/config".into())
}

/// Merges files. As in kubectl, missing ones are skipped, unless all are missing.
fn read_merged(mut files: Vec<PathBuf>) -> Result<Kubeconfig, KubeconfigError> {
    if files.iter().any(|file| file.exists()) {
        files.retain(|file| file.exists());
    }
    files
        .iter()
        .try_fold(Kubeconfig::default(), |merged, file| {
            merged.merge(kubeconfig_file::read(file)?)
        })
}

pub(super) fn read_kubeconfig(
    settings: &KubeSettings,
) -> Result<(Kubeconfig, String), ConnectError> {
    let file = kubeconfig_paths(settings);
    let explicit = settings.kubeconfig.is_some()
        || std::env::var("KUBECONFIG").is_ok_and(|files| !files.is_empty());
    match read_merged(kubeconfig_files(settings)) {
        Ok(kubeconfig) if kubeconfig.contexts.is_empty() && !explicit => {
            Err(ConnectError::NoKubeconfig)
        }
        Ok(kubeconfig) => Ok((kubeconfig, file)),
        Err(err) => {
            // Keep only the first line: the others quote the file, which may contain a token.
            let message = error_chain(&err);
            let message = message.lines().next().unwrap_or_default().to_owned();
            if !explicit && message.contains("No such file") {
                Err(ConnectError::NoKubeconfig)
            } else {
                Err(ConnectError::Kubeconfig { file, why: message })
            }
        }
    }
}

fn context_from_kubeconfig(
    settings: &KubeSettings,
    kubeconfig: Kubeconfig,
    file: String,
) -> Result<Context, ConnectError> {
    let invalid = |reason: String| ConnectError::Kubeconfig {
        file: file.clone(),
        why: reason,
    };
    let (name, entry) = context_entry(settings, &kubeconfig, &file)?;
    let cluster = kubeconfig
        .clusters
        .iter()
        .find(|named| named.name == entry.cluster)
        .and_then(|named| named.cluster.clone())
        .ok_or_else(|| {
            invalid(format!(
                "contexts[{name}].cluster: no cluster `{}`",
                entry.cluster
            ))
        })?;
    let user = match &entry.user {
        Some(wanted) if !wanted.is_empty() => kubeconfig
            .auth_infos
            .iter()
            .find(|named| named.name == *wanted)
            .and_then(|named| named.auth_info.clone())
            .ok_or_else(|| invalid(format!("contexts[{name}].user: no user `{wanted}`")))?,
        _ => AuthInfo::default(),
    };
    let server = server_url(&cluster)
        .map_err(|err| invalid(format!("clusters[{}].server: {err}", entry.cluster)))?;
    let user_name = entry.user.unwrap_or_default();
    let user =
        load_token_file(user).map_err(|err| invalid(format!("users[{user_name}]: {err}")))?;
    Ok(Context {
        name,
        cluster: entry.cluster,
        namespace: settings
            .namespace
            .clone()
            .or(entry.namespace)
            .filter(|namespace| !namespace.is_empty())
            .unwrap_or_else(|| "default".into()),
        server,
        from: ContextOrigin::File {
            cluster: Box::new(cluster),
            user: Box::new(user),
            entry: UserEntry {
                name: user_name,
                files: kubeconfig_files(settings),
            },
        },
    })
}

/// Returns the requested context entry, or else the current one.
fn context_entry(
    settings: &KubeSettings,
    kubeconfig: &Kubeconfig,
    file: &str,
) -> Result<(String, kube::config::Context), ConnectError> {
    let name = settings
        .context
        .clone()
        .or_else(|| kubeconfig.current_context.clone())
        .unwrap_or_default();
    let entry = kubeconfig.contexts.iter().find(|entry| entry.name == name);
    match entry.and_then(|entry| entry.context.clone()) {
        Some(entry) => Ok((name, entry)),
        None => Err(no_context(kubeconfig, name, file)),
    }
}

fn no_context(kubeconfig: &Kubeconfig, wanted: String, file: &str) -> ConnectError {
    let known = kubeconfig
        .contexts
        .iter()
        .map(|entry| entry.name.as_str())
        .collect::<Vec<_>>()
        .join(", ");
    ConnectError::NoContext {
        file: file.to_owned(),
        wanted,
        known,
    }
}

/// Validates and returns the server URL.
fn server_url(cluster: &Cluster) -> Result<String, EntryError> {
    let given = cluster.server.clone().unwrap_or_default();
    let address: http::Uri = given.parse().map_err(|source| EntryError::InvalidUrl {
        url: given.clone(),
        source,
    })?;
    match address.scheme_str() {
        Some("https" | "http") if address.host().is_some() => {
            Ok(given.trim_end_matches('/').to_owned())
        }
        _ => Err(EntryError::NotHttp(given)),
    }
}

/// Loads the token from `tokenFile` and trims the trailing newline, which is not allowed in a
/// header. As in kubectl, `token` is used only if the file is unreadable or empty.
fn load_token_file(mut user: AuthInfo) -> Result<AuthInfo, EntryError> {
    let Some(path) = user.token_file.take() else {
        return Ok(user);
    };
    match text_file::read(path.as_ref()) {
        Ok(text) if text.trim().is_empty() => {}
        Ok(text) => user.token = Some(text.trim().to_owned().into()),
        Err(source) if user.token.is_none() => return Err(EntryError::TokenFile { path, source }),
        Err(err) => tracing::warn!(path, %err, "tokenFile cannot be read; using token"),
    }
    Ok(user)
}

fn in_cluster(settings: &KubeSettings) -> Result<Context, ConnectError> {
    let config = kube::Config::incluster().map_err(|_| ConnectError::NoKubeconfig)?;
    let server = config.cluster_url.to_string();
    Ok(Context {
        name: "in-cluster".into(),
        cluster: "in-cluster".into(),
        namespace: settings
            .namespace
            .clone()
            .unwrap_or(config.default_namespace),
        server: server.trim_end_matches('/').to_owned(),
        from: ContextOrigin::Pod,
    })
}

/// Returns the address of the selected context's API server.
pub(crate) fn server_of(settings: &KubeSettings) -> Result<String, ConnectError> {
    context(settings).map(|context| context.server)
}
