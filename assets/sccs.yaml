# The SecurityContextConstraints that OpenShift 4.20 ships, the narrowest first, in the API's field names.
# Each entry lists how it differs from `common`. A cluster's own definitions win where they can be read.
common:
  allowPrivilegeEscalation: true
  runAsUser: {type: MustRunAsRange}
  fsGroup: {type: MustRunAs}
  supplementalGroups: {type: RunAsAny}
  seLinuxContext: {type: MustRunAs}
  volumes: [configMap, csi, downwardAPI, emptyDir, ephemeral, image, persistentVolumeClaim, projected, secret]
sccs:
  restricted-v2:
    allowPrivilegeEscalation: false
    allowedCapabilities: [NET_BIND_SERVICE]
    seccompProfiles: [runtime/default]
  restricted: {}
  nonroot-v2:
    allowPrivilegeEscalation: false
    allowedCapabilities: [NET_BIND_SERVICE]
    seccompProfiles: [runtime/default]
    runAsUser: {type: MustRunAsNonRoot}
    fsGroup: {type: RunAsAny}
  nonroot:
    runAsUser: {type: MustRunAsNonRoot}
    fsGroup: {type: RunAsAny}
  anyuid:
    priority: 10
    runAsUser: {type: RunAsAny}
    fsGroup: {type: RunAsAny}
  hostnetwork-v2:
    allowPrivilegeEscalation: false
    allowedCapabilities: [NET_BIND_SERVICE]
    seccompProfiles: [runtime/default]
    allowHostNetwork: true
    allowHostPorts: true
    supplementalGroups: {type: MustRunAs}
  hostnetwork:
    allowHostNetwork: true
    allowHostPorts: true
    supplementalGroups: {type: MustRunAs}
  hostmount-anyuid:
    runAsUser: {type: RunAsAny}
    fsGroup: {type: RunAsAny}
    volumes: [configMap, csi, downwardAPI, emptyDir, ephemeral, image, persistentVolumeClaim, projected, secret, hostPath, nfs]
  hostaccess:
    allowHostNetwork: true
    allowHostPorts: true
    allowHostPID: true
    allowHostIPC: true
    volumes: [configMap, csi, downwardAPI, emptyDir, ephemeral, image, persistentVolumeClaim, projected, secret, hostPath]
  privileged:
    allowPrivilegedContainer: true
    allowHostNetwork: true
    allowHostPorts: true
    allowHostPID: true
    allowHostIPC: true
    allowedCapabilities: ["*"]
    allowedUnsafeSysctls: ["*"]
    seccompProfiles: ["*"]
    runAsUser: {type: RunAsAny}
    fsGroup: {type: RunAsAny}
    seLinuxContext: {type: RunAsAny}
    volumes: ["*"]
