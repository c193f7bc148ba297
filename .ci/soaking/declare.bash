# shellcheck shell=bash
# The words with which .ci/soak-stages declares its builds and stages, and the listing that catalog.py reads.

declared=()
declare -A description

# build NAME: a build that stages can need. It runs in the lane `computing`, before the stages of that lane.
build() { stage "$1" build computing ''; }

# stage NAME gate|publish|search LANE BUILDS: a stage that needs these builds. contributing/testing.md has the roles.
stage() {
    declared+=("$1")
    description[$1]=$1$'\t'$2$'\t'$3$'\t'$4
}

# run_or_list NAME|--list
run_or_list() {
    local name
    if [ "${1:-}" = --list ]; then
        for name in "${declared[@]}"; do echo "${description[$name]}"; done
    elif [[ $# = 1 && -v description[$1] ]]; then
        "$1"
    else
        echo "usage: $0 NAME|--list, where NAME is one of: ${declared[*]}" >&2
        return 2
    fi
}
