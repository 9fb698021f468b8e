{{- /* What no schema can say. Every object has a name of its own, so there is one release in a Kubernetes cluster. */}}
{{- if ne .Release.Namespace "quorate-system" }}
{{- fail (printf "the namespace has to be quorate-system, which admission policies name, not %s: add --namespace quorate-system" .Release.Namespace) }}
{{- end }}
{{- if ne .Release.Name "quorate" }}
{{- fail (printf "the release has to be called quorate, which the CRDs name as theirs, not %s" .Release.Name) }}
{{- end }}
{{- if and .Values.cluster.create (not .Values.cluster.spec.networks) }}
{{- fail "cluster.create: set cluster.spec.networks, too: the networks that connect the hosts, such as [{name: lan, role: InternalAndClient, cidrs: [192.168.7.0/24]}]" }}
{{- end }}
{{- if and .Values.cluster.create (dig "heartbeat" "keySecretRef" "" .Values.cluster.spec) }}
{{- fail "cluster.spec.heartbeat.keySecretRef: set cluster.heartbeatKeySecret instead, which agents are also allowed to read" }}
{{- end }}
{{- /* A DaemonSet that selects no host counts as ready, so --wait would not notice a wrong selector. */}}
{{- $installed := dig "spec" "template" "spec" "nodeSelector" dict (lookup "apps/v1" "DaemonSet" "quorate-system" "quorate-agent") }}
{{- if and .Release.IsUpgrade (ne (toJson $installed) (toJson .Values.agent.nodeSelector)) }}
{{- range (lookup "v1" "Pod" "quorate-system" "").items }}
{{- if and .spec.nodeName (not .metadata.deletionTimestamp) (eq (dig "metadata" "labels" "app.kubernetes.io/name" "" .) "quorate-agent") }}
{{- $host := lookup "v1" "Node" "" .spec.nodeName }}
{{- range $label, $value := $.Values.agent.nodeSelector }}
{{- if and $host (ne (dig "metadata" "labels" $label "?" $host) $value) }}
{{- fail (printf "agent.nodeSelector would take the agent's pod from %s, which lacks the label %s=%s: add that label, or remove the host's old one first" $host.metadata.name $label $value) }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}
