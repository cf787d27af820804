//! The command that is equivalent to an action.

use crate::{
    domain::{Kind, ObjectRef},
    redbutton::Action,
};

impl Action {
    /// The equivalent command. On OpenShift it uses `oc`, whose node commands are under `adm`.
    #[must_use]
    pub fn command(self, object: &ObjectRef, on_openshift: bool) -> String {
        let (tool, nodes) = if on_openshift {
            ("oc", "oc adm")
        } else {
            ("kubectl", "kubectl")
        };
        let (name, ns) = (&object.key.name, &object.key.namespace);
        let short = Kind::parse(&object.kind).map_or_else(
            || object.kind.to_lowercase(),
            |kind| kind.short().to_owned(),
        );
        let namespace_flag = match &**ns {
            "" => String::new(),
            ns => format!(" -n {ns}"),
        };
        match self {
            Self::Restart => format!("{tool} rollout restart {short}/{name} -n {ns}"),
            Self::Scale(replicas) => {
                format!("{tool} scale {short}/{name} -n {ns} --replicas={replicas}")
            }
            Self::DeletePod | Self::DeleteClaim | Self::DeleteJob => {
                format!("{tool} delete {short} {name} -n {ns}")
            }
            // kubectl has no command that evicts a single pod
            Self::Evict => format!(
                "{tool} create --raw /api/v1/namespaces/{ns}/pods/{name}/eviction -f - <<< '{{\"apiVersion\":\"policy/v1\",\"kind\":\"Eviction\",\"metadata\":{{\"name\":\"{name}\"}}}}'"
            ),
            Self::Cordon => format!("{nodes} cordon {name}"),
            Self::Uncordon => format!("{nodes} uncordon {name}"),
            Self::Drain => {
                format!("{nodes} drain {name} --ignore-daemonsets --delete-emptydir-data")
            }
            Self::DeleteVolume => format!("{tool} delete pv {name}"),
            Self::Expand(size) => format!(
                "{tool} patch pvc {name} -n {ns} -p '{{\"spec\":{{\"resources\":{{\"requests\":{{\"storage\":\"{size}Gi\"}}}}}}}}'"
            ),
            Self::Trigger => {
                format!("{tool} create job {name}-manual-$(date +%s) --from=cronjob/{name} -n {ns}")
            }
            Self::Migrate => format!("virtctl migrate {name} -n {ns}"),
            Self::Suspend => {
                format!(
                    "{tool} patch cronjob {name} -n {ns} -p '{{\"spec\":{{\"suspend\":true}}}}'"
                )
            }
            Self::Resume => {
                format!(
                    "{tool} patch cronjob {name} -n {ns} -p '{{\"spec\":{{\"suspend\":false}}}}'"
                )
            }
            Self::Start => format!("virtctl start {name} -n {ns}"),
            Self::Stop => format!("virtctl stop {name} -n {ns}"),
            Self::RestartMachine => format!("virtctl restart {name} -n {ns}"),
            Self::Pause => format!("virtctl pause {short} {name} -n {ns}"),
            Self::Unpause => format!("virtctl unpause {short} {name} -n {ns}"),
            Self::Delete { .. } => format!("{tool} delete {short} {name}{namespace_flag}"),
            Self::RemoveFinalizers(Some(nth)) => format!(
                "{tool} patch {short} {name}{namespace_flag} --type=json -p '[{{\"op\":\"remove\",\"path\":\"/metadata/finalizers/{nth}\"}}]'"
            ),
            Self::RemoveFinalizers(None) => {
                format!(
                    "{tool} patch {short} {name}{namespace_flag} --type=merge -p '{{\"metadata\":{{\"finalizers\":null}}}}'"
                )
            }
            // the Argo CD and Proxmox planners build these, because they need more than a reference
            Self::Refresh
            | Self::HardRefresh
            | Self::Sync(_)
            | Self::Terminate
            | Self::Rollback(_)
            | Self::AutoSync(_)
            | Self::ApproveDeletion
            | Self::Shutdown
            | Self::Snapshot(_)
            | Self::RestoreSnapshot(_)
            | Self::DropSnapshot(_)
            | Self::DestroyGuest => self.describe(),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_cli_matches_the_cluster_type() {
        let node = ObjectRef::new("Node", "", "n1");
        let command = |action: Action, on_openshift| action.command(&node, on_openshift);
        assert_eq!(command(Action::Cordon, true), "oc adm cordon n1");
        assert_eq!(command(Action::Cordon, false), "kubectl cordon n1");
        let drain = "kubectl drain n1 --ignore-daemonsets --delete-emptydir-data";
        assert_eq!(command(Action::Drain, false), drain);
        let pod = ObjectRef::new("Pod", "media", "plex");
        let delete = "kubectl delete pod plex -n media";
        assert_eq!(Action::DeletePod.command(&pod, false), delete);
    }
}
