//! Keeps the state of the checkouts current, and pulls and pushes them through the gate.

use std::hash::BuildHasher;

use rustc_hash::FxBuildHasher;

use super::protocol::{CheckoutJob, CheckoutReply};
use crate::{
    domain::{CheckoutState, ObjectRef, Time, seconds_between},
    gate::{
        Authorized, Outcome, Work,
        git::{GitChange, GitGate, GitPlan},
    },
    text::git_url::same_repository,
    tui::{
        App,
        channel::Job,
        fix,
        modal::{
            confirm::{self, Opener},
            rollback,
        },
    },
};

/// Seconds between two reads while nobody presses a key. Each starts a few Git processes.
const IDLE_SECS: i64 = 30;
/// The same after a key.
const ACTIVE_SECS: i64 = 3;

/// When the checkouts were read, and what is being done to them.
#[derive(Default)]
pub(crate) struct CheckoutWatch {
    /// The time of the last read, and a hash of the revisions that Argo CD had.
    read: Option<(Time, u64)>,
    is_reading: bool,
    was_key_pressed: bool,
    /// The change that is being planned or made.
    busy: Option<GitChange>,
}

impl CheckoutWatch {
    pub(crate) const fn on_key(&mut self) {
        self.was_key_pressed = true;
    }

    /// Has them read again at the next tick.
    pub(crate) const fn expire(&mut self) {
        self.read = None;
    }

    pub(crate) const fn is_busy(&self) -> bool {
        self.busy.is_some()
    }
}

pub(crate) fn read_if_due(app: &mut App) {
    let watch = &app.checkout_watch;
    let age = watch
        .read
        .map_or(i64::MAX, |(at, _)| seconds_between(at, app.now).abs());
    if watch.is_reading || age < ACTIVE_SECS || app.inventory.apps.is_empty() {
        return;
    }
    let revisions = app
        .inventory
        .apps
        .iter()
        .map(|own| FxBuildHasher.hash_one((&own.revision, own.deployed())));
    let revisions = revisions.fold(0, u64::wrapping_add);
    let has_moved = watch.read.is_none_or(|(_, known)| known != revisions);
    if has_moved || watch.was_key_pressed || age >= IDLE_SECS && app.is_live() {
        app.checkout_watch = CheckoutWatch {
            read: Some((app.now, revisions)),
            is_reading: true,
            was_key_pressed: false,
            ..app.checkout_watch
        };
        app.outbox.push(Job::Checkout(CheckoutJob::Read(
            app.inventory.clone().into(),
        )));
    }
}

/// Returns the gate for changes to a checkout. The glass stands for a read-only context.
pub(crate) fn gate(app: &App) -> GitGate {
    GitGate {
        context: app.inventory.identity.context.to_string(),
        read_only: None,
        rules: app.rules.clone(),
    }
}

/// Whether the keys that pull and push may be used.
pub(crate) fn can_change(app: &App) -> bool {
    !app.inventory.checkouts.is_empty() && app.glass.seal().is_none()
}

/// Returns whether a change may begin, and tells the user if not.
fn is_ready(app: &mut App) -> bool {
    if let Some(reason) = app.glass.seal() {
        app.notify(reason.to_string());
    } else if app.inventory.checkouts.is_empty() {
        app.notify("no checkout is known: start in a clone, or run `redbutton init`");
    } else if app.checkout_watch.is_busy() {
        app.notify("wait for Git to finish");
    } else {
        return true;
    }
    false
}

/// Fetches and fast-forwards all checkouts.
pub(crate) fn pull(app: &mut App) {
    if !is_ready(app) {
        return;
    }
    let roots = app
        .inventory
        .checkouts
        .iter()
        .map(|checkout| checkout.root.clone());
    match gate(app).plan_pull(roots.collect()) {
        Ok(change) => confirm::open(app, change.any(Work::Git), Opener::User),
        Err(err) => app.notify(err.to_string()),
    }
}

/// Plans the push of an Application's checkout or, without one, of the first that is ahead.
pub(crate) fn push(app: &mut App, application: Option<&ObjectRef>) {
    if !is_ready(app) {
        return;
    }
    let application = application.and_then(|object| app.inventory.apps.get(&object.key));
    let is_wanted = |checkout: &&CheckoutState| match application {
        Some(own) => own
            .sources
            .iter()
            .any(|source| same_repository(&source.repo, &checkout.repository)),
        None => checkout.ahead > 0,
    };
    let checkouts = &app.inventory.checkouts;
    let checkout = checkouts
        .iter()
        .find(is_wanted)
        .unwrap_or(&checkouts[0])
        .clone();
    let job = CheckoutJob::PlanPush(
        gate(app),
        checkout.into(),
        app.inventory.clone().into(),
        app.now,
    );
    app.checkout_watch.busy = Some(GitChange::Push);
    app.notify("◌ checking the push");
    app.outbox.push(Job::Checkout(job));
}

/// Requests a confirmed pull or push.
pub(crate) fn execute(app: &mut App, confirmed: Box<Authorized<GitPlan>>) {
    let change = confirmed.work().change();
    app.checkout_watch.busy = Some(change);
    app.notify(if change == GitChange::Pull {
        "◌ fetching"
    } else {
        "◌ pushing"
    });
    let user = app.inventory.identity.user.to_string();
    app.outbox
        .push(Job::Checkout(CheckoutJob::Execute(confirmed, user)));
}

pub(crate) fn on_reply(app: &mut App, reply: CheckoutReply) {
    match reply {
        CheckoutReply::States(states) => {
            app.checkout_watch.is_reading = false;
            if *app.inventory.checkouts != states {
                app.inventory.checkouts = states.into();
                app.scans.expire();
            }
        }
        CheckoutReply::Planned(planned) => {
            app.checkout_watch.busy = None;
            app.notice = None;
            match planned {
                Ok(change) if app.modal.is_none() => {
                    confirm::open(app, change.any(Work::Git), Opener::User)
                }
                Ok(_) => {}
                Err(reason) => app.notify(reason),
            }
        }
        CheckoutReply::Executed(result) => {
            let change = app.checkout_watch.busy.take();
            app.checkout_watch.expire();
            match result.map(|executed| executed.outcome) {
                Ok(Outcome::Done(text)) => {
                    app.notify(format!("● {text}"));
                    if change == Some(GitChange::Pull) {
                        fix::update::on_pulled(app);
                    }
                }
                Ok(other) => app.notify(other.describe()),
                Err(reason) => app.notify(reason),
            }
        }
        CheckoutReply::Diff(commit, diff) => rollback::on_diff(app, commit, diff),
    }
}
