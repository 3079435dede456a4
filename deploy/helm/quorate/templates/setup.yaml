{{- $name := print .Release.Name "-setup" }}
{{- $secrets := include "quorate.secrets" . | fromYaml }}
apiVersion: v1
kind: ConfigMap
metadata: {{- include "quorate.metadata" (list . $name "setup") | nindent 2 }}
data: {{- (.Files.Glob "files/*.sql").AsConfig | nindent 2 }}
---
{{ include "quorate.leaderJob" (list . "setup" (dict "helm.sh/hook" "post-install,post-upgrade")) }}
  template:
    metadata:
      labels: {{- include "quorate.selector" (list . "setup") | nindent 8 }}
    spec:
      {{- include "quorate.pod" . | nindent 6 }}
      {{- include "quorate.scheduling" (pick .Values "tolerations") | indent 6 }}
      restartPolicy: Never
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 1
      containers:
        - name: setup
          {{- include "quorate.container" . | nindent 10 }}
          {{- include "quorate.jobResources" . | nindent 10 }}
          command: [sh, -c, 'until psql -Xc ""; do sleep 1; done; exec psql -X "$@"', psql]
          args:
            - --file=/run/quorate/setup/setup.sql
            - --set=username={{ .Values.app.username }}
            - --set=database={{ .Values.app.database }}
            {{- if include "quorate.waitsForRestore" . }}
            - --set=restored=on
            {{- end }}
          env:
            - { name: PGHOST, value: {{ .Release.Name }}-rw.{{ .Release.Namespace }}.svc }
            - { name: PGUSER, value: postgres }
            - { name: PGPASSWORD, valueFrom: { secretKeyRef: { name: {{ $secrets.superuser }}, key: password } } }
            - { name: PGSSLMODE, value: verify-full }
            - { name: PGSSLROOTCERT, value: /run/quorate/tls/ca.crt }
            - { name: PGTARGETSESSIONATTRS, value: read-write }
            - { name: PGCONNECT_TIMEOUT, value: "3" }
            # The script's statements contain passwords, which must stay out of the log and of statistics.
            - name: PGOPTIONS
              value: >-
                -c search_path=pg_catalog -c log_statement=none -c log_min_duration_statement=-1
                -c log_min_error_statement=panic -c pg_stat_statements.track=none
            {{- if .Values.pooler.replicas }}
            - { name: POOLER_PASSWORD, valueFrom: { secretKeyRef: { name: {{ $secrets.poolerAuth }}, key: password } } }
            {{- end }}
            {{- if .Values.app.enabled }}
            - { name: APP_PASSWORD, valueFrom: { secretKeyRef: { name: {{ $secrets.app }}, key: password } } }
            {{- end }}
          volumeMounts:
            - { name: setup, mountPath: /run/quorate/setup }
            - { name: ca, mountPath: /run/quorate/tls }
      volumes:
        - { name: setup, configMap: { name: {{ $name }} } }
        - { name: ca, secret: { secretName: {{ $secrets.tls }}, items: [{ key: ca.crt, path: ca.crt }] } }
