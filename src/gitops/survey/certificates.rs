//! Finds the public certificates of Sealed Secrets in a checkout.

use std::{collections::BTreeSet, fs};

use crate::{
    domain::{Documents, repo_path::split},
    gitops::{Checkout, repository::version::FileKind},
};

const EXTENSIONS: [&str; 5] = [".pem", ".crt", ".cert", ".cer", ".pub"];

/// Returns their paths from the top. One at the top counts even if Git ignores it, as `*.pem` often is.
pub(super) fn for_sealing(top: &Checkout, files: &Documents) -> BTreeSet<String> {
    let entries = fs::read_dir(top.root()).into_iter().flatten().flatten();
    let at_top = entries.filter_map(|entry| entry.file_name().into_string().ok());
    let listed = files
        .keys()
        .filter(|path| is_named_for_sealing(path))
        .cloned();
    at_top
        .filter(|name| is_named_for_sealing(name))
        .chain(listed)
        .filter(|path| is_certificate(top, path))
        .collect()
}

/// Nothing in such a certificate tells it from that of a server, so the name has to.
fn is_named_for_sealing(path: &str) -> bool {
    if !EXTENSIONS.iter().any(|end| path.ends_with(end)) {
        return false;
    }
    let path = path.to_lowercase();
    let (directory, name) = split(&path);
    let has_word = |text: &str| {
        text.contains("sealed") || text.contains("sealing") || text.contains("kubeseal")
    };
    has_word(name)
        || name == "pub-cert.pem"
        || has_word(directory) && (name.contains("pub") || name == "cert.pem")
}

fn is_certificate(top: &Checkout, path: &str) -> bool {
    top.kind(path) == Some(FileKind::File)
        && top.contents(path).is_ok_and(|bytes| {
            let text = String::from_utf8_lossy(&bytes);
            text.contains("-----BEGIN CERTIFICATE-----") && !text.contains("PRIVATE KEY")
        })
}
