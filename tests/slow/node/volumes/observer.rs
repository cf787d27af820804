//! An observer watches bytes. Once volumes are kept, every PVC that is deleted through the program
//! comes back with the same checksum, unless a dialog freed its volume.

use std::time::Instant;

use fastrand::Rng;
use serde_json::Value;

use super::{
    sequence::{self, Aftermath, Loss, Prompt, Step},
    stage::{Stage, Written},
    tenant::Tenant,
    user::User,
};
use crate::{
    common::pty::DELETE,
    node::{eventually, with_whole_node},
    support::soak,
};

/// A step whose PVC has been deleted.
struct Lost<'a> {
    step: Step,
    tenant: Tenant<'a>,
    original: Written,
    /// What was written to the new volume that took its name.
    replacement: Option<Written>,
}

/// It has the node to itself, because all volumes are kept.
#[test]
fn every_deleted_pvc_comes_back_with_the_same_bytes() {
    with_whole_node(|node| {
        let steps = sequence::random(&mut Rng::with_seed(soak::seed(28426)));
        let stage = &Stage::new(node);
        assert_volumes_are_really_deleted(stage);
        User(stage).shell(&["volumes", "keep"]);

        let started = Instant::now();
        let mut all = Vec::new();
        for (number, step) in steps.into_iter().enumerate() {
            println!("{:4.0?} {number:02}: {step:?}", started.elapsed());
            // Its volume is bound after the choice to keep volumes, so only the gate can keep it.
            let lost = lose(Tenant::new(stage, number, step.loss), step);
            if !step.is_late {
                settle(&lost);
            }
            all.push(lost);
        }
        for lost in all.iter().filter(|lost| lost.step.is_late) {
            println!("{:4.0?} {}", started.elapsed(), lost.tenant.name);
            settle(lost);
        }

        all.retain(|lost| lost.step.aftermath != Aftermath::Free);
        for Lost { tenant, .. } in &all {
            stage.start_reader(&tenant.name, tenant.pvc());
        }
        for lost in &all {
            let tenant = &lost.tenant;
            let step = lost.step;
            let read = stage.read(&tenant.name, tenant.pvc());
            assert_eq!(read, lost.original.checksum, "{step:?}");
            if let Some(replacement) = &lost.replacement {
                let policy = &stage.pv(&replacement.pv)["spec"]["persistentVolumeReclaimPolicy"];
                assert!(policy == "Retain" && replacement.is_intact(), "{step:?}");
            }
        }
    });
}

/// Without this, storage that never deletes anything would pass.
fn assert_volumes_are_really_deleted(stage: &Stage<'_>) {
    let control = Tenant::new(stage, 99, Loss::DeletePvc);
    let written = stage.fill(&control.name, control.pvc());
    stage.run(&format!("kubectl delete pvc data -n {}", control.name));
    written.wait_until_deleted();
}

/// Fills the tenant's volume, and has the program delete its PVC.
fn lose(tenant: Tenant<'_>, step: Step) -> Lost<'_> {
    let stage = tenant.stage;
    let name = &*tenant.name;
    let pvc = tenant.pvc();
    let user = User(stage);
    let original = stage.fill(name, pvc);
    match step.loss {
        Loss::DeletePvc => user.console(name, "pvc", pvc, |screen| screen.send(DELETE)),
        Loss::DeleteNamespace => {
            user.console(name, "namespaces.v1", name, |screen| screen.send(DELETE))
        }
        Loss::Scale => user.console(name, "sts", "db", |screen| screen.choose("scale to 0")),
        _ => {}
    }
    for line in tenant.commands(&original.pv) {
        match step.prompt {
            Prompt::Shell => drop(user.shell(&["run", "--", &line])),
            Prompt::Console => user.console(name, "pvc", pvc, |screen| {
                screen.send(&format!(":!{line}\r"))
            }),
        }
    }
    eventually(|| {
        let namespace = stage.get(name, &format!("namespace/{name}"));
        let is_over = stage.get(name, &format!("pvc/{pvc}")).is_null()
            && namespace["status"]["phase"] != "Terminating";
        is_over
            .then_some(())
            .ok_or(format!("{step:?} deleted no PVC"))
    });
    // A volume that is not kept has the phase Released for a moment too.
    eventually(|| match stage.pv(&original.pv) {
        Value::Null => Ok(()),
        pv if pv["status"]["phase"] == "Released"
            && pv["spec"]["persistentVolumeReclaimPolicy"] == "Retain" =>
        {
            Ok(())
        }
        pv => Err(format!("the PV is neither kept nor deleted: {pv}")),
    });
    assert!(original.is_intact(), "{step:?} destroyed {original:?}");
    let replacement = step.is_replaced.then(|| {
        tenant.deploy();
        stage.fill(name, pvc)
    });
    Lost {
        step,
        tenant,
        original,
        replacement,
    }
}

/// Has the program bring the volume back, or free it.
fn settle(
    Lost {
        step,
        tenant,
        original,
        ..
    }: &Lost<'_>,
) {
    let stage = tenant.stage;
    let name = &*tenant.name;
    let pv = &*original.pv;
    let user = User(stage);
    assert!(
        original.is_intact(),
        "{step:?}: {original:?} was destroyed later"
    );
    match step.aftermath {
        Aftermath::Free => {
            let dialog = user.shell(&["volumes", "free", pv]);
            assert!(dialog.contains("lose the data of"), "{dialog}");
            return original.wait_until_deleted();
        }
        Aftermath::Rebind(Prompt::Shell) => {
            user.shell(&["volumes", "rebind", &format!("{name}/{}", tenant.pvc())]);
        }
        Aftermath::Rebind(Prompt::Console) => user.console(name, "pv", pv, |screen| {
            screen.choose("bring the volume back")
        }),
    }
    // The rebind has followed the change to its end, so there is nothing to wait for.
    let pvc = stage.get(name, &format!("pvc/{}", tenant.pvc()));
    let is_back = pvc["spec"]["volumeName"] == pv && pvc["status"]["phase"] == "Bound";
    assert!(
        is_back,
        "{step:?}: {pvc:#}\n{:#?}",
        stage.node.journal("outcome").last()
    );
    tenant.deploy();
}
