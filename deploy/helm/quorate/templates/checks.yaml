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
{{- range $name, $values := pick .Values "backup" "restoreFrom" }}
  {{- with $values }}
    {{- if ne (pick . "s3" "existingClaim" "configSecret" | len) 1 }}
      {{- fail (printf "%s needs exactly one of s3, existingClaim and configSecret" $name) }}
    {{- end }}
    {{- if and .configSecret (pick . "options" "passphraseSecret") }}
      {{- fail (printf "%s.configSecret cannot be combined with options or passphraseSecret. Hint: move them into its pgbackrest.conf." $name) }}
    {{- end }}
    {{- if and .s3 .s3.caSecret .s3.caConfigMap }}
      {{- fail (printf "%s.s3 has both caSecret and caConfigMap. Hint: remove one." $name) }}
    {{- end }}
    {{- if and (eq $name "restoreFrom") (not .stanza) }}
      {{- fail "restoreFrom.stanza is required. Hint: by default, it is the name of the release that took the backups." }}
    {{- end }}
  {{- end }}
{{- end }}
{{- if and .Values.backup .Values.restoreFrom }}
  {{- $locations := list }}
  {{- range list .Values.backup .Values.restoreFrom }}
    {{- $s3 := .s3 | default dict }}
    {{- $locations = append $locations (list .existingClaim .configSecret $s3.endpoint $s3.bucket ($s3.path | default "" | trimAll "/")) }}
  {{- end }}
  {{- if deepEqual (first $locations) (last $locations) }}
    {{- fail "backup would write to the repository of restoreFrom. Hint: give a copy another s3.path or claim. To recover a lost release, set waitForRestore instead of restoreFrom." }}
  {{- end }}
{{- end }}
{{- if and .Values.waitForRestore (not .Values.backup) (not .Values.restoreFrom) }}
  {{- fail "waitForRestore needs the repository to restore from. Hint: set backup as in the lost release." }}
{{- end }}
