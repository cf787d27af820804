//! Pods that no SCC admits: the advice and every patch lead to a pod that the lab admits.

use serde_json::{Value, json};
use tokio::runtime::Runtime;

use super::{admission::deployment, repository::Repository};
use crate::{
    common::{run::Run, world::World},
    support::wait::until,
};

/// Fields of the pod and of its container, one that is refused, and the narrowest SCC for all.
const PODS: [[&str; 4]; 8] = [
    [
        "{securityContext: {runAsUser: 568, fsGroup: 568}}",
        "{securityContext: {runAsUser: 33}}",
        "fsGroup 568",
        "nonroot-v2",
    ],
    [
        "{}",
        "{securityContext: {runAsUser: 0}}",
        "runAsUser 0",
        "anyuid",
    ],
    [
        "{securityContext: {seccompProfile: {type: RuntimeDefault}}}",
        "{securityContext: {runAsUser: 0}}",
        "runAsUser 0",
        "privileged",
    ],
    [
        "{}",
        "{ports: [{containerPort: 53, hostPort: 53}]}",
        "hostPort 53",
        "hostnetwork-v2",
    ],
    [
        "{hostNetwork: true, securityContext: {supplementalGroups: [44]}}",
        "{}",
        "hostNetwork",
        "hostaccess",
    ],
    [
        "{volumes: [{name: films, nfs: {server: nas, path: /films}}]}",
        "{}",
        "nfs volumes",
        "hostmount-anyuid",
    ],
    [
        "{volumes: [{name: lun, iscsi: {lun: 1}}]}",
        "{}",
        "iscsi volumes",
        "privileged",
    ],
    [
        "{}",
        "{securityContext: {capabilities: {add: [NET_BIND_SERVICE, NET_RAW]}}}",
        "capability NET_RAW",
        "privileged",
    ],
];

/// A lab, and a checkout for the workloads of its namespace `default`.
struct Site {
    runtime: Runtime,
    world: World,
    repository: Repository,
}

impl Site {
    fn open() -> Option<Self> {
        let runtime = Runtime::new().unwrap();
        let repository = Repository::with_files(&[("README", "")])?;
        let world = runtime.block_on(World::open());
        std::fs::write(repository.path("kubeconfig"), world.lab.kubeconfig()).unwrap();
        Some(Self {
            runtime,
            world,
            repository,
        })
    }

    fn create(&self, group: &str, plural: &str, object: Value) -> Value {
        self.runtime.block_on(self.world.create(
            &format!("/apis/{group}/v1/namespaces/default/{plural}"),
            object,
        ))
    }

    fn commit_and_create(&self, name: &str, mut web: Value) {
        web["metadata"] = json!({"namespace": "default", "name": name});
        web["spec"]["template"]["spec"]["serviceAccountName"] = name.into();
        self.repository.write(
            &format!("{name}.yaml"),
            &serde_saphyr::to_string(&web).unwrap(),
        );
        self.repository.commit_all("Add a workload");
        self.world.lab.bring_in(&[
            json!({"apiVersion": "v1", "kind": "ServiceAccount", "metadata": web["metadata"]}),
        ]);
        self.create("apps", "deployments", web);
    }

    fn wait_for_refusal(&self, name: &str) {
        until("the pod is refused", || {
            let events = self
                .runtime
                .block_on(self.world.list("/api/v1/namespaces/default/events"));
            events.iter().any(|event| {
                event["message"]
                    .as_str()
                    .unwrap()
                    .contains(&format!("pods \"{name}-"))
            })
        });
    }

    fn grant(&self, account: &str, scc: &str) {
        let binding = json!({
            "metadata": {"name": account},
            "roleRef": {"kind": "ClusterRole", "name": format!("system:openshift:scc:{scc}")},
            "subjects": [{"kind": "ServiceAccount", "name": account, "namespace": "default"}],
        });
        self.create("rbac.authorization.k8s.io", "rolebindings", binding);
    }

    fn run(&self, line: &str) -> Run {
        Run::of(
            self.repository
                .redbutton()
                .args(line.split(' '))
                .env("KUBECONFIG", self.repository.path("kubeconfig"))
                .current_dir(self.repository.checkout()),
        )
    }

    /// Applies a patch, and asks the lab which SCC admits the result.
    fn admits_after(&self, name: &str, diff: &str) -> Value {
        let read =
            |file: &str| serde_saphyr::from_str::<Value>(&self.repository.read(file)).unwrap();
        self.repository.apply(diff);
        for added in self.repository.git(&["ls-files", "--others"]).lines() {
            self.create("rbac.authorization.k8s.io", "rolebindings", read(added));
        }
        let review = json!({"spec": read(&format!("{name}.yaml"))["spec"]});
        self.repository.git(&["stash", "--include-untracked"]);
        self.create(
            "security.openshift.io",
            "podsecuritypolicysubjectreviews",
            review,
        )["status"]["allowedBy"]["name"]
            .take()
    }
}

#[test]
fn the_narrowest_scc_is_named_and_every_patch_is_admitted() {
    let Some(site) = Site::open() else {
        return;
    };
    for (index, [pod, container, field, scc]) in PODS.into_iter().enumerate() {
        let name = &format!("case{index}");
        site.commit_and_create(name, deployment(pod, container));
        site.wait_for_refusal(name);
        let text = site.run(&format!("diagnose deploy/default/{name}")).stdout;
        assert!(
            text.contains(&format!("refuses {field}"))
                && text.contains(&format!("add-scc-to-user {scc} -z {name}"))
                && !text.contains("not usable"),
            "{text}"
        );

        let fix = format!("fix deploy/default/{name} --repo .");
        let choices = site.run(&fix).stderr.matches("  --choice").count();
        let patches: Vec<Run> = (1..=choices)
            .map(|choice| site.run(&format!("{fix} --choice {choice}")))
            .collect();
        assert!(
            patches
                .iter()
                .all(|run| run.stderr.contains("Passed:  SCC")),
            "{patches:#?}"
        );
        let admitting: Vec<Value> = patches
            .iter()
            .map(|run| site.admits_after(name, &run.stdout))
            .collect();
        assert!(
            admitting.iter().all(Value::is_string) && admitting.last() == Some(&scc.into()),
            "{admitting:?}: {patches:#?}"
        );
    }
}

#[test]
fn a_grant_that_exists_is_not_advised_and_is_respected_by_a_fix() {
    let Some(site) = Site::open() else {
        return;
    };
    let root = "{securityContext: {runAsUser: 0}}";
    site.grant("agent", "hostnetwork-v2");
    site.commit_and_create("agent", deployment("{hostNetwork: true}", root));
    site.wait_for_refusal("agent");
    let text = site.run("diagnose deploy/default/agent").stdout;
    assert!(
        text.contains("hostnetwork-v2 refuses runAsUser 0")
            && text.contains("add-scc-to-user privileged"),
        "{text}"
    );

    let mut pinned = deployment("{}", "{}");
    pinned["spec"]["template"]["metadata"]["annotations"] =
        json!({"openshift.io/required-scc": "hostaccess"});
    site.commit_and_create("pinned", pinned);
    site.wait_for_refusal("pinned");
    let text = site.run("diagnose deploy/default/pinned").stdout;
    assert!(text.contains("add-scc-to-user hostaccess"), "{text}");

    site.grant("legacy", "anyuid");
    site.commit_and_create("legacy", deployment("{}", root));
    // With --read-only, the bindings stand in for the review.
    for command in ["fix", "--read-only fix"] {
        let run = site.run(&format!("{command} deploy/default/legacy --repo . --set spec.template.spec.securityContext.seccompProfile.type=RuntimeDefault"));
        assert!(
            run.stdout.is_empty() && run.stderr.contains("anyuid refuses seccompProfile"),
            "{run:?}"
        );
    }
}
