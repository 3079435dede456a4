{{- if not .Values.hibernate }}
# Stores postgres.settings, hba and ident as the cluster-wide settings. It precedes the setup Job, whose login may depend
# on them. The file is an annotation, because a volume of the ConfigMap could still have the previous content.
{{ include "quorate.leaderJob" (list . "settings" 0) }}
  template:
    {{- include "quorate.jobPod" (list . "settings" (dict "quorate/config" (print (include "quorate.config" .) "\n"))) | nindent 4 }}
      containers:
        - name: settings
          {{- include "quorate.container" . | nindent 10 }}
          {{- include "quorate.jobResources" . | nindent 10 }}
          command: [sh, -c, '{{ include "quorate.awaitPrimary" . }}; exec quorate "$@"', quorate]
          args: [config, apply, /etc/quorate/quorate.yaml, --yes, --reason=Helm, --deadline=2m]
          env:
            - { name: QUORATE_NODE, value: {{ include "quorate.name" . }}-0 }
          volumeMounts:
            - { name: config, mountPath: /etc/quorate }
            - { name: tls, mountPath: /run/quorate/tls }
      volumes:
        - name: config
          downwardAPI: { items: [{ path: quorate.yaml, fieldRef: { fieldPath: "metadata.annotations['quorate/config']" } }] }
        - { name: tls, secret: { secretName: {{ (include "quorate.secrets" . | fromYaml).tls }}, defaultMode: 288 } } # 0440
{{- end }}
