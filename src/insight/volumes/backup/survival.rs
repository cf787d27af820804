//! Decides whether a CSI snapshot outlives its volume, from `assets/snapshot-drivers.toml`.

use std::sync::LazyLock;

use serde::Deserialize;

use crate::{
    domain::{Backend, Claim, Custom, Labels, json::text},
    inventory::Inventory,
    text::glob_matches,
};

static KNOWN: LazyLock<Known> = LazyLock::new(|| {
    toml::from_str(include_str!("../../../../assets/snapshot-drivers.toml")).unwrap_or_default()
});

#[derive(Default, Deserialize)]
struct Known {
    snapshot: Vec<Entry>,
}

/// The file explains the fields.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Entry {
    drivers: Vec<String>,
    attribute: Option<(String, Vec<String>)>,
    handles: Option<Vec<String>>,
    parameter: Option<(String, Vec<String>)>,
    lost: Option<String>,
}

/// The reason why a snapshot is no proof for deleting its volume, worded to follow its name.
#[derive(Debug, thiserror::Error)]
pub(crate) enum TiedToVolume {
    #[error("does not outlive its volume: {0}")]
    Known(&'static str),
    #[error("may not outlive its volume: that is not known of this snapshot class of {0}")]
    UnknownDriver(String),
    #[error("may not outlive its volume, whose CSI driver is not known")]
    NoDriver,
}

fn matches_any(patterns: &[String], text: &str) -> bool {
    patterns.iter().any(|pattern| glob_matches(pattern, text))
}

impl Entry {
    fn is_for_driver(&self, driver: &str, attributes: &Labels) -> bool {
        let attribute = self.attribute.as_ref();
        attribute
            .and_then(|(name, patterns)| Some(matches_any(patterns, attributes.get(name)?)))
            .unwrap_or_else(|| matches_any(&self.drivers, driver))
    }

    fn is_for_snapshot(&self, handle: Option<&str>, class: Option<&Custom>) -> bool {
        match (&self.handles, handle, self.parameter.as_ref().zip(class)) {
            (None, ..) => true,
            (Some(patterns), Some(handle), _) => matches_any(patterns, handle),
            (_, None, Some(((name, patterns), class))) => {
                matches_any(patterns, text(&class.body["parameters"][name]))
            }
            (_, None, None) => false,
        }
    }
}

/// Checks that a snapshot of a PVC with this handle, or else of this class, outlives the volume.
pub(crate) fn outlives_volume(
    inventory: &Inventory,
    pvc: &Claim,
    handle: Option<&str>,
    class: Option<&Custom>,
) -> Result<(), TiedToVolume> {
    let pv = inventory.volumes.find("", &pvc.volume);
    let Some(Backend::Csi {
        driver, attributes, ..
    }) = pv.map(|pv| &pv.backend)
    else {
        return Err(TiedToVolume::NoDriver);
    };
    let mut entries = KNOWN.snapshot.iter();
    let entry = entries
        .find(|entry| {
            entry.is_for_driver(driver, attributes) && entry.is_for_snapshot(handle, class)
        })
        .ok_or_else(|| TiedToVolume::UnknownDriver(driver.to_string()))?;
    match &entry.lost {
        Some(reason) => Err(TiedToVolume::Known(reason)),
        None => Ok(()),
    }
}
