//! `redbutton advise`: recommends storage, scheduling or ingress, from the user's answers or from
//! an existing object.

mod print;
mod prompt;

use std::collections::BTreeMap;

use clap::{Args, ValueEnum};

use crate::{
    cli::{output::reads, subject},
    context::Ctx,
    domain::{Object, ObjectRef, Subject},
    inventory::Inventory,
    new::{
        advise::{
            BUNDLED, EXAMPLE_IMAGE, Target, Tree, TreePosition, Verdict, fill, judged, known,
            new_workload, places, verdict, walk,
        },
        scaffold::{Site, Syntax},
    },
    output::{
        exit::Exit,
        print::{complain, say},
    },
    snapshot::gather_with_monitoring,
};
use print::Advice;

/// Options of `advise`.
#[derive(Debug, Args)]
pub(crate) struct AdviseArgs {
    /// Topic to get advice on
    #[arg(value_parser = ["storage", "scheduling", "ingress"])]
    decision: String,
    /// Existing object to assess: pvc/NS/NAME for storage, deploy/NS/NAME or sts/NS/NAME for
    /// scheduling, svc/NS/NAME for ingress; if omitted, you are asked questions
    subject: Option<String>,
    /// Name of the object, if the subject is only a kind, as in `pvc data`
    #[arg(value_name = "NAME")]
    object_name: Option<String>,
    /// Answer a question in advance, for example `shared=yes`
    #[arg(long, value_name = "QUESTION=ANSWER")]
    answer: Vec<String>,
    /// Name to use in the manifest
    #[arg(long, default_value = "my-app")]
    name: String,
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
    /// Only the manifest, ready to commit
    Yaml,
}

/// Runs the command.
pub(crate) async fn run(args: &AdviseArgs, ctx: &Ctx) -> Exit {
    let text = BUNDLED.iter().find(|(name, _)| *name == args.decision);
    let tree = match Tree::parse(text.map_or("", |(_, text)| text)) {
        Ok(tree) => tree,
        Err(err) => {
            complain!("redbutton: {}: {err}", args.decision);
            return Exit::Config;
        }
    };
    let answers = match parse_answers(&tree, &args.answer) {
        Ok(answers) => answers,
        Err(err) => {
            complain!("redbutton: {err}");
            return Exit::Usage;
        }
    };
    let parse = |first| subject::parse(ctx, first, args.object_name.as_deref());
    let subject: Option<Subject> = match args.subject.as_deref().map(parse).transpose() {
        Ok(subject) => subject,
        Err(exit) => return exit,
    };
    let Some(subject) = subject else {
        let target = Target {
            namespace: ctx
                .globals
                .namespace
                .clone()
                .unwrap_or_else(|| args.name.clone()),
            name: args.name.clone(),
            object: None,
        };
        let checked = Syntax::Name.check("--name", &target.name);
        if let Err(err) = checked.and(Syntax::Label.check("--namespace", &target.namespace)) {
            complain!("redbutton: {err}");
            return Exit::Usage;
        }
        return advise(args, ctx, &tree, &Inventory::new(), answers, &target);
    };
    let mut snapshot = match gather_with_monitoring(ctx).await {
        Ok(snapshot) => snapshot,
        Err(exit) => return exit,
    };
    let found = match subject::find(ctx, &mut snapshot, &subject).await {
        Ok(found) => found,
        Err(exit) => return exit,
    };
    let inventory = &snapshot.inventory;
    let Some(object) = judged(&tree, inventory, &found) else {
        let kinds = tree.about.join(" or ");
        complain!(
            "redbutton: {} applies to a {kinds}, not to {}",
            tree.title,
            found.short()
        );
        return Exit::Usage;
    };
    let target = Target {
        namespace: found.key.namespace.to_string(),
        name: found.key.name.to_string(),
        object: Some(object),
    };
    snapshot.exit(advise(args, ctx, &tree, inventory, answers, &target))
}

/// An invalid `--answer`.
#[derive(Debug, thiserror::Error)]
enum AnswerError {
    #[error("`{0}`: expected QUESTION=ANSWER, such as shared=yes")]
    Malformed(String),
    #[error("unknown question `{question}`; expected one of: {expected}")]
    UnknownQuestion { question: String, expected: String },
}

/// Parses the answers given on the command line.
fn parse_answers(tree: &Tree, answers: &[String]) -> Result<BTreeMap<String, String>, AnswerError> {
    let questions = || {
        let ids = tree.question.iter().map(|question| question.id.as_str());
        ids.collect::<Vec<_>>().join(", ")
    };
    let parsed = answers.iter().map(|text| {
        let (question, answer) = text
            .split_once('=')
            .ok_or_else(|| AnswerError::Malformed(text.clone()))?;
        match tree.question(question) {
            Some(_) => Ok((question.to_owned(), answer.to_owned())),
            None => Err(AnswerError::UnknownQuestion {
                question: question.into(),
                expected: questions(),
            }),
        }
    });
    parsed.collect()
}

fn advise(
    args: &AdviseArgs,
    ctx: &Ctx,
    tree: &Tree,
    inventory: &Inventory,
    mut answers: BTreeMap<String, String>,
    target: &Target,
) -> Exit {
    let mut facts = BTreeMap::new();
    if let Some(object) = &target.object {
        facts = known(tree, inventory, &ctx.profile, object);
        // answers from the command line take precedence over those derived from the cluster
        facts.retain(|question, _| !answers.contains_key(question));
        let derived = facts
            .iter()
            .map(|(question, known)| (question.clone(), known.answer.to_owned()));
        answers.extend(derived);
    }
    let outcome = loop {
        let (_, position) = walk(tree, &answers);
        let (question, problem) = match position {
            Some(TreePosition::End(outcome)) => break outcome,
            Some(TreePosition::Wrong(question, given)) => {
                (question, format!("`{given}` is not a valid answer. "))
            }
            Some(TreePosition::Ask(question)) => match prompt::question(question) {
                Some(answer) => {
                    answers.insert(question.id.clone(), answer);
                    continue;
                }
                None => (question, String::new()),
            },
            None => return Exit::Config,
        };
        let choices = question.answers.iter().map(|(choice, _)| choice.as_str());
        let choices = choices.collect::<Vec<_>>().join("|");
        complain!(
            "redbutton: {problem}{} --answer {}={choices}",
            question.ask,
            question.id
        );
        return Exit::Usage;
    };
    let judge = |object| verdict(tree, inventory, &ctx.profile, object, outcome);
    let verdict = target.object.as_ref().and_then(judge);
    let mut target = target.clone();
    // the StorageClass of a PVC is immutable, so following the advice takes a second PVC
    if matches!(target.object, Some(Object::Claim(_))) && !follows(verdict.as_ref()) {
        target.name.push_str("-new");
    }
    let (placeholders, mut to_fill_in) = places(tree, inventory, &ctx.profile, &target, outcome);
    let mut manifest = fill(&outcome.manifest, &placeholders);
    if args.decision == "scheduling" && target.object.is_none() {
        let profile = &ctx.profile;
        manifest = match new_workload(Site::new(profile, inventory), &target, &manifest) {
            Ok(manifest) => manifest,
            Err(err) => {
                complain!("redbutton: {err}");
                return Exit::Config;
            }
        };
        to_fill_in.push(format!(
            "{EXAMPLE_IMAGE}: the image, with its port and probes"
        ));
    }
    let (path, _) = walk(tree, &answers);
    let advice = Advice {
        tree,
        path,
        known: facts,
        outcome,
        title: fill(&outcome.title, &placeholders),
        manifest,
        to_fill_in,
        object: target
            .object
            .as_ref()
            .map(|object| ObjectRef::at(object.kind(), &object.meta().key)),
        verdict,
    };
    match args.output {
        Form::Text => {
            say!("{}", print::text(&advice).trim_end());
            reads::print_text(inventory);
        }
        Form::Json => say!("{:#}", reads::with_summary(print::json(&advice), inventory)),
        Form::Yaml => {
            for line in reads::lines(inventory) {
                complain!("{line}");
            }
            for line in &advice.to_fill_in {
                say!("# Before you commit it, check {line}");
            }
            say!("{}", advice.manifest);
        }
    }
    if follows(advice.verdict.as_ref()) {
        Exit::Healthy
    } else {
        Exit::Warnings
    }
}

/// Whether the object follows the advice. True if there is no object to assess.
fn follows(verdict: Option<&Verdict>) -> bool {
    verdict.is_none_or(|verdict| verdict.follows)
}
