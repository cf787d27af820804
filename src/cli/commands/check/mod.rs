//! `redbutton check`: says what a push would change, and what it would break.

mod hook;
mod secrets;
mod session;

use std::{path::PathBuf, time::Duration};

use clap::{Args, ValueEnum};

use self::{hook::Verdict, session::Session};
use crate::{
    check::{CheckError, leaks::Place, revisions_of_checkout},
    cli::{output::diff::print_diff, push_hook::install},
    context::Ctx,
    gitops::GitError,
    output::{
        exit::Exit,
        print::{complain, say},
    },
    text::clean,
};

/// The time in which the cluster must answer, unless `--request-timeout` gives another.
pub(in crate::cli) const TIME_LIMIT: Duration = Duration::from_secs(5);

/// Options of `check`.
#[derive(Debug, Args)]
pub(crate) struct CheckArgs {
    /// Compare with this commit [default: the upstream branch]
    #[arg(long, value_name = "REV")]
    base: Option<String>,
    /// Check the working tree in place of HEAD
    #[arg(long)]
    uncommitted: bool,
    /// Print only the diff of the repairs that leave nothing to decide, for `git apply`
    #[arg(long, conflicts_with_all = ["output", "install_hook"])]
    patch: bool,
    /// Ask no cluster, and take the Applications from the checkout
    #[arg(long)]
    offline: bool,
    /// Ask the registries whether new images exist, through skopeo or oc
    #[arg(long)]
    images: bool,
    /// Download the charts, remote bases and Git sources that are missing
    #[arg(long)]
    fetch: bool,
    /// Install the hook without --fetch
    #[arg(long, requires = "install_hook", conflicts_with = "fetch")]
    no_fetch: bool,
    /// The checkout
    #[arg(long, value_name = "DIR", default_value = ".")]
    repo: PathBuf,
    /// Have Git run this check, with these options, before every push
    #[arg(long, conflicts_with_all = ["base", "uncommitted", "output"])]
    install_hook: bool,
    /// Accept a secret that the check has found, for good
    #[arg(long, value_name = "COMMIT:FILE:LINE", conflicts_with_all = ["base", "uncommitted", "output", "patch", "install_hook"])]
    accept: Option<Place>,
    /// For the hook: Git's two arguments, and the refs from its input
    #[arg(long,  num_args = 3, value_names = ["REMOTE", "URL", "REFS"], allow_hyphen_values = true)]
    pre_push: Vec<String>,
    /// Output format
    #[arg(short, long, value_enum, default_value_t = Format::Text)]
    output: Format,
}

#[derive(Clone, Copy, Debug, ValueEnum)]
enum Format {
    /// Human-readable text
    Text,
    /// Machine-readable JSON
    Json,
}

pub(crate) async fn run(args: &CheckArgs, ctx: &Ctx) -> Result<Exit, Exit> {
    if let Some(place) = &args.accept {
        return secrets::accept(ctx, &args.repo, place);
    }
    if args.install_hook {
        let flags = [
            ("--offline", args.offline),
            ("--images", args.images),
            ("--fetch", !args.no_fetch),
        ];
        let limit = (ctx.request_timeout() != TIME_LIMIT).then(|| {
            format!(
                "--request-timeout={}",
                ctx.request_timeout().as_secs().max(1)
            )
        });
        let options = flags
            .into_iter()
            .filter_map(|(flag, is_set)| is_set.then_some(flag))
            .map(String::from)
            .chain(limit);
        let path = install(ctx, &args.repo, options.collect()).map_err(|err| {
            complain!("redbutton: {err}");
            Exit::Warnings
        })?;
        say!("● Every push is now checked first, by {}.", path.display());
        return Ok(Exit::Healthy);
    }
    if let [remote, url, refs] = &args.pre_push[..] {
        return match hook::run(args, ctx, remote, url, refs).await {
            Ok(Verdict::Passes) => Ok(Exit::Healthy),
            Ok(Verdict::FailsWithoutLoss) => {
                complain!("Nothing was pushed. To skip this check: git push --no-verify");
                Err(Exit::Critical)
            }
            Err(exit) => {
                complain!("Nothing was pushed.");
                Err(exit)
            }
        };
    }
    let revisions = revisions_of_checkout(&args.repo, args.base.as_deref(), args.uncommitted)
        .map_err(|err| failed(&err))?;
    let (report, _) = Session::open(args, ctx)
        .await?
        .check(revisions)
        .await
        .map_err(|err| failed(&err))?;
    match args.output {
        _ if args.patch => match &report.patch {
            Some(diff) => print_diff(diff),
            None => complain!("redbutton: no finding has an automatic patch"),
        },
        Format::Text => say!("{}", report.text()),
        Format::Json => say!("{:#}", serde_json::json!(report)),
    }
    Ok(report.exit())
}

fn failed(err: &CheckError) -> Exit {
    complain!("redbutton: {}", clean(&err.to_string()));
    match err {
        CheckError::NoUpstream
        | CheckError::NoCommit(_)
        | CheckError::NoSecret(_)
        | CheckError::Git(GitError::NotACheckout(_) | GitError::NoDirectory(_)) => Exit::Usage,
        _ => Exit::Unreadable,
    }
}
