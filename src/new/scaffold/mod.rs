//! Generates the files of a new application, VM or operator from the templates in `assets/templates`.
//!
//! A value comes from an option, otherwise from the neighbours in the checkout, otherwise from the
//! profile, otherwise from the cluster.

mod app;
mod controller;
mod conventions;
mod duplicates;
mod error;
mod gateway;
mod ingress;
mod kinds;
mod kubeseal;
mod layout;
mod library;
mod limit_range;
mod media;
mod neighbours;
mod network;
mod operator;
mod permissions;
mod provider;
mod resources;
mod secrets;
mod site;
mod storage;
mod store;
mod syntax;
mod template;
mod vm;

pub(crate) use app::{AppOptions, app, app_objects};
pub(crate) use error::ScaffoldError;
pub(crate) use ingress::IngressOptions;
pub(crate) use layout::{Destination, Placement, Purpose};
pub(crate) use media::MediaOptions;
pub(crate) use operator::OperatorOptions;
pub(crate) use secrets::SecretOptions;
pub(crate) use site::Site;
pub(crate) use syntax::Syntax;
pub(crate) use vm::{VmOptions, vm};

use crate::{gate::new_files::NewFile, insight::capacity::WorkloadRequest};

/// The files of a new application, VM or operator, and what the user needs to know about them.
#[derive(Debug, Default)]
pub(crate) struct Scaffold {
    pub files: Vec<NewFile>,
    /// Choices that were made and values to check.
    pub notes: Vec<String>,
    /// Shell commands that deploy the files, to be run in their directory. A comment is a step by hand.
    pub steps: Vec<String>,
    /// The objects that the steps add to the files, with their kinds and names only.
    pub added_by_steps: Vec<serde_json::Value>,
    /// The resources that it will request, if they are known.
    pub request: Option<WorkloadRequest>,
    /// The namespace that was chosen.
    pub namespace: String,
    /// The files whose objects are to be deployed, from the top of the repository.
    pub manifests: Vec<String>,
    /// The existing kustomization files, from the top, each with an entry that the user has to add.
    pub listings: Vec<(String, String)>,
}
