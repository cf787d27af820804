//! Kubeconfigs are read as kubectl reads them (tokens, token files, exec plugins, proxies,
//! contexts), and invalid ones produce useful errors.

use crate::{
    common::{
        scenario::start,
        system::{POSIX_PATH, write_script},
    },
    support::watch::watch_cluster,
    support::{console, shared_lab},
};
mod auth;
mod list_fallback;
mod oidc;
mod permissions;
mod plugin_terminal;
mod proxies;
mod slow;
mod tls_proxy;

use std::{
    path::{Path, PathBuf},
    process::Output,
    sync::Arc,
    time::{Duration, Instant},
};

use base64::Engine;
use redbutton::internal::{
    inventory::{SourceId, SourceState, Update},
    lab::{Options, Running},
    sources::kube::KubeSettings,
};
use tokio::sync::mpsc;

/// A running lab and the parts of its kubeconfig.
struct KubeconfigFixture {
    folder: tempfile::TempDir,
    cluster: String,
    token: String,
    running: Arc<Running>,
}

impl KubeconfigFixture {
    fn shared() -> Self {
        Self::on(shared_lab::without_faults())
    }

    /// Starts a lab that the test may break.
    async fn start() -> Self {
        let options = Options {
            faults: Some(Vec::new()),
            ..Options::default()
        };
        Self::on(start(&options).await.unwrap().into())
    }

    fn on(lab: Arc<Running>) -> Self {
        let text = lab.kubeconfig();
        let part = |from: &str, to: &str| {
            let rest = text.split_once(from).unwrap().1;
            rest.split_once(to).unwrap().0.to_owned()
        };
        let token = part("user: {token: ", "}");
        assert!(token.starts_with("admin-"), "{token}");
        Self {
            folder: tempfile::tempdir().unwrap(),
            cluster: part("cluster: {", "}"),
            token,
            running: lab,
        }
    }

    fn path(&self, name: &str) -> PathBuf {
        self.folder.path().join(name)
    }

    /// Writes a kubeconfig with one context, the given `user` fields and `cluster_extra` appended
    /// to the cluster.
    fn kubeconfig(&self, user: &str, cluster_extra: &str) -> PathBuf {
        let text = format!(
            "apiVersion: v1\nkind: Config\ncurrent-context: c\nclusters:\n- name: lab\n  cluster: {{{}{cluster_extra}}}\nusers:\n- name: me\n  user: {{{user}}}\ncontexts:\n- name: c\n  context: {{cluster: lab, user: me}}\n",
            self.cluster
        );
        let path = self.path("kubeconfig");
        std::fs::write(&path, text).unwrap();
        path
    }

    /// Writes an executable shell script.
    fn script(&self, name: &str, body: &str) -> PathBuf {
        let path = self.path(name);
        write_script(&path, &format!("PATH={POSIX_PATH}\n{body}"));
        path
    }

    /// Returns the lab's server URL and its CA certificate as PEM.
    fn server_and_ca(&self) -> (String, String) {
        let part = |name: &str| {
            let rest = self.cluster.split_once(name).unwrap().1;
            rest.trim_start_matches([':', ' ', '"'])
                .split(['"', ',', '}'])
                .next()
                .unwrap()
                .to_owned()
        };
        let pem = base64::engine::general_purpose::STANDARD
            .decode(part("certificate-authority-data"))
            .unwrap();
        (part("server"), String::from_utf8(pem).unwrap())
    }

    fn command(&self, kubeconfig: &str) -> tokio::process::Command {
        let mut command = tokio::process::Command::new(env!("CARGO_BIN_EXE_redbutton"));
        command
            .arg("doctor")
            .env("KUBECONFIG", kubeconfig)
            .env("XDG_STATE_HOME", self.folder.path())
            .env("XDG_CONFIG_HOME", self.folder.path())
            .env("HOME", self.folder.path());
        command
    }

    async fn doctor(&self, kubeconfig: &str) -> Output {
        self.command(kubeconfig).output().await.unwrap()
    }

    async fn assert_accepted(&self, kubeconfig: &Path) {
        let output = self.doctor(&kubeconfig.display().to_string()).await;
        let text = output_text(&output);
        assert!(text.contains("as lab-admin"), "{text}");
    }

    async fn assert_rejected(&self, kubeconfig: &Path, expected: &[&str]) -> String {
        let output = self.doctor(&kubeconfig.display().to_string()).await;
        let text = output_text(&output);
        assert_eq!(output.status.code(), Some(3), "{text}");
        for part in expected {
            assert!(text.contains(part), "no `{part}` in {text}");
        }
        text
    }
}

fn output_text(output: &Output) -> String {
    format!(
        "{}{}",
        String::from_utf8_lossy(&output.stdout),
        String::from_utf8_lossy(&output.stderr)
    )
}

fn exec(command: &Path) -> String {
    format!(
        "exec: {{apiVersion: client.authentication.k8s.io/v1, command: {}, interactiveMode: IfAvailable}}",
        command.display()
    )
}

#[tokio::test(flavor = "multi_thread")]
async fn token_file_may_be_relative_and_end_in_a_newline() {
    let fixture = KubeconfigFixture::shared();
    std::fs::write(fixture.path("token"), format!("{}\n", fixture.token)).unwrap();
    let kubeconfig = fixture.kubeconfig("tokenFile: token", "");
    fixture.assert_accepted(&kubeconfig).await;
    let kubeconfig = fixture.kubeconfig("tokenFile: elsewhere", "");
    fixture
        .assert_rejected(&kubeconfig, &["kubeconfig: users[me]: tokenFile"])
        .await;
}

#[tokio::test(flavor = "multi_thread")]
async fn token_file_wins_over_token_if_it_can_be_read() {
    let fixture = KubeconfigFixture::shared();
    std::fs::write(fixture.path("token"), &fixture.token).unwrap();
    let kubeconfig = fixture.kubeconfig("token: expired, tokenFile: token", "");
    fixture.assert_accepted(&kubeconfig).await;
    let user = format!("token: {}, tokenFile: elsewhere", fixture.token);
    fixture
        .assert_accepted(&fixture.kubeconfig(&user, ""))
        .await;
}

#[tokio::test(flavor = "multi_thread")]
async fn kubeconfigs_are_merged_and_the_first_sets_the_context() {
    let fixture = KubeconfigFixture::shared();
    let complete = fixture.kubeconfig(&format!("token: {}", fixture.token), "");
    let first = fixture.path("first");
    std::fs::write(
        &first,
        "apiVersion: v1\nkind: Config\ncurrent-context: own\ncontexts:\n- name: own\n  context: {cluster: lab, user: me, namespace: media}\n",
    )
    .unwrap();
    // Like kubectl, the console skips missing files.
    let missing = fixture.path("not-there");
    let both = format!(
        "{}:{}:{}",
        first.display(),
        missing.display(),
        complete.display()
    );
    let text = output_text(&fixture.doctor(&both).await);
    assert!(text.contains("context own as lab-admin"), "{text}");
}

#[tokio::test(flavor = "multi_thread")]
async fn exec_plugin_is_non_interactive_and_its_error_is_reported() {
    let fixture = KubeconfigFixture::shared();
    let credential = format!(
        "{{\"apiVersion\":\"client.authentication.k8s.io/v1\",\"kind\":\"ExecCredential\",\"status\":{{\"token\":\"{}\"}}}}",
        fixture.token
    );
    // The plugin gets no input, and `KUBERNETES_EXEC_INFO` marks it as non-interactive.
    let good = fixture.script(
        "good",
        &format!(
            "read line && exit 9\ncase \"$KUBERNETES_EXEC_INFO\" in *'\"interactive\":false'*) ;; *) exit 8;; esac\necho noise >&2\necho '{credential}'"
        ),
    );
    fixture
        .assert_accepted(&fixture.kubeconfig(&exec(&good), ""))
        .await;
    let bad = fixture.script(
        "bad",
        "echo half-a-token\necho 'the session has expired' >&2\nexit 3",
    );
    let message = fixture
        .assert_rejected(
            &fixture.kubeconfig(&exec(&bad), ""),
            &["the session has expired", "exit status: 3"],
        )
        .await;
    assert!(!message.contains("half-a-token"), "{message}");
    let missing = fixture.path("not-there");
    fixture
        .assert_rejected(
            &fixture.kubeconfig(&exec(&missing), ""),
            &["cannot be started"],
        )
        .await;
}

#[tokio::test(flavor = "multi_thread")]
async fn errors_name_the_file_and_field() {
    let fixture = KubeconfigFixture::shared();
    let token = format!("token: {}", fixture.token);
    let good = std::fs::read_to_string(fixture.kubeconfig(&token, "")).unwrap();
    let cases = [
        (
            "server: \"https://",
            "server: \"ftp://",
            "clusters[lab].server",
        ),
        (
            "cluster: lab,",
            "cluster: other,",
            "contexts[c].cluster: no cluster `other`",
        ),
        ("user: me}", "user: you}", "contexts[c].user: no user `you`"),
        (
            "current-context: c",
            "current-context: d",
            "no context `d`; available contexts: c",
        ),
        (
            "current-context: c\n",
            "",
            "no current-context is set: specify one with --context; available contexts: c",
        ),
        ("contexts:", "contexts: 3\nx:", "line 10 column"),
    ];
    for (from, to, expected) in cases {
        assert!(good.contains(from), "{from}");
        let path = fixture.path("wrong");
        std::fs::write(&path, good.replacen(from, to, 1)).unwrap();
        let message = fixture
            .assert_rejected(&path, &["/wrong: ", expected])
            .await;
        assert!(!message.contains(&fixture.token), "{message}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn new_credentials_are_picked_up_without_a_restart() {
    let fixture = KubeconfigFixture::shared();
    let kubeconfig = fixture.kubeconfig("token: expired", "");
    let settings = KubeSettings {
        kubeconfig: Some(kubeconfig),
        ..KubeSettings::default()
    };
    let (tx, mut rx) = mpsc::channel(1000);
    let _source = watch_cluster(settings, tx);
    let mut until = async |wanted: fn(&SourceState) -> bool| {
        let deadline = Instant::now() + Duration::from_secs(180);
        loop {
            let update = tokio::time::timeout_at(deadline.into(), rx.recv()).await;
            if let Update::Source(SourceId::Kube, status) = update.unwrap().unwrap()
                && wanted(&status.state)
            {
                return;
            }
            assert!(Instant::now() < deadline);
        }
    };
    until(|state| matches!(state, SourceState::Refused { .. })).await;
    fixture.kubeconfig(&format!("token: {}", fixture.token), "");
    until(|state| matches!(state, SourceState::Live(_))).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn empty_strings_line_breaks_and_unused_contexts_do_no_harm() {
    let mut fixture = KubeconfigFixture::shared();
    let (server, pem) = fixture.server_and_ca();
    std::fs::write(fixture.path("ca.pem"), &pem).unwrap();
    let mut data = base64::engine::general_purpose::STANDARD.encode(pem);
    data.insert_str(64, "\\n");
    let first = fixture.path("first");
    std::fs::write(
        &first,
        "current-context: ''\nusers: null\ncontexts: [{name: unused, context: {user: me}}]",
    )
    .unwrap();
    let user = format!(
        "token: {}, client-certificate: '', client-key-data: '', username: '', password: '', as: ''",
        fixture.token
    );
    for cluster in [
        format!("server: '{server}', certificate-authority-data: \"{data}\", tls-server-name: ''"),
        format!(
            "server: '{server}', certificate-authority-data: '', certificate-authority: ca.pem"
        ),
        format!(
            "server: '{}', certificate-authority: ca.pem",
            server.replace("https://", "")
        ),
    ] {
        fixture.cluster = cluster;
        let both = std::env::join_paths([&first, &fixture.kubeconfig(&user, "")]).unwrap();
        fixture.assert_accepted(both.as_ref()).await;
    }
}
