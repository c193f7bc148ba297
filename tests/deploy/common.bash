# shellcheck shell=bash
# Copies deploy/ to a path with a space, and goes to a folder with links to its scripts.
root=$(realpath "$(dirname "${BASH_SOURCE[0]}")/../..")
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
copy="$work/a copy"
mkdir -p "$copy/docs"
echo '# The manual' >"$copy/docs/README.md"
(cd "$root" && tar -c --exclude=deploy/secrets deploy Cargo.toml ./*.md LICENSE*) | tar -x -C "$copy"
cd "$work" || exit
ln -s "$copy"/deploy/{book,chaos,cluster,compose-secure,demo,package,release} "$root/tests/deploy/mocks/drover" .

fail() { echo "tests/deploy/${0##*/}: $1" >&2 && exit 1; }

# expect STATUS TEXT [VARIABLE=VALUE...] COMMAND...: the command prints the text and ends with the status.
expect() {
    local output status=0
    output=$(env -i PATH="$root/tests/deploy/mocks:$PATH" MOCK_TARGET="$work/built" BUSYBOX="$work/drover" "${@:3}" 2>&1 </dev/null) || status=$?
    if [[ $status != "$1" || $output != *"$2"* ]]; then
        fail "${*:3} should print '$2' and end with $1, but ended with $status:"$'\n'"$output"
    fi
}
