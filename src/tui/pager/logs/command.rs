//! The `:logs` command.

use jiff::ZonedDateTime;

use super::{
    open::{logs, show_pods},
    range::{RangeError, TimeRange},
    target::Target,
};
use crate::{
    domain::{Key, Kind, ObjectRef, Selector, Subject, SubjectError, join_truncated},
    inventory::Inventory,
    tui::{app::App, pager::state::LogState, resources::pods::runs_pods},
};

/// The reason why a `:logs` line opens no log.
#[derive(Debug, thiserror::Error)]
enum CommandError {
    #[error(
        "usage: :logs KIND/NAME | POD | -l SELECTOR [-n NAMESPACE | -A] [-c CONTAINER] [-p] [--since RANGE]"
    )]
    Usage,
    #[error("unknown option {0}; :logs takes -l, -n, -A, -c, -p and --since")]
    UnknownOption(String),
    #[error("{0} needs a value")]
    MissingValue(String),
    #[error("`{0}` is not a label selector; expected one such as app=plex,tier!=db")]
    Selector(String),
    #[error(transparent)]
    Subject(#[from] SubjectError),
    #[error(transparent)]
    Range(#[from] RangeError),
    #[error("unknown kind `{0}`")]
    UnknownKind(String),
    #[error("{0} is not among the objects read from {1}")]
    NotFound(String, String),
    #[error("{0} exists in several namespaces ({1}); add -n NAMESPACE")]
    Ambiguous(String, String),
    #[error("{0} has no pods")]
    NoPods(String),
}

#[derive(Default)]
struct Options {
    words: Vec<String>,
    selector: Option<String>,
    namespace: Option<String>,
    container: Option<String>,
    previous: bool,
    range: Option<TimeRange>,
}

/// Opens the log that the arguments of `:logs` name; without any, that of the selected object.
pub(crate) fn run(app: &mut App, arguments: &str) {
    if arguments.is_empty() {
        return logs(app);
    }
    let parsed = parse(arguments, app.namespace.clone(), &app.local(app.log_time()))
        .and_then(|options| Ok((target(&app.inventory, &options)?, options)));
    match parsed {
        Ok((target, options)) => {
            let log = LogState {
                follow: true,
                container: options.container,
                previous: options.previous,
                range: options.range,
                ..LogState::default()
            };
            show_pods(app, target, log, None);
        }
        Err(err) => {
            app.notify(err.to_string());
        }
    }
}

fn parse(
    arguments: &str,
    namespace: Option<String>,
    now: &ZonedDateTime,
) -> Result<Options, CommandError> {
    let mut options = Options {
        namespace,
        ..Options::default()
    };
    let mut words = shlex::split(arguments)
        .ok_or(CommandError::Usage)?
        .into_iter();
    while let Some(word) = words.next() {
        let (flag, attached) = match word.split_at_checked(2) {
            Some(("--", _)) => word.split_once('=').unwrap_or((&word, "")),
            Some((flag, rest)) if flag.starts_with('-') => (flag, rest.trim_start_matches('=')),
            _ => {
                options.words.push(word);
                continue;
            }
        };
        let mut value = || match attached {
            "" => words
                .next()
                .map(Some)
                .ok_or_else(|| CommandError::MissingValue(flag.into())),
            value => Ok(Some(value.to_owned())),
        };
        match (flag, attached) {
            ("-l" | "--selector", _) => options.selector = value()?,
            ("-n" | "--namespace", _) => options.namespace = value()?,
            ("-c" | "--container", _) => options.container = value()?,
            ("--since" | "--since-time", _) => {
                options.range = TimeRange::parse(&value()?.unwrap_or_default(), now)?;
            }
            ("-A" | "--all-namespaces", "") => options.namespace = None,
            ("-p" | "--previous", "") => options.previous = true,
            ("-f" | "--follow" | "--all-containers", "") => {}
            _ => return Err(CommandError::UnknownOption(word.clone())),
        }
    }
    Ok(options)
}

fn target(inventory: &Inventory, options: &Options) -> Result<Target, CommandError> {
    let namespace = options.namespace.clone();
    let typed = match (&options.selector, &options.words[..]) {
        (Some(text), []) => {
            let selector =
                Selector::parse(text).ok_or_else(|| CommandError::Selector(text.clone()))?;
            return Ok(Target::Labels {
                namespace,
                selector,
                text: text.clone(),
            });
        }
        (None, [name]) if !name.contains('/') => format!("pod/{name}"),
        (None, words @ ([_] | [_, _])) => words.join(" "),
        _ => return Err(CommandError::Usage),
    };
    let object = find(inventory, typed, namespace)?;
    let target = Target::Objects(vec![object.clone()]);
    if !runs_pods(inventory, &object) && target.pods(inventory).is_empty() {
        return Err(CommandError::NoPods(object.short()));
    }
    Ok(target)
}

/// Finds the one object that `typed` names.
fn find(
    inventory: &Inventory,
    typed: String,
    namespace: Option<String>,
) -> Result<ObjectRef, CommandError> {
    let subject = Subject::as_typed(&typed)?;
    let kind = inventory.kinds_matching(&subject.kind).into_iter().next();
    let kind = kind.ok_or_else(|| CommandError::UnknownKind(subject.kind.to_string()))?;
    let namespace = subject.namespace.as_deref().or(namespace.as_deref());
    let mut keys: Vec<Key> = match (Kind::parse(&kind), inventory.custom(&kind)) {
        (Some(kind), _) => inventory.keys_of(kind),
        (None, Some(table)) => table.keys().cloned().collect(),
        (None, None) => Vec::new(),
    };
    keys.retain(|key| {
        key.name == subject.name && namespace.is_none_or(|wanted| *wanted == *key.namespace)
    });
    match &keys[..] {
        [key] => Ok(ObjectRef::at(kind, key)),
        [] => {
            let place = namespace.map_or("any namespace".into(), |namespace| {
                format!("namespace {namespace}")
            });
            Err(CommandError::NotFound(typed, place))
        }
        _ => {
            let names: Vec<String> = keys.iter().map(|key| key.namespace.to_string()).collect();
            Err(CommandError::Ambiguous(typed, join_truncated(&names, 3)))
        }
    }
}
