# Three identical servers. They find each other through the database, and any of them answers any request.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: api
  labels: { app.kubernetes.io/name: api, app.kubernetes.io/part-of: nannyorleans }
spec:
  replicas: 3
  # One by one: the next when the last can work.
  strategy: { type: RollingUpdate, rollingUpdate: { maxSurge: 1, maxUnavailable: 0 } }
  minReadySeconds: 10
  selector:
    matchLabels: { app.kubernetes.io/name: api }
  template:
    metadata:
      labels: { app.kubernetes.io/name: api, app.kubernetes.io/part-of: nannyorleans }
    spec:
      # As long as a server takes to hand over what it does.
      terminationGracePeriodSeconds: 60
      automountServiceAccountToken: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 1654 # the user of the release image
        fsGroup: 1654
        seccompProfile: { type: RuntimeDefault }
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: { app.kubernetes.io/name: api }
      containers:
        - name: api
          image: nannyorleans
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          ports:
            - { name: http, containerPort: 8090 }
            - { name: silo, containerPort: 11111 }
          envFrom:
            - configMapRef: { name: nannyorleans }
          env:
            - name: NANNY_Silo__Postgres
              valueFrom: { secretKeyRef: { name: nannyorleans, key: postgres } }
            - name: NANNY_Silo__Address
              valueFrom: { fieldRef: { fieldPath: status.podIP } }
            # Told to stop, it goes on for as long as the services take to hear of it.
            - { name: NANNY_Health__StopDelaySeconds, value: "5" }
          # It waits for its database. Ended after a quarter of an hour, it is started again at once: the kubelet's pauses, which grow up to
          # five minutes, are for what fails faster than that.
          startupProbe:
            httpGet: { path: /healthz, port: http }
            periodSeconds: 2
            failureThreshold: 450
          # Restarted only if it does not answer: without its database it waits, and a restart would bring nothing.
          livenessProbe:
            httpGet: { path: /healthz, port: http }
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: { path: /readyz, port: http }
            periodSeconds: 3
            timeoutSeconds: 5
            failureThreshold: 2
          # Sizes are in docs/large-fleets.md.
          resources:
            requests: { cpu: 250m, memory: 512Mi }
            limits: { memory: 2Gi }
          volumeMounts:
            - { name: data, mountPath: /var/lib/nannyorleans }
            - { name: tmp, mountPath: /tmp }
            - { name: keys, mountPath: /var/lib/nannyorleans/token-signing.pem, subPath: token-signing.pem, readOnly: true }
            - { name: keys, mountPath: /var/lib/nannyorleans/token-encryption.key, subPath: token-encryption.key, readOnly: true }
            - { name: keys, mountPath: /var/lib/nannyorleans/script-catalogue.pem, subPath: script-catalogue.pem, readOnly: true }
            - { name: keys, mountPath: /var/lib/nannyorleans/script-custom.pem, subPath: script-custom.pem, readOnly: true }
            - { name: keys, mountPath: /var/lib/nannyorleans/silo-tls.pem, subPath: silo-tls.pem, readOnly: true }
            - { name: keys, mountPath: /var/lib/nannyorleans/audit.key, subPath: audit.key, readOnly: true }
      volumes:
        - { name: data, emptyDir: {} } # nothing that has to stay: that is in PostgreSQL
        - { name: tmp, emptyDir: {} }
        - name: keys
          secret: { secretName: nannyorleans, defaultMode: 0440 }
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: api
spec:
  maxUnavailable: 1
  selector:
    matchLabels: { app.kubernetes.io/name: api }
---
apiVersion: v1
kind: Service
metadata:
  name: api
spec:
  selector: { app.kubernetes.io/name: api }
  ports:
    - { name: http, port: 80, targetPort: http }
