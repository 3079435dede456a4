{{- $name := .Release.Name }}
# The leader writes the EndpointSlice of this Service.
apiVersion: v1
kind: Service
metadata: {{- include "quorate.metadata" (list . (print $name "-rw") "database") | nindent 2 }}
spec:
  ports: [{ name: postgres, port: 5432 }]
---
apiVersion: v1
kind: Service
metadata: {{- include "quorate.metadata" (list . (print $name "-ro") "database") | nindent 2 }}
spec:
  ports: [{ name: postgres, port: 5432 }]
  selector:
    {{- include "quorate.selector" (list . "database") | nindent 4 }}
    quorate/role: replica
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
