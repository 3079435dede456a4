{{- $name := print (include "quorate.name" .) "-setup" }}
{{- $secrets := include "quorate.secrets" . | fromYaml }}
apiVersion: v1
kind: ConfigMap
metadata: {{- include "quorate.metadata" (list . $name "setup") | nindent 2 }}
data: {{- (.Files.Glob "files/*.{sql,mjs}").AsConfig | nindent 2 }}
{{- if not .Values.hibernate }}
{{- $usesExec := include "quorate.setupUsesExec" . }}
{{- $pods := without (include "quorate.pods" . | fromJsonArray) (print (include "quorate.name" .) "-witness-0") }}
{{- if $usesExec }}
---
{{ include "quorate.jobAccount" (list . "setup" (dict "resources" (list "pods/exec") "verbs" (list "get" "create") "resourceNames" $pods)) }}
{{- end }}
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
              waited=0
              while [ $waited -lt 180 ]; do
                {{ include "quorate.awaitPrimary" . }}
                start=$(date +%s)
                error=$(psql -Xc "" 2>&1) && exec psql -X "$@"
                {{- if $usesExec }}
                # The socket asks for no password, so the Secret is compared with the stored verifier.
                psql="node --experimental-websocket --no-warnings /run/quorate/setup/through_socket.mjs psql -X"
                if stored=$($psql -Atc "select rolpassword from pg_authid where rolname = session_user"); then
                  [ "$(VERIFIER=$stored node /run/quorate/setup/password_matches.mjs PGPASSWORD)" = true ] && exec $psql "$@"
                  error="the role postgres has another password"
                fi
                {{- end }}
                sleep 2
                waited=$((waited + $(date +%s) - start))
              done
              echo "could not log in with the password in Secret {{ $secrets.superuser }}: $error" >&2
              echo "Hint: if the password was changed in SQL, put it into the Secret." >&2
              {{- if (.Values.jobs).skipExec }}
              echo "With jobs.skipExec, postgres.hba must admit postgres to the database postgres." >&2
              {{- end }}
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
            {{- if $usesExec }}
            - { name: DATA_PODS, value: {{ join "," $pods | quote }} }
            - { name: PRIVATE_SOCKET, value: {{ (include "quorate.config" . | fromYaml).data_dir }}/state/socket/.s.PGSQL.5432 }
            - { name: NODE_EXTRA_CA_CERTS, value: /var/run/secrets/kubernetes.io/serviceaccount/ca.crt }
            {{- end }}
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
