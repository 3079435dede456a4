{{- $name := .Release.Name }}
apiVersion: v1
kind: ServiceAccount
metadata: {{- include "quorate.metadata" (list . $name "database") | nindent 2 }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {{- include "quorate.metadata" (list . $name "database") | nindent 2 }}
rules:
  - { apiGroups: [""], resources: [pods], verbs: [get, patch], resourceNames: {{ include "quorate.pods" . }} }
  - { apiGroups: [""], resources: [services], verbs: [get], resourceNames: [{{ $name }}-rw] }
  - { apiGroups: [""], resources: [configmaps], verbs: [get], resourceNames: [{{ $name }}] }
  - { apiGroups: [""], resources: [configmaps], verbs: [get, patch], resourceNames: [{{ $name }}-bootstrap] }
  - { apiGroups: [discovery.k8s.io], resources: [endpointslices], verbs: [get, create, patch], resourceNames: [{{ $name }}-rw] }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {{- include "quorate.metadata" (list . $name "database") | nindent 2 }}
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ $name }} }
subjects: [{ kind: ServiceAccount, name: {{ $name }}, namespace: {{ .Release.Namespace | quote }} }]
{{- if and .Values.zones.report .Values.zones.clusterRole }}
{{- $role := print "quorate:" .Release.Namespace ":" $name }}
{{- $metadata := omit (include "quorate.metadata" (list . $role "database") | fromYaml) "namespace" }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {{ toJson $metadata }}
rules:
  - { apiGroups: [""], resources: [nodes], verbs: [get] }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {{ toJson $metadata }}
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: {{ quote $role }} }
subjects: [{ kind: ServiceAccount, name: {{ $name }}, namespace: {{ .Release.Namespace | quote }} }]
{{- end }}
