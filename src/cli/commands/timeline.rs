//! `redbutton timeline`: lists the changes to one object or to everything.

use clap::{Args, ValueEnum};
use serde_json::json;

use crate::{
    cli::{
        namespace,
        output::{
            reads,
            timeline::{change_line, suspect_line},
        },
        subject,
    },
    context::Ctx,
    domain::{Kind, Subject},
    insight::timeline::{Suspect, TimedChange, suspect, timeline},
    inventory::Inventory,
    output::{
        exit::Exit,
        print::{complain, say},
    },
    snapshot::gather,
    stores::journal,
};

/// Options of `timeline`.
#[derive(Debug, Args)]
pub(crate) struct TimelineArgs {
    /// Object to show changes for: pod/NAME, deploy/NAME, app/NAME, … or kind/namespace/name; if
    /// omitted, show all changes
    subject: Option<String>,
    /// Name of the object, if the subject is only a kind, as in `pvc data`
    #[arg(value_name = "NAME")]
    object_name: Option<String>,
    /// Output format
    #[arg(short, long, value_enum, default_value_t = Form::Text)]
    output: Form,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
enum Form {
    /// Human-readable text
    Text,
    /// Machine-readable JSON
    Json,
}

/// Runs the command.
pub(crate) async fn run(args: &TimelineArgs, ctx: &Ctx) -> Exit {
    let parse = |first| subject::parse(ctx, first, args.object_name.as_deref());
    let subject: Option<Subject> = match args.subject.as_deref().map(parse).transpose() {
        Ok(subject) => subject,
        Err(exit) => return exit,
    };
    let mut snapshot = match gather(ctx).await {
        Ok(snapshot) => snapshot,
        Err(exit) => return exit,
    };
    let object = match &subject {
        Some(subject) => match subject::find(ctx, &mut snapshot, subject).await {
            Ok(object) => Some(object),
            Err(exit) => return exit,
        },
        None => None,
    };
    // rollouts, syncs, tasks and journal entries are shown even without events
    let unread = snapshot.unread_if_expected(&[Kind::Event]);
    if let Some(reason) = &unread {
        complain!("redbutton: {reason}");
    }
    // a dump does not record which context it was taken from
    let context = match ctx.globals.dump {
        Some(_) => "",
        None => &snapshot.inventory.identity.context,
    };
    let actions = journal::actions(ctx, context);
    let mut changes = timeline(&snapshot.inventory, object.as_ref(), &actions);
    if object.is_none() {
        match namespace::selected(ctx, &snapshot) {
            Ok(Some(only)) => changes
                .retain(|change| namespace::concerns(&snapshot.inventory, &change.object, &only)),
            Ok(None) => {}
            Err(exit) => return exit,
        }
    }
    let found = object.as_ref().and_then(|_| suspect(&changes));
    match args.output {
        Form::Json => print_json(&changes, found.as_ref(), &snapshot.inventory),
        Form::Text => {
            print_text(&changes, found.as_ref());
            reads::print_text(&snapshot.inventory);
        }
    }
    match unread {
        Some(_) => Exit::Unreadable,
        None => snapshot.exit(Exit::Healthy),
    }
}

fn print_json(changes: &[TimedChange], found: Option<&Suspect>, inventory: &Inventory) {
    let row = |change: &TimedChange| json!({"at": change.at.to_string(), "kind": change.kind, "object": change.object.short(), "what": change.what});
    let rows: Vec<_> = changes.iter().map(row).collect();
    let suspect = found.map(|suspect| json!({"at": suspect.change.at.to_string(), "object": suspect.change.object.short(), "what": suspect.describe(), "seconds_before": suspect.before, "confidence": suspect.confidence}));
    let output = json!({"changes": rows, "suspect": suspect});
    say!("{}", reads::with_summary(output, inventory));
}

fn print_text(changes: &[TimedChange], found: Option<&Suspect>) {
    for change in changes {
        say!("{}", change_line(change));
    }
    if let Some(found) = found {
        say!("\n{}", suspect_line(found));
    }
}
