//! Pending CertificateSigningRequests of kubelets, and the node that each is for.

use base64::{Engine, prelude::BASE64_STANDARD};
use x509_parser::{certification_request::X509CertificationRequest, pem, prelude::FromDer};

use crate::{
    domain::{Custom, Kind},
    inventory::{Inventory, Table},
};

/// The signer of the certificate with which a kubelet authenticates.
pub(crate) const CLIENT: &str = "kubernetes.io/kube-apiserver-client-kubelet";
/// The signer of the certificate with which a kubelet serves logs and metrics.
pub(crate) const SERVING: &str = "kubernetes.io/kubelet-serving";
const NODE_USER: &str = "system:node:";

/// A request that is neither approved nor denied.
pub(crate) struct PendingRequest<'a> {
    pub object: &'a Custom,
    /// The node name that it asks for; `None` if that cannot be read.
    pub node: Option<String>,
}

/// Returns the pending requests for a signer.
pub(crate) fn pending<'a>(inventory: &'a Inventory, signer: &str) -> Vec<PendingRequest<'a>> {
    let all = inventory.custom(Kind::SigningRequest.as_str());
    // An approved or denied request has a condition.
    all.into_iter()
        .flat_map(Table::iter)
        .filter(|csr| csr.conditions.is_empty() && csr.text("spec.signerName") == Some(signer))
        .map(|csr| PendingRequest {
            object: csr,
            node: node_name(csr),
        })
        .collect()
}

/// A kubelet without a certificate uses a shared account, so only the request itself has its name.
fn node_name(csr: &Custom) -> Option<String> {
    let subject = csr.text("spec.request").and_then(common_name);
    let user = subject.as_deref().or(csr.text("spec.username"))?;
    user.strip_prefix(NODE_USER).map(str::to_owned)
}

fn common_name(request: &str) -> Option<String> {
    let text = BASE64_STANDARD.decode(request).ok()?;
    let (_, block) = pem::parse_x509_pem(&text).ok()?;
    let (_, request) = X509CertificationRequest::from_der(&block.contents).ok()?;
    let subject = &request.certification_request_info.subject;
    let name = subject.iter_common_name().next()?.as_str().ok()?;
    Some(name.to_owned())
}
