//! Disk and storage tools whose verb is not the first argument.

use crate::gate::{
    Tier,
    command::{
        Word,
        catalog::catalog,
        verdict::{Part, allowed, destructive, needs_confirmation, part},
        words::texts,
    },
};

/// Classifies the TrueNAS middleware client. The last segment of the method name is the verb.
pub(in crate::gate::command) fn midclt(arguments: &[Word], command: &str) -> Part {
    const DESTROYS: [&str; 10] = [
        "delete", "destroy", "remove", "wipe", "purge", "rollback", "export", "detach", "format",
        "erase",
    ];
    let mut rest = texts(arguments).filter(|word| !word.starts_with('-'));
    let call = rest.next().unwrap_or_default();
    let method = rest.next().unwrap_or_default();
    let given: String = rest.flat_map(str::chars).filter(|c| *c != ' ').collect();
    let given = given.to_lowercase();
    let verb = method.rsplit('.').next().unwrap_or_default();
    let forced = given.contains("\"destroy\":true") || given.contains("\"force\":true");
    if call == "call" && (forced || DESTROYS.iter().any(|word| verb.contains(word))) {
        return destructive(command, method);
    }
    let reads = matches!(
        verb,
        "query" | "config" | "info" | "list" | "state" | "ready" | "version" | "status" | "stats"
    ) || verb.starts_with("get_")
        || verb.ends_with("_choices")
        || verb.ends_with("_info");
    if (call == "call" && reads) || call == "ping" {
        allowed(command, method)
    } else {
        needs_confirmation(command, "changes the storage server", method)
    }
}

/// `pvesh create …/status/stop`: the end of the path is the verb.
pub(in crate::gate::command) fn pvesh(arguments: &[Word], command: &str) -> Option<Part> {
    let mut plain = texts(arguments).filter(|word| !word.starts_with('-'));
    if plain.next()? != "create" {
        return None;
    }
    let path = plain.next()?.trim_end_matches('/');
    let verb = path.rsplit('/').next().unwrap_or_default();
    let stops = matches!(verb, "stop" | "reset" | "rollback" | "stopall");
    let halts = verb == "status" && plain.any(|word| matches!(word, "reboot" | "shutdown"));
    let destroys = stops || halts || catalog().words.destroy.iter().any(|item| item == verb);
    destroys.then(|| destructive(command, verb))
}

/// `parted DEVICE print`: what follows the device is the verb.
pub(in crate::gate::command) fn parted(arguments: &[Word], command: &str) -> Option<Part> {
    let plain: Vec<&str> = texts(arguments)
        .filter(|word| !word.starts_with('-'))
        .collect();
    let mut rest = plain.get(1..)?.iter();
    let mut seen = false;
    while let Some(word) = rest.next() {
        match *word {
            "print" | "p" | "help" | "quit" | "free" | "all" | "devices" | "list" => seen = true,
            "unit" | "u" => {
                rest.next();
            }
            _ => return None,
        }
    }
    seen.then(|| allowed(command, "parted print"))
}

/// `wipefs DEVICE` lists signatures; with `-a`, `-f` or `-o` it wipes them.
pub(in crate::gate::command) fn wipefs(arguments: &[Word], command: &str) -> Option<Part> {
    let wipes = texts(arguments).any(|word| {
        matches!(word, "--all" | "--offset" | "--force")
            || (word.starts_with('-') && !word.starts_with("--") && word.contains(['a', 'f', 'o']))
    });
    (!wipes).then(|| allowed(command, "wipefs"))
}

/// `dd` without an output file is read-only.
pub(in crate::gate::command) fn dd(arguments: &[Word], command: &str) -> Option<Part> {
    let mut targets = texts(arguments).filter_map(|word| word.strip_prefix("of="));
    let is_literal = arguments.iter().all(|word| !word.dynamic);
    let reads = targets.all(|target| matches!(target, "/dev/null" | "/dev/stdout"));
    (is_literal && reads && !arguments.is_empty()).then(|| allowed(command, "dd"))
}

/// Whether a size is negative: `-L -5G`, `-L-5G`, `--size=-5G`.
pub(super) fn is_negative_size(arguments: &[Word]) -> bool {
    let is_negative = |text: &str| {
        let mut letters = text.chars();
        letters.next() == Some('-') && letters.next().is_some_and(|c| c.is_ascii_digit())
    };
    texts(arguments).any(|text| {
        let mut values = ["-L", "-l", "--size=", "--extents="]
            .iter()
            .filter_map(|flag| text.strip_prefix(flag));
        is_negative(text) || values.any(is_negative)
    })
}

/// Shrinking a volume is destructive.
pub(in crate::gate::command) fn resize(
    name: &str,
    arguments: &[Word],
    command: &str,
) -> Option<Part> {
    let resizes = name.starts_with("lv") || texts(arguments).any(|word| word == "resize");
    let dry = texts(arguments).any(|word| matches!(word, "-t" | "--test"));
    (resizes && !dry && is_negative_size(arguments)).then(|| destructive(command, "-"))
}

/// A benchmark that writes to a device is destructive.
pub(in crate::gate::command) fn fio(arguments: &[Word], command: &str) -> Option<Part> {
    let text = texts(arguments).collect::<Vec<_>>().join(" ");
    let device = text.contains("/dev/") && !text.contains("/dev/shm/");
    let writes = ["write", "rw=rw", "trim"]
        .iter()
        .any(|mode| text.contains(mode));
    (device && writes).then(|| overwrites_device(command))
}

/// `mount` without a mount point only lists; `-t` and `-l` filter and format the list.
pub(in crate::gate::command) fn mount(arguments: &[Word], command: &str) -> Option<Part> {
    let mut rest = texts(arguments);
    while let Some(text) = rest.next() {
        match text {
            "-t" | "--types" => {
                rest.next();
            }
            "-l" | "-v" | "-lv" | "--show-labels" => {}
            _ => return None,
        }
    }
    Some(allowed(command, "mount"))
}

/// Whether a path is a device that the tool would overwrite.
pub(in crate::gate::command) fn is_device(word: &str, name: &str) -> bool {
    let harmless = match word {
        "/dev/null" | "/dev/stdout" | "/dev/stderr" | "/dev/tty" => true,
        "/dev/zero" | "/dev/random" | "/dev/urandom" | "/dev/stdin" => name != "tee",
        _ => word.starts_with("/dev/shm/"),
    };
    word.starts_with("/dev/") && !harmless
}

/// The verdict on overwriting a device.
pub(in crate::gate::command) fn overwrites_device(command: &str) -> Part {
    let reason = "overwrites a device";
    part(
        command,
        crate::gate::command::Verdict::Destructive,
        Tier::Catastrophe,
        reason,
        "/dev/",
    )
}
