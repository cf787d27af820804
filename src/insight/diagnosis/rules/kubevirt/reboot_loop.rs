//! VMs whose guests keep ending soon after they boot. KubeVirt counts only failed starts, so such a
//! VM is `Running` most of the time, and only the events of its former VMIs show the rounds.

use crate::{
    domain::{Event, Key, Time},
    insight::{
        diagnosis::{
            causes, confidence,
            engine::{
                context::{Context, span},
                findings::Finding,
                signal::{Signal, field},
            },
            lookup::attempts::{self, Attempt},
        },
        vm_fate::RunStrategy,
    },
    inventory::Inventory,
};

/// This many short runs in a row are a loop.
const MIN_ROUNDS: usize = 3;
/// A guest that runs for more seconds than this has left the loop.
const SHORT_RUN: i64 = 600;

/// A short run that nobody asked to end.
struct Round<'a> {
    started: Time,
    ended: Time,
    runbook: &'static str,
    /// What ended it.
    event: &'a Event,
}

impl<'a> Round<'a> {
    fn of(inventory: &'a Inventory, attempt: &Attempt<'a>) -> Option<Self> {
        let end = attempt.end()?;
        let (runbook, event) = match attempt.failed_probe(inventory) {
            Some(probe) => (causes::GUEST_FAILS_PROBE, probe),
            None if attempt.was_stopped() => return None,
            None if end.warning => (
                causes::GUEST_KEEPS_CRASHING,
                attempt.first_error().unwrap_or(end),
            ),
            None => (causes::GUEST_POWERS_OFF, end),
        };
        let round = Self {
            started: attempt.started()?,
            ended: end.last?,
            runbook,
            event,
        };
        (round.seconds() <= SHORT_RUN).then_some(round)
    }

    fn seconds(&self) -> i64 {
        self.ended.duration_since(self.started).as_secs()
    }
}

/// Reports a VM that is in such a loop. Returns whether it is.
pub(super) fn examine(cx: &mut Context<'_>, key: &Key) -> bool {
    let inventory = cx.inventory();
    let reboots = |strategy| matches!(strategy, RunStrategy::Always | RunStrategy::RerunOnFailure);
    let vm = inventory.vms.get(key);
    let Some(vm) = vm.filter(|vm| RunStrategy::of(vm).is_some_and(reboots)) else {
        return false;
    };
    let attempts = attempts::of_vm(inventory, key);
    let ended = attempts
        .iter()
        .rev()
        .skip_while(|attempt| attempt.end().is_none());
    let rounds = Vec::from_iter(ended.map_while(|attempt| Round::of(inventory, attempt)));
    let [last, .., first] = &rounds[..] else {
        return false;
    };
    // The next guest has outlived the others, or none has come.
    let longest = rounds.iter().map(Round::seconds).max().unwrap_or_default();
    let is_over = cx.is_older_than(last.ended, 2 * longest + SHORT_RUN / 2);
    if rounds.len() < MIN_ROUNDS || is_over {
        return false;
    }
    let object = vm.reference();
    let count = rounds.len().to_string();
    let period = span(last.ended.duration_since(first.started).as_secs());
    cx.fail(
        format!("the guest of VM {key} does not stay up"),
        format!("{count} instances have ended within {period}"),
    );
    let mut evidence = vec![Signal::event(last.event).evidence()];
    let starts = cx.events(&object.kind, &**vm).into_iter();
    let mut starts = starts.filter(|event| event.reason == "SuccessfulCreate");
    evidence.extend(starts.next_back().map(|event| {
        let mut created = Signal::event(event).evidence();
        created.reference.push_str(&format!(" ×{}", event.count));
        created
    }));
    evidence.push(field(&object, "spec.runStrategy", &*vm.run_strategy));
    let lasts = span(last.seconds());
    let finding = Finding::new(last.runbook, &object, confidence::STRONG)
        .evidence(evidence)
        .facts(&[("count", &count), ("period", &period), ("lasts", &lasts)])
        .fact("error", &last.event.message);
    cx.report(finding);
    true
}
