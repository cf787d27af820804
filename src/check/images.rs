//! Asks the registries whether the new images exist. `skopeo` and `oc` know the user's logins and mirrors.

use crate::{
    check::rules::{Changed, CheckKind, ObjectResult, Syncs},
    domain::{Lookup, edit::FieldPath, json::text},
};
use futures::{FutureExt, StreamExt, stream};
use serde_json::Value;
use std::{collections::BTreeMap, io, process::Stdio, time::Duration};
use tokio::{process::Command, time::timeout};

const TIME_LIMIT: Duration = Duration::from_secs(20);
const CONCURRENT_IMAGES: usize = 4;

/// How the programs report the registry's answer that there is no such tag or repository.
const UNKNOWN: [&str; 3] = ["manifest unknown", "name unknown", "not known to registry"];

fn images(manifest: &Value) -> Vec<(FieldPath, &str)> {
    let leaves = FieldPath::leaves(manifest).into_iter().filter(|(path, _)| {
        matches!(
            path.key_names()[..],
            [
                ..,
                "containers" | "initContainers" | "containerDisk",
                "image"
            ]
        )
    });
    leaves
        .map(|(path, image)| (path, text(image)))
        .filter(|(_, image)| image.starts_with(char::is_alphanumeric))
        .collect()
}

pub(super) async fn examine(syncs: &Syncs) -> Vec<ObjectResult> {
    let mut new = BTreeMap::new();
    for change in syncs.changed() {
        let known = images(change.before);
        for (path, image) in images(change.after)
            .into_iter()
            .filter(|(_, image)| known.iter().all(|(_, old)| old != image))
        {
            new.entry(image).or_insert((change, path));
        }
    }
    let checks: Vec<_> = new
        .into_iter()
        .map(|(image, (changed, path))| judge(changed, path, image).boxed())
        .collect();
    stream::iter(checks)
        .buffered(CONCURRENT_IMAGES)
        .collect::<Vec<_>>()
        .boxed()
        .await
        .into_iter()
        .flatten()
        .collect()
}

async fn judge(change: Changed<'_>, path: FieldPath, image: &str) -> Option<ObjectResult> {
    match look_up(image).await {
        Lookup::Found(()) => None,
        Lookup::Absent => Some(
            change
                .refused(
                    CheckKind::Image,
                    format!("the registry has no image {image}"),
                )
                .at(path),
        ),
        Lookup::NotRead(reason) => {
            Some(change.not_checked(CheckKind::Image, format!("{image}: {reason}")))
        }
    }
}

async fn look_up(image: &str) -> Lookup<()> {
    // Container runtimes also take a registry on this machine without TLS.
    let is_local = image.starts_with("localhost:") || image.starts_with("127.0.0.1:");
    // skopeo takes a tag or a digest, but not both.
    let reference = match image.split_once('@') {
        Some((name, digest)) => format!(
            "{}@{digest}",
            name.rsplit_once(':')
                .filter(|(_, tag)| !tag.contains('/'))
                .map_or(name, |(name, _)| name)
        ),
        None => image.into(),
    };
    let programs = [
        (
            "skopeo",
            &["inspect", "--raw"][..],
            "--tls-verify=false",
            format!("docker://{reference}"),
        ),
        (
            "oc",
            &["image", "info", "--show-multiarch"],
            "--insecure",
            reference,
        ),
    ];
    for (program, arguments, insecure, image) in programs {
        let mut command = Command::new(program);
        command
            .args(arguments)
            .args(is_local.then_some(insecure))
            .arg(image)
            .stdin(Stdio::null())
            .kill_on_drop(true);
        let reason = match timeout(TIME_LIMIT, command.output()).await {
            Ok(Err(err)) if err.kind() == io::ErrorKind::NotFound => continue,
            Ok(Ok(output)) if output.status.success() => return Lookup::Found(()),
            Ok(Ok(output)) => String::from_utf8_lossy(&output.stderr)
                .trim()
                .replace('\n', " "),
            Ok(Err(err)) => err.to_string(),
            Err(_) => format!("no answer within {} s", TIME_LIMIT.as_secs()),
        };
        return if UNKNOWN.iter().any(|phrase| reason.contains(phrase)) {
            Lookup::Absent
        } else {
            Lookup::NotRead(crate::text::fit_middle(&reason, 200).into())
        };
    }
    Lookup::NotRead("neither skopeo nor oc is installed".into())
}
