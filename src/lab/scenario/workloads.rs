//! The workloads, PVCs and applications of the seed lab, read from the tables in `assets/lab`.

/// A workload.
#[derive(Clone, Copy, Debug)]
pub(crate) struct WorkloadRow {
    /// Namespace.
    pub namespace: &'static str,
    /// Name.
    pub name: &'static str,
    /// `Deployment`, `StatefulSet` or `DaemonSet`.
    pub kind: &'static str,
    /// Image.
    pub image: &'static str,
    /// Replicas.
    pub replicas: u32,
    /// CPU request, millicores.
    pub cpu: u32,
    /// Memory request, MiB.
    pub memory: u32,
    /// Memory limit, MiB.
    pub limit: u32,
    /// The PVC that the workload mounts, and the mount path.
    pub claim: Option<(&'static str, &'static str)>,
    flags: &'static str,
}

/// A PVC.
#[derive(Clone, Copy, Debug)]
pub(crate) struct PvcRow {
    /// Namespace.
    pub namespace: &'static str,
    /// Name.
    pub name: &'static str,
    /// StorageClass.
    pub class: &'static str,
    /// Access mode.
    pub mode: &'static str,
    /// Size.
    pub size: &'static str,
    /// Used, in percent.
    pub fill: u32,
    flags: &'static str,
}

/// An Argo CD application.
#[derive(Clone, Debug)]
pub(crate) struct ApplicationRow {
    /// Name.
    pub name: &'static str,
    /// The namespace of its resources.
    pub namespace: &'static str,
    /// Path in Git.
    pub path: &'static str,
    /// Group, kind and name of each resource.
    pub resources: Vec<(&'static str, &'static str, &'static str)>,
    flags: &'static str,
}

fn has_flag(flags: &str, wanted: &str) -> bool {
    flags.split(',').any(|flag| flag == wanted)
}

impl WorkloadRow {
    /// Returns whether the workload was created just before the faults began.
    pub(crate) fn is_late(&self) -> bool {
        has_flag(self.flags, "late")
    }

    /// Returns whether sidecar containers mount cloud storage for the workload.
    pub(crate) fn has_mounts(&self) -> bool {
        has_flag(self.flags, "rclone")
    }

    /// Returns the network speed that the workload's node must have.
    pub(crate) fn links(&self) -> Option<&'static str> {
        ["10g", "1g"]
            .into_iter()
            .find(|links| has_flag(self.flags, links))
    }

    /// Returns whether the workload consists of static pods, which are named after their node.
    pub(crate) fn is_static(&self) -> bool {
        has_flag(self.flags, "static")
    }
}

impl PvcRow {
    /// Returns a PVC for a share that no StorageClass provisioned.
    pub(crate) const fn of_share(
        namespace: &'static str,
        name: &'static str,
        size: &'static str,
    ) -> Self {
        Self {
            namespace,
            name,
            class: "",
            mode: "ReadWriteMany",
            size,
            fill: 0,
            flags: "",
        }
    }

    /// Returns whether the PVC was created just before the faults began.
    pub(crate) fn is_late(&self) -> bool {
        has_flag(self.flags, "late")
    }
}

impl ApplicationRow {
    /// Returns whether the application is synced only manually.
    pub(crate) fn is_manual(&self) -> bool {
        has_flag(self.flags, "manual")
    }
}

const WORKLOADS: &str = include_str!("../../../assets/lab/workloads.txt");
const CLAIMS: &str = include_str!("../../../assets/lab/pvcs.txt");
const APPS: &str = include_str!("../../../assets/lab/apps.txt");

fn rows(table: &'static str) -> impl Iterator<Item = Vec<&'static str>> {
    table
        .lines()
        .filter(|line| !line.starts_with('#') && !line.is_empty())
        .map(|line| line.split_whitespace().collect())
}

fn parse_workload(row: &[&'static str]) -> Option<WorkloadRow> {
    let [
        namespace,
        name,
        kind,
        image,
        replicas,
        cpu,
        memory,
        limit,
        claim,
        flags,
    ] = row
    else {
        return None;
    };
    Some(WorkloadRow {
        namespace,
        name,
        kind,
        image,
        replicas: replicas.parse().ok()?,
        cpu: cpu.parse().ok()?,
        memory: memory.parse().ok()?,
        limit: limit.parse().ok()?,
        claim: claim.split_once(':'),
        flags,
    })
}

fn parse_pvc(row: &[&'static str]) -> Option<PvcRow> {
    let [namespace, name, class, mode, size, fill, flags] = row else {
        return None;
    };
    Some(PvcRow {
        namespace,
        name,
        class,
        mode,
        size,
        fill: fill.parse().ok()?,
        flags,
    })
}

fn parse_application(row: &[&'static str]) -> Option<ApplicationRow> {
    let [name, namespace, path, flags, resources @ ..] = row else {
        return None;
    };
    let resources = resources
        .iter()
        .map(|resource| {
            let (group, rest) = resource.split_once('/')?;
            let (kind, name) = rest.split_once('/')?;
            Some((group, kind, name))
        })
        .collect::<Option<_>>()?;
    Some(ApplicationRow {
        name,
        namespace,
        path,
        resources,
        flags,
    })
}

/// Returns all workloads.
pub(crate) fn workloads() -> Vec<WorkloadRow> {
    rows(WORKLOADS)
        .filter_map(|row| parse_workload(&row))
        .collect()
}

/// Returns all PVCs.
pub(crate) fn claims() -> Vec<PvcRow> {
    rows(CLAIMS).filter_map(|row| parse_pvc(&row)).collect()
}

/// Returns all applications.
pub(crate) fn apps() -> Vec<ApplicationRow> {
    rows(APPS)
        .filter_map(|row| parse_application(&row))
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn all_rows_parse_and_their_references_exist() {
        let loads = workloads();
        let claims = claims();
        let apps = apps();
        assert_eq!(loads.len(), rows(WORKLOADS).count());
        assert_eq!(claims.len(), rows(CLAIMS).count());
        assert_eq!(apps.len(), rows(APPS).count());
        for load in &loads {
            let claimed = load.claim.is_none_or(|(wanted, _)| {
                claims
                    .iter()
                    .any(|claim| claim.namespace == load.namespace && claim.name == wanted)
            });
            assert!(claimed, "{load:?}");
        }
        for app in &apps {
            for (group, _, name) in app.resources.iter().filter(|resource| resource.0 == "apps") {
                let runs = loads
                    .iter()
                    .any(|load| load.namespace == app.namespace && load.name == *name);
                assert!(runs, "{}: {group} {name}", app.name);
            }
        }
    }
}
