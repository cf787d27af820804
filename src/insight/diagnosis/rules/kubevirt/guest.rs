//! The guest of a running VMI: whether it has booted, whether it hangs, and its agent.

use crate::{
    domain::{Conditions, DiskSource, Hang, ObjectRef, Pod, Vmi},
    insight::diagnosis::{
        causes, confidence,
        engine::{
            context::Context,
            findings::{Finding, Mark},
            signal::{Signal, field},
        },
        lookup::guest_logs,
    },
};

/// Seconds that a guest may take to boot and to connect its agent.
const BOOT_GRACE: i64 = 300;
/// A boot that has failed says so within this many last lines.
const LAST_LINES: usize = 12;

/// The title of the check that a guest without an agent passes if it has booted, as far as that shows.
pub(crate) const BOOTED: &str =
    "the guest has written to its serial log, and reports no failed boot";

/// Returns the VM of a VMI, or the VMI if it has none.
fn owner(cx: &Context<'_>, vmi: &Vmi) -> ObjectRef {
    let vm = cx.inventory().vms.get(&vmi.meta.key);
    vm.map_or_else(|| vmi.reference(), |vm| vm.reference())
}

/// Starts a finding about a guest, whose steps name its launcher pod.
fn finding(cx: &Context<'_>, vmi: &Vmi, runbook: &str, level: f64) -> Finding {
    let pod = cx.inventory().guest_pod(vmi);
    let pod = pod.filter(|pod| pod.status_of(guest_logs::SERIAL).is_some());
    let finding = Finding::new(runbook, &owner(cx, vmi), level);
    match pod {
        Some(pod) => finding.fact("launcher", pod.meta.name()),
        None => finding,
    }
}

/// Reports a guest whose kernel has panicked, or whose agent went silent. Returns whether it hangs.
pub(crate) fn examine_hang(cx: &mut Context<'_>, vmi: &Vmi) -> bool {
    let Some((hang, mut evidence)) = guest_logs::hang(cx, vmi) else {
        return false;
    };
    cx.fail(
        format!("the guest of VM {} hangs", vmi.meta.key),
        "QEMU still runs",
    );
    let found = match hang {
        Hang::Panic => finding(cx, vmi, causes::GUEST_PANICKED, confidence::CONFIRMED)
            .fact("reason", guest_logs::panic_reason(&evidence[0].quote)),
        Hang::SilentAgent => finding(cx, vmi, causes::GUEST_HUNG, confidence::STRONG),
    };
    if !vmi.guest_os.is_empty() {
        evidence.push(field(
            &vmi.reference(),
            "status.guestOSInfo",
            &*vmi.guest_os,
        ));
    }
    // A probe of the agent fails too.
    let is_about_agent = |found: &Finding| {
        found.cause == causes::GUEST_AGENT_MISSING && found.object.key == vmi.meta.key
    };
    cx.findings.supersede(Mark::START, is_about_agent);
    cx.report(found.evidence(evidence));
    true
}

/// Checks the agent of a guest, and without one its boot. Returns whether either is a fault.
pub(super) fn examine_agent(cx: &mut Context<'_>, vmi: &Vmi) -> bool {
    let state = match vmi.conditions.as_slice().condition("AgentConnected") {
        Some(own) => format!("{} {} {}", own.kind, own.status.as_str(), own.message),
        None => "no AgentConnected condition".to_owned(),
    };
    cx.expect(
        vmi.has_agent(),
        "the guest agent is connected",
        "the guest agent is not connected",
        state.trim_end(),
    );
    let since = vmi.running_since.or(vmi.meta.created.time());
    if vmi.has_agent() || !since.is_some_and(|since| cx.is_older_than(since, BOOT_GRACE)) {
        return false;
    }
    let object = vmi.reference();
    let mut evidence = vec![field(&object, "status.conditions", state)];
    let pod = cx.inventory().guest_pod(vmi);
    if let Some(pod) = pod {
        let mut warnings = cx.warnings(&pod.reference(), &pod.meta).into_iter();
        evidence.extend(warnings.find(|item| item.quote.to_lowercase().contains("guest agent")));
    }
    let before = cx.findings.mark();
    let has_answered = !vmi.guest_os.is_empty();
    let has_not_booted = pod.is_some_and(|pod| examine_boot(cx, vmi, pod, has_answered));
    let runbook = if has_answered {
        evidence.push(field(&object, "status.guestOSInfo", &*vmi.guest_os));
        causes::GUEST_AGENT_DISCONNECTED
    } else {
        causes::GUEST_AGENT_MISSING
    };
    cx.report(Finding::new(runbook, &object, confidence::STRONG).evidence(evidence));
    if has_not_booted {
        let is_effect = |found: &Finding| found.cause == causes::GUEST_AGENT_MISSING;
        cx.explain(is_effect, before, confidence::LIKELY);
    }
    true
}

/// Reads in the serial log how far the boot came. Returns whether it has reported a failure.
fn examine_boot(cx: &mut Context<'_>, vmi: &Vmi, pod: &Pod, has_answered: bool) -> bool {
    const UNCHECKED: &str = "the boot was not checked";
    if pod.status_of(guest_logs::SERIAL).is_none() {
        cx.unknown(UNCHECKED, "the VM has no serial log (logSerialConsole)");
        return false;
    }
    cx.request_log(pod, &guest_logs::SERIAL.into());
    let Some(lines) = guest_logs::serial_lines(cx, pod) else {
        cx.unknown(UNCHECKED, "the serial log was not read");
        return false;
    };
    let Some(last) = lines.last() else {
        return !has_answered && never_wrote(cx, vmi, pod);
    };
    let names = finding(cx, vmi, causes::GUEST_BOOT_FAILED, confidence::STRONG);
    let ending = lines.iter().rev().take(LAST_LINES);
    let mut ending = ending.take_while(|line| !line.text.contains("login:"));
    let has_failed = ending.any(|line| {
        let signal = Signal {
            object: names.object.clone(),
            facts: names.facts.clone(),
            ..line.clone()
        };
        cx.match_runbooks(&signal) > 0
    });
    cx.expect(!has_failed, BOOTED, "the boot has failed", &last.text);
    has_failed
}

/// Reports a guest that has given no sign of life.
fn never_wrote(cx: &mut Context<'_>, vmi: &Vmi, pod: &Pod) -> bool {
    cx.fail(
        "the guest has given no sign of a boot",
        "its serial log is empty",
    );
    let log = format!("log of {}", guest_logs::SERIAL);
    let mut found = finding(cx, vmi, causes::GUEST_NOT_BOOTED, confidence::SUPPORTED)
        .evidence([field(&pod.reference(), &log, "empty")]);
    if let Some(DiskSource::Claim(name)) = vmi.spec.disks.first().map(|disk| &disk.source)
        && cx
            .inventory()
            .data_volumes
            .find(vmi.meta.namespace(), name)
            .is_none()
    {
        found = found.fact("claim", name);
    }
    cx.report(found);
    true
}
