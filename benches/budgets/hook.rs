//! The pre-push hook against a real API server, for a repository with 25 Applications.

use crate::{process, real, results::ResultTable};
use serde_json::{Value, json};
use std::{
    fs,
    path::Path,
    process::Command,
    time::{Duration, Instant},
};

pub const COMMIT: &str =
    "git add -A; git -c user.name=bench -c user.email=bench@example.com commit -m Change";

/// Runs a shell line in which `$0` is the program, and returns its time and what it printed.
pub fn run(dir: &Path, line: &str) -> (Duration, String) {
    let mut shell = Command::new("sh");
    shell
        .args(["-ec", &format!("exec 2>&1; {line}")])
        .arg(process::program())
        .current_dir(dir)
        .env("HOME", dir.join(".git"))
        .env("KUBECONFIG", real::kubeconfig());
    let began = Instant::now();
    let output = shell.output().unwrap();
    let printed = String::from_utf8_lossy(&output.stdout).into_owned();
    assert!(output.status.success(), "{line}: {printed}");
    (began.elapsed(), printed)
}

fn median(dir: &Path, line: &str, expected: &str) -> Duration {
    let mut times = [(); 5].map(|()| {
        let (took, printed) = run(dir, line);
        assert!(printed.contains(expected), "{printed}");
        took
    });
    times.sort();
    times[2]
}

/// The last line of `times` has the user and the system time of the shell's children, each as `0m0.5s`.
pub fn cpu_time(dir: &Path, line: &str) -> Duration {
    let (_, printed) = run(dir, &format!("{line}; times"));
    let times = printed
        .lines()
        .last()
        .unwrap()
        .split_whitespace()
        .map(|time| {
            let (minutes, seconds) = time.trim_end_matches('s').split_once('m').unwrap();
            60.0 * minutes.parse::<f64>().unwrap() + seconds.parse::<f64>().unwrap()
        });
    Duration::from_secs_f64(times.sum())
}

fn write_app(dir: &Path, name: &str, image: &str) {
    let metadata = json!({"name": name, "namespace": "default"});
    let labels = json!({"app": name});
    let template = json!({"metadata": {"labels": labels}, "spec": {"containers": [{"name": "app", "image": image}]}});
    let source = json!({"repoURL": dir.join(".git/remote"), "path": name});
    let files: [(String, Value); 4] = [
        (
            format!("{name}/kustomization.yaml"),
            json!({"resources": ["deployment.json", "service.json"]}),
        ),
        (
            format!("{name}/deployment.json"),
            json!({"apiVersion": "apps/v1", "kind": "Deployment", "metadata": metadata, "spec": {"selector": {"matchLabels": labels}, "template": template}}),
        ),
        (
            format!("{name}/service.json"),
            json!({"apiVersion": "v1", "kind": "Service", "metadata": metadata, "spec": {"selector": labels, "ports": [{"port": 80}]}}),
        ),
        (
            format!("apps/{name}.json"),
            json!({"apiVersion": "argoproj.io/v1alpha1", "kind": "Application", "metadata": metadata,
            "spec": {"project": "default", "source": source, "destination": {"name": "in-cluster"}, "syncPolicy": {"automated": {"prune": true}}}}),
        ),
    ];
    for (file, manifest) in files {
        fs::create_dir_all(dir.join(&file).parent().unwrap()).unwrap();
        fs::write(dir.join(file), manifest.to_string()).unwrap();
    }
}

pub fn measure(table: &mut ResultTable) {
    const PUSH: &str = "git push --dry-run origin main";
    let folder = tempfile::tempdir().unwrap();
    let dir = folder.path();
    (0..25).for_each(|number| write_app(dir, &format!("hook-{number}"), "app:1"));
    run(
        dir,
        &format!(
            "git init -b main; git init --bare .git/remote; git remote add origin \"$PWD/.git/remote\"; {COMMIT}; git push origin main"
        ),
    );
    run(
        dir,
        &format!(
            "kubectl apply -f apps; kubectl apply -k hook-0; \"$0\" check --install-hook; touch README; {COMMIT}"
        ),
    );
    table.time(
        "the hook, for a push that reaches no Application",
        median(dir, PUSH, "● Nothing changes"),
        Some(1000),
    );

    write_app(dir, "hook-0", "app:2");
    run(dir, COMMIT);
    let plain = median(
        dir,
        "kustomize build hook-0 | kubectl apply --dry-run=server -f -",
        "configured",
    );
    let hook = median(dir, PUSH, "● hook-0");
    table.time("`kustomize build` with a server-side dry run", plain, None);
    table.time(
        "the hook for one changed Application, beyond that",
        hook.saturating_sub(plain),
        Some(1000),
    );

    let fill = "for dir in $(seq 1000); do mkdir -p other/$dir; for file in $(seq 10); do echo \"key: $dir-$file\" >other/$dir/$file.yaml; done; done";
    run(
        dir,
        &format!("{fill}; {COMMIT}; git push --no-verify origin main; date >README; {COMMIT}"),
    );
    table.time(
        "the CPU time of the hook for no Application, among 10,000 files",
        cpu_time(dir, PUSH),
        Some(1000),
    );
    run(dir, "kubectl delete -f apps; kubectl delete -k hook-0");
}
