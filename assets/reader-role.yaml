# Read access for redbutton: the overview, diagnosis, capacity and captures.
#
#   redbutton init --role | kubectl apply -f -
#   kubectl create clusterrolebinding redbutton-reader --clusterrole=redbutton-reader --user=USER
#
# It leaves out these permissions, which are optional:
#   get, list, watch on other custom resources     their diagnosis; needed in all namespaces
#   list on configmaps, customresourcedefinitions  the policy checks that read them
#   get on nodes/proxy          how full each PVC is. It opens the kubelet API, which is more than
#                               read access. Without it, set no-kubelet-stats under [kube].
#   patch on persistentvolumes  keeping volumes. It can also have a Released PV's data deleted.
#   get on secrets              --read-secrets, and the keys in a Secret's details
#   list on secrets             the policy checks of Secrets. It lets the account read every Secret.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: redbutton-reader
rules:
  - apiGroups: [""]
    resources: [nodes, namespaces, pods, events, services, serviceaccounts, persistentvolumes,
                persistentvolumeclaims, resourcequotas, limitranges]
    verbs: &read [get, list, watch]
  - {apiGroups: [""], resources: [pods/log, configmaps], verbs: [get]}
  - {apiGroups: [rbac.authorization.k8s.io], resources: [roles, rolebindings, clusterroles, clusterrolebindings], verbs: [list]}
  - {apiGroups: [metrics.k8s.io], resources: [nodes, pods], verbs: [list]}
  - {apiGroups: [apps], resources: [deployments, replicasets, statefulsets, daemonsets, controllerrevisions], verbs: *read}
  - {apiGroups: [batch], resources: [jobs, cronjobs], verbs: *read}
  - {apiGroups: [autoscaling], resources: [horizontalpodautoscalers], verbs: *read}
  - {apiGroups: [policy], resources: [poddisruptionbudgets], verbs: *read}
  - {apiGroups: [networking.k8s.io], resources: [ingresses, ingressclasses, networkpolicies], verbs: *read}
  - {apiGroups: [discovery.k8s.io], resources: [endpointslices], verbs: *read}
  - {apiGroups: [storage.k8s.io], resources: [storageclasses, csidrivers, csinodes, csistoragecapacities, volumeattachments], verbs: *read}
  - {apiGroups: [certificates.k8s.io], resources: [certificatesigningrequests], verbs: *read}
  - {apiGroups: [apiregistration.k8s.io], resources: [apiservices], verbs: *read}
  - {apiGroups: [admissionregistration.k8s.io], resources: [mutatingwebhookconfigurations, validatingwebhookconfigurations], verbs: *read}
  # OpenShift
  - {apiGroups: [config.openshift.io], resources: [clusterversions, clusteroperators], verbs: *read}
  - {apiGroups: [machineconfiguration.openshift.io], resources: [machineconfigpools], verbs: *read}
  - {apiGroups: [operators.coreos.com], resources: [subscriptions, installplans], verbs: *read}
  - {apiGroups: [olm.operatorframework.io], resources: [clusterextensions, clustercatalogs], verbs: *read}
  - {apiGroups: [route.openshift.io], resources: [routes], verbs: *read}
  - {apiGroups: [build.openshift.io], resources: [builds], verbs: *read}
  - {apiGroups: [tekton.dev], resources: [pipelineruns, taskruns], verbs: *read}
  - {apiGroups: [security.openshift.io], resources: [securitycontextconstraints], verbs: *read}
  # Argo CD and KubeVirt
  - {apiGroups: [argoproj.io], resources: [applications], verbs: *read}
  - {apiGroups: [kubevirt.io], resources: [kubevirts, virtualmachines, virtualmachineinstances, virtualmachineinstancemigrations], verbs: *read}
  - {apiGroups: [instancetype.kubevirt.io], resources: [virtualmachineinstancetypes, virtualmachineclusterinstancetypes], verbs: *read}
  - {apiGroups: [snapshot.kubevirt.io], resources: [virtualmachinesnapshots, virtualmachinesnapshotcontents], verbs: *read}
  - {apiGroups: [cdi.kubevirt.io], resources: [datavolumes], verbs: *read}
  # Storage and backups
  - {apiGroups: [lvm.topolvm.io], resources: [lvmclusters, lvmvolumegroupnodestatuses], verbs: *read}
  - {apiGroups: [snapshot.storage.k8s.io], resources: [volumesnapshots, volumesnapshotcontents, volumesnapshotclasses], verbs: *read}
  - {apiGroups: [velero.io], resources: [backups, schedules, backupstoragelocations, podvolumebackups, datauploads], verbs: *read}
  - {apiGroups: [velero.io], resources: [restores, podvolumerestores, datadownloads], verbs: *read}
  # Certificates, secret operators and autoscalers
  - {apiGroups: [cert-manager.io], resources: [certificates, issuers, clusterissuers], verbs: *read}
  - {apiGroups: [acme.cert-manager.io], resources: [orders, challenges], verbs: *read}
  - {apiGroups: [external-secrets.io], resources: [externalsecrets], verbs: *read}
  - {apiGroups: [bitnami.com], resources: [sealedsecrets], verbs: *read}
  - {apiGroups: [keda.sh], resources: [scaledobjects], verbs: *read}
  - {apiGroups: [autoscaling.k8s.io], resources: [verticalpodautoscalers], verbs: *read}
