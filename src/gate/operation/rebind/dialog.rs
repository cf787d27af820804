//! The impact and the equivalent command of a rebind.

use serde_json::{Value, json};

use super::{
    Rebind,
    destination::{Destination, Occupant, bound_volume},
    manifest,
    namespace::NamespaceState,
};
use crate::{
    domain::{Kind, Pod, VolumeSource},
    gate::{
        ImpactLevel::{Caution, Plain, Unknown},
        ImpactLine,
        operation::{
            Inputs,
            requests::{create_command, retain_command},
        },
    },
    insight::volumes::{
        keeping::managing_app,
        released::{describe_release, former_pvc, is_displaced, released_volumes, vm_of},
    },
    inventory::Inventory,
    text::{shell_word, shell_words},
};

pub(super) fn impact(inputs: &Inputs<'_>, rebind: &Rebind, is_alone: bool) -> Vec<ImpactLine> {
    let to = &rebind.to;
    let volume = &rebind.volume;
    let pv = rebind.pv();
    let inventory = inputs.inventory;
    let key = &to.pvc;
    let now = Some(inputs.now);
    let headline = |name: &str| {
        let source = format!(
            "{name} ({}, {})",
            volume.capacity.bytes(),
            describe_release(volume, now)
        );
        match &volume.claim {
            _ if rebind.saved.is_some() => {
                format!("PVC {key} is bound to {source}, which may be empty by now")
            }
            Some((former, _)) if former != key => {
                format!("PVC {key} gets the data of PVC {former} from {source}")
            }
            _ if is_displaced(volume) => format!("PVC {key} swaps back to {source}"),
            _ => format!("PVC {key} gets its data back from {source}"),
        }
    };
    let level = if rebind.saved.is_some() || rebind.is_to_former_pvc() && is_displaced(volume) {
        Caution
    } else {
        Plain
    };
    // the title names the first PV
    let brief = headline(if is_alone {
        "this volume"
    } else {
        "its volume"
    });
    let mut lines = vec![ImpactLine::new(level, headline(&format!("PV {pv}"))).with_brief(brief)];
    let mut add = |level, text: String| lines.push(ImpactLine::new(level, text));
    if rebind.saved.is_some() {
        add(
            Caution,
            "the PV was deleted, and is created again from the journal".into(),
        );
        add(Unknown, "whether the storage still has its data: the PV may have lost Retain before it went. Check the files afterwards".into());
    }
    if rebind.lets_pv_go() {
        let text = "the PV is being deleted, which cannot be cancelled: it is let go and created again. Its data stays";
        add(Caution, text.into());
    }
    if let Some(holder) = &rebind.holder {
        add(
            Caution,
            format!(
                "it deletes PVC {}, which has the volume now",
                holder.pvc.meta.key
            ),
        );
        for pod in &holder.pods {
            add(Caution, format!("it deletes its pod {}", pod.meta.name()));
        }
    }
    let class = to.present.as_ref().and_then(|pvc| pvc.class_name());
    if let Some(class) = class.filter(|class| **class != volume.class) {
        add(
            Caution,
            format!(
                "the PVC names StorageClass {class}, but the data stays in \"{}\"",
                volume.class
            ),
        );
    }
    let is_awaited = to.present.is_some() || inventory.pods_of_claim(key).next().is_some();
    if rebind.is_to_former_pvc() && !is_awaited {
        add(
            Plain,
            format!(
                "if the app was renamed, run `redbutton volumes rebind {pv} --to NAMESPACE/PVC` instead"
            ),
        );
    }
    for other in released_volumes(inventory) {
        let name = other.meta.name();
        if *name != *pv && former_pvc(other) == Some(key) {
            let history = describe_release(other, now);
            add(
                Plain,
                format!("PV {name} also had this name ({history}), and stays as it is"),
            );
        }
    }
    lines.splice(1..1, to.impact(inventory, pv));
    lines.push(ImpactLine::detail(format!(
        "by hand: {}",
        by_hand(inputs, rebind)
    )));
    lines
}

impl Destination {
    /// The effect on the namespace, the present PVC and its pods. `pv` is the volume that it gets.
    pub(in crate::gate::operation) fn impact(
        &self,
        inventory: &Inventory,
        pv: &str,
    ) -> Vec<ImpactLine> {
        let mut lines: Vec<ImpactLine> = self.namespace.impact().collect();
        let key = &self.pvc;
        match (&self.replaced, &self.present) {
            (Some(replaced), _) => lines.extend(replacement(inventory, replaced, pv)),
            (None, Some(pvc)) => lines.push(ImpactLine::new(
                Plain,
                match &*pvc.phase {
                    "Bound" => "the PVC and its pods stay".to_owned(),
                    phase => format!("the present PVC is {phase}, and binds to it"),
                },
            )),
            (None, None) => lines.push(ImpactLine::new(Plain, "it creates the PVC")),
        }
        if self.has_data_volume {
            let vm = vm_of(inventory, key).map(|vm| format!(" of VM {}", vm.meta.name()));
            let text = format!(
                "DataVolume {key}{} adopts the new PVC, and imports nothing",
                vm.unwrap_or_default()
            );
            lines.push(ImpactLine::new(Plain, text));
        }
        lines
    }
}

/// The effect on the PVC that has to make room, and on its pods.
fn replacement(inventory: &Inventory, replaced: &Occupant, pv: &str) -> Vec<ImpactLine> {
    let pvc = &replaced.pvc;
    let displaced = if pvc.volume == pv {
        None
    } else {
        bound_volume(inventory, pvc)
    };
    let mut texts = vec![match displaced {
        Some(present) => format!(
            "it deletes the present PVC and creates it again. Its PV {} is kept first: \
             what was written there stays, and is not merged",
            present.meta.name()
        ),
        None if pvc.volume.is_empty() => {
            "it deletes the present PVC, which has no volume, and creates it again".into()
        }
        None => "it lets the present PVC go and creates it again".into(),
    }];
    texts.extend(replaced.pods.iter().map(|pod| restart(pod)));
    if let Some(app) = inventory
        .apps_managing(Kind::Claim.as_str(), &pvc.meta)
        .first()
    {
        let name = app.meta.name();
        if pvc.meta.deleting.is_some() {
            texts.push(format!(
                "Argo CD app {name} does not prune the new PVC, and manages it whenever Git has it"
            ));
        }
        if displaced.is_some_and(|present| managing_app(&present.meta).is_some()) {
            texts.push(format!("if Argo CD app {name} sets the PVC's volumeName, its sync fails until you change that in Git"));
        }
    }
    let mut lines: Vec<ImpactLine> = texts
        .into_iter()
        .map(|text| ImpactLine::new(Caution, text))
        .collect();
    lines[0].first_view.brief = displaced.map(|_| "it replaces the present PVC, whose volume is kept first: what was written there stays, and is not merged".into());
    lines
}

fn restart(pod: &Pod) -> String {
    let name = pod.meta.name();
    let effect = match pod.meta.controller() {
        Some(_) if pod.is_finished() => format!("it deletes pod {name}, which has finished"),
        Some(owner) => format!("it restarts pod {name} of {} {}", owner.kind, owner.name),
        None => format!("it waits for pod {name} to end"),
    };
    let scratch = pod.spec.volumes.iter().filter(|volume| {
        matches!(
            volume.source,
            VolumeSource::Ephemeral { .. } | VolumeSource::EmptyDir { .. }
        )
    });
    let scratch: Vec<&str> = scratch.map(|volume| &*volume.name).collect();
    match scratch.as_slice() {
        [] => effect,
        names => format!(
            "{effect}; its temporary volumes end with it: {}",
            names.join(", ")
        ),
    }
}

/// The command that makes these rebinds, or goes on with them.
pub(super) fn command(all: &[Rebind]) -> String {
    let volumes = all.iter().map(|rebind| rebind.pv().to_owned());
    let pvcs = all
        .iter()
        .flat_map(|rebind| ["--to".into(), rebind.to.pvc.to_string()]);
    format!(
        "redbutton volumes rebind {}",
        shell_words(&Vec::from_iter(volumes.chain(pvcs)))
    )
}

fn by_hand(inputs: &Inputs<'_>, rebind: &Rebind) -> String {
    let tool = inputs.tool();
    let to = &rebind.to;
    let key = &rebind.to.pvc;
    if rebind.lets_pv_go() {
        return "set Retain on the PV, save its manifest, and create it again once it is gone"
            .into();
    }
    let patch = |object: &str, patch: Value| {
        format!(
            "{tool} patch {} -p {}",
            shell_word(object),
            shell_word(&patch.to_string())
        )
    };
    let delete = |occupant: &Occupant| {
        let meta = &occupant.pvc.meta;
        let mut objects = vec![format!("pvc/{}", meta.name())];
        objects.extend(
            occupant
                .pods
                .iter()
                .map(|pod| format!("pod/{}", pod.meta.name())),
        );
        format!(
            "{tool} delete -n {} {}",
            shell_word(meta.namespace()),
            shell_words(&objects)
        )
    };
    let mut commands = Vec::new();
    if matches!(
        to.namespace.state,
        NamespaceState::Missing | NamespaceState::Terminating
    ) {
        commands.push(create_command(tool, &to.namespace.manifest()));
    }
    let occupants = rebind.holder.iter().chain(&to.replaced);
    for pv in occupants.filter_map(|occupant| bound_volume(inputs.inventory, &occupant.pvc)) {
        commands.push(retain_command(tool, pv.meta.name()));
    }
    commands.extend(rebind.holder.iter().map(delete));
    let reserve = match &rebind.saved {
        Some(saved) => create_command(tool, &manifest::reserved_pv(saved, key, None)),
        None => patch(
            &format!("pv/{}", rebind.pv()),
            json!({"spec": manifest::reservation(key, None)}),
        ),
    };
    let (first, last) = if to.has_data_volume {
        let mark = patch(&format!("dv/{}", key.name), manifest::populated(key));
        (
            format!("{mark} --type=merge -n {}", shell_word(&key.namespace)),
            Some(reserve),
        )
    } else {
        (reserve, None)
    };
    commands.push(first);
    commands.extend(to.replaced.iter().map(delete));
    if to.replaces_pvc() || to.present.is_none() {
        commands.push(create_command(
            tool,
            &manifest::new_pvc(rebind, &Value::Null, None),
        ));
    }
    commands.extend(last);
    commands.join(" && ")
}
