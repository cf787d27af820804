//! The configuration template that `config init` writes.

/// A configuration with every option commented out and explained. Lines that begin with `#: ` are
/// options; remove the prefix to enable one.
pub(crate) const TEMPLATE: &str = r##"# Configuration of redbutton. Every setting is optional. Remove the "#: " prefix to enable one.
# Validate this file with `redbutton config check`; test the backends with `redbutton doctor`.

# neutral, seed-lab, or the path of your own profile (nodes, link speeds, storage, thresholds).
#: profile = "neutral"

# auto (follows the terminal's background), dark, light, either, high-contrast, colour-blind, or your own in themes/NAME.toml.
#: theme = "auto"

# Capture the mouse for scrolling and clicks.
#: mouse = false

# Refuse all changes. Cannot be overridden in the program.
#: read-only = false

# The time that any server has for one request; 0 for no limit. --request-timeout wins over it.
#: request-timeout = "60s"

#: [console]
# The view to start with, as the command bar names it. Without this, the last view of the context comes back.
#: first-view = "overview"
# default, or k9s: s is shell, d describes, l shows logs and q goes back. [keys] applies on top.
#: key-preset = "default"
# Count the incidents in the terminal's title, and ring and notify for a new critical one.
#: notify = true

#: [kube]
# Namespaces to try if you do not have permission to list cluster-wide.
#: namespaces = []
#: no-metrics = false
#: no-kubelet-stats = false

# Settings for a context of your kubeconfig, and for the others with its server and user.
#: [[context]]
#: name = "production"
#: read-only = true
#: profile = "neutral"
#: colour = "red"

# Argo CD. Secrets are never written here: name an environment variable, a file with mode 0600,
# or a command that prints the secret, such as { command = ["bw", "get", "password", "argocd"] }.
#: [[argocd]]
#: name = "argocd"
#: url = "https://argocd.example.com"
#: token = { env = "ARGOCD_AUTH_TOKEN" }
# Or: username = "admin" and password = { file = "~/.secrets/argocd" }
# Or: cli-config = "~/.config/argocd/config" and cli-context = "argocd.example.com"
# Trust: system roots, or ca-file = "/etc/ssl/lab-ca.pem", or fingerprint = "AA:BB:…" (SHA-256).

# Proxmox VE: a host or a cluster.
#: [[proxmox]]
#: name = "pve"
#: url = "https://pve.example.com:8006"
#: token-id = "redbutton@pve!console"
#: token = { env = "PROXMOX_TOKEN" }
# Or a user: username = "redbutton@pve" and password = { file = "~/.secrets/pve" }
#: fingerprint = "00:11:22:33:44:55:66:77:88:99:AA:BB:CC:DD:EE:FF:00:11:22:33:44:55:66:77:88:99:AA:BB:CC:DD:EE:FF"

#: [proxmox-hosts]
# Reading the SMART status may wake a disk that sleeps. Without it, a failing disk is not reported.
#: no-smart = true

# Shells in Proxmox VE guests: a container through its host with `pct enter`, a VM by its own address.
# Your ~/.ssh/config applies too.
#: [ssh]
# Any other user than root runs `pct enter` with sudo.
#: host-user = "root"
# Without this, a VM's cloud-init user logs in, or else the one that ssh chooses.
#: guest-user = "admin"
#: options = ["-J", "bastion.example.com"]
# Destinations in place of the addresses that Proxmox VE reports: hosts by name, guests by VMID or name.
#: [ssh.hosts]
#: pve2 = "pve2.example.com"
#: [ssh.guests]
#: 215 = "debian@nautobot.example.com"

# Prometheus or Thanos Querier, and Alertmanager. On OpenShift neither section is needed: the monitoring
# Routes are read with your token. Both take the same keys; enabled = false switches one off.
#: [prometheus]
#: url = "https://prometheus.example.com"
# The contexts of the cluster that it monitors. Without this list it applies to all.
#: contexts = ["production"]
#: token = { env = "PROMETHEUS_TOKEN" }
# Or: username and password. Or: cluster-token = true, which sends the context's token to the url.
# Trust: system roots, or ca-file, or fingerprint.
#: [alertmanager]
#: url = "https://monitoring.example.com/alertmanager"
#: contexts = ["production"]

# Endpoints whose reachability and latency are monitored; no other endpoint is probed.
#: [[probe]]
#: name = "storage"
#: host = "192.0.2.10"
#: port = 2049
# tls = true reads the certificate's expiry date; dns = "www.example.com" queries a DNS server.
#: tls = false
#: interval = "15s"
#: timeout = "2s"

# Local checkouts of the repositories that Argo CD deploys from, for `redbutton fix`.
#: [[repository]]
#: url = "https://git.example.com/lab/gitops.git"
#: checkout = "~/gitops"

# A config management plugin of Argo CD that only runs "kustomize" or "helm", or prints "manifests".
#: [[plugin]]
#: name = "kustomize-with-secrets"
#: runs = "kustomize"
#: [[plugin]]
#: name = "helm-with-secrets"
#: runs = "helm"
#: value-files = ["values-lab.yaml"]
#: values-variable = "HELM_VALUES"
# For any other plugin, the only paths that it reads. A push that changes none of them does not reach it.
#: [[plugin]]
#: name = "render-tenants"
#: paths = ["tenants"]

# Accept until a date that `redbutton check` cannot render an Application. `*` matches any text.
#: [check]
#: [[check.suppress]]
#: application = "tenants"
#: reason = "CI renders it"
#: until = "2026-12-31"

# A language model for `redbutton diagnose SUBJECT --ask` and the console. Masked evidence is sent to it only
# when you ask, and the first question is shown to you before it is sent. `redbutton init` sets one up.
#: [assistant]
#: url = "http://127.0.0.1:11434/v1"
#: model = "qwen3:14b"
# If the server needs an API key: token = { env = "MODEL_API_KEY" }
# Or, in place of url and model, a program that reads standard input: command = ["llm", "-m", "NAME"]
#: timeout = "3m"
# Lower this for a model with a small context. The model can ask for more reading until its last round.
#: max-evidence-kb = 60
#: max-rounds = 3
# It reads only in the namespaces of the evidence, and in these.
#: namespaces = ["openshift-storage"]

# Break-glass: how long changes stay enabled, and the delay before confirming a batch or data loss.
#: [glass]
#: minutes = 15
#: cool-down-seconds = 5

# Raise the tier of an action (observe, nudge, disrupt, destroy, catastrophe). Tiers cannot be lowered.
# `redbutton actions` lists the names.
#: [tiers]
#: "pod.delete" = "destroy"

# The volumes that `redbutton volumes keep` leaves alone: PVCs as NAMESPACE/NAME, and StorageClasses.
# `*` matches any text. The annotation or label redbutton.io/keep: "false" excludes a PVC or PV too.
#: [volumes]
#: exclude = ["ci/*", "*/cache-*"]
#: exclude-classes = ["scratch"]

#: [journal]
#: dir = "~/.local/state/redbutton"
#: progress = "~/lab/PROGRESS.md"
# Approved commands. `redbutton run` runs them without breaking the glass or asking for confirmation, even if
# they make changes. In the console a change still needs the glass. Destructive commands are never approved.
#: approved = "~/.config/redbutton/approved.txt"

# Append every change that succeeds to that PROGRESS.md, from the console and from subcommands.
#: [progress]
#: auto-append = false

# Suppress findings of `redbutton policy` until a date, with a reason. In each part of the object
# (kind/namespace/name), `*` matches any text. After that date the findings are reported again.
# Thresholds and disabled rules are in the `[policy]` section of your profile.
#: [[policy.suppress]]
#: id = "host-namespace"
#: object = "DaemonSet/monitoring/node-exporter"
#: reason = "it collects metrics from the node itself"
#: until = "2026-12-31"

# Your own commands, on keys. They pass the same gate as typed commands. A placeholder is replaced inside one
# argument and never reaches a shell: {name}, {namespace}, {kind}, {resource}, {uid}, {context}, {server}, {node},
# {ip}, {container}, {image}, {selector}, {labels}, {label.KEY}. Without `kinds`, the command applies to all.
#: [[command]]
#: name = "stern"
#: key = "ctrl-l"
#: kinds = ["pods", "deployments"]
#: run = ["stern", "-n", "{namespace}", "{name}"]
# true gives it the terminal; false shows its output in a pane.
#: terminal = false

# Key bindings by action; `redbutton keys` lists them.
#: [keys]
#: "quit" = "q"
"##;
