//! An object of a synthetic cluster whose manifest is in a repository.

use std::fs;

use serde_json::Value;

use super::repository::Repository;
use crate::common::{cluster::Cluster, run::Run};

const FILE: &str = "apps/shop/manifest.yaml";

pub struct Deployed {
    repository: Repository,
    cluster: Cluster,
    kind: String,
    name: String,
    text: String,
}

/// The result of applying a patch.
pub struct Fixed {
    /// The cluster with the edited manifest, and any new one, applied.
    pub cluster: Cluster,
    /// What the command said about the patch.
    pub explanation: String,
    before: String,
    after: String,
}

impl Deployed {
    /// Commits the manifest of `Kind/name`. Returns `None` if git is not installed.
    pub fn new(cluster: Cluster, object: &str) -> Option<Self> {
        let (kind, name) = object.split_once('/').unwrap();
        let mut manifest = cluster.object(kind, name).clone();
        manifest.as_object_mut().unwrap().remove("status");
        let metadata = manifest["metadata"].as_object_mut().unwrap();
        metadata
            .retain(|key, _| !["uid", "creationTimestamp", "ownerReferences"].contains(&&**key));
        // The comments make every line unique, and have to survive the edit.
        let lines = serde_saphyr::to_string(&manifest).unwrap();
        let lines = lines.lines().enumerate();
        let text: String = lines
            .map(|(at, line)| format!("{line}  # {at}\n"))
            .collect();
        let repository = Repository::with_files(&[(FILE, &text)])?;
        let kind = kind.to_owned();
        let name = name.to_owned();
        let deployed = Self {
            repository,
            cluster,
            kind,
            name,
            text,
        };
        deployed.dump(&deployed.cluster);
        Some(deployed)
    }

    fn dump(&self, cluster: &Cluster) {
        let object = cluster.object(&self.kind, &self.name);
        let app = self.repository.application("root", "apps/shop", &[object]);
        let cluster = cluster
            .clone()
            .add("argoproj.io/v1alpha1", "Application", "root", app);
        cluster.write(&self.repository.path("dump"));
    }

    /// Writes a file in the configuration directory.
    pub fn configured(self, file: &str, text: &str) -> Self {
        let path = self.repository.path(".config/redbutton").join(file);
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        fs::write(path, text).unwrap();
        self
    }

    pub fn with_lab_profile(self) -> Self {
        self.configured("config.toml", "profile = \"seed-lab\"\n")
    }

    fn run(&self, args: &[&str]) -> Run {
        let run = self
            .repository
            .fix(&[args, &["--now", Cluster::NOW]].concat());
        assert_eq!(self.repository.git(&["status", "--porcelain"]), "");
        run
    }

    /// Runs `redbutton fix` and applies its diff with Git.
    #[track_caller]
    pub fn fix(&self, args: &[&str]) -> Fixed {
        let run = self.run(args);
        assert_eq!(run.code, 0, "{args:?}: {}", run.stderr);
        self.repository.apply(&run.stdout);
        let mut cluster = self.cluster.clone();
        for file in fs::read_dir(self.repository.checkout().join("apps/shop")).unwrap() {
            cluster = cluster.apply(parse(&fs::read_to_string(file.unwrap().path()).unwrap()));
        }
        Fixed {
            cluster,
            explanation: run.stderr,
            before: self.text.clone(),
            after: self.repository.read(FILE),
        }
    }

    /// Asserts that there is no patch, for a reason that contains `words`.
    #[track_caller]
    pub fn assert_no_fix(&self, args: &[&str], words: &str) {
        let run = self.run(args);
        assert_eq!(
            (run.code, &*run.stdout),
            (1, ""),
            "{args:?}: {}",
            run.stderr
        );
        assert!(run.stderr.contains(words), "{args:?}: {}", run.stderr);
    }

    /// Returns the rules that `policy` finds violated by an object of a cluster.
    pub fn violated_rules(&self, cluster: &Cluster, name: &str) -> Vec<String> {
        self.dump(cluster);
        let mut policy = self.repository.redbutton();
        policy.args(["policy", "-o", "json", "--now", Cluster::NOW, "--dump"]);
        let run = Run::of(policy.arg(self.repository.path("dump")));
        let report: Value = serde_json::from_str(&run.stdout).unwrap();
        let findings = report["findings"].as_array().unwrap().iter();
        let own = findings.filter(|finding| finding["object"]["name"] == name);
        own.map(|finding| finding["id"].as_str().unwrap().to_owned())
            .collect()
    }
}

impl Fixed {
    /// Asserts that exactly the fields at these JSON pointers have changed, where null means
    /// removed, and that all but `lines` lines of the file are still there, byte for byte.
    #[track_caller]
    pub fn assert_changes(&self, changes: &[(&str, Value)], lines: usize) {
        let mut expected = parse(&self.before);
        for (pointer, value) in changes {
            let (parent, key) = pointer.rsplit_once('/').unwrap();
            let parent = expected
                .pointer_mut(parent)
                .unwrap()
                .as_object_mut()
                .unwrap();
            match value {
                Value::Null => parent.remove(key),
                _ => parent.insert(key.into(), value.clone()),
            };
        }
        assert_eq!(parse(&self.after), expected, "{}", self.after);
        let (kept, changed) = lines_in(&self.before, &self.after);
        assert_eq!(kept, lines_in(&self.after, &self.before).0);
        assert_eq!(changed.len(), lines, "{changed:#?}\n{}", self.after);
    }
}

/// Splits the lines of `text` into those that `other` has too, and the rest.
fn lines_in<'t>(text: &'t str, other: &str) -> (Vec<&'t str>, Vec<&'t str>) {
    let lines = text.split_inclusive('\n');
    lines.partition(|line| other.split_inclusive('\n').any(|own| own == *line))
}

fn parse(text: &str) -> Value {
    serde_saphyr::from_str(text).unwrap()
}
