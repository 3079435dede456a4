{{- /* Rules that values.schema.json cannot express. */}}
{{- $name := include "quorate.name" . }}
{{- if not (regexMatch "^[a-z]([-a-z0-9]{0,28}[a-z0-9])?$" $name) }}
  {{- fail (printf "invalid release name or fullnameOverride %q: use at most 30 lower-case letters, digits and hyphens, beginning with a letter" $name) }}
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
{{- if and (eq (int .Values.replicas) 1) .Values.witness.enabled }}
  {{- fail "witness.enabled needs at least 2 replicas, because a witness cannot become the primary" }}
{{- end }}
{{- if and (gt (int .Values.replicas) 1) .Values.shrinkToSingleNode }}
  {{- fail "shrinkToSingleNode would permit a later mistake in replicas. Hint: set it only together with replicas=1." }}
{{- end }}
{{- $set := lookup "apps/v1" "StatefulSet" .Release.Namespace $name }}
{{- $published := lookup "v1" "ConfigMap" .Release.Namespace $name | dig "data" "quorate.yaml" "" }}
{{- $listed := regexFindAll (printf "(?m)^  %s-[0-9]+:" $name) $published -1 | len }}
{{- if gt $listed (include "quorate.mostReplicasBefore" . | int) }}
  {{- fail (printf "cannot scale from %d to %v replicas: %s" $listed .Values.replicas (include "quorate.scaleRefusal" .)) }}
{{- end }}
{{- if and (gt $listed (int .Values.replicas)) (not (dig "spec" "replicas" 0 $set)) }}
  {{- fail (printf "cannot lower replicas while StatefulSet %s has no pods. Hint: upgrade with replicas=%d first." $name $listed) }}
{{- end }}
{{- if and .Release.IsUpgrade (not $published) }}
  {{- range (lookup "apps/v1" "StatefulSet" .Release.Namespace "").items }}
    {{- $labels := .metadata.labels | default dict }}
    {{- $previous := get $labels "app.kubernetes.io/instance" }}
    {{- $isOwn := eq (dig "annotations" "meta.helm.sh/release-name" "" .metadata) $.Release.Name }}
    {{- if and $isOwn (regexMatch (printf "^%s-[0-9]+\\." $.Chart.Name) (get $labels "helm.sh/chart")) (ne $previous $name) }}
      {{- fail (printf "cannot rename cluster %s to %s: an empty cluster would replace it. Hint: set fullnameOverride=%s." $previous $name $previous) }}
    {{- end }}
  {{- end }}
{{- end }}
{{- with lookup "v1" "Service" .Release.Namespace (print $name "-rw") }}
  {{- if ne (empty .spec.selector) (empty (($.Values.services).rw).selector) }}
    {{- fail (printf "cannot change services.rw.selector: the Service would keep its current endpoint forever. Hint: run kubectl -n %s delete service %s-rw, and repeat this upgrade." $.Release.Namespace $name) }}
  {{- end }}
{{- end }}
{{- range $key, $value := .Values.postgres.settings }}
  {{- if and (eq (lower $key) "ssl") (regexMatch "^(?i)(of|f|n|0)" (toString $value)) }}
    {{- fail "postgres.settings.ssl must stay on for the pooler and the Jobs. Hint: to admit clients without TLS, add a host line to postgres.hba." }}
  {{- end }}
{{- end }}
{{- if and (contains "zone" (toJson .Values.policy)) (not .Values.zones.report) }}
  {{- fail (printf "policy %s needs zones.report: true" (toJson .Values.policy)) }}
{{- end }}
{{- range $name, $values := set (pick .Values "backup" "restoreFrom") "backup.second" (.Values.backup).second }}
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
