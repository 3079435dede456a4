{{- /* Rules that values.schema.json cannot express. */}}
{{- if not (regexMatch "^[a-z]([-a-z0-9]{0,28}[a-z0-9])?$" .Release.Name) }}
  {{- fail (printf "invalid release name %q: use at most 30 lower-case letters, digits and hyphens, beginning with a letter" .Release.Name) }}
{{- end }}
{{- if not .Values.tls.certManager.issuerRef }}
  {{- range include "quorate.certificates" . | fromJsonArray }}
    {{- if ne (empty .existing) (empty $.Values.tls.existingSecret) }}
      {{- fail (printf "all certificates must come from one CA: set both tls.existingSecret and %s, or neither" .value) }}
    {{- end }}
  {{- end }}
{{- end }}
{{- if kindIs "map" .Values.policy }}
  {{- $members := include "quorate.members" . | int }}
  {{- if and (not .Values.policy.weight) (gt (.Values.policy.at_least | default .Values.policy.zones | int) $members) }}
    {{- fail (printf "policy %s needs more than the %d members that replicas and witness provide" (toJson .Values.policy) $members) }}
  {{- end }}
{{- end }}
{{- $running := lookup "apps/v1" "StatefulSet" .Release.Namespace .Release.Name | dig "spec" "replicas" 0 | int }}
{{- $fewest := add1 (div $running 2) }}
{{- if and (lt (int .Values.replicas) $running) (lt (include "quorate.members" . | int) $fewest) }}
  {{- fail (printf "cannot scale from %d to %v replicas at once: the cluster would lose its quorum if the surplus pods could not leave in time. Hint: scale to %d first." $running .Values.replicas $fewest) }}
{{- end }}
{{- if and (contains "zone" (toJson .Values.policy)) (not .Values.zones.report) }}
  {{- fail (printf "policy %s needs zones.report: true" (toJson .Values.policy)) }}
{{- end }}
