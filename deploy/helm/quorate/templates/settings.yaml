# Stores postgres.settings, hba and ident as the cluster-wide settings. If PostgreSQL rejects one, the upgrade fails.
# The weight puts it after the setup Job, which waits for a leader.
{{ include "quorate.leaderJob" (list . "settings" (dict "helm.sh/hook" "post-install,post-upgrade,post-rollback" "helm.sh/hook-weight" "1")) }}
  # Invalid settings are not retried.
  podFailurePolicy:
    rules:
      - { action: FailJob, onExitCodes: { operator: In, values: [64, 78] } }
  template:
    metadata:
      labels: {{- include "quorate.selector" (list . "settings") | nindent 8 }}
      # A volume of the ConfigMap could still have the previous content.
      annotations:
        quorate/config: |
          {{- include "quorate.config" . | nindent 10 }}
    spec:
      {{- include "quorate.pod" . | nindent 6 }}
      {{- include "quorate.scheduling" (pick .Values "tolerations") | indent 6 }}
      restartPolicy: Never
      automountServiceAccountToken: false
      {{- if include "quorate.waitsForRestore" . }}
      terminationGracePeriodSeconds: 1
      initContainers:
        - name: wait-for-restore
          {{- include "quorate.container" . | nindent 10 }}
          {{- include "quorate.jobResources" . | nindent 10 }}
          command: [sh, -c, 'until /usr/lib/postgresql/*/bin/pg_isready -q -U postgres -h "$0"; do sleep 2; done']
          args: [{{ .Release.Name }}-rw.{{ .Release.Namespace }}.svc]
      {{- end }}
      containers:
        - name: settings
          {{- include "quorate.container" . | nindent 10 }}
          {{- include "quorate.jobResources" . | nindent 10 }}
          args: [config, apply, /etc/quorate/quorate.yaml, --yes, --reason=Helm, --deadline=2m]
          env:
            - { name: QUORATE_NODE, value: {{ .Release.Name }}-0 }
          volumeMounts:
            - { name: config, mountPath: /etc/quorate }
            - { name: tls, mountPath: /run/quorate/tls }
      volumes:
        - name: config
          downwardAPI: { items: [{ path: quorate.yaml, fieldRef: { fieldPath: "metadata.annotations['quorate/config']" } }] }
        - { name: tls, secret: { secretName: {{ (include "quorate.secrets" . | fromYaml).tls }}, defaultMode: 288 } } # 0440
