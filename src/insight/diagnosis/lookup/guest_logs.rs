//! Reads from the logs of a launcher pod whether its guest works. To KubeVirt, a VMI is running and
//! ready as long as QEMU runs.

use std::{collections::BTreeMap, sync::Arc};

use serde_json::Value;

use crate::{
    domain::{Hang, LogBook, LogKey, Pod, Profile, Text, Time, Vmi},
    insight::diagnosis::{
        DiagnosisInput, Evidence, Runbooks,
        engine::{context::Context, signal::Signal},
        logs::{compact, line},
    },
    inventory::Inventory,
};

/// The container that runs QEMU.
pub(crate) const COMPUTE: &str = "compute";
/// The container whose log is the guest's serial console.
pub(crate) const SERIAL: &str = "guest-console-log";
const PANIC: &str = "Kernel panic - not syncing";
/// What libvirt logs when a connected agent does not answer. virt-launcher asks every five seconds.
const NO_ANSWER: &str = "Guest agent is not responding";
/// A busy guest misses some questions. One that hangs has missed at least this many,
const MIN_MISSED: usize = 12;
/// the last ones without a break over this many seconds.
const MIN_SILENCE: i64 = 14;
/// Two questions in a row are at most this many seconds apart.
const MAX_GAP: i64 = 20;
/// The last missed question is at most this many seconds older than the copy of the log.
const MAX_AGE: i64 = 60;

/// Returns the logs that show whether a running guest hangs.
pub(crate) fn keys(inventory: &Inventory, vmi: &Vmi) -> Vec<LogKey> {
    let pod = is_executing(vmi).then(|| inventory.guest_pod(vmi));
    let Some(pod) = pod.flatten() else {
        return Vec::new();
    };
    let containers = pod.all_statuses().map(|status| &status.name);
    let containers = containers.filter(|name| [COMPUTE, SERIAL].contains(&name.as_str()));
    let key = |name| LogKey::of(&pod.meta.key, name, false);
    containers.map(key).collect()
}

fn is_executing(vmi: &Vmi) -> bool {
    vmi.phase == "Running" && !vmi.is_paused()
}

/// Returns the guests that hang according to these logs, by the UID of their VMI.
pub(crate) fn hangs(inventory: &Inventory, logs: &LogBook, now: Time) -> BTreeMap<Text, Hang> {
    let input = DiagnosisInput {
        inventory,
        logs,
        runbooks: &Runbooks::default(),
        profile: &Profile::default(),
        now,
    };
    let cx = Context::new(input, &Arc::default());
    let hung = |vmi: &Arc<Vmi>| {
        let (hang, _) = hang(&cx, vmi)?;
        Some((vmi.meta.uid.clone(), hang))
    };
    inventory.vmis.iter().filter_map(hung).collect()
}

/// Returns the sign that a guest hangs, with the lines that show it.
pub(crate) fn hang(cx: &Context<'_>, vmi: &Vmi) -> Option<(Hang, Vec<Evidence>)> {
    if !is_executing(vmi) {
        return None;
    }
    let pod = cx.inventory().guest_pod(vmi)?;
    let silence = vmi.has_agent().then(|| silent_agent(cx, pod)).flatten();
    match final_panic(&serial_lines(cx, pod).unwrap_or_default()) {
        Some(panic) => Some((Hang::Panic, [panic].into_iter().chain(silence).collect())),
        None => Some((Hang::SilentAgent, vec![silence?])),
    }
}

/// Returns the last lines of the serial console, or `None` if they were not read.
pub(crate) fn serial_lines(cx: &Context<'_>, pod: &Pod) -> Option<Vec<Signal>> {
    let (key, text) = log_of(cx, pod, SERIAL)?;
    let object = pod.reference();
    let signal = |line| Signal::line(&object, "serial", key, line, None);
    Some(compact::tail(text).map(signal).collect())
}

fn log_of<'a>(cx: &Context<'a>, pod: &'a Pod, container: &str) -> Option<(&'a LogKey, &'a str)> {
    let mut logs = cx.input.logs.texts_of_pod(&pod.meta.key);
    logs.find(|(key, _)| key.container == container && !key.previous)
}

/// Returns the reason that the kernel gives in the line of a panic.
pub(crate) fn panic_reason(line: &str) -> &str {
    let (_, reason) = line.split_once(PANIC).unwrap_or_default();
    reason.trim_end_matches("]---").trim_matches([':', ' '])
}

/// Returns the panic that a serial log ends with. A guest that has booted again since has written
/// other lines than that kernel's.
fn final_panic(lines: &[Signal]) -> Option<Evidence> {
    let at = lines.iter().rposition(|line| line.text.contains(PANIC))?;
    let panicked = uptime(&lines[at].text);
    let is_same_kernel = |line: &Signal| panicked.is_some() && uptime(&line.text) >= panicked;
    let is_final = lines[at + 1..].iter().all(is_same_kernel);
    is_final.then(|| lines[at].evidence())
}

/// Returns the seconds since its boot, with which a Linux kernel begins a line.
fn uptime(line: &str) -> Option<f64> {
    let (seconds, _) = line.trim_start().strip_prefix('[')?.split_once(']')?;
    seconds.trim().parse().ok()
}

/// Returns the last question that the agent has missed, if it answers none any more.
fn silent_agent(cx: &Context<'_>, pod: &Pod) -> Option<Evidence> {
    let (key, text) = log_of(cx, pod, COMPUTE)?;
    let digest = cx.digest(key)?;
    let is_missed = |text: &str| text.contains(NO_ANSWER);
    let often = digest.errors().filter(|entry| is_missed(&entry.text));
    let often = often.max_by_key(|entry| entry.count)?;
    let missed = compact::tail(text).filter(|line| is_missed(line));
    let times: Vec<Time> = missed.filter_map(timestamp).collect();
    let seconds = |from: &Time, to: &Time| to.duration_since(*from).as_secs();
    let mut runs = times.chunk_by(|earlier, later| seconds(earlier, later) <= MAX_GAP);
    let [first, .., last] = runs.next_back()? else {
        return None;
    };
    let is_recent = match cx.input.logs.read_at(key) {
        Some(read) => seconds(last, &read) <= MAX_AGE,
        None => !cx.is_older_than(*last, MAX_AGE),
    };
    let is_silent = is_recent && often.count >= MIN_MISSED && seconds(first, last) >= MIN_SILENCE;
    let message = line::message(&often.text);
    is_silent.then(|| Signal::line(&pod.reference(), "log:app", key, &message, None).evidence())
}

/// Returns the time of one of virt-launcher's records.
fn timestamp(record: &str) -> Option<Time> {
    let record: Value = serde_json::from_str(record).ok()?;
    record["timestamp"].as_str()?.parse().ok()
}
