{{- if .Values.pooler.replicas }}
{{- $name := print (include "quorate.name" .) "-pooler" }}
{{- $secrets := include "quorate.secrets" . | fromYaml }}
{{- $config := include "quorate.pgbouncerConfig" . }}
{{- $include := "/var/run/postgresql/quorate.ini" }}
apiVersion: v1
kind: ConfigMap
metadata: {{- include "quorate.metadata" (list . $name "pooler") | nindent 2 }}
data:
  pgbouncer.ini: |
    {{- $config | nindent 4 }}
---
apiVersion: apps/v1
kind: Deployment
metadata: {{- include "quorate.metadata" (list . $name "pooler") | nindent 2 }}
spec:
  replicas: {{ if .Values.hibernate }}0{{ else }}{{ .Values.pooler.replicas }}{{ end }}
  strategy: { rollingUpdate: { maxUnavailable: 0, maxSurge: 1 } }
  selector:
    matchLabels: {{- include "quorate.selector" (list . "pooler") | nindent 6 }}
  template:
    metadata: {{- include "quorate.podMetadata" (list . "pooler" (dict "checksum/settings" (sha256sum $config))) | nindent 6 }}
    spec:
      {{- include "quorate.pod" . | nindent 6 }}
      {{- include "quorate.scheduling" (list $ .Values.pooler) | indent 6 }}
      automountServiceAccountToken: false
      # The agent's guard process must see PgBouncer, to resume its clients if the agent dies.
      shareProcessNamespace: true
      terminationGracePeriodSeconds: {{ add .Values.pooler.drainSeconds 45 }}
      topologySpreadConstraints:
        {{- range list "kubernetes.io/hostname" "topology.kubernetes.io/zone" }}
        - topologyKey: {{ . }}
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          matchLabelKeys: [pod-template-hash]
          labelSelector:
            matchLabels: {{- include "quorate.selector" (list $ "pooler") | nindent 14 }}
        {{- end }}
      initContainers:
        # A sidecar container: it starts before PgBouncer, which includes its file, and stops after it.
        - name: agent
          restartPolicy: Always
          {{- include "quorate.container" . | nindent 10 }}
          args: [pooler, --file, {{ $include }}{{ with include "quorate.hold" . }}, --hold, {{ . }}s{{ end }}]
          # In a shared process namespace, tini is not process 1.
          env: [{ name: TINI_SUBREAPER, value: "1" }]
          startupProbe: { exec: { command: [test, -f, {{ $include }}] }, periodSeconds: 1, timeoutSeconds: 5, failureThreshold: 120 }
          resources: {{ toJson .Values.pooler.agentResources }}
          volumeMounts: &mounts
            - { name: config, mountPath: /etc/quorate }
            - { name: pgbouncer, mountPath: /etc/pgbouncer }
            - { name: tls, mountPath: /run/quorate/tls }
            - { name: auth, mountPath: /run/quorate/auth }
            - { name: run, mountPath: /var/run/postgresql }
      containers:
        - name: pgbouncer
          {{- include "quorate.container" . | nindent 10 }}
          {{- include "quorate.pgbouncerCommand" . | nindent 10 }}
          ports: [{ name: postgres, containerPort: 6432 }]
          # A pod that cannot find the leader, for example because of its certificate, must not replace a working one.
          startupProbe:
            exec: { command: [sed, -n, "1{/no leader is known/q1}", {{ $include }}] }
            periodSeconds: 1
            timeoutSeconds: 5
            failureThreshold: 3600
          readinessProbe: { tcpSocket: { port: postgres }, periodSeconds: 2 }
          lifecycle:
            preStop:
              exec:
                command:
                  - sh
                  - -c
                  # After SIGTERM alone, PgBouncer would wait for the agent's console connection, and the agent stops last.
                  # After both signals it exits at once, so a drain that fails must send none.
                  - quorate pooler --file {{ $include }} --drain {{ int .Values.pooler.drainSeconds }}s && kill -INT $(pidof pgbouncer)
          resources: {{ toJson .Values.pooler.resources }}
          volumeMounts: *mounts
        {{- range .Values.pooler.extraContainers }}
        - {{ toJson . }}
        {{- end }}
      volumes:
        - { name: config, configMap: { name: {{ include "quorate.name" . }} } }
        - { name: pgbouncer, configMap: { name: {{ $name }} } }
        - { name: tls, secret: { secretName: {{ $secrets.poolerTls }}, defaultMode: 288 } } # 0440
        - { name: auth, secret: { secretName: {{ $secrets.poolerAuth }}, defaultMode: 288 } }
        - { name: run, emptyDir: { medium: Memory } }
---
apiVersion: v1
kind: Service
metadata:
  {{- include "quorate.metadata" (list . $name "pooler") | nindent 2 }}
  {{- with .Values.pooler.serviceAnnotations }}
  annotations: {{ toJson . }}
  {{- end }}
spec:
  ports: [{ name: postgres, port: 5432, targetPort: postgres }]
  selector: {{- include "quorate.selector" (list . "pooler") | nindent 4 }}
  {{- with .Values.pooler.serviceSpec }}
  {{- toYaml . | nindent 2 }}
  {{- end }}
{{- if include "quorate.managedPoolerService" . }}
{{- $spec := .Values.pooler.serviceSpec | default dict }}
---
# Lists the ready poolers for the leader, which disables the selector above while one of them is unreachable.
apiVersion: v1
kind: Service
metadata: {{- include "quorate.metadata" (list . (print $name "-pods") "pooler") | nindent 2 }}
spec:
  clusterIP: None
  ports:
    {{- range $spec.ports | default (list (dict "name" "postgres" "port" 5432 "targetPort" "postgres")) }}
    - {{ omit . "nodePort" | toJson }}
    {{- end }}
  selector: {{- include "quorate.selector" (list . "pooler") | nindent 4 }}
  {{- with pick $spec "ipFamilies" "ipFamilyPolicy" }}
  {{- toYaml . | nindent 2 }}
  {{- end }}
{{- end }}
{{- if .Values.podDisruptionBudget.enabled }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {{- include "quorate.metadata" (list . $name "pooler") | nindent 2 }}
spec:
  maxUnavailable: 1
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels: {{- include "quorate.selector" (list . "pooler") | nindent 6 }}
{{- end }}
{{- end }}
