//! Renders the chart of `new operator` with Helm.

use std::path::Path;

use super::{NewError, options::OperatorArgs};
use crate::{
    file_error::FileError,
    gitops::run_helm,
    new::scaffold::{Destination, Placement, Purpose, Scaffold, Site},
    text_file,
};

/// Generates the files of an operator.
pub(super) fn scaffold(
    site: Site<'_>,
    destination: &Destination,
    args: &OperatorArgs,
) -> Result<Scaffold, NewError> {
    let placement = Placement::choose(site, destination, Purpose::Operator)?;
    let values = args.values.as_deref().map(|path| {
        let text = text_file::read(path).map_err(|err| FileError::new(path, err));
        text.map(|text| (path.display().to_string(), text))
    });
    let options = args.options(values.transpose().map_err(NewError::Values)?);
    options.check(options.chart_repository.is_none() && Path::new(&options.chart).exists())?;
    let defaults = options.defaults_command(site);
    let defaults = defaults.map(|command| run_helm(&command)).transpose()?;
    let hydration =
        options.hydration(site, &placement.destination, &defaults.unwrap_or_default())?;
    let rendered = run_helm(&hydration.command())?;
    Ok(hydration.scaffold(site, &placement, &rendered)?)
}
