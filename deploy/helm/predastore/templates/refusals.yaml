{{- /* Refuses values that would have no effect, and upgrades that would harm the installed release. It renders nothing. */}}
{{- $name := include "predastore.name" . }}
{{- $nodes := int .Values.nodes }}
{{- if eq (toString .Values.enabled) "false" }}
{{- fail "enabled: false has no effect unless a parent chart names it in the condition of this dependency" }}
{{- end }}

{{- $isCluster := include "predastore.isCluster" . }}
{{- if eq $nodes 2 }}
{{- fail "nodes: two nodes stop when one of them fails; use 1, or 3 and more" }}
{{- end }}
{{- if and (not $isCluster) (or .Values.shards .Values.lost.metadata .Values.clusterFile) }}
{{- fail "shards, lost.metadata and clusterFile are for a cluster; leave them out, or set nodes to 3 or more" }}
{{- end }}
{{- with .Values.shards }}
{{- $most := min 32 (mul $nodes $.Values.disks) }}
{{- if gt (add (splitList "+" . | first) (splitList "+" . | last)) $most }}
{{- fail (printf "shards: %s is more than the %d shards that this cluster can have; lower it, or add nodes" . $most) }}
{{- end }}
{{- end }}
{{- if and .Values.existingSecret (or .Values.root.user .Values.root.password .Values.clusterFile) }}
{{- fail "existingSecret has the root key and any cluster file; leave root.user, root.password and clusterFile out" }}
{{- end }}

{{- $layout := include "predastore.layout" . | fromJson }}
{{- if ne (empty $layout) (empty $isCluster) }}
{{- fail "nodes: one node and a cluster cannot become each other; install another release, and copy the objects" }}
{{- end }}
{{- if and $isCluster (ne (toString $layout.region) .Values.region) }}
{{- fail (printf "region: this cluster has the region %s, and keeps it" $layout.region) }}
{{- end }}
{{- if and $layout.shards .Values.shards (ne $layout.shards .Values.shards) }}
{{- fail (printf "shards: the cluster file has %s, and keeps that; use 's3d admin erasure set'" $layout.shards) }}
{{- end }}
{{- if and .Values.clusterFile (not $layout.replicas) }}
{{- fail "clusterFile: this cluster was installed without a cluster file, and cannot get one; leave the value out" }}
{{- end }}
{{- if and (eq (toString .Values.service.https) "false") (or .Values.tlsSecret $layout.replicas (not .Values.service.plainHttp)) }}
{{- fail "service.https: tlsSecret, a cluster file and plainHttp: false each need HTTPS; leave the value out" }}
{{- end }}

{{- range $list := list "policies" "users" }}
{{- $names := list }}
{{- range get $.Values $list | default list }}
{{- if has .name $names }}
{{- fail (printf "%s: %s is listed twice; merge the entries" $list .name) }}
{{- end }}
{{- $names = append $names .name }}
{{- end }}
{{- end }}
{{- $labels := merge dict (.Values.podLabels | default dict) ((.Values.jobs).podLabels | default dict) }}
{{- range keys (include "predastore.labels" . | fromYaml) }}
{{- if hasKey $labels . }}
{{- fail (printf "podLabels: the chart sets %s; remove it" .) }}
{{- end }}
{{- end }}

{{- $reserved := concat (keys (include "predastore.jobVariables" . | fromYaml)) (list "NODE" "S3D_TLS_PIN" "TAKEOVER" "TAKEOVER_PODS" "TAKEOVER_PATH") }}
{{- if $isCluster }}
{{- $reserved = append $reserved "AWS_CA_BUNDLE" }}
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
{{- if regexMatch "^(secrets|settings|tls|tmp|metadata|predastore-(users|installed)|(disk|extra-secret)-[0-9]+)$" .name }}
{{- fail (printf "extraVolumes: the chart uses the name %s; choose another name" .name) }}
{{- end }}
{{- if not (has .name $mounted) }}
{{- fail (printf "extraVolumes: %s is not mounted; add it to extraVolumeMounts" .name) }}
{{- end }}
{{- end }}

{{- /* The secret outlives the StatefulSet, so it gives the node count after an uninstall or during a resize. */}}
{{- $installed := lookup "apps/v1" "StatefulSet" .Release.Namespace (include "predastore.statefulSet" .) }}
{{- $takesOver := include "predastore.takesOver" . }}
{{- /* takeover-refusals.yaml refuses MinIO's own. */}}
{{- if and $takesOver (ne (dig "metadata" "labels" "app.kubernetes.io/name" "" $installed) "predastore") }}
{{- $installed = dict }}
{{- end }}
{{- $installedNodes := dig "spec" "replicas" 0 $installed }}
{{- if not .Values.existingSecret }}
{{- $kept := dig "data" dict (lookup "v1" "Secret" .Release.Namespace $name) }}
{{- $installedNodes = max $installedNodes (get $kept "nodes" | b64dec | atoi) }}
{{- range keys $kept }}
{{- if regexMatch "^node-[0-9]+-key\\.pem$" . }}
{{- $installedNodes = max $installedNodes (regexFind "[0-9]+" . | atoi) }}
{{- end }}
{{- end }}
{{- end }}
{{- /* With an existingSecret, only the claims outlive it. */}}
{{- if and (not $installedNodes) $isCluster (not $takesOver) }}
{{- range untilStep (add1 $nodes | int) 65 1 }}
{{- if not (lookup "v1" "PersistentVolumeClaim" $.Release.Namespace (printf "disk-1-%s-%d" $name .)) }}{{ break }}{{ end }}
{{- $installedNodes = . }}
{{- end }}
{{- end }}
{{- $offset := sub (include "predastore.firstPod" .) 1 }}
{{- if and (not $offset) (regexMatch "\\b0\\b" (join " " .Values.lost.metadata)) }}
{{- fail "lost.metadata: the ordinals of the pods begin at 1" }}
{{- end }}
{{- $removed := list }}
{{- range .Values.removedNodes }}
{{- if le (int .) (add $nodes $offset) }}
{{- fail (printf "removedNodes: node %d would run, but a cluster refuses the volumes of a removed node; lower nodes" (int .)) }}
{{- end }}
{{- $removed = append $removed (int .) }}
{{- end }}
{{- range untilStep (add $installedNodes $offset | int) (add $nodes $offset | int) -1 }}
{{- if not (has . $removed) }}
{{- $advice := printf "run 's3d admin node remove --node %d' until it is done, then add %d to removedNodes" . . }}
{{- if not $layout.replicas }}
{{- $advice = printf "find its node in 's3d status --verbose', run 's3d admin node remove', then add %d to removedNodes" . }}
{{- end }}
{{- fail (printf "nodes: going from %d to %d stops pod %d, which may hold data; %s" (int $installedNodes) $nodes . $advice) }}
{{- end }}
{{- end }}

{{- /* Kubernetes would refuse the StatefulSet, but only after Helm has replaced the secrets. */}}
{{- $installedDisks := 0 }}
{{- range dig "spec" "volumeClaimTemplates" list $installed }}
{{- if and (not $takesOver) (hasPrefix "disk-" .metadata.name) }}
{{- $installedDisks = add1 $installedDisks }}
{{- end }}
{{- end }}
{{- if and $installedDisks (ne $installedDisks (int .Values.disks)) }}
{{- fail (printf "disks: the number cannot be changed; set it to %d, and add nodes or expand the volumes" $installedDisks) }}
{{- end }}
{{- $sizes := dig "metadata" "annotations" "predastore/volume-sizes" "" $installed }}
{{- if and $sizes (ne $sizes (include "predastore.volumeSizes" .)) }}
{{- fail (printf "storage: the StatefulSet has %s, and cannot be changed; follow 'expand the volumes' in docs/guides/kubernetes.md" $sizes) }}
{{- end }}
