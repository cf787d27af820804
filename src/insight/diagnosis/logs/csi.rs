//! Reads the errors of a CSI driver. Its error record often names no volume, so each is paired with
//! the request that it answers.

use std::sync::LazyLock;

use rustc_hash::FxHashMap;

use super::{
    echo::without_echoes,
    line::{self, Role},
    lines::Log,
    retry::Indirect,
};
use crate::{domain::Time, insight::diagnosis::LazyRegex};

/// Maximum number of errors that are kept of a log.
const MAX_ERRORS: usize = 48;

/// What a driver is asked to do.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(crate) enum Operation {
    Create,
    Attach,
    Mount,
    Resize,
    /// Unmount or detach.
    Release,
    Delete,
    /// A call on which no step in the life of a volume waits.
    Other,
}

const METHODS: [(&str, Operation); 13] = [
    ("CreateVolume", Operation::Create),
    ("ControllerPublishVolume", Operation::Attach),
    ("NodeStageVolume", Operation::Mount),
    ("NodePublishVolume", Operation::Mount),
    ("ExpandVolume", Operation::Resize),
    ("UnpublishVolume", Operation::Release),
    ("NodeUnstageVolume", Operation::Release),
    ("DeleteVolume", Operation::Delete),
    ("GetVolume", Operation::Other),
    ("ListVolumes", Operation::Other),
    ("CreateSnapshot", Operation::Other),
    ("DeleteSnapshot", Operation::Other),
    ("ListSnapshots", Operation::Other),
];

/// Matches the ID of a volume, the name of a provisioned PV, or the UID of a PVC.
static VOLUME: LazyLock<LazyRegex> = LazyLock::new(|| {
    LazyRegex::built_in(
        r#"volume_id\\*": ?\\*"([^"\\]+)|(pvc-[0-9a-z][0-9a-z-]*)|syncing claim "([0-9a-f-]{36})""#
            .into(),
    )
});

/// An error about one volume or one call, which no later success has ended.
#[derive(Clone, Debug)]
pub(crate) struct VolumeError {
    pub text: String,
    pub operation: Option<Operation>,
    /// `None` if the log does not show which request the error answers.
    pub volume: Option<String>,
    pub time: Option<Time>,
}

fn operation_in(line: &str) -> Option<Operation> {
    let mut methods = METHODS.iter();
    let (_, operation) = methods.find(|(name, _)| line.contains(name))?;
    Some(*operation)
}

fn volume_in(line: &str) -> Option<&str> {
    let groups = VOLUME.get()?.captures(line)?;
    Some(groups.iter().skip(1).flatten().next()?.as_str())
}

/// Whether an error is about a volume or a call, and not about the driver itself.
pub(crate) fn is_about_volume(line: &str) -> bool {
    let has = |word: &&str| line.contains(word);
    ["pvc-", "syncing claim", "GRPC error"].iter().any(has)
        || ["Volume", "Snapshot"].iter().any(has) && operation_in(line).is_some()
}

/// Returns the last occurrence of each error of each volume, oldest first.
pub(super) fn volume_errors(log: &Log<'_>) -> Vec<VolumeError> {
    let has_error = |text: &str| {
        line::has_error_word(text) || Indirect::from_error(text) == Some(Indirect::Exists)
    };
    let shapes = log.shapes.iter().map(|shape| {
        let text = log.lines[shape.last].text;
        shape.role >= Role::Plain
            && is_about_volume(text)
            && (shape.role >= Role::Error || has_error(&without_echoes(text)))
    });
    let is_error: Vec<bool> = shapes.collect();
    if !is_error.contains(&true) {
        return Vec::new();
    }
    let mut calls = Calls::default();
    let mut errors = FxHashMap::default();
    for (at, line) in log.lines.iter().enumerate() {
        if is_error[line.shape] {
            let (operation, volume) = calls.answer(line.text);
            errors.insert((operation, volume, line.shape), at);
        } else if line.text.contains(" response: ") && !line.text.contains("GRPC response") {
            let succeeded = calls.answer(line.text);
            errors.retain(|(operation, volume, _), _| {
                operation.is_none() || (*operation, *volume) != succeeded
            });
        } else if line.text.contains(" call: ") || line.text.contains(" request: ") {
            calls.request(line.text);
        }
    }
    let mut errors = Vec::from_iter(errors);
    errors.sort_unstable_by_key(|(_, at)| *at);
    let newest = errors.drain(errors.len().saturating_sub(MAX_ERRORS)..);
    newest
        .map(|((operation, volume, _), at)| VolumeError {
            text: log.lines[at].text.into(),
            operation,
            volume: volume.map(Into::into),
            time: log.exact_time(at),
        })
        .collect()
}

/// The requests that a log has shown since their last answer.
#[derive(Default)]
struct Calls<'a> {
    /// The volume of each operation; `None` while requests for several are open.
    open: FxHashMap<Operation, Option<&'a str>>,
    /// Drivers in Go name the method in a line of its own, and then no more.
    announced: Option<Operation>,
}

impl<'a> Calls<'a> {
    fn operation(&self, line: &str) -> Option<Operation> {
        let announced = if line.contains("GRPC ") {
            self.announced
        } else {
            None
        };
        operation_in(line).or(announced)
    }

    fn request(&mut self, line: &'a str) {
        if line.contains("GRPC call") {
            self.announced = operation_in(line);
            self.open.clear();
        }
        if let Some((operation, volume)) = self.operation(line).zip(volume_in(line)) {
            let open = self.open.entry(operation).or_insert(Some(volume));
            *open = open.filter(|other| *other == volume);
        }
    }

    fn answer(&mut self, line: &'a str) -> (Option<Operation>, Option<&'a str>) {
        let operation = self.operation(line);
        let requested = operation.and_then(|operation| self.open.remove(&operation)?);
        (operation, volume_in(line).or(requested))
    }
}

/// Returns a driver's own words in an event or a record, without what wraps them or a stack trace.
pub(crate) fn driver_message(text: &str) -> String {
    let message = if text.starts_with('{') {
        line::message(text)
    } else {
        text.into()
    };
    let plain = without_echoes(&message);
    let inner = plain.rsplit(" desc = ").next().unwrap_or_default();
    let inner = inner.split("\n    at ").next().unwrap_or_default();
    let output = inner.split_once("\"stderr\":").and_then(|(_, rest)| {
        let mut values = serde_json::Deserializer::from_str(rest).into_iter::<String>();
        values.next()?.ok().filter(|output| !output.is_empty())
    });
    let words: Vec<&str> = output
        .as_deref()
        .unwrap_or(inner)
        .split_whitespace()
        .collect();
    // A trace of Node.js repeats the error.
    let (first, second) = words.split_at(words.len() / 2);
    if first == second { first } else { &words }.join(" ")
}

#[cfg(test)]
mod tests {
    use super::*;

    const ERROR: &str = "ERROR method: NodeStageVolume error: no device\n";

    fn request(volume: &str) -> String {
        format!("INFO method: NodeStageVolume call: {{\"volume_id\":\"{volume}\"}}\n")
    }

    fn volumes(text: &str) -> Vec<Option<String>> {
        let errors = volume_errors(&Log::new(text, &[]));
        errors.into_iter().map(|error| error.volume).collect()
    }

    #[test]
    fn an_error_belongs_to_the_only_open_request() {
        let in_turn = request("a") + ERROR + &request("b") + ERROR;
        assert_eq!(volumes(&in_turn), [Some("a".into()), Some("b".into())]);
        assert_eq!(volumes(&(request("a") + &request("b") + ERROR)), [None]);
    }

    #[test]
    fn a_success_ends_only_the_errors_of_its_volume() {
        let log = |retried| {
            request("a") + ERROR + &request(retried) + "INFO method: NodeStageVolume response: {}"
        };
        assert_eq!(volumes(&log("a")), []);
        assert_eq!(volumes(&log("b")), [Some("a".into())]);
    }

    #[test]
    fn a_message_loses_its_wrappers() {
        for text in [
            "rpc error: code = Internal desc = no device no device\n    at f (a.js:1)",
            r#"failed: desc = {"code":32,"stderr":"no device\n","timeout":false}"#,
        ] {
            assert_eq!(driver_message(text), "no device");
        }
    }
}
