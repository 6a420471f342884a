# Three servers that find each other through their service, and workers. First push the image to a registry, set its name below, and create the secret:
#   kubectl create secret generic shoal --from-literal=key="$(shoal keygen)" --from-literal=tokens="admin $(openssl rand -hex 16)"
apiVersion: v1
kind: Service
metadata:
  name: shoal
  labels: {app: shoal}
spec:
  clusterIP: None
  # Agents must be discoverable before they are ready, because they only become ready after joining.
  publishNotReadyAddresses: true
  selector: {app: shoal}
  ports:
    - {name: shoal, port: 7946, protocol: TCP}
    - {name: gossip, port: 7946, protocol: UDP}
    - {name: admin, port: 7947, protocol: TCP}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: shoal
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {app: shoal}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: shoal
  labels: {app: shoal}
spec:
  serviceName: shoal
  replicas: 3
  podManagementPolicy: Parallel
  selector:
    matchLabels: {app: shoal}
  template:
    metadata:
      labels: {app: shoal}
      # Prometheus needs a token of role read for /metrics, or SHOAL_METRICS_ADDRESS: see docs/operations/MONITORING.md.
    spec:
      terminationGracePeriodSeconds: 60
      # Otherwise Kubernetes injects SHOAL_* service variables, which look like agent settings.
      enableServiceLinks: false
      securityContext: {runAsNonRoot: true, runAsUser: 65532, fsGroup: 65532, seccompProfile: {type: RuntimeDefault}}
      # A node with two of the three voters would take the quorum with it.
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: DoNotSchedule
          # Otherwise a control-plane node counts as an empty one, and no other node gets a second pod.
          nodeTaintsPolicy: Honor
          labelSelector:
            matchLabels: {app: shoal}
      containers:
        - name: agent
          image: shoal:latest
          args: [agent]
          env:
            - name: SHOAL_NAME
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
            - name: POD_IP
              valueFrom: {fieldRef: {fieldPath: status.podIP}}
            - name: SHOAL_KEY
              valueFrom: {secretKeyRef: {name: shoal, key: key}}
            - {name: SHOAL_ADVERTISE, value: "$(POD_IP):7946"}
            # Only these three pods can start a cluster, so further replicas wait for it.
            - {name: SHOAL_SEED, value: "shoal-0.shoal, shoal-1.shoal, shoal-2.shoal"}
            - {name: SHOAL_ROLE, value: server}
            - {name: SHOAL_EXPECTED_SIZE, value: "3"}
            - {name: SHOAL_STATE, value: /var/lib/shoal/state}
            - {name: SHOAL_ADMIN, value: "0.0.0.0:7947"}
            - {name: SHOAL_ADMIN_TOKEN_FILE, value: /etc/shoal/tokens}
            # For "kubectl exec shoal-0 -- shoal members".
            - {name: SHOAL_TOKEN_FILE, value: /etc/shoal/tokens}
          ports:
            - {name: shoal, containerPort: 7946, protocol: TCP}
            - {name: gossip, containerPort: 7946, protocol: UDP}
            - {name: admin, containerPort: 7947, protocol: TCP}
          # With SHOAL_STORE_LIMIT, add 1.1 times that size to both memory figures.
          resources:
            requests: {cpu: 50m, memory: 64Mi}
            limits: {cpu: "1", memory: 256Mi}
          livenessProbe:
            httpGet: {path: /live, port: admin}
          readinessProbe:
            httpGet: {path: /ready, port: admin}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: state, mountPath: /var/lib/shoal}
            - {name: secrets, mountPath: /etc/shoal, readOnly: true}
      volumes:
        - name: secrets
          secret:
            secretName: shoal
            defaultMode: 0440
            items: [{key: tokens, path: tokens}]
  volumeClaimTemplates:
    - metadata: {name: state}
      spec:
        accessModes: [ReadWriteOnce]
        # With SHOAL_STORE_FILE on this volume, add twice SHOAL_STORE_LIMIT.
        resources: {requests: {storage: 16Mi}}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: shoal-worker
  labels: {app: shoal-worker}
spec:
  replicas: 2
  selector:
    matchLabels: {app: shoal-worker}
  template:
    metadata:
      labels: {app: shoal-worker}
    spec:
      enableServiceLinks: false
      securityContext: {runAsNonRoot: true, runAsUser: 65532, fsGroup: 65532, seccompProfile: {type: RuntimeDefault}}
      containers:
        - name: agent
          image: shoal:latest
          args: [agent]
          env:
            - name: POD_IP
              valueFrom: {fieldRef: {fieldPath: status.podIP}}
            - name: SHOAL_KEY
              valueFrom: {secretKeyRef: {name: shoal, key: key}}
            - {name: SHOAL_ADVERTISE, value: "$(POD_IP):7946"}
            - {name: SHOAL_SEED, value: "shoal:7946"}
            - {name: SHOAL_ROLE, value: worker}
            - {name: SHOAL_JOIN_ONLY, value: "true"}
            - {name: SHOAL_ADMIN, value: "0.0.0.0:7947"}
            - {name: SHOAL_ADMIN_TOKEN_FILE, value: /etc/shoal/tokens}
            - {name: SHOAL_TOKEN_FILE, value: /etc/shoal/tokens}
          resources:
            requests: {cpu: 50m, memory: 64Mi}
            limits: {cpu: "1", memory: 256Mi}
          livenessProbe:
            httpGet: {path: /live, port: 7947}
          readinessProbe:
            httpGet: {path: /ready, port: 7947}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: secrets, mountPath: /etc/shoal, readOnly: true}
      volumes:
        - name: secrets
          secret:
            secretName: shoal
            defaultMode: 0440
            items: [{key: tokens, path: tokens}]
