{{/*
Not empty if the chart sets auth_dbname. Without it, PgBouncer looks up passwords in each client's database, where a role
with CREATEDB can supply the function. The user's own lookup or hba rules may not work in postgres, so they must choose.
*/}}
{{- define "quorate.defaultsAuthDbname" -}}
{{- $config := include "quorate.config" . | fromYaml }}
{{- $settings := .Values.pooler.settings | default dict }}
{{- if and (not (hasKey $settings "auth_dbname")) (dig "auth_user" "quorate_pooler" $settings) }}
  {{- $hint := "set pooler.settings.auth_dbname to a database that a superuser owns, such as postgres" }}
  {{- if pick $settings "auth_user" "auth_query" }}
    {{- fail (print "pooler.settings has its own auth_user or auth_query, but no auth_dbname. Hint: " $hint ", and make sure that the lookup works there.") }}
  {{- end }}
  {{- range append (values $config.nodes) $config }}
    {{- if include "quorate.restrictsLogins" . }}
      {{- $admitting := `(?m)^\s*host\w*\s+([^\s#]*,\s*)?(all|"?postgres"?)(,\s*[^\s,]+)*\s+[^#\n]*\bquorate_pooler\b[^#\n]*\s(scram-sha-256|md5|password|trust)\b` }}
      {{- $rules := join "\n" .postgres.hba }}
      {{- $usesPooler := regexMatch `(?m)^\s*host[^#\n]*\bquorate_pooler\b[^#\n]*\s(scram-sha-256|md5|password|trust)\b` $rules }}
      {{- if and $usesPooler (not (regexMatch $admitting $rules)) }}
        {{- fail (print "postgres.hba does not admit quorate_pooler to the database postgres, in which PgBouncer looks up passwords. Hint: add such a rule, or " $hint ".") }}
      {{- end }}
    {{- end }}
  {{- end }}
  {{- print "true" }}
{{- end }}
{{- end }}

{{/*
The command of PgBouncer's container. auth_dbname is not in the ConfigMap, because a PgBouncer before 1.20 could then
not reload while its pod awaits replacement.
*/}}
{{- define "quorate.pgbouncerCommand" -}}
{{- if include "quorate.defaultsAuthDbname" . -}}
command:
  - sh
  - -ec
  - |
    case $(pgbouncer --version) in "PgBouncer 1.1"[0-9].*)
      echo "could not start the pooler: auth_dbname needs PgBouncer 1.20. Hint: use the image of this chart's version." >&2
      exit 1 ;;
    esac
    # The included file ends in the section [pgbouncer], and a second heading would reset it.
    printf '%s\n' '%include /etc/pgbouncer/pgbouncer.ini' 'auth_dbname = postgres' > /var/run/postgresql/pgbouncer.ini
    exec pgbouncer /var/run/postgresql/pgbouncer.ini
{{- else -}}
command: [pgbouncer, /etc/pgbouncer/pgbouncer.ini]
{{- end }}
{{- end }}
