//! Command lines that cover every option of `new` and every result of `advise`.

use std::{fs, process::Command};

use super::{Home, objects};

const SEED_LAB: &str = "--profile seed-lab";
const NEUTRAL: &str = "--profile neutral --repo-url https://git.example/lab.git";

/// Options of `new app NAME --image IMAGE`, for both profiles.
const APPS: [&str; 9] = [
    "",
    "--dump ../dump --issuer acme -n 2026-01-01 --overlay on --project 123 --revision 1.10 --argocd-namespace gitops",
    "--port 3000 --size medium --uid 1001 --probe-path '/healthz?full=1&a=#' --no-ingress",
    "--size large --why 'a: \"b\" #c' --replicas 3 --storage 10Gi --mount /srv",
    "--storage 1Gi --write-heavy --probe-command 'test -f /tmp/ok'",
    "--storage 2000000000 --storage-class fast --env HOME=/data --env ON=no --env 'A=x\ny: z'",
    "--host web.example.com --issuer acme --ingress-class nginx --ingress-namespace ingress",
    "--secret API_KEY --secret DB_PASSWORD --secret-store vault",
    "--secret API_KEY --sealed",
];
/// Other command lines of `new`, for both profiles.
const OTHERS: [&str; 6] = [
    "app db --image registry.example/postgres:17 --storage 20Gi --mount /var/lib/postgresql",
    "app sonarr --image registry.example/sonarr:4 --remote zurg --rclone-image registry.example/rclone:1",
    "app films --image registry.example/films:4 --media --remote drive --writable drive --secret-store vault --size large --why transcodes --rclone-image registry.example/rclone:1",
    "vm dev --ssh-key ../key.pub",
    "vm no --ssh-key ../key.pub -n vms --size heavy --disk 100Gi --image registry.example/disk:9",
    "vm copy --ssh-key ../key.pub --clone templates/rhel9 --storage-class shared",
];
/// The answers that lead to each result of `advise`.
const ADVICE: [&str; 9] = [
    "storage --answer existing=yes",
    "storage --answer existing=no --answer shared=yes",
    "storage --answer existing=no --answer shared=no --answer migrates=no --answer writes=yes",
    "scheduling --answer device=yes",
    "scheduling --answer device=no --answer bandwidth=yes --name plex",
    "scheduling --answer device=no --answer bandwidth=no --name no -n 123",
    "ingress --answer protocol=http",
    "ingress --answer protocol=http --name true -n 123",
    "ingress --answer protocol=other",
];

/// The manifests that a command line generates.
pub struct Case {
    pub line: String,
    pub profile: &'static str,
    pub manifests: String,
}

impl Case {
    /// Whether it has rclone sidecars, which must be privileged.
    pub fn is_media(&self) -> bool {
        self.manifests.contains("mountPropagation: Bidirectional")
    }
}

/// Runs each command line of `new`. The manifests are the Application, and what `kustomize` builds
/// from the path that it names.
pub fn of_new() -> Vec<Case> {
    let apps = APPS.map(|options| format!("app web --image registry.example/web:1.2 {options}"));
    let mut cases = Vec::new();
    for arguments in apps.iter().map(String::as_str).chain(OTHERS) {
        for (profile, flags) in [("seed-lab", SEED_LAB), ("neutral", NEUTRAL)] {
            let home = Home::new();
            let line = format!("new {arguments} {flags}");
            home.run(&line);
            let name = arguments.split(' ').nth(1).unwrap();
            let application = home.checkout().join(format!("argocd-apps/{name}.yaml"));
            let application = fs::read_to_string(application).unwrap();
            let path = objects(&application)[0]["spec"]["source"]["path"].clone();
            let mut kustomize = Command::new("kustomize");
            kustomize
                .arg("build")
                .arg(home.checkout().join(path.as_str().unwrap()));
            let built = kustomize.output().unwrap();
            let stderr = String::from_utf8_lossy(&built.stderr);
            assert!(
                built.status.success() && stderr.is_empty(),
                "{line}: {stderr}"
            );
            let manifests = format!(
                "{application}---\n{}",
                String::from_utf8_lossy(&built.stdout)
            );
            cases.push(Case {
                line,
                profile,
                manifests,
            });
        }
    }
    cases
}

/// Runs each command line of `advise`.
pub fn of_advise() -> Vec<Case> {
    let home = Home::new();
    let cases = ADVICE.iter().flat_map(|arguments| {
        ["seed-lab", "neutral"].map(|profile| {
            let line = format!("advise {arguments} -o yaml --profile {profile}");
            let manifests = home.run(&line);
            Case {
                line,
                profile,
                manifests,
            }
        })
    });
    cases.collect()
}
