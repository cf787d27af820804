//! `redbutton run --explain`: prints the verdict on a command, and on request its impact. It only reads.

use std::sync::Arc;

use serde::Serialize;

use crate::{
    check::assess_command,
    cli::output::reads,
    context::Ctx,
    gate::{
        Exposure, ImpactLevel, ImpactLine, KeepOffer, Refusal, Tier,
        command::{Assessment, BrokenRule, Classification, Verdict, plan_command},
        outside_the_gate,
    },
    insight::volumes::backup::BackupStatus,
    inventory::Inventory,
    output::{
        exit::Exit,
        print::{complain, say},
    },
    snapshot::gather,
    text::clean,
};

/// The content of the dialog before a command.
#[derive(Default, Serialize)]
pub(super) struct Impact {
    #[serde(rename = "impact", serialize_with = "as_recorded")]
    lines: Vec<ImpactLine>,
    /// Whether confirming requires the typed phrase that accepts data loss.
    override_required: bool,
    volumes: Vec<Volume>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    not_read: Vec<serde_json::Value>,
    /// Why the command needs a confirmation, whatever the approved list says, and at which tier.
    #[serde(skip)]
    pub asked: Option<(String, Tier)>,
    #[serde(skip)]
    keep_offer: Option<KeepOffer>,
}

/// A PVC that the command would or may delete.
#[derive(Serialize)]
struct Volume {
    pvc: String,
    backup: BackupStatus,
    why: String,
    /// Whether its PV was read with Retain.
    kept: bool,
    /// Whether the guard refuses its deletion, because its PV lacks Retain.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    guarded: bool,
}

#[derive(Serialize)]
struct Explanation<'a> {
    #[serde(flatten)]
    classification: &'a Classification,
    #[serde(flatten)]
    impact: Option<&'a Impact>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    broken_rules: Vec<BrokenRule<'a>>,
}

fn as_recorded<S: serde::Serializer>(
    lines: &[ImpactLine],
    serializer: S,
) -> Result<S::Ok, S::Error> {
    serializer.collect_seq(lines.iter().map(ImpactLine::recorded))
}

impl Impact {
    /// Reads the cluster or dump, if the impact depends on it. The exit code says whether that
    /// succeeded; only a command without a plan may do without a cluster.
    pub(super) async fn read(ctx: &Ctx, classification: &Classification) -> (Self, Exit) {
        let empty = Inventory::new();
        if !super::assess::reads_cluster(ctx, classification) {
            let assessment = Assessment::of(classification, &empty, &ctx.profile, ctx.now());
            return (Self::of(classification, &assessment, true), Exit::Healthy);
        }
        let has_plan = plan_command(classification, &empty, &ctx.profile, ctx.now()).is_some();
        let mut read = gather(ctx).await;
        let mut failure = None;
        if let Ok(snapshot) = &mut read
            && snapshot.inventory.read_record().is_complete()
        {
            failure = super::assess::complete(ctx, snapshot, classification)
                .await
                .err();
        }
        let reader = read.as_ref().ok().and_then(|read| read.reader());
        let (mut inventory, now, exit) = match read {
            Ok(snapshot) => {
                let exit = snapshot.exit(Exit::Healthy);
                (snapshot.inventory, snapshot.now, exit)
            }
            Err(exit) => (empty, ctx.now(), exit),
        };
        // a dump has no context whose namespace `-n` would have replaced
        if let Some(namespace) = &ctx.globals.namespace {
            Arc::make_mut(&mut inventory.identity).namespace = namespace.as_str().into();
        }
        let assessment = assess_command(ctx, reader.clone(), &inventory, classification, now).await;
        let is_read = exit == Exit::Healthy;
        let mut impact = Self::of(classification, &assessment, is_read);
        let data = assessment.data();
        let has_new = data
            .all_pvcs()
            .any(|pvc| pvc.exposure == Exposure::KeptFirst);
        // Whoever asks may run the command in another way, so only the confirmation counts on the gate.
        if has_new || data.keeping.is_relied_on {
            let outside = outside_the_gate(&inventory);
            let assessment = assess_command(ctx, reader, &outside, classification, now).await;
            let direct = Self::of(classification, &assessment, is_read);
            (impact.lines, impact.volumes) = (direct.lines, direct.volumes);
        }
        if has_new {
            let text = "only `redbutton run` first sets Retain on the new volumes, so that their data stays";
            impact
                .lines
                .push(ImpactLine::new(ImpactLevel::Caution, text));
        }
        impact.lines.extend(super::assess::unread_notes(&inventory));
        impact
            .lines
            .extend(failure.map(|err| ImpactLine::new(ImpactLevel::Unknown, err.to_string())));
        impact.not_read = reads::unanswered_json(&inventory);
        let counts = has_plan || !impact.not_read.is_empty();
        (impact, if counts { exit } else { Exit::Healthy })
    }

    fn of(classification: &Classification, assessment: &Assessment, is_read: bool) -> Self {
        let mut lines = assessment.impact().to_vec();
        let is_harmless =
            classification.verdict == Verdict::Allowed && !classification.is_recorded();
        let unknown = |text: &str| Some(ImpactLine::new(ImpactLevel::Unknown, text));
        let note = match assessment.refusal() {
            Some(Refusal::Gone(_) | Refusal::Unseen(_)) if !is_read => {
                unknown("the impact is not known, because not everything could be read")
            }
            Some(refusal @ Refusal::Elsewhere(..)) => Some(ImpactLine::new(
                ImpactLevel::Loss,
                format!("refused: {refusal}"),
            )),
            Some(refusal) => unknown(&refusal.to_string()),
            None if lines.is_empty() && !is_harmless => {
                unknown("the impact of this command is not assessed")
            }
            None => None,
        };
        lines.extend(note);
        let data = assessment.data();
        let change = assessment.change(classification);
        let needs = change.needs();
        let volumes = data.all_pvcs().map(|deleted| Volume {
            pvc: deleted.pvc.to_string(),
            backup: deleted.backup.status,
            why: deleted.backup.reason.clone(),
            kept: deleted.exposure == Exposure::Kept,
            guarded: deleted.exposure == Exposure::Guarded,
        });
        Self {
            lines,
            override_required: needs.is_override,
            volumes: volumes.collect(),
            not_read: Vec::new(),
            asked: needs
                .confirmation
                .then(|| (super::why_asked(assessment), change.summary().tier)),
            keep_offer: data.keep_offer(),
        }
    }
}

/// Prints the explanation as JSON.
pub(super) fn print_json(
    classification: &Classification,
    impact: Option<&Impact>,
    broken_rules: Vec<BrokenRule<'_>>,
) {
    let explanation = Explanation {
        classification,
        impact,
        broken_rules,
    };
    match serde_json::to_string_pretty(&explanation) {
        Ok(text) => say!("{text}"),
        Err(err) => complain!("redbutton: {err}"),
    }
}

/// Prints the explanation as text.
pub(super) fn print_text(
    classification: &Classification,
    impact: Option<&Impact>,
    broken_rules: &[BrokenRule<'_>],
) {
    let verdict = classification.verdict.as_str();
    let tier = classification.tier.as_str();
    say!("{verdict} ({tier}): {}", clean(&classification.why));
    for part in &classification.parts {
        let verdict = part.verdict.as_str();
        let tier = part.tier.as_str();
        say!(
            "  {verdict} ({tier}): {} — {}",
            clean(&part.command),
            clean(&part.why)
        );
    }
    for line in broken_rules.iter().flat_map(BrokenRule::lines) {
        say!("{} {}", marker(line.level), clean(&line.text));
    }
    let Some(impact) = impact else { return };
    for line in &impact.lines {
        say!("{} {}", marker(line.level), clean(&line.text));
    }
    if impact.override_required {
        say!("Confirming needs the typed override: not all data has a proven backup.");
    }
    if let Some(offer) = &impact.keep_offer {
        say!("Instead: {}.", crate::cli::confirm::keep_first(offer));
    }
}

/// Returns the prefix of an impact line.
const fn marker(level: ImpactLevel) -> &'static str {
    match level {
        ImpactLevel::Loss => "Impact:  ✖",
        ImpactLevel::Caution => "Impact:  ▲",
        ImpactLevel::Plain => "Impact:  ·",
        ImpactLevel::Unknown => "Unknown: ?",
        ImpactLevel::Git => "Git way:",
    }
}
