//! Certificates that kubectl takes, and that the TLS library by itself does not.

use std::fs;

use base64::{Engine, engine::general_purpose::STANDARD};
use rcgen::{CertificateParams, DnType, KeyPair, SigningKey};

use super::cluster::{Cluster, assets};
use crate::common::pty::binary;

fn der(tag: u8, content: &[u8]) -> Vec<u8> {
    let length = match u16::try_from(content.len()).unwrap().to_be_bytes() {
        [0, short @ ..128] => vec![short],
        [0, low] => vec![0x81, low],
        [high, low] => vec![0x82, high, low],
    };
    [&[tag], &length[..], content].concat()
}

/// Returns a certificate without a version or extensions, as `openssl x509 -req` used to write it.
fn version_1(user: &str, key: &KeyPair, authority: &KeyPair) -> String {
    let mut params = CertificateParams::default();
    params.distinguished_name.push(DnType::CommonName, user);
    params
        .distinguished_name
        .push(DnType::OrganizationName, "system:masters");
    let modern = params
        .signed_by(
            key,
            &rcgen::Issuer::new(CertificateParams::default(), authority),
        )
        .unwrap();
    let (_, parsed) = x509_parser::parse_x509_certificate(modern.der()).unwrap();
    let ecdsa_with_sha384 = der(0x30, &der(6, &[0x2a, 0x86, 0x48, 0xce, 0x3d, 4, 3, 3]));
    let validity = der(
        0x30,
        &[der(0x17, b"200101000000Z"), der(0x17, b"491231000000Z")].concat(),
    );
    let fields = [
        &der(2, &[1]),
        &ecdsa_with_sha384,
        parsed.issuer().as_raw(),
        &validity,
        parsed.subject().as_raw(),
        parsed.public_key().raw,
    ];
    let signed = der(0x30, &fields.concat());
    let signature = der(3, &[vec![0], authority.sign(&signed).unwrap()].concat());
    let body = STANDARD.encode(der(0x30, &[signed, ecdsa_with_sha384, signature].concat()));
    format!("-----BEGIN CERTIFICATE-----\n{body}\n-----END CERTIFICATE-----\n")
}

#[tokio::test(flavor = "multi_thread")]
async fn a_version_1_client_certificate_and_the_servers_own_as_the_authority_work() {
    let Some(assets) = assets(&[]) else {
        return;
    };
    let cluster = Cluster::start(&assets).await;
    let folder = cluster.folder.path();
    let read = |name| fs::read_to_string(folder.join(name)).unwrap();
    let write = |name, text: &str| fs::write(folder.join(name), text).unwrap();
    let key = KeyPair::generate().unwrap();
    write("user.key", &key.serialize_pem());
    write(
        "user.crt",
        &version_1(
            "old-timer",
            &key,
            &KeyPair::from_pem(&read("sa.key")).unwrap(),
        ),
    );
    write(
        "own.crt",
        read("certs/apiserver.crt")
            .split_inclusive("END CERTIFICATE-----\n")
            .next()
            .unwrap(),
    );
    let given = kube::config::Kubeconfig::from_yaml(&read("kubeconfig")).unwrap();
    let server = given.clusters[0].cluster.clone().unwrap().server.unwrap();
    for (cluster, key, expected) in [
        ("certificate-authority: own.crt", "user.key", "as old-timer"),
        (
            "certificate-authority: own.crt, tls-server-name: other.test",
            "user.key",
            "not valid for",
        ),
        (
            "certificate-authority: clients.crt",
            "user.key",
            "unknown authority",
        ),
        (
            "certificate-authority: own.crt",
            "user.crt",
            "needs a client-key",
        ),
    ] {
        write(
            "old",
            &format!(
                "current-context: c
clusters: [{{name: c, cluster: {{server: '{server}', {cluster}}}}}]
users: [{{name: c, user: {{client-certificate: user.crt, client-key: {key}}}}}]
contexts: [{{name: c, context: {{cluster: c, user: c}}}}]"
            ),
        );
        let mut command = tokio::process::Command::new(binary());
        command
            .arg("doctor")
            .env_clear()
            .env("HOME", folder)
            .env("KUBECONFIG", folder.join("old"));
        let output = format!("{:?}", command.output().await.unwrap());
        assert!(output.contains(expected), "{output}");
    }
}
