//! A working application in a repository of its own, beside another that shares a base with it.

use std::fs;

use serde_json::{Value, json};

use crate::{
    fix::repository::Repository,
    node::{Node, eventually},
};

pub const CLASS: &str = "repairs-host-path";

const SHARED: &str = "\
apiVersion: apps/v1
kind: Deployment
metadata:
  name: cache
spec:
  selector:
    matchLabels:
      app: cache
  template:
    metadata:
      labels:
        app: cache
    spec:
      terminationGracePeriodSeconds: 0
      containers:
        - name: cache
          image: localhost/debian:1
          command: [sleep, '86400']
          env:
            - name: VERSION
              value: '16'
";

const KUSTOMIZATION: &str = "\
resources:
  - ../shared
  - web.yaml
  - service.yaml
  - settings.yaml
  - data.yaml
configMapGenerator:
  - name: site
    files:
      - nginx.conf
patches:
  - path: owner.yaml
";

const WEB: &str = "\
apiVersion: apps/v1
kind: Deployment
metadata:
  name: web
spec:
  replicas: 1
  selector:
    matchLabels:
      app: web
  template:
    metadata:
      labels:
        app: web
    spec:
      terminationGracePeriodSeconds: 1
      containers:
        - name: web
          image: localhost/nginx:1
          command: [nginx, -c, /conf/nginx.conf, -g, 'daemon off;']
          ports:
            - containerPort: 8080
          env:
            - name: GREETING
              valueFrom:
                configMapKeyRef:
                  name: settings
                  key: greeting
          readinessProbe:
            httpGet:
              path: /healthz
              port: 8080
            periodSeconds: 2
            timeoutSeconds: 5
          resources:
            requests:
              cpu: 10m
          volumeMounts:
            - name: site
              mountPath: /conf
            - name: data
              mountPath: /data
      volumes:
        - name: site
          configMap:
            name: site
        - name: data
          persistentVolumeClaim:
            claimName: data
";

const NGINX: &str = "\
pid /tmp/nginx.pid;
error_log /dev/stderr;
events {}
http {
  access_log off;
  server {
    listen 8080;
    location = /healthz { return 200; }
    location / { return 404; }
  }
}
";

const SERVICE: &str = "\
apiVersion: v1
kind: Service
metadata:
  name: web
spec:
  selector:
    app: web
  ports:
    - port: 80
      targetPort: 8080
";

const SETTINGS: &str = "\
apiVersion: v1
kind: ConfigMap
metadata:
  name: settings
data:
  greeting: hello
";

const OWNER: &str = "\
apiVersion: v1
kind: Service
metadata:
  name: web
  annotations:
    owner: lab
";

pub fn pvc(name: &str, class: &str) -> String {
    format!(
        "apiVersion: v1\nkind: PersistentVolumeClaim\nmetadata:\n  name: {name}\nspec:\n  storageClassName: {class}\n  \
         accessModes: [ReadWriteOnce]\n  resources:\n    requests:\n      storage: 1Gi\n"
    )
}

/// The Application `name` deploys `app` into the namespace of that name, and its neighbour deploys `other`.
pub struct App<'a> {
    pub node: &'a Node,
    pub name: String,
    pub repo: Repository,
    pub url: String,
}

impl<'a> App<'a> {
    pub fn new(node: &'a Node, name: String) -> Self {
        let repo = Repository::with_files(&[
            ("shared/kustomization.yaml", "resources:\n  - cache.yaml\n"),
            ("shared/cache.yaml", SHARED),
            ("other/kustomization.yaml", "resources:\n  - ../shared\n"),
            ("app/kustomization.yaml", KUSTOMIZATION),
            ("app/web.yaml", WEB),
            ("app/nginx.conf", NGINX),
            ("app/service.yaml", SERVICE),
            ("app/settings.yaml", SETTINGS),
            ("app/owner.yaml", OWNER),
            ("app/data.yaml", &pvc("data", CLASS)),
        ]);
        let repo = repo.unwrap();
        let url = format!("file://{}", repo.path("remote.git").display());
        repo.git(&["remote", "set-url", "origin", &url]);
        Self {
            node,
            name,
            repo,
            url,
        }
    }

    pub fn neighbour(&self) -> String {
        format!("{}-other", self.name)
    }

    /// Returns both Applications.
    pub fn applications(&self) -> [Value; 2] {
        [(self.name.clone(), "app"), (self.neighbour(), "other")].map(|(name, path)| {
            json!({
                "apiVersion": "argoproj.io/v1alpha1", "kind": "Application",
                "metadata": {"name": name, "namespace": "argocd"},
                "spec": {
                    "project": "default",
                    "source": {"repoURL": self.url, "targetRevision": "main", "path": path},
                    "destination": {"server": "https://kubernetes.default.svc", "namespace": name},
                    "syncPolicy": {"automated": {"prune": true, "selfHeal": true}, "syncOptions": ["CreateNamespace=true"]},
                },
            })
        })
    }

    /// Makes edits in a clone, and commits and pushes them. Each is a file, a text in it and its replacement.
    /// Without a text, it is a new file of the application. Returns the commit.
    pub fn push(&self, clone: &str, subject: &str, edits: &[(&str, &str, String)]) -> String {
        let root = self.repo.path(clone);
        let folder = root.to_str().unwrap();
        if !root.exists() {
            self.repo.git(&["clone", &self.url, folder]);
        }
        let replace = |file: &str, old: &str, new: &str| {
            let text = fs::read_to_string(root.join(file)).unwrap();
            assert!(text.contains(old), "{file} lacks {old}");
            fs::write(root.join(file), text.replacen(old, new, 1)).unwrap();
        };
        for (file, old, new) in edits {
            if old.is_empty() {
                fs::write(root.join("app").join(file), new).unwrap();
                replace(
                    "app/kustomization.yaml",
                    "resources:\n",
                    &format!("resources:\n  - {file}\n"),
                );
            } else {
                replace(file, old, new);
            }
        }
        let git = |arguments: &[&str]| {
            let identity = [
                "-C",
                folder,
                "-c",
                "user.name=Test",
                "-c",
                "user.email=test@example.com",
            ];
            self.repo.git(&[&identity, arguments].concat())
        };
        git(&["add", "--all"]);
        git(&["commit", "--allow-empty", "-m", subject]);
        git(&["push"]);
        git(&["rev-parse", "HEAD"])
    }

    /// Tells Argo CD of a push, as a webhook would.
    pub fn refresh(&self) {
        let refresh = "argocd.argoproj.io/refresh=normal";
        self.node.kubectl(&[
            "annotate",
            "-n",
            "argocd",
            "--overwrite",
            "applications",
            &self.name,
            &self.neighbour(),
            refresh,
        ]);
    }

    pub fn pushed(&self) -> String {
        self.repo.git(&["-C", "../remote.git", "rev-parse", "main"])
    }

    fn get(&self, namespace: &str, what: &str) -> Value {
        serde_json::from_str(
            &self
                .node
                .kubectl(&["get", "-n", namespace, what, "-o", "json"]),
        )
        .unwrap()
    }

    /// Says why an Application does not run the last commit, or does not work.
    fn check_application(&self, name: &str) -> Result<(), String> {
        let status = self.get("argocd", &format!("application/{name}"))["status"].take();
        let state = [
            &status["sync"]["revision"],
            &status["sync"]["status"],
            &status["health"]["status"],
        ];
        let is_well = state == [&*self.pushed(), "Synced", "Healthy"];
        is_well
            .then_some(())
            .ok_or_else(|| format!("{name}: {state:?}"))
    }

    /// Says why the application does not work. It must answer through its Service.
    pub fn check(&self) -> Result<(), String> {
        self.check_application(&self.name)?;
        let request = [
            "exec",
            "-n",
            &self.name,
            "deploy/cache",
            "--",
            "curl",
            "--fail",
            "--max-time",
            "5",
            "http://web/healthz",
        ];
        let answer = self.node.run("kubectl", &request);
        answer
            .status
            .success()
            .then_some(())
            .ok_or_else(|| format!("{answer:?}"))
    }

    /// Waits until the neighbour has the last commit, and returns what it runs.
    pub fn state_of_neighbour(&self) -> Value {
        eventually(|| self.check_application(&self.neighbour()));
        self.get(&self.neighbour(), "deployment/cache")["spec"].take()
    }
}

/// Frees the node. The namespaces and the PVCs stay, because their deletion would be an incident on every console.
impl Drop for App<'_> {
    fn drop(&mut self) {
        let neighbour = self.neighbour();
        let applications = [
            "delete",
            "-n",
            "argocd",
            "applications",
            &self.name,
            &neighbour,
        ];
        self.node.run("kubectl", &applications);
        for namespace in [&self.name, &neighbour] {
            let kinds = "services,cronjobs,jobs,statefulsets,deployments";
            self.node
                .run("kubectl", &["delete", "-n", namespace, "--all", kinds]);
        }
    }
}
