//! The definition of each private action.

use super::{
    backup, certificate, external_secret, install_plan, keep, rebind, restore, silence,
    step::{Inputs, Ways},
    undo, vm,
};
use crate::{
    domain::ObjectRef,
    inventory::Inventory,
    redbutton::{
        Rules, Tier,
        model::stakes::{IRREVERSIBLE, POD_STATE, Stakes, UNWRITTEN},
    },
};

/// A private action.
#[derive(Debug)]
pub(crate) struct Operation {
    /// Its name in the configuration and in the log.
    pub(in crate::redbutton) name: &'static str,
    /// Its entry in the menu.
    pub label: &'static str,
    /// The tier unless the configuration raises it.
    pub(in crate::redbutton) built_in_tier: Tier,
    /// What its dialog says is at risk, and how it is undone.
    pub(super) stakes: Stakes,
    /// The kinds in whose menu it is.
    kinds: &'static [&'static str],
    /// Plans it for one object.
    pub(super) ways: fn(&Inputs<'_>, &ObjectRef) -> Ways,
}

impl Operation {
    pub(super) const BACK_UP_PVC: &'static Self = &Self {
        name: "claim.backup",
        label: "back up now",
        built_in_tier: Tier::Disrupt,
        stakes: Stakes::deletes_nothing("delete the backup"),
        kinds: &["PersistentVolumeClaim"],
        ways: backup::pvc::ways,
    };

    pub(super) const BACK_UP_GUEST: &'static Self = &Self {
        name: "guest.backup",
        label: "back up now",
        built_in_tier: Tier::Disrupt,
        stakes: Stakes::deletes_nothing(
            "delete the backup; if it is protected, remove the protection first",
        ),
        kinds: &["lxc", "qemu"],
        ways: backup::guest::ways,
    };

    pub(super) const RESTORE: &'static Self = &Self {
        name: "claim.restore",
        label: "restore",
        built_in_tier: Tier::Disrupt,
        stakes: Stakes::deletes_nothing(
            "rebind the volume that it displaces, or delete what it creates",
        ),
        kinds: &[
            "PersistentVolumeClaim",
            "VolumeSnapshot",
            "VolumeSnapshotContent",
            "Backup",
        ],
        ways: restore::ways,
    };

    /// It is in the menu of a selected alert, whatever the kind of the alert's object.
    pub(crate) const SILENCE: &'static Self = &Self {
        name: "alert.silence",
        label: "silence",
        built_in_tier: Tier::Disrupt,
        stakes: Stakes::risks(
            "notifications, while the silence lasts",
            "expire the silence in Alertmanager",
        ),
        kinds: &[],
        ways: silence::ways,
    };

    const UNDO_ROLLOUT: &'static Self = &Self {
        name: "workload.undo",
        label: "undo the rollout",
        built_in_tier: Tier::Disrupt,
        stakes: Stakes::risks(POD_STATE, "undo the rollout again"),
        kinds: &["Deployment", "StatefulSet", "DaemonSet"],
        ways: undo::ways,
    };

    const APPROVE_INSTALL_PLAN: &'static Self = &Self {
        name: "installplan.approve",
        label: "approve the InstallPlan",
        built_in_tier: Tier::Disrupt,
        stakes: Stakes::risks(
            "whatever the operator changes or migrates",
            "not possible: OLM does not downgrade",
        ),
        kinds: &["InstallPlan"],
        ways: install_plan::ways,
    };

    const REFRESH_EXTERNAL_SECRET: &'static Self = &Self {
        name: "externalsecret.refresh",
        label: "refresh from the store",
        built_in_tier: Tier::Disrupt,
        stakes: Stakes::risks(
            "the values that the Secret has now",
            "put the earlier values into the store, and refresh again",
        ),
        kinds: &["ExternalSecret"],
        ways: external_secret::ways,
    };

    const RENEW_CERTIFICATE: &'static Self = &Self {
        name: "certificate.renew",
        label: "renew the certificate",
        built_in_tier: Tier::Disrupt,
        stakes: Stakes::risks("the certificate that the Secret has now", IRREVERSIBLE),
        kinds: &["Certificate"],
        ways: certificate::ways,
    };

    pub(crate) const KEEP_VOLUMES: &'static Self = &Self {
        name: "volume.keep",
        label: "keep all volumes",
        built_in_tier: Tier::Disrupt,
        stakes: Stakes::deletes_nothing("stop keeping volumes, from the menu of a PV"),
        kinds: &["PersistentVolumeClaim", "PersistentVolume"],
        ways: keep::start::ways,
    };

    pub(crate) const UNKEEP_VOLUMES: &'static Self = &Self {
        name: "volume.unkeep",
        label: "stop keeping volumes",
        built_in_tier: Tier::Disrupt,
        stakes: Stakes::risks(
            "the data of PVCs that are deleted later",
            "keep all volumes again",
        ),
        kinds: &["PersistentVolume"],
        ways: keep::stop::ways,
    };

    pub(crate) const FREE_VOLUME: &'static Self = &Self {
        name: "volume.free",
        label: "free the volume",
        built_in_tier: Tier::Catastrophe,
        stakes: Stakes::risks("the data of the volume", IRREVERSIBLE),
        kinds: &["PersistentVolume"],
        ways: keep::free::ways,
    };

    pub(crate) const REBIND_VOLUME: &'static Self = &Self {
        name: "volume.rebind",
        label: "bring the volume back",
        built_in_tier: Tier::Disrupt,
        stakes: Stakes::deletes_nothing("delete the PVC while its volume is kept"),
        kinds: &["PersistentVolume"],
        ways: rebind::ways,
    };

    const CANCEL_MIGRATION: &'static Self = &Self {
        name: "machine.cancel-migration",
        label: "cancel the migration",
        built_in_tier: Tier::Disrupt,
        stakes: Stakes::deletes_nothing("migrate again"),
        kinds: &[
            "VirtualMachine",
            "VirtualMachineInstance",
            "VirtualMachineInstanceMigration",
        ],
        ways: vm::cancel_migration::ways,
    };

    const SNAPSHOT_VM: &'static Self = &Self {
        name: "machine.snapshot",
        label: "snapshot the VM",
        built_in_tier: Tier::Disrupt,
        stakes: Stakes::deletes_nothing("delete the snapshot"),
        kinds: &["VirtualMachine"],
        ways: vm::snapshot::ways,
    };

    const FORCE_STOP: &'static Self = &Self {
        name: "machine.force-stop",
        label: "force a stop",
        built_in_tier: Tier::Destroy,
        stakes: Stakes::risks(UNWRITTEN, "start it again"),
        kinds: &["VirtualMachine"],
        ways: vm::force_stop::ways,
    };

    const RESTORE_VM: &'static Self = &Self {
        name: "machine.restore",
        label: "restore the VM",
        built_in_tier: Tier::Destroy,
        stakes: Stakes::risks(
            "everything since the snapshot",
            "restore a later snapshot, if there is one",
        ),
        kinds: &["VirtualMachine", "VirtualMachineSnapshot"],
        ways: vm::restore::ways,
    };

    pub(in crate::redbutton) const ALL: &'static [&'static Self] = &[
        Self::BACK_UP_PVC,
        Self::BACK_UP_GUEST,
        Self::RESTORE,
        Self::UNDO_ROLLOUT,
        Self::APPROVE_INSTALL_PLAN,
        Self::REFRESH_EXTERNAL_SECRET,
        Self::RENEW_CERTIFICATE,
        Self::SILENCE,
        Self::REBIND_VOLUME,
        Self::FREE_VOLUME,
        Self::KEEP_VOLUMES,
        Self::UNKEEP_VOLUMES,
        Self::CANCEL_MIGRATION,
        Self::SNAPSHOT_VM,
        Self::FORCE_STOP,
        Self::RESTORE_VM,
    ];

    /// The kinds that offer it, for a reader.
    pub(in crate::redbutton) fn kind_names(&self) -> Vec<&'static str> {
        if self.name == Self::SILENCE.name {
            return vec!["a firing alert"];
        }
        self.kinds.to_vec()
    }

    /// The operations that all of these objects offer.
    pub(crate) fn for_objects(objects: &[ObjectRef]) -> impl Iterator<Item = &'static Self> {
        Self::ALL.iter().copied().filter(move |operation| {
            let mut objects = objects.iter();
            objects.all(|object| operation.kinds.contains(&&*object.kind))
        })
    }

    /// Whether the menu of these objects lists it. Other operations stay listed when they are not
    /// possible, and say what is missing.
    pub(crate) fn is_listed(&self, inventory: &Inventory, objects: &[ObjectRef]) -> bool {
        let may_migrate = |object| vm::cancel_migration::may_be_migrating(inventory, object);
        self.name != Self::CANCEL_MIGRATION.name || objects.iter().any(may_migrate)
    }

    /// Its tier under the configured rules.
    pub(crate) fn tier(&self, rules: &Rules) -> Tier {
        rules.tier_of(self.name, self.built_in_tier)
    }
}
