{{/* Not empty if these rules may refuse a login with TLS and a password. Argument: a node's section, or the whole file. */}}
{{- define "quorate.restrictsLogins" -}}
{{- if and (kindIs "map" .) (.postgres).hba (ne (first .postgres.hba) "hostssl all all all scram-sha-256") }}true{{ end }}
{{- end }}

{{/*
The rules for PgBouncer's password lookups, as a JSON list. Argument: the user's rules. A pooler can only serve from an
address at which those accept a password, so its role is admitted from no other. Rules that name the role replace these.
*/}}
{{- define "quorate.poolerHba" -}}
{{- $rules := list }}
{{- $rejections := list }}
{{- $isNamed := false }}
{{- range . }}
  {{- $fields := regexFindAll `("[^"]*"|,\s*|[^\s"#])+|#.*` . -1 }}
  {{- if and (ge (len $fields) 5) (has (first $fields) (list "host" "hostssl" "hostnogssenc")) }}
    {{- $isNamed = or $isNamed (regexMatch `\bquorate_pooler\b` (index $fields 2)) }}
    {{- $hasNetmask := and (gt (len $fields) 5) (regexMatch "[.:]" (index $fields 4)) }}
    {{- $methodAt := ternary 5 4 $hasNetmask }}
    {{- $method := index $fields $methodAt }}
    {{- $start := print "hostssl all quorate_pooler " (slice $fields 3 $methodAt | join " ") }}
    {{- $acceptsPassword := and (has $method (list "scram-sha-256" "md5" "password" "trust")) (not (regexMatch "^[^#]*clientcert=" .)) }}
    {{- if and $acceptsPassword (ne (index $fields 1) "replication") }}
      {{- $rules = concat $rules $rejections (list (print $start " scram-sha-256")) }}
    {{- else if eq (print (index $fields 1) " " (index $fields 2) " " $method) "all all reject" }}
      {{- $rejections = append $rejections (print $start " reject") }}
    {{- end }}
  {{- end }}
{{- end }}
{{- ternary list (uniq $rules) $isNamed | toJson }}
{{- end }}

{{/* Not empty if the setup Job may reach the primary's Unix socket through pods/exec. */}}
{{- define "quorate.setupUsesExec" -}}
{{- if not (.Values.jobs).skipExec }}
  {{- $config := include "quorate.config" . | fromYaml }}
  {{- range append (values $config.nodes) $config }}{{ include "quorate.restrictsLogins" . }}{{ end }}
{{- end }}
{{- end }}
