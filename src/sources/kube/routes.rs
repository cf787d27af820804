//! What a client needs to reach a server behind an OpenShift Route.

use std::sync::Arc;

use rustls::pki_types::{CertificateDer, pem::PemObject};
use serde_json::Value;

use super::{
    client::{credentials::ClusterCredentials, http::ReadError},
    reader::{KubeReader, ReaderError},
};

const ROUTE_API: &str = "/apis/route.openshift.io/v1";
/// The ConfigMap with the certificate authority of the default ingress controller.
const INGRESS_CA: &str =
    "/api/v1/namespaces/openshift-config-managed/configmaps/default-ingress-cert";

impl KubeReader {
    /// Returns a Route, or `None` if it does not exist or the server has no Routes.
    pub(in crate::sources) async fn route(
        &self,
        namespace: &str,
        name: &str,
    ) -> Result<Option<Value>, ReaderError> {
        let path = format!("{ROUTE_API}/namespaces/{namespace}/routes/{name}");
        match self.getter.json(&path).await {
            Ok(route) => Ok(Some(route)),
            Err(ReadError::NotFound(_)) => Ok(None),
            // a server authorizes a request before it looks for the kind
            Err(ReadError::Forbidden(denial, _)) => match self.getter.json(ROUTE_API).await {
                Ok(_) => Err(ReaderError::Forbidden(denial)),
                Err(ReadError::NotFound(_)) => Ok(None),
                Err(err) => Err(err.into()),
            },
            Err(err) => Err(err.into()),
        }
    }

    /// Returns the current credentials of the context, once it has logged in.
    pub(in crate::sources) async fn credentials(
        &self,
    ) -> Result<Arc<ClusterCredentials>, ReaderError> {
        Ok(self.getter.login().await?.credentials)
    }

    /// Returns the certificate authorities of the kubeconfig and of the default ingress controller,
    /// as far as they can be read.
    pub(in crate::sources) async fn authorities(&self) -> Vec<CertificateDer<'static>> {
        let ingress = self.getter.json(INGRESS_CA).await.unwrap_or_default();
        let bundle = ingress["data"]["ca-bundle.crt"]
            .as_str()
            .unwrap_or_default();
        let mut all: Vec<_> = CertificateDer::pem_slice_iter(bundle.as_bytes())
            .filter_map(Result::ok)
            .collect();
        if let Ok(credentials) = self.credentials().await {
            all.extend_from_slice(&credentials.authorities);
        }
        all
    }
}
