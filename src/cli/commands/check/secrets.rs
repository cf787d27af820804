//! The secrets in a push: the hook stops them, unless the user has accepted them.

use std::path::Path;

use super::failed;
use crate::{
    check::{
        CheckReport,
        leaks::{self, ACCEPTED_FILE, Leak, Place},
    },
    context::Ctx,
    file_error::FileError,
    gitops::Checkout,
    journal::append_lines,
    output::{
        exit::Exit,
        print::{complain, say},
    },
    text::clean,
};

/// Stops a push that has a secret. A secret cannot be taken back, so a search that fails stops it too.
pub(super) fn stop(remote: &str, refs: &str) -> Result<(), Exit> {
    // Git runs the hook at the root of the checkout, or in a bare repository.
    let found = leaks::of_push(Path::new("."), remote, refs).map_err(|err| failed(&err))?;
    if found.is_empty() {
        return Ok(());
    }
    complain!("{}", CheckReport::of_leaks(&found).text());
    Err(Exit::Critical)
}

/// Adds a finding to the checkout's list of accepted ones.
pub(super) fn accept(ctx: &Ctx, dir: &Path, place: &Place) -> Result<Exit, Exit> {
    if let Some(reason) =
        ctx.read_only_by_choice(ctx.globals.context.as_deref().unwrap_or_default())
    {
        complain!("redbutton: read-only: {reason}");
        return Err(Exit::Critical);
    }
    let checkout = Checkout::open(dir).map_err(|err| failed(&err.into()))?;
    let leak = Leak::at(checkout.root(), place).map_err(|err| failed(&err))?;
    let list = checkout.root().join(ACCEPTED_FILE);
    append_lines(&list, &leak.accepted_line())
        .map_err(|err| failed(&FileError::new(&list, err).into()))?;
    say!(
        "● This value in {} stops no push any more. Commit {ACCEPTED_FILE}, so that other clones and CI accept it too.",
        clean(&leak.file)
    );
    Ok(Exit::Healthy)
}
