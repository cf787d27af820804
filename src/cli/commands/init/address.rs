//! Asks for the address of a server, and whether to trust its certificate. No credential is sent.

use std::path::Path;

use url::Url;

use super::{
    InitError, Setup,
    entry::{ConfigEntry, TRUST_KEYS},
    secret::path_to_store,
};
use crate::{
    config::expand,
    inventory::Backend,
    output::wait_line::WaitLine,
    sources::{
        first_contact::{ContactError, first_contact},
        tls::RejectedCertificate,
    },
};

/// The port of the Proxmox VE API.
const PROXMOX_PORT: u16 = 8006;

/// Asks until a server responds at the address and its certificate is trusted. Sets both in `entry`.
pub(super) async fn ask(
    setup: &mut Setup,
    entry: &mut ConfigEntry,
    found: Option<&str>,
) -> Result<(), InitError> {
    let mut proposal = entry.text("url").or(found).map(str::to_owned);
    loop {
        let question = format!("Address of {}", title(&entry.backend));
        let typed = setup.prompter.line(&question, proposal.as_deref())?;
        let url = match complete(&typed, &entry.backend) {
            Ok(url) => url,
            Err(reason) => {
                setup.reject(reason);
                continue;
            }
        };
        if entry.text("url").map(|old| old.trim_end_matches('/')) != Some(url.as_str()) {
            entry.remove(&TRUST_KEYS);
            entry.set("url", &url);
        }
        match contact(setup, entry, url).await? {
            Contact::Made => return Ok(()),
            Contact::Failed { propose } => proposal = Some(propose),
        }
    }
}

/// Returns the name of a server's program.
pub(super) const fn title(backend: &Backend) -> &'static str {
    match backend {
        Backend::Kubernetes => "Kubernetes",
        Backend::Argo(_) => "Argo CD",
        Backend::Proxmox(_) => "Proxmox VE",
        Backend::Monitoring(server) => server.name(),
    }
}

/// Turns a host name, or an address from a browser, into the address to store.
fn complete(typed: &str, backend: &Backend) -> Result<String, &'static str> {
    const EXPECTED: &str = "expected a host name, or an address such as https://host.example.com";
    let has_scheme = typed.contains("://");
    let text = if has_scheme {
        typed.to_owned()
    } else {
        format!("https://{typed}")
    };
    let mut url = Url::parse(&text).map_err(|_| EXPECTED)?;
    if !matches!(url.scheme(), "http" | "https") {
        return Err(EXPECTED);
    }
    if !url.username().is_empty() || url.password().is_some() {
        return Err("an address must not contain a user name or password; the login is asked next");
    }
    let has_port = url.port().is_some() || typed.contains(":443");
    if matches!(backend, Backend::Proxmox(_)) && !has_scheme && !has_port {
        url.set_port(Some(PROXMOX_PORT)).map_err(|()| EXPECTED)?;
    }
    url.set_query(None);
    url.set_fragment(None);
    let text = url.as_str().trim_end_matches('/');
    Ok(text.trim_end_matches("/api2/json").to_owned())
}

enum Contact {
    Made,
    /// The reason was printed. Holds the default for the next answer.
    Failed {
        propose: String,
    },
}

async fn contact(
    setup: &mut Setup,
    entry: &mut ConfigEntry,
    url: String,
) -> Result<Contact, InitError> {
    // these need no login, so that the request does not count as a failed one
    let request = match entry.backend {
        Backend::Argo(_) => format!("{url}/api/version"),
        _ => format!("{url}/"),
    };
    loop {
        let ca_file = entry.text("ca-file").map(|file| expand(Path::new(file)));
        let timeout = setup.ctx.timeout();
        let sending = first_contact(
            &request,
            ca_file.as_deref(),
            entry.text("fingerprint"),
            timeout,
        );
        let result = WaitLine::new(true)
            .during(title(&entry.backend), sending)
            .await;
        match result {
            Ok(None) => return Ok(Contact::Made),
            Ok(Some(target)) => return Ok(redirected(setup, &entry.backend, url, &target)),
            Err(ContactError::Untrusted(certificate)) => {
                if !ask_trust(setup, entry, &certificate)? {
                    return Ok(Contact::Failed { propose: url });
                }
            }
            Err(ContactError::Tls(err)) if ca_file.is_some() => {
                setup.reject(&err.to_string());
                entry.remove(&TRUST_KEYS);
            }
            Err(err) => {
                setup.reject(&format!("{url}: {err}"));
                return Ok(Contact::Failed { propose: url });
            }
        }
    }
}

/// Judges a redirect to another scheme, host or port.
fn redirected(setup: &mut Setup, backend: &Backend, url: String, target: &Url) -> Contact {
    let is_upgrade =
        Url::parse(&url).is_ok_and(|own| own.scheme() == "http" && own.host() == target.host());
    // It may be a login page that a token passes. The other clients would follow it with a password.
    if matches!(backend, Backend::Monitoring(_)) && !is_upgrade {
        return Contact::Made;
    }
    let origin = target.origin().ascii_serialization();
    setup.reject(&format!(
        "{url} redirects to {origin}; expected the address of the server itself"
    ));
    let path = url.splitn(4, '/').nth(3).unwrap_or_default();
    let upgraded = format!("{origin}/{path}").trim_end_matches('/').to_owned();
    Contact::Failed {
        propose: if is_upgrade { upgraded } else { url },
    }
}

/// Shows a certificate. Returns whether `entry` now has something new to trust.
fn ask_trust(
    setup: &mut Setup,
    entry: &mut ConfigEntry,
    certificate: &RejectedCertificate,
) -> Result<bool, InitError> {
    let finding = format!(
        "the certificate {}. Its SHA-256 fingerprint is",
        certificate.problem
    );
    let compare = match entry.backend {
        Backend::Proxmox(_) => "compare it with `pvenode cert info` on the host",
        _ => {
            "compare it with `openssl x509 -noout -fingerprint -sha256` of the server's certificate"
        }
    };
    let advice = format!(
        "{compare}\nyes trusts it until it is renewed; ca-file trusts its authority instead"
    );
    let fingerprint = std::slice::from_ref(&certificate.fingerprint);
    setup.checklist.warn_about(&finding, fingerprint, &advice);
    let (key, value) = match setup
        .prompter
        .choose("Trust this certificate?", &["no", "yes", "ca-file"])?
    {
        "yes" => ("fingerprint", certificate.fingerprint.clone()),
        "ca-file" => {
            let typed = setup
                .prompter
                .line("PEM file of the certificate authority", None)?;
            ("ca-file", path_to_store(&typed))
        }
        _ => return Ok(false),
    };
    entry.remove(&TRUST_KEYS);
    entry.set(key, value);
    Ok(true)
}
