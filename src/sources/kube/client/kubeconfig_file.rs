//! Reads one kubeconfig file. As in kubectl, an empty string is unset, a path is relative to the
//! file, and an incomplete context matters only if it is used.

use std::path::Path;

use kube::config::{AuthInfo, Cluster, Kubeconfig, KubeconfigError};
use secrecy::ExposeSecret;
use serde_json::Value;

use crate::{text_file, yaml};

pub(super) fn read(path: &Path) -> Result<Kubeconfig, KubeconfigError> {
    let text =
        text_file::read(path).map_err(|err| KubeconfigError::ReadConfig(err, path.into()))?;
    let mut config =
        Kubeconfig::from_yaml(&text).or_else(|err| with_completed_contexts(&text).ok_or(err))?;
    let folder = path.parent().unwrap_or(path);
    unset_empty([
        &mut config.current_context,
        &mut config.kind,
        &mut config.api_version,
    ]);
    for cluster in config
        .clusters
        .iter_mut()
        .flat_map(|named| &mut named.cluster)
    {
        normalize_cluster(cluster, folder);
    }
    for user in config
        .auth_infos
        .iter_mut()
        .flat_map(|named| &mut named.auth_info)
    {
        normalize_user(user, folder);
    }
    Ok(config)
}

fn with_completed_contexts(text: &str) -> Option<Kubeconfig> {
    let mut config: Value = yaml::value(text).ok()?;
    for named in config.get_mut("contexts")?.as_array_mut()? {
        if let Some(context @ Value::Object(_)) = named.get_mut("context")
            && context["cluster"].is_null()
        {
            context["cluster"] = "".into();
        }
    }
    serde_json::from_value(config).ok()
}

fn normalize_cluster(cluster: &mut Cluster, folder: &Path) {
    unset_empty([
        &mut cluster.server,
        &mut cluster.certificate_authority_data,
        &mut cluster.tls_server_name,
    ]);
    resolve(&mut cluster.certificate_authority, folder);
    let has_tls = cluster.certificate_authority.is_some()
        || cluster.certificate_authority_data.is_some()
        || cluster.insecure_skip_tls_verify == Some(true);
    if let Some(server) = &mut cluster.server
        && has_tls
        && !server.contains("://")
    {
        server.insert_str(0, "https://");
    }
}

fn normalize_user(user: &mut AuthInfo, folder: &Path) {
    unset_empty([
        &mut user.username,
        &mut user.client_certificate_data,
        &mut user.impersonate,
    ]);
    for secret in [
        &mut user.token,
        &mut user.password,
        &mut user.client_key_data,
    ] {
        secret.take_if(|secret| secret.expose_secret().is_empty());
    }
    for path in [
        &mut user.client_certificate,
        &mut user.client_key,
        &mut user.token_file,
    ] {
        resolve(path, folder);
    }
    // A bare name is looked up in PATH.
    if let Some(exec) = &mut user.exec
        && exec.command.iter().any(|command| command.contains('/'))
    {
        resolve(&mut exec.command, folder);
    }
}

fn unset_empty<const N: usize>(fields: [&mut Option<String>; N]) {
    for field in fields {
        field.take_if(|text| text.is_empty());
    }
}

fn resolve(path: &mut Option<String>, folder: &Path) {
    let given = path.take().filter(|path| !path.is_empty());
    *path = given.map(|path| folder.join(path).display().to_string());
}
