"""Differences in writes that stay, and why. `docs/reference/compatibility.md` has each one that Drover has chosen."""

# Each entry is a pattern for `route | fields | verdict | path | Nomad's value | Drover's value`, and the reason.

# Nomad 1.11.3 lacks what Nomad 2.0 has.
NEWER = [
    (r"/tag \| Latest=true \| Nomad ignores it", "`Latest` tags the latest version"),
    (r"/namespace\S* \| (Required|Optional)ExtraClaims\S* .*\| Nomad ignores it", "a namespace has extra claims"),
    (r"\| NodeLimitForFeasibilityChecks=7 \| Nomad ignores it", "the scheduler configuration has a node limit"),
]
SHARED = r"/v1/(namespace|node/pool|acl/(policy|role|auth-method|binding-rule))\S*"
CHOSEN = [
    (r"\| Nomad ignores it, and Drover takes it as in the query \|", "a body's namespace and region are obeyed"),
    (
        r'\| \?region=nowhere \| Nomad ignores it \| (status \| \d+ \| 500$|response \| .* \| "No path to region"$'
        r"|(east/|response\.))",
        "an unknown region is always an error",
    ),
    (
        rf"{SHARED} \| \?region=west( Region=east)? \| Nomad ignores it \|",
        "regions without a common authoritative one keep their own namespaces, pools and ACL objects",
    ),
    (
        r"/jobs/statuses \| \?namespace=other.* \| Nomad ignores it \| response\.\d\.Namespace",
        "a job without a namespace in a list of statuses is in the request's",
    ),
    (
        r"/jobs/statuses \| (|IncludeChildren=true .*|\?(per_page|reverse|next_token)=\S+) \| [\w ]+ \| response\.\d\.",
        "a list of statuses has each job that the body names, in that order",
    ),
    (
        r'/drain \| NodeID=\S+ \| Nomad ignores it \| (status \| 200 \| 400$|response \||east/.* \| "eligible"$)',
        "a drain is refused if its body names another node than its path",
    ),
    (
        r"/identity/renew \| \?region=\w+ Region=\w+ \| [\w ]+ \| (status|response) ",
        "the query's region comes before the body's at a renewal too",
    ),
    (r"/revert \| TaggedVersion=\S+ \| Nomad ignores it", "a revert obeys `TaggedVersion`, as Nomad documents"),
    (r"/scale \| .*EnforceIndex=true \| Nomad ignores it", "scaling obeys `EnforceIndex`, as Nomad documents"),
    (r"/tag \| Version=null \| Nomad ignores it", "a tag without a version is for the latest, as Nomad documents"),
    (r"\| SecretID=@root@ beside X-Nomad-Token= \| Drover ignores it", "a token is read only from a header"),
    (
        r"/host/create \| PolicyOverride=true .* \| Nomad ignores it",
        "an override needs its right for volumes too, since policies work",
    ),
    (
        r"/volume/host/\w+ \|  \| the plain request differs \| response\.Volume\.(State|NodePool) ",
        "the response shows a host volume as ready and in its node's pool",
    ),
    (
        r"/evaluate \| .* \| response\.(LeaderRPCAddr|NumNodes|SchedulingEligibility|Servers\.\S+) \| .* \| null$",
        "a node's evaluation has no fields of a heartbeat",
    ),
    (
        r"/client/metadata \| .* \| response\.(Meta|Static)\.connect\.\S+ \| .* \| null$",
        "a node has no default meta for Envoy",
    ),
    (
        r"/acl/token/\{token\} \| ExpirationTime=\S+ \| the effects differ \| "
        r'(status \| null \| 400|response \| "no answer .*cannot update expiration time")$',
        "an expiration time for a token without one is refused where Nomad drops the connection",
    ),
    (
        r"(/detach \| |/volumes/snapshot \| |/rotate \| \?full=true .*|/binding-rule/\{rule\} \| AuthMethod=none)"
        r' \| the (plain request differs|effects differ) \| (status \| 500 \| 40[04]|response \| ".+" \| ".+")$',
        "both refuse, in other words",
    ),
]
KNOWN = [(pattern, f"newer: {reason}") for pattern, reason in NEWER] + CHOSEN
