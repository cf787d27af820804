//! Benchmarks on the real control plane in `KUBECONFIG`. The budgets are for 300 and for 10,000 pods.

use std::{
    io::Write,
    path::Path,
    process::{Command, Stdio},
    time::{Duration, Instant},
};

use redbutton::internal::{domain::Kind, sources::kube::read_list};
use secrecy::ExposeSecret;

use crate::{
    PODS,
    cluster::{PROTOBUF, client, get},
    console::{Console, IDLE, SETTLED, start},
    process::run,
    results::{Relative, ResultTable, median, percentile},
};

const ALL_PODS: &str = "/api/v1/pods?resourceVersion=0";

const OF_A_CORE: &str = "% of a core";

/// Runs these benchmarks.
pub fn measure(table: &mut ResultTable) {
    let folder = tempfile::tempdir().unwrap();
    let folder = folder.path();
    std::fs::copy(kubeconfig(), folder.join("kubeconfig")).unwrap();
    let pods = pod_count(folder);
    let is_large = pods >= PODS;
    if is_large {
        large_cluster(table, folder, pods);
    } else {
        let cpu_time = median(9, || run(folder, &["report"]).cpu_time);
        table.relative_time("report, CPU time", cpu_time, 1.1);
    }
    let mut console = Console::open(folder);
    console.watch(SETTLED);
    let idle = console.load(IDLE);
    if is_large {
        table.relative("CPU, idle", idle, OF_A_CORE, Relative::AtMost(1.1));
    } else {
        table.number("CPU, idle", idle, OF_A_CORE, Some(0.5));
    }
    table.number(
        "resident memory",
        console.memory("VmRSS"),
        "MiB",
        Some(if is_large { 90.0 } else { 60.0 }),
    );
    // It comes last, because it leaves more pods failing.
    if let Ok(command) = std::env::var("REDBUTTON_STORM") {
        let mut storm = Command::new("sh").args(["-c", &command]).spawn().unwrap();
        console.watch(Duration::from_secs(5));
        table.number(
            "CPU in a storm",
            console.load(Duration::from_secs(55)),
            OF_A_CORE,
            Some(8.0),
        );
        table.number(
            "resident memory after it",
            console.memory("VmRSS"),
            "MiB",
            None,
        );
        assert!(storm.wait().unwrap().success());
    }
}

fn large_cluster(table: &mut ResultTable, folder: &Path, pods: usize) {
    // They take turns, because a shared machine's speed drifts.
    let mut lists = Vec::new();
    let mut reports = Vec::new();
    let mut diagnoses = Vec::new();
    let mut diagnosis_memory: f64 = 0.0;
    for _ in 0..7 {
        lists.push(whole_list(folder));
        reports.push(run(folder, &["report"]).time);
        let diagnosis = run(folder, &["diagnose"]);
        diagnoses.push(diagnosis.time);
        diagnosis_memory = diagnosis_memory.max(diagnosis.peak_memory);
    }
    let list = percentile(&mut lists, 50);
    table.time("curl, the JSON list of all pods", list, None);
    // The pods of CronJobs come and go.
    let (_, full) = start(folder, pods - pods / 100);
    for (name, took, budget) in [
        ("start to the full pod table", full, 0.2),
        ("report", percentile(&mut reports, 50), 1.5),
        ("diagnose", percentile(&mut diagnoses, 50), 3.0),
    ] {
        table.time(name, took, None);
        table.number(
            "the same, × curl",
            took.div_duration_f64(list),
            "×",
            Some(budget),
        );
    }
    table.number(
        "diagnose, peak memory",
        diagnosis_memory,
        "MiB",
        Some(130.0),
    );
    let capture = run(folder, &["capture", "capture"]);
    table.number(
        "capture, peak memory",
        capture.peak_memory,
        "MiB",
        Some(200.0),
    );
}

/// Returns the time that curl needs to list all pods as JSON, uncompressed, from the server's watch
/// cache. The kubeconfig must have a token.
fn whole_list(folder: &Path) -> Duration {
    let kubeconfig = kube::config::Kubeconfig::read_from(folder.join("kubeconfig")).unwrap();
    let cluster = kubeconfig.clusters[0].cluster.as_ref().unwrap();
    let user = kubeconfig.auth_infos[0].auth_info.as_ref().unwrap();
    let token = user.token.as_ref().expect("a kubeconfig with a token");
    let began = Instant::now();
    let mut curl = Command::new("curl")
        .args(["--silent", "--fail", "--insecure", "--header", "@-"])
        // For curl's own user agent, the server indents the JSON, which takes twice as long.
        .args(["--user-agent", "budgets"])
        .arg(format!("{}{ALL_PODS}", cluster.server.as_ref().unwrap()))
        .stdin(Stdio::piped())
        .stdout(Stdio::null())
        .spawn()
        .unwrap();
    let mut headers = curl.stdin.take().unwrap();
    writeln!(headers, "Authorization: Bearer {}", token.expose_secret()).unwrap();
    drop(headers);
    assert!(curl.wait().unwrap().success());
    began.elapsed()
}

fn pod_count(folder: &Path) -> usize {
    let runtime = tokio::runtime::Runtime::new().unwrap();
    let kubeconfig = kube::config::Kubeconfig::read_from(folder.join("kubeconfig")).unwrap();
    let body = runtime.block_on(async { get(&client(kubeconfig).await, ALL_PODS, PROTOBUF).await });
    read_list(Kind::Pod, true, body).unwrap().len()
}

/// Returns the path in `KUBECONFIG`.
pub fn kubeconfig() -> String {
    let given = kube::config::Kubeconfig::read().unwrap();
    let mut servers = given
        .clusters
        .iter()
        .filter_map(|named| named.cluster.as_ref()?.server.as_ref());
    assert!(
        servers.all(|server| server.starts_with("https://127.0.0.1:")),
        "the benchmark only runs against servers on 127.0.0.1"
    );
    std::env::var("KUBECONFIG").unwrap()
}
