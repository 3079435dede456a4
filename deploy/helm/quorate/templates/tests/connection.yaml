{{- $name := include "quorate.name" . }}
{{- $secrets := include "quorate.secrets" . | fromYaml }}
{{- $app := .Values.app }}
{{- $services := list "rw" "ro" }}
{{- if and $app.enabled .Values.pooler.replicas }}{{ $services = append $services "pooler" }}{{ end }}
# Uses each Service as an application would: commits on the primary, and reads from a standby.
apiVersion: v1
kind: Pod
{{- $hook := dict "helm.sh/hook" "test" "helm.sh/hook-delete-policy" "before-hook-creation,hook-succeeded" }}
{{- $pod := include "quorate.jobPod" (list . "test" $hook) | fromYaml }}
metadata: {{- merge (include "quorate.metadata" (list . (print $name "-test") "test") | fromYaml) $pod.metadata | toYaml | nindent 2 }}
spec:
  {{- toYaml $pod.spec | nindent 2 }}
  activeDeadlineSeconds: 120
  containers:
    {{- range $services }}
    - name: {{ . }}
      {{- include "quorate.container" $ | nindent 6 }}
      {{- include "quorate.jobResources" $ | nindent 6 }}
      command:
        - psql
        - -X
        - --command={{ if eq . "ro" }}select pg_last_wal_replay_lsn(){{ else }}create table quorate_helm_test_{{ . }} (); drop table quorate_helm_test_{{ . }}{{ end }}
      env:
        - { name: PGHOST, value: {{ $name }}-{{ . }}.{{ $.Release.Namespace }}.svc }
        - { name: PGUSER, value: {{ ternary $app.username "postgres" $app.enabled | quote }} }
        - { name: PGDATABASE, value: {{ ternary $app.database "postgres" $app.enabled | quote }} }
        - { name: PGPASSWORD, valueFrom: { secretKeyRef: { name: {{ ternary $secrets.app $secrets.superuser $app.enabled }}, key: password } } }
        - { name: PGSSLMODE, value: verify-full }
        - { name: PGSSLROOTCERT, value: /run/quorate/tls/ca.crt }
        - { name: PGTARGETSESSIONATTRS, value: {{ ternary "standby" "any" (and (eq . "ro") (gt (int $.Values.replicas) 1)) }} }
      volumeMounts: [{ name: ca, mountPath: /run/quorate/tls }]
    {{- end }}
  volumes:
    - { name: ca, secret: { secretName: {{ $secrets.tls }}, items: [{ key: ca.crt, path: ca.crt }] } }
