# Read access for redbutton: the overview, diagnosis, capacity and captures.
#
#   redbutton init --role | kubectl apply -f -
#   kubectl create clusterrolebinding redbutton-reader --clusterrole=redbutton-reader --user=USER
#
# It leaves out these permissions, which are optional:
#   get, list, watch on other custom resources     their status conditions; needed in all namespaces
#   list on configmaps, customresourcedefinitions  the policy checks that read them
#   get on nodes/proxy          how full each PVC is. It opens the kubelet API, which is more than
#                               read access. Without it, set no-kubelet-stats under [kube].
#   patch on persistentvolumes  keeping volumes. It can also have a Released PV's data deleted.
#   get on secrets              --read-secrets, the keys in a Secret's details, and whether a new pod's Secrets exist
#   list on secrets             the policy checks of Secrets, and in the namespace of Sealed Secrets whether its
#                               keys exist. It lets the account read every Secret there.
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
  - {apiGroups: [admissionregistration.k8s.io], resources: [validatingadmissionpolicies, validatingadmissionpolicybindings], verbs: *read}
  # OpenShift
  - {apiGroups: [config.openshift.io], resources: [clusterversions, clusteroperators], verbs: *read}
  - {apiGroups: [machineconfiguration.openshift.io], resources: [machineconfigpools], verbs: *read}
  - {apiGroups: [operators.coreos.com], resources: [subscriptions, installplans, clusterserviceversions, catalogsources, operatorgroups], verbs: *read}
  - {apiGroups: [packages.operators.coreos.com], resources: [packagemanifests], verbs: [list]}
  - {apiGroups: [olm.operatorframework.io], resources: [clusterextensions, clustercatalogs], verbs: *read}
  - {apiGroups: [route.openshift.io], resources: [routes], verbs: *read}
  - {apiGroups: [build.openshift.io], resources: [builds], verbs: *read}
  - {apiGroups: [tekton.dev], resources: [pipelineruns, taskruns], verbs: *read}
  - {apiGroups: [security.openshift.io], resources: [securitycontextconstraints], verbs: *read}
  - {apiGroups: [apps.openshift.io], resources: [deploymentconfigs], verbs: *read}
  - {apiGroups: [operator.openshift.io], resources: [ingresscontrollers], verbs: *read}
  - {apiGroups: [imageregistry.operator.openshift.io], resources: [configs], verbs: *read}
  # Argo CD and KubeVirt
  - {apiGroups: [argoproj.io], resources: [applications, applicationsets, appprojects, argocds, workflows, eventbus, eventsources, sensors], verbs: *read}
  - {apiGroups: [kubevirt.io], resources: [kubevirts, virtualmachines, virtualmachineinstances, virtualmachineinstancemigrations], verbs: *read}
  - {apiGroups: [instancetype.kubevirt.io], resources: [virtualmachineinstancetypes, virtualmachineclusterinstancetypes], verbs: *read}
  - {apiGroups: [snapshot.kubevirt.io], resources: [virtualmachinesnapshots, virtualmachinesnapshotcontents, virtualmachinerestores], verbs: *read}
  - {apiGroups: [cdi.kubevirt.io], resources: [datavolumes], verbs: *read}
  # Storage and backups
  - {apiGroups: [lvm.topolvm.io], resources: [lvmclusters, lvmvolumegroups, lvmvolumegroupnodestatuses], verbs: *read}
  - {apiGroups: [snapshot.storage.k8s.io], resources: [volumesnapshots, volumesnapshotcontents, volumesnapshotclasses], verbs: *read}
  - {apiGroups: [velero.io], resources: [backups, schedules, backupstoragelocations, podvolumebackups, datauploads], verbs: *read}
  - {apiGroups: [velero.io], resources: [restores, podvolumerestores, datadownloads, backuprepositories], verbs: *read}
  - {apiGroups: [oadp.openshift.io], resources: [dataprotectionapplications], verbs: *read}
  - {apiGroups: [ceph.rook.io], resources: [cephclusters], verbs: *read}
  # Gateways and Flux
  - {apiGroups: [gateway.networking.k8s.io], resources: [gatewayclasses, gateways, httproutes, grpcroutes, tcproutes, tlsroutes, udproutes], verbs: *read}
  - {apiGroups: [networking.istio.io], resources: [virtualservices], verbs: *read}
  - {apiGroups: [source.toolkit.fluxcd.io], resources: [gitrepositories, helmcharts, helmrepositories, ocirepositories], verbs: *read}
  - {apiGroups: [helm.toolkit.fluxcd.io], resources: [helmreleases], verbs: *read}
  - {apiGroups: [kustomize.toolkit.fluxcd.io], resources: [kustomizations], verbs: *read}
  # Certificates, secret operators, load balancers and autoscalers
  - {apiGroups: [cert-manager.io], resources: [certificates, issuers, certificaterequests, clusterissuers], verbs: *read}
  - {apiGroups: [acme.cert-manager.io], resources: [orders, challenges], verbs: *read}
  - {apiGroups: [external-secrets.io], resources: [externalsecrets, clusterexternalsecrets, pushsecrets, secretstores, clustersecretstores], verbs: *read}
  - {apiGroups: [bitnami.com], resources: [sealedsecrets], verbs: *read}
  - {apiGroups: [metallb.io], resources: [ipaddresspools, l2advertisements, bgpadvertisements], verbs: *read}
  - {apiGroups: [keda.sh], resources: [scaledobjects], verbs: *read}
  - {apiGroups: [autoscaling.k8s.io], resources: [verticalpodautoscalers], verbs: *read}
