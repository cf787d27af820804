//! The command that is equivalent to an action.

use serde_json::json;

use crate::{
    domain::{Kind, ObjectRef},
    redbutton::Action,
    text::shell_word,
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
        let (name, ns) = (
            shell_word(&object.key.name),
            shell_word(&object.key.namespace),
        );
        let short = Kind::parse(&object.kind).map_or_else(
            || object.kind.to_lowercase(),
            |kind| kind.short().to_owned(),
        );
        let short = shell_word(&short);
        let namespace_flag = match &*object.key.namespace {
            "" => String::new(),
            _ => format!(" -n {ns}"),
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
            Self::Evict => {
                let metadata = json!({"name": &*object.key.name});
                let body =
                    json!({"apiVersion": "policy/v1", "kind": "Eviction", "metadata": metadata});
                format!(
                    "{tool} create --raw /api/v1/namespaces/{ns}/pods/{name}/eviction -f - <<< {}",
                    shell_word(&body.to_string())
                )
            }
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
    fn unusual_names_are_quoted() {
        let pod = ObjectRef::new("Pod", "$(a)", "it's;b");
        let words = |action: Action| shlex::split(&action.command(&pod, true)).unwrap();
        let delete = ["oc", "delete", "pod", "it's;b", "-n", "$(a)"];
        assert_eq!(words(Action::DeletePod), delete);
        let evict = words(Action::Evict);
        assert_eq!(evict[3], "/api/v1/namespaces/$(a)/pods/it's;b/eviction");
        assert!(evict[7].ends_with(r#"{"name":"it's;b"}}"#), "{evict:?}");
    }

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
