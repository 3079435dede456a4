{{/*
The part of the validate Job that refuses an image without the PostgreSQL major version of a data pod. It needs $listed
and refuse(), and sets $major to the version that will run. It uses no command of the image, which may be an older one.
*/}}
{{- define "quorate.checkMajorVersion" -}}
{{- $name := include "quorate.name" . -}}
newest=$(ls /usr/lib/postgresql | tail -n 1)
major=
ordinal=0
# The record of a pod that is not configured both before and afterwards may be outdated.
while [ $ordinal -lt "$listed" ] && [ $ordinal -lt {{ .Values.replicas }} ]; do
  pod={{ $name }}-$ordinal
  ordinal=$((ordinal + 1))
  # Sidecars before 0.8.0 record no version.
  needed=$(cat "/etc/recorded/postgres.$pod" 2>/dev/null) ||
    needed=$(NODE_TLS_REJECT_UNAUTHORIZED=0 node --no-warnings --input-type=module - "$pod.{{ .Release.Namespace }}.svc" <<'SCRIPT'
{{ .Files.Get "files/running_major.js" | trim }}
SCRIPT
  )
  for version in $needed; do
    [ "$version" -le "${major:-0}" ] || major=$version
    [ ! -x "/usr/lib/postgresql/$version/bin/postgres" ] || continue
    hint="a major upgrade cannot be rolled back. Use an image for PostgreSQL $version"
    [ "$version" -gt "$newest" ] ||
      hint="keep the image for PostgreSQL $version. To upgrade, first roll out one with both versions (tag VERSION-pg$newest-upgrade, or build arguments POSTGRES=$newest and UPGRADE_FROM=$version), and run kubectl -n {{ .Release.Namespace }} exec -it {{ $name }}-0 -- quorate upgrade --to $newest"
    refuse "the image lacks PostgreSQL $version, which pod $pod needs (postgres_not_installed). No pod was replaced." \
      "Hint: $hint. See docs/operations/major-upgrade.md#kubernetes-and-docker."
  done
done
major=${major:-$newest}
{{- end }}
