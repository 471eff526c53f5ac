apiVersion: v1
automountServiceAccountToken: false
kind: ServiceAccount
metadata:
  labels:
    app.kubernetes.io/component: worker
    app.kubernetes.io/name: hansard
  name: hansard-scan
  namespace: hansard
---
apiVersion: v1
data:
  clamd.conf: 'Foreground yes

    LocalSocket /run/clamav/clamd.ctl

    FixStaleSocket yes

    DatabaseDirectory /var/lib/clamav

    ConcurrentDatabaseReload no

    StreamMaxLength 300M

    MaxFileSize 300M

    MaxScanSize 1000M

    AlertExceedsMax yes

    AlertEncrypted yes

    '
  freshclam.conf: 'DatabaseDirectory /var/lib/clamav

    DatabaseMirror database.clamav.net

    NotifyClamd /etc/clamd/clamd.conf

    '
kind: ConfigMap
metadata:
  labels:
    app.kubernetes.io/component: worker
    app.kubernetes.io/name: hansard
  name: hansard-clamd
  namespace: hansard
---
apiVersion: v1
data:
  HANSARD_FILES: s3://hansard-files?region=us-east-1
  HANSARD_NODES: hansard-node-ready:7400
kind: ConfigMap
metadata:
  labels:
    app.kubernetes.io/component: worker
    app.kubernetes.io/name: hansard
  name: hansard-scan
  namespace: hansard
---
apiVersion: apps/v1
kind: Deployment
metadata:
  labels:
    app.kubernetes.io/component: worker
    app.kubernetes.io/name: hansard
  name: hansard-files
  namespace: hansard
spec:
  replicas: 1
  selector:
    matchLabels:
      app.kubernetes.io/component: worker
      app.kubernetes.io/name: hansard
      app.kubernetes.io/part-of: files
  strategy:
    type: Recreate
  template:
    metadata:
      labels:
        app.kubernetes.io/component: worker
        app.kubernetes.io/name: hansard
        app.kubernetes.io/part-of: files
    spec:
      automountServiceAccountToken: false
      containers:
      - args:
        - worker
        - files
        env:
        - name: HANSARD_TLS_CERT
          value: /etc/hansard/tls/tls.crt
        - name: HANSARD_TLS_KEY
          value: /etc/hansard/tls/tls.key
        - name: HANSARD_TLS_CA
          value: /etc/hansard/tls/ca.crt
        - name: AWS_ACCESS_KEY_ID
          valueFrom:
            secretKeyRef:
              key: AWS_ACCESS_KEY_ID
              name: hansard-files-keys
              optional: true
        - name: AWS_SECRET_ACCESS_KEY
          valueFrom:
            secretKeyRef:
              key: AWS_SECRET_ACCESS_KEY
              name: hansard-files-keys
              optional: true
        envFrom:
        - configMapRef:
            name: hansard-scan
        image: hansard:0.5.0
        imagePullPolicy: IfNotPresent
        name: files
        resources:
          limits:
            memory: 256Mi
          requests:
            cpu: 50m
            memory: 32Mi
        securityContext:
          allowPrivilegeEscalation: false
          capabilities:
            drop:
            - ALL
          readOnlyRootFilesystem: true
        volumeMounts:
        - mountPath: /etc/hansard/tls
          name: tls
          readOnly: true
      enableServiceLinks: false
      securityContext:
        fsGroup: 65532
        runAsGroup: 65532
        runAsNonRoot: true
        runAsUser: 65532
        seccompProfile:
          type: RuntimeDefault
      serviceAccountName: hansard-scan
      terminationGracePeriodSeconds: 120
      volumes:
      - name: tls
        secret:
          defaultMode: 288
          secretName: hansard-worker-tls
---
apiVersion: apps/v1
kind: Deployment
metadata:
  labels:
    app.kubernetes.io/component: worker
    app.kubernetes.io/name: hansard
  name: hansard-scan
  namespace: hansard
spec:
  replicas: 1
  selector:
    matchLabels:
      app.kubernetes.io/component: worker
      app.kubernetes.io/name: hansard
      app.kubernetes.io/part-of: scan
  strategy:
    type: Recreate
  template:
    metadata:
      annotations:
        kubectl.kubernetes.io/default-container: scan
        prometheus.io/port: '7402'
        prometheus.io/scrape: 'true'
      labels:
        app.kubernetes.io/component: worker
        app.kubernetes.io/name: hansard
        app.kubernetes.io/part-of: scan
    spec:
      automountServiceAccountToken: false
      containers:
      - args:
        - worker
        - scan
        env:
        - name: HANSARD_SCANNER
          value: /run/clamav/clamd.ctl
        - name: HANSARD_METRICS_LISTEN
          value: 0.0.0.0:7402
        - name: HANSARD_TLS_CERT
          value: /etc/hansard/tls/tls.crt
        - name: HANSARD_TLS_KEY
          value: /etc/hansard/tls/tls.key
        - name: HANSARD_TLS_CA
          value: /etc/hansard/tls/ca.crt
        - name: AWS_ACCESS_KEY_ID
          valueFrom:
            secretKeyRef:
              key: AWS_ACCESS_KEY_ID
              name: hansard-files-keys
              optional: true
        - name: AWS_SECRET_ACCESS_KEY
          valueFrom:
            secretKeyRef:
              key: AWS_SECRET_ACCESS_KEY
              name: hansard-files-keys
              optional: true
        envFrom:
        - configMapRef:
            name: hansard-scan
        image: hansard:0.5.0
        imagePullPolicy: IfNotPresent
        livenessProbe:
          failureThreshold: 6
          grpc:
            port: 7402
            service: liveness
          periodSeconds: 10
          timeoutSeconds: 5
        name: scan
        ports:
        - containerPort: 7402
          name: health
          protocol: TCP
        readinessProbe:
          grpc:
            port: 7402
            service: readiness
          periodSeconds: 10
          timeoutSeconds: 5
        resources:
          limits:
            memory: 512Mi
          requests:
            cpu: 100m
            memory: 64Mi
        securityContext:
          allowPrivilegeEscalation: false
          capabilities:
            drop:
            - ALL
          readOnlyRootFilesystem: true
        startupProbe:
          failureThreshold: 60
          grpc:
            port: 7402
            service: startup
          periodSeconds: 5
        volumeMounts:
        - mountPath: /etc/hansard/tls
          name: tls
          readOnly: true
        - mountPath: /run/clamav
          name: socket
      - command:
        - clamd
        - --config-file=/etc/clamd/clamd.conf
        image: clamav/clamav:1.4
        name: clamd
        resources:
          limits:
            memory: 4Gi
          requests:
            cpu: 500m
            memory: 2Gi
        securityContext:
          allowPrivilegeEscalation: false
          capabilities:
            drop:
            - ALL
          readOnlyRootFilesystem: true
        volumeMounts:
        - mountPath: /etc/clamd
          name: clamd
          readOnly: true
        - mountPath: /var/lib/clamav
          name: signatures
        - mountPath: /run/clamav
          name: socket
        - mountPath: /tmp
          name: scratch
      - command:
        - freshclam
        - --daemon
        - --foreground
        - --checks=12
        - --config-file=/etc/clamd/freshclam.conf
        image: clamav/clamav:1.4
        name: freshclam
        resources:
          limits:
            memory: 1Gi
          requests:
            cpu: 50m
            memory: 64Mi
        securityContext:
          allowPrivilegeEscalation: false
          capabilities:
            drop:
            - ALL
          readOnlyRootFilesystem: true
        volumeMounts:
        - mountPath: /etc/clamd
          name: clamd
          readOnly: true
        - mountPath: /var/lib/clamav
          name: signatures
        - mountPath: /run/clamav
          name: socket
        - mountPath: /tmp
          name: scratch
      enableServiceLinks: false
      initContainers:
      - command:
        - freshclam
        - --config-file=/etc/clamd/freshclam.conf
        image: clamav/clamav:1.4
        name: first-signatures
        resources:
          limits:
            memory: 1Gi
          requests:
            cpu: 50m
            memory: 64Mi
        securityContext:
          allowPrivilegeEscalation: false
          capabilities:
            drop:
            - ALL
          readOnlyRootFilesystem: true
        volumeMounts:
        - mountPath: /etc/clamd
          name: clamd
          readOnly: true
        - mountPath: /var/lib/clamav
          name: signatures
        - mountPath: /run/clamav
          name: socket
        - mountPath: /tmp
          name: scratch
      securityContext:
        fsGroup: 65532
        runAsGroup: 65532
        runAsNonRoot: true
        runAsUser: 65532
        seccompProfile:
          type: RuntimeDefault
      serviceAccountName: hansard-scan
      terminationGracePeriodSeconds: 120
      volumes:
      - name: tls
        secret:
          defaultMode: 288
          secretName: hansard-worker-tls
      - configMap:
          name: hansard-clamd
        name: clamd
      - emptyDir: {}
        name: signatures
      - emptyDir: {}
        name: socket
      - emptyDir: {}
        name: scratch
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  labels:
    app.kubernetes.io/component: worker
    app.kubernetes.io/name: hansard
  name: hansard-files
  namespace: hansard
spec:
  egress:
  - ports:
    - port: 7400
      protocol: TCP
    to:
    - podSelector:
        matchLabels:
          app.kubernetes.io/component: node
          app.kubernetes.io/name: hansard
  - ports:
    - port: 443
      protocol: TCP
    to:
    - ipBlock:
        cidr: 0.0.0.0/0
        except:
        - 169.254.169.254/32
  podSelector:
    matchLabels:
      app.kubernetes.io/name: hansard
      app.kubernetes.io/part-of: files
  policyTypes:
  - Egress
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  labels:
    app.kubernetes.io/component: node
    app.kubernetes.io/name: hansard
  name: hansard-node-from-files
  namespace: hansard
spec:
  ingress:
  - from:
    - podSelector:
        matchLabels:
          app.kubernetes.io/name: hansard
          app.kubernetes.io/part-of: files
    ports:
    - port: rpc
      protocol: TCP
  podSelector:
    matchLabels:
      app.kubernetes.io/component: node
      app.kubernetes.io/name: hansard
  policyTypes:
  - Ingress
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  labels:
    app.kubernetes.io/component: node
    app.kubernetes.io/name: hansard
  name: hansard-node-from-scan
  namespace: hansard
spec:
  ingress:
  - from:
    - podSelector:
        matchLabels:
          app.kubernetes.io/name: hansard
          app.kubernetes.io/part-of: scan
    ports:
    - port: rpc
      protocol: TCP
  podSelector:
    matchLabels:
      app.kubernetes.io/component: node
      app.kubernetes.io/name: hansard
  policyTypes:
  - Ingress
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  labels:
    app.kubernetes.io/component: router
    app.kubernetes.io/name: hansard
  name: hansard-router-to-files
  namespace: hansard
spec:
  egress:
  - ports:
    - port: 443
      protocol: TCP
    to:
    - ipBlock:
        cidr: 0.0.0.0/0
        except:
        - 169.254.169.254/32
  podSelector:
    matchLabels:
      app.kubernetes.io/component: router
      app.kubernetes.io/name: hansard
  policyTypes:
  - Egress
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  labels:
    app.kubernetes.io/component: worker
    app.kubernetes.io/name: hansard
  name: hansard-scan
  namespace: hansard
spec:
  egress:
  - ports:
    - port: 7400
      protocol: TCP
    to:
    - podSelector:
        matchLabels:
          app.kubernetes.io/component: node
          app.kubernetes.io/name: hansard
  - ports:
    - port: 443
      protocol: TCP
    to:
    - ipBlock:
        cidr: 0.0.0.0/0
        except:
        - 169.254.169.254/32
  podSelector:
    matchLabels:
      app.kubernetes.io/name: hansard
      app.kubernetes.io/part-of: scan
  policyTypes:
  - Egress
