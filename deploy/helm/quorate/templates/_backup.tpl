{{/* A section of quorate.yaml for the values backup or restoreFrom. Argument: list VALUES DIRECTORY. */}}
{{- define "quorate.repository" -}}
{{- $values := first . }}
{{- $files := print "/run/quorate/" (last .) }}
{{- $section := set (pick $values "stanza" "options" "schedule" "retention" "replicas") "tool" "pgbackrest" }}
{{- with $values.s3 }}
  {{- $s3 := pick . "bucket" "region" "endpoint" "path" }}
  {{- with .uriStyle }}{{ $_ := set $s3 "uri_style" . }}{{ end }}
  {{- if or .caSecret .caConfigMap }}{{ $_ := set $s3 "ca_file" (print $files "/ca.crt") }}{{ end }}
  {{- if .existingSecret }}
    {{- $_ := set $s3 "key_file" (print $files "/AWS_ACCESS_KEY_ID") }}
    {{- $_ := set $s3 "secret_file" (print $files "/AWS_SECRET_ACCESS_KEY") }}
  {{- end }}
  {{- $_ := set $section "repository" (dict "s3" $s3) }}
{{- end }}
{{- with $values.existingClaim }}{{ $_ := set $section "repository" (dict "path" (print "/mnt/" .)) }}{{ end }}
{{- if $values.configSecret }}{{ $_ := set $section "config_file" (print $files "/pgbackrest.conf") }}{{ end }}
{{- if $values.passphraseSecret }}{{ $_ := set $section "passphrase_file" (print $files "/passphrase") }}{{ end }}
{{- with $values.second }}
  {{- $second := include "quorate.repository" (list . "backup-second") | fromJson }}
  {{- /* One file with repo1 and repo2 must have the same path in both sections. */}}
  {{- if and .configSecret (eq (toString .configSecret) (toString $values.configSecret)) }}{{ $_ := set $second "config_file" $section.config_file }}{{ end }}
  {{- $_ := set $section "second" (omit $second "tool") }}
{{- end }}
{{- toJson $section }}
{{- end }}

{{/*
The volumes and mounts of a data node for backup and restoreFrom, as JSON. Secrets are optional, because a missing one
must not keep PostgreSQL from starting. The sidecar reports it.
*/}}
{{- define "quorate.repositoryVolumes" -}}
{{- $volumes := list }}
{{- $mounts := list }}
{{- range $name, $values := dict "backup" .Values.backup "backup-second" (.Values.backup).second "restore-from" .Values.restoreFrom }}
  {{- with $values }}
    {{- $s3 := .s3 | default dict }}
    {{- $sources := list }}
    {{- range list
      (list "secret" $s3.existingSecret "AWS_ACCESS_KEY_ID" "AWS_SECRET_ACCESS_KEY")
      (list "secret" $s3.caSecret "ca.crt")
      (list "configMap" $s3.caConfigMap "ca.crt")
      (list "secret" .passphraseSecret "passphrase")
      (list "secret" .configSecret) }}
      {{- if index . 1 }}
        {{- $source := dict "name" (index . 1) "optional" true }}
        {{- range slice . 2 }}{{ $_ := set $source "items" (append ($source.items | default list) (dict "key" . "path" .)) }}{{ end }}
        {{- $sources = append $sources (dict (first .) $source) }}
      {{- end }}
    {{- end }}
    {{- if $sources }}
      {{- $volumes = append $volumes (dict "name" (print $name "-files") "projected" (dict "sources" $sources "defaultMode" 0440)) }}
      {{- $mounts = append $mounts (dict "name" (print $name "-files") "mountPath" (print "/run/quorate/" $name)) }}
    {{- end }}
    {{- if .existingClaim }}
      {{- $claim := dict "claimName" .existingClaim "readOnly" (eq $name "restore-from") }}
      {{- $volumes = append $volumes (dict "name" (print $name "-repository") "persistentVolumeClaim" $claim) }}
      {{- $mounts = append $mounts (dict "name" (print $name "-repository") "mountPath" (print "/mnt/" .existingClaim) "readOnly" $claim.readOnly) }}
    {{- end }}
  {{- end }}
{{- end }}
{{- dict "volumes" $volumes "mounts" $mounts | toJson }}
{{- end }}

{{/* Not empty if the cluster has no leader until quorate restore has run. */}}
{{- define "quorate.waitsForRestore" -}}
{{- if .Values.waitForRestore }}true
{{- else if .Values.restoreFrom }}
  {{- if not (lookup "v1" "ConfigMap" .Release.Namespace (print (include "quorate.name" .) "-bootstrap") | dig "data" "system_identifier" "") }}true{{ end }}
{{- end }}
{{- end }}
