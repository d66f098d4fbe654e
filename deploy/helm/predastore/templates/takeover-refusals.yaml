{{- /* Refuses values of "minio" that do not fit each other, or what the namespace has. It renders nothing. */}}
{{- $name := include "predastore.name" . }}
{{- $minio := .Values.minio | default dict }}
{{- $namespace := .Release.Namespace }}
{{- $guide := "see \"Take over MinIO's volumes\" in docs/guides/kubernetes.md" }}

{{- /* With other claims, the pods would begin an empty store. */}}
{{- $installed := lookup "v1" "Secret" $namespace (printf "%s-settings" $name) }}
{{- $installedClaims := dig "data" "minio-claims" "" $installed | b64dec }}
{{- if and $installed (ne $installedClaims (include "predastore.minioClaims" .)) }}
{{- fail (printf "minio.claims: this release was installed with [%s], and keeps that; restore the value, or uninstall the release first" $installedClaims) }}
{{- end }}

{{- if not $minio.claims }}
{{- if or $minio.statefulSet $minio.subPath ($minio.rootSecret).name ($minio.kmsSecret).name $minio.configSecret $minio.applyFsGroup }}
{{- fail (printf "minio: these values have no effect without minio.claims; %s" $guide) }}
{{- end }}
{{- else }}

{{- $isCluster := include "predastore.isCluster" . }}
{{- if ne (len $minio.claims) (int .Values.disks) }}
{{- fail (printf "disks: set it to %d, the number of minio.claims" (len $minio.claims)) }}
{{- end }}
{{- if and $isCluster (not $minio.statefulSet) }}
{{- fail "minio.statefulSet: a cluster needs the name of MinIO's StatefulSet" }}
{{- end }}
{{- if and $minio.statefulSet (not $isCluster) }}
{{- fail "minio.statefulSet is for a cluster; set nodes to the number of MinIO's pods, or leave it out for a single pod" }}
{{- end }}
{{- if .Values.clusterFile }}
{{- fail "clusterFile: only 's3d server' can take over MinIO's volumes; leave the value out" }}
{{- end }}
{{- $diskNames := include "predastore.diskNames" . | splitList " " }}
{{- with $minio.statefulSet }}
{{- range $claim := $minio.claims }}
{{- if not (hasSuffix (printf "-%s-0" $minio.statefulSet) $claim) }}
{{- fail (printf "minio.claims: %s does not end with -%s-0; list the claims of MinIO's first pod" $claim $minio.statefulSet) }}
{{- end }}
{{- end }}
{{- $taken := list "secrets" "settings" "tls" "tmp" }}
{{- range $.Values.extraVolumes }}{{ $taken = append $taken .name }}{{ end }}
{{- range $diskNames }}
{{- if has . $taken }}
{{- fail (printf "minio.claims: MinIO's volume %s has the name of a volume of the chart or of extraVolumes" .) }}
{{- end }}
{{- end }}
{{- end }}

{{- if and ($minio.rootSecret).name (or .Values.root.user .Values.root.password) }}
{{- fail "minio.rootSecret has the root key; leave root.user and root.password out" }}
{{- end }}
{{- if not (or (include "predastore.minioRoot" .) .Values.existingSecret (and .Values.root.user .Values.root.password)) }}
{{- fail "minio: clients need MinIO's root key; set minio.rootSecret.name, minio.configSecret, or root.user and root.password" }}
{{- end }}
{{- if and (eq (include "predastore.minioRoot" .) "configSecret") .Values.root.password }}
{{- fail "root.password has no effect without root.user, because minio.configSecret has the root key" }}
{{- end }}
{{- if and $minio.applyFsGroup (not (and (int $minio.runAsUser) (int $minio.fsGroup))) }}
{{- fail "minio.applyFsGroup needs a minio.runAsUser and a minio.fsGroup other than 0; root can use a new volume without it" }}
{{- end }}

{{- /* The rest needs a connection to Kubernetes. */}}
{{- if lookup "v1" "Secret" $namespace "" }}
{{- range $secret := include "predastore.minioSecrets" . | fromYamlArray }}
{{- $found := lookup "v1" "Secret" $namespace .name }}
{{- if not $found }}
{{- fail (printf "minio.%s: there is no secret %s in the namespace %s" .value .name $namespace) }}
{{- end }}
{{- range .items }}
{{- if not (hasKey ($found.data | default dict) .key) }}
{{- $entries := keys ($found.data | default dict) | sortAlpha | join ", " }}
{{- fail (printf "minio.%s: the secret %s has no entry %s; it has %s" $secret.value $secret.name .key $entries) }}
{{- end }}
{{- end }}
{{- end }}

{{- $set := lookup "apps/v1" "StatefulSet" $namespace (include "predastore.statefulSet" .) }}
{{- if and $set (ne (dig "metadata" "labels" "app.kubernetes.io/name" "" $set) "predastore") }}
{{- fail (printf "minio.statefulSet: MinIO's StatefulSet %s still exists; %s" $set.metadata.name $guide) }}
{{- end }}

{{- /* Later, a claim that is missing has been lost, and the store rebuilds it. */}}
{{- if not $installed }}
{{- range $minio.claims }}
{{- if not (lookup "v1" "PersistentVolumeClaim" $namespace .) }}
{{- fail (printf "minio.claims: there is no claim %s in the namespace %s; install the release beside MinIO's claims" . $namespace) }}
{{- end }}
{{- end }}

{{- /* A quorum of the drives would be enough to start, and the objects would lose their redundancy unnoticed. */}}
{{- with $minio.statefulSet }}
{{- $pattern := printf "^(%s)-%s-([0-9]+)$" (regexReplaceAll "[0-9]+" (first $diskNames) "[0-9]+") . }}
{{- $removed := list }}
{{- range $.Values.removedNodes }}{{ $removed = append $removed (int .) }}{{ end }}
{{- range (lookup "v1" "PersistentVolumeClaim" $namespace "").items }}
{{- $claim := .metadata.name }}
{{- if regexMatch $pattern $claim }}
{{- $ordinal := regexReplaceAll $pattern $claim "${2}" | atoi }}
{{- if not (has (regexReplaceAll $pattern $claim "${1}") $diskNames) }}
{{- fail (printf "minio.claims: MinIO also has the claim %s; list all claims of its first pod" $claim) }}
{{- else if and (ge $ordinal (int $.Values.nodes)) (not (has $ordinal $removed)) }}
{{- fail (printf "nodes: MinIO also has the claim %s; set nodes to the number of its pods" $claim) }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}

{{- /* Two pods on one machine can mount the same claim. */}}
{{- range $pod := (lookup "v1" "Pod" $namespace "").items }}
{{- $isOwn := eq (dig "metadata" "labels" "app.kubernetes.io/name" "" $pod) "predastore" }}
{{- if not (or $isOwn (has (dig "status" "phase" "" $pod) (list "Succeeded" "Failed"))) }}
{{- range dig "spec" "volumes" list $pod }}
{{- $claim := dig "persistentVolumeClaim" "claimName" "" . }}
{{- if has ($minio.statefulSet | empty | ternary $claim (regexReplaceAll "-[0-9]+$" $claim "-0")) $minio.claims }}
{{- fail (printf "minio.claims: the pod %s still uses %s; stop MinIO, and wait until its pods are gone" $pod.metadata.name $claim) }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}
