//! Shortens the name of an object by leaving out what says least about it.

use super::{clean, fit, fit_middle, width};

/// The characters of generated suffixes and pod template hashes.
const GENERATED: &str = "bcdfghjklmnpqrstvwxz2456789";
/// Length of the random suffix of a pod.
const SUFFIX: usize = 5;
/// Number of generated characters that always stay, to tell replicas apart.
const MIN_SUFFIX: usize = 2;
/// Below this width, no part of a name can be read once it is cut in several places.
const MIN_CELLS: usize = 12;

/// Whether a text has only characters that Kubernetes uses for the generated parts of a name.
pub(crate) fn is_generated(text: &str) -> bool {
    text.chars().all(|letter| GENERATED.contains(letter))
}

/// Truncates a name, or a path such as `pod/media/plex-0`, to `cells` cells. It loses its hash
/// first, then its namespace, then its domain, and the middle of the name itself last.
pub(crate) fn fit_name(name: &str, cells: usize) -> String {
    let name = clean(name);
    // a list keeps its first names whole
    if width(&name) <= cells || name.contains(", ") {
        return fit(&name, cells);
    }
    if cells < MIN_CELLS {
        return fit_last(&name, cells);
    }
    let Some((path, last)) = name.rsplit_once('/') else {
        return fit_last(&name, cells);
    };
    let wanted = stem(last).map_or(width(last), |stem| width(stem) + width("-…") + SUFFIX);
    let kind = path.split('/').next().unwrap_or(path);
    let least = (width(kind) + width("/…")).min(cells / 3);
    let path = fit(path, cells.saturating_sub(wanted + 1).max(least));
    format!("{path}/{}", fit_last(last, cells - width(&path) - 1))
}

/// Truncates the last part of a path.
fn fit_last(name: &str, cells: usize) -> String {
    if width(name) <= cells {
        return name.to_owned();
    }
    if cells >= MIN_CELLS
        && let Some(stem) = stem(name)
    {
        let left = cells.saturating_sub(width(stem) + width("-…"));
        let (head, suffix) = name.split_at(name.len() - left.clamp(MIN_SUFFIX, SUFFIX));
        let room = cells - suffix.len();
        return if width(stem) < room {
            fit(head, room) + suffix
        } else {
            format!("{}…{suffix}", fit_middle(stem, room - 1))
        };
    }
    let is_domain = |domain: &str| {
        let top_level = domain.rsplit_once('.').map(|(_, label)| label);
        top_level.is_some_and(|label| label.chars().all(char::is_alphabetic))
    };
    // hosts and their static pods differ before the domain
    match name.split_once('.') {
        Some((host, domain)) if is_domain(domain) && width(host) < cells => fit(name, cells),
        Some((host, domain)) if is_domain(domain) => fit_middle(host, cells),
        _ => fit_middle(name, cells),
    }
}

/// Returns the name of the Deployment or CronJob from which a name was generated.
fn stem(name: &str) -> Option<&str> {
    let owner = match name.rsplit_once('-')? {
        (owner, suffix) if suffix.len() == SUFFIX && is_generated(suffix) => owner,
        _ => name,
    };
    let (stem, hash) = owner.rsplit_once('-')?;
    let is_job_pod = owner != name && hash.bytes().all(|byte| byte.is_ascii_digit());
    (hash.len() > SUFFIX && (is_generated(hash) || is_job_pod)).then_some(stem)
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    #[test]
    fn the_name_outlasts_its_hash_namespace_and_domain() {
        let csi = "truenas-nfs-democratic-csi-controller-6c9f786ddb-pp6qz";
        for (name, cells, expected) in [
            (csi, 45, "truenas-nfs-democratic-csi-controller-6…pp6qz"),
            (csi, 29, "truenas-nfs-dem…controller…qz"),
            ("housekeeping-29310120-x2x9q", 20, "housekeeping-2…x2x9q"),
            (
                "pod/media/tdarr-5659cf9575-h56mg",
                22,
                "pod/media/tdarr-…h56mg",
            ),
            (
                "app/openshift-gitops/uptime-kuma",
                20,
                "app/ope…/uptime-kuma",
            ),
            ("worker-1.lab.example.com", 12, "worker-1.la…"),
            ("wow-ocp-node4", 12, "wow-oc…node4"),
        ] {
            assert_eq!(fit_name(name, cells), expected);
        }
    }

    proptest! {
        #[test]
        fn any_name_fits(name in "([a漢.-]{0,12}/?){1,3}(-5659cf9575)?(-h56mg)?", cells in 0usize..60) {
            prop_assert!(width(&fit_name(&name, cells)) <= cells);
        }
    }
}
