# Three muster agents on Kubernetes. This example has passed an API server's strict validation, but
# has not run under a kubelet.
#
# First push the image to your registry, and store the output of `muster keygen` in a Secret named
# `muster`, under the key `key`. After a key rotation, store the key that `muster keys list` prints
# there. Otherwise a pod with an empty volume cannot join.
#
# The StatefulSet gives each pod a fixed name and a volume. The agents find each other through the
# headless Service. It must list pods before they are ready, because an agent looks for the others
# before it becomes ready. A pod that finds only itself is ready too, so check the cluster with
# `muster wait --members 3 --timeout 1m`.
apiVersion: v1
kind: Service
metadata: {name: muster-seeds}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app: muster}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: muster}
spec:
  serviceName: muster-seeds
  replicas: 3
  podManagementPolicy: Parallel
  selector: {matchLabels: {app: muster}}
  template:
    metadata: {labels: {app: muster}}
    spec:
      terminationGracePeriodSeconds: 45
      enableServiceLinks: false    # their variables could start with MUSTER_
      securityContext:    # this and the container's meet the "restricted" Pod Security level
        runAsNonRoot: true
        seccompProfile: {type: RuntimeDefault}
        fsGroup: 7946
        fsGroupChangePolicy: OnRootMismatch
      containers:
        - name: muster
          image: registry.example.org/muster:0.8.0
          args: ["--join", "muster-seeds", "--http-addr", ":7374"]
          securityContext: {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
          env:
            - {name: MUSTER_NODE, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            - {name: MUSTER_ENCRYPT_KEY, valueFrom: {secretKeyRef: {name: muster, key: key}}}
          readinessProbe: {httpGet: {path: /healthz/ready, port: 7374}}
          volumeMounts:
            - {name: data, mountPath: /var/lib/muster}
            - {name: run, mountPath: /run/muster}
      volumes: [{name: run, emptyDir: {}}]
  volumeClaimTemplates:
    - metadata: {name: data}
      spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
