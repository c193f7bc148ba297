# shellcheck shell=bash
# The words with which .ci/soak-stages declares its builds and stages, and the listing that catalog.py reads.

declared=()
declare -A description

# build NAME: a build that stages can need. It runs in the lane `computing`, before the stages of that lane.
build() { declare_step build "$1" computing '' ''; }

# stage NAME LANE BUILDS PATHS: a stage that needs these builds, and reads these tests and pages.
# A pass stands until the product, the stage's function, one of its paths, or a file that no stage names changes.
stage() { declare_step stage "$@"; }

# release_stage NAME LANE BUILDS PATHS: a stage that only a release needs.
release_stage() { declare_step release-stage "$@"; }

declare_step() {
    declared+=("$2")
    description[$2]=$(printf '%s\t' "$@")
}

# run_or_list NAME|--list
run_or_list() {
    if [ "${1:-}" = --list ]; then
        list_steps
    elif [[ $# = 1 && -v description[$1] ]]; then
        "$1"
    else
        echo "usage: $0 NAME|--list, where NAME is one of: ${declared[*]}" >&2
        return 2
    fi
}

list_steps() {
    local name shared=()
    for name in $(compgen -A function); do
        # Functions that the environment exports differ from one shell to the next.
        if [[ ! -v description[$name] && ! $(declare -Fp "$name") =~ ^declare\ -fx ]]; then shared+=("$name"); fi
    done
    for name in "${declared[@]}"; do
        echo "${description[$name]}$(declare -f "$name" "${shared[@]}" | cksum | cut -d ' ' -f 1)"
    done
}
