//! What happens in a day. Each act waits until it has had its effect, and for its notices.

use std::path::Path;

use super::{Day, power};
use crate::{node::eventually, support::soak::size};

pub type Act = (&'static str, fn(&mut Day<'_>));

pub const ACTS: [Act; 8] = [
    ("rollouts", rollouts),
    ("an installation and a removal", install_and_remove),
    ("a slow starter", slow_starter),
    ("a Job that fails once", failing_job),
    ("a slow crasher", slow_crasher),
    ("a CrashLoopBackOff", crash_loop),
    ("a reboot", reboot),
    ("a lost volume", lose_volume),
];

impl Day<'_> {
    fn kubectl(&self, line: &str) -> String {
        self.namespace.kubectl(&Vec::from_iter(line.split(' ')))
    }

    /// Runs a verb of kubectl on `tests/fixtures/node/day-NAME.yaml`, with its placeholders filled in.
    fn manifest(&self, verb: &str, name: &str, values: &[(&str, u32)]) {
        let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/fixtures/node");
        let mut text = std::fs::read_to_string(folder.join(format!("day-{name}.yaml"))).unwrap();
        for (placeholder, value) in values {
            text = text.replace(placeholder, &value.to_string());
        }
        let file = self.namespace.node.home.path().join("manifest.yaml");
        std::fs::write(&file, text).unwrap();
        self.namespace
            .kubectl(&[verb, "-f", file.to_str().unwrap()]);
    }

    pub fn rolled_out(&self, workload: &str) {
        self.kubectl(&format!("rollout status {workload} --timeout=180s"));
    }

    /// Waits until `kubectl get` prints a value.
    fn until(&self, query: &str, expected: &str) {
        eventually(|| match self.kubectl(&format!("get {query}")) {
            found if found == expected => Ok(()),
            found => Err(format!("{query} is {found}")),
        });
    }
}

fn rollouts(day: &mut Day<'_>) {
    for _ in 0..size(2, 6) {
        day.kubectl("rollout restart deploy/cache");
        day.rolled_out("deploy/cache");
    }
    for replicas in [3, 1] {
        day.kubectl(&format!("scale deploy/cache --replicas={replicas}"));
        day.rolled_out("deploy/cache");
    }
}

fn install_and_remove(day: &mut Day<'_>) {
    day.manifest("apply", "install", &[]);
    day.rolled_out("deploy/wiki");
    day.manifest("delete", "install", &[]);
}

fn slow_starter(day: &mut Day<'_>) {
    day.manifest("apply", "slow-starter", &[("@SECONDS@", size(20, 90))]);
    day.rolled_out("deploy/search");
}

fn failing_job(day: &mut Day<'_>) {
    day.kubectl("create job export-1 --from=cronjob/export");
    day.hear("export");
    day.kubectl("create job export-2 --from=cronjob/export");
    day.until("job export-2 -o=jsonpath={.status.succeeded}", "1");
}

/// One restart does not ring. The back-off after the third crash does.
fn slow_crasher(day: &mut Day<'_>) {
    let crashes = size(1, 3);
    let values = [("@SECONDS@", size(20, 60)), ("@CRASHES@", crashes)];
    day.manifest("apply", "slow-crasher", &values);
    let restarts = "pods -l app=feeds -o=jsonpath={..restartCount}";
    for count in 1..=crashes {
        day.until(restarts, &count.to_string());
    }
    if crashes > 1 {
        day.hear("feeds");
    }
}

fn crash_loop(day: &mut Day<'_>) {
    day.kubectl("set env deploy/web BROKEN=yes");
    day.hear("web");
    day.kubectl("set env deploy/web BROKEN-");
    day.rolled_out("deploy/web");
}

fn reboot(day: &mut Day<'_>) {
    power(day.namespace.node, "off");
    day.hear("node1");
    power(day.namespace.node, "on");
    day.console.wait("node1 restarted; its ");
}

fn lose_volume(day: &mut Day<'_>) {
    day.kubectl("delete pvc data-db-0 --wait=false");
    day.hear("PVC data-db-0 was deleted, and loses its data");
    day.kubectl("delete pod db-0");
    day.hear(&format!(
        "the data of PVC {}/data-db-0 was deleted",
        day.namespace.name
    ));
    day.rolled_out("statefulset/db");
}
