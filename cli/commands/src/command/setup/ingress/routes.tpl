{{- $routes := sprig_list }}{{ $unreachable := sprig_list }}
{{- with nomadVar "allow" }}{{ with httpsRoutes .list.Value }}
{{- $routes = .Routes }}{{ with .Unreachable }}{{ $unreachable = . }}{{ end }}
{{- end }}{{ end -}}
http:
  middlewares:
    redirect: {redirectScheme: {scheme: https}}
    # Traefik repeats only a request of which it has sent nothing.
    retry: {retry: {attempts: 3}}
  routers:
    redirect: {entryPoints: [http], rule: "PathPrefix(`/`)", middlewares: [redirect], service: noop@internal}
    health: {entryPoints: [http], rule: "Path(`/.well-known/ingress-health`)", service: ping@internal}
    acme: {entryPoints: [http], rule: "PathPrefix(`/.well-known/acme-challenge/`)", service: acme}
    # A CDN may pass a challenge on over HTTPS.
    acme-tls: {entryPoints: [https], rule: "PathPrefix(`/.well-known/acme-challenge/`)", priority: 1000, service: acme, tls: {}}
{{- range $routes }}{{ $name := replaceAll "." "_" .Host }}
    "{{ $name }}": {entryPoints: [https], rule: "Host(`{{ .Host }}`)", middlewares: [retry], service: "{{ $name }}", tls: {}}
{{- end }}
  services:
    acme:
      loadBalancer:
        passHostHeader: true
{{- if nomadVarExists "challenge" }}{{ with (nomadVar "challenge").address }}{{ if not (in $unreachable .Value) }}
        servers: [{url: {{ print "http://" .Value | toJSON }}}]
{{- end }}{{ end }}{{ end }}
{{- range $routes }}
    "{{ replaceAll "." "_" .Host }}":
      loadBalancer:
        passHostHeader: true
{{- with .Backends }}
        servers:
{{- range . }}
          - url: {{ print "http://" . | toJSON }}
{{- end }}{{ end }}{{ end }}
tls:
  options:
    default: {minVersion: VersionTLS12}
{{- $first := true }}
{{- range $routes }}{{ $path := print "certs/" (replaceAll "." "_" .Host) }}
{{- if nomadVarExists $path }}{{ with nomadVar $path }}{{ if and .crt .key }}
{{- if $first }}{{ $first = false }}
  certificates:
{{- end }}
    - certFile: {{ .crt.Value | toJSON }}
      keyFile: {{ .key.Value | toJSON }}
{{- end }}{{ end }}{{ end }}{{ end }}
