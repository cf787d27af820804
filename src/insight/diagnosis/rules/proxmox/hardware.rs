//! Rules for the ZFS pools, thin pools and disks of a Proxmox VE host.

use crate::{
    domain::{ObjectRef, PveNode, PveState, PveStorage},
    insight::{
        Level,
        diagnosis::{
            confidence,
            engine::{comparison::Comparison, context::Context, findings::Finding, signal::field},
        },
        health::pve_health::{Component, HostFault, components, unread_components},
    },
};

/// Examines all pools and disks of a host. Returns whether one has a fault.
pub(super) fn examine(cx: &mut Context<'_>, state: &PveState, node: &PveNode) -> bool {
    let host = super::host::named(&node.host, &node.name);
    for (what, reason) in unread_components(node) {
        cx.unknown(format!("the {what} were not checked"), reason.as_str());
    }
    let all = components(state, &node.name, cx.input.profile);
    for component in &all {
        check(cx, component);
    }
    for fault in HostFault::HARDWARE {
        let faulty = all
            .iter()
            .filter(|component| component.fault == fault && component.is_faulty());
        report(cx, &host, &faulty.collect::<Vec<_>>());
    }
    all.iter().any(Component::is_faulty)
}

/// Checks the pool that a storage is in, and returns it if it has a fault.
pub(super) fn faulty_pool_of(
    cx: &mut Context<'_>,
    state: &PveState,
    storage: &PveStorage,
) -> Option<Component> {
    if !matches!(&*storage.kind, "zfspool" | "lvmthin") {
        return None;
    }
    let mut all = components(state, &storage.node, cx.input.profile).into_iter();
    let Some(pool) = all.find(|pool| storage.pool.as_ref() == Some(&pool.name)) else {
        let title = format!("the pool of storage {} was not checked", storage.name);
        cx.unknown(title, "it is not among the pools that were read");
        return None;
    };
    check(cx, &pool);
    (pool.is_faulty() && !pool.shows_in_storage).then_some(pool)
}

fn check(cx: &mut Context<'_>, component: &Component) {
    let title = component.title();
    let state = component.state.as_str();
    let (good, bad) = match component.fault {
        HostFault::ThinPool => ("has space", "is nearly full"),
        HostFault::Disk => ("passes its SMART test", "fails its SMART test"),
        _ => ("is healthy", "is not healthy"),
    };
    match component.level {
        None => cx.unknown(format!("{title} was not checked"), state),
        Some(level) => cx.expect(
            level == Level::Ok,
            format!("{title} {good}"),
            format!("{title} {bad}"),
            state,
        ),
    }
}

/// Reports faulty components of one kind as one cause, under the name of the worst.
pub(super) fn report(cx: &mut Context<'_>, host: &ObjectRef, faulty: &[&Component]) {
    let Some(worst) = faulty.iter().max_by_key(|component| component.level) else {
        return;
    };
    let quote = |component: &Component| {
        field(
            host,
            &component.title(),
            format!("{}: {}", component.name, component.state),
        )
    };
    let evidence = faulty.iter().map(|component| quote(component));
    let facts = [
        ("node", &*host.key.name),
        ("component", &worst.name),
        ("state", &worst.state),
    ];
    let values = Comparison::exceeds(&quote(worst), worst.level, Some(Level::Ok));
    let cause = worst.fault.cause();
    let finding = Finding::new(cause, host, confidence::CERTAIN)
        .evidence(evidence)
        .facts(&facts)
        .confirmed_by(values);
    cx.report(finding);
}
