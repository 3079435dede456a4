{{- $metadata := include "quorate.metadata" (list . (include "quorate.name" .) "database") | fromYaml }}
{{- $_ := merge $metadata.labels .Values.monitoring.labels }}
{{- if .Values.monitoring.podMonitor }}
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata: {{ toJson $metadata }}
spec:
  selector: {{- include "quorate.memberSelector" . | nindent 4 }}
  podMetricsEndpoints:
    - port: http
      {{- with include "quorate.httpsName" . }}
      {{- $secret := ($.Values.https).existingSecret | default (include "quorate.secrets" $ | fromYaml).tls }}
      scheme: https
      tlsConfig: {{ $.Values.monitoring.tlsConfig | default (dict "serverName" . "ca" (dict "secret" (dict "name" $secret "key" "ca.crt"))) | toJson }}
      {{- end }}
      relabelings:
        - { action: replace, targetLabel: job, replacement: quorate }
        - { action: replace, targetLabel: release, replacement: {{ include "quorate.name" . }} }
    {{- range .Values.monitoring.extraEndpoints }}
    - {{ toJson . }}
    {{- end }}
{{- end }}
{{- if .Values.monitoring.prometheusRule }}
{{- /* A copy of deploy/quorate.rules.yml, because a chart cannot read files outside its directory. */}}
{{- $rules := .Files.Get "files/quorate.rules.yml" | fromYaml }}
{{- $scope := printf "namespace=%q,release=%q" .Release.Namespace (include "quorate.name" .) }}
{{- range $rules.groups }}
  {{- range .rules }}
    {{- $scoped := regexReplaceAll "\\b(up|quorate_\\w+)\\b" .expr (printf "${1}{%s}" $scope) | replace "}{" "," }}
    {{- $_ := set . "expr" $scoped }}
    {{- $_ := set .labels "namespace" $.Release.Namespace }}
    {{- if contains "systemctl" .annotations.action }}
      {{- $_ := set .annotations "action" "Check `kubectl describe pod {{ $labels.pod }}` and `kubectl logs {{ $labels.pod }}`." }}
    {{- end }}
  {{- end }}
{{- end }}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata: {{ toJson $metadata }}
spec: {{- toYaml $rules | nindent 2 }}
{{- end }}
