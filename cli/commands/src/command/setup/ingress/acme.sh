#!/bin/sh
# Does what local/hosts lists, each thing at its time. Times are seconds since 1970.
# shellcheck disable=SC2154 # The job sets the environment.
umask 077
mkdir -p "$NOMAD_SECRETS_DIR/acme/kept" && cd "$NOMAD_SECRETS_DIR/acme" || exit 2

if [ "$1" = check ]; then
    # A new allocation passes at first, so that a failed order holds up no update and no drain.
    [ -s began ] || date +%s >began
    if [ $(($(date +%s) - $(cat began))) -lt 15 ]; then exit 0; fi
    before=$(cat reported 2>/dev/null)
    grep -hs '^fault ' stuck "$NOMAD_TASK_DIR/hosts" | cut -d ' ' -f 2- | tee reported
    [ -s reported ] || exit 0
    # The servers get a check's output only with a new status. So a new text is first a warning, and then critical.
    [ "$before" = "$(cat reported)" ] || exit 1
    exit 2
fi

# api METHOD VARIABLE [QUERY] [BODY]: sets $status and writes the file "response". No process gets a secret as an argument.
api() {
    target="/v1/var/$2?namespace=$NOMAD_NAMESPACE&$3"
    printf 'X-Nomad-Token: %s\n' "$(cat ../nomad_token)" >header
    printf %s "$4" >body
    : >response
    if [ -n "$NOMAD_META_drover_api_port" ]; then
        printf '%s %s HTTP/1.0\r\nHost: localhost\r\n%s\r\nContent-Length: %s\r\n\r\n' \
            "$1" "$target" "$(cat header)" "$(wc -c <body)" >request
        timeout 15 nc 127.0.0.1 "$NOMAD_META_drover_api_port" -e /bin/sh -c 'cat request body; exec cat >response'
    else
        curl -0 -isS -m 15 --unix-socket ../api.sock -X "$1" -H @header --data-binary @body "http://localhost$target" >response
    fi
    status=$(head -n 1 response | cut -d ' ' -f 2)
    case $1$status in *200 | *204 | GET404) return ;; esac
    trouble="$1 $2: ${status:-no response}"
    echo "$trouble" >&2
    return 1
}

put() { api PUT "$1" '' "{\"Items\":{$2}}"; }

# item KEY [FILE]: a value of the last response, or of the file.
item() { sed -n "s/.*\"$1\": *\"\([^\"]*\)\".*/\1/p" "${2:-response}"; }
number() { item "$@" | grep -x '[1-9][0-9]*' || echo 0; }
escaped() { sed 's/$/\\n/' "$1" | tr -d '\n'; }

# The proxies pass challenges to the address in this variable.
lock() {
    api PUT challenge lock-acquire \
        "{\"Items\":{\"address\":\"$NOMAD_HOST_ADDR_challenge\"},\"Lock\":{\"TTL\":\"30s\",\"LockDelay\":\"10s\"}}" &&
        held="{\"Lock\":{\"ID\":\"$(item ID)\"}}"
}

# The address goes too, since another allocation may get this port later.
unlock() {
    if [ -n "$held" ] && api PUT challenge lock-release "$held"; then api DELETE challenge; fi
    held=
}

# is_fresh FILE: its certificate is from this directory, and not due.
is_fresh() { [ -s "$1" ] && [ "$(item directory "$1")" = "$DIRECTORY" ] && [ "$(number renew_at "$1")" -gt "$(date +%s)" ]; }

# Runs lego until it ends, five minutes pass, or the lock is lost. An election does not end an order.
run_lego() {
    rm -rf certificates
    timeout 300 "$LEGO" --server "$DIRECTORY" --email "$EMAIL" --accept-tos --path . \
        --http --http.port "$LISTEN" --domains "$host" run >output 2>&1 &
    child=$!
    while sleep 1 && kill -0 "$child" 2>/dev/null; do
        api PUT challenge lock-renew "$held" || case $status in 4*) kill "$child" ;; esac
    done
    wait "$child"
    cat output
    [ -s "certificates/$host.crt" ] && [ -s "certificates/$host.key" ]
}

# A renewal is due after two thirds of the lifetime.
keep_certificate() {
    now=$(date +%s)
    expiry=$("$LEGO" --path . list | sed -n 's/.*Expiry Date: \([0-9-]* [0-9:]*\).*/\1/p')
    if [ -z "$expiry" ] || ! end=$(date -u -d "$expiry" +%s) || [ "$end" -le "$now" ]; then
        echo "the new certificate has no expiry in the future: $expiry" >output
        return 1
    fi
    printf '"renew_at":"%s",\n"expires_at":"%s","directory":"%s","crt":"%s","key":"%s"' \
        $((now + (end - now) * 2 / 3)) "$end" "$DIRECTORY" \
        "$(escaped "certificates/$host.crt")" "$(escaped "certificates/$host.key")" >"kept/$host"
}

# keeps_longer HOST TIME: this allocation has a certificate that is due after that time.
keeps_longer() { [ -s "kept/$1" ] && IFS='"' read -r _ _ _ own _ <"kept/$1" && [ "$own" -gt "$2" ]; }

store_account() { [ ! -d accounts ] || put account "\"tar\":\"$(tar -cz accounts | base64 | tr -d '\n')\""; }
store_certificate() { put "certs/$name" "$(cat "kept/$host")" && store_account && api DELETE "orders/$name"; }
store_order() { put "orders/$name" "\"at\":\"$(($(date +%s) + backoff))\",\"backoff\":\"$backoff\",\"error\":\"$error\""; }

# Gets a certificate for $host, unless the variables say otherwise: the template may be behind them.
visit() {
    name=$(echo "$host" | tr . _)
    api GET "orders/$name" || return
    at=$(number at) backoff=$(number backoff) error=$(item error)
    if [ "$status" = 404 ]; then
        api GET "certs/$name" || return
        if is_fresh response && ! keeps_longer "$host" "$(number renew_at)"; then return; fi
    elif [ "$at" = 0 ]; then
        rm -f "kept/$host"
    fi
    # A write has failed, or a restore has undone it.
    if is_fresh "kept/$host"; then store_certificate; return; fi
    if [ "$at" -gt "$(date +%s)" ]; then return; fi
    api GET account || return
    if [ "$status" = 200 ]; then item tar | base64 -d | tar -xz; fi
    # The proxies need a moment to learn the address. The backoff is stored first, so that it also holds after a crash.
    sleep 3
    backoff=$((backoff < 60 ? 120 : backoff > 10800 ? 21600 : backoff * 2))
    store_order || return
    if run_lego && keep_certificate; then store_certificate; return; fi
    error=$(grep -v -e '^$' -e '\[INFO]' output | tail -n 1 | sed 's/.*urn:ietf:params:acme:error://; s|/.well-known/acme-challenge/[^": ]*||g' |
        tr -cd 'A-Za-z0-9 .,:/_()=-' | cut -c 1-500)
    error=${error:-lego has ended without a message}
    store_order && store_account
}

# The official image has lego in its root.
PATH=$PATH:/
if ! "$LEGO" --version || "$LEGO" --version | grep -q 'version v*[5-9]'; then
    echo "This task needs lego 4 as $LEGO." >&2
    exit 1
fi
if [ -z "$NOMAD_META_drover_api_port" ] && ! command -v curl >/dev/null; then
    echo "This task needs curl on its node." >&2
    exit 1
fi
if [ -s "$NOMAD_TASK_DIR/ca.pem" ]; then export LEGO_CA_CERTIFICATES="$NOMAD_TASK_DIR/ca.pem"; fi
trap 'unlock; exit 0' INT TERM

worked_at=$(date +%s)
while :; do
    trouble='' round=$(date +%s)
    while read -r verb subject due <&3; do
        case $due in '' | *[!0-9]*) due=0 ;; esac
        if [ "$due" -gt "$round" ] && ! keeps_longer "$subject" "$due"; then continue; fi
        case $verb in
        order) host=$subject && lock && visit; unlock ;;
        remove) api DELETE "$subject" && rm -f "kept/$(echo "${subject#*/}" | tr _ .)" ;;
        esac
    done 3<"$NOMAD_TASK_DIR/hosts"
    # An election, or the lock of a predecessor, ends within a minute.
    if [ -z "$trouble" ]; then
        worked_at=$(date +%s)
        : >stuck
    elif [ $((round - worked_at)) -gt 60 ]; then
        echo "fault The ACME client cannot use its variables ($trouble)." >stuck
    fi
    sleep 2
done
