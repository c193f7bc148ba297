{{- with nomadVar "allow" }}{{ with httpsRoutes .list.Value }}
{{- range .Routes }}{{ $host := .Host }}{{ $name := replaceAll "." "_" .Host }}
{{- $cert := print "certs/" $name }}{{ $order := print "orders/" $name }}{{ $at := 0 }}
{{- scratch.Set $cert true }}{{ scratch.Set $order true }}
{{- if .Registered }}
{{- if nomadVarExists $order }}{{ with nomadVar $order }}{{ $at = or .at 0 }}{{ with .error }}{{ if .Value }}
fault `drover var put -force -namespace ingress {{ $order }} at=0` repeats the failed order for {{ $host }}: {{ . }}
{{- end }}{{ end }}{{ end }}
{{- else if nomadVarExists $cert }}{{ with nomadVar $cert }}
{{- if eq (print .directory) (env "DIRECTORY") }}{{ $at = or .renew_at 0 }}{{ end }}
{{- end }}{{ end }}
order {{ $host }} {{ $at }}
{{- end }}{{ end }}
{{- range .Refusals }}
fault {{ . }}
{{- end }}
{{- range nomadVarList "certs" }}{{ if not (scratch.Key .Path) }}
remove {{ .Path }} {{ or (nomadVar .Path).expires_at 0 }}
{{- end }}{{ end }}
{{- range nomadVarList "orders" }}{{ if not (scratch.Key .Path) }}
remove {{ .Path }} {{ or (nomadVar .Path).at 0 }}
{{- end }}{{ end }}
{{- end }}{{ end }}
