//! The object of an alert, with the labels that common rules produce.

use super::{alert, cluster, reference};
use crate::insight::alerts::object::object_of;

/// The labels that the Prometheus Operator gives to the series of kube-state-metrics.
const KSM: &str = "job=kube-state-metrics pod=kube-state-metrics-0 service=kube-state-metrics \
                   container=kube-rbac-proxy instance=10.128.0.9:8443";

#[rustfmt::skip]
const CASES: &[(&str, &str)] = &[
    ("KubePodCrashLooping namespace=shop pod=web-7d4b9c-bbbbb job=kube-state-metrics service=kube-state-metrics", "Pod/shop/web-7d4b9c-bbbbb"),
    ("KubePodCrashLooping namespace=mon pod=kube-state-metrics-0", "Pod/mon/kube-state-metrics-0"),
    ("KubePodCrashLooping KSM namespace=mon exported_namespace=shop exported_pod=postgres-0", "Pod/shop/postgres-0"),
    ("CPUThrottlingHigh namespace=mon pod=node-exporter-bbbbb node=node2", "Pod/mon/node-exporter-bbbbb"),
    ("PostgresDown namespace=shop pod=postgres-0 instance=10.0.0.2:9187", "Pod/shop/postgres-0"),
    ("PostgresDown namespace=shop pod=postgres-exporter-0", ""),
    // deleted pods and Jobs
    ("KubePodNotReady namespace=shop pod=web-5f6d8b7c9-x2x4z", "Deployment/shop/web"),
    ("KubePodNotReady namespace=shop pod=postgres-2", "StatefulSet/shop/postgres"),
    ("KubePodNotReady namespace=mon pod=node-exporter-zzzzz", "DaemonSet/mon/node-exporter"),
    ("KubePodNotReady namespace=shop pod=export-29412345-zzzzz", "CronJob/shop/export"),
    ("KubePodNotReady namespace=shop pod=web-worker-zzzzz", "Pod/shop/web-worker-zzzzz"),
    ("KubePodNotReady namespace=other pod=web-5f6d8b7c9-x2x4z", "Pod/other/web-5f6d8b7c9-x2x4z"),
    ("KubeJobFailed KSM namespace=shop job_name=export-29412345", "CronJob/shop/export"),
    ("KubeJobFailed KSM namespace=shop job_name=once", "Job/shop/once"),
    // other kinds of kube-state-metrics and the kubelet
    ("KubeDeploymentReplicasMismatch KSM namespace=shop deployment=web", "Deployment/shop/web"),
    ("KubeDeploymentReplicasMismatch KSM namespace=mon exported_namespace=shop deployment=web", "Deployment/shop/web"),
    ("KubeHpaMaxedOut KSM namespace=shop horizontalpodautoscaler=web", "HorizontalPodAutoscaler/shop/web"),
    ("KubePersistentVolumeErrors KSM namespace=mon persistentvolume=pv1", "PersistentVolume//pv1"),
    ("KubePersistentVolumeFillingUp namespace=shop persistentvolumeclaim=data node=node2 service=kubelet", "PersistentVolumeClaim/shop/data"),
    ("KubeCPUOvercommit namespace=kube-system", ""),
    ("KubeStateMetricsListErrors KSM namespace=mon", ""),
    ("TargetDown namespace=shop job=web service=web", "Service/shop/web"),
    ("HighLatency namespace=shop service=web route=/cart", "Service/shop/web"),
    // nodes
    ("KubeNodeNotReady KSM namespace=mon node=node2", "Node//node2"),
    ("KubeNodeNotReady KSM namespace=mon node=node3 exported_node=node2", "Node//node2"),
    ("NodeClockSkewDetected namespace=mon pod=node-exporter-bbbbb instance=node3", "Node//node3"),
    ("NodeFilesystemSpaceFillingUp instance=10.0.0.2:9100", "Node//node2"),
    ("NodeFilesystemSpaceFillingUp instance=[fd00::3]:9100", "Node//node3"),
    ("NodeFilesystemSpaceFillingUp namespace=mon pod=node-exporter-bbbbb instance=10.128.0.4:9100", "Node//node2"),
    ("NodeFilesystemSpaceFillingUp instance=10.0.0.20:9100", ""),
    ("NodeFilesystemSpaceFillingUp instance=prox1:9100", "pve-node/pve/prox1"),
    // operators
    ("ClusterOperatorDown namespace=openshift-cluster-version name=ingress pod=cluster-version-operator-0", "ClusterOperator//ingress"),
    ("MCCPoolAlert namespace=openshift-machine-config-operator pool=worker", "MachineConfigPool//worker"),
    ("CephPoolGrowthWarning pool=worker", ""),
    ("VMCannotBeEvicted namespace=vms name=win node=node2 pod=virt-handler-bbbbb", "VirtualMachineInstance/vms/win"),
    ("VMCannotBeEvicted namespace=vms name=gone node=node2 pod=virt-handler-bbbbb", ""),
    ("ArgoCDSyncAlert namespace=argocd name=shop dest_namespace=shop pod=controller-0", "Application/argocd/shop"),
    ("AppDegraded name=shop health_status=Degraded", "Application/argocd/shop"),
    ("ArgoCDSyncAlert namespace=argocd name=gone pod=controller-0", ""),
    ("CertManagerCertExpirySoon namespace=cert-manager exported_namespace=shop name=web-tls pod=cert-manager-0", "Certificate/shop/web-tls"),
    ("CertManagerCertNotReady namespace=cert-manager exported_namespace=shop name=gone pod=cert-manager-0", ""),
    ("FluxReconciliationFailure namespace=flux exported_namespace=shop kind=HelmRelease name=cache", "HelmRelease/shop/cache"),
    ("ThinPoolDataUsageAtThresholdNearFull namespace=storage device_class=vg1 node=node2 pod=vg-manager-bbbbb", "LVMCluster/storage/lvmcluster"),
    // pve-exporter
    ("GuestDown id=lxc/211 instance=10.0.0.2:9221 node=prox1", "lxc/pve/211"),
    ("GuestDown id=qemu/211 instance=10.0.0.2:9221", ""),
    ("ProxmoxNodeDown id=node/prox1", "pve-node/pve/prox1"),
    ("ProxmoxStorageLow id=storage/prox1/local", "storage/pve/local"),
    ("ProxmoxStorageLow id=storage/elsewhere/local", ""),
];

#[test]
fn labels_name_the_subject_and_not_its_exporter() {
    let inventory = cluster();
    for (text, expected) in CASES {
        let found = object_of(&inventory, &alert(&text.replace("KSM", KSM)));
        let expected = (!expected.is_empty()).then(|| reference(expected));
        assert_eq!(found, expected, "{text}");
    }
}
