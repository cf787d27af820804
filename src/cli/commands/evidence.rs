//! `redbutton evidence`: prints all that is known about one fault, for a colleague or a model.

use clap::{Args, ValueEnum};
use serde_json::json;

use crate::{
    assistant::collect,
    cli::{output::reads, subject},
    context::Ctx,
    output::{
        exit::Exit,
        print::{complain, say},
    },
    snapshot::gather_for_diagnosis,
    sources::{config_data::SecretAccess, proxmox::HostReads},
    stores::runbooks,
};

/// Options of `evidence`.
#[derive(Debug, Args)]
pub(crate) struct EvidenceArgs {
    /// Object that shows the fault: pod/NAME, pvc/NAME, app/NAME or kind/namespace/name
    subject: String,
    /// Name of the object, if the subject is only a kind, as in `pvc data`
    #[arg(value_name = "NAME")]
    object_name: Option<String>,
    /// Output format
    #[arg(short, long, value_enum, default_value_t = EvidenceFormat::Markdown)]
    output: EvidenceFormat,
}

#[derive(Clone, Copy, Debug, ValueEnum)]
enum EvidenceFormat {
    Markdown,
    Json,
}

/// Runs the command. The exit code says whether the evidence could be read, not whether the subject
/// is healthy.
pub(crate) async fn run(
    args: &EvidenceArgs,
    ctx: &Ctx,
    secrets: &SecretAccess,
) -> Result<Exit, Exit> {
    let runbooks = runbooks::of(ctx)?;
    let subject = subject::parse(ctx, &args.subject, args.object_name.as_deref())?;
    let mut snapshot =
        gather_for_diagnosis(&ctx.showing(HostReads::for_kind(&subject.kind)), secrets).await?;
    let object = subject::find(ctx, &mut snapshot, &subject).await?;
    let Some(evidence) = collect::collect(ctx, &mut snapshot, &runbooks, &object).await else {
        complain!("redbutton: {object} not found");
        return Err(Exit::Unreadable);
    };
    match args.output {
        EvidenceFormat::Markdown => say!("{}", evidence.markdown().trim_end()),
        EvidenceFormat::Json => say!(
            "{:#}",
            reads::with_unanswered(json!(evidence), &snapshot.inventory)
        ),
    }
    reads::warn(&snapshot.inventory);
    Ok(snapshot.exit(Exit::Healthy))
}
