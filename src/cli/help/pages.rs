//! The task, the global flags and the examples of each command. Summaries and the help of flags are
//! the doc comments of their definitions.

/// The commands by task, in the order of `--help`.
#[rustfmt::skip]
pub(super) const GROUPS: &[(&str, &[&str])] = &[
    ("Get started", &["init", "doctor", "config", "completions", "lab"]),
    ("Find what is wrong", &["report", "diagnose", "timeline", "policy"]),
    ("Plan", &["capacity", "advise"]),
    ("Change through Git", &["check", "fix", "new"]),
    ("Change the cluster directly", &["run", "volumes", "journal"]),
    ("Share with a colleague or a model", &["evidence", "capture", "mcp"]),
    ("Look up", &["keys", "actions", "runbooks", "man"]),
];

/// A command line, and what it does.
pub(super) type Example = (&'static str, &'static str);

/// The help of a command without subcommands, or of the console.
struct Page {
    /// The words after `redbutton`.
    path: &'static str,
    /// The global flags that matter to it, separated by spaces.
    flags: &'static str,
    /// The first one also stands for the command in the help above it.
    examples: &'static [Example],
}

const fn page(path: &'static str, flags: &'static str, examples: &'static [Example]) -> Page {
    Page {
        path,
        flags,
        examples,
    }
}

/// The flags of a command that only reads a cluster.
const READS: &str = "context namespace dump demo";
/// The flags of a command that looks for causes.
const DIAGNOSES: &str = "context namespace dump demo read-secrets";
/// The flags of a command that measures a cluster against the profile.
const MEASURES: &str = "context namespace dump demo profile";

#[rustfmt::skip]
const PAGES: &[Page] = &[
    page("", "", &[
        ("redbutton --demo", "Try the console on a simulated cluster"),
        ("redbutton", "Open it where you left it; ? shows its keys"),
        ("redbutton pods -n shop", "Open it on a view, such as any kind of object"),
    ]),

    page("init", "config kubeconfig context request-timeout", &[
        ("redbutton init", "Connect the current context and the systems around it"),
        ("redbutton init --role | oc apply -f -", "Create the ClusterRole that reading needs"),
    ]),
    page("doctor", "config kubeconfig context request-timeout", &[
        ("redbutton doctor", "Test everything that is configured"),
        ("redbutton doctor --context staging --request-timeout 2m", "Test another, slow cluster"),
    ]),
    page("config check", "config profile", &[
        ("redbutton config check", "Find mistakes, with their line and field"),
    ]),
    page("config settings", "", &[
        ("redbutton config settings", "See what can be set"),
    ]),
    page("config init", "config", &[
        ("redbutton config init", "Start a file to edit by hand"),
    ]),
    page("config path", "config", &[
        ("redbutton config path", "Find the file"),
    ]),
    page("config schema", "", &[
        ("redbutton config schema > redbutton.schema.json", "Save the schema for your editor"),
    ]),
    page("completions", "", &[
        ("redbutton completions zsh > ~/.zfunc/_redbutton", "Install them for zsh, if ~/.zfunc is in your fpath"),
        ("redbutton completions fish | source", "Load them in this fish session"),
    ]),
    page("lab serve", "fault", &[
        ("redbutton lab serve --dir /tmp/lab", "Serve it, with a kubeconfig and a config.toml in /tmp/lab"),
        ("redbutton lab serve --dir /tmp/lab --git --fault oom", "Serve one fault, and a repository to fix it in"),
    ]),
    page("lab faults", "", &[
        ("redbutton lab faults", "List the names for --fault"),
    ]),

    page("report", MEASURES, &[
        ("redbutton report", "See the state of everything"),
        ("redbutton report -o html > report.html", "Write one page to send, with causes and fixes"),
        ("redbutton report -o prometheus", "Print metrics, as for a cron job"),
    ]),
    page("diagnose", DIAGNOSES, &[
        ("redbutton diagnose deploy/shop/web", "Explain why a Deployment fails"),
        ("redbutton diagnose", "List all incidents"),
        ("redbutton diagnose --dump must-gather.tar.gz", "List those in saved files"),
    ]),
    page("timeline", READS, &[
        ("redbutton timeline deploy/shop/web", "See what changed around a Deployment"),
        ("redbutton timeline -n shop", "See what changed in a namespace"),
    ]),
    page("policy", MEASURES, &[
        ("redbutton policy -n shop", "Check one namespace"),
        ("redbutton policy --dump ~/gitops", "Check the manifests of a checkout, as in CI"),
        ("redbutton policy --rules", "List the rules"),
    ]),

    page("capacity", MEASURES, &[
        ("redbutton capacity --what-if '3 x medium'", "See whether three more pods fit, and where"),
        ("redbutton capacity --lose worker-2", "See whether the pods of a node fit on the others"),
        ("redbutton capacity", "See what has grown, what fills up and what to resize"),
    ]),
    page("advise", MEASURES, &[
        ("redbutton advise storage", "Choose a StorageClass by answering questions"),
        ("redbutton advise scheduling deploy/shop/web", "Assess where a Deployment runs"),
    ]),

    page("check", MEASURES, &[
        ("redbutton check", "Check the commits that are not pushed yet"),
        ("redbutton check --install-hook", "Have every `git push` checked"),
        ("redbutton check --offline --base origin/main", "Check a branch in CI, without a cluster"),
    ]),
    page("fix", DIAGNOSES, &[
        ("redbutton fix deploy/shop/web", "Print the patch, and change nothing"),
        ("redbutton fix deploy/shop/web --push", "Commit it, see what Argo CD will sync, and push"),
        ("redbutton fix deploy/shop/web --set spec.replicas=2 --commit", "Commit a value of your own"),
    ]),
    page("new app", "context namespace profile", &[
        ("redbutton new app wiki --image registry.example/wiki:2.5", "Write an application to your checkout"),
        ("redbutton new app db --image postgres:17 --storage 10Gi --print", "Only print one that has a PVC"),
    ]),
    page("new vm", "context namespace profile", &[
        ("redbutton new vm dev --ssh-key ~/.ssh/id_ed25519.pub", "Write a VM that you can log in to"),
    ]),
    page("new operator", "context namespace profile", &[
        ("redbutton new operator certs --chart ./charts/certs", "Write the manifests of a local chart"),
    ]),

    page("run", "context read-only", &[
        ("redbutton run --explain --impact -- oc delete namespace shop", "Only see what would happen"),
        ("redbutton run -- oc delete pvc data -n shop", "See what would be lost, then confirm or cancel"),
        ("redbutton run --learn 'oc label *' -- oc label pod web-0 team=a", "Confirm once, and approve such commands from now on"),
    ]),
    page("volumes keep", "context", &[
        ("redbutton volumes keep", "Make the data of every PVC outlive its deletion"),
    ]),
    page("volumes guard", "context", &[
        ("redbutton volumes guard --yes", "Protect new PVCs against kubectl, merges and assistants"),
        ("redbutton volumes guard --remove", "Take the guard away"),
    ]),
    page("volumes list", READS, &[
        ("redbutton volumes list -n shop", "See which volumes of a namespace are kept"),
    ]),
    page("volumes rebind", "context", &[
        ("redbutton volumes rebind shop/data", "Bring back a deleted PVC whose volume was kept"),
        ("redbutton volumes rebind pvc-6f1d2a --to store/data", "Give a renamed app its data"),
    ]),
    page("volumes restore", "context namespace", &[
        ("redbutton volumes restore shop/data", "Restore a PVC from its newest copy"),
        ("redbutton volumes restore shop/data --beside", "Restore a copy next to the PVC"),
        ("redbutton volumes restore --backup nightly -n shop", "Restore a deleted namespace from Velero"),
    ]),
    page("volumes free", "context", &[
        ("redbutton volumes free pvc-6f1d2a", "Give up the data of a deleted PVC"),
        ("redbutton volumes free --temporary", "Free old boot images and scratch volumes"),
    ]),
    page("volumes unkeep", "context", &[
        ("redbutton volumes unkeep", "Undo `volumes keep`"),
    ]),
    page("journal search", "config", &[
        ("redbutton journal search drain worker-2", "Find out when a node was drained"),
    ]),
    page("journal add", "config", &[
        ("redbutton journal add Storage 'Replaced a disk in the NAS'", "Note work that you did elsewhere"),
    ]),
    page("journal verify", "config", &[
        ("redbutton journal verify", "Check that the record is whole"),
    ]),

    page("evidence", DIAGNOSES, &[
        ("redbutton evidence pod/shop/web-0 > fault.md", "Save one fault, to paste into a ticket or a chat"),
    ]),
    page("capture", "context read-secrets", &[
        ("redbutton capture before-upgrade", "Save a dump of the cluster"),
        ("redbutton capture ticket.tar.gz", "Save it as one archive"),
        ("redbutton --dump before-upgrade", "Open the console on it later"),
    ]),
    page("mcp", "context dump demo read-only read-secrets", &[
        ("redbutton mcp --context staging", "The command to enter in your assistant's MCP settings"),
    ]),

    page("keys", "config", &[
        ("redbutton keys | grep log", "Find the keys for logs"),
    ]),
    page("actions", "config", &[
        ("redbutton actions | grep Node", "See what can be done to a node, and at which tier"),
    ]),
    page("runbooks show", "", &[
        ("redbutton runbooks show oom-killed", "Read about containers that run out of memory"),
    ]),
    page("runbooks list", "", &[
        ("redbutton runbooks list", "Find the ID of a runbook"),
    ]),
    page("runbooks test", "", &[
        ("redbutton runbooks test mine.toml < app.log", "See which lines of a log your runbook matches"),
    ]),
    page("man", "", &[
        ("redbutton man | man -l -", "Read about all commands and flags"),
    ]),
];

fn find(path: &str) -> Option<&'static Page> {
    PAGES.iter().find(|page| page.path == path)
}

/// Returns the examples of a command. One that has subcommands gets the first of each.
pub(super) fn examples(path: &str) -> Vec<Example> {
    if let Some(page) = find(path) {
        return page.examples.to_vec();
    }
    let prefix = format!("{path} ");
    let below = PAGES.iter().filter(|page| page.path.starts_with(&prefix));
    below
        .filter_map(|page| page.examples.first().copied())
        .collect()
}

/// Whether the help of a command describes the global flag with this long name. That of the console
/// describes them all.
pub(super) fn describes_flag(path: &str, long: &str) -> bool {
    let is_listed = |page: &Page| page.flags.split(' ').any(|flag| flag == long);
    path.is_empty() || find(path).is_some_and(is_listed)
}
