# Objects of the seed lab that pass or violate the policy checks: limits, secrets, ingress, permissions.
# `@58d` stands for the time in 58 days.
kind: LimitRange
metadata: {name: defaults, namespace: media}
spec: {limits: [{type: Container, defaultRequest: {cpu: 100m, memory: 128Mi}, default: {cpu: 500m, memory: 512Mi}}]}
---
kind: LimitRange
metadata: {name: defaults, namespace: immich}
spec: {limits: [{type: Container, defaultRequest: {cpu: 100m, memory: 128Mi}, default: {cpu: 500m, memory: 512Mi}}]}
---
kind: NetworkPolicy
metadata: {name: allow-same-namespace, namespace: media}
spec: {podSelector: {}, policyTypes: [Ingress], ingress: [{from: [{podSelector: {}}, {namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: openshift-ingress}}}]}]}
---
# meant for the web server's own database, but also admits other pods
kind: NetworkPolicy
metadata: {name: database, namespace: nautobot}
spec: {podSelector: {matchLabels: {app: nautobot-postgres}}, ingress: [{from: [{namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: nautobot}}}]}]}
---
kind: Secret
metadata: {name: pull-secret, namespace: openshift-config}
type: kubernetes.io/dockerconfigjson
data: {.dockerconfigjson: eyJhdXRocyI6eyJkb2NrZXIuaW8iOnt9LCJxdWF5LmlvIjp7fX19}
---
# created manually and never stored in the vault
kind: Secret
metadata: {name: smtp, namespace: uptime-kuma}
type: Opaque
data: {password: bm90LXNob3du}
---
kind: ConfigMap
metadata: {name: paperless-env, namespace: paperless}
data: {PAPERLESS_URL: "https://paper.apps.example.com", PAPERLESS_ADMIN_PASSWORD: changed-later}
---
kind: Ingress
metadata: {name: immich, namespace: immich, annotations: {cert-manager.io/cluster-issuer: cloudflare-prod, route.openshift.io/insecure-policy: Redirect}}
spec: {tls: [{hosts: [photos.apps.example.com], secretName: immich-tls}], rules: [{host: photos.apps.example.com, http: {paths: [{path: /, pathType: Prefix, backend: {service: {name: immich-server, port: {number: 8080}}}}]}}]}
---
kind: Ingress
metadata: {name: forgejo, namespace: forgejo}
spec: {rules: [{host: git.apps.example.com, http: {paths: [{path: /, pathType: Prefix, backend: {service: {name: forgejo, port: {number: 8080}}}}]}}]}
---
kind: Certificate
metadata: {name: immich-tls, namespace: immich}
spec: {secretName: immich-tls, dnsNames: [photos.apps.example.com], issuerRef: {kind: ClusterIssuer, name: cloudflare-prod}}
status: {notAfter: "@58d", conditions: [{type: Ready, status: "True", reason: Ready, message: Certificate is up to date and has not expired}]}
---
kind: ClusterRoleBinding
metadata: {name: aap-seeder}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: cluster-admin}
subjects: [{kind: ServiceAccount, namespace: aap, name: aap-seeder}]
