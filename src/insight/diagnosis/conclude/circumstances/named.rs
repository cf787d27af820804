//! What an error names: the mounts at a path, the settings behind an address, the volume, the network
//! attachment, and the policies on the way out.

use crate::{
    domain::{Backend, Claim, Container, Kind, Labels, NetworkPolicy, Peer, Pod, join_truncated},
    insight::diagnosis::{
        Evidence, Origin,
        engine::{context::Context, signal::field},
        logs::error_text::{Errno, ErrorText, has_word},
        lookup::{
            attachments, mounts,
            settings::{Setting, Settings},
        },
        rules::network::network_policy,
    },
};

/// Maximum number of facts of one sort.
const MAX_FACTS: usize = 3;
/// Maximum number of names in one fact.
const MAX_NAMES: usize = 6;
/// Parts of the names of variables that hold an address.
const ADDRESS_WORDS: [&str; 7] = ["HOST", "URL", "URI", "DSN", "ADDR", "ENDPOINT", "SERVER"];

pub(super) fn of_pod(cx: &Context<'_>, pod: &Pod, quoted: &Evidence) -> Vec<Evidence> {
    let error = ErrorText::new(&quoted.quote, "");
    let container = quoted
        .log
        .as_ref()
        .and_then(|log| pod.spec.container(&log.container));
    let mut facts = Vec::new();
    if let Some(container) = container {
        let settings = Settings::of(cx, pod, container);
        facts.extend(paths(pod, container, &error));
        facts.extend(addresses(&settings, &error));
        if error.errno == Some(Errno::Unreachable) || !error.endpoints().is_empty() {
            let policies = network_policy::isolating(cx, pod, false);
            facts.extend(policies.iter().take(MAX_FACTS).map(|policy| egress(policy)));
        }
    }
    if quoted.from == Origin::Event {
        let claims = pod
            .claims()
            .filter_map(|key| cx.inventory().claims.get(&key));
        let named = claims.filter(|claim| {
            [&claim.volume, claim.meta.name()]
                .iter()
                .any(|name| has_word(&error.text, name))
        });
        facts.extend(named.take(MAX_FACTS).flat_map(|claim| storage(cx, claim)));
        if error.has(&["network", "cni"]) {
            facts.extend(attachments::of(pod).iter().filter_map(|object| {
                let config = attachments::config(cx.inventory(), object)?;
                Some(field(object, "spec.config", config.to_string()))
            }));
        }
    }
    facts
}

/// Quotes the mount that a path lies on, or else what is mounted instead.
fn paths(pod: &Pod, container: &Container, error: &ErrorText) -> Vec<Evidence> {
    let fact = |path: &str| {
        if let Some(mounted) = mounts::at(pod, container, path) {
            return mounted.evidence();
        }
        let own = mounts::all(pod, container)
            .filter(|mounted| !mounted.mount.path.starts_with("/var/run/secrets/"));
        let own: Vec<String> = own.map(|mounted| mounted.evidence().quote).collect();
        let others = if own.is_empty() {
            "the container mounts no volume".into()
        } else {
            format!("the container mounts {}", join_truncated(&own, MAX_NAMES))
        };
        let place = format!("spec.containers[{}].volumeMounts", container.name);
        field(
            &pod.reference(),
            &place,
            format!("{path} is in the image; {others}"),
        )
    };
    error
        .operands()
        .into_iter()
        .take(MAX_FACTS)
        .map(fact)
        .collect()
}

/// Quotes the settings that have the host of an error. If none does, those whose value is not known.
fn addresses(settings: &Settings<'_>, error: &ErrorText) -> Vec<Evidence> {
    let named = error.endpoints();
    if named.is_empty() && error.errno != Some(Errno::Unreachable) {
        return Vec::new();
    }
    let declared = settings.endpoints().into_iter();
    let same = declared.filter(|(at, _)| named.iter().any(|named| named.host == at.host));
    let mut found: Vec<&Setting> = same.map(|(_, setting)| setting).collect();
    if found.is_empty() {
        let is_address = |name: &str| ADDRESS_WORDS.iter().any(|word| name.contains(word));
        let unread = settings.iter().filter(|setting| setting.text.is_none());
        found.extend(unread.filter(|setting| setting.variable().is_some_and(is_address)));
    }
    found
        .into_iter()
        .take(MAX_FACTS)
        .map(Setting::evidence)
        .collect()
}

fn egress(policy: &NetworkPolicy) -> Evidence {
    let rules = policy.rules_for(false).count();
    let peers = policy.rules_for(false).flat_map(|rule| &rule.peers);
    let blocks: Vec<String> = peers.filter_map(Peer::block).collect();
    let text = match (rules, blocks.is_empty()) {
        (0, _) => "applies to the pod, and has no rule".to_owned(),
        (_, true) => "applies to the pod, and has no ipBlock".to_owned(),
        (_, false) => format!(
            "applies to the pod, with ipBlock {}",
            join_truncated(&blocks, MAX_NAMES)
        ),
    };
    let object = Kind::NetworkPolicy.at(&policy.meta.key);
    field(
        &object,
        "spec.egress",
        format!("{} {text}", object.key.name),
    )
}

/// Describes the PV of a PVC, or else the StorageClass that should provide one.
pub(super) fn storage(cx: &Context<'_>, claim: &Claim) -> Vec<Evidence> {
    let inventory = cx.inventory();
    let pairs = |pairs: &Labels| {
        let plain = pairs
            .iter()
            .filter(|(name, _)| !name.starts_with("storage.kubernetes.io/"));
        Vec::from_iter(plain.map(|(name, value)| format!("{name}={value}")))
    };
    let (object, mut parts, options) = if let Some(pv) = inventory.volumes.find("", &claim.volume) {
        let parts = match &pv.backend {
            Backend::Csi {
                driver,
                handle,
                attributes,
                fs,
            } => {
                let named =
                    [("driver", driver), ("volumeHandle", handle), ("fsType", fs)].into_iter();
                let named = named.filter(|(_, value)| !value.is_empty());
                let named = named.map(|(name, value)| format!("{name} {value}"));
                named.chain(pairs(attributes)).collect()
            }
            Backend::Nfs(server, path) => vec![format!("NFS {server}:{path}")],
            Backend::Local(path) | Backend::HostPath(path) => {
                vec![format!("path {path} on its node")]
            }
            Backend::Other => Vec::new(),
        };
        (pv.reference(), parts, &pv.mount_options)
    } else if let Some(class) = claim
        .class_name()
        .and_then(|name| inventory.classes.find("", name))
    {
        let parts = [format!("provisioner {}", class.provisioner)].into_iter();
        (
            class.reference(),
            parts.chain(pairs(&class.parameters)).collect(),
            &class.mount_options,
        )
    } else {
        return Vec::new();
    };
    parts.extend((!options.is_empty()).then(|| format!("mountOptions {}", options.join(","))));
    Vec::from_iter((!parts.is_empty()).then(|| field(&object, "(settings)", parts.join(", "))))
}
