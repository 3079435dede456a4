{{- $name := print (include "quorate.name" .) "-setup" }}
{{- $secrets := include "quorate.secrets" . | fromYaml }}
apiVersion: v1
kind: ConfigMap
metadata: {{- include "quorate.metadata" (list . $name "setup") | nindent 2 }}
data: {{- (.Files.Glob "files/*.{sql,mjs}").AsConfig | nindent 2 }}
{{- if not .Values.hibernate }}
---
{{ include "quorate.leaderJob" (list . "setup" 1) }}
  template:
    {{- include "quorate.jobPod" (list . "setup" dict) | nindent 4 }}
      containers:
        - name: setup
          {{- include "quorate.container" . | nindent 10 }}
          {{- include "quorate.jobResources" . | nindent 10 }}
          command:
            - sh
            - -c
            - |
              # The kubelet may take 90 s to pass a changed Secret to the leader.
              for attempt in $(seq 90); do
                {{ include "quorate.awaitPrimary" . }}
                error=$(psql -Xc "" 2>&1) && exec psql -X "$@"
                sleep 2
              done
              echo "could not log in with the password in Secret {{ $secrets.superuser }}: $error" >&2
              echo "Hint: check podNetworks. If the password was changed in SQL, put it into the Secret." >&2
              exit 78
            - psql
          args:
            - --file=/run/quorate/setup/setup.sql
            - --set=username={{ .Values.app.username }}
            - --set=database={{ .Values.app.database }}
          env:
            - { name: PGHOST, value: {{ include "quorate.name" . }}-rw.{{ .Release.Namespace }}.svc }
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
                -c default_transaction_read_only=off -c statement_timeout=0 -c idle_session_timeout=0
                -c password_encryption=scram-sha-256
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
{{- end }}
