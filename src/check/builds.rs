//! The findings about an Application itself, and about the build of its manifests.

use super::{Checker, report::CheckReport};
use crate::{
    check::rules::{CheckKind, Severity},
    domain::{
        BeforeAfter, Side,
        declared::manifest::{namespace, object_of},
        distinct,
        edit::FieldPath,
        fate::{AppSync, Fate},
    },
    gitops::{
        Build, BuildOption, Defect,
        comparison::{AppDiff, BuildError, Presence, RepoDiff},
    },
    text::shell_word,
};

impl Checker {
    /// Turns each build that needs an option which Argo CD lacks into a failure.
    pub(super) async fn apply_build_options(&self, diff: &mut RepoDiff, report: &mut CheckReport) {
        for at in 0..diff.apps.len() {
            let app = &diff.apps[at];
            let Some(BeforeAfter {
                before,
                after: Ok(after),
            }) = &app.builds
            else {
                continue;
            };
            let is_new = |option: BuildOption| {
                !before
                    .as_ref()
                    .is_ok_and(|before| before.needs.iter().any(|(old, _)| *old == option))
            };
            let needs: Vec<(BuildOption, Defect)> = after
                .needs
                .iter()
                .filter(|(option, _)| is_new(*option))
                .cloned()
                .collect();
            if needs.is_empty() {
                continue;
            }
            let argocd = Box::pin(self.instances(diff)).await.of(&app.new);
            let settings = Some(&argocd.settings).filter(|settings| settings.is_whole);
            let object = object_of(&app.new);
            for (option, mut defect) in needs {
                let (reason, is_certain) = match &settings {
                    _ if diff.sets_option(option, settings.is_some()) => continue,
                    Some(settings) if option.is_set_in(settings) => continue,
                    Some(_) => ("Argo CD's kustomize.buildOptions lack", self.has_cluster),
                    None if diff.used_option(option) => continue,
                    // A chart is added on purpose, while a path is often a mistake.
                    None => (
                        "nothing in the checkout gives Argo CD",
                        option == BuildOption::OutsideFiles,
                    ),
                };
                defect.message = format!("{}, and {reason} {}", defect.message, option.flag());
                if is_certain && let Some(builds) = diff.apps[at].builds.as_mut() {
                    builds.after = Err(BuildError::Fails(defect));
                    break;
                }
                report.add(
                    (CheckKind::Rendering, Severity::Warning),
                    object.clone(),
                    Some((defect.file, defect.line)),
                    &format!("{} may not build: {}", object.key.name, defect.message),
                );
            }
        }
    }
}

/// Adds the findings and the gaps of one Application.
pub(super) fn describe(diff: &RepoDiff, at: usize, report: &mut CheckReport) {
    let app = &diff.apps[at];
    let Some(BeforeAfter { before, after }) = &app.builds else {
        return;
    };
    let name = app.name();
    let mut gap = None;
    let of_app = |keys: &[&str]| diff.locate_app(at, &FieldPath::of(keys));
    let mut add = |severity, place, message: String| {
        report.add(
            (CheckKind::Rendering, severity),
            object_of(app.manifest()),
            place,
            &message,
        )
    };
    let foreign = diff.foreign_source(&app.new).filter(|(new_url, _)| {
        diff.foreign_source(&app.old)
            .is_none_or(|(old_url, _)| old_url != *new_url)
    });
    match (after, app.new_failure(), foreign) {
        (
            _,
            Some(Defect {
                file,
                line,
                message,
            }),
            _,
        ) => {
            let place = if file.is_empty() {
                of_app(&["spec", "source", "path"])
            } else {
                Some((file.clone(), *line))
            };
            let hint = diff
                .untracked_input(app)
                .map(|path| {
                    format!(
                        ". The working tree has it: run `git add {}` and commit",
                        shell_word(&path)
                    )
                })
                .unwrap_or_default();
            let severity = if diff.is_set_apart(app) {
                Severity::Note
            } else {
                // The folder of an Application that nothing lists may be retired with it.
                Severity::critical_if(app.presence != Presence::Unlisted || !file.is_empty())
            };
            add(
                severity,
                place,
                format!("{name} does not build: {message}{hint}"),
            );
        }
        (.., Some((url, path))) => add(
            Severity::Warning,
            of_app(&["spec", "source", "repoURL"]),
            format!(
                "Application {name} reads {path} from {url}, which is another repository, but this checkout has that path"
            ),
        ),
        (Err(BuildError::Fails(defect)), ..) => {
            let place = (!defect.file.is_empty()).then(|| (defect.file.clone(), defect.line));
            add(
                Severity::Warning,
                place,
                format!("{name} still fails to build: {}", defect.message),
            );
        }
        (Err(BuildError::Unknown(reason)), ..) => gap = Some(format!("was not checked: {reason}")),
        (Ok(after), ..) => {
            gap = gap_of(app, after);
            let is_new = |defect: &&Defect| {
                !before
                    .as_ref()
                    .is_ok_and(|before| before.ignored.iter().any(|old| old.file == defect.file))
            };
            for Defect {
                file,
                line,
                message,
            } in after.ignored.iter().filter(is_new)
            {
                add(
                    Severity::Warning,
                    Some((file.clone(), *line)),
                    message.clone(),
                );
            }
            for file in diff.unlisted_files(app) {
                add(
                    Severity::Note,
                    Some((file.clone(), 1)),
                    format!(
                        "{name} does not deploy this file, because its kustomization does not list it"
                    ),
                );
            }
        }
    }
    if let Some(gap) = gap {
        let kind = object_of(app.manifest()).kind;
        report.add_standing_gap(at, name, format!("{kind} {name} {gap}"));
    }
    misplaced(diff, at, report);
    failing_set(diff, at, report);
}

/// Reports the Applications to which an ApplicationSet gives one name, and one that it leaves without its path.
fn failing_set(diff: &RepoDiff, at: usize, report: &mut CheckReport) {
    let app = &diff.apps[at];
    let mut add = |severity, set: usize, field: &[&str], message: String| {
        let place = diff.locate_app(set, &FieldPath::of(field));
        report.add(
            (CheckKind::Validation, severity),
            object_of(app.manifest()),
            place,
            &message,
        );
    };
    for name in app.repeated_names(Side::After) {
        let is_new = !app.repeated_names(Side::Before).contains(&name);
        let message = format!(
            "ApplicationSet {} generates several Applications named {name}, so it fails, and updates none of them",
            app.name()
        );
        add(
            Severity::critical_if(is_new),
            at,
            &["spec", "template", "metadata", "name"],
            message,
        );
    }
    if let Some(set) = app.parent.filter(|parent| diff.apps[*parent].is_set())
        && app.new.is_null()
        && !app.is_deleted
    {
        let message = format!(
            "ApplicationSet {} does not delete Application {}, which then fails because its path does not exist. Delete it by hand",
            diff.apps[set].name(),
            app.name()
        );
        add(
            Severity::Warning,
            set,
            &["spec", "syncPolicy", "applicationsSync"],
            message,
        );
    }
}

/// Whether the fate of every object that an Application has is known.
pub(super) fn is_known(app: &AppDiff, sync: &AppSync) -> bool {
    app.build(Side::After)
        .is_some_and(|after| gap_of(app, after).is_none())
        && sync.fates.values().all(|fate| *fate != Fate::Unknown)
}

/// Says what the builds of an Application leave open.
fn gap_of(app: &AppDiff, after: &Build) -> Option<String> {
    // A source that was not rendered is no news while the change cannot reach it.
    if let Some(reason) = &after.approximation
        && (after.is_approximate || !app.hides_no_change() || app.is_redefined())
    {
        let extent = if after.objects.is_empty() {
            "not checked"
        } else {
            "checked only in part"
        };
        return Some(format!("was {extent}: {reason}"));
    }
    if app.has_unknown_change {
        return Some("was checked only in part: the change may alter a field that its ApplicationSet computes".into());
    }
    if let Some(reason) = app.unexpanded()
        && !app.new.is_null()
    {
        return Some(format!("was checked only in part: it depends on {reason}"));
    }
    // Without a cluster, only the last manifests tell what runs.
    if app.presence == Presence::Live
        || !app.prunes()
        || app.hides_no_change() && !app.is_redefined()
    {
        return None;
    }
    let unknown = match &app.builds.as_ref()?.before {
        Err(_) => "none of its last commits builds",
        Ok(Build {
            approximation: Some(reason),
            ..
        }) => reason,
        _ if app.begins_to_prune() => "it begins to prune what earlier commits have removed",
        _ => return None,
    };
    Some(format!("may delete objects that are not known: {unknown}"))
}

/// Reports a new Application in a namespace that no other is in. By default, Argo CD reads only its own.
fn misplaced(diff: &RepoDiff, at: usize, report: &mut CheckReport) {
    let AppDiff { old, new, .. } = &diff.apps[at];
    let known: Vec<&str> = distinct(
        diff.apps
            .iter()
            .map(|app| namespace(&app.old))
            .filter(|namespace| !namespace.is_empty()),
    )
    .collect();
    let object = object_of(new);
    let own = namespace(new);
    if let [usual] = known[..]
        && old.is_null()
        && !["", usual].contains(&own)
        && report
            .findings
            .iter()
            .all(|finding| finding.object != object)
    {
        let message = format!(
            "{} {} is in namespace {own}, which Argo CD may not read. The other Applications are in {usual}",
            object.kind, object.key.name
        );
        report.add(
            (CheckKind::Validation, Severity::Warning),
            object,
            diff.locate_app(at, &FieldPath::of(&["metadata", "namespace"])),
            &message,
        );
    }
}
