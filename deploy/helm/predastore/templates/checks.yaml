{{- /* Refuses values that would have no effect, and upgrades that would harm the installed release. It renders nothing. */}}
{{- $name := include "predastore.name" . }}
{{- $nodes := int .Values.nodes }}
{{- if eq (toString .Values.enabled) "false" }}
{{- fail "enabled: false has no effect unless a parent chart names it in the condition of this dependency" }}
{{- end }}

{{- $reserved := list "NODE" "AWS_CA_BUNDLE" }}
{{- if not (include "predastore.isCluster" .) }}
{{- $reserved = list "S3D_PUBLIC_URL" "S3D_REGION" "S3D_BUCKETS" }}
{{- end }}
{{- range .Values.extraEnv }}
{{- if or (has .name $reserved) (regexMatch "^(S3D|MINIO)_ROOT_(USER|PASSWORD)(_FILE)?$" .name) }}
{{- fail (printf "extraEnv: %s conflicts with a variable that the chart sets; remove it, and see values.yaml" .name) }}
{{- end }}
{{- end }}

{{- $mounted := list }}
{{- range .Values.extraVolumeMounts }}
{{- $mounted = append $mounted .name }}
{{- end }}
{{- range .Values.extraVolumes }}
{{- if regexMatch "^(secrets|settings|tls|tmp|metadata|(disk|extra-secret)-[0-9]+)$" .name }}
{{- fail (printf "extraVolumes: the chart uses the name %s; choose another name" .name) }}
{{- end }}
{{- if not (has .name $mounted) }}
{{- fail (printf "extraVolumes: %s is not mounted; add it to extraVolumeMounts" .name) }}
{{- end }}
{{- end }}

{{- /* The certificates outlive the StatefulSet, so they give the node count after an uninstall or during a resize. */}}
{{- $installed := lookup "apps/v1" "StatefulSet" .Release.Namespace $name }}
{{- $installedNodes := dig "spec" "replicas" 0 $installed }}
{{- if not .Values.existingSecret }}
{{- range keys (dig "data" dict (lookup "v1" "Secret" .Release.Namespace $name)) }}
{{- if regexMatch "^node-[0-9]+-key\\.pem$" . }}
{{- $installedNodes = max $installedNodes (regexFind "[0-9]+" . | atoi) }}
{{- end }}
{{- end }}
{{- end }}
{{- $removed := list }}
{{- range .Values.removedNodes }}
{{- if le (int .) $nodes }}
{{- fail (printf "removedNodes: node %d would run, but a cluster refuses the IDs of removed disks; lower nodes" (int .)) }}
{{- end }}
{{- $removed = append $removed (int .) }}
{{- end }}
{{- range untilStep (int $installedNodes) $nodes -1 }}
{{- if not (has . $removed) }}
{{- $advice := printf "run 's3d admin node remove --node %d' until it is done, then add %d to removedNodes" . . }}
{{- fail (printf "nodes: going from %d to %d stops node %d, which may hold data; %s" (int $installedNodes) $nodes . $advice) }}
{{- end }}
{{- end }}

{{- /* Kubernetes would refuse the StatefulSet, but only after Helm has replaced the cluster file. */}}
{{- $installedDisks := 0 }}
{{- range dig "spec" "volumeClaimTemplates" list $installed }}
{{- if hasPrefix "disk-" .metadata.name }}
{{- $installedDisks = add1 $installedDisks }}
{{- end }}
{{- end }}
{{- if and $installedDisks (ne $installedDisks (int .Values.disks)) }}
{{- fail (printf "disks: the number cannot be changed; set it to %d, and add nodes or expand the volumes" $installedDisks) }}
{{- end }}
{{- $sizes := dig "metadata" "annotations" "predastore/volume-sizes" "" $installed }}
{{- if and $sizes (ne $sizes (include "predastore.volumeSizes" .)) }}
{{- fail (printf "storage: the StatefulSet has %s, and cannot be changed; follow 'Expand the volumes' in docs/guides/containers.md" $sizes) }}
{{- end }}
