//! Generates the manifests of a new application, VM or operator, and advises on the choices in them.

pub(crate) mod advise;
mod operator;
pub(crate) mod options;
mod repository;
pub(crate) mod scaffold;

use std::path::PathBuf;

use self::{
    options::NewCommand,
    scaffold::{Destination, Scaffold, ScaffoldError, Site},
};
use crate::{
    context::{Ctx, DEMO_CHECKOUT_ONLY},
    domain::repo_path,
    file_error::FileError,
    gate::new_files::CreateError,
    gitops::{self, Addition, HelmError, Reach, Survey},
    inventory::Inventory,
    text_file,
};

/// The reason why no file was written.
#[derive(Debug, thiserror::Error)]
pub(crate) enum NewError {
    #[error(transparent)]
    Scaffold(#[from] ScaffoldError),
    #[error("--ssh-key {0}")]
    SshKey(#[source] FileError),
    #[error("--values {0}")]
    Values(#[source] FileError),
    #[error("nothing was written: {0}")]
    Helm(#[from] HelmError),
    #[error("{0}; choose the directory to write to with --repo")]
    Directory(#[source] FileError),
    #[error("nothing was written: {0}")]
    Create(#[from] CreateError),
    #[error("{DEMO_CHECKOUT_ONLY}")]
    Demo,
}

/// New files that are not written yet.
pub(crate) struct Generated {
    /// The directory that their paths start from.
    pub directory: PathBuf,
    pub scaffold: Scaffold,
    /// Whether Argo CD would deploy them.
    pub reach: Reach,
}

/// Generates the files like their neighbours in the checkout.
pub(crate) fn generate(
    command: &NewCommand,
    ctx: &Ctx,
    inventory: &Inventory,
) -> Result<Generated, NewError> {
    let common = command.common();
    let directory = repository::directory(common, ctx)?;
    let survey = gitops::survey(&directory);
    let destination = repository::destination(common, ctx, &directory, &survey.objects)?;
    let site = Site {
        checkout: &survey.objects,
        files: &survey.files,
        sealing_certificates: &survey.sealing_certificates,
        profile: &ctx.profile,
        inventory,
    };
    let mut scaffold = match command {
        NewCommand::App(args) => scaffold::app(site, &destination, &args.options())?,
        NewCommand::Vm(args) => {
            let keys = text_file::read(&args.ssh_key)
                .map_err(|err| NewError::SshKey(FileError::new(&args.ssh_key, err)))?;
            scaffold::vm(site, &destination, &args.options(keys))?
        }
        NewCommand::Operator(args) => operator::scaffold(site, &destination, args)?,
    };
    scaffold.notes.extend(gaps(&survey));
    let reach = reach(&survey, &destination, &scaffold);
    Ok(Generated {
        directory,
        scaffold,
        reach,
    })
}

/// Returns the note on the part of the checkout that was not read.
fn gaps(survey: &Survey) -> Option<String> {
    let unread = match survey.unread.as_slice() {
        _ if survey.is_partial => "part of this directory, which has too many files".to_owned(),
        [] => return None,
        [file] => file.clone(),
        [file, others @ ..] => format!("{file} and {} more", others.len()),
    };
    Some(format!(
        "Not read, so not searched for duplicates: {unread}."
    ))
}

fn reach(survey: &Survey, destination: &Destination, scaffold: &Scaffold) -> Reach {
    let files = scaffold.files.iter().filter_map(|file| {
        let path = repo_path::join(&destination.subdirectory, &file.path)?;
        Some((path, file.text.as_str()))
    });
    survey.reach(&Addition {
        files: files.collect(),
        listings: &scaffold.listings,
        manifests: &scaffold.manifests,
        namespace: &scaffold.namespace,
        repository: &destination.repository,
    })
}
