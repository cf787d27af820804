//! Network tools: `nc`, `ip` and `nmcli`.

use crate::gate::command::{
    Word,
    verdict::{Part, allowed, destructive, needs_confirmation},
    words::texts,
};

/// `nc -z HOST PORT` only checks whether the port is open.
pub(in crate::gate::command) fn connect(name: &str, arguments: &[Word], command: &str) -> Part {
    let runs = texts(arguments).any(|word| {
        let upper = word.to_uppercase();
        matches!(word, "-e" | "-c" | "--exec" | "--sh-exec")
            || upper.starts_with("EXEC:")
            || upper.starts_with("SYSTEM:")
    });
    let probes = texts(arguments).any(|word| word.starts_with('-') && word.contains('z'));
    if probes && !runs {
        allowed(command, "-z")
    } else {
        needs_confirmation(command, "opens a connection", name)
    }
}

const VALUES: [&str; 12] = [
    "-n",
    "-netns",
    "-f",
    "-family",
    "-m",
    "--mode",
    "--fields",
    "-g",
    "--get-values",
    "-rc",
    "-w",
    "--wait",
];
const DESTROYS: [&str; 6] = ["delete", "flush", "remove", "down", "disconnect", "clear"];
const READS: [&str; 10] = [
    "list",
    "lst",
    "status",
    "get",
    "identify",
    "pids",
    "monitor",
    "connectivity",
    "permissions",
    "hostname",
];

/// Skips leading flags. These tools do not bundle short flags.
fn after_own_flags(arguments: &[Word]) -> &[Word] {
    let mut rest = arguments;
    while let Some(first) = rest.first().filter(|word| word.text.starts_with('-')) {
        let takes = VALUES.contains(&first.text.as_str());
        rest = rest.get(if takes { 2 } else { 1 }..).unwrap_or_default();
    }
    rest
}

/// `ip` and `nmcli` accept any prefix of an object or an action.
pub(in crate::gate::command) fn ip_or_nmcli(
    name: &str,
    arguments: &[Word],
    command: &str,
) -> Option<Part> {
    let batch = |word: &str| matches!(word, "-b" | "-batch" | "-B" | "-force");
    if name == "ip" && texts(arguments).any(batch) {
        return Some(needs_confirmation(command, "runs a batch file", "-batch"));
    }
    let rest = after_own_flags(arguments);
    let object = rest.first()?.text.as_str();
    let Some(action) = rest.get(1).map(|word| word.text.as_str()) else {
        return Some(allowed(command, object));
    };
    let abbreviates =
        |full: &str, min_len: usize| action.len() >= min_len && full.starts_with(action);
    let shown = format!("{name} {object} {action}");
    // for a link, `s` means `set`
    let min_len = if matches!(object, "l" | "li" | "lin" | "link") {
        2
    } else {
        1
    };
    let read_only = abbreviates("show", min_len)
        || READS.iter().any(|item| abbreviates(item, 2))
        || action == "l"
        || object.starts_with("mon")
        || (name == "ip" && action == "dev");
    // `nmcli general hostname NAME` sets the name; `ip link set eno1 down` disables the link
    let sets = action == "hostname" && rest.len() > 2;
    let downs = abbreviates("set", 1) && rest.iter().skip(2).any(|word| word.text == "down");
    Some(
        if action == "del" || DESTROYS.iter().any(|item| abbreviates(item, 1)) || downs {
            destructive(command, action)
        } else if read_only && !sets {
            allowed(command, &shown)
        } else {
            needs_confirmation(command, &format!("`{shown}` changes something"), action)
        },
    )
}
