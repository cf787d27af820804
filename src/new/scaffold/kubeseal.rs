//! The commands that seal a Secret into a file.

use super::{
    Site,
    controller::{Controller, DEFAULT_NAME, DEFAULT_NAMESPACE},
    neighbours::origin,
    syntax::quoted,
};
use crate::domain::join_truncated;

/// Returns kubeseal with the options that lead it to the public key: the checkout's only certificate,
/// or else the controller.
pub(super) fn command(site: Site<'_>, notes: &mut Vec<String>) -> String {
    let controller = Controller::find(site);
    let options = |controller: &Controller<'_>| {
        format!(
            "--controller-namespace {} --controller-name {}",
            controller.namespace, controller.name
        )
    };
    match (site.sealing_certificates, controller) {
        ([file], controller) => {
            let mut note = origin("The certificate for kubeseal", file);
            if let Some(controller) = controller {
                note += &format!(
                    " If the controller no longer has its key, replace --cert with {}.",
                    options(&controller)
                );
            }
            notes.push(note);
            format!("kubeseal --cert {}", quoted(file))
        }
        (_, Some(controller)) => {
            let what = format!(
                "Service {}/{} for kubeseal",
                controller.namespace, controller.name
            );
            notes.push(origin(&what, controller.source));
            format!("kubeseal {}", options(&controller))
        }
        (files, None) => {
            let advice = match files {
                [] => "If yours is another, add --controller-namespace and --controller-name, or --cert".to_owned(),
                _ => format!("Or add --cert with one of {}", join_truncated(files, 3)),
            };
            notes.push(format!(
                "No Sealed Secrets controller was found, so kubeseal asks Service {DEFAULT_NAMESPACE}/{DEFAULT_NAME}. {advice}."
            ));
            "kubeseal".to_owned()
        }
    }
}

/// Returns the step that seals what `create` prints. POSIX sh has no `pipefail`, and a redirection
/// empties its file at once, so each output waits in a variable of a subshell until its command has succeeded.
pub(super) fn sealing_step(create: &str, kubeseal: &str, path: &str) -> String {
    format!(
        r#"(plain=$({create}) && sealed=$(printf '%s\n' "$plain" | {kubeseal} --format yaml) && printf '%s\n' "${{sealed:?}}" > {})"#,
        quoted(path)
    )
}

/// Returns the step that lists a file in the kustomization beside it, once it exists and only once.
pub(super) fn listing_step(directory: &str, file: &str) -> String {
    let path = quoted(&format!("{directory}/{file}"));
    let kustomization = quoted(&format!("{directory}/kustomization.yaml"));
    format!(
        "test -s {path} && (grep -qF {file} {kustomization} || echo '  - {file}' >> {kustomization})"
    )
}
