{{- $name := include "quorate.name" . }}
{{- range $suffix, $role := dict "rw" "primary" "ro" (ternary "primary" "replica" (eq (int .Values.replicas) 1)) }}
{{- $values := get ($.Values.services | default dict) $suffix | default dict }}
---
apiVersion: v1
kind: Service
metadata:
  {{- include "quorate.metadata" (list $ (print $name "-" $suffix) "database") | nindent 2 }}
  {{- with $values.annotations }}
  annotations: {{ toJson . }}
  {{- end }}
spec:
  {{- merge dict ($values.spec | default dict) (dict "ports" (list (dict "name" "postgres" "port" 5432))) | toYaml | nindent 2 }}
  {{- /* Without a selector, the leader writes the EndpointSlice. */}}
  {{- if or (eq $suffix "ro") $values.selector }}
  selector:
    {{- include "quorate.selector" (list $ "database") | nindent 4 }}
    quorate/role: {{ $role }}
  {{- end }}
{{- end }}
---
apiVersion: v1
kind: Service
metadata: {{- include "quorate.metadata" (list . $name "database") | nindent 2 }}
spec:
  clusterIP: None
  ports: [{ name: postgres, port: 5432 }, { name: http, port: 8008 }]
  selector: {{- include "quorate.selector" (list . "database") | nindent 4 }}
{{- range include "quorate.pods" . | fromJsonArray }}
---
# A member's address. Unlike the pod's, it never changes, so no node waits for a cached DNS answer to expire.
apiVersion: v1
kind: Service
metadata:
  {{- include "quorate.metadata" (list $ . "database") | nindent 2 }}
  annotations: { argocd.argoproj.io/sync-options: PruneLast=true }
spec:
  # The sidecars must reach each other before any of them is ready.
  publishNotReadyAddresses: true
  ports: [{ name: postgres, port: 5432 }, { name: grpc, port: 7432 }, { name: http, port: 8008 }]
  selector: { statefulset.kubernetes.io/pod-name: {{ . }} }
{{- end }}
