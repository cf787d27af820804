//! A user who starts a change in the real program and confirms whatever it asks.

use tokio::task::block_in_place;

use super::{
    dialog::Dialog,
    sequence::{Change, Prompt, Step},
    stage::{BYSTANDER, COOL_DOWN, Stage, Tenant},
};
use crate::{
    common::{
        lines::flat,
        pty::{DELETE, Screen},
    },
    real::cluster::until,
};

pub const REFUSAL: &str = "changed since it was shown";

pub struct Attempt {
    /// The dialog that was confirmed; `None` if the PVCs were deleted without one.
    pub dialog: Option<Dialog>,
    pub is_refused: bool,
}

/// Takes a step, and returns once the program has refused it or the tenant's PVCs are gone.
pub async fn attempt(stage: &Stage, tenant: &Tenant<'_>, step: &Step) -> Attempt {
    let (mut screen, prompt) = block_in_place(|| begin(stage, tenant, step));
    let question = match prompt {
        Prompt::Console => "Proceed?",
        Prompt::Shell => "anything else to cancel",
    };
    let mut dialog = None;
    if shows_before_deletion(&mut screen, question, tenant, step).await {
        if let Some(interference) = step.interference {
            stage.relay.silence();
            tenant.interfere(interference).await;
        }
        dialog = Some(confirm(&mut screen, prompt).await);
    }
    let is_refused = shows_before_deletion(&mut screen, REFUSAL, tenant, step).await;
    tenant.settle().await;
    Attempt { dialog, is_refused }
}

/// Starts the program, and asks it for the change.
fn begin(stage: &Stage, tenant: &Tenant<'_>, step: &Step) -> (Screen, Prompt) {
    let name = &tenant.name;
    let in_console = |view: &str, keys: &dyn Fn(&mut Screen)| {
        let mut screen = console(stage);
        screen.row(view, name);
        keys(&mut screen);
        (screen, Prompt::Console)
    };
    let typed = |line: String| match step.prompt {
        Prompt::Shell => (stage.program(&["run", "--", &line]), Prompt::Shell),
        Prompt::Console => {
            let mut screen = console(stage);
            screen.send(&format!(":{line}\r"));
            (screen, Prompt::Console)
        }
    };
    match step.change {
        Change::DeletePvc => in_console("pvc", &|screen| screen.send(DELETE)),
        Change::DeleteNamespace => in_console("namespaces.v1", &|screen| screen.send(DELETE)),
        Change::SyncWithPrune => in_console("apps", &|screen| {
            screen.choose("sync …");
            screen.wait("enter review");
            screen.send("p\r");
        }),
        Change::TypedDeletePvc => typed(format!("kubectl delete pvc data -n {name}")),
        Change::TypedDeleteNamespace => typed(format!("kubectl delete namespace {name}")),
        Change::ApprovedAutoPrune => {
            // The approval is in force: a harmless use of the command runs without a question.
            let harmless = format!("argocd app set {name} --revision-history-limit 5");
            let (code, output) = stage.program(&["run", "--", &harmless]).end();
            assert_eq!(code, 0, "{output}");
            typed(format!(
                "argocd app set {name} --sync-policy automated --auto-prune"
            ))
        }
        Change::TypedPush => typed(format!("git -C {} push", tenant.app().checkout().display())),
        Change::PushFix => {
            let service = format!("svc/{name}/web");
            (stage.program(&["fix", &service, "--push"]), Prompt::Shell)
        }
    }
}

/// Starts a console with the glass open, and waits until it has read PVCs and snapshots.
pub fn console(stage: &Stage) -> Screen {
    let mut screen = stage.program(&[]);
    screen.wait("nodes ready");
    if stage.with_argocd_api {
        screen.wait("argo ●");
    }
    screen.row("pvc", BYSTANDER);
    screen.wait("VolumeSnapshot");
    screen.break_glass("a test");
    screen
}

/// Waits until the screen shows a text, or else the tenant's PVCs are gone.
async fn shows_before_deletion(
    screen: &mut Screen,
    text: &str,
    tenant: &Tenant<'_>,
    step: &Step,
) -> bool {
    until(text, async || {
        let shown = screen.latest();
        if flat(&shown).contains(text) {
            return Ok(true);
        }
        if step.change.is_push() {
            // Nothing else tells this Argo CD about a push.
            tenant.settle().await;
        }
        if tenant.has_pvcs().await {
            Err(shown)
        } else {
            Ok(false)
        }
    })
    .await
}

/// Waits until the console's header counts a PVC that was created after all other changes.
pub async fn wait_for_watches(stage: &Stage, screen: &mut Screen) {
    stage.create_marker().await;
    let count = format!("/{} PVCs bound", stage.count_pvcs().await);
    block_in_place(|| screen.wait(&count));
}

/// Confirms the open dialog, and returns it as it was right before the last key.
pub async fn confirm(screen: &mut Screen, prompt: Prompt) -> Dialog {
    match prompt {
        Prompt::Console => {
            block_in_place(|| screen.make_ready());
            let dialog = Dialog::in_console(&screen.text());
            screen.send("y");
            dialog
        }
        Prompt::Shell => {
            // A subcommand rejects an answer during the cool-down, and does not show its end.
            tokio::time::sleep(COOL_DOWN).await;
            let dialog = Dialog::in_shell(&screen.latest());
            screen.send(&format!("{}\r", dialog.typed().unwrap()));
            dialog
        }
    }
}
