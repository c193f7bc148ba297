"""Differences that stay, and why. They count as differences all the same."""

import json
import re

# Each entry is a pattern for `label | place | Nomad's value | Drover's value`, and the reason.

# Nomad 1.11.3 and the newer Nomad of the recorded suites disagree. Drover answers as recorded.
NEWER = [
    (r'(job|pool).*Status \| "pending" \| "running"$|\| "Status +\= pending" \| "Status +\= running"$',
     "a service with an active deployment and no allocation is running, not pending"),
    (r"\|.*\|.*\|.*must have at least one main task", "a group needs a main task"),
    (r"Node Limit For Feasibility Checks", "the scheduler configuration has a node limit"),
]
EVERY_CHANGE = "a job's diff names every change"
CHOSEN = [
    (r'job plan \| .stdout \| "When running the job[^|]*invalid\." \| "The job is then[^|]*says\."$',
     "the advice below a plan is in Drover's own words"),
    (r'\.stderr \| "" \| "Hint: ', "a usual error is followed by a hint"),
    (r'\.Diffs?\.[\w.]* \| \[\] \| \[\{.*"Name": "(Spreads|Lifecycle|RestartPolicy|Stagger|Meta\[\w+\])"',
     EVERY_CHANGE),
    (r'\.Diffs?\.(TaskGroups\.)?Objects \| null \| \[\{"Fields": ((?!"Objects").)*, "Name": "Spreads", '
     r'"Objects": null, "Type": "\w+"\}\]$', EVERY_CHANGE),
    (r'\.Diffs?\.[\w.]*\.Objects\.another (Artifact|Check|Identity) \| \[\] \| ', EVERY_CHANGE),
    (r'^tags of versions \| \.body\.newest \| "good" \| null$', "a new version does not inherit a tag"),
    (r'^job tag apply \| status \| "1 Error retrieving job versions: [^|]* 404 \(job not found\)\\n" \| "0 "$',
     "job tag apply takes a prefix of the job's id, also without -version"),
    (r'\.(Artifacts\.GetterMode|Fields\.GetterMode\.(New|Old)) \| "" \| "any"$'
     r'|\.Fields\.GetterMode\.Type \| "None" \| "(Added|Deleted)"$', "an artifact's empty mode is stored as any"),
    (r'^GET /v1/jobs/statuses \| status \| "500 (failed to read result page: [^|]*)" \| "400 \1"$',
     "a mistake in a filter gets 400"),
    (r'^quota list \| status \| "1 [^|]* 501 \(Nomad Enterprise only endpoint\)\\n" \| "0 "$', "quotas are free"),
    (r'^GET /v1/jobs/statuses \| \.next \| "<id>" \| "\d+\.', "a page token of the statuses also names a job"),
    (r'^GET /v1/quotas \| status \| "501 Nomad Enterprise', "quotas are free"),
    (r'^var list \| \.stdout \| "" \| ""$', "an empty terse list has no empty line"),
    (r'^job plan \| \.stdout \| "([^|]*)\\\\\\"([^|]*)\\\\\\"([^|]*)" \| "\1\\"\2\\"\3"$', "a plan does not escape quotes"),
    (r"gossip keyring|agent/keyring", "servers do not gossip, and say so"),
    (r"cannot be a sidecar", "a poststop sidecar is refused"),
    (r"cores value \(-\d+\) cannot", "a negative number of cores is refused"),
    (r"\| (\[\]|\{\}) \| null$|MBits \| null \| 0$|Meta \| null \| \{\}$", "an empty value and one that is not set are stored alike"),
    (r'\| "No (jobs|nodes)\\n" \| \[\]$', "-json prints an empty list as JSON"),
    (r"^GET /v1/vars \| (\.body\.Path|\.next|status.*couldn't find key)", "lists of variables honour reverse and a filter on Path"),
    (r"\|.*\|.*\|.*Periodic can only be used", "a service with a disabled periodic block is refused too"),
    (r"release operation doesn't take", "the release of a lock ignores items, which `drover var lock` sends"),
    (r'/scale \| status \| "0 no answer"', "a scaling event without a count is taken where Nomad drops the connection"),
    (r"%!s\(\*string=", "templates see a text where Nomad's see a pointer to it"),
    (r"^job revert.*job versions not found", "job revert takes a prefix of the job's id, also with a tag"),
    (r"^job revert.*can't revert to current version.* is at version \d+ already", "job revert names the present version"),
]
NONE = '"<no such key>"'
# The label of a task is its sort and its traits.
CONTAINERS = [
    (rf"Labels\.(com\.hashicorp\.nomad\.node_id|nomad\.start) \| {NONE}", "an agent knows its containers by two more labels"),
    (r'LogConfig\.Config(\.max-size \| "2m" \| "200m"| \| null \| \{"max-file": "2", "max-size": "200m"\})$'
     r'|LogConfig\.Config\.max-file \| "3" \| "2"$', "the engine's log files are sized by the logs block"),
    (rf"Env\.NOMAD_(HOST_(IP|ADDR)|ALLOC_(PORT|IP|ADDR|INTERFACE))_a_b \| {NONE}", "a port's variables also have names that a shell reads"),
    (rf'Env\.(g_KEY \| {NONE} \| "\$\{{meta.none\}}"|\$\{{NOMAD_GROUP_NAME\}}_KEY \| "\$\{{meta.none\}}" \| {NONE})$',
     "keys of env are interpolated"),
    (r'cpuset_cpus.* \| (\.container\.CpusetCpus \| null \| "0"|\.output\.cores \| .* \| "Cpus_allowed_list:\\t0")$',
     "cpuset_cpus is in force"),
    (r'bridge \| \.output\.(nameserver \| .* \| "nameserver 127\.0\.0\.11"|options \| \[\] \| \["options ndots:[01]"\])$',
     "a named bridge has the engine's resolver"),
    (r'dns_servers.* (dns|bridge) \| \.output\.nameserver \| .* \| "nameserver 127\.0\.0\.9"$'
     r'|dns_search_domains.* (dns|bridge) \| \.output\.search \| .* \| \[?"search a\.test task\d+\.test"\]?$'
     r'|dns_options.* (dns|bridge) \| \.output\.options \| \[\] \| \["options ndots:2"\]$',
     "a container's dns options come before the group's"),
    (r'bridge \| status \| "failed [^|]*conflicting options: (dns|hostname|mac-address|custom host-to-IP mapping) and the network mode" \| "ran "$',
     "names and addresses of a container in a group's network apply or give an event"),
    (r"network_mode.* bridge \| \.container\.(PortBindings|ExposedPorts) \| \{.*\} \| null$",
     "a container that leaves the group's network does not publish the group's ports"),
    (r'status \| "failed [^|]*cannot use address_mode=\\"(alloc|driver)\\": no [^|]*" \| "ran "$',
     "address modes on the host network give the node's address"),
    (r'\.services\.(Address \| null \| "(<in 172\.27>|127\.0\.0\.1)"|Port \| null \| "(80|<port web>)")$',
     "address_mode = driver never registers an empty address or port 0"),
]
ARTIFACTS = [
    (r's3.* \| \.output\.entries \| "(.*) f 666 " \| "\1 f 644 "$', "a file from S3 is not writable by everybody"),
    (r'\.output\.entries \| "(.*keys) d 755 " \| "\1 d 7[05]0 "$', "directories of an archive keep their modes"),
    (r's3.* \| \.requests\.X-Own \| null \| "t"$', "headers go to S3 too"),
    (r"subfolder \| \.output\.(entries|contents) \| \[\] \| \[.+\]$", "a single file arrives although the source has a // part"),
    (r's3 dir \| \.output\.(entries \| \[("[^"]* f 666 ")?\] \| \[("[^"]* d 755 ", )?"[^"]* f 644 "\]|contents \| "(?P<file>[^"]*)" \| "(?P=file)/[^"/]*")$',
     "with mode = dir the destination is a directory"),
    (r"""s3 dir \| \.requests\.query \| \[\] \| \["\('versionId', '7'\)"\]$""",
     "an S3 object's version counts with mode = dir too"),
    (r'http dir plain[^|]* \| status \| "(ran |failed [^|]*(subdir [^|]* not found|specified for directory download))"'
     r' \| "(refused|failed) [^|]*mode = \\"dir\\" needs an archive, because HTTP cannot list a directory',
     "HTTP cannot list a directory, so mode = dir needs an archive"),
    (r'status \| "refused (1 error occurred:[^|*]*\* [^|*]*){4}must be given as \\"type:value\\"; got \\"file:[^|*]*"'
     r' \| "(ran |failed [^|]*: expected a single file in the archive for mode = \\"file\\"[^|]*)"$',
     "the option checksum takes the address of a list"),
]
TEMPLATES = [
    (r'status \| "failed [^|]*wrong type for value; expected (map\[string\]interface \{\}; got map\[interface \{\}\]interface \{\}'
     r'|\[\]interface \{\}; got \[\]string)[^|]*" \| "ran "$'
     r'|status \| "failed [^|]*cannot encode a map with non-string key type" \| "ran "$',
     "functions take every kind of list or map"),
    (r'\.output\.\{\{.*sprig_nospace.*w\u00f6rld', "sprig_nospace keeps letters beyond ASCII"),
]
NODES = [
    (f"^{sort}.*(?:{pattern})", reason)
    for sort, entries in dict(containers=CONTAINERS, artifacts=ARTIFACTS, templates=TEMPLATES).items()
    for pattern, reason in entries
]
REASONS = [(pattern, "newer Nomad: " + reason) for pattern, reason in NEWER] + CHOSEN + NODES

# The warnings that only Drover gives, each as a pattern for its whole line. The patterns hold the values of `blocks.py`
# that deserve the warning, so the same words about another driver or port are a finding.
NAME = r'"[^"]*"'
TASK = rf"Task {NAME} of group {NAME}"
WARNINGS = [
    (rf"group {NAME} defines services, but neither the group nor any of its tasks have shutdown_delay set"
     rf"|task {NAME} in group {NAME} defines services, but has no shutdown_delay set",
     "newer Nomad: services without shutdown_delay get a warning"),
    (rf'{TASK}( cannot start)?: the driver "Odd one" is none of docker, podman, exec, raw_exec, java, qemu',
     "an unknown driver gets a warning"),
    (rf'{TASK}( cannot start)?: (raw_)?exec: option "command" is required', "a task without a command gets a warning"),
    (rf'(Group {NAME}|{TASK}): service {NAME}: the group\'s network has no port "(?P<port>http|Odd one)"; '
     r'(write network \{ port "(?P=port)" \{ to = 80 \} \} in the group, with the container\'s own port as to'
     r'|it has \["db"\])',
     "a service with an unknown port gets a warning"),
    (rf"{TASK}: update\.stagger has no effect: min_healthy_time sets the pace of an update",
     "the stagger of a system job gets a warning"),
    (rf'group {NAME} references task "" in a service definition, but the task has no shutdown_delay set',
     "in an invalid job, a service that names no task counts as that of a task without a name"),
    (rf'Group {NAME}: no task mounts the volume "(data|Odd one)", so nothing is written to it\. '
     r'Give a task a volume_mount block',
     "a volume that no task mounts gets a warning"),
    (rf"Group {NAME}: .* \[drops-(data|service|port)\]", "a version that takes away what is in use gets a warning"),
    (rf"Group {NAME}: the job .* \[shares-(data|service|port)\]", "a plan warns of what another job has"),
    (r"The present version \d+ is the same as version \d+\.", "a revert that changes nothing gets a warning"),
]
HEADING = re.compile(r"(Job Warnings:|\d+ warnings?:)?")
# The new blocks that only Drover's `job plan` prints. Four spaces are the depth of a task's blocks.
PRINTED_BLOCK = re.compile(
    r'^(( {2})?\+ Spreads \{\n( +\+ Spreads\[\S+: +".*"\n)+'
    r'| {4}\+ RestartPolicy \{\n( +\+ (Attempts|Delay|Interval|Mode|RenderTemplates): +".*"\n)+'
    r'| {4}\+ Lifecycle \{\n( +\+ (Hook|Sidecar): +".*"\n)+) +\}$',
    re.MULTILINE,
)


def reason_for_warnings(nomad, drover):
    """The reasons, if the texts differ only by warnings that Drover adds, and `WARNINGS` names every one of them."""
    if not (isinstance(nomad, str) and isinstance(drover, str) and all(map(HEADING.fullmatch, nomad.split("\n")))):
        return None
    reasons = {
        next((reason for pattern, reason in WARNINGS if re.fullmatch(rf"\* (stdin:\d+: )?(?:{pattern})", line)), None)
        for line in drover.split("\n")
        if not HEADING.fullmatch(line)
    }
    # The tally counts a difference as a newer Nomad's by its first words, so those reasons come last.
    return "; ".join(sorted(reasons, key=lambda reason: (reason.startswith("newer"), reason))) if all(reasons) else None


def reason_for_plan(nomad, drover):
    """The reasons, if the texts differ only by blocks of `PRINTED_BLOCK`, and by warnings that have a reason."""
    # Of two equal closing lines, the comparison may take the one before a block for the block's own.
    drover = re.sub(r"(?s)\A( +\})\n(.*)", r"\2\n\1", drover)
    rest, blocks = PRINTED_BLOCK.subn("", drover)
    warnings = reason_for_warnings(nomad, rest) if blocks else None
    return None if warnings is None else "; ".join(filter(None, [EVERY_CHANGE, warnings]))


def reason_for(label, place, nomad, drover):
    if reason := reason_for_warnings(nomad, drover):
        return reason
    if (label, place) == ("job plan", ".stdout") and (reason := reason_for_plan(nomad, drover)):
        return reason
    line = f"{label} | {place} | {json.dumps(nomad)} | {json.dumps(drover)}"
    return next((reason for pattern, reason in REASONS if re.search(pattern, line)), None)
