//! Stops a VM that virt-api refuses to stop, by setting its run strategy to Halted.
//!
//! That needs `patch` on `virtualmachines` and `virtualmachines/status`.

use serde_json::{Value, json};

use crate::{
    domain::Vm,
    gate::{
        Target,
        exec::kube::request::{KubeCall, MERGE_PATCH, path},
        operation::kubernetes::CommandWords,
    },
    insight::vm_fate::{has_pending_start, stops_by_halting},
    sources::kube::decode_vm,
};

/// The requests that replace the subresource `stop`, if it would be refused: one that must go
/// first, if any, and the change itself. `found` is the target as it was shown.
pub(super) fn calls(target: &Target, found: &Value) -> Option<(Option<KubeCall>, KubeCall)> {
    let vm = Some(decode_vm(found)).filter(stops_by_halting)?;
    let patch = |subresource: &str, body: Value| {
        let path = path(&target.object, subresource).unwrap_or_default();
        KubeCall::patch(path, MERGE_PATCH, body)
    };
    // KubeVirt answers a pending start of a halted VM by setting its run strategy to Always
    let withdrawal = has_pending_start(&vm).then(|| {
        let meta = json!({"uid": target.uid, "resourceVersion": target.version});
        let status = json!({"stateChangeRequests": null});
        patch("status", json!({"metadata": meta, "status": status}))
    });
    // the withdrawal changes the resourceVersion
    let halt = json!({"metadata": {"uid": target.uid}, "spec": {"runStrategy": "Halted"}});
    Some((withdrawal, patch("", halt)))
}

/// The equivalent command.
pub(super) fn command(vm: &Vm, words: &CommandWords<'_>) -> String {
    let patch = format!("{} patch vm {} --type=merge", words.tool, words.place);
    let spec = json!({"spec": {"runStrategy": "Halted"}});
    let halt = format!("{patch} -p '{spec}'");
    if !has_pending_start(vm) {
        return halt;
    }
    let status = json!({"status": {"stateChangeRequests": null}});
    format!("{patch} --subresource=status -p '{status}' && {halt}")
}
